package report_test

import (
	"bytes"
	"crypto/ed25519"
	"fmt"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/report"
)

var (
	// epoch is when a test cluster's clock starts.
	epoch = time.Date(2026, 3, 2, 8, 0, 0, 0, time.UTC)
	// vendorKey signs the test contracts.
	vendorKey = ed25519.NewKeyFromSeed(bytes.Repeat([]byte{1}, ed25519.SeedSize))
	// handle is the handle of all test leases.
	handle = make([]byte, seats.HolderSize)
)

// tb is the part of testing.T that rapid.T has too.
type tb interface {
	Helper()
	Fatal(args ...any)
	Fatalf(format string, args ...any)
}

// cluster is a state machine with a contract, which passes on the audit entries that it writes.
type cluster struct {
	t     tb
	state *fsm.State
	index uint64
	now   time.Time
	// lastSeq is the last audit entry that was passed on.
	lastSeq uint64
	// onEntry is called with each new audit entry.
	onEntry func(*trail.Write)
}

// newCluster returns a cluster that follows the newest rules.
func newCluster(t tb, onEntry func(*trail.Write)) *cluster {
	t.Helper()
	return newClusterWith(t, rules.Newest, onEntry)
}

// bothRules are the first rules, whose audit entries don't list changes of seats, and the newest.
var bothRules = []uint32{0, rules.Newest}

// newClusterWith returns a cluster that follows a given revision of the rules.
func newClusterWith(t tb, rules uint32, onEntry func(*trail.Write)) *cluster {
	t.Helper()
	c := &cluster{t: t, state: fsm.New(), now: epoch, onEntry: onEntry}
	public := vendorKey.Public().(ed25519.PublicKey)
	contract := &signed.Contract{
		ID: "acme", Revision: 1, Customer: "Acme", Email: "it@example.com", Start: epoch.AddDate(0, -1, 0), Expiry: epoch.AddDate(5, 0, 0),
		Products: map[string]signed.Product{
			"cad": {Model: signed.Floating, Quantity: 100}, "sim": {Model: signed.Floating, Quantity: 100},
			"reven": {Model: signed.Team, Quantity: 100},
		},
	}
	document, err := contract.Sign(vendorKey)
	if err != nil {
		t.Fatal(err)
	}
	c.do(&fsmpb.Body{
		Kind: &fsmpb.Body_Initialise{
			Initialise: &fsmpb.Initialise{
				ClusterId: "c", VendorKeys: [][]byte{public}, SigningKey: public, Rules: rules,
			},
		},
	})
	c.do(&fsmpb.Body{Kind: &fsmpb.Body_PutContract{PutContract: &fsmpb.PutContract{Document: document}}})
	return c
}

// do applies a command, and passes on its audit entry.
func (c *cluster) do(body *fsmpb.Body) *fsmpb.Outcome {
	c.t.Helper()
	c.index++
	command, err := fsm.NewCommand("tester", fmt.Sprint(c.index), body)
	if err != nil {
		c.t.Fatal(err)
	}
	data, err := fsm.EncodeEntry(&fsmpb.Entry{Term: 1, WallMs: c.now.UnixMilli(), Commands: []*fsmpb.Command{command}})
	if err != nil {
		c.t.Fatal(err)
	}
	outcomes, err := c.state.Apply(c.index, 1, data)
	if err != nil {
		c.t.Fatal(err)
	}
	for _, w := range c.state.View().WritesAfter(c.lastSeq, 10) {
		c.onEntry(w)
		c.lastSeq = w.Seq
	}
	return outcomes[0]
}

// wait advances the clock, and expires leases and tickets when they are due, as the leader does.
func (c *cluster) wait(d time.Duration) {
	c.t.Helper()
	until := c.now.Add(d)
	for {
		due, ok := c.state.View().NextDue()
		if !ok || due > until.UnixMilli() {
			c.now = until
			return
		}
		c.now = time.UnixMilli(max(due, c.now.UnixMilli())).UTC()
		c.do(&fsmpb.Body{Kind: &fsmpb.Body_Expire{Expire: &fsmpb.Expire{}}})
	}
}

// putPool creates or changes a pool, and activates it.
func (c *cluster) putPool(p *fsmpb.Pool) {
	c.t.Helper()
	if p.Contract == "" {
		p.Contract = "acme"
	}
	_, missing := c.state.View().Pool(p.Name)
	if o := c.do(&fsmpb.Body{Kind: &fsmpb.Body_PutPool{PutPool: &fsmpb.PutPool{Pool: p, Create: missing != nil}}}); o.Refusal != nil {
		c.t.Fatalf("the pool was rejected: %s", refusals.Detail(o.Refusal))
	}
	c.do(activate(p.Name, true))
}

