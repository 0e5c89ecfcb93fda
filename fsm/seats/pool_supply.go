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

// supplyAt returns how much of a line a pool can count on at a time. A pending contract revision counts
// from its start.
func (t *Tables) supplyAt(p *Pool, need *demand, ms int64) (sum uint64) {
	for _, c := range need.contracts {
		key := c.Key()
		revision := c
		if c.Next != nil && c.Next.StartMs() <= ms {
			revision = c.Next
		}
		if ms < revision.StartMs() || ms >= revision.EndsMs() {
			continue
		}
		line, _ := revision.ProductLine(need.line)
		quota := uint64(math.MaxInt64)
		if t.HasShare(key, p.Site) {
			quota = p.allotted(key, need.line)
		}
		unpromised := contracts.Excess(line.Quantity, t.ContractDraw(key, need.line).promised)
		sum += min(p.PromiseIn(key, need.line)+unpromised, line.Quantity, quota)
	}
	return min(sum, need.wants)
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

func (t *Tables) nextShrinkingWithout(p *Pool, ignored func(*contracts.Contract) bool) (first *Shrinking) {
	if len(p.MoreContracts) == 0 {
		return nil
	}
	last := p.endsMs(t.LastContract(p))
	for _, need := range t.demands(p) {
		for _, c := range need.contracts {
			at := c.EndsMs()
			foundEarlier := first != nil && first.AtMs <= at
			if at >= last || foundEarlier || ignored(c) {
				continue
			}
			if from, to := t.supplyAt(p, need, at-1), t.supplyAt(p, need, at); to < from {
				first = &Shrinking{Contract: c.Key(), Line: need.line, AtMs: at, From: from, To: to}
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
	// Unlike lists the products whose seats it does not add, because it counts them differently.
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
			used -= t.standbyOn(p, contract, line)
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
	if t.fitness(c, ask) > hasEnded && !SameSeat(c, lead, product) {
		return lead
	}
	return nil
}
