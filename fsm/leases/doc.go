// Package leases stores leases, the seats that they share, and the reasons why they have ended. It is not a stable API.
//
// # Operations
//
//	StoreLease, StoreHolding, StorePool      keep the indexes, for the Put functions of package seats
//	RememberEnding, AddEnding, DropEnding    why a lease has ended
//	SetForgotten                             the leases that a restore has lost
//	MeterSeats, SpareMoves, RememberReturn   the early end of a borrow
//	AddHomeNode, SetLastHeard                complete a lease before it is stored
//
// # Terms
//
//	holding      seats that several leases share, which are its sessions
//	withdrawn    a lease that has ended for its holder, but keeps its seats while a program may be using them
//	lease clock  the clock by which leases and tickets expire; it stands still while the cluster has no leader
package leases
