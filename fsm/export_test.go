package fsm

import (
	"crypto/ed25519"
	"strings"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/fsm/store"
	"github.com/licet/licet/fsm/trail"
)

// Package fsmtest imports fsm, so the tests that use it are in package fsm_test. This file gives them the private
// names that they need.

const (
	EntryFormat         = entryFormat
	MaxForgotten        = maxForgotten
	MaxRestorationPart  = maxRestorationPart
	MaxRestorationParts = maxRestorationParts
	MaxRestoredObjects  = maxRestoredObjects
	RestorationTTL      = restorationTTLSeconds
	ErasureBatch        = erasureBatch
	MaxFrame            = MaxRecordBytes
	MaxIDsPerMs         = maxIDsPerMs
	MaxNesting          = maxNesting
	ScanBatch           = scanBatch
	SnapshotMagic       = snapshotMagic
)

type (
	EntryDecoder = entryDecoder
	FastMessage  = fastMessage
	Shape        = shape
	Tables       = tables
)

var (
	BodyShape   = bodyShape
	Castagnoli  = castagnoli
	DecodeKnown = decodeStrictly
	EntryShape  = entryShape
	HeaderShape = headerShape
	Marshal     = marshal
	RecordShape = recordShape
)

func (s *shape) Fits(data []byte, nesting int) bool { return s.fits(data, nesting) }

func (t *tables) RestorationParts() int { return t.restoration.Len() }
func (t *tables) SentNoticeCount() int  { return t.sentNotices.Len() }

// TablesWithRestoreRules returns the names of the tables in the rules of a restore, and of those that have no steps.
func TablesWithRestoreRules() (all, asInBackup []string) {
	for _, rule := range (&restoration{State: New()}).tableRules() {
		all = append(all, strings.Fields(rule.tables)...)
		if rule.merge == nil && rule.adjust == nil && rule.repeat == nil &&
			rule.carryOver == nil && rule.finish == nil {
			asInBackup = append(asInBackup, strings.Fields(rule.tables)...)
		}
	}
	return all, asInBackup
}

func (s *State) AdoptRules(revision uint32)                             { s.adoptRules(revision) }
func (s *State) DropRestoration()                                       { s.dropRestorationParts() }
func (s *State) Execute(c *fsmpb.Command, b *fsmpb.Body) *fsmpb.Outcome { return s.execute(c, b) }
func (s *State) KeepForgotten(next *trail.Forgotten)                    { s.storeForgottenPerson(next) }
func (s *State) PostNotices(o *fsmpb.Outcome, cmd *fsmpb.PostNotices)   { s.postNotices(o, cmd) }
func (s *State) RecountAll(o *fsmpb.Outcome)                            { s.recountAll(o) }
func (s *State) Seats() *seats.State                                    { return s.seats() }

func (s *State) Load(r *fsmpb.Record) error { return loaderOf(s, ed25519.Verify).load(r) }

func (s *State) Stored() []store.Stored { return s.storedTables() }

func (s *State) EachDerived(visit func(string, store.Derived)) {
	s.Declare(func(x store.Named) {
		if data, ok := x.Collection.(store.Derived); ok {
			visit(x.Name, data)
		}
	})
}
