//go:build suites

package browser

import (
	"flag"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/cdproto/page"
	"github.com/chromedp/chromedp"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	. "github.com/licet/licet/e2e/harness"
)

var pictures = flag.String("pictures", "", "save four pictures of each page in this directory")

// The widths of screens, in pixels.
const phone, laptop = 390, 1280

// consoleRoutes reads the console's paths from its source, so that no new page escapes the tests.
var consoleRoutes = sync.OnceValues(func() ([]string, *http.ServeMux) {
	source, err := os.ReadFile(Source("console/console.go"))
	if err != nil {
		panic(err)
	}
	var paths []string
	mux := http.NewServeMux()
	for _, found := range regexp.MustCompile(`\{path: "(.*?)"`).FindAllSubmatch(source, -1) {
		paths = append(paths, string(found[1]))
		mux.Handle(string(found[1]), http.NotFoundHandler())
	}
	return paths, mux
})

// routeOf is the route that serves an address. Each report counts as a page of its own.
func routeOf(address string) string {
	to, _ := url.Parse(address)
	_, mux := consoleRoutes()
	if _, route := mux.Handler(&http.Request{URL: to}); route != "" && !strings.HasPrefix(route, "/reports/") {
		return route
	}
	return to.Path
}

// shown has the routes that any test has examined. examined has them with what each showed.
var shown, examined = map[string]bool{}, map[string]bool{}

func (b *browser) at(width int64) *browser {
	b.width = width
	inBrowser(b, chromedp.EmulateViewport(width, 800))
	return b
}

// examine reads every page, and measures it if none of its kind has been measured.
func (b *browser) examine() {
	b.t.Helper()
	address := b.eval("location.pathname + location.search")
	manual := strings.HasPrefix(address, "/manual")
	if found := Jargon(b.eval("document.documentElement.outerHTML")); found != nil && !manual {
		b.t.Errorf("%s says %q", address, found)
	}
	kind := routeOf(address) +
		b.eval(`["error", "notes", "verdict", "change .warn"].filter(x => document.querySelector("." + x)).map(x => "-" + x).join("")`)
	if examined[kind] {
		return
	}
	shown[routeOf(address)], examined[kind] = true, true
	defer b.at(b.width)
	for _, look := range []struct {
		name, scheme string
		width        int64
		measured     bool
	}{{"390", "dark", phone, true}, {"390", "light", phone, false}, {"1280", "dark", laptop, false}, {"1280", "light", laptop, true}} {
		if !look.measured && *pictures == "" {
			continue
		}
		b.must(chromedp.Call(b.ctx, emulation.SetEmulatedMedia, emulation.SetEmulatedMediaParams{
			Features: []*emulation.MediaFeature{{Name: "prefers-color-scheme", Value: look.scheme}},
		}))
		if faults := b.at(look.width).eval(b.check); faults != "" {
			b.t.Errorf("%s, %s and %s: %s", address, look.name, look.scheme, faults)
		}
		if *pictures != "" {
			b.picture(filepath.Join(*pictures,
				strings.Join(append([]string{look.name, look.scheme},
					regexp.MustCompile(`\w+`).FindAllString(kind, -1)...), "-")+".png"))
		}
	}
}

func (b *browser) picture(file string) {
	// The rest of a long table shows nothing new.
	height := inBrowser(b, chromedp.Evaluate[float64](`Math.min(document.body.offsetHeight, 2600)`))
	shot, err := chromedp.Call(b.ctx, page.CaptureScreenshot, page.CaptureScreenshotParams{
		Clip: &page.Viewport{Width: float64(b.width), Height: height, Scale: 1}, CaptureBeyondViewport: new(true),
		OptimizeForSpeed: new(true),
	})
	b.must(nil, err)
	b.must(nil, os.WriteFile(file, shot.Data, 0o644))
}

// walk follows the links from a person's first page, and examines one page of each route.
func (b *browser) walk(w *week, walked map[string]bool, more ...string) {
	// To fetch a page costs less than to show it.
	links := func(address string) []string {
		found := strings.Fields(inBrowser(b, chromedp.Evaluate[string](fmt.Sprintf(`fetch(%q).then(async r => r.status + " " +
			[...new DOMParser().parseFromString(await r.text(), "text/html").links].map(a => a.getAttribute("href")).filter(x => x[0] === "/").join(" "))`, address), chromedp.EvalAwaitPromise)))
		if found[0] != "200" {
			b.t.Errorf("%s answers %s", address, found[0])
		}
		return found[1:]
	}
	for next := slices.Concat(more, links("/")); len(next) > 0; next = next[1:] {
		route := routeOf(next[0])
		if walked[route] || strings.Contains(next[0], "download") || slices.Contains(noPages, route) {
			continue
		}
		walked[route] = true
		if !shown[route] {
			b.open(w.url(next[0]))
		}
		next = append(next, links(next[0])...)
	}
}

// noPages are the routes that send a stream or a file.
var noPages = []string{
	"/live", "/cluster/backup", "/instances/{id}/accounts.xlsx", "/audit.xlsx", "/people/{name}/stored",
	"/customers/{customer}/export",
}

