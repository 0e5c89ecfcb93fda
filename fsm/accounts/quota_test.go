package accounts_test

import (
	"fmt"
	"slices"
	"testing"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/signed"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

// M6: a hosted customer has 10,000 accounts, and ten more for each named user. A renamed account is not a new one.
func TestQuotaOfAccounts(t *testing.T) {
	t.Parallel()
	r := CustomersReplica(t, "acme", "plain")
	r.Log = make([][]byte, 1025) // no check of the whole state is due
	r.Must(InstanceBody("acme", "second", Primary(0)))
	for part := range slices.Chunk(ManyListed("primary", "u", 10_008), 5000) {
		r.Must(SyncBody(1, part))
	}
	r.Must(SyncBody(3, ListedIn("primary", "ann:1", "bob:2")))

	for _, body := range []*fsmpb.Body{
		BlockedPrimaryAccountBody(3, "cy"), SyncBody(3, ListedIn("primary", "ann:1", "cy:3")),
		SyncBody(3, ListedIn("primary", "anna:1", "ann:3")),
	} {
		ExpectRefusal(t, fmt.Sprint(body), r.Do(body).Refusal, refusals.CustomerLimitReached, "asked", 10_011, "max",
			10_010)
	}
	r.Must(SyncBody(3, ListedIn("primary", "anna:1", "bob:2")))
	r.Must(BlockedPrimaryAccountBody(2, "cy"))
}

// M6: a customer creates up to 100 instances, and uploads two lists at a time.
func TestQuotasOfInstancesAndLists(t *testing.T) {
	r := CustomersReplica(t, "acme", "bolt")
	for i := range 98 {
		r.Must(InstanceBody("acme", fmt.Sprint("i", i), Primary(0)))
	}
	byAcme := &fsmpb.Command{Customer: "acme"}
	ExpectRefusal(t, "the last instance", r.DoFrom(byAcme, InstanceBody("acme", "last", Primary(0))).Refusal, "")
	ExpectRefusal(t, "one more", r.DoFrom(byAcme, InstanceBody("acme", "more", Primary(0))).Refusal,
		refusals.CustomerLimitReached, "asked", 101, "max", 100)
	r.Must(InstanceBody("acme", "more", Primary(0)))

	r.Must(StageBody(2, "bolts", 1, ListedIn("primary", "ann")))
	r.Must(StageBody(1, "first", 1, ListedIn("primary", "ann")))
	r.Must(StageBody(3, "second", 1, ListedIn("primary", "ann")))
	r.Must(StageBody(1, "first", 2, ListedIn("primary", "bob")))
	ExpectRefusal(t, "a third list", r.Do(StageBody(1, "third", 1, ListedIn("primary", "ann"))).Refusal,
		refusals.StagingLimitReached, "asked", 3, "max", 2)
}

// P8: a site's users fill its quotas in order, and the last takes the rest.
func TestUsersFillASitesQuotas(t *testing.T) {
	w := wiki{NewReplica(t)}
	w.buy("a", 1, 10)
	w.buy("b", 1, 10)
	install := func(name, site string, n uint64) *fsmpb.Body {
		body := InstanceBody("a", name, Primary(n))
		body.GetCreateInstance().Site = site
		return body
	}
	w.Must(install("far", "lyon", 2))
	w.Must(SiteQuotaBody(&fsmpb.ShareRecord{Contract: "a", Site: "paris", Areas: Primary(10)}))
	w.Must(SiteQuotaBody(&fsmpb.ShareRecord{Contract: "b", Site: "paris", Areas: Primary(5)}))
	w.Must(install("near", "paris", 13))

	used := func(contract string) uint64 {
		return w.State.QuotaUsedByInstances(w.State.SiteQuotasOfContract(contract)[0]).Get("primary")
	}
	Expect(t, "used", []uint64{used("a"), used("b")}, []uint64{10, 3})
	ExpectRefusal(t, "beyond both", w.Do(install("more", "paris", 3)).Refusal, refusals.ShareExceeded,
		"asked", 16, "max", 15)
	w.Must(install("more", "paris", 2))
}

// M12: a restore keeps a hosted customer's later instance, for which the backup's gives up its name, and no more
// licenses than necessary.
func TestRestoreMakesRoomForALaterInstance(t *testing.T) {
	w := wiki{NewReplica(t)}
	w.buy("a", 1, 10)
	w.Must(TokenBody("admin", roles.SiteOperator, &fsmpb.TokenScope{Customer: "ProMyze customer"}))
	w.Must(InstanceBody("a", "kept", Primary(3)))
	w.Must(InstanceBody("a", "main", Primary(6)))
	backup := SnapshotBytes(t, w.State.View())
	w.Must(RemoveInstanceBody(2))
	w.Must(InstanceBody("a", "main", Primary(4)))
	w.Must(AccountBody(3, "ann", "primary"))
	key := w.LicenseKey(3)

	w.RestoreWithUsers(backup)
	var names []string
	for _, i := range w.State.InstanceTable.Values() {
		names = append(names, i.Name+" "+describeInstance(w.Replica, i.Serial))
	}
	Expect(t, "the instances", names, []string{"kept 3", "main.2 3", "main 4 ann"})
	w.Must(ActivateBody(key, false, nil))
}

// I8: an order without an application joins the purchase with an area in common, then the one with an instance, and
// then the one that ends last.
func TestWhichPurchaseAnOrderJoins(t *testing.T) {
	for _, x := range []struct{ areaOfA, areaOfB, installed, want string }{
		{"primary", "other", "b", "a"},
		{"primary", "primary", "a", "a"},
		{"primary", "primary", "", "b"},
		{"other", "other", "a", "a"},
	} {
		r := NewReplica(t)
		load := func(id, area string, years int, order *fsmpb.Order) {
			c := NewContract(id, 1, map[string]uint64{area: 5})
			c.Expiry = Epoch.AddDate(years, 0, 0)
			body := ContractBody(MustSign(t, c, VendorKey))
			body.GetPutContract().Order = order
			r.Must(body)
			if id == x.installed {
				r.Must(InstanceBody(id, "main", Areas(map[string]uint64{area: 1})))
			}
		}
		load("a", x.areaOfA, 1, nil)
		load("b", x.areaOfB, 2, nil)
		load("c", "primary", 1, new(fsmpb.Order))

		var group []string
		for _, c := range r.State.GroupOf("c") {
			group = append(group, c.Key())
		}
		Expect(t, fmt.Sprint(x), slices.Sorted(slices.Values(group)), []string{x.want, "c"})
	}
}

// A7: a license request is for an area or for a product.
func TestSubjectOfALicenseRequest(t *testing.T) {
	r := NewReplica(t)
	c := NewContract("acme", 1, map[string]uint64{"primary": 5, "extranet": 5})
	c.Products = map[string]signed.Product{"cad": {Model: signed.Floating, Quantity: 1}}
	r.Must(ContractBody(MustSign(t, c, VendorKey)))
	for subject, code := range map[[3]string]refusals.Code{
		{"cad", "", ""}: "", {"", "primary", "extranet"}: "", {"cad", "primary", ""}: refusals.Invalid,
		{"cad", "", "primary"}: refusals.Invalid, {"c a d", "", ""}: refusals.Invalid, {"", "", ""}: refusals.Invalid,
		{"", "primary", "primary"}: refusals.Invalid,
	} {
		body := OpenRequestBody("acme", subject[1], subject[2], 5)
		body.GetOpenLicenseRequest().Product = subject[0]
		ExpectRefusal(t, fmt.Sprint(subject), r.Do(body).Refusal, code)
	}
}

// R4: the audit trail keeps a command's outcome, so that has none of the account's personal details.
func TestOutcomeOmitsPersonalDetails(t *testing.T) {
	r := ClaroReplica(t)
	r.Must(ActivateBody(r.LicenseKey(1), false, nil))
	r.Must(SyncBody(1, ListedIn("primary", "ann:1")))
	r.Must(BlockBody(1, "ann"))
	r.Must(UnblockBody(1, "ann"))
	r.Must(LoginBody(1, "ann"))
	r.Must(RenameBody(1, "ann", "anna", false))
	r.Must(BlockBody(1, "anna"))
	r.Must(BlockPersonBody(&fsmpb.BlockPerson{User: "anna"}))
	r.Must(EmptySyncBody(1, 1, "primary"))

	got := r.Must(BlockBody(1, "anna")).GetAccount().Account
	SameMessage(t, "the account", got, &fsmpb.AccountRecord{
		Serial: 1, Name: "anna", Area: "primary", Blocked: got.Blocked, BlockedSeq: got.BlockedSeq,
		CreatedMs: Epoch.UnixMilli(), ChangedMs: Epoch.UnixMilli(),
	})
}

// A1, A3: a rename keeps the id by which SCIM knows a user only if it says so, and a merge keeps the better of each.
func TestRenamesAndMerges(t *testing.T) {
	for _, keepID := range []bool{false, true} {
		r := ClaroReplica(t)
		r.Must(ActivateBody(r.LicenseKey(1), false, nil))
		r.Must(SyncBody(1, ListedIn("extranet", "ann:1")))
		old, _ := r.State.Account(1, "ann")
		r.Now = Epoch.AddDate(0, 0, 1)
		r.Must(LoginBody(1, "ann"))
		r.Must(BlockedPrimaryAccountBody(1, "bea"))

		for i, names := range [][2]string{{"ann", "anna"}, {"anna", "bea"}} {
			r.Now = r.Now.AddDate(0, 0, 1)
			body := RenameBody(1, names[0], names[1], i == 1)
			body.GetRenameAccount().KeepId = keepID
			r.Must(body)
			a, _ := r.State.Account(1, names[1])
			Expect(t, "has the old id", a.DirectoryID() == old.DirectoryID(), keepID)
			Expect(t, "former names", a.FormerNames, []string{"ann", "anna"}[:i+1])
			Expect(t, "the account", fmt.Sprint(a.Active(), a.BlockedSeq, a.Area, a.Profile.GetExternalId()),
				"true 0extranet1")
			Expect(t, "its times", []int64{a.CreatedMs, a.LastLoginDayMs, a.ChangedMs},
				[]int64{Epoch.UnixMilli(), Epoch.AddDate(0, 0, 1).UnixMilli(), r.Now.UnixMilli()})
		}
	}
}
