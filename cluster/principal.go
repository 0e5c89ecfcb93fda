package cluster

// TokenSecret derives the secret for the API token that a request creates. As with a lease's
// handle, a retry through any node gets the same secret (rule E1), and it is never stored.
func (n *Node) TokenSecret(actor, requestID string) ([]byte, error) {
	secret, ok := n.core.Identity.SigningKeys().TokenSecret(actor, requestID)
	if !ok {
		return nil, n.keyless()
	}
	return secret, nil
}

// SessionKey returns the key that encrypts the console's cookies. It is the same on every node. It
// can't equal a token's secret, because actor names contain no spaces.
func (n *Node) SessionKey() ([]byte, error) { return n.TokenSecret("console sessions", "v1") }
