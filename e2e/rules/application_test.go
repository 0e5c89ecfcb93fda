package rules_test

import (
	"crypto/ed25519"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/e2e/rules"
	"github.com/licet/licet/examples/dashboard"
	"github.com/licet/licet/examples/intranet"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/notify"
)

const day = 24 * time.Hour

// year is a cluster with a contract for 2026 and one instance, in which the example applications are installed.
type year struct {
	*sites
	operator *client.Client
	options  client.InstallationOptions
	// cut is the link between applications and cluster.
	cut atomic.Bool
}

func newYear(t *testing.T, seats uint64) *year {
	t.Helper()
	y := &year{sites: startSites(t, true)}
	y.operator = y.connect(client.Options{Token: tokenOf("operator"), HTTPClient: &http.Client{Transport: y.transport}})
	y.sell(1, seats)
	made, err := y.operator.CreateInstance(t.Context(), "acme", "portal", apiv1.Quantities{"primary": seats})
	check(t, err)
	mail := "Here is your key:\r\n" + regexp.MustCompile(`.{1,60}`).ReplaceAllString(made.Value.Key, "> $0\r\n") + "\r\nRegards"
	y.options = client.InstallationOptions{LicenseKey: []byte(mail), Keys: pemOf(t, y.signingKey()), Dir: t.TempDir(), Now: y.clock.now}
	y.agree()
	return y
}

func pemOf(t *testing.T, key ed25519.PrivateKey) []byte {
	t.Helper()
	text, err := signed.EncodePublicKey(key.Public().(ed25519.PublicKey))
	check(t, err)
	return text
}

func (y *year) connect(o client.Options) *client.Client {
	for _, x := range y.list {
		o.Endpoints = append(o.Endpoints, x.url())
	}
	c, err := client.New(o)
	y.must(c, err)
	y.t.Cleanup(c.Close)
	return c
}

func (y *year) application(token string) *client.Client {
	return y.connect(client.Options{Token: token, HTTPClient: &http.Client{Transport: y}})
}

func (y *year) RoundTrip(r *http.Request) (*http.Response, error) {
	if y.cut.Load() {
		return nil, &net.OpError{Op: "dial", Err: errors.New("the link is cut")}
	}
	return y.transport.RoundTrip(r)
}

func (y *year) must(_ any, err error) {
	y.t.Helper()
	check(y.t, err)
}

// sell loads a revision for this cluster, which lasts as many years as its number says.
func (y *year) sell(revision int, seats uint64, answers ...uint64) {
	y.t.Helper()
	c := &signed.Contract{
		ID: "acme", Revision: uint64(revision), Customer: "Acme", Email: "it@acme.example", Users: map[string]uint64{"primary": seats},
		Start: rules.Epoch, Expiry: rules.Epoch.AddDate(revision, 0, 0), GraceDays: 14, Answers: answers,
	}
	document, err := c.Sign(vendorKey)
	check(y.t, err)
	binding, err := c.Bind(y.leader().node.View().SigningKeys()[0]).Sign(vendorKey)
	check(y.t, err)
	y.must(y.operator.PutContract(y.t.Context(), document+"\n"+binding))
}

func (y *year) resize(seats uint64) {
	y.t.Helper()
	y.must(y.operator.ResizeInstance(y.t.Context(), 1, apiv1.Quantities{"primary": seats}))
}

// sync lists people, whose places in the list are their permanent ids.
func (y *year) sync(names ...string) {
	y.t.Helper()
	var list []apiv1.ListedAccount
	for i, name := range names {
		list = append(list, apiv1.ListedAccount{Name: name, Area: "primary", ExternalID: fmt.Sprint(i)})
	}
	y.must(y.operator.SyncAccounts(y.t.Context(), 1, list, client.BlockMissing(5)))
}

func visit(app http.Handler, request string) string {
	method, path, _ := strings.Cut(request, " ")
	w := httptest.NewRecorder()
	app.ServeHTTP(w, httptest.NewRequest(method, path, http.NoBody))
	return w.Body.String()
}

// shows wants some words on a page, and no command.
func (y *year) shows(app http.Handler, request, want string) {
	y.t.Helper()
	if got := visit(app, request); !strings.Contains(got, want) || strings.Contains(got, "`") {
		y.t.Fatalf("on %s, %s shows %q instead of %q", y.clock.now(), request, got, want)
	}
}

