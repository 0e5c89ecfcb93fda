package harness

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
)

// Held is all that is open in a pool, as a client sees it.
type Held struct {
	Leases   []apiv1.Lease
	Tickets  []apiv1.Ticket
	projects []apiv1.Project
}

// Open reads what a pool has out, through any node.
func (c *Cluster) Open(pool string) Held {
	c.T.Helper()
	ctx := context.Background()
	leases, err := c.Client.Leases(ctx, client.LeasePage{Pool: pool, Limit: 1000})
	if err != nil {
		c.T.Fatal(err)
	}
	tickets, err := c.Client.Tickets(ctx, pool, 0, 1000)
	if err != nil {
		c.T.Fatal(err)
	}
	projects, err := c.Client.Projects(ctx, pool, "", 1000)
	if err != nil {
		c.T.Fatal(err)
	}
	return Held{leases.Value.Leases, tickets.Value.Tickets, projects.Value.Projects}
}

// String leaves out the ends, which outages make later.
func (h Held) String() string {
	var all []string
	for _, l := range h.Leases {
		all = append(all, fmt.Sprintf("lease %d of %s on %s, %d of %s, borrowed %v, in %q", l.ID, l.User, l.Client,
			l.Count, l.Product, l.Borrow, l.Project))
	}
	for _, x := range h.Tickets {
		all = append(all, fmt.Sprintf("ticket %d of %s, %s, %d ahead", x.ID, x.User, x.State, x.Ahead))
	}
	for _, p := range h.projects {
		all = append(all, fmt.Sprintf("project %s with %s, %d connections", p.Project, p.Product, p.Connections))
	}
	return strings.Join(all, "\n")
}

// notSooner sees that nobody lost time (rule D2).
func (h Held) notSooner(t testing.TB, before Held) {
	t.Helper()
	for i, l := range h.Leases {
		if l.Ends.Before(before.Leases[i].Ends) {
			t.Errorf("lease %d ends at %s, and was to end at %s", l.ID, l.Ends, before.Leases[i].Ends)
		}
	}
	for i, x := range h.Tickets {
		if x.Ends.Before(before.Tickets[i].Ends) {
			t.Errorf("ticket %d ends at %s, and was to end at %s", x.ID, x.Ends, before.Tickets[i].Ends)
		}
	}
}

// Crowd checks out and returns seats of a pool over all nodes, and watches that no
// seat is out twice: who counts has been granted one and has not begun to return it.
type Crowd struct {
	Stop            context.CancelFunc
	All             sync.WaitGroup
	Granted         atomic.Int64
	out, Most, Size int64
	mu              sync.Mutex
}

// StartCrowd starts users who compete for the seats of a pool, until the test ends or stops them.
func (c *Cluster) StartCrowd(pool string, size int64, users int) *Crowd {
	ctx, cancel := context.WithCancel(context.Background())
	w := &Crowd{Stop: cancel, Size: size}
	c.T.Cleanup(func() { w.Stop(); w.All.Wait() })
	for i := range users {
		cl := c.NewClient(client.Options{Endpoints: Rotate(c.Endpoints(), i)})
		w.All.Go(func() {
			for ctx.Err() == nil {
				// Not ctx: what is under way at the end is waited for.
				w.turn(cl, apiv1.Checkout{Pool: pool, Product: "cad", User: fmt.Sprint("crowd-", i), Client: "ws"})
				c.rest(ctx)
			}
		})
	}
	return w
}

func (w *Crowd) turn(cl *client.Client, ask apiv1.Checkout) {
	ctx := context.Background()
	a, err := cl.Checkout(ctx, ask)
	if err == nil {
		w.count(1)
		w.Granted.Add(1)
		// Something to do while the seat is out.
		_, err = cl.Renew(ctx, a.Value.Lease.ID, a.Value.Lease.Handle, 0)
		w.count(-1)
	}
	if err == nil {
		_, err = cl.Return(ctx, a.Value.Lease.ID, a.Value.Lease.Handle)
	}
	if err != nil && client.CodeOf(err) != apiv1.CodePoolFull {
		w.tidy(cl, ask)
	}
}

// tidy ends what a user may have without knowing (rule E2), so that others go on.
func (w *Crowd) tidy(cl *client.Client, ask apiv1.Checkout) {
	a, err := cl.Leases(context.Background(), client.LeasePage{Pool: ask.Pool, User: ask.User})
	if err != nil {
		return
	}
	for _, l := range a.Value.Leases {
		// What fails here is tried again after the next turn that fails.
		_, _ = cl.Revoke(context.Background(), l.ID, "left behind")
	}
}

func (w *Crowd) count(by int64) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.out += by
	w.Most = max(w.Most, w.out)
}

// End stops the crowd, and fails if a seat was out twice.
func (w *Crowd) End(t *testing.T) {
	t.Helper()
	w.Stop()
	w.All.Wait()
	if w.Most > w.Size {
		t.Errorf("%d seats of %d were out at once", w.Most, w.Size)
	}
}

// WaitGranted waits until the crowd has been granted so many more checkouts.
func (w *Crowd) WaitGranted(t *testing.T, more int64) {
	t.Helper()
	want := w.Granted.Load() + more
	Eventually(t, "checkouts are granted", func() error {
		if got := w.Granted.Load(); got < want {
			return fmt.Errorf("%d instead of %d", got, want)
		}
		return nil
	})
}

// SeatsCluster serves two pools: desk, of four seats, and busy, of three.
func SeatsCluster(t *testing.T) *Cluster {
	t.Helper()
	return SeatsClusterOf(t, Setup{})
}

