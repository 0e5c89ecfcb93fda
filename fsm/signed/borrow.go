package signed

import (
	"crypto"
	"crypto/ed25519"
	"errors"
	"time"
)

// BorrowKind is the prefix of a borrow token.
const BorrowKind = "licet-borrow-v1"

// Borrow is the content of a borrow token, which lets a user run a product offline until Expiry (rule
// K4). Anybody with the cluster's public key can verify the token without a network.
type Borrow struct {
	Cluster string `json:"cluster"`
	// Lease is the id of the borrowed seat's lease.
	Lease   uint64 `json:"lease"`
	Pool    string `json:"pool"`
	Product string `json:"product"`
	// User is who may use the seats, and Client is the host or device on which they may be used.
	User   string `json:"user"`
	Client string `json:"client"`
	// Count is the number of borrowed seats.
	Count uint64 `json:"count"`
	// Issued and Expiry are in UTC and whole seconds.
	Issued time.Time `json:"issued"`
	Expiry time.Time `json:"expiry"`

	// The remaining fields are not part of the token. They come from separate signed documents that can accompany it,
	// and are nil without those. client.Verifier sets them; VerifyBorrow does not.

	// Grant has the contract's terms for the product: the versions that it covers, and the vendor's custom values.
	Grant *Grant `json:"-"`
	// Validity says when the contract expires, and whether it is a trial.
	Validity *Validity `json:"-"`
	// Lock identifies the machine to which the borrowed seat is locked.
	Lock *Lock `json:"-"`
}

// Sign validates b and returns it as a signed borrow token.
func (b *Borrow) Sign(key crypto.Signer) (string, error) { return sign(BorrowKind, key, b) }

// VerifyBorrow verifies a borrow token and returns its content. The caller must check Expiry.
// Errors wrap ErrMalformed, ErrUnknownKey or ErrSignature.
func VerifyBorrow(token string, keys []ed25519.PublicKey) (*Borrow, error) {
	b, _, err := verifyAs[Borrow](BorrowKind, token, keys)
	return b, err
}

// Validate returns an error that lists every invalid field.
func (b *Borrow) Validate() error {
	const maxTextLength = 254
	return errors.Join(
		CheckName("cluster", b.Cluster),
		CheckName("pool", b.Pool),
		CheckName("product", b.Product),
		CheckText("user", b.User, maxTextLength),
		CheckText("client", b.Client, maxTextLength),
		checkTime("issued", b.Issued),
		checkTime("expiry", b.Expiry),
		checkMax("count", b.Count, MaxQuantity),
		errorIf(b.Lease == 0 || b.Count == 0, "lease, count: %d and %d must be at least 1", b.Lease, b.Count),
		errorIf(b.Expiry.Before(b.Issued), "expiry: %s is before issued (%s)",
			b.Expiry.Format(time.RFC3339), b.Issued.Format(time.RFC3339)),
	)
}
