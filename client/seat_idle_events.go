package client

import (
	"errors"
	"time"

	"github.com/licet/licet/api/apiv1"
)

// ErrIdle is the reason of a SeatReleased event.
var ErrIdle = errors.New("the seat was released")

// SeatEventKind says what happened to a seat.
type SeatEventKind int

// The kinds of SeatEvent.
const (
	// SeatWarned means that the seat is idle, and will be released after Left unless somebody uses
	// the program.
	SeatWarned SeatEventKind = iota + 1
	// SeatKept cancels a SeatWarned event.
	SeatKept
	// SeatReleased means that the idle seat was released. The program must pause until
	// SeatRegained.
	SeatReleased
	// SeatWaiting means that the user is back or the process has woken, but the program has no seat
	// yet.
	SeatWaiting
	// SeatRegained means that the program has a seat again.
	SeatRegained
	// SeatCutOff means that a network partition has isolated the site. The seat stays valid for
	// Left.
	SeatCutOff
	// SeatEnding warns that the seat will be lost after Left, unless the cluster becomes reachable
	// again.
	SeatEnding
	// SeatAllWell follows SeatCutOff, SeatEnding or a suspension once the cluster has renewed the lease again.
	SeatAllWell
	// SeatLapsed means that the lease expired while the process was asleep; see WaitAfterSleep. The
	// program must pause until SeatRegained.
	SeatLapsed
	// SeatLicenseEnding warns that the seat's contract or pool expires after Left. It is sent three
	// days before the expiry, and again 15 minutes before. It is also sent when the vendor suspends
	// a hosted customer.
	SeatLicenseEnding
)

// SeatEvent reports a change to a seat that is caused by idleness (rule L2), a network partition,
// sleep or an expiring license.
type SeatEvent struct {
	Kind SeatEventKind
	// Left is the time until the seat ends, for SeatWarned, SeatCutOff, SeatEnding and SeatLicenseEnding.
	Left time.Duration
	// Message is a text to show to the user, for SeatCutOff, SeatEnding, SeatAllWell and
	// SeatLicenseEnding. It is empty for the other kinds.
	Message string
	// Ticket has the position in the queue, for SeatWaiting. It is nil if the request could not be
	// queued; Err then says why.
	Ticket *apiv1.Ticket
	// Err is the reason, for SeatReleased and SeatWaiting.
	Err error
}

// Events returns the channel on which the Seat reports idle warnings, the release of an idle seat,
// a new checkout once the program is used again, network partitions, and a license that is about to
// expire. None of these events closes the Seat or cancels its context. The channel buffers the last
// 16 events, and is closed when the Seat ends.
//
// Until Events is called, messages about network outages go to the standard logger, so that the
// user still sees them.
func (s *Seat) Events() <-chan SeatEvent {
	s.partition.hasListener.Store(true)
	return s.idle.events
}

// emit sends an event without blocking. If the buffer is full, it drops the oldest event.
func (s *Seat) emit(e SeatEvent) {
	if len(s.idle.events) == eventBufferSize {
		select {
		case <-s.idle.events:
		default:
		}
	}
	s.idle.events <- e
}
