// Package reporttest drives a real state machine to produce the audit entries that the tests of reports read.
package reporttest

import (
	"bytes"
	"crypto/ed25519"
	"fmt"
	"testing"
	"time"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/fsm/usage"
	"github.com/licet/licet/internal/report/events"
	"github.com/licet/licet/internal/report/stats"
)

var (
	// Epoch is when a test cluster's clock starts.
	Epoch = time.Date(2026, 3, 2, 8, 0, 0, 0, time.UTC)
	// VendorKey signs the test contracts.
	VendorKey = ed25519.NewKeyFromSeed(bytes.Repeat([]byte{1}, ed25519.SeedSize))
	// Handle is the handle of all test leases.
	Handle = make([]byte, leases.HandleHashSize)
)

// TB is the part of testing.T that rapid.T has too.
type TB interface {
	Helper()
	Fatal(args ...any)
	Fatalf(format string, args ...any)
}

// Cluster is a state machine with a contract, which passes on the audit entries that it writes.
type Cluster struct {
	T     TB
	State *fsm.State
	index uint64
	Now   time.Time
	// IP is the address from which the commands come, or "".
	IP string
	// LastSeq is the last audit entry that was passed on.
	LastSeq uint64
	// OnEntry is called with each new audit entry.
	OnEntry func(*trail.Write)
}

// BothRules are two revisions of the state machine's behaviour, which reports must both understand. In revision 0,
// audit entries don't list the changes of seats. In the newest revision, they do.
var BothRules = []uint32{0, rules.Newest}

// NewCluster returns a cluster that follows the newest rules.
func NewCluster(t TB, onEntry func(*trail.Write)) *Cluster {
	t.Helper()
	return NewClusterWith(t, rules.Newest, onEntry)
}

// NewClusterWith returns a cluster that follows a given revision of the rules.
func NewClusterWith(t TB, rules uint32, onEntry func(*trail.Write)) *Cluster {
	t.Helper()
	c := &Cluster{T: t, State: fsm.New(), Now: Epoch, OnEntry: onEntry}
	public := VendorKey.Public().(ed25519.PublicKey)
	contract := &signed.Contract{
		ID:       "acme",
		Revision: 1,
		Customer: "Acme",
		Email:    "it@example.com",
		Start:    Epoch.AddDate(0, -1, 0),
		Expiry:   Epoch.AddDate(5, 0, 0),
		Products: map[string]signed.Product{
			"cad": {Model: signed.Floating, Quantity: 100}, "sim": {Model: signed.Floating, Quantity: 100},
			"reven": {Model: signed.Team, Quantity: 100},
		},
	}
	document, err := contract.Sign(VendorKey)
	if err != nil {
		t.Fatal(err)
	}
	c.Do(&fsmpb.Body{
		Kind: &fsmpb.Body_Initialise{
			Initialise: &fsmpb.Initialise{
				ClusterId: "c", VendorKeys: [][]byte{public}, SigningKey: public, Rules: rules,
			},
		},
	})
	c.Do(&fsmpb.Body{Kind: &fsmpb.Body_PutContract{PutContract: &fsmpb.PutContract{Document: document}}})
	return c
}

// Do applies a command, and passes on its audit entry.
func (c *Cluster) Do(body *fsmpb.Body) *fsmpb.Outcome {
	c.T.Helper()
	c.index++
	command, err := fsm.NewCommand("tester", fmt.Sprint(c.index), body)
	if err != nil {
		c.T.Fatal(err)
	}
	command.Ip = c.IP
	data, err := fsm.EncodeEntry(&fsmpb.Entry{Term: 1, WallMs: c.Now.UnixMilli(), Commands: []*fsmpb.Command{command}})
	if err != nil {
		c.T.Fatal(err)
	}
	outcomes, err := c.State.Apply(c.index, 1, data)
	if err != nil {
		c.T.Fatal(err)
	}
	const maxNewEntries = 10 // more than one command writes
	for _, entry := range c.State.View().WritesAfter(c.LastSeq, maxNewEntries) {
		c.OnEntry(entry)
		c.LastSeq = entry.Seq
	}
	return outcomes[0]
}

// Wait advances the clock, and expires leases and tickets when they are due, as the leader does.
func (c *Cluster) Wait(d time.Duration) {
	c.T.Helper()
	until := c.Now.Add(d)
	for {
		due, ok := c.State.View().NextDue()
		if !ok || due > until.UnixMilli() {
			c.Now = until
			return
		}
		c.Now = time.UnixMilli(max(due, c.Now.UnixMilli())).UTC()
		c.Do(&fsmpb.Body{Kind: &fsmpb.Body_Expire{Expire: &fsmpb.Expire{}}})
	}
}

