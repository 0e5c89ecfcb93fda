package monitoring

import (
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/seats"
)

// The log of a monitored license server has a checkout for each session (a running program), even if the server lets
// a user's sessions on one host share a seat. licet mirrors the server's seats as external leases. A short session,
// whose checkout and check-in are both in the log, therefore joins the lease that the user already has on that host,
// unless the server is known to count each session (rule O8).

type userOnHost struct{ user, host string }

func newUserOnHost(user, client string) userOnHost {
	return userOnHost{plain.Lower(user), seats.ShortHostName(plain.Lower(client))}
}

// usesSeatPerSession reports whether the server gives each session its own seat. f is the server's status report for
// the pool, with a line for each session. For example, if it has two one-seat lines for the same user and host, a total
// of 2 seats in use means yes, and a total of 1 means no.
func (s *State) usesSeatPerSession(p *seats.Pool, f *fsmpb.ObservedFeature) bool {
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
	pool           *seats.Pool
	seatPerSession bool
	// newestLease has the newest lease of each user on each host.
	newestLease map[userOnHost]*seats.Lease
	// extraSessions counts the sessions on a lease besides the first, by lease id.
	extraSessions map[uint64]int
	// endsInLog has the leases that the log will end.
	endsInLog map[uint64]bool
}

// alreadyEnded replaces the count in extraSessions when a lease ends before its sessions do.
const alreadyEnded = -1

// newSessionReplay prepares the replay of a log. It returns nil if the log has no steps to replay.
func (s *State) newSessionReplay(p *seats.Pool, f *fsmpb.ObservedFeature, steps []logStep) *sessionReplay {
	if len(steps) == 0 {
		return nil
	}
	replay := &sessionReplay{
		State: s, pool: p, seatPerSession: s.usesSeatPerSession(p, f),
		newestLease: map[userOnHost]*seats.Lease{}, extraSessions: map[uint64]int{}, endsInLog: map[uint64]bool{},
	}
	for _, l := range s.LeasesByAge(p) {
		replay.newestLease[newUserOnHost(l.User, l.Client)] = l
	}
	for _, step := range steps {
		if step.endedLease != nil {
			replay.endsInLog[step.endedLease.ID] = true
		}
	}
	return replay
}

// begin starts a session, and returns the new or shared lease that it uses.
func (r *sessionReplay) begin(holder externalHolder, atMs int64, checkInIsLogged bool) *seats.Lease {
	key := newUserOnHost(holder.user, holder.client)
	if existing := r.newestLease[key]; r.mayShareSeat(existing, holder, atMs) {
		if checkInIsLogged && holder.seats <= existing.Held.Count {
			r.extraSessions[existing.ID]++
			return existing
		}
		if !checkInIsLogged && r.endsInLog[existing.ID] {
			// The session outlasts the existing lease, so its new lease takes over the seat now.
			r.EndExternalLease(r.pool, existing, atMs)
			r.extraSessions[existing.ID] = alreadyEnded
		}
	}
	l := r.beginExternalLease(r.pool, holder, atMs)
	r.newestLease[key] = l
	r.endsInLog[l.ID] = checkInIsLogged
	return l
}

// mayShareSeat reports whether a session that begins at atMs may use the seat of an existing lease, which may be nil.
func (r *sessionReplay) mayShareSeat(existing *seats.Lease, holder externalHolder, atMs int64) bool {
	if existing == nil || existing.SinceMs > atMs || !r.Follows(rules.LoggedSessionsShareSeats) {
		return false
	}
	if !r.seatPerSession {
		return true
	}
	// Even if the server counts each session, a session gets its own seat only if the pool has room for it.
	return r.UseOf(r.pool).Used+holder.seats > r.pool.Size
}

// end ends one session on a lease. If that was the last session, the lease ends too.
func (r *sessionReplay) end(l *seats.Lease, atMs int64) {
	if r.extraSessions[l.ID] == alreadyEnded {
		return
	}
	if r.extraSessions[l.ID] > 0 {
		r.extraSessions[l.ID]--
		return
	}
	r.EndExternalLease(r.pool, l, atMs)
	key := newUserOnHost(l.User, l.Client)
	if newest := r.newestLease[key]; newest != nil && newest.ID == l.ID {
		delete(r.newestLease, key)
	}
}
