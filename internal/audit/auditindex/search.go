package auditindex

import (
	"slices"
	"sort"

	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/audit/auditdir"
	"github.com/licet/licet/internal/audit/auditfile"
)

// Search uses Bloom filters to find the parts of an audit directory that may have entries with some terms. Each filter
// covers a block of consecutive entries, and there are two kinds of blocks:
//   - A packed (compacted) file consists of compressed blocks, and stores their filters itself.
//   - For all other files, the Index in memory has a filter for each block of BlockEntries entries.
//
// A Search keeps one packed file open, so it must be closed. It is not safe for concurrent use.
type Search struct {
	index *Index
	// packProbes and indexProbes are the terms, hashed for the filters of packed files and of the index.
	packProbes, indexProbes []auditfile.Probe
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
		// When a person's data is erased, a placeholder replaces their name in the entries. The filters were built
		// before that and lack the placeholder, so they would wrongly rule those entries out.
		if term != "" && !IsErasedName(term) {
			s.packProbes = append(s.packProbes, auditfile.ProbeOf(term))
			s.indexProbes = append(s.indexProbes, probeFromHash(hashTerm([]byte(term))))
		}
	}
	x.mu.RLock()
	dir := x.dir
	s.layouts = x.layouts
	x.mu.RUnlock()
	s.files, _, _ = auditdir.ListFiles(dir) // reading the entries will report the error
	return s
}

// Part returns the part that holds the entry with the number seq.
func (s *Search) Part(seq uint64) Part {
	nextFile := sort.Search(len(s.files), func(i int) bool { return s.files[i].FirstSeq > seq })
	s.selectFile(nextFile - 1)
	if part, found := s.partInPackedFile(seq); found {
		return part
	}
	return s.partInIndex(seq)
}

// partInPackedFile returns the block of the current file that holds an entry, if that file is packed and readable.
func (s *Search) partInPackedFile(seq uint64) (part Part, found bool) {
	reader := s.packReader
	if reader == nil {
		return Part{}, false
	}
	block := reader.FindBlock(seq)
	if block >= len(reader.Blocks) || reader.BlockRange(block).From > seq {
		return Part{}, false
	}
	return Part{
		From:        reader.BlockRange(block).From,
		To:          reader.BlockRange(block).To,
		CanSkip:     s.canSkipBlock(block, seq),
		ReadEntries: func(from, to uint64) ([]*trail.Write, error) { return reader.ReadEntries(block, from, to) },
	}, true
}

// partInIndex returns the block of the Index in memory that holds an entry.
func (s *Search) partInIndex(seq uint64) Part {
	blockNumber := (seq - 1) / BlockEntries // entries are numbered from 1
	from := blockNumber*BlockEntries + 1
	followsPackedFile := s.packReader == nil && s.fileIndex > 0 && s.files[s.fileIndex-1].IsPacked()
	if followsPackedFile {
		from = max(from, s.files[s.fileIndex].FirstSeq) // don't overlap the last block of the packed file
	}
	s.index.mu.RLock()
	defer s.index.mu.RUnlock()
	return Part{
		From:    from,
		To:      (blockNumber + 1) * BlockEntries,
		CanSkip: s.index.filterByBlock[blockNumber].LacksAny(s.indexProbes),
	}
}

// canSkipBlock reports whether a block of the current file lacks one of the terms. seq is the entry that the search has
// reached.
func (s *Search) canSkipBlock(block int, seq uint64) bool {
	_, knownToMatch := slices.BinarySearch(s.knownMatches, seq)
	hasTerms := len(s.packProbes) > 0
	if knownToMatch || !hasTerms {
		return false
	}
	if s.filters == nil {
		var err error
		if s.filters, err = s.packReader.ReadFilters(); err != nil {
			s.filters = make([]auditfile.Filter, len(s.packReader.Blocks)) // without them, every block is read
		}
	}
	return s.filters[block].LacksAny(s.packProbes)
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
		unreadable := startMs == 0
		return unreadable || startMs >= ms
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