// mailed waits for the one notice with a subject.
func (y *year) mailed(subject string) {
	y.t.Helper()
	y.eventually("one notice says "+subject, func() error {
		var all string
		for _, n := range y.leader().node.View().Notices(0, 100) {
			all += notify.Compose(n).Subject + "\n"
		}
		if strings.Count(all, subject) != 1 {
			return errors.New(all)
		}
		return nil
	})
}

// installed is an example that runs.
type installed struct {
	http.Handler
	*client.Installation
}

type installer func(client.InstallationOptions) (installed, error)

func (y *year) install(open installer) installed {
	y.t.Helper()
	app, err := open(y.options)
	check(y.t, err)
	y.t.Cleanup(app.Close)
	return app
}

func (y *year) renew(app installed) {
	y.t.Helper()
	check(y.t, app.Renew(y.t.Context()))
}

func (y *year) wrongKeys(t *testing.T, open installer) {
	t.Helper()
	forged, err := (&signed.LicenseKey{
		Cluster: "c", Serial: 1, Contract: "acme", Revision: 1, Expiry: rules.Epoch,
		Allocation: map[string]uint64{"primary": 99},
	}).Sign(strangerKey)
	check(t, err)
	for want, edit := range map[string]func(*client.InstallationOptions){
		"no complete license key":           func(o *client.InstallationOptions) { o.LicenseKey = []byte("Dear customer") },
		"its end is missing":                func(o *client.InstallationOptions) { o.LicenseKey = o.LicenseKey[:200] },
		"not from this license server":      func(o *client.InstallationOptions) { o.LicenseKey = []byte(forged) },
		"does not match this application's": func(o *client.InstallationOptions) { o.Keys = pemOf(t, strangerKey) },
	} {
		o := y.options
		edit(&o)
		if _, err := open(o); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v instead of %q", err, want)
		}
	}
	if _, err := os.Stat(filepath.Join(y.options.Dir, "permit.json")); err == nil {
		t.Error("a wrong key left a permit")
	}
}

// outage cuts the link for longer and longer, and restarts the application meanwhile (I7).
func (y *year) outage(open installer, app installed) installed {
	y.renew(app)
	y.cut.Store(true)
	began := y.clock.now()
	for _, lasted := range []time.Duration{time.Minute, time.Hour, 3 * day} {
		y.clock.set(began.Add(lasted))
		y.shows(app, "POST /login/ann", "Welcome")
	}
	app.Close()
	app = y.install(open)
	y.shows(app, "POST /login/ann", "Welcome")
	y.shows(app, "GET /admin", "Logins work until "+began.Add(7*day).Format(time.DateOnly))
	y.clock.set(began.Add(7 * day))
	y.shows(app, "POST /login/ann", "out of contact with the license server for too long")
	y.cut.Store(false)
	y.renew(app)
	y.shows(app, "POST /login/ann", "Welcome")
	return app
}

// end plays expiry, grace, the end, and a new contract that answers the first request.
func (y *year) end(app installed, seats uint64) {
	for _, step := range []struct {
		days               int
		mail, admin, login string
	}{
		{340, "expires in 25 days", "expires on 2027-01-01", "Welcome"},
		{365, "the grace period ends on 2027-01-15", "grace period ends on 2027-01-15", "Welcome"},
		{379, "has ended", "expired on 2027-01-15", "The license has expired"},
	} {
		y.clock.set(rules.Epoch.AddDate(0, 0, step.days))
		y.renew(app)
		y.mailed(step.mail)
		y.shows(app, "GET /admin", step.admin)
		y.shows(app, "POST /login/ann", step.login)
	}
	y.sell(2, seats, 1)
	y.resize(seats)
	y.renew(app)
	y.shows(app, "POST /login/ann", "Welcome")
	if a, err := app.Requests(y.t.Context()); err != nil || a.Value.Requests[0].State != "answered" {
		y.t.Fatalf("the request: %+v, %v", a, err)
	}
}

// rotation replaces the key that the application was given, and restarts it.
func (y *year) rotation(open installer, app installed) installed {
	former := signed.KeyID(y.leader().node.View().SigningKeys()[0])
	y.must(y.operator.RotateSigningKey(y.t.Context()))
	y.agree()
	y.renew(app)
	y.sell(3, 30)
	y.must(y.operator.RetireSigningKey(y.t.Context(), former))
	y.agree()
	app.Close()
	app = y.install(open)
	y.renew(app)
	y.shows(app, "POST /login/ann", "Welcome")
	return app
}

