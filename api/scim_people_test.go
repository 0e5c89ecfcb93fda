package api_test

import (
	"bytes"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/fsmpb"
)

// patched wraps operations in a PATCH body.
func patched(operations string) string {
	return `{"schemas":["urn:ietf:params:scim:api:messages:2.0:PatchOp"],"Operations":[` + operations + `]}`
}

// A leaver loses their seat, whatever else the request changes and in whatever order.
func TestScimLeavers(t *testing.T) {
	const leaves = `{"op":"Replace","path":"active","value":"False"}`
	for _, also := range []string{
		`{"op":"Replace","path":"userName","value":"0f3b2c9a7d514e8e8a6b1c2d3e4f5a6bbob"}`,
		`{"op":"Replace","path":"userName","value":"ann@acme.example"}`,
		`{"op":"Replace","path":"userName","value":"a/b"}`, `{"op":"Replace","path":"userName","value":null}`,
		`{"op":"Remove","path":"userName"}`,
		`{"op":"Replace","path":"costCenter","value":"4711"}`,
		`{"op":"Add","path":"urn:ietf:params:scim:schemas:extension:acme:2.0:User:badge","value":"4711"}`,
		`{"op":"Add","path":"urn:ietf:params:scim:schemas:extension:enterprise:2.0:User:manager","value":[{"$ref":"../Users/1","value":"1"}]}`,
		`{"op":"Add","path":"roles[primary eq \"True\"].value","value":"User"}`,
		`{"op":"Replace","path":"Cost centre","value":"4711"}`, `{"op":"Replace","path":"id","value":"x"}`,
		`{"op":"Remove","path":"emails[type eq \"work\"].value"}`,
		`{"op":"Replace","value":{"name.givenName":"B","urn:ietf:params:scim:schemas:extension:enterprise:2.0:User:employeeNumber":"1","id":"x"}}`,
		`{"op":"Replace","path":"emails","value":null}`, `{"op":"Replace","path":"active","value":null}`,
	} {
		for _, operations := range []string{leaves + "," + also, also + "," + leaves} {
			f, _ := newAccountFixture(t)
			got := f.scim("PATCH", "/Users/"+scimID("bob"), patched(operations)).outcome()
			if !strings.HasPrefix(got, "200 ") || !strings.HasSuffix(got, " false") {
				t.Errorf("outcome of %s = %s, want 200 and an inactive user", operations, got)
			}
		}
	}
	for _, body := range []string{
		patched(`{"op":"replace","value":{"active":false}}`),
		patched(`{"op":"Replace","path":"active","value":[{"$ref":null,"value":"False"}]}`),
		patched(`{"op":"replace","path":"urn:ietf:params:scim:schemas:core:2.0:User:active","value":false}`),
		patched(`{"op":"replace","value":{"urn:ietf:params:scim:schemas:core:2.0:User:active":false}}`),
		patched(`{"op":"replace","path":"urn:ietf:params:scim:schemas:core:2.0:User","value":{"active":false}}`),
	} {
		f, _ := newAccountFixture(t)
		if got := f.scim("PATCH", "/Users/"+scimID("bob"), body).outcome(); got != "200 bob false" {
			t.Errorf("outcome of %s = %s, want \"200 bob false\"", body, got)
		}
	}
	for _, user := range []string{
		`"userName":"deleted-bob"`, `"userName":"ann@acme.example"`, `"userName":null`,
		`"userName":"a/b","costCenter":{"a":[1]}`, `"id":"x"`,
	} {
		f, _ := newAccountFixture(t)
		got := f.do(request{
			method: "PUT", path: scimBase + "/Users/" + scimID("bob"), body: `{` + user + `,"active":false}`,
		}.bad()).outcome()
		if !strings.HasPrefix(got, "200 ") || !strings.HasSuffix(got, " false") {
			t.Errorf("outcome for %s = %s, want 200 and an inactive user", user, got)
		}
	}
}

// An id survives a rename, even if another account takes the old name. A directory can rename and
// deactivate in one request.
func TestScimRenames(t *testing.T) {
	f, _ := newAccountFixture(t)
	bob := scimID("bob")
	if got := f.scim("PUT", "/Users/"+bob, `{"userName":"rob","active":true}`).outcome(); got != "200 rob true" {
		t.Fatalf("renaming = %v, want 200 rob true", got)
	}
	// Another bob is created at the same moment.
	other := into[apiv1.ScimUser](f.scim("POST", "/Users", `{"userName":"bob"}`).want(201))
	if other.ID == bob {
		t.Error("two have one id")
	}
	f.do(request{method: "PATCH", path: "/v1/instances/2/accounts/rob", body: `{"name":"robert"}`}).want(200)
	f.scim("PUT", "/Users/"+bob, `{"userName":"bob"}`).want(409).refused(apiv1.CodeAccountExists)
	for path, want := range map[string]string{
		"/Users/" + bob: "200 robert true", "/Users/" + other.ID: "200 bob true",
		"/Users?filter=id+eq+%22" + bob + "%22": "200, 1: robert true",
	} {
		if got := f.scim("GET", path, "").outcome(); got != want {
			t.Errorf("%s: %s instead of %s", path, got, want)
		}
	}
	before := f.node.view().Digest()
	for body, want := range map[string]string{
		patched(`{"op":"replace","path":"userName","value":"bob"}`):         "409 uniqueness",
		patched(`{"op":"replace","value":{"userName":"x","active":false}}`): "200 x false",
	} {
		if got := f.scim("PATCH", "/Users/"+bob+"?dry_run=true", body).outcome(); got != want || f.node.view().Digest() != before {
			t.Errorf("%s: %s instead of %s", body, got, want)
		}
	}
	got := f.scim("PATCH", "/Users/"+bob, patched(`{"op":"replace","value":{"userName":"0f3brobert","active":false}}`)).outcome()
	if got != "200 0f3brobert false" {
		t.Errorf("renaming and deactivating = %v, want 200 0f3brobert false", got)
	}
	f.scim("DELETE", "/Users/"+bob, "").want(204)
	f.scim("GET", "/Users/"+bob, "").want(404)
}

