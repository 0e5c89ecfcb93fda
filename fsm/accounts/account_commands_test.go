package accounts_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/notices"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/signed"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

// I3: removing a large instance is as fast as removing an empty one. Its accounts are deleted later
// in batches, and snapshots hold the remaining rows meanwhile.
func TestRemovalOfManyAccounts(t *testing.T) {
	t.Parallel()
	r := ClaroReplica(t)
	const batch = 1000
	r.FillAccounts(2*batch + 1)
	r.Must(RemoveInstanceBody(1))
	for _, left := range []int{2*batch + 1, batch + 1, 1, 0} {
		if got := r.State.AccountTable.Len(); got != left {
			t.Fatalf("%d rows are left instead of %d", got, left)
		}
		if due, ok := r.State.View().NextDue(); !ok || (due <= r.State.Now.WallMs) != (left > 0) {
			t.Errorf("with %d rows left the next end is due at %d, %t", left, due, ok)
		}
		if totals, _ := r.State.View().ContractTotals("claro"); totals[1].Active != 0 {
			t.Errorf("the contract has %+v", totals)
		}
		CheckRestored(t, r.State)
		if done := r.Must(ExpireBody()).GetExpired(); done.More != (left > batch) {
			t.Errorf("with %d rows left: %v", left, done)
		}
	}
}

// A staged list can hold MaxListed accounts, and no more.
func TestLargestSync(t *testing.T) {
	if testing.Short() {
		t.Skip("long: it syncs the longest list")
	}
	t.Parallel()
	r := ClaroReplica(t)
	r.FillAccounts(accounts.MaxInline)
	for part := uint32(1); part <= 50; part++ {
		r.Must(StageBody(1, "more", part, ManyListed("primary", fmt.Sprint("p", part, "-"), 5000)))
	}
	refusal := r.MustFail(refusals.StagingLimitReached, StageBody(1, "more", 51, ManyListed("primary", "x", 1)))
	const want = "This upload would result in 250001 staged users, but the limit is 250000."
	if got := refusals.Detail(refusal); got != want {
		t.Errorf("%q instead of %q", got, want)
	}
	// A part that replaces another counts only once.
	r.Must(StageBody(1, "more", 10, ManyListed("primary", "y", 5000)))
	CheckState(t, r.State)
}

// The number of staged lists is limited, and so is the number of parts in each.
func TestStagingBounds(t *testing.T) {
	t.Parallel()
	r := ClaroReplica(t)
	for n := range accounts.MaxStagings {
		r.Must(StageBody(1, fmt.Sprint("s", n), 1, ListedIn("primary", "ann")))
	}
	r.MustFail(refusals.StagingLimitReached, StageBody(1, "one-more", 1, ListedIn("primary", "ann")))
	r.Must(StageBody(1, "s1", 2, ListedIn("primary", "bob")))
	// Expired lists are dropped to make room.
	r.Now = r.Now.Add(time.Hour)
	r.Must(StageBody(1, "one-more", 1, ListedIn("primary", "ann")))
	if n := r.State.Stagings.Len(); n != 1 {
		t.Errorf("%d lists are staged", n)
	}
	staged := SyncStagedBody(1, "one-more", 1, nil).GetSyncAccounts().Staged
	for name, body := range map[string]*fsmpb.Body{
		"part 0":        StageBody(1, "s", 0, ListedIn("primary", "ann")),
		"part too high": StageBody(1, "s", accounts.MaxParts+1, ListedIn("primary", "ann")),
		"no accounts":   StageBody(1, "s", 1, nil),
		"no name":       StageBody(1, "", 1, ListedIn("primary", "ann")),
		"bad account":   StageBody(1, "s", 1, ListedIn("primary", "a/b")),
		"bad area":      StageBody(1, "s", 1, ListedIn("pri mary", "ann")),
		"empty sync":    SyncBody(1, nil),
		"empty import":  ImportBody(1, nil),
		"both": {
			Kind: &fsmpb.Body_SyncAccounts{
				SyncAccounts: &fsmpb.SyncAccounts{Serial: 1, Accounts: ListedIn("primary", "a"), Staged: staged},
			},
		},
		"no parts": SyncStagedBody(1, "one-more", 0, nil),
		"no sum": {
			Kind: &fsmpb.Body_SyncAccounts{
				SyncAccounts: &fsmpb.SyncAccounts{Serial: 1, Staged: &fsmpb.StagedList{Staging: "one-more", Parts: 1}},
			},
		},
		"too many parts":   SyncStagedBody(1, "one-more", accounts.MaxParts+1, nil),
		"staging name bad": SyncStagedBody(1, "a b", 1, nil),
	} {
		if o := r.Do(body); o.Refusal.GetCode() != string(refusals.Invalid) {
			t.Errorf("%s: got %v, want the error invalid", name, o)
		}
	}
	r.MustFail(refusals.InstanceNotFound, StageBody(9, "s", 1, ListedIn("primary", "ann")))
}

