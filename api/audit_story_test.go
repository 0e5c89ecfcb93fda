package api_test

import (
	"encoding/base64"
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/testsupport/fsmtest"
)

// newStoryFixture serves the pool "lab" of the site lyon, with two seats of cad.
func newStoryFixture(t *testing.T) *fixture {
	t.Helper()
	f := newFixture(t)
	f.putContract("acme", 1, map[string]uint64{"primary": 30}, sampleProducts)
	f.pool(`{"name":"lab","site":"lyon","contract":"acme","size":2,"queue_limit":5,"products":{"cad":{}}}`)
	return f
}

// stories returns what the rows of a search tell, one on each line.
func (f *fixture) stories(query string) string {
	f.t.Helper()
	var lines []string
	for _, row := range f.audit(query).Rows {
		lines = append(
			lines,
			row.Kind+": "+noun.SummariseEntry(
				row,
				func(t time.Time) string { return f.node.now.Sub(t).String() + " ago" },
			),
		)
	}
	return strings.Join(lines, "\n")
}

func wantText(t *testing.T, got string, lines ...string) {
	t.Helper()
	if want := strings.Join(lines, "\n"); got != want {
		t.Errorf("got\n%s\ninstead of\n%s", got, want)
	}
}

// R2: the end of a seat is found by its person and by its pool.
func TestEndsAreFoundByPersonAndPool(t *testing.T) {
	f := newStoryFixture(t)
	f.send("PATCH", "/v1/settings", map[string]int{"request_ttl_seconds": base.MaxRequestTTL}).want(200)
	f.returned(f.take("lab", "cad", "ann", "").want(201)).want(200)
	f.take("lab", "cad", "ann", "").want(201)
	f.do(request{method: "DELETE", path: "/v1/leases/2"}).want(200)
	held := into[apiv1.CheckoutDone](f.take("lab", "cad", "ann", "").want(201)).Lease
	f.take("lab", "cad", "bob", "").want(201)
	f.node.setNow(f.node.now.Add(time.Minute))
	f.send("POST", "/v1/leases/3/renew", apiv1.Held{Handle: held.Handle}).want(200)
	f.node.setNow(f.node.now.Add(time.Hour))
	f.node.expire(t)
	const ann = "ann@acme.example, cad in lab: "
	wantText(t, f.stories("?user=Ann@acme.example"),
		"checkout: "+ann+"lease 1 checked out", "check_in: "+ann+"lease 1 checked in",
		"checkout: "+ann+"lease 2 checked out", "revoke: "+ann+"lease 2 revoked, last seen 1h1m0s ago",
		"checkout: "+ann+"lease 3 checked out", "expire: "+ann+"lease 3 expired, last seen 1h0m0s ago")
	wantText(t, f.stories("?pool=lab&kind=expire"),
		"expire: bob@acme.example, cad in lab: lease 4 expired, last seen 1h1m0s ago; "+
			ann+"lease 3 expired, last seen 1h0m0s ago")
}

// R2: a bulk that is too long for its row keeps the users of its items, also of refused ones.
func TestItemsOfABulkKeepTheirUsers(t *testing.T) {
	f := newStoryFixture(t)
	var items []string
	for i := range 40 {
		items = append(
			items,
			fmt.Sprintf(
				`{"checkout":{"pool":"lab","product":"cad","user":"user-%d","client":"farm","cost_centre":"R&D"}}`,
				i,
			),
		)
	}
	f.do(request{method: "POST", path: "/v1/bulk", body: `{"items":[` + strings.Join(items, ",") + `]}`}).want(200)
	wantText(t, f.stories("?user=user-1"), "bulk: user-1, cad in lab: lease 2 checked out")
	wantText(t, f.stories("?user=user-39"), "bulk: user-39, cad in lab: denied (pool full)")
	row := f.audit("?kind=bulk").Rows[0]
	if row.Subject != nil || len(row.Seats) != 40 || row.Seats[0].CostCentre != "R&D" ||
		row.Seats[39].CostCentre != "R&D" {
		t.Errorf("bulk entry = %+v, want no subject, and 40 seats of cost centre R&D", row)
	}
}

