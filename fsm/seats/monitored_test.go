package seats_test

import (
	"testing"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

// O1, O6: a monitored pool mirrors its server, so an administrator can change only how licet's users get its seats.
func TestWhatAMonitoredPoolMayChange(t *testing.T) {
	r := NewReplica(t)
	r.Must(ObserveBody("flex", &fsmpb.ObservedFeature{Name: "f", Issued: 5}))
	for what, edit := range map[string]func(*fsmpb.Pool){
		"size":      func(p *fsmpb.Pool) { p.Size++ },
		"product":   func(p *fsmpb.Pool) { p.Products[0].Name = "g" },
		"borrowing": func(p *fsmpb.Pool) { p.Products[0].MaxCheckoutDays = 1 },
		"sharing":   func(p *fsmpb.Pool) { p.Products[0].Seat = "person" },
		"idle":      func(p *fsmpb.Pool) { p.IdleAfter, p.Products[0].IdleAfter = 60, 60 },
		"standby":   func(p *fsmpb.Pool) { p.Products[0].Standby = []*fsmpb.Quantity{{Name: "lyon", N: 1}} },
		"following": func(p *fsmpb.Pool) { p.Follow = new(true) },
		"contracts": func(p *fsmpb.Pool) { p.MoreContracts = []string{"acme"} },
	} {
		ExpectRefusal(t, what, tryChange(r, byOperator, "flex.f", edit), refusals.Invalid)
	}
	ExpectRefusal(t, "a cap", tryChange(r, byOperator, "flex.f", func(p *fsmpb.Pool) { p.Products[0].Cap = 2 }), "")

	r.Must(askFor("flex.f", "ann"))
	deletion := &fsmpb.Body{Kind: &fsmpb.Body_DeletePool{DeletePool: &fsmpb.DeletePool{Pool: "flex.f"}}}
	ExpectRefusal(t, "a deletion", r.Do(deletion).Refusal, refusals.PoolInUse, "server", "flex", "used", 1)
}

// K8: a request without a pool goes to a monitored one only if that has an order, or is the only one.
func TestMonitoredPoolIsChosenOnlyWithAnOrder(t *testing.T) {
	r := rigReplica(t, 1)
	r.Must(ObserveBody("flex", &fsmpb.ObservedFeature{Name: "f", Issued: 5}))
	takeRig(r, 0)
	grantedIn := func() string {
		return forkOf(r).Must(ask("bob", &fsmpb.Checkout{Choice: new(fsmpb.Choice)})).GetLease().GetLease().GetPool()
	}

	Expect(t, "without an order", grantedIn(), "")
	changePool(r, byOperator, "flex.f", func(p *fsmpb.Pool) { p.Order = 1 })
	Expect(t, "with an order", grantedIn(), "flex.f")
}
