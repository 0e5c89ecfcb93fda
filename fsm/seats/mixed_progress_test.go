package seats_test

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"pgregory.net/rapid"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/queue"
	"github.com/licet/licet/fsm/seats"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

// progressRun continues a random history on a copy of its state, with jobs that do nothing but start and finish.
type progressRun struct {
	t   *rapid.T
	s   *fsm.State
	now time.Time
	// asks holds the request behind each lease.
	asks map[uint64]*fsmpb.Checkout
	// served holds the tickets that have got their seats.
	served map[uint64]bool
	// freed is called when a job in a pool has finished, before the queues are served. It may be nil.
	freed func(pool string)
}

// maxOvertaken is how many jobs may finish before a ticket is served. No history has a third as many jobs at a time.
const maxOvertaken = 150

// checkProgress checks that the tickets at the end of a history get their turn (Q1, Q9).
func (m *mixedRun) checkProgress(t *rapid.T) {
	start := &progressRun{t: t, s: m.State.View().Fork(), now: m.Now, asks: m.asks, served: map[uint64]bool{}}
	start.fillQueues(m)
	waiting := start.s.TicketTable().Values()

	idle := start.fork()
	for idle.finishOldest(false) {
	}
	for _, x := range idle.s.TicketTable().Values() {
		if idle.fork().grantsAlone(x) {
			t.Fatalf("Q9: all jobs have finished, and ticket %d still waits for %v", x.ID, x.Ask)
		}
	}

	busy := start.fork()
	lacked := map[uint64]shortages{}
	// A pool that is refilled at once has room only at this moment, so only now can a full contract be seen.
	busy.freed = func(pool string) {
		now := busy.count()
		for _, x := range waiting {
			if x.Ask.Pool == pool {
				lacked[x.ID] |= now.shortagesOf(x) & contractsFull
			}
		}
	}
	for finished := 0; ; finished++ {
		now := busy.count()
		waiting = slices.DeleteFunc(waiting, func(x *queue.Ticket) bool {
			current, waits := busy.s.TicketTable().Get(x.ID)
			if !waits || !idle.served[x.ID] {
				return true
			}
			lacked[x.ID] |= now.shortagesOf(current)
			isExcused := lacked[x.ID] == poolFull|contractsFull
			if isExcused {
				busy.leave(current) // the tickets behind it have no excuse
				now = busy.count()
			}
			return isExcused
		})
		if len(waiting) == 0 {
			return
		}
		busy.finishOldest(true)
		if finished == maxOvertaken {
			t.Fatalf("Q9: %d jobs have finished, and ticket %d still waits. The tickets' shortages were %v\n%s",
				finished, waiting[0].ID, lacked, busy)
		}
		m.met[[2]string{"served among later jobs", ""}] = true
	}
}

// shortages is a set of reasons to wait. A ticket that has had both in turn is the exception of rule Q9.
type shortages int

const (
	// poolFull stands for the pool's size, the product's cap and the reservations.
	poolFull shortages = 1 << iota
	// contractsFull means that the pool has room, but its contracts have none.
	contractsFull
)

// seatCount says why tickets wait. It counts from the rows and the contracts' documents, because a state machine that
// starves a ticket must not supply its own excuse.
type seatCount struct{ *mixedStep }

func (r *progressRun) count() seatCount {
	v := r.s.View()
	return seatCount{&mixedStep{now: v, after: rowsOut(v)}}
}

