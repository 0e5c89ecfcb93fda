package api_test

import (
	"crypto/ed25519"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"net/url"
	"strings"
	"testing"

	"golang.org/x/text/unicode/norm"
	"pgregory.net/rapid"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/signed"
)

// people lists several spellings for each name. The first is the normalised form.
var people = [][]string{
	{"chloé", "CHLOÉ", "Chloe\u0301", "“chloé”", " chloé "},
	{"jörg", "JÖRG", "JO\u0308RG", "Jörg", "jÖrg"},
	{"o'brien", "O’Brien", "O'BRIEN", "o‘brien"},
	{"élodie évrard", "Élodie Évrard", "ÉLODIE ÉVRARD", "E\u0301lodie E\u0301vrard"},
	{"иванов", "Иванов", "ИВАНОВ"},
}

// asStored returns the spellings that older versions could store, when names were kept as typed.
func asStored(spellings []string) (list []string) {
	for _, name := range spellings {
		if accounts.CheckAccountName("name", name) == nil && !strings.ContainsAny(name, "“‘") {
			list = append(list, name)
		}
	}
	return list
}

func accountCommand(serial uint64, name string) *fsmpb.Body {
	return &fsmpb.Body{Kind: &fsmpb.Body_CreateAccount{CreateAccount: &fsmpb.CreateAccount{Serial: serial, Name: name, Area: "primary"}}}
}

// newPeopleFixture serves instance 1 with the given number of seats.
func newPeopleFixture(t *testing.T, seats uint64) *fixture {
	t.Helper()
	f := newFixture(t)
	f.putContract("acme", 1, map[string]uint64{"primary": seats}, sampleProducts)
	f.create("acme", "crm", seats).want(201)
	return f
}

func accountAt(name string) string { return "/v1/instances/1/accounts/" + url.PathEscape(name) }

// N1: any spelling finds an account, however it was stored. A sync sees it as neither missing nor
// new.
func TestAccountsStoredAsTheyWereTyped(t *testing.T) {
	for _, spellings := range people {
		for _, old := range asStored(spellings) {
			f := newPeopleFixture(t, 10)
			f.node.propose(t, accountCommand(1, old), accountCommand(1, "ann"))
			for _, typed := range spellings {
				if got := into[apiv1.Account](f.get(accountAt(typed)).want(200)); got.Name != old {
					t.Errorf("%q is found as %q instead of %q", typed, got.Name, old)
				}
				f.send("POST", "/v1/instances/1/accounts", apiv1.AccountCreation{Name: typed, Area: "primary"}).
					want(409).refused(apiv1.CodeAccountExists)
				for _, state := range []string{"blocked", "active"} {
					f.do(request{method: "PATCH", path: accountAt(typed), body: `{"state":"` + state + `"}`}).want(200)
				}
				list := apiv1.SyncList{Accounts: []apiv1.ListedAccount{{Name: typed, Area: "primary"}, {Name: "Ann", Area: "primary"}}}
				got := into[apiv1.Synced](f.send("POST", "/v1/instances/1/syncs?block_missing=5", list).want(200))
				if fmt.Sprint(got.Results) != "[unchanged unchanged]" || got.MissingTotal != 0 {
					t.Errorf("%q is listed as %q: %+v", old, typed, got)
				}
				f.syncStaged(t, old, typed)
			}
			f.do(request{method: "DELETE", path: accountAt(spellings[len(spellings)-1])}).want(200)
		}
	}
}

