//go:build suites

package upgrade

import (
	"fmt"
	"reflect"
	"testing"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	. "github.com/licet/licet/e2e/harness"
)

// sellSeats places an order for seats of cad. A customer's first contract has the customer's name as its id.
func sellSeats(c *Cluster, customer, id string, revision, seats int) {
	c.T.Helper()
	text := fmt.Sprintf("{id: %s, revision: %d, customer: %s, email: it@example.com, start: 2026-01-01, "+
		"expiry: 2098-12-31, products: {cad: {model: floating, quantity: %d}}}", id, revision, customer, seats)
	order := apiv1.CustomerOrder{Document: c.Sign(text), Existing: id != customer}
	if _, err := c.Client.AddCustomer(c.T.Context(), order); err != nil {
		c.T.Fatalf("revision %d of %s: %v", revision, id, err)
	}
}

// fillsUp takes all free seats of a pool, and checks how many there were.
func fillsUp(c *Cluster, pool string, want int) {
	c.T.Helper()
	for n := range want + 1 {
		ask := apiv1.Checkout{Pool: pool, Product: "cad", User: "ann", Client: "ws"}
		_, err := c.Client.Checkout(c.T.Context(), ask)
		if n < want && err != nil || n == want && client.CodeOf(err) != apiv1.CodePoolFull {
			c.T.Fatalf("pool %s should have %d free seats, but checkout %d came to %v", pool, want, n+1, err)
		}
	}
}

// M11, P11: a hosting cluster of bebea40 keeps its pools and their rules, and they grow with later orders.
func TestOlderHosting(t *testing.T) {
	c := StartCluster(t, Setup{Edition: release(t, "bebea40")})
	definition := func(pool string) apiv1.PoolDefinition {
		a, err := c.Client.Pool(t.Context(), pool)
		if err != nil {
			t.Fatal(err)
		}
		return a.Value.Definition
	}
	sellSeats(c, "bolt", "bolt", 1, 2)
	sellSeats(c, "crane", "crane", 1, 5)
	runRelease(c, "pool", "update", "bolt", "--deny-user", "intern", "--limit-each", "50")
	runRelease(c, "pool", "update", "crane", "--size", "3")
	fillsUp(c, "bolt", 2)

	sellSeats(c, "bolt", "bolt", 2, 3)
	sellSeats(c, "bolt", "more", 1, 2)
	fillsUp(c, "bolt", 3)
	c.Settled()

	bolt, crane := definition("bolt"), definition("crane")
	upgradeAll(t, c)
	bolt.Follow = new(true)
	for _, want := range []apiv1.PoolDefinition{bolt, crane} {
		if got := definition(want.Name); !reflect.DeepEqual(got, want) {
			t.Errorf("after the upgrade, the pool is %+v, want %+v", got, want)
		}
	}
	sellSeats(c, "bolt", "more", 2, 6)
	sellSeats(c, "crane", "crane", 2, 9)
	fillsUp(c, "bolt", 4)
	fillsUp(c, "crane", 3)
	trailWhole(c)
}
