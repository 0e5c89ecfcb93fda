package pooling

import (
	"slices"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/seats"
)

// The size and expiry of a hosted customer's fixed pool say what the vendor has sold, such as 8 seats until March. Like
// a contract, they outlast the restore of a backup (rule M5).

// CarryOverSales gives the fixed pools of a restored backup the size and expiry that they have in the present state.
// Call it after the later orders have been delivered, and then call Settle.
func CarryOverSales(s *seats.State, present *seats.Tables) {
	update := &poolUpdate{State: s, formerVersions: map[string]*seats.Pool{}}
	var shrinking, others []*seats.Pool
	for _, sold := range present.PoolTable.Rows.Values() {
		restored, exists := s.PoolTable.Get(sold.Name)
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
func (u *poolUpdate) missesSale(restored, sold *seats.Pool) bool {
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
func (u *poolUpdate) applySale(sold *seats.Pool) {
	restored, _ := u.PoolTable.Get(sold.Name)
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
	u.WakeContracts(next.Contracts()...)
	u.SchedulePoolUpdate(seats.FollowMark{Contract: next.Contract})
}
