package contracts

import (
	"cmp"
	"maps"
	"slices"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
)

// Group is a list of contracts whose named users add up (rule I8). Purchases come before trials, and the contracts
// are otherwise sorted by key.
//
// For example, contract A runs from January to June, B from March to September, and C from September to December. In
// April, Current returns A and B, Leading returns B, and Term and LastToEnd return C. If C were instead a
// pending revision of B, LastToEnd would return B, because it looks only at the revisions that are not pending.
type Group []*Contract

// Keys returns the keys of the contracts.
func (g Group) Keys() []string { return lists.Map(g, (*Contract).Key) }

// Has reports whether a contract is in the group.
func (g Group) Has(contract string) bool {
	return slices.ContainsFunc(g, func(c *Contract) bool { return c.Key() == contract })
}

// InForce reports whether the contract has started and not ended.
func (c *Contract) InForce(now base.Clock) bool { return c.StartMs() <= now.WallMs && !c.HasEnded(now) }

// filterOrAll narrows the group to the contracts that pass a test. If none passes, it returns the whole group, so the
// test is only a preference, and never empties the group.
func (g Group) filterOrAll(passes func(*Contract) bool) Group {
	if len(g) == 1 || !slices.ContainsFunc(g, passes) {
		return g
	}
	return slices.DeleteFunc(slices.Clone(g), func(c *Contract) bool { return !passes(c) })
}

func (c *Contract) hasUsers() bool { return c.Users.Sum() > 0 }

// Current returns the contracts whose users can be allocated: those in force, or else those that start next, or else
// those that ended last. So allocations can be prepared before a start, and survive a gap.
func (g Group) Current(now base.Clock) Group {
	g = g.filterOrAll((*Contract).hasUsers)
	g = g.filterOrAll(func(c *Contract) bool { return !c.HasEnded(now) })
	if g[0].HasEnded(now) { // then all have, or the filter would have removed it
		last := slices.MaxFunc(g, byEnd)
		return g.filterOrAll(func(c *Contract) bool { return c.EndsMs() == last.EndsMs() })
	}
	first := slices.MinFunc(g, func(a, b *Contract) int { return a.Doc.Start.Compare(b.Doc.Start) })
	// If no contract has started yet, look ahead to the first start.
	atMs := max(first.StartMs(), now.WallMs)
	return g.filterOrAll(func(c *Contract) bool { return c.StartMs() <= atMs })
}

func byEnd(a, b *Contract) int { return cmp.Compare(a.EndsMs(), b.EndsMs()) }

// Leading returns the current contract that ends last. The group's instances work while it is in force.
func (g Group) Leading(now base.Clock) *Contract { return slices.MaxFunc(g.Current(now), byEnd) }

// Users returns the sum of the named users of the current contracts.
func (g Group) Users(now base.Clock) base.Quantities {
	g = g.Current(now)
	sum := g[0].Users
	for _, c := range g[1:] {
		sum = sum.Plus(c.Users)
		for n := range sum {
			// A license key can't hold more.
			sum[n].N = min(sum[n].N, signed.MaxQuantity)
		}
	}
	return sum
}

// Overdraft returns by how many users the current contracts let an area exceed Users (rule I15).
func (g Group) Overdraft(area string, now base.Clock) uint64 {
	return lists.Sum(g.Current(now), func(c *Contract) uint64 { return c.Doc.UserOverdraft[area] })
}

// MaxUsers returns how many users may be active in an area, including the overdraft.
func (g Group) MaxUsers(area string, now base.Clock) uint64 {
	return g.Users(now).Get(area) + g.Overdraft(area, now)
}

// UsersAt returns the named users that the contracts and their pending revisions grant at a wall time.
func (g Group) UsersAt(ms int64) (sum base.Quantities) {
	for _, c := range g {
		c = c.RevisionAt(ms)
		if c.StartMs() <= ms && ms < c.EndsMs() {
			sum = sum.Plus(c.Users)
		}
	}
	return sum
}

