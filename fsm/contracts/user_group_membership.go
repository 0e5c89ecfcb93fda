package contracts

import (
	"cmp"
	"slices"

	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/store"
)

// This file decides which contracts form a Group, whose named users add up (rule I8). GroupName says where a contract
// belongs. Once the contract has been entered into that group, its UserGrant records the group's name.

// GroupName returns the name of the group to which the contract belongs. Only the vendor's signature or order can
// put two contracts into one group. Otherwise a customer could run an application on a cheaper one's licenses.
func (c *Contract) GroupName() string {
	owner := store.NameKey(c.Vendor, c.Customer())
	if c.Doc.Application != "" {
		return store.NameKey(owner, "application "+c.Doc.Application)
	}
	// ChosenGroup links a hosted customer's contracts that name no application. Without it, the contract is alone.
	return store.NameKey(owner, cmp.Or(c.ChosenGroup, c.Key()))
}

// GroupOf returns the group of a stored contract. Before rules.InstancesFollowContracts, each contract is alone.
func (t *Tables) GroupOf(contract string) Group {
	// Most groups are small, and this buffer stays on the caller's stack.
	return t.appendGroupOf(make(Group, 0, 2), contract)
}

// appendGroupOf is GroupOf with a buffer g for the result.
func (t *Tables) appendGroupOf(g Group, contract string) Group {
	switch c := t.ContractNamed(contract); {
	case c == nil:
		return nil
	case c.UserGrant == nil: // the contract has not been entered into a group
		return append(g, c)
	default:
		return t.appendGroup(g, c.UserGrant.Group)
	}
}

// GroupNamed returns the contracts that have been entered into a group.
func (t *Tables) GroupNamed(name string) Group { return t.appendGroup(nil, name) }

// appendGroup is GroupNamed with a buffer g for the result.
func (t *Tables) appendGroup(g Group, name string) Group {
	keys, _ := t.contractsByGroup.Get(name)
	for _, key := range keys {
		g = append(g, t.ContractNamed(key))
	}
	slices.SortStableFunc(g, func(a, b *Contract) int {
		return cmp.Compare(trialRank(a), trialRank(b))
	})
	return g
}

// trialRank sorts purchases before trials.
func trialRank(c *Contract) int {
	if c.Doc.TrialDays > 0 {
		return 1
	}
	return 0
}

// groupKeys holds the sorted keys of a group's contracts. It is never changed in place.
type groupKeys []string

// Equal lets a node compare its index with a rebuilt one (rule D6).
func (k groupKeys) Equal(other groupKeys) bool { return slices.Equal(k, other) }

// indexGroup adds a contract to the index of groups, or removes it.
func (t *Tables) indexGroup(d store.Direction, c *Contract) {
	keys, _ := t.contractsByGroup.Get(c.UserGrant.Group)
	keys = slices.DeleteFunc(slices.Clone(keys), func(key string) bool { return key == c.Key() })
	if d == store.Add {
		keys = lists.SortedSet(append(keys, c.Key()))
	}
	groupExists := len(keys) > 0
	store.SetOrDelete(groupExists, t.contractsByGroup, c.UserGrant.Group, keys)
}

// InheritGroup keeps a contract in its group when the revision next replaces old. For a new contract, old is nil, and
// next loses any UserGrant that it has brought from another state.
func InheritGroup(old, next *Contract) {
	next.UserGrant = nil
	if old != nil {
		next.UserGrant = old.UserGrant
		next.ChosenGroup = cmp.Or(next.ChosenGroup, old.ChosenGroup)
	}
}
