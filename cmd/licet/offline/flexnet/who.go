package flexnet

import (
	"fmt"
	"slices"
	"strings"

	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/input/accountlist"
	"github.com/licet/licet/internal/input/names"
)

// entryKind says which of a pool's lists an entry goes into.
type entryKind int

const (
	aUser entryKind = iota
	aGroup
	aMachine
	aNetwork
)

// entry is a user, a group, a machine or a network.
type entry struct {
	kind entryKind
	name string
}

// flexnetWho are entries, each once, with the lines that they come from. There may be lines whose
// entries could not be had.
type flexnetWho struct {
	entries []entry
	lines   []int
	has     map[entry]bool
}

func (w *flexnetWho) add(entries []entry) {
	if w.has == nil {
		w.has = make(map[entry]bool, len(entries))
	}
	for _, e := range entries {
		if !w.has[e] {
			w.has[e] = true
			w.entries = append(w.entries, e)
		}
	}
}

func (w *flexnetWho) list(kind entryKind) (list []string) {
	for _, e := range w.entries {
		if e.kind == kind {
			list = append(list, e.name)
		}
	}
	return list
}

// people parts the users into addresses and logins.
func (w *flexnetWho) people() (emails, logins []string) {
	for _, user := range w.list(aUser) {
		if strings.Contains(user, "@") {
			emails = append(emails, user)
		} else {
			logins = append(logins, user)
		}
	}
	return emails, logins
}

// groupKey names a group of the file. Groups of users and of hosts have separate names.
type groupKey struct{ keyword, name string }

// flexnetGroup is a GROUP or a HOST_GROUP.
type flexnetGroup struct {
	groupKey
	members []flexnetMember
	// Its entries are made when the group is used. kept is then its name in the cluster.
	flexnetWho
	kept string
}

type flexnetMember struct {
	line int
	name string
}

// takeGroup takes a group's members; a group that stands there again grows.
func (f *flexnet) takeGroup(l flexnetLine) {
	switch keyword := strings.TrimPrefix(l.keyword(), "USER_"); {
	case keyword != "GROUP" && keyword != "HOST_GROUP":
		f.foldsInGroup = f.foldsInGroup || keyword == "GROUPCASEINSENSITIVE" && len(l.words) == 2 && strings.EqualFold(l.words[1], "ON")
	case len(l.words) < 3:
		f.fault(l.number, "the group has no members")
	default:
		key := groupKey{keyword, l.words[1]}
		g := f.groups[key]
		if g == nil {
			g = &flexnetGroup{groupKey: key}
			f.groups[key], f.likeGroup[groupKey{keyword, names.Key(key.name)}] = g, g
			f.allGroups = append(f.allGroups, g)
		}
		for _, member := range l.words[2:] {
			g.members = append(g.members, flexnetMember{l.number, member})
		}
	}
}

// who returns the users or hosts that an option's type and name stand for.
func (f *flexnet) who(line int, kind, name string) []entry {
	kind = strings.ToUpper(kind)
	switch {
	case f.room < 0:
	case name == "ALL_USERS" || name == "ALL_GROUPS":
		f.fault(line, "FlexNet allows %s only in MAX, after USER or GROUP", name)
	case name == "ALL_HOSTS":
		f.fault(line, "ALL_HOSTS is left out; for a limit per host, add a limit with `each: machine` to the pool")
	case kind == "USER":
		if user := f.user(line, name); user != "" {
			return []entry{{aUser, user}}
		}
	case kind == "GROUP" || kind == "HOST_GROUP":
		return f.group(line, groupKey{kind, name})
	case kind == "HOST" || kind == "INTERNET":
		return f.machine(line, name, kind == "HOST")
	case kind == "DISPLAY" || kind == "PROJECT":
		f.fault(line, "licet has no rules by %s; use users, groups, hosts or networks instead", kind)
	default:
		f.fault(line, "FlexNet has no type %.40q; use USER, GROUP, HOST, HOST_GROUP, DISPLAY, INTERNET or PROJECT", kind)
	}
	return nil
}

// machine returns the networks that an address stands for, or else the machine if a name will do.
func (f *flexnet) machine(line int, name string, named bool) (list []entry) {
	numeric := strings.Contains(name, ":") || strings.Trim(name, "0123456789.*-") == "" && strings.Contains(name, ".")
	if named && !numeric && name != "*" {
		if seats.CheckMachine("", name) == nil {
			f.named[aMachine] = true
			return []entry{{aMachine, strings.ToLower(name)}}
		}
		f.fault(line, "%.80s: licet accepts a host name, a prefix (lab-*) or a domain (*.lab.example)", name)
		return nil
	}
	for _, network := range networksOf(name) {
		list = append(list, entry{aNetwork, network})
	}
	if list == nil {
		f.fault(line, "%.80q is not an IP address, or its wildcards expand to more than %d networks", name,
			mostNetworks)
		return nil
	}
	f.named[aNetwork] = true
	f.fits(list[1:])
	return list
}

