package api_test

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/client/desktop/sidecar"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/signed"
)

// webApp is an installation that has only a token, and asks the license service.
type webApp struct {
	*fixture
	service  *sidecar.Service
	options  client.InstallationOptions
	secret   string
	ownUsers bool
	// old makes the node behave like release 0.5.0.
	down, hanging, old atomic.Bool
}

func forWiki(c *signed.Contract) { c.Application = "wiki" }

func newWebApp(t testing.TB, users uint64, terms ...func(*signed.Contract)) *webApp {
	w := &webApp{fixture: newFixture(t)}
	w.orderUsers("first", 1, users, append(terms, forWiki)...)
	w.create("first", "wiki", users).want(201)
	w.secret = w.token(`"name":"wiki","role":"instance","instance":1`).Token
	vendor, _ := signed.EncodePublicKey(public(vendorKey))
	w.options = client.InstallationOptions{Keys: vendor, Dir: t.TempDir(), Now: w.node.Wall}
	return w
}

func (w *webApp) RoundTrip(r *http.Request) (*http.Response, error) {
	r = r.Clone(r.Context())
	switch {
	case w.down.Load():
		return nil, &net.OpError{Op: "dial", Err: syscall.ECONNREFUSED}
	case w.hanging.Load():
		<-r.Context().Done()
		return nil, r.Context().Err()
	case w.old.Load():
		r.Header.Set("Licet-Proof-Version", "2")
		r.Header.Del("Licet-Sender")
	}
	recorder := httptest.NewRecorder()
	w.handler.ServeHTTP(recorder, r)
	return recorder.Result(), nil
}

func (w *webApp) open() error {
	if w.service != nil {
		w.service.Close()
	}
	c, err := client.New(client.Options{
		Endpoints: []string{"http://licet.example"}, Token: w.secret, HTTPClient: &http.Client{Transport: w},
	})
	if err != nil {
		return err
	}
	open := sidecar.OpenRoster
	if w.ownUsers {
		open = sidecar.OpenHeadcount
	}
	if w.service, err = open(w.t.Context(), c, w.options); err == nil {
		w.t.Cleanup(w.service.Close)
	}
	return err
}

func (w *webApp) restart() {
	w.t.Helper()
	if err := w.open(); err != nil {
		w.t.Fatal(err)
	}
}

func (w *webApp) ask(action, body string) *httptest.ResponseRecorder {
	got := httptest.NewRecorder()
	r := httptest.NewRequestWithContext(w.t.Context(), http.MethodPost, "/v1/"+action, strings.NewReader(body))
	w.service.ServeHTTP(got, r)
	return got
}

func (w *webApp) wants(action, body string, status int, part string) {
	w.t.Helper()
	got := w.ask(action, body)
	text := got.Body.String()
	allowed := strings.Contains(text, `"allowed":true`)
	if got.Code != status || !strings.Contains(text, part) || allowed != (status == 200) {
		w.t.Errorf("%s %.80s: got %d %s, want %d and %s", action, body, got.Code, text, status, part)
	}
}

// I11
func TestServiceSaysWhatWasBought(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		sets := func(values map[string]string) func(*signed.Contract) {
			return func(c *signed.Contract) { c.Values = values }
		}
		w := newWebApp(t, 3, fortnightTrial, sets(map[string]string{"edition": "all", "banner": "yes"}))
		w.restart()
		w.wants("status", "", 200, `"trial":true,"values":{"banner":"yes","edition":"all"}`)
		w.orderUsers("paid", 1, 3, forWiki, sets(map[string]string{"edition": "basic", "sso": "yes"}))
		w.orderUsers("plus", 1, 3, forWiki)
		w.orderUsers("better", 1, 3, forWiki, sets(map[string]string{"edition": "pro"}), func(c *signed.Contract) {
			c.Start = epoch.AddDate(0, 0, 1)
		})
		w.wants("renew", "", 200, `"trial":false,"values":{"edition":"basic","sso":"yes"}`)
		w.daysPass(2)
		w.wants("renew", "", 200, `"trial":false,"values":{"edition":"pro","sso":"yes"}`)

		released := into[apiv1.Permit](w.get("/v1/instances/1/permit").want(200)).Permit.Document
		if kind := signed.Kind(released); kind != "licet-permit-v1" {
			t.Errorf("a released client gets %s, want the first format", kind)
		}
	})
}