func (y *year) removal(open installer, app installed) {
	y.must(y.operator.RemoveInstance(y.t.Context(), 1))
	if err := app.Renew(y.t.Context()); client.CodeOf(err) != apiv1.CodeInstanceRemoved {
		y.t.Fatalf("the renewal of a removed instance: %v", err)
	}
	y.shows(app, "POST /login/ann", "has been revoked")
	if _, err := open(y.options); err == nil {
		y.t.Fatal("a removed instance starts again")
	}
}

// A year of the application whose accounts the cluster keeps. It trusts the cluster's key.
func TestYearOfTheIntranet(t *testing.T) {
	if testing.Short() {
		t.Skip("long: it plays a year")
	}
	t.Parallel()
	virtually(t, yearOfTheIntranet)
}

func yearOfTheIntranet(t *testing.T) {
	y := newYear(t, 4)
	token, err := y.operator.CreateToken(t.Context(), apiv1.TokenCreation{
		Name: "portal", Role: apiv1.AccessRoleInstance, Instance: 1, ReadOnly: true,
	})
	check(t, err)
	open := func(o client.InstallationOptions) (installed, error) {
		a, err := intranet.Open(t.Context(), y.application(token.Value.Token), o)
		if err != nil {
			return installed{}, err
		}
		return installed{a, &a.License.Installation}, nil
	}
	y.wrongKeys(t, open)
	app := y.install(open)
	y.shows(app, "GET /admin", "4 of 4 left")

	y.sync("ann", "bob", "cid", "dan", "eve")
	y.shows(app, "POST /login/Ann", "Welcome")
	y.shows(app, "POST /login/eve", "waiting for a free license")
	y.sync("ann", "rob", "cid", "dan", "eve")
	y.shows(app, "POST /login/rob", "Welcome")
	y.shows(app, "POST /login/bob", "no account")
	y.shows(app, "POST /admin/more", "5 more")

	y.resize(2)
	y.renew(app)
	y.shows(app, "GET /admin", "2 users must be blocked")
	y.mailed("2 users must be blocked")
	y.must(y.operator.ChangeAccount(t.Context(), 1, "dan", apiv1.AccountChange{State: new(apiv1.AccountStateBlocked)}))
	y.shows(app, "GET /admin/accounts", "ann last logged in on 2026-01-01\ncid has never logged in\n"+
		"dan was blocked by an administrator\neve is waiting for a seat\n")

	app = y.outage(open, app)
	y.end(app, 9)
	y.sync("ann", "rob", "cid", "dan", "eve")
	y.shows(app, "POST /login/eve", "Welcome")
	y.shows(app, "POST /login/dan", "An administrator has blocked")
	y.removal(open, y.rotation(open, app))
}

// A year of the application that keeps its own accounts. It has no token, and trusts its vendor's key.
func TestYearOfTheDashboard(t *testing.T) {
	if testing.Short() {
		t.Skip("long: it plays a year")
	}
	t.Parallel()
	virtually(t, yearOfTheDashboard)
}

func yearOfTheDashboard(t *testing.T) {
	y := newYear(t, 4)
	y.options.Keys = pemOf(t, vendorKey)
	open := func(o client.InstallationOptions) (installed, error) {
		a, err := dashboard.Open(t.Context(), y.application(""), o)
		if err != nil {
			return installed{}, err
		}
		return installed{a, &a.License.Installation}, nil
	}
	y.wrongKeys(t, open)
	app, worker := y.install(open), y.install(open)
	for i, name := range []string{"ann", "bob", "cid"} {
		y.shows(app, "PUT /admin/accounts/"+name, fmt.Sprint(3-i, " of 4 left"))
	}

	other := make(chan string, 1)
	go func() { other <- visit(worker, "PUT /admin/accounts/eve") }()
	both := slices.Sorted(slices.Values([]string{visit(app, "PUT /admin/accounts/dan"), <-other}))
	if !strings.Contains(both[0], "No license is free") || !strings.Contains(both[1], "0 of 4 left") {
		t.Fatalf("two workers asked for the last seat: %q", both)
	}
	worker.Close()
	y.shows(app, "PUT /admin/accounts/fay", "ask the vendor for more")
	y.must(app.RequestSeats(t.Context(), "primary", 5, ""))

	y.resize(2)
	y.renew(app)
	y.shows(app, "GET /admin", "2 users must be blocked")
	y.mailed("2 users must be blocked")
	y.shows(app, "DELETE /admin/accounts/bob", "1 user must be blocked")
	y.shows(app, "DELETE /admin/accounts/cid", "0 of 2 left")

	app = y.outage(open, app)
	y.end(app, 9)
	y.shows(app, "PUT /admin/accounts/fay", "6 of 9 left")
	y.removal(open, y.rotation(open, app))
}