// An account stored before names were normalised is found by its normalised name, and then gets
// that name.
func TestScimFindsOlderSpellings(t *testing.T) {
	f, _ := newAccountFixture(t)
	f.node.propose(t, &fsmpb.Body{
		Kind: &fsmpb.Body_CreateAccount{
			CreateAccount: &fsmpb.CreateAccount{Serial: 2, Name: "jo\u0308rg", Area: "primary"},
		},
	})
	list := into[apiv1.ScimUserList](f.scim("GET", "/Users?filter=userName+eq+%22J%C3%B6rg%22", "").want(200))
	if len(list.Resources) != 1 {
		t.Fatalf("search = %+v, want 1 user", list)
	}
	got := f.scim("PUT", "/Users/"+list.Resources[0].ID, `{"userName":"j\u00f6rg","active":false}`).outcome()
	if got != "200 j\u00f6rg false" {
		t.Errorf("outcome = %+q, want 200 and the user inactive, with the name as sent", got)
	}
	f.scim("GET", "/Users/"+list.Resources[0].ID, "").want(200)
}

// A SCIM null means no value (RFC 7643, section 2.5). Attributes that licet doesn't store never
// cause an error.
func TestScimPassesOver(t *testing.T) {
	f, _ := newAccountFixture(t)
	for _, body := range []string{
		`{"op":"replace","path":"active","value":null}`, `{"op":"remove","path":"active"}`,
		`{"op":"replace","path":"nickName","value":null}`, `{"op":"replace","path":"name","value":null}`,
		`{"op":"replace","value":{"active":null,"title":null,"addresses[type eq \"work\"].locality":"Lyon"}}`,
		`{"op":"Add","path":"phoneNumbers[type eq \"mobile\"].value","value":"1"}`,
	} {
		if got := f.scim("PATCH", "/Users/"+scimID("bob"), patched(body)).outcome(); got != "200 bob true" {
			t.Errorf("outcome of %s = %s, want \"200 bob true\"", body, got)
		}
	}
	got := f.scim("PUT", "/Users/"+scimID("bob"), `{"userName":"bob","active":null,"emails":null,"name":null,"displayName":null}`).outcome()
	if got != "200 bob true" {
		t.Errorf("PUT with nulls = %v, want 200 bob true", got)
	}
	// The base URL may have been entered with a trailing slash.
	for _, path := range []string{"//Users", "/Users/"} {
		w, r := httptest.NewRecorder(), httptest.NewRequest(http.MethodGet, scimBase+path, http.NoBody)
		r.Header.Set("Authorization", "Bearer "+token)
		f.handler.ServeHTTP(w, r)
		if w.Code != 200 {
			t.Errorf("status of %s = %d, want 200", path, w.Code)
		}
	}
	groups := f.do(request{method: "POST", path: scimBase + "/Groups", body: `{"displayName":"Portal"}`}.bad()).want(405)
	if x := into[apiv1.ScimError](groups); !strings.Contains(x.Detail, "licet doesn't provision groups") {
		t.Errorf("detail = %v, want that licet doesn't provision groups", x.Detail)
	}
}

// said summarises the personal data in a SCIM user.
func said(u apiv1.ScimUser) string {
	name := apiv1.ScimName{}
	if u.Name != nil {
		name = *u.Name
	}
	text := fmt.Sprintf("%s|%s|%s %s", u.ExternalID, u.DisplayName, name.GivenName, name.FamilyName)
	for _, e := range u.Emails {
		text += fmt.Sprintf("|%s %s %t", e.Value, e.Type, e.Primary)
	}
	return text
}

