package accounts_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/notices"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

// wiki is a cluster whose customer buys named users for one application.
type wiki struct{ *Replica }

type wikiTerm = func(*signed.Contract)

func wikiTrial(c *signed.Contract) { c.TrialDays = 14 }

func wikiDays(start, expiry int) wikiTerm {
	return func(c *signed.Contract) {
		c.Start, c.Expiry = Epoch.AddDate(0, 0, start), Epoch.AddDate(0, 0, expiry)
	}
}

func (w wiki) buy(id string, revision, users uint64, terms ...wikiTerm) {
	w.T.Helper()
	c := NewContract(id, revision, map[string]uint64{"primary": users})
	c.Application = "wiki"
	for _, term := range terms {
		term(c)
	}
	body := ContractBody(MustSign(w.T, c, VendorKey))
	body.GetPutContract().Waits = true
	w.Must(body)
	w.catchUp()
}

// catchUp sends Expire only while one is due, as the leader does.
func (w wiki) catchUp() {
	w.T.Helper()
	for range 10 {
		if ms, ok := w.State.View().NextDue(); !ok || ms > w.Now.UnixMilli() {
			CheckRestored(w.T, w.State)
			return
		}
		w.Must(ExpireBody())
	}
	w.T.Fatal("Expire stays due")
}

func (w wiki) onDay(day int) {
	w.T.Helper()
	w.Now = Epoch.AddDate(0, 0, day)
	w.catchUp()
}

func (w wiki) install(contract string, allocation uint64, users int) {
	w.T.Helper()
	serial := w.State.Counters.LastSerial + 1
	w.Must(InstanceBody(contract, fmt.Sprint("i", serial), Primary(allocation)))
	w.Must(ActivateBody(w.LicenseKey(serial), false, nil))
	w.list(serial, users)
}

// list syncs the users u0000, u0001 and so on, and returns how many are active afterwards.
func (w wiki) list(serial uint64, users int) uint64 {
	w.T.Helper()
	var names []string
	for n := range users {
		names = append(names, fmt.Sprintf("u%04d", n))
	}
	for part := range slices.Chunk(names, 500) {
		w.Must(SyncBody(serial, ListedIn("primary", part...)))
	}
	return w.status(serial).Active.Get("primary")
}

func (w wiki) status(serial uint64) accounts.InstanceStatus {
	x, _ := w.State.Instance(serial)
	return x
}

func (w wiki) login(name string) signed.Denial {
	a, _ := w.State.Account(1, name)
	return w.State.LoginDenial(1, a, w.Now.UnixMilli())
}

func (w wiki) wantKey(users uint64, expiryDay int) {
	w.T.Helper()
	key := w.status(1).LicenseKey(ClusterID)
	Equal(w.T, "users in the key", key.Allocation["primary"], users)
	Equal(w.T, "expiry of the key", key.Expiry, Epoch.AddDate(0, 0, expiryDay))
}

// C4, I8, I9
func TestOnlyInstanceFollowsItsContracts(t *testing.T) {
	w := wiki{NewReplica(t)}
	w.buy("a", 1, 30, wikiDays(0, 100))
	w.install("a", 30, 8)
	stale := w.LicenseKey(1)
	w.buy("a", 2, 10, wikiDays(0, 100))
	w.MustFail(refusals.KeyStale, ActivateBody(stale, false, nil))
	Equal(t, "after a reduction", w.list(1, 50), 10)

	stale = w.LicenseKey(1)
	w.buy("b", 1, 5, wikiDays(50, 200))
	w.buy("c", 1, 40, wikiDays(250, 300))
	w.buy("other", 1, 99, func(c *signed.Contract) { c.Application = "chat" })
	w.buy("unnamed", 1, 99, func(c *signed.Contract) { c.Application = "" })
	w.buy("theirs", 1, 99, func(c *signed.Contract) { c.Customer = "Bolt" })
	w.MustFail(refusals.KeyStale, ActivateBody(stale, false, nil))
	w.wantKey(10, 200)
	Equal(t, "before the second contract", w.list(1, 50), 10)
	Equal(
		t,
		"kept apart",
		fmt.Sprint(w.State.UnintentionallySeparateFrom("unnamed"), w.State.UnintentionallySeparateFrom("other")),
		"[a] []",
	)
	w.onDay(50)
	Equal(t, "with both", w.list(1, 50), 15)
	w.onDay(100)
	w.wantKey(5, 200)
	Equal(t, "to remove", w.status(1).Excess().Get("primary"), 10)
	Equal(t, "nobody is blocked", w.login("u0014"), "")
	w.onDay(200)
	Equal(t, "in the gap", w.login("u0000"), signed.DeniedNotStarted)
	w.onDay(250)
	Equal(t, "after the gap", w.list(1, 50), 40)
	w.buy("c", 2, 40, wikiDays(240, 241))
	Equal(t, "after a refund", w.login("u0000"), signed.DeniedEnded)
}

