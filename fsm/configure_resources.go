package fsm

import (
	"cmp"
	"slices"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/fsm/store"
)

// If somebody renames a pool in its file, the files define a new pool, and no longer mention the old one. Both would
// then grant the same rigs (rule V12).

// formerPools returns the pools with a list of resources that the command could define, as they are before it.
func (c *configurer) formerPools() []*pools.Pool {
	if !c.HasRule(rules.ResourcesHaveIdentities) {
		return nil
	}
	return slices.DeleteFunc(c.ListingPools(), func(p *pools.Pool) bool {
		return c.request.Site != "" && p.Site != c.request.Site || c.request.Customer != "" || p.Deleting
	})
}

// followMovedResources handles the resources that a definition takes over from former pools.
func (c *configurer) followMovedResources(put *fsmpb.PutPool, former []*pools.Pool) *fsmpb.Refusal {
	if len(former) == 0 || len(put.Pool.Seats) == 0 {
		return nil
	}
	put.Pool = store.Clone(put.Pool)
	for _, x := range seats.AddedResources(put.Pool, c.PoolDefinition(put.Pool.Name)) {
		for _, other := range former {
			if !c.takeOver(x, other) {
				return refusals.New(refusals.SeatNameInUse, "pool", put.Pool.Name, "seat", x.Name, "other", other.Name,
					"files", uint64(1))
			}
		}
	}
	return nil
}

// takeOver gives a new resource the id and the fault that it had in another pool, from which the command removes it. It
// reports false if a twin stays in a pool that the command doesn't define. A name without values says too little for
// that, so it counts only while the twin is in use in a pool that came from files.
func (c *configurer) takeOver(x *fsmpb.OwnSeat, other *pools.Pool) bool {
	twin := other.FindResource(x.Name)
	if twin == nil {
		return true
	}
	hasName := func(y *fsmpb.OwnSeat) bool { return y.Name == x.Name }
	at := slices.IndexFunc(c.cmd.Pools, func(p *fsmpb.PoolConfiguration) bool { return p.Pool.GetName() == other.Name })
	switch {
	case c.PoolDefinition(other.Name) == nil: // it was pruned, so even other values don't matter
	case other.Twin(x) == nil:
		return true
	case at < 0:
		lease, _ := c.HolderOfResource(other.ID, twin.Number)
		_, fromFiles := c.applied.Get(objectKey{kind: ObjectPool, name: other.Name}.String())
		return len(x.Values) == 0 && (lease == 0 || !fromFiles)
	case slices.ContainsFunc(c.cmd.Pools[at].Pool.Seats, hasName):
		return true // the files say that there are two
	}
	x.Id, x.OutOfService = twin.Id, cmp.Or(x.OutOfService, twin.OutOfService)
	return true
}

// moveMaintenance gives each pool the windows of the resources that it has taken over. A new pool that has taken over
// from a pruned one gets all of that pool's windows.
func (c *configurer) moveMaintenance(puts []*fsmpb.PutPool, former []*pools.Pool) {
	for _, other := range former {
		if len(other.Maintenance) == 0 {
			continue
		}
		now := c.PoolDefinition(other.Name)
		for _, put := range puts {
			for _, x := range put.Pool.Seats {
				stays := now != nil && now.FindResource(x.Name) != nil
				if x.Id == 0 || other.FindResource(x.Name).GetId() != x.Id || stays {
					continue
				}
				p := c.PoolDefinition(put.Pool.Name)
				windows := p.WithWindowsOf(x, other)
				if put.Create && now == nil {
					windows = other.Maintenance
				}
				if !slices.EqualFunc(windows, p.Maintenance, isSameWindow) {
					c.seats().SetMaintenance(p, windows, new(fsmpb.PoolChanged))
				}
			}
		}
	}
}

func isSameWindow(a, b *fsmpb.Maintenance) bool { return a.Id == b.Id }