// Dropping an unused staged list makes room for another.
func TestDropStaged(t *testing.T) {
	t.Parallel()
	r := ClaroReplica(t)
	before := r.State.StageTable.Len()
	for n := range accounts.MaxStagings {
		r.Must(StageBody(1, fmt.Sprint("s", n), 1, ListedIn("primary", "ann")))
	}
	r.Must(StageBody(1, "s1", 2, ListedIn("primary", "bob")))
	r.MustFail(refusals.StagingLimitReached, StageBody(1, "one-more", 1, ListedIn("primary", "ann")))
	r.MustFail(refusals.StagingNotFound, DropBody(2, "s1"))
	r.Must(DropBody(1, "s1"))
	r.MustFail(refusals.StagingNotFound, DropBody(1, "s1"))
	r.Must(StageBody(1, "one-more", 1, ListedIn("primary", "ann")))
	if n := r.State.StageTable.Len() - before; n != accounts.MaxStagings {
		t.Errorf("%d parts are staged", n)
	}
	CheckState(t, r.State)
}

// A3: when the last person leaves an area, the list has nobody in it, so the sync names the area
// separately.
func TestEmptiedArea(t *testing.T) {
	t.Parallel()
	r := ClaroReplica(t)
	r.Must(AccountBody(1, "ann", "primary"))
	r.Must(AccountBody(1, "bob", "primary"))
	r.Must(AccountBody(1, "zoe", "extranet"))
	r.MustFail(refusals.TooManyMissing, EmptySyncBody(1, 1, "primary"))
	r.MustFail(refusals.AreaNotFound, EmptySyncBody(1, 1, "primary", "support"))
	if o := r.Do(EmptySyncBody(1, 1,
		slices.Repeat([]string{"primary"}, signed.MaxAreas+1)...)); o.Refusal.GetCode() != string(refusals.Invalid) {
		t.Errorf("too many areas: %v", o)
	}
	if done := r.Must(EmptySyncBody(1, 0, "primary")).GetSynced(); done.MissingTotal != 0 {
		t.Errorf("without leave, %d were blocked", done.MissingTotal)
	}
	sync := SyncBody(1, ListedIn("primary", "ann"))
	sync.GetSyncAccounts().BlockMissing, sync.GetSyncAccounts().Areas = 2, []string{"extranet"}
	if done := r.Must(sync).GetSynced(); !slices.Equal(done.Missing, []string{"bob", "zoe"}) {
		t.Errorf("%v were blocked", done.Missing)
	}
}

// A refused import lists a limited number of rows, and gives their total.
func TestRejectedRowsAreBounded(t *testing.T) {
	t.Parallel()
	r := ClaroReplica(t)
	o := r.Do(ImportBody(1, ManyListed("primary", "u", accounts.MaxRejected+20)))
	done := o.GetImported()
	if o.Refusal.GetCode() != string(refusals.ImportRefused) || len(done.Rejected) != accounts.MaxRejected ||
		done.RejectedTotal != accounts.MaxRejected+10 {
		t.Errorf("%s: %d rows of %d", o.Refusal.GetCode(), len(done.GetRejected()), done.GetRejectedTotal())
	}
}

// A6: the number of notices is limited, and the newest ones stay.
func TestNoticesAreBounded(t *testing.T) {
	t.Parallel()
	r := ClaroReplica(t)
	i := r.State.InstanceTable.Row(1)
	for range notices.MaxNotices + 10 {
		r.Notices().AddNotice(r.Accounts().AreaNotice(notices.NoticeKind(refusals.SeatLimitReached), i, "primary"))
	}
	v := r.State.View()
	if list := v.Notices(0, notices.MaxNotices+100); len(list) != notices.MaxNotices || list[0].ID != 11 {
		t.Errorf("%d notices, the first is %d", len(list), list[0].ID)
	}
	list := v.Notices(notices.MaxNotices+9, 5)
	if len(list) != 1 || v.Notices(notices.MaxNotices+10, 5) != nil || v.Notices(1<<63, 1) != nil ||
		v.Notices(0, 0) != nil {
		t.Errorf("%d notices at the end", len(list))
	}
	CheckState(t, r.State)
}

