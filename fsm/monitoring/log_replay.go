package monitoring

import (
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/fsm/store"
)

// licet reads the status of a monitored license server at intervals, and mirrors each checkout as an external lease.
// Comparing two such observations shows which leases end and begin. The server's log adds when they did so, and the
// short checkouts that began and ended in between (rule O8).
//
// This file first plans a step for each event of the log, and then applies the steps in order.

// replayLog ends and begins external leases in the order of a log, and records the log's denials and queue events.
// Leases that are not in the log end first and begin last, so that a seat which changes hands causes no false peak.
//
// status is the pool's part of the observation, or nil. ending has the leases that the status no longer shows, and
// beginning has the holders that are new in it.
func (s *State) replayLog(
	p *seats.Pool, status *fsmpb.ObservedFeature, log []*fsmpb.LogEvent,
	ending []*seats.Lease, beginning []externalHolder,
) {
	steps := make([]logStep, len(log)) // steps[i] is the effect of log[i]
	unloggedEnding, unloggedBeginning := matchLeasesWithEvents(log, steps, ending, beginning)
	if len(log) > 0 {
		pairShortCheckouts(log, steps, s.jobLogins(p))
	}
	for _, l := range unloggedEnding {
		s.RemoveLease(p, l, seats.CauseReturned)
	}
	s.applyLogSteps(p, status, log, steps)
	for _, holder := range unloggedBeginning {
		s.beginExternalLease(p, holder, s.Now.WallMs)
	}
}

// logStep is the effect of one logged event on the external leases.
type logStep struct {
	// endedLease is set for a check-in that ends a lease, and newHolder for a checkout that begins one.
	endedLease *seats.Lease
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
func matchLeasesWithEvents(log []*fsmpb.LogEvent, steps []logStep, ending []*seats.Lease, beginning []externalHolder) (
	unloggedEnding []*seats.Lease, unloggedBeginning []externalHolder,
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
		firstCheckIn := checkIns[key][0]
		steps[firstCheckIn].endedLease = l
		checkIns[key] = checkIns[key][1:]
	}
	for _, holder := range beginning {
		key := logHolder{holder.user, holder.seats}
		last := len(checkouts[key]) - 1
		if last < 0 {
			unloggedBeginning = append(unloggedBeginning, holder)
			continue
		}
		lastCheckout := checkouts[key][last]
		steps[lastCheckout].newHolder = &holder
		checkouts[key] = checkouts[key][:last]
	}
	return unloggedEnding, unloggedBeginning
}

// pairShortCheckouts fills in the steps of checkouts that were checked in again before any status showed them. It skips
// the checkouts of jobs, because a job has a lease from licet and would otherwise count twice.
func pairShortCheckouts(log []*fsmpb.LogEvent, steps []logStep, jobLogins map[uint64]bool) {
	unpaired := map[logHolder][]int{}
	for i, e := range log {
		alreadyMatched := steps[i] != (logStep{})
		if alreadyMatched || e.Seats == 0 {
			continue
		}
		if len(jobLogins) > 0 && jobLogins[store.Hash64(seats.LoginOf(e.User))] {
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

// jobLogins returns the hashed logins of the users who have run a job since the pool's last observation. A job is a
// program that checks out from licet as well as from the server.
func (s *State) jobLogins(p *seats.Pool) map[uint64]bool {
	logins := map[uint64]bool{}
	for _, login := range s.LastObservation(p).GetJobs() {
		logins[login] = true
	}
	for _, l := range s.LeasesByAge(p) {
		if !l.IsExternal() {
			logins[store.Hash64(seats.LoginOf(l.User))] = true
		}
	}
	return logins
}

// applyLogSteps carries out the step of each event, at the event's time. A checkout or check-in with an empty step has
// no effect.
func (s *State) applyLogSteps(p *seats.Pool, status *fsmpb.ObservedFeature, log []*fsmpb.LogEvent, steps []logStep) {
	// sessions begins and ends the leases. It knows when a user's checkouts on one host share a lease.
	sessions := s.newSessionReplay(p, status, steps)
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
