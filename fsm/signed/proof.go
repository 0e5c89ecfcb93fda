package signed

import (
	"crypto"
	"crypto/ed25519"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
)

// A proof lets a program that knows only its vendor's key trust a cluster's response. The vendor signs a Binding, which
// names the cluster's key. Each time that key is rotated, the cluster signs a Successor. With its current key, it signs
// a Proof of the response. This file defines these documents, and VerifyProof checks the chain.

// The prefixes of the documents in a proof.
const (
	// BindingKind is the prefix of a binding.
	BindingKind = "licet-binding-v1"
	// SuccessorKind is the prefix of a Successor document.
	SuccessorKind = "licet-successor-v1"
	// ProofKind is the prefix of the last document in a proof.
	ProofKind = "licet-proof-v1"
)

// ErrUnproven means that no valid chain of documents leads from a vendor's key to the cluster's
// response.
var ErrUnproven = errors.New("not proven to come from the vendor")

// Binding ties a contract to one cluster. The vendor signs it with the same key as the contract.
type Binding struct {
	Contract string `json:"contract"`
	// Key is a current or former public signing key of the cluster, in hex.
	Key string `json:"key"`
	// Expiry is the end of the contract's grace period, in UTC and whole seconds. The binding is
	// invalid from then on.
	Expiry time.Time `json:"expiry"`
}

// Successor names a cluster's next signing key. The cluster signs it with the previous key.
type Successor struct {
	Key string `json:"key"`
}

// Proof certifies that a response or document was issued under a contract that is bound to the
// cluster. The cluster signs it.
type Proof struct {
	// Request is the id that the program chose for its request. It is empty in the proof for a
	// document.
	Request string `json:"request,omitempty"`
	// Binding is the SHA-256 of the binding, in hex.
	Binding string `json:"binding"`
	// SHA256 is the hash of the response body or of the document, in hex.
	SHA256 string `json:"sha256"`
}

// Sum returns the SHA-256 of text in lower-case hex, which is how documents represent hashes.
func Sum(text []byte) string {
	sum := sha256.Sum256(text)
	return hex.EncodeToString(sum[:])
}

// Bind returns the binding that ties the contract to the cluster with this public key.
func (c *Contract) Bind(cluster ed25519.PublicKey) *Binding {
	return &Binding{Contract: c.ID, Key: hex.EncodeToString(cluster), Expiry: c.LastEnd()}
}

// SignAndBind signs a contract. If a cluster's key is given, a second line has the signed binding to that cluster.
func (c *Contract) SignAndBind(cluster ed25519.PublicKey, vendor crypto.Signer) (string, error) {
	document, err := c.Sign(vendor)
	if err != nil || cluster == nil {
		return document, err
	}
	binding, err := c.Bind(cluster).Sign(vendor)
	return document + "\n" + binding, err
}

// Sign validates the binding and returns it as a signed document.
func (b *Binding) Sign(vendor crypto.Signer) (string, error) { return sign(BindingKind, vendor, b) }

// Sign validates the successor and returns it as a signed document.
func (s *Successor) Sign(former crypto.Signer) (string, error) { return sign(SuccessorKind, former, s) }

// Sign validates the proof and returns it as a signed document.
func (p *Proof) Sign(cluster crypto.Signer) (string, error) { return sign(ProofKind, cluster, p) }

// Validate returns an error that lists every invalid field of the binding.
func (b *Binding) Validate() error {
	return errors.Join(CheckName("contract", b.Contract), checkHex32("key", b.Key), checkTime("expiry", b.Expiry))
}

// Validate returns an error if Key is not a public key in hex.
func (s *Successor) Validate() error { return checkHex32("key", s.Key) }

// Validate returns an error that lists every invalid field of the proof.
func (p *Proof) Validate() error {
	return errors.Join(checkRequest(p.Request), checkHex32("binding", p.Binding), checkHex32("sha256", p.SHA256))
}

// maxRequest is the maximum length of a request id, in bytes.
const maxRequest = 64

func checkRequest(id string) error {
	isForbidden := func(r rune) bool { return !isBase64URL(r) && r != '.' && r != ':' }
	if len(id) > maxRequest || strings.ContainsFunc(id, isForbidden) {
		return fmt.Errorf("request: %.80q is not a request id", id)
	}
	return nil
}

// PublicKey returns Key, decoded from hex.
func (b *Binding) PublicKey() ed25519.PublicKey { return publicKey(b.Key) }

// PublicKey returns Key, decoded from hex.
func (s *Successor) PublicKey() ed25519.PublicKey { return publicKey(s.Key) }

