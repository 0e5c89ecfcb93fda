package accountlist

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/system/lazy"
)

// permanentLockTime is the time of a lock that only an administrator lifts, in LDAP's password policy.
const permanentLockTime = "000001010000Z"

// LeaverAttributes are the attributes by which LDAP directories say that somebody has left.
var LeaverAttributes = []string{
	"userAccountControl",
	"accountExpires",
	"msDS-UserAccountDisabled",
	"nsAccountLock",
	"krbPrincipalExpiration",
	"pwdAccountLockedTime",
	"pwdEndTime",
	"shadowExpire",
	"loginDisabled",
	"loginExpirationTime",
	"ds-pwp-account-disabled",
}

// HasLeft reports whether the value of one of the LeaverAttributes means that the person has left the organisation. It
// reads the value as it would in a column of a list.
func HasLeft(attribute, value string, now time.Time) bool {
	state := newStateColumn(column{title: attribute, key: titleKey(attribute)}, now, excelEpoch)
	enabled, ok := state.parseCell(value)
	return ok && !enabled
}

// newStateColumn prepares to read a column as a state column. A date that is a plain number counts days from epoch.
func newStateColumn(c column, now, epoch time.Time) stateColumn {
	kind, _ := classifyTitle(c)
	if c.key == "shadowexpire" {
		epoch = unixEpoch // LDAP's shadowExpire counts days since 1970
	}
	return stateColumn{column: c, kind: kind, dates: &dateParser{now: now, epoch: epoch}}
}

// newStateColumn prepares one of the table's columns, with the table's own conventions for dates and numeric states.
func (t *table) newStateColumn(c column) stateColumn {
	state := newStateColumn(c, cmp.Or(t.options.now, time.Now()), cmp.Or(t.epoch, excelEpoch))
	if t.isOneLogin() {
		state.wordByDigit = oneLoginCodes[c.key]
	}
	return state
}

// isOneLogin reports whether the table looks like an export of OneLogin, which writes states as numbers.
func (t *table) isOneLogin() bool {
	// Next to postal columns, "state" is more likely a part of the address.
	return t.hasColumn(oneLoginTitles) || t.hasKey("status") && t.hasKey("state") && !t.hasColumn(postalTitles)
}

// isEndTitle reports whether a title names the end of an account or of an employment, and nothing else. It compares
// the title with the known ones, after dropping words such as "date". A title without spaces is matched by a pattern.
func isEndTitle(title string) bool {
	ignored := func(word string) bool { return fillerWords[word] || employmentWords[word] || dateWords[word] }
	words := slices.DeleteFunc(titleWords(trimTitle(title)), ignored)
	return endDateTitles[strings.Join(words, " ")] || joinedEndDateTitle().MatchString(titleKey(title))
}

// planDateOrder lets the survey parse all end dates. From a date such as 31/01/2026, a column's parser learns whether
// the day or the month comes first.
func (t *table) planDateOrder(survey *columnSurvey) {
	// If the user chose a column whose title doesn't say what it holds, a date in it does.
	userChoseUnclearColumn := t.options.StateColumn != "" && len(t.stateColumns) == 1 &&
		t.stateColumns[0].kind == kindUnclear
	if !userChoseUnclearColumn && !slices.ContainsFunc(t.stateColumns, stateColumn.isEndDate) {
		return
	}
	survey.observers = append(survey.observers, func(r row) {
		for i, c := range t.stateColumns {
			if (c.isEndDate() || userChoseUnclearColumn) && c.dates.parseAndLearnOrder(r.cell(c.column)) != nil {
				t.stateColumns[i].kind = kindEndDate
			}
		}
	})
}

// ignoredStateColumns returns the columns that are not read, although their titles suggest that they mark people who
// have left.
func (t *table) ignoredStateColumns() (ignored []stateColumn) {
	if t.options.namesOnly || strings.EqualFold(t.options.StateColumn, noColumn) {
		return nil
	}
	for _, c := range t.columns {
		_, aboutState := classifyTitle(c)
		suspect := aboutState && !doubtfulTitles[c.key] || hintsAtLeaving(c)
		if suspect && c != t.nameColumn && !t.isStateColumn(c.number) {
			ignored = append(ignored, t.newStateColumn(c))
		}
	}
	return ignored
}

