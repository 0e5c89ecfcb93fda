package contracts

import (
	"cmp"
	"slices"
	"strings"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
)

// VendorKeysOf returns the keys of the vendor with this id, most senior first.
func (t *Tables) VendorKeysOf(vendor string) base.VendorKeys {
	if vendor == idOfFirstVendor {
		return t.Meta.VendorKeys
	}
	if x, ok := t.VendorTable.Get(vendor); ok {
		return x.Keys
	}
	return nil
}

// VendorKeys returns the first vendor's keys including revoked ones, most senior first.
func (t *Tables) VendorKeys() []base.VendorKey { return slices.Clone(t.Meta.VendorKeys) }

// TrustedKeys returns whatever decides if a contract is revoked or unproven. It is only for comparing two views.
func (t *Tables) TrustedKeys() []any {
	return []any{t.Meta.VendorKeys, t.Meta.SigningKeys, t.Meta.Successors, t.VendorTable.Values()}
}

// SetVendorKeys replaces the keys of the vendor with this id, which must exist.
func (s *State) SetVendorKeys(vendor string, keys base.VendorKeys) {
	if vendor == idOfFirstVendor {
		m := store.Edit(s.Meta)
		m.VendorKeys = keys
		base.NewState(s.BaseTables(), s.Current).SetMeta(m)
		return
	}
	old := s.VendorTable.Row(vendor)
	x := store.Edit(old)
	x.Keys = keys
	s.SetVendor(x)
}

// VendorOfKey returns the id of the vendor that has the key with the given id, in force or revoked.
func (t *Tables) VendorOfKey(id string) (vendor string, ok bool) {
	if vendor, ok := t.KeyOwners.Get(id); ok {
		return vendor, true
	}
	return idOfFirstVendor, t.Meta.VendorKeys.IndexOf(id) >= 0
}

// VendorOfDocument returns the vendor whose key a document names, without checking the signature.
func (t *Tables) VendorOfDocument(document string) (vendor string, ok bool) {
	return t.VendorOfKey(signed.SignerOf(document))
}

// SignerRevoked reports whether the key that signed a contract is revoked.
func (t *Tables) SignerRevoked(c *Contract) bool { return t.VendorKeysOf(c.Vendor).Revoked(c.Signer) }

// KeyTakenRefusal refuses a key that another vendor has, or had. It doesn't name that vendor, because the
// caller may be a competitor.
func (t *Tables) KeyTakenRefusal(vendor, id string) *fsmpb.Refusal {
	if owner, ok := t.VendorOfKey(id); ok && owner != vendor {
		return refusals.New(refusals.VendorKeyTaken, "key", id)
	}
	return nil
}

// A vendor adds and revokes its signing keys with key rotation records, such as "add key B and revoke key A", signed
// with A. The keys are ranked from senior to junior, and a key can't revoke one that is senior to it. A record can also
// set limits on the contracts that the added key may sign. In this file:
//
//	document, cmd.Statement  the record's signed text
//	statement                the same record, parsed
//	signer                   the id of the key that signed it
//
// B keeps the record as an endorsement, so that a licensed program that knows only A can trust B.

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
	if refusal := cmp.Or(s.VendorRemovedRefusal(vendor), s.rotationRefusal(vendor, statement, signer)); refusal != nil {
		return nil, refusal
	}
	keys, changed := s.applyKeyRotation(keys, cmd.Statement, statement, signer)
	if !slices.ContainsFunc(keys, base.VendorKey.CanRotateKeys) {
		return nil, refusals.New(refusals.LastVendorKey, "key", cmp.Or(statement.Revokes, signer))
	}
	s.SetVendorKeys(vendor, keys)
	// Pending revisions that a revoked key has signed must never come into force.
	for _, c := range s.ContractTable.Values() {
		s.FilterPending(c, func(w *Contract) bool { return !s.SignerRevoked(w) })
	}
	return &fsmpb.Outcome_VendorKeys{VendorKeys: changed}, nil
}

