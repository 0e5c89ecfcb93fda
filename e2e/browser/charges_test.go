//go:build suites

package browser

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/e2e/company"
	. "github.com/licet/licet/e2e/harness"
)

// An administrator says which groups are departments, and downloads last month's charges for finance.
func TestBrowserMonthlyCharges(t *testing.T) {
	year, thisMonth, _ := time.Now().UTC().Date()
	end := time.Date(year, thisMonth, 1, 0, 0, 0, 0, time.UTC)
	month := end.AddDate(0, -1, 0)
	c := StartCluster(t, Setup{Nodes: Sites[:1]})
	c.Fill(company.Options{Size: company.Small, From: end.AddDate(0, 0, -4), Until: end})
	c.StartAll()
	node := c.Nodes[0]

	b := newBrowser(t).signIn(node, c.TokenFor(apiv1.TokenCreation{Name: "dana", Role: "operator"}).Token)
	b.click("Reports", "Monthly charges").
		sees("cost in "+month.Format("January 2006"), "No department is charged", "not sales")
	const field = "Groups that are departments"
	b.click("Choose the departments").fill(field, "design; testing").click("Save").sees("semicolon").
		fill(field, "Design, test*").click("Save").sees("match no stored group").
		click("Confirm: Save").sees("The settings were saved")
	b.sees("All products together cost", "design", "testing", "(none)", "Rate per hour", "not sales",
		"not No department")

	const download = "Download as a spreadsheet"
	total := b.eval(`document.body.innerText.match(/together cost ([\d,.]+) EUR/)[1]`)
	b.downloads(download, "RATE", "design", "cad", "solver", "(total)", strings.ReplaceAll(total, ",", ""))
	script := `fetch(` + b.find(download) + `.href).then(r => r.headers.get("Content-Disposition"))`
	name := fmt.Sprintf("charges-%s.xlsx", month.Format("2006-01"))
	if got := inBrowser(b, chromedp.Evaluate[string](script, chromedp.EvalAwaitPromise)); !strings.Contains(got, name) {
		t.Errorf("the download is %q, want the name %s", got, name)
	}

	// The command line writes the same workbook.
	file := filepath.Join(t.TempDir(), name)
	c.On(node, "report", "seat-hours", "--month", "last-month", "-o", file)
	if saved, err := os.ReadFile(file); err != nil || !bytes.Equal(saved, b.download(download)) {
		t.Errorf("the command line's workbook differs from the console's: %v", err)
	}

	b.fill("Charge by", "cost-centre").click("Show").sees("cc-4100", "not Choose the departments")
	b.fill("Month", month.AddDate(0, -1, 0).Format("2006-01")).click("Show").
		sees("Nobody used a seat in this month", "not "+download)
}
