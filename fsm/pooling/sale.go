package pooling

import (
	"cmp"
	"math"
	"slices"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/seats"
)

// A vendor can sell less than a contract grants, such as 3 of its 10 seats until March, by fixing the size and expiry
// of a pool (rule M5). If that pool is deleted, its contracts keep the sale, and give its products to no other pool.

func hasLapsed(sale *fsmpb.Sale, ms int64) bool {
	return sale.ValidUntilMs != 0 && sale.ValidUntilMs <= ms
}

// IsCounted reports whether a contract is in force, and is neither a trial nor in its grace period while the purchase
// that replaces it is running.
func IsCounted(t *seats.Tables, c *contracts.Contract) bool {
	runsOut := func(x *contracts.Contract) bool { return isTrial(x) || !t.Now.Wall().Before(x.Doc.Expiry) }
	isPaid := func(x *contracts.Contract) bool { return x.InForce(t.Now) && !runsOut(x) }
	return c.InForce(t.Now) &&
		(!runsOut(c) || !IsReplaced(t, c) || !slices.ContainsFunc(t.CustomerContracts(c.Customer()), isPaid))
}

// SoldSeats returns how many seats and units a customer has now: what their contracts grant, within their sales.
func SoldSeats(t *seats.Tables, customer string) (sum uint64) {
	taken := map[string]uint64{} // by pool, because one sale can cover several contracts and products
	for _, c := range t.CustomerContracts(customer) {
		if !IsCounted(t, c) {
			continue
		}
		sales := t.SalesOf(c.Key())
		for _, line := range chargedLines(c.Doc, Products(c.Doc)) {
			granted, _ := contracts.SeatTimeline(line, c).At(t.Now.WallMs)
			covers := func(x *fsmpb.Sale) bool { return slices.Contains(x.Lines, line) }
			if !slices.ContainsFunc(sales, covers) {
				sum += granted
			}
			for _, sale := range sales {
				if covers(sale) && !hasLapsed(sale, t.Now.WallMs) {
					n := min(granted, contracts.Excess(cmp.Or(sale.Size, math.MaxUint64), taken[sale.Pool]))
					taken[sale.Pool] += n
					granted -= n
					sum += n
				}
			}
		}
	}
	return sum
}

// ResumeSales runs before the order of a contract is delivered. The order replaces that contract's lapsed sales. Those
// of the customer's sales that are still paid for get their pools back.
func ResumeSales(s *seats.State, ordered string) {
	lapsed := func(x *fsmpb.Sale) bool { return hasLapsed(x, s.Now.WallMs) }
	contracts.NewState(s.ContractTables(), s.Current).ReplaceSales(ordered, lapsed)
	update := newUpdate(s)
	for _, c := range s.CustomerContracts(s.CustomerOf(ordered)) {
		update.reopen(c, slices.DeleteFunc(slices.Clone(c.Sales), lapsed))
	}
	update.finish()
}

// reopen gives sales their pools again. A sale that can't have its pool stays with the contract.
func (u *poolUpdate) reopen(c *contracts.Contract, sales []*fsmpb.Sale) {
	for _, sale := range sales {
		if !u.needsPools(c) {
			return
		}
		unsold := func(product string) bool { return !slices.Contains(sale.Lines, product) }
		order := &fsmpb.Order{Pool: sale.Pool, Size: sale.Size, ValidUntilMs: sale.ValidUntilMs, Fixed: true}
		if p := u.PoolDefinition(sale.Pool); p == nil || p.GetFixed() {
			pl := &placement{poolUpdate: u, contract: c, order: order}
			_ = pl.joinNamedPool(slices.DeleteFunc(Products(c.Doc), unsold))
		}
	}
}

// hasLostSale reports whether a contract was ordered with a fixed pool that an earlier release has deleted. Nothing
// says how much of it is paid for, so it waits for another order.
func (u *poolUpdate) hasLostSale(c *contracts.Contract) bool {
	limited := c.Order.GetFixed() && (c.Order.Size != 0 || c.Order.ValidUntilMs != 0)
	return limited && c.UsedByPool && len(u.ContractPools(c.Key())) == 0 && u.HasRule(rules.SalesOutlastPools)
}

