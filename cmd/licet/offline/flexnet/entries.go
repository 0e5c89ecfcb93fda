package flexnet

import (
	"fmt"
	"math/bits"
	"net/netip"
	"strconv"
	"strings"

	"github.com/licet/licet/fsm/groups"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/input/accountlist"
	"github.com/licet/licet/internal/input/names"
)

// entryKind says which of a pool's lists an entry goes into.
type entryKind int

const (
	userEntry entryKind = iota
	groupEntry
	hostEntry
	networkEntry
)

// entry is a user, a group, a host or a network that an option applies to.
type entry struct {
	kind entryKind
	name string
}

// entrySet is an ordered set of entries, with the numbers of their source lines. lines also includes options whose
// entries could not be converted.
type entrySet struct {
	entries []entry
	lines   []int
	has     map[entry]bool
}

func (s *entrySet) add(entries []entry, lines ...int) {
	s.lines = append(s.lines, lines...)
	if s.has == nil {
		s.has = make(map[entry]bool, len(entries))
	}
	for _, e := range entries {
		if !s.has[e] {
			s.has[e] = true
			s.entries = append(s.entries, e)
		}
	}
}

func (s *entrySet) namesOf(kind entryKind) (list []string) {
	for _, e := range s.entries {
		if e.kind == kind {
			list = append(list, e.name)
		}
	}
	return list
}

func (s *entrySet) splitUsers() (emails, logins []string) {
	for _, user := range s.namesOf(userEntry) {
		if strings.Contains(user, "@") {
			emails = append(emails, user)
		} else {
			logins = append(logins, user)
		}
	}
	return emails, logins
}

// typedName is a FlexNet type with a name, such as GROUP design or USER ann. Each type has its own names.
type typedName struct{ keyword, name string }

// group is a GROUP or a HOST_GROUP.
type group struct {
	typedName
	members []groupMember
	// The entries and exportedName are set when an option first uses the group.
	entrySet
	exportedName string
}

type groupMember struct {
	line int
	name string
}

// parseGroup parses the options that define groups, and ignores all others. A repeated definition adds members.
func (c *converter) parseGroup(l optionLine) {
	keyword := strings.TrimPrefix(l.keyword(), "USER_") // USER_GROUP is another name for GROUP
	switch {
	case keyword == "GROUPCASEINSENSITIVE":
		if len(l.words) == 2 && strings.EqualFold(l.words[1], "ON") {
			c.ignoresCase = true
		}
	case keyword != "GROUP" && keyword != "HOST_GROUP":
	case len(l.words) < 3: // GROUP NAME MEMBER...
		c.warnf(l.number, "the group has no members")
	default:
		key := typedName{keyword, l.words[1]}
		g := c.groups[key]
		if g == nil {
			g = &group{typedName: key}
			c.groups[key] = g
			c.groupsByFoldedName[typedName{keyword, names.Key(key.name)}] = g
			c.groupsInFileOrder = append(c.groupsInFileOrder, g)
		}
		for _, member := range l.words[2:] {
			g.members = append(g.members, groupMember{l.number, member})
		}
	}
}

// resolveEntries returns the users or hosts that an option's type and name stand for. In "INCLUDE cad GROUP staff",
// kind is GROUP and name is staff. If they can't be converted, it adds a warning and returns nil.
func (c *converter) resolveEntries(line int, kind, name string) []entry {
	kind = strings.ToUpper(kind)
	switch {
	case c.outputBytesLeft < 0:
		// The output is already too long, so the conversion will fail.
	case name == "ALL_USERS" || name == "ALL_GROUPS":
		c.warnf(line, "FlexNet allows %s only in MAX, after USER or GROUP", name)
	case name == "ALL_HOSTS":
		c.warnf(line, "ALL_HOSTS is left out; for a limit per host, add a limit with `each: machine` to the pool")
	case kind == "USER":
		if user := c.resolveUser(line, name); user != "" {
			return []entry{{userEntry, user}}
		}
	case kind == "GROUP" || kind == "HOST_GROUP":
		return c.resolveGroup(line, typedName{kind, name})
	case kind == "HOST" || kind == "INTERNET":
		return c.resolveHost(line, kind, name)
	case kind == "DISPLAY" || kind == "PROJECT":
		c.warnf(line, "licet has no rules by %s; use users, groups, hosts or networks instead", kind)
	default:
		c.warnf(line, "FlexNet has no type %.40q; use USER, GROUP, HOST, HOST_GROUP, DISPLAY, INTERNET or PROJECT",
			kind)
	}
	return nil
}

