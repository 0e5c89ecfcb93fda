package base

import (
	"crypto/ed25519"
	"errors"
	"slices"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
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
	// LimitsDocument is the text of the key rotation record that restricts what the key may sign, or "" for an
	// unlimited key.
	LimitsDocument string
	// LimitsStatement is the parsed form of LimitsDocument, or nil for an unlimited key.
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

// isInitial reports whether this is an unchanged initial key, which has no data besides the key itself.
func (k VendorKey) isInitial() bool {
	return k.AddedWithKeyID == "" && !k.Revoked() && k.Endorsements == nil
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

// writeTo writes the keys into the meta record. While all are initial keys, it uses the bare form that older
// builds can read.
func (keys VendorKeys) writeTo(r *fsmpb.MetaRecord) {
	if slices.ContainsFunc(keys, func(k VendorKey) bool { return !k.isInitial() }) {
		r.ChangedVendorKeys = lists.Map(keys, VendorKey.Proto)
	} else {
		r.VendorKeys = lists.Map(keys, func(k VendorKey) []byte { return k.Key })
	}
}
