package report

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/licet/licet/fsm/fsmpb"
)

// MaxPoints bounds how many points a report of usage has.
const MaxPoints = 1_000_000

// Split says what use is told apart by.
type Split string

// What use can be told apart by.
const (
	ByPool    Split = "pool"
	ByProduct Split = "product"
	BySite    Split = "site"
)

// Span chooses what a report is about; what is empty chooses all.
type Span struct {
	Pool, Product string
	// From and To are the first moment, and the first one that is too late.
	From, To time.Time
}

func (s Span) has(e *Event) bool {
	return (s.Pool == "" || s.Pool == e.Pool) && (s.Product == "" || s.Product == e.Product)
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
}

// Usage finds out how many seats were in use, hour by hour or day by day (of UTC).
type Usage struct {
	Span
	// Step is an hour or a day.
	Step  time.Duration
	Split Split
	// Whole sums the steps up to one point for each pool, product or site.
	Whole bool
	// Until is where the report will end, if that is known. TooLong tells early then.
	Until time.Time
	// unknown are times of which rows are missing. Points that touch them are left out.
	unknown  [][2]time.Time
	expected int

	series map[useOf]*series
	// defined are the series that each pool's last definition has.
	defined map[string][]useOf
	points  int
}

type useOf struct{ pool, product, site string }

// series is the use of one thing.
type series struct {
	used int64
	size uint64
	// removed: the pool was deleted, or lost the product. Its last seats may still be out.
	removed bool
	// first is when anything was known of it.
	first time.Time
	// began is since when the present point counts, at until when it did.
	began, at time.Time
	point     Point
	// moved: something happened since the present point began.
	moved   bool
	seconds float64
	done    []Point
	// steps is how many of them the one point of a whole time stands for.
	steps float64
}

// Take goes on by an event.
func (u *Usage) Take(e *Event) {
	if u.series == nil {
		u.series, u.defined = map[useOf]*series{}, map[string][]useOf{}
	}
	switch {
	case e.Kind == Defined:
		u.define(e)
	case !u.has(e):
	case e.Kind == Taken:
		s := u.at(u.of(e), e.At)
		s.used, s.moved = s.used+e.Seats, true
		s.point.Peak = max(s.point.Peak, uint64(max(s.used, 0)))
	case e.Kind == Denied:
		// Of a product that the pool does not have, nothing is in use.
		if _, known := u.series[u.of(e)]; known || u.Split != ByProduct {
			s := u.at(u.of(e), e.At)
			s.point.Denials, s.moved = s.point.Denials+1, true
		}
	}
}

func (u *Usage) of(e *Event) useOf {
	switch u.Split {
	case ByProduct:
		return useOf{pool: e.Pool, product: e.Product}
	case BySite:
		return useOf{site: e.Site}
	}
	return useOf{pool: e.Pool, product: u.Product}
}

// define notes how many seats there are from now on.
func (u *Usage) define(e *Event) {
	if u.Split == BySite || u.Pool != "" && u.Pool != e.Pool {
		return
	}
	p := poolState{PoolRecord: e.definition}
	for _, of := range u.defined[e.Pool] {
		if s := u.at(of, e.At); !s.removed {
			s.removed, s.moved = true, true
		}
	}
	u.defined[e.Pool] = u.seriesOf(p.Pool)
	for _, of := range u.defined[e.Pool] {
		s := u.at(of, e.At)
		if s.absent() {
			s.first, s.began = e.At, e.At
		}
		s.size, s.removed = p.limit(of.product), e.deleted
	}
}

func (u *Usage) seriesOf(p *fsmpb.Pool) (list []useOf) {
	if u.Split == ByPool && u.Product == "" {
		return []useOf{{pool: p.Name}}
	}
	for _, x := range p.Products {
		if u.Product == "" || u.Product == x.Name {
			list = append(list, useOf{pool: p.Name, product: x.Name})
		}
	}
	return list
}

// at finds what is used, counted up to a moment.
func (u *Usage) at(of useOf, now time.Time) *series {
	s := u.series[of]
	if s == nil {
		s = &series{first: now, began: now, at: now, point: Point{Pool: of.pool, Product: of.product, Site: of.site, From: now.Truncate(u.Step)}}
		u.series[of] = s
		if from := later(now, u.From); !u.Whole && u.Until.After(from) {
			u.expected += int(u.Until.Sub(from) / u.Step)
		}
	}
	u.advance(s, now)
	return s
}

