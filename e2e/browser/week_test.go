//go:build suites

package browser

import (
	"path/filepath"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/e2e/company"
	. "github.com/licet/licet/e2e/harness"
)

// chapters are the parts of the week. They share one company, and each also runs alone.
var chapters = []struct {
	name string
	play func(*testing.T, *week)
}{
	{"first look", firstLook},
	{"purchases", furtherPurchases},
	{"a refusal", refusedColleague},
	{"products", productsAndTheirVerdicts},
	{"sessions", endedSessions},
	{"administration", administration},
	{"a renewal", renewal},
	{"a pool's past", poolsPastAndQueue},
	{"every page", everyPage},
}

// engineer has no role, and is one of the company's people.
const engineer = "user-2@acme.example"

// week is the company of `make demo`, with the people who use its console.
type week struct {
	*Cluster
	issuer   *OpenID
	chromium *browser
	// browsers has those who have signed in so far.
	browsers map[string]*browser
}

// One node and 25 days are the least that gives the verdicts of the demo.
func TestBrowserWeek(t *testing.T) {
	w := &week{issuer: StartOpenID(t), chromium: newBrowser(t), browsers: map[string]*browser{}}
	s, now := w.issuer.Setup(), time.Now()
	s.Nodes, s.Set["oidc.roles"] = Sites[:1], YAMLList([]string{"operator ops", "site-operator?only=help-desk desk"})
	if *readmePicture != "" {
		s.Nodes = Sites
	}
	w.Cluster = StartCluster(t, s)
	w.Fill(company.Options{Size: company.Small, From: historyBegins(now), Until: now, Busy: true})
	w.StartAll()
	for _, x := range chapters {
		t.Run(x.name, func(chapter *testing.T) {
			w.T = chapter
			defer func() { w.T = t }()
			x.play(chapter, w)
		})
	}
}

// The administrators dana and omar, the help desk and the engineer, each at their first page.
func (w *week) dana() *browser     { return w.as("dana", "ops") }
func (w *week) omar() *browser     { return w.as("omar", "ops") }
func (w *week) helpDesk() *browser { return w.as("desk", "desk") }
func (w *week) engineer() *browser { return w.as("user-2", "staff") }

// as is the browser of NAME@acme.example, who signs in with the company account if need be.
func (w *week) as(name, group string) *browser {
	t := w.T.(*testing.T)
	t.Helper()
	if w.browsers[name] == nil {
		w.browsers[name] = w.chromium.another()
	}
	b := w.browsers[name]
	b.t = t
	// A page that stays open would go on following the cluster.
	t.Cleanup(func() { inBrowser(b.at(laptop), chromedp.Navigate("about:blank")) })
	if b.open(w.url("/")).eval("location.pathname") == "/sign-in" {
		w.issuer.SignsIn(t, name, group, nil)
		b.click("Sign in with your company account")
	}
	return b
}

func (w *week) url(path string) string { return w.Nodes[0].URL() + path }

// firstLook is the overview on a laptop, a list in another order, and a seat ended from a phone.
func firstLook(t *testing.T, w *week) {
	b := w.dana().sees("seats in use", "Due soon", "Europe/Paris")
	if *readmePicture != "" {
		// The list of products waits for the recommendations, which the overview doesn't.
		b.click("Products", "Overview").sees("Prepare the renewal", "not is drawing")
		height := inBrowser(b, chromedp.Evaluate[int64](`document.querySelector("footer").offsetTop - 16`))
		inBrowser(b.hover("h1"), chromedp.EmulateViewport(laptop, height))
		b.saveScreen(*readmePicture)
		b.click("Products", "render").sees("Weekly pattern").hover("h1")
		b.saveToFirstChart(filepath.Join(filepath.Dir(*readmePicture), "reports.png"))
		return
	}
	size := inBrowser(b,
		chromedp.Evaluate[int](`performance.getEntries().filter(e => e.initiatorType !== "fetch").reduce((sum, e) => sum + (e.decodedBodySize ?? 0), 0)`))
	if size < 5000 || size > 100_000 {
		t.Errorf("the first page has %d bytes", size)
	}
	first := func() string { return b.eval(`document.querySelector("td").textContent`) }
	b.click("Pools", "Sort by Pool", "Sort by Pool")
	if first() != "viewer-paris" && first() != "viewer-lyon" {
		t.Errorf("the last pool is %s", first())
	}
	w.Takes(apiv1.Checkout{Pool: "plotter-paris", Product: "plotter", User: "guest@acme.example", Client: "kiosk"}, "")
	b.at(phone).click("plotter-paris", "Revoke: guest@acme.example on kiosk", "Confirm: Revoke the seat").
		sees("The seat of guest@acme.example on", "was revoked")
}

// endedSessions has an administrator sign out in one window, with a form open in another.
func endedSessions(t *testing.T, w *week) {
	b := w.omar().click("Cluster", "Tokens", "Create a token").fill("Name", "night-shift", "Role", "auditor")
	inBrowser(b, chromedp.Evaluate[string](`fetch("/sign-out", {method: "POST", redirect: "manual"}).then(r => r.type)`,
		chromedp.EvalAwaitPromise))
	b.click("Create the token").sees("Your input has been kept", "not Sign out")
	w.issuer.SignsIn(t, "omar", "ops", nil)
	name := b.click("Sign in with your company account").sees("Nothing has changed yet").value("Name")
	if name != "night-shift" || b.value("Role") != "auditor" {
		t.Errorf("the form has %q as %q", name, b.value("Role"))
	}
	secret := b.click("Create the token").value("Token")
	b.load(chromedp.Reload()).sees("only once")
	if b.eval(`document.documentElement.outerHTML.includes("`+secret+`") + ""`) != "false" {
		t.Error("a reload shows the token again")
	}

	b.click("Sign out").sees("You have signed out", "not omar")
	b.load(chromedp.NavigateBack()).sees("Sign in", "not omar")
	b.open(w.url("/pools")).fill("Token", secret).click("Sign in").sees("night-shift · auditor", "cad-lyon").click("Sign out")
}
