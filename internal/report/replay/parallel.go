package replay

import (
	"cmp"
	"slices"
)

// A Demand is the list of requests that a simulation replays to recommend a number of seats. Suppose that a requester
// (a user on a host) is denied twice, and then granted a seat. These three checkouts normally count as one request for
// a seat. But they could also be three jobs that were started in parallel. This file builds the demand for that case,
// which gives the recommendation its upper bound.
//
// With 20 denials before a typical grant, however, the jobs probably poll for a seat. Each grant is then one job, which
// may have been waiting since the denials began.
//
// A checkout that promptly follows a denial is one of the same request's laterAttempts. After a longer pause it is a
// new request, a retry, whose retryOf points to the denied one. So a request that lacked seats can end in these ways:
//
//	grantedMs != 0  it got a seat in the end
//	wasRetried      it got none, but a retry continues it
//	gaveUp()        it got none, and no retry followed

const (
	// pollingDenials is the average number of denials per grant above which jobs are assumed to poll for a seat.
	pollingDenials = 3
	// maxParallelJobs bounds the jobs that AsParallelJobs adds.
	maxParallelJobs = MaxRequests / 10
)

// jobSubmitter summarises the denials of a requester who often starts several programs at once.
type jobSubmitter struct {
	// servedRequests counts the requests that were denied and then granted. denials counts the denials on the way, and
	// so leaves out the requests that gave up.
	servedRequests, denials int64
	// The latest shortage is a run of this requester's denials without a long pause; see trackShortage.
	shortageStartMs, shortageEndMs int64
}

// AsParallelJobs returns the demand as it would be if repeated denials were parallel jobs. It only changes requesters
// who often start several programs at once, and returns nil if there are none.
func (d *Demand) AsParallelJobs() *Demand {
	submitters := d.findJobSubmitters()
	if len(submitters) == 0 {
		return nil
	}
	parallel := *d
	parallel.Requests = nil
	// addJob adds a job that makes the request's last checkout once, at the given time. The job keeps its seats for as
	// long as the request would (replayState), and counts in the results if the request is in the report's scope.
	addJob := func(request *Request, at int64) {
		job := &Request{attempt: *request.lastAttempt(), replayState: request.replayState, isJob: request.isJob}
		job.AtMs = at
		job.repeats = 0
		job.CountsInResults = d.includesAttempt(&request.attempt)
		parallel.Requests = append(parallel.Requests, job)
	}
	for _, request := range d.Requests {
		submitter := submitters[request.requester]
		limitReached := len(parallel.Requests) > len(d.Requests)+maxParallelJobs
		switch {
		case submitter == nil || limitReached:
			parallel.Requests = append(parallel.Requests, request)
		case submitter.pollsForSeats() && !request.gaveUp():
			// The jobs poll for a seat, so this one may have waited since the shortage began.
			at := submitter.trackShortage(request)
			if !request.wasRetried { // a chain of retries is one job, which its last request adds
				addJob(request, at)
			}
		default:
			// Each attempt becomes a job, evenly spread between the first attempt and the last.
			checkouts := request.countCheckouts()
			lengthMs := request.lastAttempt().AtMs - request.AtMs
			for i := range min(checkouts, maxParallelJobs) {
				addJob(request, request.AtMs+lengthMs*i/max(checkouts-1, 1))
			}
		}
	}
	slices.SortStableFunc(parallel.Requests, func(a, b *Request) int { return cmp.Compare(a.AtMs, b.AtMs) })
	return &parallel
}

// findJobSubmitters finds the requesters who were denied repeatedly, and who often start several programs at once.
func (d *Demand) findJobSubmitters() map[*requester]*jobSubmitter {
	submitters := map[*requester]*jobSubmitter{}
	for _, request := range d.Requests {
		who := request.requester
		isRepeated := len(request.laterAttempts) > 0 || request.retryOf != nil
		// parallelStarts counts the programs that were started just after another, which still had its seats. They are
		// frequent if that happens after more than a fifth of the grants.
		if !isRepeated || !who.isFrequent(who.parallelStarts) {
			continue
		}
		submitter := submitters[who]
		if submitter == nil {
			submitter = new(jobSubmitter)
			submitters[who] = submitter
		}
		if !request.gaveUp() {
			submitter.denials += request.countCheckouts() - 1 // every checkout before the last was denied
		}
		if request.grantedMs != 0 {
			submitter.servedRequests++
		}
	}
	return submitters
}

// trackShortage updates the current shortage with a request. It returns when that shortage began, or the request's own
// time if there was none. Call it in order of time.
func (s *jobSubmitter) trackShortage(request *Request) int64 {
	isRetry := request.retryOf != nil
	lastShortageIsOver := request.AtMs > s.shortageEndMs+promptRetryWindow.Milliseconds()
	if !isRetry && lastShortageIsOver {
		s.shortageStartMs = request.AtMs
	}
	if request.denialCode != "" || isRetry {
		s.shortageEndMs = request.lastAttempt().AtMs
	}
	return s.shortageStartMs
}

// pollsForSeats reports whether the jobs are denied so often before each grant that they seem to retry in a loop.
func (s *jobSubmitter) pollsForSeats() bool {
	return s.servedRequests > 0 && s.denials > pollingDenials*s.servedRequests
}
