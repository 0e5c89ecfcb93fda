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

// FlexNet is another license server. Its options file says who may use which feature (a product, in licet), with one
// option on each line, such as "RESERVE 2 cad GROUP design". An entry is a user, group, host or network that an option
// applies to.

// converter holds the state of converting one FlexNet options file to a pool. parseOptions collects the rules, and
// buildPoolFile turns them into YAML.
type converter struct {
	poolName, loginDomain string
	// sourceLines has the text of each option, by line number.
	sourceLines map[int]string
	// These fields index the groups that the file defines. groupsByFoldedName ignores the case of their names.
	// usedGroups has only the groups that options refer to, by their names in the cluster.
	groups, groupsByFoldedName map[typedName]*group
	groupsInFileOrder          []*group
	usedGroups                 map[string]*group
	// exportsGroups is true if the pool refers to groups by name (--groups), instead of listing their members.
	exportsGroups bool
	// fatalErr is set if the file can't be converted at all.
	fatalErr error
	// outputBytesLeft is the remaining budget for the output; see spendOutputBytes. Parsing stops when it is negative.
	outputBytesLeft int
	// commonMemberCache caches the results of findCommonMember.
	commonMemberCache map[[2]*group]string
	// rulesByProduct has each feature's rules, and globalRules those for all features, such as INCLUDEALL.
	rulesByProduct map[string]*featureRules
	globalRules    featureRules
	products       productNames
	// qualifiers has the qualifiers, such as VERSION=2.0, that the file uses for each feature. "" stands for none.
	qualifiers map[string]map[string]bool
	// userSpellings has the file's first spelling of each user's name.
	userSpellings map[string]string
	ignoresCase   bool
	// notes are hints about lines that were converted. Unlike warnings, they don't change the exit status.
	notes           []string
	lineByLimitName map[string]int
	// fqdnMatching is the last FQDN_MATCHING option. usesEntryKind records whether options name hosts or networks.
	fqdnMatching  optionLine
	usesEntryKind [networkEntry + 1]bool
	// serverOptions lists the options that only configure the FlexNet server. droppedDomainExample shows the first user
	// name whose Windows domain was removed.
	serverOptions        []string
	droppedDomainExample string
	warnings             []lineWarning
}

// featureRules collects the options for one feature.
type featureRules struct {
	useAccess, borrowAccess accessLists
	reservations, limits    []seatRule
	lineByReservationName   map[string]int
	lineByLimitTarget       map[typedName]int
	// Each of these options has one value per feature.
	linger, borrowHours, lowWater, timeout numericOption
	// warnedOfQualifier is true once there is a warning that the feature's qualifier is ignored.
	warnedOfQualifier bool
}

// numericOption is the value of an option such as LINGER. line is 0 if the file doesn't set the option.
type numericOption struct {
	value uint64
	line  int
}

// groupKeywords define groups and how names match. They have no effect until another option uses them.
var groupKeywords = []string{"GROUP", "USER_GROUP", "HOST_GROUP", "GROUPCASEINSENSITIVE", "FQDN_MATCHING"}

// serverKeywords configure the FlexNet server itself, and need no conversion.
var serverKeywords = []string{
	"AUTO_ROLLOVER", "AUTOMATIC_REREAD", "DAEMON_SELECT_TIMEOUT", "DEBUGLOG", "MAX_CONNECTIONS", "NOLOG", "REPORTLOG",
}

// featureKeywords has the syntax and the parser of each option that applies to features.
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
	"TIMEOUT":          {"TIMEOUT FEATURE SECONDS", (*converter).parseNumericOption},
	"TIMEOUTALL":       {"TIMEOUTALL SECONDS", (*converter).parseNumericOption},
	"LINGER":           {"LINGER FEATURE SECONDS", (*converter).parseNumericOption},
	"MAX_BORROW_HOURS": {"MAX_BORROW_HOURS FEATURE HOURS", (*converter).parseNumericOption},
	"BORROW_LOWWATER":  {"BORROW_LOWWATER FEATURE NUMBER", (*converter).parseNumericOption},
	"MAX_OVERDRAFT":    {"MAX_OVERDRAFT FEATURE NUMBER", (*converter).parseOverdraft},
}