// applyKeyRotation revokes and adds the keys that a record names. It modifies keys, and returns the new list.
func (s *State) applyKeyRotation(
	keys base.VendorKeys, document string, statement *signed.Statement, signer string,
) (base.VendorKeys, *fsmpb.VendorKeysChanged) {
	changed := new(fsmpb.VendorKeysChanged)
	// A new key is the most junior one, unless it takes the rank of the key that it replaces.
	rank := len(keys)
	if id := statement.Revokes; id != "" {
		rank = keys.IndexOf(id)
		if key := &keys[rank]; !key.Revoked() {
			key.RevokedMs = s.Now.WallMs
			key.RevokedBy = s.Actor
			key.RevokedWithKeyID = signer
		}
		changed.Revoked = protoWithoutEndorsements(&keys[rank])
	}
	if key := statement.AddedKey(); key != nil {
		added := base.VendorKey{
			Key:            key,
			Name:           statement.Name,
			AddedMs:        s.Now.WallMs,
			AddedBy:        s.Actor,
			AddedWithKeyID: signer,
		}
		if statement.Limits != nil {
			added.LimitsDocument = strings.TrimSpace(document)
			added.LimitsStatement = statement
		}
		i := keys.IndexOf(signed.KeyID(key))
		switch {
		case i < 0: // the key is new
			i = rank
			keys = slices.Insert(keys, i, added)
		case keys[i].LimitsChangedBy(statement, s.Meta.Rules): // the record changes the limits of a known key
			keys[i] = added
		}
		changed.Added = protoWithoutEndorsements(&keys[i])
		if s.HasRule(rules.KeysKeepEndorsements) {
			keys[i].AddEndorsement(document, statement, signer)
		}
		// A key can always hand its rank to another, by replacing itself. A revoked key has no rank left to give.
		if at := keys.IndexOf(signer); s.addsSpare(statement) && at < i && !keys[at].Revoked() {
			spare := keys[i]
			keys = slices.Insert(slices.Delete(keys, i, i+1), at, spare)
		}
	}
	return keys, changed
}

// addsSpare reports whether the cluster treats a key rotation record as a spare key's (rule C9).
func (s *State) addsSpare(statement *signed.Statement) bool {
	return s.HasRule(rules.SparesTakeOver) && statement.AddsSpare()
}

// protoWithoutEndorsements converts a key for a command's result.
func protoWithoutEndorsements(key *base.VendorKey) *fsmpb.VendorKeyRecord {
	record := key.Proto()
	record.Endorsements = nil
	return record
}

