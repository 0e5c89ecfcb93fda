// Package auditindex speeds up searches of a node's audit trail. It knows which blocks of entries a search can skip and
// who requested seats recently, and estimates how much history fits on disk.
//
// A term is a value in an entry that can be searched for, such as a user's name. Package auditfile defines the other
// words.
package auditindex

import (
	"errors"
	"hash/maphash"
	"maps"
	"slices"
	"sort"
	"sync"
	"time"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/audit/auditdir"
	"github.com/licet/licet/internal/audit/auditfile"
	"github.com/licet/licet/internal/audit/fold"
	"github.com/licet/licet/internal/input/names"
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
	var yieldErr error
	after := max(x.lastIndexedSeq, lastPacked)
	err = auditdir.WalkWithView(dir, view, after, func(entry *trail.Write) bool {
		x.requesters.recordGap(max(after, x.lastIndexedSeq), entry) // addTerms advances x.lastIndexedSeq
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
// size. Heartbeats and repeated denials are folded, so they add nothing.
func (x *Index) addRequesterAndSize(entry *trail.Write, file auditdir.File) {
	if fold.IsHeartbeatCached(entry, x.Outcomes) {
		return
	}
	outcome, _ := x.Outcomes.OutcomeOf(entry) // an entry that can't be read is not a repeat, and names nobody
	x.requesters.addEntry(entry, outcome)
	if !x.repeats.TrackRepeat(entry, outcome) {
		// An entry's hashes and its request id do not compress, and the rest shrinks to about a third.
		const incompressibleBytes = 140
		x.packedSizeEstimates[file.FirstSeq] += int64(incompressibleBytes + (len(entry.Body())+len(entry.Outcome()))/3)
	}
}

// addTerms adds an entry's terms to the current block, and publishes the block's filter once the block is complete.
func (x *Index) addTerms(entry *trail.Write) {
	if entry.Seq%BlockEntries == 1 || entry.Seq != x.lastIndexedSeq+1 {
		// A block with a gap never reaches BlockEntries, and so gets no filter.
		x.openBlockTerms = hashedTerms{hashes: make([]uint64, 0, len(x.openBlockTerms.hashes))}
		x.openBlockEntries = 0
	}
	auditfile.VisitTerms(entry, x.openBlockTerms.add)
	x.lastIndexedSeq = entry.Seq
	x.openBlockEntries++
	if x.openBlockEntries == BlockEntries {
		f := auditfile.NewFilter(len(x.openBlockTerms.hashes))
		for _, hash := range x.openBlockTerms.hashes {
			f.Add(probeFromHash(hash))
		}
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
	for i, p := range slices.Backward(plain) {
		if p.IsPacked() {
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
			return block*BlockEntries+1 < plain[0].FirstSeq
		})
		maps.DeleteFunc(x.packedSizeEstimates, func(first uint64, _ int64) bool { return first < plain[0].FirstSeq })
	}
	return plain, nil
}

// hashedTerms collects the search terms of one block of entries for a Bloom filter in memory. Every node hashes the
// terms of every write, and these filters are never stored, so the hash is cheaper than that of packed files.
type hashedTerms struct {
	hashes []uint64
	// recent is a small hash table that keeps most duplicates out of hashes. A duplicate that gets through only makes
	// the filter two bytes longer.
	recent [4096]uint64
}

var termSeed = maphash.MakeSeed()

// hashTerm returns the same hash for all spellings of a name.
func hashTerm(term []byte) uint64 {
	if !names.IsKey(term) {
		return maphash.String(termSeed, names.Key(string(term)))
	}
	return maphash.Bytes(termSeed, term)
}

// probeFromHash derives all bit positions from one hash (Kirsch and Mitzenmacher 2006).
func probeFromHash(hash uint64) (p auditfile.Probe) {
	for i := range uint32(len(p)) {
		p[i] = uint32(hash) + i*uint32(hash>>32) //nolint:gosec // G115: these are its two halves
	}
	return p
}

func (t *hashedTerms) add(term []byte) {
	hash := hashTerm(term)
	if slot := &t.recent[hash%uint64(len(t.recent))]; *slot != hash {
		*slot = hash
		t.hashes = append(t.hashes, hash)
	}
}

const (
	day = 24 * time.Hour
	// growthWindow is the time over which the growth is measured: a whole week, with its weekend.
	growthWindow = 7 * day
	// maxRetention caps the estimate for a trail that hardly grows.
	maxRetention = 36500 * day
)

// Retention says how much history an audit directory holds, and how much will fit within its size limit.
type Retention struct {
	// OldestEntryTime is zero if there are no entries.
	OldestEntryTime time.Time
	// ExpectedSpan is how much history the directory will hold when it is full, at the growth rate of the last week.
	ExpectedSpan time.Duration
}

// EstimateRetention estimates the retention of the indexed directory. Only the goroutine that updates the index may
// call it.
func (x *Index) EstimateRetention(options auditdir.Options, nowMs int64) (Retention, error) {
	list, _, err := auditdir.ListFiles(options.Dir)
	if err != nil || len(list) == 0 {
		return Retention{ExpectedSpan: maxRetention}, err
	}
	var retention Retention
	if _, ms := list[0].ReadVersionAndStartTime(nil); ms != 0 {
		retention.OldestEntryTime = time.UnixMilli(ms).UTC()
	}
	finalBytes, unpackedBytes, span := x.measureGrowth(list, auditdir.AllowsFolding(list), nowMs)
	// Room is kept for the open file, and for the closed ones that wait to be packed.
	capacity := options.MaxTotalBytes - options.MaxFileBytes - min(unpackedBytes, options.MaxUnpackedBytes())
	if finalBytes < capacity/2 {
		// Don't extrapolate from a trail's first minutes, unless they have already filled half of the space.
		span = max(span, day)
	}
	// If span produced finalBytes, then capacity lasts proportionally longer.
	expected := float64(span) * float64(capacity) / float64(max(finalBytes, 1))
	retention.ExpectedSpan = time.Duration(min(expected, float64(maxRetention)))
	return retention, nil
}

// measureGrowth looks at the files of about the last week. It returns their size after packing, the current size of the
// closed files that are not packed yet, and the time that the files cover.
func (x *Index) measureGrowth(
	list []auditdir.File, folding bool, nowMs int64,
) (finalBytes, unpackedBytes int64, span time.Duration) {
	for i, f := range slices.Backward(list) {
		version, fromMs := f.ReadVersionAndStartTime(nil)
		if fromMs == 0 {
			continue // the file has no readable entry
		}
		// Files from before folding began grew faster, and would distort the estimate.
		if folding && version < auditfile.FoldingVersion || span >= growthWindow {
			break
		}
		span = max(span, time.Duration(nowMs-fromMs)*time.Millisecond)
		if f.IsPacked() || !folding {
			finalBytes += f.Size()
			continue
		}
		finalBytes += x.packedSizeEstimates[f.FirstSeq]
		if i < len(list)-1 { // the file is closed
			unpackedBytes += f.Size()
		}
	}
	return finalBytes, unpackedBytes, span
}

// Search uses Bloom filters to find the parts of an audit directory that may have entries with some terms. Each filter
// covers a block of consecutive entries, and there are two kinds of blocks:
//   - A packed file consists of compressed blocks, and stores their filters itself.
//   - For all other files, the Index in memory has a filter for each block of BlockEntries entries.
//
// A Search keeps one packed file open, so it must be closed. It is not safe for concurrent use.
type Search struct {
	index *Index
	// packProbes and indexProbes are the terms, hashed for the filters of packed files and of the index. An entry
	// must have one term of each inner list.
	packProbes, indexProbes [][]auditfile.Probe
	// knownMatches has the numbers of the entries that the caller already knows to match, in ascending order. They are
	// read without loading any filters.
	knownMatches []uint64
	files        []auditdir.File
	layouts      *auditfile.LayoutCache
	unpacker     auditfile.Unpacker
	// packReader reads files[fileIndex]. It is nil if that file is not packed or can't be read.
	packReader *auditfile.PackReader
	fileIndex  int
	// filters has the filters of the current file, or nil until they are needed.
	filters []auditfile.Filter
}

// Part is a range of entries that a search reads or skips as a whole.
type Part struct {
	From, To uint64
	// CanSkip says that no entry in it has all the terms.
	CanSkip bool
	// ReadEntries returns the part's entries that cover a range. It is nil unless the part is a block of a packed file,
	// and is valid until the next call of Search.Part.
	ReadEntries func(from, to uint64) ([]*trail.Write, error)
}

// Search begins a search for entries with all of the terms: request ids, actors, kinds, outcomes,
// pools, people, or a LeaseTerm. Empty terms don't count.
func (x *Index) Search(terms ...string) *Search {
	s := &Search{index: x, fileIndex: -1}
	for _, term := range terms {
		if term != "" {
			s.RequireAny([]string{term})
		}
	}
	x.mu.RLock()
	dir := x.dir
	s.layouts = x.layouts
	x.mu.RUnlock()
	s.files, _, _ = auditdir.ListFiles(dir) // reading the entries will report the error
	return s
}

// RequireAny narrows the search to the entries with at least one of the terms, if there are any.
func (s *Search) RequireAny(terms []string) {
	// When a person's data is erased, a placeholder replaces their name in the entries. The filters were built
	// before that and lack the placeholder, so they would wrongly rule those entries out.
	if len(terms) == 0 || slices.ContainsFunc(terms, IsErasedName) {
		return
	}
	var inPack, inIndex []auditfile.Probe
	for _, term := range terms {
		inPack = append(inPack, auditfile.ProbeOf(term))
		inIndex = append(inIndex, probeFromHash(hashTerm([]byte(term))))
	}
	s.packProbes = append(s.packProbes, inPack)
	s.indexProbes = append(s.indexProbes, inIndex)
}

// Part returns the part that holds the entry with the number seq.
func (s *Search) Part(seq uint64) Part {
	nextFile := sort.Search(len(s.files), func(i int) bool { return s.files[i].FirstSeq > seq })
	s.selectFile(nextFile - 1)
	if reader := s.packReader; reader != nil {
		if block := reader.FindBlock(seq); block < len(reader.Blocks) && reader.BlockRange(block).From <= seq {
			covered := reader.BlockRange(block)
			read := func(from, to uint64) ([]*trail.Write, error) { return reader.ReadEntries(block, from, to) }
			return Part{From: covered.From, To: covered.To, CanSkip: s.canSkipBlock(block, seq), ReadEntries: read}
		}
	}
	// No readable packed file has the entry, so the part is a block of the Index.
	blockNumber := (seq - 1) / BlockEntries
	from := blockNumber*BlockEntries + 1
	if s.packReader == nil && s.fileIndex > 0 && s.files[s.fileIndex-1].IsPacked() {
		from = max(from, s.files[s.fileIndex].FirstSeq) // don't overlap the last block of the packed file
	}
	s.index.mu.RLock()
	defer s.index.mu.RUnlock()
	return Part{
		From:    from,
		To:      (blockNumber + 1) * BlockEntries,
		CanSkip: slices.ContainsFunc(s.indexProbes, s.index.filterByBlock[blockNumber].LacksAll),
	}
}

// canSkipBlock reports whether a block of the current file lacks one of the terms. seq is the entry that the search has
// reached.
func (s *Search) canSkipBlock(block int, seq uint64) bool {
	_, knownToMatch := slices.BinarySearch(s.knownMatches, seq)
	if knownToMatch || len(s.packProbes) == 0 {
		return false
	}
	if s.filters == nil {
		var err error
		if s.filters, err = s.packReader.ReadFilters(); err != nil {
			s.filters = make([]auditfile.Filter, len(s.packReader.Blocks)) // without them, every block is read
		}
	}
	return slices.ContainsFunc(s.packProbes, s.filters[block].LacksAll)
}

// selectFile makes file i the current one, and opens it if it is packed. An i of -1 selects no file. If the file can't
// be read, s.packReader stays nil, and the search falls back on the Index.
func (s *Search) selectFile(i int) {
	if i == s.fileIndex {
		return
	}
	s.Close()
	s.fileIndex = i
	if i < 0 {
		return
	}
	source, packed, err := s.files[i].Open()
	if err != nil {
		return
	}
	if packed {
		s.packReader, _ = auditfile.NewPackReader(source, s.layouts)
	}
	if s.packReader == nil {
		_ = source.Close() // it was only read
	} else {
		s.packReader.Unpacker = &s.unpacker
	}
}

// Close ends the search.
func (s *Search) Close() {
	if s.packReader != nil {
		_ = s.packReader.Source.Close() // it was only read
	}
	s.packReader = nil
	s.filters = nil
	s.fileIndex = -1
}

// lastSeqOfFilesBefore returns the last entry of the files that were closed before a time, or 0.
func lastSeqOfFilesBefore(list []auditdir.File, ms int64, cache *auditfile.LayoutCache) uint64 {
	startedBefore := sort.Search(len(list), func(i int) bool {
		_, startMs := list[i].ReadVersionAndStartTime(cache)
		return startMs == 0 || startMs >= ms // 0 if the file is unreadable
	})
	if startedBefore == 0 {
		return 0
	}
	// The last file that started before the time may have later entries too, so stop just before that file.
	return list[startedBefore-1].FirstSeq - 1
}

// SeqBefore returns a number up to which all entries are older than a time. Some later entries may be older too,
// because it reads only the beginnings of a few files.
func (s *Search) SeqBefore(ms int64) uint64 { return lastSeqOfFilesBefore(s.files, ms, s.layouts) }

// UserEntries lists the numbers of one user's recent audit entries in some pools, so that a search can skip all others.
// The Bloom filters can't tell this user from a namesake in other pools. The zero value skips nothing.
type UserEntries struct {
	seqs                        []uint64
	completeAfter, completeUpTo uint64
}

// EntriesOfUser returns the recent entries of a user, each of whose spellings is a names.Key.
func (x *Index) EntriesOfUser(pools []string, spellings ...string) UserEntries {
	recent := &x.requesters
	recent.mu.RLock()
	defer recent.mu.RUnlock()
	// The list is complete only after the last entry that the index has not read, has read in part, or has evicted.
	found := UserEntries{
		completeAfter: max(recent.backfillUpTo, recent.incompleteUpTo), completeUpTo: recent.lastReadSeq,
	}
	for _, pool := range pools {
		found.completeAfter = max(found.completeAfter, recent.evictedUpTo[recent.ownerOf(pool)])
	}
	recent.forEach(pools, func(requester Requester, record requesterRecord) {
		if !slices.Contains(spellings, names.Key(requester.User)) {
			return
		}
		found.seqs = append(found.seqs, record.earlierSeqs...)
		found.seqs = append(found.seqs, record.lastSeq)
		if len(record.earlierSeqs) == maxEntriesPerRequester-1 {
			// The list is full, so older entries may have been dropped from it.
			found.completeAfter = max(found.completeAfter, record.earlierSeqs[0]-1)
		}
	})
	slices.Sort(found.seqs)
	return found
}

// SetKnownMatches tells a search which entries are known to match, so that it reads them without loading Bloom filters.
func (s *Search) SetKnownMatches(known UserEntries) { s.knownMatches = known.seqs }

// Part returns the range of entries that a search, going from newer to older entries, handles next when it has reached
// seq. partOf returns the range that the search would handle without the list.
func (u UserEntries) Part(seq uint64, partOf func(uint64) Part) Part {
	if seq <= u.completeAfter {
		return partOf(seq) // the list knows nothing about entries this old
	}
	if seq > u.completeUpTo {
		// The entry is newer than the list. Go back only to where the list takes over.
		part := partOf(seq)
		part.From = max(part.From, u.completeUpTo+1)
		return part
	}
	i, belongsToUser := slices.BinarySearch(u.seqs, seq)
	if belongsToUser {
		// Read this entry, but no older ones.
		part := partOf(seq)
		part.From = max(part.From, seq)
		return part
	}
	// Skip back to the user's previous entry, as far as the list is complete.
	part := Part{From: u.completeAfter + 1, To: seq, CanSkip: true}
	if i > 0 {
		part.From = max(part.From, u.seqs[i-1]+1)
	}
	return part
}
