package seats

import (
	"slices"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/signed"
)

// Standby seats are leases that a node checks out in advance, to grant them while a network partition isolates its site
// (rule S8). This file finds seats for them that nobody else needs.

// requestForSpareSeat looks for a purchased seat that nobody has reserved or is waiting for, and returns a checkout
// request that is ready to take it. It returns nil if there is no such seat, or if the site needs no further standby
// seat.
func (t *Tables) requestForSpareSeat(site, pool, product string) *Request {
	p := t.PoolDefinition(pool)
	// Without a partition grace period (RideOut), an isolated node could not keep the lease alive.
	if p == nil || p.RideOut == 0 || t.expectsMoves(p) {
		return nil
	}
	existing, _ := t.standbyCounts.Get(standbyKey(pool, product, site))
	r, _ := t.anonymousRequest(p, product)
	if r == nil || r.model != signed.Floating || existing >= standbyFor(r.product, site) {
		return nil
	}
	// The seat's future user is unknown, so prefer a contract that serves the most demanding program: one that was
	// released today and needs a signed proof of its seat.
	r.Ask.ReleasedMs = t.Now.WallMs
	r.Ask.Proof = true
	if t.findSpareSeat(r, p, product) {
		return r
	}
	// Otherwise any contract will do.
	r.Ask.ReleasedMs = 0
	r.Ask.Proof = false
	if t.findSpareSeat(r, p, product) {
		return r
	}
	return nil
}

// findSpareSeat stores a free seat in r.seats. It reports whether there is one that no ticket is waiting for, and that
// needs no overdraft.
func (t *Tables) findSpareSeat(r *Request, p *Pool, product string) bool {
	if shortage := r.findSeats(nil); shortage != nil {
		return false
	}
	if refusal := r.yieldToQueue(); refusal != nil {
		return false
	}
	return t.fitsWithoutOverdraft(p, product, r.seats)
}

func standbyKey(pool, product, site string) string { return pool + "\x00" + product + "\x00" + site }

// expectsMoves reports whether one of a pool's contracts is about to end, so that its leases will need free seats in
// the pool's other contracts (rule U1).
func (t *Tables) expectsMoves(p *Pool) bool {
	return len(p.MoreContracts) > 0 && slices.ContainsFunc(t.ContractsOfPool(p), func(c *contracts.Contract) bool {
		return !c.Ended && c.EndsMs() < t.Now.WallMs+standbyReleaseLeadMs
	})
}

// fitsWithoutOverdraft reports whether the seats in held fit into what their contracts have left, without an overdraft.
// The seats must not be counted as in use yet.
func (t *Tables) fitsWithoutOverdraft(p *Pool, product string, held SeatCount) bool {
	for _, part := range p.ChargedTo(held.Charge, held.Count) {
		supply := t.newSource(p, t.ContractNamed(part.Name), product, held.Charge.GetCost())
		if supply.free[boughtTier] < part.N {
			return false
		}
	}
	return true
}
