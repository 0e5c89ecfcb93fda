// Package history keeps a node's audit trail on disk, in the files of package audit.
//
// The state holds only the recent entries. The node hands each new view to a Keeper, which appends the new entries
// to the files in a goroutine of its own, syncs them and signs checkpoints. Audit entries must be on disk before a
// snapshot replaces the Raft log entries that made them; AwaitSync waits for that.
//
// Maintain does the slow work in the background. It compacts and indexes files, saves the seats from time to time
// so that reports need not read from the beginning, and erases from disk what the state has erased.
package history