// LastToEnd returns the contract whose present revision ends last. It ignores contracts that start only after a gap.
// The license keys of the group's instances have the expiry and grace period of this contract.
func (t *Tables) LastToEnd(g Group) *Contract {
	endMs := t.groupEndsMs(g)
	g = g.filterOrAll(func(c *Contract) bool {
		refunded := t.HasRule(rules.EndsFollowTheTimeline) && !c.AtStart().hasUsers()
		return c.hasUsers() && c.StartMs() <= endMs && !refunded
	})
	return slices.MaxFunc(g, func(a, b *Contract) int { return a.Doc.Ends().Compare(b.Doc.Ends()) })
}

// AreaHasEnded reports whether some contracts grant users in an area, but none of them is in force. An area that a
// revision has dropped hasn't ended, because dropping it counts as a reduction (rule C4).
func (g Group) AreaHasEnded(area string, now base.Clock) bool {
	anyGrants := false
	for _, c := range g {
		grants := c.Users.Get(area) > 0
		if grants && c.InForce(now) {
			return false
		}
		anyGrants = anyGrants || grants
	}
	return anyGrants
}

// InstanceProofContract returns the key of the contract with which a group's instances prove that the vendor has
// licensed this cluster. It is the longest-lasting contract that is bound to the cluster (rule C6).
func (t *Tables) InstanceProofContract(contract string) string {
	bound := t.GroupOf(contract).filterOrAll(func(c *Contract) bool { return t.ProofChain(c) != nil })
	return t.LastToEnd(bound).Key()
}

// Charge returns the part of a group's total, such as its active users, that is charged to one contract. The total
// fills the contracts in order, and then their overdrafts. Any remainder is charged to the first contract that has the
// area. For example, if two contracts grant 10 users each and 14 are active, the first is charged 10 and the second 4.
//
// Charge must not read the clock. Its result could then change between commands, and the usage statistics would miss
// that change.
func (g Group) Charge(contract string, total base.Quantities) (part base.Quantities) {
	if len(g) < 2 {
		return total
	}
	for _, area := range total {
		if charged := g.chargeInArea(contract, area); charged > 0 {
			part = append(part, base.Quantity{Name: area.Name, N: charged})
		}
	}
	return part
}

// chargeInArea is Charge for the total of one area.
func (g Group) chargeInArea(contract string, area base.Quantity) uint64 {
	// The payers are the contracts that contribute users to the area now. If there are none, they are the contracts
	// that list the area, or else all contracts.
	payers := g.filterOrAll(func(c *Contract) bool { return c.contribution().Has(area.Name) })
	payers = payers.filterOrAll(func(c *Contract) bool { return c.Users.Has(area.Name) })
	var charged uint64
	remaining := area.N
	// fill assigns up to room of the remaining users to c. Only the part of the requested contract is added up.
	fill := func(c *Contract, room uint64) {
		n := min(remaining, room)
		remaining -= n
		if c.Key() == contract {
			charged += n
		}
	}
	for _, c := range payers {
		fill(c, c.contribution().Get(area.Name))
	}
	for _, c := range payers {
		fill(c, c.Doc.UserOverdraft[area.Name])
	}
	if payers[0].Key() == contract {
		charged += remaining
	}
	return charged
}

// contribution returns the named users that the contract currently adds to its group.
func (c *Contract) contribution() base.Quantities {
	return base.QuantitiesFromProto(c.UserGrant.GetOwn())
}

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
	slices.SortStableFunc(g, func(a, b *Contract) int { return cmp.Compare(trialRank(a), trialRank(b)) })
	return g
}

// trialRank sorts purchases before trials.
func trialRank(c *Contract) uint32 { return min(c.Doc.TrialDays, 1) }

// groupKeys holds the sorted keys of a group's contracts. It is never changed in place.
type groupKeys []string

// Equal lets a node compare its index with a rebuilt one (rule D6).
func (k groupKeys) Equal(other groupKeys) bool { return slices.Equal(k, other) }

