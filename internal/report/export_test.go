package report

import (
	"fmt"
	"time"

	"github.com/licet/licet/e2e/seed"
)

// Looked is how many tickets offers were considered for.
func (l *Ledger) Looked() uint64 { return l.looked }

// Counter turns events into usage points.
type Counter struct {
	tally
	usage Usage
}

func NewCounter(step time.Duration, split Split) *Counter {
	c := &Counter{usage: Usage{Step: step}}
	c.levels, c.visit = split.level(), c.usage.Take
	return c
}

func (c *Counter) Take(e *Event) { c.event(e) }

func (c *Counter) Points(until time.Time) ([]Point, error) {
	if err := c.finish(until); err != nil {
		return nil, err
	}
	return c.usage.Points(until)
}

// Hours returns copies of the hours that a report reads.
func (s Source) Hours(span Span, levels Level) (list []Hour, err error) {
	r := &reading{source: s, q: Question{Span: span, By: "hour"}}
	err = r.hours(span.From, levels, func(h *Hour) { list = append(list, *h) })
	return list, err
}

// WriteBusyYear stores figures of pools that differ in each hour.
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

// BothDesks replays a demand with the plain desk and with the state machine.
func (d *Demand) BothDesks(more int64, until time.Time) (plain, state Scenario, isPlain bool, err error) {
	plain, err = d.replay(more, until, true)
	if err == nil {
		state, err = d.replay(more, until, false)
	}
	return plain, state, d.isPlain(), err
}

// Leases is how many single leases the figures keep.
func (f *Figures) Leases() int { return len(f.rows.ledger.leases) }