func TestAChangeShowsBeforeAndAfter(t *testing.T) {
	f := newStoryFixture(t)
	f.create("acme", "hq", 5).want(201)
	f.send("POST", "/v1/instances/1/accounts", apiv1.AccountCreation{Name: "ann", Area: "primary"}).want(201)
	const pool = `{"name":"lab","site":"lyon","contract":"acme","queue_limit":5,`
	for _, x := range []struct{ method, path, body, want string }{
		{
			"PUT", "/v1/pools/lab", pool + `"size":1,"products":{"cad":{"max_checkout_days":3}}}`,
			"size: 2 → 1; products.cad.max_checkout_days: 0 → 3",
		},
		{
			"PUT", "/v1/pools/lab", pool + `"size":1,"products":{"cad":{"max_checkout_days":3}},"restriction":{"exclude_domains":["a.example","b.example"]}}`,
			"restriction.exclude_domains: added a.example, b.example",
		},
		{
			"PUT", "/v1/pools/lab", pool + `"size":1,"products":{"cad":{"max_checkout_days":3}},"restriction":{"exclude_domains":["b.example","c.example"]}}`,
			"restriction.exclude_domains: added c.example, and removed a.example",
		},
		{"POST", "/v1/pools/lab/deactivate", "", "active: true → false"},
		{"POST", "/v1/pools/lab/deactivate", "", ""},
		{"PATCH", "/v1/instances/1", `{"allocation":{"primary":7},"note":"more"}`, "allocation.primary: 5 → 7; note: none → more"},
		{"PATCH", "/v1/instances/1/accounts/ann", `{"state":"blocked"}`, "blocked: no → admin"},
		{"PATCH", "/v1/settings", `{"retention_days":90}`, "retention_days: none → 90"},
		{"PUT", "/v1/contracts/acme/shares/nantes", `{"areas":{"primary":2},"products":{}}`, "areas.primary: 0 → 2"},
		{
			"POST", "/v1/contracts",
			`{"document":"` + contractDoc(t, "acme", 2, map[string]uint64{"primary": 40}, sampleProducts) + `"}`,
			"revision: 1 → 2; areas.primary: 30 → 40",
		},
	} {
		f.do(request{method: x.method, path: x.path, body: x.body}).want(200)
		_, got, _ := strings.Cut(f.stories("?limit=1"), ": ")
		wantText(t, got, x.want)
	}
}

// signIn returns the token of an operator with a company account.
func (f *fixture) signIn(person string) string {
	token := f.issue("142a2a1f-7c1e", roles.Operator, roles.Scope{})
	p := f.issued[token]
	p.Person = person
	f.issued[token] = p
	return token
}

// trailText returns all that the rows hold, after the state has finished erasing.
func (f *fixture) trailText(t *testing.T) (text string) {
	t.Helper()
	f.node.expire(t)
	for _, row := range f.audit("?row=true&limit=1000").Rows {
		text += strings.ToLower(string(row.Row))
	}
	return text
}

// R4: somebody who signed in appears by name, and can be forgotten by it.
func TestWhoSignedInAppearsByName(t *testing.T) {
	const name = "zoe@acme.example"
	f := newStoryFixture(t)
	zoe := f.signIn(name)
	f.do(bearer(request{method: "POST", path: "/v1/tokens", body: `{"name":"ci","role":"auditor"}`}, zoe)).want(201)
	wantText(t, f.audit("?limit=1").Rows[0].ActorName, name)
	wantText(t, f.stories("?actor=Zoe@acme.example"), "create_token: ")

	f.send("POST", "/v1/people/forget", apiv1.PersonName{Name: name}).want(200)
	text := f.trailText(t) + string(f.get("/v1/tokens").body)
	if strings.Contains(text, "zoe") || strings.Contains(text, "142a2a1f") {
		t.Errorf("audit trail and tokens = %q, want neither zoe nor 142a2a1f", text)
	}
}

func TestLongestCostCentre(t *testing.T) {
	f := newStoryFixture(t)
	longest := strings.Repeat("é", seats.MaxCostCentre)
	f.take("lab", "cad", "ann", `,"cost_centre":"`+longest+`"`).want(201)
	if got := into[apiv1.Lease](f.get("/v1/leases/1").want(200)).CostCentre; got != longest {
		t.Errorf("the lease has %q", got)
	}
	f.do(request{
		method: "POST", path: "/v1/checkouts",
		body: `{"pool":"lab","product":"cad","user":"a","client":"b","cost_centre":"x` + longest + `"}`,
	}.bad()).want(400)
}

