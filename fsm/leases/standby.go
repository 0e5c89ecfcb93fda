package leases

import (
	"cmp"
	"iter"
	"slices"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// EditStandby returns a copy of a standby lease whose Standby may be changed.
func (l *Lease) EditStandby() *Lease {
	next := store.Edit(l)
	next.Details = &LeaseDetails{Standby: store.Clone(l.Standby())}
	return next
}

// Standby returns nil unless the lease is a standby seat without a known user.
func (l *Lease) Standby() *fsmpb.Standby { return l.DetailsOrNone().Standby }

// StandbyLeases yields all standby leases, by pool and then by age.
func (t *Tables) StandbyLeases() iter.Seq[*Lease] {
	return store.RowsBy(t.leaseTable, t.standby, PoolKey{}, func(k PoolKey) (uint64, bool) { return k.ID, true })
}

// StandbyAt returns the standby leases of a node, by pool and then by age.
func (t *Tables) StandbyAt(node string) []*Lease {
	return slices.Collect(lists.Where(t.StandbyLeases(), func(l *Lease) bool { return l.Standby().Node == node }))
}

// StandbyCount returns the number of standby leases.
func (t *Tables) StandbyCount() int { return t.standby.Keys.Len() }

// StandbySeats counts a site's standby seats of a product. A seat is ready if its node still renews it and would
// release it on request. The others are unconfirmed: they may have a user whom the node has not reported yet. So are
// those in spent, which the caller knows that it can't grant.
func (t *Tables) StandbySeats(p *pools.Pool, product, site string, spent []uint64) (ready, unconfirmed uint64) {
	for l := range RowsIn(t.leaseTable, t.standby, PoolKey{Pool: p.ID}) {
		if l.Product != product || l.Client != site {
			continue
		}
		if t.isRecallable(l) && !slices.Contains(spent, l.ID) {
			ready++
		} else {
			unconfirmed++
		}
	}
	return ready, unconfirmed
}

// StandbyChargedTo returns how much of a contract's line a pool's standby seats take.
func (t *Tables) StandbyChargedTo(p *pools.Pool, contract, line string) (n uint64) {
	for l := range RowsIn(t.leaseTable, t.standby, PoolKey{Pool: p.ID}) {
		if cmp.Or(l.Held.Charge.GetUnits(), l.Product) == line {
			n += base.QuantitiesFromProto(p.ChargedTo(l.Held.Charge, l.Held.Count)).Get(contract)
		}
	}
	return n
}

// ignoresRecall reports whether a standby lease's node should have released it by now. A node can't release an
// abandoned lease, because it no longer has the lease's handle.
func (t *Tables) ignoresRecall(l *Lease) bool {
	timeoutMs := int64(2000)
	if t.HasRule(rules.RecallsReachFarSites) {
		timeoutMs = 3000
	}
	standby := l.Standby()
	return standby.RecalledMs != 0 && !standby.Abandoned && t.Now.LeaseMs() >= standby.RecalledMs+timeoutMs
}

func (t *Tables) isRecallable(l *Lease) bool {
	return !l.Standby().Abandoned && !l.Withdrawn() && t.Now.LeaseMs() < l.EndsMs && !t.ignoresRecall(l)
}

// RecallableStandby returns the standby leases of the nodes that seem connected, because they ignore no recall.
func (t *Tables) RecallableStandby() []*Lease {
	isolatedNodes := map[string]bool{}
	for l := range lists.Where(t.StandbyLeases(), t.ignoresRecall) {
		isolatedNodes[l.Standby().Node] = true
	}
	responds := func(l *Lease) bool { return t.isRecallable(l) && !isolatedNodes[l.Standby().Node] }
	return slices.Collect(lists.Where(t.StandbyLeases(), responds))
}

// StandbyToRecallFor returns the recallable leases whose release may free a seat for a request, the most promising
// first. Either name may be empty. Without a pool, it returns all recallable leases.
func (t *Tables) StandbyToRecallFor(pool, product string) []*Lease {
	p := t.PoolDefinition(pool)
	list := t.RecallableStandby()
	if p != nil {
		unrelated := func(l *Lease) bool {
			return l.Product != product && !slices.ContainsFunc(p.Contracts(), t.PoolByID(l.PoolID).DrawsOn)
		}
		list = slices.DeleteFunc(list, unrelated)
	}
	slices.SortStableFunc(list, func(a, b *Lease) int {
		return cmp.Or(
			lists.CompareFlags(a.Product != product, b.Product != product),
			lists.CompareFlags(a.Pool != pool, b.Pool != pool),
			// A seat that is recalled already is meant for another request.
			lists.CompareFlags(a.Standby().RecalledMs != 0, b.Standby().RecalledMs != 0))
	})
	return list
}

// Recalled returns a copy of a standby lease that its node must release. A repeated recall keeps the time of the first.
func (t *Tables) Recalled(l *Lease) *Lease {
	next := l.EditStandby()
	next.Standby().RecalledMs = cmp.Or(l.Standby().RecalledMs, t.Now.LeaseMs())
	return next
}

// IsOverdrawn reports whether a lease is charged to a contract whose overdraft is in use. l may be nil.
func (t *Tables) IsOverdrawn(l *fsmpb.LeaseRecord) bool {
	line := cmp.Or(l.GetCharge().GetUnits(), l.GetProduct())
	return slices.ContainsFunc(l.GetCharge().GetContracts(), func(part *fsmpb.Quantity) bool {
		return t.ContractNamed(part.Name).Overdrawn(line, t.UseOfLine(part.Name, line).InUse()) > 0
	})
}

func standbyKey(pool, product, site string) string { return pool + "\x00" + product + "\x00" + site }

// LacksStandby reports whether a site has fewer standby seats of a product than it should.
func (t *Tables) LacksStandby(p *pools.Pool, product, site string) bool {
	existing, _ := t.standbyCounts.Get(standbyKey(p.Name, product, site))
	return existing < pools.StandbyFor(p.Product(product), site)
}

// CopyReportedUse gives a copy of a standby lease the user and the times that its node reports.
func (s *State) CopyReportedUse(l *Lease, request *fsmpb.OutageRequest) {
	l.User = plain.Lower(request.Ask.User)
	l.Client = request.Ask.Client
	// The times of the grant and of the last renewal come from the node's clock, and must not lie in the future.
	l.SinceMs = min(max(request.AtMs, 0), s.Now.WallMs)
	l.HeardMs = min(max(request.HeardMs, l.HeardMs), s.Now.WallMs)
}

// EachLimitUse reports the entries of fsm.View.LimitUses for standby seats, groups and pools.
func (t *Tables) EachLimitUse(add func(what, fullest string, used, limit int, next string)) {
	add("standby seats", "", t.StandbyCount(), pools.MaxStandby, "Keep standby seats only for essential products.")
	t.EachGroupLimitUse(add)
	t.EachPoolLimitUse(add)
}
