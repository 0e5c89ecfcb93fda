package api_test

import (
	"encoding/base64"
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/internal/testsupport/fsmtest"
)

// scimBase is the base URL of the area that the samples provision.
const scimBase = "/scim/v2/instances/2/primary"

// scimID returns the id of an account that was created at epoch.
func scimID(name string) string {
	return strconv.FormatInt(epoch.UnixMilli(), 36) + "-" + base64.RawURLEncoding.EncodeToString([]byte(name))
}

// checkScimError checks an error against RFC 7644, section 3.12.
func (f *fixture) checkScimError(a *reply, p apiv1.Problem) {
	f.t.Helper()
	x := into[apiv1.ScimError](a)
	if x.Status != strconv.Itoa(a.status) || !strings.HasPrefix(x.Detail, p.Detail) || !strings.HasSuffix(x.Detail, p.Next) ||
		!slices.Equal(x.Schemas, []string{"urn:ietf:params:scim:api:messages:2.0:Error"}) ||
		a.header.Get("Content-Type") != "application/scim+json" {
		f.t.Fatalf("response to %s = %s, want the problem in SCIM's error format and media type", a, a.body)
	}
}

func shown(u apiv1.ScimUser) string { return fmt.Sprintf("%s %t", u.UserName, *u.Active) }

// outcome summarises a response: the users and whether they are active, or the error.
func (a *reply) outcome() string {
	a.t.Helper()
	switch {
	case a.status >= 400:
		return strings.TrimSpace(fmt.Sprint(a.status, " ", into[apiv1.ScimError](a).ScimType))
	case a.status == 204:
		return "204"
	case a.request.method == "GET" && !strings.Contains(a.request.path, "/Users/"):
		list := into[apiv1.ScimUserList](a)
		users := []string{fmt.Sprint(a.status, ", ", list.TotalResults)}
		for _, u := range list.Resources {
			users = append(users, shown(u))
		}
		return strings.Join(users, ": ")
	}
	return fmt.Sprint(a.status, " ", shown(into[apiv1.ScimUser](a)))
}

// scim sends a SCIM request to the sample area.
func (f *fixture) scim(method, path, body string) *reply {
	f.t.Helper()
	return f.do(request{method: method, path: scimBase + path, body: body})
}

func active(is string) string {
	return `{"schemas":["urn:ietf:params:scim:api:messages:2.0:PatchOp"],"Operations":[{"op":"replace","path":"active","value":` + is + `}]}`
}

const entraUser = `{"schemas":["urn:ietf:params:scim:schemas:core:2.0:User","urn:ietf:params:scim:schemas:extension:enterprise:2.0:User"],
	"externalId":"0a21f0f2-8d2a-4f8e-bf98-7363c4aed4ef","userName":"%s","active":true,"displayName":"Zoe Z",
	"emails":[{"primary":true,"type":"work","value":"zoe@acme.example"}],"meta":{"resourceType":"User"},
	"name":{"formatted":"Zoe Z","familyName":"Z","givenName":"Zoe"},"roles":[],
	"urn:ietf:params:scim:schemas:extension:enterprise:2.0:User":{"department":"R&D","manager":{"value":"26118915"}}}`

const oktaUser = `{"schemas":["urn:ietf:params:scim:schemas:core:2.0:User"],%s"userName":"eve@acme.example","name":{"givenName":"Eve","familyName":"E"},
	"emails":[{"primary":true,"value":"eve@acme.example","type":"work"}],"displayName":"Eve E","locale":"en-US","externalId":"00ujl29u0le5T6Aj10h7",
	"groups":[],"password":"1mz050nq","active":%s}`

