// Package queue stores tickets, and knows their order. [State.StoreTicket] keeps its indexes up to date, and the
// methods that begin with Follow tell it of leases and holdings. It counts seats against limits (tally.go), so that a
// [LimitQueue] can name the tickets at the front of a lane. Package seats decides which of those get seats.
// It is not a stable API.
//
// # Terms
//
//	turn        a ticket's position in the queue
//	lane        the tickets of a pool that compete for the same seats
//	invitation  an offer without seats, to join a holding
//	place       the hash under which a holding and the tickets that might join it are indexed
package queue
