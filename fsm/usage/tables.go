package usage

import (
	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/notices"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/store"
)

// Tables holds the statistics of use and the denials. Its methods answer queries.
type Tables struct {
	*pools.Tables
	notices  *notices.Tables
	accounts *accounts.Tables

	UsageTable    store.Table[string, *Usage] // the hourly usage of pools
	MeterTable    store.Table[string, *Meter] // the monthly usage of contracts
	DenialTable   store.Table[string, *Denial]
	ShortageTable store.Table[string, *ProductShortage]

	// The remaining fields are derived from the rows.

	usageRows store.Ordered[string, uint64] // the number of usage rows of each pool
	usageAge  store.Index[usageAge]
	denialAge store.Index[denialAge]
}

// Link points t to the other tables that this package uses.
func Link(t *Tables, pools *pools.Tables, notices *notices.Tables, accounts *accounts.Tables) {
	t.Tables, t.notices, t.accounts = pools, notices, accounts
}

// Declare lists the tables and indexes of this package.
func (s *State) Declare(v store.Visitor) {
	v.Table("usageTable", 44, &s.UsageTable, s.loadUsage)
	v.Table("meterTable", 46, &s.MeterTable, s.loadMeter)
	v.Table("denialTable", 74, &s.DenialTable, store.Unchecked(s.SetDenial))
	v.Table("shortageTable", 75, &s.ShortageTable, store.Unchecked(s.SetShortage))
	v.Map("usageRows", &s.usageRows)
	v.Index("usageAge", &s.usageAge, usageAge.less)
	v.Index("denialAge", &s.denialAge, denialAge.less)
}

// State applies commands to the tables.
type State struct {
	*Tables
	*base.Current
}

// NewState returns the State through which the current command changes t.
func NewState(t *Tables, current *base.Current) *State { return &State{t, current} }

func (s *State) contracts() *contracts.State {
	return contracts.NewState(s.ContractTables(), s.Current)
}

func (s *State) pools() *pools.State { return pools.NewState(s.PoolTables(), s.Current) }

// UsageTables returns the part of larger tables that this package has.
func (t *Tables) UsageTables() *Tables { return t }
