package report

import (
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/internal/report/dayrecord"
	"github.com/licet/licet/internal/report/events"
	"github.com/licet/licet/internal/report/internal/calc"
)

// Seat time is the number of seats multiplied by the time for which they were in use. This file adds it up for each
// consumer of a pool during one day, and encodes the sums as a section (a page) of that day's record.

// consumer says who is charged for seat time. Its groups are joined into one string, so that it can be a map key.
type consumer struct{ product, user, costCentre, groups string }

const groupSeparator = "\n"

// consumption is a consumer's seats in use, and its seat time up to a moment.
type consumption struct {
	seats, seatMs int64
	countedUntil  time.Time
}

// addUsage applies a change of usage to its consumer.
func (b *dayBuilder) addUsage(pool *poolDay, event *events.Event) {
	groups := event.Groups
	if len(groups) > 1 {
		groups = slices.Compact(slices.Sorted(slices.Values(groups)))
	}
	key := consumer{event.Product, event.User, event.CostCentre, strings.Join(groups, groupSeparator)}
	if pool.consumers[key] == nil {
		pool.consumers[key] = new(consumption)
	}
	b.addSeatTimeUntil(pool.consumers[key], event.At)
	pool.consumers[key].seats += event.Seats
	pool.consumers[key].seatMs += int64(event.PartitionSeatMs) //nolint:gosec // G115: it is far below 2^63
}

// addSeatTimeUntil adds a consumer's seat time up to a moment, leaving out the gaps in the history.
func (b *dayBuilder) addSeatTimeUntil(total *consumption, until time.Time) {
	from := calc.Later(total.countedUntil, b.From)
	total.countedUntil = calc.Later(total.countedUntil, until)
	if total.seats <= 0 || !until.After(from) {
		return
	}
	ms := until.UnixMilli() - from.UnixMilli()
	for _, gap := range b.gaps {
		gapStart, gapEnd := gap[0], gap[1]
		overlapStart := max(gapStart.UnixMilli(), from.UnixMilli())
		overlapEnd := min(gapEnd.UnixMilli(), until.UnixMilli())
		ms -= max(0, overlapEnd-overlapStart)
	}
	total.seatMs += total.seats * max(ms, 0)
}

// encodeSeatTime returns a pool's seat time page, with the time that its consumers have used up to a moment.
func (b *dayBuilder) encodeSeatTime(pool *poolDay, until time.Time) []byte {
	encoded := slices.Clone(pool.pages[dayrecord.SeatTimePage])
	for key, total := range pool.consumers {
		b.addSeatTimeUntil(total, until)
		if total.seatMs > 0 {
			checkout := &fsmpb.Checkout{
				Product:    key.product,
				User:       key.user,
				CostCentre: key.costCentre,
				Groups:     strings.Split(key.groups, groupSeparator),
			}
			encoded = dayrecord.AppendEvent(encoded, b.date, &events.Event{
				Kind:     events.SeatTimeUsed,
				At:       b.date,
				Seats:    total.seatMs, // this kind of event counts seat-milliseconds
				Checkout: checkout,
			})
			pool.products[key.product] = true
		}
	}
	return encoded
}

// resetSeatTime resets the seat time of all consumers, and drops those without seats.
func (p *poolDay) resetSeatTime() {
	for key, total := range p.consumers {
		total.seatMs = 0
		if total.seats == 0 {
			delete(p.consumers, key)
		}
	}
}
