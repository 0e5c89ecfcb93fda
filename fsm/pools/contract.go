package pools

import (
	"iter"
	"math"
	"slices"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
)

// LeadContract returns the first of a pool's contracts that serves a request. If none does, it returns the one that
// comes closest, so that the denial names what is missing (rule U1). If Ann starts release 2025:
//
//	   a seat is   covers      role
//	A  per person  up to 2024  the defining contract, so seats are per person
//	B  per host    up to 2025  can't serve, because it defines a seat differently
//	C  per person  up to 2025  the lead contract
//	D  per person  up to 2025  may serve too, because it is as good as the lead
func (t *Tables) LeadContract(p *Pool, ask *fsmpb.Checkout) *contracts.Contract {
	if len(p.MoreContracts) == 0 {
		return t.LastContract(p)
	}
	var defining *contracts.Contract
	if (ask.ReleasedMs != 0 || ask.BorrowDays != 0 || ask.Proof) && t.HasRule(rules.SessionsFitTheirSeats) {
		defining = t.DefiningContract(p, ask.Product)
	}

	candidates := func(yield func(*contracts.Contract) bool) {
		stops := func(key string) bool {
			c := t.ContractNamed(key)
			return (defining == nil || contracts.SameSeatDefinition(c, defining, ask.Product)) && !yield(c)
		}
		if stops(p.Contract) {
			return
		}
		for _, key := range p.MoreContracts {
			if stops(key) {
				return
			}
		}
	}
	if lead := t.fittest(candidates, ask); lead != nil {
		return lead
	}
	return t.LastContract(p)
}

// fittest returns the first contract that serves a request, or else the closest. It is nil if none has the product.
func (t *Tables) fittest(candidates iter.Seq[*contracts.Contract], ask *fsmpb.Checkout) (lead *contracts.Contract) {
	best := contracts.LacksProduct
	for c := range candidates {
		if f := t.Fitness(c, ask); f > best || f == best && f.IsCloser(c, lead, ask.Product) {
			lead, best = c, f
		}
		if best == contracts.ServesRequest {
			break
		}
	}
	return lead
}

// DefiningContract returns the contract that says what a seat of a product is in a pool: the lead of a plain request.
func (t *Tables) DefiningContract(p *Pool, product string) *contracts.Contract {
	if len(p.MoreContracts) == 0 {
		return t.LastContract(p)
	}
	return t.LeadContract(p, &fsmpb.Checkout{Product: product})
}

// ContractHasEnded reports whether a contract has ended by now.
func (t *Tables) ContractHasEnded(c *contracts.Contract) bool { return c.HasEnded(t.Now) }

// UsesEndedContract reports whether a running pool still has seats of an ended contract in use.
func (t *Tables) UsesEndedContract(p *Pool) bool {
	ended := func(key string) bool { return t.ContractNamed(key).HasEnded(t.Now) }
	return len(p.MoreContracts) > 0 && !t.PoolHasEnded(p) && slices.ContainsFunc(t.UseOf(p).usedContracts(), ended)
}

// AmountAboutToMove returns how many seats or units of a line have yet to move off a pool's ended contracts. If A still
// has 3, new requests must leave 3 of B's seats free for them.
func (t *Tables) AmountAboutToMove(p *Pool, line string) (n uint64) {
	if len(p.MoreContracts) == 0 {
		return 0
	}
	// An unfinished SettleStock is due again within a millisecond. A later deadline is only the start of a contract.
	isSettling := p.Stock.GetDueMs() != 0 && p.Stock.DueMs <= t.Now.WallMs+1
	for _, used := range t.UseOf(p).OfProduct(line).usedByContract(t.UseOf(p).Pool) {
		// The move begins when an Expire command sets c.Ended. Seats that it leaves behind will never move.
		c := t.ContractNamed(used.Name)
		hasEnded := c != nil && c.HasEnded(t.Now) && p.DrawsOn(used.Name)
		if hasEnded && (!c.Ended || isSettling || !t.HasRule(rules.IsolatedSeatsBlockNothing)) {
			n += used.N
		}
	}
	return n
}

// NoLimit is a weight or room that restricts nothing.
const NoLimit = math.MaxUint64

// CostsMayDiffer reports whether a seat's cost in a pool can depend on its contract.
func (t *Tables) CostsMayDiffer(p *Pool) bool {
	return len(p.MoreContracts) > 0 && p.Stock.GetUnits() != "" && t.HasRule(rules.AllCostsAreWeighed)
}

// BorrowLimit returns how much of a product may be borrowed at once (rule K4).
func (p *Pool) BorrowLimit(product string) uint64 {
	x := p.Product(product)
	return contracts.Excess(p.CapOf(x), x.LowWater)
}

// ProjectModel returns the model of a project's token. It assumes Team if a contract revision has dropped the product.
func (t *Tables) ProjectModel(p *Pool, product string) signed.Model {
	if t.DefiningContract(p, product).Doc.Products[product].Model == signed.Mono {
		return signed.Mono
	}
	return signed.Team
}
