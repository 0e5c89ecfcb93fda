package seats

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
)

// This file checks and applies a new definition of a pool with a stock, which divides the pool's size among its
// contracts. A line is one product of a contract, and a demand is what the pool wants of a line. The charge of a seat
// in use says which contracts it comes from.

// checkMoreContracts validates the list of a pool's further contracts.
func checkMoreContracts(p *fsmpb.Pool) error {
	if err := plain.CheckRange("number of more_contracts", uint64(len(p.MoreContracts)), 0,
		MaxMoreContracts); err != nil {
		return fmt.Errorf("%w; remove the expired contracts", err)
	}
	for i, key := range p.MoreContracts {
		switch err := signed.CheckContractName("more_contracts", key); {
		case err != nil:
			return err
		case key == p.Contract || slices.Contains(p.MoreContracts[:i], key):
			return fmt.Errorf("more_contracts: the pool has contract %s twice", key)
		case contracts.VendorOf(key) != contracts.VendorOf(p.Contract):
			return fmt.Errorf("more_contracts: %s and %s belong to different vendors; give each vendor its own pool",
				p.Contract, key)
		}
	}
	return nil
}

// stockRefusal checks the definition of a pool that has or had a stock, and gives next its stock
// (rules P1, P8, U1, U2). old is nil for a new pool.
func (s *State) stockRefusal(old, next *Pool) *fsmpb.Refusal {
	if refusal := s.contractsRefusal(old, next); refusal != nil {
		return refusal
	}
	if refusal := s.CountingRefusal(old, next); refusal != nil {
		return refusal
	}
	stock, needs := s.allot(old, next)
	var before []*demand
	if old != nil && slices.ContainsFunc(old.Contracts(), next.DrawsOn) && old.Shared == next.Shared {
		before = s.demands(old)
	}
	for _, need := range needs {
		if refusal := s.demandRefusal(old, next, need, before); refusal != nil {
			return refusal
		}
	}
	// A new pool gets here only if it needs a stock, so old is not nil when this is called.
	movesSeatsInUse := func() bool { return old.Contract != next.Contract && s.UseOf(old).Used > 0 }
	if s.NeedsStock(old, next) || fallsShort(next, needs) || movesSeatsInUse() {
		next.Stock = stock
	}
	if refusal := s.poolQuotaRefusal(old, next); refusal != nil {
		return refusal
	}
	dropped := func(key string) bool { return !next.DrawsOn(key) }
	if old == nil || !slices.ContainsFunc(old.Contracts(), dropped) {
		return nil
	}
	// Only moving the seats on a copy shows whether each of them finds another contract.
	trial := s.fork()
	tried := store.Edit(next)
	trial.ReplacePool(old, tried)
	return trial.leaveContracts(old, tried)
}

// contractsRefusal checks that a pool's contracts exist, and that those which it gains have not ended.
func (s *State) contractsRefusal(old, next *Pool) *fsmpb.Refusal {
	for _, key := range next.Contracts() {
		c, ok := s.ContractTable.Get(key)
		switch {
		case !ok:
			return refusals.New(refusals.ContractNotFound, "contract", key)
		case c.HasEnded(s.Now) && (old == nil || !old.DrawsOn(key)):
			return c.EndedRefusal()
		}
	}
	return nil
}

// CountingRefusal checks that the products and contracts which a pool gains can be counted together.
func (s *State) CountingRefusal(old, next *Pool) *fsmpb.Refusal {
	var units []string
	gainsProduct := old == nil
	for _, product := range next.Products {
		lead := s.contractFor(next, product.Name)
		known := old != nil && old.Product(product.Name) != nil && slices.ContainsFunc(old.Contracts(), next.DrawsOn)
		if _, granted := lead.Doc.Products[product.Name]; !granted && !known {
			return refusals.New(refusals.ProductNotGranted, "contract", strings.Join(next.Contracts(), " or "),
				"product", product.Name)
		}
		for _, c := range s.ContractsOfPool(next) {
			if s.conflictingLead(next, c, product.Name) != nil &&
				(!known || !old.DrawsOn(c.Key()) || !old.DrawsOn(lead.Key())) {
				return refusals.BadInput(fmt.Errorf("more_contracts: product %s has a different model, seat, sessions or units "+
					"in %s and %s; give each contract its own pool", product.Name, lead.Key(), c.Key()))
			}
		}
		units = append(units, lead.Doc.Terms[product.Name].Uses)
		gainsProduct = gainsProduct || !known
	}
	if gainsProduct {
		if refusal := mixedUnitsRefusal(next, units); refusal != nil {
			return refusal
		}
	}
	return s.uselessContractRefusal(old, next)
}

