package monitoring

import (
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/seats"
)

// licet monitors another license server, such as FlexNet, and mirrors its seats as external leases. The server's
// regular status report decides who has seats. Its log adds the exact times, and the sessions (running programs) that
// began and ended between two reports:
//
//	short session  no report has shown it; the log has its checkout and check-in
//	long session   the new report shows it; the log has only its checkout
//
// Say Ann runs cad all day, and a second copy on the same host from 10:01 to 10:02. The log has two checkouts, even if
// the server lets both share a seat. A second lease would overstate the peak use, so the short session joins Ann's
// lease, unless the server is known to count each session (rule O8).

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
	// newestLease has the newest lease, external or not, of each user on each host.
	newestLease map[userOnHost]*seats.Lease
	// extraSessions has, by lease id, the number of short sessions that have joined a lease, less the check-ins since,
	// or alreadyEnded.
	extraSessions map[uint64]int
	// endsInLog has the leases that the log will end.
	endsInLog map[uint64]bool
}

// alreadyEnded marks a lease whose seat a long session has taken over. The check-ins of its sessions are then ignored.
const alreadyEnded = -1

// newSessionReplay prepares the replay of a log, or returns nil if the log is empty. Each step says which lease one
// logged event begins or ends, if any.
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

// begin starts a session, and returns the lease that it uses. A long session always gets a new lease, because the
// leases must match the status report in the end. If the user has an existing lease whose seat may be shared:
//
//	short, fits into the existing lease  joins that lease
//	short, needs more seats              gets a new lease
//	long, the log ends the existing one  gets a new lease, and the existing one ends early
//	long, the existing one stays         gets a new lease beside it
func (r *sessionReplay) begin(holder externalHolder, atMs int64, isShort bool) *seats.Lease {
	key := newUserOnHost(holder.user, holder.client)
	if existing := r.newestLease[key]; r.mayShareSeat(existing, holder, atMs) {
		if isShort && holder.seats <= existing.Held.Count {
			r.extraSessions[existing.ID]++
			return existing
		}
		if !isShort && r.endsInLog[existing.ID] {
			// End the existing lease now, or the seat would count twice until its check-in.
			r.EndExternalLease(r.pool, existing, atMs)
			r.extraSessions[existing.ID] = alreadyEnded
		}
	}
	l := r.beginExternalLease(r.pool, holder, atMs)
	r.newestLease[key] = l
	r.endsInLog[l.ID] = isShort
	return l
}

// mayShareSeat reports whether a session that begins at atMs may use the seat of an existing lease, which may be nil.
func (r *sessionReplay) mayShareSeat(existing *seats.Lease, holder externalHolder, atMs int64) bool {
	// HasRule is true today. It is false only for replaying old entries of licet's own log.
	if existing == nil || existing.SinceMs > atMs || !r.HasRule(rules.LoggedSessionsShareSeats) {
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
