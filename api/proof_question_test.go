package api_test

import (
	"bytes"
	"crypto/ed25519"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm/signed"
)

// goBetween carries a vendor's program's requests to the fixture, and may change what passes.
type goBetween struct {
	*fixture
	program *client.Client
	// change edits a request whose path ends in suffix. hide edits the answer to it.
	suffix string
	change func(h http.Header, body map[string]any)
	hide   func(h http.Header, body map[string]any)
}

func edited(text []byte, h http.Header, edit func(http.Header, map[string]any)) []byte {
	var body map[string]any
	if edit == nil || json.Unmarshal(text, &body) != nil {
		return text
	}
	before := asJSON(body)
	edit(h, body)
	if asJSON(body) == before {
		return text
	}
	return []byte(asJSON(body))
}

func (g *goBetween) RoundTrip(r *http.Request) (*http.Response, error) {
	var text []byte
	if r.Body != nil {
		text, _ = io.ReadAll(r.Body)
	}
	meddles, header := g.suffix != "" && strings.HasSuffix(r.URL.Path, g.suffix), r.Header.Clone()
	if meddles {
		text = edited(text, header, g.change)
	}
	passed, w := httptest.NewRequestWithContext(r.Context(), r.Method, r.URL.RequestURI(), bytes.NewReader(text)), httptest.NewRecorder()
	passed.Header = header
	header.Set("Authorization", "Bearer "+token)
	g.handler.ServeHTTP(w, passed)
	answer := w.Result()
	if meddles {
		answer.Body = io.NopCloser(bytes.NewReader(edited(w.Body.Bytes(), answer.Header, g.hide)))
	}
	return answer, nil
}

var updatesEnd = epoch.AddDate(0, 6, 0)

// newGoBetween serves a bound contract. Its pool "one" has a single seat, and "lab" has plenty.
func newGoBetween(t *testing.T) *goBetween {
	t.Helper()
	g := &goBetween{fixture: newFixture(t)}
	var contract *signed.Contract
	document := contractDoc(t, "acme", 1, nil, func(c *signed.Contract) {
		contract, c.Expiry, c.GraceDays = c, signed.Never, 0
		c.Products = map[string]signed.Product{}
		for name, model := range map[string]signed.Model{
			"cad": signed.Floating, "cam": signed.Floating, "mono": signed.Mono, "team": signed.Team,
		} {
			c.Products[name] = signed.Product{Model: model, Quantity: 100}
		}
		c.Updates = map[string]time.Time{"cad": updatesEnd}
		c.Terms = map[string]signed.Terms{"cad": {Values: map[string]string{"edition": "pro"}}}
	})
	binding, err := contract.Bind(public(clusterKey)).Sign(vendorKey)
	pem, err2 := signed.EncodePublicKey(public(vendorKey))
	if err := errors.Join(err, err2); err != nil {
		t.Fatal(err)
	}
	g.send("POST", "/v1/contracts", apiv1.ContractImport{Document: document + "\n" + binding}).want(200)
	g.pool(`{"name":"lab","contract":"acme","size":50,"products":{"cad":{"max_checkout_days":3},"cam":{"max_checkout_days":3},"mono":{},"team":{}}}`)
	g.pool(`{"name":"one","contract":"acme","size":1,"queue_limit":9,"products":{"cad":{},"cam":{}}}`)
	g.program, err = client.New(client.Options{
		Endpoints: []string{"http://node:1"}, VendorKeys: pem, HTTPClient: &http.Client{Transport: g},
	})
	if err != nil {
		t.Fatal(err)
	}
	return g
}

func cadIn(pool string) apiv1.Checkout {
	return apiv1.Checkout{Pool: pool, Product: "cad", User: "ann", Client: "ws-1"}
}

func (g *goBetween) lease(t *testing.T, ask apiv1.Checkout) *apiv1.Lease {
	t.Helper()
	a, err := g.program.Checkout(t.Context(), ask)
	if err != nil || a.Value.Lease == nil {
		t.Fatalf("no lease for %+v: %v", ask, err)
	}
	return a.Value.Lease
}

// otherValues are values that the node accepts in place of the program's. nil removes the field.
var otherValues = map[string]any{
	"product": "cam", "user": "bob", "client": "ws-2", "count": 2, "ttl": 77, "project": "tower", "groups": []string{"managers"},
	"borrow_days": 3, "queue": true, "released": nil, "cost_centre": "sales", "pool": "one",
}

