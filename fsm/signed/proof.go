package signed

import (
	"crypto"
	"crypto/ed25519"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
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
	return &Binding{Contract: c.ID, Key: hex.EncodeToString(cluster), Expiry: c.Ends()}
}

// Sign validates the binding and returns it as a signed document.
func (b *Binding) Sign(vendor crypto.Signer) (string, error) {
	return sign(BindingKind, vendor, b)
}

// Sign validates the successor and returns it as a signed document.
func (s *Successor) Sign(former crypto.Signer) (string, error) {
	return sign(SuccessorKind, former, s)
}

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
	return verifyAs[Binding](BindingKind, document, vendors)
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
