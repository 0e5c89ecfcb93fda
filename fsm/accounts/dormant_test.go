package accounts_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

// A9: each step blocks a limited number of accounts, and one notice covers them all. The remaining
// work survives a snapshot.
func TestManyDormantAccounts(t *testing.T) {
	t.Parallel()
	const all = 2*base.ExpireLimit + 2
	r := ClaroReplica(t)
	r.FillAccounts(all)
	r.Now = r.Now.Add(31 * 24 * time.Hour)
	first := r.Must(DormantBody(1, 30)).GetDormant()
	Equal(t, "accounts in all, and in the first step", []int{int(first.Total), len(first.Names)},
		[]int{all, base.ExpireLimit})
	r.Must(LoginBody(1, r.State.ActiveAccountNames(1)[0]))
	for _, want := range []int{base.ExpireLimit, 1} {
		r.State = CheckRestored(t, r.State)
		done := r.Must(ExpireBody()).GetExpired()
		if len(done.Dormant) != 1 || len(done.Dormant[0].Names) != want || done.More != (want > 1) {
			t.Fatalf("%v instead of a step of %d", done, want)
		}
	}
	totals, _ := r.State.View().InstanceTotals(1)
	Equal(t, "totals", totals[1], accounts.Totals{Area: "primary", Maximum: all, Active: 1, Blocked: all - 1})
	Equal(t, "notices", len(r.State.View().Notices(0, 10)), 1)
}

// A3: a sync merges two accounts that got the same permanent id from an earlier version.
func TestSyncMergesAccountsOfOnePerson(t *testing.T) {
	t.Parallel()
	r := ClaroReplica(t)
	for _, name := range []string{"ann", "anna", "annie"} {
		r.Must(AccountBody(1, name, "primary"))
		r.Must(ProfileBody(1, name, &fsmpb.Profile{ExternalId: "7"}))
	}
	done := r.Must(SyncBody(1, ListedIn("primary", "anna:7"))).GetSynced()
	Equal(t, "renamed", done.Renamed, []uint32{0})
	Equal(t, "active accounts", r.State.View().ActiveAccountNames(1), []string{"anna"})
	CheckState(t, r.State)
}

// A9
func TestEndsOfExemptions(t *testing.T) {
	r := ClaroReplica(t)
	r.Must(AccountBody(1, "ann", "primary"))
	untilMs := r.Now.AddDate(0, 0, 3).UnixMilli()
	exemptAt := func(ms int64) string { return fmt.Sprint(accountOf(r, "ann").Exempt(ms)) }

	r.Must(fsm.BodyOf(&fsmpb.ExemptAccount{Serial: 1, Name: "ann", Exempt: true, UntilMs: untilMs}))
	Expect(t, "before its end", exemptAt(untilMs-1), fmt.Sprint(true, untilMs))
	Expect(t, "at its end", exemptAt(untilMs), "false 0")
	r.Must(fsm.BodyOf(&fsmpb.ExemptAccount{Serial: 1, Name: "ann", Exempt: true}))
	Expect(t, "without an end", exemptAt(untilMs), "true 0")

	r.Now = r.Now.AddDate(0, 0, 100)
	r.Must(fsm.BodyOf(&fsmpb.ExemptAccount{Serial: 1, Name: "ann"}))
	idle := func(days int) bool { return accountOf(r, "ann").IdleFor(30, r.Now.AddDate(0, 0, days).UnixMilli()) }
	Expect(t, "idle 29 and 30 days after it was ended", Pluck([]int{29, 30}, idle), []bool{false, true})

	r.Must(DormantBody(1, accounts.MaxDormantDays))
	r.MustFail(refusals.Invalid, DormantBody(1, accounts.MaxDormantDays+1))
}

// A9: the logins of one instance don't start another's rule.
func TestLoginsOfAnotherInstanceDontCount(t *testing.T) {
	r := ThemisReplica(t)
	r.Must(AccountBody(2, "ann", "primary"))
	r.Must(LoginBody(2, "ann"))
	Expect(t, "with logins", Pluck([]uint64{1, 2, 3}, r.State.HasRecordedLogins), []bool{false, true, false})
}
