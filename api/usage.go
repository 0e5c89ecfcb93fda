package api

import (
	"fmt"
	"slices"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/convert"
	"github.com/licet/licet/api/internal/problems"
	"github.com/licet/licet/api/internal/request"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/fsm/signed"
)

// This file serves a pool's peak use and denials for each recent hour.

const (
	// maxUsageHours and defaultUsageHours are the maximum and default number of hours in one response.
	maxUsageHours, defaultUsageHours = 1000, 24
	hourMs                           = 3_600_000
	farFutureHour                    = 1 << 40
	// poolTotalsName takes the place of a product's name in the usage rows that count a whole pool.
	poolTotalsName = ""
)

// getUsage handles GET /v1/pools/{pool}/usage. It returns a pool's peak usage and denials for each hour.
func (s *service) getUsage(c *call) (*response, error) {
	product := c.query.Text("product", signed.CheckName) // "" means all products
	from, to := s.readHourRange(c.query)
	v, pool, err := s.lookUpPool(c)
	if err != nil {
		return nil, err
	}
	if product != "" && !hasOrHadProduct(v, pool, product) {
		return nil, problems.FromRefusal(&fsmpb.Refusal{Code: string(refusals.ProductNotInPool), Facts: []*fsmpb.Fact{
			{Name: "pool", Value: &fsmpb.Fact_Text{Text: pool.Name}},
			{Name: "product", Value: &fsmpb.Fact_Text{Text: product}},
		}})
	}
	currentHour := s.Node.Wall().UnixMilli() / hourMs
	out := apiv1.Usage{Pool: pool.Name, Product: product}
	// The state keeps only recent hours. If the range starts earlier, shorten it, and say so in KeptFrom.
	keptHours := int64(v.Settings().UsageHours) //nolint:gosec // G115: the setting has a small maximum
	oldestKeptHour := max(v.UsageFrom(pool.Name), currentHour-keptHours+1)
	from = max(from, pool.CreatedMs/hourMs)
	if from < oldestKeptHour {
		from = oldestKeptHour
		out.KeptFrom = convert.OptionalTime(oldestKeptHour * hourMs)
	}
	out.Hours = hourlyUsage(v, pool, product, from, min(to, currentHour+1))
	return okResponse(out), nil
}

// readHourRange reads the requested range, in hours since the Unix epoch. It includes from and excludes to.
func (s *service) readHourRange(q *request.Query) (from, to int64) {
	// Include an hour that began this very millisecond.
	now := s.Node.Wall().Add(time.Millisecond)

	end := q.Time("to", now)
	to = (end.UnixMilli() + hourMs - 1) / hourMs // rounded up
	defaultStart := end.Add(-(defaultUsageHours - 1) * time.Hour)
	from = q.Time("from", defaultStart).UnixMilli() / hourMs
	switch {
	case from > to:
		q.Reject("from", "from: it must not be later than to")
	case to-from > maxUsageHours:
		q.Reject("from", fmt.Sprintf("from: %d hours exceed the limit of %d; use the usage report for longer periods",
			to-from, maxUsageHours))
	}
	return from, to
}

// hasOrHadProduct reports whether a product is in a pool, or has recorded usage there.
func hasOrHadProduct(v *fsm.View, pool seats.PoolStatus, product string) bool {
	return findPoolProduct(pool, product) != nil || slices.Contains(v.ProductsWithUsage(pool.Name), product)
}

func findPoolProduct(p seats.PoolStatus, name string) *fsmpb.PoolProduct {
	for _, x := range p.Products {
		if x.Name == name {
			return x
		}
	}
	return nil
}

// hourlyUsage returns the peak use (HighWater) and the denials for each hour. If product is "", it covers the whole
// pool.
func hourlyUsage(v *fsm.View, pool seats.PoolStatus, product string, from, to int64) []apiv1.UsageHour {
	hours := make([]apiv1.UsageHour, max(0, to-from))
	for i := range hours {
		hours[i] = apiv1.UsageHour{Hour: time.UnixMilli((from + int64(i)) * hourMs).UTC(), Denials: map[string]uint64{}}
	}
	products := []string{product}
	if product == "" {
		// The pool's totals are recorded only while it has several products, so read the products' rows too.
		products = pastAndPresentProducts(v, pool)
	}
	totalAtStart := make([]uint64, len(hours))
	for _, name := range products {
		// Read beyond the range, because usedAtStartOfHour may need a later row.
		remainingRows := v.Usage(pool.Name, name, from, farFutureHour, maxUsageHours+1)
		currentUse := usedNow(pool, name)
		for i := range hours {
			if name != poolTotalsName {
				totalAtStart[i] += usedAtStartOfHour(remainingRows, currentUse)
			}
			hourHasRow := len(remainingRows) > 0 && remainingRows[0].Hour == from+int64(i)
			if hourHasRow {
				addUsageRow(&hours[i], remainingRows[0])
				remainingRows = remainingRows[1:]
			}
		}
	}
	// An hour's peak is at least what all products used together when the hour began.
	for i := range hours {
		hours[i].HighWater = max(hours[i].HighWater, totalAtStart[i])
	}
	return hours
}

// usedAtStartOfHour returns the seats of a product that were in use when an hour began, given the product's rows from
// that hour on. The state has a row only for the hours in which something happened, so the use stayed the same until
// the first of these rows began, or else until now.
func usedAtStartOfHour(rows []*seats.Usage, currentUse uint64) uint64 {
	if len(rows) == 0 {
		return currentUse
	}
	return rows[0].Open // the seats in use at the start of the row's hour
}

// pastAndPresentProducts returns the sorted names of a pool's products, and of all others that have usage rows there.
// It includes poolTotalsName if there are rows with the pool's own totals.
func pastAndPresentProducts(v *fsm.View, pool seats.PoolStatus) []string {
	products := v.ProductsWithUsage(pool.Name)
	for _, x := range pool.Use.Products {
		products = append(products, x.Name)
	}
	return slices.Compact(slices.Sorted(slices.Values(products)))
}

func addUsageRow(hour *apiv1.UsageHour, row *seats.Usage) {
	hour.HighWater = max(hour.HighWater, row.HighWater)
	for _, denials := range row.Denials {
		hour.Denials[denials.Name] += denials.N
	}
}

func usedNow(pool seats.PoolStatus, product string) uint64 {
	for _, x := range pool.Use.Products {
		if x.Name == product {
			return x.Used
		}
	}
	return 0
}
