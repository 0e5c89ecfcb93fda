package uses

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/fsm/notices"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/store"
)

// DefaultTTL is the lease time of a reservation that names none, in seconds.
const DefaultTTL = 3600

// The numbers of reservations that can be open at once, in the cluster and for each hosted customer.
const MaxReservations, MaxCustomerReservations = 100_000, 10_000

// Use spends or reserves uses (rules X2, X4).
func (s *State) Use(cmd *fsmpb.Use) (fsmpb.Result, *fsmpb.Refusal) {
	ask, err := s.seatState.Receive(cmd.Ask)
	if err == nil {
		err = cmp.Or(plain.CheckRange("ttl", uint64(ask.Ttl), 0, base.MaxTTL),
			plain.ErrorIf(ask.Ttl != 0 && !cmd.Reserve, "ttl: only a reservation has a lease time"))
	}
	if err != nil {
		return nil, refusals.BadInput(err)
	}
	d, _ := s.decide(ask, false)
	if d.refusal != nil {
		s.noteDenial(d)
		return nil, d.refusal
	}

	done := &fsmpb.UsesDone{
		Pool: d.pool.Name, Product: ask.Product, Count: ask.Count, Contract: d.charge.Draws[0].Contract,
	}
	if !cmd.Reserve {
		done.Balance = s.spend(d.charge, d.contracts, d.supply)
		return &fsmpb.Outcome_Uses{Uses: done}, nil
	}

	if refusal := s.reserve(d.charge, ask); refusal != nil {
		return nil, refusal
	}
	done.ReservedUntilMs = d.charge.EndsMs + s.seats.Now.PauseMs
	done.Balance = s.Balance(d.contracts, ask.Product, 0)
	return &fsmpb.Outcome_Uses{Uses: done}, nil
}

func (s *State) reserve(charge *fsmpb.UseReservationRecord, ask *fsmpb.Checkout) *fsmpb.Refusal {
	ofCustomer, _ := s.useRowCounts.Get(charge.Spender.Customer)
	switch {
	case recordOf(s.reservations, string(ask.Holder)) != nil:
		return refusals.BadInputf("holder: another reservation has the same handle")
	case s.reservations.Len() >= MaxReservations:
		return refusals.New(refusals.UseCapacityReached, "what", "open reservations", "max", uint64(MaxReservations))
	case charge.Spender.Customer != "" && ofCustomer >= MaxCustomerReservations:
		return refusals.New(refusals.UseCapacityReached,
			"what", "open reservations for one customer", "max", uint64(MaxCustomerReservations))
	}

	charge.Holder = ask.Holder
	charge.EndsMs = s.seats.Now.LeaseMs() + int64(cmp.Or(ask.Ttl, DefaultTTL))*1000
	s.addReservation(charge)
	for _, draw := range charge.Draws {
		s.count(draw, charge.Product, 0, 0) // a count fixes the dates of its month
	}
	return nil
}

func (s *State) addReservation(x *fsmpb.UseReservationRecord) {
	s.SetRow(&s.reservations, string(x.Holder), &row[*fsmpb.UseReservationRecord]{record: x})
	s.indexReservation(store.Add, x)
}

func (s *State) removeReservation(x *fsmpb.UseReservationRecord) {
	s.DeleteRow(&s.reservations, string(x.Holder))
	s.indexReservation(store.Remove, x)
}

func (s *State) indexReservation(d store.Direction, x *fsmpb.UseReservationRecord) {
	s.SetOrDelete(d == store.Add, &s.reservationEnds, sortable(x.EndsMs)+string(x.Holder), string(x.Holder))
	s.UpdateCount(&s.useRowCounts, d, x.Spender.GetCustomer(), 1)
	for _, draw := range x.Draws {
		for _, count := range countsOf(draw, x.Product) {
			s.UpdateCount(&s.reservedUses, d, keyOfCount(count), draw.Count)
		}
	}
	for _, counter := range lists.SortedSet(append([]uint64{personCounter}, x.Counters...)) {
		s.UpdateCount(&s.reservedUses, d, counterKey(x.Spender, counter), totalOf(x))
	}
}

func totalOf(x *fsmpb.UseReservationRecord) uint64 {
	return lists.Sum(x.Draws, (*fsmpb.UseDraw).GetCount)
}

// Reservation returns the open reservation with the hash of a handle, or nil. The caller must not change it.
func (t *Tables) Reservation(holder []byte) *fsmpb.UseReservationRecord {
	return recordOf(t.reservations, string(holder))
}

