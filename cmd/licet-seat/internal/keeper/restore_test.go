package keeper

import (
	"os"
	"slices"
	"testing"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client/desktop"
)

// K14: the new lease may even have the number of the old one.
func TestStoreFollowsAForgottenLease(t *testing.T) {
	n := startNode(t)
	a := startApplication(t, Protocol, "take\tproduct=cad")
	a.hears("held")
	store := desktop.Open(os.Getenv)
	old := store.All()[0].Lease.Handle
	n.leases.Store(0)
	n.refusal.Store(new("forgotten"))
	for all := store.All(); len(all) != 1 || all[0].Lease.Handle == old; all = store.All() {
		a.hears("held")
	}
}

// K14
func TestForgottenLeaseIsAskedForUntilItIsGranted(t *testing.T) {
	n := startRigs(t, 2)
	a := startApplication(t, Protocol, "take\tproduct=cad")
	a.hears("held")
	n.denial.Store(new(apiv1.CodeSeatInUse))
	n.refusal.Store(new("forgotten"))
	a.hears("lost", "code", "seat_in_use", "retry", "1")
	n.denial.Store(new(apiv1.CodePoolNotFound))
	a.hears("lost", "code", "pool_not_found", "retry", "1")
	n.denial.Store(nil)
	a.hears("held", "lease", "2", "resource.0.number", "2")
}

// K14
func TestResourcesComeBackAfterALongRestore(t *testing.T) {
	n := startRigs(t, 2, 5)
	a := startApplication(t, Protocol, "take\tproduct=cad\tcount=2")
	a.hears("held")
	n.refusal.Store(new("no_leader"))
	a.hears("lost", "retry", "1")
	n.refusal.Store(new("forgotten"))
	a.hears("held", "lease", "2")
	if old := n.asked.Load().Replaces; old == nil || !slices.Equal(*old.SeatNumbers, []uint32{2, 5}) {
		t.Errorf("the checkout replaces %+v, want the resources 2 and 5", old)
	}
}
