package pools

import (
	"slices"

	"github.com/licet/licet/fsm/fsmpb"
)

// seatsFromOneReservation is SeatsFromPool before rules.AllReservationsCount, when seats were tied to one reservation.
func (t *Tables) seatsFromOneReservation(p *Pool, product, name string, weight uint64) SeatCount {
	reserved := min(t.FreeInReservation(p, product, name), weight)
	if reserved == 0 {
		return SeatCount{Count: weight}
	}
	return SeatCount{Count: weight, Reservation: name, Reserved: reserved}
}

// hasRevision4AccessRules reports whether a pool has access rules that need rules.Revision4: any but restrictions by
// domain or e-mail address, and reservations for users, domains or groups.
func hasRevision4AccessRules(p *fsmpb.Pool) bool {
	isNewerRestriction := func(r *fsmpb.Restriction) bool {
		return Included(r).Len()+excluded(r).Len() > len(r.GetIncludeDomains())+len(r.GetExcludeDomains())
	}
	isNewerReservation := func(r *fsmpb.Reservation) bool { return len(r.GetMachines())+len(r.GetNetworks()) > 0 }
	hasNewerRules := func(product *fsmpb.PoolProduct) bool {
		return product.GetBorrowRestriction() != nil || isNewerRestriction(product.GetRestriction()) ||
			slices.ContainsFunc(product.GetReservations(), isNewerReservation)
	}
	return p.TrustCallerGroups != nil || p.LoginDomain != "" || len(p.Limits) > 0 ||
		isNewerRestriction(p.Restriction) || slices.ContainsFunc(p.Products, hasNewerRules)
}

// StoreErasedPool is StorePool for an erasure before rules.ForgettingRenamesRules, which left the counts as they were.
func (s *State) StoreErasedPool(p *Pool) { s.storeRow(p) }