// Area names are case-insensitive, also in staged lists, unless two areas differ only in case.
func TestAreasInAnyCapitals(t *testing.T) {
	f := newFixture(t)
	f.putContract("acme", 1, map[string]uint64{"primary": 10, "North": 5, "NORTH": 5}, sampleProducts)
	f.send("POST", "/v1/instances", apiv1.InstanceCreation{
		Contract: "acme", Name: "crm", Allocation: map[string]uint64{"primary": 10, "North": 5, "NORTH": 5},
	}).want(201)
	f.send("PATCH", "/v1/instances/1", apiv1.InstanceChange{Allocation: map[string]uint64{"Primary": 9}}).want(200)
	f.send("POST", "/v1/instances/1/accounts", apiv1.AccountCreation{Name: "ann", Area: "Primary"}).want(201)
	f.send("POST", "/v1/instances/1/accounts", apiv1.AccountCreation{Name: "bob", Area: "north"}).want(404).refused(apiv1.CodeAreaNotFound)
	f.send("POST", "/v1/instances/1/accounts", apiv1.AccountCreation{Name: "bob", Area: "NORTH"}).want(201)
	f.csv(1, "name,area\nchloé,PRIMARY\n").want(200)
	staged := []apiv1.StagedAccount{{Name: "dan", Area: "PRIMARY"}}
	f.send("PUT", "/v1/instances/1/stagings/nightly/1", apiv1.AccountPart{Accounts: staged}).want(200)
	text, err := json.Marshal(stagedAs("nightly", 1, &fsmpb.ListedAccount{Name: "dan", Area: "PRIMARY"}))
	if err != nil {
		t.Fatal(err)
	}
	f.do(request{method: "POST", path: "/v1/instances/1/syncs/staged", body: string(text)}).want(200)
	for name, area := range map[string]string{"ann": "primary", "bob": "NORTH", "chloé": "primary", "dan": "primary"} {
		if got := into[apiv1.Account](f.get(accountAt(name)).want(200)); got.Area != area {
			t.Errorf("%s is in %s instead of %s", name, got.Area, area)
		}
	}
}

// K7: a dry run of a staged list writes nothing, although the list needs another spelling.
func TestDryRunOfARespelledList(t *testing.T) {
	f := newPeopleFixture(t, 10)
	f.node.propose(t, accountCommand(1, "JO\u0308RG"))
	f.send("PUT", "/v1/instances/1/stagings/nightly/1", apiv1.AccountPart{
		Accounts: []apiv1.StagedAccount{{Name: "jörg", Area: "PRIMARY"}},
	}).want(200)
	list, before := stagedAs("nightly", 1, &fsmpb.ListedAccount{Name: "jörg", Area: "PRIMARY"}), f.node.view().Index()
	got := into[apiv1.Synced](f.send("POST", "/v1/instances/1/syncs/staged?dry_run=true", list).want(200))
	if fmt.Sprint(got.Results) != "[unchanged]" {
		t.Errorf("dry run = %+v, want one unchanged account", got)
	}
	f.send("POST", "/v1/instances/1/imports/staged?dry_run=true", list).refused(apiv1.CodeImportRefused)
	if n := f.node.view().Index() - before; n != 0 {
		t.Errorf("the dry runs wrote %d entries", n)
	}
	f.send("POST", "/v1/instances/1/syncs/staged", list).want(200)
}

// syncStaged stages a list in parts and syncs it, using the checksum of the names as they were
// sent.
func (f *fixture) syncStaged(t *testing.T, old, typed string) {
	t.Helper()
	if accounts.CheckAccountName("name", typed) != nil {
		return
	}
	list := []*fsmpb.ListedAccount{{Name: typed, Area: "primary"}, {Name: "ANN", Area: "primary"}}
	f.send("PUT", "/v1/instances/1/stagings/nightly/1", apiv1.AccountPart{
		Accounts: []apiv1.StagedAccount{{Name: typed, Area: "primary"}, {Name: "ANN", Area: "primary"}},
	}).want(200)
	text, err := json.Marshal(stagedAs("nightly", 1, list...))
	if err != nil {
		t.Fatal(err)
	}
	sync := request{
		method: "POST", path: "/v1/instances/1/syncs/staged?block_missing=5", body: string(text),
	}.with("Idempotency-Key", fmt.Sprintf("sync-%.20x", sha256.Sum256([]byte(old+typed))))
	for range 2 {
		if got := into[apiv1.Synced](f.do(sync).want(200)); fmt.Sprint(got.Results) != "[unchanged unchanged]" || got.MissingTotal != 0 {
			t.Errorf("%q is staged as %q: %+v", old, typed, got)
		}
	}
}

