// Package fsmpb holds the protobuf messages of the state machine: commands, outcomes and snapshot
// records. All other Go files here are generated from the .proto files by `make generate`. It is not a stable API.
//
// A Raft log entry is an Entry with a batch of Commands. Each Command has an encoded Body, which
// holds one kind of command. The state machine answers it with an Outcome, which has a result or a
// Refusal. A snapshot is a SnapshotHeader followed by one Record for each row of the state.
//
// Logs, snapshots and the audit trail store these messages, and the digest hashes their bytes.
// Field numbers are therefore append-only: never change, reuse or redefine one.
package fsmpb

// Result is any of the result types of an Outcome, or nil.
type Result = isOutcome_Result
