package report

import (
	"slices"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/signed"
)

// plainDesk replaces the state machine for pools in which only the number of seats matters. A curve replays
// a year dozens of times, which would take the state machine a minute. A test checks that both give the
// same answers.
type plainDesk struct {
	size, used uint64
	queue      []*need
	room       int
}

// isPlain reports whether a request gets seats exactly if enough are free and nobody waits.
func (d *Demand) isPlain() bool {
	p := d.pool.GetPool()
	if p == nil || d.particular {
		return false
	}
	hasRules := needsStateMachine(p) || len(p.Limits)+len(p.Seats) > 0
	if hasRules || len(p.Products) > 1 && d.lent() != nil {
		return false
	}
	return !slices.ContainsFunc(p.Products, func(x *fsmpb.PoolProduct) bool {
		line := d.lines[x.Name]
		restricted := len(x.Reservations) > 0 || x.LowWater > 0 || x.Cap != 0 && x.Cap < p.Size
		return restricted || line != nil && (line.model != signed.Floating || line.terms.Seat != "")
	})
}

func newPlainDesk(p *fsmpb.Pool) *plainDesk {
	return &plainDesk{size: p.Size, room: int(p.QueueLimit)}
}

func (x *plainDesk) ask(n *need, ask *fsmpb.Checkout) (refusals.Code, bool) {
	switch {
	case len(x.queue) == 0 && x.used+n.takes <= x.size:
		x.used += n.takes
		return "", false
	case !ask.Queue || ask.BorrowDays > 0 || n.takes > x.size || len(x.queue) >= x.room:
		return refusals.PoolFull, false
	}
	x.queue = append(x.queue, n)
	return refusals.PoolFull, true
}

func (x *plainDesk) leave(n *need) {
	if n != nil && n.got != 0 {
		x.used -= n.takes
	} else {
		x.queue = slices.DeleteFunc(x.queue, func(other *need) bool { return other == n })
	}
}

func (x *plainDesk) serve() (n *need) {
	if len(x.queue) > 0 && x.used+x.queue[0].takes <= x.size {
		n = x.queue[0]
		x.queue = x.queue[1:]
		x.used += n.takes
	}
	return n
}
