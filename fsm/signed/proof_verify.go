package signed

import (
	"crypto/ed25519"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
)

// VerifyProof verifies that content comes from a cluster that a vendor has authorised. content is the
// response to the request with the given id, or a document if request is empty. Errors wrap
// ErrUnproven.
//
// A proof is a list of documents separated by white space: the key rotation records that lead to the
// key that signed the contract, a Binding, a Successor for each rotation of the cluster's key, and the
// cluster's Proof. The Grant of a borrowed seat may follow; verify it with VerifyGrant.
func VerifyProof(proof string, vendors []ed25519.PublicKey, request string, content []byte) (*Origin, error) {
	chain, complete := splitProofChain(proof)
	if !complete {
		return nil, fmt.Errorf("%w: there is no proof", ErrUnproven)
	}
	binding, err := verifyBindingAfterRotations(chain.rotations, chain.binding, vendors)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrUnproven, err)
	}
	key := binding.PublicKey()
	for _, document := range chain.successors {
		next, _, err := VerifySuccessor(document, []ed25519.PublicKey{key})
		if err != nil {
			return nil, fmt.Errorf("%w: the cluster's next key: %w", ErrUnproven, err)
		}
		key = next.PublicKey()
	}
	p := new(Proof)
	if _, err := verify(ProofKind, chain.clusterProof, []ed25519.PublicKey{key}, p); err != nil {
		return nil, fmt.Errorf("%w: the cluster's proof: %w", ErrUnproven, err)
	}
	switch {
	case p.Binding != Sum([]byte(chain.binding)):
		return nil, fmt.Errorf("%w: the proof is for another contract", ErrUnproven)
	case p.Request != request:
		return nil, fmt.Errorf("%w: the proof is for another request", ErrUnproven)
	case p.SHA256 != Sum(content):
		return nil, fmt.Errorf("%w: the proof is for different content", ErrUnproven)
	}
	return &Origin{Contract: binding.Contract, Key: key, Expiry: binding.Expiry}, nil
}

// Origin is the contract and cluster that a valid proof identifies.
type Origin struct {
	// Contract is the id of the contract.
	Contract string
	// Key is the cluster's public signing key.
	Key ed25519.PublicKey
	// Expiry is when the proof becomes invalid. The caller must check it.
	Expiry time.Time
}

// MaxStatements is the maximum number of key rotation records in a proof. With such a record (a Statement), one of a
// vendor's keys vouches for a new one.
const MaxStatements = 16

// proofChain holds the documents of a proof, in their order. They are not yet verified.
type proofChain struct {
	rotations    []string
	binding      string
	successors   []string
	clusterProof string
}

// splitProofChain splits a proof into its documents, and ignores any Grant. complete is false unless at least two
// documents follow the key rotation records: one for the binding, and one for the cluster's Proof.
func splitProofChain(proof string) (chain proofChain, complete bool) {
	documents := slices.DeleteFunc(strings.Fields(proof), func(d string) bool { return Kind(d) == GrantKind })
	isNotRotation := func(d string) bool { return Kind(d) != StatementKind && Kind(d) != LimitedKind }
	bindingIndex := slices.IndexFunc(documents, isNotRotation)
	lastIndex := len(documents) - 1
	if bindingIndex < 0 || bindingIndex == lastIndex {
		return proofChain{}, false
	}
	return proofChain{
		rotations:    documents[:bindingIndex],
		binding:      documents[bindingIndex],
		successors:   documents[bindingIndex+1 : lastIndex],
		clusterProof: documents[lastIndex],
	}, true
}

// verifyBindingAfterRotations verifies a binding with the keys to which the key rotation records lead. If the signing
// key has limits, the binding must not outlast them.
func verifyBindingAfterRotations(rotations []string, binding string, trusted []ed25519.PublicKey) (*Binding, error) {
	if len(rotations) > MaxStatements {
		return nil, fmt.Errorf("it has %d key rotation records, but the limit is %d", len(rotations), MaxStatements)
	}
	signers, limitingRecord, err := followKeyRotations(rotations, trusted)
	if err != nil {
		return nil, fmt.Errorf("the vendor's key rotation record: %w", err)
	}
	if limitingRecord != nil {
		// A key with limits is the end of the chain, so only that key may have signed the binding.
		signers = []ed25519.PublicKey{limitingRecord.AddedKey()}
	}
	b, _, err := VerifyBinding(binding, signers)
	if err != nil {
		return nil, fmt.Errorf("the contract's binding to a cluster: %w", err)
	}
	if limitingRecord != nil && limitingRecord.Limits.Until.Before(b.Expiry) {
		return nil, fmt.Errorf("the signing key allows contracts until %s, but this one expires on %s",
			limitingRecord.Limits.Until.Format(time.RFC3339), b.Expiry.Format(time.RFC3339))
	}
	return b, nil
}

// followKeyRotations returns the trusted keys together with the keys that the key rotation records add. A record can
// also add a key with limits on the contracts that it may sign. Such a key can't add further keys, so it stays out of
// the list. The second result is the last record with limits, or nil.
func followKeyRotations(rotations []string, trusted []ed25519.PublicKey) ([]ed25519.PublicKey, *Statement, error) {
	trusted = slices.Clone(trusted)
	var limitingRecord *Statement
	for _, document := range rotations {
		record, _, err := VerifyStatement(document, trusted)
		switch {
		case errors.Is(err, ErrUnknownKey):
		// Skip the record. The records may go back to keys that are older than the trusted ones.
		case err != nil:
			return nil, nil, err
		case record.Limits != nil && !record.Limits.Nominal(): // nominal limits restrict nothing
			limitingRecord = record
		case record.Adds != "":
			trusted = append(trusted, record.AddedKey())
		}
	}
	return trusted, limitingRecord, nil
}