// group returns a group's members, or the group itself if the cluster is to keep it. The caller must not change them.
func (f *flexnet) group(line int, key groupKey) []entry {
	g := f.groups[key]
	if like := f.likeGroup[groupKey{key.keyword, names.Key(key.name)}]; g == nil && like != nil {
		f.fault(line, "the file has no %s %.80s; licet uses %.80s, which differs only in case", key.keyword, key.name,
			like.name)
		g = like
	}
	if g == nil {
		f.fault(line, "the file has no %s %.80s", key.keyword, key.name)
		return nil
	}
	if g.kept == "" {
		g.kept = g.name
		if signed.CheckName("group", g.name) != nil || f.kept[names.Key(g.name)] != nil {
			g.kept = fmt.Sprint(f.poolName[:min(len(f.poolName), 40)], "-line-", g.members[0].line)
		}
		f.kept[names.Key(g.kept)] = g
		for _, m := range g.members {
			g.add(f.who(m.line, map[string]string{"GROUP": "USER", "HOST_GROUP": "HOST"}[g.keyword], m.name))
		}
	}
	if f.keepsGroups && len(g.entries) > 0 {
		return []entry{{aGroup, g.kept}}
	}
	f.fits(g.entries)
	return g.entries
}

// common returns somebody whom both name, or "". Features often have the same groups, so each pair of these is compared once.
func (f *flexnet) common(a, b *flexnetWho) string {
	pair := [2]*flexnetGroup{f.groupOf(a), f.groupOf(b)}
	if name, known := f.shared[pair]; known {
		return name
	}
	if pair[0] != nil {
		a = &pair[0].flexnetWho
	}
	if pair[1] != nil {
		b = &pair[1].flexnetWho
	}
	if len(a.entries) > len(b.entries) {
		a, b = b, a
	}
	name := ""
	if at := slices.IndexFunc(a.entries, func(e entry) bool { return b.has[e] }); at >= 0 {
		name = a.entries[at].name
	}
	if pair[0] != nil && pair[1] != nil {
		f.shared[pair] = name
	}
	return name
}

// groupOf returns the group that a reservation names, or nil if it lists its members.
func (f *flexnet) groupOf(w *flexnetWho) *flexnetGroup {
	if w.entries[0].kind != aGroup {
		return nil
	}
	return f.kept[names.Key(w.entries[0].name)]
}

// splitWindows parts a login from the Windows domain that may stand before it.
func splitWindows(user string) (domain, login string) {
	at := strings.LastIndexByte(user, '\\')
	return user[:max(0, at)], user[at+1:]
}

// user returns a login, as an address if the domain is known. It is empty if licet can't name the user.
func (f *flexnet) user(line int, user string) string {
	windows, email := splitWindows(user)
	if !strings.Contains(email, "@") && f.domain != "" {
		email += "@" + f.domain
	}
	if !f.isPerson(line, user, email) {
		return ""
	}
	if windows != "" && f.windows == "" {
		f.windows = user + " is " + email
	}
	email = names.Key(email)
	first, known := f.spelled[email]
	if !known || f.foldsInGroup {
		f.spelled[email] = user
		return email
	}
	// One of them may go without the domain.
	domain, login := splitWindows(first)
	if _, same := splitWindows(user); login != same || domain != "" && windows != "" && !strings.EqualFold(domain, windows) {
		f.fault(line, "FlexNet has two users %.80s and %.80s, but licet treats them as one", first, user)
		f.spelled[email] = user
	}
	return email
}

// isPerson reports whether a name, as the file spells it and as the pool would, is one person's. It notes why not.
func (f *flexnet) isPerson(line int, user, email string) bool {
	switch people, err := accountlist.ParseEntry(email); {
	case strings.ContainsAny(user, "*?"):
		f.fault(line,
			"%.80s matches several users, but licet needs each name; a restriction can name a whole domain instead",
			user)
	case strings.ContainsAny(user, ",;"):
		f.fault(line, "FlexNet reads %.80s as a single name, which can't match any user; separate names with spaces",
			user)
	case err != nil, len(people) != 1, email == "", strings.Contains(email, "@") && signed.CheckEmail("user", email) != nil:
		f.fault(line, "%.80q is not a login or an e-mail address", email)
	default:
		return true
	}
	return false
}
