package seats

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
)

// A pool that follows its contracts is resized automatically (rule P11): if it has 10 seats and the customer buys 5
// more, it grows to 15. A command only marks what has changed. At its end, package pooling works out the new pools, and
// stores them with RedefinePool.

// FollowedSize returns how many seats the contracts of next grant the pool, and how many seats are still in use beyond
// what their lines grant. The pool's size must include both. For example, if product A has expired with 3 seats in use,
// those seats must not take the room of product B, which is paid for.
func (t *Tables) FollowedSize(old, next *Pool) (granted, excess uint64) {
	var current base.Quantities // the seats of the contracts that have started, by line
	var upcoming uint64
	for _, lineDemand := range t.demands(next) {
		lineDemand.wanted = signed.MaxQuantity // ask for all that the contracts have, whatever the pool's size
		for _, c := range lineDemand.contracts {
			available := t.availableFor(old, next, c, lineDemand)
			if t.Now.WallMs < c.StartMs() {
				upcoming += available
			} else {
				current = current.Plus(base.Quantities{{Name: lineKey(c.Key(), lineDemand.line), N: available}})
			}
		}
	}
	if old != nil {
		excess = t.UseOf(old).usedByLine().ExcessOver(current).Sum()
	}
	// If no contract gives seats today, use those that start later. A pool's size is at least 1.
	return min(cmp.Or(current.Sum(), upcoming, 1), signed.MaxQuantity), excess
}

// countsProductsApart reports whether a pool's size is only the sum of its products' seats. A reservation then counts
// against its own product, so that buying or dropping one product changes nothing for the others (rule P7).
func (p *Pool) countsProductsApart() bool {
	return p.GetFollow() && len(p.Products) > 1 && p.Stock.GetUnits() == ""
}

// productCapacity returns the most seats of a product that a pool's contracts give it, and how many it has left.
func (t *Tables) productCapacity(p *Pool, product string) (capacity, left uint64) {
	buffer := make(sources, 0, 1)
	for _, contract := range t.sourcesFor(p, &fsmpb.Checkout{Product: product}, buffer) {
		used := t.UseOf(p).usedOfLine(contract.Key(), product)
		capacity += contract.capacity
		left += contract.capacity - min(used, contract.capacity)
	}
	return capacity, left
}

// TakesProductFrom reports whether a pool takes seats of a product from contract c, while c is valid.
func (t *Tables) TakesProductFrom(p *Pool, c *contracts.Contract, product string) bool {
	_, granted := c.Doc.Products[product]
	listed := granted && !p.Deleting && p.DrawsOn(c.Key()) && p.Product(product) != nil
	return listed && t.conflictingLead(p, c, product) == nil
}

// UsesContract reports whether any seats of a pool are charged to a contract.
func (t *Tables) UsesContract(p *Pool, key string) (found bool) {
	t.UseOf(p).eachUsedLine(func(contract, _ string, _ uint64) { found = found || contract == key })
	return found
}

// withFollowedSize fills in the size of a definition that asks to follow its contracts, and has no size. The
// definition may have been written before the last purchase, so a pool that is already following keeps its
// contracts and products.
func (t *Tables) withFollowedSize(given *fsmpb.Pool) *fsmpb.Pool {
	if !takesTheRest(given) {
		return given
	}
	next := &Pool{Pool: store.Clone(given)}
	old, exists := t.PoolTable.Get(given.Name)
	next.Size = 1 // the smallest valid size
	if t.namesUnknownContract(next) {
		return next.Pool // checkAndCompletePool rejects the definition later, and names the contract
	}
	if exists && old.GetFollow() {
		added := slices.DeleteFunc(next.Contracts(), func(key string) bool {
			return old.DrawsOn(key) || t.ContractNamed(key).HasEnded(t.Now)
		})
		next.Contract = old.Contract
		next.MoreContracts = slices.Concat(old.MoreContracts, added)
		next.Size = old.Size
		for _, product := range old.Products {
			if next.Product(product.Name) == nil {
				next.Products = append(next.Products, product)
			}
		}
	}
	granted, _ := t.FollowedSize(old, next)
	next.Size = max(next.Size, granted)
	return next.Pool
}

