package accounts_test

import (
	"fmt"
	"testing"

	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/store"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

// countedAccounts counts the lookups in the accounts table.
type countedAccounts struct {
	store.Ordered[string, *accounts.Account]
	read int
}

func (c *countedAccounts) Get(key string) (*accounts.Account, bool) {
	c.read++
	return c.Ordered.Get(key)
}

// Directories ask for late pages, and each change looks for waiting accounts. Neither may scan all
// accounts.
func TestAccountsAreFoundWithoutAWalk(t *testing.T) {
	r := ThemisReplica(t)
	for i := range 300 {
		r.Must(BlockedPrimaryAccountBody(1, fmt.Sprintf("p%03d", i)))
	}
	var more []*fsmpb.ListedAccount
	for i := range 100 {
		more = append(more, &fsmpb.ListedAccount{Name: fmt.Sprintf("q%03d", i), Area: "primary"})
	}
	r.Must(&fsmpb.Body{Kind: &fsmpb.Body_SyncAccounts{SyncAccounts: &fsmpb.SyncAccounts{Serial: 1, Accounts: more}}})
	v := r.State.View()
	rows := &countedAccounts{Ordered: v.AccountTable.Rows}
	v.AccountTable.Rows = rows
	for term, skip := range map[accounts.Term]int{accounts.ListedIn: 300, accounts.WaitingIn: 0} {
		rows.read = 0
		var first *accounts.Account
		for first = range v.FindAccounts(1, term, "primary", skip) {
			break
		}
		if first == nil || first.Name[0] != 'q' || rows.read != 1 {
			t.Errorf("term %d: %v was found by reading %d accounts", term, first, rows.read)
		}
	}
}
