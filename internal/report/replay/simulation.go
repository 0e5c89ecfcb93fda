package replay

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/events"
)

// A Request has both what really happened (such as grantedMs), and what happens in the current replay (such as
// replayGrantedMs). If Ann is denied at 9:00, 9:01 and 9:02, and gets a seat at 9:03, a replay with a seat more may
// grant the first checkout, and never sends the rest.

// ErrNoPool means that the audit trail does not contain the pool's definition.
var ErrNoPool = errors.New("the audit trail does not contain the pool's definition")

// requestsPerStep is the number of requests between two calls of Demand.PauseOrStop.
const requestsPerStep = 1024

// WhatIf replays the demand up to a time. The pool has its latest definition throughout, plus extraSeats, which may be
// negative.
func (d *Demand) WhatIf(extraSeats int64, until time.Time) (Scenario, error) {
	return d.Simulate(extraSeats, until, d.AllowsFastReplay())
}

// Simulate is like WhatIf, but lets the caller choose the fast allocator, which ignores the pool's rules.
func (d *Demand) Simulate(extraSeats int64, until time.Time, fast bool) (Scenario, error) {
	if err := d.finalise(); err != nil {
		return Scenario{}, err
	}
	if d.Definition == nil {
		return Scenario{}, ErrNoPool
	}
	size := int64(d.CurrentSeats()) + extraSeats //nolint:gosec // G115: a quantity is far below 2^63
	if size < 1 {
		return Scenario{}, fmt.Errorf("a change of %+d would leave none of the %d seats", extraSeats, d.CurrentSeats())
	}
	run := &simulation{
		Demand:   d,
		Scenario: Scenario{SeatChange: extraSeats, Size: uint64(size)},
		untilMs:  until.UnixMilli(),
	}
	if len(d.Requests) == 0 {
		return run.Scenario, nil
	}
	run.nowMs = d.Requests[0].AtMs
	if fast {
		run.allocator = &fastAllocator{pool: d.resizedPool(run.Size)}
	} else {
		run.allocator = newStateAllocator(run, d.resizedPool(run.Size))
	}
	run.replayRequests()
	run.sumResults()
	return run.Scenario, run.err
}

// simulation is one replay. It sends the recorded requests to an allocator in order of time.
type simulation struct {
	*Demand
	Scenario
	allocator allocator
	// releases has everything that can free seats, and retries has the denied requests that will try again.
	releases, retries schedule
	nowMs, untilMs    int64
	seatsHeld         uint64
	lastShortageDay   int64
	err               error
}

// replayState is what a replay needs to know about a request, beyond what was recorded.
type replayState struct {
	// holdMs is how long the request keeps its seats.
	holdMs int64
	// userDay is the number that NumberUserDays has given it.
	userDay int
	// assumedRetryPauseMs is for a request that really got a seat, but is denied in the replay. The audit trail can't
	// show what its user would have done, so the replay assumes retries at this interval, or none if it is 0.
	assumedRetryPauseMs int64
	CountsInResults     bool
	progress
}

// progress is how far a request has come in the current replay. Each time is 0 until the event has happened.
type progress struct {
	// attemptIndex is the current attempt, and checkoutsSent is how many of its checkouts were denied or skipped.
	attemptIndex, checkoutsSent int64
	firstDenial                 refusals.Code
	// A request ends when it gives up or checks in. replayServedMs is when its user got a seat: through this request, a
	// retry, or another request that has this one as its primary.
	replayQueuedMs, replayGrantedMs, replayServedMs, replayEndedMs int64
	// seatsWanted is how many seats or units its latest checkout takes.
	leaseOrTicketID, seatsWanted uint64
}

// allocator decides who gets seats in a replay.
type allocator interface {
	// checkOut returns why a request gets no seats at once, or "" if it does, and whether it was queued instead.
	checkOut(request *Request, checkout *fsmpb.Checkout) (reason refusals.Code, queued bool)
	// release checks in a request's seats, or gives up its ticket. With nil, it frees the seats whose linger has ended.
	release(request *Request)
	// serveNext gives seats to the next ticket that can have them. It returns nil if there is none.
	serveNext() *Request
}

