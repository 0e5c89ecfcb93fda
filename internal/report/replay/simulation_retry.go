package replay

// This file decides when a request tries again, after a replay of the recorded demand has denied it.
//
// A Request consists of attempts. An attempt is a series of 1+repeats identical checkouts, intervalMs apart, and its
// AtMs is the time of the last one. For example, a program that was denied at 9:00, 9:01 and 9:02 made one attempt with
// two repeats, at 9:02. The request's attemptIndex and checkoutsSent say how far the replay has come.

// scheduleRetry schedules the next checkout of a denied request, or lets it give up. needsRelease is true if the denial
// was due to the seats in use.
//
// To save time, it skips the checkouts that are bound to be denied too. For example, if a program retries every second
// and the next seat is released in an hour, that hour's checkouts are counted as denials without being sent.
func (s *simulation) scheduleRetry(request *Request, needsRelease bool) {
	earliestChance := s.nowMs
	worthSending := int64(0) // if no release can help, all repeats of the denied checkout would be denied too
	current, recorded := request.nextAttempt()
	if needsRelease {
		earliestChance = min(s.releases.nextTime(), s.untilMs+1)
		repeatsLeft := current.repeats - request.checkoutsSent
		worthSending = current.checkoutsFrom(earliestChance, repeatsLeft)
	}
	s.skipCheckouts(request, current, recorded, worthSending)

	// Go on to the later attempts, until one has a checkout that is worth sending.
	for worthSending <= 0 {
		previous := current
		request.attemptIndex++
		request.checkoutsSent = 0
		current, recorded = request.nextAttempt()
		if current == nil {
			request.replayEndedMs = min(previous.AtMs, s.untilMs)
			return
		}
		// A different checkout may succeed at any time, but the same one has to wait for its chance.
		worthSending = 1 + current.repeats
		if current.checkout == previous.checkout {
			worthSending = current.checkoutsFrom(earliestChance, worthSending)
		}
		s.skipCheckouts(request, current, recorded, worthSending)
	}
	// The checkouts to send are the last ones of the attempt, so count back from its end.
	nextCheckoutMs := current.AtMs - (worthSending-1)*current.intervalMs
	s.retries.push(nextCheckoutMs, request)
}

// nextAttempt returns the attempt that a request has reached in the replay, or nil if its user gives up. recorded is
// false for the retries that the replay assumes after the recorded attempts.
func (r *Request) nextAttempt() (next *attempt, recorded bool) {
	switch last := int64(len(r.laterAttempts)); {
	case r.attemptIndex <= last:
		return r.attemptAt(int(r.attemptIndex)), true
	case r.attemptIndex == last+1 && r.assumedRetryPauseMs > 0:
		// The user retries until their patience ends, and at least once. The last recorded checkout has already used up
		// one interval of that patience.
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

// skipCheckouts advances a request within its current attempt, until only the given number of checkouts remain. The
// checkouts that it passes count as denials, if they were recorded and belong in the report.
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
