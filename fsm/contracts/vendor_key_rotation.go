package contracts

import (
	"cmp"
	"crypto/ed25519"
	"slices"
	"strings"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
)

// A vendor adds and revokes its signing keys with key rotation records, such as "add key B and revoke key A", signed
// with A. The keys are ranked from senior to junior, and a key can't revoke one that is senior to it. A record can also
// set limits on the contracts that the added key may sign. In this file:
//
//	document, cmd.Statement  the record's signed text
//	statement                the same record, parsed
//	signer                   the id of the key that signed it
//
// B keeps the record as an endorsement, so that a licensed program that knows only A can trust B.
//
// The checks of s.Meta.Rules and s.HasRule let old log entries replay unchanged. Today, records can have limits, and
// everything under rules.KeysKeepEndorsements applies.

// ChangeVendorKeys applies a key rotation record (a signed.Statement), which adds, revokes or replaces one of a
// vendor's keys (rule C2). The signer must be in force, and must not be junior to the key that it revokes. Applying
// a record twice changes nothing.
func (s *State) ChangeVendorKeys(cmd *fsmpb.ChangeVendorKeys) (fsmpb.Result, *fsmpb.Refusal) {
	verify := signed.VerifyStatement
	if s.Meta.Rules == 0 {
		verify = signed.VerifyPlainStatement // for log entries from before limits existed
	}
	vendor, _ := s.VendorOfDocument(cmd.Statement) // verify rejects an unknown key
	keys := slices.Clone(s.VendorKeysOf(vendor))
	statement, signer, err := verify(cmd.Statement, keys.PublicKeys())
	if err != nil {
		return nil, RefuseDocument(refusals.DocumentInvalid, err)
	}
	// Programs built with client library 0.2.0 accept an endorsement only if it has limits. For their sake, a vendor
	// can give an unlimited key a special (nominal) value that means "no limits".
	if s.HasRule(rules.KeysKeepEndorsements) && statement.Limits.Nominal() {
		statement.Limits = nil
	}
	refusal := cmp.Or(
		s.VendorRemovedRefusal(vendor),
		s.rotationRefusal(vendor, statement, signer),
	)
	if refusal != nil {
		return nil, refusal
	}
	keys, changed := s.applyKeyRotation(keys, cmd.Statement, statement, signer)
	if !slices.ContainsFunc(keys, base.VendorKey.CanRotateKeys) {
		return nil, refusals.New(refusals.LastVendorKey, "key", cmp.Or(statement.Revokes, signer))
	}
	s.SetVendorKeys(vendor, keys)
	s.dropRevokedRevisions() // revisions of contracts that a revoked key has signed must not start later
	return &fsmpb.Outcome_VendorKeys{VendorKeys: changed}, nil
}

// applyKeyRotation revokes and adds the keys that a record names. document is the record's signed text, and statement
// is its parsed form. It modifies keys, and returns the new list and the command's result.
func (s *State) applyKeyRotation(
	keys base.VendorKeys, document string, statement *signed.Statement, signer string,
) (base.VendorKeys, *fsmpb.VendorKeysChanged) {
	changed := new(fsmpb.VendorKeysChanged)
	// A new key is the most junior one, unless it takes the rank of the key that it replaces.
	rank := len(keys)
	if id := statement.Revokes; id != "" {
		rank = keys.IndexOf(id)
		s.markVendorKeyRevoked(&keys[rank], signer)
		changed.Revoked = protoWithoutEndorsements(&keys[rank])
	}
	if key := statement.AddedKey(); key != nil {
		added := s.newVendorKeyEntry(key, document, statement, signer)
		i := keys.IndexOf(signed.KeyID(key))
		switch {
		case i < 0: // the key is new
			i = rank
			keys = slices.Insert(keys, i, added)
		case keys[i].LimitsChangedBy(statement): // the record changes the limits of a known key
			keys[i] = added
		}
		changed.Added = protoWithoutEndorsements(&keys[i])
		if s.HasRule(rules.KeysKeepEndorsements) {
			keys[i].AddEndorsement(document, statement, signer)
		}
	}
	return keys, changed
}

// protoWithoutEndorsements converts a key for a command's result.
func protoWithoutEndorsements(key *base.VendorKey) *fsmpb.VendorKeyRecord {
	record := key.Proto()
	record.Endorsements = nil
	return record
}

// markVendorKeyRevoked records when and by whom a key was revoked, unless it is already revoked.
func (s *State) markVendorKeyRevoked(key *base.VendorKey, signer string) {
	if !key.Revoked() {
		key.RevokedMs = s.Now.WallMs
		key.RevokedBy = s.Actor
		key.RevokedWithKeyID = signer
	}
}

// newVendorKeyEntry describes the key that a key rotation record adds. document is the record's signed text, and
// statement is its parsed form. If the record limits what the key may sign, the entry keeps both.
func (s *State) newVendorKeyEntry(
	key ed25519.PublicKey, document string, statement *signed.Statement, signer string,
) base.VendorKey {
	entry := base.VendorKey{
		Key:            key,
		Name:           statement.Name,
		AddedMs:        s.Now.WallMs,
		AddedBy:        s.Actor,
		AddedWithKeyID: signer,
	}
	if statement.Limits != nil {
		entry.LimitsDocument = strings.TrimSpace(document)
		entry.LimitsStatement = statement
	}
	return entry
}

// rotationRefusal checks whether a correctly signed key rotation record may be applied.
func (s *State) rotationRefusal(vendor string, statement *signed.Statement, signer string) *fsmpb.Refusal {
	keys := s.VendorKeysOf(vendor)
	if keys.Revoked(signer) {
		// A revoked key may still endorse a key that is already in force, for the sake of programs that trust only the
		// revoked key (rule C9).
		allowed := s.HasRule(rules.KeysKeepEndorsements) && keys.OnlyEndorses(statement)
		if !allowed {
			return refusals.New(refusals.VendorKeyRevoked, "key", signer)
		}
	}
	signerKey := keys[keys.IndexOf(signer)]
	onlyRevokesItself := statement.Adds == "" && statement.Revokes == signer
	switch {
	case signerKey.LimitsStatement != nil && !onlyRevokesItself:
		// A key with limits may sign contracts, but must not change other keys.
		return refusals.New(refusals.VendorKeyLimited, "key", signer, "name", signerKey.Name,
			"what", "the document", "asked", "a statement", "allowed", "contracts")
	case statement.Cluster != "" && statement.Cluster != s.Meta.ClusterID:
		return refusals.New(refusals.DocumentInvalid, "reason", "other_cluster")
	case s.Now.WallMs >= statement.Expiry.UnixMilli():
		return refusals.New(refusals.DocumentInvalid, "reason", "expired")
	}
	// addedCount and revokedCount are 0 or 1. A key that is already known, or already revoked, doesn't count.
	addedCount, refusal := keys.CheckAddition(statement, signer)
	if refusal != nil {
		return refusal
	}
	if addedCount > 0 {
		if refusal := s.KeyTakenRefusal(vendor, signed.KeyID(statement.AddedKey())); refusal != nil {
			return refusal
		}
	}
	revokedCount, refusal := keys.CheckRevocation(statement, signer)
	if refusal != nil {
		return refusal
	}
	return keys.CheckCount(statement, addedCount, revokedCount)
}
