//go:build upgrade

package e2e

import (
	"fmt"
	"reflect"
	"testing"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
)

// sellSeats places an order for seats of cad. A customer's first contract has the customer's name as its id.
func (c *Cluster) sellSeats(customer, id string, revision, seats int) {
	c.t.Helper()
	text := fmt.Sprintf("{id: %s, revision: %d, customer: %s, email: it@example.com, start: 2026-01-01, "+
		"expiry: 2098-12-31, products: {cad: {model: floating, quantity: %d}}}", id, revision, customer, seats)
	order := apiv1.CustomerOrder{Document: c.sign(text), Existing: id != customer}
	if _, err := c.http.AddCustomer(c.t.Context(), order); err != nil {
		c.t.Fatalf("revision %d of %s: %v", revision, id, err)
	}
}

// fillsUp takes all free seats of a pool, and checks how many there were.
func (c *Cluster) fillsUp(pool string, want int) {
	c.t.Helper()
	for n := range want + 1 {
		ask := apiv1.Checkout{Pool: pool, Product: "cad", User: "ann", Client: "ws"}
		_, err := c.http.Checkout(c.t.Context(), ask)
		if n < want && err != nil || n == want && client.CodeOf(err) != apiv1.CodePoolFull {
			c.t.Fatalf("pool %s should have %d free seats, but checkout %d came to %v", pool, want, n+1, err)
		}
	}
}

// M11, P11: a hosting cluster of bebea40 keeps selling during its upgrade, and keeps its pools and rules.
func TestHostingAcrossAnUpgrade(t *testing.T) {
	c := startCluster(t, setup{edition: editionAt(t, *older)})
	definition := func(pool string) apiv1.PoolDefinition {
		a, err := c.http.Pool(t.Context(), pool)
		if err != nil {
			t.Fatal(err)
		}
		return a.Value.Definition
	}
	c.sellSeats("bolt", "bolt", 1, 2)
	c.sellSeats("crane", "crane", 1, 5)
	c.fails(0, "pool", "update", "bolt", "--deny-user", "intern", "--limit-each", "50")
	c.fails(0, "pool", "update", "crane", "--size", "3")
	c.fillsUp("bolt", 2)

	c.upgrade(t, c.nodes[0])
	c.http = c.newClient(client.Options{Endpoints: []string{c.nodes[0].URL()}})
	c.sellSeats("bolt", "bolt", 2, 3)
	c.sellSeats("bolt", "more", 1, 2)
	c.sellSeats("dale", "dale", 1, 1)
	c.fillsUp("bolt", 3)
	c.fillsUp("dale", 1)
	c.Settled()

	bolt, crane := definition("bolt"), definition("crane")
	c.upgrade(t, c.nodes[1:]...)
	dale := definition("dale")
	dale.Follow = new(true)
	eventually(t, "a following pool finalises the upgrade", func() error {
		_, err := c.http.ReplacePool(t.Context(), dale)
		return err
	})
	bolt.Follow = new(true)
	for _, want := range []apiv1.PoolDefinition{bolt, crane} {
		if got := definition(want.Name); !reflect.DeepEqual(got, want) {
			t.Errorf("after the upgrade, the pool is %+v, want %+v", got, want)
		}
	}
	c.sellSeats("bolt", "more", 2, 6)
	c.sellSeats("crane", "crane", 2, 9)
	c.fillsUp("bolt", 4)
	c.fillsUp("crane", 3)
	c.trailWhole()
}
