package contracts

import (
	"slices"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/signed"
)

// A binding is a document in which the vendor ties a contract to one cluster's signing key (rule C6). A licensed
// program trusts only the vendor's key. It verifies a seat through a proof: a chain of signed documents from the
// vendor's key, through the binding, to the key with which the cluster signs today.

// BoundTo returns the id of the cluster key that the vendor bound the contract to, or "" for an
// unbound contract (rule C6).
func (c *Contract) BoundTo() string {
	if c.Binding == "" {
		return ""
	}
	return signed.KeyID(c.BoundKey)
}

// checkBinding refuses a contract that is bound to another cluster. It also refuses an unbound
// revision of a bound contract, because programs that require proofs would lose their seats (rule
// C6).
func (s *State) checkBinding(old, next *Contract) *fsmpb.Refusal {
	switch {
	case next.Binding != "":
		if _, boundHere := s.Meta.SuccessorChain(next.BoundKey); !boundHere {
			return refusals.New(refusals.ContractElsewhere, "contract", next.Key(), "key", signed.KeyID(next.BoundKey))
		}
	case old != nil && s.ProofChain(old) != nil:
		return refusals.New(refusals.ContractUnbound, "contract", next.Key(), "revision", next.Doc.Revision)
	}
	return nil
}

// Origin returns the contract's binding, and the documents that lead from the vendor's key to the cluster's
// signing key. These are the key rotation record that limits the signer (if any), the binding, and the
// successors of the bound key. There are no documents unless the contract is bound to this cluster.
func (t *Tables) Origin(contract string) (binding string, documents []string) {
	const untilMs, notAllRotations = 0, false
	return t.OriginUntil(contract, untilMs, notAllRotations)
}

// OriginUntil is like Origin, for a proof that must stay valid until untilMs. A binding ends with its revision, so the
// result may be that of a pending revision. If allRotations is true, the documents begin with all key rotation records
// that lead to the contract's signer (rule C9). Programs built with the client of release b008f8e can't read such a
// chain, and follow only one record.
func (t *Tables) OriginUntil(contract string, untilMs int64, allRotations bool) (binding string, documents []string) {
	c, ok := t.ContractOrShelved(contract)
	if !ok {
		return "", nil
	}
	// Advance to the revision that is in force at untilMs, as long as each one follows without a gap and is bound here.
	for c.Binding != "" && c.Doc.Ends().UnixMilli() < untilMs {
		if !c.continuesAfter(c.Doc.Ends()) || t.ProofChain(c.Next) == nil {
			break
		}
		c = c.Next
	}
	documents = t.ProofChain(c)
	if documents != nil && allRotations {
		// Replace the single record before the binding, if there is one, with the whole chain.
		const wholeChain = false
		rotations := t.VendorKeysOf(c.Vendor).RotationChain(c.Signer, wholeChain)
		fromBinding := documents[slices.Index(documents, c.Binding):]
		documents = slices.Concat(rotations, fromBinding)
	}
	return c.Binding, documents
}

// ProofChain returns the documents that Origin describes, for one revision. It returns nil unless the revision is
// bound to this cluster.
func (t *Tables) ProofChain(c *Contract) []string {
	if c.Binding == "" {
		return nil
	}
	successors, boundHere := t.Meta.SuccessorChain(c.BoundKey)
	if !boundHere {
		return nil
	}
	const forOlderPrograms = true // only the record that limits the signer
	signerLimits := t.VendorKeysOf(c.Vendor).RotationChain(c.Signer, forOlderPrograms)
	return slices.Concat(signerLimits, []string{c.Binding}, successors)
}

// ContractsProvenBy returns the keys of the contracts that have not ended, and whose proofs need a document
// that the given former signing key has signed.
func (t *Tables) ContractsProvenBy(key string) (list []string) {
	signedByKey := func(document string) bool { return signed.SignerOf(document) == key }
	for _, c := range t.ContractTable.Rows.Values() {
		if !c.Ended && slices.ContainsFunc(t.ProofChain(c), signedByKey) {
			list = append(list, c.Key())
		}
	}
	return list
}
