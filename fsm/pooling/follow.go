// Package pooling gets the seats that customers have bought into pools (rules M11, P11). It has no tables of its own.
// It is not a stable API.
//
// A pool "follows" its contracts if they determine its size and products. A command that changes a contract only
// leaves a mark (a seats.FollowMark), and Settle updates the pools at the end of the command. Settle first applies
// the orders from a vendor's shop (order.go), then finds a pool for every product that has none (placement.go), and
// last resizes each following pool. Checkouts are also checked against the contracts, so even a pool that is too
// large can't grant more than was sold.
//
// An order may name a pool, a size and an expiry (0 if not set), and may make the pool Fixed, so that only operators
// can change its size or expiry. A purchase is a contract that is neither a trial nor has ended.
//
// The package also says what a customer has bought (sale.go), and what they will lose (outlook.go).
package pooling

import (
	"cmp"
	"slices"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
)

// poolUpdate collects the changes that one command makes to pools.
type poolUpdate struct {
	*seats.State
	// formerVersions has each of changedPools as it was before, or nil for a new pool.
	changedPools   []string
	formerVersions map[string]*pools.Pool
}

// Settle updates the pools of the contracts that the current command has marked, and clears the marks. It returns a
// refusal if an order can't have the pool that it asks for. A refusal doesn't undo the other changes, so callers try
// an order on a copy of the state first.
func Settle(s *seats.State) (refusal *fsmpb.Refusal) {
	update := newUpdate(s)
	marks := s.FollowMarks
	addedProducts := map[string][]string{}
	var customers, pools []string
	for _, mark := range marks {
		pools = append(pools, mark.Pool) // empty for the mark of a contract
		if c := s.ContractNamed(mark.Contract); c != nil && c.SharedResources == nil {
			customers = append(customers, c.Customer())
			addedProducts[mark.Contract] = append(addedProducts[mark.Contract], mark.AddedProducts...)
		}
	}
	for _, mark := range marks {
		if mark.Order != nil {
			refusal = cmp.Or(refusal, update.deliverOrder(mark, addedProducts[mark.Contract]))
		}
	}
	for _, customer := range lists.SortedSet(customers) {
		update.placeContracts(customer, addedProducts)
		for _, p := range s.CustomerPools(customer) {
			pools = append(pools, p.Name)
		}
	}
	for _, name := range lists.SortedSet(pools) {
		if p, ok := s.PoolTable().Get(name); ok && isFollowing(p) {
			update.resize(p)
		}
	}
	update.finish()
	s.FollowMarks = nil
	return refusal
}

func newUpdate(s *seats.State) *poolUpdate {
	return &poolUpdate{State: s, formerVersions: map[string]*pools.Pool{}}
}

func (u *poolUpdate) finish() {
	for _, name := range u.changedPools {
		p := u.PoolDefinition(name)
		u.DropImpossibleTicketsAround(p)
		u.recordChange(p)
	}
}

func isTrial(c *contracts.Contract) bool { return c.Doc.TrialDays > 0 }

// editableCopy returns a copy of a pool whose definition may be changed.
func editableCopy(p *pools.Pool) *pools.Pool {
	next := store.Edit(p)
	next.Pool = store.Clone(p.Pool)
	return next
}

// replacePool stores next as a new revision of old.
func (u *poolUpdate) replacePool(old, next *pools.Pool) {
	u.noteChange(old.Name, old)
	next.Revision = u.Counters.LastAuditRow + 1 // the number of this command's audit entry
	u.RedefinePool(old, next)
}

// noteChange remembers a pool as it was before the command first changed it. old is nil for a new pool.
func (u *poolUpdate) noteChange(name string, old *pools.Pool) {
	if _, known := u.formerVersions[name]; !known {
		u.formerVersions[name] = old
		u.changedPools = append(u.changedPools, name)
	}
}

// recordChange adds a changed pool to the command's outcome, for reports. For an existing pool, it leaves out the
// access rules and the products that the pool already had, which can be long and haven't changed.
func (u *poolUpdate) recordChange(p *pools.Pool) {
	old := u.formerVersions[p.Name]
	if old == nil {
		u.Recorder.AddResizedPool(p.Proto())
		return
	}
	known := func(x *fsmpb.PoolProduct) bool { return old.Product(x.Name) != nil }
	addedProducts := slices.DeleteFunc(slices.Clone(p.Products), known)
	u.Recorder.AddResizedPool(&fsmpb.PoolRecord{FormerSize: old.Size, Stock: p.Stock, Pool: &fsmpb.Pool{
		Name:          p.Name,
		Size:          p.Size,
		ValidUntilMs:  p.ValidUntilMs,
		Contract:      p.Contract,
		MoreContracts: p.MoreContracts,
		Products:      addedProducts,
	}})
}

