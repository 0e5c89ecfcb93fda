package accountlist

import (
	"cmp"
	"slices"
	"strings"
	"time"
)

// This file recognises leavers, the people who have left the organisation, in an imported list of accounts. A state
// column says whether an account is active, either directly or with an end date. A column's key is its title in
// a normalised, lower-case form.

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
	if t.hasColumn(oneLoginTitles) {
		return true
	}
	hasStatusAndState := len(t.columnsWithKey("status")) > 0 && len(t.columnsWithKey("state")) > 0
	// Next to postal columns, "state" is more likely a part of the address.
	return hasStatusAndState && !t.hasColumn(postalTitles)
}

// isEndTitle reports whether a title names the end of an account or of an employment, and nothing else. It compares
// the title with the known ones, after dropping words such as "date". A title without spaces is matched by a pattern.
func isEndTitle(title string) bool {
	ignored := func(word string) bool { return fillerWords[word] || employmentWords[word] || dateWords[word] }
	words := slices.DeleteFunc(titleWords(trimTitle(title)), ignored)
	return endDateTitles[strings.Join(words, " ")] || joinedEndDateTitle().MatchString(titleKey(title))
}

// planDateOrder returns a survey, a first pass over the rows, that parses all end dates. From a date such as
// 31/01/2026, a column's parser learns whether the day or the month comes first. The error is always nil; it is there
// because all plan methods have the same signature.
func (t *table) planDateOrder() (columnSurvey, error) {
	userChoseUnclearColumn := t.options.StateColumn != "" && len(t.stateColumns) == 1 &&
		t.stateColumns[0].kind == kindUnclear
	if !userChoseUnclearColumn && !slices.ContainsFunc(t.stateColumns, stateColumn.isEndDate) {
		return columnSurvey{}, nil
	}
	parseDates := func(r row) {
		for i, c := range t.stateColumns {
			switch {
			case c.isEndDate():
				c.dates.parseAndLearnOrder(r.cell(c.column))
			case userChoseUnclearColumn:
				// The title doesn't say what the column holds, but a date in it does.
				if c.dates.parseAndLearnOrder(r.cell(c.column)) != nil {
					t.stateColumns[i].kind = kindEndDate
				}
			}
		}
	}
	return columnSurvey{observe: parseDates}, nil
}

// ignoredStateColumns returns the columns that are not read, although their titles suggest that they mark people who
// have left.
func (t *table) ignoredStateColumns() (ignored []stateColumn) {
	if t.options.namesOnly || strings.EqualFold(t.options.StateColumn, noColumn) {
		return nil
	}
	for _, c := range t.columns {
		_, aboutState := classifyTitle(c)
		clearlyAboutState := aboutState && !doubtfulTitles[c.key]
		suspect := clearlyAboutState || hintsAtLeaving(c)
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
	enabled, understood := c.parseCell(cell)
	if cell == "" {
		return false
	}
	if understood {
		return !enabled
	}
	value := normaliseState(cell)
	words := titleWords(c.title)
	yesMeansActive := containsAny(words, activeWords) || containsAny(words, stateWords)
	if yesMeansActive {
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
	stillUnnoted := b.ignoredColumns[:0]
	for _, c := range b.ignoredColumns {
		cell := r.cell(c.column)
		if !c.mayMarkLeaver(cell) {
			stillUnnoted = append(stillUnnoted, c)
			continue
		}
		b.addNote(
			"the column %v was ignored, but may mark people who have left: line %d has %.40q for an active user. "+
				"If it does, select it with %s",
			c.column,
			r.line,
			storedValue(cell),
			b.options.displayName(OptionState),
		)
	}
	b.ignoredColumns = stillUnnoted
}

// resolveLocked decides whether locked accounts are inactive. If the list marks people who have left in another way,
// "locked" only means that somebody mistyped a password.
func (b *listBuilder) resolveLocked() {
	if len(b.lockedIndexes) == 0 {
		return
	}
	meaning := "stay active, because the list marks people who have left in another way"
	firstLine := b.accounts[b.lockedIndexes[0]].Line
	isBlocked := func(a Account) bool { return a.Blocked }
	marksLeaversOtherwise := b.isOneLogin() || slices.ContainsFunc(b.accounts, isBlocked)
	if !marksLeaversOtherwise {
		meaning = "count as inactive"
		for _, i := range b.lockedIndexes {
			b.accounts[i].Blocked = true
		}
	}
	b.addNote("people who are locked %s: %d, the first in line %d. "+
		"If that is wrong, list the values that mean active with %s",
		meaning, len(b.lockedIndexes), firstLine, b.options.displayName(OptionState))
}
