package fsm

import (
	"slices"
	"sync"

	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/notices"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/fsm/store"
	"github.com/licet/licet/fsm/tokens"
	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/fsm/usage"
	"github.com/licet/licet/fsm/uses"
)

// tables holds all data of a state, and so has the queries of all packages. Primary tables hold the rows that snapshots
// store. Indexes and counts are derived from those rows.
type tables struct {
	_ [0]sync.Mutex // makes go vet report a copy; see copyFrom

	seats.Tables // with those of contracts, groups, pools, leases and the queue
	trailTables
	tokenTables
	noticeTables
	accountTables
	usageTables
	// Several of the above lead to these two, so their queries would otherwise be ambiguous.
	*baseTables
	*contractTables
	// Uses has the counts of counted products.
	Uses uses.Tables

	// sentNotices records which notifications have been created, so that none is repeated.
	sentNotices store.Table[string, *sentNotice]
	// applied records which objects were set from files, by objectKey.String.
	applied store.Table[string, *appliedObject]
	// restoration holds the parts of a backup that have been uploaded for a restore.
	restoration store.Table[uint32, *restorationPart]
}

// Embedded fields need different names.
type (
	baseTables     = base.Tables
	trailTables    = trail.Tables
	contractTables = contracts.Tables
	tokenTables    = tokens.Tables
	noticeTables   = notices.Tables
	accountTables  = accounts.Tables
	usageTables    = usage.Tables
)

// copyFrom makes t a shallow copy of other. An assignment would leave the packages of t pointing into other.
func (t *tables) copyFrom(other *tables) {
	*t = *other //nolint:govet // the links follow
	t.baseTables, t.contractTables = t.Tables.BaseTables(), t.Tables.ContractTables()
	t.trailTables.Tables, t.tokenTables.Tables = t.baseTables, t.contractTables
	notices.Link(&t.noticeTables, &t.tokenTables)
	accounts.Link(&t.accountTables, &t.noticeTables)
	usage.Link(&t.usageTables, t.Tables.PoolTables(), &t.noticeTables, &t.accountTables)
	seats.Link(&t.Tables, &t.tokenTables, &t.accountTables, &t.usageTables)
	uses.Link(&t.Uses, &t.Tables, &t.noticeTables)
}

// Declare lists the tables and indexes of all packages.
func (s *State) Declare(v store.Visitor) {
	s.base().Declare(v)
	s.trail().Declare(v)
	s.contracts().Declare(v)
	s.tokens().Declare(v)
	s.notices().Declare(v)
	s.accounts().Declare(v)
	s.groups().Declare(v)
	s.seats().Declare(v)
	s.usage().Declare(v)
	s.uses().Declare(v)
	v.Table("sentNotices", 72, &s.sentNotices, store.Unchecked(s.loadSentNotice))
	v.Table("applied", 110, &s.applied, store.Unchecked(s.setApplied))
	v.Table("restoration", 80, &s.restoration, store.Unchecked(s.setRestorationPart))
}

func (s *State) collections() []store.Named {
	if s.declared == nil {
		s.Declare(func(x store.Named) { s.declared = append(s.declared, x) })
	}
	return s.declared
}

// storedTables returns the primary tables in the order of a snapshot, in which a row follows those that it refers to.
func (s *State) storedTables() []store.Stored {
	// Tables that are newer than this list come last, as they are declared.
	order := []store.RecordKind{
		180, 181, 2, 3, 160, 40, 41, 42, 43, 44, 46, 45, 56, 20, 21, 22, 23, 24, 25, 60,
		71, 70, 72, 74, 75, 100, 101, 102, 103, 47, 55, 48, 49, 190, 50, 110, 51, 67, 80, 4,
	}
	var newer []store.Stored
	list := make([]store.Stored, len(order))
	for _, x := range s.collections() {
		table, ok := x.Collection.(store.Stored)
		if !ok {
			continue
		}
		if i := slices.Index(order, table.Kind()); i >= 0 {
			list[i] = table
		} else {
			newer = append(newer, table)
		}
	}
	return slices.Concat(list, newer)
}
