package flexnet

import (
	"fmt"
	"slices"
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/humanize"
)

// flexnet is one reading of a FlexNet options file.
type flexnet struct {
	poolName, domain string
	// texts are the options' own, by line.
	texts map[int]string
	// likeGroup has the groups by their names in lower case, allGroups in the file's order, and kept
	// those that are used, by their names in the cluster.
	groups, likeGroup map[groupKey]*flexnetGroup
	allGroups         []*flexnetGroup
	kept              map[string]*flexnetGroup
	// keepsGroups: the pool names groups. Otherwise it lists their members.
	keepsGroups bool
	// refusal says why the file was not read at all.
	refusal error
	// room is how many more bytes of the pool's file may be copies. Reading ends when it is negative.
	room int
	// shared has a member that two groups have in common, or "".
	shared map[[2]*flexnetGroup]string
	// features are what options are about, by the names of products; all is about each of them.
	features map[string]*flexnetFeature
	all      flexnetFeature
	products flexnetProducts
	// qualifiers say of which licenses of each feature the file speaks; "" is all of them.
	qualifiers map[string]map[string]bool
	// spelled has each user as the file first spells him.
	spelled      map[string]string
	foldsInGroup bool
	// notes say what people should know of lines that have an equivalent.
	notes []string
	// limitLines has the line of each limit of the pool, by its name.
	limitLines map[string]int
	// matching is the last FQDN_MATCHING; named has the kinds of entries that options name.
	matching flexnetLine
	named    [aNetwork + 1]bool
	// needless are lines that need no equivalent; windows is the first name that lost its Windows domain.
	needless []string
	windows  string
	faults   []fileFault
}

// flexnetFeature is what a file says of one feature.
type flexnetFeature struct {
	use, borrow   flexnetAccess
	reserve, most []flexnetShare
	// reserved has the line of each reservation, by its name.
	reserved map[string]int
	// mostOf has the line of each limit, by its type and name.
	mostOf map[groupKey]int
	// Each is said once.
	linger, borrowHours, lowWater, timeout flexnetNumber
	// partly: the file speaks of some of its licenses.
	partly bool
}

// flexnetAccess says who may do something.
type flexnetAccess struct{ include, exclude flexnetWho }

// flexnetShare is a number of seats for some, or for everybody if it has no entries.
type flexnetShare struct {
	flexnetWho
	// each is set for a limit that counts each person apart.
	name, each string
	seats      uint64
	// located is true if it names machines or networks.
	located bool
}

// flexnetNumber is a number that line says; 0 if none does.
type flexnetNumber struct {
	n    uint64
	line int
}

// flexnetGroups are keywords that say nothing until what they define is used.
var flexnetGroups = []string{"GROUP", "USER_GROUP", "HOST_GROUP", "GROUPCASEINSENSITIVE", "FQDN_MATCHING"}

// flexnetNoise are keywords about FlexNet's server itself.
var flexnetNoise = []string{
	"AUTO_ROLLOVER", "AUTOMATIC_REREAD", "DAEMON_SELECT_TIMEOUT", "DEBUGLOG", "MAX_CONNECTIONS", "NOLOG", "REPORTLOG",
}

// flexnetKeywords are those about features, with what follows them.
var flexnetKeywords = map[string]struct {
	form string
	take func(*flexnet, flexnetLine)
}{
	"RESERVE":          {"RESERVE NUMBER FEATURE TYPE NAME", (*flexnet).takeReserve},
	"MAX":              {"MAX NUMBER FEATURE TYPE NAME", (*flexnet).takeMax},
	"INCLUDE_BORROW":   {"INCLUDE_BORROW FEATURE TYPE NAME", (*flexnet).takeAccess},
	"EXCLUDE_BORROW":   {"EXCLUDE_BORROW FEATURE TYPE NAME", (*flexnet).takeAccess},
	"INCLUDE":          {"INCLUDE FEATURE TYPE NAME", (*flexnet).takeAccess},
	"EXCLUDE":          {"EXCLUDE FEATURE TYPE NAME", (*flexnet).takeAccess},
	"INCLUDEALL":       {"INCLUDEALL TYPE NAME", (*flexnet).takeAccess},
	"EXCLUDEALL":       {"EXCLUDEALL TYPE NAME", (*flexnet).takeAccess},
	"TIMEOUT":          {"TIMEOUT FEATURE SECONDS", (*flexnet).takeNumber},
	"TIMEOUTALL":       {"TIMEOUTALL SECONDS", (*flexnet).takeNumber},
	"LINGER":           {"LINGER FEATURE SECONDS", (*flexnet).takeNumber},
	"MAX_BORROW_HOURS": {"MAX_BORROW_HOURS FEATURE HOURS", (*flexnet).takeNumber},
	"BORROW_LOWWATER":  {"BORROW_LOWWATER FEATURE NUMBER", (*flexnet).takeNumber},
	"MAX_OVERDRAFT":    {"MAX_OVERDRAFT FEATURE NUMBER", (*flexnet).takeOverdraft},
}

