package fsm_test

import (
	"fmt"
	"testing"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
	"github.com/licet/licet/fsm/trail"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
	"github.com/licet/licet/internal/testsupport/seatmix"
)

// W1, W2: until the cluster adopts revision 4, a pool decides as it did, and afterwards it goes on
// believing the caller.
func TestWhoUnderEarlierRules(t *testing.T) {
	t.Parallel()
	s := fsm.New()
	s.SetMetaAndRules(&base.Meta{ClusterID: ClusterID, Rules: rules.Revision3, Settings: base.DefaultSettings})
	spec := &fsmpb.Pool{Restriction: &fsmpb.Restriction{ExcludeEmails: []string{"ann@x.org"}}}
	s.ResolveTrust(spec, nil)
	old := &pools.Pool{Pool: spec}
	barred := func() string {
		ask := &fsmpb.Checkout{User: "ann"}
		pools.NewState(s.PoolTables(), &s.Current).AddObservedOrigin(ask)
		return s.RequesterOf(old, ask).ExcludedBy(spec.Restriction)
	}
	if spec.TrustCallerGroups != nil || barred() != "" || fsm.RulesFor(PoolBody(spec, true)) != 0 {
		t.Fatalf("the earlier rules have changed: %v", spec)
	}
	s.AdoptRules(rules.Revision4)
	again, fresh := &pools.Pool{Pool: new(fsmpb.Pool)}, &pools.Pool{Pool: new(fsmpb.Pool)}
	s.ResolveTrust(again.Pool, old)
	s.ResolveTrust(fresh.Pool, nil)
	if !again.TrustsCaller() || fresh.TrustsCaller() || barred() == "" {
		t.Errorf("put again: %v; new: %v; barred: %q", again.Pool, fresh.Pool, barred())
	}
	for _, p := range []*fsmpb.Pool{
		{LoginDomain: "x.org"},
		{TrustCallerGroups: new(false)},
		{Limits: seatmix.Limits[1]},
		{Restriction: &fsmpb.Restriction{ExcludeUsers: []string{"a"}}},
		{Products: []*fsmpb.PoolProduct{{BorrowRestriction: spec.Restriction}}},
		{Products: []*fsmpb.PoolProduct{{Reservations: []*fsmpb.Reservation{{Machines: []string{"h"}}}}}},
	} {
		if fsm.RulesFor(PoolBody(p, true)) != rules.Revision4 {
			t.Errorf("a node of an earlier version would be sent %v", p)
		}
	}
}

// R4: a forgotten person leaves all groups, and the person's login stops counting for their limits.
func TestForgettingReachesGroups(t *testing.T) {
	t.Parallel()
	m := newModelRun(t, &whoWorkload, 30, map[string]string{})
	send := func(body *fsmpb.Body) *fsmpb.Outcome {
		m.ids++
		return m.apply(&fsmpb.Entry{
			Term: 1, WallMs: m.now.UnixMilli(),
			Commands: []*fsmpb.Command{MustCommand(t, fmt.Sprint("f", m.ids), body)},
		})[0]
	}
	p := store.Clone(m.n.pool("p0").Pool)
	p.Limits = seatmix.Limits[2]
	send(PoolBody(p, false))
	ask := func(user string) string {
		return send(CheckoutBody(&fsmpb.Checkout{
			Pool: "p0", Product: "f", User: user, Client: "h", Holder: Holder(1),
		})).Refusal.GetCode()
	}
	if first, second := ask("ann"), ask("bob"); first != "" || second != string(refusals.LimitReached) {
		t.Fatalf("ann got %q and bob %q, want a seat and limit_reached", first, second)
	}
	send(&fsmpb.Body{Kind: &fsmpb.Body_ForgetPerson{ForgetPerson: &fsmpb.ForgetPerson{Marks: trail.NameMarks([]string{"ann@x.org"})}}})
	g, _ := m.s.View().Group("eng")
	if code := ask("bob"); fmt.Sprint(g.Members.Users) != "[bob]" || code != "" {
		t.Errorf("the group has %v, and bob gets %q", g.Members, code)
	}
	CheckRestored(t, m.s)
}

// W3, Q2, H3: a checkout that frees no seat can still change what a limit counts, and with that whose
// turn it is.
func TestCheckoutThatChangesALimitServesTheQueue(t *testing.T) {
	t.Parallel()
	ask := func(user, client, product string, count uint64) *fsmpb.Body {
		return CheckoutBody(&fsmpb.Checkout{
			Pool: "p0", Product: product, User: user, Client: client, Count: count, Queue: true, Holder: Holder(1),
		})
	}
	// Ann and Bob are the group eng. A seat of g is a machine, and f has a cap of 2.
	for _, c := range []struct {
		name   string
		limit  uint64
		before []*fsmpb.Body
		last   *fsmpb.Body
		ticket uint64
	}{
		{
			"a lingering seat leaves the group", 1,
			[]*fsmpb.Body{ask("bob", "h1", "g", 1), ask("ann", "h2", "g", 1), CheckInBody(1, Holder(1))},
			ask("cy", "h1", "g", 1), 1,
		},
		{
			"an open seat comes into the group", 2,
			[]*fsmpb.Body{ask("cy", "h1", "g", 1), ask("cy", "h1", "f", 1), ask("ann", "h2", "f", 2), ask("dan", "h3", "f", 1)},
			ask("bob", "h1", "g", 1), 2,
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			m := newModelRun(t, &whoWorkload, 30, map[string]string{})
			send := func(body *fsmpb.Body) {
				m.ids++
				m.entryOf([]op{{actor: "ann", id: fmt.Sprint("q", m.ids), body: body}}, 0)
			}
			p := store.Clone(m.n.pool("p0").Pool)
			p.PassFor, p.Limits = 0, []*fsmpb.Limit{{Name: "eng", Seats: c.limit, Groups: []string{"eng"}}}
			send(PoolBody(p, false))
			for _, body := range c.before {
				send(body)
			}
			if x := m.s.TicketTable().Row(c.ticket); !x.IsWaiting() {
				t.Fatalf("the ticket doesn't wait: %v", x)
			}
			send(c.last)
			if x := m.s.TicketTable().Row(c.ticket); !x.Offered {
				t.Error("the ticket has no offer")
			}
		})
	}
}

