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
	// filterByBlock has the filter of each complete block, by its number.
	filterByBlock map[uint64]auditfile.Filter
	layouts       *auditfile.LayoutCache

	lastIndexedSeq uint64
	// The open block is the one that is being filled, and has no filter yet.
	openBlockTerms   hashedTerms
	openBlockEntries int
	// packedSizeEstimates estimates what each plain file will take once it is packed, by its first entry.
	packedSizeEstimates map[uint64]int64
	repeats             fold.RepeatDetector
	requesters          recentRequesters
}

// Update indexes a directory's entries up to number upTo, and forgets the packed and deleted ones. view may be nil; it
// saves reading the newest entries from disk. yield is called after each entry, and its error ends the work.
func (x *Index) Update(dir string, view *fsm.View, upTo uint64, yield func() error) error {
	if upTo <= x.lastIndexedSeq {
		return nil
	}
	plain, err := x.trimToPlainFiles(dir)
	if err != nil || len(plain) == 0 {
		return err
	}
	lastPacked := plain[0].FirstSeq - 1
	if lastPacked > x.lastIndexedSeq {
		// Update reads only plain files. BackfillRequesters reads the requesters of the skipped entries later.
		x.requesters.setBackfillUpTo(lastPacked)
	}
	var owners func(pool string) (customer string)
	if view != nil {
		owners = view.OwnerOfPoolName
	}
	// The list of requesters needs the pools' current owners before the indexing, and the new position afterwards.
	x.requesters.setProgress(x.lastIndexedSeq, owners)
	defer func() { x.requesters.setProgress(x.lastIndexedSeq, owners) }()
	return x.indexPlainFiles(dir, view, plain, upTo, yield)
}

// indexPlainFiles adds the entries of the plain files that are not indexed yet, up to number upTo.
func (x *Index) indexPlainFiles(
	dir string, view *fsm.View, plain []auditdir.File, upTo uint64, yield func() error,
) error {
	var yieldErr error
	after := max(x.lastIndexedSeq, plain[0].FirstSeq-1)
	err := auditdir.WalkWithView(dir, view, after, func(entry *trail.Write) bool {
		previousSeq := max(after, x.lastIndexedSeq) // addTerms advances x.lastIndexedSeq
		x.requesters.recordGap(previousSeq, entry)
		// Keep the file that holds this entry at plain[0].
		for len(plain) > 1 && plain[1].FirstSeq <= entry.Seq {
			plain = plain[1:]
		}
		x.addRequesterAndSize(entry, plain[0])
		x.addTerms(entry)
		yieldErr = yield()
		return yieldErr == nil && entry.Seq < upTo
	})
	return errors.Join(err, yieldErr)
}

// addRequesterAndSize records who requested seats in an entry, and adds the entry to the estimate of its file's packed
// size. Packing drops heartbeats (renewals and ticket keep-alives) and repeated denials, so they add nothing.
func (x *Index) addRequesterAndSize(entry *trail.Write, file auditdir.File) {
	if fold.IsHeartbeatCached(entry, x.Outcomes) {
		return
	}
	outcome, _ := x.Outcomes.OutcomeOf(entry) // an entry that can't be read is not a repeat, and names nobody
	x.requesters.addEntry(entry, outcome)
	if !x.repeats.TrackRepeat(entry, outcome) {
		x.packedSizeEstimates[file.FirstSeq] += estimatePackedBytes(entry)
	}
}

// addTerms adds an entry's terms to the current block, and publishes the block's filter once the block is complete.
func (x *Index) addTerms(entry *trail.Write) {
	startsBlock := entry.Seq%BlockEntries == 1
	followsGap := entry.Seq != x.lastIndexedSeq+1
	if startsBlock || followsGap {
		// A block with a gap never reaches BlockEntries, and so gets no filter.
		x.openBlockTerms = hashedTerms{hashes: make([]uint64, 0, len(x.openBlockTerms.hashes))}
		x.openBlockEntries = 0
	}
	auditfile.VisitTerms(entry, x.openBlockTerms.add)
	x.lastIndexedSeq = entry.Seq
	x.openBlockEntries++
	if x.openBlockEntries == BlockEntries {
		f := x.openBlockTerms.buildFilter()
		x.mu.Lock()
		defer x.mu.Unlock()
		x.filterByBlock[(entry.Seq-1)/BlockEntries] = f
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
	if x.filterByBlock == nil {
		x.filterByBlock = map[uint64]auditfile.Filter{}
		x.packedSizeEstimates = map[uint64]int64{}
		x.layouts = auditfile.NewLayoutCache()
	}
	if len(plain) > 0 {
		maps.DeleteFunc(x.filterByBlock, func(block uint64, _ auditfile.Filter) bool {
			firstOfBlock := block*BlockEntries + 1
			return firstOfBlock < plain[0].FirstSeq
		})
		maps.DeleteFunc(x.packedSizeEstimates, func(first uint64, _ int64) bool { return first < plain[0].FirstSeq })
	}
	return plain, nil
}