// PoolOf returns a reservation's pool, or nil if it is gone, or if its name is now another customer's. x may be nil.
func (t *Tables) PoolOf(x *fsmpb.UseReservationRecord) *pools.Pool {
	p := t.seats.PoolDefinition(x.GetPool())
	if p == nil || t.customerOf(p) != t.seats.CompanyOf(t.seats.CustomerOf(x.Draws[0].Contract)) {
		return nil
	}
	return p
}

// Settle ends a reservation, and spends some of its uses (rule X4). They come from the grants that they were reserved
// from, even if those have expired or were refunded since.
func (s *State) Settle(cmd *fsmpb.SettleUses) (fsmpb.Result, *fsmpb.Refusal) {
	if err := leases.CheckHandleHash(cmd.Holder); err != nil {
		return nil, refusals.BadInput(err)
	}
	x := s.Reservation(cmd.Holder)
	switch {
	case x == nil || x.EndsMs <= s.seats.Now.LeaseMs():
		return nil, refusals.New(refusals.ReservationEnded)
	case cmd.Count > totalOf(x):
		return nil, refusals.BadInputf("count: only %d were reserved, and the reservation is still open; "+
			"settle those, and spend the other %d with a new request", totalOf(x), cmd.Count-totalOf(x))
	}

	left := cmd.Count
	balance := s.endReservation(x, func(draw *fsmpb.UseDraw) uint64 {
		n := min(left, draw.Count)
		left -= n
		return n
	})
	return &fsmpb.Outcome_Uses{Uses: &fsmpb.UsesDone{
		Pool: x.Pool, Product: x.Product, Count: cmd.Count, Contract: x.Draws[0].Contract, Balance: balance,
	}}, nil
}

func (s *State) endDueReservations() {
	for range base.ExpireLimit {
		_, key, _ := s.reservationEnds.Min()
		x := recordOf(s.reservations, key)
		if x == nil || x.EndsMs > s.seats.Now.LeaseMs() {
			return
		}
		s.endReservation(x, func(draw *fsmpb.UseDraw) uint64 {
			if draw.SpentUnlessSettled {
				return draw.Count
			}
			return 0
		})
	}
}

// endReservation spends as much of each draw as cost says, releases the rest, and returns the balance.
func (s *State) endReservation(x *fsmpb.UseReservationRecord, cost func(*fsmpb.UseDraw) uint64) *fsmpb.UseBalance {
	s.removeReservation(x)
	keys := lists.Map(x.Draws, (*fsmpb.UseDraw).GetContract)
	if p := s.PoolOf(x); p != nil {
		keys = append(keys, s.contractsBeside(p, x.Product)...)
	}
	list := slices.DeleteFunc(lists.Map(lists.SortedSet(keys), s.seats.ContractNamed),
		func(c *contracts.Contract) bool { return c == nil })

	charge := store.Clone(x)
	for _, draw := range charge.Draws {
		draw.Count = cost(draw)
	}
	return s.spend(charge, list, s.supplyOf(list, x.Product, s.seats.Now.WallMs))
}

// contractsBeside returns the contracts of a pool, and those that add up with them for its hosted customer.
func (t *Tables) contractsBeside(p *pools.Pool, product string) []string {
	keys, customer := p.Contracts(), t.customerOf(p)
	if customer == "" {
		return keys
	}

	for _, other := range t.seats.CustomerPools(customer) {
		sameVendor := contracts.VendorOf(other.Contract) == contracts.VendorOf(p.Contract)
		if sameVendor && other.Active && other.Product(product) != nil && addsUp(other, product) {
			keys = append(keys, other.Contracts()...)
		}
	}
	return keys
}

// countsOf returns new records for the counts of a draw. A contract's own uses have both a total and a month, so that
// no revision can start the count again by adding or removing the months.
func countsOf(draw *fsmpb.UseDraw, product string) []*fsmpb.UseCountRecord {
	list := []*fsmpb.UseCountRecord{{Contract: draw.Contract, Product: product, Source: draw.Source}}
	if draw.UntilMs != 0 {
		list = append(list, &fsmpb.UseCountRecord{
			Contract: draw.Contract, Product: product, Source: draw.Source, FromMs: draw.FromMs, UntilMs: draw.UntilMs,
		})
	}
	return list
}

func (s *State) count(draw *fsmpb.UseDraw, product string, used, overage uint64) {
	for _, count := range countsOf(draw, product) {
		s.editCount(count, func(x *fsmpb.UseCountRecord) { x.Used, x.Overage = x.Used+used, x.Overage+overage })
	}
}

