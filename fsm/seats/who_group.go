package seats

import (
	"cmp"
	"fmt"
	"math"
	"math/bits"
	"slices"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/person"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
)

// A pool's access rules can name groups. A group belongs to a hosted customer, or to the whole cluster if its customer
// is empty. Case doesn't matter in its name, but if a cluster has long stored both "CAD" and "cad", they stay separate.

// The bounds of the groups that a cluster keeps.
const (
	MaxGroups = 5000
	// MaxMembers bounds one group, and maxAllMembers all groups together.
	MaxMembers, earlierMaxMembers       = 100_000, 10_000
	maxAllMembers, earlierMaxAllMembers = 2_000_000, 500_000
)

// Group is a list of users, hosts and networks that pools can name (rule W2). It is immutable.
type Group struct {
	*fsmpb.GroupRecord
	logins loginFilter
	store.Hashed
}

// loginFilter is a Bloom filter of the logins in a list. A checkout tests every group that its pool names, and the user
// is in few of them, so it saves nearly all searches.
type loginFilter []uint64

func newLoginFilter(users []string) loginFilter {
	const usersPerWord = 4
	filter := make(loginFilter, 1+len(users)/usersPerWord)
	for _, user := range users {
		word, mask := filter.bitsOf(store.QuickHash(person.Login(user)))
		*word |= mask
	}
	return filter
}

func (f loginFilter) bitsOf(hash uint64) (word *uint64, mask uint64) {
	i, rest := bits.Mul64(hash, uint64(len(f)))
	return &f[i], 1<<(rest>>58) | 1<<(rest>>52&63)
}

// lists reports whether a stored group has a requester as a member.
func (g *Group) lists(r *Requester) bool {
	if r.filterHash == 0 {
		r.filterHash = store.QuickHash(person.Login(r.User))
	}
	word, mask := g.logins.bitsOf(r.filterHash)
	return *word&mask == mask && r.IsOneOf(g.Members.GetUsers()) ||
		r.onMachine(g.Members.GetMachines()) || r.inNetwork(g.Members.GetNetworks())
}

// Message returns the group's record for snapshots and checksums.
func (g *Group) Message(*store.Encoder) (store.RecordKind, store.Message) {
	return store.KindGroup, g.GroupRecord
}

// groupKey returns a group's key in GroupTable. The cluster's groups sort first, because 0xff never occurs in UTF-8.
func groupKey(customer, name string) string {
	if customer == "" {
		return name
	}
	return "\xff" + store.NameKey(customer, name)
}

// GroupIn returns the group that a pool means by a name, or nil: its customer's, or else the cluster's (rule M3).
func (t *Tables) GroupIn(p *Pool, name string) (group *Group) {
	if t.customerGroups.groups > 0 {
		group = t.FindGroup(t.CustomerOf(p.Contract), name)
	}
	// A name that the customer has put into the pool's rules (privateGroups) never refers to a group of the cluster.
	if group == nil && !sortedContains(p.privateGroups, name) {
		group = t.FindGroup("", name)
	}
	return group
}

type groupCount struct{ groups, members int }

// add adds a group to the count, or subtracts it if d is store.Remove (-1). The group may be nil.
func (c *groupCount) add(d store.Direction, group *Group) {
	if group != nil {
		c.groups += int(d)
		c.members += int(d) * group.Who().Len()
	}
}

func (t *Tables) groupTotals(ofCustomers bool) (count *groupCount, limit groupCount) {
	if !ofCustomers {
		return &t.clusterGroups, groupCount{MaxGroups, t.RaisedLimit(earlierMaxAllMembers, maxAllMembers)}
	}
	return &t.customerGroups, groupCount{
		groups:  contracts.MaxCustomers * contracts.MaxCustomerGroups,
		members: contracts.MaxCustomers * contracts.MaxCustomerMembers,
	}
}

// Who returns the members. A nil group has none.
func (g *Group) Who() Who {
	if g == nil {
		return Who{}
	}
	return Who{Users: g.Members.GetUsers(), Machines: g.Members.GetMachines(), networks: g.Members.GetNetworks()}
}