// activate returns the command that activates or deactivates a pool.
func activate(pool string, active bool) *fsmpb.Body {
	return &fsmpb.Body{Kind: &fsmpb.Body_ActivatePool{ActivatePool: &fsmpb.ActivatePool{Pool: pool, Active: active}}}
}

// checkout returns the command for a checkout.
func checkout(ask *fsmpb.Checkout) *fsmpb.Body {
	ask.Holder, ask.Client = handle, "host"
	return &fsmpb.Body{Kind: &fsmpb.Body_Checkout{Checkout: ask}}
}

// checkIn returns the command that checks in a lease.
func checkIn(lease uint64) *fsmpb.Body {
	return &fsmpb.Body{Kind: &fsmpb.Body_CheckIn{CheckIn: &fsmpb.CheckIn{Lease: lease, Holder: handle}}}
}

// randomCommand draws a command.
func randomCommand(t *rapid.T, c *cluster) *fsmpb.Body {
	pool := rapid.SampledFrom([]string{"design", "lab"}).Draw(t, "pool")
	view := c.state.View()
	var leases, tickets []uint64
	for _, x := range view.Leases(seats.LeaseFilter{Pool: pool, Limit: 100}) {
		leases = append(leases, x.Lease.Id)
	}
	for _, x := range view.Tickets(pool, 0, 100) {
		tickets = append(tickets, x.Ticket.Id)
	}
	one := func(name string, ids []uint64) uint64 { return rapid.SampledFrom(append(ids, 999)).Draw(t, name) }
	switch rapid.IntRange(0, 19).Draw(t, "what") {
	case 0:
		return &fsmpb.Body{Kind: &fsmpb.Body_Renew{Renew: &fsmpb.Renew{Lease: one("lease", leases), Holder: handle}}}
	case 1, 2, 3, 4:
		return checkIn(one("lease", leases))
	case 5:
		return &fsmpb.Body{Kind: &fsmpb.Body_Revoke{Revoke: &fsmpb.Revoke{Lease: one("lease", leases)}}}
	case 6, 7:
		return &fsmpb.Body{Kind: &fsmpb.Body_ClaimOffer{ClaimOffer: &fsmpb.ClaimOffer{Ticket: one("ticket", tickets), Holder: handle}}}
	case 8:
		return &fsmpb.Body{Kind: &fsmpb.Body_LeaveQueue{LeaveQueue: &fsmpb.LeaveQueue{Ticket: one("ticket", tickets), Holder: handle}}}
	case 9:
		return &fsmpb.Body{Kind: &fsmpb.Body_KeepTicket{KeepTicket: &fsmpb.KeepTicket{Ticket: one("ticket", tickets), Holder: handle}}}
	case 10:
		return activate(pool, rapid.IntRange(0, 3).Draw(t, "active") > 0)
	case 11:
		p := definition(pool, rapid.Uint64Range(2, 8).Draw(t, "size"))
		p.Contract = "acme"
		return &fsmpb.Body{Kind: &fsmpb.Body_PutPool{PutPool: &fsmpb.PutPool{Pool: p}}}
	case 12:
		items := make([]*fsmpb.Body, rapid.IntRange(1, 20).Draw(t, "items"))
		for i := range items {
			items[i] = checkout(randomAsk(t, pool))
			if len(leases) > 0 && i%3 == 0 {
				items[i] = checkIn(one("lease", leases))
			}
		}
		return &fsmpb.Body{Kind: &fsmpb.Body_Bulk{Bulk: &fsmpb.Bulk{Items: items}}}
	}
	return checkout(randomAsk(t, pool))
}

func definition(pool string, size uint64) *fsmpb.Pool {
	p := &fsmpb.Pool{Name: pool, Size: size, QueueLimit: 5, TtlMin: 30, TicketTtl: 600, Products: []*fsmpb.PoolProduct{
		{Name: "cad", MaxCheckoutDays: 3}, {Name: "reven"}, {Name: "sim", Cap: 2},
	}}
	if pool == "lab" {
		p.Linger, p.Products = 300, p.Products[:1]
	}
	return p
}

func randomAsk(t *rapid.T, pool string) *fsmpb.Checkout {
	ask := &fsmpb.Checkout{
		Pool: pool, User: rapid.SampledFrom([]string{"ann", "Bob", "eve", "joe", "kim"}).Draw(t, "user"),
		Product: rapid.SampledFrom([]string{"cad", "cad", "sim", "reven", "nothing"}).Draw(t, "product"),
		Queue:   rapid.Bool().Draw(t, "queue"), Ttl: rapid.SampledFrom([]uint32{0, 3600}).Draw(t, "ttl"),
	}
	switch {
	case ask.Product == "reven":
		ask.Project = rapid.SampledFrom([]string{"atlas", "zeus"}).Draw(t, "project")
	case rapid.IntRange(0, 9).Draw(t, "borrow") == 0:
		ask.BorrowDays = 1
	default:
		ask.Count = rapid.Uint64Range(0, 3).Draw(t, "count")
	}
	return ask
}

