package seats

import (
	"fmt"
	"time"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/store"
)

// A monitored pool mirrors a feature of another license server, and grants seats only while its last observation of
// that server is valid. Afterwards the pool is stale.
//
// An observation is stored as a SightingRecord. It is valid until UntilMs, a reading of the clock by which leases
// expire. UntilMs is set to 0 when the pool is marked as stale.

// observation is the last observation of a monitored pool. It is immutable.
type observation struct {
	*fsmpb.SightingRecord
	store.Hashed
}

// Message returns the row's record for snapshots and the checksum.
func (x *observation) Message(*store.Encoder) (store.RecordKind, store.Message) {
	return store.KindSighting, x.SightingRecord
}

// LastObservation returns the last observation of a pool, or nil if the pool is not monitored.
func (t *Tables) LastObservation(p *Pool) *fsmpb.SightingRecord {
	if x, ok := t.SightingTable.Get(p.ID); ok {
		return x.SightingRecord
	}
	return nil
}

// SetObservation replaces a pool's observation, or removes it if next is nil.
func (s *State) SetObservation(p *Pool, next *fsmpb.SightingRecord) {
	s.StaleDue.Keys.Delete(staleDueKey(p, s.LastObservation(p).GetUntilMs()))
	if next == nil {
		s.SightingTable.Delete(&s.Checksum, p.ID)
		return
	}
	s.SightingTable.Set(&s.Checksum, p.ID, &observation{SightingRecord: next})
	if next.UntilMs != 0 {
		s.StaleDue.Keys.Set(staleDueKey(p, next.UntilMs))
	}
}

// LoadObservation stores an observation from a snapshot. It fails unless the pool is loaded already, and is monitored.
func (s *State) LoadObservation(r *fsmpb.SightingRecord) error {
	u, ok := s.PoolUses.Get(r.Pool)
	if !ok || u.Pool.Monitoring == nil {
		return store.Damaged(fmt.Errorf("an observation of pool %d, which is not monitored", r.Pool))
	}
	s.SetObservation(u.Pool, r)
	return nil
}

// MonitoredPools yields the monitored pools, and when each was last observed.
func (t *Tables) MonitoredPools(yield func(*Pool, time.Time) bool) {
	t.SightingTable.Rows.Scan(func(id uint64, x *observation) bool {
		return yield(t.PoolByID(id), time.UnixMilli(x.SeenMs).UTC())
	})
}

// PoolIsStale reports whether a monitored pool's last observation has expired (rule O5), even if no Expire command
// has marked the pool yet.
func (t *Tables) PoolIsStale(p *Pool) bool {
	return p.Monitoring != nil && t.Now.LeaseMs() >= t.LastObservation(p).GetUntilMs()
}

// MarkPoolStale stops a monitored pool's grants and offers until its next observation (rule O5).
func (s *State) MarkPoolStale(p *Pool) {
	last := s.LastObservation(p)
	if last.GetUntilMs() == 0 {
		return // the pool is already stale
	}
	next := store.Clone(last)
	next.UntilMs = 0
	s.SetObservation(p, next)
	p = s.UpdateMonitoredPool(p, p.Size, &fsmpb.Watch{
		Server: p.Monitoring.Server, Reserved: p.Monitoring.Reserved,
		Expiries: p.Monitoring.Expiries, Logged: p.Monitoring.Logged,
		Stale: true,
	})
	s.withdrawOffers(p, new(fsmpb.PoolChanged))
}

// ExpireObservations marks as stale the pools whose last observation has expired by a time on the lease clock.
func (s *State) ExpireObservations(ms int64) {
	for {
		next, ok := s.StaleDue.Keys.Min()
		if !ok || next.Ms > ms {
			return
		}
		poolID := next.TaggedID
		s.MarkPoolStale(s.PoolByID(poolID)) // also removes the key from StaleDue
	}
}

// staleDueKey returns a pool's key in the index StaleDue, which orders the pools by when their observations expire.
func staleDueKey(p *Pool, untilMs int64) base.LeaseDeadline {
	return base.LeaseDeadline{Ms: untilMs, TaggedID: p.ID}
}