// Members returns up to limit entries of each list.
func (w Who) Members(limit int) *fsmpb.Members {
	first := func(list []string) []string { return list[:min(len(list), limit)] }
	return &fsmpb.Members{Users: first(w.Users), Machines: first(w.Machines), Networks: first(w.networks)}
}

// Without returns the members that are not among the others. All lists must be sorted.
func (w Who) Without(others Who) Who { return w.combine(others, lists.Difference) }

// With returns the members of both. All lists must be sorted.
func (w Who) With(others Who) Who { return w.combine(others, lists.Union) }

func (w Who) combine(x Who, op func(a, b []string) []string) Who {
	return Who{Users: op(w.Users, x.Users), Machines: op(w.Machines, x.Machines), networks: op(w.networks, x.networks)}
}

// Group looks up a group of t.OnlyCustomer, or of the cluster if that is empty.
func (t *Tables) Group(name string) (*Group, *fsmpb.Refusal) {
	if g := t.FindGroup(t.OnlyCustomer, name); g != nil {
		return g, nil
	}
	return nil, refusals.New(refusals.GroupNotFound, "group", fmt.Sprintf("%.64s", name))
}

// Groups returns up to limit groups of t.OnlyCustomer, or of the cluster, in name order after the given name.
func (t *Tables) Groups(after string, limit int) []*Group {
	return t.CustomerGroups(t.OnlyCustomer, after, limit)
}

// CustomerGroups is like Groups, but for the given customer.
func (t *Tables) CustomerGroups(customer, after string, limit int) []*Group {
	ofCustomer := func(g *Group) bool { return g.Customer == customer }
	firstKey := groupKey(customer, after) + "\x00" // the lowest key after that name
	return lists.UpTo(limit, store.RowsWhile(t.GroupTable, firstKey, ofCustomer))
}

// Size returns the number of members.
func (g *Group) Size() uint64 { return memberCount(g.Who()) }

// Revision returns a hash of the group, which may be nil, by which a caller can detect a concurrent change.
func (g *Group) Revision() uint64 {
	if g == nil {
		return store.AbsentRevision
	}
	return store.AsRevision(g.RowHash()[0])
}

// ChangeGroup creates, changes or deletes a group. Holders keep their seats, which count for their new groups' limits.
func (s *State) ChangeGroup(cmd *fsmpb.ChangeGroup) (fsmpb.Result, *fsmpb.Refusal) {
	name := cmd.Group
	old := s.FindGroup(cmd.Customer, cmd.Group)
	if old != nil {
		name = old.Name // the command may spell the name in a different case
	}
	toRemove, removeErr := normalMembers(cmd.Remove)
	toAdd, addErr := normalMembers(cmd.Add)
	if err := cmp.Or(plain.CheckGroup("group", cmd.Group), removeErr, addErr); err != nil {
		return nil, refusals.BadInput(err)
	}

	// Start from the command's lists, which are usually far shorter than the group's.
	removed := toRemove.Without(toRemove.Without(old.Who()))
	if cmd.Delete {
		removed, toAdd = old.Who(), Who{}
	} else if cmd.Replace {
		removed = old.Who()
	}
	removed = removed.Without(toAdd)
	added := toAdd.Without(old.Who())
	next := old.Who().Without(removed).With(added)
	if refusal := s.groupRefusal(cmd, old, next); refusal != nil {
		return nil, refusal
	}

	changed := new(fsmpb.PoolChanged)
	var newSynced *bool
	if cmd.Delete {
		s.GroupTable.Delete(&s.Checksum, groupKey(old.Customer, name))
		store.UpdateIndex(&s.groupSpellings, store.Remove, old.spellingKey())
		count, _ := s.groupTotals(old.Customer != "")
		count.add(store.Remove, old)
		s.CountCustomerRef(store.Remove, roles.Scope{Customer: old.Customer})
		if s.FindGroup(old.Customer, name) != nil { // the name now stands for a group that differs only in case
			s.RematchGroups(s.poolsNamingAnyCase(name), changed)
		}
	} else {
		var synced bool
		synced, newSynced = syncedAfter(cmd, old)
		s.SetGroup(&fsmpb.GroupRecord{
			Name: name, Customer: cmd.Customer, Members: next.Members(MaxMembers), Synced: synced,
		})
		s.contracts().EnsureCustomerRecord(cmd.Customer)
	}

	// A customer's new group affects pools even if it is empty, because it hides the cluster's group of that name.
	affectsPools := added.Len()+removed.Len() > 0 || old == nil && cmd.Customer != ""
	if g, stored := s.GroupTable.Get(groupKey(cmd.Customer, name)); stored && affectsPools {
		pools := s.poolsUsingGroup(g)
		if old != nil {
			pools = s.poolsUsedBy(added.With(removed), pools)
		}
		s.RematchGroups(pools, changed)
	}
	return &fsmpb.Outcome_Group{Group: &fsmpb.GroupChanged{
		Customer: cmd.Customer, Group: name, Size: memberCount(next), Synced: newSynced,
		Added: added.Members(base.NamedAtOnce), AddedTotal: memberCount(added),
		Removed: removed.Members(base.NamedAtOnce), RemovedTotal: memberCount(removed),
		Tickets: changed.Tickets, TicketsTotal: changed.TicketsTotal,
	}}, nil
}