// rotationRefusal checks whether a correctly signed key rotation record may be applied.
func (s *State) rotationRefusal(vendor string, statement *signed.Statement, signer string) *fsmpb.Refusal {
	keys := s.VendorKeysOf(vendor)
	// A revoked key may still endorse a key that is in force, for programs that trust only the revoked key (rule C9).
	if keys.Revoked(signer) && (!s.HasRule(rules.KeysKeepEndorsements) || !keys.OnlyEndorses(statement)) {
		return refusals.New(refusals.VendorKeyRevoked, "key", signer)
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
	case s.Now.WallMs >= statement.Expiry.UnixMilli() && !s.addsSpare(statement):
		return refusals.New(refusals.DocumentInvalid, "reason", "expired")
	}
	// addedCount and revokedCount are 0 or 1. A key that is already known, or already revoked, doesn't count.
	addedCount, refusal := keys.CheckAddition(statement, signer, s.Meta.Rules)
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

// A binding is a document in which the vendor ties a contract to one cluster's signing key (rule C6). A licensed
// program trusts only the vendor's key. It verifies a seat through a proof: a chain of signed documents from the
// vendor's key to the key with which the cluster signs today. The chain has three parts:
//
//  1. Key rotation records lead from the trusted key to the vendor key that signed the contract, if the two differ.
//  2. The binding names a key of the cluster.
//  3. Successor documents lead from that key to the cluster's current key, if the cluster has changed its key since.
//
// Part 1 has two forms. Suppose that the vendor's key A has signed a new key B, and B has signed a key C for an online
// shop. C is a limited key: its record says what it may sell, such as at most 10 seats. If C signs the contract:
//
//	default chain   only "B signs C", because older programs read just one record, and only that of a limited key
//	all rotations   "A signs B" and "B signs C", so a newer program that trusts only A can verify the proof too
//
// If the contract's signer is not a limited key, the default chain has no part 1.

// BoundKeyID returns the id of the cluster key that the vendor bound the contract to, or "" for an
// unbound contract (rule C6).
func (c *Contract) BoundKeyID() string {
	if c.Binding == "" {
		return ""
	}
	return signed.KeyID(c.BoundKey)
}

// checkBinding refuses a contract that is bound to another cluster. It also refuses an unbound
// revision of a bound contract, because programs that require proofs would lose their seats (rule C6).
func (t *Tables) checkBinding(old, next *Contract) *fsmpb.Refusal {
	if next.Binding == "" {
		if old != nil && t.ProofChain(old) != nil {
			return refusals.New(refusals.ContractUnbound, "contract", next.Key(), "revision", next.Doc.Revision)
		}
		return nil
	}
	if _, boundHere := t.Meta.SuccessorChain(next.BoundKey); !boundHere {
		return refusals.New(refusals.ContractElsewhere, "contract", next.Key(), "key", signed.KeyID(next.BoundKey))
	}
	return nil
}

// BindingAndChain returns the binding of a contract's current revision, and the default chain of documents, which
// includes the binding. There are no documents unless the contract is bound to this cluster.
func (t *Tables) BindingAndChain(contract string) (binding string, documents []string) {
	return t.BindingAndChainUntil(contract, 0, false)
}

// BindingAndChainUntil is like BindingAndChain, for a proof that must stay valid until untilMs. If allRotations is
// true, the chain has all key rotation records, which only newer programs can read (rule C9).
func (t *Tables) BindingAndChainUntil(
	contract string, untilMs int64, allRotations bool,
) (binding string, documents []string) {
	c, ok := t.ContractOrShelved(contract) // also finds the contracts of a removed vendor
	if !ok {
		return "", nil
	}
	// A binding ends with its revision, so go on to future ones that follow without a gap and are bound here too.
	for c.Binding != "" && c.Doc.Ends().UnixMilli() < untilMs && c.isContinued() && t.ProofChain(c.Next) != nil {
		c = c.Next
	}
	documents = t.ProofChain(c)
	if documents != nil && allRotations {
		// Replace the single record before the binding, if there is one, with all records.
		rotations := t.VendorKeysOf(c.Vendor).RotationChain(c.Signer, false)
		documents = slices.Concat(rotations, documents[slices.Index(documents, c.Binding):])
	}
	return c.Binding, documents
}

// ProofChain returns the default chain of documents for one revision of a contract. It returns nil unless the revision
// is bound to this cluster.
func (t *Tables) ProofChain(c *Contract) []string {
	if c.Binding == "" {
		return nil
	}
	successors, boundHere := t.Meta.SuccessorChain(c.BoundKey)
	if !boundHere {
		return nil
	}
	limitedKeyRecord := t.VendorKeysOf(c.Vendor).RotationChain(c.Signer, true) // at most "B signs C"
	return slices.Concat(limitedKeyRecord, []string{c.Binding}, successors)
}

// KeyLeftBehind returns the id of a vendor key that proves a contract which next replaces or adds to, but doesn't prove
// next, or "" if there is none. A program that has only this key built in would reject next's seats (rule C9). No
// program has only a spare or a limited key, so those don't count. The tables must be from before next was loaded.
func (t *Tables) KeyLeftBehind(next *Contract) string {
	if next.Binding == "" {
		return ""
	}
	for _, key := range t.VendorKeysOf(next.Vendor) {
		id := key.ID()
		if key.LimitsStatement != nil || key.SpareRecord() != "" || t.keyVouchesFor(id, next) {
			continue
		}
		provenToday := func(c *Contract) bool {
			related := c.Key() == next.Key() || !c.Ended && slices.ContainsFunc(next.ProductNames(), c.Grants)
			return related && t.isBoundHere(c) && t.keyVouchesFor(id, c)
		}
		if slices.ContainsFunc(t.CustomerContracts(t.CustomerFor(next)), provenToday) {
			return id
		}
	}
	return ""
}

// ContractsProvenBy lists the contracts that still depend on a former signing key: they have not ended, and that key
// has signed a document in their chain.
func (t *Tables) ContractsProvenBy(keyID string) (list []string) {
	signedByKey := func(document string) bool { return signed.SignerOf(document) == keyID }
	for _, c := range t.ContractTable.Values() {
		if !c.Ended && slices.ContainsFunc(t.ProofChain(c), signedByKey) {
			list = append(list, c.Key())
		}
	}
	return list
}
