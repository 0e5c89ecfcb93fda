package fsm

import (
	"testing"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

func customerBody(cmd *fsmpb.ChangeCustomer) *fsmpb.Body {
	return &fsmpb.Body{Kind: &fsmpb.Body_ChangeCustomer{ChangeCustomer: cmd}}
}

// goldenCustomers covers a customer that was hosted before revision 6. The entries are part of goldenLog; never
// change them.
func goldenCustomers() []goldenEntry {
	change := func(cmd *fsmpb.ChangeCustomer) goldenEntry {
		cmd.Customer = "ACME"
		return goldenEntry{"change_customer", 0, customerBody(cmd)}
	}
	return []goldenEntry{
		{"change_group", 0, groupBody(&fsmpb.ChangeGroup{Customer: "ACME", Group: "staff", Replace: true})},
		change(&fsmpb.ChangeCustomer{Name: new("ACME Group"), Address: new("it@acme.example"), RecommendFewerSeats: new(true)}),
		change(&fsmpb.ChangeCustomer{State: uint32(contracts.Suspended), Contact: "billing@north.example"}),
		{"checkout", 0, briefly("ann", 1)},
		change(&fsmpb.ChangeCustomer{State: uint32(contracts.Removed)}),
		change(&fsmpb.ChangeCustomer{State: uint32(contracts.Active)}),
		change(&fsmpb.ChangeCustomer{State: uint32(contracts.Active), Returns: true}),
	}
}

func (r *replica) customerState(id string) fsmpb.CustomerState {
	if x := r.s.HostedCustomer(id); x != nil {
		return x.State
	}
	return 0
}

// M1
func TestUpgradeRecordsCustomers(t *testing.T) {
	r := withCustomers(t, "stays", "left", "revoked", "plain")
	earlier := store.Edit(r.s.Meta)
	earlier.Rules = rules.OfCounts
	r.s.SetMetaAndRules(earlier)
	for _, token := range []uint64{2, 3} {
		r.must(&fsmpb.Body{Kind: &fsmpb.Body_RevokeToken{RevokeToken: &fsmpb.RevokeToken{Token: token}}})
	}
	r.must(&fsmpb.Body{Kind: &fsmpb.Body_DeletePool{DeletePool: &fsmpb.DeletePool{Pool: "left"}}})
	r.must(&fsmpb.Body{Kind: &fsmpb.Body_RemoveInstance{RemoveInstance: &fsmpb.RemoveInstance{Serial: 2}}})

	r.refused(refusals.CustomerNotFound, customerBody(&fsmpb.ChangeCustomer{Customer: "plain", State: uint32(contracts.Suspended)}))
	equal(t, "records after a refused command", r.s.CustomerTable.Len(), 0)
	r.must(&fsmpb.Body{Kind: &fsmpb.Body_AdoptRules{AdoptRules: &fsmpb.AdoptRules{Rules: rules.OfActivation}}})
	for id, want := range map[string]fsmpb.CustomerState{
		"stays": contracts.Active, "left": contracts.Removed, "revoked": contracts.Active, "plain": 0,
	} {
		equal(t, id, r.customerState(id), want)
	}
	r.must(seatOrTicket("stays", "ann"))
	r.must(seatOrTicket("revoked", "ann"))
}

// M8
func TestRestoredBackupKeepsASuspension(t *testing.T) {
	r := withCustomers(t, "a", "b")
	backup := restorationOf(t, r.s)
	r.must(customerBody(&fsmpb.ChangeCustomer{Customer: "a", State: uint32(contracts.Suspended)}))
	r.must(&fsmpb.Body{Kind: &fsmpb.Body_RevokeToken{RevokeToken: &fsmpb.RevokeToken{Token: 1}}})
	for _, body := range backup {
		r.must(body)
	}
	equal(t, "the tokens", r.s.TokenTable.Rows.Keys(), []uint64{2})
	r.refused(refusals.CustomerSuspended, seatOrTicket("a", "ann"))
	r.must(seatOrTicket("b", "ann"))
}

// M1
func TestMisspeltCustomerLeavesNoRecord(t *testing.T) {
	r := withCustomers(t, "a")
	r.must(tokenBody("admin", roles.SiteOperator, &fsmpb.TokenScope{Customer: "typo"}))
	for token := range uint64(2) {
		r.must(&fsmpb.Body{Kind: &fsmpb.Body_RevokeToken{RevokeToken: &fsmpb.RevokeToken{Token: token + 1}}})
	}
	equal(t, "a customer without tokens", r.customerState("a"), contracts.Active)
	equal(t, "a misspelt customer", r.s.IsHosted("typo"), false)
}

func (x *mixedStep) suspension() string {
	customer := x.now.HostedCustomer("ACME")
	if customer == nil || customer.State != contracts.Suspended {
		return ""
	}
	for _, p := range x.now.CustomerPools("ACME") {
		if x.now.HasTickets(p) {
			return "pool " + p.Name + " has tickets"
		}
		granted, _ := x.now.LeaseTable.Get(x.outcome.GetLease().GetLease().GetId())
		if granted != nil && granted.Pool == p.Name {
			return "pool " + p.Name + " has granted or renewed a lease"
		}
	}
	return ""
}
