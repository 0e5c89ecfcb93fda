package groups

import (
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/store"
)

const recordKind store.RecordKind = 160

// Tables holds the groups. Its methods answer queries.
type Tables struct {
	contracts.Tables

	GroupTable store.Table[string, *Group]

	// The remaining fields are derived from the rows.

	groupSpellings store.Index[store.OwnedName] // the names of the stored groups, by groupKey in lower case
	groupHosts     store.Index[store.OwnedName] // their names again, by groupKey of the entries of indexHosts
	// clusterGroups counts the cluster's own groups, and customerGroups those of all customers.
	clusterGroups, customerGroups groupCount
}

// Declare lists the tables and indexes of this package.
func (s *State) Declare(v store.Visitor) {
	v.Table("groupTable", recordKind, &s.GroupTable, store.Unchecked(s.SetGroup))
	v.Index("groupSpellings", &s.groupSpellings, store.OwnedName.Less)
	v.Index("groupHosts", &s.groupHosts, store.OwnedName.Less)
	v.Value("clusterGroups", &s.clusterGroups)
	v.Value("customerGroups", &s.customerGroups)
}

// State applies commands to the tables.
type State struct {
	*Tables
	*base.Current
}

// NewState returns the State through which the current command changes t.
func NewState(t *Tables, current *base.Current) *State { return &State{t, current} }

// GroupTables returns the part of larger tables that this package has.
func (t *Tables) GroupTables() *Tables { return t }

func (s *State) contracts() *contracts.State {
	return contracts.NewState(s.ContractTables(), s.Current)
}
