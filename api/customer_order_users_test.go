package api_test

import (
	"errors"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/notify"
	"github.com/licet/licet/internal/testsupport/fsmtest"
)

func fortnightTrial(c *signed.Contract) { c.TrialDays, c.GraceDays = 14, 0 }

// orderUsers places an order that is bound to the cluster, and returns its warnings.
func (f *fixture) orderUsers(id string, revision, users uint64, edit ...func(*signed.Contract)) string {
	f.t.Helper()
	var contract *signed.Contract
	edit = append(edit, func(c *signed.Contract) { contract = c })
	document := contractDoc(f.t, id, revision, map[string]uint64{"primary": users}, edit...)
	binding, err := contract.Bind(public(clusterKey)).Sign(vendorKey)
	if err != nil {
		f.t.Fatal(err)
	}
	x := shopOrder{Document: document + "\n" + binding, Existing: f.node.view().IsHosted(contract.Customer)}
	return strings.Join(f.onboard(x).Warnings, "\n")
}

// wantInstances compares the active users and the allocation of each instance.
func (f *fixture) wantInstances(want string) {
	f.t.Helper()
	var got []string
	for _, x := range f.node.view().Instances("", 0, 10) {
		got = append(got, fmt.Sprintf("%d/%d", x.Active.Sum(), x.Allocation.Sum()))
	}
	if strings.Join(got, " ") != want {
		f.t.Errorf("the instances have %v, want %s", got, want)
	}
}

const threeUsers = "name,area\nann,primary\nbob,primary\ncid,primary\n"

// C6, I8, I10: an application that trusts only the vendor's key keeps its license key from the trial.
func TestApplicationOutlivesItsTrial(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := &portal{fixture: newFixture(t)}
		p.orderUsers("trial", 1, 3, fortnightTrial, expiringIn(15))
		key := into[apiv1.Instance](p.create("trial", "portal", 3).want(201)).Key
		p.do(request{method: "POST", path: "/v1/instances/1/imports", body: threeUsers}).want(200)
		vendor, badKey := signed.EncodePublicKey(public(vendorKey))
		c, err := client.New(client.Options{
			Endpoints:  []string{"http://licet.example"},
			Token:      p.token(`"name":"portal","role":"instance","instance":1`).Token,
			HTTPClient: &http.Client{Transport: p},
		})
		if err := errors.Join(err, badKey); err != nil {
			t.Fatal(err)
		}
		options := client.InstallationOptions{LicenseKey: []byte(key), Dir: t.TempDir(), Keys: vendor}
		logIn := func(name string, want error) {
			t.Helper()
			now := p.node.Wall()
			options.Now = func() time.Time { return now }
			roster, err := c.OpenRoster(t.Context(), options)
			if err != nil {
				t.Fatal(err)
			}
			defer roster.Close()
			if err := roster.MayLogIn(t.Context(), name); !errors.Is(err, want) {
				t.Errorf("%s on %s: %v, want %v", name, now, err, want)
			}
		}
		p.daysPass(13)
		logIn("cid", nil)
		warnings := p.orderUsers("paid", 1, 2)
		until := "0.5.0 or earlier works only until " + humanize.LastDay(epoch.AddDate(0, 0, 15))
		if !strings.Contains(warnings, "add up with those of trial") || !strings.Contains(warnings, until) {
			t.Errorf("the order warns: %s", warnings)
		}
		p.wantInstances("3/5")
		logIn("cid", nil)

		p.daysPass(3)
		p.silent.Store(true)
		logIn("ann", nil)
		p.silent.Store(false)
		logIn("bob", nil)
		logIn("cid", signed.DeniedWaiting)

		// Released clients need a proof for the first contract, and the warning says how they get one.
		p.orderUsers("trial", 2, 0)
		p.wantInstances("2/2")
		permit := into[apiv1.Permit](p.get("/v1/instances/1/permit").want(200)).Permit
		keys, _ := client.ParsePublicKeys(vendor)
		origin, err := signed.VerifyProof(permit.Proof, keys, "", []byte(permit.Document))
		if err != nil || origin.Contract != "trial" || !origin.Expiry.After(p.node.Wall()) {
			t.Errorf("a released client gets the proof %+v, %v", origin, err)
		}
		p.daysPass(400)
		logIn("ann", signed.DeniedEnded)
	})
}

// storeUsers stores a contract as an order under revision 6 did.
func (f *fixture) storeUsers(id string, revision, users uint64, edit ...func(*signed.Contract)) {
	f.t.Helper()
	document := contractDoc(f.t, id, revision, map[string]uint64{"primary": users}, edit...)
	f.node.propose(f.t, fsmtest.ContractBody(document))
}

