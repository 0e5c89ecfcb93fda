// Package auditindex speeds up searches of a node's audit trail. It knows which blocks of entries a search can skip and
// who requested seats recently, and estimates how much history fits on disk.
//
// A node writes new entries to plain files, and later compacts each of them into a packed file. Entries are numbered
// from 1. A term is a value in an entry that can be searched for, such as a user's name.
package auditindex

import (
	"errors"
	"maps"
	"sync"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/audit/auditdir"
	"github.com/licet/licet/internal/audit/auditfile"
	"github.com/licet/licet/internal/audit/fold"
)

// BlockEntries is how many entries share one Bloom filter. Block n begins after entry n*BlockEntries.
const BlockEntries = 1000

// Index lets a search skip blocks of audit entries that lack a term. It keeps Bloom filters for the plain files, at
// about 4 bytes of memory for each entry; packed files store their own. The zero value is an empty index. One goroutine
// updates it, and any may search it.
type Index struct {
	// Outcomes saves decoding the newest entries. It is optional, and must be set before the first update.
	Outcomes *fold.OutcomeCache

	mu  sync.RWMutex
	dir string
	// blocks has the filter of each complete block, by its number.
	blocks  map[uint64]auditfile.Filter
	layouts *auditfile.LayoutCache

	// last is the number of the last entry that was indexed.
	last uint64
	// terms and entries describe the block that is being filled: its terms so far, and how many entries it has.
	terms   hashedTerms
	entries int
	// packedBytes estimates what each plain file will take once it is packed, by its first entry.
	packedBytes map[uint64]int64
	// repeats recognises the denials that repeat an earlier one.
	repeats fold.RepeatDetector
	// requesters remembers who requested seats recently.
	requesters recentRequesters
}

// Update indexes a directory's entries up to last, and forgets the packed and deleted ones. view may be nil; it saves
// reading the newest entries from disk. yield is called after each entry, and its error ends the work.
func (x *Index) Update(dir string, view *fsm.View, last uint64, yield func() error) error {
	if last <= x.last {
		return nil
	}
	plain, err := x.trimToPlainFiles(dir)
	if err != nil || len(plain) == 0 {
		return err
	}
	lastPacked := plain[0].First - 1
	if lastPacked > x.last {
		// Update reads only plain files. Recall reads the requesters of the skipped entries later.
		x.requesters.setUnread(lastPacked)
	}
	var owners func(pool string) (customer string)
	if view != nil {
		owners = view.OwnerOfName
	}
	// The list of requesters needs the pools' current owners before the indexing, and the new x.last afterwards.
	x.requesters.setProgress(x.last, owners)
	defer func() { x.requesters.setProgress(x.last, owners) }()
	return x.indexPlainFiles(dir, view, plain, last, yield)
}

// indexPlainFiles adds the entries of the plain files that are not indexed yet, up to number last.
func (x *Index) indexPlainFiles(
	dir string, view *fsm.View, plain []auditdir.File, last uint64, yield func() error,
) error {
	var yieldErr error
	after := max(x.last, plain[0].First-1)
	err := auditdir.Follow(dir, view, after, func(entry *trail.Write) bool {
		previousSeq := max(after, x.last) // addTerms advances x.last
		x.requesters.recordGap(previousSeq, entry)
		// Keep the file that holds this entry at plain[0].
		for len(plain) > 1 && plain[1].First <= entry.Seq {
			plain = plain[1:]
		}
		x.addRequesterAndSize(entry, plain[0])
		x.addTerms(entry)
		yieldErr = yield()
		return yieldErr == nil && entry.Seq < last
	})
	return errors.Join(err, yieldErr)
}

// addRequesterAndSize records who requested seats in an entry, and adds the entry to the estimate of its file's packed
// size. Packing drops heartbeats (renewals and ticket keep-alives) and repeated denials, so they add nothing.
func (x *Index) addRequesterAndSize(entry *trail.Write, file auditdir.File) {
	if fold.IsHeartbeatCached(entry, x.Outcomes) {
		return
	}
	outcome, _ := x.Outcomes.Of(entry) // an entry that can't be read is not a repeat, and names nobody
	x.requesters.addEntry(entry, outcome)
	if !x.repeats.IsRepeat(entry, outcome) {
		x.packedBytes[file.First] += estimatePackedBytes(entry)
	}
}

// addTerms adds an entry's terms to the current block, and publishes the block's filter once the block is complete.
func (x *Index) addTerms(entry *trail.Write) {
	startsBlock := entry.Seq%BlockEntries == 1
	followsGap := entry.Seq != x.last+1
	if startsBlock || followsGap {
		// A block with a gap never reaches BlockEntries, and so gets no filter.
		x.terms = hashedTerms{hashes: make([]uint64, 0, len(x.terms.hashes))}
		x.entries = 0
	}
	auditfile.VisitTerms(entry, x.terms.add)
	x.last = entry.Seq
	x.entries++
	if x.entries == BlockEntries {
		f := x.terms.buildFilter()
		x.mu.Lock()
		defer x.mu.Unlock()
		x.blocks[(entry.Seq-1)/BlockEntries] = f
	}
}

// Trim forgets the blocks with deleted entries, so that a search reports the entries as missing.
func (x *Index) Trim(dir string) error {
	_, err := x.trimToPlainFiles(dir)
	return err
}

// trimToPlainFiles returns the files after the last packed one, and forgets all others. The first call also
// initialises the index.
func (x *Index) trimToPlainFiles(dir string) (plain []auditdir.File, err error) {
	if plain, _, err = auditdir.ListFiles(dir); err != nil {
		return nil, err
	}
	for i := len(plain) - 1; i >= 0; i-- {
		if plain[i].IsPacked() {
			plain = plain[i+1:]
			break
		}
	}
	x.mu.Lock()
	defer x.mu.Unlock()
	x.dir = dir
	if x.blocks == nil {
		x.blocks = map[uint64]auditfile.Filter{}
		x.packedBytes = map[uint64]int64{}
		x.layouts = auditfile.NewLayoutCache()
	}
	if len(plain) > 0 {
		maps.DeleteFunc(x.blocks, func(block uint64, _ auditfile.Filter) bool {
			firstOfBlock := block*BlockEntries + 1
			return firstOfBlock < plain[0].First
		})
		maps.DeleteFunc(x.packedBytes, func(first uint64, _ int64) bool { return first < plain[0].First })
	}
	return plain, nil
}
