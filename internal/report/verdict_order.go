package report

import (
	"cmp"
	"maps"
	"math"
	"slices"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/contracts"
)

// contracts are those that the pool draws on.
func (x *poolUse) contracts() []string {
	return append([]string{x.contract}, x.definition.GetPool().GetMoreContracts()...)
}

func (x *poolUse) shared() bool { return x.definition.GetPool().GetShared() }

// markKept marks the pools that must not be made smaller.
func (r *reading) markKept(products []*productUse) {
	for _, p := range products {
		for _, x := range p.pools {
			x.kept = r.source.State != nil && slices.ContainsFunc(x.contracts(), r.source.State.ForbidsFewerSeats)
		}
	}
}

// countOwned finds out what the contracts of a product grant, and what of it is in no pool.
func (r *reading) countOwned(p *productUse) {
	if r.source.Unpooled == nil {
		return
	}
	p.unpooled = map[string]uint64{}
	for _, x := range p.pools {
		for _, contract := range slices.DeleteFunc(x.contracts(), contracts.IsOwn) {
			p.unpooled[contract] = r.source.Unpooled(contract, p.name)
		}
	}
	// The state knows only the present.
	if v := r.source.State; v != nil && !r.over(r.source.Now.Add(-day)) {
		p.countBought(v)
	}
}

// countBought includes the purchases that no pool has yet. It adds nothing up across customers.
func (p *productUse) countBought(v *fsm.View) {
	customers := map[string]bool{}
	for contract := range p.unpooled {
		if c, found := v.Contract(contract); found {
			customers[c.Customer()] = true
		}
	}
	if len(customers) != 1 {
		return
	}
	for _, c := range v.Contracts("", math.MaxInt) {
		if c.Vendor == p.vendor && customers[c.Customer()] && !c.Ended && !c.Doc.Start.After(v.Clock().Wall()) {
			p.bought += c.Doc.Products[p.name].Quantity
			p.overdraft += c.Doc.Products[p.name].Overdraft
		}
	}
}

// donor is a pool with spare seats, or the seats of a contract that are in no pool.
type donor struct {
	pool, contract string
	seats          uint64
}

// donors lists the seats that can be spared. Seats in no pool come first, because nobody loses them, and then the
// pools with the most.
func (j *judgement) donors() (list []*donor) {
	for _, x := range j.pools {
		list = append(list, &donor{x.Pool, x.contract, x.Spare})
	}
	slices.SortStableFunc(list, func(a, b *donor) int { return cmp.Compare(b.seats, a.seats) })
	for _, contract := range slices.Sorted(maps.Keys(j.unpooled)) {
		// The unallocated seats of a contract are not spare if a shared pool draws on them.
		drawsOnContract := func(x *poolUse) bool { return x.shared() && slices.Contains(x.contracts(), contract) }
		if !slices.ContainsFunc(j.pools, drawsOnContract) {
			list = slices.Insert(list, 0, &donor{"", contract, j.unpooled[contract]})
		}
	}
	return list
}

// distribute covers what pools need with spare seats of their contracts. It buys what is still lacking, and drops
// what is left over.
func (j *judgement) distribute() {
	donors := j.donors()
	for _, x := range j.pools {
		lacks := x.More
		for _, d := range donors {
			if n := min(lacks, d.seats); n > 0 && slices.Contains(x.contracts(), d.contract) {
				j.Moves = append(j.Moves, Transfer{d.pool, x.Pool, n})
				lacks -= n
				d.seats -= n
				j.moved += n
			}
		}
		j.Buy += lacks
	}
	for _, d := range donors {
		j.Drop += d.seats
	}
	j.balance()
	j.Cost = j.cents * float64(j.Buy) / 100
	j.Saving = j.cents * float64(j.Drop) / 100
	j.UnusedCost = j.cents * float64(j.Unused) / 100
}

// balance holds what the pools need against all that was bought, which may be more or less than they have.
func (j *judgement) balance() {
	var promised, shared, sharedMore, used, denials uint64
	for _, x := range j.pools {
		needs := x.Size + x.More - x.Spare
		if x.shared() {
			needs = min(x.Size, x.Peak) + x.More
			sharedMore += x.More
			shared += needs
		} else {
			promised += needs
		}
		used += max(needs, x.Peak)
		denials += x.denials
	}
	// Shared pools have their peaks at different times.
	sharedNeed := min(shared, j.Peak+sharedMore)
	needed := max(promised+sharedNeed, j.Peak*one(j.gonePeak > 0))
	j.Unused = less(j.Owned, max(used, needed))
	if j.bought > 0 {
		shortfall := min(j.Buy, less(needed, j.bought))
		overallocated := less(promised, j.bought+j.overdraft)
		buy := max(shortfall, overallocated)
		j.elsewhere = less(j.Buy, buy)
		j.Buy = buy
		j.Drop = less(j.bought, needed)
	}
	switch {
	case j.keepsSeats():
		j.Drop = 0
		j.Unused = 0
	case j.brieflyIdle():
		j.Drop = 0
	case j.Peak == 0 && denials == 0 && !slices.ContainsFunc(j.pools, (*poolUse).polled):
		j.Drop = j.Owned
		j.Unused = j.Owned
	case j.Drop > 0 && slices.ContainsFunc(j.pools, func(x *poolUse) bool { return x.hindered || x.unsolved() }):
		j.because(medium, "At the recorded usage you could drop %s, but the users who were denied may need more.",
			counted(j.Drop, j.measure))
		j.Drop = 0
	}
}

// keepsSeats reports whether the product has a hosted customer's seats, which only its vendor may suggest giving up.
func (j *judgement) keepsSeats() bool {
	return slices.ContainsFunc(j.pools, func(x *poolUse) bool { return x.kept })
}

func less(a, b uint64) uint64 { return a - min(a, b) }