// parseOptions parses an options file. base is the pool as the flags define it. Lines that can't be converted become
// warnings.
func parseOptions(text, domain string, exportsGroups bool, base *apiv1.PoolDefinition) *converter {
	c := &converter{
		poolName:           base.Name,
		loginDomain:        domain,
		exportsGroups:      exportsGroups,
		sourceLines:        map[int]string{},
		usedGroups:         map[string]*group{},
		groups:             map[typedName]*group{},
		groupsByFoldedName: map[typedName]*group{},
		rulesByProduct:     map[string]*featureRules{},
		products:           newProductNames(base),
		qualifiers:         map[string]map[string]bool{},
		userSpellings:      map[string]string{},
		outputBytesLeft:    command.MaxYAMLSize,
		commonMemberCache:  map[[2]*group]string{},
		lineByLimitName:    map[string]int{},
	}
	lines := c.splitOptions(text)
	c.fatalErr = checkFileKind(lines)
	if c.fatalErr != nil {
		return c
	}
	// The first pass collects groups, which can be defined after their use, and all names and qualifiers of features.
	for _, l := range lines {
		c.sourceLines[l.number] = strings.Join(l.words, " ")
		c.parseGroup(l)
		c.registerFeature(l)
	}
	if featureCount := len(c.qualifiers); featureCount > seats.MaxPoolProducts {
		c.fatalErr = tooManyProducts(featureCount)
		return c
	}
	for _, l := range lines {
		if c.outputBytesLeft >= 0 {
			c.parseOption(l)
		}
	}
	return c
}

// spendOutputBytes subtracts the output size of entries and of source comments from the budget, and reports whether it
// was enough. One short line can expand to a whole group or to a rule for each feature, so the size of the input alone
// doesn't limit memory and time.
func (c *converter) spendOutputBytes(entries []entry, lines ...int) bool {
	for _, e := range entries {
		c.outputBytesLeft -= len(e.name) + len(", ")
	}
	for _, line := range lines {
		c.outputBytesLeft -= len("# line 1: ") + min(len(c.sourceLines[line]), maxCommentLength)
	}
	return c.outputBytesLeft >= 0
}

// parseOption converts one line in the second pass, or records why it can't.
func (c *converter) parseOption(l optionLine) {
	keyword := l.keyword()
	syntax, known := featureKeywords[keyword]
	switch {
	case keyword == "FQDN_MATCHING":
		c.fqdnMatching = l
	case slices.Contains(groupKeywords, keyword):
		// The first pass has handled these options.
	case slices.Contains(serverKeywords, keyword):
		c.serverOptions = append(c.serverOptions, fmt.Sprintf("%s (line %d)", keyword, l.number))
	case strings.HasSuffix(keyword, "_ENTITLEMENT"), strings.HasPrefix(keyword, "ACTIVATION_"):
		c.warnf(l.number, "%s: licet has no trusted storage; users borrow seats instead", keyword)
	case !known:
		c.warnf(l.number, "FlexNet options files have no keyword %.40q", l.words[0])
	case len(l.words) != len(strings.Fields(syntax.form)):
		c.warnf(l.number, "the line has %d words, but this option needs %d: %s", len(l.words),
			len(strings.Fields(syntax.form)), syntax.form)
		c.restrictIfInclude(l, keyword)
	default:
		syntax.parse(c, l)
	}
}

func (c *converter) warnf(line int, format string, args ...any) {
	c.warnings = append(c.warnings, lineWarning{line, fmt.Sprintf(format, args...)})
}

func (c *converter) notef(format string, args ...any) {
	c.notes = append(c.notes, fmt.Sprintf(format, args...))
}

// parseOverdraft only warns, because a pool has no equivalent of MAX_OVERDRAFT. It still registers the line's feature.
func (c *converter) parseOverdraft(l optionLine) {
	c.findOrAddRules(l, l.words[1])
	c.warnf(l.number, "MAX_OVERDRAFT: in licet, only the vendor can allow overdraft, in the signed contract")
}

// parseNumericOption parses an option with one numeric value. If the option is repeated, the last value wins.
func (c *converter) parseNumericOption(l optionLine) {
	value, err := humanize.ParseUint(l.words[len(l.words)-1], 0, signed.MaxQuantity)
	if err != nil {
		c.warnf(l.number, "%v", err)
		return
	}
	rules := &c.globalRules
	convertible := true
	if namesFeature := len(l.words) == 3; namesFeature { // KEYWORD FEATURE VALUE
		rules, convertible = c.findOrAddRules(l, l.words[1])
	}
	if !convertible {
		return
	}
	option := map[string]*numericOption{
		"LINGER":           &rules.linger,
		"MAX_BORROW_HOURS": &rules.borrowHours,
		"BORROW_LOWWATER":  &rules.lowWater,
		"TIMEOUT":          &rules.timeout,
		"TIMEOUTALL":       &rules.timeout,
	}[l.keyword()]
	if option.line != 0 {
		c.warnf(option.line, "line %d sets the same option again and overrides this value", l.number)
	}
	*option = numericOption{value, l.number}
}

// lineWarning explains why a line has no exact equivalent in licet.
type lineWarning struct {
	line int
	text string
}
