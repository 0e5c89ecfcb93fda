// Package raftstore keeps Raft's log, votes and snapshots on disk.
//
// Store holds the log and the votes in a bbolt file, and adds a checksum to each entry. Snapshots
// wraps Raft's file snapshot store. hashicorp/raft carries on after an error of the disk, so both
// report every error, and every operation that hangs, to a function that stops the node. AdviceFor tells the operator
// what to do then.
//
// A node opens both, calls Prepare, and starts Raft with Storage.NewRaft. Prepare also removes log
// entries that conflict with a snapshot, which Raft fails to do (truncate.go).
//
// OpenReadOnly and SnapshotFiles read the directory of a stopped node without changing it.
package raftstore