func publicKey(text string) ed25519.PublicKey {
	key, err := hex.DecodeString(text)
	if err != nil {
		return nil // Validate rejects such a key
	}
	return key
}

// VerifyBinding verifies a binding. It returns the content and the id of the vendor key that signed
// it. The caller must check Expiry. Errors wrap ErrMalformed, ErrUnknownKey or ErrSignature.
func VerifyBinding(document string, vendors []ed25519.PublicKey) (*Binding, string, error) {
	return SignatureCheck(ed25519.Verify).VerifyBinding(document, vendors)
}

// VerifyBinding is like the function of that name, but leaves the signature to check.
func (check SignatureCheck) VerifyBinding(document string, vendors []ed25519.PublicKey) (*Binding, string, error) {
	binding := new(Binding)
	keyID, err := check.verify(BindingKind, document, vendors, binding)
	if err != nil {
		return nil, "", err
	}
	return binding, keyID, nil
}

// VerifySuccessor verifies a Successor document. It returns the content and the id of the previous
// key, which signed it. Errors wrap ErrMalformed, ErrUnknownKey or ErrSignature.
func VerifySuccessor(document string, former []ed25519.PublicKey) (*Successor, string, error) {
	return verifyAs[Successor](SuccessorKind, document, former)
}

// Question returns the hash of an HTTP request. A response with a proof includes this hash to show
// which request the node received (rule C6). target is the path and query, as in the request line. The
// hash covers the raw body, so it also covers fields that later versions add.
func Question(method, target string, body []byte) string {
	return Sum(append([]byte(method+" "+target+"\n"), body...))
}

// VerifyProof verifies that content comes from a cluster that a vendor has authorised. content is the
// response to the request with the given id, or a document if request is empty. Errors wrap
// ErrUnproven.
//
// A proof is a list of documents separated by white space: the key rotation records that lead to the
// key that signed the contract, a Binding, a Successor for each rotation of the cluster's key, and the
// cluster's Proof. The Grant of a borrowed seat may follow; verify it with VerifyGrant.
func VerifyProof(proof string, vendors []ed25519.PublicKey, request string, content []byte) (*Origin, error) {
	documents := slices.DeleteFunc(strings.Fields(proof), func(d string) bool { return Kind(d) == GrantKind })
	isNotRotation := func(d string) bool { return Kind(d) != StatementKind && Kind(d) != LimitedKind }
	bindingIndex := slices.IndexFunc(documents, isNotRotation)
	proofIndex := len(documents) - 1
	if bindingIndex < 0 || bindingIndex == proofIndex {
		return nil, fmt.Errorf("%w: there is no proof", ErrUnproven)
	}
	binding, err := verifyBindingAfterRotations(documents[:bindingIndex], documents[bindingIndex], vendors)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrUnproven, err)
	}
	key := binding.PublicKey()
	for _, document := range documents[bindingIndex+1 : proofIndex] {
		next, _, err := VerifySuccessor(document, []ed25519.PublicKey{key})
		if err != nil {
			return nil, fmt.Errorf("%w: the cluster's next key: %w", ErrUnproven, err)
		}
		key = next.PublicKey()
	}
	p, _, err := verifyAs[Proof](ProofKind, documents[proofIndex], []ed25519.PublicKey{key})
	if err != nil {
		return nil, fmt.Errorf("%w: the cluster's proof: %w", ErrUnproven, err)
	}
	switch {
	case p.Binding != Sum([]byte(documents[bindingIndex])):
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

// verifyBindingAfterRotations verifies a binding with the keys to which the key rotation records lead. If the signing
// key has limits, the binding must not outlast them.
func verifyBindingAfterRotations(rotations []string, binding string, trusted []ed25519.PublicKey) (*Binding, error) {
	if len(rotations) > MaxStatements {
		return nil, fmt.Errorf("it has %d key rotation records, but the limit is %d", len(rotations), MaxStatements)
	}
	signers := slices.Clone(trusted)
	var limitingRecord *Statement
	for _, document := range rotations {
		record, _, err := VerifyStatement(document, signers)
		switch {
		case errors.Is(err, ErrUnknownKey):
		// Skip the record. The records may go back to keys that are older than the trusted ones.
		case err != nil:
			return nil, fmt.Errorf("the vendor's key rotation record: %w", err)
		case record.Limits != nil && !record.Limits.Nominal(): // nominal limits restrict nothing
			limitingRecord = record // such a key can't add further keys, so it stays out of signers
		case record.Adds != "":
			signers = append(signers, record.AddedKey())
		}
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
