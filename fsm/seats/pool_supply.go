package seats

import (
	"time"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/rules"
)

// This file reports how many seats a pool can get from its contracts, now and later. Suppose that a pool wants 30 seats
// of cad (its demand), and gets 20 from contract A and 10 from B. When B ends, the pool shrinks, unless A has seats to
// spare. A line is one product of a contract, and A's line for cad may look like this:
//
//	purchased   25  the line's quantity
//	allotted    20  the part of the pool's size that comes from A
//	promised    20  the allotted seats, which no other pool may have; 0 for a shared pool, which competes for seats
//	unpromised   2  what is left if another pool is promised 3
//	supply      22  promised + unpromised, so the pool shrinks from 30 to 22
//
// One of the pool's contracts, the product's lead contract, defines what counts as one seat.

// supplyAt returns how much of a pool's demand its contracts can supply at a wall time.
func (t *Tables) supplyAt(p *Pool, lineDemand *demand, atMs int64) (sum uint64) {
	for _, c := range lineDemand.contracts {
		sum += t.contractSupplyAt(p, c, lineDemand.line, atMs)
	}
	return min(sum, lineDemand.wanted)
}

// contractSupplyAt returns how much of a line one contract can supply to a pool at a wall time: the seats that are
// promised to that pool, plus those that are promised to none. A pending contract revision counts from its start.
func (t *Tables) contractSupplyAt(p *Pool, c *contracts.Contract, line string, atMs int64) uint64 {
	key := c.Key()
	revision := c.RevisionAt(atMs)
	if revision != c && !t.HasRule(rules.SupplyFollowsAllRenewals) {
		revision = c.Next // earlier rules look only at the first pending revision
	}
	if atMs < revision.StartMs() || atMs >= revision.EndsMs() {
		return 0
	}
	purchased, _ := revision.ProductLine(line)
	unpromised := contracts.Excess(purchased.Quantity, t.UseOfLine(key, line).promised)
	// A revision may have reduced the quantity to less than was promised.
	supply := min(p.PromiseIn(key, line)+unpromised, purchased.Quantity)
	if t.HasSiteQuota(key, p.Site) {
		// A quota limits what the pool's site may take, so the unpromised seats may be out of its reach.
		return min(supply, p.allotted(key, line))
	}
	return supply
}

// Shrinking says that a pool loses seats or units when one of its contracts ends (rule U1).
type Shrinking struct {
	Contract, Line string
	AtMs           int64
	// From and To are the pool's seats just before and afterwards.
	From, To uint64
}

// NextShrinking returns the next time that a pool loses seats because one of its contracts ends before the pool does.
// It returns nil if there is no such time.
func (t *Tables) NextShrinking(p *Pool) *Shrinking {
	return t.nextShrinkingWithout(p, func(*contracts.Contract) bool { return false })
}

// nextShrinkingWithout is like NextShrinking, but doesn't report the end of an ignored contract.
func (t *Tables) nextShrinkingWithout(p *Pool, ignored func(*contracts.Contract) bool) (first *Shrinking) {
	if len(p.MoreContracts) == 0 {
		return nil
	}
	poolEndsMs := p.endsMs(t.LastContract(p))
	for _, lineDemand := range t.demands(p) {
		for _, c := range lineDemand.contracts {
			endsMs := c.EndsMs()
			foundEarlier := first != nil && first.AtMs <= endsMs
			if endsMs >= poolEndsMs || foundEarlier || ignored(c) {
				continue
			}
			before := t.supplyAt(p, lineDemand, endsMs-1)
			after := t.supplyAt(p, lineDemand, endsMs)
			if after < before {
				first = &Shrinking{Contract: c.Key(), Line: lineDemand.line, AtMs: endsMs, From: before, To: after}
			}
		}
	}
	return first
}

// Supply describes the seats that one contract gives a pool.
type Supply struct {
	Contract        string
	StartMs, EndsMs int64
	// Expiry is when its grace period begins.
	Expiry time.Time
	// Proven is true if the cluster can prove to programs that the vendor issued the contract for it (rule C6).
	Proven bool
	// Allotted is the part of the pool's size that is assigned to this contract, by line. These seats are promised to
	// the pool, unless it is a shared pool, which competes with other pools for them.
	Allotted base.Quantities
	// Used counts the seats in use, by line.
	Used base.Quantities
	// IncompatibleProducts lists the products for which the contract adds no seats, because it defines a seat
	// differently from the lead contract.
	IncompatibleProducts []string
}

// CurrentSupply returns how many seats or units a pool with several contracts has now.
func (t *Tables) CurrentSupply(p *Pool) uint64 {
	supplyNow := func(lineDemand *demand) uint64 { return t.supplyAt(p, lineDemand, t.Now.WallMs) }
	return min(p.Size, lists.Sum(t.demands(p), supplyNow))
}

// supplies describes the contracts of a pool that has several, in the order in which the pool lists them.
func (t *Tables) supplies(p *Pool) (list []Supply) {
	for _, c := range t.ContractsOfPool(p) {
		list = append(list, Supply{
			Contract: c.Key(), StartMs: c.StartMs(), EndsMs: c.EndsMs(), Expiry: c.Expires(),
			Proven:               t.ProofChain(c) != nil,
			Allotted:             p.allottedByLine(c.Key()),
			Used:                 t.usedByLine(p, c.Key()),
			IncompatibleProducts: t.productsCountedDifferently(p, c),
		})
	}
	return list
}

// allottedByLine returns the part of the pool's size that is assigned to one contract.
func (p *Pool) allottedByLine(contract string) (allotted base.Quantities) {
	for _, allotment := range p.Stock.Allotments {
		if allotment.Contract == contract {
			allotted = allotted.Plus(base.Quantities{{Name: allotment.Line, N: allotment.N}})
		}
	}
	return allotted
}

// usedByLine returns a pool's seats in use that are charged to one contract.
func (t *Tables) usedByLine(p *Pool, contract string) (used base.Quantities) {
	t.UseOf(p).eachUsedLine(func(chargedTo, line string, taken uint64) {
		// Seats that are only kept on standby for a network partition don't count as in use.
		inUse := taken - t.standbyChargedTo(p, chargedTo, line)
		if chargedTo == contract && inUse > 0 {
			used = append(used, base.Quantity{Name: line, N: inUse})
		}
	})
	return used
}

// productsCountedDifferently returns the pool's products for which c defines a seat differently from the lead contract.
func (t *Tables) productsCountedDifferently(p *Pool, c *contracts.Contract) (names []string) {
	for _, product := range p.Products {
		if t.conflictingLead(p, c, product.Name) != nil {
			names = append(names, product.Name)
		}
	}
	return names
}

// conflictingLead returns the pool's lead contract for a product if c counts that product differently, for example by
// machine instead of by session. Otherwise it returns nil.
func (t *Tables) conflictingLead(p *Pool, c *contracts.Contract, product string) *contracts.Contract {
	ask := &fsmpb.Checkout{Product: product}
	lead := t.leadContract(p, ask)
	fit := t.fitness(c, ask)
	grantsProduct := fit != lacksProduct && fit != hasEnded
	if grantsProduct && !SameSeatDefinition(c, lead, product) {
		return lead
	}
	return nil
}
