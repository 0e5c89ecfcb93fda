package seats

import (
	"cmp"
	"iter"
	"slices"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/rules"
)

// Nobody is denied while the contracts have room for everybody (rule U4). If Bob's desktop has the only seat that
// can be borrowed, and Ann asks to borrow, his lease moves to a free seat of another contract. If that contract is full
// too, one of its leases moves on to a third, and so on: the search is that for an augmenting path in a flow network.
// Seats keep their cost when they move, so only the counts of contracts change.

// MaxMoveSteps is the most leases that one search for room examines.
const MaxMoveSteps = 1000

type move struct {
	lease *leases.Lease
	seats pools.SeatCount
}

// makeMoves commits the moves of a placement. Each leaves every contract within its quantity.
func (s *State) makeMoves(moves []move) {
	for _, x := range moves {
		l := s.LeaseTable().Row(x.lease.ID)
		s.tryRecharge(s.PoolByID(l.PoolID), s.movableSeatsOf(l), x.seats)
	}
}

type plan struct {
	*Tables
	moves []move
}

type moverKey struct {
	lease   uint64
	holding string
}

func moverKeyOf(l *leases.Lease) moverKey {
	if key := l.HoldingKey(); key != "" {
		return moverKey{holding: key}
	}
	return moverKey{lease: l.ID}
}

// roomSearch looks for moves that free seats for a claim, one path at a time. Its plans have only the moves of the
// current path, so that a path costs the same however many came before it.
type roomSearch struct {
	claim    *Claim
	group    sources // those in which the claim needs room
	tier     int     // the last one that the claim and the moved leases may use
	earmarks earmarks
	steps    int
	visited  map[*contracts.Contract]bool // those on the current path, and dead ends
	// settled has the moves of the earlier paths, and moved the seats that they lead to.
	settled      []move
	moved        map[moverKey]pools.SeatCount
	firstUnmoved map[leases.LeaseClass]uint64 // the id below which all leases of a class are in moved
}

func (t *Tables) mayMakeRoomFor(c *Claim) bool {
	return t.AnyPoolJoinsContracts() && len(c.sources()) > 0 && c.purpose != forStandby &&
		t.HasRule(rules.LeasesMakeRoom) &&
		(len(c.pool.MoreContracts) > 0 || len(t.WithLinked([]string{c.pool.Contract})) > 1) &&
		t.AmountAboutToMove(c.pool, cmp.Or(c.sources()[0].unitLine, c.Ask.Product)) == 0
}

func (t *Tables) makeRoom(c *Claim, group sources, tier int, earmarks earmarks) *plan {
	weight := group.amountNeeded(c.Ask)
	if t.unusedWithinReach(c, group, tier) < weight {
		return nil
	}
	if plan, free := t.searchRoom(c, group, weight, tier, earmarks); free >= weight {
		return plan
	}
	return nil
}

// unusedWithinReach returns how much of a group's line is unused in the running contracts that moves can reach.
func (t *Tables) unusedWithinReach(c *Claim, group sources, tier int) (unused uint64) {
	lineName := cmp.Or(group[0].unitLine, c.Ask.Product)
	for _, key := range t.WithLinked(c.pool.Contracts()) {
		contract := t.ContractNamed(key)
		line, _ := contract.ProductLine(lineName)
		if tier == overdraftTier {
			line.Quantity += line.Overdraft
		}
		if line.Quantity > 0 && !contract.HasEnded(t.Now) {
			unused += contracts.Excess(line.Quantity, t.UseOfLine(key, lineName).Used)
		}
	}
	return unused
}

// searchRoom moves leases until a group has a weight free, or no further move helps. It also returns what is then free.
func (t *Tables) searchRoom(c *Claim, group sources, weight uint64, tier int, earmarks earmarks) (*plan, uint64) {
	m := &roomSearch{
		claim: c, group: group, tier: tier, earmarks: earmarks,
		moved: map[moverKey]pools.SeatCount{}, firstUnmoved: map[leases.LeaseClass]uint64{},
	}
	now := &plan{Tables: t}
	free := func(after *plan) uint64 { return m.free(after, c, group) }
	for free(now) < weight {
		m.visited = map[*contracts.Contract]bool{}
		path := m.vacate(now, group, free)
		if path == nil {
			break
		}
		for _, x := range path.moves {
			if last := len(m.settled) - 1; last >= 0 && m.settled[last].lease == x.lease {
				m.settled = m.settled[:last] // the lease moves all these seats in one step
			}
			m.settled = append(m.settled, x)
			m.moved[moverKeyOf(x.lease)] = x.seats
		}
		now = &plan{Tables: path.Tables}
	}
	return &plan{now.Tables, m.settled}, free(now)
}

