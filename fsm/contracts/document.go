package contracts

import (
	"crypto/ed25519"
	"errors"
	"fmt"
	"strings"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
)

// A vendor delivers a contract as a signed document. A second signed document, the binding, can tie the contract to one
// cluster by naming that cluster's key. This file verifies both.

// RulesForContract returns the revision of the state machine's rules that introduced a document's format, or 0 for the
// original, plain format (rule C1).
func RulesForContract(document string) uint32 {
	switch signed.Kind(document) {
	case signed.ApplicationContractKind:
		return rules.Revision7
	case signed.MovesContractKind:
		return rules.Revision6
	case signed.TermsContractKind:
		return rules.Revision4
	case signed.FullContractKind:
		return rules.Revision1
	}
	return 0
}

// VerifyContract verifies a contract document (rule C2) and its optional binding (rule C6), and returns the
// contract without storing it. It accepts signatures by revoked keys, so callers must check for those.
func (t *Tables) VerifyContract(document, binding string) (*Contract, error) {
	verify := signed.VerifyContract
	if t.Meta.Rules < RulesForContract(document) {
		// The cluster's rules don't allow this format yet. Use the verifier that knows only the plain format, so that
		// this node rejects the document with the same error as the earliest versions of licet.
		verify = signed.VerifyPlainContract
	}
	vendor, _ := t.VendorOfDocument(document)
	keys := t.VendorKeysOf(vendor).PublicKeys()
	doc, signer, err := verify(document, keys)
	if err != nil {
		return nil, err
	}
	c := &Contract{
		Doc:      doc,
		Document: strings.TrimSpace(document),
		Signer:   signer,
		Users:    base.QuantitiesOf(doc.Users),
		Binding:  strings.TrimSpace(binding),
	}
	if vendor != "" { // the cluster's first vendor has no id
		c.Vendor = vendor
		c.CachedKey = base.ContractKey(vendor, doc.ID)
	}
	if c.Binding == "" {
		return c, nil
	}
	c.BoundKey, err = verifiedBoundKey(c, keys)
	if err != nil {
		return nil, err
	}
	return c, nil
}

// verifiedBoundKey verifies a contract's binding, and returns the cluster key that the binding names.
func verifiedBoundKey(c *Contract, vendorKeys []ed25519.PublicKey) (ed25519.PublicKey, error) {
	binding, signer, err := signed.VerifyBinding(c.Binding, vendorKeys)
	if err != nil {
		return nil, fmt.Errorf("binding: %w", err)
	}
	// Without this check, anybody with a vendor key could reuse a binding that was signed for another contract.
	if signer != c.Signer || binding.Contract != c.Doc.ID {
		return nil, fmt.Errorf("%w: the binding is for contract %s, signed by %s, and not for %s, signed by %s",
			signed.ErrMalformed, binding.Contract, signer, c.Doc.ID, c.Signer)
	}
	return binding.PublicKey(), nil
}

// PreviewContract verifies a document and its binding, and returns the contract that an import at wall time
// nowMs would create.
func (t *Tables) PreviewContract(document, binding string, nowMs int64) (*Contract, error) {
	// Work on a copy that has the given time and the newest rules.
	const noPause = 0
	preview := *t
	preview.Now = preview.Now.Tick(nowMs, noPause)
	preview.Meta = store.Edit(preview.Meta)
	preview.Meta.Rules = rules.Newest
	c, err := preview.VerifyContract(document, binding)
	if err != nil {
		return nil, err
	}
	c.BeginTrial(max(preview.Now.WallMs, c.StartMs())) // has no effect unless the contract is a trial
	c.ApplyExtraSeats(preview.Now.WallMs)
	return c, nil
}

// IDLengthRefusal refuses a contract whose key, VENDOR:ID, would be longer than a name may be.
func IDLengthRefusal(c *Contract) *fsmpb.Refusal {
	if c.Vendor == "" {
		return nil // the contracts of the cluster's first vendor are stored under their plain ids
	}
	// If the first vendor has a contract with the same id, users must call that one "first:ID". So that must fit too.
	prefixLen := max(len(c.Vendor), len(FirstVendor)) + len(":")
	maxLen := max(signed.MaxName-prefixLen, 0)
	if len(c.Doc.ID) <= maxLen {
		return nil
	}
	return refusals.BadInput(fmt.Errorf("id: it has %d bytes, but a contract id of vendor %s can have at most %d; "+
		"ask the vendor for a shorter one", len(c.Doc.ID), c.Vendor, maxLen))
}

// KeyLimitRefusal refuses a contract that exceeds the limits of the vendor key that signed it.
func KeyLimitRefusal(keys base.VendorKeys, c *Contract) *fsmpb.Refusal {
	i := keys.IndexOf(c.Signer)
	if i < 0 || keys[i].LimitsStatement == nil {
		return nil
	}
	excess := keys[i].SigningLimits().Exceeded(c.Doc)
	if excess == nil {
		return nil
	}
	return refusals.New(refusals.VendorKeyLimited, "key", c.Signer, "name", keys[i].Name,
		"what", excess.What, "asked", excess.Asked, "allowed", excess.Allowed)
}

// RefuseDocument turns a verification error into a refusal.
func RefuseDocument(code refusals.Code, err error) *fsmpb.Refusal {
	r := refusals.New(code, "reason", documentErrorReason(err))
	r.Hint = err.Error()
	return r
}

// documentErrorReason returns a stable code for a verification error. The code must be the same in every build.
func documentErrorReason(err error) string {
	switch {
	case errors.Is(err, signed.ErrUnknownKey):
		return "unknown_key"
	case errors.Is(err, signed.ErrSignature):
		return "signature"
	default:
		return "malformed"
	}
}
