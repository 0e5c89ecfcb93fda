// Package pooling gets the seats that customers have bought into pools (rules M11, P11). It has no tables of its own.
//
// A pool "follows" its contracts if they determine its size and products. A command that changes a contract only
// leaves a mark (a seats.FollowMark), and Settle updates the pools at the end of the command. Settle first applies
// the orders from a vendor's shop (order.go), then finds a pool for every product that has none (placement.go), and
// last resizes each following pool. Checkouts are also checked against the contracts, so even a pool that is too
// large can't grant more than was sold.
package pooling

import (
	"cmp"
	"slices"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
)

// poolUpdate collects the changes that one command makes to pools.
type poolUpdate struct {
	*seats.State
	// changed lists the pools that have changed. before has their former versions, or nil for a new pool.
	changed []string
	before  map[string]*seats.Pool
}

// Settle updates the pools of the contracts that the current command has marked, and clears the marks. It returns a
// refusal if an order can't have the pool that it asks for. A refusal doesn't undo the other changes, so callers try
// an order on a copy of the state first.
func Settle(s *seats.State) (refusal *fsmpb.Refusal) {
	update := &poolUpdate{State: s, before: map[string]*seats.Pool{}}
	marks := s.FollowMarks
	var customers, pools []string
	added := map[string][]string{} // the newly granted products of each contract
	for _, mark := range marks {
		// A mark names either a contract or a pool. A contract with Own set stands for shared resources, which
		// nobody has bought.
		if c := s.ContractNamed(mark.Contract); c != nil && c.Own == nil {
			customers = append(customers, c.Customer())
			added[mark.Contract] = append(added[mark.Contract], mark.Added...)
		}
		pools = append(pools, mark.Pool)
	}
	for _, mark := range marks {
		if mark.Order != nil {
			refusal = cmp.Or(refusal, update.deliverOrder(mark, added[mark.Contract]))
		}
	}
	for _, customer := range lists.SortedSet(customers) {
		update.placeContracts(customer, added)
		for _, p := range s.CustomerPools(customer) {
			pools = append(pools, p.Name)
		}
	}
	update.resizeFollowing(pools)
	for _, name := range update.changed {
		p, _ := s.PoolTable.Get(name)
		s.CheckQueuesAround(p)
		update.recordChange(p)
	}
	s.FollowMarks = nil
	return refusal
}

// resizeFollowing resizes those of the named pools that exist and follow their contracts.
func (u *poolUpdate) resizeFollowing(pools []string) {
	for _, name := range lists.SortedSet(pools) {
		if p, ok := u.PoolTable.Get(name); ok && isFollowing(p) {
			u.resize(p)
		}
	}
}

// isFollowing reports whether a pool follows its contracts, which means that they determine its size and products.
func isFollowing(p *seats.Pool) bool { return p.GetFollow() && !p.Deleting }

func isTrial(c *contracts.Contract) bool { return c.Doc.TrialDays > 0 }

// editPool returns a copy of a pool whose definition may be changed.
func editPool(p *seats.Pool) *seats.Pool {
	next := store.Edit(p)
	next.Pool = store.Clone(p.Pool)
	return next
}

// resize gives a following pool the size that its contracts grant. An ended pool keeps its last size.
func (u *poolUpdate) resize(p *seats.Pool) {
	if u.LastContract(p).HasEnded(u.Now) {
		return
	}
	next := editPool(p)
	u.pruneContracts(next)
	// The pool stays larger than its contracts grant while additional seats are still held.
	granted, excessInUse := u.FollowedSize(p, next)
	next.Oversized = excessInUse > 0
	next.Size = min(granted+excessInUse, signed.MaxQuantity)
	// A pool that is smaller than its reservations is invalid, and the administrator couldn't save changes to it.
	next.Size = max(next.Size, lists.Sum(p.Products, reservedSeats))
	if next.Size != p.Size || next.Oversized != p.Oversized || !slices.Equal(next.Contracts(), p.Contracts()) {
		u.replacePool(p, next)
	}
}

func reservedSeats(x *fsmpb.PoolProduct) uint64 {
	return lists.Sum(x.Reservations, (*fsmpb.Reservation).GetSeats)
}

