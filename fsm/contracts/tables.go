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
	ShelfTable  store.Table[string, *ShelvedContract]
	// ContractTable is keyed by Contract.Key.
	ContractTable store.Table[string, *Contract]
	// ShareTable holds the quotas that limit a site's use of a contract. It is keyed by contract and site.
	ShareTable store.Table[string, *SiteQuota]
	// CustomerTable holds the hosted customers, whom a vendor serves from its own cluster. It is keyed by customer id.
	CustomerTable store.Table[string, *Customer]

	// The remaining fields are derived from the rows.

	// KeyOwners maps the id of a vendor's key to the vendor.
	KeyOwners store.Ordered[string, string]
	// ContractsByCustomer holds the keys of each customer's contracts.
	ContractsByCustomer store.Index[store.OwnedName]
	// contractsByGroup holds the keys of the contracts of each Group, a set of contracts whose named users add up.
	contractsByGroup store.Ordered[string, groupKeys]
	// Trials holds the keys of the trial contracts.
	Trials store.Ordered[string, struct{}]
	// customerNames finds a hosted customer by name. In each entry, Owner is the customer's name and Name is their id.
	customerNames store.Index[store.OwnedName]
	// CustomerRefs counts each customer's API tokens and user groups, by customer id. A customer becomes hosted with
	// the first of these (rule M1).
	CustomerRefs store.Ordered[string, uint64]
	// stoppedCustomers counts the suspended and removed customers. While it is 0, the renewal of a lease doesn't have
	// to look up its customer.
	stoppedCustomers int
}

// Each visits all tables and indexes, beginning with those of the embedded Tables.
func (t *Tables) Each(visit func(store.Named)) {
	t.Tables.Each(visit)
	visit(store.PrimaryTable("vendorTable", &t.VendorTable))
	visit(store.PrimaryTable("shelfTable", &t.ShelfTable))
	visit(store.PrimaryTable("contractTable", &t.ContractTable))
	visit(store.PrimaryTable("shareTable", &t.ShareTable))
	visit(store.PrimaryTable("customerTable", &t.CustomerTable))
	visit(store.DerivedMap("keyOwners", &t.KeyOwners))
	visit(store.DerivedIndex("contractsByCustomer", &t.ContractsByCustomer, store.OwnedName.Less))
	visit(store.DerivedMap("contractsByGroup", &t.contractsByGroup))
	visit(store.DerivedMap("trials", &t.Trials))
	visit(store.DerivedIndex("customerNames", &t.customerNames, store.OwnedName.Less))
	visit(store.DerivedMap("customerRefs", &t.CustomerRefs))
	visit(store.DerivedValue("stoppedCustomers", &t.stoppedCustomers))
}

// State applies commands to the tables. It is not safe for concurrent use.
type State struct {
	*Tables
	*base.Current
}

// ContractState returns the State that changes t during the current command.
func (t *Tables) ContractState(current *base.Current) *State { return &State{t, current} }

func (s *State) base() *base.State { return s.BaseState(s.Current) }
