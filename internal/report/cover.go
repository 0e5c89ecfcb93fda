package report

import (
	"time"

	"github.com/licet/licet/fsm/fsmpb"
)

func (r *reading) covers(pool string, at time.Time) bool {
	if r.source.Covers == nil {
		return true
	}
	if _, known := r.covered[pool]; !known {
		r.covered[pool] = r.source.Covers(&fsmpb.Pool{Name: pool}, at)
	}
	return r.covered[pool]
}

// onlyCovered passes on the events that the reader may see.
func (r *reading) onlyCovered(take func(*Event)) func(*Event) {
	return func(e *Event) {
		if e.Kind == Defined && r.source.Covers != nil {
			r.covered[e.Pool] = r.source.Covers(e.definition.Pool, e.At)
		}
		if r.covers(e.Pool, e.At) {
			take(e)
		}
	}
}
