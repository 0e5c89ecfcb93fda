// Package usage keeps the statistics of the state machine: the hourly use of pools, the monthly use of contracts, and
// the recent denials. [State.RecordUse] feeds the first two, and [State.NoteDenial] the third. It is not a stable API.
package usage
