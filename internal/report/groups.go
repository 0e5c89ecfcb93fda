package report

import (
	"slices"
	"time"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/groups"
	"github.com/licet/licet/fsm/person"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/internal/audit"
	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/dayrecord"
	"github.com/licet/licet/internal/report/events"
)

// groupDirectory has the members of the cluster's stored groups, as the audit entries so far have left them. It doesn't
// rely on the order of an entry's users, because an erasure leaves its placeholder where the name was (rule R4).
type groupDirectory struct {
	groups map[groupKey]*storedGroup
	// byLogin finds a user's groups without looking at the others.
	byLogin map[string][]membership
	// hosts has the hosts and networks of the groups that list any.
	hosts map[*storedGroup]groups.Who
}

type groupKey struct{ customer, name string }

type storedGroup struct {
	groupKey
	// isDropped makes the group's memberships void.
	isDropped bool
}

type membership struct {
	group *storedGroup
	user  string
}

func newGroupDirectory() groupDirectory {
	return groupDirectory{byLogin: map[string][]membership{}, hosts: map[*storedGroup]groups.Who{}}
}

func (d *groupDirectory) drop(key groupKey) {
	if group := d.groups[key]; group != nil {
		group.isDropped = true
		delete(d.groups, key)
		delete(d.hosts, group)
	}
}

func (d *groupDirectory) update(key groupKey, removed, added *fsmpb.Members) {
	group := core.Entry(&d.groups, key)
	group.groupKey = key
	for _, user := range removed.GetUsers() {
		d.remove(membership{group, user})
	}
	for _, user := range added.GetUsers() {
		d.add(membership{group, user})
	}

	d.hosts[group] = d.hosts[group].Without(hostsOf(removed)).With(hostsOf(added))
	if d.hosts[group].Len() == 0 {
		delete(d.hosts, group)
	}
}

func (d *groupDirectory) add(member membership) {
	login := person.Login(member.user)
	// One placeholder stands for all names of an erased person, each of which may be removed by itself.
	if base.IsErased(member.user) || !slices.Contains(d.byLogin[login], member) {
		d.byLogin[login] = append(d.byLogin[login], member)
	}
}

// remove falls back on another spelling of the name. Once a rename's old name has been erased, its entry no longer
// says whether a group got the new login or the new address.
func (d *groupDirectory) remove(member membership) {
	login := person.Login(member.user)
	list := d.byLogin[login]
	i := slices.Index(list, member)
	if i < 0 {
		i = slices.IndexFunc(list, func(x membership) bool {
			return x.group == member.group && person.IsAddress(x.user) != person.IsAddress(member.user)
		})
	}
	if i >= 0 {
		d.byLogin[login] = slices.Delete(list, i, i+1)
	}
}

func hostsOf(members *fsmpb.Members) groups.Who {
	who := (&groups.Group{GroupRecord: &fsmpb.GroupRecord{Members: members}}).Who()
	who.Users = nil
	return who
}

// storedGroupsOf returns the stored groups that list a payer. A hosted customer must not learn of the cluster's groups,
// except those that the pool's rules refer to (rule M3).
func (b *dayBuilder) storedGroupsOf(pool *poolDay, payer events.Payer) (list []string) {
	record := pool.definition.Definition
	owner := b.source.ownerOf(record)
	isInRules := func(name string) bool {
		isHidden := slices.Contains(record.PrivateGroups, name) || b.groups.groups[groupKey{owner, name}] != nil
		namesIt := func(who groups.Who) bool { return slices.Contains(who.Groups, name) }
		return !isHidden && slices.ContainsFunc(pools.WhosOf(record.Pool), namesIt)
	}
	requester := pool.requester(payer)
	try := func(group *storedGroup, members groups.Who) {
		counts := group.customer == owner || group.customer == "" && isInRules(group.name)
		if counts && !group.isDropped && requester.Matches(members) {
			list = append(list, group.name)
		}
	}

	for _, member := range b.groups.byLogin[person.Login(payer.User)] {
		try(member.group, groups.Who{Users: []string{member.user}})
	}
	if payer.HostIsErased() {
		return append(list, splitGroups(payer.HostGroups)...)
	}
	for group, hosts := range b.groups.hosts {
		try(group, hosts)
	}
	return list
}