// spend counts a charge's uses for its grants, its bills and its spender, and returns the balance of some contracts.
// before is their supply. A use is overage only if the quantity is spent by now, and not if it is merely reserved.
func (s *State) spend(charge *fsmpb.UseReservationRecord, list []*contracts.Contract, before supply) *fsmpb.UseBalance {
	draws := slices.DeleteFunc(charge.Draws, func(draw *fsmpb.UseDraw) bool { return draw.Count == 0 })
	overages := make([]uint64, len(draws))
	for i, draw := range draws {
		g := s.newGrant(draw, charge.Product, 0, 0)
		overages[i] = min(contracts.Excess(draw.Count, g.unspent()), g.unspentOverdraft())
		s.count(draw, charge.Product, draw.Count, overages[i])
	}

	after := s.supplyOf(list, charge.Product, s.seats.Now.WallMs)
	day := new(fsmpb.UseDay)
	for i, draw := range draws {
		s.editCount(newBill(draw.Contract, charge.Product, s.thisMonth()), func(x *fsmpb.UseCountRecord) {
			x.Used, x.Overage, x.Left = x.Used+draw.Count, x.Overage+overages[i], after.leftOf(draw.Contract)
		})
		day.Used += draw.Count
		day.Overage += overages[i]
	}

	if day.Used > 0 {
		s.addToDays(charge, day)
		s.notifyOfSpending(charge, before, after)
	}
	return s.balanceOf(after)
}

func (x supply) leftOf(contract string) (n uint64) {
	for _, g := range x.grants {
		if g.Contract == contract {
			n += g.left()
		}
	}
	return n
}

// noteDenial counts a request that a limit or the balance has denied. If the last few uses are too few for it, the
// balance may never reach 0, so that counts as the end.
func (s *State) noteDenial(d *decision) {
	if d.charge == nil {
		return
	}

	s.addToDays(&fsmpb.UseReservationRecord{Spender: d.charge.Spender}, &fsmpb.UseDay{Denied: 1})
	size, unspent := d.supply.sizeInUse(), lists.Sum(d.supply.grants, grant.unspent)
	if unspent+lists.Sum(d.supply.grants, grant.unspentOverdraft) < d.ask.Count && s.isLow(unspent, size) {
		s.notifyOfEnd(d.charge, d.supply)
	}
}

// sizeInUse returns the quantity of the grants that aren't spent yet. So each pack of a series gets its own warning.
func (x supply) sizeInUse() (n uint64) {
	for _, g := range x.grants {
		if g.unspent() > 0 {
			n += g.Quantity
		}
	}
	return n
}

func (t *Tables) isLow(unspent, size uint64) bool {
	return 100*contracts.Excess(size, unspent) >= t.seats.Meta.Settings.WarnPercent*size
}

// notifyOfSpending reports that a charge has passed the warning threshold, or the end of the quantity or the overdraft.
func (s *State) notifyOfSpending(charge *fsmpb.UseReservationRecord, before, after supply) {
	size := before.sizeInUse()
	had, has := lists.Sum(before.grants, grant.unspent), lists.Sum(after.grants, grant.unspent)
	switch {
	case has == 0 && (had > 0 || lists.Sum(after.grants, grant.unspentOverdraft) == 0):
		s.notifyOfEnd(charge, after)
	case !s.isLow(had, size) && s.isLow(has, size):
		notice := s.newNotice(notices.UsesLow, charge, after)
		notice.Size, notice.Used, notice.Percent = size, size-has, s.seats.Meta.Settings.WarnPercent
		notices.NewState(s.notices, s.Current).AddNotice(notice)
	}
}

// notifyOfEnd creates one notification for each supply that runs out, and one more when its overdraft does.
func (s *State) notifyOfEnd(charge *fsmpb.UseReservationRecord, x supply) {
	if len(x.grants) == 0 {
		return
	}

	notice := s.newNotice(notices.UsesSpent, charge, x)
	last := x.grants[len(x.grants)-1]
	total := &fsmpb.UseCountRecord{Contract: last.Contract, Product: charge.Product}
	mark := store.Hash64(fmt.Sprint(notice.Size, notice.EndMs, last.Source, notice.Allocation > 0))
	if recordOf(s.useCounts, keyOfCount(total)).GetNotified() != mark {
		s.editCount(total, func(x *fsmpb.UseCountRecord) { x.Notified = mark })
		notices.NewState(s.notices, s.Current).AddNotice(notice)
	}
}

func (s *State) newNotice(kind notices.NoticeKind, charge *fsmpb.UseReservationRecord, x supply) *notices.Notice {
	contract := x.grants[len(x.grants)-1].Contract
	size := lists.Sum(x.grants, func(g grant) uint64 { return g.Quantity })
	return &notices.Notice{
		Kind: kind, Contract: contract, Address: s.notices.ContractContact(contract),
		Pool: charge.Pool, Product: charge.Product, EndMs: x.returnsMs,
		Size: size, Used: size - lists.Sum(x.grants, grant.unspent),
		Allocation: lists.Sum(x.grants, grant.unspentOverdraft),
	}
}
