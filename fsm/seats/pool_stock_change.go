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

// A pool can draw its seats from several contracts. For example, a pool of 30 editor seats may get 20 from contract A
// and 10 from contract B. This division is the pool's stock, and the 30 seats are its demand for the editor.
//
// This part checks a new definition of such a pool. In all functions, next is the pool's new definition, and old is the
// stored one, or nil for a new pool.

// checkAndAssignStock checks the definition of a pool that may need a stock, and sets next.Stock if it does (rules P1,
// P8, U1, U2). In the example, it requires that:
//
//  1. A and B exist
//  2. they agree on what counts as one seat (CountingRefusal)
//  3. they have 30 seats for the pool (demandRefusal)
//  4. the pool's site stays within its quota of each contract
//  5. if the pool gives up a contract C, the seats in use can move from C to A or B
func (s *State) checkAndAssignStock(old, next *Pool) *fsmpb.Refusal {
	if refusal := s.contractsRefusal(old, next); refusal != nil {
		return refusal
	}
	if refusal := s.CountingRefusal(old, next); refusal != nil {
		return refusal
	}
	stock, demands := s.allot(old, next)
	// If A has shrunk since, the pool may keep the 30 seats that were set aside for it, but may not grow. oldDemands
	// says what it had. The pool loses that right if it replaces all its contracts, or switches Shared on or off: a
	// shared pool has no seats set aside.
	var oldDemands []*demand
	if keepsAnyContract(old, next) && old.Shared == next.Shared {
		oldDemands = s.demands(old)
	}
	for _, newDemand := range demands {
		if refusal := s.demandRefusal(old, next, newDemand, oldDemands); refusal != nil {
			return refusal
		}
	}
	// NeedsStock covers the usual cases, such as several contracts. Without a stock, all 30 seats and all leases would
	// count towards the first contract. That would also be wrong if it supplies only 20, or if the leases came from
	// another contract.
	if s.NeedsStock(old, next) || fallsShort(next, demands) || s.changesFirstContractInUse(old, next) {
		next.Stock = stock
	}
	if refusal := s.poolQuotaRefusal(old, next); refusal != nil {
		return refusal
	}
	return s.droppedContractsRefusal(old, next)
}

func keepsAnyContract(old, next *Pool) bool {
	return old != nil && slices.ContainsFunc(old.Contracts(), next.DrawsOn)
}

