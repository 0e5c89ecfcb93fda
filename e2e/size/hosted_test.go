//go:build suites

package size

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/e2e/company"
	. "github.com/licet/licet/e2e/harness"
)

// herPages has the pages of a customer's administrator, with words that each must have.
var herPages = [][2]string{
	{"/", "customer-000"},
	{"/contracts", "customer-000"},
	{"/contracts/customer-000", "cad"},
	{"/contracts/customer-000/usage", "cad"},
	{"/requests", ""},
	{"/instances", ""},
	{"/pools", "100 of 100"},
	{"/pools/customer-000", "user-10"},
	{"/pools/customer-000/access", ""},
	{"/pools/customer-000/change", ""},
	{"/new/pool", ""},
	{"/seats", ""},
	{"/people", ""},
	{"/groups", ""},
	{"/cluster/tokens", "admin"},
	{"/people/user-10", "Checked out "},
	{"/people/user-11", "Checked out "},
	{"/search?q=user-1", "user-10"},
	{"/products", "cad"},
	{"/products/cad", "Total for chargeback"},
	{"/reports/renewal", "cad"},
	{"/reports/usage", "Download"},
	{"/reports/refusals", "Download"},
	{"/reports/idle", "Download"},
	{"/reports/forecast", "Download"},
	{"/reports/what-if?pool=customer-000", "Download"},
}

// TestSizeHosted measures the node's processor time and allocations for a customer's pages, alone and among 500.
func TestSizeHosted(t *testing.T) {
	now, lines := time.Now(), make([]string, len(herPages))
	for _, customers := range []int{1, 500} {
		c := sized{Cluster: StartCluster(t, Setup{Nodes: Sites[:1]})}
		timedFill(c.Cluster, company.Options{
			Size: company.Size{People: 100}, Customers: customers, From: now.AddDate(0, 0, -23), Until: now,
		})
		c.StartAll()
		c.awaitRest()
		secret, before := c.TokenFor(apiv1.TokenCreation{
			Name: "admin", Role: "site-operator", Customer: "customer-000",
		}).Token, c.running()
		her := SignedIn(c.Nodes[0], secret)
		for _, page := range herPages {
			her.Wants(200, page[1], page[0], "")
		}
		fmt.Printf("%d customers: the first round after a start takes %.1f s\n", customers, (c.running() - before).Seconds())
		c.awaitRest()
		for i, page := range herPages {
			lines[i] += c.cost(func() { her.Wants(200, page[1], page[0], "") })
		}
		fmt.Printf("the node needed %d MiB at most\n", c.peak())
		c.Nodes[0].Stop()
	}
	fmt.Println("| page | alone | among 500 |\n| --- | --- | --- |")
	for i, page := range herPages {
		fmt.Printf("| `%s` |%s\n", page[0], lines[i])
	}
}

// cost has the median of the times, because one collection of a large heap outweighs many pages.
func (c sized) cost(visit func()) string {
	// Asking for the metrics allocates, too.
	times, first, second := make([]time.Duration, 41), c.allocations(), c.allocations()
	for i := range times {
		before := c.running()
		visit()
		times[i] = c.running() - before
	}
	slices.Sort(times)
	return fmt.Sprintf(" %.1f ms, %.0f |", times[len(times)/2].Seconds()*1000, (c.allocations()-second-(second-first))/float64(len(times)))
}

func (c sized) allocations() (n float64) {
	_, text := c.Nodes[0].Scrape(Token)
	_, text, _ = strings.Cut(text, "\ngo_memstats_mallocs_total ")
	if _, err := fmt.Sscan(text, &n); err != nil {
		c.T.Fatal(err)
	}
	return n
}

// running is processor without its steps of 10 ms.
func (c sized) running() (used time.Duration) {
	threads, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/schedstat", c.Nodes[0].Cmd.Process.Pid))
	for _, path := range threads {
		var ns time.Duration
		text, _ := os.ReadFile(path)
		if _, err := fmt.Sscan(string(text), &ns); err != nil {
			c.T.Fatalf("parsing %s: %v", path, err)
		}
		used += ns
	}
	return used
}
