// Package signed encodes, signs and verifies licet's signed documents. A vendor signs contracts,
// bindings (which tie a contract to a cluster) and key rotation records. A cluster signs license keys,
// offline permits, borrow tokens, proofs, usage reports, audit checkpoints, backup seals and join
// tokens. Verification needs only a public key, so an application can do it offline.
//
// A document is one line of ASCII, with four parts joined by dots:
//
//	KIND.KEYID.PAYLOAD.SIGNATURE
//
// KIND names the type of document and its format version. KEYID identifies the signing key. PAYLOAD
// is canonical JSON in base64url (RFC 4648 section 5, no padding). SIGNATURE is the Ed25519
// signature (RFC 8032) of the first three parts, also in base64url. KIND fixes the algorithm, so a
// document can't choose a weaker one.
//
// Each document type has a Sign method and a Verify function. A Verify function checks the signature
// and the format, but never reads a clock, so the caller must check the expiry. Received extracts a
// document from text that an e-mail program has wrapped or quoted.
//
// All functions are safe for concurrent use.
package signed

import (
	"bytes"
	"crypto"
	"crypto/ed25519"
	"crypto/sha256"
	"crypto/x509"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"slices"
	"strings"
)

// MaxDocument is the maximum length of a document in bytes, unless MaxLargeDocument applies.
const MaxDocument = 256 << 10

// Contracts and usage reports can list MaxLargeProducts products in MaxLargeDocument bytes. Releases up to 0.7.0 read
// them only within MaxProducts and MaxDocument. A proof contains neither, so it works with every release.
const (
	MaxLargeProducts = 4000
	MaxLargeDocument = 2 << 20
)

// MaxLength returns the maximum length of a kind of document, in bytes.
func MaxLength(kind string) int {
	if slices.Contains(usageKinds, kind) || slices.Contains(ContractKinds(), kind) {
		return MaxLargeDocument
	}
	return MaxDocument
}

// The errors of the Verify functions. They are returned wrapped, with details.
var (
	// ErrMalformed means that the text is not a valid document of the expected kind.
	ErrMalformed = errors.New("malformed document")
	// ErrUnknownKey means that none of the given public keys has the document's key id.
	ErrUnknownKey = errors.New("signed by an unknown key")
	// ErrSignature means that the signature does not match the document.
	ErrSignature = errors.New("signature does not match")
)

var encoding = base64.RawURLEncoding.Strict()

// keyIDBytes is the number of hash bytes in a key id.
const keyIDBytes = 8

// KeyID returns the id of a public key: the first 8 bytes of its SHA-256, in hex.
func KeyID(key ed25519.PublicKey) string {
	sum := sha256.Sum256(key)
	return hex.EncodeToString(sum[:keyIDBytes])
}

// payload is the content of a document.
type payload interface {
	// Validate returns an error if the content is invalid.
	Validate() error
}

// Payload returns the document's payload, still encoded in base64url. Documents with equal payloads
// have the same content, whichever key signed them.
func Payload(document string) string {
	parts := strings.Split(strings.TrimSpace(document), ".")
	if len(parts) != 4 {
		return ""
	}
	return parts[2]
}

// SignerOf returns the id of the key that a document claims to be signed with. It verifies nothing.
func SignerOf(document string) string {
	_, rest, _ := strings.Cut(document, ".")
	id, _, _ := strings.Cut(rest, ".")
	return id
}

