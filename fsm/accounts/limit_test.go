package accounts_test

import (
	"fmt"
	"testing"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/notices"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/rules"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

// I8: a contract needs no renewal if the others of its group have as many users afterwards.
func TestUsersAfterAContractsEnd(t *testing.T) {
	for what, x := range map[string]struct {
		first, second []wikiTerm
		later         uint64
		want          string
	}{
		"a successor":           {nil, []wikiTerm{wikiDays(100, 200)}, 10, "10 true"},
		"a smaller successor":   {nil, []wikiTerm{wikiDays(100, 200)}, 9, "9 false"},
		"an addition":           {nil, []wikiTerm{wikiDays(0, 200)}, 10, "10 false"},
		"after a gap":           {nil, []wikiTerm{wikiDays(101, 200)}, 10, "0 false"},
		"enough after a trial":  {[]wikiTerm{wikiTrial}, []wikiTerm{wikiDays(0, 200)}, 4, "4 true"},
		"too few after a trial": {[]wikiTerm{wikiTrial}, []wikiTerm{wikiDays(0, 200)}, 3, "3 false"},
	} {
		w := wiki{NewReplica(t)}
		w.buy("a", 1, 10, append([]wikiTerm{wikiDays(0, 100)}, x.first...)...)
		w.install("a", 10, 4)
		Expect(t, "alone", fmt.Sprint(w.State.UsersAfterEndOf("a")), "0 false")
		w.buy("b", 1, x.later, x.second...)
		Expect(t, what, fmt.Sprint(w.State.UsersAfterEndOf("a")), x.want)
	}
}

// A6: a shortage begins with the first denial, counts those who wait, and ends with a free license.
func TestShortageOfAnArea(t *testing.T) {
	w := wiki{NewReplica(t)}
	w.buy("a", 1, 5)
	w.install("a", 2, 2)
	w.onDay(3)
	w.list(1, 5)
	w.onDay(4)
	w.MustFail(refusals.SeatLimitReached, AccountBody(1, "zoe", "primary"))
	since := Epoch.AddDate(0, 0, 3).UnixMilli()
	Expect(t, "the shortage", w.State.Shortage(1, "primary"), accounts.Shortage{Waiting: 3, SinceMs: since})

	w.Must(ResizeBody(1, Primary(5)))
	Expect(t, "the active users after the next sync", w.list(1, 5), 5)
	Expect(t, "afterwards", w.State.Shortage(1, "primary"), accounts.Shortage{})
}

// A6, M9: the operators hear of a hosted customer who has more users than they have bought.
func TestOperatorsHearOfExcessUsers(t *testing.T) {
	for _, x := range []struct {
		hosted             bool
		bought, allocation uint64
		operators          string
		want               []string
	}{
		{true, 2, 2, "ops@example.com", []string{"it@example.com", "ops@example.com"}},
		{true, 3, 2, "ops@example.com", []string{"it@example.com"}},
		{false, 2, 2, "ops@example.com", []string{"it@example.com"}},
		{true, 2, 2, "it@example.com", []string{"it@example.com"}},
	} {
		w := wiki{NewReplica(t)}
		w.Must(fsm.BodyOf(&fsmpb.PutSettings{Settings: &fsmpb.Settings{OperatorAddress: &x.operators}}))
		w.buy("a", 1, x.bought)
		if x.hosted {
			w.Must(TokenBody("admin", roles.SiteOperator, &fsmpb.TokenScope{Customer: w.State.CustomerOf("a")}))
		}
		w.install("a", x.allocation, 0)
		w.report(1, "app", 3)
		w.PostNotices()

		var told []string
		for _, n := range w.State.Notices(0, 100) {
			if n.Kind == notices.AreaOver {
				told = append(told, n.Address)
			}
		}
		Expect(t, fmt.Sprint("the addresses for ", x), told, x.want)
	}
}

// A5, I8: blocked users appear once in a group, under the contract that ends last.
func TestTotalsOfContractsThatAddUp(t *testing.T) {
	w := wiki{NewReplica(t)}
	w.buy("a", 1, 2, wikiDays(0, 100))
	w.buy("b", 1, 2, wikiDays(0, 200))
	w.install("a", 4, 3)
	w.Must(BlockedPrimaryAccountBody(1, "zoe"))
	for id, want := range map[string][2]uint64{"a": {2, 0}, "b": {1, 1}} {
		totals, _ := w.State.ContractTotals(id)
		Expect(t, "active and blocked in "+id, [2]uint64{totals[0].Active, totals[0].Blocked}, want)
	}
}

// I5: before revision 2, a report that grows beyond the allocation is refused, and notified.
func TestReportsBeyondTheAllocation(t *testing.T) {
	for revision, want := range map[uint32]refusals.Code{1: refusals.AreaFull, rules.Revision2: ""} {
		r := ClaroReplica(t)
		r.SetRules(revision)
		report := func(n uint64) *fsmpb.Refusal { return r.Do(ActivateBody(r.LicenseKey(1), true, Primary(n))).Refusal }
		report(12)
		ExpectRefusal(t, "as many", report(12), "")
		ExpectRefusal(t, "fewer", report(11), "")
		ExpectRefusal(t, "more", report(12), want)
		Expect(t, "notified", r.State.Shortage(1, "primary").SinceMs != 0, want != "")
	}
}

// P8: a site's users fill its quotas in order, and the last one takes all that remain.
func TestUsersOfThreeQuotas(t *testing.T) {
	w := wiki{NewReplica(t)}
	ids := []string{"a", "b", "c"}
	for _, id := range ids {
		w.buy(id, 1, 10)
	}
	create := InstanceBody("a", "paris", Primary(18))
	create.GetCreateInstance().Site = "paris"
	w.Must(create)
	for i, id := range []string{"c", "b", "a"} {
		w.Must(SiteQuotaBody(&fsmpb.ShareRecord{Contract: id, Site: "paris", Areas: Primary([]uint64{20, 5, 4}[i])}))
	}

	used := func(id string) uint64 { return w.State.QuotaUsedByInstances(w.State.SiteQuotasOfContract(id)[0]).Sum() }
	Expect(t, "the use", Pluck(ids, used), []uint64{4, 5, 9})
}