// E1, N1: a retry with another spelling is the same request, even if the first attempt changed
// which account the name refers to.
func TestRepeatsInAnotherSpelling(t *testing.T) {
	f := newPeopleFixture(t, 10)
	f.node.propose(t, accountCommand(1, "JO\u0308RG"))
	f.do(request{method: "POST", path: "/v1/pools", body: `{"name":"lab","contract":"acme","size":4,"products":{"cad":{}}}`}).want(201)
	f.do(request{method: "POST", path: "/v1/pools/lab/activate"}).want(200)
	checkout := func(user, client string) request {
		return request{
			method: "POST", path: "/v1/checkouts",
			body: fmt.Sprintf(`{"pool":"lab","product":"cad","user":%q,"client":%q}`, user, client),
		}
	}
	for n, same := range [][]request{
		{
			{method: "POST", path: "/v1/instances/1/accounts", body: `{"name":"Chloé","area":"primary"}`},
			{method: "POST", path: "/v1/instances/1/accounts", body: `{"name":"CHLOÉ","area":"primary"}`},
			{method: "POST", path: "/v1/instances/1/accounts", body: `{"name":" chloe` + "\u0301" + `","area":"primary"}`},
		},
		{
			{method: "PATCH", path: accountAt("Jörg"), body: `{"name":"Jorge"}`}, {
				method: "PATCH", path: accountAt("JÖRG"), body: `{"name":"jorge"}`,
			},
		},
		{{method: "DELETE", path: accountAt("CHLOÉ")}, {method: "DELETE", path: accountAt("chloé")}},
		{checkout("ANN", "ANNS-MBP"), checkout("ann", "anns-mbp.local"), checkout(" Ann", "Anns-MBP")},
	} {
		key, handle := fmt.Sprint("same-", n), ""
		for i, r := range same {
			a := f.do(r.with("Idempotency-Key", key))
			if a.status >= 300 || (a.header.Get("Licet-Repeated") == "true") != (i > 0) {
				t.Errorf("%s, number %d: %d, %v: %s", a, i, a.status, a.header, a.body)
			}
			if n == 3 {
				if x := lease(a); i > 0 && x.Handle != handle {
					t.Errorf("K6: handle %q instead of %q", x.Handle, handle)
				} else {
					handle = x.Handle
				}
			}
		}
	}
	f.do(checkout("bob", "ws").with("Idempotency-Key", "same-3")).want(422).refused(apiv1.CodeIdempotencyMismatch)
}

// N1: a rename can merge two accounts of one person, using the names as they are displayed.
func TestMergeOfTwoSpellings(t *testing.T) {
	f := newPeopleFixture(t, 10)
	f.node.propose(t, accountCommand(1, "chloé"), accountCommand(1, "chloe\u0301"), accountCommand(1, "CHLOÉ"))
	for _, old := range []string{"chloé", "chloe\u0301", "CHLOÉ"} {
		if got := into[apiv1.Account](f.get(accountAt(old)).want(200)); got.Name != old {
			t.Errorf("of several, %q is found for %q", got.Name, old)
		}
	}
	f.do(request{method: "PATCH", path: accountAt("chloé"), body: `{"name":"chloé"}`}).want(409).refused(apiv1.CodeAccountExists)
	for left := 2; left > 0; left-- {
		got := into[apiv1.AccountChanged](f.do(request{
			method: "PATCH", path: accountAt("chloé"), body: `{"name":"chloé","merge":true}`,
		}).want(200))
		if got.Account.Name != "chloé" || got.Totals.Active != uint64(left) {
			t.Errorf("%+v with %d left", got, left)
		}
	}
}

