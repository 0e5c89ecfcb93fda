package seats

import (
	"slices"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/store"
)

// A pool with several contracts has a stock, which divides its size among them. For example, a pool of 30 may be
// allotted 20 seats of one contract and 10 of another. Each allotment is of one line, which is one product of a
// contract. A pool also needs a stock if its products are priced in units, such as 5 credits per seat.
//
// A pool normally "promises" its allotments, so that no other pool can have them. A shared pool promises nothing, and
// competes with other pools for the remaining seats.

// MaxMoreContracts is how many contracts a pool can have beside its first (rule U1).
const MaxMoreContracts = 15

// Contracts returns the keys of the pool's contracts, in the order in which it draws on them.
func (p *Pool) Contracts() []string { return append([]string{p.Contract}, p.MoreContracts...) }

// DrawsOn reports whether a contract is one of the pool's.
func (p *Pool) DrawsOn(contract string) bool {
	return p.Contract == contract || slices.Contains(p.MoreContracts, contract)
}

// ContractsOfPool returns the pool's contracts, in the order in which it draws on them.
func (t *Tables) ContractsOfPool(p *Pool) []*contracts.Contract {
	return lists.Map(p.Contracts(), t.ContractNamed)
}

// LastContract returns the pool's contract that ends last.
func (t *Tables) LastContract(p *Pool) *contracts.Contract {
	last, _ := t.ContractTable.Get(p.Contract)
	for _, key := range p.MoreContracts {
		if c, _ := t.ContractTable.Get(key); c.EndsMs() > last.EndsMs() {
			last = c
		}
	}
	return last
}

// allotments yields how much of each line of each contract a pool promises or, if it is shared, could grant.
// A pool without a stock has all of it from its one contract.
func (p *Pool) allotments(yield func(contractLine, uint64) bool) {
	if p.Stock == nil {
		for _, product := range p.Products {
			if !yield(contractLine{p.Contract, product.Name}, p.capOf(product)) {
				return
			}
		}
		return
	}
	for _, allotment := range p.Stock.GetAllotments() {
		if !yield(contractLine{allotment.Contract, allotment.Line}, allotment.N) {
			return
		}
	}
}

// contractLine names a product of a contract to which seats or units are charged.
type contractLine struct{ contract, line string }

// allotted returns one of a pool's allotments.
func (p *Pool) allotted(contract, line string) uint64 {
	for key, n := range p.allotments {
		if key == (contractLine{contract, line}) {
			return n
		}
	}
	return 0
}

// PromiseIn returns how much of a contract's line a pool promises (rule P1). p may be nil.
func (p *Pool) PromiseIn(contract, line string) uint64 {
	if p == nil || p.Shared {
		return 0
	}
	return p.allotted(contract, line)
}

// indexQueueByContract updates the index that lists, for each contract, the pools in which tickets wait.
func (t *Tables) indexQueueByContract(p *Pool, hasQueue bool) {
	for _, key := range p.Contracts() {
		store.UpdateIndex(&t.queues, store.AddIf(hasQueue), store.OwnedName{Owner: key, Name: p.Name})
	}
}

// NeedsStock reports whether a pool needs a stock, which divides its size among its contracts. It does if it has
// several contracts or counts units. old is the stored pool of that name, or nil.
func (t *Tables) NeedsStock(old, next *Pool) bool {
	if len(next.MoreContracts) > 0 {
		return true
	}
	if old != nil && len(t.UseOf(old).chargedByLine) > 0 {
		// Seats in use are still charged to particular contracts, and only a stock can count them.
		return true
	}
	// Allotments limit other pools if they are promised, or if they count against a site's quota.
	limitsOtherPools := !next.Shared || next.Site != ""
	if next.GetFollow() && limitsOtherPools {
		// The pool's size follows what the customer has bought (rule P11): 10 seats of A and 5 of B give the size 15.
		// Without a stock, it would be allotted 15 of each product.
		return true
	}
	c, ok := t.ContractTable.Get(next.Contract)
	usesUnits := func(x *fsmpb.PoolProduct) bool { return c.Doc.Terms[x.Name].Uses != "" }
	return ok && len(c.Doc.Terms) > 0 && slices.ContainsFunc(next.Products, usesUnits)
}
