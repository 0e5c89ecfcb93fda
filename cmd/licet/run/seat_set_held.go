package run

import (
	"context"
	"math"
	"slices"
	"time"

	"github.com/licet/licet/client"
	"github.com/licet/licet/internal/desktop"
)

// This file implements heldSeats for a seatSet, which has one request for each of a job's products.

// heldSeats is a running job's view of its seats. A job is the program that `licet run` starts.
type heldSeats interface {
	// Lost is closed when a seat is lost for good, and Err then says why.
	Lost() <-chan struct{}
	Err() error
	// Left is how long the job may keep running without a renewal.
	Left() time.Duration
	Events() <-chan client.SeatEvent
	// IdleAfter is how long the job may be idle before its seat is released, or 0. Active says that it isn't idle.
	IdleAfter() time.Duration
	Active()
	// hasSharedResource reports whether any seat is a shared resource, such as a test rig.
	hasSharedResource() bool
	// environ returns the job's environment, given the one that it would inherit.
	environ(inherited []string) []string
	// noteWait reports a wait in the middle of the job: the events SeatWaiting and SeatRegained.
	noteWait(e client.SeatEvent)
	// describeEndedPool says which of the job's pools was deleted or has expired. It is empty if licet knows of none.
	describeEndedPool() string
}

func (set *seatSet) Lost() <-chan struct{}           { return set.lostCtx.Done() }
func (set *seatSet) Err() error                      { return context.Cause(set.lostCtx) }
func (set *seatSet) Events() <-chan client.SeatEvent { return set.events }

func (set *seatSet) Left() time.Duration {
	left := time.Duration(math.MaxInt64)
	for _, req := range set.requests {
		seat := req.seat.Load()
		if seat == nil {
			return 0
		}
		left = min(left, seat.Left())
	}
	return left
}

// singleSeat returns the seat of a job with one product, or nil. Only such a job releases its seat when it is idle.
// If a job with a license and a test rig did so, it would have to give up the rig while it waits for the license again.
func (set *seatSet) singleSeat() *desktop.Seat {
	if len(set.requests) > 1 {
		return nil
	}
	return set.requests[0].seat.Load()
}

func (set *seatSet) IdleAfter() time.Duration {
	if seat := set.singleSeat(); seat != nil {
		return seat.IdleAfter()
	}
	return 0
}

func (set *seatSet) Active() {
	if seat := set.singleSeat(); seat != nil {
		seat.Active()
	}
}

func (set *seatSet) hasSharedResource() bool {
	return slices.ContainsFunc(set.requests, func(req *productRequest) bool {
		return req.initialLease.SeatNumbers != nil // only shared resources are numbered
	})
}

func (set *seatSet) noteWait(e client.SeatEvent) {
	if e.Kind == client.SeatRegained {
		set.session.Note("the program has a seat again")
	}
}