// dependsOnUsage reports whether a checkout with this result could have ended differently with other seats in use. A
// replay decides only such checkouts again.
func dependsOnUsage(code refusals.Code) bool {
	return code == "" || code == refusals.PoolFull || code.Is(refusals.Scarce) ||
		code == refusals.LimitReached || code == refusals.SeatInUse || code == refusals.SeatOutOfService
}

func (s *simulation) replayRequests() {
	for i, request := range s.Requests {
		s.advanceTo(request.AtMs)
		if i%requestsPerStep == 0 && s.PauseOrStop != nil {
			s.err = cmp.Or(s.err, s.PauseOrStop())
		}
		request.progress = progress{}
		if request.retryOf != nil && request.retryOf.replayGrantedMs != 0 {
			// The earlier request succeeded in this replay, so its retry never happens.
			request.replayGrantedMs = request.retryOf.replayGrantedMs
			continue
		}
		s.tryCheckout(request)
	}
	s.advanceTo(s.untilMs)
}

// advanceTo runs the releases and retries that are due by a time. At the same moment, releases come first.
func (s *simulation) advanceTo(at int64) {
	for s.err == nil && min(s.releases.nextTime(), s.retries.nextTime()) <= at {
		s.nowMs = max(s.nowMs, min(s.releases.nextTime(), s.retries.nextTime()))
		if s.retries.nextTime() < s.releases.nextTime() {
			s.tryCheckout(s.retries.pop().request)
		} else {
			s.release(s.releases.pop())
		}
	}
	s.nowMs = max(s.nowMs, at)
}

// release ends a lease, a wait in the queue or a linger time, and gives the freed seats to the queue.
func (s *simulation) release(entry scheduled) {
	request := entry.request
	switch {
	case request == nil:
		// A linger time has ended, which concerns only the allocator.
	case request.replayEndedMs != 0:
		return // the request has already given up or checked in
	case request.replayGrantedMs == 0:
		request.replayEndedMs = s.nowMs // the user gives up waiting
	case entry.at == request.replayGrantedMs+request.holdMs:
		s.seatsHeld -= request.seatsWanted
		request.replayEndedMs = s.nowMs
		if lingerSeconds := s.Definition.Pool.Linger; lingerSeconds > 0 {
			s.releases.push(s.nowMs+1000*int64(lingerSeconds), nil)
		}
	default:
		return // the entry is for giving up in the queue, but the request has got its seats since
	}
	s.allocator.release(request)
	s.serveQueue()
}

func (s *simulation) serveQueue() {
	for request := s.allocator.serveNext(); request != nil; request = s.allocator.serveNext() {
		s.startLease(request)
	}
}

func (s *simulation) startLease(request *Request) {
	s.seatsHeld += request.seatsWanted
	s.PeakSeats = max(s.PeakSeats, s.seatsHeld)
	request.replayGrantedMs = s.nowMs
	if primary := cmp.Or(request.primary, request); primary.replayServedMs == 0 {
		primary.replayServedMs = s.nowMs
	}
	s.releases.push(s.nowMs+request.holdMs, request)
}

func (s *simulation) tryCheckout(request *Request) {
	attempt, _ := request.nextAttempt()
	// The recorded result stands, unless the number of seats could have changed it.
	code := attempt.denialCode
	queued := false
	request.seatsWanted = attempt.Quantity
	if attempt.wasQueued || dependsOnUsage(code) {
		code, queued = s.allocator.checkOut(request, attempt.checkout)
	}
	if request.firstDenial == "" {
		request.firstDenial = code
	}
	switch {
	case queued:
		request.replayQueuedMs = s.nowMs
		if request.grantedMs == 0 && request.dequeuedMs != 0 {
			// The user really gave up, and does so after the same time in the replay.
			s.releases.push(s.nowMs+max(request.dequeuedMs-request.queuedMs, 1), request)
		}
	case code == "":
		s.startLease(request)
	default:
		s.scheduleRetry(request, dependsOnUsage(code))
	}
	s.serveQueue()
}