// N1, P5, P7: restrictions and reservations that were stored as typed still match the same people.
func TestPoolsStoredAsTheyWereTyped(t *testing.T) {
	for _, old := range []string{"chloé@acme.example", "CHLOÉ@ACME.EXAMPLE", "chloe\u0301@acme.example", "Chloé@acme.example"} {
		f := newPeopleFixture(t, 10)
		pool := func(name string, r *fsmpb.Restriction, reserved ...string) []*fsmpb.Body {
			product := &fsmpb.PoolProduct{Name: "cad"}
			if len(reserved) > 0 {
				product.Reservations = []*fsmpb.Reservation{{Name: "own", Seats: 1, Users: reserved}}
			}
			return []*fsmpb.Body{
				{
					Kind: &fsmpb.Body_PutPool{
						PutPool: &fsmpb.PutPool{
							Create: true, Pool: &fsmpb.Pool{
								Name: name, Contract: "acme", Size: 1, Products: []*fsmpb.PoolProduct{product},
								Restriction: r,
							},
						},
					},
				},
				{Kind: &fsmpb.Body_ActivatePool{ActivatePool: &fsmpb.ActivatePool{Pool: name, Active: true}}},
			}
		}
		f.node.propose(t, pool("out", &fsmpb.Restriction{ExcludeEmails: []string{old}})...)
		f.node.propose(t, pool("in", &fsmpb.Restriction{IncludeEmails: []string{old}})...)
		f.node.propose(t, pool("own", nil, old)...)
		for _, typed := range []string{"chloé@acme.example", "CHLOÉ@ACME.EXAMPLE", "“chloe\u0301@acme.example”", "Chloé@acme.example "} {
			ask := func(pool string) string {
				return fmt.Sprintf(`{"pool":%q,"product":"cad","user":%q,"client":"ws"}`, pool, typed)
			}
			f.do(request{method: "POST", path: "/v1/checkouts", body: ask("out")}).want(403).refused(apiv1.CodeUserBarred)
			x := into[apiv1.Explanation](f.do(request{method: "POST", path: "/v1/checkouts/explain", body: ask("out")}).want(200))
			if x.Granted {
				t.Errorf("%q would be let in although %q is kept out", typed, old)
			}
			for _, pool := range []string{"in", "own"} {
				x := lease(f.do(request{method: "POST", path: "/v1/checkouts", body: ask(pool)}).want(201))
				for _, query := range []string{"?pool=" + pool + "&user=", "?user="} {
					list := into[apiv1.LeaseList](f.get("/v1/leases" + query + url.QueryEscape(typed)).want(200)).Leases
					if len(list) != 1 || list[0].ID != x.ID {
						t.Errorf("leases for %s%q = %+v, want only lease %d", query, typed, list, x.ID)
					}
				}
				f.do(request{method: "DELETE", path: fmt.Sprint("/v1/leases/", x.ID)}).want(200)
			}
		}
	}
}

// N1: responses use the name that was sent.
func TestHostsAreSpelledAsSent(t *testing.T) {
	f := newFixture(t)
	f.putContract("acme", 1, map[string]uint64{"primary": 10}, sampleProducts)
	f.do(request{
		method: "POST", path: "/v1/pools",
		body: `{"name":"lab","contract":"acme","size":1,"queue_limit":5,"products":{"cad":{"max_checkout_days":7}}}`,
	}).want(201)
	f.do(request{method: "POST", path: "/v1/pools/lab/activate"}).want(200)
	ask := func(user, client, more string) *reply {
		return f.do(request{
			method: "POST", path: "/v1/checkouts",
			body: fmt.Sprintf(`{"pool":"lab","product":"cad","user":%q,"client":%q%s}`, user, client, more),
		})
	}
	x := lease(ask("Chloe\u0301", "WS-1", `,"borrow_days":1`).want(201))
	b, err := signed.VerifyBorrow(x.Token, []ed25519.PublicKey{public(clusterKey)})
	if err != nil || x.Client != "WS-1" || b.Client != "WS-1" || b.User != "chloe\u0301" {
		t.Errorf("K4: a program that compares what it sent gets %+v, %+v, %v", x, b, err)
	}
	first := ticket(ask("ann", "ANNS-MBP", `,"queue":true`).want(202))
	again := ticket(ask("ann", "anns-mbp.local", `,"queue":true`).want(202))
	if first.Client != "ANNS-MBP" || again.Client != "anns-mbp.local" {
		t.Errorf("tickets = %+v, %+v, want each with the spelling of its request", first, again)
	}
}

