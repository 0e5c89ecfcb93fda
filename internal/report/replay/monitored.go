package replay

import (
	"cmp"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/licet/licet/fsm/monitoring"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/events"
)

// A monitored server's log gives queued requests no ids, so each user's requests are assumed to leave the queue in
// order. Nor does it say why one has left: it was served if a checkout follows at once, and otherwise the user gave up
// (rule O8).

// grantedWithinMs is how soon a checkout follows if a request left the server's queue because it was served.
const grantedWithinMs = 2000

// addDenial adds a denial. If the program got another feature instead, the user went on working. The denials report
// (d.OnlyDenied) then counts the request as served, and a replay leaves it out.
func (d *Demand) addDenial(event *events.Event) {
	if event.Reason != monitoring.Substituted {
		d.addAttempt(event)
	} else if d.OnlyDenied {
		d.addAttempt(event).noteServed(event.At.UnixMilli())
	}
}

func (d *Demand) leaveServerQueue(event *events.Event) {
	for _, request := range d.serverQueue[requesterKeyOf(event)] {
		if request.dequeuedMs == 0 {
			request.dequeuedMs = event.At.UnixMilli()
			return
		}
	}
}

// stillInServerQueue returns a user's queued requests, without those at the front that have given up.
func (d *Demand) stillInServerQueue(event *events.Event) []*Request {
	queue := d.serverQueue[requesterKeyOf(event)]
	for len(queue) > 0 && queue[0].dequeuedMs != 0 && event.At.UnixMilli()-queue[0].dequeuedMs > grantedWithinMs {
		queue = queue[1:]
	}
	return queue
}

// takeFromServerQueue removes and returns the queued request that a checkout serves, or returns nil.
func (d *Demand) takeFromServerQueue(event *events.Event) *Request {
	queue := d.stillInServerQueue(event)
	delete(d.serverQueue, requesterKeyOf(event))
	if len(queue) == 0 {
		return nil
	}
	if len(queue) > 1 {
		d.serverQueue[requesterKeyOf(event)] = queue[1:]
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

// assumeDeniedSizes guesses how many seats a denied request asked for, if the log doesn't say. It goes through the
// requests in order, and keeps track of the free seats and of the sizes of recent checkouts.
func (d *Demand) assumeDeniedSizes() {
	var allSizes recentSizes
	var held schedule // the active leases, by the time at which they end
	var used uint64
	capacity := d.peakSince(0) // the highest use ever seen stands for the server's number of seats
	sizesByUser := map[string]recentSizes{}
	for _, request := range d.Requests {
		for len(held) > 0 && held.nextTime() <= request.AtMs {
			used -= held.pop().request.lastAttempt().Quantity
		}
		user := request.checkout.User
		granted := request.grantedMs != 0
		if granted {
			sizesByUser[user] = sizesByUser[user].add(request.lastAttempt().Quantity)
			allSizes = allSizes.add(request.lastAttempt().Quantity)
		}
		free := core.SubOrZero(capacity, used)
		// A denied attempt asked for more than were free. Take the user's latest checkout that was so large, or else
		// anybody's, or else the latest of any size.
		for i := range len(request.laterAttempts) + 1 {
			attempt := request.attemptAt(i)
			if attempt.checkout.Count == 0 && attempt.denialCode == refusals.PoolFull {
				attempt.Quantity = cmp.Or(
					sizesByUser[user].latestAbove(free), allSizes.latestAbove(free), allSizes.latestAbove(0), 1)
			}
		}
		if granted {
			used += request.lastAttempt().Quantity
			held.push(cmp.Or(request.releasedMs, core.EndOfTimeMs), request)
		}
	}
}

// recentSizes is a stack of checkout sizes. The latest is on top, and below it is each earlier one that was larger.
type recentSizes []uint64

func (s recentSizes) add(size uint64) recentSizes {
	for len(s) > 0 && s[len(s)-1] <= size {
		s = s[:len(s)-1]
	}
	return append(s, size)
}

// latestAbove returns the size of the latest checkout that was larger than some seats, or 0.
func (s recentSizes) latestAbove(seats uint64) uint64 {
	for _, size := range slices.Backward(s) {
		if size > seats {
			return size
		}
	}
	return 0
}
