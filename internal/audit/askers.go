package audit

import (
	"errors"
	"hash/maphash"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/input/names"
)

const (
	// Recent is how long the index remembers who asked for seats.
	Recent = 31 * 24 * time.Hour
	// maxAskers bounds recentAskers. When it is full, the customer with the most askers loses the older half (rule
	// M6).
	maxAskers = 200_000
	// maxSighted is how many rows are remembered for each asker. It is more than a page of a person's events needs.
	maxSighted = 32
)

// Asker is somebody who asked a pool for seats from a machine. The user may have capitals, and the
// pool is empty if none was found.
type Asker struct{ User, Client, Pool string }

// Askers visits the people whose seats or requests appear in a row. o is the row's outcome.
func Askers(w *trail.Write, o *fsmpb.Outcome, visit func(Asker)) {
	var bodies []*fsmpb.Body
	for i, item := range itemsOf(o) {
		for _, c := range item.GetSeatChanges() {
			x := seats.NamesOf(c, item)
			visit(Asker{x.GetUser(), x.GetClient(), x.GetPool()})
		}
		if kind := w.KindName(); len(item.GetSeatChanges()) > 0 || kind != "checkout" && kind != "bulk" {
			continue
		}
		// Refusals, and all rows of earlier rules, have the name in the command alone.
		if bodies == nil {
			bodies = itemBodies(w)
		}
		var body *fsmpb.Body
		if i < len(bodies) {
			body = bodies[i]
		}
		if ask := seats.AskOf(body, item); ask != nil {
			visit(Asker{ask.User, ask.Client, ask.Pool})
		}
	}
}

// itemBodies returns the commands that belong to itemsOf. A row may lack them.
func itemBodies(w *trail.Write) []*fsmpb.Body {
	body := new(fsmpb.Body)
	if body.UnmarshalVT(w.Body()) != nil || body.GetBulk() == nil {
		return []*fsmpb.Body{body}
	}
	return body.GetBulk().Items
}

// recentAskers remembers who asked for seats lately. The index's filters can tell whether a block has a name, but
// can't find a name by a part of it.
type recentAskers struct {
	mu sync.RWMutex
	// seen has the askers of each pool, and size counts them all.
	seen map[string]*poolAskers
	size int
	// last is the newest row that was read.
	last uint64
	// unread is the row up to which Update skipped rows. Recall reads them.
	unread uint64
	// lost is the row up to which rows are missing, or their askers were dropped as too old.
	lost uint64
	// evicted is like lost, for each customer whose askers were dropped to make room.
	evicted  map[string]uint64
	prunedMs int64
	// owners returns the customer who owns a pool. It may be nil.
	owners func(pool string) string
}

func (r *recentAskers) ownerOf(pool string) string {
	if r.owners == nil {
		return ""
	}
	return r.owners(pool)
}

// makeRoom drops the older half of the askers of the customer who has the most.
func (r *recentAskers) makeRoom() {
	pools := map[string][]string{}
	sizes := map[string]int{}
	largest := ""
	for pool, askers := range r.seen {
		owner := r.ownerOf(pool)
		pools[owner] = append(pools[owner], pool)
		sizes[owner] += len(askers.all)
		if sizes[owner] > sizes[largest] {
			largest = owner
		}
	}
	var times []int64
	r.each(pools[largest], func(_ Asker, x sighting) { times = append(times, x.ms) })
	slices.Sort(times)
	median := times[len(times)/2]
	lastDropped := r.prune(pools[largest], median+1)
	r.evicted[largest] = max(r.evicted[largest], lastDropped)
}

// key tells the askers of a pool apart. A large map of names would read them all again each time that it grows, and
// with a secret seed no two of maxAskers have the same 64 bits.
func (a Asker) key() uint64 { return maphash.Comparable(termSeed, [2]string{a.User, a.Client}) }

// poolAskers holds the askers of one pool. The map has only their indexes, so that it stays in the processor's
// cache.
type poolAskers struct {
	all    []sighting
	places map[uint64]int32
}