// readFlexnet reads all options for a pool whose file has some products already. What it can't make sense of is among the faults.
func readFlexnet(text, domain string, keepsGroups bool, base *apiv1.PoolDefinition) *flexnet {
	f := &flexnet{
		poolName: base.Name, domain: domain, keepsGroups: keepsGroups, texts: map[int]string{}, kept: map[string]*flexnetGroup{},
		groups: map[groupKey]*flexnetGroup{}, likeGroup: map[groupKey]*flexnetGroup{}, features: map[string]*flexnetFeature{},
		products: newFlexnetProducts(base), qualifiers: map[string]map[string]bool{}, spelled: map[string]string{},
		room: command.MaxYAML, shared: map[[2]*flexnetGroup]string{}, limitLines: map[string]int{},
	}
	lines := f.lines(text)
	f.refusal = otherKind(lines)
	if f.refusal != nil {
		return f
	}
	// Groups may stand after their use, and what is said of a feature depends on all that is.
	for _, l := range lines {
		f.texts[l.number] = strings.Join(l.words, " ")
		f.takeGroup(l)
		f.noteFeature(l)
	}
	if n := len(f.qualifiers); n > seats.MaxPoolProducts {
		f.refusal = tooManyProducts(n)
		return f
	}
	for _, l := range lines {
		if f.room >= 0 {
			f.take(l)
		}
	}
	return f
}

// fits takes room for copies of entries and of the comments with their lines, and reports whether there was enough. One short
// line can stand for a whole group, or for something in each feature, so only this bounds what a file costs.
func (f *flexnet) fits(entries []entry, lines ...int) bool {
	for _, e := range entries {
		f.room -= len(e.name) + len(", ")
	}
	for _, line := range lines {
		f.room -= len("# line 1: ") + min(len(f.texts[line]), longestComment)
	}
	return f.room >= 0
}

func (f *flexnet) take(l flexnetLine) {
	keyword := l.keyword()
	k, known := flexnetKeywords[keyword]
	switch {
	case keyword == "FQDN_MATCHING":
		f.matching = l
	case slices.Contains(flexnetGroups, keyword):
	case slices.Contains(flexnetNoise, keyword):
		f.needless = append(f.needless, fmt.Sprintf("%s (line %d)", keyword, l.number))
	case strings.HasSuffix(keyword, "_ENTITLEMENT"), strings.HasPrefix(keyword, "ACTIVATION_"):
		f.fault(l.number, "%s: licet has no trusted storage; users borrow seats instead", keyword)
	case !known:
		f.fault(l.number, "FlexNet options files have no keyword %.40q", l.words[0])
	case len(l.words) != len(strings.Fields(k.form)):
		f.fault(l.number, "the line has %d words, but this option needs %d: %s", len(l.words),
			len(strings.Fields(k.form)), k.form)
		// Some are let in, and so not all.
		if keyword == "INCLUDEALL" {
			f.all.use.include.lines = append(f.all.use.include.lines, l.number)
		} else if strings.HasPrefix(keyword, "INCLUDE") && len(l.words) > 1 {
			x, _ := f.feature(l, l.words[1])
			list := x.listOf(keyword)
			list.lines = append(list.lines, l.number)
		}
	default:
		k.take(f, l)
	}
}

func (f *flexnet) fault(line int, format string, args ...any) {
	f.faults = append(f.faults, fileFault{line, fmt.Sprintf(format, args...)})
}

func (f *flexnet) note(format string, args ...any) {
	f.notes = append(f.notes, fmt.Sprintf(format, args...))
}

func (f *flexnet) takeOverdraft(l flexnetLine) {
	f.feature(l, l.words[1])
	f.fault(l.number, "MAX_OVERDRAFT: in licet, only the vendor can allow overdraft, in the signed contract")
}

// listOf returns the list that an INCLUDE or EXCLUDE of any kind adds to.
func (x *flexnetFeature) listOf(keyword string) *flexnetWho {
	access := &x.use
	if strings.HasSuffix(keyword, "_BORROW") {
		access = &x.borrow
	}
	if strings.HasPrefix(keyword, "INCLUDE") {
		return &access.include
	}
	return &access.exclude
}

// takeAccess takes INCLUDE and EXCLUDE: for a feature, for all features, and for borrowing.
func (f *flexnet) takeAccess(l flexnetLine) {
	x := &f.all
	whole := true
	if len(l.words) == 4 {
		x, whole = f.feature(l, l.words[1])
	}
	list := x.listOf(l.keyword())
	list.lines = append(list.lines, l.number)
	if whole {
		rest := l.words[len(l.words)-2:]
		list.add(f.who(l.number, rest[0], rest[1]))
	}
}

