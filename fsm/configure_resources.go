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

// poolsLeftOut returns the pools with a list of resources that files have defined before, but don't define now.
func (c *configurer) poolsLeftOut(defined map[objectKey]bool) []*pools.Pool {
	if !c.HasRule(rules.ResourcesHaveIdentities) {
		return nil
	}
	return slices.DeleteFunc(c.ListingPools(), func(p *pools.Pool) bool {
		key := objectKey{kind: ObjectPool, name: p.Name}
		_, fromFiles := c.applied.Get(key.String())
		return !fromFiles || defined[key] || p.Deleting || c.request.Site != "" && p.Site != c.request.Site
	})
}

// followRenamedPools handles the resources that a definition takes over from former pools. If the command has pruned
// their pool, they keep their ids and stay out of service. Otherwise it refuses them. A name without values says too
// little for that, so it counts only while the resource is in use.
func (c *configurer) followRenamedPools(put *fsmpb.PutPool, former []*pools.Pool) *fsmpb.Refusal {
	if len(former) == 0 {
		return nil
	}
	put.Pool = store.Clone(put.Pool)
	for _, x := range seats.AddedResources(put.Pool, c.PoolDefinition(put.Pool.Name)) {
		for _, other := range former {
			twin := other.Twin(x)
			lease, _ := c.HolderOfResource(other.ID, twin.GetNumber())
			switch {
			case twin == nil:
			case c.PoolDefinition(other.Name) == nil:
				x.Id, x.OutOfService = twin.Id, cmp.Or(x.OutOfService, twin.OutOfService)
			case lease != 0 || len(x.Values) > 0:
				return refusals.New(refusals.SeatNameInUse, "pool", put.Pool.Name, "seat", x.Name, "other", other.Name,
					"files", uint64(1))
			}
		}
	}
	return nil
}
