package audit

import (
	"crypto/sha256"
	"encoding/binary"
	"hash/maphash"
	"slices"

	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/input/names"
)

// filter is a Bloom filter over the terms of a block of rows. It has two bytes for each term, and
// wrongly claims about one term in 2,000. Packed files store it, so its hashing must not change.
type filter []byte

// probe is the hash of a term.
type probe [8]uint32

func probeOf(term string) (p probe) {
	sum := sha256.Sum256([]byte(names.Key(term)))
	for i := range p {
		p[i] = binary.LittleEndian.Uint32(sum[4*i:])
	}
	return p
}

func newFilter(terms int) filter { return make(filter, 2*terms+8) }

func (f filter) set(p probe) {
	for _, n := range &p {
		*f.byteOf(n) |= 1 << (n % 8)
	}
}

func (f filter) byteOf(n uint32) *byte { return &f[n/8%uint32(len(f))] } //nolint:gosec // G115: a filter has some megabytes at most

// lacks reports that the block lacks at least one of the terms.
func (f filter) lacks(probes []probe) bool {
	return len(f) > 0 && slices.ContainsFunc(probes, func(p probe) bool {
		return slices.ContainsFunc(p[:], func(n uint32) bool { return *f.byteOf(n)&(1<<(n%8)) == 0 })
	})
}

// terms holds those of a block of a packed file.
type terms map[string]struct{}

func (t terms) add(w *trail.Write) {
	eachTerm(w, func(term []byte) {
		// Most are there already, and looking one up makes no copy of it.
		if _, known := t[string(term)]; !known {
			t[string(term)] = struct{}{}
		}
	})
}

func (t terms) filter() filter {
	f := newFilter(len(t))
	for term := range t {
		f.set(probeOf(term))
	}
	return f
}

// hashedTerms holds those of a block of the newest files. Each node hashes them for each write, and stores nothing of
// it, so they have a cheaper hash than probeOf.
type hashedTerms struct {
	hashes []uint64
	// recent weeds out most repeats. The others only make the filter two bytes longer.
	recent [4096]uint64
}

var termSeed = maphash.MakeSeed()

func hashOf(term []byte) uint64 {
	if !names.IsKey(term) {
		return maphash.String(termSeed, names.Key(string(term)))
	}
	return maphash.Bytes(termSeed, term)
}

// spread makes a probe of one hash (Kirsch and Mitzenmacher 2006).
func spread(hash uint64) (p probe) {
	for i := range uint32(len(p)) {
		p[i] = uint32(hash) + i*uint32(hash>>32) //nolint:gosec // G115: these are its two halves
	}
	return p
}

func (t *hashedTerms) put(term []byte) {
	hash := hashOf(term)
	if place := &t.recent[hash%uint64(len(t.recent))]; *place != hash {
		*place, t.hashes = hash, append(t.hashes, hash)
	}
}

func (t *hashedTerms) filter() filter {
	f := newFilter(len(t.hashes))
	for _, hash := range t.hashes {
		f.set(spread(hash))
	}
	return f
}
