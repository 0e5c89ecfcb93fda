// Package queue stores tickets, and knows their order. It counts seats against limits (tally.go), so that a
// [LimitQueue] can name the tickets at the front of a lane. Package seats decides which of those get seats.
// It is not a stable API.
//
// # Operations
//
//	StoreTicket, StoreLease, StoreHolding        keep the indexes and tallies, for the Put functions of package seats
//	ReassignLanes, RecountLimits                 follow a change of a pool's access rules
//	ChooseResources                              picks shared resources, and moves offers off them
//	StartTimingQueue, TimeOffer, NoteSelection   learn a queue's pace and its demand
//	RememberCancellation                         notes that a ticket has left on request
//
// # Terms
//
//	turn        a ticket's position in the queue
//	lane        the tickets of a pool that compete for the same seats
//	invitation  an offer without seats, to join a holding
//	place       the hash under which a holding and the tickets that might join it are indexed
package queue