// everyPage opens all that each person is offered, and fails if that leaves out a route.
func everyPage(t *testing.T, w *week) {
	b, ctx := w.dana(), t.Context()
	b.must(w.Client.PutGroup(ctx, "reviewers", apiv1.GroupMembers{Users: []string{engineer}}))
	b.must(w.Client.PutShare(ctx, "beta", "lyon",
		apiv1.ShareChange{Products: apiv1.Quantities{"cad": 60, "viewer": 60}}))
	b.must(w.Client.PutWebhook(ctx, "pager",
		apiv1.WebhookDefinition{URL: "https://" + strings.TrimPrefix(w.url("/pager"), "http://")}))
	b.must(w.Client.TestNotice(ctx, apiv1.NoticeTest{Address: "it@acme.example"}))
	b.must(w.Client.BlockPerson(client.WithExactName(ctx), "zoe@acme.example"))
	b.must(w.Client.ChangeAccount(ctx, 2, engineer, apiv1.AccountChange{State: new(apiv1.AccountStateBlocked)}))
	w.On(w.Nodes[0], "pool", "update", "plotter-paris", "--ride-out", "3600")
	w.On(w.Nodes[0], "pool", "create", "benches", "--resources", "2")
	w.On(w.Nodes[0], "pool", "seat", "disable", "benches", "2", "--reason", "Its fan is broken")
	move := apiv1.MaintenancePlan{Until: time.Now().Add(time.Hour), Reason: "Moving", Seat: "1"}
	b.must(w.Client.PlanMaintenance(ctx, "benches", move))
	desktops := w.TokenFor(apiv1.TokenCreation{Name: "lab", Role: "client", Pools: []string{"own:*"}})
	seat, err := w.Client.Hold(ctx,
		apiv1.Checkout{Pool: "plotter-paris", Product: "plotter", User: engineer, Client: "ws-2"})
	b.must(seat, err)
	defer seat.Close()
	w.Takes(apiv1.Checkout{Pool: "solver-bordeaux", Product: "solver", User: engineer, Count: 16, Queue: true}, "")
	behind, err := w.Client.Checkout(ctx, apiv1.Checkout{
		Pool: "solver-bordeaux", Product: "solver", User: "lee@acme.example", Client: "ws-3", Count: 16, Queue: true,
	})
	b.must(behind, err)
	w.On(w.Nodes[0], "pool", "update", "cad-lyon", "--guest", "kim@contractor.example=cad")
	b.click("Cluster", "Roles", "Assign a role").
		fill("Person", "fay@acme.example", "Role", "read-only").click("Assign the role", "Confirm: Assign the role")
	b.click("Keys", "Replace: the signing key", "Replace the key")

	walked := map[string]bool{}
	// No link leads to these in a company that is well, or only from the second page of a kind.
	b.walk(w, walked, "/secret", "/contracts/beta/shares", "/groups/reviewers", "/cluster/sites/bordeaux/dark",
		"/instances/2/unblock?account="+engineer, "/instances/2/admit?area=staff", "/instances/2/dormant/remove-rule",
		"/instances/2/replace-key", "/pools/cad-lyon/guest/remove?user=kim@contractor.example",
		fmt.Sprintf("/tickets/%d/front", behind.Value.Ticket.ID),
		fmt.Sprintf("/tickets/%d/remove", behind.Value.Ticket.ID),
		"/pools/cad-lyon", "/pools/cad-lyon/start", "/pools/cad-lyon/convert?project=wing",
		"/pools/cad-lyon/remove-contract", "/products/cad", "/search?q=lyon", "/people/zoe@acme.example/unblock",
		"/pools/benches/resources/1", "/pools/benches/add-seat",
		"/pools/benches/disable-seat?seat=1", "/pools/benches/enable-seat?seat=2", fmt.Sprintf("/cluster/tokens/%d/pools", desktops.ID))
	w.engineer().walk(w, walked)
	w.helpDesk().walk(w, walked)
	vendor := w.as("vendor", "staff").click("Sign out").
		signIn(w.Nodes[0], w.TokenFor(apiv1.TokenCreation{Name: "seller", Role: "vendor", Vendor: "first"}).Token)
	vendor.walk(w, walked, "/cluster/keys/vendor")
	// From here on, the company is also a vendor who hosts a customer.
	sold := "id: bolt\nrevision: 1\ncustomer: Bolt\nemail: it@bolt.example\nstart: 2026-01-01\nexpiry: 2099-12-31\n" +
		"products: {paint: {model: floating, quantity: 2}}\n"
	b.must(w.Client.AddCustomer(ctx, apiv1.CustomerOrder{Document: w.Sign(sold)}))
	w.dana().sees("Your customers", "not Recommendations").walk(w, walked, "/customers/Bolt", "/customers/Bolt/resume")
	paths, _ := consoleRoutes()
	for _, path := range paths {
		if !walked[path] && !shown[path] && !slices.Contains(noPages, path) && path != "/reports/{report}" {
			t.Errorf("the walk has not seen %s", path)
		}
	}
}
