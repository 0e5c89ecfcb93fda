package replay

import (
	"time"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/internal/report/events"
)

// This file groups a pool's checkouts (attempts) into requests, so that a user who keeps trying counts only once. A
// denied request stays open while its user keeps trying or waiting:
//
//	Ann at 9:00   Ann at 9:02    result
//	is denied     gets a seat    one request with two attempts
//	queues        queues again   two requests; the first is the "primary" of the second
//
// A person waits only once, so only the primary request counts in the results. Ann's wait ends when either request gets
// a seat.
//
// With Demand.OnlyDenied, the caller only counts denials, so a request that got a seat at once is not stored.

// addAttempt adds a checkout to the request that its user still has open, or else starts a new request. It returns that
// request, stored or not. The result is nil only with OnlyDenied, if a user who wasn't waiting got a seat.
func (d *Demand) addAttempt(event *events.Event) *Request {
	current := attempt{
		checkout:   event.Checkout,
		AtMs:       event.At.UnixMilli(),
		repeats:    int64(min(event.Repeats, maxRepeats)),
		denialCode: event.Reason,
		wasQueued:  event.Kind == events.Queued || event.Kind == events.ServerQueued,
	}
	d.learnFromCheckout(event) // notes the product's cost and license model
	if current.AtMs < d.StartMs {
		// The lease or ticket was already active when the events began, so treat it as requested at that moment.
		atStart := attempt{checkout: asInSnapshot(event), AtMs: d.StartMs, wasQueued: current.wasQueued}
		return d.appendRequest(&Request{attempt: atStart, predatesStart: true})
	}
	d.noteQueueHost(event) // a user who queues from many hosts is a compute farm
	user := d.findOrAddRequester(event)
	user.closeUnlessContinuedBy(event, max(d.AllowedWait, promptRetryWindow))
	if request := user.openRequest; request != nil && request.queuedMs == 0 {
		// The open request was denied and never queued, so this checkout is a retry of it. If the event stands for
		// several checkouts, assume that they were evenly spaced.
		sinceLastMs := max(0, current.AtMs-request.lastAttempt().AtMs)
		current.intervalMs = sinceLastMs / (1 + current.repeats)
		request.laterAttempts = append(request.laterAttempts, current)
		d.AttemptCount++
		user.lastAttemptMs = current.AtMs
		return request
	}
	return d.startRequest(event, user, current)
}

// closeUnlessContinuedBy closes the user's open request if it has moved to another pool, or if they were no longer
// waiting for it at the event's checkout.
func (r *requester) closeUnlessContinuedBy(event *events.Event, maxPause time.Duration) {
	if r.openRequest == nil {
		return
	}
	if r.openRequest.movedToOtherPool || !r.openRequest.isContinuedBy(event, maxPause) {
		r.openRequest = nil
	}
}

// startRequest creates a request with its first attempt. With OnlyDenied, it returns nil if the attempt neither begins
// nor ends a wait.
func (d *Demand) startRequest(event *events.Event, user *requester, first attempt) *Request {
	denied := first.denialCode != "" // a queued attempt has a code too
	// The pause since the user's previous request later helps to decide whether this one is a late retry.
	previousDenied, pause := user.notePause(event)
	user.lastAttemptMs = first.AtMs
	// While the user has an open request, even a successful checkout matters, because it ends their wait.
	affectsDenials := denied || user.openRequest != nil
	if d.OnlyDenied && !affectsDenials {
		user.latestRequest = nil
		return nil
	}
	user.latestRequest = &Request{
		attempt:          first,
		primary:          user.openRequest,
		site:             event.Site,
		requester:        user,
		previousDenied:   previousDenied,
		pauseAfterDenial: pause,
		SeatsInUseBefore: d.seatsInUse,
	}
	if user.openRequest == nil && denied {
		user.openRequest = user.latestRequest
	}
	return d.appendRequest(user.latestRequest)
}

// appendRequest stores a request, unless OnlyDenied is set and the request got a seat at once. It returns the request
// either way, because the caller needs it to end the wait of its primary request.
func (d *Demand) appendRequest(request *Request) *Request {
	if !request.gotSeatAtOnce() || !d.OnlyDenied {
		d.Requests = append(d.Requests, request)
		d.AttemptCount++
	}
	return request
}

// asInSnapshot returns the checkout of a request from before StartMs. Such a request is read either from its audit
// entry or from a snapshot of the seats in use, which has fewer details about leases. Dropping those details makes a
// replay give the same result for both.
func asInSnapshot(event *events.Event) *fsmpb.Checkout {
	checkout := event.Checkout
	if event.Kind == events.Queued || event.Kind == events.ServerQueued {
		return checkout
	}
	return &fsmpb.Checkout{
		Product: checkout.Product,
		User:    event.User,
		Client:  checkout.Client,
		Machine: checkout.Machine,
		Project: checkout.Project,
		Count:   max(checkout.Count, 1),
	}
}

// requesterKeyOf returns who made an event's request.
func (d *Demand) requesterKeyOf(event *events.Event) requesterKey {
	key := requesterKey{event.Product, event.User, event.Checkout.Project, event.Checkout.Seat, event.Checkout.Job}
	if key.job == "" && !d.OnlyDenied {
		// Not all jobs have names, so tell them apart by host. Otherwise a replay would mistake a compute farm's jobs
		// for one user's retries, and lose demand.
		key.job = event.Host
	}
	return key
}
