package report

import (
	"cmp"
	"strings"
	"time"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/internal/report/events"
)

// This file decides which pools a report shows. r.question has the report's parameters, and r.source.MaySeePool the
// user's access. r.source.State is the cluster's current state, and may be nil.

// applyFilters hides the pools that don't match the question's vendor, server or product of units, in the same way as
// pools that the user may not see. The history knows a product only by name, so these filters have to select pools.
func (r *reportRun) applyFilters() {
	if r.question.Vendor != "" {
		r.restrictToVendor(r.question.Vendor)
	}
	if r.question.Server != "" {
		r.restrictToServer(r.question.Server)
	}
	r.restrictToUnitPools()
}

// restrictToVendor hides the pools of other vendors. Only a user who sees all pools is told if the vendor is unknown.
func (r *reportRun) restrictToVendor(vendor string) {
	id := r.vendorID(vendor)
	r.restrictTo(func(p *fsmpb.Pool) bool { return contracts.VendorOf(p.Contract) == id })
	if view := r.source.State; view != nil && !r.seesOnlySomePools {
		if _, known := view.VendorIDByName(vendor); !known {
			r.notef("there is no vendor %s", vendor)
		}
	}
}

// restrictToServer is like restrictToVendor, for the pools of a monitored license server.
func (r *reportRun) restrictToServer(server string) {
	prefix := seats.MonitoredPoolName(server, "")
	r.restrictTo(func(p *fsmpb.Pool) bool { return strings.HasPrefix(p.Name, prefix) })
	if view := r.source.State; view != nil && !r.seesOnlySomePools && !isMonitored(view, server) {
		r.notef("no server is monitored under the name %s", server)
	}
}

// restrictToUnitPools handles a question about a product such as "credits", in whose units the seats of other products
// are priced. Nobody checks out credits, so a usage report shows the pools that spend them instead.
func (r *reportRun) restrictToUnitPools() {
	units := r.question.Product
	pools := map[string]bool{}
	for name, stock := range r.unitPools {
		if stock.Units == units && r.matchesVendor(name) {
			pools[name] = true
		}
	}
	isRecommendationOrWhatIf := r.question.Kind == "verdict" || r.question.Kind == "what-if"
	if len(pools) > 0 && !isRecommendationOrWhatIf {
		r.question.Product = ""
		r.unitsProduct = units
		r.restrictTo(func(p *fsmpb.Pool) bool { return pools[p.Name] })
		r.notef("the numbers are units of %s, not seats", units)
	}
}

func isMonitored(view *fsm.View, server string) bool {
	for pool := range view.MonitoredPools {
		if pool.Monitoring.Server == server {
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
	wasVisible := r.source.MaySeePool
	r.source.MaySeePool = func(p *fsmpb.Pool, at time.Time) bool {
		return wanted(p) &&
			(wasVisible == nil || wasVisible(p, at))
	}
}

// vendorID returns the prefix of a vendor's contract IDs (rule V2). The ID of the cluster's first vendor is "", and
// that of any other vendor is its name.
func (r *reportRun) vendorID(name string) string {
	if name == contracts.FirstVendor {
		return ""
	}
	if r.source.State == nil {
		return name
	}
	id, _ := r.source.State.VendorIDByName(name) // an unknown name comes back unchanged
	return id
}

// vendorName is the reverse of vendorID.
func (r *reportRun) vendorName(id string) string {
	if id != "" {
		return id
	}
	if r.source.State == nil {
		return contracts.FirstVendor
	}
	return cmp.Or(r.source.State.VendorName(id), contracts.FirstVendor)
}

// isVisible reports whether the user may see a pool. The answer is cached, and is based on the name alone until
// onlyVisible has seen the pool's definition.
func (r *reportRun) isVisible(pool string, at time.Time) bool {
	if r.source.MaySeePool == nil {
		return true
	}
	if _, known := r.visiblePools[pool]; !known {
		r.visiblePools[pool] = r.source.MaySeePool(&fsmpb.Pool{Name: pool}, at)
	}
	return r.visiblePools[pool]
}

// onlyVisible wraps visit, so that it gets only the events of pools that the user may see.
func (r *reportRun) onlyVisible(visit func(*events.Event)) func(*events.Event) {
	return func(event *events.Event) {
		if event.Kind == events.PoolDefined && r.source.MaySeePool != nil {
			r.visiblePools[event.Pool] = r.source.MaySeePool(event.Definition.Pool, event.At)
		}
		if r.isVisible(event.Pool, event.At) {
			visit(event)
		}
	}
}
