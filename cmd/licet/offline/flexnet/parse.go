package flexnet

import (
	"fmt"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/encoding/charmap"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/input/names"
	"github.com/licet/licet/internal/input/text"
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
		outputBytesLeft:    maxFileBytes,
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
	if featureCount := len(c.qualifiers); featureCount > pools.MaxPoolProducts {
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
		// Dropping a malformed INCLUDE of any kind could open the feature to everybody.
		if keyword == "INCLUDEALL" || strings.HasPrefix(keyword, "INCLUDE") && len(l.words) > 1 {
			rules, _ := c.rulesOf(l)
			rules.accessList(keyword).add(nil, l.number)
		}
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

// rulesOf returns the rules of the feature that follows an option's keyword, or the global ones for a keyword such as
// TIMEOUTALL.
func (c *converter) rulesOf(l optionLine) (rules *featureRules, convertible bool) {
	if strings.HasSuffix(l.keyword(), "ALL") {
		return &c.globalRules, true
	}
	return c.findOrAddRules(l, l.words[1])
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
	rules, convertible := c.rulesOf(l)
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

// accessLists has the entries of INCLUDE and EXCLUDE options. A line in include closes access to everybody who is not
// listed, even if the list stays empty.
type accessLists struct{ include, exclude entrySet }

// parseAccess parses INCLUDE and EXCLUDE: for a feature, for all features, and for borrowing.
func (c *converter) parseAccess(l optionLine) {
	rules, convertible := c.rulesOf(l)
	var entries []entry
	if convertible {
		last := len(l.words) - 1 // the line ends with TYPE NAME
		entries = c.resolveEntries(l.number, l.words[last-1], l.words[last])
	}
	rules.accessList(l.keyword()).add(entries, l.number)
}

// accessList returns the list that an INCLUDE or EXCLUDE of any kind adds to.
func (rules *featureRules) accessList(keyword string) *entrySet {
	access := &rules.useAccess
	if strings.HasSuffix(keyword, "_BORROW") {
		access = &rules.borrowAccess
	}
	if strings.HasPrefix(keyword, "INCLUDE") {
		return &access.include
	}
	return &access.exclude
}

// seatRule is a reservation (RESERVE) or a limit (MAX). Without entries, it applies to everybody.
type seatRule struct {
	entrySet
	name string
	// countedPer is pools.EachPerson for a limit that applies to each person separately, and otherwise empty.
	countedPer string
	seats      uint64
}

// parseSeatRule parses RESERVE and MAX, whose words are KEYWORD NUMBER FEATURE TYPE NAME. The feature's rules are nil
// if the line can't be converted.
func (c *converter) parseSeatRule(l optionLine, minSeats uint64) (*featureRules, seatRule) {
	seats, err := humanize.ParseUint(l.words[1], minSeats, signed.MaxQuantity)
	if err != nil {
		c.warnf(l.number, "%v", err)
		return nil, seatRule{}
	}
	rules, convertible := c.findOrAddRules(l, l.words[2])
	if !convertible {
		return nil, seatRule{}
	}
	_, name := splitWindowsDomain(l.words[4])
	return rules, seatRule{
		entrySet: entrySet{lines: []int{l.number}},
		name:     name,
		seats:    seats,
	}
}

// parseReserve parses RESERVE NUMBER FEATURE TYPE NAME. The reservation is called NAME if licet allows that name, and
// is otherwise named after its line.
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
	if line := rules.lineByReservationName[reservation.name]; line != 0 {
		c.warnf(l.number, "line %d already reserves seats for %s; to keep both, combine them into one reservation",
			line, reservation.name)
		return
	}
	rules.lineByReservationName[reservation.name] = l.number
	rules.reservations = append(rules.reservations, reservation)
}

// parseMax parses a limit: MAX NUMBER FEATURE TYPE NAME. As in FlexNet, the order matters. "MAX 5 cad USER ann" is an
// exception to a later "MAX 1 cad USER ALL_USERS", but is ignored if it follows that line.
func (c *converter) parseMax(l optionLine) {
	rules, limit := c.parseSeatRule(l, 0)
	if rules == nil {
		return
	}
	kind, name := strings.ToUpper(l.words[3]), l.words[4]
	everybody := typedName{kind, "ALL_" + kind + "S"} // such as ALL_USERS or ALL_GROUPS
	if line := rules.lineByLimitTarget[everybody]; line != 0 {
		c.warnf(l.number,
			"FlexNet ignores this limit because it comes after the limit for everybody on line %d, so it is left out",
			line)
		return
	}
	if line := rules.lineByLimitTarget[typedName{kind, name}]; line != 0 {
		c.warnf(l.number, "line %d already has a limit for %.80s, so this one is left out", line, name)
		return
	}
	if kind == "USER" {
		limit.countedPer = pools.EachPerson
	}
	forAllUsers := kind == "USER" && name == "ALL_USERS"
	switch {
	case kind == "GROUP" && name == "ALL_GROUPS":
		c.limitEachGroup(rules, limit)
	case forAllUsers && limit.seats > 0:
		limit.name = "each-person"
		rules.limits = append(rules.limits, limit)
	case forAllUsers:
		c.warnf(l.number, "a limit of 0 for everybody becomes a restriction: check who is included")
		rules.includeOnlyLimitedUsers(l.number)
	default:
		rules.addLimit(limit, c.resolveEntries(l.number, kind, name))
	}
	rules.lineByLimitTarget[typedName{kind, name}] = l.number
}

// includeOnlyLimitedUsers restricts a feature to the users who already have a limit of their own.
func (rules *featureRules) includeOnlyLimitedUsers(line int) {
	rules.useAccess.include.add(nil, line)
	for _, earlier := range rules.limits {
		if earlier.countedPer == pools.EachPerson {
			rules.useAccess.include.add(earlier.entries)
		}
	}
}

// limitEachGroup gives a limit to each group of users that has none yet.
func (c *converter) limitEachGroup(rules *featureRules, limit seatRule) {
	for _, g := range c.groupsInFileOrder {
		needsLimit := g.keyword == "GROUP" && rules.lineByLimitTarget[g.typedName] == 0
		if needsLimit && c.spendOutputBytes(nil, limit.lines...) {
			limit.name = g.name
			rules.addLimit(limit, c.resolveGroup(limit.lines[0], g.typedName))
		}
	}
}

// addLimit adds a limit for the entries. A limit of 0 seats becomes an exclusion.
func (rules *featureRules) addLimit(limit seatRule, entries []entry) {
	limit.add(entries)
	switch {
	case len(entries) == 0:
		// Drop the limit, because without entries it would apply to everybody.
	case limit.seats == 0:
		rules.useAccess.exclude.add(entries, limit.lines...)
	default:
		rules.limits = append(rules.limits, limit)
	}
}

// optionLine is one option of a FlexNet options file, including its continuation lines.
type optionLine struct {
	number int
	words  []string
}

func (l optionLine) keyword() string { return strings.ToUpper(l.words[0]) }

// decodeFile decodes an options file. Like FlexNet, it assumes Windows-1252 if the file is not in Unicode.
func decodeFile(saved []byte) string {
	decoded := text.Decode(saved)
	if !utf8.Valid(decoded) {
		decoded, _ = charmap.Windows1252.NewDecoder().Bytes(decoded) // any bytes can be decoded
	}
	return string(decoded)
}

// maxLineLength is how many characters of a line FlexNet reads.
const maxLineLength = 4000

// splitOptions splits a file into options. A backslash at the end of a line continues the option on the next line.
func (c *converter) splitOptions(text string) (lines []optionLine) {
	continued := false // whether the last option takes further words
	for i, line := range strings.Split(text, "\n") {
		number := i + 1
		words, continues := splitWords(line)
		if len(words) > 0 && utf8.RuneCountInString(line) > maxLineLength {
			c.notef("line %d is longer than the %d characters that FlexNet allows; licet reads all of it",
				number, maxLineLength)
		}
		if continued && beginsOption(words) {
			c.warnf(number-1, "the line ends with a backslash, so FlexNet reads line %d as part of it; "+
				"licet reads it as a separate option", number)
			continued = false
		}
		switch {
		case continued:
			last := &lines[len(lines)-1]
			last.words = append(last.words, words...)
		case len(words) > 0:
			lines = append(lines, optionLine{number, words})
		default:
			continue
		}
		continued = continues
	}
	return lines
}

// beginsOption reports whether the words start a new option, rather than continue a group's members. Max and Reserve
// can be user names, so they count only before a number.
func beginsOption(words []string) bool {
	if len(words) < 2 {
		return false
	}
	keyword := strings.ToUpper(words[0])
	if keyword == "MAX" || keyword == "RESERVE" {
		return strings.TrimFunc(words[1], unicode.IsDigit) == ""
	}
	_, known := featureKeywords[keyword]
	return known || slices.Contains(groupKeywords, keyword) || slices.Contains(serverKeywords, keyword)
}

// straightQuotes undoes the typographic quotes of word processors.
var straightQuotes = strings.NewReplacer(
	"\u201c", `"`, "\u201d", `"`, "\u201e", `"`, "\u201f", `"`, "\u00ab", `"`, "\u00bb", `"`,
)

// quotedSpace stands in for a space inside quotes while a line is split into words.
const quotedSpace = "\x00"

// splitWords splits a line at spaces outside quotes, and drops a trailing comment. continues is true if the line ends
// with a backslash.
func splitWords(line string) (words []string, continues bool) {
	line, continues = strings.CutSuffix(strings.TrimSpace(straightQuotes.Replace(line)), `\`)
	words = strings.Fields(protectQuotedSpaces(line))
	commentStart := slices.IndexFunc(words, func(word string) bool { return strings.HasPrefix(word, "#") })
	if commentStart >= 0 {
		words = words[:commentStart]
		// A backslash just before the comment also continues the line.
		if commentStart > 0 && strings.HasSuffix(words[commentStart-1], `\`) {
			words[commentStart-1] = strings.TrimSuffix(words[commentStart-1], `\`)
			continues = true
		}
	}
	// Restore the quoted spaces, normalise each word as a name, and remove enclosing single quotes.
	for i, word := range words {
		word = names.Person(strings.ReplaceAll(word, quotedSpace, " "))
		if inner, quoted := strings.CutPrefix(word, "'"); quoted && strings.HasSuffix(inner, "'") {
			word = strings.TrimSuffix(inner, "'")
		}
		words[i] = word
	}
	return slices.DeleteFunc(words, func(word string) bool { return word == "" }), continues
}

// protectQuotedSpaces removes the double quotes from a line, and replaces the spaces between quoted words with
// quotedSpace. An unmatched quote encloses nothing.
func protectQuotedSpaces(line string) string {
	parts := strings.Split(line, `"`)
	for i := 1; i < len(parts)-1; i += 2 { // the parts between a pair of quotes
		parts[i] = strings.Join(strings.Fields(parts[i]), quotedSpace)
	}
	return strings.Join(parts, "")
}

// The words that begin the lines of files which people mistake for an options file.
var (
	licenseKeywords = []string{
		"SERVER", "VENDOR", "DAEMON", "USE_SERVER", "FEATURE", "INCREMENT", "PACKAGE", "UPGRADE",
	}
	rlmLicenseKeywords = []string{"HOST", "ISV", "LICENSE"}
	rlmKeywords        = []string{
		"CLIENT_CACHE", "EXCLUDE_ROAM", "EXCLUDEALL_ROAM", "EXEMPT_MAX", "EXEMPTALL_MAX", "EXPRESS",
		"INCLUDE_ROAM", "INCLUDEALL_ROAM", "INTERNET_GROUP", "MINREMOVE", "NO_OLD_RLMUTIL", "PRIORITY",
		"PURGE_REPORTLOG", "ROAM_MAX_COUNT", "ROAM_MAX_DAYS", "ROTATE", "TIMEZONE",
	}
)

// checkFileKind returns an error if the lines are from a license file or an RLM options file, instead of a FlexNet
// options file.
func checkFileKind(lines []optionLine) error {
	// count returns the number of matching lines, and the line number of the first.
	count := func(matches func(optionLine) bool) (n, first int) {
		for _, l := range slices.Backward(lines) {
			if matches(l) {
				n++
				first = l.number
			}
		}
		return n, first
	}
	beginsWith := func(keywords []string) func(optionLine) bool {
		return func(l optionLine) bool { return slices.Contains(keywords, l.keyword()) }
	}
	// A file counts as a license file if it has more license lines than options.
	optionCount, _ := count(func(l optionLine) bool { return beginsOption(l.words) })
	if n, line := count(beginsWith(rlmLicenseKeywords)); n > optionCount {
		return fmt.Errorf("line %d: this is an RLM license file, but this command reads only FlexNet options files; "+
			"in licet, seat counts come from a contract that the vendor signs", line)
	}
	if n, line := count(beginsWith(licenseKeywords)); n > optionCount {
		return fmt.Errorf("line %d: this is a FlexNet license file; pass the options file instead, "+
			"which is named on the VENDOR line or is in the same directory as VENDOR.opt", line)
	}
	isRLMOption := func(l optionLine) bool {
		// RLM has the seconds of TIMEOUT before the product.
		secondsFirst := len(l.words) == 3 && humanize.IsDigits(l.words[1]) && !humanize.IsDigits(l.words[2])
		return slices.Contains(rlmKeywords, l.keyword()) || l.keyword() == "TIMEOUT" && secondsFirst
	}
	if n, line := count(isRLMOption); n > 0 {
		return fmt.Errorf("line %d: this is an RLM options file, whose lines look like FlexNet's but have different "+
			"meanings; write the pool file by hand, starting from `licet pool example`", line)
	}
	return nil
}
