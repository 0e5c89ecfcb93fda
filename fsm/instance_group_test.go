package fsm

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/notices"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/signed"
)

// wiki is a cluster whose customer buys named users for one application.
type wiki struct{ *replica }

type wikiTerm = func(*signed.Contract)

func wikiTrial(c *signed.Contract) { c.TrialDays = 14 }

func wikiDays(start, expiry int) wikiTerm {
	return func(c *signed.Contract) {
		c.Start, c.Expiry = testEpoch.AddDate(0, 0, start), testEpoch.AddDate(0, 0, expiry)
	}
}

func (w wiki) buy(id string, revision, users uint64, terms ...wikiTerm) {
	w.t.Helper()
	c := testContract(id, revision, map[string]uint64{"primary": users})
	c.Application = "wiki"
	for _, term := range terms {
		term(c)
	}
	body := contractBody(mustSign(w.t, c, vendorKey))
	body.GetPutContract().Waits = true
	w.must(body)
	w.catchUp()
}

// catchUp sends Expire only while one is due, as the leader does.
func (w wiki) catchUp() {
	w.t.Helper()
	for range 10 {
		if ms, ok := w.s.View().NextDue(); !ok || ms > w.now.UnixMilli() {
			checkRestored(w.t, w.s)
			return
		}
		w.must(expireBody())
	}
	w.t.Fatal("Expire stays due")
}

func (w wiki) onDay(day int) {
	w.t.Helper()
	w.now = testEpoch.AddDate(0, 0, day)
	w.catchUp()
}

func (w wiki) install(contract string, allocation uint64, users int) {
	w.t.Helper()
	serial := w.s.Counters.LastSerial + 1
	w.must(createBody(contract, fmt.Sprint("i", serial), primary(allocation)))
	w.must(activateBody(w.key(serial), false, nil))
	w.list(serial, users)
}

// list syncs the users u0000, u0001 and so on, and returns how many are active afterwards.
func (w wiki) list(serial uint64, users int) uint64 {
	w.t.Helper()
	var names []string
	for n := range users {
		names = append(names, fmt.Sprintf("u%04d", n))
	}
	for part := range slices.Chunk(names, 500) {
		w.must(syncBody(serial, listedIn("primary", part...)))
	}
	return w.status(serial).Active.Get("primary")
}

func (w wiki) status(serial uint64) accounts.InstanceStatus {
	x, _ := w.s.Instance(serial)
	return x
}

func (w wiki) login(name string) signed.Denial {
	a, _ := w.s.Account(1, name)
	return w.s.LoginDenial(1, a, w.now.UnixMilli())
}

func (w wiki) wantKey(users uint64, expiryDay int) {
	w.t.Helper()
	key := w.status(1).LicenseKey(testCluster)
	equal(w.t, "users in the key", key.Allocation["primary"], users)
	equal(w.t, "expiry of the key", key.Expiry, testEpoch.AddDate(0, 0, expiryDay))
}

// C4, I8, I9
func TestOnlyInstanceFollowsItsContracts(t *testing.T) {
	w := wiki{newReplica(t)}
	w.buy("a", 1, 30, wikiDays(0, 100))
	w.install("a", 30, 8)
	stale := w.key(1)
	w.buy("a", 2, 10, wikiDays(0, 100))
	w.refused(refusals.KeyStale, activateBody(stale, false, nil))
	equal(t, "after a reduction", w.list(1, 50), 10)

	stale = w.key(1)
	w.buy("b", 1, 5, wikiDays(50, 200))
	w.buy("c", 1, 40, wikiDays(250, 300))
	w.buy("other", 1, 99, func(c *signed.Contract) { c.Application = "chat" })
	w.buy("unnamed", 1, 99, func(c *signed.Contract) { c.Application = "" })
	w.buy("theirs", 1, 99, func(c *signed.Contract) { c.Customer = "Bolt" })
	w.refused(refusals.KeyStale, activateBody(stale, false, nil))
	w.wantKey(10, 200)
	equal(t, "before the second contract", w.list(1, 50), 10)
	equal(t, "kept apart", fmt.Sprint(w.s.SeparateFrom("unnamed"), w.s.SeparateFrom("other")), "[a] []")
	w.onDay(50)
	equal(t, "with both", w.list(1, 50), 15)
	w.onDay(100)
	w.wantKey(5, 200)
	equal(t, "to remove", w.status(1).Excess().Get("primary"), 10)
	equal(t, "nobody is blocked", w.login("u0014"), "")
	w.onDay(200)
	equal(t, "in the gap", w.login("u0000"), signed.DeniedNotStarted)
	w.onDay(250)
	equal(t, "after the gap", w.list(1, 50), 40)
	w.buy("c", 2, 40, wikiDays(240, 241))
	equal(t, "after a refund", w.login("u0000"), signed.DeniedEnded)
}