// I9
func TestDeliberateAllocationStays(t *testing.T) {
	w := wiki{NewReplica(t)}
	w.buy("a", 1, 30)
	w.install("a", 20, 0)
	w.buy("a", 2, 10)
	w.wantKey(10, 365)
	Equal(t, "reduced", w.list(1, 50), 10)
	w.buy("b", 1, 25)
	Equal(t, "grown", w.list(1, 50), 20)
	w.MustFail(refusals.ContractExhausted, InstanceBody("a", "second", Primary(16)))
	w.Must(InstanceBody("a", "second", Primary(15)))
}

// C4, I2, A6
func TestInstancesTogetherStayWithinTheContract(t *testing.T) {
	w := wiki{NewReplica(t)}
	w.buy("a", 1, 30)
	w.install("a", 30, 20)
	w.Must(ResizeBody(1, Primary(15)))
	w.install("a", 15, 0)
	Equal(t, "after moving licenses that are in use", w.list(2, 15), 10)
	w.MustFail(refusals.ImportRefused, ImportBody(2, ListedIn("primary", "ann")))
	refusal := w.MustFail(refusals.SeatLimitReached, AccountBody(2, "ann", "primary"))
	Equal(t, "the denial names the grant", strings.Contains(refusals.Detail(refusal), "contracts grant 30"), true)
	for n := range 5 {
		w.Must(DeleteBody(1, fmt.Sprintf("u%04d", n)))
	}
	Equal(t, "the shortage is over", w.State.Shortage(2, "primary").SinceMs, 0)
	Equal(t, "after they were freed", w.list(2, 20), 15)

	w.buy("a", 2, 26)
	w.PostNotices()
	var asked []uint64
	for _, n := range w.State.Notices(0, 100) {
		if n.Kind == notices.AreaOver {
			asked = append(asked, n.Active-n.Allocation)
		}
	}
	Equal(t, "users to remove", fmt.Sprint(asked), "[2 2]")
	w.Must(BlockBody(2, "u0000"))
	w.Must(BlockBody(2, "u0001"))
	Equal(t, "still to remove", fmt.Sprint(w.status(1).Excess(), w.status(2).Excess()), "[{primary 2}] []")
	w.Must(BlockBody(2, "u0002"))
	w.MustFail(refusals.SeatLimitReached, UnblockBody(2, "u0002"))
}

// I6: a late report doesn't give a promised license to another instance.
func TestPromisedLicenseCountsForAllInstances(t *testing.T) {
	w := wiki{NewReplica(t)}
	w.buy("a", 1, 20)
	w.install("a", 10, 0)
	w.install("a", 10, 4)
	w.Must(ActivateBody(w.LicenseKey(1), true, Primary(5)))
	w.buy("a", 2, 10)
	add := &fsmpb.Body{Kind: &fsmpb.Body_AddReported{AddReported: &fsmpb.AddReported{Serial: 1, Area: "primary"}}}
	w.Must(add)
	w.MustFail(refusals.SeatLimitReached, add)
	w.Must(ActivateBody(w.LicenseKey(1), true, Primary(5)))
	Equal(t, "during the promise", w.list(2, 10), 4)
	w.Now = w.Now.Add(time.Minute)
	Equal(t, "after the promise", w.list(2, 10), 5)
}

