package auditindex

import (
	"slices"
	"sort"

	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/audit/auditdir"
	"github.com/licet/licet/internal/audit/auditfile"
)

// Search uses Bloom filters to find the parts of an audit directory that may have entries with some terms. A packed
// file consists of compressed blocks, each with its own filter. The filters of other files are in the Index in memory.
// A Search keeps one packed file open, so it must be closed. It is not safe for concurrent use.
type Search struct {
	index *Index
	// packProbes and indexProbes are the terms, hashed for the filters of packed files and of the index.
	packProbes, indexProbes []auditfile.Probe
	// expected has the sorted numbers of entries that are known to match.
	expected []uint64
	files    []auditdir.File
	layouts  *auditfile.LayoutCache
	unpacker auditfile.Unpacker
	// reader reads files[current]. It is nil if that file is not packed or can't be read.
	reader  *auditfile.PackReader
	current int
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
	s := &Search{index: x, current: -1}
	for _, term := range terms {
		// Erasing writes its placeholder into entries that are already indexed, so the filters lack it.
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

// Part returns the part that holds an entry.
func (s *Search) Part(seq uint64) Part {
	nextFile := sort.Search(len(s.files), func(i int) bool { return s.files[i].First > seq })
	s.selectFile(nextFile - 1)
	if reader := s.reader; reader != nil {
		if i := reader.FindBlock(seq); i < len(reader.Blocks) && reader.BlockRange(i).From <= seq {
			return Part{
				From: reader.BlockRange(i).From, To: reader.BlockRange(i).To, CanSkip: s.canSkipBlock(i, seq),
				ReadEntries: func(from, to uint64) ([]*trail.Write, error) { return reader.ReadEntries(i, from, to) },
			}
		}
	}
	// The entry is not in a readable packed file, so use the blocks of the index in memory.
	blockNumber := (seq - 1) / BlockEntries
	from := blockNumber*BlockEntries + 1
	followsPackedFile := s.reader == nil && s.current > 0 && s.files[s.current-1].IsPacked()
	if followsPackedFile {
		from = max(from, s.files[s.current].First) // don't overlap the last block of the packed file
	}
	s.index.mu.RLock()
	defer s.index.mu.RUnlock()
	return Part{
		From:    from,
		To:      (blockNumber + 1) * BlockEntries,
		CanSkip: s.index.blocks[blockNumber].Lacks(s.indexProbes),
	}
}

// canSkipBlock reports whether a block of the current file lacks one of the terms. seq is the entry that the search has
// reached.
func (s *Search) canSkipBlock(block int, seq uint64) bool {
	if _, expected := slices.BinarySearch(s.expected, seq); expected || len(s.packProbes) == 0 {
		return false
	}
	if s.filters == nil {
		var err error
		if s.filters, err = s.reader.ReadFilters(); err != nil {
			s.filters = make([]auditfile.Filter, len(s.reader.Blocks)) // without them, every block is read
		}
	}
	return s.filters[block].Lacks(s.packProbes)
}

// selectFile makes file i the current one, and opens it if it is packed.
func (s *Search) selectFile(i int) {
	if i == s.current {
		return
	}
	s.Close()
	s.current = i
	if i < 0 {
		return
	}
	source, packed, err := s.files[i].Open()
	if err != nil {
		return
	}
	if packed {
		s.reader, _ = auditfile.NewPackReader(source, s.layouts)
	}
	if s.reader == nil {
		_ = source.Close() // it was only read
	} else {
		s.reader.Unpacker = &s.unpacker
	}
}

// Close ends the search.
func (s *Search) Close() {
	if s.reader != nil {
		_ = s.reader.Source.Close() // it was only read
	}
	s.reader = nil
	s.filters = nil
	s.current = -1
}

// lastSeqOfFilesBefore returns the last entry of the files that were closed before a time, or 0.
func lastSeqOfFilesBefore(list []auditdir.File, ms int64, cache *auditfile.LayoutCache) uint64 {
	startedBefore := sort.Search(len(list), func(i int) bool {
		_, startMs := list[i].ReadStart(cache)
		unreadable := startMs == 0
		return unreadable || startMs >= ms
	})
	if startedBefore == 0 {
		return 0
	}
	// The last file that started before the time may have later entries too, so stop just before that file.
	return list[startedBefore-1].First - 1
}

// SeqBefore returns a number up to which all entries are older than a time. Some later entries may be older too,
// because it reads only the beginnings of a few files.
func (s *Search) SeqBefore(ms int64) uint64 { return lastSeqOfFilesBefore(s.files, ms, s.layouts) }
