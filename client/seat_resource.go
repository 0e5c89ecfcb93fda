package client

import (
	"maps"
	"sync"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/internal/desktop/rig"
)

// pendingCheckIns holds the leases of shared resources that a lost Seat will check in when it is closed. The key is the
// lease's handle. The value identifies the Seat by its done channel, so that a Seat that is never closed can still be
// garbage collected.
//
// Resume removes the entry, because closing the lost Seat would otherwise free the resources that the new Seat is
// using. The map is not part of a Client, because another Client may resume the lease.
var pendingCheckIns sync.Map

// Resources returns the shared resources that the seat has, such as test rigs, with their names, numbers and values
// (rules V5, V6). A resource without a name has its number as its name. To ask for one particular resource, set
// Checkout.Seat.
//
// The result is nil for a vendor's seat. It is also nil for a borrowed seat, whose token doesn't name its resources.
func (s *Seat) Resources() (resources []apiv1.LentSeat) {
	for _, resource := range rig.ResourcesOf(s.Lease()) {
		resources = append(resources, apiv1.LentSeat{
			Number: resource.Number,
			Name:   rig.Name(resource),
			Values: maps.Clone(resource.Values),
		})
	}
	return resources
}

// deferResourceCheckIn defers the check-in of shared resources until Close, because the program may still be using them
// although the Seat has stopped renewing (rule V8).
func (s *Seat) deferResourceCheckIn() {
	if lease := s.Lease(); lease.SeatNumbers != nil {
		pendingCheckIns.Store(lease.Handle, s.done)
	}
}

// finishResourceCheckIn checks in a lease that deferResourceCheckIn has noted, unless another Seat has resumed it.
func (s *Seat) finishResourceCheckIn() {
	lease := s.Lease()
	wasPending := pendingCheckIns.CompareAndDelete(lease.Handle, s.done)
	if wasPending {
		s.releaseLease(lease)
	}
}

// awaitUseAndRenew waits until somebody uses the program again, and then tries to renew the idle lease of its shared
// resources. finished is true if the Seat is held again or has ended. Otherwise the caller must check out a new lease.
func (s *Seat) awaitUseAndRenew() (finished bool) {
	if usedAgain := s.awaitUse(); !usedAgain {
		return true // the Seat has ended
	}
	lease := s.Lease()
	sent := s.client.clock()
	answer, err := s.client.Renew(s.leaseCtx, lease.ID, lease.Handle, 0)
	switch {
	case err == nil:
		s.applyRenewal(sent, answer.Value)
		s.reportRegained()
	case leaseEndCause(err) == "revoked":
		s.endAsLost(err)
	default:
		return false
	}
	return true
}
