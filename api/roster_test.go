package api_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/signed"
)

// roundTrip is the duration of a portal's request, in virtual time.
const roundTrip = 100 * time.Millisecond

// portal is an application with accounts for ann and bob, and its connection to a node.
type portal struct {
	*fixture
	*client.Roster
	client  *client.Client
	options client.InstallationOptions
	// logins counts the login requests. shift moves the application's clock.
	logins, shift atomic.Int64
	// silent drops all responses. forged answers every login with ann's response, renamed to eve.
	silent, forged atomic.Bool
}

func (p *portal) RoundTrip(r *http.Request) (*http.Response, error) {
	if strings.HasSuffix(r.URL.Path, "/logins") {
		p.logins.Add(1)
	}
	if p.silent.Load() {
		<-r.Context().Done()
		return nil, r.Context().Err()
	}
	<-time.After(roundTrip)
	w := httptest.NewRecorder()
	if p.forged.Load() {
		p.handler.ServeHTTP(w, request{method: "POST", path: r.URL.Path, body: `{"name":"ann"}`}.http(r.Context()))
		w.Body = bytes.NewBufferString(strings.Replace(w.Body.String(), `"ann"`, `"eve"`, 1))
	} else {
		p.handler.ServeHTTP(w, r.Clone(r.Context()))
	}
	return w.Result(), nil
}

func withPortal(t *testing.T, test func(*testing.T, *portal)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		p, began := &portal{fixture: newFixture(t)}, time.Now()
		p.putContract("acme", 1, map[string]uint64{"primary": 100_000})
		p.options = client.InstallationOptions{
			LicenseKey: []byte(into[apiv1.Instance](p.create("acme", "portal", 100_000).want(201)).Key), Dir: t.TempDir(),
			Keys: []byte(into[apiv1.Keys](p.get("/v1/keys")).SigningKeys[0].Pem),
			Now:  func() time.Time { return epoch.Add(time.Since(began) + time.Duration(p.shift.Load())) },
		}
		p.do(request{method: "POST", path: "/v1/instances/1/imports", body: "name,area\nann,primary\nbob,primary\n"}).want(200)
		own := p.token(`"name":"portal","role":"instance","instance":1`).Token
		var err error
		p.client, err = client.New(client.Options{
			Endpoints: []string{"http://licet.example"}, Token: own, HTTPClient: &http.Client{Transport: p},
		})
		if err == nil {
			p.Roster, err = p.client.OpenRoster(t.Context(), p.options)
		}
		if err != nil {
			t.Fatal(err)
		}
		defer p.Close()
		test(t, p)
	})
}

// costs logs a user in, and asserts the result, the time taken and the number of requests.
func (p *portal) costs(name string, want error, wait time.Duration, requests int64) {
	p.t.Helper()
	p.logins.Store(0)
	began := time.Now()
	err := p.MayLogIn(p.t.Context(), name)
	took := time.Since(began)
	<-time.After(time.Second) // virtual time for background work
	if !errors.Is(err, want) || took != wait || p.logins.Load() != requests {
		p.t.Errorf("%s: %v after %s and %d requests; want %v after %s and %d", name, err, took, p.logins.Load(), want, wait, requests)
	}
}

// A login costs at most one request. It doesn't wait while the permit is fresh or the cluster is
// known to be down (I7).
func TestCostOfALogin(t *testing.T) {
	withPortal(t, func(t *testing.T, p *portal) {
		p.costs("ann", nil, 0, 1)
		p.costs(" ANN", nil, 0, 0)
		p.costs("cid", signed.DeniedNoAccount, roundTrip, 1)
		p.costs("", signed.DeniedNoAccount, roundTrip, 1)
		p.send("POST", "/v1/instances/1/accounts", apiv1.AccountCreation{Name: "cid", Area: "primary"}).want(201)
		p.costs("cid", nil, roundTrip, 1)
		p.costs("cid", nil, 0, 0)

		p.send("PATCH", "/v1/instances/1/accounts/ann", apiv1.AccountChange{State: new(apiv1.AccountStateBlocked)}).want(200)
		<-time.After(5 * time.Minute)
		p.costs("ann", signed.DeniedBlocked, roundTrip, 1)

		p.silent.Store(true)
		p.costs("ann", signed.DeniedUnconfirmed, 2*time.Second, 1)
		p.costs("ann", signed.DeniedUnconfirmed, 0, 0)
		<-time.After(time.Hour)
		p.costs("bob", nil, 0, 0)
		p.silent.Store(false)
		<-time.After(time.Minute)
		if err := p.Status().Problem; err != nil {
			t.Errorf("a minute after the outage: %v", err)
		}
		p.costs("bob", nil, 0, 1)
	})
}

// A caller who gives up doesn't make the roster take the cluster for unreachable.
func TestCancelledRenewalIsNoOutage(t *testing.T) {
	withPortal(t, func(_ *testing.T, p *portal) {
		p.send("POST", "/v1/instances/1/accounts", apiv1.AccountCreation{Name: "cid", Area: "primary"}).want(201)
		ctx, cancel := context.WithCancel(p.t.Context())
		time.AfterFunc(roundTrip, cancel)
		p.silent.Store(true)
		if err := p.Renew(ctx); err == nil {
			p.t.Error("the cancelled renewal has succeeded")
		}
		p.silent.Store(false)
		p.costs("cid", nil, roundTrip, 1)
	})
}

// Nobody gets in by altering a response, editing the permit file or turning back the clock (I7).
func TestPermitsCannotBeEdited(t *testing.T) {
	withPortal(t, func(t *testing.T, p *portal) {
		p.forged.Store(true)
		p.costs("eve", signed.DeniedUnconfirmed, roundTrip, 1)
		p.forged.Store(false)

		p.silent.Store(true)
		p.shift.Store(int64(8 * 24 * time.Hour))
		p.costs("ann", signed.DeniedOffline, 2*time.Second, 1)
		p.shift.Store(0)
		p.costs("ann", signed.DeniedClock, 0, 0)

		file := filepath.Join(p.options.Dir, "permit.json")
		saved, err := os.ReadFile(file)
		if err := errors.Join(err, os.WriteFile(file, bytes.Replace(saved, []byte(`"bob"`), []byte(`"eve"`), 1), 0o600)); err != nil {
			t.Fatal(err)
		}
		if _, err := p.client.OpenRoster(t.Context(), p.options); !errors.Is(err, signed.ErrSignature) {
			t.Errorf("with an edited permit: %v", err)
		}

		p.silent.Store(false)
		<-time.After(time.Minute)
		p.costs("ann", nil, 0, 1)
	})
}

// A permit can cover more accounts than would fit into a signed document.
func TestLongRoster(t *testing.T) {
	if testing.Short() {
		t.Skip("long: signs a permit for many users")
	}
	withPortal(t, func(t *testing.T, p *portal) {
		for part := range 10 {
			list := &fsmpb.ImportAccounts{Serial: 1}
			for n := range accounts.MaxInline / 10 {
				list.Accounts = append(list.Accounts, &fsmpb.ListedAccount{
					Name: fmt.Sprintf("person-%d-%d@acme.example", part, n), Area: "primary",
				})
			}
			p.node.propose(t, &fsmpb.Body{Kind: &fsmpb.Body_ImportAccounts{ImportAccounts: list}})
		}
		if err := p.Renew(t.Context()); err != nil {
			t.Fatal(err)
		}
		p.costs("person-9-4999@acme.example", nil, 0, 1)
	})
}
