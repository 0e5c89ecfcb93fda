//go:build suites

package browser

import (
	"testing"
	"time"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"

	"github.com/licet/licet/api/apiv1"
	. "github.com/licet/licet/e2e/harness"
)

// searches types into the box that every page has.
func (b *browser) searches(part string) *browser {
	b.t.Helper()
	b.fill("Search", "").types("Search", part)
	return b.load(chromedp.KeyEvent(kb.Enter))
}

// refusedColleague has the help desk explain a refusal and free a seat. The engineer whose seat it
// was reads who ended it, and an administrator finds that in the audit.
func refusedColleague(t *testing.T, w *week) {
	const nina = "nina.berg@acme.example"
	w.On(w.Nodes[0], "contract", "apply",
		w.Write("desk.contract",
			w.Sign(ContractYAML("desk", 1, 1)+"products:\n  sketch: {model: floating, quantity: 2}\n")))
	w.On(w.Nodes[0], "pool", "create", "sketch-lab", "--contract", "desk",
		"--size", "1", "--product", "sketch")
	w.Takes(apiv1.Checkout{Pool: "sketch-lab", Product: "sketch", User: engineer, Client: "bench-7"}, "")
	for range 3 {
		w.Takes(apiv1.Checkout{Pool: "sketch-lab", Product: "sketch", User: nina, Client: "=laptop"},
			apiv1.CodePoolFull)
	}

	desk := w.helpDesk().searches("BERG").sees("holds no seats").click(nina)
	desk.sees("was denied sketch 3 times", "Pool sketch-lab had 1 of 1 seat in use",
		"A checkout would still be denied now", "not Erase")
	desk.fill("Product", "plotter").click("Would they get a seat?").sees("Yes, " + nina + " would get a seat of plotter")
	desk.searches("berg").click(nina, "View seats in use", engineer)
	desk.at(phone).click("Revoke: sketch on bench-7").
		fill("Reason", "left open").click("Confirm: Revoke the seat").sees("was revoked", "lost a seat of sketch")
	desk.at(laptop).searches("=LAP").click(nina).sees("A checkout would succeed now")

	own := w.engineer().
		click("My seats").sees("desk@acme.example revoked your seat of sketch on bench-7, with the note “left open”")
	own.searches("berg").sees("No results", "not nina")
	own.open(w.url("/people/"+nina)).sees("You can look up only yourself", "not denied")

	w.On(w.Nodes[0], "pool", "update", "sketch-lab", "--size", "2")
	paris, err := time.LoadLocation("Europe/Paris")
	if err != nil {
		t.Fatal(err)
	}
	day := func(ago int) string { return time.Now().In(paris).AddDate(0, 0, -ago).Format(time.DateOnly) }
	b := w.dana().click("Audit").fill("First day", day(1), "Show", "changes").click("Find")
	b.sees("changed pool sketch-lab: seats from 1 to 2", "desk@acme.example revoked "+engineer+"'s seat of sketch",
		"not Denied", "not cad-lyon from contract")
	b.fill("Show", "refusals", "User", nina).click("Find").downloads("Download as a spreadsheet",
		nina+" was denied sketch on =laptop. Pool sketch-lab had 1 of 1 seat in use.")
	b.fill("First day", day(9), "Last day", day(2)).click("Find").sees("No entries found")
}
