package base

import (
	"crypto/ed25519"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
)

// MaxVendorKeys is the maximum number of one vendor's keys, including revoked ones, which are never forgotten.
const MaxVendorKeys = 64

// VendorKey is a public key that verifies contracts (rule C2). A vendor adds and revokes keys with key rotation
// records (signed.Statement), which are documents that one of its existing keys has signed.
type VendorKey struct {
	Key ed25519.PublicKey
	// Name, AddedMs, AddedBy and AddedWithKeyID are empty for an initial key, which no key rotation record added.
	Name string
	// AddedMs and RevokedMs are wall clock milliseconds. AddedBy and RevokedBy are the actors who
	// submitted the records. AddedWithKeyID and RevokedWithKeyID are the ids of the keys that signed them.
	AddedMs, RevokedMs                                   int64
	AddedBy, AddedWithKeyID, RevokedBy, RevokedWithKeyID string
	// LimitsDocument is the key rotation record that restricts what the key may sign, and LimitsStatement is its
	// parsed form. An unlimited key has neither.
	LimitsDocument  string
	LimitsStatement *signed.Statement
	// Endorsements are the key rotation records in which other keys add this one, oldest first (rule C9).
	Endorsements []string
}

// ID returns the id that identifies the key in documents.
func (k VendorKey) ID() string { return signed.KeyID(k.Key) }

// Revoked reports whether the key was revoked. The cluster accepts no new documents from a revoked key.
func (k VendorKey) Revoked() bool { return k.RevokedWithKeyID != "" }

// CanRotateKeys reports whether the key may sign key rotation records, which takes an active key without limits.
func (k VendorKey) CanRotateKeys() bool { return !k.Revoked() && k.LimitsStatement == nil }

// hasHistory is false for an unchanged initial key, which has no data besides the key itself.
func (k VendorKey) hasHistory() bool {
	return k.AddedWithKeyID != "" || k.Revoked() || k.Endorsements != nil
}

// Proto converts the key for a snapshot or outcome.
func (k VendorKey) Proto() *fsmpb.VendorKeyRecord {
	return &fsmpb.VendorKeyRecord{
		Key:          k.Key,
		Name:         k.Name,
		AddedMs:      k.AddedMs,
		AddedBy:      k.AddedBy,
		AddedWith:    k.AddedWithKeyID,
		RevokedMs:    k.RevokedMs,
		RevokedBy:    k.RevokedBy,
		RevokedWith:  k.RevokedWithKeyID,
		Limits:       k.LimitsDocument,
		Endorsements: k.Endorsements,
	}
}

// VendorKeyFromProto converts the key record of a snapshot or outcome.
func VendorKeyFromProto(p *fsmpb.VendorKeyRecord) VendorKey {
	k := VendorKey{
		Key:              p.GetKey(),
		Name:             p.GetName(),
		AddedMs:          p.GetAddedMs(),
		AddedBy:          p.GetAddedBy(),
		AddedWithKeyID:   p.GetAddedWith(),
		RevokedMs:        p.GetRevokedMs(),
		RevokedBy:        p.GetRevokedBy(),
		RevokedWithKeyID: p.GetRevokedWith(),
		LimitsDocument:   p.GetLimits(),
		Endorsements:     p.GetEndorsements(),
	}
	// An unlimited key has no record to parse, so this fails and leaves LimitsStatement nil.
	if s, err := signed.ReadStatement(k.LimitsDocument); err == nil {
		k.LimitsStatement = s
	}
	return k
}

// SigningLimits returns the limits on the contracts that the key may sign, or nil if it has none.
func (k VendorKey) SigningLimits() *signed.Limits {
	if k.LimitsStatement == nil {
		return nil
	}
	return k.LimitsStatement.Limits
}

// VendorKeys lists the keys of one vendor, highest rank first. A key may revoke itself and the keys after it.
type VendorKeys []VendorKey

// InitialVendorKeys converts the raw public keys with which a vendor starts. It fails if one has the wrong length.
func InitialVendorKeys(raw [][]byte) (VendorKeys, error) {
	keys, err := PublicKeys(raw)
	return lists.Map(keys, func(key ed25519.PublicKey) VendorKey { return VendorKey{Key: key} }), err
}

// IndexOf returns the index of the key with the given id, or -1.
func (keys VendorKeys) IndexOf(id string) int {
	return slices.IndexFunc(keys, func(k VendorKey) bool { return k.ID() == id })
}

// Revoked reports whether the key with the given id is known and revoked.
func (keys VendorKeys) Revoked(id string) bool {
	i := keys.IndexOf(id)
	return i >= 0 && keys[i].Revoked()
}

// Active returns the keys that are not revoked.
func (keys VendorKeys) Active() VendorKeys {
	return slices.DeleteFunc(slices.Clone(keys), VendorKey.Revoked)
}