func (p *poolAskers) add(x sighting) (place int32) {
	place = int32(len(p.all)) //nolint:gosec // G115: it is below maxAskers
	p.all = append(p.all, x)
	p.places[x.key] = place
	return place
}

// sighting has an asker, the number and the time of their last row, and the numbers of earlier ones in ascending order.
type sighting struct {
	key          uint64
	user, client string
	last         uint64
	ms           int64
	earlier      []uint64
}

// take notes a row. Recall brings older rows than Update has.
func (x *sighting) take(w *trail.Write) {
	row := min(x.last, w.Seq)
	x.ms = max(x.ms, w.WallMs)
	if x.last == w.Seq {
		return
	}
	i := len(x.earlier)
	known := false
	if w.Seq < x.last {
		i, known = slices.BinarySearch(x.earlier, row)
	}
	x.last = max(x.last, w.Seq)
	switch {
	case known, row == 0:
	case len(x.earlier) < maxSighted-1:
		x.earlier = slices.Insert(x.earlier, i, row)
	case i > 0:
		copy(x.earlier, x.earlier[1:i])
		x.earlier[i-1] = row
	}
}

func (r *recentAskers) take(w *trail.Write, o *fsmpb.Outcome) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.seen == nil {
		r.seen = map[string]*poolAskers{}
		r.evicted = map[string]uint64{}
		r.size = 0
	}
	Askers(w, o, func(a Asker) {
		if r.size >= maxAskers {
			r.makeRoom()
		}
		askers := r.seen[a.Pool]
		if askers == nil {
			askers = &poolAskers{places: map[uint64]int32{}}
			r.seen[a.Pool] = askers
		}
		key := a.key()
		i, known := askers.places[key]
		if !known {
			i = askers.add(sighting{key: key, user: a.User, client: a.Client})
			r.size++
		}
		askers.all[i].take(w)
	})
	if w.WallMs-r.prunedMs > (24 * time.Hour).Milliseconds() {
		r.prunedMs = w.WallMs
		r.lost = max(r.lost, r.prune(nil, w.WallMs-Recent.Milliseconds()))
	}
}

// among returns pools, or all known pools if pools is nil.
func (r *recentAskers) among(pools []string) []string {
	if pools == nil {
		return slices.Collect(maps.Keys(r.seen))
	}
	return pools
}

// each visits the askers of some pools, or of all if pools is nil.
func (r *recentAskers) each(pools []string, visit func(Asker, sighting)) {
	for _, pool := range r.among(pools) {
		if askers := r.seen[pool]; askers != nil {
			for _, x := range askers.all {
				visit(Asker{x.user, x.client, pool}, x)
			}
		}
	}
}

// prune drops the askers who were last seen before a time, and returns the newest of their rows. If pools is nil, it
// prunes all pools.
func (r *recentAskers) prune(pools []string, beforeMs int64) (lost uint64) {
	for _, pool := range r.among(pools) {
		askers := r.seen[pool]
		before := askers.all
		askers.all = before[:0]
		clear(askers.places)
		for _, x := range before {
			if x.ms >= beforeMs {
				askers.add(x)
			} else {
				r.size--
				lost = max(lost, x.last)
			}
		}
		clear(before[len(askers.all):])
		if len(askers.all) == 0 {
			delete(r.seen, pool)
		}
	}
	return lost
}

// follows notes if rows are missing between one row and the next.
func (r *recentAskers) follows(last uint64, next *trail.Write) {
	if next.FirstSeq() > last+1 {
		r.mu.Lock()
		defer r.mu.Unlock()
		r.lost = max(r.lost, next.FirstSeq()-1)
	}
}

func (r *recentAskers) setUnread(upTo uint64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.unread = upTo
}

func (r *recentAskers) reached(row uint64, owners func(string) string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.last = row
	r.owners = owners
}

// Erased reports whether a name is what erasing leaves of one (rule R4).
func Erased(name string) bool { return strings.HasPrefix(name, "forgotten") }

