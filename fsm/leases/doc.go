// Package leases stores leases, the seats that they share, and the reasons why they have ended. [State.InsertLease],
// [State.ReplaceLease] and [State.DeleteLease] keep its indexes up to date. Package seats decides when to call them.
// It is not a stable API.
//
// # Terms
//
//	holding      seats that several leases share, which are its sessions
//	withdrawn    a lease that has ended for its holder, but keeps its seats while a program may be using them
//	lease clock  the clock by which leases and tickets expire; it stands still while the cluster has no leader
package leases