// N1: a client token for one user accepts any spelling of that user, in the token or the request.
// It accepts nobody else.
func TestTokensOfOneUser(t *testing.T) {
	f := newPeopleFixture(t, 10)
	f.pool(`{"name":"lab","contract":"acme","size":9,"products":{"cad":{}}}`)
	scope := func(user string) roles.Scope { return roles.Scope{Pools: []string{"lab"}, User: user} }
	made := into[apiv1.Token](f.do(request{
		method: "POST", path: "/v1/tokens",
		body: `{"name":"app","role":"client","pools":["lab"],"user":"“Chloe` + "́" + `@acme.example”"}`,
	}).want(201))
	if made.User != "Chloé@acme.example" {
		t.Errorf("token = %+v, want the user Chloé@acme.example", made)
	}
	f.do(request{
		method: "POST", path: "/v1/tokens", body: `{"name":"app","role":"client","pools":["lab"],"user":"“”"}`,
	}).want(400).refused(apiv1.CodeBadRequest)
	for n, bearer := range []string{
		made.Token, f.issue("a", roles.Client, scope("CHLOÉ@acme.example")),
		f.issue("b", roles.Client, scope("chloé@acme.example")),
	} {
		for _, user := range []string{"chloé@acme.example", "CHLOÉ@ACME.EXAMPLE", "chloé@acme.example"} {
			r := request{
				method: "POST", path: "/v1/checkouts",
				body: fmt.Sprintf(`{"pool":"lab","product":"cad","user":%q,"client":"ws"}`, user),
			}.with("Authorization", "Bearer "+bearer)
			x := lease(f.do(r).want(201))
			f.do(request{
				method: "POST", path: fmt.Sprintf("/v1/leases/%d/return", x.ID), body: `{"handle":"` + x.Handle + `"}`,
			}.with("Authorization", "Bearer "+bearer)).want(200)
			r.path += "/explain"
			f.do(r).want(200)
			if n == 0 {
				r.body = strings.Replace(r.body, user, "zoe@acme.example", 1)
				f.do(r).want(403).refused(apiv1.CodeForbidden)
			}
		}
	}
}

// N1: every spelling of a name, through every route, leads to one account with one seat.
func TestAnySpellingIsOnePerson(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(r *rapid.T) {
		f := newPeopleFixture(t, 10)
		name := rapid.StringMatching(`[a-zà-öø-ÿα-ωа-я]{1,6}(['.-][a-zà-öø-ÿα-ωа-я]{1,6})?`).Draw(r, "name")
		for range rapid.IntRange(2, 6).Draw(r, "times") {
			typed := respelled(r, name)
			switch way := rapid.SampledFrom([]string{"create", "import", "sync"}).Draw(r, "way"); way {
			case "create":
				f.send("POST", "/v1/instances/1/accounts", apiv1.AccountCreation{Name: typed, Area: "primary"})
			case "import":
				f.do(request{method: "POST", path: "/v1/instances/1/imports", body: "name,area\n" + typed + ",primary\n"})
			case "sync":
				f.send("POST", "/v1/instances/1/syncs", apiv1.SyncList{
					Accounts: []apiv1.ListedAccount{{Name: typed, Area: "primary"}},
				}).want(200)
			}
			f.get(accountAt(respelled(r, name))).want(200)
			if all := into[apiv1.AccountList](f.get("/v1/instances/1/accounts").want(200)).Accounts; len(all) != 1 {
				r.Fatalf("%q, typed %q, has the accounts %+v", name, typed, all)
			}
		}
	})
}

// respelled spells a name as another machine or person might.
func respelled(r *rapid.T, name string) string {
	for _, change := range []func(string) string{strings.ToUpper, norm.NFD.String, func(s string) string {
		return strings.ReplaceAll(s, "'", "’")
	}, func(s string) string { return " " + s + "\u00a0" }, func(s string) string { return "“" + s + "”" }} {
		if rapid.Bool().Draw(r, "change") {
			name = change(name)
		}
	}
	return name
}
