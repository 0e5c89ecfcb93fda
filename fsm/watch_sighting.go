package fsm

import (
	"fmt"
	"time"

	"github.com/licet/licet/fsm/fsmpb"
)

// sighting is the last observation of a watched pool. It is immutable.
type sighting struct {
	*fsmpb.SightingRecord
	hashed
}

func (x *sighting) message(*encoder) (recordKind, message) { return 48, x.SightingRecord }

// sightingOf returns nil for a pool that is not watched.
func (t *tables) sightingOf(p *Pool) *fsmpb.SightingRecord {
	if x, ok := t.sightings.get(p.ID); ok {
		return x.SightingRecord
	}
	return nil
}

// setSighting replaces a pool's sighting, or removes it if next is nil.
func (s *State) setSighting(p *Pool, next *fsmpb.SightingRecord) {
	s.staleDue.keys.Delete(leaseDeadline{s.sightingOf(p).GetUntilMs(), p.ID})
	if next == nil {
		s.sightings.delete(&s.digest, p.ID)
		return
	}
	s.sightings.set(&s.digest, p.ID, &sighting{SightingRecord: next})
	if next.UntilMs != 0 {
		s.staleDue.keys.Set(leaseDeadline{next.UntilMs, p.ID})
	}
}

func (s *State) loadSighting(r *fsmpb.SightingRecord) error {
	u, ok := s.uses.Get(r.Pool)
	if !ok || u.pool.Watch == nil {
		return damaged(fmt.Errorf("an observation of pool %d, which is not monitored", r.Pool))
	}
	s.setSighting(u.pool, r)
	return nil
}

// Watched yields the watched pools, and when each was last observed.
func (v *View) Watched(yield func(*Pool, time.Time) bool) {
	v.sightings.rows.Scan(func(id uint64, x *sighting) bool { return yield(v.poolNumbered(id), time.UnixMilli(x.SeenMs).UTC()) })
}

// stale reports whether nobody knows what is free in a pool (rule O5). It does not wait for an Expire command.
func (t *tables) stale(p *Pool) bool {
	return p.Watch != nil && t.clock.LeaseMs() >= t.sightingOf(p).GetUntilMs()
}