// indexGroup adds a contract to the index of groups, or removes it.
func (s *State) indexGroup(d store.Direction, c *Contract) {
	keys, _ := s.contractsByGroup.Get(c.UserGrant.Group)
	keys = slices.DeleteFunc(slices.Clone(keys), func(key string) bool { return key == c.Key() })
	if d == store.Add {
		keys = lists.SortedSet(append(keys, c.Key()))
	}
	s.SetOrDelete(len(keys) > 0, &s.contractsByGroup, c.UserGrant.Group, keys)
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

// Purchase returns the terms that an application learns from the group's current contracts: its name, whether it
// runs as a trial, and the vendor's custom values (rule I11). Trials count only if there is no purchase.
func (g Group) Purchase(now base.Clock) signed.Purchase {
	current := g.Current(now).filterOrAll((*Contract).isPurchased)
	first := current[0].Doc
	purchase := signed.Purchase{Application: first.Application, Trial: first.TrialDays > 0, Values: map[string]string{}}
	setters := map[string][]*Contract{}
	for _, c := range g {
		if c.isUpgrade() && c.InForce(now) && c.isPurchased() || slices.Contains(current, c) {
			for _, name := range slices.Sorted(maps.Keys(c.Doc.Values)) {
				setters[name] = append(setters[name], c)
			}
		}
	}
	for _, name := range slices.Sorted(maps.Keys(setters)) {
		purchase.Values[name] = g.latestValue(name, setters[name])
	}
	return purchase
}

// isUpgrade reports whether a contract has never had named users, and so only sets custom values.
func (c *Contract) isUpgrade() bool { return c.UserGrant.GetValuesOnly() }

// LosesUpgrade reports whether c is an upgrade with a value that no other contract has when c ends.
func (g Group) LosesUpgrade(c *Contract) bool {
	term := c.Term()
	values := term.Revision.Doc.Values
	return c.isUpgrade() && slices.ContainsFunc(slices.Sorted(maps.Keys(values)), func(name string) bool {
		hasIt := func(p Period) bool { return p.Covers(term.UntilMs) && p.Revision.Doc.Values[name] == values[name] }
		return !slices.ContainsFunc(g, func(other *Contract) bool {
			return slices.ContainsFunc(slices.Collect(other.periods), hasIt)
		})
	})
}

// latestValue returns a custom value from the contract that set it last. If A sells the basic edition and B upgrades it
// to pro, neither a renewal of A nor a contract that succeeds A brings basic back while B is in force.
func (g Group) latestValue(name string, setters []*Contract) string {
	byAge := func(a, b *Contract) int {
		return cmp.Or(
			cmp.Compare(a.valueSinceMs(name), b.valueSinceMs(name)),
			cmp.Compare(a.UserGrant.GetPosition(), b.UserGrant.GetPosition()))
	}
	slices.SortStableFunc(setters, byAge)
	latest := setters[0]
	for _, c := range setters[1:] {
		onlyRenews := func(old *Contract) bool {
			overridden := byAge(old, latest) < 0 && (latest.isUpgrade() || latest.valueSinceMs(name) < old.EndsMs())
			return overridden && old.Doc.Values[name] == c.Doc.Values[name] && c.succeeds(old)
		}
		if !slices.ContainsFunc(g, onlyRenews) {
			latest = c
		}
	}
	return latest.Doc.Values[name]
}

// maxRenewalOverlapDays is how long before a purchase expires a contract may start, and still count as its renewal.
const maxRenewalOverlapDays = 31

func (c *Contract) succeeds(old *Contract) bool {
	return old.isPurchased() && old.isUpgrade() == c.isUpgrade() && old.Doc.Expiry.Before(c.Doc.Expiry) &&
		old.Doc.Expiry.UnixMilli() <= c.StartMs()+maxRenewalOverlapDays*base.DayMs
}

func (c *Contract) valueSinceMs(name string) int64 {
	return cmp.Or(int64(c.valuesSince.Get(name)), c.StartMs()) //nolint:gosec // G115: it is a date
}

// NoteUnchangedValues runs when the revision next is about to replace old, and dates the custom values that it repeats.
func (s *State) NoteUnchangedValues(old, next *Contract) {
	datedBeforeRestore := len(next.valuesSince) > 0
	if !s.HasRule(rules.RenewalsKeepUpgrades) || !old.isPurchased() || datedBeforeRestore {
		return
	}
	for _, name := range slices.Sorted(maps.Keys(next.Doc.Values)) {
		if ms := old.valueSinceMs(name); old.Doc.Values[name] == next.Doc.Values[name] && ms < next.StartMs() {
			next.valuesSince = append(next.valuesSince, base.Quantity{Name: name, N: uint64(max(ms, 1))})
		}
	}
}