func (m *roomSearch) free(after *plan, c *Claim, group sources) uint64 {
	if len(m.earmarks) == 0 { // no other source has any bearing on the group
		free := func(x source) uint64 { return after.newSource(c.pool, x.Contract, c.Ask.Product, x.cost).free[m.tier] }
		return lists.Sum(group, free)
	}

	list := after.sourcesUnder(c.pool, c.contract, c.Ask)
	m.earmarks.deductFrom(after.Tables, c, list)
	return slices.DeleteFunc(list, func(x source) bool {
		return !slices.ContainsFunc(group, func(y source) bool { return x.Contract == y.Contract })
	}).free(m.tier)
}

// vacate extends a plan by moving a seat off one of some contracts, so that free rises. Otherwise it returns nil. Not
// every move helps: the seat may be promised to the lease's pool, or its new one may be one that the claim needs.
func (m *roomSearch) vacate(now *plan, group sources, free func(*plan) uint64) *plan {
	before, forClaim := free(now), m.free(now, m.claim, m.group)
	for _, from := range group {
		if m.visited[from.Contract] {
			continue
		}
		m.visited[from.Contract] = true
		for _, chains := range []bool{false, true} { // a single move is better than a chain
			for class := range m.classesOn(now, from.Contract) {
				for next := range m.waysToMove(class, now, from.Contract, chains) {
					if free(next) > before && m.free(next, m.claim, m.group) >= forClaim {
						delete(m.visited, from.Contract) // the caller may yet reject this path
						return next
					}
				}
			}
		}
	}
	return nil
}

// waysToMove yields the plans that move one seat of a class to a contract that has room, or with chains can get some.
func (m *roomSearch) waysToMove(class movers, now *plan, from *contracts.Contract, chains bool) iter.Seq[*plan] {
	occ := m.plannedSeats(now, class.first)
	ask := now.requestOf(occupant{product: occ.product, lease: class.first})
	ask.Count = 1
	mover := now.claimInQueue(now.PoolByID(class.first.PoolID), ask, occ.held.Reservation)
	return func(yield func(*plan) bool) {
		for _, to := range mover.sources() {
			free := func(after *plan) uint64 { return m.free(after, mover, sources{to}) }
			hasRoom := func(after *plan) bool { return after != nil && free(after) >= max(to.cost, 1) }
			if !mayTake(to, from, occ) || hasRoom(now) == chains {
				continue
			}
			mayShift := func(l *leases.Lease) bool { return m.shift(now, l, from, to) != nil }
			l := lists.First(lists.Where(class.members, mayShift))
			next := now
			if l != nil && chains {
				next = m.vacate(now, sources{to}, free)
			}
			if l == nil || !hasRoom(next) {
				continue
			}
			if seats := m.shift(next, l, from, to); seats != nil && !yield(m.extend(next, move{l, *seats})) {
				return
			}
		}
	}
}

func mayTake(to source, from *contracts.Contract, occ occupant) bool {
	return to.Contract != from && to.cost == occ.held.Charge.GetCost() &&
		contracts.CanTakeOver(to.Contract, from, occ.product, occ.held.Charge.GetUnits())
}

