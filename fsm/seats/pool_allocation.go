package seats

import (
	"slices"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// SetEnded records whether a pool has expired, frees or restores its allocation, and returns the stored pool.
func (s *State) SetEnded(old *pools.Pool, ended bool) *pools.Pool {
	next := store.Edit(old)
	next.Ended = ended
	s.SetPool(next)
	if next.Released != old.Released {
		s.markPoolsForResize(next)
	}
	return next
}

// ReleaseEndedPools applies a change of the rules to the pools that have expired already.
func (s *State) ReleaseEndedPools() {
	for _, p := range s.PoolTable().Values() {
		if s.ReleasesSeats(p) != p.Released {
			s.SetEnded(p, p.Ended)
		}
	}
}

// withRoomFor returns a state in which other pools have made room for a pool's new definition, and those pools. If pool
// X has 10 seats of contract A and could have them of B, a new pool gets A's (rule U5). s stays as it is.
func (s *State) withRoomFor(old, next *pools.Pool) (_ *State, shifted []*pools.Pool) {
	lacking := s.lackingSeats(old, next)
	if len(lacking) == 0 {
		return s, nil
	}

	trial := s.trial()
	for _, p := range s.DependentPools(next.Contracts()...) {
		if p.Name == next.Name || len(p.MoreContracts) == 0 || p.Shared || p.Released {
			continue
		}
		if edited := trial.ShiftedAway(p, next, lacking); edited != nil {
			trial.swapPool(edited)
			shifted = append(shifted, edited)
		}
	}
	return trial, shifted
}

// lackingSeats returns by line how much a pool's new definition needs of what other pools have.
func (t *Tables) lackingSeats(old, next *pools.Pool) map[string]uint64 {
	unchanged := old != nil && !old.Released && pools.TakesTheSame(old.Pool, next.Pool)
	if unchanged || next.Released || next.GetFollow() || !t.AnyPoolJoinsContracts() ||
		!t.HasRule(rules.AllocationsIgnoreOrder) || slices.Contains(t.ContractsOfPool(next), nil) {
		return nil
	}

	lacking := map[string]uint64{}
	for _, d := range t.Demands(next) {
		open := func(c *contracts.Contract) uint64 { return t.openTo(old, c, d.Line) }
		if n := contracts.Excess(d.Wanted, lists.Sum(d.Contracts, open)); n > 0 {
			lacking[d.Line] = n
		}
	}
	return lacking
}

// openTo returns how much of a contract's line no pool but p promises. p may be nil.
func (t *Tables) openTo(p *pools.Pool, c *contracts.Contract, line string) uint64 {
	bought, _ := c.ProductLine(line)
	return contracts.Excess(bought.Quantity, t.UseOfLine(c.Key(), line).Promised-p.PromiseIn(c.Key(), line))
}

// Gap says that a pool can't serve some requests for a product, although one of its contracts would, because all seats
// of that contract are allocated to other pools (rule U5). One of the last two fields is set.
type Gap struct {
	Contract   string
	ReleasedMs int64 // the pool serves only releases before this time
	Borrowing  bool  // no seat of the pool can be borrowed
}

// GapOf returns what a pool that has seats of a product can't do with them, or nil.
func (t *Tables) GapOf(p *pools.Pool, product *fsmpb.PoolProduct) *Gap {
	var closed []*contracts.Contract
	var releasedMs, borrowDays int64
	lead, line := t.DefiningContract(p, product.Name), t.lineOf(p, product.Name)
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
