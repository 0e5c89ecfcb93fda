package seats

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
)

// Grant returns the contract terms that a program gets with its lease. SHA256, the tie to a borrow token, stays empty.
func (t *Tables) Grant(l *fsmpb.LeaseRecord) *signed.Grant {
	list := t.findContractsOfCharge(l.GetPool(), l.GetCharge())
	return contracts.CommonGrant(l.GetProduct(), list, l.GetCharge().GetSuccessors())
}

// Validity tells a program when the license for its lease ends, and whether it is a trial until then (rule C10). The
// end stays unset if there is none. Validity returns nil if the pool or a contract no longer exists. As in Grant,
// SHA256 stays empty.
func (t *Tables) Validity(l *fsmpb.LeaseRecord) *signed.Validity {
	pool, product, charge := l.GetPool(), l.GetProduct(), l.GetCharge()
	stored, isStored := t.LeaseTable().Get(l.GetId())
	if isStored && pool == "" { // the outcome of a renewal omits these
		pool, product, charge = stored.Pool, stored.Product, t.ChargeOf(t.PoolByID(stored.PoolID), stored)
	}
	charged := t.findContractsOfCharge(pool, charge)
	if charged == nil {
		return nil
	}
	p := t.PoolDefinition(pool)
	validity := new(signed.Validity)
	endsMs := cmp.Or(p.ValidUntilMs, signed.Never.UnixMilli())
	firstSuccessor := len(charged) - len(charge.GetSuccessors())
	for _, c := range charged[:firstSuccessor] {
		term := c.TermWhile(func(revision *contracts.Contract) bool { return revision.Grants(product) })
		if len(p.MoreContracts) > 0 {
			term = contracts.SeatTimeline(product, charged[firstSuccessor:]...).Extend(term, 1)
			term = t.extendInPool(p, term, occupant{product: product, lease: stored})
		}
		validity.Trial = validity.Trial || term.IsTrial()
		endsMs = min(endsMs, term.UntilMs)
	}
	if endsMs < signed.Never.UnixMilli() {
		validity.Ends = new(time.Unix(endsMs/1000, 0).UTC()) // in whole seconds
	}
	return validity
}

// extendInPool extends a lease's term for as long as the contracts that would grant it have room for all present use.
func (t *Tables) extendInPool(p *pools.Pool, term contracts.Period, occ occupant) contracts.Period {
	lastMs := t.LastContract(p).EndsMs()
	if term.UntilMs >= lastMs {
		return term
	}

	ask, line, all := t.requestOf(occ), t.lineOf(p, occ.product), t.ContractsOfPool(p)
	denies := func(x contracts.Period) bool { return !t.WillGrant(x.Revision, term.Revision, ask) }
	// Other pools may count on the same seats.
	usedByAll := lists.Sum(all, func(c *contracts.Contract) uint64 { return t.UseOfLine(c.Key(), line).InUse() })
	extendWith := func(list []*contracts.Contract) contracts.Period {
		timeline := slices.DeleteFunc(contracts.SeatTimeline(occ.product, list...), denies)
		inAll := timeline.Extend(term, max(usedByAll, 1))
		timeline, used := t.partOfTimeline(p, occ.product, timeline)
		if inPool := timeline.Extend(term, max(used, 1)); inPool.UntilMs <= inAll.UntilMs {
			return inPool
		}
		return inAll
	}

	// If the contracts that end last have room on their own, the others can't change the result.
	endsEarlier := func(c *contracts.Contract) bool { return c.Next == nil && c.EndsMs() < lastMs }
	if extended := extendWith(slices.DeleteFunc(slices.Clone(all), endsEarlier)); extended.UntilMs >= lastMs {
		return extended
	}
	return extendWith(all)
}

// moveChangesCustomValues reports whether moving a pool to another contract would change the vendor's values for a
// product that is in use. The leases must then be marked as moved, so that their next renewal delivers the new values.
func (t *Tables) moveChangesCustomValues(p *pools.Pool, to *contracts.Contract) bool {
	from := t.ContractNamed(p.Contract)
	differs := func(counts *pools.ProductUse) bool {
		product := counts.Product
		return counts.Used > 0 && !maps.Equal(from.Doc.Terms[product].Values, to.Doc.Terms[product].Values)
	}
	return t.HasRule(rules.SeatsMoveAsRequests) && slices.ContainsFunc(t.UseOf(p).Products(), differs)
}
