package fsm

import (
	"cmp"
	"fmt"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
)

// These are the steps of a Configure for each kind of object. Many commands leave a trace even if they store the same
// values again, such as a new revision, so their objects are compared first.

func (c *configurer) putPrice(price *fsmpb.Quantity) *fsmpb.Refusal {
	command := &fsmpb.PutSettings{Settings: &fsmpb.Settings{Prices: []*fsmpb.Quantity{price}}}
	return c.step(createOrUpdate(c.Prices().Has(price.Name) || price.N == 0), command)
}

func (c *configurer) putGroup(x *fsmpb.ChangeGroup) *fsmpb.Refusal {
	exists := c.FindGroup("", x.Group) != nil
	return c.step(createOrUpdate(exists), &fsmpb.ChangeGroup{
		Group: x.Group, Add: x.Add, Remove: x.Remove, Replace: x.Replace || !exists, Synced: x.Synced,
	})
}

func (c *configurer) putQuotas(includeNew bool) *fsmpb.Refusal {
	return forEach(c, ObjectQuota, c.cmd.Quotas, func(x *fsmpb.ShareRecord) *fsmpb.Refusal {
		old, exists := c.SiteQuotaTable.Get(store.NameKey(x.Contract, x.Site))
		if !exists && !includeNew || exists && proto.Equal(old.Proto(), x) {
			return nil
		}
		return c.step(createOrUpdate(exists), &fsmpb.PutShare{Share: x})
	})
}

// putPools defines the pools in one step, so that they can exchange seats (rule P12). For some, only trying shows
// whether they change. If any don't, the step is undone, and repeated without them.
func (c *configurer) putPools(former []*pools.Pool) *fsmpb.Refusal {
	places := map[string]place{}
	var puts []*fsmpb.PutPool
	refusal := forEach(c, ObjectPool, c.cmd.Pools, func(x *fsmpb.PoolConfiguration) *fsmpb.Refusal {
		places[x.Pool.GetName()] = c.current
		put := c.wholePool(cmp.Or(x.Pool, new(fsmpb.Pool)))
		beginsInactive := x.Inactive || c.cmd.Inactive && !x.Active
		put.Inactive = put.Create && beginsInactive && c.HasRule(rules.PoolsCanBeginInactive)
		puts = append(puts, put)
		return c.followMovedResources(put, former)
	})
	if refusal != nil {
		return refusal
	}

	for puts = c.WithoutUnchanged(puts); len(puts) > 0; {
		before := c.View()
		o := c.try(&fsmpb.PutPools{Pools: puts})
		if o.Refusal != nil {
			c.current = place{list: ObjectPool}
			for _, fact := range o.Refusal.Facts {
				if fact.Name == "definition" {
					c.current = places[fact.GetText()]
				}
			}
			return o.Refusal
		}

		tried := len(puts)
		puts = slices.DeleteFunc(puts, func(put *fsmpb.PutPool) bool {
			name := put.Pool.Name
			return !put.Create && proto.Equal(before.PoolDefinition(name).Pool, c.PoolDefinition(name).Pool)
		})
		if len(puts) < tried {
			c.copyFrom(&before.tables)
			continue
		}

		c.record(o)
		c.moveMaintenance(puts, former)
		for _, put := range puts {
			c.current = places[put.Pool.Name]
			c.note(createOrUpdate(!put.Create)).Rows = []uint64{c.Counters.LastAuditRow}
		}
		break
	}
	return nil
}

// wholePool returns the command for a pool's whole definition. A PutPool keeps some values that it leaves out, so they
// are spelled out if they change.
func (t *tables) wholePool(given *fsmpb.Pool) *fsmpb.PutPool {
	old := t.PoolDefinition(given.Name)
	if old == nil {
		return &fsmpb.PutPool{Pool: given, Create: true}
	}

	ifChanged := func(value, stored bool) *bool {
		if value == stored {
			return nil
		}
		return &value
	}
	p := store.Clone(given)
	p.Fixed = ifChanged(p.GetFixed(), old.GetFixed())
	p.TrustCallerGroups = ifChanged(p.GetTrustCallerGroups(), old.TrustsCaller())
	if len(p.Guests) == 0 {
		p.Guests = []*fsmpb.Guests{{}}
	}
	if len(p.Seats) == 0 && slices.ContainsFunc(old.Seats, pools.IsDescribed) {
		p.Seats = []*fsmpb.OwnSeat{{Number: 1}} // the others get the next numbers
	}

	if !p.GetFollow() {
		p.Follow = ifChanged(false, old.GetFollow())
	} else if old.GetFollow() && p.Size == 0 {
		// The pool keeps the products that it has gained (rule P11), but not the rules that they were given since.
		listed := lists.Set(lists.Map(p.Products, (*fsmpb.PoolProduct).GetName))
		for _, x := range old.Products {
			if !listed[x.Name] {
				p.Products = append(p.Products, &fsmpb.PoolProduct{Name: x.Name, MaxCheckoutDays: x.MaxCheckoutDays})
			}
		}
	}
	return &fsmpb.PutPool{Pool: p}
}