func TestTidyingUpAListLeavesNoRefusal(t *testing.T) {
	f, _ := newAccountFixture(t)
	drop := request{method: "DELETE", path: "/v1/instances/2/stagings/list"}
	f.do(drop).want(204)
	f.do(drop).refused(apiv1.CodeStagingNotFound)
	if rows := f.audit("?kind=drop_staged").Rows; len(rows) != 1 || rows[0].Outcome != "ok" {
		t.Errorf("drop_staged entries = %+v, want one with the outcome ok", rows)
	}
}

// R4: forgetting follows renames, and reaches machines, tokens, groups and cost centres.
func TestForgettingLeavesNoTraces(t *testing.T) {
	f := newStoryFixture(t)
	f.create("acme", "hq", 5).want(201)
	use := func(user, client, more string) {
		t.Helper()
		body := fmt.Sprintf(`{"pool":"lab","product":"cad","user":%q,"client":%q%s}`, user, client, more)
		f.returned(f.do(request{method: "POST", path: "/v1/checkouts", body: body}).want(201)).want(200)
	}
	for _, name := range []string{"quist-first", "quist-second", "quist"} {
		f.do(request{
			method: "POST", path: "/v1/instances/1/syncs",
			body: `{"accounts":[{"name":"` + name + `","area":"primary","external_id":"7"}]}`,
		}).want(200)
		use(name, "PC-"+name+".acme.example", `,"groups":["`+name+`"]`)
	}
	use("quist", "terminal", "")
	use("bob", "terminal", "")
	use("bob", "terminal", "")
	f.token(`"name":"ginster","role":"client","pools":["lab"],"user":"quist"`)
	f.token(`"name":"ci.quist","role":"auditor"`)
	f.take("lab", "cad", "bob", `,"cost_centre":"team of Quist"`).want(201)
	f.send("PATCH", "/v1/instances/1",
		map[string]string{"note": "pc-quist-second broke, ginster leaked, use the terminal"}).
		want(200)

	file := string(f.send("POST", "/v1/people/search", apiv1.PersonName{Name: "quist"}).want(200).body)
	if !strings.Contains(file, "PC-quist-first") && !strings.Contains(file, "pc-quist-first") ||
		strings.Contains(file, "bob") {
		t.Errorf("the person's file: %s", file)
	}
	forget := request{
		method: "POST",
		path:   "/v1/people/forget",
		body:   `{"name":"quist"}`,
	}.with(
		"Idempotency-Key",
		"once",
	)
	done := into[apiv1.PersonForgotten](f.do(forget).want(200))
	if got := strings.Join(
		done.AlsoErased,
		" ",
	); !strings.Contains(got, "quist-second") ||
		strings.Contains(got, "terminal") {
		t.Errorf("also erased: %s", got)
	}
	text := f.trailText(t) + strings.ToLower(string(f.get("/v1/tokens").body)+string(f.get("/v1/leases").body))
	id := strings.ToLower(base64.RawURLEncoding.EncodeToString([]byte("quist-first")))
	if left := regexp.MustCompile(`.{0,20}(quist|ginster|`+id+`).{0,20}`).FindAllString(text, -1); left != nil {
		t.Errorf("left: %q", left)
	}
	wantText(t, into[apiv1.Instance](f.get("/v1/instances/1")).Note, "* broke, * leaked, use the terminal")
	if again := f.do(forget).want(200); again.header.Get("Licet-Repeated") != "true" {
		t.Error("the repeat was carried out again")
	}
}

// R4: a former name that somebody has today is listed, and not erased.
func TestForgettingSparesAReusedName(t *testing.T) {
	f := newStoryFixture(t)
	f.create("acme", "hq", 5).want(201)
	for _, list := range []string{
		`"lee","external_id":"7"}`, `"quist","external_id":"7"},{"area":"primary","name":"lee","external_id":"8"}`,
	} {
		body := `{"accounts":[{"area":"primary","name":` + list + `]}`
		f.do(request{method: "POST", path: "/v1/instances/1/syncs", body: body}).
			want(200)
	}
	done := into[apiv1.PersonForgotten](f.send("POST", "/v1/people/forget", apiv1.PersonName{Name: "quist"}).want(200))
	wantText(t, fmt.Sprint(done.OtherNames, done.AlsoErased), "[lee] []")
	f.get("/v1/instances/1/accounts/lee").want(200)
}

