// Package sim simulates a cluster in one process under virtual time. Three or five nodes run the real cluster, fsm and
// Raft code, while a random seed decides how their network, disks and clocks fail. It is not a stable API.
//
// The package consists of tests. docs/internals/testing.md lists the faults and the checks.
package sim
