package accounts_test

import (
	"testing"
	"time"

	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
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
	r.Must(LoginBody(1, r.State.LongestIdleAccount(1).Name))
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
