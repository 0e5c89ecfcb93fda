package seats

import (
	"math"
	"time"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
)

// This file reports what each of a pool's contracts supplies, now and later. A line is one product of a contract, and
// a demand is what the pool wants of a line. The lead contract of a product defines what counts as one seat.
// Seats of a contract are "promised" if they are allocated to one pool, and so are not available to others.

// supplyAt returns how much of a pool's demand its contracts can supply at a wall time.
func (t *Tables) supplyAt(p *Pool, wanted *demand, atMs int64) (sum uint64) {
	for _, c := range wanted.contracts {
		sum += t.contractSupplyAt(p, c, wanted.line, atMs)
	}
	return min(sum, wanted.wants)
}

// contractSupplyAt returns how much of a line one contract can supply to a pool at a wall time: the seats that are
// promised to that pool, plus those that are promised to none. A pending contract revision counts from its start.
func (t *Tables) contractSupplyAt(p *Pool, c *contracts.Contract, line string, atMs int64) uint64 {
	key := c.Key()
	revision := c
	if c.Next != nil && c.Next.StartMs() <= atMs {
		revision = c.Next
	}
	if atMs < revision.StartMs() || atMs >= revision.EndsMs() {
		return 0
	}
	purchased, _ := revision.ProductLine(line)
	siteLimit := uint64(math.MaxInt64)
	if t.HasShare(key, p.Site) {
		// The pool's site has a quota of the contract, so count only on what the pool has been allotted already.
		siteLimit = p.allotted(key, line)
	}
	unpromised := contracts.Excess(purchased.Quantity, t.ContractDraw(key, line).promised)
	return min(p.PromiseIn(key, line)+unpromised, purchased.Quantity, siteLimit)
}

// Shrinking says that a pool loses seats or units when one of its contracts ends (rule U1).
type Shrinking struct {
	Contract, Line string
	AtMs           int64
	// From and To are the pool's seats just before and afterwards.
	From, To uint64
}

// NextShrinking returns the next loss of a pool that outlives one of its contracts, or nil.
func (t *Tables) NextShrinking(p *Pool) *Shrinking {
	return t.nextShrinkingWithout(p, func(*contracts.Contract) bool { return false })
}

// nextShrinkingWithout is like NextShrinking, but doesn't report the end of an ignored contract.
func (t *Tables) nextShrinkingWithout(p *Pool, ignored func(*contracts.Contract) bool) (first *Shrinking) {
	if len(p.MoreContracts) == 0 {
		return nil
	}
	poolEndsMs := p.endsMs(t.LastContract(p))
	for _, wanted := range t.demands(p) {
		for _, c := range wanted.contracts {
			endsMs := c.EndsMs()
			foundEarlier := first != nil && first.AtMs <= endsMs
			if endsMs >= poolEndsMs || foundEarlier || ignored(c) {
				continue
			}
			before := t.supplyAt(p, wanted, endsMs-1)
			after := t.supplyAt(p, wanted, endsMs)
			if after < before {
				first = &Shrinking{Contract: c.Key(), Line: wanted.line, AtMs: endsMs, From: before, To: after}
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
	// Proven is true if the cluster can prove its seats (rule C6).
	Proven bool
	// Allotted counts the seats that the pool promises or, if it is shared, could grant. Used counts those in use.
	// Both are by line.
	Allotted, Used base.Quantities
	// Unlike lists the products for which the contract adds no seats, because it defines a seat differently from the
	// lead contract.
	Unlike []string
}

// CurrentSupply returns how many seats or units a pool with several contracts has now.
func (t *Tables) CurrentSupply(p *Pool) uint64 {
	return min(p.Size, lists.Sum(t.demands(p), func(n *demand) uint64 { return t.supplyAt(p, n, t.Now.WallMs) }))
}

// supplies describes the contracts of a pool that has several, in its order.
func (t *Tables) supplies(p *Pool) (list []Supply) {
	for _, c := range t.ContractsOfPool(p) {
		supply := Supply{
			Contract: c.Key(), StartMs: c.StartMs(), EndsMs: c.EndsMs(), Expiry: c.Expires(),
			Proven: t.ProofChain(c) != nil,
		}
		for _, allotment := range p.Stock.Allotments {
			if allotment.Contract == supply.Contract {
				supply.Allotted = supply.Allotted.Plus(base.Quantities{{Name: allotment.Line, N: allotment.N}})
			}
		}
		t.UseOf(p).eachDrawn(func(contract, line string, used uint64) {
			used -= t.standbyOn(p, contract, line) // seats that nodes keep ready for a partition are not in use
			if contract == supply.Contract && used > 0 {
				supply.Used = append(supply.Used, base.Quantity{Name: line, N: used})
			}
		})
		for _, product := range p.Products {
			if t.conflictingLead(p, c, product.Name) != nil {
				supply.Unlike = append(supply.Unlike, product.Name)
			}
		}
		list = append(list, supply)
	}
	return list
}

// conflictingLead returns the pool's lead contract for a product if c counts that product differently, or else nil.
func (t *Tables) conflictingLead(p *Pool, c *contracts.Contract, product string) *contracts.Contract {
	ask := &fsmpb.Checkout{Product: product}
	lead := t.leadContract(p, ask)
	fit := t.fitness(c, ask)
	if fit != lacksProduct && fit != hasEnded && !SameSeat(c, lead, product) {
		return lead
	}
	return nil
}
