// Package fsm is licet's replicated state machine. It applies the commands in the Raft log to contracts, instances,
// accounts, pools, leases, tokens, notifications and the audit trail. Each of these subjects has a package below this
// one, as docs/internals/architecture.md shows. This package joins them, and has the work that spans several: checking
// rights, loading a contract, expiry, finding due notifications, erasing a person, snapshots and restoring a backup.
// Comments cite the rules of docs/internals/rules.md by number. It is not a stable API.
//
// A [State] belongs to one goroutine. [State.View] returns an immutable [View] in constant time, which is safe for
// concurrent use. Both embed the tables of all subjects (tables.go), and so have all their queries.
//
// Start reading at [State.Apply] in apply.go. It takes one log entry, and calls [State.Step] for each of its commands.
// Step first looks up the request id, so that a retry gets its earlier outcome. Otherwise it calls the handler that
// command_kinds.go names for the command's kind, and appends the outcome to the audit trail. A command that breaks a
// rule gets a refusal with a stable code. Rights are checked by [View.Authorise], before a command enters the log.
//
// The state machine is deterministic: the same log gives the same bytes on every node (rule D1). It reads no clock,
// random source or environment, starts no goroutine, and never depends on map order. Time comes only from the leader's
// timestamp in the entry, and expiry is itself a command. Replicas, dry runs, property tests and recovery all run the
// same code. A changed decision needs a new revision in package rules, so that old logs and mixed clusters still agree.
// Read every call of HasRule as true: it is false only for log entries from before that change.
//
// Rows are immutable and live in copy-on-write B-trees. To change a row, copy it with store.Edit and store the copy.
// Primary tables go into snapshots and into the digest, which detects replicas that have diverged. Indexes and counts
// are derived: [Restore] rebuilds them, and [View.Miscounted] checks them against the rows.
package fsm
