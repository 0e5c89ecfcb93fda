package concurrent

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	. "github.com/licet/licet/e2e/harness"
)

// TestConsoleSize has pools of 100 leases each, and pages stay small however many there are. `make million` has it print their times.
func TestConsoleSize(t *testing.T) {
	c := StartCluster(t, Setup{Nodes: Sites[:1]})
	c.On(c.Nodes[0], "contract", "apply",
		c.Write("many.contract",
			c.Sign(ContractYAML("many", 1, 1)+"products:\n  cad: {model: floating, quantity: 1000000000}\n")))
	pools := max(*million/100, 60)
	share(c, pools, 8, func(cl *client.Client, i int) error {
		name, items := fmt.Sprintf("pool-%05d", i), make([]apiv1.BulkItem, 100)
		for j := range items {
			items[j].Checkout = &apiv1.Checkout{Pool: name, Product: "cad", User: fmt.Sprint("user-", 100*i+j), Client: "ws", TTL: monthTTL}
		}
		err := ServePool(cl, apiv1.PoolDefinition{Name: name, Size: 200, TTLMax: monthTTL})
		if err == nil {
			_, err = cl.Bulk(t.Context(), items)
		}
		return err
	})
	v, last := SignedIn(c.Nodes[0], Token), fmt.Sprintf("pool-%05d", pools-1)
	for path, words := range map[string]string{
		"/": "seats in use", "/pools": "Next page", "/pools?find=" + last: "100 of 200",
		"/pools/" + last: "Next page", "/audit": "further back",
		"/people/user-7": `Checked out <a href="/products/cad">cad</a> from`, "/search?q=USER-1": "best matches",
	} {
		var times []time.Duration
		size := 0
		for range 11 {
			begun := time.Now()
			size = len(v.Wants(200, words, path, "").Body)
			times = append(times, time.Since(begun))
		}
		slices.Sort(times)
		if size > 50_000 {
			t.Errorf("%s has %d bytes", path, size)
		}
		figure(c, "console", "%s with %d pools: %d bytes, median %s", path, pools, size, times[5])
	}
}