// changeGroup updates a stored group, or forgets all groups if change is nil. The seats in use count for the new
// groups from then on, as they do for limits.
func (b *dayBuilder) changeGroup(change *fsmpb.GroupChanged, at time.Time) {
	if change == nil {
		b.groups = newGroupDirectory()
		b.reassignAll(at)
		return
	}

	key := groupKey{change.Customer, change.Group}
	removed, added := change.Removed, change.Added
	if events.OmitsMembers(change) {
		if members, known := b.laterMembers(key); known {
			b.groups.drop(key)
			removed, added = nil, members
		}
	}
	b.groups.update(key, removed, added)
	if change.Size == 0 {
		b.groups.drop(key)
	}

	if events.OmitsMembers(change) || hostsOf(removed).Len()+hostsOf(added).Len() > 0 {
		b.reassignAll(at)
		return
	}
	for _, user := range slices.Concat(removed.GetUsers(), added.GetUsers()) {
		b.reassignUser(user, at)
	}
}

// laterMembers stands in for an audit entry that omits members. It prefers the next seat snapshot to today's state,
// which lacks the people who have since been erased or renamed.
func (b *dayBuilder) laterMembers(key groupKey) (*fsmpb.Members, bool) {
	i := slices.IndexFunc(b.snapshots, func(s audit.SeatSnapshot) bool { return s.Seq >= b.ledger.LastSeq })
	if i >= 0 && b.snapshots[i].Seq != b.laterGroupsSeq {
		b.laterGroups, b.laterGroupsSeq = map[groupKey]*fsmpb.Members{}, b.snapshots[i].Seq
		// If the snapshot is damaged, or too old to have groups, the state stands in.
		_ = b.snapshots[i].Read(func(item *fsmpb.Outcome) error {
			if group := item.GetGroup(); group != nil {
				b.laterGroups[groupKey{group.Customer, group.Group}] = group.Added
			}
			return b.reportProgress()
		})
	}

	if members, known := b.laterGroups[key]; known && i >= 0 {
		return members, true
	}
	if b.source.State == nil {
		return nil, false
	}
	return b.source.State.FindGroup(key.customer, key.name).Who().Members(groups.MaxMembers), true
}

// renamePerson gives the new name the old one's place in groups (rule R9). It closes the old name's meters, because a
// newcomer may have that name from now on.
func (b *dayBuilder) renamePerson(renamed *fsmpb.PersonRenamed, at time.Time) {
	login := person.Login(renamed.User)
	for _, pool := range b.pools {
		for key, m := range pool.meters {
			if person.Login(key.user) == login {
				page := &pool.pages[dayrecord.SeatTimePage]
				*page = b.appendMeter(*page, pool, key, at)
				m.seatMs = 0
			}
		}
	}

	for _, member := range slices.Clone(b.groups.byLogin[login]) {
		isChanged := member.group.customer == renamed.Customer && slices.Contains(renamed.Groups, member.group.name)
		if !isChanged || member.user != renamed.User && member.user != login {
			continue
		}
		b.groups.remove(member)
		if member.user == renamed.User {
			member.user = renamed.NewName
		} else { // a login stays a login
			member.user = person.Domain(person.DomainOf(renamed.User)).Key(renamed.NewName)
		}
		b.groups.add(member)
	}
	b.reassignUser(renamed.User, at)
	b.reassignUser(renamed.NewName, at)
}

// poolConsumer is a consumer in a pool.
type poolConsumer struct {
	pool *poolDay
	consumer
}

func (b *dayBuilder) reassignUser(user string, at time.Time) {
	for who := range b.consumersByLogin[person.Login(user)] {
		b.reassign(who.pool, who.consumer, at)
	}
}

func (b *dayBuilder) reassignAll(at time.Time) {
	for login := range b.consumersByLogin {
		b.reassignUser(login, at)
	}
}