// This test replays the requests of identity providers, in the order that their documentation
// gives. The area has three seats, and ann and bob hold two.
func TestScimProviders(t *testing.T) {
	type step struct{ method, path, body, want string }
	entraPatch := func(operations string) string {
		return `{"schemas":["urn:ietf:params:scim:api:messages:2.0:PatchOp"],"Operations":[` + operations + `]}`
	}
	for name, steps := range map[string][]step{
		"Entra": {
			{"GET", "/Users?filter=userName+eq+%22ac56b4e5-e079-46d0-810e-85ddbd223b09%22&aadOptscim062020", "", "200, 0"},
			{"POST", "/Users", fmt.Sprintf(entraUser, "zoe"), "201 zoe true"},
			{"POST", "/Users", fmt.Sprintf(entraUser, "ZOE"), "409 uniqueness"},
			{"GET", "/Users?filter=userName+eq+%22Zoe%22", "", "200, 1: zoe true"},
			{"GET", "/Users?filter=externalId+eq+%220a21f0f2-8d2a-4f8e-bf98-7363c4aed4ef%22", "", "200, 1: zoe true"},
			{"GET", "/Users?filter=externalId+eq+0a21f0f2-8d2a-4f8e-bf98-7363c4aed4ef", "", "200, 1: zoe true"},
			{"GET", "/Users?filter=emails%5Btype+eq+%22work%22%5D.value+eq+%22ZOE@acme.example%22", "", "200, 1: zoe true"},
			{"PATCH", "/Users/zoe", entraPatch(`{"op":"Replace","path":"emails[type eq \"work\"].value","value":"z@acme.example"},{"op":"Replace","path":"name.familyName","value":"Y"},
				{"op":"Add","path":"urn:ietf:params:scim:schemas:extension:enterprise:2.0:User:department","value":"IT"}`), "200 zoe true"},
			// The seats are all taken.
			{
				"POST", "/Users", strings.Replace(fmt.Sprintf(entraUser, "yan"), "0a21f0f2", "1b32a1a3", 1),
				"201 yan true",
			},
			{"PATCH", "/Users/zoe", entraPatch(`{"op":"Replace","path":"active","value":"False"}`), "200 zoe false"},
			{"GET", "/Users/yan", "", "200 yan true"},
			{"PATCH", "/Users/zoe", entraPatch(`{"op":"Replace","path":"active","value":"True"}`), "200 zoe true"},
			{"PATCH", "/Users/zoe", entraPatch(`{"op":"Replace","path":"userName","value":"zoe.y"}`), "200 zoe.y true"},
			{"GET", "/Users?filter=userName+eq+%22zoe%22", "", "200, 0"},
			{"PATCH", "/Users/zoe", entraPatch(`{"op":"Replace","path":"userName","value":"bob"}`), "409 uniqueness"},
			{"PATCH", "/Users/zoe", entraPatch(`{"op":"Replace","path":"userName","value":"zoe"}`), "200 zoe true"},
			{"DELETE", "/Users/yan", "", "204"},
			{"GET", "/Users/yan", "", "404"},
			{"DELETE", "/Users/yan", "", "404"},
			{
				"PATCH", "/Users/zoe",
				entraPatch(`{"op":"Add","path":"active","value":true},{"op":"Replace","path":"displayName","value":"Z"}`), "200 zoe true",
			},
		},
		"Okta": {
			{"GET", "/Users?startIndex=1&count=2", "", "200, 2: ann@acme.example true: bob true"},
			{"GET", "/Groups?startIndex=1&count=100", "", "200, 0"},
			{"GET", "/Users?filter=userName%20eq%20%22eve%40acme.example%22&startIndex=1&count=100", "", "200, 0"},
			{"POST", "/Users", fmt.Sprintf(oktaUser, "", "true"), "201 eve@acme.example true"},
			{"GET", "/Users/eve@acme.example", "", "200 eve@acme.example true"},
			{
				"PUT", "/Users/eve@acme.example",
				fmt.Sprintf(oktaUser, `"id":"23a35c27","meta":{"resourceType":"User"},`, "true"),
				"200 eve@acme.example true",
			},
			{"PATCH", "/Users/eve@acme.example", entraPatch(`{"op":"replace","value":{"active":false}}`), "200 eve@acme.example false"},
			{"POST", "/Users", `{"userName":"dan"}`, "201 dan true"},
			{"PUT", "/Users/eve@acme.example", fmt.Sprintf(oktaUser, "", "true"), "200 eve@acme.example true"},
			{"PUT", "/Users/dan", `{"userName":"dan","active":false}`, "200 dan false"},
			{"PATCH", "/Users/eve@acme.example", entraPatch(`{"op":"replace","value":{"active":true}}`), "200 eve@acme.example true"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			f, _ := newAccountFixture(t)
			for i, x := range steps {
				path := x.path
				if user, named := strings.CutPrefix(path, "/Users/"); named {
					path = "/Users/" + scimID(user)
				}
				if got := f.scim(x.method, path, x.body).outcome(); got != x.want {
					t.Fatalf("step %d, %s %s: %s instead of %s", i+1, x.method, x.path, got, x.want)
				}
			}
		})
	}
}

