package api_test

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/signed"
)

func (f *fixture) keyOf(serial int) string {
	f.t.Helper()
	return into[apiv1.LicenseKey](f.get(fmt.Sprintf("/v1/instances/%d/key", serial)).want(200)).Key
}

// A8: the login route, the account and the SCIM user agree on whether someone may log in.
func TestLoginHasOneAnswer(t *testing.T) {
	f, all := newAccountFixture(t)
	says := func(want signed.Denial) {
		t.Helper()
		for i, got := range []apiv1.Login{
			into[apiv1.Login](f.do(all["logIn"]).want(200)),
			*into[apiv1.Account](f.do(all["getAccount"])).Login, *into[apiv1.AccountList](f.do(all["listAccounts"])).Accounts[0].Login,
			*into[apiv1.ScimUser](f.do(all["getScimUser"])).Login, *into[apiv1.ScimUserList](f.do(all["listScimUsers"])).Resources[0].Login,
		} {
			if got.Reason != string(want) || got.Allowed != (want == "") {
				t.Errorf("answer %d: %+v instead of %q", i, got, want)
			}
		}
	}
	says(signed.DeniedNotActivated)
	f.send("POST", "/v1/activations", apiv1.Activation{Key: f.keyOf(2)}).want(200)
	says("")
	f.node.setNow(epoch.AddDate(1, 0, 14))
	says(signed.DeniedEnded)
	f.get(scimBase + "/Schemas/urn:licet:scim:Login").want(200)
}

// A8: a login is recorded once a day, and the audit trail doesn't show who logged in.
func TestLoginIsNotedOnceADay(t *testing.T) {
	f, all := newAccountFixture(t)
	f.send("POST", "/v1/activations", apiv1.Activation{Key: f.keyOf(2)}).want(200)
	before := f.node.view().Index()
	for _, hours := range []int{0, 1, 11, 12, 13} {
		f.node.setNow(epoch.Add(time.Duration(hours) * time.Hour))
		f.do(all["logIn"]).want(200)
	}
	last := into[apiv1.Account](f.get("/v1/instances/2/accounts/bob")).LastLogin
	if n := f.node.view().Index() - before; n != 2 || !last.Equal(epoch.Add(12*time.Hour)) {
		t.Errorf("%d writes; the last login: %s", n, last)
	}
	rows := f.get("/v1/audit?kind=note_login").want(200).body
	if bytes.Count(rows, []byte("note_login")) != 2 || bytes.Contains(rows, []byte("bob")) {
		t.Errorf("the trail: %s", rows)
	}
}

// I7: a permit lasts as long as the operator allows, and no longer than the contract.
func TestPermitEnds(t *testing.T) {
	f, all := newAccountFixture(t)
	f.send("PATCH", "/v1/settings", apiv1.SettingsChange{OfflineHours: new(uint64(48))}).want(200)
	f.send("PATCH", "/v1/settings", apiv1.SettingsChange{WarnPercent: new(uint64(70))}).want(200)
	for now, want := range map[time.Time]time.Time{epoch: epoch.AddDate(0, 0, 2), epoch.AddDate(1, 0, 13): epoch.AddDate(1, 0, 14)} {
		f.node.setNow(now)
		p, _, err := signed.VerifyPermit(
			into[apiv1.Permit](f.do(all["getPermit"])).Permit.Document,
			f.node.view().SigningKeys(),
		)
		if err != nil || !p.Until.Equal(want) {
			t.Errorf("on %s: %+v, %v", now, p, err)
		}
	}
}

// This test tries every route with a license key and a read-only token, from the right instance and
// from an instance of another contract.
func TestLicenseKeysAndReadOnlyTokens(t *testing.T) {
	byKey := []string{
		"activate",
		"addReported",
		"forgetReport",
		"getInstanceKey",
		"getPermit",
		"openRequest",
		"listRequests",
		"getRequest",
	}
	eachSample(t, func(t *testing.T, f *fixture, op operation, sample request) {
		id, serial := op.OperationID, 1
		if op.open() {
			return
		}
		if strings.Contains(sample.path, "/instances/2/") {
			serial = 2
		}
		f.putContract("strange", 1, map[string]uint64{"primary": 1})
		stranger := into[apiv1.Instance](f.create("strange", "strange", 1).want(201))
		f.do(bearer(sample, stranger.Key)).want(403)

		reads := strings.Contains(access[id], "i") &&
			(op.method == "GET" && id != "getInstanceKey" || id == "logIn" || id == "findPrivately")
		readOnly := f.token(fmt.Sprintf(`"name":"t","role":"instance","instance":%d,"read_only":true`, serial)).Token
		f.checkAccess(sample, readOnly, roles.Instance, op, reads)
		f.checkAccess(sample, f.keyOf(serial), roles.Licensee, op, slices.Contains(byKey, id))
	})
}

