package cluster

import (
	"crypto/ed25519"

	"github.com/licet/licet/cluster/internal/failure"
	"github.com/licet/licet/fsm"
)

// keyless explains why the node can't sign: it has lost its data, or hasn't received the key from
// the leader yet.
func (n *Node) keyless() *failure.Error {
	if err := n.guard.LostData(); err != nil {
		return err
	}
	return failure.Errorf(failure.NotReady, "Node %s does not have the cluster's signing key yet.", n.core.Options.ID)
}

// signingKey returns the private key that is current in v. A node that missed a rotation returns an
// error until the leader has sent it the key.
func (n *Node) signingKey(v *fsm.View) (ed25519.PrivateKey, *failure.Error) {
	if key := n.heldSigningKey(v); key != nil {
		return key, nil
	}
	return nil, n.keyless()
}

// heldSigningKey is like signingKey, but returns nil if the node doesn't have the key.
func (n *Node) heldSigningKey(v *fsm.View) ed25519.PrivateKey {
	current := v.SigningKeys()
	if len(current) == 0 {
		return nil
	}
	return n.core.Identity.SigningKeys().Of(current[0])
}