// states lists the sample instance's accounts, with the reason for each blocked one.
func (f *fixture) states() string {
	f.t.Helper()
	accounts, refused := f.node.view().Accounts(2, "", 100)
	if refused != nil {
		f.t.Fatalf("refusal to list accounts = %v, want none", refused)
	}
	var list []string
	for _, a := range accounts {
		list = append(list, strings.TrimSpace(a.Name+" "+a.Reason()))
	}
	return strings.Join(list, ", ")
}

// A3: a waiting account gets a seat before later ones, on the directory's next change of any kind.
func TestScimSeatsWhoWaits(t *testing.T) {
	f, _ := newAccountFixture(t)
	for _, name := range []string{"zoe", "yan", "xia", "wim", "ute"} {
		f.scim("POST", "/Users", `{"userName":"`+name+`"}`).want(201)
	}
	if got, want := f.states(), "ann@acme.example, bob, ute limit, wim limit, xia limit, yan limit, zoe"; got != want {
		t.Fatalf("%s\nwant %s", got, want)
	}
	// A deactivated account stops waiting.
	f.scim("PATCH", "/Users/"+scimID("yan"), active("false")).want(200)
	// A freed seat goes to a waiting account at once.
	f.scim("DELETE", "/Users/"+scimID("bob"), "").want(204)
	if got, want := f.states(), "ann@acme.example, ute limit, wim limit, xia, yan admin, zoe"; got != want {
		t.Fatalf("%s\nwant %s", got, want)
	}
	// Additional seats go to waiting accounts before new ones.
	f.do(request{method: "PATCH", path: "/v1/instances/2", body: `{"allocation":{"primary":5,"extranet":2}}`}).want(200)
	if got := f.scim("POST", "/Users", `{"userName":"tom"}`).outcome(); got != "201 tom true" {
		t.Errorf("creating tom = %v, want 201 tom true", got)
	}
	if got, want := f.states(), "ann@acme.example, tom limit, ute, wim, xia, yan admin, zoe"; got != want {
		t.Errorf("%s\nwant %s", got, want)
	}
	// A6: the responsible address got one notice for each episode at the limit.
	if n := len(into[apiv1.NoticeList](f.get("/v1/notices").want(200)).Notices); n != 2 {
		t.Errorf("%d notices", n)
	}
}

// Another request may change the state between a node's read and its command.
func TestScimRaces(t *testing.T) {
	f := newFixture(t)
	f.putContract("acme", 1, map[string]uint64{"primary": 30}, sampleProducts)
	f.create("acme", "bordeaux", 15).want(201)
	f.create("acme", "lyon", 3).want(201)
	f.scim("POST", "/Users", `{"userName":"ann@acme.example"}`).want(201)
	f.scim("POST", "/Users", `{"userName":"bob"}`).want(201)
	f.scim("POST", "/Users", `{"userName":"zoe"}`).want(201)
	// yan came from a list and is waiting, and is deleted just as a license is assigned.
	// The account must not come back.
	f.node.propose(t, fsmtest.SyncBody(2, fsmtest.ListedIn("primary", "yan")))
	f.node.before = func(body *fsmpb.Body) {
		if body.GetSyncAccounts() != nil {
			f.node.before = nil
			f.node.propose(t, fsmtest.DeleteBody(2, "yan"))
		}
	}
	f.scim("DELETE", "/Users/"+scimID("zoe"), "").want(204)
	if got, want := f.states(), "ann@acme.example, bob"; got != want || f.node.before != nil {
		t.Errorf("%s\nwant %s", got, want)
	}

	// xia is created again under another name, and is deleted just before the rename.
	f.provision("xia", "7")
	f.node.before = func(*fsmpb.Body) {
		f.node.before = nil
		f.node.propose(t, fsmtest.DeleteBody(2, "xia"))
	}
	f.scim("POST", "/Users", `{"userName":"wes","externalId":"7"}`).want(404).refused(apiv1.CodeAccountNotFound)
}