// PublicKeys returns all public keys. It includes revoked ones, so that their signatures can still be recognised.
func (keys VendorKeys) PublicKeys() []ed25519.PublicKey {
	return lists.Map(keys, func(k VendorKey) ed25519.PublicKey { return k.Key })
}

// VendorKeysFromRecord reads the keys from either form of the meta record: bare initial keys (VendorKeys), or
// full records of all keys (ChangedVendorKeys).
func VendorKeysFromRecord(r *fsmpb.MetaRecord) (VendorKeys, error) {
	if len(r.ChangedVendorKeys) == 0 {
		return InitialVendorKeys(r.VendorKeys)
	}
	if len(r.VendorKeys) > 0 {
		return nil, errors.New("they are stored in two formats at once")
	}
	// PublicKeys serves only to check the keys' lengths.
	_, err := PublicKeys(lists.Map(r.ChangedVendorKeys, (*fsmpb.VendorKeyRecord).GetKey))
	return lists.Map(r.ChangedVendorKeys, VendorKeyFromProto), err
}

// A vendor adds, limits and revokes keys with key rotation records. In this file, document is the signed text of such a
// record, statement is its parsed content, and signer is the id of the key that signed it.
//
// A record that adds a key without limits is an endorsement: if key A endorses key B, a program that trusts only A
// also accepts contracts signed by B. A record can instead limit what the added key may sign. The key then keeps that
// record.
//
// Records have two formats. Older programs follow only the format signed.LimitedKind. Despite its name, an endorsement
// can have that format too.

// MaxEndorsements is the maximum number of key rotation records that are kept for one vendor key.
const MaxEndorsements = 4

// LimitsChangedBy reports whether a key rotation record changes the limits of a key that is already active. Only a
// newer record does, so replaying an old one can't bring back wider limits.
func (k VendorKey) LimitsChangedBy(s *signed.Statement, revision uint32) bool {
	if k.LimitsStatement != nil {
		return k.LimitsStatement.Issued.Before(s.Issued)
	}
	// The key has no limits so far, so only a record that sets some is a change.
	sinceMs := k.AddedMs
	i := slices.IndexFunc(k.Endorsements, func(d string) bool { return signed.SignerOf(d) == k.AddedWithKeyID })
	if i >= 0 && rules.KeyLimitsFollowIssueDates.In(revision) {
		if adding, err := signed.ReadStatement(k.Endorsements[i]); err == nil {
			sinceMs = min(sinceMs, adding.Issued.UnixMilli())
		}
	}
	return s.Limits != nil && s.Issued.UnixMilli() > sinceMs
}

// outranksSigner reports whether keys[i] comes before the signer in the list. The signer may then neither limit nor
// revoke that key.
func (keys VendorKeys) outranksSigner(i int, signer string) bool { return i < keys.IndexOf(signer) }

// CheckAddition returns how many keys a key rotation record adds, 0 or 1. It returns a refusal if the key can't be
// added, or if the signer may not change its limits.
func (keys VendorKeys) CheckAddition(
	statement *signed.Statement, signer string, revision uint32,
) (int, *fsmpb.Refusal) {
	key := statement.AddedKey()
	if key == nil {
		return 0, nil
	}
	i := keys.IndexOf(signed.KeyID(key))
	switch {
	case i < 0:
		return 1, nil
	case !keys[i].Key.Equal(key):
		return 0, refusals.BadInput(fmt.Errorf("adds: another key already has the id %s", keys[i].ID()))
	case keys[i].Revoked():
		return 0, refusals.New(refusals.VendorKeyRevoked, "key", keys[i].ID())
	case keys[i].LimitsChangedBy(statement, revision) && keys.outranksSigner(i, signer):
		return 0, refusals.New(refusals.VendorKeyOutranked, "key", keys[i].ID(), "signer", signer)
	}
	return 0, nil
}

// CheckRevocation returns how many active keys a key rotation record revokes, 0 or 1. It returns a refusal if the
// key is unknown or outranks the signer.
func (keys VendorKeys) CheckRevocation(statement *signed.Statement, signer string) (int, *fsmpb.Refusal) {
	id := statement.Revokes
	if id == "" {
		return 0, nil
	}
	i := keys.IndexOf(id)
	switch {
	case i < 0:
		return 0, refusals.New(refusals.VendorKeyNotFound, "key", id)
	case keys.outranksSigner(i, signer):
		return 0, refusals.New(refusals.VendorKeyOutranked, "key", id, "signer", signer)
	case keys[i].Revoked():
		return 0, nil
	}
	return 1, nil
}

