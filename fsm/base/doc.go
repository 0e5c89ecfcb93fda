// Package base holds the part of the replicated state that all subjects need: the clock, the settings, the keys
// and the id counters. It is the lowest package of the state machine that has data. It is not a stable API.
//
// Start with tables.go, whose three types set the pattern for the packages above:
//
//   - [Tables] holds the data, and its methods answer queries. The Tables of every other subject lead to it.
//   - [Current] describes the command that is being applied, and has the store.Writer that it needs.
//   - [State] combines the two, and its methods change the data. It is not safe for concurrent use.
//
// The data consists of:
//
//   - [Clock], the time of the last log entry. The state machine never reads the machine's clock (rule D1).
//   - [Meta], a single row with the cluster's id, its [Settings], its signing keys, the first vendor's
//     [VendorKeys] and the revision of the rules. To change it, pass a changed copy to [State.SetMeta].
//   - [Counters], the last id of each kind and the end of the audit chain.
//   - An index of each [Deadline] on the wall clock, which the packages above fill.
//
// The package also has the limits and small types that several subjects share, such as [Quantities].
package base