// hintsAtLeaving reports whether a column's title has a word such as "exit" or "disabled", and is not about another
// topic, such as passwords.
func hintsAtLeaving(c column) bool {
	if lockOutTitles[c.key] {
		return true
	}
	words := titleWords(c.title)
	hints := containsAny(words, leavingWords) || containsAny(words, inactiveWords) || leavingStem().MatchString(c.key)
	return hints && !containsAny(words, otherTopicWords) && !strings.Contains(c.key, "passw")
}

func (t *table) isStateColumn(number int) bool {
	return slices.ContainsFunc(t.stateColumns, func(c stateColumn) bool { return c.number == number })
}

// mayMarkLeaver reports whether a cell of an ignored column could mean that the person has left.
func (c stateColumn) mayMarkLeaver(cell string) bool {
	if cell == "" {
		return false
	}
	if enabled, understood := c.parseCell(cell); understood {
		return !enabled
	}
	value := normaliseState(cell)
	words := titleWords(c.title)
	if containsAny(words, activeWords) || containsAny(words, stateWords) {
		// Under a title such as "Mailbox enabled", anything but "yes" is suspect.
		return !yesWords[value]
	}
	if c.key == "sambaacctflags" {
		return strings.Contains(cell, "D") // Samba's flag for a disabled account
	}
	// Under a title such as "Offboarded", anything but "no" or "never" is suspect.
	return !neverWords[value] && !noWords[value]
}

// noteIgnoredColumns takes the row of an active account, and adds a note for each ignored column which suggests that
// the person has left. It removes such a column from ignoredColumns, so that each gets only one note.
func (b *listBuilder) noteIgnoredColumns(r row) {
	b.ignoredColumns = slices.DeleteFunc(b.ignoredColumns, func(c stateColumn) bool {
		cell := r.cell(c.column)
		if !c.mayMarkLeaver(cell) {
			return false
		}
		b.addNote("the column %v was ignored, but may mark people who have left: line %d has %.40q for an active user. "+
			"If it does, select it with %s", c.column, r.line, storedValue(cell), b.options.displayName(OptionState))
		return true
	})
}

// resolveLocked decides whether locked accounts are inactive. If the list marks people who have left in another way,
// "locked" only means that somebody mistyped a password.
func (b *listBuilder) resolveLocked() {
	if len(b.lockedIndexes) == 0 {
		return
	}
	meaning := "stay active, because the list marks people who have left in another way"
	firstLine := b.accounts[b.lockedIndexes[0]].Line
	if !b.isOneLogin() && !slices.ContainsFunc(b.accounts, func(a Account) bool { return a.Blocked }) {
		meaning = "count as inactive"
		for _, i := range b.lockedIndexes {
			b.accounts[i].Blocked, b.accounts[i].Inactive = true, true
		}
	}
	b.addNote("people who are locked %s: %d, the first in line %d. "+
		"If that is wrong, list the values that mean active with %s",
		meaning, len(b.lockedIndexes), firstLine, b.options.displayName(OptionState))
}

// dateParser parses a column of end dates. The unambiguous ones show whether the day or the month comes first.
type dateParser struct {
	now time.Time
	// epoch is the day that the number 0 stands for.
	epoch time.Time
	// sawDayFirst is set after a date such as 31/3/2024, and sawMonthFirst after one such as 3/31/2024.
	sawDayFirst, sawMonthFirst bool
}

// The epochs of dates that are stored as a number of days.
var (
	unixEpoch  = time.Unix(0, 0).UTC()
	excelEpoch = time.Date(1899, 12, 30, 0, 0, 0, 0, time.UTC)
	macEpoch   = time.Date(1904, 1, 1, 0, 0, 0, 0, time.UTC)
)

// neverEnds is the end time that stands for an account without an end.
var neverEnds = unixEpoch

var (
	// numericDate matches a date in digits with the year last, which countries read differently.
	numericDate = lazy.Regexp(`^(\d\d?)([./-]) ?(\d\d?)[./-] ?(\d{4}|\d\d)$`)
	// timeOfDay matches a time without a zone. Such a time is ignored, so the account lasts for the whole day.
	timeOfDay = lazy.Regexp(`(,? +|T)\d\d?[:.]\d\d([:.]\d\d.*| ?[AaPp].*|Z)?$`)
	// timestampLayouts have a time and a zone, and dayLayouts have neither.
	timestampLayouts = []string{time.RFC3339, "20060102150405Z0700", "200601021504Z0700", "2006-01-02 15:04:05Z07:00"}
	dayLayouts       = append([]string{"2-Jan-06"}, humanize.DateLayouts...)
)

