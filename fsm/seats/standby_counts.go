package seats

import (
	"cmp"
	"iter"
	"slices"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/store"
)

// Standby seats are leases that a node checks out in advance, to grant them while a network partition isolates its site
// (rule S8). This file lists and counts them. In such a lease, Client is the node's site. The lease takes its seat like
// any other, but is not usage until it has a user.

// Standby returns nil unless the lease is a standby seat without a known user.
func (l *Lease) Standby() *fsmpb.Standby {
	if l.Details == nil {
		return nil
	}
	return l.Details.standby
}

// standbyLeases yields all standby leases, by pool and then by age.
func (t *Tables) standbyLeases() iter.Seq[*Lease] {
	return store.RowsBy(t.LeaseTable, t.standby, PoolKey{}, func(k PoolKey) (uint64, bool) { return k.ID, true })
}

// StandbyAt returns the standby leases of a node, by pool and then by age.
func (t *Tables) StandbyAt(node string) []*Lease {
	return slices.Collect(lists.Where(t.standbyLeases(), func(l *Lease) bool { return l.Standby().Node == node }))
}

// StandbyCount returns the number of standby leases.
func (t *Tables) StandbyCount() int { return t.standby.Keys.Len() }

// WantsStandby reports whether any pool is configured to have standby seats.
func (t *Tables) WantsStandby() bool { return t.standbyPools.Keys.Len() > 0 }

// StandbySeats counts a site's standby seats of a product. A seat is ready if its node still renews it and would
// release it on request. The others are unconfirmed: they may have a user whom the node has not reported yet. granted
// lists the ids of leases that the caller knows to have such a user, and these count as unconfirmed too.
func (t *Tables) StandbySeats(p *Pool, product, site string, granted []uint64) (ready, unconfirmed uint64) {
	for l := range rowsIn(t.LeaseTable, t.standby, PoolKey{Pool: p.ID}) {
		if l.Product != product || l.Client != site {
			continue
		}
		if t.isRecallable(l) && !slices.Contains(granted, l.ID) {
			ready++
		} else {
			unconfirmed++
		}
	}
	return ready, unconfirmed
}

// standbyChargedTo returns how many seats or units the standby leases of a pool charge to a line, which is one product
// of a contract.
func (t *Tables) standbyChargedTo(p *Pool, contract, line string) (n uint64) {
	for l := range rowsIn(t.LeaseTable, t.standby, PoolKey{Pool: p.ID}) {
		// A product that is priced in units is charged to the line that has the units.
		chargedLine := cmp.Or(l.Held.Charge.GetUnits(), l.Product)
		if chargedLine == line {
			byContract := base.QuantitiesFromProto(p.ChargedTo(l.Held.Charge, l.Held.Count))
			n += byContract.Get(contract)
		}
	}
	return n
}
