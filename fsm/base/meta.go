package base

import (
	"crypto/ed25519"
	"fmt"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// Meta is the single row that holds the cluster's identity, keys and settings.
type Meta struct {
	ClusterID string
	// VendorKeys holds only the first vendor's keys. Package contracts stores those of the others.
	VendorKeys  VendorKeys
	SigningKeys []ed25519.PublicKey
	// RetiredKeys holds the retired signing keys, most recently retired first.
	RetiredKeys []ed25519.PublicKey
	// Successors links each former signing key to the next. A key has at most one successor.
	Successors []successor
	Settings   Settings
	Prices     Quantities
	// Rules is the revision of the state machine's behaviour (see package rules) that the cluster has adopted.
	Rules uint32
	// DataRollback is the last report that the cluster went back to an older copy of its data, or nil.
	DataRollback *fsmpb.Setback
	// PeaksRecordedSinceMs is when the cluster began to record monthly peaks.
	PeaksRecordedSinceMs int64
	// SeatHoursRecordedSinceMs is when the cluster began to record seat hours and the peaks of named users.
	SeatHoursRecordedSinceMs int64
	// Erasure is the progress of erasing people's names and old history. It is nil before the first erasure.
	Erasure *fsmpb.Erasure
	// ClockSetbacks lists the most recent occasions on which the wall clock was set back.
	ClockSetbacks ClockSetbacks
	// LostLeases describes the leases and tickets that a restore or a recovery has lost, or is nil (rule K14).
	LostLeases *fsmpb.Forgotten
	store.Hashed
}

// Message implements store.Row.
func (m *Meta) Message(*store.Encoder) (store.RecordKind, store.Message) {
	keyBytes := func(key ed25519.PublicKey) []byte { return key }
	r := &fsmpb.MetaRecord{
		ClusterId:          m.ClusterID,
		SigningKeys:        lists.Map(m.SigningKeys, keyBytes),
		RetiredSigningKeys: lists.Map(m.RetiredKeys, keyBytes),
		Successors:         m.successorDocuments(),
		Settings:           m.Settings.Proto(),
		Rules:              m.Rules,
		Setback:            m.DataRollback,
		MeteredMs:          m.PeaksRecordedSinceMs,
		DetailedMs:         m.SeatHoursRecordedSinceMs,
		Erasure:            m.Erasure,
		ClockSetbacks:      m.ClockSetbacks,
		Forgotten:          m.LostLeases,
	}
	r.Settings.Prices = m.Prices.Proto()
	m.VendorKeys.writeTo(r)
	return store.KindMeta, r
}

// MetaFromRecord converts the meta record of a snapshot, and checks its keys. The error wraps store.ErrUnknown if
// the record has a newer revision of the rules than this build knows.
func MetaFromRecord(r *fsmpb.MetaRecord) (*Meta, error) {
	if r.Rules > rules.Newest {
		return nil, fmt.Errorf("rules revision %d: %w", r.Rules, store.ErrUnknown)
	}
	m := &Meta{
		ClusterID:                r.ClusterId,
		Settings:                 SettingsFromProto(r.Settings),
		Prices:                   QuantitiesFromProto(r.Settings.GetPrices()),
		Rules:                    r.Rules,
		DataRollback:             r.Setback,
		PeaksRecordedSinceMs:     r.MeteredMs,
		SeatHoursRecordedSinceMs: r.DetailedMs,
		Erasure:                  r.Erasure,
		ClockSetbacks:            r.ClockSetbacks,
		LostLeases:               r.Forgotten,
	}
	var err error
	if m.VendorKeys, err = VendorKeysFromRecord(r); err != nil {
		return nil, fmt.Errorf("vendor keys: %w", err)
	}
	if m.SigningKeys, err = PublicKeys(r.SigningKeys); err != nil {
		return nil, fmt.Errorf("signing keys: %w", err)
	}
	if m.RetiredKeys, err = PublicKeys(r.RetiredSigningKeys); err != nil {
		return nil, fmt.Errorf("retired signing keys: %w", err)
	}
	for _, document := range r.Successors {
		next, err := newSuccessor(document, m.SigningKeys)
		if err != nil {
			return nil, fmt.Errorf("successors: %w", err)
		}
		m.Successors = append(m.Successors, next)
	}
	return m, nil
}

// SetMeta replaces the meta row. The new row must have the same rules revision.
func (s *State) SetMeta(m *Meta) {
	s.Checksum.Remove(s.Meta)
	s.Checksum.Add(m)
	s.Meta = m
}

// ClusterID returns the cluster's id, or "" before the cluster is initialised.
func (t *Tables) ClusterID() string { return t.Meta.ClusterID }

// Rules returns the revision of the rules that the cluster has adopted.
func (t *Tables) Rules() uint32 { return t.Meta.Rules }

// HasRule reports whether the cluster has adopted the revision of the rules that introduced a change.
func (t *Tables) HasRule(change rules.Change) bool { return change.In(t.Meta.Rules) }

// RecordDataRollback records a client's report that the cluster continued from an older copy of its data.
// Seats that the cluster does not know about may then be in use. cmd.Seen is the highest log index that the client
// had seen, and cmd.Met is the lower index that the cluster gave it afterwards.
func (s *State) RecordDataRollback(_ *fsmpb.Outcome, cmd *fsmpb.NoteSetback) {
	if last := s.Meta.DataRollback; last != nil && cmd.Seen <= last.Seen {
		return // the stored report already covers this one
	}
	m := store.Edit(s.Meta)
	m.DataRollback = &fsmpb.Setback{Seen: cmd.Seen, Met: cmd.Met, WallMs: s.Now.WallMs}
	s.SetMeta(m)
}

// DataRollback returns the last report that the cluster went back to an older state, or nil.
func (t *Tables) DataRollback() *fsmpb.Setback { return t.Meta.DataRollback }

// RunErasureAfterRow starts or continues the search of the audit trail for names to erase. Index and WallMs, which say
// when the previous erasure finished, are kept.
func (s *State) RunErasureAfterRow(lastSearchedRow uint64) {
	last := s.Meta.Erasure
	s.SetErasure(&fsmpb.Erasure{
		Running:  true,
		Searched: lastSearchedRow,
		Index:    last.GetIndex(),
		WallMs:   last.GetWallMs(),
	})
}

// SetErasure stores the progress of erasing names and old history.
func (s *State) SetErasure(e *fsmpb.Erasure) {
	m := store.Edit(s.Meta)
	m.Erasure = e
	s.SetMeta(m)
}
