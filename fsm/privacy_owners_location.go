package fsm

import (
	"slices"

	"github.com/licet/licet/fsm/notices"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/tokens"
	"github.com/licet/licet/fsm/trail"
)

// A person's name can be erased from the records of one customer only (rule R4). This file works out to which customer
// a record belongs.

// locationOwner returns the customer to whom a location belongs, or "" if there is not exactly one. A location says
// where a name was found: in the records of a customer, a contract, an instance or some pools.
func (x *Owners) locationOwner(location *trail.Location) string {
	switch {
	case !location.IdentifiesOwner():
		return ""
	case location.Customer != "":
		return location.Customer
	case location.Contract != "":
		return x.contractOwner(location.Contract)
	case location.Serial != 0:
		if i, ok := x.tables.InstanceTable.Get(location.Serial); ok {
			return x.contractOwner(i.Contract)
		}
		return x.instances[location.Serial]
	}
	customer := x.poolOwnerAt(location.Pools[0], location.Row)
	hasOtherOwner := func(name string) bool { return x.poolOwnerAt(name, location.Row) != customer }
	if slices.ContainsFunc(location.Pools[1:], hasOtherOwner) {
		return ""
	}
	return customer
}

// poolOwnerAt returns the owner of a pool name at an audit row, or its present owner if row is 0.
func (x *Owners) poolOwnerAt(name string, row uint64) (customer string) {
	if row == 0 {
		return x.tables.CustomerOfPool(name)
	}
	for _, o := range x.pools[name] {
		if o.fromRow <= row {
			customer = o.customer
		}
	}
	return customer
}

// resolveLocation replaces a location's contract and pools with the customer who owns them now.
func (t *tables) resolveLocation(location trail.Location) *trail.Location {
	presentOwners := &Owners{tables: t} // needs no audit rows
	location.Customer = presentOwners.locationOwner(&location)
	location.Contract = ""
	location.Pools = nil
	return &location
}

// locationOfToken returns a token's location. A token that names no customer still belongs to one if it gives access
// only to their pools or their instance.
func (t *tables) locationOfToken(x *tokens.Token) *trail.Location {
	return t.resolveLocation(trail.Location{Customer: x.Scope.Customer, Serial: x.Scope.Instance, Pools: x.Scope.Pools})
}

// locationOfAddress returns the location of a notification's address.
func (t *tables) locationOfAddress(n *notices.Notice) *trail.Location {
	switch {
	case n.Kind == notices.RequestOpened:
		// This notification goes to the operators, whose address belongs to no customer.
		return new(trail.Location)
	case n.Kind == notices.TokenExpires && t.HasRule(rules.CustomersHaveRecords) &&
		n.Address != t.Meta.Settings.OperatorAddress:
		// This reminder goes to a hosted customer's contact address, and names no contract.
		return t.resolveLocation(trail.Location{Customer: n.Customer})
	}
	return t.resolveLocation(trail.Location{Contract: n.Contract})
}

// TrackingEraser returns an Eraser for the spellings of a name. Whenever the Eraser finds the name in a hosted
// customer's records, it adds that customer to the set customers.
func (x *Owners) TrackingEraser(spellings []string, customers map[string]bool) *trail.Eraser {
	eraser := trail.EraserOf(spellings, nil)
	eraser.OnMatch = func(at *trail.Location) {
		if customer := x.locationOwner(at); customer != "" && !customers[customer] && x.tables.IsHosted(customer) {
			customers[customer] = true
		}
	}
	return eraser
}
