package seats_test

import (
	"testing"
	"time"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/fsm/usage"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

// R2: a new lease's or ticket's change is stored without the names in the result, and is read with all of them.
func TestAbbreviatedChangesAreReadWhole(t *testing.T) {
	r := SeatReplica(t)
	request := func(project string) *fsmpb.Body {
		return ask("ann", &fsmpb.Checkout{Pool: "reven", Product: "team", Project: project, CostCentre: "lab"})
	}
	whole := func(c *fsmpb.SeatChange) *fsmpb.SeatChange {
		c.Pool, c.Product, c.User, c.Client, c.CostCentre = "reven", "team", "ann", "h", "lab"
		c.SinceMs = Epoch.UnixMilli()
		return c
	}
	granted, queued := r.Must(request("j1")), r.Must(request("j2"))
	r.Now = r.Now.Add(time.Second)
	returned := r.Must(CheckInBody(1, Holder(1)))

	for o, want := range map[*fsmpb.Outcome]*fsmpb.SeatChange{
		granted: {Event: leases.LeaseBegan, Lease: 1, Seats: 1, Project: "j1"},
		queued:  {Event: leases.TicketBegan, Ticket: 1, Lacks: string(refusals.CapReached), Project: "j2"},
		returned: {
			Event: leases.LeaseEnded, Cause: leases.CauseReturned, Lease: 1, Seats: -1, Project: "j1",
			HeardMs: r.Now.UnixMilli(),
		},
	} {
		SameMessage(t, "the change", seats.SeatChanges(o)[0], whole(want))
		names := seats.NamesOf(o.SeatChanges[0], o)
		Expect(t, "its names", names.GetPool()+" "+names.GetUser(), "reven ann")
	}
}

// R2: reports find the request behind an audit entry, even if the entry has no command.
func TestRequestBehindAnOutcome(t *testing.T) {
	r := SmallReplica(t, &fsmpb.Pool{Name: "p", Size: 1})
	body := ask("Ann", &fsmpb.Checkout{})
	granted, queued := r.Must(body), r.Must(ask("bob", &fsmpb.Checkout{}))
	chosen := r.Must(ask("cy", &fsmpb.Checkout{Choice: new(fsmpb.Choice)}))
	who := func(x *fsmpb.Checkout) string { return x.GetPool() + " " + x.GetUser() }
	Expect(t, "the requests", Pluck([]*fsmpb.Checkout{
		seats.AskOf(body, granted), seats.AskOf(nil, granted), seats.AskOf(nil, queued), seats.AskOf(body, chosen),
		seats.AskOf(FrontBody(1), queued),
	}, who), []string{"p Ann", "p ann", "p bob", "p cy", " "})
}

// K16, M4: a denial without a pool is listed for the customer that the request shows, and for a day.
func TestWhoseDenialItIs(t *testing.T) {
	r := CustomersReplica(t, "acme", "bolt")
	removePool(r, "bolt")
	r.DoFrom(byAcme, ask("ann", &fsmpb.Checkout{Pool: "none"}))
	r.Now = r.Now.Add(time.Second)
	r.Do(ask("bob", &fsmpb.Checkout{Pool: "bolt"}))
	r.Now = r.Now.Add(time.Second)
	r.Do(ask("cy", &fsmpb.Checkout{Product: "g", Choice: &fsmpb.Choice{Pools: []string{"acme"}}}))

	listed := func(customer string, after time.Duration) []string {
		list := r.State.View().ForCustomer(customer).RecentDenials(Epoch.Add(after).UnixMilli())
		return Pluck(list, (*usage.Denial).Person)
	}
	Expect(t, "Acme's", listed("acme", 24*time.Hour-time.Millisecond), []string{"cy", "ann"})
	Expect(t, "Acme's after a day", listed("acme", 24*time.Hour), []string{"cy"})
	Expect(t, "Bolt's", listed("bolt", time.Hour), []string{"bob"})
}

// T5: only a connection of the project converts it.
func TestConversionNeedsTheProjectsHandle(t *testing.T) {
	r := SeatReplica(t)
	r.Must(ask("ann", &fsmpb.Checkout{Pool: "reven", Product: "mono", Project: "j1"}))
	r.Must(ask("ann", &fsmpb.Checkout{Pool: "reven", Product: "mono", Project: "j2"}))
	r.Must(ask("ann", &fsmpb.Checkout{Pool: "design", Product: "a"}))
	for _, cmd := range []*fsmpb.ConvertProject{
		{Pool: "design", Project: "j1", Lease: 1}, {Pool: "reven", Project: "j2", Lease: 1}, {Pool: "design", Lease: 3},
	} {
		cmd.Product, cmd.Holder = "team", Holder(1)
		r.MustFail(refusals.NotHolder, &fsmpb.Body{Kind: &fsmpb.Body_ConvertProject{ConvertProject: cmd}})
	}

	names := func(pool, after string) []string {
		return Pluck(r.State.Projects(pool, after, 9), func(x *leases.Holding) string { return x.Project })
	}
	Expect(t, "projects", [][]string{names("reven", ""), names("reven", "j1"), names("design", "")},
		[][]string{{"j1", "j2"}, {"j2"}, nil})
}
