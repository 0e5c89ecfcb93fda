package replay

// A replay runs a pool's recorded requests again with another number of seats. This file decides when a request that
// the replay has denied tries again.
//
// A Request consists of attempts. An attempt is a series of 1+repeats identical checkouts, intervalMs apart, and its
// AtMs is the time of the last one. Suppose that a program asked each minute from 9:00 to 9:05, so repeats is 5. The
// replay has just denied the first checkout, and the next seat will be released at 9:03:30:
//
//	9:00              just denied
//	9:01, 9:02, 9:03  bound to be denied too, and skipped to save time
//	9:04, 9:05        may succeed, so countToSend is 2
//
// scheduleRetry counts four denials, and schedules the checkout at 9:04. Two fields hold the request's position:
//
//	attemptIndex   the attempt that it has reached, which nextAttempt returns without advancing
//	checkoutsSent  how many checkouts of that attempt are dealt with, whether denied or skipped: 0 before, 4 after

// scheduleRetry schedules a denied request's next checkout that may succeed, or lets the request give up if there is
// none. needsRelease is true if the denial was due to the seats in use.
func (s *simulation) scheduleRetry(request *Request, needsRelease bool) {
	nextChanceMs := s.nowMs
	countToSend := int64(0) // if no release can help, all repeats of the denied checkout would be denied too
	current, recorded := request.nextAttempt()
	if needsRelease {
		// Without a release before the replay ends at untilMs, the next chance lies just beyond that end.
		nextChanceMs = min(s.releases.nextTime(), s.untilMs+1)
		// Of the 1+repeats checkouts, checkoutsSent were done earlier, and one has just been denied.
		repeatsLeft := current.repeats - request.checkoutsSent
		countToSend = current.checkoutsFrom(nextChanceMs, repeatsLeft)
	}
	s.skipCheckouts(request, current, recorded, countToSend)

	// Go on to the later attempts, until one has a checkout that is worth sending.
	for countToSend <= 0 {
		previous := current
		request.attemptIndex++
		request.checkoutsSent = 0
		current, recorded = request.nextAttempt()
		if current == nil {
			request.replayEndedMs = min(previous.AtMs, s.untilMs)
			return
		}
		// A different checkout may succeed at any time, but the same one has to wait for its chance.
		countToSend = 1 + current.repeats
		if current.checkout == previous.checkout {
			countToSend = current.checkoutsFrom(nextChanceMs, countToSend)
		}
		s.skipCheckouts(request, current, recorded, countToSend)
	}
	// The checkouts to send are the last ones of the attempt, so count back from its end.
	nextCheckoutMs := current.AtMs - (countToSend-1)*current.intervalMs
	s.retries.push(nextCheckoutMs, request)
}

// nextAttempt returns the attempt that a request has reached in the replay, or nil if its user gives up. recorded is
// false for the retries that the replay assumes after the recorded attempts.
func (r *Request) nextAttempt() (next *attempt, recorded bool) {
	switch last := int64(len(r.laterAttempts)); {
	case r.attemptIndex <= last:
		return r.attemptAt(int(r.attemptIndex)), true
	case r.attemptIndex == last+1 && r.assumedRetryPauseMs > 0:
		// The request really got a seat, so no record says how its user would react to a denial. Assume that they retry
		// at least once, and until their patience of 30 minutes ends. With pauses of 10 minutes, they retry after 10
		// and 20 minutes, and give up at 30.
		retries := max(1, patienceMs/r.assumedRetryPauseMs-1)
		return &attempt{
			checkout:   r.lastAttempt().checkout,
			Quantity:   r.lastAttempt().Quantity,
			AtMs:       r.lastAttempt().AtMs + retries*r.assumedRetryPauseMs,
			intervalMs: r.assumedRetryPauseMs,
			repeats:    retries - 1,
		}, false
	}
	return nil, false
}

// skipCheckouts advances a request within its current attempt, until only the given number of checkouts remain. It
// counts those that it passes as denials, including one that has just been denied. It leaves out assumed retries,
// attempts outside the report, and attempts that were originally denied for a reason that no free seat would change.
func (s *simulation) skipCheckouts(request *Request, current *attempt, recorded bool, remaining int64) {
	done := 1 + current.repeats - remaining
	if recorded && dependsOnUsage(current.denialCode) && s.includesAttempt(current) {
		s.Denials += uint64(max(0, done-request.checkoutsSent))
	}
	request.checkoutsSent = done
}

// checkoutsFrom returns how many of the attempt's last n checkouts happen at or after fromMs.
func (a *attempt) checkoutsFrom(fromMs, n int64) int64 {
	switch {
	case a.AtMs < fromMs:
		return 0
	case a.intervalMs > 0:
		return min(n, (a.AtMs-fromMs)/a.intervalMs+1)
	}
	return n
}
