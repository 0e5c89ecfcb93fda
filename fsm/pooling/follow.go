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
	"github.com/licet/licet/fsm/store"
)

// poolUpdate collects the changes that one command makes to pools.
type poolUpdate struct {
	*seats.State
	// formerVersions has each of changedPools as it was before, or nil for a new pool.
	changedPools   []string
	formerVersions map[string]*seats.Pool
}

// Settle updates the pools of the contracts that the current command has marked, and clears the marks. It returns a
// refusal if an order can't have the pool that it asks for. A refusal doesn't undo the other changes, so callers try
// an order on a copy of the state first.
func Settle(s *seats.State) (refusal *fsmpb.Refusal) {
	update := &poolUpdate{State: s, formerVersions: map[string]*seats.Pool{}}
	marks := s.FollowMarks
	addedProducts := map[string][]string{}
	customers := collectMarkedPurchases(s.Tables, marks, addedProducts)
	var pools []string
	for _, mark := range marks {
		pools = append(pools, mark.Pool) // empty for the mark of a contract, which resizeFollowing skips
	}
	for _, mark := range marks {
		if mark.Order != nil {
			orderRefusal := update.deliverOrder(mark, addedProducts[mark.Contract])
			refusal = cmp.Or(refusal, orderRefusal) // keeps the first refusal
		}
	}
	for _, customer := range lists.SortedSet(customers) {
		update.placeContracts(customer, addedProducts)
		for _, p := range s.CustomerPools(customer) {
			pools = append(pools, p.Name)
		}
	}
	update.resizeFollowing(pools)
	for _, name := range update.changedPools {
		p, _ := s.PoolTable.Get(name)
		s.DropImpossibleTicketsAround(p)
		update.recordChange(p)
	}
	s.FollowMarks = nil
	return refusal
}

// collectMarkedPurchases returns the customers of the marked contracts, and fills added with the products that each of
// those contracts newly grants.
func collectMarkedPurchases(t *seats.Tables, marks []seats.FollowMark, added map[string][]string) (customers []string) {
	for _, mark := range marks {
		c := t.ContractNamed(mark.Contract)
		if c == nil || c.SharedResources != nil {
			continue // the mark names a pool, or the built-in contract of shared resources, which nobody has bought
		}
		customers = append(customers, c.Customer())
		added[mark.Contract] = append(added[mark.Contract], mark.AddedProducts...)
	}
	return customers
}

func isTrial(c *contracts.Contract) bool { return c.Doc.TrialDays > 0 }

// editableCopy returns a copy of a pool whose definition may be changed.
func editableCopy(p *seats.Pool) *seats.Pool {
	next := store.Edit(p)
	next.Pool = store.Clone(p.Pool)
	return next
}

// replacePool stores next as a new revision of old.
func (u *poolUpdate) replacePool(old, next *seats.Pool) {
	u.noteChange(old.Name, old)
	next.Revision = u.Counters.LastAuditRow + 1 // the number of this command's audit entry
	u.RedefinePool(old, next)
}

// noteChange remembers a pool as it was before the command first changed it. old is nil for a new pool.
func (u *poolUpdate) noteChange(name string, old *seats.Pool) {
	if _, known := u.formerVersions[name]; !known {
		u.formerVersions[name] = old
		u.changedPools = append(u.changedPools, name)
	}
}

// recordChange adds a changed pool to the command's outcome, for reports. For an existing pool, it leaves out the
// access rules and the products that the pool already had, which can be long and haven't changed.
func (u *poolUpdate) recordChange(p *seats.Pool) {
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

func productNames(p *seats.Pool) []string { return lists.Map(p.Products, (*fsmpb.PoolProduct).GetName) }
