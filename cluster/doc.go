// Package cluster runs one node. It is not a stable API.
//
// It replicates the state machine of package fsm with hashicorp/raft. Node only starts, stops and reports. Its parts do
// the work, each in a package below internal, and docs/internals/architecture.md has a diagram of them.
// A node does four things:
//
// Create (package joining): new nodes find each other and agree on one founder, which starts Raft. Package identity
// ties the data directory to the node and its cluster.
//
// Join (joining, members): a later node asks the leader to add it, catches up, and is then promoted to a voter.
//
// Propose (writer): any node takes a write and forwards it to the leader. The leader puts the waiting writes into
// one Raft entry and stamps it with its clock. Once a quorum has the entry, each node applies it (replica), and the
// leader returns the outcomes.
//
// Read (reader): a node answers from an immutable view of its own state. For an up-to-date answer
// it first gets the commit index from the leader, and waits until it has applied that entry.
package cluster
