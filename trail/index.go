package trail

import (
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"maps"
	"slices"
	"sync"

	"github.com/licet/licet/fsm"
)

// LastBefore finds the last row before a time, among those up to a number; nil if there is none. Time never goes back
// in the trail, so halving finds it.
func LastBefore(ms int64, upTo uint64, read func(after uint64, limit int) ([]*fsm.Write, error)) (last *fsm.Write, err error) {
	for low, high := uint64(0), upTo; low < high; {
		middle := low + (high-low)/2
		rows, err := read(middle, 1)
		switch {
		case err != nil:
			return nil, err
		case len(rows) > 0 && rows[0].Seq <= high && rows[0].WallMs < ms:
			last, low = rows[0], rows[0].Seq
		default:
			high = middle
		}
	}
	return last, nil
}

// Block is how many rows the index sums up together. Block n has the rows after n*Block.
const Block = 1000

// filter is a Bloom filter over the terms of a block. It takes one in 40,000 terms for there that is not.
type filter [4096]byte

// places are the bits of a term.
func places(term string) (at [6]uint16) {
	sum := sha256.Sum256([]byte(term))
	for i := range at {
		at[i] = binary.LittleEndian.Uint16(sum[2*i:]) % uint16(8*len(filter{}))
	}
	return at
}

func (f *filter) add(term string) {
	for _, at := range places(term) {
		f[at/8] |= 1 << (at % 8)
	}
}

// Index knows which blocks lack a term: a request id, an actor, a kind or an outcome. It takes 4 bytes of memory a
// row. The zero value knows nothing yet. One goroutine updates it, and any may ask.
type Index struct {
	mu sync.RWMutex
	// blocks are those of which no row is missing, by number.
	blocks map[uint64]*filter
	next   uint64
}

// Lacks reports that no row in the block of a row has all of the terms. Empty terms don't count.
func (x *Index) Lacks(row uint64, terms ...string) bool {
	x.mu.RLock()
	f := x.blocks[(row-1)/Block]
	x.mu.RUnlock()
	return f != nil && slices.ContainsFunc(terms, func(term string) bool {
		bits := places(term)
		return term != "" && slices.ContainsFunc(bits[:], func(at uint16) bool { return f[at/8]&(1<<(at%8)) == 0 })
	})
}

// Update takes in the whole blocks of a directory up to a row, and forgets those whose files are gone.
func (x *Index) Update(dir string, last uint64, yield func() error) error {
	end := last / Block * Block
	if end <= x.next {
		return nil
	}
	var stopped error
	f, rows, seen := new(filter), 0, [4]string{}
	err := Walk(dir, x.next, func(w *fsm.Write, _ *Hash) bool {
		if w.Seq%Block == 1 {
			f, rows, seen = new(filter), 0, [4]string{}
		}
		for i, term := range [4]string{w.RequestID(), w.Actor(), kindOf(w), outcomeOf(w)} {
			if term != seen[i] {
				seen[i] = term
				f.add(term)
			}
		}
		if w.Seq != x.next+1 {
			rows = 0
		}
		if rows, x.next = rows+1, w.Seq; rows == Block {
			x.put((w.Seq-1)/Block, new(*f))
		}
		stopped = yield()
		return stopped == nil && w.Seq < end
	})
	x.next = max(x.next, end)
	return errors.Join(err, stopped, x.Trim(dir))
}

func (x *Index) put(block uint64, f *filter) {
	x.mu.Lock()
	defer x.mu.Unlock()
	if x.blocks == nil {
		x.blocks = map[uint64]*filter{}
	}
	x.blocks[block] = f
}

// Trim forgets the blocks of which rows were deleted, so that a search says that they are missing.
func (x *Index) Trim(dir string) error {
	list, _, err := files(dir)
	if err != nil || len(list) == 0 {
		return err
	}
	x.mu.Lock()
	defer x.mu.Unlock()
	maps.DeleteFunc(x.blocks, func(n uint64, _ *filter) bool { return n*Block+1 < list[0].first })
	return nil
}
