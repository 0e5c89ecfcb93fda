package monitoring

import (
	"slices"
	"strings"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/fsm/person"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
	"github.com/licet/licet/fsm/usage"
)

// Only the status decides who has seats, so an event that is missing from the log does no lasting harm (rule O8).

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
	Substituted                  = usage.Substituted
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
	// If there are events, the log has been read only up to the latest, because the observer may still be catching up.
	readUntilMs := s.Now.WallMs
	if len(cmd.Log.Events) > 0 {
		latestMs := slices.Max(lists.Map(cmd.Log.Events, (*fsmpb.LogEvent).GetAtMs))
		readUntilMs = min(max(latestMs, s.earliestEventMs(cmd.Server)), s.Now.WallMs)
	}
	// Go through the events instead of the map, so that every node visits the features in the same order.
	for _, e := range cmd.Log.Events {
		events := logs.take(e.Feature)
		if len(events) == 0 {
			continue
		}
		if p := s.poolOfFeature(cmd.Server, e.Feature); p != nil && !p.Monitoring.Ignored && !s.PoolHasEnded(p) {
			s.replayLog(p, nil, events, nil, nil)
		}
	}
	// One of the server's pools stores the cursor.
	if _, p := s.FindLogCursor(cmd.Server); p != nil {
		s.pools().SetLogCursor(p, &fsmpb.LogCursor{Text: strings.Clone(cmd.Log.To), SinceMs: readUntilMs})
	}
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

// replayLog ends and begins external leases in the order of a log, and records the log's denials and queue events.
// Leases that are not in the log end first and begin last, so that a seat which changes hands causes no false peak.
//
// status is the pool's part of the observation, or nil. ending has the leases that the status no longer shows, and
// beginning has the holders that are new in it.
func (s *State) replayLog(
	p *pools.Pool, status *fsmpb.ObservedFeature, log []*fsmpb.LogEvent,
	ending []*leases.Lease, beginning []externalHolder,
) {
	steps := make([]logStep, len(log)) // steps[i] is the effect of log[i]
	unloggedEnding, unloggedBeginning := matchLeasesWithEvents(log, steps, ending, beginning)
	if len(log) > 0 {
		pairShortCheckouts(log, steps, s.jobLogins(p))
	}
	for _, l := range unloggedEnding {
		s.EndLease(l, leases.CauseReturned, leases.ByHolder)
	}
	if len(log) > 0 {
		s.applyLogSteps(p, status, log, steps)
	}
	for _, holder := range unloggedBeginning {
		s.beginExternalLease(p, holder, s.Now.WallMs)
	}
}

// logStep is the effect of one logged event on the external leases.
type logStep struct {
	// endedLease is set for a check-in that ends a lease, and newHolder for a checkout that begins one.
	endedLease *leases.Lease
	newHolder  *externalHolder
	// checkInIndex is set for a short checkout, which no status has shown, to the index of its check-in. That index is
	// never 0, because the check-in comes after the checkout.
	checkInIndex int
}

// logHolder is the key that matches a lease with its lines in the log. It omits the host, because a log and a status
// may spell hosts differently.
type logHolder struct {
	user  string
	seats uint64
}

// matchLeasesWithEvents fills in steps. It matches each user's ending leases with their first check-ins in the log, and
// the beginning leases with their last checkouts. It returns the leases that have no event.
func matchLeasesWithEvents(log []*fsmpb.LogEvent, steps []logStep, ending []*leases.Lease, beginning []externalHolder) (
	unloggedEnding []*leases.Lease, unloggedBeginning []externalHolder,
) {
	// Both maps hold the indexes of the events that are not matched yet.
	checkIns := map[logHolder][]int{}
	checkouts := map[logHolder][]int{}
	for i, e := range log {
		key := logHolder{e.User, e.Seats}
		switch e.Kind {
		case LogIn:
			checkIns[key] = append(checkIns[key], i)
		case LogOut:
			checkouts[key] = append(checkouts[key], i)
		}
	}
	for _, l := range ending {
		key := logHolder{l.User, l.Held.Count}
		if len(checkIns[key]) == 0 {
			unloggedEnding = append(unloggedEnding, l)
			continue
		}
		steps[checkIns[key][0]].endedLease = l
		checkIns[key] = checkIns[key][1:]
	}
	for _, holder := range beginning {
		key := logHolder{holder.user, holder.seats}
		last := len(checkouts[key]) - 1
		if last < 0 {
			unloggedBeginning = append(unloggedBeginning, holder)
			continue
		}
		steps[checkouts[key][last]].newHolder = &holder
		checkouts[key] = checkouts[key][:last]
	}
	return unloggedEnding, unloggedBeginning
}

