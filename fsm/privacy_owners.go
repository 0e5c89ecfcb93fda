package fsm

import (
	"maps"
	"slices"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/notices"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
	"github.com/licet/licet/fsm/tokens"
	"github.com/licet/licet/fsm/trail"
)

// Owners knows which customer owns each pool and instance, and learns their former owners from audit rows (rule R4).
// It is not safe for concurrent use.
type Owners struct {
	t *tables
	// pools has the successive owners of each pool name. lastRow is the last audit row about the name.
	pools   map[string][]poolOwner
	lastRow map[string]uint64
	// instances has the owner of each serial number.
	instances map[uint64]string
	// restoreRow is the audit row of the last restore.
	restoreRow uint64
}

// poolOwner says that a customer owned a pool name from an audit row on.
type poolOwner struct {
	from     uint64
	customer string
}

// NewOwners returns empty Owners. Call Turn, then Take for each audit row, and then Finish. Repeat
// these calls to catch up with a later view.
func NewOwners() *Owners {
	return &Owners{pools: map[string][]poolOwner{}, lastRow: map[string]uint64{}, instances: map[uint64]string{}}
}

// SetView sets the view whose audit rows Take gets next.
func (x *Owners) SetView(v *View) { x.t = &v.tables }

// Kinds returns the kinds of rows that Take needs.
func (*Owners) Kinds() []string {
	return []string{
		"put_contract", "put_pool", "put_pools", "delete_pool", "create_instance", "remove_instance", "restore_backup",
	}
}

// AddRow learns from a row. Rows must come in order.
func (x *Owners) AddRow(w *trail.Write) {
	if w.Kind == trail.KindRestore {
		x.restoreRow = w.Seq
	}
	o, _ := w.DecodeOutcome() // an unreadable row is skipped
	if i := o.GetInstance().GetInstance(); i != nil {
		x.instances[i.Serial] = x.ofContract(i.Contract)
	}
	for _, item := range withItems(o) {
		x.addPool(w, item)
	}
}

// addPool learns from an outcome of a row, if it has a pool.
func (x *Owners) addPool(w *trail.Write, o *fsmpb.Outcome) {
	for _, r := range o.GetFollowed() {
		if created := r.Id != 0 && r.FormerSize == 0; created {
			x.noteOwner(r.Pool.GetName(), x.ofContract(r.Pool.GetContract()), w.Seq)
			x.lastRow[r.Pool.GetName()] = w.Seq
		}
	}
	r := o.GetPool().GetPool()
	if r.GetPool() == nil {
		return
	}
	name := r.Pool.Name
	customer := x.ofContract(r.Pool.Contract)
	formerContract := o.Before.GetPool().GetPool().GetContract()
	switch {
	case formerContract != "":
		x.noteEarlierOwner(name, x.ofContract(formerContract))
	case r.CreatedMs != w.WallMs || w.KindName() != "put_pool" && w.KindName() != "put_pools":
		// The pool existed before this row.
		x.noteEarlierOwner(name, customer)
	}
	x.noteOwner(name, customer, w.Seq)
	x.lastRow[name] = w.Seq
}

// noteEarlierOwner records an owner who got a pool before the first known row, or got it back from a backup.
func (x *Owners) noteEarlierOwner(pool, customer string) {
	if len(x.pools[pool]) == 0 {
		x.noteOwner(pool, customer, 0)
	} else if x.restoreRow > x.lastRow[pool] {
		x.noteOwner(pool, customer, x.restoreRow)
	}
}

// noteOwner records that a customer owns a pool from an audit row on, unless they own it already.
func (x *Owners) noteOwner(pool, customer string, row uint64) {
	if list := x.pools[pool]; len(list) == 0 || list[len(list)-1].customer != customer {
		x.pools[pool] = append(list, poolOwner{row, customer})
	}
}

// Finish adds what only the state knows, after the last row.
func (x *Owners) Finish() {
	for _, name := range slices.Concat(x.t.PoolTable.Rows.Keys(), x.t.FormerPoolTable.Rows.Keys()) {
		customer := x.ofPool(name, 0)
		x.noteEarlierOwner(name, customer)
		x.noteOwner(name, customer, x.lastRow[name]+1)
	}
	for _, i := range x.t.InstanceTable.Rows.Values() {
		x.instances[i.Serial] = x.ofContract(i.Contract)
	}
}

