package seats

import (
	"math"
	"slices"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
)

// Some actions of an operator free seats whose programs may still be running. The queries in this file name those
// seats beforehand. Each takes the state before the action, and changes nothing.

// Risk is a lease whose seats can be in use twice after an operator's action.
type Risk struct {
	*Lease
	// Seats is 0 if the lease shares the seat of an earlier Risk in the same list.
	Seats uint64
	// Site is the site of a home node that can't be reached and may be extending the lease, or "".
	Site string
	// UntilMs is the wall time at which a borrow or the site's partition grace period ends. It is 0 for other
	// leases, whose programs find out at their next renewal.
	UntilMs int64
}

// Isolated reports whether a home node can't be reached.
type Isolated func(homeNode string) bool

// risks describes those of the leases that a program may be using.
func (t *Tables) risks(leases []*Lease, isolated Isolated) (list []Risk) {
	counter := seatCounter{}
	for _, l := range leases {
		risk := Risk{Lease: l}
		if anchor := t.isolatedHomeNode(l, isolated); anchor != nil {
			risk.Site, _, _ = SplitHomeNodeName(anchor.Node)
			risk.UntilMs = l.latestEndMs() + t.Now.PauseMs
		} else if !t.mayBeInUse(l) {
			continue
		} else if l.Borrow {
			risk.UntilMs = l.EndsMs
		}
		risk.Seats = counter.addLease(t, l).seats()
		list = append(list, risk)
	}
	return list
}

func (t *Tables) isolatedHomeNode(l *Lease, isolated Isolated) *fsmpb.Anchor {
	mayExtend := func(a *fsmpb.Anchor) bool { return a.UntilMs > t.Now.LeaseMs() && isolated(a.Node) }
	return lists.First(lists.Where(slices.Values(l.HomeNodes.GetAnchors()), mayExtend))
}

// mayBeInUse reports whether a program may be using a lease that no isolated node extends.
func (t *Tables) mayBeInUse(l *Lease) bool {
	if l.Lingering || l.IsExternal() || l.Standby() != nil || l.Withdrawn() && !l.HomeNodes.AwaitsHolder {
		return false
	}
	return t.Now.WallMs < t.wallEndMs(l)
}

// RisksOfRevoking returns the seats that are freed too early if the given leases are revoked. The others stay taken
// until their job or their home node confirms the end (rules S4, V8).
func (t *Tables) RisksOfRevoking(leases []*Lease, force bool, isolated Isolated) []Risk {
	staysTaken := func(l *Lease) bool {
		isResource := contracts.IsResourceContract(t.PoolByID(l.PoolID).Contract)
		if force && isResource {
			return false
		}
		return t.holderKeepsSeats(l, CauseRevoked) || t.isolatedHomeNode(l, isolated) != nil
	}
	return t.risks(slices.DeleteFunc(slices.Clone(leases), staysTaken), isolated)
}

// RisksOfDeleting returns the seats that are freed too early if a pool is deleted by force.
func (t *Tables) RisksOfDeleting(pool string, isolated Isolated) []Risk {
	p, refusal := t.findPool(pool)
	if refusal != nil {
		return nil
	}
	return t.RisksOfRevoking(t.PoolLeases(p, math.MaxInt), false, isolated)
}

// RisksOfExpiry returns the seats that are freed too early if a pool's expiry is brought forward to a wall time. A
// program that renews before then learns of it in time, and a borrow stays counted (rule K10).
func (t *Tables) RisksOfExpiry(pool string, expiryMs int64, isolated Isolated) []Risk {
	p, refusal := t.findPool(pool)
	if refusal != nil || expiryMs == 0 || p.ValidUntilMs != 0 && p.ValidUntilMs <= expiryMs {
		return nil
	}
	endsInTime := func(l *Lease) bool { return l.Borrow || t.wallEndMs(l) <= expiryMs }
	return t.RisksOfRevoking(slices.DeleteFunc(t.PoolLeases(p, math.MaxInt), endsInTime), false, isolated)
}

// RisksOfDropping returns the seats that are freed too early if home nodes are removed from their leases although
// they are still running, as marking a site as down and a recovery do (rule S5).
func (t *Tables) RisksOfDropping(dropped Isolated) []Risk {
	var leases []*Lease
	for k := range t.firstHomeNodeKeys {
		if dropped(k.node) {
			leases = append(leases, t.leasesOfHomeNode(k.node)...)
		}
	}
	slices.SortFunc(leases, byAge)
	leases = slices.DeleteFunc(leases, func(l *Lease) bool { return t.isolatedHomeNode(l, dropped) == nil })
	return t.risks(slices.Compact(leases), dropped)
}

// RisksOfRestoring returns the seats that the restored state doesn't keep for their programs (rule K14).
func (t *Tables) RisksOfRestoring(restored *Tables, isolated Isolated) []Risk {
	isKept := func(l *Lease) bool {
		same, ok := restored.LeaseTable.Get(l.ID)
		if !ok || same.HandleHash != l.HandleHash {
			return false
		}
		dropsHomeNodes := len(same.HomeNodes.GetAnchors()) < len(l.HomeNodes.GetAnchors())
		if dropsHomeNodes && t.isolatedHomeNode(l, isolated) != nil {
			return false
		}
		// The restore can also end the lease, for example if the backup's pool has expired.
		ends := restored.LeaseHasEnded(same) && !t.LeaseHasEnded(l)
		return !ends || l.Borrow || len(t.RisksOfRevoking([]*Lease{l}, false, isolated)) == 0
	}
	return t.risks(slices.DeleteFunc(t.LeaseTable.Rows.Values(), isKept), isolated)
}
