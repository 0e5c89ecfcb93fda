package replay

import (
	"time"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/internal/report/events"
)

// This file groups a pool's checkouts (attempts) into requests, so that a user who keeps trying counts only once.
//
// A denied request stays open while its user keeps trying or waiting. If Ann is denied at 9:00 and gets a seat at 9:02,
// that is one request with two attempts. If she queues at 9:00 and again at 9:02, those are two requests, and the first
// is the primary request of the second.
//
// With Demand.OnlyDenied, the caller only counts denials, so requests that got a seat at once are left out.

// addAttempt adds a checkout to the request that its user still has open, or else starts a new request. It returns
// nil if the request is left out.
func (d *Demand) addAttempt(event *events.Event) *Request {
	current := attempt{
		checkout:   event.Checkout,
		AtMs:       event.At.UnixMilli(),
		repeats:    int64(min(event.Repeats, maxRepeats)),
		denialCode: event.Reason,
		wasQueued:  event.Kind == events.Queued || event.Kind == events.ServerQueued,
	}
	d.learnFromCheckout(event)
	if current.AtMs < d.StartMs {
		// The lease or ticket was already active when the events began, so treat it as requested at that moment.
		atStart := attempt{checkout: asInSnapshot(event), AtMs: d.StartMs, wasQueued: current.wasQueued}
		return d.appendRequest(&Request{attempt: atStart, predatesStart: true})
	}
	d.noteQueueHost(event)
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

// startRequest adds a new request with its first attempt. It returns nil if OnlyDenied leaves the request out.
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

// appendRequest stores a request, unless OnlyDenied leaves it out. It returns the request either way.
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
