package reports

import (
	"encoding/json"
	"fmt"
	"testing"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	. "github.com/licet/licet/e2e/harness"
)

// usageReport is what `licet report usage --by hour -o json` says.
type usageReport struct {
	Points []struct {
		Pool, Product string
		From          time.Time
		Peak, Denials uint64
		Average       float64
	} `json:"points"`
}

// demand has people take, lose, wait for, borrow and return seats of the pool "design", through all nodes.
type demand struct {
	*Cluster
	t *testing.T
	n int
}

// next is the node that is asked next.
func (x *demand) next() *client.Client {
	x.n++
	o := client.Options{Endpoints: []string{x.Nodes[x.n%len(x.Nodes)].URL()}}
	return x.NewClient(o)
}

func (x *demand) ask(user, product string, change func(*apiv1.Checkout)) apiv1.CheckoutDone {
	x.t.Helper()
	ask := apiv1.Checkout{Pool: "design", Product: product, User: user, Client: "ws-" + user}
	if change != nil {
		change(&ask)
	}
	a, err := x.next().Checkout(x.t.Context(), ask)
	if err != nil {
		x.t.Fatalf("checkout by %s of %s: %v", user, product, err)
	}
	return a.Value
}

func (x *demand) denied(user, product string, code apiv1.Code) {
	x.t.Helper()
	_, err := x.next().Checkout(x.t.Context(), apiv1.Checkout{Pool: "design", Product: product, User: user, Client: "ws-" + user})
	if client.CodeOf(err) != code {
		x.t.Fatalf("%s, %s: %v instead of %s", user, product, err, code)
	}
}

func (x *demand) giveBack(l *apiv1.Lease) {
	x.t.Helper()
	if _, err := x.next().Return(x.t.Context(), l.ID, l.Handle); err != nil {
		x.t.Fatal(err)
	}
}

func (x *demand) run() {
	ctx, t := x.t.Context(), x.t
	ann, bob := x.ask("ann", "cad", nil), x.ask("bob", "cad", func(a *apiv1.Checkout) { a.Count = 2 })
	simulation := x.ask("cho", "simulation", func(a *apiv1.Checkout) { a.TTL = 10 })
	x.denied("dan", "simulation", apiv1.CodeCapReached)
	x.denied("dan", "nothing", apiv1.CodeProductNotInPool)
	x.ask("eve", "cad", func(a *apiv1.Checkout) { a.BorrowDays = 1 })
	x.denied("fay", "cad", apiv1.CodePoolFull)

	// A seat gets free for somebody who waits, and who claims it; nobody claims the next one.
	wants := func(a *apiv1.Checkout) { a.Queue = true }
	first, second := x.ask("fay", "cad", wants), x.ask("gus", "cad", wants)
	x.giveBack(ann.Lease)
	claimed, err := x.next().ClaimOffer(ctx, first.Ticket.ID, first.Ticket.Handle)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := x.next().Revoke(ctx, claimed.Value.Lease.ID, "test"); err != nil {
		t.Fatal(err)
	}
	Eventually(t, "a silent lease is reclaimed, and so is an offer that nobody claims", func() error {
		_, lease := x.Client.Lease(ctx, simulation.Lease.ID)
		_, ticket := x.Client.Ticket(ctx, second.Ticket.ID)
		if client.CodeOf(lease) != apiv1.CodeLeaseEnded || client.CodeOf(ticket) != apiv1.CodeTicketGone {
			return fmt.Errorf("%w, %w", lease, ticket)
		}
		return nil
	})
	for _, user := range []string{"hal", "ida"} {
		x.ask(user, "tokens", func(a *apiv1.Checkout) { a.Project = "atlas" })
	}
	x.giveBack(bob.Lease)
	if _, err := x.next().Bulk(ctx, []apiv1.BulkItem{
		{Checkout: &apiv1.Checkout{Pool: "design", Product: "cad", User: "joe", Client: "farm"}},
		{Checkout: &apiv1.Checkout{Pool: "design", Product: "cad", User: "kim", Client: "farm", Count: 4}},
	}); err != nil {
		t.Fatal(err)
	}
}

// What is recomputed from the audit trail alone is the usage that the state keeps, hour by hour: out of the cluster,
// out of the files of each node, and after the leader was killed.
func TestReportsAreTheUsageOfTheState(t *testing.T) {
	t.Parallel()
	c := StartCluster(t, Setup{})
	document := c.Sign(ContractYAML("acme", 1, 10) +
		"products:\n  cad: {model: floating, quantity: 9}\n  simulation: {model: floating, quantity: 9}\n  tokens: {model: team, quantity: 9}\n")
	if _, err := c.Client.PutContract(t.Context(), document); err != nil {
		t.Fatal(err)
	}
	pool := apiv1.PoolDefinition{
		Name: "design", Contract: "acme", Size: 5, QueueLimit: 5, TTLMin: 10, TTLDefault: 3600, OfferTTL: 5,
		Products: map[string]apiv1.PoolProduct{"cad": {MaxCheckoutDays: 3}, "simulation": {Cap: 1}, "tokens": {}},
	}
	if _, err := c.Client.CreatePool(t.Context(), pool); err != nil {
		t.Fatal(err)
	}
	if _, err := c.Client.ActivatePool(t.Context(), "design"); err != nil {
		t.Fatal(err)
	}
	x := &demand{Cluster: c, t: t}
	x.run()
	leader := c.Leader()
	leader.Kill()
	x.Client = c.Client
	if _, err := c.Client.Checkout(t.Context(),
		apiv1.Checkout{Pool: "design", Product: "cad", User: "lea", Client: "ws-lea"}); err != nil {
		t.Fatal(err)
	}
	leader.Start()
	c.WaitReady(leader)
	c.Settled()

	for _, n := range c.Nodes {
		compareUsage(c, n, "")
		compareUsage(c, n, "--dir="+c.Path(n.ID))
	}
}

// compareUsage holds a node's reports against the usage that its state has.
func compareUsage(c *Cluster, n *Node, source string) {
	c.T.Helper()
	compared, denials := 0, uint64(0)
	for _, per := range []string{"pool", "pool-product"} {
		args := []string{"report", "usage", "--by=hour", "--per=" + per, "-o", "json"}
		if source != "" {
			args = append(args, source)
		}
		var r usageReport
		if err := json.Unmarshal([]byte(c.On(n, args...)), &r); err != nil {
			c.T.Fatal(err)
		}
		for _, p := range r.Points {
			a, err := c.Client.Usage(c.T.Context(),
				client.UsageOf{Pool: p.Pool, Product: p.Product, From: p.From, To: p.From.Add(time.Hour)})
			if err != nil {
				c.T.Fatal(err)
			}
			if len(a.Value.Hours) != 1 {
				c.T.Fatalf("%d hours instead of one", len(a.Value.Hours))
			}
			hour, denied := a.Value.Hours[0], uint64(0)
			for _, k := range hour.Denials {
				denied += k
			}
			if p.Peak != hour.HighWater || p.Product != "" && p.Denials != denied {
				c.T.Errorf("%s %s: %s %q, %s: by the trail a peak of %d and %d denials, by the state %d and %d", n.ID,
					source, p.Pool, p.Product, p.From, p.Peak, p.Denials, hour.HighWater, denied)
			}
			compared++
			denials += p.Denials
		}
	}
	// One pool with three products, in an hour at least; what was denied of a product counts for the pool, too.
	if compared < 4 || denials < 6 {
		c.T.Errorf("%s %s: %d hours with %d denials are too few", n.ID, source, compared, denials)
	}
}
