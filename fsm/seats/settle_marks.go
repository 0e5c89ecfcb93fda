package seats

import (
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/rules"
)

// marks records what the current command has changed. It is empty between commands.
type marks struct {
	changedQueues  []queueMark // the queues that may be able to move
	FreedContracts []string    // the contracts with freed units that several pools compete for
	// changedContracts lists the contracts whose terms or pools have changed. ServeQueues treats them like
	// FreedContracts, but first checks again which pools and holdings the tickets may use.
	changedContracts []string
	redefinedPools   []uint64      // the pools that have changed without any effect on other pools' seats
	joinable         []holdingMark // the holdings whose invitations may be out of date
	arrivedTickets   []PoolKey     // tickets that have just entered a further queue, and may join a holding there
	changedUsers     []PoolKey     // those whose tickets may now get their lingering seats, as in lingerWaits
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

func (s *State) needsMarks() bool {
	return s.TicketTable.Len() > 0 && s.HasRule(rules.QueuesAreServedLast)
}

// markQueue marks the tickets for a product. Call it before the change, which may end the pool's crowding.
func (s *State) markQueue(p *Pool, product string) {
	if !s.countsSeats(p) {
		product = ""
	} else if s.isCrowded(p) {
		lists.AddOnce(&s.changedQueues, queueMark{pool: p.ID})
	}
	lists.AddOnce(&s.changedQueues, queueMark{p.ID, product})
}

// MarkPoolChanged marks a pool in which any lease or ticket may have changed.
func (s *State) MarkPoolChanged(p *Pool) {
	if s.needsMarks() {
		s.markQueue(p, "")
		s.markRoomToJoin(p)
	}
}

// markRoomToJoin notes that a ticket whose user or group was at its limit may now be allowed to join a holding.
func (s *State) markRoomToJoin(p *Pool) {
	if len(p.Limits) > 0 {
		lists.AddOnce(&s.joinable, holdingMark{pool: p.ID, onlyAdds: s.HasRule(rules.CommandsReachFewTickets)})
	}
}

// markLease marks the tickets for which it matters that a lease begins, ends or starts to linger.
func (s *State) markLease(p *Pool, l *Lease) {
	if !s.HasRule(rules.CommandsReachFewTickets) {
		s.MarkPoolChanged(p)
	} else if s.needsMarks() {
		s.markRequest(s.HolderOf(p, l), l.Product, max(l.Count(), 1))
	}
}

// markTicket is markLease for a ticket that is about to enter or leave its queues, or to lose its offer.
func (s *State) markTicket(ticket *Ticket) {
	if s.HasRule(rules.CommandsReachFewTickets) {
		for _, id := range ticket.PoolIDs() {
			s.markRequest(s.RequesterOf(s.PoolByID(id), ticket.Ask), ticket.Ask.Product, ticket.Ask.Count)
		}
	}
}

func (s *State) markRequest(r *Requester, product string, count uint64) {
	p := r.Pool
	s.markQueue(p, product)
	if s.LingeringLeases.Keys.Len() > 0 {
		lists.AddOnce(&s.changedUsers, PoolKey{Pool: p.ID, group: loginHash(r.User)})
	}
	if len(p.Limits) == 0 || !s.countsSeats(p) {
		s.markRoomToJoin(p)
		return
	}

	// A counter delays nobody if it has room for this request, a ticket, and what an earlier ticket keeps.
	ample := count + 2*max(count, s.largestTicket(p))
	if r.roomFor(product) < ample {
		s.markCounters(p, r.waitCounters(product), ample)
	}
}

// markCounters marks the tickets in those of some counters that have less than ample room.
func (s *State) markCounters(p *Pool, counters []waitCounter, ample uint64) {
	for i := 0; i < len(counters); i++ {
		c := counters[i]
		if s.roomInCounter(c) >= ample {
			continue
		}
		s.markRoomToJoin(p)
		for w := range s.waitersOn(p.ID, c.list) {
			lists.AddOnce(&s.changedQueues, queueMark{p.ID, w.product})
			// These tickets may start or stop keeping room in their wider counters.
			for _, wider := range w.counters[slices.Index(w.counters, c)+1:] {
				if wider.level == hostLevel && c.level == userLevel {
					s.markQueue(p, "") // the user's tickets may be on thousands of hosts
					return
				}
				lists.AddOnce(&counters, wider)
			}
		}
	}
}

// markUse marks the tickets that a change of a product's counts affects. It must run before the change.
func (s *State) markUse(p *Pool, product string, delta useDelta) {
	if s.needsMarks() {
		s.markQueue(p, product)
		if delta.offered <= 0 && !s.countsSeats(p) { // an offer brings nobody below a limit
			s.markRoomToJoin(p)
		}
	}
	if delta.used >= 0 || s.TicketTable.Len() == 0 && s.HasRule(rules.QueuesAreServedLast) {
		return
	}

	// Other pools may get the freed seats if the pools compete, or if this one uses more than its promise.
	exceedsPromise := !p.Shared && s.UseOf(p).ofProduct(product).Used > p.PromiseIn(p.Contract, product)
	switch {
	case !exceedsPromise && !s.poolsCompete(p, product), s.markFreedUnderEarlierRules(p):
	case s.countsSeats(p) && delta.charge.GetUnits() == "":
		for _, rival := range s.rivalsFor(p, product) {
			s.markQueue(rival, product)
		}
	default:
		s.FreedContracts = lists.Distinct(append(s.FreedContracts, p.Contracts()...))
	}
}

func (s *State) markInvitationsStale(p *Pool, ask *fsmpb.Checkout) {
	s.markHolding(p, holdingMark{pool: p.ID, ask: ask})
}

func (s *State) markHolding(p *Pool, mark holdingMark) {
	if !s.HasRule(rules.QueuesAreServedLast) {
		s.inviteTo(p, mark)
	} else if s.needsMarks() {
		s.joinable = append(s.joinable, mark)
	}
}

// MarkContractsChanged marks contracts whose terms or pools have changed.
func (s *State) MarkContractsChanged(contracts ...string) {
	if s.needsMarks() {
		s.changedContracts = append(s.changedContracts, contracts...)
	}
}

// markRedefined marks a changed pool, and all pools of its contracts unless it takes the same of them as before.
func (s *State) markRedefined(old, next *Pool) {
	if !s.needsMarks() {
		return
	}
	takesTheSame := TakesTheSame(old.Pool, next.Pool) && proto.Equal(old.Stock, next.Stock) &&
		old.released == s.releasesSeats(next)
	if !takesTheSame || !s.countsSeats(next) {
		s.MarkContractsChanged(append(old.Contracts(), next.Contracts()...)...)
		return
	}

	s.redefinedPools = append(s.redefinedPools, next.ID)
	s.markQueue(next, "")
	s.markInvitationsStale(next, nil)
}
