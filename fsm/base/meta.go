package base

import (
	"crypto/ed25519"
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"regexp"
	"slices"
	"strings"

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
	// FormerValues has the earlier prices, currencies and departments; see billing.go.
	FormerValues []*fsmpb.FormerValue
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
	// Lineage says which histories the state continues. It is nil until a recovery or a rebuild; see lineage.go.
	Lineage *fsmpb.Lineage
	store.Hashed
}

// Message implements store.Row.
func (m *Meta) Message(*store.Encoder) store.Message {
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
		Lineage:            m.Lineage,
		FormerValues:       m.FormerValues,
	}
	r.Settings.Prices = m.Prices.Proto()
	if slices.ContainsFunc(m.VendorKeys, VendorKey.hasHistory) {
		r.ChangedVendorKeys = lists.Map(m.VendorKeys, VendorKey.Proto)
	} else {
		r.VendorKeys = lists.Map(m.VendorKeys.PublicKeys(), keyBytes) // the bare form, which older builds can read
	}
	return r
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
		Lineage:                  r.Lineage,
		FormerValues:             r.FormerValues,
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
	s.SubtractFromChecksum(s.Meta)
	s.AddToChecksum(MetaKind, m)
	s.Meta = m
}

// ClusterID returns the cluster's id, or "" before the cluster is initialised.
func (t *Tables) ClusterID() string { return t.Meta.ClusterID }

// Rules returns the revision of the rules that the cluster has adopted.
func (t *Tables) Rules() uint32 { return t.Meta.Rules }

// HasRule reports whether the cluster has adopted the revision of the rules that introduced a change.
func (t *Tables) HasRule(change rules.Change) bool { return change.In(t.Meta.Rules) }

// RaisedLimit returns a limit that rules.LimitsFitLargeCustomers has raised, or its earlier value until then.
func (t *Tables) RaisedLimit(earlier, raised int) int {
	if t.HasRule(rules.LimitsFitLargeCustomers) {
		return raised
	}
	return min(earlier, raised) // tests lower the raised limits
}

// CheckRaisedLimit returns an error if n is above RaisedLimit. what is the plural of what n counts.
func (t *Tables) CheckRaisedLimit(what string, n, earlier, raised int) error {
	switch limit := t.RaisedLimit(earlier, raised); {
	case n <= limit:
		return nil
	case n <= raised:
		return fmt.Errorf("%d %s exceed the limit of %d, which rises to %d when the upgrade is finalised",
			n, what, limit, raised)
	}
	return fmt.Errorf("%d %s exceed the limit of %d", n, what, raised)
}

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
func (s *State) RunErasureAfterRow(row uint64) {
	last := s.Meta.Erasure
	s.SetErasure(&fsmpb.Erasure{Running: true, Searched: row, Index: last.GetIndex(), WallMs: last.GetWallMs()})
}

// SetErasure stores the progress of erasing names and old history.
func (s *State) SetErasure(e *fsmpb.Erasure) {
	m := store.Edit(s.Meta)
	m.Erasure = e
	s.SetMeta(m)
}

// Counters holds the id counters, which only grow, and a few other single values of the state. They change with most
// commands, so they are not part of the running checksum of rows. Digest hashes them when it is called.
type Counters struct {
	// These are the last ids that were issued. LastSerial numbers instances.
	// LastBlockedSeq numbers the blocked named users, in the order in which they wait for a license.
	LastSerial         uint64
	LastAuditRow       uint64
	LastLease          uint64
	LastTicket         uint64
	LastBlockedSeq     uint64
	LastLicenseRequest uint64
	LastNotice         uint64
	LastPool           uint64
	LastToken          uint64
	LastDelivery       uint64

	// LastPostedNotice is the last notification whose deliveries have been created.
	LastPostedNotice uint64
	// UsageFromHour is the first hour from which the usage rows are complete.
	UsageFromHour int64
	// KeepOutcomesUntilMs keeps the outcomes of commands from expiring after an outage or a clock jump, so that retries
	// still find them. It is in milliseconds on the lease clock, which stops while the cluster has no leader.
	KeepOutcomesUntilMs int64
	// UsesForgottenMs is the latest time in the request id of a use that the cluster no longer remembers (rule X3).
	UsesForgottenMs int64
	// UsesLostFromMs and UsesLostUntilMs bound the time whose uses a rebuild or a recovery may have lost (rule X5).
	UsesLostFromMs, UsesLostUntilMs int64
	// The audit rows form a hash chain. ChainHead is the hash after the last row, and ChainBase is the hash before the
	// oldest row that the state still has.
	ChainHead, ChainBase [sha256.Size]byte
}

