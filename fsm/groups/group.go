package groups

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"math"
	"math/bits"
	"strings"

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
	// editableHash is 0 if the row has only what an administrator can edit.
	editableHash uint64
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

// MayList is false if the group has no user with a login of this store.QuickHash.
func (g *Group) MayList(loginHash uint64) bool {
	word, mask := g.logins.bitsOf(loginHash)
	return *word&mask == mask
}

// Message returns the group's record for snapshots and checksums.
func (g *Group) Message(*store.Encoder) store.Message { return g.GroupRecord }

// groupKey returns a group's key in GroupTable. The cluster's groups sort first, because 0xff never occurs in UTF-8.
func groupKey(customer, name string) string {
	if customer == "" {
		return name
	}
	return "\xff" + store.NameKey(customer, name)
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

// CustomersHaveGroups reports whether any customer has a group of their own.
func (t *Tables) CustomersHaveGroups() bool { return t.customerGroups.groups > 0 }

// Who returns the members. A nil group has none.
func (g *Group) Who() Who {
	if g == nil {
		return Who{}
	}
	return Who{Users: g.Members.GetUsers(), Machines: g.Members.GetMachines(), Networks: g.Members.GetNetworks()}
}

// Members returns up to limit entries of each list.
func (w Who) Members(limit int) *fsmpb.Members {
	first := func(list []string) []string { return list[:min(len(list), limit)] }
	return &fsmpb.Members{Users: first(w.Users), Machines: first(w.Machines), Networks: first(w.Networks)}
}

// Without returns the members that are not among the others. All lists must be sorted.
func (w Who) Without(others Who) Who { return w.combine(others, lists.Difference) }

// With returns the members of both. All lists must be sorted.
func (w Who) With(others Who) Who { return w.combine(others, lists.Union) }

func (w Who) combine(x Who, op func(a, b []string) []string) Who {
	return Who{Users: op(w.Users, x.Users), Machines: op(w.Machines, x.Machines), Networks: op(w.Networks, x.Networks)}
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
func (g *Group) Size() uint64 { return MemberCount(g.Who()) }

// Revision returns a hash of the group, which may be nil, by which a caller can detect a concurrent change.
func (g *Group) Revision() uint64 {
	if g == nil {
		return store.AbsentRevision
	}
	return store.AsRevision(cmp.Or(g.editableHash, g.RowHash()[0]))
}

// hashOfEditable returns the first part of the hash that a group's row would have without its wide names.
func hashOfEditable(r *fsmpb.GroupRecord) uint64 {
	editable := &fsmpb.GroupRecord{Name: r.Name, Members: r.Members, Customer: r.Customer, Synced: r.Synced}
	hash := sha256.Sum256(store.AppendRecord(nil, recordKind, editable))
	return store.LanesOf(&hash)[0]
}

// SyncedAfter returns whether a directory sync maintains a group after a command. changed is nil if that is as before.
func SyncedAfter(cmd *fsmpb.ChangeGroup, old *Group) (synced bool, changed *bool) {
	wasSynced := old != nil && old.Synced
	synced = lists.ValueOr(cmd.Synced, wasSynced && !cmd.Replace)
	if synced == wasSynced {
		return synced, nil
	}
	return synced, new(synced)
}

// NormalMembers validates a command's members, and returns them sorted and normalised.
func NormalMembers(m *fsmpb.Members) (Who, error) {
	err := cmp.Or(
		plain.CheckEach("users", m.GetUsers(), plain.CheckLine),
		plain.CheckEach("machines", m.GetMachines(), CheckMachine),
		plain.CheckEach("networks", m.GetNetworks(), CheckNetwork),
	)
	return Who{
		Users:    NormaliseList(m.GetUsers()),
		Machines: NormaliseList(m.GetMachines()),
		Networks: normalNetworks(m.GetNetworks()),
	}, err
}

// GroupLimitRefusal refuses to give a group, which may be nil, more members than the cluster or its customer may have.
func (s *State) GroupLimitRefusal(cmd *fsmpb.ChangeGroup, old *Group, next Who) *fsmpb.Refusal {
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
		{"networks of one group", len(next.Networks), plain.MaxEntries},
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

// Wide returns the members that admit their other spellings without a login domain (rule W1). g may be nil.
func (g *Group) Wide() person.Wide {
	if g == nil {
		return person.Wide{}
	}
	return person.Wide{Limited: g.ExactNames, Hashes: g.WideNames}
}

// WideAfter is person.Wide.After under the cluster's rules, for the names of a group or a pool.
func (t *Tables) WideAfter(wide person.Wide, old, next []string) person.Wide {
	if !t.HasRule(rules.NamesNeedADomain) {
		return wide
	}
	return wide.After(old, next)
}

// SetGroup stores and indexes a group. It doesn't update the pools that name it.
func (s *State) SetGroup(r *fsmpb.GroupRecord) {
	g := &Group{GroupRecord: r, logins: newLoginFilter(r.Members.GetUsers())}
	if r.ExactNames {
		g.editableHash = hashOfEditable(r)
	}
	count, _ := s.groupTotals(r.Customer != "")
	old := s.SetRow(&s.GroupTable, groupKey(r.Customer, r.Name), g)
	count.add(store.Remove, old)
	if old == nil {
		s.contracts().CountCustomerRef(store.Add, roles.Scope{Customer: r.Customer})
	}
	count.add(store.Add, g)
	s.AddKey(&s.groupSpellings, g.spellingKey())
	s.indexHosts(store.Remove, old)
	s.indexHosts(store.Add, g)
}

// DeleteGroup undoes SetGroup.
func (s *State) DeleteGroup(g *Group) {
	s.DeleteRow(&s.GroupTable, groupKey(g.Customer, g.Name))
	s.RemoveKey(&s.groupSpellings, g.spellingKey())
	s.indexHosts(store.Remove, g)
	count, _ := s.groupTotals(g.Customer != "")
	count.add(store.Remove, g)
	s.contracts().CountCustomerRef(store.Remove, roles.Scope{Customer: g.Customer})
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

// GroupsWithPrefix returns the names of the cluster's groups that begin with a lower-case text, whatever their case.
func (t *Tables) GroupsWithPrefix(prefix string) (names []string) {
	key := groupKey("", prefix)
	for g := range store.RowsWithPrefix(t.GroupTable, key) {
		names = append(names, g.Name)
	}
	hasPrefix := func(x store.OwnedName) bool { return strings.HasPrefix(x.Owner, key) }
	for x := range store.KeysWhile(t.groupSpellings, store.OwnedName{Owner: key}, hasPrefix) {
		names = append(names, x.Name)
	}
	return lists.SortedSet(names)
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
		g = t.GroupTable.Row(groupKey(customer, first.Name))
	}
	return g
}

// GroupNamedExactly is FindGroup for a name whose case must match too.
func (t *Tables) GroupNamedExactly(customer, name string) *Group {
	return t.GroupTable.Row(groupKey(customer, name))
}

// MemberCount is w.Len as an unsigned number.
func MemberCount(w Who) uint64 { return uint64(w.Len()) } //nolint:gosec // G115: a length is not negative

// EachGroupLimitUse reports this package's entries of fsm.View.LimitUses.
func (t *Tables) EachGroupLimitUse(add func(what, fullest string, used, limit int, next string)) {
	for _, whose := range []string{"", " of customers"} {
		const next = "Delete the groups that you no longer need."
		count, limit := t.groupTotals(whose != "")
		add("groups"+whose, "", count.groups, limit.groups, next)
		add("members of all groups"+whose, "", count.members, limit.members, next)
	}

	name, n := lists.Fullest(t.GroupTable.Values(), func(g *Group) int { return g.Who().Len() })
	add("members in a group", name, n, t.RaisedLimit(earlierMaxMembers, MaxMembers), refusals.FewerMembers)
}