// syncedAfter returns whether a directory sync maintains a group after a command. changed is nil if that is as before.
func syncedAfter(cmd *fsmpb.ChangeGroup, old *Group) (synced bool, changed *bool) {
	wasSynced := old != nil && old.Synced
	synced = lists.ValueOr(cmd.Synced, wasSynced && !cmd.Replace)
	if synced == wasSynced {
		return synced, nil
	}
	return synced, new(synced)
}

func normalMembers(m *fsmpb.Members) (Who, error) {
	err := cmp.Or(
		plain.CheckEach("users", m.GetUsers(), plain.CheckLine),
		plain.CheckEach("machines", m.GetMachines(), CheckMachine),
		plain.CheckEach("networks", m.GetNetworks(), CheckNetwork),
	)
	return Who{
		Users:    NormaliseList(m.GetUsers()),
		Machines: NormaliseList(m.GetMachines()),
		networks: normalNetworks(m.GetNetworks()),
	}, err
}

func (s *State) groupRefusal(cmd *fsmpb.ChangeGroup, old *Group, next Who) *fsmpb.Refusal {
	if old == nil && (!cmd.Replace || cmd.Delete) {
		return refusals.New(refusals.GroupNotFound, "group", cmd.Group)
	}
	if cmd.Delete {
		// A group that is in use must stay. Otherwise a pool that excludes the group would silently allow its members.
		if pools := s.poolsUsingGroup(old); len(pools) > 0 {
			return refusals.New(refusals.GroupInUse,
				"group", cmd.Group, "pool", pools[0].Name, "pools", int64(len(pools)))
		}
		return nil
	}
	if cmd.Customer != "" && len(s.CustomerContracts(cmd.Customer)) == 0 {
		return badInput("customer: no contract has the customer %.80q", cmd.Customer)
	}
	growth := groupCount{members: next.Len() - old.Who().Len()}
	if old == nil {
		growth.groups = 1
	}
	all, maximum := s.groupTotals(cmd.Customer != "")
	for _, bound := range []struct {
		what         string
		asked, limit int
	}{
		{"groups", all.groups + growth.groups, maximum.groups},
		{"members of one group", next.Len(), s.RaisedLimit(earlierMaxMembers, MaxMembers)},
		{"networks of one group", len(next.networks), plain.MaxEntries},
		{"members of all groups", all.members + growth.members, maximum.members},
	} {
		if bound.asked > bound.limit {
			return refusals.New(refusals.GroupLimitReached, "group", cmd.Group,
				"what", bound.what, "asked", int64(bound.asked), "max", int64(bound.limit))
		}
	}
	var own groupCount
	if cmd.Customer != "" {
		for _, g := range s.CustomerGroups(cmd.Customer, "", math.MaxInt) {
			own.add(store.Add, g)
		}
	}
	quota := s.contracts().CustomerQuotaRefusal
	return cmp.Or(
		quota("groups", own.groups, own.groups+growth.groups, contracts.MaxCustomerGroups),
		quota("members in all groups", own.members, own.members+growth.members, contracts.MaxCustomerMembers))
}