// Message returns the counters' snapshot record and its field number in fsmpb.Record.
func (c *Counters) Message() store.Message {
	return &fsmpb.CountersRecord{
		LastSerial:         c.LastSerial,
		LastWrite:          c.LastAuditRow,
		LastLease:          c.LastLease,
		LastTicket:         c.LastTicket,
		LastBlock:          c.LastBlockedSeq,
		LastLicenseRequest: c.LastLicenseRequest,
		LastNotice:         c.LastNotice,
		LastPool:           c.LastPool,
		LastToken:          c.LastToken,
		LastDelivery:       c.LastDelivery,
		LastPosted:         c.LastPostedNotice,
		UsageFrom:          c.UsageFromHour,
		RememberUntilMs:    c.KeepOutcomesUntilMs,
		UsesForgottenMs:    c.UsesForgottenMs,
		UsesLostFromMs:     c.UsesLostFromMs,
		UsesLostUntilMs:    c.UsesLostUntilMs,
		Chain:              c.ChainHead[:],
		ChainBase:          c.ChainBase[:],
	}
}

// Load replaces the counters with those of a snapshot record. It fails if a chain value has the wrong length.
func (c *Counters) Load(r *fsmpb.CountersRecord) error {
	if len(r.Chain) != sha256.Size || len(r.ChainBase) != sha256.Size {
		return fmt.Errorf("counters: chains of %d and %d bytes", len(r.Chain), len(r.ChainBase))
	}
	*c = Counters{
		LastSerial:          r.LastSerial,
		LastAuditRow:        r.LastWrite,
		LastLease:           r.LastLease,
		LastTicket:          r.LastTicket,
		LastBlockedSeq:      r.LastBlock,
		LastLicenseRequest:  r.LastLicenseRequest,
		LastNotice:          r.LastNotice,
		LastPool:            r.LastPool,
		LastToken:           r.LastToken,
		LastDelivery:        r.LastDelivery,
		LastPostedNotice:    r.LastPosted,
		UsageFromHour:       r.UsageFrom,
		KeepOutcomesUntilMs: r.RememberUntilMs,
		UsesForgottenMs:     r.UsesForgottenMs,
		UsesLostFromMs:      r.UsesLostFromMs,
		UsesLostUntilMs:     r.UsesLostUntilMs,
		ChainHead:           [sha256.Size]byte(r.Chain),
		ChainBase:           [sha256.Size]byte(r.ChainBase),
	}
	return nil
}

// IDCounters returns pointers to the id counters, so that a restore can advance them past ids that may be in use.
// It leaves out LastAuditRow, because audit rows are numbered without gaps.
func (c *Counters) IDCounters() []*uint64 {
	return []*uint64{
		&c.LastSerial, &c.LastLease, &c.LastTicket, &c.LastBlockedSeq, &c.LastLicenseRequest,
		&c.LastNotice, &c.LastPool, &c.LastToken, &c.LastDelivery,
	}
}

// NamedAtOnce is the maximum number of tickets, leases or users that an outcome lists.
const NamedAtOnce = 1000

// ForgetAtOnce is the maximum number of old rows that one command drops. It spreads the work over many commands after
// a limit is lowered. It must be above one, because each command also adds a row.
const ForgetAtOnce = 16

// MinTTL and MaxTTL limit a lease's time to live, in seconds.
const MinTTL, MaxTTL = 10, 30 * 24 * 3600

// MeteredMonths is how many months of contract peaks the state keeps.
const MeteredMonths = 36

// ErasedName is the placeholder that replaces an erased name.
const ErasedName = "forgotten"

// IsErased reports whether a user's name is the placeholder for an erased one.
func IsErased(user string) bool { return strings.HasSuffix(user, "@"+ErasedName+".invalid") }

// ContractKey returns the key under which a contract is stored: the id of its vendor, a colon and its own id. The
// first vendor has an empty id, so the key of its contracts is their id alone.
func ContractKey(vendor, id string) string {
	if vendor == "" {
		return id
	}
	return vendor + ":" + id
}

// ProductKey returns a key that distinguishes a product from other vendors' products of the same name (rule V2).
// vendor is a vendor's id. The key has the same form as a ContractKey.
func ProductKey(vendor, product string) string { return ContractKey(vendor, product) }

// NameInDirectoryID extracts a named user's original name from their directory id, which has the name in base64url
// after its first hyphen. It returns "" for a malformed id.
func NameInDirectoryID(id string) string {
	_, coded, _ := strings.Cut(id, "-")
	name, err := base64.RawURLEncoding.DecodeString(coded)
	if err != nil {
		return ""
	}
	return string(name)
}

// URLWithPath matches an HTTPS URL that continues after its host, where a webhook may have a secret. The first
// group is the URL up to the end of the host and port.
var URLWithPath = regexp.MustCompile(`(https://[^/?#\s"\\]+)[/?#](?:[^\s"\\]|\\u)*`)