// sumResults fills in the Scenario. Say that Ann is denied at 9:00, and her retry joins the queue at 9:05 and gets a
// seat at 9:20. Only her first request has CountsInResults. She has waited for 20 minutes (PeopleWaitSeconds), 15 of
// them in the queue (AverageWaitSeconds).
//
// It goes from the newest request to the oldest, so that a retry can pass its result to the request that it repeats
// before that one is counted. The totals for the recent weeks are then simply the running totals.
func (s *simulation) sumResults() {
	userDays := make([]uint8, s.userDayCount+1)
	byOutcome := [dayUnserved + 1]uint64{dayExcluded: uint64(len(userDays))}
	for _, request := range slices.Backward(s.Requests) {
		if earlier := request.retryOf; earlier != nil && earlier.replayServedMs == 0 {
			earlier.replayServedMs = request.replayServedMs
			earlier.replayEndedMs = request.replayEndedMs
		}
		// The queue's statistics include retries, because the retry may be the only request that queued, as for Ann.
		servedFromQueue := request.replayQueuedMs != 0 && request.replayGrantedMs != 0
		if servedFromQueue && (request.CountsInResults || request.retryOf != nil) {
			s.ServedFromQueue++
			s.AverageWaitSeconds += float64(request.replayGrantedMs-request.replayQueuedMs) / 1000
		}
		if !request.CountsInResults {
			continue
		}
		s.RequestCount++
		s.Jobs += core.OneIf(request.isJob)
		outcome := dayServed
		if request.firstDenial != "" {
			outcome = s.countDelayed(request)
		}
		if worst := &userDays[request.userDay]; !request.isJob && outcome > *worst {
			byOutcome[*worst]--
			byOutcome[outcome]++
			*worst = outcome
			s.UnservedUserDays = byOutcome[dayUnserved]
			s.UserDays = byOutcome[dayServed] + s.UnservedUserDays
		}
		if s.untilMs-request.AtMs < core.RecentTime.Milliseconds() {
			s.Recent = s.Service
		}
	}
	// Despite their meaning in the report, these three hold totals until here. PeopleWaitSeconds remains a total.
	s.AverageWaitSeconds /= float64(max(s.ServedFromQueue, 1))
	s.JobWaitSeconds /= float64(max(s.Jobs, 1))
	s.Recent.JobWaitSeconds /= float64(max(s.Recent.Jobs, 1))
}

// countDelayed adds a request that got no seat at once to the results, and returns its outcome for a user-day.
//
// A person who waits can't work. They count as unserved if they got no seat within s.AllowedWait: in Unserved if seats
// were lacking (a shortage), and in BlockedByRules if a rule, such as a limit per user, denied them. A batch job is
// expected to wait, so only the length of its wait counts, and whether it gave up.
func (s *simulation) countDelayed(request *Request) uint8 {
	shortage := events.IsShortage(request.firstDenial)
	setAside := dayByRule[request.firstDenial] == dayUnserved
	if request.day() != s.lastShortageDay && (request.replayQueuedMs != 0 || shortage || setAside) {
		s.lastShortageDay = request.day()
		s.ShortageDays++
	}
	// A wait ends when the request is served, or else when it gives up, or else with the replay.
	secondsWaited := func(servedMs int64) float64 {
		return float64(cmp.Or(servedMs, request.replayEndedMs, s.untilMs)-request.AtMs) / 1000
	}
	late := s.outcomeOf(request, request.replayServedMs, s.untilMs) == unserved
	switch {
	case request.isJob && (shortage || request.firstDenial == refusals.SeatsReserved):
		// The job lacked seats, because they were taken or reserved for others. Each job needs its own seat, so a seat
		// for another of the user's requests doesn't end its wait.
		s.JobWaitSeconds += secondsWaited(request.replayGrantedMs)
		s.JobsLost += core.OneIf(request.replayGrantedMs == 0 && request.replayEndedMs != 0)
	case request.isJob:
		// More seats would not have helped this job.
	case shortage:
		s.PeopleWaitSeconds += secondsWaited(request.replayServedMs)
		if late {
			s.Unserved++
			return dayUnserved
		}
	case late:
		s.BlockedByRules++
		if s.BlockedBySetting == nil {
			s.BlockedBySetting = map[string]uint64{}
		}
		s.BlockedBySetting[events.SettingByDenial[request.firstDenial]]++
		return dayByRule[request.firstDenial]
	}
	return dayServed
}

