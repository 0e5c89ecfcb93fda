package cluster

// SessionKey returns the key that encrypts the console's cookies. It is the same on every node. It
// can't equal a token's secret, because actor names contain no spaces.
func (n *Node) SessionKey() ([]byte, error) { return n.keys.TokenSecret("console sessions", "v1") }
