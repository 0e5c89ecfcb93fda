// Package events is the first stage of a report. Its Ledger reads the entries of the audit trail, tracks who has
// which seats, and emits an Event for each checkout, denial, check-in and change of a pool.
//
// A pool is a set of seats. A granted checkout is a lease, and a queued one is a ticket. A lease lingers if its seats
// are kept for its user for a while after the check-in. Rules such as "rule Q1" are those of the state machine.
package events
