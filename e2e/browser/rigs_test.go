//go:build suites

package browser

import (
	"path/filepath"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"github.com/licet/licet/api/apiv1"
	. "github.com/licet/licet/e2e/harness"
)

// The owner of a lab manages its rigs in the console, and finds out what they have done.
func TestBrowserRigs(t *testing.T) {
	c := StartCluster(t, Setup{Nodes: Sites[:1]})
	n, ctx := c.Leader(), t.Context()
	c.On(n, "pool", "create", "lab", "--resources", "nrf-1,nrf-2")
	for _, rig := range []string{"nrf-1", "nrf-2"} {
		c.On(n, "pool", "seat", "update", "lab", rig, "--value", "mcu=nrf52")
	}
	b := newBrowser(t).signIn(n, c.TokenFor(apiv1.TokenCreation{Name: "owner", Role: "operator"}).Token)
	runner := c.As(c.TokenFor(apiv1.TokenCreation{
		Name: "runner", Role: "client", Pools: []string{"lab"}, ReportsFaults: true,
	}).Token)
	ask := func(job, mcu string) *apiv1.Lease {
		done, err := runner.Checkout(ctx, apiv1.Checkout{
			Pool: "lab", Product: "lab", User: "ci", Client: "runner-1", Job: job, Queue: true,
			Where: map[string]string{"mcu": mcu},
		})
		b.must(nil, err)
		return done.Value.Lease
	}

	b.click("Pools", "lab").sees("nrf-1 Free", "not Seats in use", "not contract").click("Add a resource")
	b.fill("Name", "nrf-1", "Values", "stm32").click("Add the resource").
		complains("Name", "already has").complains("Values", "not KEY=TEXT")
	b.fill("Name", "stm-1", "Values", "2nd=x").click("Add the resource").complains("Values", "begin with a letter")
	b.fill("Values", "mcu=stm32,bus=can,wifi\naddress=192.0.2.5").click("Add the resource").keep("add").
		click("Confirm: Add the resource").sees("stm-1 Free address=192.0.2.5 bus=can,wifi mcu=stm32")

	nightly := ask("nightly", "stm32")
	b.click("stm-1", "Edit: resource stm-1").fill("Name", "stm-main").click("Save").complains("Name", "stm-1")
	b.must(runner.ReportFault(ctx, "lab", "stm-1", "does not boot"))
	b.must(runner.Return(ctx, nightly.ID, nightly.Handle))
	b.click("Cancel", "Return to service: resource stm-1", "Return to service", "stm-1", "Edit: resource stm-1")
	b.fill("Name", "stm-main", "Values", "address=192.0.2.77\nmcu=stm32").click("Save").keep("edit").
		click("Confirm: Save").sees("Resource stm-main", "ci runner-1 nightly",
		"reported by a job does not boot", "not wifi")

	at := func(hours int) string {
		return time.Now().Add(time.Duration(hours) * time.Hour).Format("2006-01-02T15:04")
	}
	b.click("Plan maintenance: resource stm-main").fill("From", at(50), "Until", at(48), "Reason", "New probe").
		click("Plan the maintenance").complains("Until", "after the beginning")
	b.fill("Until", at(54)).click("Plan the maintenance").sees(": stm-main.").keep("maintenance").
		click("Confirm: Plan the maintenance").sees("Resource stm-main", "Planned", "maintenance New probe")
	b.click("View the pool", "Plan maintenance").
		fill("Until", at(30), "Reason", "New firmware", "Selection", "mcu=nrf52").
		click("Plan the maintenance", "Confirm: Plan the maintenance").
		sees("(mcu=nrf52) New firmware", "nrf-2 Maintenance New firmware")

	ask("smoke", "stm32")
	ask("radio", "nrf52")
	ask("soak", "stm32")
	b.open(n.URL()+"/pools/lab").sees("stm-main In use ci runner-1 smoke", "radio mcu=nrf52").keep("pool")
	b.click("Waits by selection").sees("lab mcu=stm32 3 1", "lab mcu=nrf52 1 1").keep("selections")

	b.must(c.Client.PutGroup(ctx, "stm-team", apiv1.GroupMembers{Users: []string{"ann"}}))
	b.open(n.URL()+"/search?q=stm").sees("stm-main lab", "Groups Group stm-team").keep("search")
	b.fill("Search", "192.0.2.77").load(chromedp.KeyEvent("\r")).sees("stm-main lab address=192.0.2.77").
		click("stm-main").sees("ci runner-1 smoke", "2 jobs", "1 outage").keep("rig")

	b.click("View the pool", "Cancel: New probe", "Cancel the maintenance").sees("was cancelled", "not New probe")
	b.click("End now: New firmware", "End the maintenance", "nrf-2").sees("Ended", "maintenance New firmware")
	b.click("Remove: resource nrf-2", "Remove the resource", "Add a resource").fill("Name", "esp-1").
		click("Add the resource", "Confirm: Add the resource", "esp-1").sees("Number 2 in", "There was no outage")
}

// keep saves the page as it is now, on a laptop and on a phone, if pictures are wanted.
func (b *browser) keep(name string) *browser {
	if *pictures != "" {
		b.at(phone).picture(filepath.Join(*pictures, name+"-phone.png"))
		b.at(laptop).picture(filepath.Join(*pictures, name+".png"))
	}
	return b
}
