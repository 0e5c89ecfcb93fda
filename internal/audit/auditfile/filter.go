package auditfile

import (
	"crypto/sha256"
	"encoding/binary"
	"slices"

	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/input/names"
)

// Filter is a Bloom filter over the search terms of a block of entries. It has two bytes for each term, and about one
// false positive in 2,000. Packed files store it, so its hashing must not change.
type Filter []byte

// Probe is the hash of a term: the positions of its eight bits in a Filter.
type Probe [8]uint32

// ProbeOf hashes a term for the filters of packed files.
func ProbeOf(term string) (p Probe) {
	sum := sha256.Sum256([]byte(names.Key(term)))
	for i := range p {
		p[i] = binary.LittleEndian.Uint32(sum[4*i:])
	}
	return p
}

// NewFilter returns an empty filter with room for a number of terms.
func NewFilter(termCount int) Filter {
	const bytesPerTerm = 2
	const minBytes = 8
	return make(Filter, minBytes+bytesPerTerm*termCount)
}

// Add sets the bits of a term.
func (f Filter) Add(p Probe) {
	for _, bit := range &p {
		*f.byteOf(bit) |= 1 << (bit % 8)
	}
}

// byteOf returns the byte that holds a bit. Positions beyond the end of the filter wrap around.
func (f Filter) byteOf(bit uint32) *byte {
	return &f[bit/8%uint32(len(f))] //nolint:gosec // G115: a filter has some megabytes at most
}

// LacksAny reports whether the block certainly lacks at least one of the terms. An empty filter rules nothing out.
func (f Filter) LacksAny(probes []Probe) bool {
	if len(f) == 0 {
		return false
	}
	return slices.ContainsFunc(probes, f.lacksTerm)
}

// lacksTerm reports whether one of a term's bits is clear.
func (f Filter) lacksTerm(p Probe) bool {
	for _, bit := range &p {
		mask := byte(1) << (bit % 8)
		if *f.byteOf(bit)&mask == 0 {
			return true
		}
	}
	return false
}

// termSet collects the terms of one block of a packed file.
type termSet map[string]struct{}

func (t termSet) add(entry *trail.Write) {
	VisitTerms(entry, func(term []byte) {
		// Most terms are already in the set, and a lookup doesn't allocate a string as an assignment does.
		if _, known := t[string(term)]; !known {
			t[string(term)] = struct{}{}
		}
	})
}

func (t termSet) buildFilter() Filter {
	f := NewFilter(len(t))
	for term := range t {
		f.Add(ProbeOf(term))
	}
	return f
}
