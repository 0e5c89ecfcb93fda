package cost_test

import (
	"fmt"
	"runtime"
	"testing"
	"testing/synctest"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/system/pace"
)

const (
	// A load has operations of one kind, which callers ask for at the same time.
	operations, callers = 1024, 64
	// upkeep is the virtual time that a node gets for what a load has left to do: its audit trail, the index of that,
	// and the hourly figures.
	upkeep = 20 * time.Second
)

// TestLoads runs each load, and prints the bytes that it has allocated. TestCosts runs it under callgrind.
func TestLoads(t *testing.T) {
	onlyIfCounting(t)
	synctest.Test(t, func(t *testing.T) {
		n := startNode(t, storeSlowly, nil)
		desktop := n.servePool()
		checkout := func(i int) *apiv1.Checkout {
			return &apiv1.Checkout{Pool: "pool", Product: "cad", User: fmt.Sprint("user-", i), Client: "workstation-17"}
		}
		single := func(i int) exchange { return n.prepare(desktop, "POST", "/v1/checkouts", checkout(i)) }
		// What happens only once, such as the growth of stacks, is left out.
		n.serve(prepared(callers, single)...)
		pace.Sleep(t.Context(), upkeep)
		n.atRest = n.idle()
		n.load("nothing", 0, nil)
		granted := n.load("checkout", operations, single)
		withHandle := func(verb string) func(int) exchange {
			return func(i int) exchange {
				l := answerOf[apiv1.CheckoutDone](t, granted[i]).Lease
				return n.prepare(desktop, "POST", fmt.Sprintf("/v1/leases/%d/%s", l.ID, verb), map[string]string{"handle": l.Handle})
			}
		}
		n.load("renewal", operations, withHandle("renew"))
		n.load("read", operations, func(int) exchange { return n.prepare(desktop, "GET", "/v1/pools/pool?consistency=stale", nil) })
		n.load("return", operations, withHandle("return"))
		grantedInBulk := n.load("checkout-in-bulk", callers, func(i int) exchange {
			items := make([]apiv1.BulkItem, operations/callers)
			for j := range items {
				items[j].Checkout = checkout(i*len(items) + j)
			}
			return n.prepare(desktop, "POST", "/v1/bulk", map[string]any{"items": items})
		})
		n.load("return-in-bulk", callers, func(i int) exchange {
			var items []apiv1.BulkItem
			for _, r := range answerOf[apiv1.BulkDone](t, grantedInBulk[i]).Results {
				checkIn := apiv1.LeaseReturn{Lease: r.Lease.ID, Handle: r.Lease.Handle}
				items = append(items, apiv1.BulkItem{CheckIn: &checkIn})
			}
			return n.prepare(desktop, "POST", "/v1/bulk", map[string]any{"items": items})
		})
		n.load("new-instance", operations, func(i int) exchange {
			return n.prepare(operator, "POST", "/v1/instances", apiv1.InstanceCreation{
				Contract: "acme", Name: fmt.Sprint("i", i), Allocation: apiv1.Quantities{"primary": 1},
			})
		})
		// These are more pools than a node keeps answers of, so it works each one out.
		const pools = 128
		for i := range pools {
			n.ask("POST", "/v1/pools", apiv1.PoolDefinition{
				Name: fmt.Sprint("pool-", i), Contract: "acme", Size: 1, Shared: true,
				Products: map[string]apiv1.PoolProduct{"cad": {}},
			})
		}
		pace.Sleep(t.Context(), upkeep)
		n.load("first-read", operations, func(i int) exchange {
			return n.prepare(operator, "GET", fmt.Sprintf("/v1/pools/pool-%d?consistency=stale", i%pools), nil)
		})
	})
}

// servePool makes a contract and a pool that never run out. It returns a token for desktops.
func (n *node) servePool() string {
	document, err := (&signed.Contract{
		ID: "acme", Revision: 1, Customer: "Acme SA", Email: "it@acme.example",
		Start: time.Now().UTC().Truncate(time.Hour), Expiry: time.Now().UTC().Truncate(time.Hour).AddDate(1, 0, 0),
		Users:    map[string]uint64{"primary": 1_000_000},
		Products: map[string]signed.Product{"cad": {Model: signed.Floating, Quantity: 1_000_000}},
	}).Sign(vendorKey)
	check(n.t, err)
	n.ask("POST", "/v1/contracts", apiv1.ContractImport{Document: document})
	n.ask("POST", "/v1/pools", apiv1.PoolDefinition{
		Name: "pool", Contract: "acme", Size: 1_000_000, TTLDefault: 3600,
		Products: map[string]apiv1.PoolProduct{"cad": {}},
	})
	n.ask("POST", "/v1/pools/pool/activate", nil)
	made := n.ask("POST", "/v1/tokens", apiv1.TokenCreation{Name: "desktops", Role: apiv1.AccessRoleClient, Pools: []string{"pool"}})
	return answerOf[apiv1.Token](n.t, made).Token
}

// load has the node answer requests and do its upkeep, between countFrom and countTo.
func (n *node) load(name string, requests int, prepare func(i int) exchange) []exchange {
	all := prepared(requests, prepare)
	// The election takes a random time. Without this, a round of upkeep would sometimes cut a load in two.
	pace.Sleep(n.t.Context(), time.Until(time.Now().Truncate(10*time.Second).Add(10*time.Second+10*time.Millisecond)))
	bytes := allocated(func() {
		countFrom()
		n.serve(all...)
		pace.Sleep(n.t.Context(), upkeep)
		countTo()
	})
	for _, x := range all {
		x.succeeded(n.t)
	}
	// What a node puts off for longer would not be counted.
	if late := n.idle(); late > n.atRest+n.atRest/10 {
		n.t.Errorf("%s: the node had not caught up after %s: it allocated %d more bytes, and %d at rest", name, upkeep, late, n.atRest)
	}
	n.t.Logf("load %s allocated %d bytes", name, bytes)
	return all
}

func prepared(requests int, prepare func(i int) exchange) []exchange {
	all := make([]exchange, requests)
	for i := range all {
		all[i] = prepare(i)
	}
	return all
}

// idle returns the bytes that the node allocates in a minute without requests.
func (n *node) idle() uint64 { return allocated(func() { pace.Sleep(n.t.Context(), time.Minute) }) }

func allocated(during func()) uint64 {
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	during()
	runtime.ReadMemStats(&after)
	return after.TotalAlloc - before.TotalAlloc
}

// Callgrind knows countFrom and countTo by their names.
//
//go:noinline
func countFrom() {}

//go:noinline
func countTo() {}
