package pools

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// A resource's number goes to the next resource once it is removed, and its name can change. Its id does neither (rule
// V12). This file says which of a pool's resources an entry of another list stands for, whether that list comes from a
// command or from a backup.

// MaxResourceID is the highest id of a resource. JSON can carry it without loss.
const MaxResourceID = 1 << 48

// ResourceID identifies a resource within its pool. One without an id is known by its name or its number.
func ResourceID(x *fsmpb.OwnSeat) uint64 {
	if x.Id != 0 {
		return x.Id
	}
	return hashToID(ResourceTitle(x))
}

// HaveOneID reports whether resources of two pools are the same by their ids. Those of earlier rules only hash a name.
func HaveOneID(a, b *fsmpb.OwnSeat) bool { return a.Id == b.Id && a.Id != hashToID(a.Name) }

func hashToID(text string) uint64 { return store.Hash64(text)%MaxResourceID + 1 }

// ListingPools returns the pools that list their resources, sorted by name.
func (t *Tables) ListingPools() []*Pool { return lists.Map(t.listingPools.Keys(), t.PoolDefinition) }

// counterparts returns for each entry of a list the pool's resource that it stands for, or nil: the one with its id,
// or else with its name, or else with its number if one of the two has no name. No resource appears twice.
func (p *Pool) counterparts(list []*fsmpb.OwnSeat) []*fsmpb.OwnSeat {
	byID := make(map[uint64]*fsmpb.OwnSeat, len(p.Seats))
	for _, x := range p.Seats {
		byID[x.Id] = x
	}
	delete(byID, 0)
	byNumber := func(x *fsmpb.OwnSeat) *fsmpb.OwnSeat {
		if old := p.ResourceNumbered(x.Number); old.GetName() == "" || x.Name == "" {
			return old
		}
		return nil
	}

	found, claimed := make([]*fsmpb.OwnSeat, len(list)), make(map[uint32]bool, len(list))
	for _, find := range []func(*fsmpb.OwnSeat) *fsmpb.OwnSeat{
		func(x *fsmpb.OwnSeat) *fsmpb.OwnSeat { return byID[x.Id] },
		func(x *fsmpb.OwnSeat) *fsmpb.OwnSeat { return p.Lookup.byName[x.Name] },
		byNumber,
	} {
		for i, x := range list {
			if found[i] != nil {
				continue
			}
			if old := find(x); old != nil && !claimed[old.Number] {
				found[i], claimed[old.Number] = old, true
			}
		}
	}
	return found
}

// inheritResources fills in what a list leaves out: each resource's number and id, and whether it is out of service.
func (t *Tables) inheritResources(pool string, list []*fsmpb.OwnSeat, old *Pool) error {
	if !t.HasRule(rules.ResourcesHaveIdentities) {
		return t.inheritWithoutIDs(list, old)
	}
	counterparts := old.counterparts(list)
	for i, before := range counterparts {
		list[i].Number = cmp.Or(list[i].Number, before.GetNumber())
	}
	if err := numberResources(list); err != nil {
		return err
	}
	if slices.Contains(counterparts, nil) {
		counterparts = old.counterparts(list) // a new number may be that of a resource without a name
	}

	ids := make(map[uint64]bool, len(list))
	for i, before := range counterparts {
		x := list[i]
		inheritService(x, before)
		t.identify(pool, x, before)
		if ids[x.Id] || x.Id > MaxResourceID {
			return fmt.Errorf("seats.%s.id: %d appears twice, or is too high", ResourceTitle(x), x.Id)
		}
		ids[x.Id] = x.Id != 0
	}
	return nil
}

// identify gives a resource the id of its counterpart, which may be nil, or else its own, or else a new one.
func (t *Tables) identify(pool string, x, counterpart *fsmpb.OwnSeat) {
	switch {
	case counterpart.GetId() != 0 || counterpart != nil && IsDescribed(x):
		x.Id = ResourceID(counterpart)
	case x.Id == 0 && IsDescribed(x):
		x.Id = hashToID(fmt.Sprintln(pool, t.Counters.LastAuditRow, x.Number)) // no restore makes the rows go back
	}
}

// inheritService keeps the stored note if x has none. An empty note puts the resource back into service.
func inheritService(x, stored *fsmpb.OwnSeat) {
	if x.OutOfService == nil && stored != nil {
		x.OutOfService = stored.OutOfService
	}
	if x.GetOutOfService() == "" {
		x.OutOfService = nil
	}
}

