package seats

import (
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/store"
)

// paceWeight is roughly the number of intervals between offers that a pace averages.
const paceWeight = 8

// queuePace measures how fast a pool's queue moves, as the moving mean of the intervals between offers (rule Q3).
type queuePace struct {
	*fsmpb.PaceRecord
	store.Hashed
}

func (x *queuePace) Message(*store.Encoder) (store.RecordKind, store.Message) {
	return store.KindPace, x.PaceRecord
}

// startTimingQueue starts an interval when a ticket enters an empty queue, so that idle time does not count.
func (s *State) startTimingQueue(p *Pool) {
	old := s.paceOf(p.ID)
	s.setPace(&fsmpb.PaceRecord{Pool: p.ID, SinceMs: s.Now.LeaseMs(), MeanMs: old.MeanMs, Offers: old.Offers})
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