// I10
func TestUsersBeyondThePurchaseWaitAfterATrial(t *testing.T) {
	if testing.Short() {
		t.Skip("long: it plays each way of buying")
	}
	for name, purchase := range map[string]func(wiki){
		"during the trial": func(w wiki) { w.buy("paid", 1, 2) },
		"by a revision":    func(w wiki) { w.buy("trial", 2, 2) },
		"by a renewal":     func(w wiki) { w.buy("trial", 2, 2, wikiDays(14, 365)) },
		"starting later":   func(w wiki) { w.buy("paid", 1, 2, wikiDays(18, 365)) },
		"after the trial": func(w wiki) {
			w.onDay(15)
			w.buy("paid", 1, 2)
		},
		"after a backup": func(w wiki) {
			backup := SnapshotBytes(w.T, w.State.View())
			w.buy("paid", 1, 2)
			w.onDay(15)
			w.RestoreBackup(backup)
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := wiki{NewReplica(t)}
			w.buy("trial", 1, 2000, wikiTrial)
			w.install("trial", 2000, 0)
			w.Must(AccountBody(1, "zoe", "primary"))
			w.onDay(1)
			w.list(1, base.ExpireLimit+10)
			purchase(w)
			w.onDay(15)
			w.onDay(20)
			Equal(t, "active", fmt.Sprint(w.State.ActiveAccountNames(1)), "[u0000 zoe]")
			Equal(t, "the oldest", w.login("zoe"), "")
			Equal(t, "a newer one", w.login("u0001"), signed.DeniedWaiting)
			w.wantKey(2, 365)
			for _, row := range w.State.MeterTable.Values() {
				Equal(t, "overdraft of "+row.Contract, row.Overdraft, 0)
			}
			w.buy("more", 1, 1)
			w.list(1, 10)
			w.buy("more", 2, 0)
			Equal(t, "after a later reduction", fmt.Sprint(w.State.ActiveAccountNames(1)), "[u0000 u0001 zoe]")
		})
	}
}

// A8, D5, I9
func TestAreaEndsWithItsContracts(t *testing.T) {
	w := wiki{NewReplica(t)}
	w.buy("a", 1, 5)
	w.install("a", 5, 1)
	w.buy("b", 1, 0, wikiDays(0, 30), func(c *signed.Contract) { c.Users = map[string]uint64{"extranet": 2} })
	w.buy("c", 1, 3, wikiDays(40, 90))
	w.Must(AccountBody(1, "guest", "extranet"))
	w.onDay(50)
	Equal(t, "the guest", w.login("guest"), signed.DeniedEnded)
	Equal(t, "in the permit", fmt.Sprint(w.State.ActiveAccountNames(1)), "[u0000]")
	w.SetClockBack(Epoch.AddDate(0, 0, 1))
	Equal(t, "after a setback", w.login("guest"), "")
	Equal(t, "allocation", fmt.Sprint(w.status(1).Allocation), "[{extranet 2} {primary 5}]")
	w.onDay(35)
	w.onDay(40)
	w.wantKey(8, 365)
}

// I8: each user is in one contract's usage report, and a contract that has a successor needs no reminder.
func TestUsageAndRemindersOfContractsThatAddUp(t *testing.T) {
	w := wiki{NewReplica(t)}
	w.buy("a", 1, 10, wikiDays(0, 40))
	w.buy("b", 1, 5, wikiDays(0, 100))
	w.buy("c", 1, 10, wikiDays(40, 365))
	w.install("a", 15, 13)
	for _, day := range []int{39, 40, 99, 100} {
		w.onDay(day)
		w.PostNotices()
	}
	for month, want := range map[int64]string{0: "10+0 3+0 0+0", 2: "0+0 5+0 8+0", 4: "0+0 0+0 13+3"} {
		var got []string
		for _, c := range w.State.GroupOf("a") {
			row := w.State.Metered(c, base.MonthOf(Epoch)+month, w.Now)[0]
			got = append(got, fmt.Sprintf("%d+%d", row.Peak, row.Overdraft))
		}
		Equal(t, fmt.Sprint("month ", month), strings.Join(got, " "), want)
	}
	var ends []string
	for _, n := range w.State.Notices(0, 100) {
		if n.EndMs != 0 && n.Kind != notices.AreaShrinks {
			ends = append(ends, fmt.Sprint(n.Contract, " leaves ", n.Size))
		}
	}
	Equal(t, "reminders", fmt.Sprint(slices.Compact(ends)), "[b leaves 10]")
}