func (x *Owners) ofContract(key string) string {
	if c, ok := x.t.ContractOrShelved(key); ok {
		return c.Customer()
	}
	return ""
}

// ofPool returns the owner of a pool name at an audit row, or in the state if row is 0.
func (x *Owners) ofPool(name string, row uint64) (customer string) {
	if row == 0 {
		return x.t.CustomerOfPool(name)
	}
	for _, o := range x.pools[name] {
		if o.from <= row {
			customer = o.customer
		}
	}
	return customer
}

// ofLocation returns the customer to whom a location belongs, or "" if there is not exactly one.
func (x *Owners) ofLocation(p *trail.Location) string {
	switch {
	case p.Customer != "" || !p.Known():
		return p.Customer
	case p.Contract != "":
		return x.ofContract(p.Contract)
	case p.Serial != 0:
		if i, ok := x.t.InstanceTable.Get(p.Serial); ok {
			return x.ofContract(i.Contract)
		}
		return x.instances[p.Serial]
	}
	customer := x.ofPool(p.Pools[0], p.Row)
	if slices.ContainsFunc(p.Pools[1:], func(name string) bool { return x.ofPool(name, p.Row) != customer }) {
		return ""
	}
	return customer
}

// resolveLocation returns a location in the state, with its customer filled in.
func (t *tables) resolveLocation(p trail.Location) *trail.Location {
	p.Customer = (&Owners{t: t}).ofLocation(&p)
	p.Contract = ""
	p.Pools = nil
	return &p
}

// locationOfToken returns a token's location. A token that names no customer still belongs to one if it gives access only
// to their pools or their instance.
func (t *tables) locationOfToken(x *tokens.Token) *trail.Location {
	return t.resolveLocation(trail.Location{Customer: x.Scope.Customer, Serial: x.Scope.Instance, Pools: x.Scope.Pools})
}

// locationOfAddress returns the location of a notification's address.
func (t *tables) locationOfAddress(n *notices.Notice) *trail.Location {
	switch {
	case n.Kind == notices.RequestOpened:
		return new(trail.Location)
	case n.Kind == notices.TokenExpires && t.Follows(rules.CustomersHaveRecords) &&
		n.Address != t.Meta.Settings.OperatorAddress:
		return t.resolveLocation(trail.Location{Customer: n.Customer})
	}
	return t.resolveLocation(trail.Location{Contract: n.Contract})
}

// Belongings returns the contracts, instances and pools that a customer owns or has owned. It returns nil for "".
func (x *Owners) Belongings(customer string) *fsmpb.Belongings {
	if customer == "" {
		return nil
	}
	b := &fsmpb.Belongings{Customer: customer}
	keys := slices.Concat(store.NamesIn(x.t.ContractsByCustomer, customer), x.t.ShelfTable.Rows.Keys())
	b.Contracts = slices.DeleteFunc(keys, func(key string) bool { return x.ofContract(key) != customer })
	serials := slices.Sorted(maps.Keys(x.instances))
	b.Instances = slices.DeleteFunc(serials, func(serial uint64) bool { return x.instances[serial] != customer })
	for _, name := range slices.Sorted(maps.Keys(x.pools)) {
		var before uint64
		for _, o := range slices.Backward(x.pools[name]) {
			if o.customer == customer {
				b.Pools = append(b.Pools, &fsmpb.Tenure{Pool: name, From: o.from, Before: before})
			}
			before = o.from
		}
	}
	return b
}

// Watch returns an Eraser for a name, which adds to met each hosted customer in whose records it finds the name.
func (x *Owners) Watch(spellings []string, met map[string]bool) *trail.Eraser {
	e := trail.EraserOf(spellings, nil)
	e.OnMatch = func(at *trail.Location) {
		if customer := x.ofLocation(at); customer != "" && !met[customer] && x.t.IsHosted(customer) {
			met[customer] = true
		}
	}
	return e
}