// SetGroup stores and indexes a group. It doesn't update the pools that name it.
func (s *State) SetGroup(r *fsmpb.GroupRecord) {
	g := &Group{GroupRecord: r, logins: newLoginFilter(r.Members.GetUsers())}
	count, _ := s.groupTotals(r.Customer != "")
	old := s.GroupTable.Set(&s.Checksum, groupKey(r.Customer, r.Name), g)
	count.add(store.Remove, old)
	if old == nil {
		s.CountCustomerRef(store.Add, roles.Scope{Customer: r.Customer})
	}
	count.add(store.Add, g)
	store.UpdateIndex(&s.groupSpellings, store.Add, g.spellingKey())
}

// RulesForGroupNames returns the revision that a command with these group names needs, or 0 if any will do.
func RulesForGroupNames(names ...string) uint32 {
	for _, name := range names {
		if signed.CheckName("group", name) != nil && plain.CheckGroup("group", name) == nil {
			return uint32(rules.GroupsHaveDirectoryNames)
		}
	}
	return 0
}

// AcceptsGroup reports whether a name is valid for a group under the rules that the cluster has adopted.
func (t *Tables) AcceptsGroup(name string) bool {
	if t.HasRule(rules.GroupsHaveDirectoryNames) {
		return plain.CheckGroup("group", name) == nil
	}
	return signed.CheckName("group", name) == nil
}

func (g *Group) spellingKey() store.OwnedName {
	return store.OwnedName{Owner: groupKey(g.Customer, plain.Lower(g.Name)), Name: g.Name}
}

// FindGroup returns a customer's group, or the cluster's if customer is empty. It is nil if there is none.
func (t *Tables) FindGroup(customer, name string) *Group {
	g, ok := t.GroupTable.Get(groupKey(customer, name))
	if ok || !t.HasRule(rules.GroupsHaveDirectoryNames) {
		return g
	}
	// Take the first group whose name differs only in case.
	lowerKey := groupKey(customer, plain.Lower(name))
	if first, _ := store.FirstFrom(t.groupSpellings, store.OwnedName{Owner: lowerKey}); first.Owner == lowerKey {
		g, _ = t.GroupTable.Get(groupKey(customer, first.Name))
	}
	return g
}

// listsGroup reports whether the requester's groups include the group that a rule of the pool names.
func (r *Requester) listsGroup(userGroups []string, nameInRule string) bool {
	t := r.Tables
	return slices.Contains(userGroups, nameInRule) || slices.ContainsFunc(userGroups, func(name string) bool {
		if !equalFold(name, nameInRule) || !t.HasRule(rules.GroupsHaveDirectoryNames) {
			return false
		}
		ruleGroup := t.GroupIn(r.Pool, nameInRule)
		if ruleGroup == nil {
			return true // no such group is stored, so there can't be two separate ones
		}
		exactMatch, stored := t.GroupTable.Get(groupKey(ruleGroup.Customer, name))
		return !stored || exactMatch == ruleGroup
	})
}

// equalFold doesn't depend on Unicode tables, which can differ between the nodes' builds, as strings.EqualFold does.
func equalFold(a, b string) bool { return len(a) == len(b) && plain.Lower(a) == plain.Lower(b) }

func (t *Tables) poolsNamingAnyCase(name string) (pools []*Pool) {
	name = plain.Lower(name)
	sameName := func(k store.OwnedID) bool { return k.Owner == name }
	for k := range store.KeysWhile(t.groupPools, store.OwnedID{Owner: name}, sameName) {
		pools = append(pools, t.PoolByID(k.ID))
	}
	return pools
}

// ReindexAccessRules works out again which reservations and limits apply to whom, when the cluster adopts a rule that
// changes this. It changes only derived data, so a second call undoes it after a rollback.
func (t *Tables) ReindexAccessRules() {
	for _, p := range t.PoolTable.Rows.Values() {
		if len(p.lookup.groups)+len(p.Limits) > 0 || p.lookup.reserved > 0 {
			t.reassignLanes(p)
			t.RecountLimits(p)
		}
	}
}