// pruneContracts removes the contracts that supply no seats from an edited pool, unless none would be left. A pool
// uses its contracts in order, so pruneContracts also puts purchases before trials (rule U3).
func (u *poolUpdate) pruneContracts(next *seats.Pool) {
	var purchases, trials []string
	for _, c := range u.ContractsOfPool(next) {
		// A new revision may count a product's seats in a way that this pool can't serve. The contract then stays in
		// this pool until the product has another pool. Unpooled lists the products that have none.
		unpooled := Unpooled(u.Tables, c)
		needed := func(product string) bool { return u.Serves(next, c, product) || slices.Contains(unpooled, product) }
		supplies := !c.HasEnded(u.Now) && slices.ContainsFunc(productNames(next), needed)
		switch {
		case !supplies && c.Next == nil && !u.UsesContract(next, c.Key()):
			// Drop the contract: it supplies nothing, has no pending revision, and is not in use.
		case isTrial(c):
			trials = append(trials, c.Key())
		default:
			purchases = append(purchases, c.Key())
		}
	}
	if keys := slices.Concat(purchases, trials); len(keys) > 0 {
		next.Contract = keys[0]
		next.MoreContracts = keys[1:]
	}
}

func (u *poolUpdate) replacePool(old, next *seats.Pool) {
	u.noteChange(old.Name, old)
	next.Revision = u.Counters.LastWrite + 1 // the number of this command's audit entry
	u.Redefine(old, next)
}

func (u *poolUpdate) noteChange(name string, old *seats.Pool) {
	if _, known := u.before[name]; !known {
		u.before[name] = old
		u.changed = append(u.changed, name)
	}
}

// recordChange adds a changed pool to the command's outcome, for reports. It leaves out the access rules of an existing
// pool, which can be long and haven't changed.
func (u *poolUpdate) recordChange(p *seats.Pool) {
	old := u.before[p.Name]
	if old == nil {
		u.Recorder.AddFollowed(p.Proto())
		return
	}
	known := func(x *fsmpb.PoolProduct) bool { return old.Product(x.Name) != nil }
	u.Recorder.AddFollowed(&fsmpb.PoolRecord{FormerSize: old.Size, Stock: p.Stock, Pool: &fsmpb.Pool{
		Name:          p.Name,
		Size:          p.Size,
		ValidUntilMs:  p.ValidUntilMs,
		Contract:      p.Contract,
		MoreContracts: p.MoreContracts,
		Products:      slices.DeleteFunc(slices.Clone(p.Products), known),
	}})
}

// StartFollowing makes each pool of a hosted customer follow its contracts if it already has all their seats. It skips
// a pool for which an administrator has set Follow to either value. Call it before the contracts change.
func StartFollowing(s *seats.State, customer string) {
	for _, p := range s.CustomerPools(customer) {
		if p.Follow == nil && !p.Deleting && !contracts.IsOwn(p.Contract) && hasAllSeats(s.Tables, p) {
			next := editPool(p)
			next.Follow = new(true)
			// Keep the pool's revision. This can run as part of the command that finalises an upgrade, which would be
			// rejected if it expected the old revision (rule E4).
			s.Redefine(p, next)
			s.MarkFollowers(seats.FollowMark{Pool: p.Name})
		}
	}
}

// hasAllSeats reports whether a pool has room for all seats of its purchased contracts, and every product of those
// contracts is in some pool. If the pool has no current purchase, its last contract is checked instead.
func hasAllSeats(t *seats.Tables, p *seats.Pool) bool {
	counted := purchasesOf(t, p)
	if len(counted) == 0 {
		counted = append(counted, t.LastContract(p))
	}
	var size uint64
	for _, c := range counted {
		if len(Unpooled(t, c)) > 0 {
			return false
		}
		for _, name := range chargedLines(c.Doc, productNames(p)) {
			line, _ := c.ProductLine(name)
			size += line.Quantity
			if p.Shared {
				size += line.Overdraft
			}
		}
	}
	return p.Size >= min(size, signed.MaxQuantity)
}

// purchasesOf returns a pool's contracts, without trials and those that have ended.
func purchasesOf(t *seats.Tables, p *seats.Pool) []*contracts.Contract {
	return slices.DeleteFunc(t.ContractsOfPool(p), func(c *contracts.Contract) bool {
		return isTrial(c) || c.HasEnded(t.Now)
	})
}

func productNames(p *seats.Pool) []string { return lists.Map(p.Products, (*fsmpb.PoolProduct).GetName) }
