package report

import (
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/seats"
)

// applyFilters hides the pools that don't match the question's vendor, server or product of units, in the same way as
// pools that the user may not see. The history knows a product only by name, so these filters have to select pools.
func (r *reportRun) applyFilters() {
	if r.question.Vendor != "" {
		id := r.vendorID(r.question.Vendor)
		r.restrictTo(func(p *fsmpb.Pool) bool { return contracts.VendorOf(p.Contract) == id })
		if view := r.source.State; view != nil && !r.scoped {
			if _, known := view.VendorNamed(r.question.Vendor); !known {
				r.notef("there is no vendor %s", r.question.Vendor)
			}
		}
	}
	if r.question.Server != "" {
		prefix := seats.MonitoredPoolName(r.question.Server, "")
		r.restrictTo(func(p *fsmpb.Pool) bool { return strings.HasPrefix(p.Name, prefix) })
		if view := r.source.State; view != nil && !r.scoped && !isMonitored(view, r.question.Server) {
			r.notef("no server is monitored under the name %s", r.question.Server)
		}
	}
	units := r.question.Product
	pools := map[string]bool{}
	for name, stock := range r.unitPools {
		if stock.Units == units && r.matchesVendor(name) {
			pools[name] = true
		}
	}
	// Nobody checks out the product that grants units, so report the usage of the pools that count them.
	if len(pools) > 0 && r.question.Kind != "verdict" && r.question.Kind != "what-if" {
		r.question.Product = ""
		r.unitsProduct = units
		r.restrictTo(func(p *fsmpb.Pool) bool { return pools[p.Name] })
		r.notef("the numbers are units of %s, not seats", units)
	}
}

func isMonitored(view *fsm.View, server string) bool {
	for pool := range view.Watched {
		if pool.Watch.Server == server {
			return true
		}
	}
	return false
}

// matchesVendor reports whether a pool exists in the node's state, and passes the question's vendor filter.
func (r *reportRun) matchesVendor(pool string) bool {
	definition, refusal := r.source.State.Pool(pool)
	return refusal == nil && (r.question.Vendor == "" || contracts.VendorOf(definition.Contract) == r.vendorID(r.question.Vendor))
}

// restrictTo hides all pools that wanted rejects.
func (r *reportRun) restrictTo(wanted func(*fsmpb.Pool) bool) {
	covers := r.source.Covers
	r.source.Covers = func(p *fsmpb.Pool, at time.Time) bool { return wanted(p) && (covers == nil || covers(p, at)) }
}

// vendorID returns the prefix of a vendor's contract IDs (rule V2).
func (r *reportRun) vendorID(name string) string {
	if name == contracts.FirstVendor {
		return ""
	}
	if r.source.State != nil {
		name, _ = r.source.State.VendorNamed(name)
	}
	return name
}

// vendorName is the reverse of vendorID.
func (r *reportRun) vendorName(id string) string {
	if r.source.State != nil && id == "" {
		id = r.source.State.VendorName(id)
	}
	if id == "" {
		return contracts.FirstVendor
	}
	return id
}

// sumHours adds up the chosen pools or products for each hour of UTC, in order of time.
func (r *reportRun) sumHours() ([]*Hour, error) {
	level := PerProduct
	sums := map[int64]*Hour{}
	// The stored statistics of a product include pools that a user with a limited role may not see.
	if r.question.Pool != "" || r.source.Covers != nil || r.question.Product == "" && r.question.Kind == "usage" {
		level = PerPool
	}
	err := r.visitHours(r.question.From, level, func(hour *Hour) {
		start := hour.From.Truncate(time.Hour).Unix()
		sum := sums[start]
		if sum == nil {
			sum = &Hour{Label: Label{Level: PerProduct, Product: r.question.Product + r.unitsProduct}, From: hour.From, staleMs: hour.staleMs}
			sums[start] = sum
		}
		if hour.From.Before(sum.From) {
			sum.From = hour.From
		}
		if !hour.Gone {
			sum.Size += hour.Size
		}
		sum.To = later(sum.To, hour.To)
		sum.staleMs = min(sum.staleMs, hour.staleMs)
		sum.SeatMs += hour.SeatMs
		sum.Peak += hour.Peak
		sum.Denials += hour.Denials
	})
	return slices.SortedFunc(maps.Values(sums), func(a, b *Hour) int { return a.From.Compare(b.From) }), err
}
