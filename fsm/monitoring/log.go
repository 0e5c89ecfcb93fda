package monitoring

import (
	"strings"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/fsm/store"
)

// licet observes another license server by reading its status at intervals, and mirrors each of its checkouts as an
// external lease. Only the status decides who has seats, so an event that is missing from the server's log does no
// lasting harm. The log adds what happened between two observations: denials, checkouts that were too short for any
// status to show, and the exact times of the other checkouts (rule O8). A cursor records how far the log was read.

// MaxLogEvents and MaxLogCursor limit the log in one observation.
const MaxLogEvents, MaxLogCursor = 4000, 2048

// The kinds of events in a log.
const (
	LogOut, LogIn          = "out", "in"
	LogQueued, LogDequeued = "queued", "dequeued"
	// LogNoSeat is a denial for lack of seats, and LogDenied one for any other reason. After LogSubstituted, the
	// program got another feature instead.
	LogNoSeat, LogDenied, LogSubstituted = "no_seat", "denied", "substituted"
)

// LogKinds returns the kinds of events in a log.
func LogKinds() []string {
	return []string{LogOut, LogIn, LogQueued, LogDequeued, LogNoSeat, LogDenied, LogSubstituted}
}

// The reasons for a monitored server's denials, besides PoolFull. They appear only in the history.
const (
	DeniedByServer refusals.Code = "denied_by_server"
	Substituted                  = seats.Substituted
)

// cursorRefusal refuses a log that doesn't continue from the stored cursor, so that no event is recorded twice.
func (s *State) cursorRefusal(cmd *fsmpb.Observe) *fsmpb.Refusal {
	if cmd.Log == nil {
		return nil
	}
	if cursor, _ := s.FindLogCursor(cmd.Server); cursor.GetText() != cmd.Log.From {
		return refusals.New(refusals.LogCursorMoved, "server", cmd.Server)
	}
	return nil
}

// featureLogs holds the events of one observation that have yet to be recorded, by feature.
type featureLogs map[string][]*fsmpb.LogEvent

// take removes the events of a feature, and returns them.
func (logs featureLogs) take(feature string) []*fsmpb.LogEvent {
	events := logs[feature]
	delete(logs, feature)
	return events
}

// earliestEventMs returns the earliest wall time at which a server's new events can have happened.
func (s *State) earliestEventMs(server string) int64 {
	if cursor, _ := s.FindLogCursor(server); cursor != nil {
		return min(cursor.SinceMs, s.Now.WallMs)
	}
	return s.Now.WallMs
}

// eventsByFeature groups copies of an observation's events by feature, which is the server's word for a product. It
// clamps each event's time, so that a wrong clock at the observer can't put the event before the last reading of the
// log, before the feature's previous event, or into the future.
func (s *State) eventsByFeature(cmd *fsmpb.Observe) featureLogs {
	if cmd.Log == nil {
		return nil
	}
	logs := featureLogs{}
	earliestMs := s.earliestEventMs(cmd.Server)
	for _, e := range cmd.Log.Events {
		events := logs[e.Feature]
		notBeforeMs := earliestMs
		if len(events) > 0 {
			notBeforeMs = events[len(events)-1].AtMs
		}
		e = store.Clone(e)
		e.AtMs = min(max(e.AtMs, notBeforeMs), s.Now.WallMs)
		e.User = plain.Lower(e.User)
		logs[e.Feature] = append(events, e)
	}
	return logs
}

// finishLog is the last step of an observation. It records the events that are still in logs, because the observation
// didn't update their pools, and then moves the cursor.
func (s *State) finishLog(cmd *fsmpb.Observe, logs featureLogs) {
	if cmd.Log == nil {
		return
	}
	readUntilMs := s.logReadUntilMs(cmd)
	// Go through the events instead of the map, so that every node visits the features in the same order.
	for _, e := range cmd.Log.Events {
		if events := logs.take(e.Feature); len(events) > 0 {
			s.replayLogWithoutStatus(cmd.Server, e.Feature, events)
		}
	}
	// One of the server's pools stores the cursor.
	if _, p := s.FindLogCursor(cmd.Server); p != nil {
		s.SetLogCursor(p, &fsmpb.LogCursor{Text: strings.Clone(cmd.Log.To), SinceMs: readUntilMs})
	}
}

// replayLogWithoutStatus records the events of a feature, if a pool still monitors that feature.
func (s *State) replayLogWithoutStatus(server, feature string, events []*fsmpb.LogEvent) {
	p, exists := s.PoolTable.Get(seats.MonitoredPoolName(server, feature))
	if !exists || p.Monitoring.GetServer() != server || p.Monitoring.Ignored || s.PoolHasEnded(p) {
		return
	}
	// Without a status, there are no lists of ending and beginning leases either.
	s.replayLog(p, nil, events, nil, nil)
}

// logReadUntilMs returns the wall time up to which an observation has read the log. If there are events, that is the
// time of the latest one, because the observer may still be catching up.
func (s *State) logReadUntilMs(cmd *fsmpb.Observe) int64 {
	if len(cmd.Log.Events) == 0 {
		return s.Now.WallMs
	}
	latestMs := s.earliestEventMs(cmd.Server)
	for _, e := range cmd.Log.Events {
		latestMs = max(latestMs, e.AtMs)
	}
	return min(latestMs, s.Now.WallMs)
}

// LoggedRequest returns how the history records a log's event that is neither a checkout nor a check-in.
func LoggedRequest(kind string) (fsmpb.SeatEvent, refusals.Code) {
	switch kind {
	case LogQueued:
		return fsmpb.SeatEvent_SEAT_EVENT_QUEUEING_SEEN, refusals.PoolFull
	case LogDequeued:
		return fsmpb.SeatEvent_SEAT_EVENT_DEQUEUEING_SEEN, ""
	case LogNoSeat:
		return fsmpb.SeatEvent_SEAT_EVENT_DENIAL_SEEN, refusals.PoolFull
	case LogSubstituted:
		return fsmpb.SeatEvent_SEAT_EVENT_DENIAL_SEEN, Substituted
	}
	return fsmpb.SeatEvent_SEAT_EVENT_DENIAL_SEEN, DeniedByServer
}