// R5: whoever sees who holds a seat must not learn a pseudonym that opens other reports.
func TestPseudonymsOfThePresentOpenNoHistory(t *testing.T) {
	f := newStoryFixture(t)
	f.take("lab", "cad", "ann", `,"count":2`).want(201)
	f.take("lab", "cad", "ann", "").want(409)
	site, reader := f.token(`"name":"s","role":"site-operator","site":"lyon"`).Token,
		f.token(`"name":"r","role":"auditor","only":"reports"`).Token
	pseudonym := func(token, report string) string {
		t.Helper()
		found := regexp.MustCompile(`person-\w+`).Find(f.getAs(token, "/v1/reports/"+report).want(200).body)
		if found == nil {
			t.Fatalf("%s has no pseudonym", report)
		}
		return string(found)
	}
	const all, narrow = "denials?by=user", "denials?by=user&pool=lab"
	for _, token := range []string{site, reader} {
		if pseudonym(token, "holders") == pseudonym(token, all) ||
			pseudonym(token, all) != pseudonym(token, all+"&names=false") {
			t.Error("holders gives the pseudonym away, or one question has two")
		}
	}
	if pseudonym(site, all) == pseudonym(site, narrow) || pseudonym(reader, all) != pseudonym(reader, narrow) {
		t.Error("only those who see the seats get other pseudonyms for a narrower question")
	}
}

// R2: the entry names the members, and counts those that don't fit.
func TestAChangeOfAGroupShowsItsMembers(t *testing.T) {
	f := newStoryFixture(t)
	put := func(members apiv1.GroupMembers) apiv1.AuditRow {
		f.send("PUT", "/v1/groups/staff", members)
		return f.audit("?kind=change_group&limit=1").Rows[0]
	}
	put(apiv1.GroupMembers{Users: []string{"ann", "bob"}, Machines: []string{"ws-1"}})
	row := put(apiv1.GroupMembers{Users: []string{"ann", "cid"}})
	wantText(t, fmt.Sprint(row.Changes, row.ChangesOmitted), fmt.Sprint([]apiv1.AuditChange{
		{Field: "users", Before: "bob", After: "cid", List: true}, {Field: "machines", Before: "ws-1", List: true},
	}, 0))

	many := []string{"ann", "cid"}
	for i := range 1003 {
		many = append(many, fmt.Sprint("u", i))
	}
	wantText(t, fmt.Sprint(put(apiv1.GroupMembers{Users: many}).ChangesOmitted), "3")
}

// R2: the history of a pool or a named user shows a restore, and begins its changes with those of that pool.
func TestARestoreIsInTheHistory(t *testing.T) {
	f := newStoryFixture(t)
	f.create("acme", "hq", 5).want(201)
	backup := f.node.view().Fork()
	const pool = `{"name":"lab","site":"lyon","contract":"acme","queue_limit":5,"size":1,"products":{"cad":{}}}`
	f.do(request{method: "PUT", path: "/v1/pools/lab", body: pool}).want(200)
	f.send("POST", "/v1/pools", client.OwnPool("rigs", 1)).want(201)
	for _, name := range []string{"ann", "bob"} {
		f.send("POST", "/v1/instances/1/accounts", apiv1.AccountCreation{Name: name, Area: "primary"}).want(201)
	}
	for _, body := range fsmtest.RestoreCommands(t, backup) {
		if last := body.GetCompleteRestoration(); last != nil {
			last.UsersAsInBackup = true
		}
		f.node.propose(t, body)
	}

	firstChanges := map[string]string{"pool=lab": "pools.lab.size", "pool=rigs": "pools", "user=bob": "pools"}
	for query, want := range firstChanges {
		rows := f.audit("?without=" + noun.RoutineKinds + "&" + query).Rows
		if len(rows) == 0 || rows[len(rows)-1].Kind != "restore_backup" {
			t.Fatalf("%s finds %+v, want the restore", query, rows)
		}
		wantText(t, rows[len(rows)-1].Changes[0].Field, want)
	}
}