func (c seatCount) shortagesOf(x *queue.Ticket) (found shortages) {
	p := c.now.PoolByID(x.PoolID)
	product := p.Product(x.Ask.Product)
	if product == nil {
		return 0
	}
	room := int64(p.Size) - c.used(p.Name, "", "")
	if product.Cap > 0 {
		room = min(room, int64(product.Cap)-c.usedOfProduct(p.Name, product.Name))
	}
	var reserved int64
	for _, y := range p.Products {
		for _, reservation := range y.Reservations {
			reserved += int64(reservation.Seats)
		}
	}

	// A request can combine the contracts in which its seats weigh the same.
	free, open := map[int64]int64{}, map[int64]int64{}
	for _, id := range c.serving(p, x.Ask) {
		_, weight := c.weight(id, x.Ask)
		left, leftIfAlone := c.leftOf(p, id, x.Ask)
		free[int64(weight)] += left
		open[int64(weight)] += leftIfAlone
	}
	fits, fitsPool := false, false
	for weight, left := range free {
		// Reservations also count against what the contracts can give the pool (P7).
		if weight > room-reserved || weight <= open[weight] && weight > open[weight]-reserved {
			found |= poolFull
		}
		fitsPool = fitsPool || weight <= room
		fits = fits || weight <= min(room, left)
	}
	if fitsPool && !fits {
		found |= contractsFull
	}
	return found
}

// leftOf returns how much a contract has left for a request, and how much if other pools kept only their allocations.
func (c seatCount) leftOf(p *pools.Pool, id string, ask *fsmpb.Checkout) (left, ifAlone int64) {
	line, _ := c.weight(id, ask)
	grant := c.grant(id, line)
	left = int64(grant.Quantity+grant.Overdraft) - c.used(p.Name, id, line)
	ifAlone = left
	for _, other := range c.now.PoolTable().Values() {
		if allocated := int64(other.PromiseIn(id, line)); other.ID != p.ID {
			left -= max(c.used(other.Name, id, line), allocated)
			ifAlone -= allocated
		}
	}

	// A product that is priced in units can also have a number of seats (U2).
	if own := c.grant(id, ask.Product); line != ask.Product && own.Quantity > 0 {
		seatsLeft := int64(own.Quantity + own.Overdraft)
		for _, row := range c.after {
			if row.contract == id && row.product == ask.Product {
				seatsLeft -= int64(row.n / max(row.cost, 1))
			}
		}
		left = min(left, seatsLeft*int64(c.contract(id).Doc.Terms[ask.Product].Cost))
	}
	return max(left, 0), max(ifAlone, 0)
}

func (c seatCount) used(pool, contract, line string) int64 {
	return int64(sumOf(c.after, pool, contract, line))
}

func (c seatCount) usedOfProduct(pool, product string) (n int64) {
	for _, row := range c.after {
		if row.pool == pool && row.product == product {
			n += int64(row.n)
		}
	}
	return n
}

// surelyFits reports whether a ticket's pool is open to everybody, and has a contract with room for the ticket.
func (c seatCount) surelyFits(x *queue.Ticket) bool {
	p := c.now.PoolByID(x.PoolID)
	isOpen := p.Active && !p.Ended && p.Restriction == nil && p.Product(x.Ask.Product).GetRestriction() == nil &&
		len(p.Guests) == 0
	return isOpen && slices.ContainsFunc(c.serving(p, x.Ask), func(id string) bool {
		return c.hasRoom(c.after, p, id, x.Ask, true)
	})
}

func (r *progressRun) String() (text string) {
	for _, c := range r.s.ContractTable.Values() {
		text += fmt.Sprintln("contract", c.Key(), c.HasEnded(r.s.Now), c.Doc.Products, c.Doc.Terms, c.Doc.Updates)
	}
	for _, p := range r.s.PoolTable().Values() {
		text += fmt.Sprintln("pool", p.Pool)
	}
	for _, l := range r.s.LeaseTable().Values() {
		text += fmt.Sprintln("lease", l.ID, l.ResourceNumbers(), l.Held.Charge, briefAsk(r.asks[l.ID]))
	}
	for _, x := range r.s.TicketTable().Values() {
		text += fmt.Sprintln("ticket", x.ID, x.Offered, briefAsk(x.Ask))
	}
	return text
}

func briefAsk(x *fsmpb.Checkout) string {
	return fmt.Sprintf("%s %s ×%d %s by %s on %s %v, release %d", x.GetPool(), x.GetProduct(), x.GetCount(),
		x.GetSeat()+x.GetWhere(), x.GetUser(), x.GetClient(), x.GetGroups(),
		time.UnixMilli(x.GetReleasedMs()).UTC().Year())
}