// I8: what adopting the newest rules does to a hosted customer's stored named users.
func TestNamedUsersAcrossAnUpgrade(t *testing.T) {
	for name, x := range map[string]struct {
		before            func(*fixture)
		upgraded, ordered string
	}{
		"a trial":     {func(*fixture) {}, "3/3", "3/13"},
		"a reduction": {func(f *fixture) { f.storeUsers("first", 2, 2) }, "3/2", "3/12"},
		"locked out after a purchase": {func(f *fixture) {
			f.storeUsers("paid", 1, 2)
			f.daysPass(20)
		}, "2/2", "2/12"},
		"installed again after a purchase": {func(f *fixture) {
			f.storeUsers("paid", 1, 2)
			f.node.propose(f.t, primaryInstance("paid", "again", 2))
			f.daysPass(20)
		}, "3/3 0/2", "3/3 0/12"},
		"two purchases": {func(f *fixture) {
			f.storeUsers("first", 2, 3)
			f.storeUsers("paid", 1, 100)
		}, "3/3", "3/13"},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFixtureWith(t, rules.Revision6)
			f.storeUsers("first", 1, 3, fortnightTrial)
			f.node.propose(t,
				fsmtest.TokenBody("administrator", roles.SiteOperator, &fsmpb.TokenScope{Customer: "Acme SA"}),
				primaryInstance("first", "portal", 3),
				fsmtest.ImportBody(1, fsmtest.ListedIn("primary", "ann", "bob", "cid")))
			x.before(f)
			f.node.adoptNewestRules(t)
			f.daysPass(0)
			f.wantInstances(x.upgraded)
			f.orderUsers("more", 1, 10)
			warnings := f.orderUsers("chat", 1, 50, func(c *signed.Contract) { c.Application = "chat" })
			f.wantInstances(x.ordered)
			if !strings.Contains(warnings, "can't use the named users of chat") {
				t.Errorf("the order for another application warns: %s", warnings)
			}
		})
	}
}

// C4, I8: what the customer and the operators see of two contracts that grant less than is in use.
func TestExcessOverContractsThatAddUp(t *testing.T) {
	f := newFixture(t)
	f.send("PATCH", "/v1/settings", map[string]string{"operator_address": "ops@vendor.example"}).want(200)
	f.orderUsers("first", 1, 10)
	f.create("first", "portal", 5).want(201)
	f.do(request{method: "POST", path: "/v1/instances/1/imports", body: threeUsers}).want(200)
	f.orderUsers("second", 1, 1)
	f.orderUsers("first", 2, 1)

	area := into[apiv1.InstanceList](f.get("/v1/instances?contract=second").want(200)).Instances[0].Areas["primary"]
	if area.Allocation != 5 || area.Limit == nil || *area.Limit != 2 || area.MustRemove != 1 {
		t.Errorf("the instance has %+v", area)
	}
	c := into[apiv1.Contract](f.get("/v1/contracts/first").want(200))
	if fmt.Sprint(c.AddsUpWith) != "[second]" || c.Areas["primary"].Over != 3 {
		t.Errorf("the contract adds up with %v, and has %+v", c.AddsUpWith, c.Areas)
	}
	f.post(&fsmpb.PostNotices{Areas: []*fsmpb.AreaSubject{{Serial: 1, Area: "primary"}}})
	var told []string
	for _, n := range f.node.view().Notices(0, 10) {
		if strings.Contains(notify.Compose(n).Subject, "1 user must be blocked") {
			told = append(told, n.Address)
		}
	}
	if fmt.Sprint(told) != "[it@acme.example ops@vendor.example]" {
		t.Errorf("the notifications go to %v", told)
	}
}

// A8, I10.
func TestUsersAfterAFurtherPurchaseAndARefund(t *testing.T) {
	f := newFixture(t)
	f.orderUsers("app", 1, 3, fortnightTrial)
	f.create("app", "portal", 3).want(201)
	f.do(request{method: "POST", path: "/v1/instances/1/imports", body: threeUsers}).want(200)
	f.orderUsers("app", 2, 1)
	f.daysPass(1)
	// Two users of the trial get their licenses back at once. Only Dan has to wait for a sync.
	list := &fsmpb.SyncAccounts{Serial: 1, Accounts: []*fsmpb.ListedAccount{{Name: "dan", Area: "primary"}}}
	f.node.propose(t, &fsmpb.Body{Kind: &fsmpb.Body_SyncAccounts{SyncAccounts: list}})
	if warnings := f.orderUsers("app", 3, 5); !strings.Contains(warnings, "1 waiting user can now") {
		t.Errorf("the order doesn't mention the waiting user: %s", warnings)
	}
	f.daysPass(1)
	f.wantInstances("3/5")
	f.orderUsers("app", 4, 0)
	v := f.node.view()
	ann, _ := v.Account(1, "ann")
	if got := v.LoginDenial(1, ann, v.Now.WallMs); got != signed.DeniedEnded {
		t.Errorf("without any named users, a login comes to %q, want %q", got, signed.DeniedEnded)
	}
}

// I8: two contracts gain users at the same moment, while the installation's contract has none.
func TestOrdersFindAnInstallationWithoutUsers(t *testing.T) {
	f := newFixture(t)
	withUsers := func(c *signed.Contract) { c.Users = map[string]uint64{"primary": 2} }
	f.hostBolt(1, withUsers)
	f.create("bolt", "portal", 2).want(201)
	f.boltBuys("bolt", 2, 1)
	for _, id := range []string{"a", "b"} {
		f.boltBuys(id, 1, 1)
		f.boltBuys(id, 2, 1, withUsers, fromDay(30))
	}
	f.daysPass(30)
	f.wantInstances("0/4")
}
