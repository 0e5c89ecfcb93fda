package seats

import (
	"github.com/licet/licet/fsm/rules"
)

// This file tracks when the cluster last heard from the holder of a lease. A lingering lease is one that has been
// checked in, but keeps its seats for the pool's linger time.

// setLastHeard notes that a lease's holder has just renewed it or checked it in.
func (s *State) setLastHeard(l *Lease) {
	if s.HasRule(rules.LeasesKeepTheirOrigin) {
		l.HeardMs = s.Now.WallMs
	}
}

// lastHeardMs returns the wall time of the last checkout, renewal or check-in by a lease's holder.
func (t *Tables) lastHeardMs(l *Lease) int64 {
	onlyCheckedOut := l.Renewals == 0 && !l.Lingering
	if l.HeardMs != 0 || onlyCheckedOut {
		return max(l.HeardMs, l.SinceMs)
	}
	// Earlier rules didn't set HeardMs, so subtract the lease time or linger time from the lease's end.
	seconds := l.TTL
	if l.Lingering {
		seconds = t.PoolByID(l.PoolID).Linger
	}
	endsWallMs := l.EndsMs + t.Now.PauseMs // a lease's clock leaves out the time without a leader
	heardMs := endsWallMs - int64(seconds)*1000
	return min(max(heardMs, l.SinceMs), t.Now.WallMs)
}
