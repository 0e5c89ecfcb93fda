// Package transport carries Raft and the RPCs between nodes over one TLS port. ALPN selects the protocol. The
// package also issues (authority.go) and verifies (verify.go) the certificates. It is not a stable API.
//
// Raft does not authenticate its peers, so only certificates protect the log (see CVE-2021-37219, where any
// certificate from the CA could speak Raft). Both incoming and outgoing connections therefore need mutual TLS
// 1.3. The peer's certificate must chain to the cluster's CA, be valid now, and have the role node. Host names
// are not verified, because a node's address may change while its id does not.
//
// The one exception is a joining machine with an Invitation. It gets a single response, and never reaches Raft
// or the RPC server.
package transport
