package contracts

import (
	"slices"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/signed"
)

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
func (s *State) checkBinding(old, next *Contract) *fsmpb.Refusal {
	if next.Binding == "" {
		if wasBoundHere := old != nil && s.ProofChain(old) != nil; wasBoundHere {
			return refusals.New(refusals.ContractUnbound, "contract", next.Key(), "revision", next.Doc.Revision)
		}
		return nil
	}
	if _, boundHere := s.Meta.SuccessorChain(next.BoundKey); !boundHere {
		return refusals.New(refusals.ContractElsewhere, "contract", next.Key(), "key", signed.KeyID(next.BoundKey))
	}
	return nil
}

// BindingAndChain returns the binding of a contract's current revision, and the default chain of documents, which
// includes the binding. There are no documents unless the contract is bound to this cluster.
func (t *Tables) BindingAndChain(contract string) (binding string, documents []string) {
	const (
		untilMs      = 0 // asks for no particular date, and so selects the current revision
		allRotations = false
	)
	return t.BindingAndChainUntil(contract, untilMs, allRotations)
}

// BindingAndChainUntil is like BindingAndChain, for a proof that must stay valid until untilMs. If allRotations is
// true, the chain has all key rotation records, which only newer programs can read (rule C9).
func (t *Tables) BindingAndChainUntil(
	contract string,
	untilMs int64,
	allRotations bool,
) (binding string, documents []string) {
	c, ok := t.ContractOrShelved(contract) // also finds the contracts of a removed vendor
	if !ok {
		return "", nil
	}
	c = t.revisionBoundUntil(c, untilMs)
	documents = t.ProofChain(c)
	if documents != nil && allRotations {
		// Replace the single record before the binding, if there is one, with all records.
		const forOlderPrograms = false
		rotations := t.VendorKeysOf(c.Vendor).RotationChain(c.Signer, forOlderPrograms)
		fromBinding := documents[slices.Index(documents, c.Binding):]
		documents = slices.Concat(rotations, fromBinding)
	}
	return c.Binding, documents
}

// revisionBoundUntil returns the revision of a contract whose binding lasts until untilMs, or comes closest. A binding
// ends with its revision, so this may be a future revision, if that follows without a gap and is bound to this cluster.
func (t *Tables) revisionBoundUntil(c *Contract, untilMs int64) *Contract {
	for c.Binding != "" && c.Doc.Ends().UnixMilli() < untilMs {
		nextTakesOver := c.continuesAfter(c.Doc.Ends()) && t.ProofChain(c.Next) != nil
		if !nextTakesOver {
			break
		}
		c = c.Next
	}
	return c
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
	const forOlderPrograms = true // at most one record: "B signs C"
	limitedKeyRecord := t.VendorKeysOf(c.Vendor).RotationChain(c.Signer, forOlderPrograms)
	return slices.Concat(limitedKeyRecord, []string{c.Binding}, successors)
}

// ContractsProvenBy lists the contracts that still depend on a former signing key: they have not ended, and that key
// has signed a document in their chain.
func (t *Tables) ContractsProvenBy(keyID string) (list []string) {
	signedByKey := func(document string) bool { return signed.SignerOf(document) == keyID }
	for _, c := range t.ContractTable.Rows.Values() {
		if !c.Ended && slices.ContainsFunc(t.ProofChain(c), signedByKey) {
			list = append(list, c.Key())
		}
	}
	return list
}
