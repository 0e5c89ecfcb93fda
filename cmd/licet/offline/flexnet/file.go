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

// converter is one reading of a FlexNet options file.
type converter struct {
	poolName, domain string
	// sourceLines are the options' own, by line.
	sourceLines map[int]string
	// foldedGroups has the groups by their names in lower case, allGroups in the file's order, and kept
	// those that are used, by their names in the cluster.
	groups, foldedGroups map[groupKey]*group
	allGroups            []*group
	usedGroups           map[string]*group
	// keepsGroups: the pool names groups. Otherwise it lists their members.
	exportsGroups bool
	// fatalErr says why the file was not read at all.
	fatalErr error
	// bytesLeft is how many more bytes of the pool's file may be copies. Reading ends when it is negative.
	bytesLeft int
	// commonMembers has a member that two groups have in common, or "".
	commonMembers map[[2]*group]string
	// features are what options are about, by the names of products; all is about each of them.
	features map[string]*featureRules
	global   featureRules
	products productNames
	// qualifiers say of which licenses of each feature the file speaks; "" is all of them.
	qualifiers map[string]map[string]bool
	// spellings has each user as the file first spells him.
	spellings   map[string]string
	ignoresCase bool
	// notes say what people should know of lines that have an equivalent.
	notes []string
	// limitLines has the line of each limit of the pool, by its name.
	limitLines map[string]int
	// fqdnMatching is the last FQDN_MATCHING; named has the kinds of entries that options name.
	fqdnMatching optionLine
	usedKinds    [networkEntry + 1]bool
	// serverOptions are lines that need no equivalent; windows is the first name that lost its Windows domain.
	serverOptions  []string
	windowsExample string
	warnings       []lineWarning
}

// featureRules is what a file says of one feature.
type featureRules struct {
	use, borrow          accessLists
	reservations, limits []seatRule
	// reservationLines has the line of each reservation, by its name.
	reservationLines map[string]int
	// limitLines has the line of each limit, by its type and name.
	limitLines map[groupKey]int
	// Each is said once.
	linger, borrowHours, lowWater, timeout numericOption
	// partly: the file speaks of some of its licenses.
	qualifierReported bool
}

// accessLists says who may do something.
type accessLists struct{ include, exclude entrySet }

// seatRule is a number of seats for some, or for everybody if it has no entries.
type seatRule struct {
	entrySet
	// each is set for a limit that counts each person apart.
	name, each string
	seats      uint64
	// byLocation is true if it names machines or networks.
	byLocation bool
}

// numericOption is a number that line says; 0 if none does.
type numericOption struct {
	value uint64
	line  int
}

// groupKeywords are keywords that say nothing until what they define is used.
var groupKeywords = []string{"GROUP", "USER_GROUP", "HOST_GROUP", "GROUPCASEINSENSITIVE", "FQDN_MATCHING"}

// serverKeywords are keywords about FlexNet's server itself.
var serverKeywords = []string{
	"AUTO_ROLLOVER", "AUTOMATIC_REREAD", "DAEMON_SELECT_TIMEOUT", "DEBUGLOG", "MAX_CONNECTIONS", "NOLOG", "REPORTLOG",
}

// featureKeywords are those about features, with what follows them.
var featureKeywords = map[string]struct {
	form  string
	parse func(*converter, optionLine)
}{
	"RESERVE":          {"RESERVE NUMBER FEATURE TYPE NAME", (*converter).parseReserve},
	"MAX":              {"MAX NUMBER FEATURE TYPE NAME", (*converter).parseMax},
	"INCLUDE_BORROW":   {"INCLUDE_BORROW FEATURE TYPE NAME", (*converter).parseAccess},
	"EXCLUDE_BORROW":   {"EXCLUDE_BORROW FEATURE TYPE NAME", (*converter).parseAccess},
	"INCLUDE":          {"INCLUDE FEATURE TYPE NAME", (*converter).parseAccess},
	"EXCLUDE":          {"EXCLUDE FEATURE TYPE NAME", (*converter).parseAccess},
	"INCLUDEALL":       {"INCLUDEALL TYPE NAME", (*converter).parseAccess},
	"EXCLUDEALL":       {"EXCLUDEALL TYPE NAME", (*converter).parseAccess},
	"TIMEOUT":          {"TIMEOUT FEATURE SECONDS", (*converter).parseNumber},
	"TIMEOUTALL":       {"TIMEOUTALL SECONDS", (*converter).parseNumber},
	"LINGER":           {"LINGER FEATURE SECONDS", (*converter).parseNumber},
	"MAX_BORROW_HOURS": {"MAX_BORROW_HOURS FEATURE HOURS", (*converter).parseNumber},
	"BORROW_LOWWATER":  {"BORROW_LOWWATER FEATURE NUMBER", (*converter).parseNumber},
	"MAX_OVERDRAFT":    {"MAX_OVERDRAFT FEATURE NUMBER", (*converter).parseOverdraft},
}