// RematchGroups updates pools after the members of their groups have changed, and lists the tickets that it ends in
// result. If Ann moves from "design" to "sales", her seats count towards other limits, and her ticket may match another
// reservation, or be excluded from the pool.
func (s *State) RematchGroups(pools []*Pool, result *fsmpb.PoolChanged) {
	// Pools can compete for seats, so all indexes must be right before any ticket is served.
	for _, p := range pools {
		s.reassignLanes(p) // indexes each ticket under the reservations that it matches now
		s.RecountLimits(p)
		if p.lookup.reserved > 0 {
			s.rematchReservations(p)
		}
		s.markRedefined(p, p)
	}
	for _, p := range pools {
		s.DropImpossibleTickets(p, result)
		s.widenQueue(p) // adds the tickets that name no pool, if this pool can now serve them
	}
	// Mark all waiting pools as changed before waking any, because a ticket that several of them can serve must get
	// its offer from the first (rule K8).
	for _, p := range pools {
		if s.UseOf(p).Waiting > 0 {
			s.markQueue(p, "")
		}
	}
	for _, p := range pools {
		s.WakePool(p)
	}
}

// maxMembersLookedUp is the most members whose leases and tickets poolsUsedBy looks up. For a larger change, it is
// cheaper to update all pools.
const maxMembersLookedUp = 256

// poolsUsedBy deletes the pools from a list in which none of some members can have a lease or get a ticket.
func (t *Tables) poolsUsedBy(members Who, pools []*Pool) []*Pool {
	areFewUsers := members.Len() == len(members.Users) && members.Len() <= maxMembersLookedUp
	if len(pools) == 0 || !areFewUsers || !t.HasRule(rules.CommandsReachFewTickets) {
		return pools
	}

	used := map[uint64]bool{}
	for _, login := range lists.SortedSet(lists.Map(members.Users, person.Login)) {
		if len(t.poolsWithTicketsOf(login)) > 0 {
			return pools // a ticket that named no pool may enter any of them
		}
		for l := range t.leasesByLogin(login, 0) {
			used[l.PoolID] = true
		}
	}
	return slices.DeleteFunc(pools, func(p *Pool) bool {
		if p.lookup.reserved > 0 {
			return !used[p.ID] && !t.hasHoldings(p) // a shared seat may count for a user who has left it (rule P7)
		}
		return len(p.Limits) == 0 || !used[p.ID]
	})
}

func (t *Tables) hasHoldings(p *Pool) bool {
	inPool := func(x holdingPlace) bool { return x.PoolKey.Pool == p.ID }
	for range store.KeysWhile(t.holdingPlaces, holdingPlace{PoolKey: PoolKey{Pool: p.ID}}, inPool) {
		return true
	}
	return false
}

// ResolveTrust fills in whether a pool believes the groups that a request claims, if its definition, spec, doesn't say
// (rule W2). An existing pool keeps its setting, and a new pool believes no such claim.
func (t *Tables) ResolveTrust(spec *fsmpb.Pool, old *Pool) {
	switch {
	case spec.TrustCallerGroups != nil:
	case old != nil:
		spec.TrustCallerGroups = old.TrustCallerGroups
	case t.HasRule(rules.PoolsKnowWhoAsks):
		spec.TrustCallerGroups = new(false)
	}
}

// poolsUsingGroup returns the pools in whose rules a name refers to this group. The name alone isn't enough, because
// the cluster and each customer can have their own "design". GroupIn returns the one that a pool means.
func (t *Tables) poolsUsingGroup(group *Group) []*Pool {
	unaffected := func(p *Pool) bool {
		return !slices.ContainsFunc(p.lookup.groups, func(name string) bool {
			return equalFold(name, group.Name) && t.GroupIn(p, name) == group
		})
	}
	if group.Customer != "" {
		return slices.DeleteFunc(t.CustomerPools(group.Customer), unaffected)
	}
	return slices.DeleteFunc(t.poolsNamingAnyCase(group.Name), unaffected)
}

// PoolsNaming returns the names of the pools whose rules name a group, sorted.
func (t *Tables) PoolsNaming(g *Group) []string {
	return lists.SortedSet(namesOfPools(t.poolsUsingGroup(g)))
}

// GroupIsNamed reports whether the rules of any pool have a group of this name, ignoring case.
func (t *Tables) GroupIsNamed(group string) bool {
	group = plain.Lower(group)
	first, _ := store.FirstFrom(t.groupPools, store.OwnedID{Owner: group})
	return first.Owner == group
}

func memberCount(w Who) uint64 { return uint64(w.Len()) } //nolint:gosec // G115: a length is not negative
