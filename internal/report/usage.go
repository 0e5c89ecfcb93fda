package report

import (
	"cmp"
	"maps"
	"slices"
	"time"
)

// MaxPoints bounds how many points a report of usage has.
const MaxPoints = 1_000_000

// Split says how usage is broken down.
type Split string

// The ways to break usage down.
const (
	ByPool    Split = "pool"
	ByProduct Split = "product"
	BySite    Split = "site"
	// Total adds up all pools. The peak of a product is exact unless pools are left out; any other
	// is the sum of the pools' peaks in an hour.
	Total Split = "total"
)

// Span chooses what a report is about; what is empty chooses all.
type Span struct {
	Pool, Product string
	// From and To are the first moment, and the first one that is too late.
	From, To time.Time
}

func (s Span) has(pool, product string) bool {
	return (s.Pool == "" || s.Pool == pool) && (s.Product == "" || s.Product == product)
}

func (s Span) covers(at time.Time) bool {
	return !at.Before(s.From) && (s.To.IsZero() || at.Before(s.To))
}

// Point is the use of seats in an hour or a day.
type Point struct {
	Pool    string    `json:"pool,omitempty"`
	Product string    `json:"product,omitempty"`
	Site    string    `json:"site,omitempty"`
	From    time.Time `json:"from"`
	// Peak is the most seats in use at once, offers and lingering seats included; Average is over the time.
	Peak    uint64  `json:"peak"`
	Average float64 `json:"average"`
	// Size is how many there were at the end: the pool's size, or the product's cap. Sites have none.
	Size    uint64 `json:"size,omitempty"`
	Denials uint64 `json:"denials"`
	// SizeNow is set on the last day of a forecast, if the size has changed since.
	SizeNow uint64 `json:"size_now,omitempty"`
	// FullDays counts the days of UTC on which all seats were in use at some moment of the point's time.
	FullDays int `json:"full_days,omitempty"`
}

func (s Split) level() Level {
	return map[Split]Level{ByPool: PerPool, ByProduct: PerPoolProduct, BySite: PerSite}[s]
}

// Usage sums up hours to points, hour by hour or day by day (of UTC).
type Usage struct {
	// Step is an hour or a day.
	Step time.Duration
	// Whole sums the steps up to one point for each pool, product or site.
	Whole bool
	// Until is where the report will end, if that is known. It lets TooLong detect an oversized report
	// early.
	Until time.Time

	series map[useOf]*series
	// last is the series of the last hour, which the next one is likely to have too.
	last             *series
	points, expected int
}

type useOf struct{ pool, product, site string }

// series is the use of one thing.
type series struct {
	useOf
	points []Point
	// first is since when it exists, to is the end of its last hour, and gone is as in that hour.
	first, to time.Time
	gone      bool
	// began is where the last point begins to count, and next is where the one after it does.
	began, next time.Time
	// seatMs is that of the last point. If Whole is set, length is the time that it counts.
	seatMs uint64
	length time.Duration
	// unknown is the time of the last point in which its pools were stale.
	unknown time.Duration
	// full is the last day on which it was full.
	full time.Time
}

// Take adds an hour.
func (u *Usage) Take(h *Hour) {
	s := u.seriesOf(h)
	if s.gone && h.From.After(s.to) {
		s.first = h.From
	}
	if len(s.points) == 0 || !u.Whole && !h.From.Before(s.next) {
		u.points++
		if u.points > MaxPoints {
			return
		}
		u.average(s, s.next)
		from := h.From.Truncate(u.Step)
		s.points = append(s.points, Point{Pool: s.pool, Product: s.product, Site: s.site, From: from})
		s.began = h.From
		s.next = from.Add(u.Step)
		s.seatMs = 0
		s.unknown = 0
	}
	p := &s.points[len(s.points)-1]
	p.Peak = max(p.Peak, h.Peak)
	p.Denials += h.Denials
	if h.Level != PerSite {
		p.Size = h.Size
	}
	if h.full() && (p.FullDays == 0 || h.From.Sub(s.full) >= day) {
		p.FullDays++
		s.full = h.From.Truncate(day)
	}
	if u.Whole {
		s.length += time.Duration(h.To.UnixMilli()-max(h.From.UnixMilli(), s.to.UnixMilli())) * time.Millisecond
	}
	s.seatMs += h.SeatMs
	s.to = h.To
	s.gone = h.Gone
	s.unknown += h.unknown()
}

func (u *Usage) seriesOf(h *Hour) *series {
	of := useOf{pool: h.Pool, product: h.Product}
	if h.Level == PerSite {
		of = useOf{site: h.Site}
	}
	if u.last != nil && u.last.useOf == of {
		return u.last
	}
	u.last = u.series[of]
	if u.last == nil {
		if u.series == nil {
			u.series = map[useOf]*series{}
		}
		u.last = &series{useOf: of, first: h.From}
		u.series[of] = u.last
		if !u.Whole && u.Until.After(h.From) {
			u.expected += int(u.Until.Sub(h.From) / u.Step)
		}
	}
	return u.last
}

// average completes the last point of a series.
func (u *Usage) average(s *series, end time.Time) {
	length := s.length
	if !u.Whole {
		length = end.Sub(s.began)
	}
	length -= s.unknown
	switch {
	case len(s.points) == 0:
	case s.unknown > 0 && length.Milliseconds() <= 0:
		// The pool was stale throughout. The point would suggest that nobody worked, so drop it. A trend can't
		// reach across the hole either.
		s.points = s.points[:len(s.points)-1]
		s.first = s.next
	case length.Milliseconds() > 0:
		s.points[len(s.points)-1].Average = float64(s.seatMs) / float64(length.Milliseconds())
	}
}

// TooLong says that the report has, or will have, more than MaxPoints.
func (u *Usage) TooLong() error {
	if n := max(u.points, u.expected); n > MaxPoints {
		return faultf(TooLong, "the report is too long: it would have at least %d rows; %d is the limit", n, MaxPoints)
	}
	return nil
}

// Points returns the points by pool, product, site and time. The last ones end at until.
func (u *Usage) Points(until time.Time) ([]Point, error) {
	if err := u.TooLong(); err != nil {
		return nil, err
	}
	all := make([]Point, 0, u.points)
	keys := slices.SortedFunc(maps.Keys(u.series), func(a, b useOf) int {
		return cmp.Or(cmp.Compare(a.pool, b.pool), cmp.Compare(a.product, b.product), cmp.Compare(a.site, b.site))
	})
	for _, of := range keys {
		s := u.series[of]
		u.average(s, timeOf(min(s.next.UnixMilli(), until.UnixMilli())))
		all = append(all, s.points...)
		s.points = nil
	}
	return all, nil
}

// WholeDays are the points of what still exists, of days that were recorded from beginning to end; u's steps are days.
func (u *Usage) WholeDays(until time.Time) ([]Point, error) {
	points, err := u.Points(until)
	for i, p := range points {
		if i == 0 || !p.From.Add(u.Step).After(until) {
			continue
		}
		previous := &points[i-1]
		if previous.Pool == p.Pool && previous.Product == p.Product && previous.Size != p.Size {
			previous.SizeNow = p.Size
		}
	}
	return slices.DeleteFunc(points, func(p Point) bool {
		s := u.series[useOf{p.Pool, p.Product, p.Site}]
		return s.gone || p.From.Before(s.first) || p.From.Add(u.Step).After(until)
	}), err
}