// parseOptions reads all options for a pool whose file has some products already. What it can't make sense of is among the faults.
func parseOptions(text, domain string, exportsGroups bool, base *apiv1.PoolDefinition) *converter {
	c := &converter{
		poolName: base.Name, domain: domain, exportsGroups: exportsGroups, sourceLines: map[int]string{}, usedGroups: map[string]*group{},
		groups: map[groupKey]*group{}, foldedGroups: map[groupKey]*group{}, features: map[string]*featureRules{},
		products: newProductNames(base), qualifiers: map[string]map[string]bool{}, spellings: map[string]string{},
		bytesLeft: command.MaxYAML, commonMembers: map[[2]*group]string{}, limitLines: map[string]int{},
	}
	lines := c.splitOptions(text)
	c.fatalErr = checkFileKind(lines)
	if c.fatalErr != nil {
		return c
	}
	// Groups may stand after their use, and what is said of a feature depends on all that is.
	for _, l := range lines {
		c.sourceLines[l.number] = strings.Join(l.words, " ")
		c.parseGroup(l)
		c.registerFeature(l)
	}
	if n := len(c.qualifiers); n > seats.MaxPoolProducts {
		c.fatalErr = tooManyProducts(n)
		return c
	}
	for _, l := range lines {
		if c.bytesLeft >= 0 {
			c.parseOption(l)
		}
	}
	return c
}

// spendBytes takes room for copies of entries and of the comments with their lines, and reports whether there was enough. One short
// line can stand for a whole group, or for something in each feature, so only this bounds what a file costs.
func (c *converter) spendBytes(entries []entry, lines ...int) bool {
	for _, e := range entries {
		c.bytesLeft -= len(e.name) + len(", ")
	}
	for _, line := range lines {
		c.bytesLeft -= len("# line 1: ") + min(len(c.sourceLines[line]), maxCommentLength)
	}
	return c.bytesLeft >= 0
}

func (c *converter) parseOption(l optionLine) {
	keyword := l.keyword()
	k, known := featureKeywords[keyword]
	switch {
	case keyword == "FQDN_MATCHING":
		c.fqdnMatching = l
	case slices.Contains(groupKeywords, keyword):
	case slices.Contains(serverKeywords, keyword):
		c.serverOptions = append(c.serverOptions, fmt.Sprintf("%s (line %d)", keyword, l.number))
	case strings.HasSuffix(keyword, "_ENTITLEMENT"), strings.HasPrefix(keyword, "ACTIVATION_"):
		c.warnf(l.number, "%s: licet has no trusted storage; users borrow seats instead", keyword)
	case !known:
		c.warnf(l.number, "FlexNet options files have no keyword %.40q", l.words[0])
	case len(l.words) != len(strings.Fields(k.form)):
		c.warnf(l.number, "the line has %d words, but this option needs %d: %s", len(l.words),
			len(strings.Fields(k.form)), k.form)
		// Some are let in, and so not all.
		if keyword == "INCLUDEALL" {
			c.global.use.include.lines = append(c.global.use.include.lines, l.number)
		} else if strings.HasPrefix(keyword, "INCLUDE") && len(l.words) > 1 {
			rules, _ := c.rulesFor(l, l.words[1])
			list := rules.accessList(keyword)
			list.lines = append(list.lines, l.number)
		}
	default:
		k.parse(c, l)
	}
}

func (c *converter) warnf(line int, format string, args ...any) {
	c.warnings = append(c.warnings, lineWarning{line, fmt.Sprintf(format, args...)})
}

func (c *converter) notef(format string, args ...any) {
	c.notes = append(c.notes, fmt.Sprintf(format, args...))
}

func (c *converter) parseOverdraft(l optionLine) {
	c.rulesFor(l, l.words[1])
	c.warnf(l.number, "MAX_OVERDRAFT: in licet, only the vendor can allow overdraft, in the signed contract")
}

// accessList returns the list that an INCLUDE or EXCLUDE of any kind adds to.
func (rules *featureRules) accessList(keyword string) *entrySet {
	access := &rules.use
	if strings.HasSuffix(keyword, "_BORROW") {
		access = &rules.borrow
	}
	if strings.HasPrefix(keyword, "INCLUDE") {
		return &access.include
	}
	return &access.exclude
}

// parseAccess takes INCLUDE and EXCLUDE: for a feature, for all features, and for borrowing.
func (c *converter) parseAccess(l optionLine) {
	rules := &c.global
	convertible := true
	if len(l.words) == 4 {
		rules, convertible = c.rulesFor(l, l.words[1])
	}
	list := rules.accessList(l.keyword())
	list.lines = append(list.lines, l.number)
	if convertible {
		rest := l.words[len(l.words)-2:]
		list.add(c.resolveEntries(l.number, rest[0], rest[1]))
	}
}

