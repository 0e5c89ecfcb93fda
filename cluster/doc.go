// Package cluster runs one node. It replicates the state machine of package fsm with
// hashicorp/raft. A node does four things: it founds a cluster, joins one, proposes and reads.
//
// Found (found.go): new nodes find each other and promise themselves to one founder, which starts
// Raft. identity.go ties the data directory to the node and its cluster.
//
// Join (join.go): a later node asks the leader to admit it, catches up, and is then promoted to a
// voter. The files member_*.go watch, remove and replace members.
//
// Propose (forward.go, proposer.go): any node takes a write and forwards it to the leader. The
// leader puts the waiting writes into one Raft entry and stamps it with its clock. Once a majority
// has the entry, each node applies it (replica.go), and the leader returns the outcomes.
//
// Read (read.go): a node answers from an immutable view of its own state. For an up-to-date answer
// it first gets the commit index from the leader, and waits until it has applied that entry.
//
// node.go starts a node and stop.go stops it. leader_term.go opens a leader's term. The packages
// below internal do the rest, and none of them imports this one:
//
//   - raftnet and raftstore are Raft's network and disk, with the workarounds for its faults.
//   - gossip finds other nodes.
//   - batcher groups writes and reads.
//   - feature holds new commands back during an upgrade.
//   - signingkey holds the private keys, and derives secrets from them.
//   - rotation sends new gossip and signing keys to the members.
//   - history writes the audit trail.
//   - recount checks the state's counts against its rows.
//   - anchor extends leases while the node is cut off.
//   - duty and pilot do the leader's own work, on the state and on the members.
//   - repeats keeps recurring failures from filling the log.
package cluster
