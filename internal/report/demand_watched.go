package report

import (
	"cmp"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/licet/licet/fsm/monitoring"
	"github.com/licet/licet/fsm/refusals"
)

// This file handles the requests in the log of a monitored server, such as FlexNet. They differ from licet's own:
// queued requests have no ticket numbers, and a denial may not say how many seats it was for (rule O8).

// grantedWithinMs is how soon a checkout follows if a request left the server's queue because it was served.
const grantedWithinMs = 2000

// deny adds a denial. If the program got another feature instead, the user went on working, and wanted no seat here.
func (d *Demand) deny(e *Event) {
	if e.Code != monitoring.Substituted {
		d.ask(e)
		return
	}
	if !d.onlyDenied {
		return
	}
	n := d.ask(e)
	if first := cmp.Or(n.first, n); first.met == 0 {
		first.met = e.At.UnixMilli()
	}
}

func (d *Demand) queueThere(e *Event) {
	if d.waitingThere == nil {
		d.waitingThere = map[needOf][]*need{}
	}
	n := d.ask(e)
	n.queued = n.last().at
	d.waitingThere[d.of(e)] = append(d.stillThere(e), n)
}

func (d *Demand) dequeueThere(e *Event) {
	for _, n := range d.waitingThere[d.of(e)] {
		if n.left == 0 {
			n.left = e.At.UnixMilli()
			return
		}
	}
}

// stillThere returns a user's queued requests, without those at the front that have given up.
func (d *Demand) stillThere(e *Event) []*need {
	queue := d.waitingThere[d.of(e)]
	i := slices.IndexFunc(queue, func(n *need) bool { return n.left == 0 || e.At.UnixMilli()-n.left <= grantedWithinMs })
	if i < 0 {
		return nil
	}
	return queue[i:]
}

// servedThere returns the queued request that a checkout serves, or nil.
func (d *Demand) servedThere(e *Event) *need {
	queue := d.stillThere(e)
	delete(d.waitingThere, d.of(e))
	if len(queue) == 0 {
		return nil
	}
	if len(queue) > 1 {
		d.waitingThere[d.of(e)] = queue[1:]
	}
	n := queue[0]
	n.left = cmp.Or(n.left, e.At.UnixMilli())
	if last := n.last(); last.ask.Count != e.ask.Count {
		last.ask = proto.CloneOf(last.ask)
		last.ask.Count = e.ask.Count
	}
	return n
}

// assumeCounts guesses the size of each denied request for which the log has none. It was larger than the seats that
// were free, so it gets the latest such size that its user has checked out, or anybody else.
func (d *Demand) assumeCounts() {
	var sizes recentSizes
	var held agenda
	var used uint64
	capacity := d.peakSince(0)
	own := map[string]recentSizes{}
	for _, n := range d.needs {
		for len(held) > 0 && held.first() <= n.at {
			used -= held.take().need.last().weight
		}
		if n.began != 0 {
			own[n.ask.User] = own[n.ask.User].with(n.last().weight)
			sizes = sizes.with(n.last().weight)
		}
		free := less(capacity, used)
		for k := range len(n.again) + 1 {
			if a := n.nth(k); a.ask.Count == 0 && a.code == refusals.PoolFull {
				a.weight = cmp.Or(own[n.ask.User].above(free), sizes.above(free), sizes.above(0), 1)
			}
		}
		if n.began != 0 {
			used += n.last().weight
			held.add(cmp.Or(n.ended, latest), n)
		}
	}
}

// recentSizes has the size of the latest checkout last, and before it each earlier one that was larger.
type recentSizes []uint64

func (s recentSizes) with(size uint64) recentSizes {
	for len(s) > 0 && s[len(s)-1] <= size {
		s = s[:len(s)-1]
	}
	return append(s, size)
}

// above returns the size of the latest checkout that was larger than some seats, or 0.
func (s recentSizes) above(seats uint64) uint64 {
	for _, size := range slices.Backward(s) {
		if size > seats {
			return size
		}
	}
	return 0
}