// SeatsClusterOf is SeatsCluster with another setup.
func SeatsClusterOf(t *testing.T, s Setup) *Cluster {
	t.Helper()
	c := StartCluster(t, s)
	ctx := t.Context()
	contract := c.Sign(ContractYAML("seats", 1, 1) +
		"products:\n  cad: {model: floating, quantity: 10}\n  team: {model: team, quantity: 9}\n")
	if _, err := c.Client.PutContract(ctx, strings.TrimSpace(contract)); err != nil {
		t.Fatal(err)
	}
	for _, d := range []apiv1.PoolDefinition{
		{
			Name: "desk", Contract: "seats", Size: 4,
			Products: map[string]apiv1.PoolProduct{"cad": {MaxCheckoutDays: 7}, "team": {}}, QueueLimit: 50,
			TTLDefault: 3600, TicketTTL: 3600, OfferTTL: 3600,
		},
		{Name: "busy", Contract: "seats", Size: 3, Products: map[string]apiv1.PoolProduct{"cad": {}}, TTLDefault: 3600},
	} {
		if _, err := c.Client.CreatePool(ctx, d); err != nil {
			t.Fatal(err)
		}
		if _, err := c.Client.ActivatePool(ctx, d.Name); err != nil {
			t.Fatal(err)
		}
	}
	return c
}

// Desk is what was opened in the pool of that name, and by whom.
type Desk struct {
	c                *Cluster
	before           Held
	ann, eve, borrow *apiv1.Lease
	tickets          []apiv1.Ticket
}

// OpenDesk opens leases, a borrow, a project, an offer and tickets.
func (c *Cluster) OpenDesk() Desk {
	t := c.T
	t.Helper()
	ctx := context.Background()
	take := func(user string, more func(*apiv1.Checkout)) apiv1.CheckoutDone {
		t.Helper()
		ask := apiv1.Checkout{Pool: "desk", Product: "cad", User: user, Client: "ws-" + user}
		more(&ask)
		a, err := c.Client.Checkout(ctx, ask)
		if err != nil {
			t.Fatal(err)
		}
		return a.Value
	}
	plain, queue := func(*apiv1.Checkout) {}, func(ask *apiv1.Checkout) { ask.Queue = true }
	ann, bob := take("ann", plain).Lease, take("bob", plain).Lease
	borrow := take("cid", func(ask *apiv1.Checkout) { ask.BorrowDays = 3 }).Lease
	team := func(ask *apiv1.Checkout) { ask.Product, ask.Project = "team", "bridge" }
	take("dan", team)
	eve := take("eve", team).Lease
	var tickets []apiv1.Ticket
	for i := range 6 {
		tickets = append(tickets, *take(fmt.Sprint("waits-", i), queue).Ticket)
	}
	if _, err := c.Client.Return(ctx, bob.ID, bob.Handle); err != nil {
		t.Fatal(err)
	}
	before := c.Open("desk")
	if len(before.Leases) != 4 || len(before.Tickets) != 6 || before.Tickets[0].State != apiv1.TicketStateOffered ||
		len(before.projects) != 1 {
		t.Fatalf("open:\n%s", before)
	}
	return Desk{c, before, ann, eve, borrow, tickets}
}

// Check sees that all of it is there, in the same order and no sooner over.
func (d Desk) Check(since string) {
	d.c.T.Helper()
	after := d.c.Open("desk")
	if after.String() != d.before.String() {
		d.c.T.Fatalf("open after %s:\n%s\nbefore:\n%s", since, after, d.before)
	}
	after.notSooner(d.c.T, d.before)
}

// GoOn uses what was open, each with the handle of before: in the order of the queue.
func (d Desk) GoOn() {
	c, before, ann, eve, borrow, tickets := d.c, d.before, d.ann, d.eve, d.borrow, d.tickets
	c.T.Helper()
	ctx := context.Background()
	if _, err := c.Client.Renew(ctx, ann.ID, ann.Handle, 0); err != nil {
		c.T.Errorf("renewing: %v", err)
	}
	if _, err := c.Client.Return(ctx, eve.ID, eve.Handle); err != nil {
		c.T.Errorf("disconnecting: %v", err)
	}
	if _, err := c.Client.ReturnBorrow(ctx, borrow.Token); err != nil {
		c.T.Errorf("returning the borrow: %v", err)
	}
	last := before.Leases[len(before.Leases)-1].ID
	for i, x := range tickets {
		if i > 1 {
			// The seat of the one before passes on.
			if _, err := c.Client.Revoke(ctx, last, "the next"); err != nil {
				c.T.Fatalf("revoking lease %d: %v", last, err)
			}
		}
		a, err := c.Client.WaitTicket(ctx, x.ID, 5*time.Second)
		if err != nil || a.Value.State != apiv1.TicketStateOffered {
			c.T.Fatalf("ticket %d: %+v, %v", x.ID, a, err)
		}
		done, err := c.Client.ClaimOffer(ctx, x.ID, x.Handle)
		if err != nil {
			c.T.Fatalf("claiming ticket %d: %v", x.ID, err)
		}
		// K6: fences only grow.
		if done.Value.Lease.ID <= last {
			c.T.Errorf("lease %d comes after lease %d", done.Value.Lease.ID, last)
		}
		last = done.Value.Lease.ID
	}
}

// RunTTL is the TTL of the pool's leases: the shortest that there is.
const RunTTL = 10 * time.Second