// KeepSales gives the contracts of a restored backup their present sales, before Settle looks for their pools.
func KeepSales(s *seats.State, present *seats.Tables) {
	update := newUpdate(s)
	isDeleted := func(x *fsmpb.Sale) bool { return present.PoolDefinition(x.Pool) == nil }
	for _, c := range s.ContractTable.Values() {
		if !s.HasRule(rules.SalesOutlastPools) || !s.IsHosted(c.Customer()) || present.ContractNamed(c.Key()) == nil {
			continue
		}
		var missing []*fsmpb.Sale
		for _, sale := range present.SalesOf(c.Key()) {
			p := s.PoolDefinition(sale.Pool)
			if p == nil || !p.DrawsOn(c.Key()) {
				missing = append(missing, sale)
			}
			if p != nil && s.CustomerOf(p.Contract) == c.Customer() && (!p.GetFixed() || isDeleted(sale)) {
				update.applySale(&pools.Pool{Pool: &fsmpb.Pool{
					Name: p.Name, Size: cmp.Or(sale.Size, p.Size), ValidUntilMs: sale.ValidUntilMs,
					Fixed: new(true), Follow: new(sale.Size == 0),
				}})
			}
		}
		all := func(*fsmpb.Sale) bool { return true }
		contracts.NewState(s.ContractTables(), s.Current).ReplaceSales(c.Key(), all, missing...)
		needsNoPool := func(x *fsmpb.Sale) bool {
			inOtherPool := len(poolsWithProduct(s.ContractPools(c.Key()), x.Lines[0])) > 0
			return inOtherPool || isDeleted(x)
		}
		update.reopen(c, slices.DeleteFunc(missing, needsNoPool))
	}
}

// CarryOverSales gives the fixed pools of a restored backup the size and expiry that they have in the present state.
// Call it after the later orders have been delivered, and then call Settle.
func CarryOverSales(s *seats.State, present *seats.Tables) {
	update := newUpdate(s)
	var shrinking, others []*pools.Pool
	for _, sold := range present.PoolTable().Values() {
		restored, exists := s.PoolTable().Get(sold.Name)
		if !exists || !update.missesSale(restored, sold) {
			continue
		}
		if sold.Size < restored.Size {
			shrinking = append(shrinking, sold)
		} else {
			others = append(others, sold)
		}
	}
	// A growing pool may need the seats that another one gives up.
	for _, sold := range slices.Concat(shrinking, others) {
		update.applySale(sold)
	}
}

// missesSale reports whether the vendor has changed the terms of a restored pool since the backup. sold is the present
// pool of the same name.
func (u *poolUpdate) missesSale(restored, sold *pools.Pool) bool {
	if restored.Deleting || sold.Deleting || contracts.IsResourceContract(restored.Contract) {
		return false
	}
	sharesContract := slices.ContainsFunc(sold.Contracts(), restored.DrawsOn)
	if !sharesContract || !u.IsHosted(u.CustomerOf(restored.Contract)) {
		return false
	}
	if restored.GetFixed() != sold.GetFixed() {
		return true
	}
	sameSize := restored.Size == sold.Size && restored.GetFollow() == sold.GetFollow()
	return sold.GetFixed() && (!sameSize || restored.ValidUntilMs != sold.ValidUntilMs)
}

// applySale copies the vendor's terms to the restored pool. The customer's own settings stay as in the backup.
func (u *poolUpdate) applySale(sold *pools.Pool) {
	restored := u.PoolDefinition(sold.Name)
	// Set the expiry first. If the backup's has passed, replacePool would end the leases of running programs.
	extended := editableCopy(restored)
	extended.ValidUntilMs = sold.ValidUntilMs
	u.ReplacePool(restored, extended)

	next := editableCopy(extended)
	next.Fixed = sold.Fixed
	next.Follow = sold.Follow
	next.Size = sold.Size
	next.Oversized = sold.Oversized
	if lists.Sum(next.Products, reservedSeats) > next.Size {
		// A pool can't be smaller than its reservations.
		for _, product := range next.Products {
			product.Reservations = nil
		}
	}
	u.replacePool(extended, next)
	u.DropImpossibleTicketsAround(next)
	u.SchedulePoolUpdate(seats.FollowMark{Contract: next.Contract})
}
