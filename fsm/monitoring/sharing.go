package monitoring

import (
	"math"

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

func holderAt(user, client string) userOnHost {
	return userOnHost{plain.Lower(user), seats.ShortHostName(plain.Lower(client))}
}

// countsSessions reports whether the server gives each session its own seat. f is the server's status report for the
// pool. A status reveals the answer only if it has several lines for the same user and host: the server counts each
// session if its total includes the seats of all lines. For any other status, the previous answer stays.
func (s *State) countsSessions(p *seats.Pool, f *fsmpb.ObservedFeature) bool {
	holders := map[userOnHost]bool{}
	total := uint64(0)
	for _, line := range f.GetLines() {
		holders[holderAt(line.User, line.Client)] = true
		total += line.Seats
	}
	if len(holders) == len(f.GetLines()) {
		return s.SightingOf(p).GetCountsSessions()
	}
	return total <= f.InUse
}

// sessionReplay begins and ends the external leases of one pool while its log is replayed.
type sessionReplay struct {
	*State
	pool *seats.Pool
	// seatPerSession is the result of countsSessions.
	seatPerSession bool
	// newestLease has the newest lease of each user on each host.
	newestLease map[userOnHost]*seats.Lease
	// extraSessions counts the sessions on a lease besides the first, by lease id.
	extraSessions map[uint64]int
	// endsInLog has the leases that the log will end.
	endsInLog map[uint64]bool
}

// alreadyEnded is the value of extraSessions for a lease that ended before its sessions did. No number of check-ins
// brings it down to zero, so the lease can't end twice.
const alreadyEnded = math.MaxInt

// newSessionReplay prepares the replay of a log. It returns nil if the log has no steps to replay.
func (s *State) newSessionReplay(p *seats.Pool, f *fsmpb.ObservedFeature, steps []logStep) *sessionReplay {
	if len(steps) == 0 {
		return nil
	}
	replay := &sessionReplay{
		State: s, pool: p, seatPerSession: s.countsSessions(p, f),
		newestLease: map[userOnHost]*seats.Lease{}, extraSessions: map[uint64]int{}, endsInLog: map[uint64]bool{},
	}
	for _, l := range s.LeasesByAge(p) {
		replay.newestLease[holderAt(l.User, l.Client)] = l
	}
	for _, step := range steps {
		if step.endedLease != nil {
			replay.endsInLog[step.endedLease.ID] = true
		}
	}
	return replay
}

// begin starts a session, and returns the new or shared lease that it uses. short is true if the log also has the
// session's check-in.
func (r *sessionReplay) begin(holder externalHolder, atMs int64, short bool) *seats.Lease {
	key := holderAt(holder.user, holder.client)
	l := r.newestLease[key]
	switch {
	case l == nil || l.SinceMs > atMs || !r.Follows(rules.LoggedSessionsShareSeats):
		// There is no lease to share.
	case r.seatPerSession && r.UseOf(r.pool).Used+holder.seats <= r.pool.Size:
		// The session takes a seat of its own.
	case short && holder.seats <= l.Held.Count:
		// The session joins the existing lease.
		r.extraSessions[l.ID]++
		return l
	case !short && r.endsInLog[l.ID]:
		// The session outlasts the existing lease, so its new lease takes over the seat now.
		r.EndExternalLease(r.pool, l, atMs)
		r.extraSessions[l.ID] = alreadyEnded
	}
	l = r.beginExternalLease(r.pool, holder, atMs)
	r.newestLease[key] = l
	r.endsInLog[l.ID] = short
	return l
}

// end ends one session on a lease. If that was the last session, the lease ends too.
func (r *sessionReplay) end(l *seats.Lease, atMs int64) {
	if r.extraSessions[l.ID] > 0 {
		r.extraSessions[l.ID]--
		return
	}
	r.EndExternalLease(r.pool, l, atMs)
	if key := holderAt(l.User, l.Client); r.newestLease[key] != nil && r.newestLease[key].ID == l.ID {
		delete(r.newestLease, key)
	}
}
