package auditindex

import (
	"hash/maphash"

	"github.com/licet/licet/internal/audit/auditfile"
	"github.com/licet/licet/internal/input/names"
)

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

func (t *hashedTerms) buildFilter() auditfile.Filter {
	f := auditfile.NewFilter(len(t.hashes))
	for _, hash := range t.hashes {
		f.Add(probeFromHash(hash))
	}
	return f
}
