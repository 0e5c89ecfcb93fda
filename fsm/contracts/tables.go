package contracts

import (
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/store"
	"github.com/licet/licet/fsm/trail"
)

// Tables holds vendors, contracts and hosted customers, on top of the tables of package trail. Its methods
// answer queries.
type Tables struct {
	trail.Tables

	// VendorTable is keyed by vendor id. ShelfTable holds the contracts of removed vendors.
	VendorTable store.Table[string, *VendorRow]
	ShelfTable  store.Table[string, *Shelved]
	// ContractTable is keyed by Contract.Key, ShareTable by contract and site, and CustomerTable by customer id.
	ContractTable store.Table[string, *Contract]
	ShareTable    store.Table[string, *Share]
	CustomerTable store.Table[string, *Customer]

	// The remaining fields are derived from the rows.

	// KeyOwners maps the id of a vendor's key to the vendor.
	KeyOwners store.Ordered[string, string]
	// ContractsByCustomer holds the keys of each customer's contracts.
	ContractsByCustomer store.Index[store.OwnedName]
	// contractsByGroup holds the keys of the contracts of each Group.
	contractsByGroup store.Ordered[string, groupKeys]
	// Trials holds the keys of the trial contracts.
	Trials store.Ordered[string, struct{}]
	// customerNames maps the name of each hosted customer (Owner) to its id (Name).
	customerNames store.Index[store.OwnedName]
	// CustomerRefs counts, by customer id, the tokens and groups that make a customer hosted.
	CustomerRefs store.Ordered[string, uint64]
	// stoppedCustomers counts the suspended and removed customers. Renewals save a lookup while there are none.
	stoppedCustomers int
}

// Each visits all tables and indexes, beginning with those of the packages below.
func (t *Tables) Each(visit func(store.Named)) {
	t.Tables.Each(visit)
	visit(store.Primary("vendorTable", &t.VendorTable))
	visit(store.Primary("shelfTable", &t.ShelfTable))
	visit(store.Primary("contractTable", &t.ContractTable))
	visit(store.Primary("shareTable", &t.ShareTable))
	visit(store.Primary("customerTable", &t.CustomerTable))
	visit(store.Values("keyOwners", &t.KeyOwners))
	visit(store.Keys("contractsByCustomer", &t.ContractsByCustomer, store.OwnedName.Less))
	visit(store.Values("contractsByGroup", &t.contractsByGroup))
	visit(store.Values("trials", &t.Trials))
	visit(store.Keys("customerNames", &t.customerNames, store.OwnedName.Less))
	visit(store.Values("customerRefs", &t.CustomerRefs))
	visit(store.Total("stoppedCustomers", &t.stoppedCustomers))
}

// State applies commands to the tables. It is not safe for concurrent use.
type State struct {
	*Tables
	*base.Current
}

// ContractState returns the State that changes t during the current command.
func (t *Tables) ContractState(current *base.Current) *State { return &State{t, current} }

func (s *State) base() *base.State { return s.BaseState(s.Current) }
