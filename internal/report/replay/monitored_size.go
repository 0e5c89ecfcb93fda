package replay

import (
	"cmp"
	"slices"

	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/internal/report/internal/calc"
)

// The log of a monitored server, such as FlexNet, may not say how many seats a denied checkout asked for (its size). A
// simulation needs that number, so this file guesses it (rule O8). A request consists of a user's first attempt to get
// seats and their retries.

// assumeDeniedSizes guesses how many seats a denied request asked for, if the log doesn't say. It goes through the
// requests in order, and keeps track of the free seats and of the sizes of recent checkouts.
func (d *Demand) assumeDeniedSizes() {
	var allSizes recentSizes
	// held has the active leases by the time at which they end, and used counts their seats.
	var held schedule
	var used uint64
	// Take the highest use ever seen for the server's number of seats.
	capacity := d.peakSince(0)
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
		request.guessDeniedSizes(calc.SubOrZero(capacity, used), sizesByUser[user], allSizes)
		if granted {
			used += request.lastAttempt().Quantity
			held.push(cmp.Or(request.releasedMs, calc.EndOfTimeMs), request)
		}
	}
}

// guessDeniedSizes sets the Quantity of each denied attempt whose size the log omits. The attempt must have asked for
// more than were free. The guess is the size of the same user's latest checkout that was so large, or else that of
// anybody's. Failing that, it is the size of the latest checkout, or 1.
func (r *Request) guessDeniedSizes(free uint64, userSizes, allSizes recentSizes) {
	for i := range len(r.laterAttempts) + 1 {
		attempt := r.attemptAt(i)
		if attempt.checkout.Count == 0 && attempt.denialCode == refusals.PoolFull {
			attempt.Quantity = cmp.Or(
				userSizes.latestAbove(free), allSizes.latestAbove(free), allSizes.latestAbove(0), 1)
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