func (u *Usage) advance(s *series, now time.Time) {
	for next := s.point.From.Add(u.Step); !now.Before(next); next = next.Add(u.Step) {
		s.count(next)
		u.close(s, next)
	}
	s.count(now)
}

// count has the present use last until a moment.
func (s *series) count(until time.Time) {
	s.seconds += until.Sub(s.at).Seconds() * float64(max(s.used, 0))
	s.at = until
}

// close ends a point, and begins the next one.
func (u *Usage) close(s *series, at time.Time) {
	p := s.point
	if took := at.Sub(s.began).Seconds(); took > 0 {
		p.Average = s.seconds / took
	}
	p.Size = s.size
	if at.After(u.From) && (u.To.IsZero() || p.From.Before(u.To)) && !s.absent() && !u.leavesOut(p.From, at) {
		u.add(s, p)
	}
	s.point.From, s.point.Peak, s.point.Denials = s.point.From.Add(u.Step), uint64(max(s.used, 0)), 0
	s.began, s.moved, s.seconds = at, false, 0
}

// leavesOut reports whether a time touches one of which rows are missing.
func (u *Usage) leavesOut(from, to time.Time) bool {
	return slices.ContainsFunc(u.unknown, func(x [2]time.Time) bool { return to.After(x[0]) && !from.After(x[1]) })
}

// absent reports that the present point is of nothing that exists.
func (s *series) absent() bool { return s.removed && !s.moved && s.point.Peak == 0 }

func (u *Usage) add(s *series, p Point) {
	if s.steps++; u.Whole && len(s.done) > 0 {
		sum := &s.done[0]
		sum.Peak, sum.Denials, sum.Size = max(sum.Peak, p.Peak), sum.Denials+p.Denials, p.Size
		sum.Average += (p.Average - sum.Average) / s.steps
	} else if u.points++; u.points <= MaxPoints {
		s.done = append(s.done, p)
	}
}

// TooLong says that the report has, or will have, more than MaxPoints.
func (u *Usage) TooLong() error {
	if n := max(u.points, u.expected); n > MaxPoints {
		return faultf(TooLong, "the report is too long: it would have at least %d rows; %d is the limit", n, MaxPoints)
	}
	return nil
}

// Points are what was found out up to a moment, at which the last ones end; by pool, product, site and time.
func (u *Usage) Points(until time.Time) ([]Point, error) {
	all := make([]Point, 0, min(MaxPoints, u.expected+2*len(u.series)))
	for _, of := range slices.SortedFunc(maps.Keys(u.series), func(a, b useOf) int {
		return cmp.Or(cmp.Compare(a.pool, b.pool), cmp.Compare(a.product, b.product), cmp.Compare(a.site, b.site))
	}) {
		s := u.series[of]
		if until.After(s.at) {
			u.advance(s, until)
		}
		if s.moved || s.at.After(s.point.From) {
			u.close(s, s.at)
		}
		all, s.done = append(all, s.done...), nil
	}
	if err := u.TooLong(); err != nil {
		return nil, err
	}
	return all, nil
}

// limit is how many seats of a product, or of all if that is empty, can be in use at once.
func (p *poolState) limit(product string) uint64 {
	i := slices.IndexFunc(p.Pool.Products, func(x *fsmpb.PoolProduct) bool { return x.Name == product && x.Cap != 0 })
	if i < 0 {
		return p.Pool.Size
	}
	return min(p.Pool.Products[i].Cap, p.Pool.Size)
}

// WholeDays are the points of what still exists, of days that were recorded from beginning to end; u's steps are days.
func (u *Usage) WholeDays(until time.Time) ([]Point, error) {
	points, err := u.Points(until)
	return slices.DeleteFunc(points, func(p Point) bool {
		s := u.series[useOf{p.Pool, p.Product, p.Site}]
		return s.removed || p.From.Before(s.first) || p.From.Add(u.Step).After(until)
	}), err
}
