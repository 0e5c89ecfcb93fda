package report

import (
	"time"

	"github.com/licet/licet/fsm/fsmpb"
)

func (r *reading) covers(pool string, at time.Time) bool {
	if _, known := r.covered[pool]; !known {
		r.covered[pool] = r.source.Covers(&fsmpb.Pool{Name: pool}, at)
	}
	return r.covered[pool]
}

// onlyCovered passes on the events that the reader may see. For the reader, a pool that moves in from another site or
// customer is created with the seats that are out, and one that moves away is deleted.
func (r *reading) onlyCovered(take func(*Event)) func(*Event) {
	return func(e *Event) {
		if e.Kind != Defined {
			if r.covers(e.Pool, e.At) {
				take(e)
			}
			return
		}
		was, is := r.covered[e.Pool], r.source.Covers(e.definition.Pool, e.At)
		r.covered[e.Pool], e.deleted = is, e.deleted || !is
		if was || is {
			take(e)
		}
		switch {
		case was && !is:
			r.ledger.tellSeatsOut(e.Pool, -1, take)
		case is && !was:
			r.ledger.tellSeatsOut(e.Pool, 1, take)
		}
	}
}

// tellSeatsOut tells of the seats in use in a pool as if they were taken (1) or freed (-1) at this moment.
func (l *Ledger) tellSeatsOut(pool string, sign int64, take func(*Event)) {
	if l.pool(pool).used == 0 {
		return
	}
	for _, x := range l.leases {
		if x.Pool == pool {
			take(&Event{Kind: Taken, At: l.End, Pool: pool, Product: x.Product, Site: x.Site, Seats: sign * int64(x.Seats)}) //nolint:gosec // G115: a quantity is far below 2^63
		}
	}
	for key, x := range l.projects {
		if key.pool == pool {
			take(&Event{Kind: Taken, At: l.End, Pool: pool, Product: x.product, Site: x.site, Seats: sign})
		}
	}
}