func productNames(p *pools.Pool) []string { return lists.Map(p.Products, (*fsmpb.PoolProduct).GetName) }

func isFollowing(p *pools.Pool) bool { return p.GetFollow() && !p.Deleting }

// resize gives a following pool the size that its contracts grant. An ended pool keeps its last size.
func (u *poolUpdate) resize(p *pools.Pool) {
	if u.LastContract(p).HasEnded(u.Now) {
		return
	}
	next := editableCopy(p)
	u.pruneContracts(next)
	// After a contract has shrunk, more seats may be in use than it grants. The pool keeps room for them for now.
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
func (u *poolUpdate) pruneContracts(next *pools.Pool) {
	var purchases, trials []string
	for _, c := range u.ContractsOfPool(next) {
		if !u.poolNeedsContract(next, c) {
			continue
		}
		if isTrial(c) {
			trials = append(trials, c.Key())
		} else {
			purchases = append(purchases, c.Key())
		}
	}
	if keys := slices.Concat(purchases, trials); len(keys) > 0 {
		next.Contract = keys[0]
		next.MoreContracts = keys[1:]
	}
}

// poolNeedsContract reports whether a contract must stay in a pool: it supplies one of the pool's products, has a
// pending revision, or has seats in use there.
func (u *poolUpdate) poolNeedsContract(p *pools.Pool, c *contracts.Contract) bool {
	if c.Next != nil || c.HasEnded(u.Now) {
		return c.Next != nil || u.UsesContract(p, c.Key())
	}
	takes := func(x *fsmpb.PoolProduct) bool { return u.TakesProductFrom(p, c, x.Name) }
	// A new revision may count a product's seats in a way that this pool can't serve. The contract then stays in this
	// pool until the product has another pool.
	listed := func(product string) bool { return p.Product(product) != nil }
	return slices.ContainsFunc(p.Products, takes) || slices.ContainsFunc(UnpooledProducts(u.Tables, c), listed) ||
		u.UsesContract(p, c.Key())
}

// If an administrator has given a pool all the seats that were bought, licet assumes that the pool should get later
// purchases too (rule P11).

// StartFollowing turns on Follow for each of a customer's pools that already has all the seats of its contracts. It
// skips a pool for which an administrator has set Follow to either value. Call it before the contracts change, because
// a pool no longer has all their seats once they have grown.
func StartFollowing(s *seats.State, customer string) {
	for _, p := range s.CustomerPools(customer) {
		if p.Follow == nil && !p.Deleting && !contracts.IsResourceContract(p.Contract) && hasAllSeats(s.Tables, p) {
			next := editableCopy(p)
			next.Follow = new(true)
			// Unlike replacePool, keep the pool's revision. This also runs when the cluster adopts new rules, which can
			// be part of a command that edits this pool and expects the old revision (rule E4).
			s.RedefinePool(p, next)
			s.SchedulePoolUpdate(seats.FollowMark{Pool: p.Name})
		}
	}
}

// hasAllSeats reports whether a pool has room for all seats of its purchased contracts, and every product of those
// contracts is in some pool. If the pool has no current purchase, its last contract is checked instead.
func hasAllSeats(t *seats.Tables, p *pools.Pool) bool {
	counted := purchasesOf(t, p)
	if len(counted) == 0 {
		counted = append(counted, t.LastContract(p))
	}
	var granted uint64
	for _, c := range counted {
		if len(UnpooledProducts(t, c)) > 0 {
			return false
		}
		// Products that are paid for with the same units share one line of the contract, which counts only once.
		for _, name := range chargedLines(c.Doc, productNames(p)) {
			line, _ := c.ProductLine(name)
			granted += line.Quantity
			if p.Shared {
				granted += line.Overdraft
			}
		}
	}
	return p.Size >= min(granted, signed.MaxQuantity)
}

// purchasesOf returns a pool's contracts, without trials and those that have ended.
func purchasesOf(t *seats.Tables, p *pools.Pool) []*contracts.Contract {
	return slices.DeleteFunc(t.ContractsOfPool(p), func(c *contracts.Contract) bool {
		return isTrial(c) || c.HasEnded(t.Now)
	})
}