// E1: a retry gets the recorded outcome, even for an account that got no seat.
func TestScimRepeats(t *testing.T) {
	f, _ := newAccountFixture(t)
	for _, name := range []string{"zoe", "yan"} {
		r := request{method: "POST", path: scimBase + "/Users", body: `{"userName":"` + name + `"}`}.with("Idempotency-Key", "once-"+name)
		first, second := f.do(r).want(201), f.do(r).want(201)
		if string(first.body) != string(second.body) || second.header.Get("Licet-Repeated") != "true" ||
			second.header.Get("Idempotency-Key") != "once-"+name {
			t.Errorf("responses = %s and %s with headers %v, want equal bodies, and a repeat of the same key",
				first.body, second.body, second.header)
		}
		if name == "yan" {
			// The account got no seat, and has been deleted since.
			f.scim("DELETE", "/Users/"+scimID(name), "").want(204)
			f.do(r).want(201)
			f.scim("GET", "/Users/"+scimID(name), "").want(404)
		}
	}
}

// K7: a dry run of each write changes nothing, and reports what would happen.
func TestScimDryRuns(t *testing.T) {
	f, _ := newAccountFixture(t)
	try := func(method, path, body, want string) {
		before := f.node.view().Digest()
		a := f.scim(method, path+"?dry_run=true", body)
		if got := a.outcome(); got != want || a.header.Get("Licet-Dry-Run") != "true" || f.node.view().Digest() != before {
			t.Errorf("%s: %s instead of %s", a, got, want)
		}
	}
	try("POST", "/Users", `{"userName":"zoe"}`, "200 zoe true")
	f.scim("POST", "/Users", `{"userName":"zoe"}`).want(201)
	try("POST", "/Users", `{"userName":"yan"}`, "200 yan true")
	f.scim("POST", "/Users", `{"userName":"yan"}`).want(201)
	try("PATCH", "/Users/"+scimID("bob"), active("false"), "200 bob false")
	try("DELETE", "/Users/"+scimID("bob"), "", "204")
}

// Filters (RFC 7644, section 3.4.2.2) work as providers write them. The accounts ann and bob are
// active, and Zoë is not.
func TestScimFilters(t *testing.T) {
	f, _ := newAccountFixture(t)
	f.scim("POST", "/Users", `{"userName":"Zoë \"Z\"","active":false}`).want(201)
	f.do(request{method: "POST", path: "/v1/instances/2/accounts", body: `{"name":"out","area":"extranet"}`}).want(201)
	for filter, want := range map[string]string{
		`userName eq "bob"`: "bob", `USERNAME Eq "BOB"`: "bob", `userName eq "bo"`: "", `userName eq "out"`: "",
		`userName ne "bob"`: "ann Zoë",
		`urn:ietf:params:scim:schemas:core:2.0:User:userName eq "bob"`: "bob", `userName eq "Zo\u00eb \"Z\""`: "Zoë",
		`userName eq 5`: "", `userName ne 5`: "ann bob Zoë",
		`id eq "` + scimID("bob") + `"`: "bob", `id eq "` + strings.ToLower(scimID("Zoë \"Z\"")) + `"`: "", `id pr`: "ann bob Zoë",
		`active eq true`: "ann bob", `active eq "False"`: "Zoë", `active eq True`: "ann bob", `active ne true`: "Zoë", `active eq null`: "",
		`userName co "O"`: "bob Zoë", `userName sw "ann@"`: "ann", `userName ew ".EXAMPLE"`: "ann",
		`userName gt "ann@acme.example"`: "bob Zoë", `userName le "bob"`: "ann bob",
		`userName pr`: "ann bob Zoë", `externalId pr`: "", `externalId eq "bob"`: "", `externalId ne "bob"`: "", `displayName co ""`: "",
		`emails[type eq "work"].value eq "bob"`: "", `emails[type eq "work" and value co "@"]`: "",
		`not (emails[type eq "work"])`: "ann bob Zoë", `emails.value eq "bob"`: "",
		`urn:ietf:params:scim:schemas:extension:enterprise:2.0:User:userName eq "bob"`: "",
		`meta.created ge "2026-06-01T12:00:00Z"`:                                       "ann bob Zoë",
		`meta.lastModified lt "2026-06-01T13:00:00.000+01:00"`:                         "",
		`meta.resourceType eq "User"`:                                                  "ann bob Zoë",
		`userName eq "bob" or userName eq "ann@acme.example" and active eq false`:      "bob",
		`(userName eq "bob" or userName sw "ann") and active eq true`:                  "ann bob",
		`not (userName eq "bob") AND active eq true`:                                   "ann",
		`not(active eq true)or userName eq "bob"`:                                      "bob Zoë",
		`active eq true and userName eq "zoë"`:                                         "",
	} {
		var got []string
		for _, u := range into[apiv1.ScimUserList](f.scim("GET", "/Users?filter="+url.QueryEscape(filter), "").want(200)).Resources {
			name, _, _ := strings.Cut(u.UserName, "@")
			got = append(got, strings.Fields(name)[0])
		}
		if strings.Join(got, " ") != want {
			t.Errorf("%s: %v instead of %s", filter, got, want)
		}
	}
	for _, filter := range []string{" ", `userName is "bob"`} {
		got := f.do(request{method: "GET", path: scimBase + "/Users?filter=" + url.QueryEscape(filter)}.bad()).outcome()
		if got != "400 invalidFilter" {
			t.Errorf("outcome of filter %.60s = %s, want 400 invalidFilter", filter, got)
		}
	}
}