// resolveHost converts an IP address to networks. The kind HOST also accepts a host name, but INTERNET doesn't.
func (c *converter) resolveHost(line int, kind, name string) (list []entry) {
	looksLikeIPv4 := strings.Trim(name, "0123456789.*-") == "" && strings.Contains(name, ".")
	looksLikeIPv6 := strings.Contains(name, ":")
	if kind == "HOST" && !looksLikeIPv4 && !looksLikeIPv6 && name != "*" {
		if groups.CheckMachine("", name) == nil {
			c.usesEntryKind[hostEntry] = true
			return []entry{{hostEntry, strings.ToLower(name)}}
		}
		c.warnf(line, "%.80s: licet accepts a host name, a prefix (lab-*) or a domain (*.lab.example)", name)
		return nil
	}
	for _, network := range expandAddress(name) {
		list = append(list, entry{networkEntry, network})
	}
	if list == nil {
		c.warnf(line, "%.80q is not an IP address, or its wildcards expand to more than %d networks", name,
			maxNetworks)
		return nil
	}
	c.usesEntryKind[networkEntry] = true
	c.spendOutputBytes(list[1:]) // count the networks that the expansion has added towards the output's size limit
	return list
}

// resolveGroup returns a group's members or, with --groups, a reference to the group. The caller must not modify the
// result.
func (c *converter) resolveGroup(line int, key typedName) []entry {
	g := c.groups[key]
	if similar := c.groupsByFoldedName[typedName{key.keyword, names.Key(key.name)}]; g == nil && similar != nil {
		c.warnf(line, "the file has no %s %.80s; licet uses %.80s, which differs only in case", key.keyword, key.name,
			similar.name)
		g = similar
	}
	if g == nil {
		c.warnf(line, "the file has no %s %.80s", key.keyword, key.name)
		return nil
	}
	if g.exportedName == "" { // this is the group's first use
		c.convertGroup(g)
	}
	if c.exportsGroups && len(g.entries) > 0 {
		return []entry{{groupEntry, g.exportedName}}
	}
	c.spendOutputBytes(g.entries) // each use repeats the members
	return g.entries
}

// convertGroup chooses a valid, unique name that the group can have in the cluster, and converts its members.
func (c *converter) convertGroup(g *group) {
	g.exportedName = g.name
	if signed.CheckName("group", g.name) != nil || c.usedGroups[names.Key(g.name)] != nil {
		// The name is invalid or taken, so name the group after the pool and its line, as in "cad-line-12".
		g.exportedName = fmt.Sprintf("%.40s-line-%d", c.poolName, g.members[0].line)
	}
	c.usedGroups[names.Key(g.exportedName)] = g
	memberType := "USER"
	if g.keyword == "HOST_GROUP" {
		memberType = "HOST"
	}
	for _, m := range g.members {
		g.add(c.resolveEntries(m.line, memberType, m.name))
	}
}

// resolveUser returns the pool's name for a user, which is an e-mail address with --domain. It returns "" if the name
// can't be converted.
func (c *converter) resolveUser(line int, user string) string {
	windowsDomain, converted := splitWindowsDomain(user)
	if !strings.Contains(converted, "@") && c.loginDomain != "" {
		converted += "@" + c.loginDomain
	}
	if err := checkUser(user, converted); err != nil {
		c.warnf(line, "%v", err)
		return ""
	}
	if windowsDomain != "" && c.droppedDomainExample == "" {
		c.droppedDomainExample = user + " is " + converted
	}
	converted = names.Key(converted)
	c.recordSpelling(line, user, converted)
	return converted
}

// recordSpelling remembers how the file spells a converted name. It warns if two spellings, such as Ann and ann, are
// different users in FlexNet but become one in licet.
func (c *converter) recordSpelling(line int, user, converted string) {
	firstSpelling, known := c.userSpellings[converted]
	if !known || c.ignoresCase {
		c.userSpellings[converted] = user
		return
	}
	// Warn of different spellings, unless one of them merely omits the Windows domain.
	firstDomain, firstLogin := splitWindowsDomain(firstSpelling)
	windowsDomain, login := splitWindowsDomain(user)
	domainsDiffer := firstDomain != "" && windowsDomain != "" && !strings.EqualFold(firstDomain, windowsDomain)
	if login != firstLogin || domainsDiffer {
		c.warnf(line, "FlexNet has two users %.80s and %.80s, but licet treats them as one", firstSpelling, user)
		c.userSpellings[converted] = user
	}
}

// checkUser fails unless a name identifies exactly one person. user is the name in the file, and converted is the name
// for the pool.
func checkUser(user, converted string) error {
	people, err := accountlist.ParseEntry(converted)
	isOneName := err == nil && len(people) == 1 && converted != ""
	switch {
	case strings.ContainsAny(user, "*?"):
		return fmt.Errorf("%.80s matches several users, but licet needs each name; "+
			"a restriction can name a whole domain instead", user)
	case strings.ContainsAny(user, ",;"):
		return fmt.Errorf("FlexNet reads %.80s as a single name, which can't match any user; "+
			"separate names with spaces", user)
	case !isOneName, strings.Contains(converted, "@") && signed.CheckEmail("user", converted) != nil:
		return fmt.Errorf("%.80q is not a login or an e-mail address", converted)
	}
	return nil
}

