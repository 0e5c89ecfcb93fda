package seats

import (
	"slices"
	"strings"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/refusals"
)

// This file checks that a pool's contracts have enough seats for its new definition, next. A demand is what the pool
// wants of one product, which a contract calls a line. Unless the pool is shared, the contracts promise these seats to
// it, which means that they set them aside.
//
// For example, a contract has 50 editor seats, of which 30 are promised to other pools. A pool of size 25 then has a
// demand with wanted = 25 and covered = 20, and is refused.

// demandRefusal refuses a pool that wants more of a line than its contracts have, or that gives up a
// contract without which it can't keep its promise. A reduction always passes.
func (s *State) demandRefusal(old, next *Pool, d *demand, oldDemands []*demand) *fsmpb.Refusal {
	if next.GetFollow() {
		// The pool's size follows its contracts, so it can't want too much.
		return nil
	}
	var oldWanted, oldPromise uint64
	if i := slices.IndexFunc(oldDemands, func(x *demand) bool { return x.line == d.line }); i >= 0 {
		oldWanted = oldDemands[i].wanted
		promiseIn := func(c *contracts.Contract) uint64 { return old.PromiseIn(c.Key(), d.line) }
		oldPromise = lists.Sum(oldDemands[i].contracts, promiseIn)
	}
	contractsSuffice := d.covered >= d.wanted
	// A pool may keep what it was promised, even if its contracts have shrunk since. d.allotted is the new promise,
	// which includes such seats.
	keepsPromise := d.allotted >= min(d.wanted, oldPromise)
	grows := d.wanted > oldWanted
	if contractsSuffice || (keepsPromise && !grows) {
		return nil
	}
	return s.uncoveredDemandRefusal(next, d)
}

// uncoveredDemandRefusal says what is too small for a demand: the site's quota or the contracts. A shared pool
// promises nothing, so it may want more than its contracts have.
func (s *State) uncoveredDemandRefusal(next *Pool, d *demand) *fsmpb.Refusal {
	if quota := d.exceededQuota; quota != nil {
		_, taken := s.UsedOfQuota(quota)
		limit := quota.Products.Get(d.line)
		missing := d.wanted - d.covered
		asked := max(taken.Get(d.line), limit) + missing // the quota that the site would need
		return refusals.New(refusals.ShareExceeded, "contract", quota.Contract, "site", quota.Site,
			"line", d.line, "asked", asked, "max", limit)
	}
	if next.Shared {
		return nil
	}
	var promised, quantity uint64
	for _, c := range d.contracts {
		line, _ := c.ProductLine(d.line)
		promised += s.UseOfLine(c.Key(), d.line).promised
		quantity += line.Quantity
	}
	return refusals.New(refusals.ContractExhausted, "contract", strings.Join(next.Contracts(), " + "),
		"of", "product", "line", d.line, "product", d.line,
		"asked", d.wanted, "free", d.covered, "allocated", promised, "max", quantity)
}
