package trail

import (
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/store"
)

// Tables holds the audit trail, on top of the tables of package base. Its methods answer queries.
type Tables struct {
	base.Tables

	// WriteTable holds the most recent audit rows, keyed by their number.
	WriteTable store.Table[uint64, *Write]
	// BackupTable lists the backups that were taken, and ForgottenTable the erasures of people's names. Both are keyed
	// by the number of their audit row.
	BackupTable    store.Table[uint64, *TakenBackup]
	ForgottenTable store.Table[uint64, *Forgotten]

	// The remaining fields are derived from the rows.

	// RequestIndex maps an actor and request id to the number of the request's audit row, so that a retry gets the
	// same outcome.
	RequestIndex store.Ordered[string, uint64]
	// WriteBytes estimates the memory that the audit rows take.
	WriteBytes uint64
}

// Each visits all tables and indexes, beginning with those of the embedded Tables.
func (t *Tables) Each(visit func(store.Named)) {
	t.Tables.Each(visit)
	visit(store.PrimaryTable("writeTable", &t.WriteTable))
	visit(store.PrimaryTable("backupTable", &t.BackupTable))
	visit(store.PrimaryTable("forgottenTable", &t.ForgottenTable))
	visit(store.DerivedMap("requestIndex", &t.RequestIndex))
	visit(store.DerivedValue("writeBytes", &t.WriteBytes))
}

// State applies commands to the tables. It is not safe for concurrent use.
type State struct {
	*Tables
	*base.Current
}

// TrailState returns the State that changes t during the current command.
func (t *Tables) TrailState(current *base.Current) *State { return &State{t, current} }

func (s *State) base() *base.State { return s.BaseState(s.Current) }
