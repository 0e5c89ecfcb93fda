//go:build suites

package browser

import (
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"github.com/licet/licet/e2e/company"
	. "github.com/licet/licet/e2e/harness"
)

// The report on a server's log is one file, which works on any screen.
func TestBrowserLogReport(t *testing.T) {
	c := StartCluster(t, Setup{Nodes: Sites[:1]})
	log, html := c.Path("lmgrd.log"), c.Path("report.html")
	until := time.Date(2026, 3, 1, 0, 0, 0, 0, time.UTC)
	history := c.Fill(company.Options{From: historyBegins(until), Until: until, Direct: true, Log: log})
	MustRun(t, "report", "logs", log+"*", "--status", c.StatusOf(history.Features), "--html", html)

	b := newBrowser(t).open("file://" + html)
	for _, f := range history.Features {
		b.sees(f.Name)
	}
	if loaded := b.eval(`performance.getEntriesByType("resource").map(x => x.name).join(" ")`); loaded != "" {
		t.Errorf("the page loads %s", loaded)
	}
	if b.eval(`String(document.querySelectorAll(".timeline").length)`) == "0" {
		t.Error("the page has no chart")
	}
	if *readmePicture != "" {
		b.saveToFirstChart(*readmePicture)
	}
}

// saveToFirstChart saves a screenshot that ends below the first chart of usage.
func (b *browser) saveToFirstChart(file string) {
	b.eval(`String(document.querySelector(".fold:has(.timeline)")?.setAttribute("open", ""))`)
	const chartEnd = `Math.ceil(document.querySelector(".timeline").getBoundingClientRect().bottom) + 16`
	inBrowser(b, chromedp.EmulateViewport(laptop, inBrowser(b, chromedp.Evaluate[int64](chartEnd))))
	b.saveScreen(file)
}