// sign validates content and signs it. The key is a crypto.Signer, so another program may hold the
// private key.
func sign(kind string, key crypto.Signer, content payload) (string, error) {
	public, ok := key.Public().(ed25519.PublicKey)
	if !ok {
		return "", fmt.Errorf("the key is %T, not Ed25519", key.Public())
	}
	if err := content.Validate(); err != nil {
		return "", err
	}
	text, err := json.Marshal(content)
	if err != nil {
		return "", err
	}
	signedPart := kind + "." + KeyID(public) + "." + encoding.EncodeToString(text)
	const signatureRoom = 2 * ed25519.SignatureSize // enough for a dot and the encoded signature
	if size := len(signedPart) + signatureRoom; size > MaxLength(kind) {
		return "", fmt.Errorf("the document would have %d bytes, but the limit is %d; split it", size, MaxLength(kind))
	}
	signature, err := key.Sign(nil, []byte(signedPart), crypto.Hash(0)) // Ed25519 takes the message unhashed
	if err != nil {
		return "", err
	}
	return signedPart + "." + encoding.EncodeToString(signature), nil
}

// verify checks that a document has the given kind and is signed with one of keys, and decodes its payload. It checks
// the signature first, so that only signed bytes reach the JSON decoder.
func verify(kind, document string, keys []ed25519.PublicKey, into payload) (keyID string, err error) {
	return SignatureCheck(ed25519.Verify).verify(kind, document, keys, into)
}

// SignatureCheck takes the place of ed25519.Verify. To verify many documents in parallel, it can
// queue its arguments and return true. The caller must then trust no document until all queued
// signatures have proved valid.
type SignatureCheck func(key ed25519.PublicKey, message, signature []byte) bool

func (check SignatureCheck) verify(
	kind, document string, keys []ed25519.PublicKey, into payload,
) (keyID string, err error) {
	if len(document) > MaxLength(kind) {
		return "", fmt.Errorf("%w: longer than %d bytes", ErrMalformed, MaxLength(kind))
	}
	document = strings.TrimSpace(document)
	if strings.ContainsAny(document, "\r\n") {
		// The base64 decoder skips line breaks, which would give one document many valid forms.
		return "", fmt.Errorf("%w: more than one line", ErrMalformed)
	}
	parts := strings.Split(document, ".")
	if len(parts) != 4 {
		return "", fmt.Errorf("%w: %d parts instead of 4", ErrMalformed, len(parts))
	}
	if parts[0] != kind {
		return "", fmt.Errorf("%w: it starts with %.40q instead of %q", ErrMalformed, parts[0], kind)
	}
	keyID = parts[1]
	encodedPayload, encodedSignature := parts[2], parts[3]
	signature, err := encoding.DecodeString(encodedSignature)
	if err != nil || len(signature) != ed25519.SignatureSize {
		return "", fmt.Errorf("%w: %s", ErrMalformed, noSignature)
	}
	key, err := findKey(keys, keyID)
	if err != nil {
		return "", err
	}
	signedPart := strings.Join(parts[:3], ".")
	if !check(key, []byte(signedPart), signature) {
		return "", fmt.Errorf("%w (key %s)", ErrSignature, keyID)
	}
	text, err := encoding.DecodeString(encodedPayload)
	if err != nil {
		return "", fmt.Errorf("%w: the payload is not base64url", ErrMalformed)
	}
	return keyID, decode(text, into)
}

// verifyAs is verify for a new payload of type T, which it returns with the id of the signing key. P only tells the
// compiler that *T implements payload.
func verifyAs[T any, P interface {
	*T
	payload
}](kind, document string, keys []ed25519.PublicKey) (*T, string, error) {
	content := new(T)
	keyID, err := verify(kind, document, keys, P(content))
	if err != nil {
		return nil, "", err
	}
	return content, keyID, nil
}

// decode accepts only canonical JSON: the content must encode back to the same bytes. This rules
// out unknown or repeated fields, other spellings and white space, so every build and language
// reads the same content.
func decode(text []byte, into payload) error {
	if err := json.Unmarshal(text, into); err != nil {
		return fmt.Errorf("%w: %w", ErrMalformed, err)
	}
	if err := into.Validate(); err != nil {
		return fmt.Errorf("%w: %w", ErrMalformed, err)
	}
	canonical, err := json.Marshal(into)
	if err != nil || !bytes.Equal(text, canonical) {
		return fmt.Errorf("%w: the payload is not canonical JSON", ErrMalformed)
	}
	return nil
}