func TestLicenseKeyReachesNoNames(t *testing.T) {
	f, all := newAccountFixture(t)
	key := f.keyOf(2)
	p := into[apiv1.Permit](f.do(bearer(all["getPermit"], "> "+key[:70]+" > "+key[70:])).want(200))
	if p.Accounts != nil || !slices.Contains(p.Messages, "primary: 1 of 3 left.") {
		t.Errorf("permit = %+v, want no names, and the message \"primary: 1 of 3 left.\"", p)
	}
	f.do(bearer(all["getPermit"], key[:len(key)-9])).refused(apiv1.CodeUnauthorized)
	f.putContract("strange", 1, map[string]uint64{"primary": 1})
	f.send("POST", "/v1/requests", apiv1.LicenseRequestOpening{Contract: "strange", Area: "primary", Seats: 5}).
		want(201)
	list := bearer(request{method: "GET", path: "/v1/requests"}, key)
	if got := into[apiv1.LicenseRequestList](
		f.do(list).want(200),
	).Requests; len(got) != 1 ||
		got[0].Contract != "acme" {
		t.Errorf("license requests = %+v, want one, for acme", got)
	}
	f.do(request{method: "DELETE", path: "/v1/instances/2"}).want(200)
	f.do(list).want(403)
}

func TestRefusalsOfApplications(t *testing.T) {
	f, all := newAccountFixture(t)
	at := func(id string, serial int) *reply {
		r := all[id]
		r.path = fmt.Sprint("/v1/instances/", serial, r.path[len("/v1/instances/1"):])
		return f.do(r)
	}
	at("addReported", 1).refused(apiv1.CodeReportMissing)
	at("forgetReport", 1).refused(apiv1.CodeReportMissing)
	f.activate(f.keyOf(1), 15).want(200)
	at("logIn", 1).refused(apiv1.CodeInstanceReports)
	at("logIn", 9).refused(apiv1.CodeInstanceNotFound)
	at("addReported", 1).refused(apiv1.CodeSeatLimitReached)
	f.send("POST", "/v1/instances/1/additions", apiv1.Addition{Area: "other"}).refused(apiv1.CodeAreaNotFound)
	many := apiv1.Quantities{}
	for n := range signed.MaxAreas {
		many[fmt.Sprint("area-", n)] = 1
	}
	f.send("POST", "/v1/activations", apiv1.Activation{Key: f.keyOf(1), Active: &many}).refused(apiv1.CodeInvalid)
	f.node.setNow(epoch.AddDate(2, 0, 0))
	at("addReported", 1).refused(apiv1.CodeContractEnded)
	f.putContract("acme", 2, map[string]uint64{"primary": 30}, func(c *signed.Contract) {
		c.Start, c.Expiry = epoch.AddDate(3, 0, 0), epoch.AddDate(4, 0, 0)
	})
	at("addReported", 1).refused(apiv1.CodeContractNotStarted)
	f.do(request{method: "DELETE", path: "/v1/instances/2"}).want(200)
	for _, id := range []string{"getPermit", "addReported", "forgetReport"} {
		at(id, 2).refused(apiv1.CodeInstanceRemoved)
		at(id, 9).refused(apiv1.CodeInstanceNotFound)
	}
}

// A3: a sync renames the account that an import has given a permanent id.
func TestImportedIDsOutlastRenames(t *testing.T) {
	f := newFixture(t)
	f.putContract("acme", 1, map[string]uint64{"primary": 30})
	f.create("acme", "reports", 10).want(201)
	f.create("acme", "portal", 10).want(201)
	f.csv(2, "External ID,name,area\n7,ann,primary\n").want(200)
	list := apiv1.SyncList{Accounts: []apiv1.ListedAccount{{Name: "anna", Area: "primary", ExternalID: "7"}}}
	if got := into[apiv1.Synced](f.send("POST", "/v1/instances/2/syncs", list).want(200)); len(got.Renamed) != 1 {
		t.Errorf("the sync gives %+v, want one rename", got)
	}
	f.get(scimBase + "/Users/" + scimID("ann")).want(200)
}