// pairShortCheckouts fills in the steps of checkouts that were checked in again before any status showed them. It skips
// the checkouts of jobs, because a job has a lease from licet and would otherwise count twice.
func pairShortCheckouts(log []*fsmpb.LogEvent, steps []logStep, jobLogins map[uint64]bool) {
	unpaired := map[logHolder][]int{}
	for i, e := range log {
		isJob := len(jobLogins) > 0 && jobLogins[store.Hash64(person.Login(e.User))]
		if steps[i] != (logStep{}) || e.Seats == 0 || isJob {
			continue
		}
		key := logHolder{e.User, e.Seats}
		switch {
		case e.Kind == LogOut:
			unpaired[key] = append(unpaired[key], i)
		case e.Kind == LogIn && len(unpaired[key]) > 0:
			checkoutIndex := unpaired[key][0]
			unpaired[key] = unpaired[key][1:]
			holder := &externalHolder{seats: e.Seats, user: e.User, client: log[checkoutIndex].Client}
			steps[checkoutIndex] = logStep{newHolder: holder, checkInIndex: i}
		}
	}
}

// jobLogins returns the hashed logins of the users who have run a job since the pool's last observation.
func (s *State) jobLogins(p *pools.Pool) map[uint64]bool {
	logins := map[uint64]bool{}
	for _, login := range s.LastObservation(p).GetJobs() {
		logins[login] = true
	}
	for _, l := range s.LeasesByAge(p) {
		if !l.IsExternal() {
			logins[store.Hash64(person.Login(l.User))] = true
		}
	}
	return logins
}

// applyLogSteps carries out the step of each event, at the event's time. A checkout or check-in with an empty step has
// no effect.
func (s *State) applyLogSteps(p *pools.Pool, status *fsmpb.ObservedFeature, log []*fsmpb.LogEvent, steps []logStep) {
	sessions := &sessionReplay{
		State: s, pool: p, seatPerSession: s.usesSeatPerSession(p, status),
		newestLease: map[userOnHost]*leases.Lease{}, extraSessions: map[uint64]int{}, endsInLog: map[uint64]bool{},
	}
	for _, l := range s.LeasesByAge(p) {
		sessions.newestLease[newUserOnHost(l.User, l.Client)] = l
	}
	for _, step := range steps {
		if step.endedLease != nil {
			sessions.endsInLog[step.endedLease.ID] = true
		}
	}
	for i, e := range log {
		step := steps[i]
		switch {
		case step.endedLease != nil:
			sessions.end(step.endedLease, e.AtMs)
		case step.newHolder != nil:
			isShort := step.checkInIndex != 0
			l := sessions.begin(*step.newHolder, e.AtMs, isShort)
			if isShort {
				steps[step.checkInIndex].endedLease = l // the loop ends the lease when it reaches the check-in
			}
		case e.Kind != LogOut && e.Kind != LogIn: // a denial or a queue event
			event, code := LoggedRequest(e.Kind)
			s.RecordLoggedRequest(p, e, event, code)
		}
	}
}

// The log has two kinds of sessions (running programs) that began between two status reports:
//
//	short session  no report has shown it; the log has its checkout and check-in
//	long session   the new report shows it; the log has only its checkout
//
// Say Ann runs cad all day, and a second copy on the same host from 10:01 to 10:02. The log has two checkouts, even if
// the server lets both share a seat. A second lease would overstate the peak use, so the short session joins Ann's
// lease, unless the server is known to count each session (rule O8).

