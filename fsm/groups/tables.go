package groups

import (
	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/store"
)

// Tables holds the groups, on top of the tables of package accounts. Its methods answer queries.
type Tables struct {
	accounts.Tables

	GroupTable store.Table[string, *Group]

	// The remaining fields are derived from the rows.

	groupSpellings store.Index[store.OwnedName] // the names of the stored groups, by groupKey in lower case
	groupHosts     store.Index[store.OwnedName] // their names again, by groupKey of the entries of indexHosts
	// clusterGroups counts the cluster's own groups, and customerGroups those of all customers.
	clusterGroups, customerGroups groupCount
}

// Each visits all tables and indexes, beginning with the embedded ones.
func (t *Tables) Each(visit func(store.Named)) {
	t.Tables.Each(visit)
	visit(store.PrimaryTable("groupTable", &t.GroupTable))
	visit(store.DerivedIndex("groupSpellings", &t.groupSpellings, store.OwnedName.Less))
	visit(store.DerivedIndex("groupHosts", &t.groupHosts, store.OwnedName.Less))
	visit(store.DerivedValue("clusterGroups", &t.clusterGroups))
	visit(store.DerivedValue("customerGroups", &t.customerGroups))
}

// State applies commands to the tables.
type State struct {
	*Tables
	*base.Current
}

// GroupState returns the State through which the current command changes t.
func (t *Tables) GroupState(current *base.Current) *State { return &State{t, current} }

func (s *State) contracts() *contracts.State { return s.ContractState(s.Current) }
