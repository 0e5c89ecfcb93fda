package report

import (
	"strings"
	"time"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/internal/report/events"
)

// applyFilters hides the pools that don't match the question's vendor, server or product of units, in the same way as
// pools that the user may not see. The history knows a product only by name, so these filters have to select pools.
func (r *reportRun) applyFilters() {
	if r.question.Vendor != "" {
		id := r.vendorID(r.question.Vendor)
		r.restrictTo(func(p *fsmpb.Pool) bool { return contracts.VendorOf(p.Contract) == id })
		if view := r.source.State; view != nil && !r.seesOnlySomePools {
			if _, known := view.VendorNamed(r.question.Vendor); !known {
				r.notef("there is no vendor %s", r.question.Vendor)
			}
		}
	}
	if r.question.Server != "" {
		prefix := seats.MonitoredPoolName(r.question.Server, "")
		r.restrictTo(func(p *fsmpb.Pool) bool { return strings.HasPrefix(p.Name, prefix) })
		if view := r.source.State; view != nil && !r.seesOnlySomePools && !isMonitored(view, r.question.Server) {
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
	// Some products only grant units, which other products consume. Nobody checks out such a product, so report the
	// usage of the pools that count its units.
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
	return refusal == nil &&
		(r.question.Vendor == "" || contracts.VendorOf(definition.Contract) == r.vendorID(r.question.Vendor))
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

// isVisible reports whether the user may see a pool.
func (r *reportRun) isVisible(pool string, at time.Time) bool {
	if r.source.Covers == nil {
		return true
	}
	if _, known := r.visiblePools[pool]; !known {
		r.visiblePools[pool] = r.source.Covers(&fsmpb.Pool{Name: pool}, at)
	}
	return r.visiblePools[pool]
}

// onlyVisible wraps visit, so that it gets only the events of pools that the user may see.
func (r *reportRun) onlyVisible(visit func(*events.Event)) func(*events.Event) {
	return func(event *events.Event) {
		if event.Kind == events.Defined && r.source.Covers != nil {
			r.visiblePools[event.Pool] = r.source.Covers(event.Definition.Pool, event.At)
		}
		if r.isVisible(event.Pool, event.At) {
			visit(event)
		}
	}
}
