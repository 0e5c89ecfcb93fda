package pools

import (
	"maps"
	"slices"
	"strings"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/selection"
)

// A request accepts a set of a pool's resources: all of them, the one that it names, or those that have certain values
// (rules V6, V9). They match the request.

// resourceLookup is the part of Lookup that finds resources. It is empty unless the pool is a resource pool.
type resourceLookup struct {
	all, OutOfService ResourceSet
	byName            map[string]*fsmpb.OwnSeat
	byCondition       map[string]ResourceSet
}

// newResourceLookup takes what it can from the pool's previous version, which may be nil.
func newResourceLookup(p, old *Pool) (x resourceLookup) {
	switch {
	case !IsResourcePool(p.Pool, p.Monitoring):
		return x
	case len(p.Seats) == 0:
		return resourceLookup{all: setUpTo(uint32(min(p.Size, MaxSharedResources)))}
	}

	x.byName = make(map[string]*fsmpb.OwnSeat, len(p.Seats))
	for _, seat := range p.Seats {
		x.all = x.all.withLast(seat.Number)
		if seat.Name != "" {
			x.byName[seat.Name] = seat
		}
		if seat.OutOfService != nil {
			x.OutOfService = x.OutOfService.withLast(seat.Number)
		}
	}
	if old != nil && slices.EqualFunc(old.Seats, p.Seats, isSameButForService) {
		x.byCondition = old.Lookup.byCondition
		return x
	}

	x.byCondition = make(map[string]ResourceSet, len(p.Seats))
	for _, seat := range p.Seats {
		for _, v := range seat.Values {
			for _, condition := range selection.ConditionsMetBy(v.Name, v.Value) {
				x.byCondition[condition] = x.byCondition[condition].withLast(seat.Number)
			}
		}
	}
	return x
}

// IsResourcePool reports whether a pool's seats are shared resources. Those of a monitored pool are not.
func IsResourcePool(definition *fsmpb.Pool, monitoring *fsmpb.Watch) bool {
	return contracts.IsResourceContract(definition.Contract) && monitoring == nil
}

// WithResources returns a pool that is not stored, and can only say which resources match a request.
func WithResources(definition *fsmpb.Pool) *Pool {
	p := &Pool{Pool: definition}
	p.Lookup.resourceLookup = newResourceLookup(p, nil)
	return p
}

// HasResources is IsResourcePool for a stored pool.
func (p *Pool) HasResources() bool { return len(p.Lookup.all) > 0 }

// InService returns the resources that the pool can grant.
func (p *Pool) InService() ResourceSet { return p.Lookup.all.Without(p.Lookup.OutOfService) }

// Selects reports whether a request accepts only certain resources.
func Selects(ask *fsmpb.Checkout) bool { return ask.Seat != "" || ask.Where != "" }

// Matching returns the resources that a request accepts, including those that are out of service.
func (p *Pool) Matching(ask *fsmpb.Checkout) ResourceSet {
	set := p.Selected(ask.Where)
	if ask.Seat != "" {
		set = set.And(SetOf(p.FindResource(ask.Seat).GetNumber()))
	}
	return set
}

// Selected returns the resources that satisfy a selection.
func (p *Pool) Selected(where string) ResourceSet {
	set := p.Lookup.all
	for _, condition := range selection.Selection(where).Conditions() {
		if name, isName := strings.CutPrefix(condition, selection.NameKey+"="); isName {
			set = set.And(SetOf(p.Lookup.byName[name].GetNumber()))
		} else {
			set = set.And(p.Lookup.byCondition[condition])
		}
	}
	return set
}

// MatchRefusal returns why too few resources would match a request even if all were free, or nil.
func (p *Pool) MatchRefusal(ask *fsmpb.Checkout) *fsmpb.Refusal {
	if ask.Seat != "" && p.FindResource(ask.Seat) == nil {
		return refusals.New(refusals.SeatNotFound, "pool", p.Name, "seat", ask.Seat)
	}
	if ask.Where == "" {
		return nil
	}
	switch n := p.Matching(ask).Len(); {
	case n >= ask.Count:
		return nil
	case n > 0:
		return refusals.New(refusals.CountAboveLimit,
			"pool", p.Name, "product", ask.Product, "asked", ask.Count, "max", n, "where", ask.Where)
	}

	for _, condition := range selection.Selection(ask.Where).Conditions() {
		if len(p.Selected(condition)) == 0 {
			return refusals.New(refusals.SeatNotFound, "pool", p.Name, "where", condition)
		}
	}
	if ask.Seat != "" {
		return refusals.New(refusals.SeatNotFound, "pool", p.Name, "where", ask.Where, "seat", ask.Seat)
	}
	return refusals.New(refusals.SeatNotFound, "pool", p.Name, "where", ask.Where, "combined", uint64(1))
}

// KnownConditions returns in order the conditions that some resource satisfies with its values.
func (p *Pool) KnownConditions() []string { return slices.Sorted(maps.Keys(p.Lookup.byCondition)) }

// ResourceToRepair returns a broken resource without which a request can't be served, or nil.
func (t *Tables) ResourceToRepair(p *Pool, ask *fsmpb.Checkout, reservation string) *fsmpb.OwnSeat {
	broken := p.Lookup.OutOfService
	if len(broken) == 0 {
		return nil
	}
	// Any repair would help, so name the first.
	if Selects(ask) {
		matching := p.Matching(ask)
		if needed := matching.And(broken); len(needed) > 0 && matching.Len()-needed.Len() < ask.Count {
			return p.ResourceNumbered(lists.First(needed.Numbers))
		}
	}

	reservedForOthers := ReservedSeats(p.Products[0], reservation)
	if ask.Count <= SeatsReservedFor(p.Products[0], reservation) && t.HasRule(rules.ReservationsGiveWay) {
		// A request that fits into its own reservation needn't leave seats for the other reservations (rule P7).
		reservedForOthers = 0
	}
	if ask.Count+reservedForOthers+broken.Len() > p.Size {
		// Too few are in service: Ann's 2 + 1 reserved + 1 broken exceed 3.
		return p.ResourceNumbered(lists.First(broken.Numbers))
	}
	return nil
}
