package seats

import (
	"google.golang.org/protobuf/proto"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/queue"
	"github.com/licet/licet/fsm/rules"
)

// marks records what the current command has changed. It is empty between commands.
type marks struct {
	tables *Tables
	quiet  bool // see quietly

	changedQueues  []queueMark // the queues that may be able to move
	FreedContracts []string    // the contracts with freed units that several pools compete for
	// changedContracts lists the contracts whose terms or pools have changed. ServeQueues treats them like
	// FreedContracts, but first checks again which pools and holdings the tickets may use.
	changedContracts []string
	redefinedPools   []uint64         // the pools that have changed without any effect on other pools' seats
	joinable         []holdingMark    // the holdings whose invitations may be out of date
	arrivedTickets   []leases.PoolKey // tickets that have just entered a further queue, and may join a holding there
	changedUsers     []leases.PoolKey // those whose tickets may now get their lingering seats, by pool and login
}

// queueMark names the tickets for a product in a pool, or for all its products if product is empty.
type queueMark struct {
	pool    uint64
	product string
}

// holdingMark names the holding that the request ask would join, or all of the pool's holdings if ask is nil.
type holdingMark struct {
	pool     uint64
	ask      *fsmpb.Checkout
	onlyAdds bool // the change can't cost anybody their invitation
	readAll  bool // the invited tickets may be anywhere in the queue, and not only at its front
}

func (m *marks) needsMarks() bool {
	return m.tables.TicketTable().Len() > 0 && !m.quiet && m.tables.HasRule(rules.QueuesAreServedLast)
}

// markQueue marks the tickets for a product. Call it before the change, which may end the pool's crowding.
func (m *marks) markQueue(p *pools.Pool, product string) {
	if !m.tables.CountsSeats(p) {
		product = ""
	} else if m.tables.IsCrowded(p) {
		lists.AddOnce(&m.changedQueues, queueMark{pool: p.ID})
	}
	lists.AddOnce(&m.changedQueues, queueMark{p.ID, product})
}

// MarkPoolChanged marks a pool in which any lease or ticket may have changed.
func (m *marks) MarkPoolChanged(p *pools.Pool) {
	if m.needsMarks() {
		m.markQueue(p, "")
		m.markRoomToJoin(p)
	}
}

// markRoomToJoin notes that a ticket whose user or group was at its limit may now be allowed to join a holding.
func (m *marks) markRoomToJoin(p *pools.Pool) {
	if len(p.Limits) > 0 {
		lists.AddOnce(&m.joinable, holdingMark{pool: p.ID, onlyAdds: m.tables.HasRule(rules.CommandsReachFewTickets)})
	}
}

// markLease marks the tickets for which it matters that a lease begins, ends or starts to linger.
func (m *marks) markLease(p *pools.Pool, l *leases.Lease) {
	if m.needsMarks() && !m.markPoolUnderEarlierRules(p) {
		m.markRequest(m.tables.HolderOf(p, l), l.Product, max(l.Count(), 1))
	}
}

// markTicket is markLease for a ticket that is about to enter or leave its queues, or to lose its offer.
func (m *marks) markTicket(ticket *queue.Ticket) {
	t := m.tables
	if t.HasRule(rules.CommandsReachFewTickets) && !m.quiet {
		for _, id := range ticket.PoolIDs() {
			m.markRequest(t.RequesterOf(t.PoolByID(id), ticket.Ask), ticket.Ask.Product, ticket.Ask.Count)
		}
	}
}

func (m *marks) markRequest(r *pools.Requester, product string, count uint64) {
	t := m.tables
	p := r.Pool
	m.markQueue(p, product)
	if t.AnyLeaseLingers() {
		lists.AddOnce(&m.changedUsers, leases.PoolKey{Pool: p.ID, Group: pools.LoginHash(r.User)})
	}
	if len(p.Limits) == 0 || !t.CountsSeats(p) {
		m.markRoomToJoin(p)
		return
	}

	products, isTight := t.ProductsDelayedBy(r, product, count)
	if isTight {
		m.markRoomToJoin(p)
	}
	for _, name := range products {
		lists.AddOnce(&m.changedQueues, queueMark{p.ID, name})
	}
}

// markUse marks the tickets that a change of a product's counts affects. It must run before the change.
func (m *marks) markUse(p *pools.Pool, product string, delta pools.UseDelta) {
	t := m.tables
	if m.needsMarks() {
		m.markQueue(p, product)
		if delta.Offered <= 0 && !t.CountsSeats(p) { // an offer brings nobody below a limit
			m.markRoomToJoin(p)
		}
	}
	if delta.Used >= 0 || t.TicketTable().Len() == 0 && t.HasRule(rules.QueuesAreServedLast) {
		return
	}

	// Other pools may get the freed seats if the pools compete, or if this one uses more than its promise.
	exceedsPromise := !p.Shared && t.UseOf(p).OfProduct(product).Used > p.PromiseIn(p.Contract, product)
	switch {
	case !exceedsPromise && !t.PoolsCompete(p, product), m.markFreedUnderEarlierRules(p):
	case t.CountsSeats(p) && delta.Charge.GetUnits() == "":
		for _, rival := range t.RivalsFor(p, product) {
			m.markQueue(rival, product)
		}
	default:
		m.FreedContracts = lists.Distinct(append(m.FreedContracts, p.Contracts()...))
	}
}

func (s *State) markInvitationsStale(p *pools.Pool, ask *fsmpb.Checkout) {
	s.markHolding(p, holdingMark{pool: p.ID, ask: ask})
}

func (s *State) markHolding(p *pools.Pool, mark holdingMark) {
	if !s.inviteUnderEarlierRules(p, mark) && s.needsMarks() {
		s.joinable = append(s.joinable, mark)
	}
}

// MarkContractsChanged marks contracts whose terms or pools have changed.
func (m *marks) MarkContractsChanged(contracts ...string) {
	if m.needsMarks() {
		m.changedContracts = append(m.changedContracts, contracts...)
	}
}

// markPool marks what a pool's change or deletion affects. It must run before the change.
func (m *marks) markPool(old, next *pools.Pool) {
	switch {
	case old == nil:
	case next != nil:
		m.markRedefined(old, next)
	case !old.Shared || !m.tables.CountsSeats(old): // a shared pool has no promise to give back
		m.MarkContractsChanged(old.Contracts()...)
	}
}

// markRedefined marks a changed pool, and all pools of its contracts unless it takes the same of them as before.
func (m *marks) markRedefined(old, next *pools.Pool) {
	t := m.tables
	if !m.needsMarks() {
		return
	}
	takesTheSame := pools.TakesTheSame(old.Pool, next.Pool) && proto.Equal(old.Stock, next.Stock) &&
		old.Released == t.ReleasesSeats(next)
	if !takesTheSame || !t.CountsSeats(next) {
		m.MarkContractsChanged(append(old.Contracts(), next.Contracts()...)...)
		return
	}

	m.redefinedPools = append(m.redefinedPools, next.ID)
	m.markQueue(next, "")
	m.joinable = append(m.joinable, holdingMark{pool: next.ID})
}
