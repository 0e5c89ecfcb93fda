package api

import (
	"fmt"
	"slices"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/signed"
)

const (
	// maxUsage and defaultUsage are how many hours one answer has.
	maxUsage, defaultUsage = 1000, 24
	hourMs                 = 3_600_000
)

func (s *service) getUsage(c *call) (*answer, error) {
	product := c.query.name("product", signed.CheckName)
	from, to := s.hours(c.query)
	v, pool, err := s.pool(c)
	if err != nil {
		return nil, err
	}
	if product != "" && productOf(pool, product) == nil {
		return nil, refusal(&fsmpb.Refusal{Code: string(fsm.ProductNotInPool), Facts: []*fsmpb.Fact{
			{Name: "pool", Value: &fsmpb.Fact_Text{Text: pool.Name}}, {Name: "product", Value: &fsmpb.Fact_Text{Text: product}},
		}})
	}
	now := s.Node.Wall().UnixMilli() / hourMs
	out := apiv1.Usage{Pool: pool.Name, Product: product}
	kept := max(v.UsageFrom(), now-int64(v.Settings().UsageHours)+1) //nolint:gosec // G115: it was held to its bounds when it was read
	if from = max(from, pool.CreatedMs/hourMs); from < kept {
		from, out.KeptFrom = kept, momentOf(kept*hourMs)
	}
	out.Hours = usageOf(v, pool, product, from, min(to, now+1))
	return ok(out), nil
}

// hours reads which hours are asked for: from the first one up to, not including, the second.
func (s *service) hours(q *query) (from, to int64) {
	// The hour that has just begun is listed, too.
	now := s.Node.Wall().Add(time.Millisecond)

	end := q.moment("to", now)
	to = (end.UnixMilli() + hourMs - 1) / hourMs
	from = q.moment("from", end.Add(-(defaultUsage-1)*time.Hour)).UnixMilli() / hourMs
	switch {
	case from > to:
		q.fault("from", "from: it is after to")
	case to-from > maxUsage:
		q.fault("from", fmt.Sprintf("from: %d hours are more than %d; a report of usage covers longer times", to-from, maxUsage))
	}
	return from, to
}

func productOf(p fsm.PoolStatus, name string) *fsmpb.PoolProduct {
	for _, x := range p.Products {
		if x.Name == name {
			return x
		}
	}
	return nil
}

// usageOf fills in the hours that have no row: until a product's next row, its use was what that row opens
// with, and after the last one it is what it is now.
func usageOf(v *fsm.View, pool fsm.PoolStatus, product string, from, to int64) []apiv1.UsageHour {
	hours := make([]apiv1.UsageHour, max(0, to-from))
	for i := range hours {
		hours[i] = apiv1.UsageHour{Hour: time.UnixMilli((from + int64(i)) * hourMs).UTC(), Denials: map[string]uint64{}}
	}
	products := []string{product}
	if product == "" {
		// The pool has rows of its own only while it has several products, and it may have had others.
		products = v.ProductsWithUsage(pool.Name)
		for _, x := range pool.Use.Products {
			products = append(products, x.Name)
		}
		products = slices.Compact(slices.Sorted(slices.Values(products)))
	}
	open := make([]uint64, len(hours))
	for _, name := range products {
		rows, now := v.Usage(pool.Name, name, from, 1<<40, maxUsage+1), usedNow(pool, name)
		for i := range hours {
			x, used := &hours[i], now
			if len(rows) > 0 {
				used = rows[0].Open
			}
			if name != "" {
				open[i] += used
			}
			x.HighWater = max(x.HighWater, open[i])
			if len(rows) > 0 && rows[0].Hour == from+int64(i) {
				addUsage(x, rows[0])
				rows = rows[1:]
			}
		}
	}
	return hours
}

func addUsage(x *apiv1.UsageHour, row *fsm.Usage) {
	x.HighWater = max(x.HighWater, row.HighWater)
	for _, q := range row.Denials {
		x.Denials[q.Name] += q.N
	}
}

func usedNow(pool fsm.PoolStatus, product string) uint64 {
	for _, x := range pool.Use.Products {
		if x.Name == product {
			return x.Used
		}
	}
	return 0
}