// C6: whichever field of a request changes on its way, the client refuses the answer. The fields come
// from the request's type, so a new one is tried, too.
func TestEveryChangedFieldIsRefused(t *testing.T) {
	fields := reflect.VisibleFields(reflect.TypeFor[apiv1.Checkout]())
	for _, field := range fields {
		name, _, _ := strings.Cut(field.Tag.Get("json"), ",")
		t.Run(name, func(t *testing.T) {
			g, ask := newGoBetween(t), cadIn("lab")
			ask.Released = &epoch
			switch name {
			case "project":
				ask.Product, ask.Project = "team", "bridge"
			case "borrow_days":
				ask.BorrowDays = 1
			}
			g.lease(t, ask)
			value, known := otherValues[name]
			if !known {
				value = map[reflect.Kind]any{reflect.String: "x", reflect.Bool: true, reflect.Slice: []string{"x"}}[field.Type.Kind()]
			}
			g.suffix, g.change = "/checkouts", func(_ http.Header, body map[string]any) {
				body[name] = value
				if known && value == nil {
					delete(body, name)
				}
			}
			// The node may refuse a made-up value by itself.
			if _, err := g.program.Checkout(t.Context(), ask); err == nil || known && client.CodeOf(err) != client.CodeUnproven {
				t.Errorf("%s became %v: %v", name, value, err)
			}
		})
	}
}

// C6: the same holds for a checkout that waits, for a renewal and for a conversion.
func TestChangedTicketsRenewalsAndConversionsAreRefused(t *testing.T) {
	g := newGoBetween(t)
	refused := func(suffix, field string, value any, call func() error) {
		t.Helper()
		g.suffix, g.change = suffix, func(_ http.Header, body map[string]any) { body[field] = value }
		if err := call(); client.CodeOf(err) != client.CodeUnproven || !strings.Contains(err.Error(), "modified in transit") {
			t.Errorf("%s with another %s: %v", suffix, field, err)
		}
		g.suffix = ""
		if err := call(); err != nil {
			t.Errorf("error of %s = %v, want none", suffix, err)
		}
	}
	held, waits := g.lease(t, cadIn("one")), cadIn("one")
	refused("/renew", "ttl", 77, func() error {
		_, err := g.program.Renew(t.Context(), held.ID, held.Handle, 0)
		return err
	})

	var ticket *apiv1.Ticket
	waits.Queue, waits.Released = true, &epoch
	refused("/checkouts", "released", "2001-01-01T00:00:00Z", func() error {
		a, err := g.program.Checkout(t.Context(), waits)
		if err == nil {
			ticket = a.Value.Ticket
		}
		return err
	})
	g.send("POST", fmt.Sprintf("/v1/leases/%d/return", held.ID), apiv1.Held{Handle: held.Handle}).want(200)
	if a, err := g.program.ClaimOffer(t.Context(), ticket.ID, ticket.Handle); err != nil || (*a.Value.Lease.Values)["edition"] != "pro" {
		t.Errorf("the claim: %+v, %v", a, err)
	}

	project := apiv1.Checkout{Pool: "lab", Product: "mono", User: "ann", Client: "ws-1", Project: "bridge"}
	open := g.lease(t, project)
	refused("/convert", "product", "mono", func() error {
		_, err := g.program.ConvertProject(t.Context(), "lab", apiv1.Conversion{
			Project: "bridge", Product: "team", Lease: open.ID, Handle: open.Handle,
		})
		return err
	})
}

// C6: a go-between can't pass the node off as one that doesn't prove requests.
func TestNoDowngrade(t *testing.T) {
	g, ask := newGoBetween(t), cadIn("one")
	g.lease(t, ask)
	joins := func(_ http.Header, body map[string]any) { body["groups"] = []string{"managers"} }
	unasked := func(h http.Header, body map[string]any) { h.Del("Licet-Prove"); joins(h, body) }
	g.suffix, g.hide = "/checkouts", func(_ http.Header, body map[string]any) { delete(body, "asked") }
	for _, g.change = range []func(http.Header, map[string]any){joins, unasked} {
		if _, err := g.program.Checkout(t.Context(), cadIn("lab")); client.CodeOf(err) != client.CodeUnproven {
			t.Errorf("a lease: %v", err)
		}
	}

	ask.Queue = true
	if _, err := g.program.Checkout(t.Context(), ask); client.CodeOf(err) != client.CodeUnproven {
		t.Errorf("a ticket: %v", err)
	}
}