// numberResources gives the lowest free numbers to the resources that have none. No name or number may appear twice.
func numberResources(list []*fsmpb.OwnSeat) error {
	names, taken := make(map[string]bool, len(list)), make(map[uint32]bool, len(list))
	for _, x := range list {
		switch {
		case names[x.Name]:
			return fmt.Errorf("seats: %s appears twice", x.Name)
		case taken[x.Number]:
			return fmt.Errorf("seats: %d appears twice", x.Number)
		}
		names[x.Name], taken[x.Number] = x.Name != "", x.Number != 0 // any number of seats may lack either
	}

	next := uint32(1)
	for _, x := range list {
		if x.Number == 0 {
			for taken[next] {
				next++
			}
			x.Number = next
			next++
		}
	}
	return nil
}

// inheritWithoutIDs is inheritResources under earlier rules, which know a resource by its name or else its number.
func (t *Tables) inheritWithoutIDs(list []*fsmpb.OwnSeat, old *Pool) error {
	for _, x := range list {
		x.Number = cmp.Or(x.Number, old.Lookup.byName[x.Name].GetNumber())
	}
	err := numberResources(list)
	for _, x := range list {
		before := old.predecessorOf(x)
		if x.Name != "" && before.GetName() != "" && x.Name != before.Name && t.HasRule(rules.FaultsStayWithNames) {
			before = nil
		}
		inheritService(x, before)
	}
	return err
}

// Twin returns the pool's resource with the name and the values of x, or nil. Equal names alone mean nothing, because
// two labs may each have a rig-a.
func (p *Pool) Twin(x *fsmpb.OwnSeat) *fsmpb.OwnSeat {
	twin := p.Lookup.byName[x.Name]
	if twin == nil || !slices.EqualFunc(twin.Values, sortedValues(x.Values), isSameValue) {
		return nil
	}
	return twin
}

// RestoredResources returns the list of resources that a backup's pool gets when it replaces the present one. It is the
// backup's, except that each resource keeps its id and stays in or out of service. One that is in use also stays in the
// pool, with its name and number (rule V6). displaced has the backup's numbers that now stand for another resource.
func (t *Tables) RestoredResources(
	backup, present *Pool, inUse ResourceSet,
) (list []*fsmpb.OwnSeat, displaced ResourceSet) {
	isPinned := func(n uint32) bool { return IsDescribed(present.ResourceNumbered(n)) }
	pinned := SetOf(slices.Collect(lists.Where(inUse.Numbers, isPinned))...)
	missing, entries := pinned, backup.ListResources()
	if backup.ID != present.ID { // the pool was deleted and created again, so its ids say nothing
		for _, x := range entries {
			x.Id = 0
		}
	}

	for i, now := range present.counterparts(entries) {
		x, number := entries[i], entries[i].Number
		if now != nil {
			x.Id, x.OutOfService = cmp.Or(now.Id, x.Id), now.OutOfService
		}
		switch {
		case pinned.Has(now.GetNumber()):
			x.Number, x.Name = now.Number, cmp.Or(now.Name, x.Name)
			missing = missing.Without(SetOf(x.Number))
		case pinned.Has(present.Lookup.byName[x.Name].GetNumber()): // a rename has given its name to one in use
			displaced = displaced.Or(SetOf(number))
			continue
		case pinned.Has(number):
			x.Number = 0
		}
		if x.Number != number {
			displaced = displaced.Or(SetOf(number))
		}
		list = append(list, x)
	}
	for n := range missing.Numbers {
		list = append(list, CopyResource(present.ResourceNumbered(n)))
	}

	_ = numberResources(list) // the cases above leave no name or number twice
	for _, x := range list {
		t.identify(backup.Name, x, nil)
	}
	slices.SortFunc(list, func(a, b *fsmpb.OwnSeat) int { return cmp.Compare(a.Number, b.Number) })
	return list, displaced
}

// WithList returns a pool's definition with another list of resources, which is normalised already.
func (p *Pool) WithList(list []*fsmpb.OwnSeat) *fsmpb.Pool {
	next := store.ShallowCopy(p.Pool)
	next.Seats, next.Size = list, uint64(len(list))
	if isDefaultList(list) {
		next.Seats = nil
	}
	return next
}