// putInstances first makes all reductions, so that one instance can take the licenses that another gives up.
func (c *configurer) putInstances() *fsmpb.Refusal {
	if refusal := forEach(c, ObjectInstance, c.cmd.Instances, c.checkInstance); refusal != nil {
		return refusal
	}
	allocations := c.PlanAllocations(c.cmd.Instances)

	refusal := forEach(c, ObjectInstance, c.cmd.Instances, func(x *fsmpb.InstanceConfiguration) *fsmpb.Refusal {
		old := c.InstanceNamed(x.Contract, x.Name)
		if old == nil {
			return nil
		}
		var reduced base.Quantities
		for _, area := range old.Allocation.ExcessOver(allocations[c.current.index]) {
			reduced = append(reduced, base.Quantity{Name: area.Name, N: allocations[c.current.index].Get(area.Name)})
		}
		if len(reduced) == 0 {
			return nil
		}
		return c.step(ActionUpdate, &fsmpb.ResizeInstance{Serial: old.Serial, Allocation: reduced.Proto()})
	})
	if refusal != nil {
		return refusal
	}
	return forEach(c, ObjectInstance, c.cmd.Instances, func(x *fsmpb.InstanceConfiguration) *fsmpb.Refusal {
		return c.putInstance(x, allocations[c.current.index])
	})
}

// checkInstance checks what PlanAllocations relies on.
func (c *configurer) checkInstance(x *fsmpb.InstanceConfiguration) *fsmpb.Refusal {
	allocation, err := base.ParseAreas("allocation", x.Allocation)
	err = cmp.Or(err,
		contracts.CheckVendorContract(x.Contract),
		plain.ErrorIf(!allocation.Equal(base.QuantitiesFromProto(x.Allocation)), "allocation: it is not sorted"),
		plain.CheckRange("follow: number of areas", uint64(len(x.Follow)), 0, signed.MaxAreas),
		plain.ErrorIf(slices.ContainsFunc(x.Follow, allocation.Has), "follow: an area can't also have an allocation"),
		plain.ErrorIf(len(allocation)+len(x.Follow) == 0, "allocation: the value is missing"),
	)
	if err != nil {
		return refusals.BadInput(err)
	}
	if c.ContractNamed(x.Contract) == nil {
		return refusals.New(refusals.ContractNotFound, "contract", x.Contract)
	}

	old := c.InstanceNamed(x.Contract, x.Name)
	for _, area := range x.Follow {
		if !c.GroupOf(x.Contract).Users(c.Now).Has(area) && (old == nil || !old.Allocation.Has(area)) {
			return refusals.BadInput(fmt.Errorf("follow: contract %s has no area %.64q", x.Contract, area))
		}
	}
	return nil
}

func (c *configurer) putInstance(x *fsmpb.InstanceConfiguration, allocation base.Quantities) (refusal *fsmpb.Refusal) {
	switch old := c.InstanceNamed(x.Contract, x.Name); {
	case old == nil:
		refusal = c.step(ActionCreate, &fsmpb.CreateInstance{
			Contract: x.Contract, Name: x.Name, Allocation: allocation.Proto(), Site: x.Site, Note: x.Note,
		})
	case !old.Allocation.Equal(allocation) || old.Site != x.Site || old.Note != x.Note:
		refusal = c.step(ActionUpdate, &fsmpb.ResizeInstance{
			Serial: old.Serial, Allocation: allocation.Proto(), Site: &x.Site, Note: &x.Note,
		})
	}

	if i := c.InstanceNamed(x.Contract, x.Name); refusal == nil && i.DormantDays != x.DormantDays {
		return c.step(ActionUpdate, &fsmpb.PutDormancyRule{Serial: i.Serial, Days: x.DormantDays})
	}
	return refusal
}

func (c *configurer) putWebhook(x *fsmpb.PutWebhook) *fsmpb.Refusal {
	old, exists := c.WebhookTable.Get(x.Name)
	if !exists {
		return c.step(ActionCreate, x)
	}
	next := &fsmpb.PutWebhook{Name: x.Name, Url: cmp.Or(x.Url, old.URL), Kinds: slices.Sorted(slices.Values(x.Kinds))}
	if next.Url == old.URL && slices.Equal(next.Kinds, old.Proto().Kinds) {
		return nil
	}
	return c.step(ActionUpdate, next)
}

// tokenUseDays is for how long after its last use a token counts as in use. It covers a weekly job.
const tokenUseDays = 8

// inUseRefusal refuses to prune an instance or a token that is in use (rule G2). The commands for pools and groups
// check that themselves.
func (c *configurer) inUseRefusal(deletion store.Message) *fsmpb.Refusal {
	switch cmd := deletion.(type) {
	case *fsmpb.RemoveInstance:
		i, missing := c.Instance(cmd.Serial)
		if missing != nil {
			return nil
		}
		c.indexTokens()
		switch users := i.Active.Sum() + i.Blocked.Sum(); {
		case users > 0, i.ActivatedMs != 0:
			return refusals.New(refusals.NotPrunable, "name", i.Name, "serial", i.Serial, "users", users)
		case c.instanceTokens[i.Serial] != "":
			return refusals.New(refusals.NotPrunable,
				"name", i.Name, "serial", i.Serial, "used_by", c.instanceTokens[i.Serial])
		}
	case *fsmpb.RevokeToken:
		token := c.Token(cmd.Token)
		if token == nil {
			return nil
		}
		leases, tickets := c.LeasesOfToken(token.ID), c.TicketsOfToken(token.ID)
		switch {
		case token == c.TokenOfActor(c.Actor):
			return refusals.New(refusals.NotPrunable, "name", token.Name, "token", token.ID, "own", uint64(1))
		case leases+tickets > 0, token.LastUsedMs > c.Now.WallMs-tokenUseDays*base.DayMs:
			return refusals.New(refusals.NotPrunable,
				"name", token.Name, "token", token.ID, "held", leases+tickets, "days", uint64(tokenUseDays))
		}
	}
	return nil
}

// ExcludedHolders adds to the result of a pool's change who keeps their seats, but could not get them again.
func (v *View) ExcludedHolders(changed *fsmpb.PoolChanged) {
	if p := v.PoolDefinition(changed.Pool.Pool.Name); p != nil {
		v.FindExcludedHolders(p, changed)
	}
}