// I9
func TestDeliberateAllocationStays(t *testing.T) {
	w := wiki{newReplica(t)}
	w.buy("a", 1, 30)
	w.install("a", 20, 0)
	w.buy("a", 2, 10)
	w.wantKey(10, 365)
	equal(t, "reduced", w.list(1, 50), 10)
	w.buy("b", 1, 25)
	equal(t, "grown", w.list(1, 50), 20)
	w.refused(refusals.ContractExhausted, createBody("a", "second", primary(16)))
	w.must(createBody("a", "second", primary(15)))
}

// C4, I2, A6
func TestInstancesTogetherStayWithinTheContract(t *testing.T) {
	w := wiki{newReplica(t)}
	w.buy("a", 1, 30)
	w.install("a", 30, 20)
	w.must(resizeBody(1, primary(15)))
	w.install("a", 15, 0)
	equal(t, "after moving licenses that are in use", w.list(2, 15), 10)
	w.refused(refusals.ImportRefused, importBody(2, listedIn("primary", "ann")))
	refusal := w.refused(refusals.SeatLimitReached, accountBody(2, "ann", "primary"))
	equal(t, "the denial names the grant", strings.Contains(refusals.Detail(refusal), "contracts grant 30"), true)
	for n := range 5 {
		w.must(deleteBody(1, fmt.Sprintf("u%04d", n)))
	}
	equal(t, "the shortage is over", w.s.Shortage(2, "primary").SinceMs, 0)
	equal(t, "after they were freed", w.list(2, 20), 15)

	w.buy("a", 2, 26)
	w.post()
	var asked []uint64
	for _, n := range w.s.Notices(0, 100) {
		if n.Kind == notices.AreaOver {
			asked = append(asked, n.Active-n.Allocation)
		}
	}
	equal(t, "users to remove", fmt.Sprint(asked), "[2 2]")
	w.must(blockBody(2, "u0000"))
	w.must(blockBody(2, "u0001"))
	equal(t, "still to remove", fmt.Sprint(w.status(1).Excess(), w.status(2).Excess()), "[{primary 2}] []")
	w.must(blockBody(2, "u0002"))
	w.refused(refusals.SeatLimitReached, unblockBody(2, "u0002"))
}

// I6: a late report doesn't give a promised license to another instance.
func TestPromisedLicenseCountsForAllInstances(t *testing.T) {
	w := wiki{newReplica(t)}
	w.buy("a", 1, 20)
	w.install("a", 10, 0)
	w.install("a", 10, 4)
	w.must(activateBody(w.key(1), true, primary(5)))
	w.buy("a", 2, 10)
	add := &fsmpb.Body{Kind: &fsmpb.Body_AddReported{AddReported: &fsmpb.AddReported{Serial: 1, Area: "primary"}}}
	w.must(add)
	w.refused(refusals.SeatLimitReached, add)
	w.must(activateBody(w.key(1), true, primary(5)))
	equal(t, "during the promise", w.list(2, 10), 4)
	w.now = w.now.Add(time.Minute)
	equal(t, "after the promise", w.list(2, 10), 5)
}

