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

// narrow hides the pools that a question is not about, as it would for a reader with a scope. Rows and
// statistics know a product only by its name, so its vendor and its units come from its pools.
func (r *reading) narrow() {
	if r.q.Vendor != "" {
		id := r.vendorID(r.q.Vendor)
		r.only(func(p *fsmpb.Pool) bool { return contracts.VendorOf(p.Contract) == id })
		if v := r.source.State; v != nil && !r.scoped {
			if _, known := v.VendorNamed(r.q.Vendor); !known {
				r.note("there is no vendor %s", r.q.Vendor)
			}
		}
	}
	if r.q.Server != "" {
		prefix := seats.MonitoredPoolName(r.q.Server, "")
		r.only(func(p *fsmpb.Pool) bool { return strings.HasPrefix(p.Name, prefix) })
		if v := r.source.State; v != nil && !r.scoped && !monitors(v, r.q.Server) {
			r.note("no server is monitored under the name %s", r.q.Server)
		}
	}
	units := r.q.Product
	pools := map[string]bool{}
	for name, stock := range r.unitPools {
		if stock.Units == units && r.ofVendor(name) {
			pools[name] = true
		}
	}
	// Nobody checks out the product that grants units, so its use is that of its pools.
	if len(pools) > 0 && r.q.Kind != "verdict" && r.q.Kind != "what-if" {
		r.q.Product = ""
		r.units = units
		r.only(func(p *fsmpb.Pool) bool { return pools[p.Name] })
		r.note("the numbers are units of %s, not seats", units)
	}
}

func monitors(v *fsm.View, server string) bool {
	for p := range v.Watched {
		if p.Watch.Server == server {
			return true
		}
	}
	return false
}

// ofVendor reports whether a pool of the node's state is of the vendor in question, if there is one.
func (r *reading) ofVendor(pool string) bool {
	x, refused := r.source.State.Pool(pool)
	return refused == nil && (r.q.Vendor == "" || contracts.VendorOf(x.Contract) == r.vendorID(r.q.Vendor))
}

func (r *reading) only(wanted func(*fsmpb.Pool) bool) {
	covers := r.source.Covers
	r.source.Covers = func(p *fsmpb.Pool, at time.Time) bool { return wanted(p) && (covers == nil || covers(p, at)) }
}

// vendorID returns what a vendor's contracts begin with (rule V2).
func (r *reading) vendorID(name string) string {
	if name == contracts.FirstVendor {
		return ""
	}
	if r.source.State != nil {
		name, _ = r.source.State.VendorNamed(name)
	}
	return name
}

// vendorName is the reverse of vendorID.
func (r *reading) vendorName(id string) string {
	if r.source.State != nil && id == "" {
		id = r.source.State.VendorName(id)
	}
	if id == "" {
		return contracts.FirstVendor
	}
	return id
}

// hourSums adds up the chosen pools or products for each hour of UTC, in order of time.
func (r *reading) hourSums() ([]*Hour, error) {
	level := PerProduct
	sums := map[int64]*Hour{}
	// The stored figures of a product include pools that a reader with a scope may not see.
	if r.q.Pool != "" || r.source.Covers != nil || r.q.Product == "" && r.q.Kind == "usage" {
		level = PerPool
	}
	err := r.hours(r.q.From, level, func(h *Hour) {
		hour := h.From.Truncate(time.Hour).Unix()
		x := sums[hour]
		if x == nil {
			x = &Hour{Label: Label{Level: PerProduct, Product: r.q.Product + r.units}, From: h.From, unknownMs: h.unknownMs}
			sums[hour] = x
		}
		if h.From.Before(x.From) {
			x.From = h.From
		}
		if !h.Gone {
			x.Size += h.Size
		}
		x.To = later(x.To, h.To)
		x.unknownMs = min(x.unknownMs, h.unknownMs)
		x.SeatMs += h.SeatMs
		x.Peak += h.Peak
		x.Denials += h.Denials
	})
	return slices.SortedFunc(maps.Values(sums), func(a, b *Hour) int { return a.From.Compare(b.From) }), err
}
