package usage

import (
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/store"
)

// Tables holds the statistics of use and the denials, on top of the tables of package pools. Its methods answer
// queries.
type Tables struct {
	pools.Tables

	UsageTable    store.Table[string, *Usage] // the hourly usage of pools
	MeterTable    store.Table[string, *Meter] // the monthly usage of contracts
	DenialTable   store.Table[string, *Denial]
	ShortageTable store.Table[string, *ProductShortage]

	// The remaining fields are derived from the rows.

	usageRows store.Ordered[string, uint64] // the number of usage rows of each pool
	usageAge  store.Index[usageAge]
	denialAge store.Index[denialAge]
}

// Each visits all tables and indexes, beginning with the embedded ones.
func (t *Tables) Each(visit func(store.Named)) {
	t.Tables.Each(visit)
	visit(store.PrimaryTable("usageTable", &t.UsageTable))
	visit(store.PrimaryTable("meterTable", &t.MeterTable))
	visit(store.PrimaryTable("denialTable", &t.DenialTable))
	visit(store.PrimaryTable("shortageTable", &t.ShortageTable))
	visit(store.DerivedMap("usageRows", &t.usageRows))
	visit(store.DerivedIndex("usageAge", &t.usageAge, usageAge.less))
	visit(store.DerivedIndex("denialAge", &t.denialAge, denialAge.less))
}

// State applies commands to the tables.
type State struct {
	*Tables
	*base.Current
}

// UsageState returns the State through which the current command changes t.
func (t *Tables) UsageState(current *base.Current) *State { return &State{t, current} }

func (s *State) contracts() *contracts.State { return s.ContractState(s.Current) }

// UsageTables returns the part of larger tables that this package has.
func (t *Tables) UsageTables() *Tables { return t }
