package seats

import (
	"cmp"
	"maps"
	"slices"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// Seats that are allocated to one pool are closed to all others. This file keeps allocations out of the way: an expired
// pool has none, and a pool with several contracts has the seats that other pools need least.

// releasesSeats reports whether a pool has given its allocation back (rule P3). A fixed pool keeps it, or else the
// customer's other pools would get seats whose sale has ended (rule M5).
func (t *Tables) releasesSeats(p *Pool) bool {
	return p.Ended && !p.GetFixed() && t.HasRule(rules.ExpiredPoolsFreeSeats)
}

// SetEnded records whether a pool has expired, frees or restores its allocation, and returns the stored pool.
func (s *State) SetEnded(old *Pool, ended bool) *Pool {
	next := store.Edit(old)
	next.Ended = ended
	if s.releasesSeats(next) == old.released {
		s.SetPool(next)
		return next
	}

	s.countPool(store.Remove, old)
	s.SetPool(next)
	s.countPool(store.Add, next)
	s.markPoolsForResize(next)
	return next
}

// ReleaseEndedPools applies a change of the rules to the pools that have expired already.
func (s *State) ReleaseEndedPools() {
	for _, p := range s.PoolTable.Rows.Values() {
		if s.releasesSeats(p) != p.released {
			s.SetEnded(p, p.Ended)
		}
	}
}

// TakesTheSame reports whether two definitions ask the same of their contracts. old may be nil.
func TakesTheSame(old, next *fsmpb.Pool) bool {
	a, b := &Pool{Pool: old}, &Pool{Pool: next}
	sameCap := func(x, y *fsmpb.PoolProduct) bool { return x.Name == y.Name && a.capOf(x) == b.capOf(y) }
	return old != nil && a.Shared == b.Shared && a.Site == b.Site && slices.Equal(a.Contracts(), b.Contracts()) &&
		slices.EqualFunc(a.Products, b.Products, sameCap)
}

// sortForAllotting puts the contracts of each demand in the order in which an unshared pool is allotted their seats
// (rule U5). All pools can use the seats that remain, so it leaves those that more pools draw on, or that allow more.
func (t *Tables) sortForAllotting(old, next *Pool, demands []*demand) {
	if next.Shared || len(next.MoreContracts) == 0 || !t.HasRule(rules.AllocationsIgnoreOrder) {
		return
	}
	var own map[contractLine]uint64
	if old != nil {
		own = maps.Collect(old.allotments)
	}

	type rank struct {
		*contracts.Contract
		isUpcoming, isTrial, lacksQuota bool
		otherPools, cost                uint64
		capability                      contracts.Capability
	}
	for _, d := range demands {
		ranks := lists.Map(d.contracts, func(c *contracts.Contract) rank {
			pools, _ := store.LookUp(t.linePools, store.NameKey(c.Key(), d.line))
			if _, counted := own[contractLine{c.Key(), d.line}]; counted {
				pools--
			}
			return rank{
				c, t.Now.WallMs < c.StartMs(), t.yieldsToPurchases(c), !t.HasSiteQuota(c.Key(), next.Site),
				pools, c.Doc.Terms[d.product].Cost, t.CapabilityOf(c, d.product),
			}
		})
		slices.SortFunc(ranks, func(a, b rank) int {
			capability := slices.Compare(a.capability[:], b.capability[:])
			need := cmp.Or(cmp.Compare(a.otherPools, b.otherPools), capability)
			if !a.lacksQuota {
				need = -capability // under a quota, the pool can use only what it is allotted (rule P8)
			}
			return cmp.Or(compareFlags(a.isUpcoming, b.isUpcoming), compareFlags(a.isTrial, b.isTrial),
				compareFlags(a.lacksQuota, b.lacksQuota), need, cmp.Compare(a.cost, b.cost),
				cmp.Compare(a.Key(), b.Key()))
		})
		d.contracts = lists.Map(ranks, func(x rank) *contracts.Contract { return x.Contract })
	}
}

// withRoomFor returns a state in which other pools have made room for a pool's new definition, and those pools. If pool
// X has 10 seats of contract A and could have them of B, a new pool gets A's (rule U5). s stays as it is.
func (s *State) withRoomFor(old, next *Pool) (_ *State, shifted []*Pool) {
	lacking := s.lackingSeats(old, next)
	if len(lacking) == 0 {
		return s, nil
	}

	trial := s.fork()
	*trial.Current = *s.Current // the copy runs the same command
	for _, p := range s.DependentPools(next.Contracts()...) {
		if p.Name == next.Name || len(p.MoreContracts) == 0 || p.Shared || p.released {
			continue
		}
		if edited := trial.shiftedAway(p, next, lacking); edited != nil {
			trial.swapPool(edited)
			shifted = append(shifted, edited)
		}
	}
	return trial, shifted
}

// lackingSeats returns by line how much a pool's new definition needs of what other pools have.
func (t *Tables) lackingSeats(old, next *Pool) map[string]uint64 {
	unchanged := old != nil && !old.released && TakesTheSame(old.Pool, next.Pool)
	if unchanged || next.released || next.GetFollow() || t.links.Len() == 0 ||
		!t.HasRule(rules.AllocationsIgnoreOrder) || slices.Contains(t.ContractsOfPool(next), nil) {
		return nil
	}

	lacking := map[string]uint64{}
	for _, d := range t.demands(next) {
		open := func(c *contracts.Contract) uint64 { return t.openTo(old, c, d.line) }
		if n := contracts.Excess(d.wanted, lists.Sum(d.contracts, open)); n > 0 {
			lacking[d.line] = n
		}
	}
	return lacking
}

// openTo returns how much of a contract's line no pool but p promises. p may be nil.
func (t *Tables) openTo(p *Pool, c *contracts.Contract, line string) uint64 {
	bought, _ := c.ProductLine(line)
	return contracts.Excess(bought.Quantity, t.UseOfLine(c.Key(), line).promised-p.PromiseIn(c.Key(), line))
}

// shiftedAway returns a copy of p that has exchanged seats of the contracts of next for those of its other contracts,
// or nil if it can't. It deducts them from what next is lacking.
func (t *Tables) shiftedAway(p, next *Pool, lacking map[string]uint64) (edited *Pool) {
	stock, isNeeded := store.Clone(p.Stock), lists.Set(next.Contracts())
	needed := map[string][]*fsmpb.Allotment{} // by line
	for _, x := range stock.Allotments {
		if isNeeded[x.Contract] && x.N > 0 {
			needed[x.Line] = append(needed[x.Line], x)
		}
	}

	quotaRoom := map[string]base.Quantities{}
	for _, to := range stock.Allotments {
		c := t.ContractNamed(to.Contract)
		if isNeeded[to.Contract] || lacking[to.Line] == 0 || t.Now.WallMs < c.StartMs() || c.HasEnded(t.Now) {
			continue
		}
		most := t.availableFor(p, p, c, &demand{line: to.Line, wanted: to.N + lacking[to.Line], quotaRoom: quotaRoom})
		for _, from := range needed[to.Line] {
			if n := min(from.N, contracts.Excess(most, to.N)); n > 0 {
				from.N -= n
				to.N += n
				lacking[to.Line] -= n
				edited = store.Edit(p)
				edited.Stock = stock
			}
		}
	}
	return edited
}

// Gap says that a pool can't serve some requests for a product, although one of its contracts would, because all seats
// of that contract are allocated to other pools (rule U5). One of the last two fields is set.
type Gap struct {
	Contract   string
	ReleasedMs int64 // the pool serves only releases before this time
	Borrowing  bool  // no seat of the pool can be borrowed
}

// GapOf returns what a pool that has seats of a product can't do with them, or nil.
func (t *Tables) GapOf(p *Pool, product *fsmpb.PoolProduct) *Gap {
	var closed []*contracts.Contract
	var releasedMs, borrowDays int64
	lead, line := t.definingContract(p, product.Name), t.lineOf(p, product.Name)
	for _, c := range t.ContractsOfPool(p) {
		bought, _ := c.ProductLine(line)
		switch capability := t.CapabilityOf(c, product.Name); {
		case bought.Quantity == 0 || !t.WouldGrant(c, lead, &fsmpb.Checkout{Product: product.Name}):
		case max(t.openTo(p, c, line), p.PromiseIn(c.Key(), line)) < max(c.Doc.Terms[product.Name].Cost, 1):
			closed = append(closed, c)
		default:
			releasedMs = max(releasedMs, capability.ReleasesUntilMs())
			borrowDays = max(borrowDays, capability.BorrowDays())
		}
	}

	for _, c := range closed {
		switch capability := t.CapabilityOf(c, product.Name); {
		case releasedMs == 0: // the pool has no seats at all, which its capacity shows
		case capability.ReleasesUntilMs() > releasedMs:
			return &Gap{Contract: c.Key(), ReleasedMs: releasedMs}
		case capability.BorrowDays() > 0 && borrowDays == 0 && product.MaxCheckoutDays > 0:
			return &Gap{Contract: c.Key(), Borrowing: true}
		}
	}
	return nil
}