func (r *progressRun) fork() *progressRun {
	return &progressRun{t: r.t, s: r.s.View().Fork(), now: r.now, asks: maps.Clone(r.asks), served: map[uint64]bool{}}
}

func (r *progressRun) apply(body *fsmpb.Body) *fsmpb.Outcome {
	c := MustCommand(r.t, fmt.Sprint("progress-", r.s.LastIndex), body)
	outcomes, err := r.s.Apply(r.s.LastIndex+1, 1, MustEntry(r.t, 1, r.now, c))
	if err != nil {
		r.t.Fatal(err)
	}
	return outcomes[0]
}

// ask queues a job. It claims no priority, which would let it overtake tickets because the clock stands still here.
func (r *progressRun) ask(like *fsmpb.Checkout) *fsmpb.Outcome {
	ask := queue.PublicAsk(like)
	ask.Holder, ask.Queue, ask.HeadStart, ask.BorrowDays = Holder(1), true, 0, 0
	o := r.apply(CheckoutBody(ask))
	if l := o.GetLease().GetLease(); l != nil {
		r.asks[l.Id] = ask
	}
	return o
}

// fillQueues adds jobs to each pool, and lets the time pass in which small requests may pass big ones.
func (r *progressRun) fillQueues(m *mixedRun) {
	for _, p := range r.s.PoolTable().Values() {
		draw := m.requestsOf(WorldOf(r.t, r.now))
		for range 6 {
			r.ask(draw(p.Pool))
		}
	}
	r.now = r.s.Now.Wall().Add(31 * time.Second)
	for range 3 {
		r.apply(ExpireBody())
	}
}

// finishOldest starts the jobs that have an offer, and ends the oldest. With again, the same job is queued once more
// before that. It reports whether any job was running.
func (r *progressRun) finishOldest(again bool) bool {
	r.claimOffers()
	if r.s.LeaseTable().Len() == 0 {
		return false
	}
	l := r.s.LeaseTable().Values()[0]
	// A job that takes over a shared or a lingering seat goes on using that seat, and overtakes nobody.
	keepsSeat := l.HoldingKey() != "" || l.Lingering
	if ask := r.asks[l.ID]; again && ask != nil && !keepsSeat {
		r.ask(ask)
	}
	// This also ends borrows, and leases that wait for their home node or their job.
	if l, runs := r.s.LeaseTable().Get(l.ID); runs {
		direct := SeatsOf(r.s)
		direct.EndLease(l, leases.CauseReturned, leases.ByHolder)
		if r.freed != nil {
			r.freed(l.Pool)
		}
		direct.ServeQueues()
	}
	r.apply(ExpireBody())
	return true
}

func (r *progressRun) claimOffers() {
	for {
		tickets := r.s.TicketTable().Values()
		i := slices.IndexFunc(tickets, func(x *queue.Ticket) bool { return x.Offered })
		if i < 0 {
			return
		}
		x := tickets[i]
		if l := r.apply(ClaimBody(x.ID, Holder(1))).GetLease().GetLease(); l != nil {
			r.asks[l.Id], r.served[x.ID] = x.Ask, true
		} else {
			r.leave(x)
		}
	}
}

func (r *progressRun) leave(x *queue.Ticket) {
	r.apply(&fsmpb.Body{Kind: &fsmpb.Body_LeaveQueue{LeaveQueue: &fsmpb.LeaveQueue{Ticket: x.ID, Holder: Holder(1)}}})
}

// grantsAlone reports whether a ticket is due its seats once all other tickets have left.
func (r *progressRun) grantsAlone(x *queue.Ticket) bool {
	for _, other := range r.s.TicketTable().Values() {
		if other.ID != x.ID {
			r.leave(other)
		}
	}
	now, waits := r.s.TicketTable().Get(x.ID)
	if !waits || now.Offered {
		return waits
	}
	// Decide may accuse the queue, but its denial is no excuse.
	return r.count().surelyFits(now) || r.s.Decide(seats.Request{Ask: now.Ask, Ticket: now}).Refusal() == nil
}