// parseSeatRule reads the seats and the feature of RESERVE or MAX. The feature is nil if the line is of no use.
func (c *converter) parseSeatRule(l optionLine, minSeats uint64) (*featureRules, seatRule) {
	seats, err := humanize.ParseUint(l.words[1], minSeats, signed.MaxQuantity)
	if err != nil {
		c.warnf(l.number, "%v", err)
		return nil, seatRule{}
	}
	rules, convertible := c.rulesFor(l, l.words[2])
	if !convertible {
		return nil, seatRule{}
	}
	_, name := splitWindowsDomain(l.words[4])
	kind := strings.ToUpper(l.words[3])
	return rules, seatRule{
		entrySet:   entrySet{lines: []int{l.number}},
		name:       name,
		seats:      seats,
		byLocation: kind != "USER" && kind != "GROUP",
	}
}

func (c *converter) parseReserve(l optionLine) {
	rules, reservation := c.parseSeatRule(l, 1)
	if rules == nil {
		return
	}
	reservation.add(c.resolveEntries(l.number, l.words[3], l.words[4]))
	if len(reservation.entries) == 0 {
		return
	}
	if signed.CheckName("reservation", reservation.name) != nil {
		reservation.name = fmt.Sprint("line-", l.number)
	}
	if line := rules.reservationLines[reservation.name]; line != 0 {
		c.warnf(l.number, "line %d already reserves seats for %s; to keep both, combine them into one reservation",
			line, reservation.name)
		return
	}
	rules.reservationLines[reservation.name] = l.number
	rules.reservations = append(rules.reservations, reservation)
}

// parseMax takes a limit. As in FlexNet, a line for one user or group makes an exception from a later
// line for all of them, and is void after it.
func (c *converter) parseMax(l optionLine) {
	rules, limit := c.parseSeatRule(l, 0)
	if rules == nil {
		return
	}
	kind, name := strings.ToUpper(l.words[3]), l.words[4]
	if line := rules.limitLines[groupKey{kind, "ALL_" + kind + "S"}]; line != 0 {
		c.warnf(l.number,
			"FlexNet ignores this limit because it comes after the limit for everybody on line %d, so it is left out",
			line)
		return
	}
	if line := rules.limitLines[groupKey{kind, name}]; line != 0 {
		c.warnf(l.number, "line %d already has a limit for %.80s, so this one is left out", line, name)
		return
	}
	if kind == "USER" {
		limit.each = seats.EachPerson
	}
	switch {
	case kind == "GROUP" && name == "ALL_GROUPS":
		c.limitEachGroup(rules, limit)
	case kind != "USER" || name != "ALL_USERS":
		rules.addLimit(limit, c.resolveEntries(l.number, kind, name))
	case limit.seats > 0:
		limit.name = "each-person"
		rules.limits = append(rules.limits, limit)
	default:
		c.warnf(l.number, "a limit of 0 for everybody becomes a restriction: check who is included")
		rules.use.include.lines = append(rules.use.include.lines, l.number)
		for _, m := range rules.limits {
			if m.each != "" {
				rules.use.include.add(m.entries)
			}
		}
	}
	rules.limitLines[groupKey{kind, name}] = l.number
}

// limitEachGroup gives a limit to each group of users that has none yet.
func (c *converter) limitEachGroup(rules *featureRules, limit seatRule) {
	for _, g := range c.allGroups {
		if g.keyword == "GROUP" && rules.limitLines[g.groupKey] == 0 && c.spendBytes(nil, limit.lines...) {
			limit.name = g.name
			rules.addLimit(limit, c.resolveGroup(limit.lines[0], g.groupKey))
		}
	}
}

// addLimit notes a limit for some. One of no seats keeps them out.
func (rules *featureRules) addLimit(limit seatRule, entries []entry) {
	limit.add(entries)
	switch {
	case len(entries) == 0:
	case limit.seats == 0:
		rules.use.exclude.lines = append(rules.use.exclude.lines, limit.lines...)
		rules.use.exclude.add(entries)
	default:
		rules.limits = append(rules.limits, limit)
	}
}

// parseNumber takes what is one number of a feature, or of all. The last one holds.
func (c *converter) parseNumber(l optionLine) {
	n, err := humanize.ParseUint(l.words[len(l.words)-1], 0, signed.MaxQuantity)
	if err != nil {
		c.warnf(l.number, "%v", err)
		return
	}
	rules := &c.global
	convertible := true
	if len(l.words) == 3 {
		rules, convertible = c.rulesFor(l, l.words[1])
	}
	if !convertible {
		return
	}
	number := map[string]*numericOption{
		"LINGER":           &rules.linger,
		"MAX_BORROW_HOURS": &rules.borrowHours,
		"BORROW_LOWWATER":  &rules.lowWater,
		"TIMEOUT":          &rules.timeout,
		"TIMEOUTALL":       &rules.timeout,
	}[l.keyword()]
	if number.line != 0 {
		c.warnf(number.line, "line %d sets the same option again and overrides this value", l.number)
	}
	*number = numericOption{n, l.number}
}

// lineWarning is a line that has no equivalent, and why.
type lineWarning struct {
	line int
	text string
}