// parseAndLearnOrder returns the end times that a cell can mean: none if it is not a date, and two if the order of day
// and month is unknown.
func (p *dateParser) parseAndLearnOrder(cell string) (ends []time.Time) {
	cell = storedValue(cell) // the raw value, if the cell was marked as unreadable
	if len(cell) > maxStateBytes {
		return nil // too long for a date
	}
	for _, layout := range timestampLayouts {
		if parsed, err := time.Parse(layout, cell); err == nil {
			return []time.Time{parsed}
		}
	}
	singleSpaced := strings.Join(strings.Fields(cell), " ")
	day := timeOfDay().ReplaceAllString(singleSpaced, "")
	for _, layout := range dayLayouts {
		if parsed, err := time.Parse(layout, day); err == nil {
			return []time.Time{p.endOfDay(parsed)}
		}
	}
	match := numericDate().FindStringSubmatch(day)
	if match == nil {
		return p.parseNumber(cell)
	}
	return p.parseNumericDate(match[1], match[2], match[3], match[4])
}

// parseNumericDate reads the parts of a date such as 3/4/2024, in which either first or second is the day. If only one
// order gives a valid date, it remembers that order for the column.
func (p *dateParser) parseNumericDate(first, separator, second, year string) []time.Time {
	if separator == "-" && len(year) == 2 {
		return nil // in 24-03-25, the year could also be first
	}
	yearLayout := "2006"
	if len(year) == 2 {
		yearLayout = "06"
	}
	date := first + " " + second + " " + year
	dayFirst, dayFirstErr := time.Parse("2 1 "+yearLayout, date)
	monthFirst, monthFirstErr := time.Parse("1 2 "+yearLayout, date)
	if year == "99" { // a spreadsheet has shortened 9999, which means "never"
		dayFirst = neverEnds
		monthFirst = neverEnds
	}
	switch {
	case dayFirstErr != nil && monthFirstErr != nil:
		return nil
	case dayFirstErr != nil:
		p.sawMonthFirst = true
		return []time.Time{p.endOfDay(monthFirst)}
	case monthFirstErr != nil:
		p.sawDayFirst = true
		return []time.Time{p.endOfDay(dayFirst)}
	case (separator == "." || p.sawDayFirst) && !p.sawMonthFirst: // with dots, the day is first in every country
		return []time.Time{p.endOfDay(dayFirst)}
	case p.sawMonthFirst && !p.sawDayFirst:
		return []time.Time{p.endOfDay(monthFirst)}
	}
	return []time.Time{p.endOfDay(dayFirst), p.endOfDay(monthFirst)}
}

// parseNumber reads a date that is a number. The unit is inferred from the number's size.
func (p *dateParser) parseNumber(cell string) []time.Time {
	const windowsEpoch = -11644473600 // 1601, in seconds
	const windowsTicksPerSecond = 1e7
	n, err := strconv.ParseFloat(strings.Replace(cell, ",", ".", 1), 64)
	switch {
	case err != nil:
		return nil
	case n >= 1e16 && n < 1e19: // ticks since 1601, as in Active Directory
		return []time.Time{time.Unix(int64(n/windowsTicksPerSecond)+windowsEpoch, 0)}
	case n >= 1e11 && n < 1e13: // Unix milliseconds
		return []time.Time{time.UnixMilli(int64(n))}
	case n >= 1e8 && n < 1e10: // Unix seconds
		return []time.Time{time.Unix(int64(n), 0)}
	case n >= 1 && n < 1e7 && p.epoch.Equal(unixEpoch): // days, as in LDAP's shadowExpire: the first day without access
		return []time.Time{p.epoch.AddDate(0, 0, int(n))}
	case n >= 2e4 && n < 3e6: // days, as in a spreadsheet; a smaller number is more likely a year or a duration
		return []time.Time{p.endOfDay(p.epoch.AddDate(0, 0, int(n)))}
	}
	return nil
}

// endOfDay returns when a day is over. Programs write 1970-01-01 or an earlier day for "never", for which it returns
// neverEnds.
func (p *dateParser) endOfDay(day time.Time) time.Time {
	if !day.After(unixEpoch) {
		return neverEnds
	}
	return time.Date(day.Year(), day.Month(), day.Day()+1, 0, 0, 0, 0, p.now.Location())
}

func (p *dateParser) hasPassed(end time.Time) bool { return end.After(neverEnds) && !end.After(p.now) }