type userOnHost struct{ user, host string }

func newUserOnHost(user, client string) userOnHost {
	return userOnHost{plain.Lower(user), plain.ShortHostName(plain.Lower(client))}
}

// usesSeatPerSession reports whether the server gives each session its own seat. f is the server's status report for
// the pool, with a line for each session. For example, if it has two one-seat lines for the same user and host, a total
// of 2 seats in use means yes, and a total of 1 means no.
func (s *State) usesSeatPerSession(p *pools.Pool, f *fsmpb.ObservedFeature) bool {
	holders := map[userOnHost]bool{}
	listedSeats := uint64(0)
	for _, line := range f.GetLines() {
		holders[newUserOnHost(line.User, line.Client)] = true
		listedSeats += line.Seats
	}
	if len(holders) == len(f.GetLines()) {
		// Nobody has two sessions on one host, so this report can't tell. Keep the previous answer.
		return s.LastObservation(p).GetCountsSessions()
	}
	return listedSeats <= f.InUse
}

// sessionReplay begins and ends the external leases of one pool while its log is replayed.
type sessionReplay struct {
	*State
	pool           *pools.Pool
	seatPerSession bool
	// newestLease has the newest lease, external or not, of each user on each host.
	newestLease map[userOnHost]*leases.Lease
	// extraSessions has, by lease id, the number of short sessions that have joined a lease, less the check-ins since,
	// or alreadyEnded.
	extraSessions map[uint64]int
	// endsInLog has the leases that the log will end.
	endsInLog map[uint64]bool
}

// alreadyEnded marks a lease whose seat a long session has taken over. The check-ins of its sessions are then ignored.
const alreadyEnded = -1

// begin starts a session, and returns the lease that it uses. A long session always gets a new lease, because the
// leases must match the status report in the end. If the user has an existing lease whose seat may be shared:
//
//	short, fits into the existing lease  joins that lease
//	short, needs more seats              gets a new lease
//	long, the log ends the existing one  gets a new lease, and the existing one ends early
//	long, the existing one stays         gets a new lease beside it
func (r *sessionReplay) begin(holder externalHolder, atMs int64, isShort bool) *leases.Lease {
	key := newUserOnHost(holder.user, holder.client)
	if existing := r.newestLease[key]; r.mayShareSeat(existing, holder, atMs) {
		if isShort && holder.seats <= existing.Held.Count {
			r.extraSessions[existing.ID]++
			return existing
		}
		if !isShort && r.endsInLog[existing.ID] {
			// End the existing lease now, or the seat would count twice until its check-in.
			r.EndExternalLease(existing, atMs)
			r.extraSessions[existing.ID] = alreadyEnded
		}
	}
	l := r.beginExternalLease(r.pool, holder, atMs)
	r.newestLease[key] = l
	r.endsInLog[l.ID] = isShort
	return l
}

// mayShareSeat reports whether a session that begins at atMs may use the seat of an existing lease, which may be nil.
func (r *sessionReplay) mayShareSeat(existing *leases.Lease, holder externalHolder, atMs int64) bool {
	if existing == nil || existing.SinceMs > atMs || !r.HasRule(rules.LoggedSessionsShareSeats) {
		return false
	}
	// Even if the server counts each session, a session gets its own seat only if the pool has room for it.
	return !r.seatPerSession || r.UseOf(r.pool).Used+holder.seats > r.pool.Size
}

// end ends one session on a lease. If that was the last session, the lease ends too.
func (r *sessionReplay) end(l *leases.Lease, atMs int64) {
	if r.extraSessions[l.ID] == alreadyEnded {
		return
	}
	if r.extraSessions[l.ID] > 0 {
		r.extraSessions[l.ID]--
		return
	}
	r.EndExternalLease(l, atMs)
	key := newUserOnHost(l.User, l.Client)
	if newest := r.newestLease[key]; newest != nil && newest.ID == l.ID {
		delete(r.newestLease, key)
	}
}
