package leases

import "github.com/licet/licet/fsm/fsmpb"

// Short names for the events of a seat change, and for their causes.
const (
	LeaseBegan       = fsmpb.SeatEvent_SEAT_EVENT_LEASE_BEGAN
	LeaseSeen        = fsmpb.SeatEvent_SEAT_EVENT_LEASE_SEEN
	LeaseLingers     = fsmpb.SeatEvent_SEAT_EVENT_LEASE_LINGERS
	LeaseEnded       = fsmpb.SeatEvent_SEAT_EVENT_LEASE_ENDED
	LeaseWithdrawn   = fsmpb.SeatEvent_SEAT_EVENT_LEASE_WITHDRAWN
	StandbyGranted   = fsmpb.SeatEvent_SEAT_EVENT_STANDBY_GRANTED
	TicketBegan      = fsmpb.SeatEvent_SEAT_EVENT_TICKET_BEGAN
	OfferMade        = fsmpb.SeatEvent_SEAT_EVENT_OFFER_MADE
	OfferWithdrawn   = fsmpb.SeatEvent_SEAT_EVENT_OFFER_WITHDRAWN
	TicketEnded      = fsmpb.SeatEvent_SEAT_EVENT_TICKET_ENDED
	TicketMoved      = fsmpb.SeatEvent_SEAT_EVENT_TICKET_MOVED
	BorrowShared     = fsmpb.SeatEvent_SEAT_EVENT_BORROW_SHARED
	BorrowUnshared   = fsmpb.SeatEvent_SEAT_EVENT_BORROW_UNSHARED
	CostChanged      = fsmpb.SeatEvent_SEAT_EVENT_COST_CHANGED
	ProjectConverted = fsmpb.SeatEvent_SEAT_EVENT_PROJECT_CONVERTED

	NoCause          = fsmpb.SeatCause_SEAT_CAUSE_UNSPECIFIED
	CauseReturned    = fsmpb.SeatCause_SEAT_CAUSE_RETURNED
	CauseRevoked     = fsmpb.SeatCause_SEAT_CAUSE_REVOKED
	CauseRanOut      = fsmpb.SeatCause_SEAT_CAUSE_RAN_OUT
	CauseLingerEnded = fsmpb.SeatCause_SEAT_CAUSE_LINGERED
	CausePoolEnded   = fsmpb.SeatCause_SEAT_CAUSE_POOL_ENDED
	CauseImpossible  = fsmpb.SeatCause_SEAT_CAUSE_IMPOSSIBLE
	CauseClaimed     = fsmpb.SeatCause_SEAT_CAUSE_CLAIMED
	CauseIdle        = fsmpb.SeatCause_SEAT_CAUSE_IDLE
	CauseReplaced    = fsmpb.SeatCause_SEAT_CAUSE_REPLACED
	CauseRestored    = fsmpb.SeatCause_SEAT_CAUSE_RESTORED
)