func (t *Tables) namesUnknownContract(p *Pool) bool {
	return slices.Contains(t.ContractsOfPool(p), nil)
}

// resolveFollow sets next.Follow. A definition that has both `follow` and a size is handled as follows:
//
//   - A pool that already follows stops doing so if the definition changes its size, products or contracts. Scripts
//     that read, edit and write a pool repeat `follow` without meaning it.
//   - Any other pool starts to follow, provided that the size is the one that its contracts give it.
func (t *Tables) resolveFollow(given *fsmpb.Pool, old, next *Pool) *fsmpb.Refusal {
	if old != nil && next.Follow == nil {
		next.Follow = old.Follow
	}
	if !next.GetFollow() || given.Size == 0 || t.namesUnknownContract(next) {
		return nil
	}
	if old != nil && old.GetFollow() {
		sameName := func(a, b *fsmpb.PoolProduct) bool { return a.Name == b.Name }
		sameProducts := slices.EqualFunc(old.Products, next.Products, sameName)
		next.Follow = new(old.Size == next.Size && sameProducts && old.HasContractsOf(next))
		return nil
	}
	if granted, _ := t.FollowedSize(old, next); granted != next.Size {
		return refusals.BadInput(fmt.Errorf("size: if the pool follows its contracts, its size is %d, not %d; "+
			"leave out either size or follow", granted, next.Size))
	}
	return nil
}

// HasContractsOf reports whether two pools have the same contracts, in any order.
func (p *Pool) HasContractsOf(other *Pool) bool {
	return slices.Equal(lists.SortedSet(p.Contracts()), lists.SortedSet(other.Contracts()))
}

// FollowMark is a reminder to resize the pools that follow their contracts. It names either a contract that has
// changed, or a single pool whose size may be out of date.
type FollowMark struct {
	Contract, Pool string
	// AddedProducts lists the products that the contract did not grant before.
	AddedProducts []string
	// Order is set if the contract's seats have just been ordered.
	Order *fsmpb.Order
	// EndsTrial is true if the contract was a trial before this order.
	EndsTrial bool
}

// SchedulePoolUpdate keeps a mark for the end of the command.
func (s *State) SchedulePoolUpdate(m FollowMark) {
	if s.HasRule(rules.PoolsFollowContracts) {
		s.FollowMarks = append(s.FollowMarks, m)
	}
}

// markPoolsForResize marks the following pools that share a contract with a changed pool. If that pool has shrunk from
// 10 seats to 6, they can have the other 4. A shared pool neither gives nor gets any.
func (s *State) markPoolsForResize(changed *Pool) {
	if changed.Shared {
		return
	}
	for _, name := range s.PoolsOfContracts(changed.Contracts()) {
		if p, _ := s.PoolTable.Get(name); p.GetFollow() && !p.Shared {
			s.SchedulePoolUpdate(FollowMark{Pool: name})
		}
	}
}

// RedefinePool stores a pool that the state machine itself has changed. next is an edited copy of old, and must keep
// every contract that has seats in use. If the contracts can't cover the pool's size, the pool gets what they have.
func (s *State) RedefinePool(old, next *Pool) {
	next.Ended = next.ValidUntilMs != 0 && s.Now.WallMs >= next.ValidUntilMs
	if s.PoolHasEnded(old) && !s.PoolHasEnded(next) {
		s.DrainFully(old, new(fsmpb.PoolChanged))
	}
	stock, demands := s.allot(old, next)
	// Without a stock, the pool would count as having its whole size, which a site's quota may not allow either.
	next.Stock = nil
	if s.NeedsStock(old, next) || fallsShort(next, demands) || s.HasSiteQuota(next.Contract, next.Site) {
		next.Stock = stock
	}
	s.ReplacePool(old, next)
	s.noteContractsHavePool(next)
}

// DropImpossibleTicketsAround is DropImpossibleTickets for a changed pool and the pools that compete with it.
func (s *State) DropImpossibleTicketsAround(p *Pool) {
	for _, pool := range append(s.competingPoolsWithQueue(p), p) {
		s.DropImpossibleTickets(pool, new(fsmpb.PoolChanged))
	}
}