// I10
func TestUsersBeyondThePurchaseWaitAfterATrial(t *testing.T) {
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
			backup := snapshotBytes(w.t, w.s.View())
			w.buy("paid", 1, 2)
			w.onDay(15)
			w.restoreOwn(backup)
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := wiki{newReplica(t)}
			w.buy("trial", 1, 2000, wikiTrial)
			w.install("trial", 2000, 0)
			w.must(accountBody(1, "zoe", "primary"))
			w.onDay(1)
			w.list(1, base.ExpireLimit+10)
			purchase(w)
			w.onDay(15)
			w.onDay(20)
			equal(t, "active", fmt.Sprint(w.s.ActiveAccountNames(1)), "[u0000 zoe]")
			equal(t, "the oldest", w.login("zoe"), "")
			equal(t, "a newer one", w.login("u0001"), signed.DeniedWaiting)
			w.wantKey(2, 365)
			for _, row := range w.s.MeterTable.Rows.Values() {
				equal(t, "overdraft of "+row.Contract, row.Overdraft, 0)
			}
			w.buy("more", 1, 1)
			w.list(1, 10)
			w.buy("more", 2, 0)
			equal(t, "after a later reduction", fmt.Sprint(w.s.ActiveAccountNames(1)), "[u0000 u0001 zoe]")
		})
	}
}

// A8, D5, I9
func TestAreaEndsWithItsContracts(t *testing.T) {
	w := wiki{newReplica(t)}
	w.buy("a", 1, 5)
	w.install("a", 5, 1)
	w.buy("b", 1, 0, wikiDays(0, 30), func(c *signed.Contract) { c.Users = map[string]uint64{"extranet": 2} })
	w.buy("c", 1, 3, wikiDays(40, 90))
	w.must(accountBody(1, "guest", "extranet"))
	w.onDay(50)
	equal(t, "the guest", w.login("guest"), signed.DeniedEnded)
	equal(t, "in the permit", fmt.Sprint(w.s.ActiveAccountNames(1)), "[u0000]")
	w.setBack(testEpoch.AddDate(0, 0, 1))
	equal(t, "after a setback", w.login("guest"), "")
	equal(t, "allocation", fmt.Sprint(w.status(1).Allocation), "[{extranet 2} {primary 5}]")
	w.onDay(35)
	w.onDay(40)
	w.wantKey(8, 365)
}

// I8: each user is in one contract's usage report, and a contract that has a successor needs no reminder.
func TestUsageAndRemindersOfContractsThatAddUp(t *testing.T) {
	w := wiki{newReplica(t)}
	w.buy("a", 1, 10, wikiDays(0, 40))
	w.buy("b", 1, 5, wikiDays(0, 100))
	w.buy("c", 1, 10, wikiDays(40, 365))
	w.install("a", 15, 13)
	for _, day := range []int{39, 40, 99, 100} {
		w.onDay(day)
		w.post()
	}
	for month, want := range map[int64]string{0: "10+0 3+0 0+0", 2: "0+0 5+0 8+0", 4: "0+0 0+0 13+3"} {
		var got []string
		for _, c := range w.s.GroupOf("a") {
			row := w.s.Metered(c, base.MonthOf(testEpoch)+month, w.now)[0]
			got = append(got, fmt.Sprintf("%d+%d", row.Peak, row.Overdraft))
		}
		equal(t, fmt.Sprint("month ", month), strings.Join(got, " "), want)
	}
	var ends []string
	for _, n := range w.s.Notices(0, 100) {
		if n.EndMs != 0 {
			ends = append(ends, fmt.Sprint(n.Contract, " leaves ", n.Size))
		}
	}
	equal(t, "reminders", fmt.Sprint(slices.Compact(ends)), "[b leaves 10]")
}

// P8
func TestSiteQuotaCoversContractsThatAddUp(t *testing.T) {
	w := wiki{newReplica(t)}
	limit := func(contract string, users uint64) {
		quota := &fsmpb.ShareRecord{Contract: contract, Site: "lyon", Areas: primary(users)}
		w.must(&fsmpb.Body{Kind: &fsmpb.Body_PutShare{PutShare: &fsmpb.PutShare{Share: quota}}})
	}
	inLyon := func(contract string, users uint64) *fsmpb.Body {
		body := createBody(contract, "lyon", primary(users))
		body.GetCreateInstance().Site = "lyon"
		return body
	}
	w.buy("a", 1, 5)
	limit("a", 7)
	w.must(inLyon("a", 5))
	w.buy("b", 1, 20)
	w.wantKey(7, 365)
	w.refused(refusals.ShareExceeded, inLyon("b", 1))
	limit("b", 3)
	w.refused(refusals.ShareExceeded, inLyon("b", 4))
	w.must(inLyon("b", 3))
	equal(t, "use of the second quota", w.s.QuotaUsedByInstances(w.s.Shares("b")[0]).Sum(), 3)
}
