package accounts_test

import (
	"strings"
	"testing"
	"time"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
)

// newState returns a state whose instance 1 has an allocation of 2 in the area "staff", from a contract for 3.
func newState(t *testing.T) *accounts.State {
	t.Helper()
	return stateIn(t, fsm.New())
}

func stateIn(t *testing.T, tables *fsm.State) *accounts.State {
	t.Helper()
	now := time.Date(2030, 1, 1, 12, 0, 0, 0, time.UTC)
	tables.Meta.Rules = rules.Newest
	tables.Now.WallMs = now.UnixMilli()
	s := accounts.NewState(tables.AccountTables(), &tables.Current)
	contracts.NewState(s.ContractTables(), s.Current).SetContract(&contracts.Contract{
		Doc:   &signed.Contract{ID: "acme", Expiry: now.AddDate(1, 0, 0)},
		Users: base.Quantities{{Name: "staff", N: 3}},
	})
	expect(t, "")(s.CreateInstance(&fsmpb.CreateInstance{Contract: "acme", Name: "wiki", Allocation: staff(2)}))
	return s
}

func staff(n uint64) []*fsmpb.Quantity { return base.Quantities{{Name: "staff", N: n}}.Proto() }

// expect returns a function that checks the code of a command's refusal. An empty code means success.
func expect(t *testing.T, want refusals.Code) func(fsmpb.Result, *fsmpb.Refusal) {
	return func(_ fsmpb.Result, refusal *fsmpb.Refusal) {
		t.Helper()
		if refusal.GetCode() != string(want) {
			t.Fatalf("got refusal %v, want %q", refusal, want)
		}
	}
}

func expectActive(t *testing.T, s *accounts.State, want string) {
	t.Helper()
	if got := strings.Join(s.ActiveAccountNames(1), " "); got != want {
		t.Fatalf("the active accounts are %q, want %q", got, want)
	}
}

func syncOf(names ...string) *fsmpb.SyncAccounts {
	cmd := &fsmpb.SyncAccounts{Serial: 1}
	for _, name := range names {
		cmd.Accounts = append(cmd.Accounts, &fsmpb.ListedAccount{Name: name, Area: "staff"})
	}
	return cmd
}

// A2, A4, A6: a full area denies new accounts, with one notification, until a license is free again.
func TestFullArea(t *testing.T) {
	whole := fsm.New()
	s := stateIn(t, whole)
	create := func(name string) (fsmpb.Result, *fsmpb.Refusal) {
		return s.CreateAccount(&fsmpb.CreateAccount{Serial: 1, Name: name, Area: "staff"})
	}
	expect(t, "")(create("ann"))
	expect(t, "")(create("bob"))
	expect(t, refusals.AccountExists)(create("ANN"))
	expect(t, refusals.SeatLimitReached)(create("cy"))
	expect(t, refusals.SeatLimitReached)(create("di"))
	if n := len(whole.Notices(0, 10)); n != 1 {
		t.Errorf("two denials created %d notifications, want 1", n)
	}
	expect(t, "")(s.BlockAccount(&fsmpb.BlockAccount{Serial: 1, Name: "ann"}))
	expect(t, "")(create("cy"))
	expect(t, refusals.SeatLimitReached)(s.UnblockAccount(&fsmpb.UnblockAccount{Serial: 1, Name: "ann"}))
	expectActive(t, s, "bob cy")
}

// A3, I1: the account that was blocked first gets the next license, whatever the order of the list.
func TestSyncActivatesLongestWaiting(t *testing.T) {
	s := newState(t)
	expect(t, "")(s.SyncAccounts(syncOf("ann", "bob", "zoe", "cy")))
	expectActive(t, s, "ann bob")
	expect(t, refusals.ContractExhausted)(s.ResizeInstance(&fsmpb.ResizeInstance{Serial: 1, Allocation: staff(4)}))
	expect(t, "")(s.ResizeInstance(&fsmpb.ResizeInstance{Serial: 1, Allocation: staff(3)}))
	expect(t, "")(s.SyncAccounts(syncOf("ann", "bob", "cy", "zoe")))
	expectActive(t, s, "ann bob zoe")
}

// A9: only whole days without a login count, and a login reactivates a dormant account.
func TestDormantUntilLogin(t *testing.T) {
	s := newState(t)
	expect(t, "")(s.SyncAccounts(syncOf("ann", "bob")))
	s.Now.WallMs += 30 * base.DayMs
	expect(t, "")(s.BlockDormant(&fsmpb.BlockDormant{Serial: 1, Days: 30}))
	expectActive(t, s, "ann bob")
	s.Now.WallMs += base.DayMs
	expect(t, "")(s.BlockDormant(&fsmpb.BlockDormant{Serial: 1, Days: 30}))
	expectActive(t, s, "")
	s.NoteLogin(new(fsmpb.Outcome), &fsmpb.NoteLogin{Serial: 1, Name: "bob"})
	expectActive(t, s, "bob")
}

// Account names must be safe in paths and exports, and valid in every build.
func TestAccountNames(t *testing.T) {
	for name, good := range map[string]bool{
		"ann": true, "ann@example.com": true, "Ann.Onym": true, `CORP\ann`: true, "0": true, "_svc": true, "Zoë": true,
		"山田 太郎": true, "O'Neil, \"Bo\"": true,
		strings.Repeat("x", accounts.MaxAccountName): true,
		"": false, " ann": false, "ann ": false, "a/b": false, "a\nb": false,
		"a\tb": false, "a\x00b": false, "a\x7f": false, "\xff": false,
		"=1": false, "+1": false, "-1": false, "@a": false, ".": false, "..": false, `"a"`: false,
		"a\u200bb": false, "a\u202eb": false, "\ufeffann": false, "a\u00a0b": false, "a\ue000": false, "a\ufffd": false,
		"a\U000e0001": false,
		strings.Repeat("x", accounts.MaxAccountName+1): false,
	} {
		if err := accounts.CheckAccountName("name", name); (err == nil) != good {
			t.Errorf("CheckAccountName(%q) = %v, want valid: %t", name, err, good)
		}
	}
}
