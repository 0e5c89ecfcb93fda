package api_test

import (
	"fmt"
	"slices"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/signed"
)

// withAllocatedPool returns a cluster in which Bolt has allocated their 4 seats to a pool. The note may be empty.
func withAllocatedPool(t *testing.T, note string) (f *fixture, admin visitor) {
	t.Helper()
	f = newFixture(t)
	admin, _ = f.people(f.onboard(shopOrder{Document: purchase(t, "bolt", 1, "Bolt", 4)}))
	more := ""
	if note != "" {
		more = fmt.Sprintf(`,"note":%q`, note)
	}
	admin.define("PUT", "bolt", 4, more).want(200)
	return f, admin
}

func (f *fixture) wantPoolAndNote(pools, note string) {
	f.t.Helper()
	if got, gotNote := f.poolSizes(), f.node.view().PoolDefinition("bolt").Note; got != pools || gotNote != note {
		f.t.Errorf("the pools are %q with the note %q, want %q with %q", got, gotNote, pools, note)
	}
}

// M11: wherever an order is interrupted, a retry leaves the same pools as an order that runs through.
func TestRetryCompletesAFurtherOrder(t *testing.T) {
	const note = "Ask Ann."
	pending := func(c *signed.Contract) { c.Start = epoch.AddDate(0, 1, 0) }
	samePool := func(a, b *pools.Pool) bool { return a.Active == b.Active && proto.Equal(a.Pool, b.Pool) }
	for name, x := range map[string]struct {
		order shopOrder
		pools string
	}{
		"revision":         {shopOrder{Document: purchase(t, "bolt", 2, "Bolt", 6)}, "bolt 6"},
		"pending revision": {shopOrder{Document: purchase(t, "bolt", 2, "Bolt", 6, pending)}, "bolt 4"},
		"further contract": {shopOrder{Document: purchase(t, "more", 1, "Bolt", 2), Existing: true}, "bolt 6"},
	} {
		t.Run(name, func(t *testing.T) {
			whole, _ := withAllocatedPool(t, note)
			steps := 0
			whole.node.before = func(*fsmpb.Body) { steps++ }
			whole.onboard(x.order)
			whole.wantPoolAndNote(x.pools, note)
			want := whole.node.view().PoolDefinitions()

			for done := 1; done <= steps; done++ {
				// After 9 days, the cluster has forgotten the request ids.
				for _, days := range []int{0, 9} {
					f, _ := withAllocatedPool(t, note)
					f.interrupt(done, "POST", "/v1/customers", x.order)
					f.daysPass(days)
					f.onboard(x.order)
					if !slices.EqualFunc(f.node.view().PoolDefinitions(), want, samePool) {
						t.Errorf("a retry %d days after step %d of %d leaves %s", days, done, steps, f.poolSizes())
					}
					if !f.onboard(x.order).Repeated {
						t.Errorf("a second retry %d days after step %d of %d is not a mere repeat", days, done, steps)
					}
				}
			}
		})
	}
}

// M11.
func TestRetryLeavesAPoolThatTheCustomerHasShared(t *testing.T) {
	f, admin := withAllocatedPool(t, "")
	revised := shopOrder{Document: purchase(t, "bolt", 2, "Bolt", 6)}
	f.onboard(revised)
	admin.define("PUT", "bolt", 6, `,"shared":true`).want(200)
	f.onboard(revised)
	f.wantPoolAndNote("bolt 6*", "")
}

// M11.
func TestRetryAfterAnotherOrder(t *testing.T) {
	f, _ := withAllocatedPool(t, "")
	revised := shopOrder{Document: purchase(t, "bolt", 2, "Bolt", 6)}
	f.interrupt(1, "POST", "/v1/customers", revised)
	f.onboard(shopOrder{Document: purchase(t, "more", 1, "Bolt", 2), Existing: true})
	f.onboard(revised)
	f.wantPoolAndNote("bolt 8", "")
}
