package report

import (
	"time"

	"github.com/licet/licet/fsm/fsmpb"
)

// isVisible reports whether the user may see a pool.
func (r *reportRun) isVisible(pool string, at time.Time) bool {
	if r.source.Covers == nil {
		return true
	}
	if _, known := r.visiblePools[pool]; !known {
		r.visiblePools[pool] = r.source.Covers(&fsmpb.Pool{Name: pool}, at)
	}
	return r.visiblePools[pool]
}

// onlyVisible wraps visit, so that it gets only the events of pools that the user may see.
func (r *reportRun) onlyVisible(visit func(*Event)) func(*Event) {
	return func(event *Event) {
		if event.Kind == Defined && r.source.Covers != nil {
			r.visiblePools[event.Pool] = r.source.Covers(event.definition.Pool, event.At)
		}
		if r.isVisible(event.Pool, event.At) {
			visit(event)
		}
	}
}
