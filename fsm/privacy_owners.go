package fsm

import (
	"maps"
	"slices"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/notices"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
	"github.com/licet/licet/fsm/tokens"
	"github.com/licet/licet/fsm/trail"
)

// Owners knows which customer owns each pool and instance, and learns their former owners from audit rows (rule R4).
// This lets licet erase a person's name from one customer's records only, even if a pool name has passed from one
// customer to another. It is not safe for concurrent use.
type Owners struct {
	tables *tables
	// pools has the successive owners of each pool name. lastRowOfPool has the last audit row about the name.
	pools         map[string][]poolOwner
	lastRowOfPool map[string]uint64
	// instances has the owner of each serial number.
	instances map[uint64]string
	// restoreRow is the audit row of the last restore.
	restoreRow uint64
}

// poolOwner says that a customer owned a pool name from an audit row on.
type poolOwner struct {
	fromRow  uint64
	customer string
}

// NewOwners returns empty Owners. Call SetView, then AddRow for each audit row, and then Finish. Repeat these calls to
// catch up with a later view.
func NewOwners() *Owners {
	return &Owners{pools: map[string][]poolOwner{}, lastRowOfPool: map[string]uint64{}, instances: map[uint64]string{}}
}

// SetView sets the view whose audit rows AddRow gets next.
func (x *Owners) SetView(v *View) { x.tables = &v.tables }

// Kinds returns the kinds of audit rows that AddRow needs.
func (*Owners) Kinds() []string {
	return []string{
		"put_contract", "put_pool", "put_pools", "delete_pool", "create_instance", "remove_instance", "restore_backup",
	}
}

// AddRow records the owners of the pools and instances in an audit row. Rows must come in order.
func (x *Owners) AddRow(row *trail.Write) {
	if row.Kind == trail.KindRestore {
		x.restoreRow = row.Seq
	}
	outcome, _ := row.DecodeOutcome() // an unreadable row is skipped
	if i := outcome.GetInstance().GetInstance(); i != nil {
		x.instances[i.Serial] = x.contractOwner(i.Contract)
	}
	for _, item := range outcomeAndBulkItems(outcome) {
		for _, record := range item.GetFollowed() {
			// licet has created these pools for a contract, unless the record lacks the id or has a former size.
			if record.Id != 0 && record.FormerSize == 0 {
				x.noteOwner(record.Pool.GetName(), x.contractOwner(record.Pool.GetContract()), row.Seq)
				x.lastRowOfPool[record.Pool.GetName()] = row.Seq
			}
		}
		x.addPool(row, item)
	}
}

// addPool records who owned the pool of an outcome before the audit row, and who owns it afterwards.
func (x *Owners) addPool(row *trail.Write, outcome *fsmpb.Outcome) {
	record := outcome.GetPool().GetPool()
	if record.GetPool() == nil {
		return
	}
	name := record.Pool.Name
	customer := x.contractOwner(record.Pool.Contract)
	formerContract := outcome.Before.GetPool().GetPool().GetContract()
	createdByRow := record.CreatedMs == row.WallMs && (row.KindName() == "put_pool" || row.KindName() == "put_pools")
	switch {
	case formerContract != "":
		// The row says which contract the pool had before.
		x.noteEarlierOwner(name, x.contractOwner(formerContract))
	case !createdByRow:
		// The pool existed before this row, with the same contract.
		x.noteEarlierOwner(name, customer)
	}
	x.noteOwner(name, customer, row.Seq)
	x.lastRowOfPool[name] = row.Seq
}

// noteEarlierOwner is called when a customer turns out to own a pool already. If the rows so far can't have shown how
// they got the pool, it fills that gap in the pool's history.
func (x *Owners) noteEarlierOwner(pool, customer string) {
	switch {
	case len(x.pools[pool]) == 0:
		// No row has mentioned the pool, so the customer has owned it from the start.
		x.noteOwner(pool, customer, 0)
	case x.restoreRow > x.lastRowOfPool[pool]:
		// A backup was restored after the last row about the pool, and may have brought back a former owner.
		x.noteOwner(pool, customer, x.restoreRow)
	}
}

// noteOwner records that a customer owns a pool from an audit row on, unless they own it already.
func (x *Owners) noteOwner(pool, customer string, row uint64) {
	if list := x.pools[pool]; len(list) == 0 || list[len(list)-1].customer != customer {
		x.pools[pool] = append(list, poolOwner{row, customer})
	}
}

// Finish adds the present owners from the view, because the rows may not mention every pool and instance.
func (x *Owners) Finish() {
	for _, name := range slices.Concat(x.tables.PoolTable().Rows.Keys(), x.tables.FormerPoolTable.Rows.Keys()) {
		customer := x.tables.CustomerOfPool(name)
		x.noteEarlierOwner(name, customer)
		// If no row explains how the present owner got the pool, they own it from after the last row about it.
		x.noteOwner(name, customer, x.lastRowOfPool[name]+1)
	}
	for _, i := range x.tables.InstanceTable.Values() {
		x.instances[i.Serial] = x.contractOwner(i.Contract)
	}
}

func (x *Owners) contractOwner(key string) string {
	if c, ok := x.tables.ContractOrShelved(key); ok {
		return c.Customer()
	}
	return ""
}

// Belongings returns the contracts, instances and pools that a customer owns or has owned. It returns nil for "".
func (x *Owners) Belongings(customer string) *fsmpb.Belongings {
	if customer == "" {
		return nil
	}
	belongings := &fsmpb.Belongings{Customer: customer}
	if record := x.tables.HostedCustomer(customer); record != nil {
		belongings.Placeholders = lists.Map(record.Merged, trail.CustomerPlaceholder)
	}
	// ShelfTable holds the contracts of removed vendors, for all customers.
	keys := slices.Concat(store.NamesOwnedBy(x.tables.ContractsByCustomer, customer), x.tables.ShelfTable.Rows.Keys())
	belongings.Contracts = slices.DeleteFunc(keys, func(key string) bool { return x.contractOwner(key) != customer })
	serials := slices.Sorted(maps.Keys(x.instances))
	belongings.Instances = slices.DeleteFunc(serials, func(serial uint64) bool {
		return x.instances[serial] != customer
	})
	for _, name := range slices.Sorted(maps.Keys(x.pools)) {
		var nextOwnerRow uint64 // 0 for the latest owner, whose tenure has no end
		for _, owner := range slices.Backward(x.pools[name]) {
			if owner.customer == customer {
				tenure := &fsmpb.Tenure{Pool: name, From: owner.fromRow, Before: nextOwnerRow}
				belongings.Pools = append(belongings.Pools, tenure)
			}
			nextOwnerRow = owner.fromRow
		}
	}
	return belongings
}

// locationOwner returns the customer to whom a location belongs, or "" if there is not exactly one.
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

// TrackingEraser returns an Eraser for the spellings of a name. Whenever the Eraser finds the name in a
// company's records, it adds the hosted customer, or "" for the cluster's owner, to the set companies.
func (x *Owners) TrackingEraser(spellings []string, companies map[string]bool) *trail.Eraser {
	eraser := trail.EraserOf(spellings, nil)
	eraser.OnMatch = func(at *trail.Location) {
		if customer := x.locationOwner(at); customer != "" {
			companies[x.tables.CompanyOf(customer)] = true
		}
	}
	return eraser
}
