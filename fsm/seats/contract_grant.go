package seats

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
)

// Grant returns the contract terms that a program gets with its lease: the date up to which releases are covered, and
// the vendor's custom values (rules C7, C8). If the seats are charged to several contracts, it returns the earliest
// date and the values that all of them share. The field SHA256, which ties the result to a borrow token, stays empty.
func (t *Tables) Grant(l *fsmpb.LeaseRecord) *signed.Grant {
	grant := new(signed.Grant)
	for i, c := range t.findContractsOfCharge(l.GetPool(), l.GetCharge()) {
		until, limited := c.Doc.Updates[l.Product]
		earliestSoFar := grant.UpdatesUntil == nil || until.Before(*grant.UpdatesUntil)
		if limited && earliestSoFar {
			grant.UpdatesUntil = &until
		}
		values := c.Doc.Terms[l.Product].Values
		if i == 0 {
			grant.Values = maps.Clone(values)
		}
		// Keep only the values on which all contracts so far agree.
		maps.DeleteFunc(grant.Values, func(name, value string) bool { return values[name] != value })
	}
	return grant
}

// Validity tells a program whether any of its lease's seats come from a trial, and when its license ends (rule C10).
// That end is the earliest among the lease's pool and contracts, and stays unset if none of them ever ends. Validity
// returns nil if the pool or a contract no longer exists. As in Grant, SHA256 stays empty.
func (t *Tables) Validity(l *fsmpb.LeaseRecord) *signed.Validity {
	pool := l.GetPool()
	charge := l.GetCharge() // says which contracts the seats come from
	if stored, ok := t.LeaseTable.Get(l.GetId()); ok && pool == "" {
		// The outcome of a renewal omits the pool and the contracts, so take them from the stored lease.
		pool = stored.Pool
		charge = t.chargeOf(t.PoolByID(stored.PoolID), stored)
	}
	charged := t.findContractsOfCharge(pool, charge)
	if charged == nil {
		return nil
	}
	p, _ := t.PoolTable.Get(pool)
	validity := new(signed.Validity)
	endsMs := cmp.Or(p.ValidUntilMs, signed.Never.UnixMilli())
	for _, c := range charged {
		trial, ms := c.ProjectedEnd() // includes the renewals that follow without a gap
		validity.Trial = validity.Trial || trial
		endsMs = min(endsMs, ms)
	}
	if endsMs < signed.Never.UnixMilli() {
		validity.Ends = new(time.Unix(endsMs/1000, 0).UTC()) // in whole seconds
	}
	return validity
}

// moveChangesCustomValues reports whether moving a pool to another contract would change the vendor's values for a
// product that is in use. The leases must then be marked as moved, so that their next renewal delivers the new values.
func (t *Tables) moveChangesCustomValues(p *Pool, to *contracts.Contract) bool {
	from, _ := t.ContractTable.Get(p.Contract)
	differs := func(counts *productUse) bool {
		product := counts.Product
		return counts.Used > 0 && !maps.Equal(from.Doc.Terms[product].Values, to.Doc.Terms[product].Values)
	}
	// A cluster that still applies older rules ignores changed values.
	return t.HasRule(rules.SeatsMoveAsRequests) && slices.ContainsFunc(t.UseOf(p).Products, differs)
}