func findKey(keys []ed25519.PublicKey, id string) (ed25519.PublicKey, error) {
	for _, key := range keys {
		if len(key) != ed25519.PublicKeySize {
			return nil, fmt.Errorf("a public key has %d bytes instead of %d", len(key), ed25519.PublicKeySize)
		}
		if KeyID(key) == id {
			return key, nil
		}
	}
	return nil, fmt.Errorf("%w %.40q", ErrUnknownKey, id)
}

// noSignature is the error text for a document whose last part is not a well-formed signature.
const noSignature = "the last part is not an Ed25519 signature"

// Explain turns the error text for a truncated or oversized document into a message for the person who sent the
// document. It recognises these errors of verify by their wording, and returns any other text unchanged.
func Explain(reason string) string {
	why, malformed := strings.CutPrefix(reason, ErrMalformed.Error()+": ")
	switch {
	case malformed && strings.HasSuffix(why, " parts instead of 4"):
		return "its end is missing, or it is not a signed document"
	case malformed && why == noSignature:
		return "its end is missing or has been altered"
	case strings.Contains(why, " exceed the limit of "):
		return why
	}
	return reason
}

// Key files use the same PEM formats as openssl: PKIX for public keys (RFC 8410) and PKCS #8 for
// private keys.
const (
	publicBlock  = "PUBLIC KEY"
	privateBlock = "PRIVATE KEY"
)

// EncodePublicKey returns the key as PEM, in PKIX format.
func EncodePublicKey(key ed25519.PublicKey) ([]byte, error) {
	der, err := x509.MarshalPKIXPublicKey(key)
	if err != nil {
		return nil, err
	}
	return pem.EncodeToMemory(&pem.Block{Type: publicBlock, Bytes: der}), nil
}

// EncodePrivateKey returns the key as PEM, in PKCS #8 format.
func EncodePrivateKey(key ed25519.PrivateKey) ([]byte, error) {
	der, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		return nil, err
	}
	return pem.EncodeToMemory(&pem.Block{Type: privateBlock, Bytes: der}), nil
}

// ParsePublicKey parses PEM text that contains exactly one Ed25519 public key.
func ParsePublicKey(text []byte) (ed25519.PublicKey, error) {
	der, err := decodePEMBlock(text, publicBlock)
	if err != nil {
		return nil, err
	}
	key, err := x509.ParsePKIXPublicKey(der)
	if err != nil {
		return nil, err
	}
	if public, ok := key.(ed25519.PublicKey); ok {
		return public, nil
	}
	return nil, fmt.Errorf("the public key is %T, not Ed25519", key)
}

// ParsePrivateKey parses PEM text that contains exactly one Ed25519 private key. Its errors never
// include key material.
func ParsePrivateKey(text []byte) (ed25519.PrivateKey, error) {
	der, err := decodePEMBlock(text, privateBlock)
	if err != nil {
		return nil, err
	}
	key, err := x509.ParsePKCS8PrivateKey(der)
	if err != nil {
		return nil, errors.New("the private key is not PKCS #8")
	}
	if private, ok := key.(ed25519.PrivateKey); ok {
		return private, nil
	}
	return nil, fmt.Errorf("the private key is %T, not Ed25519", key)
}

// decodePEMBlock returns the content of the only PEM block in text, which must have the given type.
func decodePEMBlock(text []byte, blockType string) ([]byte, error) {
	block, rest := pem.Decode(text)
	switch {
	case block == nil:
		return nil, fmt.Errorf("no PEM block %q found", blockType)
	case block.Type != blockType:
		return nil, fmt.Errorf("a PEM block %.40q found instead of %q", block.Type, blockType)
	}
	if more, _ := pem.Decode(rest); more != nil {
		return nil, errors.New("more than one PEM block found")
	}
	return block.Bytes, nil
}
