package fsm

import (
	"bytes"
	"cmp"
	"strings"

	"github.com/licet/licet/fsm/fsmpb"
)

// An outside lease stands for seats that the server of a watched pool has granted (rules O2, O4).

// Unnamed is the user of the seats that a server counts as in use, but lists no line for.
const Unnamed = "(unnamed)"

func (l *Lease) outside() bool { return l.payer != nil && l.payer.outside }

func (l *Lease) lines() []*fsmpb.LineSeats {
	if l.payer == nil {
		return nil
	}
	return l.payer.lines
}

// outsider is all that an outside lease says. If any of it changes, a new lease begins.
type outsider struct {
	key, seats   uint64
	user, client string
}

// changeOutside returns the leases that must end and begin, so that a pool's outside leases are those of the lines,
// up to a total (rule O2).
func changeOutside(old []*Lease, lines []*line, total uint64) (ending []*Lease, beginning []outsider) {
	var wanted []outsider
	lacking := map[outsider]int{}
	for _, x := range lines {
		if w := (outsider{x.Key, min(x.left, total), lower(x.User), x.Client}); w.seats > 0 {
			wanted, total = append(wanted, w), total-w.seats
			lacking[w]++
		}
	}
	for _, l := range old {
		if w := (outsider{l.lines()[0].Key, l.held.count, l.User, l.Client}); lacking[w] > 0 {
			lacking[w]--
		} else {
			ending = append(ending, l)
		}
	}
	for _, w := range wanted {
		lacking[w]--
		if lacking[w] >= 0 {
			beginning = append(beginning, w)
		}
	}
	return ending, beginning
}

// beginOutside adds an outside lease that began at a time.
func (s *State) beginOutside(p *Pool, w outsider, sinceMs int64) *Lease {
	l := &Lease{User: strings.Clone(w.user), Client: strings.Clone(w.client), SinceMs: sinceMs}
	s.addOutside(p, l, &fsmpb.LineSeats{Key: w.key, Seats: w.seats})
	return l
}

// endOutside removes an outside lease that was checked in at a time.
func (s *State) endOutside(p *Pool, l *Lease, atMs int64) {
	s.story.checkedInMs = max(atMs, l.SinceMs)
	s.removeLease(p, l, causeReturned)
	s.story.checkedInMs = 0
}

// addOutside counts seats that the other server has granted, whether they fit or not. l has only names so far,
// and the time at which it began if the log has that.
func (s *State) addOutside(p *Pool, l *Lease, lines ...*fsmpb.LineSeats) {
	s.counters.lastLease++
	l.ID, l.Pool, l.pool, l.Product = s.counters.lastLease, p.Name, p.ID, p.Products[0].Name
	l.SinceMs, l.EndsMs, l.payer = cmp.Or(l.SinceMs, s.clock.WallMs), maxDateMs, &payer{outside: true, lines: lines}
	who := claimant{product: l.Product, count: seatsOfLines(lines), lane: s.holderOf(p, l).lane(p.Products[0])}
	// This only finds the seats that come from the holder's reservation.
	l.held, _ = s.fitPool(p, who)
	s.storeLease(p, l)
	s.tellLease(leaseSeen, noCause, l, l.shift().used)
}

// leaveLines keeps the lines of a lease that was not returned, since its program may still run (rule O4). If it only
// ran out, the handle stays with them: a suspended job would otherwise wait for the seats that it has itself.
func (s *State) leaveLines(p *Pool, l *Lease, cause fsmpb.SeatCause) {
	s.rememberJob(p, l)
	switch {
	case len(l.lines()) == 0 || l.outside() || s.over(p), cause == causeReturned, cause == causeReplaced:
	case cause == causeRanOut:
		s.addOutside(p, &Lease{User: l.User, Client: l.Client, Holder: l.Holder}, l.lines()...)
	default:
		for _, x := range l.lines() {
			s.addOutside(p, &Lease{User: l.User, Client: l.Client}, x)
		}
	}
}

// leftBehind returns what has the lines of the lease that a request names, which has run out, or nil.
func (r *request) leftBehind() *Lease {
	named := r.ask.Replaces
	if r.pool.Watch == nil || named.Lease == 0 {
		return nil
	}
	return firstOf(where(r.t.leasesWith(r.ask.User, named.Lease-1), func(l *Lease) bool {
		return l.pool == r.pool.ID && len(l.lines()) > 0 && !l.withdrawn() && bytes.Equal(l.Holder[:], named.Holder)
	}))
}

// setLines gives a lease other lines. The lease must be new, or a copy.
func (l *Lease) setLines(lines []*fsmpb.LineSeats) {
	x := *cmp.Or(l.payer, new(payer))
	x.lines = lines
	l.payer = newPayer(x)
}

// outsideRefusal refuses to end a lease that only the other server can end. l may be nil.
func (t *tables) outsideRefusal(l *Lease) *fsmpb.Refusal {
	if l == nil || !l.outside() {
		return nil
	}
	return refuse(LeaseOutside, "lease", l.ID, "server", t.poolNumbered(l.pool).Watch.GetServer())
}