// seatsInUse returns the seats in use according to the state machine.
func (c *cluster) seatsInUse(pool, product string) uint64 {
	p, _ := c.state.View().Pool(pool)
	for _, x := range p.Use.GetProducts() {
		if x.Name == product {
			return x.Used
		}
	}
	return p.Use.GetUsed()
}

// What the audit entries tell is what the state has, after each command and hour by hour: use, its peaks and denials.
func TestUsageIsThatOfTheState(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		products := map[string][]string{"design": {"", "cad", "reven", "sim"}, "lab": {"", "cad"}}
		whole, each := report.NewCounter(time.Hour, report.ByPool), report.NewCounter(time.Hour, report.ByProduct)
		var used map[[2]string]int64
		ledger := report.NewLedger(func(e *report.Event) {
			whole.Add(e)
			each.Add(e)
			if e.Kind == report.UsageChanged {
				used[[2]string{e.Pool, ""}] += e.Seats
				used[[2]string{e.Pool, e.Product}] += e.Seats
			}
		})
		used = map[[2]string]int64{}
		rules := rapid.SampledFrom(bothRules).Draw(t, "rules")
		c := newClusterWith(t, rules, func(w *trail.Write) {
			if err := ledger.Apply(w); err != nil {
				t.Fatal(err)
			}
		})
		if rules != 0 {
			c.sellPerPerson(rapid.SampledFrom([]string{"sim", "cad"}).Draw(t, "sold per person"), 2)
		}
		c.putPool(definition("design", 4))
		lab := definition("lab", 2)
		if rules != 0 {
			// Offers in such a pool can't be inferred.
			lab.Products[0].Reservations = []*fsmpb.Reservation{{Name: "ann", Seats: 1, Users: []string{"ann"}}}
		}
		c.putPool(lab)
		type hour struct {
			pool, product string
			at            time.Time
		}
		naive, before := map[hour]uint64{}, map[hour]uint64{}
		look := func() {
			for pool, list := range products {
				for _, product := range list {
					n := c.seatsInUse(pool, product)
					if got := used[[2]string{pool, product}]; got != int64(n) {
						t.Fatalf("row %d: %d seats of %q in %s are in use by the rows, %d by the state", c.lastSeq, got, product, pool, n)
					}
					at, last := hour{pool, product, c.now.Truncate(time.Hour)}, hour{pool: pool, product: product}
					// Until now there were as many as after the command before.
					naive[at], before[last] = max(naive[at], before[last], n), n
				}
			}
		}
		// Of a long bulk the audit trail does not have the body: some refusals tell of no product then.
		told, long := c.onEntry, false
		c.onEntry = func(w *trail.Write) {
			told(w)
			long = long || rules == 0 && w.KindName() == "bulk" && len(w.Body()) == 0
			look()
		}
		for range rapid.IntRange(1, 60).Draw(t, "commands") {
			c.do(randomCommand(t, c))
			for range rapid.IntRange(0, 5).Draw(t, "quarters") {
				c.wait(15 * time.Minute)
				look()
			}
		}
		for _, u := range []*report.Counter{whole, each} {
			points, err := u.Points(c.now)
			if err != nil {
				t.Fatal(err)
			}
			for _, p := range points {
				want, row := naive[hour{p.Pool, p.Product, p.From}], c.usageInState(p)
				// Within one command there may have been more than after it, which the state has noted.
				if row != nil && row.HighWater >= want {
					want = row.HighWater
				}
				if p.Peak != want {
					t.Errorf("%s, %q, %s: the peak is %d, and was %d", p.Pool, p.Product, p.From, p.Peak, want)
				}
				if p.Average > float64(p.Peak) {
					t.Errorf("%s, %q, %s: the average of %v is above the peak of %d", p.Pool, p.Product, p.From, p.Average, p.Peak)
				}
				if n := denied(row); p.Product != "" && !long && p.Denials != n {
					t.Errorf("%s, %s, %s: %d denials by the rows, %d by the state", p.Pool, p.Product, p.From, p.Denials, n)
				}
			}
		}
	})
}

// usageInState returns the state machine's own count for the hour of a point.
func (c *cluster) usageInState(p report.Point) *seats.Usage {
	if p.Pool == "lab" {
		// Its only product's use is its own.
		p.Product = "cad"
	}
	hour := p.From.Unix() / 3600
	for _, row := range c.state.View().Usage(p.Pool, p.Product, hour, hour+1, 1) {
		return row
	}
	return nil
}

func denied(row *seats.Usage) (n uint64) {
	if row != nil {
		for _, q := range row.Denials {
			n += q.N
		}
	}
	return n
}