// share reads the seats and the feature of RESERVE or MAX. The feature is nil if the line is of no use.
func (f *flexnet) share(l flexnetLine, least uint64) (*flexnetFeature, flexnetShare) {
	seats, err := humanize.ParseUint(l.words[1], least, signed.MaxQuantity)
	if err != nil {
		f.fault(l.number, "%v", err)
		return nil, flexnetShare{}
	}
	x, whole := f.feature(l, l.words[2])
	if !whole {
		return nil, flexnetShare{}
	}
	_, name := splitWindows(l.words[4])
	kind := strings.ToUpper(l.words[3])
	return x, flexnetShare{
		flexnetWho: flexnetWho{lines: []int{l.number}},
		name:       name,
		seats:      seats,
		located:    kind != "USER" && kind != "GROUP",
	}
}

func (f *flexnet) takeReserve(l flexnetLine) {
	x, share := f.share(l, 1)
	if x == nil {
		return
	}
	share.add(f.who(l.number, l.words[3], l.words[4]))
	if len(share.entries) == 0 {
		return
	}
	if signed.CheckName("reservation", share.name) != nil {
		share.name = fmt.Sprint("line-", l.number)
	}
	if line := x.reserved[share.name]; line != 0 {
		f.fault(l.number, "line %d already reserves seats for %s; to keep both, combine them into one reservation",
			line, share.name)
		return
	}
	x.reserved[share.name] = l.number
	x.reserve = append(x.reserve, share)
}

// takeMax takes a limit. As in FlexNet, a line for one user or group makes an exception from a later
// line for all of them, and is void after it.
func (f *flexnet) takeMax(l flexnetLine) {
	x, share := f.share(l, 0)
	if x == nil {
		return
	}
	kind, name := strings.ToUpper(l.words[3]), l.words[4]
	if line := x.mostOf[groupKey{kind, "ALL_" + kind + "S"}]; line != 0 {
		f.fault(l.number,
			"FlexNet ignores this limit because it comes after the limit for everybody on line %d, so it is left out",
			line)
		return
	}
	if line := x.mostOf[groupKey{kind, name}]; line != 0 {
		f.fault(l.number, "line %d already has a limit for %.80s, so this one is left out", line, name)
		return
	}
	if kind == "USER" {
		share.each = seats.EachPerson
	}
	switch {
	case kind == "GROUP" && name == "ALL_GROUPS":
		f.limitEachGroup(x, share)
	case kind != "USER" || name != "ALL_USERS":
		x.limit(share, f.who(l.number, kind, name))
	case share.seats > 0:
		share.name = "each-person"
		x.most = append(x.most, share)
	default:
		f.fault(l.number, "a limit of 0 for everybody becomes a restriction: check who is included")
		x.use.include.lines = append(x.use.include.lines, l.number)
		for _, m := range x.most {
			if m.each != "" {
				x.use.include.add(m.entries)
			}
		}
	}
	x.mostOf[groupKey{kind, name}] = l.number
}

// limitEachGroup gives a limit to each group of users that has none yet.
func (f *flexnet) limitEachGroup(x *flexnetFeature, share flexnetShare) {
	for _, g := range f.allGroups {
		if g.keyword == "GROUP" && x.mostOf[g.groupKey] == 0 && f.fits(nil, share.lines...) {
			share.name = g.name
			x.limit(share, f.group(share.lines[0], g.groupKey))
		}
	}
}

// limit notes a limit for some. One of no seats keeps them out.
func (x *flexnetFeature) limit(share flexnetShare, entries []entry) {
	share.add(entries)
	switch {
	case len(entries) == 0:
	case share.seats == 0:
		x.use.exclude.lines = append(x.use.exclude.lines, share.lines...)
		x.use.exclude.add(entries)
	default:
		x.most = append(x.most, share)
	}
}

// takeNumber takes what is one number of a feature, or of all. The last one holds.
func (f *flexnet) takeNumber(l flexnetLine) {
	n, err := humanize.ParseUint(l.words[len(l.words)-1], 0, signed.MaxQuantity)
	if err != nil {
		f.fault(l.number, "%v", err)
		return
	}
	x := &f.all
	whole := true
	if len(l.words) == 3 {
		x, whole = f.feature(l, l.words[1])
	}
	if !whole {
		return
	}
	number := map[string]*flexnetNumber{
		"LINGER":           &x.linger,
		"MAX_BORROW_HOURS": &x.borrowHours,
		"BORROW_LOWWATER":  &x.lowWater,
		"TIMEOUT":          &x.timeout,
		"TIMEOUTALL":       &x.timeout,
	}[l.keyword()]
	if number.line != 0 {
		f.fault(number.line, "line %d sets the same option again and overrides this value", l.number)
	}
	*number = flexnetNumber{n, l.number}
}

// fileFault is a line that has no equivalent, and why.
type fileFault struct {
	line int
	text string
}
