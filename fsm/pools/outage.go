package pools

import (
	"cmp"
	"math"
	"slices"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// A shared resource is out of service while it is disabled (rule V7), or while a maintenance window covers it. A window
// can also cover a whole pool of any kind (rule V14). Neither is configuration, so no file or backup changes them.

// MaxMaintenance is how many maintenance windows a pool can have that have not ended.
const MaxMaintenance = 64

// Outage says why a resource or a whole pool is out of service.
type Outage struct {
	Resource *fsmpb.OwnSeat // nil for the whole pool
	Reason   string
	UntilMs  int64 // 0 if no end is planned
	// RestIsReserved means that the request could do without the resource, if others had not reserved seats.
	RestIsReserved bool
	number         uint32 // the resource that is back first, even if the whole pool is out
}

// Refusal returns the denial of a request that has to wait for the end of the outage.
func (o *Outage) Refusal(p *Pool) *fsmpb.Refusal {
	refusal := refusals.New(refusals.SeatOutOfService, "pool", p.Name)
	if o.Resource != nil {
		refusals.AddFacts(refusal, "seat", ResourceTitle(o.Resource))
	}
	refusals.AddFacts(refusal, "note", o.Reason)
	if o.UntilMs != 0 {
		refusals.AddFacts(refusal, "until", refusals.Time(o.UntilMs))
	}
	if o.RestIsReserved {
		refusals.AddFacts(refusal, "reserved", uint64(1))
	}
	return refusal
}

// maintenanceLookup is the part of Lookup for the maintenance windows.
type maintenanceLookup struct {
	inProgress []coverage // the last to end comes first
	upcoming   []coverage // the first to begin comes first
	closure    *Outage    // from the first window in progress that covers the whole pool
}

type coverage struct {
	*fsmpb.Maintenance
	resources ResourceSet
}

func (x coverage) isWholePool() bool { return x.Where == "" && x.Resource == 0 }

// applyMaintenance completes the Lookup of a new version of a pool.
func (p *Pool) applyMaintenance() {
	x := &p.Lookup
	for _, window := range p.Maintenance {
		covered := coverage{window, p.CoveredBy(window)}
		if window.Begun {
			x.inProgress = append(x.inProgress, covered)
			x.OutOfService = x.OutOfService.Or(covered.resources)
		} else {
			x.upcoming = append(x.upcoming, covered)
		}
	}
	slices.SortStableFunc(x.inProgress, func(a, b coverage) int { return cmp.Compare(b.UntilMs, a.UntilMs) })
	if i := slices.IndexFunc(x.inProgress, coverage.isWholePool); i >= 0 {
		x.closure = p.outageBy(x.inProgress[i], nil)
	}
}

// outageBy returns the outage that a window in progress causes, for the first of some resources to be back. It lasts
// through the windows that follow without a gap. For a pool of licenses, the set is empty.
func (p *Pool) outageBy(window coverage, set ResourceSet) *Outage {
	outage, isWholePool := &Outage{Reason: window.Reason, UntilMs: window.UntilMs}, window.isWholePool()
	for _, next := range p.Lookup.upcoming {
		switch spared := set.Without(next.resources); {
		case next.FromMs > outage.UntilMs || next.UntilMs <= outage.UntilMs:
		case len(spared) > 0:
			set = spared
		case len(set) > 0 || next.isWholePool():
			outage.UntilMs, isWholePool = next.UntilMs, isWholePool && next.isWholePool()
		}
	}
	outage.number = lists.First(set.Numbers)
	if !isWholePool {
		outage.Resource = p.ResourceNumbered(outage.number)
	}
	return outage
}

// CoveredBy returns the resources that a maintenance window takes out of service.
func (p *Pool) CoveredBy(window *fsmpb.Maintenance) ResourceSet {
	if window.Resource == 0 {
		return p.Selected(window.Where)
	}
	isMeant := func(n uint32) bool { return ResourceID(p.ResourceNumbered(n)) == window.Resource }
	return SetOf(lists.UpTo(1, lists.Where(p.Lookup.all.Numbers, isMeant))...)
}

// Closure returns the maintenance that has taken the whole pool out of service, or nil.
func (p *Pool) Closure() *Outage { return p.Lookup.closure }

// MaintenanceDueMs returns when the next of a pool's windows begins or ends, or math.MaxInt64.
func (p *Pool) MaintenanceDueMs() int64 {
	due := int64(math.MaxInt64)
	for _, window := range p.Maintenance {
		if window.Begun {
			due = min(due, window.UntilMs)
		} else {
			due = min(due, window.FromMs)
		}
	}
	return due
}

func (p *Pool) maintenanceDeadline() base.Deadline {
	return base.Deadline{Ms: p.MaintenanceDueMs(), Kind: base.MaintenanceChanges, Name: p.Name}
}

// firstToEnd returns the outage of the first resource to be back, among some that are out of service. Of several
// reasons, it has the one that lasts longest.
func (p *Pool) firstToEnd(set ResourceSet) (first *Outage) {
	planned := set.Without(p.Lookup.disabled)
	for _, window := range p.Lookup.inProgress {
		if covered := planned.And(window.resources); len(covered) > 0 {
			planned = planned.Without(covered)
			if outage := p.outageBy(window, covered); first == nil || outage.UntilMs < first.UntilMs {
				first = outage
			}
		}
	}
	if first == nil {
		disabled := p.ResourceNumbered(lists.First(set.Numbers))
		first = &Outage{Resource: disabled, Reason: disabled.GetOutOfService()}
	}
	return first
}

// AwaitedOutage returns the last outage that must end before a request can be served, or nil.
func (t *Tables) AwaitedOutage(p *Pool, ask *fsmpb.Checkout, reservation string) (last *Outage) {
	out := p.Lookup.OutOfService
	if len(out) == 0 {
		return p.Closure() // that of a pool of licenses
	}
	for len(out) > 0 {
		next := t.firstAwaited(p, ask, reservation, out)
		switch {
		case next == nil:
			return last
		case next.UntilMs == 0:
			return next
		case last == nil || next.UntilMs > last.UntilMs:
			last = next
		}
		out = out.Without(SetOf(next.number))
	}
	return last
}

// firstAwaited returns the first outage to end that a request waits for while some resources are out, or nil.
func (t *Tables) firstAwaited(p *Pool, ask *fsmpb.Checkout, reservation string, out ResourceSet) *Outage {
	if missing := p.missedResources(ask, out); len(missing) > 0 {
		return p.firstToEnd(missing)
	}

	reservedForOthers := ReservedSeats(p.Products[0], reservation)
	if ask.Count <= SeatsReservedFor(p.Products[0], reservation) && t.HasRule(rules.ReservationsGiveWay) {
		// A request that fits into its own reservation needn't leave seats for the other reservations (rule P7).
		reservedForOthers = 0
	}
	if ask.Count+reservedForOthers+out.Len() <= p.Size {
		return nil
	}
	outage := p.firstToEnd(out) // too few are in service: Ann's 2 + 1 reserved + 1 broken exceed 3
	outage.RestIsReserved = ask.Count+out.Len() <= p.Size && t.HasRule(rules.OutagesArePlanned)
	return outage
}

// missedResources returns those of the resources that are out of which a selection needs at least one.
func (p *Pool) missedResources(ask *fsmpb.Checkout, out ResourceSet) ResourceSet {
	if !Selects(ask) {
		return nil
	}
	missing, inService := p.Matching(ask).And(out), p.Lookup.all.Without(out)
	if len(missing) == 0 || p.CountUsable(ask, inService) >= ask.Count {
		return nil
	}
	slots := p.Slots(ask)
	if i := slices.Index(Assign(slots, inService), 0); i >= 0 && len(missing.And(slots[i])) > 0 {
		return missing.And(slots[i]) // a broken STM32 is not the reason why an nRF52 is missing
	}
	return missing
}

// WithWindowsOf returns the pool's maintenance windows, and those that name a resource in another pool, from which it
// comes as x.
func (p *Pool) WithWindowsOf(x *fsmpb.OwnSeat, other *Pool) []*fsmpb.Maintenance {
	windows, id := slices.Clone(p.Maintenance), ResourceID(other.FindResource(x.Name))
	for _, window := range other.Maintenance {
		if window.Resource == id {
			moved := store.Clone(window)
			moved.Resource = ResourceID(x)
			isReplaced := func(w *fsmpb.Maintenance) bool { return w.Id == moved.Id }
			windows = append(slices.DeleteFunc(windows, isReplaced), moved)
		}
	}
	slices.SortStableFunc(windows, func(a, b *fsmpb.Maintenance) int { return cmp.Compare(a.FromMs, b.FromMs) })
	return windows
}
