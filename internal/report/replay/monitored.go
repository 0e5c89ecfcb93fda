package replay

import (
	"cmp"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/licet/licet/fsm/monitoring"
	"github.com/licet/licet/internal/report/events"
)

// This file adds the denials and queued requests in the log of a monitored server, such as FlexNet, to a pool's Demand,
// which lists its requests for reports and simulations (rule O8). A request consists of a user's first attempt and
// their retries.
//
// The log gives queued requests no ids, so each user's requests are assumed to leave the queue in order. Nor does it
// say why one has left: the request was served if a checkout follows at once, and otherwise the user gave up.

// grantedWithinMs is how soon a checkout follows if a request left the server's queue because it was served.
const grantedWithinMs = 2000

// addDenial adds a denial. If the program got another feature instead, the user went on working. The denials report
// (d.OnlyDenied) then counts the request as served, and a replay leaves it out.
func (d *Demand) addDenial(event *events.Event) {
	if event.Reason != monitoring.Substituted {
		d.addAttempt(event)
		return
	}
	if !d.OnlyDenied {
		return
	}
	request := d.addAttempt(event)
	// If the user is waiting with several requests, only the first, the primary one, counts in the results.
	if primary := cmp.Or(request.primary, request); primary.servedMs == 0 {
		primary.servedMs = event.At.UnixMilli()
	}
}

// joinServerQueue records that a request has joined the monitored server's queue.
func (d *Demand) joinServerQueue(event *events.Event) {
	if d.serverQueue == nil {
		d.serverQueue = map[requesterKey][]*Request{}
	}
	request := d.addAttempt(event)
	request.queuedMs = request.lastAttempt().AtMs
	d.serverQueue[d.requesterKeyOf(event)] = append(d.stillInServerQueue(event), request)
}

// leaveServerQueue records that the user's oldest queued request has left the monitored server's queue.
func (d *Demand) leaveServerQueue(event *events.Event) {
	for _, request := range d.serverQueue[d.requesterKeyOf(event)] {
		if request.dequeuedMs == 0 {
			request.dequeuedMs = event.At.UnixMilli()
			return
		}
	}
}

// stillInServerQueue returns a user's queued requests, without those at the front that have given up.
func (d *Demand) stillInServerQueue(event *events.Event) []*Request {
	queue := d.serverQueue[d.requesterKeyOf(event)]
	i := slices.IndexFunc(queue, func(r *Request) bool {
		return r.dequeuedMs == 0 || event.At.UnixMilli()-r.dequeuedMs <= grantedWithinMs
	})
	if i < 0 {
		return nil
	}
	return queue[i:]
}

// takeFromServerQueue removes and returns the queued request that a checkout serves, or returns nil.
func (d *Demand) takeFromServerQueue(event *events.Event) *Request {
	queue := d.stillInServerQueue(event)
	delete(d.serverQueue, d.requesterKeyOf(event))
	if len(queue) == 0 {
		return nil
	}
	if len(queue) > 1 {
		d.serverQueue[d.requesterKeyOf(event)] = queue[1:]
	}
	request := queue[0]
	request.dequeuedMs = cmp.Or(request.dequeuedMs, event.At.UnixMilli())
	// The checkout shows how many seats the request was really for.
	if last := request.lastAttempt(); last.checkout.Count != event.Checkout.Count {
		last.checkout = proto.CloneOf(last.checkout)
		last.checkout.Count = event.Checkout.Count
	}
	return request
}