// A7: beyond their limits, new requests are refused and the oldest closed ones are dropped.
func TestLicenseRequestsAreBounded(t *testing.T) {
	t.Parallel()
	r := ClaroReplica(t)
	for n := range uint64(accounts.MaxClosedRequests + 10) {
		r.Must(OpenRequestBody("claro", "primary", "", 5))
		r.Must(CloseRequestBody(n+1, n%2 == 0, "no"))
	}
	if list := r.State.View().LicenseRequests("claro", 0, 1000); len(list) != accounts.MaxClosedRequests ||
		list[0].ID != 11 {
		t.Errorf("%d requests, the first is %d", len(list), list[0].ID)
	}
	r.MustFail(refusals.RequestNotFound, CloseRequestBody(1, false, ""))
	for range accounts.MaxOpenRequests {
		r.Must(OpenRequestBody("claro", "primary", "", 5))
	}
	r.MustFail(refusals.RequestLimitReached, OpenRequestBody("claro", "primary", "", 5))
	if list := r.State.View().LicenseRequests("", 0, 3); len(list) != 3 {
		t.Errorf("%d requests of all contracts", len(list))
	}
	for name, body := range map[string]*fsmpb.Body{
		"no seats":     OpenRequestBody("claro", "primary", "", 0),
		"too many":     OpenRequestBody("claro", "primary", "", 1<<40),
		"no area":      OpenRequestBody("claro", "", "", 5),
		"bad from":     OpenRequestBody("claro", "primary", "a b", 5),
		"bad contract": OpenRequestBody("a b", "primary", "", 5),
		"bad note":     CloseRequestBody(111, false, "a\nb"),
		"long note":    CloseRequestBody(111, false, strings.Repeat("x", plain.MaxNote+1)),
	} {
		if o := r.Do(body); o.Refusal.GetCode() != string(refusals.Invalid) {
			t.Errorf("%s: got %v, want the error invalid", name, o)
		}
	}
	CheckState(t, r.State)
}

// Pages of accounts have no gaps, and don't run on into the next instance.
func TestAccountPages(t *testing.T) {
	t.Parallel()
	r := ClaroReplica(t)
	r.Must(InstanceBody("claro", "other", Primary(5)))
	r.Must(ImportBody(1, ListedIn("primary", "bob", "Ann", "zoe", "cid")))
	r.Must(AccountBody(2, "aaa", "primary"))
	v := r.State.View()
	for _, c := range []struct {
		serial uint64
		after  string
		limit  int
		want   string
	}{
		{1, "", 10, "Ann bob cid zoe"},
		{1, "", 2, "Ann bob"},
		{1, "BOB", 2, "cid zoe"},
		{1, "zoe", 2, ""},
		{1, "b", 1, "bob"},
		{2, "", 10, "aaa"},
		{1, "", 0, ""},
	} {
		list, refusal := v.Accounts(c.serial, c.after, c.limit)
		var names []string
		for _, a := range list {
			names = append(names, a.Name)
		}
		if got := strings.Join(names, " "); got != c.want || refusal != nil {
			t.Errorf("Accounts(%d, %q, %d) = %s, want %s (%v)", c.serial, c.after, c.limit, got, c.want, refusal)
		}
	}
	if _, refusal := v.Accounts(9, "", 1); refusal.GetCode() != string(refusals.InstanceNotFound) {
		t.Errorf("accounts of no instance: %v", refusal)
	}
	if _, refusal := v.InstanceTotals(9); refusal.GetCode() != string(refusals.InstanceNotFound) {
		t.Errorf("totals of no instance: %v", refusal)
	}
	if _, refusal := v.ContractTotals("none"); refusal.GetCode() != string(refusals.ContractNotFound) {
		t.Errorf("totals of no contract: %v", refusal)
	}
}

// Every kind of account row survives in snapshots and views.
func TestAccountRows(t *testing.T) {
	r := AccountRowsReplica(t)
	for name, n := range map[string]int{
		"accounts": r.State.AccountTable.Len(), "stages": r.State.StageTable.Len(),
		"requests":     r.State.RequestTable.Len(),
		"responsibles": r.State.ContactTable.Len(),
		"episodes":     r.State.EpisodeTable.Len(), "notices": r.State.NoticeTable.Len(),
		"orphans": r.State.Orphans.Len(),
	} {
		if n == 0 {
			t.Errorf("there are no %s", name)
		}
	}
	v := r.State.View()
	want := SnapshotBytes(t, v)
	fork := v.Fork()
	for n := range 20 {
		r.Must(AccountBody(1, fmt.Sprint("more", n), "extranet"))
		r.Must(BlockBody(1, fmt.Sprint("more", n)))
	}
	r.Must(StageBody(1, "left", 1, ListedIn("primary", "other")))
	r.Must(CloseRequestBody(1, true, ""))
	r.Must(ContactBody("claro", ""))
	r.Must(RemoveInstanceBody(1))
	r.Must(ExpireBody())
	if string(SnapshotBytes(t, v)) != string(want) {
		t.Error("the view changed")
	}
	CheckState(t, r.State)
	CheckState(t, fork)
	CheckRestored(t, fork)
}
