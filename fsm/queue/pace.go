package queue

import (
	"fmt"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/store"
)

// paceWeight is roughly the number of intervals between offers that a pace averages.
const paceWeight = 8

// queuePace measures how fast a pool's queue moves, as the moving mean of the intervals between offers (rule Q3).
type queuePace struct {
	*fsmpb.PaceRecord
	store.Hashed
}

func (x *queuePace) Message(*store.Encoder) store.Message { return x.PaceRecord }

// StartTimingQueue starts an interval when a ticket enters an empty queue, so that idle time does not count.
func (s *State) StartTimingQueue(p *pools.Pool) {
	old := s.paceOf(p.ID)
	s.setPace(&fsmpb.PaceRecord{Pool: p.ID, SinceMs: s.Now.LeaseMs(), MeanMs: old.MeanMs, Offers: old.Offers})
}

// TimeOffer ends an interval with an offer of seats, and starts the next.
func (s *State) TimeOffer(p *pools.Pool) {
	old := s.paceOf(p.ID)
	mean := s.Now.LeaseMs() - old.SinceMs
	if old.Offers > 0 {
		mean = old.MeanMs + (mean-old.MeanMs)/paceWeight
	}
	s.setPace(&fsmpb.PaceRecord{Pool: p.ID, SinceMs: s.Now.LeaseMs(), MeanMs: mean, Offers: old.Offers + 1})
}

func (s *State) setPace(r *fsmpb.PaceRecord) {
	s.SetRow(&s.PaceTable, r.Pool, &queuePace{PaceRecord: r})
}

func (t *Tables) paceOf(pool uint64) *fsmpb.PaceRecord {
	if x, ok := t.PaceTable.Get(pool); ok {
		return x.PaceRecord
	}
	return &fsmpb.PaceRecord{SinceMs: t.Now.LeaseMs()}
}

// loadPace adds the speed of a queue from a snapshot. Its pool must be loaded already.
func (s *State) loadPace(r *fsmpb.PaceRecord) error {
	if _, ok := s.FindUse(r.Pool); !ok {
		return store.Damaged(fmt.Errorf("the pace of an unknown pool %d", r.Pool))
	}
	s.setPace(r)
	return nil
}
