package api_test

import (
	"fmt"
	"net/http/httptest"
	"slices"
	"testing"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/audit/auditindex"
)

func TestForgottenUsageIsNotInvented(t *testing.T) {
	f := newFixture(t)
	f.putContract("acme", 1, map[string]uint64{"primary": 1}, sampleProducts)
	f.send("PATCH", "/v1/settings", map[string]int{"usage_limit": base.MinUsageLimit}).want(200)
	var denied []*fsmpb.Body
	for i := range 100 {
		f.pool(fmt.Sprintf(`{"name":"p%d","contract":"acme","size":1,"shared":true,"products":{"cad":{}}}`, i))
		denied = append(denied, &fsmpb.Body{
			Kind: &fsmpb.Body_Checkout{
				Checkout: &fsmpb.Checkout{
					Pool: fmt.Sprint("p", i), Product: "cad", User: "u", Client: "c", Count: 2,
					Holder: make([]byte, leases.HandleHashSize),
				},
			},
		})
	}
	for range 15 {
		f.node.setNow(f.node.now.Add(time.Hour))
		f.node.propose(t, denied...)
	}
	u := into[apiv1.Usage](f.get("/v1/pools/p0/usage").want(200))
	if u.KeptFrom == nil || len(u.Hours) < 9 ||
		slices.ContainsFunc(u.Hours, func(h apiv1.UsageHour) bool { return len(h.Denials) == 0 }) {
		t.Errorf("usage = %+v, want only the hours that were kept", u)
	}
}

func TestRefusedImportsLeaveNothingStaged(t *testing.T) {
	f, _ := newAccountFixture(t)
	for i := range accounts.MaxStagings + 1 {
		name := fmt.Sprint("Émile", i) // makes the node restage a normalised list
		sum := accounts.AccountListChecksum([]*fsmpb.ListedAccount{{Name: name, Area: "none"}})
		f.do(request{
			method: "PUT", path: fmt.Sprintf("/v1/instances/2/stagings/list%d/1", i),
			body: `{"accounts":[{"name":"` + name + `","area":"none"}]}`,
		}).want(200)
		f.do(request{
			method: "POST", path: "/v1/instances/2/imports/staged",
			body: fmt.Sprintf(`{"staging":"list%d","parts":1,"sha256":"%x"}`, i, sum),
		}).refused(apiv1.CodeImportRefused)
	}
}

func TestLeasesAreFoundWithoutAWalk(t *testing.T) {
	f, _ := newSampleFixture(t)
	for _, filter := range []leases.LeaseFilter{
		{Users: []string{"ann@acme.example"}}, {Project: "x"}, {Pool: "tokens"},
	} {
		read := 0
		filter.Limit, filter.InPool = 10, func(string) bool { read++; return true }
		if found := f.node.view().Leases(filter); len(found) == 0 || read != len(found) {
			t.Errorf("%+v: %d read, %d found", filter, read, len(found))
		}
	}
}

func TestSearchGoesOnByItself(t *testing.T) {
	if testing.Short() {
		t.Skip("long: needs a long audit trail")
	}
	f := newFixture(t)
	batch := slices.Repeat([]*fsmpb.Body{{Kind: &fsmpb.Body_Expire{Expire: new(fsmpb.Expire)}}}, 1000)
	for _, id := range []string{"first", "second"} {
		f.putContract(id, 1, map[string]uint64{"primary": 1})
		for range 21 {
			f.node.propose(t, batch...)
		}
	}
	server := httptest.NewServer(f.handler)
	defer server.Close()
	c, err := client.New(client.Options{Endpoints: []string{server.URL}, Token: f.issue("ann", roles.Auditor, roles.Scope{})})
	if err != nil {
		t.Fatal(err)
	}
	for _, after := range []*uint64{nil, new(uint64)} {
		a, err := c.SearchAudit(t.Context(), client.AuditPage{After: after, Kind: "put_contract"})
		if err != nil || seqs(a.Value) != "2 21003" {
			t.Errorf("search and error = %+v, %v, want entries 2 and 21003", a, err)
		}
	}
}

func TestUsageOutlastsAChangeOfProducts(t *testing.T) {
	f := newFixture(t)
	f.putContract("acme", 1, map[string]uint64{"primary": 1}, func(c *signed.Contract) {
		c.Products = map[string]signed.Product{"cad": {Model: signed.Floating, Quantity: 9}, "sim": {Model: signed.Floating, Quantity: 9}}
	})
	const pool = `{"name":"p","contract":"acme","size":5,"products":{%s}}`
	change := func(products string) {
		f.node.setNow(f.node.now.Add(time.Hour))
		f.do(request{method: "PUT", path: "/v1/pools/p", body: fmt.Sprintf(pool, products)}).want(200)
	}
	f.pool(fmt.Sprintf(pool, `"cad":{}`))
	f.returned(f.take("p", "cad", "ann", `,"count":3`).want(201)).want(200)
	change(`"cad":{},"sim":{}`)
	f.returned(f.take("p", "sim", "ann", `,"count":5`).want(201)).want(200)
	f.take("p", "sim", "ann", `,"count":6`).want(409)
	change(`"cad":{}`)
	change(`"cad":{}`)
	f.take("p", "cad", "ann", "").want(201)
	var got []string
	for _, h := range into[apiv1.Usage](f.get("/v1/pools/p/usage").want(200)).Hours {
		got = append(got, fmt.Sprint(h.HighWater, len(h.Denials)))
	}
	if want := []string{"3 0", "5 1", "0 0", "1 0"}; !slices.Equal(got, want) {
		t.Errorf("peaks and denials are %q instead of %q", got, want)
	}
}

// `licet audit export --from` starts with this request.
func TestATimeIsFoundWithoutAWalk(t *testing.T) {
	if testing.Short() {
		t.Skip("long: needs a long audit trail")
	}
	f := newFixture(t)
	for range 50 {
		f.node.setNow(f.node.now.Add(time.Second))
		f.node.propose(t, slices.Repeat([]*fsmpb.Body{{Kind: &fsmpb.Body_Expire{Expire: new(fsmpb.Expire)}}}, 1000)...)
	}
	page := f.audit("?limit=1&from=" + f.node.now.UTC().Format(time.RFC3339))
	if read := f.node.rowsRead.Load(); page.Rows[0].Seq != page.Last-999 || read > 2*auditindex.BlockEntries {
		t.Errorf("row %d of %d was found by reading %d", page.Rows[0].Seq, page.Last, read)
	}
}
