// Package report answers who has seats, why somebody got none and whether more are needed.
//
// A Ledger reads the audit entries of the audit trail in order and passes on, as events, what their outcomes
// say about seats. A tally sums the events up to hours without names. Figures keeps those hours on
// a node for five years, so that reports of usage outlive the audit entries and need not read them.
//
// A dayBuilder sorts the events into a day record for each day. From those a Demand collects a pool's
// needs, which denials count, and what-if and recommendations replay. need.go defines the words.
//
// Analyse puts the debug log of a FlexNet or RLM server through the same steps.
//
// The package contacts no cluster and reads no clock: all times come from the audit trail's audit entries. Its memory
// grows with the active leases, the requests of one pool, the days without a stored day record and the length of
// the answer. Only Figures is safe for concurrent use.
package report
