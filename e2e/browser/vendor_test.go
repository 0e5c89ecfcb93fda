//go:build suites

package browser

import (
	"context"
	"strings"
	"testing"

	"github.com/chromedp/cdproto/input"
	"github.com/chromedp/chromedp"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	. "github.com/licet/licet/e2e/harness"
	"github.com/licet/licet/internal/connection"
)

// supportDesk is a vendor at the console, whose buyers Ann and Bob both work under the login admin.
type supportDesk struct {
	*Cluster
	*browser
	signingKey string
}

// sell returns the key of a new buyer, who has one seat and one move.
func (d *supportDesk) sell(name, order string) string {
	file := d.Write(name+".licet", "")
	d.On(d.Nodes[0], "customer", "add", name, "--product", "cad", "--expires", "2090-12-31", "--moves", "1",
		"--order", order, "--key", d.signingKey, "--connection", file)
	options, err := client.FromFile(file)
	d.must(nil, err)
	return connection.LicenseKey(options.Token)
}

// activates asks for a seat as a buyer's program does. want is the code of the denial, or "".
func (d *supportDesk) activates(key, host string, want apiv1.Code) {
	d.t.Helper()
	token, err := connection.ParseLicenseKey(key)
	d.must(nil, err)
	c, err := client.New(client.Options{Endpoints: []string{d.Nodes[0].URL()}, Token: token})
	d.must(nil, err)
	defer c.Close()

	_, err = c.Checkout(d.t.Context(), apiv1.Checkout{
		Product: "cad", User: "admin", Client: host, Fingerprint: client.Fingerprint(host, "cad"), BorrowDays: 30,
	})
	if client.CodeOf(err) != want || want == "" && err != nil {
		d.t.Fatalf("activating %s: got %v, want %q", host, err, want)
	}
}

// runsCommand runs the command on the page that has a flag, as it is printed.
func (d *supportDesk) runsCommand(flag string) {
	const commands = `[...document.querySelectorAll("code")].map(x => x.textContent)`
	command := d.eval(commands + `.find(x => x.includes("` + flag + `"))`)
	d.On(d.Nodes[0], append(strings.Fields(strings.ReplaceAll(command, "'", ""))[1:], "--key", d.signingKey)...)
}

func (d *supportDesk) hasNoKeyInURL(key string) {
	d.t.Helper()
	for _, group := range strings.Split(key, "-")[:3] {
		if strings.Contains(d.eval("location.href + document.documentElement.outerHTML"), group) {
			d.t.Errorf("the URL or the page has a part of the key: %s", d.eval("location.href"))
		}
	}
}

func TestBrowserSupportDesk(t *testing.T) {
	c := StartCluster(t, Setup{Nodes: Sites[:1]})
	d := &supportDesk{c, newBrowser(t), c.Path("vendor.key")}
	ann, bob := d.sell("ann@example.com", "pay-1"), d.sell("bob@example.com", "pay-2")
	d.activates(ann, "old-laptop", "")
	d.activates(ann, "new-laptop", apiv1.CodeBorrowLowWater)
	d.activates(bob, "workshop", "")
	clear(examined)
	d.signIn(c.Leader(), c.TokenFor(apiv1.TokenCreation{Name: "seller", Role: "operator"}).Token)
	d.sees("admin at ann@example.com").click("Customers").sees("bob@example.com")

	d.freeComputers(ann)
	d.replaceKey(ann)
	d.blockOneAdmin(bob)

	d.searches("pay-2").sees("order pay-2", "not ann@").click("bob@example.com")
	d.runsCommand("--expires")
	d.sees("31 Dec 2091").click("Suspend", "Suspend the customer").sees("works on workshop until", "suspended")
	d.activates(bob, "workshop", apiv1.CodeCustomerSuspended)

	contract := d.eval(`document.querySelector("a[href^='/contracts/']").textContent`)
	d.searches(contract).sees("Contracts").open(c.Nodes[0].URL()+"/contracts/"+contract).
		sees("View the customer", "not Request more").click("Requests").sees("not Request more")
	d.searches("renewal").sees("Reports").click("Renewal")
}