var dayByRule = map[refusals.Code]uint8{
	refusals.SeatsReserved: dayUnserved, refusals.BorrowLowWater: dayUnserved,
	refusals.LimitReached: dayServed, refusals.LimitTooSmall: dayServed, refusals.CountAboveLimit: dayServed,
}

// Suppose that a program asked each minute from 9:00 to 9:05, which is one attempt with 5 repeats. The replay has just
// denied the first checkout, and the next seat will be released at 9:03:30:
//
//	9:00              just denied
//	9:01, 9:02, 9:03  bound to be denied too, and skipped to save time
//	9:04, 9:05        may succeed, so countToSend is 2
//
// scheduleRetry counts four denials, sets checkoutsSent to 4, and schedules the checkout at 9:04.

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
		countToSend = current.checkoutsFrom(nextChanceMs, current.repeats-request.checkoutsSent)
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
	s.retries.push(current.AtMs-(countToSend-1)*current.intervalMs, request)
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

// Two denials and then a grant for one user and host normally count as one request. But they could also be three jobs
// that were started in parallel, which gives the recommendation its upper bound.
//
// With 20 denials before a typical grant, however, the jobs probably poll for a seat. Each grant is then one job, which
// may have been waiting since the denials began.

const (
	// pollingDenials is the average number of denials per grant above which jobs are assumed to poll for a seat.
	pollingDenials = 3
	// maxParallelJobs bounds the jobs that AsParallelJobs adds.
	maxParallelJobs = MaxRequests / 10
)

// jobSubmitter summarises the denials of a requester who often starts several programs at once.
type jobSubmitter struct {
	// served counts the requests that were denied and then granted, and denials the denials of all that didn't give up.
	served, denials int64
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
	// addJob adds a job that makes the request's last checkout once, and keeps its seats as long as the request would.
	addJob := func(request *Request, at int64) {
		job := &Request{attempt: *request.lastAttempt(), replayState: request.replayState, isJob: request.isJob}
		job.AtMs = at
		job.repeats = 0
		job.CountsInResults = d.includesAttempt(&request.attempt)
		parallel.Requests = append(parallel.Requests, job)
	}
	for _, request := range d.Requests {
		submitter := submitters[request.requester]
		switch {
		case submitter == nil || len(parallel.Requests) > len(d.Requests)+maxParallelJobs:
			parallel.Requests = append(parallel.Requests, request)
		case submitter.served > 0 && submitter.denials > pollingDenials*submitter.served && !request.gaveUp():
			// So many denials for each grant mean that the jobs poll for a seat. This one may therefore have waited
			// since the shortage began.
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

func (d *Demand) findJobSubmitters() map[*requester]*jobSubmitter {
	submitters := map[*requester]*jobSubmitter{}
	for _, request := range d.Requests {
		who := request.requester
		isRepeated := len(request.laterAttempts) > 0 || request.retryOf != nil
		if !isRepeated || !who.isFrequent(who.parallelStarts) {
			continue
		}
		submitter := core.Entry(&submitters, who)
		if !request.gaveUp() {
			submitter.denials += request.countCheckouts() - 1 // every checkout before the last was denied
		}
		if request.grantedMs != 0 {
			submitter.served++
		}
	}
	return submitters
}

// trackShortage updates the current shortage with a request. It returns when that shortage began, or the request's own
// time if there was none. Call it in order of time.
func (s *jobSubmitter) trackShortage(request *Request) int64 {
	if request.retryOf == nil && request.AtMs > s.shortageEndMs+promptRetryWindow.Milliseconds() {
		s.shortageStartMs = request.AtMs
	}
	if request.denialCode != "" || request.retryOf != nil {
		s.shortageEndMs = request.lastAttempt().AtMs
	}
	return s.shortageStartMs
}