// Pages follow each other, and respect the limits in ServiceProviderConfig (RFC 7644, section
// 3.4.2.4).
func TestScimPages(t *testing.T) {
	f, _ := newAccountFixture(t)
	var rows strings.Builder
	for n := range 2500 {
		fmt.Fprintf(&rows, "u%04d,%s,No\n", n, []string{"primary", "extranet"}[n%2])
	}
	f.csv(2, "name,area,account state\n"+rows.String()).want(200)
	var names []string
	for start := 1; len(names) < 1252; start = len(names) + 1 {
		page := into[apiv1.ScimUserList](f.scim("GET",
			fmt.Sprint("/Users?count=5000&attributes=userName&startIndex=", start), "").want(200))
		if page.TotalResults != 1252 || page.StartIndex != start || page.ItemsPerPage != len(page.Resources) ||
			len(page.Resources) != min(1000, 1253-start) {
			t.Fatalf("from %d: %d, %d, %d", start, page.TotalResults, page.StartIndex, page.ItemsPerPage)
		}
		for _, u := range page.Resources {
			names = append(names, u.UserName)
		}
	}
	if !slices.IsSorted(names) || len(slices.Compact(names)) != 1252 {
		t.Errorf("%d names", len(names))
	}
	for query, want := range map[string][3]int{
		"": {1, 100, 1252}, "?count=0": {1, 0, 1252}, "?count=-3&startIndex=-3": {1, 0, 1252},
		"?startIndex=1250": {1250, 3, 1252}, "?startIndex=1253": {1253, 0, 1252},
		"?filter=active+eq+true&count=1": {1, 1, 2},
	} {
		x := into[apiv1.ScimUserList](f.scim("GET", "/Users"+query, "").want(200))
		if got := [3]int{x.StartIndex, x.ItemsPerPage, x.TotalResults}; got != want {
			t.Errorf("%s: %v instead of %v", query, got, want)
		}
	}
	for _, query := range []string{"startIndex=x", "count=1.5", "count=99999999999999999999"} {
		if got := f.do(request{method: "GET", path: scimBase + "/Users?" + query}.bad()).outcome(); got != "400 invalidValue" {
			t.Errorf("outcome of %s = %s, want 400 invalidValue", query, got)
		}
	}
}

// A request can select a subset of the attributes (RFC 7644, section 3.9).
func TestScimAttributes(t *testing.T) {
	f, _ := newAccountFixture(t)
	for query, want := range map[string]string{
		"": "active id meta schemas urn:licet:scim:Login userName", "attributes=userName": "id schemas userName",
		"attributes=active,%20emails,meta.created":                                     "active id meta schemas",
		"excludedAttributes=meta,id,urn:ietf:params:scim:schemas:core:2.0:User:ACTIVE": "id schemas urn:licet:scim:Login userName",
		"attributes=members":         "id schemas",
		"excludedAttributes=members": "active id meta schemas urn:licet:scim:Login userName",
	} {
		var got []string
		for name := range into[map[string]any](f.scim("GET", "/Users/"+scimID("bob")+"?"+query, "").want(200)) {
			got = append(got, name)
		}
		slices.Sort(got)
		if strings.Join(got, " ") != want {
			t.Errorf("%s: %v instead of %s", query, got, want)
		}
	}
}

