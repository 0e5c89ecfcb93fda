package pools

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/selection"
)

// A request accepts a set of a pool's resources: all of them, the one that it names, or those that have certain values
// (rules V6, V9). They match the request.

// resourceLookup is the part of Lookup that finds resources. It is empty unless the pool is a resource pool.
type resourceLookup struct {
	all ResourceSet
	// OutOfService has those that are disabled until further notice, and those under maintenance.
	disabled, OutOfService ResourceSet
	byName                 map[string]*fsmpb.OwnSeat
	byTrait                map[string]ResourceSet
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
			x.disabled = x.disabled.withLast(seat.Number)
		}
	}
	x.OutOfService = x.disabled
	x.byTrait = updatedTraits(p, cmp.Or(old, &Pool{Pool: new(fsmpb.Pool)}))
	return x
}

// updatedTraits returns a pool's resources by their traits. It reads only the values that differ from the old pool's.
func updatedTraits(p, old *Pool) map[string]ResourceSet {
	lost, gained := old.traitsBeyond(p), p.traitsBeyond(old)
	switch {
	case len(lost)+len(gained) == 0:
		return old.Lookup.byTrait
	case len(old.Lookup.byTrait) == 0:
		return gained
	}

	byTrait := maps.Clone(old.Lookup.byTrait)
	for _, trait := range slices.Concat(slices.Sorted(maps.Keys(lost)), slices.Sorted(maps.Keys(gained))) {
		byTrait[trait] = byTrait[trait].Without(lost[trait]).Or(gained[trait])
		if len(byTrait[trait]) == 0 {
			delete(byTrait, trait)
		}
	}
	return byTrait
}

// traitsBeyond returns by their traits the resources that don't share their values with the other pool's.
func (p *Pool) traitsBeyond(other *Pool) map[string]ResourceSet {
	byTrait := map[string]ResourceSet{}
	for _, seat := range p.Seats {
		if slices.Equal(seat.Values, other.ResourceNumbered(seat.Number).GetValues()) {
			continue
		}
		for _, v := range seat.Values {
			for _, trait := range selection.Traits(v.Name, v.Value) {
				byTrait[trait] = byTrait[trait].withLast(seat.Number)
			}
		}
	}
	return byTrait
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

// Matching returns the resources that a request or any of its parts accepts, including those that are out of service.
func (p *Pool) Matching(ask *fsmpb.Checkout) (set ResourceSet) {
	parts := selection.Selection(ask.Where).Parts()
	if parts == nil {
		return p.matchingPart(selection.Part{Seat: ask.Seat, Where: selection.Selection(ask.Where)})
	}
	for _, part := range parts {
		set = set.Or(p.matchingPart(part))
	}
	return set
}

func (p *Pool) matchingPart(part selection.Part) ResourceSet {
	set := p.Selected(string(part.Where))
	if part.Seat != "" {
		set = set.And(SetOf(p.FindResource(part.Seat).GetNumber()))
	}
	return set
}

// Selected returns the resources that satisfy a selection with one part.
func (p *Pool) Selected(where string) ResourceSet {
	set := p.Lookup.all
	for i, condition := range selection.Selection(where).Conditions() {
		having, wanted := p.Lookup.byTrait[condition] // the usual kind needs no parsing
		if !wanted {
			var traits []string
			traits, wanted = selection.Meaning(condition)
			having = p.havingAny(traits)
		}
		switch {
		case !wanted:
			set = set.Without(having)
		case i == 0:
			set = having
		default:
			set = set.And(having)
		}
	}
	return set
}

func (p *Pool) havingAny(traits []string) (set ResourceSet) {
	for _, trait := range traits {
		set = set.Or(p.Lookup.byTrait[trait])
		if name, isName := strings.CutPrefix(trait, selection.NameKey+"="); isName && p.Lookup.byName[name] != nil {
			set = set.Or(SetOf(p.Lookup.byName[name].Number))
		}
	}
	return set
}

// Slots returns what a request with several parts accepts for each of its seats, or else nil (rule V13).
func (p *Pool) Slots(ask *fsmpb.Checkout) (slots []ResourceSet) {
	for _, part := range selection.Selection(ask.Where).Parts() {
		accepted := p.matchingPart(part)
		for range part.Count {
			slots = append(slots, accepted)
		}
	}
	return slots
}

// Assign fills as many slots as it can, each with another of some resources. A slot that stays empty has the number 0.
func Assign(slots []ResourceSet, among ResourceSet) []uint32 {
	numbers, tried := make([]uint32, len(slots)), make([]bool, len(slots))
	isUnused := func(n uint32) bool { return !slices.Contains(numbers, n) }

	var fill func(i int) bool // it gives a slot another resource, if need be that of a slot which can move
	fill = func(i int) bool {
		tried[i] = true
		accepted := slots[i].And(among)
		n := lists.First(lists.Where(accepted.Numbers, isUnused))
		for j := 0; n == 0 && j < len(slots); j++ {
			if had := numbers[j]; !tried[j] && accepted.Has(had) && fill(j) {
				n = had
			}
		}
		numbers[i] = cmp.Or(n, numbers[i])
		return n != 0
	}
	for i := range slots {
		clear(tried)
		fill(i)
	}
	return numbers
}

// CountUsable returns how many of some resources a request could use at once, up to the number that it asks for.
func (p *Pool) CountUsable(ask *fsmpb.Checkout, among ResourceSet) uint64 {
	if slots := p.Slots(ask); slots != nil {
		return SetOf(Assign(slots, among)...).And(among).Len()
	}
	return min(p.Matching(ask).And(among).Len(), ask.Count)
}

// MatchRefusal returns why too few resources would match a request even if all were free, or nil.
func (p *Pool) MatchRefusal(ask *fsmpb.Checkout) *fsmpb.Refusal {
	if ask.Seat != "" && p.FindResource(ask.Seat) == nil {
		return refusals.New(refusals.SeatNotFound, "pool", p.Name, "seat", ask.Seat)
	}
	if ask.Where == "" {
		return nil
	}
	for _, part := range selection.Selection(ask.Where).Parts() {
		alone := &fsmpb.Checkout{Product: ask.Product, Count: part.Count, Seat: part.Seat, Where: string(part.Where)}
		if refusal := p.MatchRefusal(alone); refusal != nil {
			return refusal
		}
	}
	switch n := p.CountUsable(ask, p.Lookup.all); {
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

// KnownConditions returns in order the traits that the pool's resources have from their values.
func (p *Pool) KnownConditions() []string { return slices.Sorted(maps.Keys(p.Lookup.byTrait)) }
