package audit

import (
	"errors"
	"io/fs"
	"slices"
	"sort"
	"strings"

	"github.com/licet/licet/fsm/trail"
)

// Search says which parts of a directory can hold rows with some terms. It keeps one packed file
// open, so it must be closed. Not safe for concurrent use.
type Search struct {
	index *Index
	// probes are for packed files, and quick has the same terms for the index.
	probes, quick []probe
	expected      []uint64
	list          []file
	layouts       *layouts
	room          unpacker
	// open is the file list[at]; nil if that is not packed or cannot be read.
	open *pack
	at   int
	// filters are those of open, nil until they are needed.
	filters []filter
}

// Part is a range of rows that a search takes or passes over together.
type Part struct {
	From, To uint64
	// Lacks says that no row in it has all the terms.
	Lacks bool
	// Rows returns the rows of a packed part that cover a range. It is nil for others, and valid until the next Part.
	Rows func(from, to uint64) ([]*trail.Write, error)
}

// Search begins a search for rows with all of the terms: request ids, actors, kinds, outcomes,
// pools, people, or a LeaseTerm. Empty terms don't count.
func (x *Index) Search(terms ...string) *Search {
	s := &Search{index: x, at: -1}
	for _, term := range terms {
		// Erasing puts this word into rows that are indexed already.
		if term != "" && !strings.HasPrefix(term, "forgotten") {
			s.probes = append(s.probes, probeOf(term))
			s.quick = append(s.quick, spread(hashOf([]byte(term))))
		}
	}
	x.mu.RLock()
	dir := x.dir
	s.layouts = x.layouts
	x.mu.RUnlock()
	s.list, _, _ = files(dir) // whoever reads the rows reports what is wrong with the directory
	return s
}

// Part returns the part that holds a row.
func (s *Search) Part(row uint64) Part {
	s.move(sort.Search(len(s.list), func(i int) bool { return s.list[i].first > row }) - 1)
	if p := s.open; p != nil {
		if i := p.find(row); i < len(p.Blocks) && p.span(i).From <= row {
			return Part{
				From: p.span(i).From, To: p.span(i).To, Lacks: s.lacks(i, row),
				Rows: func(from, to uint64) ([]*trail.Write, error) { return p.rows(i, from, to) },
			}
		}
	}
	n := (row - 1) / Block
	from := n*Block + 1
	if s.open == nil && s.at > 0 && s.list[s.at-1].packed() {
		from = max(from, s.list[s.at].first) // the rows before have parts of their own
	}
	s.index.mu.RLock()
	defer s.index.mu.RUnlock()
	return Part{From: from, To: (n + 1) * Block, Lacks: s.index.blocks[n].lacks(s.quick)}
}

// lacks asks the filter of the open file's block that holds a row.
func (s *Search) lacks(block int, row uint64) bool {
	if _, expected := slices.BinarySearch(s.expected, row); expected || len(s.probes) == 0 {
		return false
	}
	if s.filters == nil {
		var err error
		if s.filters, err = s.open.filters(); err != nil {
			s.filters = make([]filter, len(s.open.Blocks)) // without them, every block is read
		}
	}
	return s.filters[block].lacks(s.probes)
}

// move opens another file if it is packed.
func (s *Search) move(to int) {
	if to == s.at {
		return
	}
	s.Close()
	s.at = to
	if to < 0 {
		return
	}
	source, packed, err := s.list[to].open()
	if err != nil {
		return
	}
	if packed {
		s.open, _ = readPack(source, s.layouts)
	}
	if s.open == nil {
		_ = source.Close() // it was only read
	} else {
		s.open.unpacker = &s.room
	}
}

// Close ends the search.
func (s *Search) Close() {
	if s.open != nil {
		_ = s.open.source.Close() // it was only read
	}
	s.open = nil
	s.filters = nil
	s.at = -1
}

// rows returns some rows of a block; none if it cannot be decoded.
func (p *pack) rows(i int, from, to uint64) (rows []*trail.Write, err error) {
	list, err := p.within(i, from, to)
	if unreadable(err) {
		return nil, nil
	}
	for _, x := range list {
		if x.row != nil {
			rows = append(rows, x.row)
		}
	}
	return rows, err
}

// unreadable reports that an error is about what a file holds, or that the file is gone. Readers
// of rows pass over such parts.
func unreadable(err error) bool {
	return errors.Is(err, errDamaged) || errors.Is(err, errNewer) || errors.Is(err, fs.ErrNotExist)
}
