package reporttest

import (
	"time"

	"github.com/licet/licet/internal/report/events"
	"github.com/licet/licet/internal/report/stats"
)

// Counter turns events into usage points.
type Counter struct {
	stats.Aggregator
	usage stats.Usage
}

// NewCounter returns a Counter for points of one hour or one day.
func NewCounter(step time.Duration, split string) *Counter {
	c := &Counter{usage: stats.Usage{Step: step}}
	levels := map[string]stats.Level{stats.ByPool: stats.PerPool, stats.ByPoolProduct: stats.PerPoolProduct}
	c.Levels = levels[split]
	c.VisitHour = c.usage.Add
	return c
}

// Add counts an event.
func (c *Counter) Add(e *events.Event) { c.AddEvent(e) }

// Points returns the usage up to a time.
func (c *Counter) Points(until time.Time) ([]stats.Point, error) {
	if err := c.Finish(until); err != nil {
		return nil, err
	}
	return c.usage.Points(until)
}
