package replay

import (
	"cmp"
	"slices"

	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/events"
	"github.com/licet/licet/internal/report/internal/calc"
)

// A replay answers the question "what if we had 25 seats?" by running the recorded requests again with that many seats.
// This file sums up who had to wait, in the fields of the Scenario that simulation embeds.
//
// A request has these times, in Unix milliseconds, or 0 for what never happened:
//
//	AtMs             its first attempt
//	replayQueuedMs   it joined the queue
//	replayGrantedMs  this very request got a seat
//	replayServedMs   its user got a seat, through this request, a retry, or another one that waited alongside it
//	replayEndedMs    it ended; without a seat, this is when it gave up
//
// For example, Ann is denied at 9:00. Her retry joins the queue at 9:05, and gets a seat at 9:20. She needed only one
// seat, so only her first request has CountsInResults, and it is served at 9:20. She has waited for 20 minutes
// (PeopleWaitSeconds), 15 of them in the queue (AverageWaitSeconds). Requests outside the report's period don't count.

// sumResults fills in the Scenario. It goes from the newest request to the oldest, for two reasons. A retry can then
// pass its result to the earlier request that it repeats, before that one is counted. And the totals for the recent
// weeks are simply the running totals at the oldest request of those weeks.
func (s *simulation) sumResults() {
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
		s.Jobs += calc.OneIf(request.isJob)
		if request.firstDenial != "" {
			s.countDelayed(request)
		}
		isRecent := s.untilMs-request.AtMs < core.RecentWeeks*calc.Week.Milliseconds()
		if isRecent {
			s.recentService = s.ServiceLevel()
		}
	}
	// Despite their meaning in the report, these three hold totals until here. PeopleWaitSeconds remains a total.
	s.AverageWaitSeconds /= float64(max(s.ServedFromQueue, 1))
	s.JobWaitSeconds /= float64(max(s.Jobs, 1))
	s.recentService.JobWaitSeconds /= float64(max(s.recentService.jobs, 1))
}

// countDelayed adds a request that got no seat at once to the results.
//
// A person who waits can't work. They count as unserved if they got no seat within s.AllowedWait: in Unserved if seats
// were lacking (a shortage), and in BlockedByRules if a rule, such as a limit per user, denied them. A batch job is
// expected to wait, so only the length of its wait counts, and whether it gave up.
func (s *simulation) countDelayed(request *Request) {
	date := request.AtMs / calc.Day.Milliseconds()
	shortage := events.IsShortage(request.firstDenial)
	wasQueued := request.replayQueuedMs != 0
	if date != s.lastShortageDay && (wasQueued || shortage) {
		s.lastShortageDay = date
		s.shortageDays++
	}
	// A wait ends when the request is served, or else when it gives up, or else with the replay.
	secondsWaited := func(servedMs int64) float64 {
		return float64(cmp.Or(servedMs, request.replayEndedMs, s.untilMs)-request.AtMs) / 1000
	}
	oneIfUnserved := calc.OneIf(s.outcomeOf(request, request.replayServedMs, s.untilMs) == unserved)
	switch {
	case request.isJob && (shortage || request.firstDenial == refusals.SeatsReserved):
		// The job lacked seats, because they were taken or reserved for others. Each job needs its own seat, so a seat
		// for another of the user's requests doesn't end its wait.
		s.JobWaitSeconds += secondsWaited(request.replayGrantedMs)
		s.JobsLost += calc.OneIf(request.replayGrantedMs == 0 && request.replayEndedMs != 0)
	case request.isJob:
	// More seats would not have helped this job.
	case shortage:
		s.Unserved += oneIfUnserved
		s.PeopleWaitSeconds += secondsWaited(request.replayServedMs)
	default:
		s.BlockedByRules += oneIfUnserved
		switch request.firstDenial {
		case refusals.SeatsReserved, refusals.BorrowLowWater:
			// Seats were set aside, either for other users or for online use instead of borrowing (BorrowLowWater).
			s.blockedByReservation += oneIfUnserved
		case refusals.LimitReached, refusals.LimitTooSmall, refusals.CountAboveLimit:
			s.blockedByLimit += oneIfUnserved
		default:
		}
	}
}