// A8, I7, I11: after a restart in an outage, the service gives the answers that the cluster would give.
func TestServiceAdmitsTheSameUsersOffline(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWebApp(t, 9)
		w.orderUsers("fair", 1, 0, forWiki, expiringIn(2), func(c *signed.Contract) {
			c.Users, c.GraceDays = map[string]uint64{"guests": 1}, 0
		})
		list := threeUsers + "gus,guests\nZoë O'Neil,primary\n"
		w.do(request{method: "POST", path: "/v1/instances/1/imports", body: list}).want(200)
		w.restart()
		// The service hears of these changes only through the logins.
		w.send("POST", "/v1/instances/1/accounts", apiv1.AccountCreation{Name: "dan", Area: "primary"}).want(201)
		block := apiv1.AccountChange{State: new(apiv1.AccountStateBlocked)}
		w.send("PATCH", "/v1/instances/1/accounts/bob", block).want(200)
		w.wants("add", `{"user":"bob","area":"primary"}`, 403, `They are blocked.","next":"Ask your license`)
		w.wants("login", `{"user":"dan"}`, 200, `"area":"primary"`)
		w.wants("login", `{"user":"gus"}`, 200, `"area":"guests"`)
		<-time.After(2 * time.Second)
		w.down.Store(true)
		w.daysPass(3)
		w.restart()
		for name, want := range map[string]bool{
			"ann": true, " 'ANN' ": true, "dan": true, "ZOE\u0308 O\u2019NEIL": true,
			"bob": false, "gus": false, "zoe o'neil": false, "ann@acme.example": false,
		} {
			login := w.send("POST", "/v1/instances/1/logins", apiv1.LoginQuestion{Name: name})
			online := into[apiv1.Login](login).Allowed
			offline := w.ask("login", `{"user":"`+name+`"}`).Code == http.StatusOK
			if online != want || offline != want {
				t.Errorf("%q: online %t, offline %t, want %t", name, online, offline, want)
			}
		}
	})
}

// I7
func TestServiceRejectsDamagedPermits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWebApp(t, 3)
		w.do(request{method: "POST", path: "/v1/instances/1/imports", body: threeUsers}).want(200)
		w.restart()
		file := filepath.Join(w.options.Dir, "permit.json")
		content, _ := os.ReadFile(file)
		saved := string(content)
		w.down.Store(true)
		for what, damaged := range map[string]string{
			"empty": "", "null": "null", "cut": saved[:len(saved)/2],
			"swapped":    strings.Replace(saved, `"ann","bob"`, `"bob","ann"`, 1),
			"joined":     strings.Replace(saved, `"ann","bob"`, `"ann\nbob"`, 1),
			"relabelled": strings.Replace(saved, "permit-v2", "permit-v1", 1),
		} {
			if err := os.WriteFile(file, []byte(damaged), 0o600); err != nil {
				t.Fatal(err)
			}
			if w.open() == nil {
				t.Errorf("the service starts with a permit that is %s, want an error", what)
			}
		}
		w.down.Store(false)
		w.restart()
		w.wants("login", `{"user":"ann"}`, 200, "")
	})
}

// I3, I12: the token decides which instance this is, whatever the directory has.
func TestServiceFollowsItsToken(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWebApp(t, 3)
		w.old.Store(true)
		w.restart()
		w.wants("add", `{"user":"ann","area":"primary"}`, 200, "")
		w.wants("add", `{"user":"Ann","area":"primary"}`, 200, "")
		w.orderUsers("chat", 1, 3)
		w.create("chat", "chat", 3).want(201)
		w.secret = w.token(`"name":"chat","role":"instance","instance":2`).Token
		w.restart()
		w.wants("login", `{"user":"ann"}`, 403, "account_not_found")
		w.wants("add", `{"user":"bob","area":"primary"}`, 200, "")
		w.do(request{method: "DELETE", path: "/v1/instances/2"}).want(200)
		w.restart()
		w.wants("login", `{"user":"bob"}`, 403, "instance_removed")
		w.secret = w.token(`"name":"reader","role":"instance","instance":1,"read_only":true`).Token
		if err := w.open(); err == nil || !strings.Contains(err.Error(), "isn't read-only") {
			t.Errorf("with a read-only token: %v, want an explanation", err)
		}
	})
}

