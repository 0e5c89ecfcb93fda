package flexnet

import (
	"strings"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/names"
)

// flexnetUsers are e-mail addresses, each once, with the lines that they come from. There may be lines
// whose users could not be had.
type flexnetUsers struct {
	emails []string
	lines  []int
	has    map[string]bool
}

func (u *flexnetUsers) add(emails []string) {
	if u.has == nil {
		u.has = make(map[string]bool, len(emails))
	}
	for _, email := range emails {
		if !u.has[email] {
			u.has[email] = true
			u.emails = append(u.emails, email)
		}
	}
}

// flexnetGroup is a group of users.
type flexnetGroup struct {
	members []flexnetMember
	// Their addresses are made when the group is used.
	used   bool
	emails []string
}

type flexnetMember struct {
	line int
	name string
}

// takeGroup takes a group's users; a group that stands there again grows.
func (f *flexnet) takeGroup(l flexnetLine) {
	switch keyword := l.keyword(); {
	case keyword != "GROUP" && keyword != "USER_GROUP":
		f.foldsInGroup = f.foldsInGroup || keyword == "GROUPCASEINSENSITIVE" && len(l.words) == 2 && strings.EqualFold(l.words[1], "ON")
	case len(l.words) < 3:
		f.fault(l.number, "the group has no users")
	default:
		name := l.words[1]
		if f.groups[name] == nil {
			f.groups[name] = new(flexnetGroup)
			f.likeGroup[names.Key(name)] = name
		}
		for _, user := range l.words[2:] {
			f.groups[name].members = append(f.groups[name].members, flexnetMember{l.number, user})
		}
	}
}

// users are those whom a type and a name stand for.
func (f *flexnet) users(line int, kind, name string) []string {
	kind = strings.ToUpper(kind)
	if name == "ALL_USERS" || name == "ALL_GROUPS" {
		f.fault(line, "%s: licet cannot limit the seats of each user or group", name)
		return nil
	}
	switch kind {
	case "USER":
		if email := f.email(line, name); email != "" {
			return []string{email}
		}
	case "GROUP":
		return f.group(line, name)
	case "HOST", "HOST_GROUP", "DISPLAY", "INTERNET", "PROJECT":
		f.fault(line, "licet restricts users, and has no restriction by %s", kind)
	default:
		f.fault(line, "FlexNet has no type %.40q; use USER, GROUP, HOST, HOST_GROUP, DISPLAY, INTERNET or PROJECT", kind)
	}
	return nil
}

func (f *flexnet) group(line int, name string) []string {
	g := f.groups[name]
	if like := f.likeGroup[names.Key(name)]; g == nil && like != "" {
		f.fault(line, "the file has no GROUP %.80s; licet uses %.80s, which differs only in capitals", name, like)
		g = f.groups[like]
	}
	if g == nil {
		f.fault(line, "the file has no GROUP %.80s", name)
		return nil
	}
	if !g.used {
		g.used = true
		for _, m := range g.members {
			if email := f.email(m.line, m.name); email != "" {
				g.emails = append(g.emails, email)
			}
		}
	}
	return g.emails
}

// splitWindows parts a login from the Windows domain that may stand before it.
func splitWindows(user string) (domain, login string) {
	at := strings.LastIndexByte(user, '\\')
	return user[:max(0, at)], user[at+1:]
}

// email makes an address of a login name, empty if it can't.
func (f *flexnet) email(line int, user string) string {
	if strings.ContainsAny(user, "*?") {
		f.fault(line, "%.80s stands for several users, but licet needs each name; a restriction can name a whole domain instead", user)
		return ""
	}
	windows, email := splitWindows(user)
	if !strings.Contains(email, "@") {
		if email += "@" + f.domain; f.domain == "" {
			f.nameless = user
			return ""
		}
	}
	if err := signed.CheckEmail("user", email); err != nil || len(email) > fsm.MaxLine {
		f.fault(line, "%.80q is not an e-mail address", email)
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