// W2, K8: a changed group frees a ticket in two pools at once, and their order decides between them.
func TestChangedGroupOffersInOrderOfPools(t *testing.T) {
	t.Parallel()
	m := newModelRun(t, &whoWorkload, 30, map[string]string{})
	ask := func(pool, user string, c *fsmpb.Choice) *fsmpb.Body {
		return CheckoutBody(&fsmpb.Checkout{
			Pool: pool, Product: "f", User: user, Client: "h", Queue: true, Holder: Holder(1), Choice: c,
		})
	}
	for i, body := range []*fsmpb.Body{
		ask("p0", "bob", nil), ask("p3", "bob", nil), ask("", "ann", &fsmpb.Choice{Pools: []string{"p0", "p3"}}),
		ChangeGroupBody(&fsmpb.ChangeGroup{Group: "eng", Remove: &fsmpb.Members{Users: []string{"bob"}}}),
	} {
		m.entryOf([]op{{actor: "ann", id: fmt.Sprint("q", i), body: body}}, 0)
	}
	if x := m.s.TicketTable().Row(1); x == nil || !x.Offered || x.Ask.Pool != "p3" {
		t.Errorf("the ticket has no offer from p3: %v", x)
	}
}

// W3, H3: above its limit, a ticket joins its lingering seat no more than a request does.
func TestTicketJoinsALingeringSeatWithinItsLimit(t *testing.T) {
	t.Parallel()
	m := newModelRun(t, &whoWorkload, 30, map[string]string{})
	ask := func(user string) *fsmpb.Body {
		return CheckoutBody(&fsmpb.Checkout{
			Pool: "p3", Product: "f", User: user, Client: "h", Queue: true, Holder: Holder(1),
		})
	}
	for i, body := range []*fsmpb.Body{
		ask("dan"), ask("bob"), CheckInBody(1, Holder(1)),
		ChangeGroupBody(&fsmpb.ChangeGroup{Group: "eng", Add: seatmix.Members[1]}), ask("dan"),
	} {
		m.entryOf([]op{{actor: "ann", id: fmt.Sprint("q", i), body: body}}, 0)
	}
	if x := m.s.TicketTable().Row(1); !x.IsWaiting() {
		t.Errorf("the ticket does not wait: %v", x)
	}
	m.entryOf([]op{{actor: "ann", id: "last", body: &fsmpb.Body{Kind: &fsmpb.Body_Revoke{Revoke: &fsmpb.Revoke{Lease: 2}}}}}, 0)
	if x := m.s.TicketTable().Row(1); x == nil || !x.IsInvited() {
		t.Errorf("the ticket has no invitation: %v", x)
	}
}

func goldenGroups() []goldenEntry {
	members := &fsmpb.Members{Users: []string{"Ann@example.org", "bob"}, Machines: []string{"lab-*"}, Networks: []string{"10.1.2.3/8"}}
	return []goldenEntry{
		{"change_group", 0, ChangeGroupBody(&fsmpb.ChangeGroup{Group: "heads", Replace: true, Add: members})},
		{"change_group", 0, ChangeGroupBody(&fsmpb.ChangeGroup{
			Group: "heads", Remove: &fsmpb.Members{Users: []string{"bob"}},
		})},
	}
}

// whoWorkload begins with pools that have limits, and with the group eng.
var whoWorkload = workload{
	begin: func(m *modelRun) {
		ops := seatBeginning()
		ops[0].doc.Terms = map[string]signed.Terms{"g": {Seat: signed.SeatMachine}}
		ops[1].doc.Terms = map[string]signed.Terms{"f": {Seat: signed.SeatPerson, Sessions: 2}}
		for i, o := range ops {
			if p := o.body.GetPutPool().GetPool(); p != nil {
				p.Limits, p.QueueLimitEach, p.TtlDefault, p.TicketTtl = seatmix.Limits[1+i/2%3], 0, 90, 120
			}
		}
		eng := &fsmpb.ChangeGroup{Group: "eng", Replace: true, Add: seatmix.Members[0]}
		m.first(append(ops, op{body: ChangeGroupBody(eng)})...)
	},
	compare: (*modelRun).compareSeats,
}