// changesFirstContractInUse reports whether a pool gets another first contract while it has seats in use.
func (s *State) changesFirstContractInUse(old, next *Pool) bool {
	return old != nil && old.Contract != next.Contract && s.UseOf(old).Used > 0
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

// checkMoreContracts validates the contracts that a pool lists after its first one.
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

// A pool has one size for all its products and contracts, so they must all count in the same way. For example, a pool
// can't combine a contract that counts users with one that counts hosts. Nor can it combine an ordinary product with
// one that is paid for in units, where each seat takes several units from a common supply.
//
// In all functions, next is the pool's new definition, and old is the stored one, or nil for a new pool.

// CountingRefusal checks that one pool size can count all the products and contracts of a pool: they must agree on what
// a seat is. It checks only what the pool gains, and accepts the combinations that the pool already had.
func (s *State) CountingRefusal(old, next *Pool) *fsmpb.Refusal {
	var units []string // for each product, the units in which its seats are paid, or ""
	gainsProduct := old == nil
	for _, product := range next.Products {
		// The lead contract defines what a seat of the product is, and the pool's other contracts must agree.
		lead := s.definingContract(next, product.Name)
		hadProduct := keepsAnyContract(old, next) && old.Product(product.Name) != nil
		if refusal := s.productCountingRefusal(old, next, lead, product.Name, hadProduct); refusal != nil {
			return refusal
		}
		units = append(units, lead.Doc.Terms[product.Name].Uses)
		gainsProduct = gainsProduct || !hadProduct
	}
	if gainsProduct {
		if refusal := mixedUnitsRefusal(next, units); refusal != nil {
			return refusal
		}
	}
	return s.uselessContractRefusal(old, next)
}

// productCountingRefusal checks that the lead contract grants a product, and that the pool's other contracts count the
// product's seats in the same way. hadProduct is true if the product is not new to the pool.
func (s *State) productCountingRefusal(
	old, next *Pool, lead *contracts.Contract, product string, hadProduct bool,
) *fsmpb.Refusal {
	if _, granted := lead.Doc.Products[product]; !granted && !hadProduct {
		return refusals.New(refusals.ProductNotGranted, "contract", strings.Join(next.Contracts(), " or "),
			"product", product)
	}
	for _, c := range s.ContractsOfPool(next) {
		alreadyCombined := hadProduct && old.DrawsOn(c.Key()) && old.DrawsOn(lead.Key())
		countsDifferently := s.conflictingLead(next, c, product) != nil
		if countsDifferently && !alreadyCombined {
			return refusals.BadInput(fmt.Errorf(
				"more_contracts: product %s has a different model, seat, sessions or units "+
					"in %s and %s; give each contract its own pool", product, lead.Key(), c.Key()))
		}
	}
	return nil
}

// mixedUnitsRefusal refuses a pool whose products don't all count in the same units. units[i] names the units that
// next.Products[i] costs, or is "". The units are themselves a product, which may be in the pool too.
func mixedUnitsRefusal(next *Pool, units []string) *fsmpb.Refusal {
	firstWithUnits := slices.IndexFunc(units, func(name string) bool { return name != "" })
	if firstWithUnits < 0 {
		return nil
	}
	poolUnits := units[firstWithUnits]
	for i, product := range next.Products {
		if units[i] != poolUnits && product.Name != poolUnits {
			return refusals.BadInput(fmt.Errorf(
				"products: %s costs units of %s and %s does not, so they can't share a pool size; "+
					"give each its own pool", next.Products[firstWithUnits].Name, poolUnits, product.Name))
		}
	}
	return nil
}

// uselessContractRefusal refuses to add a contract that grants none of the pool's products.
func (s *State) uselessContractRefusal(old, next *Pool) *fsmpb.Refusal {
	for _, c := range s.ContractsOfPool(next) {
		grants := func(x *fsmpb.PoolProduct) bool { _, ok := c.Doc.Products[x.Name]; return ok }
		if (old == nil || !old.DrawsOn(c.Key())) && !slices.ContainsFunc(next.Products, grants) {
			return refusals.New(refusals.ProductNotGranted, "contract", c.Key(), "product", next.Products[0].Name)
		}
	}
	return nil
}

// This part checks that a pool's contracts have enough seats for its new definition, next. A demand is what the pool
// wants of one product, which a contract calls a line. Unless the pool is shared, the contracts promise these seats to
// it, which means that they set them aside.
//
// For example, a contract has 50 editor seats, of which 30 are promised to other pools. A pool of size 25 then has a
// demand with wanted = 25 and covered = 20, and is refused.

// demandRefusal refuses a pool that wants more of a line than its contracts have, or that gives up a
// contract without which it can't keep its promise. A reduction always passes.
func (s *State) demandRefusal(old, next *Pool, d *demand, oldDemands []*demand) *fsmpb.Refusal {
	if next.GetFollow() {
		// The pool's size follows its contracts, so it can't want too much.
		return nil
	}
	var oldWanted, oldPromise uint64
	if i := slices.IndexFunc(oldDemands, func(x *demand) bool { return x.line == d.line }); i >= 0 {
		oldWanted = oldDemands[i].wanted
		promiseIn := func(c *contracts.Contract) uint64 { return old.PromiseIn(c.Key(), d.line) }
		oldPromise = lists.Sum(oldDemands[i].contracts, promiseIn)
	}
	contractsSuffice := d.covered >= d.wanted
	// A pool may keep what it was promised, even if its contracts have shrunk since. d.allotted is the new promise,
	// which includes such seats.
	keepsPromise := d.allotted >= min(d.wanted, oldPromise)
	grows := d.wanted > oldWanted
	if contractsSuffice || (keepsPromise && !grows) {
		return nil
	}
	return s.uncoveredDemandRefusal(next, d)
}

// uncoveredDemandRefusal says what is too small for a demand: the site's quota or the contracts. A shared pool
// promises nothing, so it may want more than its contracts have.
func (s *State) uncoveredDemandRefusal(next *Pool, d *demand) *fsmpb.Refusal {
	if quota := d.exceededQuota; quota != nil {
		_, taken := s.UsedOfQuota(quota)
		limit := quota.Products.Get(d.line)
		missing := d.wanted - d.covered
		asked := max(taken.Get(d.line), limit) + missing // the quota that the site would need
		return refusals.New(refusals.ShareExceeded, "contract", quota.Contract, "site", quota.Site,
			"line", d.line, "asked", asked, "max", limit)
	}
	if next.Shared {
		return nil
	}
	var promised, quantity uint64
	for _, c := range d.contracts {
		line, _ := c.ProductLine(d.line)
		promised += s.UseOfLine(c.Key(), d.line).promised
		quantity += line.Quantity
	}
	return refusals.New(refusals.ContractExhausted, "contract", strings.Join(next.Contracts(), " + "),
		"of", "product", "line", d.line, "product", d.line,
		"asked", d.wanted, "free", d.covered, "allocated", promised, "max", quantity)
}

// Each seat in use counts against one of its pool's contracts, and the seat's Charge records which one. When a new
// definition drops a contract from the pool, that contract's seats must move to the remaining contracts. They move one
// occupant at a time. An occupant is a lease, a group of leases that share a seat, or an offer to a queued request.
//
// In all functions, next is the pool's new definition, and old is the stored one, or nil for a new pool.

// droppedContractsRefusal checks that all seats in use can move off the contracts that a pool gives up. It finds out
// by moving them in a copy of the state.
func (s *State) droppedContractsRefusal(old, next *Pool) *fsmpb.Refusal {
	dropped := func(key string) bool { return !next.DrawsOn(key) }
	if old == nil || !slices.ContainsFunc(old.Contracts(), dropped) {
		return nil
	}
	stateCopy := s.fork()
	poolCopy := store.Edit(next)
	stateCopy.ReplacePool(old, poolCopy)
	return stateCopy.leaveDroppedContracts(old, poolCopy)
}

// leaveDroppedContracts moves the seats of the contracts that a pool has just given up. It stops with a refusal if some
// find no room in the other contracts, even as overdraft (rule P1).
func (s *State) leaveDroppedContracts(old, next *Pool) *fsmpb.Refusal {
	dropped := func(c *contracts.Contract) bool { return !next.DrawsOn(c.Key()) }
	if old == nil || !slices.ContainsFunc(s.ContractsOfPool(old), dropped) {
		return nil
	}
	for _, occ := range s.occupants(next, dropped) {
		if occ.lease != nil {
			// Moving a borrow counts as ending it early, because its token keeps working offline while somebody else
			// gets its seats. The contract must allow that (rule C8).
			const withPool = true
			if refusal := s.earlyEndRefusal(occ.lease, withPool); refusal != nil {
				return refusal
			}
		}
		moved := s.tryMoveOccupant(next, occ, dropped, overdraftTier)
		if !moved {
			return s.unmovedSeatsRefusal(next, occ, dropped)
		}
	}
	return nil
}

// unmovedSeatsRefusal names the dropped contract that an occupant could not leave, and the pool's use of it.
func (s *State) unmovedSeatsRefusal(next *Pool, occ occupant, dropped func(*contracts.Contract) bool) *fsmpb.Refusal {
	from := s.contractsOfCharge(next, occ.held.Charge)
	key := from[slices.IndexFunc(from, dropped)].Key()
	line := cmp.Or(occ.held.Charge.GetUnits(), occ.product) // the product that the contract counts
	used := s.UseOf(next).usedOfLine(key, line)
	return refusals.New(refusals.ContractInUse, "pool", next.Name, "contract", key, "line", line, "used", used)
}

// chargeAllToFirstContract gives a charge to all seats that have none, before the pool's first contract changes. Seats
// without a charge count as the first contract's, and would otherwise change their contract unnoticed.
func (s *State) chargeAllToFirstContract(p *Pool) {
	for _, occ := range s.occupants(p, func(c *contracts.Contract) bool { return c.Key() == p.Contract }) {
		if held := occ.held; held.Charge == nil {
			held.Charge = &fsmpb.Charge{Contracts: p.ChargedTo(nil, held.Count)}
			s.setHeld(occ, held)
		}
	}
	s.countAllAsCharged(p)
}

// countAllAsCharged updates a pool's counts after every seat in use has been given a charge.
func (s *State) countAllAsCharged(p *Pool) {
	u := store.Edit(s.UseOf(p))
	u.chargedByLine = u.usedByLine() // the use of each contract, now including the seats that had no charge
	u.Products = slices.Clone(u.Products)
	for i, counts := range u.Products {
		u.Products[i] = store.Edit(counts)
		u.Products[i].usedWithCharge = counts.Used
	}
	s.PoolUses.Set(p.ID, u)
}
