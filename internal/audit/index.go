package audit

import (
	"errors"
	"maps"
	"sync"

	lru "github.com/hashicorp/golang-lru/v2"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/trail"
)

// LastBefore returns the last row before a time, among the rows up to upTo, or nil if there is none. Corrected times
// never go back, so it uses a binary search.
func LastBefore(
	ms int64, upTo uint64, setbacks base.ClockSetbacks, read func(after uint64, limit int) ([]*trail.Write, error),
) (last *trail.Write, err error) {
	for low, high := uint64(0), upTo; low < high; {
		middle := low + (high-low)/2
		rows, err := read(middle, 1)
		switch {
		case err != nil:
			return nil, err
		case len(rows) > 0 && rows[0].Seq <= high && Dated(rows[0], setbacks).WallMs < ms:
			last = rows[0]
			low = rows[0].Seq
		default:
			high = middle
		}
	}
	return last, nil
}

// Block is how many rows the index sums up together. Block n has the rows after n*Block.
const Block = 1000

// Index knows which blocks of the newest files lack a term; packed files know that of themselves.
// It takes about 4 bytes of memory a row. The zero value knows nothing yet. One goroutine updates
// it, and any may search.
type Index struct {
	// Outcomes may be set before the first update.
	Outcomes *Outcomes

	mu  sync.RWMutex
	dir string
	// blocks has the filter of each complete block, by its number.
	blocks  map[uint64]filter
	layouts *layouts

	// last is the last row that was indexed. terms has the terms of its block so far, and rows counts that block's
	// rows.
	last  uint64
	terms hashedTerms
	rows  int
	// packedBytes estimates what each plain file will take once it is packed, by its first row.
	packedBytes map[uint64]int64
	repeats     repeats
	askers      recentAskers
}

// Update takes in the rows of a directory up to one, and forgets those that are packed or gone. v is
// as for Follow.
func (x *Index) Update(dir string, v *fsm.View, last uint64, yield func() error) error {
	if last <= x.last {
		return nil
	}
	plain, err := x.trim(dir)
	if err != nil || len(plain) == 0 {
		return err
	}
	if packed := plain[0].first - 1; packed > x.last {
		x.askers.setUnread(packed)
	}
	var owners func(string) string
	if v != nil {
		owners = v.OwnerOfName
	}
	x.askers.reached(x.last, owners)
	defer func() { x.askers.reached(x.last, owners) }()
	var stopped error
	after := max(x.last, plain[0].first-1)
	err = Follow(dir, v, after, func(w *trail.Write) bool {
		x.askers.follows(max(after, x.last), w)
		for len(plain) > 1 && plain[1].first <= w.Seq {
			plain = plain[1:]
		}
		if !heartbeat(w, x.Outcomes) {
			o, _ := x.Outcomes.Of(w) // a row that can't be read is no repeat, and names nobody
			x.askers.take(w, o)
			if x.repeats.ofDecided(w, o) == nil {
				x.packedBytes[plain[0].first] += packedBytes(w)
			}
		}
		x.take(w)
		stopped = yield()
		return stopped == nil && w.Seq < last
	})
	return errors.Join(err, stopped)
}

func (x *Index) take(w *trail.Write) {
	if w.Seq%Block == 1 || w.Seq != x.last+1 {
		x.terms = hashedTerms{hashes: make([]uint64, 0, len(x.terms.hashes))}
		x.rows = 0
	}
	eachTerm(w, x.terms.put)
	x.last = w.Seq
	x.rows = x.rows + 1
	if x.rows == Block {
		f := x.terms.filter()
		x.mu.Lock()
		defer x.mu.Unlock()
		x.blocks[(w.Seq-1)/Block] = f
	}
}

// Trim forgets the blocks of which rows were deleted, so that a search says that they are missing.
func (x *Index) Trim(dir string) error {
	_, err := x.trim(dir)
	return err
}

// trim returns the files after the last packed one, and forgets all others.
func (x *Index) trim(dir string) (plain []file, err error) {
	if plain, _, err = files(dir); err != nil {
		return nil, err
	}
	for i := len(plain) - 1; i >= 0; i-- {
		if plain[i].packed() {
			plain = plain[i+1:]
			break
		}
	}
	x.mu.Lock()
	defer x.mu.Unlock()
	x.dir = dir
	if x.blocks == nil {
		x.blocks = map[uint64]filter{}
		x.packedBytes = map[uint64]int64{}
		x.layouts, _ = lru.New[packMark, layout](maxLayouts) // it fails only for a size below 1
	}
	if len(plain) > 0 {
		maps.DeleteFunc(x.blocks, func(n uint64, _ filter) bool { return n*Block+1 < plain[0].first })
		maps.DeleteFunc(x.packedBytes, func(first uint64, _ int64) bool { return first < plain[0].first })
	}
	return plain, nil
}