// Askers visits who asked for seats lately, with the time of their last row. Unless pools is nil, it
// looks only at those. It returns the newest row that it has looked at.
func (x *Index) Askers(pools []string, visit func(a Asker, wallMs int64)) (last uint64) {
	x.askers.mu.RLock()
	defer x.askers.mu.RUnlock()
	x.askers.each(pools, func(a Asker, seen sighting) { visit(a, seen.ms) })
	return x.askers.last
}

// ForgetAskers forgets the recent askers, because names are about to be erased. Recall reads them again.
func (x *Index) ForgetAskers() {
	x.askers.mu.Lock()
	defer x.askers.mu.Unlock()
	x.askers.seen = nil
	x.askers.unread = x.last
}

// Recall adds the askers of the recent rows that Update did not read: the rows of packed files after a start, and
// all rows after ForgetAskers. Only the goroutine that calls Update may call it.
func (x *Index) Recall(dir string, nowMs int64, yield func() error) error {
	upTo := x.askers.unread
	if upTo == 0 {
		return nil
	}
	list, _, err := files(dir)
	if err != nil {
		return err
	}
	var stopped error
	last := rowsBefore(list, nowMs-Recent.Milliseconds(), nil)
	err = Walk(dir, last, func(w *trail.Write, _ *Hash) bool {
		x.askers.follows(last, w)
		last = w.Seq
		if !Heartbeat(w) {
			o, _ := w.DecodeOutcome() // a row that can't be read names nobody
			x.askers.take(w, o)
		}
		stopped = yield()
		return stopped == nil && w.Seq < upTo
	})
	if err = errors.Join(err, stopped); err == nil {
		x.askers.setUnread(0)
	}
	return err
}

// rowsBefore returns the last row of the files that were closed before a time, or 0.
func rowsBefore(list []file, ms int64, known *layouts) uint64 {
	later, _ := slices.BinarySearchFunc(list, ms, func(f file, ms int64) int {
		if _, began := f.begin(known); began != 0 && began < ms {
			return -1
		}
		return 1
	})
	if later == 0 {
		return 0
	}
	return list[later-1].first - 1
}

// RowsBefore returns a row up to which all rows are older than a time; some later ones are, too. It
// reads only the beginnings of a few files.
func (s *Search) RowsBefore(ms int64) uint64 { return rowsBefore(s.list, ms, s.layouts) }

// Sighted lists all recent rows of one person in some pools, between two rows. The filters can't tell them from those
// of a namesake in other pools. The zero value knows nothing.
type Sighted struct {
	rows        []uint64
	after, last uint64
}

// Sighted returns the recent rows of a user, whose name is a names.Key.
func (x *Index) Sighted(pools []string, user string) Sighted {
	r := &x.askers
	r.mu.RLock()
	defer r.mu.RUnlock()
	s := Sighted{after: max(r.unread, r.lost), last: r.last}
	for _, pool := range pools {
		s.after = max(s.after, r.evicted[r.ownerOf(pool)])
	}
	r.each(pools, func(a Asker, seen sighting) {
		if names.Key(a.User) != user {
			return
		}
		s.rows = append(append(s.rows, seen.earlier...), seen.last)
		if len(seen.earlier) == maxSighted-1 {
			s.after = max(s.after, seen.earlier[0]-1)
		}
	})
	slices.Sort(s.rows)
	return s
}

// Expect tells a search about rows that have its terms, so that it needs no filters for them.
func (s *Search) Expect(x Sighted) { s.expected = x.rows }

// Part narrows the part that holds a row, for a search that goes backwards.
func (s Sighted) Part(row uint64, partOf func(uint64) Part) Part {
	i, listed := slices.BinarySearch(s.rows, row)
	if !listed && s.after < row && row <= s.last {
		p := Part{From: s.after + 1, To: row, Lacks: true}
		if i > 0 {
			p.From = max(p.From, s.rows[i-1]+1)
		}
		return p
	}
	p := partOf(row)
	if row > s.after {
		p.From = max(p.From, min(row, s.last+1))
	}
	return p
}