func (d *supportDesk) freeComputers(key string) {
	d.searches("ann@example.com").click("ann@example.com").
		sees("ann@example.com can't work on new-laptop", "in use on old-laptop", "31 Dec 2090", "pay-1", "not workshop")
	d.at(phone).click("Free the seat: cad on old-laptop").sees("one of the license's moves").
		click("Confirm: Free the seat").
		sees("ann@example.com can use cad now", "0 of 1").at(laptop)
	d.activates(key, "new-laptop", "")

	// Her only move is spent.
	d.activates(key, "third-laptop", apiv1.CodeBorrowLowWater)
	d.searches("third-lap").sees("host third-laptop").click("ann@example.com").sees("has no move left")
	d.click("Free the seat: cad on new-laptop").sees("--moves 2").click("Cancel")
	d.runsCommand("--moves")
	d.sees("1 of 2").click("Free the seat: cad on new-laptop", "Confirm: Free the seat")
	d.activates(key, "third-laptop", "")
}

func (d *supportDesk) replaceKey(old string) {
	d.searches(old).sees("ann@example.com can use cad now", "You searched for key 2, which is valid")
	d.hasNoKeyInURL(old)
	next := d.click("Replace: key 2").sees("don't use https").click("Confirm: Replace the key").value("License key")
	d.activates(old, "third-laptop", apiv1.CodeUnauthorized)
	d.click("Back to the customer").sees("but can't renew", "A program sent key 2, which had been revoked")
	d.activates(next, "third-laptop", "")
	d.sees("can use cad now")

	// A key with a mistake, and one that is pasted into a filter, stay out of the URL too.
	d.searches(old[:len(old)-1]).sees("No results", "check that it is complete")
	d.hasNoKeyInURL(old)
	d.click("Customers").types("Find a customer", "")
	d.load(chromedp.Func(func(ctx context.Context, _ *chromedp.Target) error {
		_, err := chromedp.Call(ctx, input.InsertText, input.InsertTextParams{Text: "My key: " + old + "."})
		return err
	}))
	d.sees("You searched for key 2, which no longer works")
	d.hasNoKeyInURL(old)
	d.open(d.Nodes[0].URL()+"/customers?find="+next).sees("which is valid", "Copy")
	d.hasNoKeyInURL(next)
}

func (d *supportDesk) blockOneAdmin(key string) {
	url := d.Nodes[0].URL()
	d.searches("admin").sees("ann@example.com", "bob@example.com")
	clear(examined)
	d.open(url+"/people/admin").sees("Which customer's admin", "not workshop")
	clear(examined)
	d.click("bob@example.com").sees("workshop", "not laptop", "not Assign a role")
	d.click("View in the audit trail").sees("workshop", "not laptop").
		open(url + "/people/admin?customer=bob@example.com")
	d.click("Block this person").sees("only to customer bob@example.com").click("Confirm: Block this person").
		sees("An administrator has blocked admin")
	d.activates(key, "workshop", apiv1.CodePersonBlocked)
	d.open(url + "/customers/ann@example.com").sees("can use cad now").click("admin").sees("not has blocked")
	d.open(url+"/customers/bob@example.com").sees("blocked").
		click("admin", "Unblock this person", "Confirm: Unblock this person")
	d.activates(key, "workshop", "")

	// A block on the whole cluster stays possible, and can be lifted from any customer's user.
	d.open(url+"/people/admin/block").click("The whole cluster", "Confirm: Block this person").sees("has blocked")
	d.open(url+"/people/admin").click("ann@example.com").sees("An administrator has blocked admin").
		click("Unblock this person", "Confirm: Unblock this person")
	d.activates(key, "workshop", "")
}