// CheckCount refuses a key rotation record that would leave no active key, or too many keys. added and revoked are
// the results of CheckAddition and CheckRevocation.
func (keys VendorKeys) CheckCount(statement *signed.Statement, added, revoked int) *fsmpb.Refusal {
	active := len(keys.Active()) - revoked + added
	switch {
	case active == 0:
		return refusals.New(refusals.LastVendorKey, "key", statement.Revokes)
	case added > 0 && active > MaxKeys:
		return refusals.New(refusals.VendorKeyLimitReached, "max", uint64(MaxKeys))
	case added > 0 && len(keys) >= MaxVendorKeys: // this limit includes the revoked keys
		return refusals.New(refusals.VendorKeyLimitReached, "max", uint64(MaxVendorKeys))
	}
	return nil
}

// AddEndorsement keeps the key rotation record in which another key adds k, so that programs that trust the other key
// accept k (rule C9). It keeps each signer's latest record. It changes k, which must be a copy that is not stored yet.
func (k *VendorKey) AddEndorsement(document string, statement *signed.Statement, signer string) {
	if k.LimitsStatement != nil || statement.Limits != nil || signer == k.ID() {
		return // only an unlimited key can be endorsed, and only by another key
	}
	list := slices.Clone(k.Endorsements)
	if i := slices.IndexFunc(list, func(d string) bool { return signed.SignerOf(d) == signer }); i >= 0 {
		if !replacesEndorsement(document, statement, list[i]) {
			return
		}
		list = slices.Delete(list, i, i+1)
	}
	list = append(list, strings.TrimSpace(document))
	k.Endorsements = list[max(len(list)-MaxEndorsements, 0):] // drop the oldest
}

// replacesEndorsement reports whether a key rotation record is newer than the stored one of the same signer.
func replacesEndorsement(document string, statement *signed.Statement, stored string) bool {
	old, err := signed.ReadStatement(stored)
	if err != nil {
		return true
	}
	if statement.Issued.Equal(old.Issued) {
		// Of two records from the same second, prefer the kind that older programs can follow.
		return signed.Kind(document) == signed.LimitedKind && signed.Kind(stored) != signed.LimitedKind
	}
	return old.Issued.Before(statement.Issued)
}

// SpareRecord returns the oldest key rotation record that makes k another key's spare, or "" (rule C9).
func (k VendorKey) SpareRecord() string {
	for _, document := range k.Endorsements {
		if statement, err := signed.ReadStatement(document); err == nil && statement.AddsSpare() {
			return document
		}
	}
	return ""
}

// OnlyEndorses reports whether a key rotation record does nothing but add an unlimited key that is already active.
// Even a revoked key may sign such a record. It gains nothing by doing so, and programs that trust no other key
// need the record.
func (keys VendorKeys) OnlyEndorses(statement *signed.Statement) bool {
	if statement.Revokes != "" || statement.Limits != nil {
		return false
	}
	i := keys.IndexOf(signed.KeyID(statement.AddedKey()))
	return i >= 0 && keys[i].CanRotateKeys()
}

// RotationChain returns the key rotation records that lead a program from the key that it trusts to the key with
// the given id. The records that add this key itself come last. With olderProgram, the result suits programs that
// follow only one record, which must be of signed.LimitedKind.
func (keys VendorKeys) RotationChain(id string, olderProgram bool) (chain []string) {
	if olderProgram {
		return keys.chainForOlderProgram(id)
	}
	// Search breadth first, from the key to the keys that have signed it. Visited keys stay in the queue, so that each
	// signer is used once. The records are collected backwards, and reversed at the end.
	queue := []string{id}
	for n := 0; n < len(queue); n++ {
		i := keys.IndexOf(queue[n])
		if i < 0 || n > 0 && keys[i].LimitsStatement != nil {
			continue // an unknown or limited signer can't endorse other keys
		}
		for _, document := range slices.Backward(keys[i].addingRecords()) {
			signer := signed.SignerOf(document)
			if len(chain) < signed.MaxStatements && !slices.Contains(queue, signer) {
				chain = append(chain, document)
				queue = append(queue, signer)
			}
		}
	}
	slices.Reverse(chain)
	return chain
}

// chainForOlderProgram returns only the newest record of signed.LimitedKind that adds a key, or nil if there is none.
func (keys VendorKeys) chainForOlderProgram(id string) []string {
	i := keys.IndexOf(id)
	if i < 0 {
		return nil
	}
	for _, document := range slices.Backward(keys[i].addingRecords()) {
		if signed.Kind(document) == signed.LimitedKind {
			return []string{document}
		}
	}
	return nil
}

// addingRecords returns the key rotation records in which other keys add k, oldest first. For a limited key, only the
// record with its limits counts.
func (k VendorKey) addingRecords() []string {
	if k.LimitsDocument != "" {
		return []string{k.LimitsDocument}
	}
	return k.Endorsements
}