// P8
func TestSiteQuotaCoversContractsThatAddUp(t *testing.T) {
	w := wiki{NewReplica(t)}
	limit := func(contract string, users uint64) {
		quota := &fsmpb.ShareRecord{Contract: contract, Site: "lyon", Areas: Primary(users)}
		w.Must(&fsmpb.Body{Kind: &fsmpb.Body_PutShare{PutShare: &fsmpb.PutShare{Share: quota}}})
	}
	inLyon := func(contract string, users uint64) *fsmpb.Body {
		body := InstanceBody(contract, "lyon", Primary(users))
		body.GetCreateInstance().Site = "lyon"
		return body
	}
	w.buy("a", 1, 5)
	limit("a", 7)
	w.Must(inLyon("a", 5))
	w.buy("b", 1, 20)
	w.wantKey(7, 365)
	w.MustFail(refusals.ShareExceeded, inLyon("b", 1))
	limit("b", 3)
	w.MustFail(refusals.ShareExceeded, inLyon("b", 4))
	w.Must(inLyon("b", 3))
	Equal(t, "use of the second quota", w.State.QuotaUsedByInstances(w.State.SiteQuotasOfContract("b")[0]).Sum(), 3)
}

// I8: when a cluster adopts the rules for groups, a hosted customer's trial joins their purchase, and purchases stay
// apart.
func TestUpgradeGroupsATrialWithItsPurchase(t *testing.T) {
	w := wiki{NewReplica(t)}
	w.SetRules(rules.Revision6)
	unnamed := func(c *signed.Contract) { c.Application = "" }
	w.buy("a", 1, 5, unnamed, wikiDays(0, 300))
	w.buy("b", 1, 5, unnamed, wikiDays(0, 200))
	w.buy("trial", 1, 20, unnamed, wikiTrial)
	w.Must(TokenBody("admin", roles.SiteOperator, &fsmpb.TokenScope{Customer: w.State.CustomerOf("a")}))
	w.install("trial", 20, 8)

	w.Must(fsm.BodyOf(&fsmpb.AdoptRules{Rules: rules.Newest}))
	Equal(t, "the trial's group", w.State.GroupOf("trial").Keys(), []string{"a", "trial"})
	Equal(t, "the other purchase's", w.State.GroupOf("b").Keys(), []string{"b"})
	w.onDay(20)
	Equal(t, "the users after the trial", w.status(1).Active.Get("primary"), 5)
}

// I8, M12: a restore leaves an order in its group, and a later instance keeps its license key.
func TestRestoreKeepsTheGroupOfAnOrder(t *testing.T) {
	w := wiki{NewReplica(t)}
	order := func(id string, revision uint64, expiryDay int) {
		c := NewContract(id, revision, PrimaryUsers(5))
		wikiDays(0, expiryDay)(c)
		body := ContractBody(MustSign(t, c, VendorKey))
		body.GetPutContract().Order = new(fsmpb.Order)
		w.Must(body)
	}
	order("a", 1, 100)
	w.Must(TokenBody("admin", roles.SiteOperator, &fsmpb.TokenScope{Customer: w.State.CustomerOf("a")}))
	order("a", 2, 150)
	backup := SnapshotBytes(t, w.State.View())
	order("a", 3, 200)
	order("b", 1, 300)
	w.install("a", 10, 7)
	key := w.LicenseKey(1)

	w.RestoreBackup(backup)
	Equal(t, "the group", w.State.GroupOf("a").Keys(), []string{"a", "b"})
	w.Must(ActivateBody(key, false, nil))
	Equal(t, "the users", w.list(1, 20), 10)
}
