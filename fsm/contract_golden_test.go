package fsm_test

import (
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/signed"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

// goldenEvents covers a resumption that a suspension has overtaken. The entries are part of goldenLog; never change
// them.
func goldenEvents() []goldenEntry {
	const name = "ProMyze customer"
	suspend := &fsmpb.ChangeCustomer{Customer: name, State: uint32(contracts.Suspended)}
	late := &fsmpb.ChangeCustomer{Customer: name, State: uint32(contracts.Active), EventMs: Epoch.UnixMilli()}
	return []goldenEntry{
		{"change_group", 0, ChangeGroupBody(&fsmpb.ChangeGroup{Customer: name, Group: "staff", Replace: true})},
		{"change_customer", 0, CustomerBody(suspend)},
		{"change_customer", 0, CustomerBody(late)},
	}
}

// goldenOrders covers the references of orders: a first one, one for a renewal, and a repeat. The entries are part of
// goldenLog; never change them.
func goldenOrders(t TB) []goldenEntry {
	order := func(revision uint64, reference string) goldenEntry {
		doc := SeatContract("shop", map[string]signed.Product{"cad": {Model: signed.Floating, Quantity: revision}})
		doc.Customer, doc.Revision, doc.Expiry = "buyer@example.org", revision, Epoch.AddDate(6, 0, 0)
		body := ContractBody(MustSign(t, doc, NewKey(6)))
		body.GetPutContract().Order = &fsmpb.Order{References: []string{reference}}
		return goldenEntry{"put_contract", 0, body}
	}
	return []goldenEntry{order(1, "payment 1"), order(2, "payment 2"), order(2, "payment 2")}
}

// goldenCustomers covers a customer that was hosted before revision 6. The entries are part of goldenLog; never
// change them.
func goldenCustomers() []goldenEntry {
	change := func(cmd *fsmpb.ChangeCustomer) goldenEntry {
		cmd.Customer = "ACME"
		return goldenEntry{"change_customer", 0, CustomerBody(cmd)}
	}
	return []goldenEntry{
		{"change_group", 0, ChangeGroupBody(&fsmpb.ChangeGroup{Customer: "ACME", Group: "staff", Replace: true})},
		change(&fsmpb.ChangeCustomer{
			Name: new("ACME Group"), Address: new("it@acme.example"), RecommendFewerSeats: new(true),
		}),
		change(&fsmpb.ChangeCustomer{State: uint32(contracts.Suspended), Contact: "billing@north.example"}),
		{"checkout", 0, BriefCheckout("ann", 1)},
		change(&fsmpb.ChangeCustomer{State: uint32(contracts.Removed)}),
		change(&fsmpb.ChangeCustomer{State: uint32(contracts.Active)}),
		change(&fsmpb.ChangeCustomer{State: uint32(contracts.Active), Returns: true}),
	}
}

// goldenVendors covers vendors and own seats. The entries are part of goldenLog; never change them.
func goldenVendors(t TB) []goldenEntry {
	return []goldenEntry{
		{"admit_vendor", 0, AddVendorBody("north", NorthKey)},
		{
			"rename_vendor", 0, &fsmpb.Body{
				Kind: &fsmpb.Body_RenameVendor{
					RenameVendor: &fsmpb.RenameVendor{Name: contracts.FirstVendor, To: "promyze"},
				},
			},
		},
		{"put_contract", 0, ContractBody(MustSign(t, NewContract("themis", 1, PrimaryUsers(1)), NorthKey))},
		{"remove_vendor", 0, RemoveVendorBody("north")},
		{"put_pool", 0, ResourcePoolBody("rigs", 3, true)},
		{"checkout", 0, OwnCheckout("rigs", 2)},
	}
}
