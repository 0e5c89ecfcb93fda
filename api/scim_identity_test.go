package api_test

import (
	"fmt"
	"testing"

	"github.com/licet/licet/api/apiv1"
)

func identified(name, id string) string {
	return fmt.Sprintf(`{"userName":%q,"externalId":%q}`, name, id)
}

func (f *fixture) wantStates(want string) {
	f.t.Helper()
	if got := f.states(); got != want {
		f.t.Errorf("%s\nwant %s", got, want)
	}
}

// provision creates a user after a dry run, which must change nothing, and returns the user's path.
func (f *fixture) provision(name, id string) string {
	f.t.Helper()
	before := f.node.view().Digest()
	told := into[apiv1.ScimUser](f.scim("POST", "/Users?dry_run=true", identified(name, id)).want(200))
	if f.node.view().Digest() != before {
		f.t.Errorf("K7: the dry run for %s changed the state", name)
	}
	user := into[apiv1.ScimUser](f.scim("POST", "/Users", identified(name, id)).want(201))
	if shown(told) != shown(user) {
		f.t.Errorf("K7: the dry run told %s instead of %s", shown(told), shown(user))
	}
	return "/Users/" + user.ID
}

// A3: one permanent id has one account, however the provider sends it.
func TestScimSameIDIsSamePerson(t *testing.T) {
	f, _ := newAccountFixture(t)
	if zoe, again := f.provision("zoe", "1"), f.provision("zoe.berg", "1"); zoe != again {
		t.Errorf("%s became %s", zoe, again)
	}
	bob := "/Users/" + scimID("bob")
	for _, a := range []*reply{
		f.scim("POST", "/Users", identified("zoe.berg", "1")), f.scim("POST", "/Users", identified("bob", "1")),
		f.scim("PUT", bob, identified("bob", "1")),
		f.do(request{method: "POST", path: "/scim/v2/instances/2/extranet/Users", body: identified("zoe.berg", "2")}),
	} {
		if got := a.outcome(); got != "409 uniqueness" {
			t.Errorf("outcome of %s = %s, want 409 uniqueness", a, got)
		}
	}
	f.wantStates("ann@acme.example, bob, zoe.berg")
	left := into[apiv1.ScimUser](f.scim("PUT", bob, `{"userName":"bob","externalId":"1","active":false}`).want(200))
	if *left.Active || left.ExternalID != "" {
		t.Errorf("a leaver with another's id: %+v", left)
	}
}

// A3: a newcomer with a leaver's name gets a new account, which the leaver's deletion can't reach.
func TestScimAnotherIDIsAnotherPerson(t *testing.T) {
	f, _ := newAccountFixture(t)
	leaver := f.provision("zoe", "1")
	f.scim("POST", "/Users", identified("zoe", "2")).refused(apiv1.CodeAccountExists)
	f.scim("PATCH", leaver, active("false")).want(200)
	f.scim("POST", "/Users", `{"userName":"zoe"}`).refused(apiv1.CodeAccountExists)
	f.node.setNow(epoch.AddDate(0, 0, 1))
	newcomer := f.provision("zoe", "2")
	f.scim("DELETE", leaver, "").want(404)
	f.wantStates("ann@acme.example, bob, zoe")

	f.scim("PATCH", newcomer, active("false")).want(200)
	f.scim("PUT", "/Users/"+scimID("bob"), identified("zoe", "3")).want(200)
	f.wantStates("ann@acme.example, zoe")
}

// A3: a user who returns to a full area queues behind those who are already waiting.
func TestScimReturnerWaits(t *testing.T) {
	f, _ := newAccountFixture(t)
	bob := "/Users/" + scimID("bob")
	f.scim("PATCH", bob, active("false")).want(200)
	zoe, yan := f.provision("zoe", "1"), f.provision("yan", "2")
	f.provision("xia", "3")
	f.scim("PATCH", bob, active("true")).want(200)
	f.provision("wim", "4")
	f.scim("PATCH", bob, active("true")).want(200)
	f.scim("DELETE", zoe, "").want(204)
	f.wantStates("ann@acme.example, bob limit, wim limit, xia, yan")
	f.scim("DELETE", yan, "").want(204)
	f.wantStates("ann@acme.example, bob, wim limit, xia")
}

// A10
func TestScimMovesARenamedPerson(t *testing.T) {
	f, _ := newAccountFixture(t)
	zoe := f.provision("zoe", "1")
	const extranet = "/scim/v2/instances/2/extranet"
	f.do(request{method: "POST", path: extranet + "/Users", body: identified("zoe.berg", "1")}).want(201)
	left := f.scim("PUT", zoe, `{"userName":"zoe","active":false}`).outcome()
	if joined := f.get(extranet + zoe).outcome(); left != "200 zoe.berg false" || joined != "200 zoe.berg true" {
		t.Errorf("old area: %s, new area: %s; want zoe.berg, active only in the new one", left, joined)
	}
}