// Names and e-mail addresses are stored and returned as Okta's tests expect. They can be changed in
// the way that Entra ID does it.
func TestScimProfiles(t *testing.T) {
	f, _ := newAccountFixture(t)
	u := into[apiv1.ScimUser](f.scim("POST", "/Users", fmt.Sprintf(oktaUser, "", "true")).want(201))
	const eve = "00ujl29u0le5T6Aj10h7|Eve E|Eve E|eve@acme.example work true"
	if said(u) != eve {
		t.Errorf("profile = %v, want %v", said(u), eve)
	}
	long := strings.Repeat("x", 300)
	for _, x := range [][2]string{
		{patched(`{"op":"Replace","path":"active","value":"False"}`), eve},
		{
			patched(`{"op":"Replace","path":"emails[type eq \"work\"].value","value":"e@acme.example"},{"op":"Replace","path":"name.familyName","value":"F"}`),
			"00ujl29u0le5T6Aj10h7|Eve E|Eve F|e@acme.example work true",
		},
		{
			patched(`{"op":"Add","path":"emails[type eq \"home\"].value","value":"e@home.example"},{"op":"Replace","value":{"displayName":"E","name.givenName":"Evi"}}`),
			"00ujl29u0le5T6Aj10h7|E|Evi F|e@acme.example work true|e@home.example home false",
		},
		{
			patched(`{"op":"Remove","path":"emails[type eq \"work\"]"},{"op":"Replace","path":"externalId","value":null}`),
			"|E|Evi F|e@home.example home false",
		},
		{
			patched(`{"op":"Add","path":"emails","value":[{"value":"2@acme.example"}]},{"op":"Replace","path":"name","value":{"givenName":"Eva"}}`),
			"|E|Eva F|e@home.example home false|2@acme.example  false",
		},
		{
			patched(`{"op":"Replace","path":"displayName","value":"` + long +
				`"},{"op":"Replace","path":"emails","value":"1@acme.example"},{"op":"Remove","path":"name"}`), "|| |1@acme.example  false",
		},
		{
			patched(`{"op":"Replace","path":"emails","value":[` + strings.Repeat(`{"value":"`+long[:250]+`"},`, 50) +
				`{"value":"last"}]}`), "|| " + strings.Repeat("|"+long[:250]+"  false", 16),
		},
		{patched(`{"op":"Remove","path":"emails"}`), "|| "},
	} {
		changed := into[apiv1.ScimUser](f.scim("PATCH", "/Users/"+u.ID, x[0]).want(200))
		read := into[apiv1.ScimUser](f.scim("GET", "/Users/"+u.ID, "").want(200))
		if said(changed) != x[1] || said(read) != x[1] {
			t.Errorf("%.200s\ngot  %s\nread %s\nwant %s", x[0], said(changed), said(read), x[1])
		}
	}
	if got := said(into[apiv1.ScimUser](f.scim("PUT", "/Users/"+u.ID, fmt.Sprintf(oktaUser, "", "false")).want(200))); got != eve {
		t.Errorf("profile after deactivation = %v, want %v", got, eve)
	}
	f.scim("PATCH", "/Users/"+u.ID, patched(`{"op":"Replace","path":"name.middleName","value":"M"}`)).want(200)
	for filter, want := range map[string]string{
		`name.middleName+eq+"m"`: "200, 1: eve@acme.example false",
		`name.familyName+eq+"e"`: "200, 1: eve@acme.example false",
		`emails+co+"EVE@"`:       "200, 1: eve@acme.example false", `emails.value+eq+"bob"`: "200, 0",
		`displayName+sw+"eve"+and+name.givenName+pr`:             "200, 1: eve@acme.example false",
		`emails%5Btype+eq+"work"+and+primary+eq+true%5D`:         "200, 1: eve@acme.example false",
		`emails%5Btype+eq+"home"%5D.value+eq+"eve@acme.example"`: "200, 0",
		`externalId+eq+"00UJL29u0le5T6Aj10h7"`:                   "200, 0",
	} {
		if got := f.scim("GET", "/Users?filter="+strings.ReplaceAll(filter, `"`, "%22"), "").outcome(); got != want {
			t.Errorf("outcome of filter %s = %s, want %s", filter, got, want)
		}
	}
}

// Personal data stays in the account. It doesn't appear in lists, the audit trail or the log.
func TestScimProfilesStayWhereTheyAre(t *testing.T) {
	f, _ := newAccountFixture(t)
	u := into[apiv1.ScimUser](f.scim("POST", "/Users",
		`{"userName":"eve","displayName":"Evelyn Secret","emails":[{"value":"secret@home.example"}]}`).want(201))
	f.scim("PATCH", "/Users/"+u.ID,
		patched(`{"op":"Replace","path":"name.familyName","value":"Secret"},{"op":"Replace","path":"active","value":false}`)).want(200)
	for _, path := range []string{"/v1/instances/2/accounts", "/v1/instances/2/accounts/eve", "/v1/audit?limit=100", "/v1/notices"} {
		if body := f.get(path).want(200).body; bytes.Contains(bytes.ToLower(body), []byte("secret")) {
			t.Errorf("body of %s = %s, want nothing of the profile", path, body)
		}
	}
	for _, w := range f.node.view().WritesAfter(0, 100) {
		if bytes.Contains(bytes.ToLower(append(w.Body(), w.Outcome()...)), []byte("secret")) {
			t.Errorf("row %d: %s has it", w.Seq, w.KindName())
		}
	}
	if strings.Contains(strings.ToLower(f.log.String()), "secret") {
		t.Error("the log has it")
	}
}
