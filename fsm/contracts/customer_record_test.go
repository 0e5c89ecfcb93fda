package contracts_test

import (
	"testing"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

func customerState(r *Replica, id string) fsmpb.CustomerState {
	if x := r.State.HostedCustomer(id); x != nil {
		return x.State
	}
	return 0
}

// M1
func TestUpgradeRecordsCustomers(t *testing.T) {
	r := CustomersReplica(t, "stays", "left", "revoked", "plain")
	earlier := store.Edit(r.State.Meta)
	earlier.Rules = rules.Revision5
	r.State.SetMetaAndRules(earlier)
	for _, token := range []uint64{2, 3} {
		r.Must(&fsmpb.Body{Kind: &fsmpb.Body_RevokeToken{RevokeToken: &fsmpb.RevokeToken{Token: token}}})
	}
	r.Must(&fsmpb.Body{Kind: &fsmpb.Body_DeletePool{DeletePool: &fsmpb.DeletePool{Pool: "left"}}})
	r.Must(&fsmpb.Body{Kind: &fsmpb.Body_RemoveInstance{RemoveInstance: &fsmpb.RemoveInstance{Serial: 2}}})

	r.MustFail(refusals.CustomerNotFound, CustomerBody(&fsmpb.ChangeCustomer{
		Customer: "plain", State: uint32(contracts.Suspended),
	}))
	Equal(t, "records after a refused command", r.State.CustomerTable.Len(), 0)
	r.Must(&fsmpb.Body{Kind: &fsmpb.Body_AdoptRules{AdoptRules: &fsmpb.AdoptRules{Rules: rules.Revision6}}})
	for id, want := range map[string]fsmpb.CustomerState{
		"stays": contracts.Active, "left": contracts.Removed, "revoked": contracts.Active, "plain": 0,
	} {
		Equal(t, id, customerState(r, id), want)
	}
	r.Must(SeatOrTicket("stays", "ann"))
	r.Must(SeatOrTicket("revoked", "ann"))
}

// M8
func TestRestoredBackupKeepsASuspension(t *testing.T) {
	r := CustomersReplica(t, "a", "b")
	backup := RestoreCommands(t, r.State)
	r.Must(CustomerBody(&fsmpb.ChangeCustomer{Customer: "a", State: uint32(contracts.Suspended)}))
	r.Must(&fsmpb.Body{Kind: &fsmpb.Body_RevokeToken{RevokeToken: &fsmpb.RevokeToken{Token: 1}}})
	for _, body := range backup {
		r.Must(body)
	}
	Equal(t, "the tokens", r.State.TokenTable.Rows.Keys(), []uint64{2})
	r.MustFail(refusals.CustomerSuspended, SeatOrTicket("a", "ann"))
	r.Must(SeatOrTicket("b", "ann"))
}

// M1
func TestMisspeltCustomerLeavesNoRecord(t *testing.T) {
	r := CustomersReplica(t, "a")
	r.Must(TokenBody("admin", roles.SiteOperator, &fsmpb.TokenScope{Customer: "typo"}))
	for token := range uint64(2) {
		r.Must(&fsmpb.Body{Kind: &fsmpb.Body_RevokeToken{RevokeToken: &fsmpb.RevokeToken{Token: token + 1}}})
	}
	Equal(t, "a customer without tokens", customerState(r, "a"), contracts.Active)
	Equal(t, "a misspelt customer", r.State.IsHosted("typo"), false)
}
