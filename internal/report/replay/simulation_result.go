package replay

import (
	"cmp"
	"slices"

	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/events"
	"github.com/licet/licet/internal/report/internal/calc"
)

// This file sums up who had to wait in a finished replay. A request's times, such as replayGrantedMs, are Unix
// milliseconds, and 0 for what never happened. replayServedMs is when its user got a seat, possibly through another of
// their requests.

// sumResults fills in the Scenario. It goes from the newest request to the oldest, for two reasons. A retry can then
// pass its result to the earlier request that it repeats, before that one is counted. And the totals for the recent
// weeks are simply the running totals at the oldest request of those weeks.
func (s *simulation) sumResults() {
	for _, request := range slices.Backward(s.Requests) {
		if earlier := request.retryOf; earlier != nil && earlier.replayServedMs == 0 {
			earlier.replayServedMs = request.replayServedMs
			earlier.replayEndedMs = request.replayEndedMs
		}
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
	// So far, the waiting times are totals. Turn them into averages.
	s.AverageWaitSeconds /= float64(max(s.ServedFromQueue, 1))
	s.JobWaitSeconds /= float64(max(s.Jobs, 1))
	s.recentService.JobWaitSeconds /= float64(max(s.recentService.jobs, 1))
}

// countDelayed adds a request that got no seat at once to the results. Batch jobs are expected to wait, so they are
// counted apart from people.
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
			s.blockedByReservation += oneIfUnserved
		case refusals.LimitReached, refusals.LimitTooSmall, refusals.CountAboveLimit:
			s.blockedByLimit += oneIfUnserved
		default:
		}
	}
}
