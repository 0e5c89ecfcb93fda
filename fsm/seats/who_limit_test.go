package seats_test

import (
	"testing"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/groups"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

// W1, W3: a limit's lists are stored in one spelling and one order.
func TestListsOfALimitAreNormalised(t *testing.T) {
	r := SmallReplica(t, &fsmpb.Pool{Name: "p", Size: 5, Limits: []*fsmpb.Limit{{
		Name: "l", Seats: 1, Users: []string{"Bob", "ANN"}, Domains: []string{"Y.org", "X.org"},
		Groups: []string{"ops", "eng", "eng"}, Machines: []string{"WS2", "Ws1"}, Networks: []string{"10.1.2.3/8"},
	}}})
	SameMessage(t, "the limit", r.State.PoolDefinition("p").Limits[0], &fsmpb.Limit{
		Name: "l", Seats: 1, Users: []string{"ann", "bob"}, Domains: []string{"x.org", "y.org"},
		Groups: []string{"eng", "ops"}, Machines: []string{"ws1", "ws2"}, Networks: []string{"10.0.0.0/8"},
	})
}

// W2: a group stays synced until somebody replaces its members, and the outcome says when that changes.
func TestWhenAGroupIsSynced(t *testing.T) {
	r := NewReplica(t)
	ann := &fsmpb.Members{Users: []string{"ann"}}
	change := func(cmd *fsmpb.ChangeGroup) *bool {
		cmd.Group = "eng"
		return r.Must(ChangeGroupBody(cmd)).GetGroup().Synced
	}
	Expect(t, "a sync", change(&fsmpb.ChangeGroup{Replace: true, Synced: new(true)}), new(true))
	Expect(t, "an addition", change(&fsmpb.ChangeGroup{Add: ann}), nil)
	Expect(t, "a replacement", change(&fsmpb.ChangeGroup{Add: ann, Replace: true}), new(false))
}

// P5: a pool's only guest may use only their product, even if the pool has no other rule.
func TestOnlyGuestOfAnOpenPool(t *testing.T) {
	r := SeatReplica(t)
	changePool(r, byOperator, "design", func(p *fsmpb.Pool) {
		p.Guests = []*fsmpb.Guests{{Product: "a", Users: []string{"ann"}}}
	})
	r.Must(ask("ann", &fsmpb.Checkout{Pool: "design", Product: "a"}))
	r.MustFail(refusals.UserBarred, ask("ann", &fsmpb.Checkout{Pool: "design", Product: "b"}))
}

// W2: only a group's name that an earlier version would refuse, and this one accepts, needs the newer rules.
func TestRulesThatGroupNamesNeed(t *testing.T) {
	needs := func(name string) uint32 { return groups.RulesForGroupNames("eng", name) }
	Expect(t, "the rules", Pluck([]string{"ops", "CAD Users", ""}, needs), []uint32{0, rules.Revision6, 0})
}

// M7: a customer's group no longer counts as a reference to them once it is deleted.
func TestDeletedGroupOfACustomer(t *testing.T) {
	r := CustomersReplica(t, "a")
	r.Must(ChangeGroupBody(&fsmpb.ChangeGroup{Customer: "a", Group: "eng", Replace: true}))
	r.Must(ChangeGroupBody(&fsmpb.ChangeGroup{Customer: "a", Group: "eng", Delete: true}))
	CheckDerived(t, r.State)
}
