package replay

import (
	"slices"

	"github.com/licet/licet/internal/report/internal/calc"
)

// A replay of a pool's recorded requests (its Demand) must not count a retry as new work. LinkRetries finds the retries
// of each requester. This file finds those that look like another requester's, because they come from another host.

// LinkRetriesAcrossHosts treats a request as a retry if its user has just given up on another host, as happens when a
// scheduler restarts a job. It returns how many retries it found.
func (d *Demand) LinkRetriesAcrossHosts() (linked int) {
	// The candidates are the requests that a user has recently given up and not yet retried, the oldest first.
	candidatesByUser := map[requesterKey][]*Request{}
	for _, request := range d.Requests {
		user := request.userKey()
		candidates := candidatesByUser[user]
		for len(candidates) > 0 && request.AtMs-candidates[0].lastAttempt().AtMs > likelyRetryWindow.Milliseconds() {
			candidates = candidates[1:]
		}
		if len(candidates) > 0 && request.retryOf == nil && request.mayBeRetryFromOtherHost(candidates[0]) {
			request.markAsRetryOf(candidates[0])
			candidates = candidates[1:]
			linked++
		}
		if request.gaveUp() {
			candidates = append(candidates, request)
		}
		if candidates != nil {
			candidatesByUser[user] = candidates
		}
	}
	return linked
}

func (r *Request) mayBeRetryFromOtherHost(earlier *Request) bool {
	gaveUpMs := max(earlier.lastAttempt().AtMs, earlier.dequeuedMs)
	return r.requester != earlier.requester && gaveUpMs <= r.AtMs && r.mayBeRetryOf(earlier)
}

// userKey returns the requester's key without the host.
func (r *Request) userKey() requesterKey {
	return requesterKey{r.checkout.Product, r.checkout.User, r.checkout.Project, r.checkout.Seat, r.checkout.Job}
}

// retriesChangeHosts reports whether denied users seem to retry from other hosts. The sign is that their pause after
// giving up on a host is less than half of their pause after a successful checkout.
func (d *Demand) retriesChangeHosts() bool {
	type pauseSum struct{ count, ms float64 }
	type history struct {
		nextRequestMs                int64
		afterGivingUp, afterCheckout pauseSum
	}
	var users []*history
	byName := map[string]*history{}
	// Go backwards, so that the time of each user's next request is already known.
	for _, request := range slices.Backward(d.Requests) {
		user := byName[request.checkout.User]
		if user == nil {
			user = &history{nextRequestMs: calc.EndOfTimeMs}
			byName[request.checkout.User] = user
			users = append(users, user)
		}
		pause := float64(min(user.nextRequestMs-request.AtMs, likelyRetryWindow.Milliseconds()))
		if request.gaveUp() {
			user.afterGivingUp.count++
			user.afterGivingUp.ms += pause
		} else if request.gotSeatAtOnce() {
			user.afterCheckout.count++
			user.afterCheckout.ms += pause
		}
		user.nextRequestMs = request.AtMs
	}
	// expectedMs is the total if each pause after giving up were the user's average pause after a checkout.
	var observedMs, expectedMs float64
	for _, user := range users {
		observedMs += user.afterGivingUp.ms
		expectedMs += user.afterGivingUp.count * user.afterCheckout.ms / max(user.afterCheckout.count, 1)
	}
	return 2*observedMs < expectedMs
}