// refuseScim sends every SCIM request to an area, and expects the same refusal for each. If open is
// set, it sends only those that activate accounts.
func (f *fixture) refuseScim(base string, open bool, status int, code apiv1.Code) {
	f.t.Helper()
	bob := base + "/Users/" + scimID("bob")
	for _, r := range []request{
		{method: "POST", path: base + "/Users", body: `{"userName":"new"}`},
		{method: "PUT", path: bob, body: `{"userName":"bob","active":true}`},
		{method: "PATCH", path: bob, body: active("true")},
		{method: "DELETE", path: bob},
		{method: "GET", path: bob},
		{method: "GET", path: base + "/Users"},
		{method: "GET", path: base + "/Groups"},
		{method: "GET", path: base + "/Schemas"},
		{method: "GET", path: base + "/ResourceTypes"},
		{method: "GET", path: base + "/ResourceTypes/User"},
		{method: "GET", path: base + "/Schemas/urn:ietf:params:scim:schemas:core:2.0:User"},
		{method: "GET", path: base + "/ServiceProviderConfig"},
	} {
		if r.body != "" || !open {
			f.do(r).want(status).refused(code)
		}
	}
}

// An unknown area is refused, so a mistyped URL shows up when the provider tests the connection.
func TestScimAreas(t *testing.T) {
	f, _ := newAccountFixture(t)
	f.refuseScim("/scim/v2/instances/2/support", false, 404, apiv1.CodeAreaNotFound)
}

// Another instance's token learns nothing, even from a write that would change nothing.
func TestScimOfAnotherInstance(t *testing.T) {
	f, _ := newAccountFixture(t)
	other := f.token(`"name":"other","role":"instance","instance":1`).Token
	for _, name := range []string{"bob", "nobody"} {
		f.do(bearer(request{method: "PATCH", path: scimBase + "/Users/" + scimID(name), body: active("true")}, other)).
			want(403).refused(apiv1.CodeForbidden)
	}
}

// A malformed request is rejected with the right SCIM keyword, and changes nothing.
func TestScimFaults(t *testing.T) {
	f, _ := newAccountFixture(t)
	before := f.node.view().Digest()
	refused := func(method, path, body, want string) {
		t.Helper()
		if got := f.do(request{method: method, path: scimBase + path, body: body}.bad()).outcome(); got != "400 "+want {
			t.Errorf("%s %.100s: %s instead of %s", method, body, got, want)
		}
	}
	for body, want := range map[string]string{
		`{}`: "invalidValue", `{"userName":"` + strings.Repeat("x", 300_000) + `"}`: "invalidValue",
		`[]`: "invalidSyntax", `{"userName":"bob"`: "invalidSyntax",
	} {
		refused("POST", "/Users", body, want)
		refused("PUT", "/Users/"+scimID("bob"), body, want)
	}
	for operation, want := range map[string]string{
		`5`: "invalidSyntax", `{"op":"remove"}`: "noTarget", `{"op":"remove","path":"userName"}`: "mutability",
		`{"op":"replace","path":5,"value":false}`: "invalidPath",
	} {
		// A PATCH applies all of its operations or none.
		refused("PATCH", "/Users/"+scimID("bob"),
			`{"Operations":[{"op":"replace","path":"displayName","value":"Bob"},`+operation+`]}`, want)
	}
	if f.node.view().Digest() != before {
		t.Error("the state has changed")
	}
}

// An id belongs to one account. It doesn't work in another area, or for a later account with the
// same name.
func TestScimIDs(t *testing.T) {
	f, _ := newAccountFixture(t)
	bob := scimID("bob")
	for _, id := range []string{
		"bob", "2", "-", "-Ym9i", scimID("BOB"), scimID("nobody"), bob + "=", bob[:len(bob)-1], "%2e%2e", "a%2fb",
		"%ff", strings.Repeat("x", 5000),
	} {
		f.do(request{method: "GET", path: scimBase + "/Users/" + id}.bad()).want(404)
	}
	f.scim("PATCH", "/Users/"+bob, active("true")).want(200) // records the area
	f.do(request{method: "GET", path: "/scim/v2/instances/2/extranet/Users/" + bob}).want(404).refused(apiv1.CodeAccountNotFound)
	f.scim("DELETE", "/Users/"+bob, "").want(204)
	f.node.setNow(epoch.Add(1e9))
	created := f.scim("POST", "/Users", `{"userName":"bob"}`).want(201)
	u := into[apiv1.ScimUser](created)
	if location := scimBase + "/Users/" + u.ID; u.ID == bob || created.header.Get("Location") != location || u.Meta.Location != location {
		t.Errorf("user and headers = %+v, %v, want a new id and the location %s", u, created.header, location)
	}
	for method, body := range map[string]string{
		"GET": "", "PUT": `{"userName":"bob","active":false}`, "PATCH": active("false"), "DELETE": "",
	} {
		f.scim(method, "/Users/"+bob, body).want(404).refused(apiv1.CodeAccountNotFound)
	}
	if got := f.scim("GET", "/Users/"+u.ID, "").outcome(); got != "200 bob true" {
		t.Errorf("user by id = %v, want 200 bob true", got)
	}
}

