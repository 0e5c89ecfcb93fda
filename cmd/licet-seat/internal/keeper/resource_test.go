package keeper

import (
	"fmt"
	"strings"
	"syscall"
	"testing"

	"github.com/licet/licet/api/apiv1"
)

// startRigs starts a node that grants shared resources with these numbers.
func startRigs(t *testing.T, numbers ...uint32) *node {
	n := startNode(t)
	n.numbers.Store(&numbers)
	return n
}

// checkReturns closes the application's seat, and compares the check-ins before and after that.
func (a *application) checkReturns(n *node, before, after int64) {
	a.t.Helper()
	got := n.returns.Load()
	a.say("close")
	a.hears("closed")
	if got != before || n.returns.Load() != after {
		a.t.Errorf("%d check-ins before closing and %d after, want %d and %d", got, n.returns.Load(), before, after)
	}
}

// V8
func TestRevokedResourceStaysUntilTheApplicationCloses(t *testing.T) {
	n := startRigs(t, 2)
	a := startApplication(t, Protocol, "take\tproduct=cad")
	a.hears("held", "resource.0.number", "2", "resource.0.name", "2")
	n.refusal.Store(new("lease_ended"))
	a.hears("lost", "code", "lease_ended", "retry", "0")
	n.denial.Store(new(apiv1.CodeSeatInUse))
	a.say("again")
	a.hears("lost", "code", "seat_in_use", "retry", "0")
	if ask := n.asked.Load(); ask.Seat != "2" || ask.Pool != "p" {
		t.Errorf("it asked again for %+v", ask)
	}
	a.checkReturns(n, 0, 1)
}

func TestResourceSurvivesAnOutage(t *testing.T) {
	n := startRigs(t, 2)
	a := startApplication(t, Protocol, "take\tproduct=cad")
	a.hears("held")
	n.refusal.Store(new("no_leader"))
	a.hears("lost", "retry", "1")
	n.refusal.Store(nil)
	// The second line follows a renewal, so the lost seat has been closed by then.
	a.hears("held", "lease", "1")
	a.hears("held", "lease", "1")
	a.checkReturns(n, 0, 1)
}

// V8
func TestResourceThatWasRevokedDuringAnOutageStaysLost(t *testing.T) {
	n := startRigs(t, 2)
	a := startApplication(t, Protocol, "take\tproduct=cad")
	a.hears("held")
	n.refusal.Store(new("no_leader"))
	a.hears("lost", "retry", "1")
	n.refusal.Store(new("revoked"))
	a.hears("lost", "code", "lease_ended", "retry", "0")
	a.checkReturns(n, 0, 1)
}

// V5, V6
func TestOnlyTheSameResourcesAreRegained(t *testing.T) {
	for name, x := range map[string]struct {
		had, gets []uint32
		denial    apiv1.Code
		// lost is the code of the final loss, or empty if the seat comes back.
		lost string
	}{
		"the same":       {had: []uint32{2}, gets: []uint32{2}},
		"the same two":   {had: []uint32{2, 3}, gets: []uint32{2, 3}},
		"two others":     {had: []uint32{2, 3}, gets: []uint32{1, 2}, lost: "lease_ended"},
		"it was removed": {had: []uint32{2}, denial: apiv1.CodeSeatNotFound, lost: "seat_not_found"},
	} {
		t.Run(name, func(t *testing.T) {
			n := startRigs(t, x.had...)
			a := startApplication(t, Protocol, fmt.Sprintf("take\tproduct=cad\tcount=%d", len(x.had)))
			a.hears("held")
			n.refusal.Store(new("no_leader"))
			a.hears("lost", "retry", "1")
			n.numbers.Store(&x.gets)
			n.denial.Store(&x.denial)
			n.refusal.Store(new("lease_ended"))
			if x.lost == "" {
				a.hears("held", "lease", "2", "resource.0.number", "2")
				return
			}
			a.hears("lost", "code", x.lost, "retry", "0")
			// A lease with other resources has gone back at once.
			others := n.leases.Load() - 1
			a.checkReturns(n, others, others+1)
		})
	}
}

// A cancelled CI job may signal all its processes, and the application then cleans up on its rig.
func TestSignalWithoutAPipeReleasesOnlyAVendorsSeat(t *testing.T) {
	n := startNode(t)
	a := startApplication(t, Protocol, "take\tproduct=cad")
	a.hears("held")
	a.terms <- syscall.SIGTERM
	a.hears("closed")

	n.numbers.Store(&[]uint32{2})
	a = startApplication(t, Protocol, "take\tproduct=cad")
	a.hears("held")
	a.terms <- syscall.SIGTERM
	a.hears("held")
	a.checkReturns(n, 1, 2)
}

// The libraries end a seat whose line is longer than their buffer.
func TestResourcesNeverOverfillALine(t *testing.T) {
	k := &keeper{}
	k.recordFirstLease(apiv1.Lease{SeatNumbers: new(make([]uint32, 10000))})
	if text := k.withResources(line{"held"}).String(); strings.Contains(text, "resource.") {
		t.Errorf("the line has %d bytes", len(text))
	}
}
