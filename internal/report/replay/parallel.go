package replay

import (
	"cmp"
	"slices"
)

// Repeated denials of one user on one host normally count as retries of one request. They could also be separate jobs
// that were started in parallel. This file builds the demand for that case, which gives a recommendation its upper
// bound.

const (
	// pollingDenials is the average number of denials per checkout above which jobs are assumed to poll for a seat.
	pollingDenials = 3
	// maxParallelJobs bounds the jobs that AsParallelJobs adds.
	maxParallelJobs = MaxRequests / 10
)

// jobStream summarises the denials of a requester who often starts several programs at once.
type jobStream struct {
	// servedRequests counts the requests that were denied and then served, and denials their attempts.
	servedRequests, denials        int64
	shortageStartMs, shortageEndMs int64
}

// AsParallelJobs returns the demand as it would be if repeated denials were parallel jobs. It only changes requesters
// who often start several programs at once, and returns nil if there are none.
func (d *Demand) AsParallelJobs() *Demand {
	streams := d.jobStreams()
	if len(streams) == 0 {
		return nil
	}
	parallel := *d
	parallel.Requests = nil
	// addJob adds a job that makes the request's last checkout once, at the given time. The job counts in the results
	// if the original request does.
	addJob := func(request *Request, at int64) {
		job := &Request{attempt: *request.lastAttempt(), replayState: request.replayState, isJob: request.isJob}
		job.AtMs = at
		job.repeats = 0
		job.CountsInResults = d.includesAttempt(&request.attempt)
		parallel.Requests = append(parallel.Requests, job)
	}
	for _, request := range d.Requests {
		stream := streams[request.requester]
		limitReached := len(parallel.Requests) > len(d.Requests)+maxParallelJobs
		switch {
		case stream == nil || limitReached:
			parallel.Requests = append(parallel.Requests, request)
		case stream.pollsForSeats() && !request.gaveUp():
			// The jobs poll for a seat, so this one may have waited since the shortage began.
			at := stream.trackShortage(request)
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

// jobStreams finds the requesters who were denied repeatedly, and who often start several programs at once.
func (d *Demand) jobStreams() map[*requester]*jobStream {
	streams := map[*requester]*jobStream{}
	for _, request := range d.Requests {
		who := request.requester
		isRepeated := len(request.laterAttempts) > 0 || request.retryOf != nil
		if !isRepeated || !who.isFrequent(who.parallelStarts) {
			continue
		}
		stream := streams[who]
		if stream == nil {
			stream = new(jobStream)
			streams[who] = stream
		}
		if !request.gaveUp() {
			stream.denials += request.countCheckouts() - 1 // every checkout before the last was denied
		}
		if request.grantedMs != 0 {
			stream.servedRequests++
		}
	}
	return streams
}

// trackShortage updates the current shortage with a request. It returns when that shortage began, or the request's own
// time if there was none. Call it in order of time.
func (s *jobStream) trackShortage(request *Request) int64 {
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

// pollsForSeats reports whether the jobs are denied so often before each checkout that they seem to retry in a loop.
func (s *jobStream) pollsForSeats() bool {
	return s.servedRequests > 0 && s.denials > pollingDenials*s.servedRequests
}