// The discovery endpoints match the server's behaviour.
func TestScimDiscovery(t *testing.T) {
	f, _ := newAccountFixture(t)
	type feature struct {
		Supported  bool `json:"supported"`
		MaxResults int  `json:"maxResults"`
	}
	config := into[struct{ Patch, Bulk, Filter, ChangePassword, Sort, Etag feature }](f.scim("GET", "/ServiceProviderConfig", "").want(200))
	if !config.Patch.Supported || config.Filter != (feature{true, 1000}) || config.Bulk.Supported ||
		config.ChangePassword.Supported || config.Sort.Supported || config.Etag.Supported {
		t.Errorf("configuration = %+v, want only patch, and filters with up to 1000 results", config)
	}
	type resource struct {
		ID, Endpoint, Schema string
		Attributes           []struct{ Name string }
	}
	type list struct{ Resources []resource }
	types := into[list](f.scim("GET", "/ResourceTypes", "").want(200)).Resources
	schemas := into[list](f.scim("GET", "/Schemas", "").want(200)).Resources
	if len(types) != 1 || len(schemas) != 2 || types[0].Schema != schemas[0].ID {
		t.Fatalf("types and schemas = %+v, %+v, want 2 schemas, and 1 type that uses the first", types, schemas)
	}
	for _, path := range []string{"/ResourceTypes/user", "/Schemas/" + schemas[0].ID} {
		x := into[resource](f.scim("GET", path, "").want(200))
		if !strings.Contains(path, "user") && len(x.Attributes) != len(schemas[0].Attributes) || x.Schema+x.ID == "" {
			t.Errorf("resource at %s = %+v, want the same as in the list", path, x)
		}
	}
	f.scim("GET", "/ResourceTypes/Group", "").want(404).refused(apiv1.CodeRouteNotFound)
	f.scim("GET", "/Schemas/urn:ietf:params:scim:schemas:core:2.0:Group", "").want(404).refused(apiv1.CodeRouteNotFound)
	u := into[apiv1.ScimUser](f.scim("POST", "/Users", fmt.Sprintf(oktaUser, "", "true")).want(201))
	user := into[map[string]any](f.scim("GET", types[0].Endpoint+"/"+u.ID, "").want(200))
	for _, x := range schemas[0].Attributes {
		if user[x.Name] == nil {
			t.Errorf("a user has no %s", x.Name)
		}
	}
	// The schema doesn't list the attributes that every resource has.
	if len(schemas[0].Attributes) != len(user)-len([]string{"schemas", "id", "externalId", "meta", schemas[1].ID}) {
		t.Errorf("user = %v, want the schema's %d attributes besides the common ones", user, len(schemas[0].Attributes))
	}
}

func TestScimDeactivationIsNoAdministratorsBlock(t *testing.T) {
	f, _ := newAccountFixture(t)
	const path = "/v1/instances/2/accounts/zoe"
	f.scim("POST", "/Users", `{"userName":"zoe"}`).want(201)
	f.send("PATCH", path, apiv1.AccountChange{State: new(apiv1.AccountStateBlocked)}).want(200)
	byHand := into[apiv1.Account](f.get(path).want(200))
	f.scim("PATCH", "/Users/"+scimID("zoe"), active("false")).want(200)
	if left := into[apiv1.Account](f.get(path).want(200)); byHand.Deactivated || !left.Deactivated {
		t.Errorf("got %+v and then %+v, want only the second to be deactivated", byHand, left)
	}
}
