// Package rotation is the leader's side of changing the gossip key and the signing key.
//
// Secret keys never enter the Raft log. The leader sends them to each member over the node port, and a member
// writes them to disk before it answers. A rotation needs a quorum.
//
// A member that was down gets its keys later: the leader compares the key ids in each round of
// probes, and sends what is missing. If the leader itself missed a rotation, it fetches the keys.
package rotation
