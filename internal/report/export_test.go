package report

import (
	"fmt"
	"testing"
	"time"

	"github.com/licet/licet/e2e/seed"
	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/stats"
)

// Hours returns copies of the hours that a report reads.
func (s Source) Hours(span core.Span, levels stats.Level) (list []stats.Hour, err error) {
	r := &reportRun{source: s, question: Question{Span: span, GroupBy: "hour"}}
	err = r.visitHours(levels, func(h *stats.Hour) {
		list = append(list, *h)
		list[len(list)-1].Steps = nil // their numbers depend on the pools that were counted with them
	})
	return list, err
}

// WriteBusyYear stores statistics of pools that differ in each hour.
func WriteBusyYear(trail string, from time.Time, pools int) error {
	draw := seed.Rand("busy year")
	for date := from; date.Before(from.Add(365 * core.Day)); date = date.Add(core.Day) {
		d := &stats.DayWriter{DayHeader: stats.DayHeader{From: date, To: date.Add(core.Day)}}
		for i := range pools * 24 {
			at := date.Add(time.Duration(i%24) * time.Hour)
			d.Add(&stats.Hour{
				Label:   stats.Label{Level: stats.PerPool, Pool: fmt.Sprint("pool-", i/24)},
				From:    at,
				To:      at.Add(time.Hour),
				Peak:    draw.Uint64N(50),
				Size:    50,
				SeatMs:  draw.Uint64N(1e8),
				Denials: draw.Uint64N(9),
			})
		}
		if err := d.Write(trail); err != nil {
			return err
		}
	}
	return nil
}

// Leases is how many single leases the statistics keep.
func (h *HourlyStats) Leases() int { return len(h.run.ledger.Leases) }

// LimitSessions changes how many sessions a report may have, until the test ends.
func LimitSessions(t *testing.T, limit int) {
	t.Helper()
	before := maxSessions
	maxSessions = limit
	t.Cleanup(func() { maxSessions = before })
}
