package report

import (
	"fmt"
	"time"

	"github.com/licet/licet/e2e/seed"
)

// TicketsExamined counts the tickets that were considered for an offer.
func (l *Ledger) TicketsExamined() uint64 { return l.ticketsExamined }

// Counter turns events into usage points.
type Counter struct {
	Aggregator
	usage Usage
}

// NewCounter returns a Counter for points of one hour or one day.
func NewCounter(step time.Duration, split Split) *Counter {
	c := &Counter{usage: Usage{Step: step}}
	c.levels, c.visit = split.level(), c.usage.Add
	return c
}

// Add counts an event.
func (c *Counter) Add(e *Event) { c.addEvent(e) }

// Points returns the usage up to a time.
func (c *Counter) Points(until time.Time) ([]Point, error) {
	if err := c.finish(until); err != nil {
		return nil, err
	}
	return c.usage.Points(until)
}

// Hours returns copies of the hours that a report reads.
func (s Source) Hours(span Span, levels Level) (list []Hour, err error) {
	r := &reportRun{source: s, question: Question{Span: span, By: "hour"}}
	err = r.visitHours(span.From, levels, func(h *Hour) { list = append(list, *h) })
	return list, err
}

// WriteBusyYear stores statistics of pools that differ in each hour.
func WriteBusyYear(trail string, from time.Time, pools int) error {
	draw := seed.Rand("busy year")
	for date := from; date.Before(from.Add(365 * day)); date = date.Add(day) {
		d := &dayWriter{dayHeader: dayHeader{From: date, To: date.Add(day)}}
		for i := range pools * 24 {
			at := date.Add(time.Duration(i%24) * time.Hour)
			d.add(&Hour{
				Label: Label{Level: PerPool, Pool: fmt.Sprint("pool-", i/24)}, From: at, To: at.Add(time.Hour),
				Peak: draw.Uint64N(50), Size: 50, SeatMs: draw.Uint64N(1e8), Denials: draw.Uint64N(9),
			})
		}
		if err := d.write(trail); err != nil {
			return err
		}
	}
	return nil
}

// WithBothAllocators replays a demand with the fast allocator and with the state machine.
func (d *Demand) WithBothAllocators(more int64, until time.Time) (fast, state Scenario, isPlain bool, err error) {
	fast, err = d.simulate(more, until, true)
	if err == nil {
		state, err = d.simulate(more, until, false)
	}
	return fast, state, d.allowsFastReplay(), err
}

// Leases is how many single leases the statistics keep.
func (h *HourlyStats) Leases() int { return len(h.run.ledger.leases) }
