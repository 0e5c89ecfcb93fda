package replay

import (
	"time"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/internal/report/events"
)

// This file groups a pool's checkouts (attempts) into requests, so that a user who keeps trying counts only once. A
// request that gets no seat becomes its user's openRequest, for as long as they keep trying or waiting:
//
//	   Ann at 9:00  Ann at 9:02   the checkout at 9:02 is                       with OnlyDenied, its request is
//	1  is denied    gets a seat   another attempt of the open request           already stored
//	2  queues       queues again  a new request, whose primary is the open one  stored
//	3  queues       gets a seat   a new request, whose primary is the open one  returned, but not stored
//	4  -            gets a seat   a new request                                 nil
//
// Ann waits only once, so only the primary request counts in the results. Her wait ends when either request gets a
// seat.
//
// Normally all requests are stored, to be replayed with another number of seats. A caller that only counts denials sets
// Demand.OnlyDenied to save memory. It still needs the request of case 3, to end the wait of the primary.

// addAttempt adds a checkout to its user's open request, or else starts a new request. It returns that request, as in
// the table above.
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

// startRequest creates a request with its first attempt (cases 2 to 4). The result, even nil, becomes the user's
// latestRequest.
func (d *Demand) startRequest(event *events.Event, user *requester, first attempt) *Request {
	denied := first.denialCode != "" // a queued attempt has a code too
	// If Ann gives up and comes back an hour later, her new request may still be a retry. LinkRetries decides that at
	// the end. It needs her latestRequest so far, if that got no seat (previousDenied), and the pause since then.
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
// either way (case 3).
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
		// for one user's retries, and lose demand. For a count of denials, Ann is the same requester on any host.
		key.job = event.Host
	}
	return key
}