// shift returns a lease's seats with one of them charged to another contract, or nil if that isn't allowed.
func (m *roomSearch) shift(now *plan, l *leases.Lease, from *contracts.Contract, to source) *pools.SeatCount {
	p, occ := now.PoolByID(l.PoolID), m.plannedSeats(now, l)
	parts := base.QuantitiesFromProto(p.ChargedTo(occ.held.Charge, occ.held.Count))
	n := min(parts.Get(from.Key()), max(to.cost, 1))
	// A program has been told until when it may run, and its home nodes may extend it that long.
	outlasts := func(l *leases.Lease) bool { return min(l.KeptUntilMs()+now.Now.PauseMs, from.EndsMs()) > to.EndsMs() }
	isOwn := func(own *leases.Lease) bool { return own != nil && moverKeyOf(own) == moverKeyOf(l) }
	if n == 0 || isOwn(m.claim.givesBack) || slices.ContainsFunc(m.claim.moreLingering, isOwn) ||
		slices.ContainsFunc(now.leasesOf(occ), outlasts) {
		return nil
	}
	seats := occ.held
	seats.Charge = sources{to}.charge(parts.Raised(from.Key(), -n).Raised(to.Key(), n))
	seats.Charge.ReleasedMs = occ.held.Charge.GetReleasedMs()
	if !now.chargeAllowsSessions(p, seats, occ) {
		return nil
	}
	return &seats
}

func (m *roomSearch) plannedSeats(now *plan, l *leases.Lease) occupant {
	occ := now.movableSeatsOf(l)
	if seats, ok := m.moved[moverKeyOf(l)]; ok {
		occ.held = seats
	}
	for _, x := range now.moves {
		if moverKeyOf(x.lease) == moverKeyOf(l) {
			occ.held = x.seats
		}
	}
	return occ
}

func (m *roomSearch) extend(now *plan, next move) *plan {
	p, occ := now.PoolByID(next.lease.PoolID), m.plannedSeats(now, next.lease)
	after := now.withoutOccupant(p, occ)
	after.pools().AddUse(p, occ.product, next.seats.TakenDelta())
	return &plan{after.Tables, append(slices.Clip(now.moves), next)}
}

// movers are the leases of a class that have yet to move. The search looks at one lease of each class, so its cost
// doesn't grow with the number of leases.
type movers struct {
	first   *leases.Lease
	members iter.Seq[*leases.Lease]
}

// classesOn yields the classes that have seats of a contract, until the search has used up its steps.
func (m *roomSearch) classesOn(now *plan, c *contracts.Contract) iter.Seq[movers] {
	isOnContract := func(l *leases.Lease) bool {
		return slices.Contains(now.ContractsOfCharge(now.PoolByID(l.PoolID), m.plannedSeats(now, l).held.Charge), c)
	}
	return func(yield func(movers) bool) {
		product := m.claim.Ask.Product
		for _, class := range now.ClassesOfLines(c.Key(), product, cmp.Or(m.group[0].unitLine, product)) {
			members := m.unmovedMembers(now, class)
			first := lists.First(members)
			if m.steps > MaxMoveSteps || first != nil && isOnContract(first) && !yield(movers{first, members}) {
				return
			}
		}
		// A lease that the plan has moved is in a class of its own.
		for _, x := range slices.Concat(m.settled, now.moves) {
			if isOnContract(x.lease) &&
				(!m.step() || !yield(movers{x.lease, slices.Values([]*leases.Lease{x.lease})})) {
				return
			}
		}
	}
}

func (m *roomSearch) unmovedMembers(now *plan, class leases.LeaseClass) iter.Seq[*leases.Lease] {
	return func(yield func(*leases.Lease) bool) {
		allMoved := true
		for l := range now.LeasesOfClass(class, m.firstUnmoved[class]) {
			_, moved := m.moved[moverKeyOf(l)]
			allMoved = allMoved && moved
			if allMoved {
				m.firstUnmoved[class] = l.ID + 1
			}
			onPath := slices.ContainsFunc(now.moves, func(x move) bool { return moverKeyOf(x.lease) == moverKeyOf(l) })
			if !moved && !onPath && (!m.step() || !yield(l)) {
				return
			}
		}
	}
}

func (m *roomSearch) step() bool {
	m.steps++
	return m.steps <= MaxMoveSteps
}

// movableSeatsOf returns the seats that can move for a lease of a class: its own, or the first holding of its key.
func (t *Tables) movableSeatsOf(l *leases.Lease) occupant {
	if l.HoldingKey() != "" {
		return holdingOccupant(t.FirstHoldingOf(l))
	}
	return t.occupantOf(l)
}
