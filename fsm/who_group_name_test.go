package fsm_test

import (
	"slices"
	"testing"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/groups"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

func stateWithGroups(t *testing.T, rules uint32, members map[string]string) *fsm.State {
	t.Helper()
	s := fsm.New()
	s.SetMetaAndRules(&base.Meta{ClusterID: ClusterID, Rules: rules, Settings: base.DefaultSettings})
	for name, user := range members {
		_, refusal := s.Seats().ChangeGroup(&fsmpb.ChangeGroup{
			Group: name, Replace: true, Add: &fsmpb.Members{Users: []string{user}},
		})
		if refusal != nil {
			t.Fatal(refusals.Detail(refusal))
		}
	}
	return s
}

// W2: case is ignored from revision 6 on, except between two groups that an earlier revision has stored.
func TestGroupNamesIgnoreCase(t *testing.T) {
	t.Parallel()
	s := stateWithGroups(t, rules.Revision5, map[string]string{"Sales": "ann", "sales": "bob", "Staff": "cid"})
	in := func(group, user string, vouched ...string) bool {
		ask := &fsmpb.Checkout{User: user, VouchedGroups: vouched}
		return s.RequesterOf(&pools.Pool{Pool: new(fsmpb.Pool)}, ask).InGroup(group)
	}
	for _, folds := range []bool{false, true} {
		Equal(t, "a stored group", in("staff", "cid"), folds)
		Equal(t, "a group of the sign-in", in("contractors", "dan", "Contractors"), folds)
		Equal(t, "a stored group in the sign-in", in("staff", "dan", "Staff"), folds)
		Equal(t, "a name with a space", s.AcceptsGroup("CAD Users"), folds)
		Equal(t, "each twin", in("Sales", "ann") && in("sales", "bob"), true)
		Equal(t, "the other twin", in("Sales", "bob") || in("sales", "ann") || in("Sales", "dan", "sales"), false)
		s.AdoptRules(rules.Revision6)
	}
	for _, cmd := range []*fsmpb.ChangeGroup{{Group: "STAFF", Replace: true}, {Group: "Sales", Delete: true}} {
		if _, refusal := s.Seats().ChangeGroup(cmd); refusal != nil {
			t.Fatal(refusals.Detail(refusal))
		}
	}
	Equal(t, "the twin that is left", in("Sales", "bob"), true)
	got := lists.Map(s.CustomerGroups("", "", 9), (*groups.Group).GetName)
	if !slices.Equal(got, []string{"Staff", "sales"}) {
		t.Errorf("the groups are %q", got)
	}
}

// W2: an older version would refuse these commands, so they must wait for the new rules.
func TestDirectoryNamesNeedNewRules(t *testing.T) {
	t.Parallel()
	for name, needs := range map[string]bool{"CAD Users": true, "eng/cad": true, "Staff": false, "cn=a,dc=b": false} {
		list := []string{name}
		for _, body := range []*fsmpb.Body{
			ChangeGroupBody(&fsmpb.ChangeGroup{Group: name}),
			PoolBody(&fsmpb.Pool{Restriction: &fsmpb.Restriction{ExcludeGroups: list}}, true),
			PoolBody(&fsmpb.Pool{Limits: []*fsmpb.Limit{{Groups: list}}}, true),
			{Kind: &fsmpb.Body_CreateToken{CreateToken: &fsmpb.CreateToken{Scope: &fsmpb.TokenScope{Groups: list}}}},
		} {
			Equal(t, body.String(), fsm.RulesFor(body) == rules.Revision6, needs)
		}
	}
}

// W3: the seats in use count for a limit from the moment that its group matches, and no longer if the
// command that adopted the rules is refused.
func TestLimitsFollowTheRulesForGroupNames(t *testing.T) {
	t.Parallel()
	m := newModelRun(t, &whoWorkload, 30, map[string]string{})
	p := store.Clone(m.n.pool("p0").Pool)
	p.Limits = []*fsmpb.Limit{{Name: "team", Seats: 1, Groups: []string{"ENG"}}}
	s := m.s
	earlier := store.Edit(s.Meta)
	earlier.Rules = rules.Revision5
	s.SetMetaAndRules(earlier)
	send := func(body *fsmpb.Body, refused refusals.Code, counted uint64) {
		t.Helper()
		s.Command = &fsmpb.Command{Actor: "ann"}
		Equal(t, "the refusal", refusals.Code(s.Execute(s.Command, body).GetRefusal().GetCode()), refused)
		n := s.UseOfLimit(s.PoolDefinition("p0"), &fsmpb.Limit{Name: "team"}).Used
		Equal(t, "seats that count", n, counted)
	}
	send(PoolBody(p, false), "", 0)
	send(CheckoutBody(&fsmpb.Checkout{Pool: "p0", Product: "f", User: "bob", Client: "h", Holder: Holder(1)}), "", 0)
	send(ChangeGroupBody(&fsmpb.ChangeGroup{Group: "CAD Users", Delete: true}), refusals.GroupNotFound, 0)
	send(ChangeGroupBody(&fsmpb.ChangeGroup{Group: "CAD Users", Replace: true}), "", 1)
}
