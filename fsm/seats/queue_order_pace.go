package seats

import (
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/store"
)

// A ticket is a request that waits in a pool's queue until it is offered seats. This file estimates how long that
// takes.

// paceWeight is roughly the number of intervals between offers that a pace averages.
const paceWeight = 8

// queuePace measures how fast a pool's queue moves, as the moving mean of the intervals between offers (rule Q3). Only
// queueing and offers update it, so it costs an ordinary checkout nothing. It is immutable.
type queuePace struct {
	*fsmpb.PaceRecord
	store.Hashed
}

// Message returns the row's record for snapshots and the checksum.
func (x *queuePace) Message(*store.Encoder) (store.RecordKind, store.Message) {
	return store.KindPace, x.PaceRecord
}

// startTimingQueue starts an interval when a ticket enters an empty queue, so that idle time does not count.
func (s *State) startTimingQueue(p *Pool) {
	old := s.paceOf(p.ID)
	s.setPace(&fsmpb.PaceRecord{Pool: p.ID, SinceMs: s.Now.LeaseMs(), MeanMs: old.MeanMs, Offers: old.Offers})
}

// timeOffer ends the current interval when an offer is made, and updates the moving mean.
func (s *State) timeOffer(p *Pool) {
	old := s.paceOf(p.ID)
	now := s.Now.LeaseMs()
	interval := now - old.SinceMs
	mean := interval
	if old.Offers > 0 {
		mean = old.MeanMs + (interval-old.MeanMs)/paceWeight
	}
	s.setPace(&fsmpb.PaceRecord{Pool: p.ID, SinceMs: now, MeanMs: mean, Offers: old.Offers + 1})
}

func (s *State) setPace(r *fsmpb.PaceRecord) {
	s.PaceTable.Set(&s.Checksum, r.Pool, &queuePace{PaceRecord: r})
}

func (t *Tables) paceOf(pool uint64) *fsmpb.PaceRecord {
	if x, ok := t.PaceTable.Get(pool); ok {
		return x.PaceRecord
	}
	return &fsmpb.PaceRecord{SinceMs: t.Now.LeaseMs()}
}

// estimateWaitMs estimates how long a ticket will wait for its offer. It returns 0 if the pool has never made an
// offer. If the current interval is already longer than the mean, it uses that interval instead.
func (t *Tables) estimateWaitMs(pool, ahead uint64) int64 {
	x := t.paceOf(pool)
	if x.Offers == 0 {
		return 0
	}
	intervalMs := max(x.MeanMs, t.Now.LeaseMs()-x.SinceMs, 1)
	return int64(ahead+1) * intervalMs //nolint:gosec // G115: a number of tickets is far below 2^63
}