// I5, I6, I12
func TestServiceCountsOwnUsers(t *testing.T) {
	for _, old := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			w := newWebApp(t, 3)
			w.ownUsers = true
			w.old.Store(old)
			w.restart()
			const third = `{"area":"primary","active":{"primary":2}}`
			var workers sync.WaitGroup
			got := make([]int, 4)
			for n := range got {
				workers.Go(func() { got[n] = w.ask("add", third).Code })
			}
			workers.Wait()
			slices.Sort(got)
			if !slices.Equal(got, []int{200, 403, 403, 403}) {
				t.Errorf("four workers want the last license: %v, want one success", got)
			}
			w.wants("report", `{"active":{"primary":3}}`, 200, "")
			w.wants("add", third, 403, "seat_limit_reached") // this worker counted before the report
			w.restart()
			w.wantInstances("3/3")
			w.wants("report", `{"active":{"primary":2}}`, 200, "")
			w.wants("add", third, 200, "")
			w.hanging.Store(true)
			w.restart()
			w.wants("login", "", 200, "")
			w.wants("add", third, 503, "unreachable")
		})
	}
}

// I12, I13: production keeps its count beside a staging copy, and keeps working when the license key is replaced.
func TestServiceBesideACopy(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWebApp(t, 3)
		w.ownUsers = true
		w.restart()
		w.wants("report", `{"active":{"primary":3}}`, 200, "")
		staging := &webApp{fixture: w.fixture, options: w.options, secret: w.secret, ownUsers: true}
		staging.options.Dir = t.TempDir()
		if err := os.CopyFS(staging.options.Dir, os.DirFS(w.options.Dir)); err != nil {
			t.Fatal(err)
		}
		staging.restart()
		staging.wants("report", `{"active":{"primary":0}}`, 200, "")
		w.wantInstances("3/3")
		// Even if production has been silent for too long, its count is back before it adds anybody.
		w.daysPass(1)
		w.wants("add", `{"area":"primary","active":{"primary":3}}`, 403, "seat_limit_reached")
		w.restart()
		w.do(request{method: "POST", path: "/v1/instances/1/key"}).want(200)
		w.wants("report", `{"active":{"primary":2}}`, 200, "")
		w.wantInstances("2/3")
		w.wants("add", `{"area":"primary","active":{"primary":2}}`, 200, "")
	})
}

func TestServiceRefusesMisspeltAreas(t *testing.T) {
	w := newWebApp(t, 3)
	w.ownUsers = true
	w.restart()
	w.wants("report", `{"active":{"primary":2}}`, 200, "")
	w.wants("report", `{"active":{"primay":2}}`, 400, "no area primay")
	w.wants("add", `{"area":"primay","active":{"primay":2}}`, 400, "no area primay")
	w.wants("renew", "", 200, "primary: 1 of 3 left.")
	w.wants("report", `{"active":{"primary":2,"former":1}}`, 200, "")
	w.wants("report", `{"active":{"former":1}}`, 200, "")
}

// I15
func TestServiceShowsTheOverdraft(t *testing.T) {
	w := newWebApp(t, 2, func(c *signed.Contract) { c.UserOverdraft = map[string]uint64{"primary": 3} })
	w.restart()
	w.wants("status", "", 200, "2 of 2 left. Overdraft, which the vendor can bill: 0 of 3 in use.")
	w.do(request{method: "POST", path: "/v1/instances/1/imports", body: threeUsers}).want(200)
	w.wants("renew", "", 200, "0 of 2 left. Overdraft, which the vendor can bill: 1 of 3 in use.")
	w.wants("status", "", 200, `{"allocation":2,"active":3,"overdraft":3}`)
}

// M8
func TestServiceNamesTheContactOfASuspension(t *testing.T) {
	_, admin, _ := hostedWithUsers(t)
	w := &webApp{fixture: admin.f}
	w.secret = w.token(`"name":"wiki","role":"instance","instance":1`).Token
	key, _ := signed.EncodePublicKey(w.node.view().SigningKeys()[0])
	w.options = client.InstallationOptions{Keys: key, Dir: t.TempDir(), Now: w.node.Wall}
	admin.operator().ask("POST", "customers/Bolt/suspend", `{"contact":"billing@north.example"}`).want(200)
	w.restart()
	const want = "Contact billing@north.example."
	w.wants("add", `{"user":"bob","area":"primary"}`, 200, "")
	w.wants("login", `{"user":"bob"}`, 403, want)
	if got := w.ask("status", "").Body.String(); !strings.Contains(got, want) {
		t.Errorf("the status is %s, want %q", got, want)
	}
}

func TestServiceReportsAnOutageOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWebApp(t, 3)
		var failing []bool
		w.options.OnProblem = func(err error) { failing = append(failing, err != nil) }
		w.restart()
		for _, down := range []bool{false, true, true, false, false} {
			w.down.Store(down)
			w.ask("renew", "")
		}
		if !slices.Equal(failing, []bool{true, false}) {
			t.Errorf("got %v, want one failure and one recovery", failing)
		}
	})
}

func TestServiceExplainsMalformedRequests(t *testing.T) {
	w := newWebApp(t, 3)
	w.restart()
	w.wants("report", "", 404, "Use one of /v1/add, /v1/login")
	w.wants("add", `{"user":"","area":"primary"}`, 400, "missing")
	w.wants("remove", `{"user":""}`, 400, "")
	for body, want := range map[string]string{
		"": "is missing", `{"user":null}`: "is missing", `{"user":7}`: "not a string", `{"User":"ann"}`: "not expected",
		"user=ann": "not a JSON object", "[]": "not a JSON object", "{\"user\":\"\xe9\"}": "UTF-8",
		strings.Repeat(" ", 16385): "longer than 16384",
	} {
		w.wants("login", body, 400, want)
	}
	w.ownUsers = true
	w.restart()
	w.wants("login", `{"user":"ann"}`, 400, "not expected")
	w.wants("add", `{"area":"primary","active":{"primry":3}}`, 400, "no count for the area")
	for _, count := range []string{"-1", "1.5", "null", `"3"`, "1000000001"} {
		w.wants("report", `{"active":{"primary":`+count+`}}`, 400, "whole number")
	}
}

// BenchmarkServiceLogin measures logins of 50,000 users, each over a new connection to the socket. They must take
// less than 5 ms.
func BenchmarkServiceLogin(b *testing.B) {
	const users = 50_000
	w := newWebApp(b, users)
	for part := range 10 {
		list := &fsmpb.ImportAccounts{Serial: 1}
		for n := part; n < users; n += 10 {
			list.Accounts = append(list.Accounts, &fsmpb.ListedAccount{Name: fmt.Sprint("user", n), Area: "primary"})
		}
		w.node.propose(b, &fsmpb.Body{Kind: &fsmpb.Body_ImportAccounts{ImportAccounts: list}})
	}
	for _, state := range []string{"up", "down", "hanging"} {
		w.down.Store(false)
		w.restart()
		w.down.Store(state == "down")
		w.hanging.Store(state == "hanging")
		worker := serveOnSocket(b, w.service)
		b.Run(state, func(b *testing.B) {
			var took []time.Duration
			for n := 0; b.Loop(); n++ {
				began := time.Now()
				body := strings.NewReader(fmt.Sprintf(`{"user":"user%d"}`, n%users))
				r, _ := http.NewRequestWithContext(b.Context(), http.MethodPost, "http://licet/v1/login", body)
				got, err := worker.Do(r)
				if err != nil || got.Body.Close() != nil || got.StatusCode != http.StatusOK {
					b.Fatalf("got %v, %v; want status 200", got, err)
				}
				took = append(took, time.Since(began))
			}
			slices.Sort(took)
			b.ReportMetric(float64(took[len(took)/2].Microseconds()), "median-µs")
			b.ReportMetric(float64(took[len(took)*99/100].Microseconds()), "p99-µs")
		})
	}
}

func serveOnSocket(b *testing.B, handler http.Handler) *http.Client {
	path := filepath.Join(b.TempDir(), "s")
	listener, err := new(net.ListenConfig).Listen(b.Context(), "unix", path)
	if err != nil {
		b.Fatal(err)
	}
	server := &httptest.Server{Listener: listener, Config: &http.Server{Handler: handler, ReadTimeout: time.Minute}}
	server.Start()
	b.Cleanup(server.Close)
	dial := func(ctx context.Context, _, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, "unix", path)
	}
	return &http.Client{Transport: &http.Transport{DialContext: dial, DisableKeepAlives: true}}
}
