package report

import (
	"cmp"
	"slices"
)

// Repeated denials of one user on one host normally count as retries of one request. They could also be separate jobs
// that were started in parallel. This file builds the demand for that case, which gives a recommendation its upper
// bound.

const (
	// pollingDenials is the average number of denials before a checkout from which jobs are taken to poll.
	pollingDenials = 3
	// maxParallel bounds the jobs that asParallel adds.
	maxParallel = MaxNeeds / 10
)

// jobStream is what a requester's denials show, if it often starts several programs at once.
type jobStream struct {
	// waits counts the needs that were denied and then served, and denials their attempts.
	waits, denials int64
	// from and until are the times of the current shortage.
	from, until int64
}

// asParallel returns the highest demand that the denials of such requesters allow, or nil if there are none. Jobs that
// poll may all have waited since the shortage began. Otherwise, each denial may have been another job.
func (d *Demand) asParallel() *Demand {
	streams := d.jobStreams()
	if len(streams) == 0 {
		return nil
	}
	other := *d
	other.needs = nil
	add := func(n *need, at int64) {
		job := &need{attempt: *n.last(), play: n.play, job: n.job}
		job.at = at
		job.repeats = 0
		job.counted = d.about(&n.attempt)
		other.needs = append(other.needs, job)
	}
	for _, n := range d.needs {
		switch s := streams[n.requester]; {
		case s == nil || len(other.needs) > len(d.needs)+maxParallel:
			other.needs = append(other.needs, n)
		case s.denials > pollingDenials*s.waits && s.waits > 0 && !n.gaveUp():
			// The jobs poll for a seat, so this one may have waited since the shortage began.
			if at := s.shortSince(n); !n.retried {
				add(n, at)
			}
		default:
			// Each attempt becomes a job, evenly spread between the first attempt and the last.
			for i := range min(n.attempts(), maxParallel) {
				add(n, n.at+(n.last().at-n.at)*i/max(n.attempts()-1, 1))
			}
		}
	}
	slices.SortStableFunc(other.needs, func(a, b *need) int { return cmp.Compare(a.at, b.at) })
	return &other
}

func (d *Demand) jobStreams() map[*requester]*jobStream {
	streams := map[*requester]*jobStream{}
	for _, n := range d.needs {
		r := n.requester
		if len(n.again) == 0 && n.retryOf == nil || !r.often(r.bursts) {
			continue
		}
		streams[r] = cmp.Or(streams[r], new(jobStream))
		if !n.gaveUp() {
			streams[r].denials += n.attempts() - 1
		}
		if n.began != 0 {
			streams[r].waits++
		}
	}
	return streams
}

// shortSince returns when the shortage began in which a need was made, or else the need's own time.
func (s *jobStream) shortSince(n *need) int64 {
	if n.retryOf == nil && n.at > s.until+promptRetry.Milliseconds() {
		s.from = n.at
	}
	if n.code != "" || n.retryOf != nil {
		s.until = n.last().at
	}
	return s.from
}