// PutPool creates or changes a pool, and activates it.
func (c *Cluster) PutPool(pool *fsmpb.Pool) {
	c.T.Helper()
	if pool.Contract == "" {
		pool.Contract = "acme"
	}
	_, refusal := c.State.View().Pool(pool.Name)
	isNew := refusal != nil
	put := &fsmpb.PutPool{Pool: pool, Create: isNew}
	if outcome := c.Do(&fsmpb.Body{Kind: &fsmpb.Body_PutPool{PutPool: put}}); outcome.Refusal != nil {
		c.T.Fatalf("the pool was rejected: %s", refusals.Detail(outcome.Refusal))
	}
	c.Do(Activate(pool.Name, true))
}

// SeatsInUse returns the seats in use according to the state machine: those of a product, or those of the whole pool
// if the pool doesn't list the product.
func (c *Cluster) SeatsInUse(pool, product string) uint64 {
	p, _ := c.State.View().Pool(pool)
	for _, x := range p.Use.GetProducts() {
		if x.Name == product {
			return x.Used
		}
	}
	return p.Use.GetUsed()
}

// UsageInState returns the usage that the state machine itself has counted for the pool, product and hour of a report's
// point, or nil. Tests compare the two.
func (c *Cluster) UsageInState(point stats.Point) *usage.Usage {
	if point.Pool == "lab" {
		// A point for a whole pool names no product, but the state counts usage by product. The pool that the tests
		// call "lab" has only "cad", so that product's usage is the pool's.
		point.Product = "cad"
	}
	hour := point.From.Unix() / 3600 // hours since 1970
	const maxRows = 1
	rows := c.State.View().Usage(point.Pool, point.Product, hour, hour+1, maxRows)
	if len(rows) == 0 {
		return nil
	}
	return rows[0]
}

// Request checks out a seat of the pool "design". It returns the lease's ID, or 0 after a denial.
func (c *Cluster) Request(user, product string) uint64 {
	c.T.Helper()
	return c.Do(Checkout(&fsmpb.Checkout{Pool: "design", Product: product, User: user})).GetLease().GetLease().GetId()
}

// RequestSeats checks out seats of cad in a pool. It returns the lease's ID, or 0 after a denial.
func (c *Cluster) RequestSeats(pool, user string, count uint64) uint64 {
	c.T.Helper()
	checkout := &fsmpb.Checkout{Pool: pool, Product: "cad", User: user, Count: count}
	return c.Do(Checkout(checkout)).GetLease().GetLease().GetId()
}

// SellPerPerson revises the contract, so that up to the given number of a person's sessions of a product share one
// seat.
func (c *Cluster) SellPerPerson(product string, sessions uint32) {
	c.T.Helper()
	old, _ := c.State.View().Contract("acme")
	contract := *old.Doc
	contract.Revision = 2
	contract.Terms = map[string]signed.Terms{product: {Seat: signed.SeatPerson, Sessions: sessions}}
	document, err := contract.Sign(VendorKey)
	if err != nil {
		c.T.Fatal(err)
	}
	put := &fsmpb.PutContract{Document: document}
	if outcome := c.Do(&fsmpb.Body{Kind: &fsmpb.Body_PutContract{PutContract: put}}); outcome.Refusal != nil {
		c.T.Fatalf("the contract was rejected: %s", refusals.Detail(outcome.Refusal))
	}
}

// NewOffice returns a cluster with the pool "design", which has size seats for the products "cad" and "sim". It also
// returns a ledger, which turns the cluster's audit entries into events for the listeners.
func NewOffice(t *testing.T, size uint64, listeners ...func(*events.Event)) (*Cluster, *events.Ledger) {
	t.Helper()
	return NewOfficeWith(t, rules.Newest, size, listeners...)
}

// NewOfficeWith is like NewOffice, for a given revision of the rules.
func NewOfficeWith(
	t *testing.T, rules uint32, size uint64, listeners ...func(*events.Event),
) (*Cluster, *events.Ledger) {
	t.Helper()
	ledger := events.NewLedger(func(e *events.Event) {
		for _, listener := range listeners {
			listener(e)
		}
	})
	c := NewClusterWith(t, rules, func(entry *trail.Write) {
		if err := ledger.Apply(entry); err != nil {
			t.Fatal(err)
		}
	})
	c.PutPool(&fsmpb.Pool{
		Name: "design", Size: size, QueueLimit: 5, TtlDefault: 24 * 3600, TicketTtl: 24 * 3600, Linger: 60,
		Products: []*fsmpb.PoolProduct{{Name: "cad", MaxCheckoutDays: 30}, {Name: "sim", Cap: 1}},
	})
	return c, ledger
}