// demandRefusal refuses a pool that wants more of a line than its contracts have, or that gives up a
// contract without which it can't keep its promise. A reduction always passes.
func (s *State) demandRefusal(old, next *Pool, need *demand, before []*demand) *fsmpb.Refusal {
	if next.GetFollow() {
		// Such a pool takes what there is.
		return nil
	}
	oldDemand, oldPromise := uint64(0), uint64(0)
	if i := slices.IndexFunc(before, func(x *demand) bool { return x.line == need.line }); i >= 0 {
		oldDemand = before[i].wants
		promiseIn := func(c *contracts.Contract) uint64 { return old.PromiseIn(c.Key(), need.line) }
		oldPromise = lists.Sum(before[i].contracts, promiseIn)
	}
	onlyKeepsOrShrinks := need.wants <= oldDemand && need.kept >= min(need.wants, oldPromise)
	if need.covered >= need.wants || onlyKeepsOrShrinks {
		return nil
	}
	if quota := need.quota; quota != nil {
		_, taken := s.UsedOfQuota(quota)
		limit := quota.Products.Get(need.line)
		asked := max(taken.Get(need.line), limit) + need.wants - need.covered
		return refusals.New(refusals.ShareExceeded, "contract", quota.Contract, "site", quota.Site,
			"line", need.line, "asked", asked, "max", limit)
	}
	if next.Shared {
		return nil
	}
	var promised, quantity uint64
	for _, c := range need.contracts {
		line, _ := c.ProductLine(need.line)
		promised += s.ContractDraw(c.Key(), need.line).promised
		quantity += line.Quantity
	}
	return refusals.New(refusals.ContractExhausted, "contract", strings.Join(next.Contracts(), " + "),
		"of", "product", "line", need.line, "product", need.line,
		"asked", need.wants, "free", need.covered, "allocated", promised, "max", quantity)
}

// leaveContracts moves the seats of the contracts that a pool has just given up. It stops with a refusal if
// some find no room (rule P1). old is nil for a new pool.
func (s *State) leaveContracts(old, next *Pool) *fsmpb.Refusal {
	gone := func(c *contracts.Contract) bool { return !next.DrawsOn(c.Key()) }
	if old == nil || !slices.ContainsFunc(s.ContractsOfPool(old), gone) {
		return nil
	}
	for _, occ := range s.occupants(next, gone) {
		if occ.lease != nil {
			// The borrow's token would go on working beside the next holder of its seats (rule C8).
			if refusal := s.earlyEndRefusal(occ.lease, true); refusal != nil {
				return refusal
			}
		}
		moved := s.moveSeats(next, occ, gone, overdraftSeats)
		if moved {
			continue
		}
		from := s.contractsOf(next, occ.held.Charge)
		key := from[slices.IndexFunc(from, gone)].Key()
		line := cmp.Or(occ.held.Charge.GetUnits(), occ.product)
		used := s.UseOf(next).drawnBy(key, line)
		return refusals.New(refusals.ContractInUse, "pool", next.Name, "contract", key, "line", line, "used", used)
	}
	return nil
}

// chargeAll gives a charge to all seats that have none, before the pool's first contract changes.
func (s *State) chargeAll(p *Pool) {
	for _, occ := range s.occupants(p, func(c *contracts.Contract) bool { return c.Key() == p.Contract }) {
		if held := occ.held; held.Charge == nil {
			held.Charge = &fsmpb.Charge{Contracts: p.ChargedTo(nil, held.Count)}
			s.setHeld(occ, held)
		}
	}
	u := store.Edit(s.UseOf(p))
	u.drawn = u.allDrawn()
	u.Products = slices.Clone(u.Products)
	for i, counts := range u.Products {
		u.Products[i] = store.Edit(counts)
		u.Products[i].charged = counts.Used
	}
	s.PoolUses.Set(p.ID, u)
}

// mixedUnitsRefusal refuses a pool whose products don't all count in the same units. units has each
// product's, or "".
func mixedUnitsRefusal(next *Pool, units []string) *fsmpb.Refusal {
	i := slices.IndexFunc(units, func(name string) bool { return name != "" })
	for j, product := range next.Products {
		if i >= 0 && units[j] != units[i] && product.Name != units[i] {
			return refusals.BadInput(fmt.Errorf("products: %s costs units of %s and %s does not, so they can't share a pool size; "+
				"give each its own pool", next.Products[i].Name, units[i], product.Name))
		}
	}
	return nil
}

// uselessContractRefusal refuses a new contract of a pool that grants none of its products.
func (s *State) uselessContractRefusal(old, next *Pool) *fsmpb.Refusal {
	for _, c := range s.ContractsOfPool(next) {
		grants := func(x *fsmpb.PoolProduct) bool { _, ok := c.Doc.Products[x.Name]; return ok }
		if (old == nil || !old.DrawsOn(c.Key())) && !slices.ContainsFunc(next.Products, grants) {
			return refusals.New(refusals.ProductNotGranted, "contract", c.Key(), "product", next.Products[0].Name)
		}
	}
	return nil
}
