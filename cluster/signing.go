package cluster

import (
	"crypto"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/signed"
)

// Handle derives the secret handle for one item of a request (rule K6). The derivation key comes
// from the cluster's first signing key, and only members have it. A retry through any node
// therefore gets the same handle (rule E1), and handles are never stored.
func (n *Node) Handle(actor, requestID string, item int) (string, error) {
	handle, ok := n.core.Identity.SigningKeys().Handle(actor, requestID, item)
	if !ok {
		return "", n.keyless()
	}
	return handle, nil
}

// Sign calls sign with the signing key that is current in v, so that the signature matches the
// proof chain in the same view.
func (n *Node) Sign(v *fsm.View, sign func(crypto.Signer) (string, error)) (string, error) {
	key, fault := n.signingKey(v)
	if fault != nil {
		return "", fault
	}
	return sign(key)
}

// SignBorrow signs a borrow token with the cluster's key, which every member has (rule K4).
func (n *Node) SignBorrow(b *signed.Borrow) (string, error) {
	key, fault := n.signingKey(n.core.View())
	if fault != nil {
		return "", fault
	}
	return b.Sign(key)
}

// SignLicenseKey signs a license key with the cluster's key, which every member has.
func (n *Node) SignLicenseKey(k *signed.LicenseKey) (string, error) {
	key, fault := n.signingKey(n.core.View())
	if fault != nil {
		return "", fault
	}
	return k.Sign(key)
}
