//go:build suites

package size

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/e2e/company"
	. "github.com/licet/licet/e2e/harness"
)

// TestSizeConsole times pages on the large company.
func TestSizeConsole(t *testing.T) {
	c := sized{Cluster: StartCluster(t, Setup{Nodes: Sites[:1]}), filled: time.Now()}
	history := c.Fill(company.Options{
		Size: company.Large, From: c.filled.AddDate(0, -13, 0), Until: c.filled, Busy: true,
	})
	c.StartAll()
	c.awaitIndex()
	operator := SignedIn(c.Nodes[0], Token)
	desk := SignedIn(c.Nodes[0],
		c.TokenFor(apiv1.TokenCreation{Name: "desk", Role: "site-operator", Only: "help-desk"}).Token)
	c.awaitRest()
	fmt.Printf("%d people, %d rows; the node is at rest after %.1f s of processor time\n", company.Large.People,
		history.Rows, c.processor().Seconds())
	fmt.Println("| page | worst | median | node's processor time |\n| --- | --- | --- | --- |")
	for _, x := range []struct {
		*Visitor
		path, words string
	}{
		{operator, "/products/cad", "How many seats"},
		{operator, "/products/render", "How many seats"},
		{operator, "/products/solver", "How many seats"},
		{operator, "/products/viewer-9", "How many seats"},
		{operator, "/products", "saves"},
		{operator, "/", "You could save"},
		{operator, "/people/user-4000@acme.example", "Checked out "},
		{desk, "/people/user-17@acme.example", "Checked out "},
		{desk, "/people/farm", "Holds "},
		{desk, "/people/export-script", "History"},
		{desk, "/people/nobody", "that you have access to has this name"},
		{operator, "/search?q=USER-400", "user-4000@"},
		{operator, "/search?q=e", "best matches"},
		{operator, "/audit", "further back"},
	} {
		times, before := make([]time.Duration, 21), c.processor()
		for i := range times {
			began := time.Now()
			if a := x.Send(x.path, ""); a.Status != 200 || !strings.Contains(a.Body, x.words) {
				t.Fatalf("%s: wanted %q: %s", x.path, x.words, a)
			}
			times[i] = time.Since(began)
		}
		used := (c.processor() - before) / time.Duration(len(times))
		slices.Sort(times)
		fmt.Printf("| `%s` | %d ms | %d ms | %d ms |\n", x.path, times[len(times)-1].Milliseconds(),
			times[len(times)/2].Milliseconds(), used.Milliseconds())
	}
}

func (c sized) awaitRest() {
	// The upkeep after a start would count as the pages' work.
	err := Poll(10*time.Minute, func() error {
		before := c.processor()
		<-time.After(2 * time.Second)
		if c.processor()-before > 30*time.Millisecond {
			return fmt.Errorf("it has used %s", c.processor())
		}
		return nil
	})
	if err != nil {
		c.T.Fatal("the node does not come to rest: ", err)
	}
}