// splitWindowsDomain splits DOMAIN\login. The domain is optional.
func splitWindowsDomain(user string) (domain, login string) {
	at := strings.LastIndexByte(user, '\\')
	return user[:max(at, 0)], user[at+1:]
}

// maxNetworks limits how many networks one address with wildcards can expand to.
const maxNetworks = 256

// expandAddress converts a FlexNet address such as 10.1.*.* or 10.1.2.16-31 to CIDR networks. It returns nil if the
// address is invalid or needs more than maxNetworks.
func expandAddress(text string) []string {
	if groups.CheckNetwork("", text) == nil {
		return []string{text} // licet accepts it as it is
	}
	if strings.Contains(text, ":") {
		return expandIPv6(text)
	}
	octets := strings.Split(text, ".")
	// 10.* is short for 10.*.*.*.
	for len(octets) < 4 && octets[len(octets)-1] == "*" {
		octets = append(octets, "*")
	}
	if len(octets) != 4 {
		return nil
	}
	// Drop the trailing wildcards, which the network mask will cover.
	for len(octets) > 1 && octets[len(octets)-1] == "*" {
		octets = octets[:len(octets)-1]
	}
	last := len(octets) - 1
	from, to, ok := octetRange(octets[last])
	if !ok {
		return nil
	}
	var networks []string
	for _, prefix := range enumerateOctets(octets[:last]) {
		networks = append(networks, coverRange(prefix, last, from, to)...)
	}
	if len(networks) > maxNetworks {
		return nil
	}
	return networks
}

// enumerateOctets lists all values of the leading octets of an address. For example, 10 and 1-2 give "10.1." and
// "10.2.". It returns nil if an octet is invalid, or if there are more than maxNetworks values.
func enumerateOctets(octets []string) []string {
	prefixes := []string{""}
	for _, octet := range octets {
		from, to, ok := octetRange(octet)
		if !ok {
			return nil
		}
		var longer []string
		for _, prefix := range prefixes {
			for n := from; n <= to; n++ {
				longer = append(longer, fmt.Sprint(prefix, n, "."))
			}
		}
		if len(longer) > maxNetworks {
			return nil
		}
		prefixes = longer
	}
	return prefixes
}

// octetRange parses one part of an IPv4 address: a number, a range such as 16-31, or *.
func octetRange(octet string) (from, to uint64, ok bool) {
	if octet == "*" {
		return 0, 255, true
	}
	first, last, isRange := strings.Cut(octet, "-")
	if !isRange {
		last = first
	}
	from, fromErr := strconv.ParseUint(first, 10, 8)
	to, toErr := strconv.ParseUint(last, 10, 8)
	return from, to, fromErr == nil && toErr == nil && from <= to
}

// coverRange returns the fewest CIDR networks that cover a range of one octet. position is the octet's index, and
// prefix has the preceding octets, as in "10.1.".
func coverRange(prefix string, position int, from, to uint64) (list []string) {
	for from <= to {
		// Take the largest aligned block that begins at from and fits into the range.
		alignedBits := bits.TrailingZeros64(from)
		fittingBits := bits.Len64(to-from+1) - 1
		hostBits := min(alignedBits, fittingBits)
		zeros := strings.Repeat(".0", 3-position)
		maskBits := 8*(position+1) - hostBits
		list = append(list, fmt.Sprintf("%s%d%s/%d", prefix, from, zeros, maskBits))
		from += 1 << hostBits
	}
	return list
}

// expandIPv6 converts an IPv6 address whose last groups are wildcards to one network. It returns nil for any other
// text.
func expandIPv6(text string) []string {
	const groups, groupBits = 8, 16
	head := strings.TrimRight(text, ":*")
	wildGroups := strings.Count(text[len(head):], "*")
	if !strings.Contains(text, "::") {
		// Without "::", all groups after the fixed ones are wildcards, as in 2001:db8:*.
		fixedGroups := strings.Count(head, ":") + 1
		wildGroups = groups - fixedGroups
		text = head + strings.Repeat(":*", max(wildGroups, 0))
	}
	// The wildcards must all be at the end, without a "::" between them.
	wildcards := strings.TrimLeft(text[len(head):], ":")
	if strings.Contains(head, "*") || !strings.HasSuffix(text, ":*") || strings.Contains(wildcards, "::") {
		return nil
	}
	address := strings.ReplaceAll(text, "*", "0")
	maskBits := (groups - wildGroups) * groupBits
	network, err := netip.ParsePrefix(fmt.Sprint(address, "/", maskBits))
	if err != nil {
		return nil
	}
	return []string{network.String()}
}