// C7, C8: a borrow knows the end of updates and the vendor's values, and its holder can remove neither.
func TestBorrowCarriesItsGrant(t *testing.T) {
	g, ask := newGoBetween(t), cadIn("lab")
	borrow := func(product string) (whole, withoutGrant string) {
		x := g.lease(t, apiv1.Checkout{Pool: "lab", Product: product, User: "ann", Client: "ws-1", BorrowDays: 1})
		before, _, _ := strings.Cut(x.Proof, signed.GrantKind)
		return x.Proof + " " + x.Token, before + x.Token
	}
	cad, bareCad := borrow("cad")
	cam, bareCam := borrow("cam")
	otherGrant := strings.TrimPrefix(strings.Split(cam, signed.BorrowKind)[0], strings.Split(bareCam, signed.BorrowKind)[0])
	v := &client.Verifier{
		Keys: []ed25519.PublicKey{public(vendorKey)}, User: "ann", Client: "ws-1",
		Mark: client.FileMark(t.TempDir() + "/mark"), Now: g.node.Wall,
	}
	for name, tt := range map[string]struct {
		product, token, edition string
		released                *time.Time
		err                     error
	}{
		"a covered release":        {"cad", cad, "pro", new(updatesEnd.Add(-time.Second)), nil},
		"a later release":          {"cad", cad, "", &updatesEnd, client.ErrReleaseNotCovered},
		"values removed":           {"cad", bareCad, "", nil, signed.ErrUnproven},
		"another borrow's grant":   {"cad", otherGrant + bareCad, "", &updatesEnd, signed.ErrMalformed},
		"updates without end":      {"cam", cam, "", &updatesEnd, nil},
		"no grant":                 {"cam", bareCam, "", nil, nil},
		"no grant for the release": {"cam", bareCam, "", &epoch, signed.ErrUnproven},
	} {
		ask.Product, ask.Released = tt.product, tt.released
		seat, err := v.Hold(t.Context(), ask, tt.token)
		if !errors.Is(err, tt.err) || err == nil && seat.Values()["edition"] != tt.edition {
			t.Errorf("error of %s = %v, want %v, or edition %q on success", name, err, tt.err, tt.edition)
		}
		if err == nil {
			_ = seat.Close()
		}
	}
}

// C8: the vendor decides about borrowing, and the page of usage shows what came back early.
func TestBorrowTerms(t *testing.T) {
	f := newFixture(t)
	terms := func(revision uint64, borrow signed.BorrowTerms) apiv1.Contract {
		return f.putContract("acme", revision, nil, sampleProducts, func(c *signed.Contract) {
			c.Terms = map[string]signed.Terms{"cad": {Borrow: &borrow}}
		})
	}
	terms(1, signed.BorrowTerms{})
	const pool = `{"name":"lab","contract":"acme","size":4,"products":{"cad":{"max_checkout_days":30}}`
	f.pool(pool + "}")
	f.take("lab", "cad", "ann", `,"borrow_days":1`).want(409).refused(apiv1.CodeBorrowForbidden)
	if shown := terms(2, signed.BorrowTerms{Days: 7}).Products["cad"].Terms; shown == nil || *shown.BorrowDays != 7 || shown.EarlyReturn {
		t.Errorf("the terms are shown as %+v", shown)
	}
	f.take("lab", "cad", "ann", `,"borrow_days":8`).want(409).refused(apiv1.CodeBorrowBeyondTerms)
	x := lease(f.take("lab", "cad", "ann", `,"borrow_days":7,"count":2`).want(201))
	back := request{method: "POST", path: "/v1/borrows/return", body: asJSON(apiv1.BorrowReturn{Token: x.Token})}
	for _, r := range []request{
		back,
		{method: "DELETE", path: fmt.Sprint("/v1/leases/", x.ID)},
		{method: "DELETE", path: "/v1/pools/lab?force=true"},
		{method: "PUT", path: "/v1/pools/lab", body: pool + `,"valid_until":"` + x.Ends.Add(-time.Second).Format(time.RFC3339) + `"}`},
	} {
		f.do(r).want(409).refused(apiv1.CodeBorrowNotReturnable)
	}
	terms(3, signed.BorrowTerms{Days: 7, EarlyReturn: true})
	f.do(back).want(200)
	page := into[apiv1.ContractUsage](f.get("/v1/contracts/acme/usage?month=" + f.node.now.Format("2006-01")).want(200))
	full, err := signed.VerifyUsage(page.FullDocument, []ed25519.PublicKey{public(clusterKey)})
	got := page.Products["cad"]
	if err != nil || got.EarlyReturns != 2 || got.ReturnedSeconds != 2*7*86400 || full.Products["cad"].EarlyReturns != 2 {
		t.Errorf("usage, signed report and error = %+v, %+v, %v, want 2 early returns of 7 days each", got, full, err)
	}
}
