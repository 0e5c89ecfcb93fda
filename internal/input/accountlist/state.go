package accountlist

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// stateColumn is a column that says whether accounts are active, as in "Enabled: No", "Status: suspended" or "End date:
// 2026-03-31". A list can have several.
type stateColumn struct {
	column
	kind stateKind
	// activeValues are the values of active accounts, if the user named them.
	activeValues map[string]bool
	// wordByDigit translates numeric states.
	wordByDigit []string
	dates       *dateParser
}

func (c stateColumn) isEndDate() bool { return c.kind == kindEndDate }

// stateKind says how a column expresses an account's state.
type stateKind int

const (
	// kindUnclear means that the title doesn't say what Yes means, so only values such as "disabled" count.
	kindUnclear stateKind = iota
	kindYesIsActive
	kindYesIsInactive
	// kindAccountControl is Active Directory's userAccountControl, a set of bits.
	kindAccountControl
	// kindDeletionTime has the time at which an account was deleted, or nothing.
	kindDeletionTime
	// kindEndDate has the date on which an account or an employment ends, which may be in the future.
	kindEndDate
	// kindLockTime has the time at which an account was locked, usually temporarily.
	kindLockTime
)

// holdsTimes reports whether the column's values are dates or times, rather than flags such as Yes and No.
func (k stateKind) holdsTimes() bool {
	return k == kindDeletionTime || k == kindEndDate || k == kindLockTime
}

// mayBeEmpty reports whether an empty cell is normal, as it is under "Disabled" or "End date" but not under "Enabled".
func (k stateKind) mayBeEmpty() bool { return k == kindYesIsInactive || k.holdsTimes() }

// accountState is the state of one account. If a row's columns disagree, the greatest value wins.
type accountState int

const (
	stateActive accountState = iota
	// stateLocked may mean a mistyped password, or that the person has left. See resolveLocked.
	stateLocked
	// stateEnded means that the account's end date has passed.
	stateEnded
	stateInactive
	// stateAdminBlock is a block in one of licet's own lists, as opposed to a directory's status.
	stateAdminBlock
)

func (s accountState) isBlocked() bool { return s >= stateEnded }

// maxStateBytes is longer than any word for a state.
const maxStateBytes = 60

func containsAny(words []string, set map[string]bool) bool {
	return slices.ContainsFunc(words, func(word string) bool { return set[word] })
}

// normaliseState converts a cell to the form of the word lists: LOCKED_OUT becomes "locked out", and 1.0 becomes "1".
func normaliseState(cell string) string {
	cell = storedValue(cell)
	point := strings.IndexAny(cell, ".,")
	if point > 0 && strings.Trim(cell[point+1:], "0") == "" {
		cell = cell[:point]
	}
	return separatorsAsSpaces.Replace(normaliseWord(cell))
}

var separatorsAsSpaces = strings.NewReplacer("_", " ", "-", " ")

// parseCell reports whether a cell means that the account is active. ok is false if the cell is not understood.
func (c stateColumn) parseCell(cell string) (active, ok bool) {
	switch {
	case c.activeValues != nil:
		return c.activeValues[normaliseState(cell)], true
	case c.kind == kindDeletionTime:
		return false, true // rowState skips empty cells, so the account has been deleted
	case cell == permanentLockTime:
		return false, true // only an administrator can lift this lock
	case c.kind == kindLockTime:
		return true, true // any other lock is temporary
	case len(storedValue(cell)) > maxStateBytes:
		return false, false
	case c.kind == kindAccountControl:
		const accountDisabled = 0x2
		flags, err := strconv.ParseUint(c.cellWord(cell), 10, 32)
		return flags&accountDisabled == 0, err == nil
	case c.kind == kindEndDate:
		return c.parseEndDateCell(cell)
	}
	return c.parseWord(c.cellWord(cell))
}

// parseEndDateCell is parseCell for a column of end dates, which may also have words such as "never".
func (c stateColumn) parseEndDateCell(cell string) (active, ok bool) {
	word := c.cellWord(cell)
	if neverWords[word] {
		return true, true
	}
	// An ambiguous date counts only if both of its readings give the same answer.
	ends := c.dates.parseAndLearnOrder(cell)
	if len(ends) > 0 && c.dates.hasPassed(ends[0]) == c.dates.hasPassed(ends[len(ends)-1]) {
		return !c.dates.hasPassed(ends[0]), true
	}
	if yesWords[word] && containsAny(titleWords(c.title), expiryWords) {
		return false, false // "Expires: Yes" doesn't say whether the date has passed
	}
	return c.parseWord(word)
}

// cellWord normalises a cell, and translates a numeric code to its word.
func (c stateColumn) cellWord(cell string) string {
	word := normaliseState(cell)
	if len(word) == 1 && '0' <= word[0] && word[0] <= '9' && int(word[0]-'0') < len(c.wordByDigit) {
		return c.wordByDigit[word[0]-'0']
	}
	return word
}

// parseWord is parseCell for a word such as "disabled", or for Yes and No, whose meaning depends on the column.
func (c stateColumn) parseWord(word string) (active, ok bool) {
	withoutReason, _, _ := strings.Cut(word, " (") // as in "blocked (limit)"
	switch {
	case activeWords[word], otherActiveStates[word]:
		return true, true
	case inactiveWords[withoutReason], otherInactiveStates[withoutReason]:
		return false, true
	case c.kind != kindUnclear && (yesWords[word] || noWords[word]):
		return yesWords[word] == (c.kind == kindYesIsActive), true
	}
	return false, false
}

// Every system names its state columns differently, so titles are matched against the sets of words.go:
//
//	title           class     meaning                            the column is used
//	Enabled         certain   the state, and what Yes means      always
//	Leaving date    end date  when the account ends              unless the list also has rehire dates
//	Locked          lock      only that the account is locked    unless there is a certain column
//	Mailbox status  unclear   some state; Yes could mean either  unless there is a certain column
//	State           doubtful  the state, or part of an address   depending on its values; see planDoubtfulColumns

// classifyTitle reports whether a column's title refers to the account's state, and in which way.
func classifyTitle(c column) (kind stateKind, aboutState bool) {
	if kind, known := stateTitles[c.key]; known {
		return kind, true
	}
	words := slices.DeleteFunc(titleWords(trimTitle(c.title)), func(word string) bool { return fillerWords[word] })
	positive := containsAny(words, stateWords) || containsAny(words, activeWords)
	negative := containsAny(words, inactiveWords)
	switch {
	case containsAny(titleWords(c.title), otherTopicWords), lockOutTitles[c.key]:
		// The title is about something else, such as a password, or a lockout after mistyping one.
		return kindUnclear, false
	case isEndTitle(c.title):
		return kindEndDate, true
	case containsAny(words, blockWords):
		// Translations of Microsoft 365's "Block credential" are clear. Other titles may block something else.
		if len(words) == 1 || containsAny(words, signInWords) {
			return kindYesIsInactive, true
		}
		return kindUnclear, true
	case len(words) == 1 && positive:
		return kindYesIsActive, true
	case len(words) == 1 && negative:
		return kindYesIsInactive, true
	}
	describesActivity := positive && !containsAny(words, timeWords) // unlike "Last active"
	return kindUnclear, negative || describesActivity
}

// isLock reports whether a column only says that an account is locked, without saying why. In contrast, lockOutTitles
// are known to mean a mistyped password, and never count.
func (c stateColumn) isLock() bool { return c.key == "locked" || c.key == "islocked" }

// planStateColumns fills t.stateColumns, as in the table above, unless the user has named a column.
func (t *table) planStateColumns(survey *columnSurvey) error {
	if t.options.StateColumn != "" {
		return t.useStateOption()
	}
	for _, c := range t.columns {
		kind, aboutState := classifyTitle(c)
		// Somebody who was rehired may still have a leaving date.
		mayBeOutdated := kind == kindEndDate && t.hasColumn(rehireTitles)
		if aboutState && !mayBeOutdated {
			// Two columns with one title are ambiguous, which doesn't matter if the caller wants only the names.
			if duplicates := t.columnsWithKey(c.key); len(duplicates) > 1 && !t.options.namesOnly {
				return t.duplicateColumnError(duplicates, OptionState)
			}
			t.stateColumns = append(t.stateColumns, t.newStateColumn(c))
		}
	}
	hasCertain := slices.ContainsFunc(t.stateColumns, stateColumn.certainlyHasState)
	if hasCertain {
		t.stateColumns = slices.DeleteFunc(t.stateColumns, stateColumn.yieldsToCertainColumn)
	}
	t.planDoubtfulColumns(survey, hasCertain)
	return nil
}

// certainlyHasState reports whether the title alone shows that the column says if an account is active.
func (c stateColumn) certainlyHasState() bool {
	return c.kind != kindUnclear && !c.kind.holdsTimes() && !doubtfulTitles[c.key] && !c.isLock()
}

// yieldsToCertainColumn reports whether the column is ignored if another one certainly has the state. A column such as
// "Employee status" stays, because it counts in addition to the account's own state.
func (c stateColumn) yieldsToCertainColumn() bool {
	isUnclear := c.kind == kindUnclear && !containsAny(titleWords(c.title), employmentWords)
	return c.isLock() || isUnclear
}

// planDoubtfulColumns lets the survey drop each doubtful column from t.stateColumns, unless one of its values is an
// account's state. A column is doubtful if its title has a second meaning: "State" may be part of a postal address.
// besideCertain is set if another column certainly has the state.
func (t *table) planDoubtfulColumns(survey *columnSurvey, besideCertain bool) {
	isNotDoubtful := func(c stateColumn) bool { return !doubtfulTitles[c.key] }
	doubtful := slices.DeleteFunc(slices.Clone(t.stateColumns), isNotDoubtful)
	// Titles such as userPrincipalName and sAMAccountName indicate a directory's export, which may include addresses.
	mayHaveAddresses := t.hasColumn(postalTitles) || t.hasColumn(principalTitles) || t.hasColumn(shortLoginTitles)
	if len(doubtful) == 0 || !besideCertain && !mayHaveAddresses {
		return // nothing suggests a second meaning, so all columns stay
	}
	for i, c := range doubtful {
		// Next to both "Enabled" and postal columns, "State" is almost surely part of the address. A value such as "No"
		// is then too weak as evidence, so make parseCell accept only explicit words. This changes only the survey's
		// copy of the column.
		if besideCertain && t.hasColumn(postalTitles) && stateWords[c.key] {
			doubtful[i].kind = kindUnclear
		}
	}
	survey.observers = append(survey.observers, func(r row) {
		// A column stops being doubtful at its first value that is a state.
		doubtful = slices.DeleteFunc(doubtful, func(c stateColumn) bool {
			cell := r.cell(c.column)
			_, isState := c.parseCell(cell)
			isRegionCode := len(cell) == 2 && cell == strings.ToUpper(cell) // NE is Nebraska, and not the Czech for no
			return isState && !isRegionCode
		})
	})
	survey.decisions = append(survey.decisions, func() error {
		for _, unrelated := range doubtful {
			isUnrelated := func(c stateColumn) bool { return c.column == unrelated.column }
			t.stateColumns = slices.DeleteFunc(t.stateColumns, isUnrelated)
		}
		return nil
	})
}

// useStateOption selects the column that Options.StateColumn names, and its values for active accounts.
func (t *table) useStateOption() error {
	if strings.EqualFold(t.options.StateColumn, noColumn) {
		return nil
	}
	title, values, hasValues := strings.Cut(t.options.StateColumn, "=")
	c, err := t.columnForOption(trim(title), OptionState)
	if err != nil {
		return err
	}
	chosen := t.newStateColumn(c)
	// A title with a word such as "exit", but none such as "status", is taken to mean a leaving date.
	if chosen.kind == kindUnclear && hintsAtLeaving(c) && !containsAny(titleWords(c.title), stateWords) {
		chosen.kind = kindEndDate
	}
	if hasValues {
		chosen.activeValues = map[string]bool{}
		for value := range strings.SplitSeq(values, ",") {
			chosen.activeValues[normaliseState(trim(value))] = true
		}
	}
	t.stateColumns = []stateColumn{chosen}
	return nil
}

// rowState combines the state columns of a row, of which the most restrictive wins. It fails if the state is unclear.
func (t *table) rowState(r row) (state accountState, err error) {
	var emptyColumn column // a column that needs a value but has none
	var hasDecisiveValue, hasDecisiveColumn bool
	for _, c := range t.stateColumns {
		cell := r.cell(c.column)
		// An end date or a lock time can't show that an account is active: it may be disabled for another reason.
		isDecisive := c.kind != kindEndDate && c.kind != kindLockTime
		hasDecisiveColumn = hasDecisiveColumn || isDecisive
		if cell == "" && c.activeValues == nil {
			if !c.kind.mayBeEmpty() {
				emptyColumn = c.column
			}
			continue
		}
		columnState, err := t.cellState(c, cell)
		if err != nil {
			return stateActive, err
		}
		hasDecisiveValue = hasDecisiveValue || isDecisive
		state = max(state, columnState)
	}
	if state.isBlocked() || hasDecisiveValue {
		return state, nil
	}
	// Nothing blocks the account, but no cell confirms that it is active either. Look for reasons to doubt that.
	if !hasDecisiveColumn {
		return state, t.checkOtherColumns(r)
	}
	if emptyColumn.wasFound() {
		return state, fmt.Errorf("%s: the cell is empty: write Yes for an active user or No for an inactive one; or %s",
			emptyColumn.title, t.stateOptionAdvice(emptyColumn))
	}
	return state, nil
}

// cellState returns the state that one cell stands for, or an error with advice if the cell is not understood.
func (t *table) cellState(c stateColumn, cell string) (accountState, error) {
	active, ok := c.parseCell(cell)
	switch {
	case !ok && c.isEndDate():
		reason := "is not in a known date format"
		if c.dates.parseAndLearnOrder(cell) != nil { // the cell is a date, but an ambiguous one
			reason = "may or may not have passed, depending on whether the day or the month comes first"
		}
		return stateActive, fmt.Errorf(
			"%s: %.40q %s: write dates such as 2027-03-31, or set %s to another column, or to none", c.title,
			storedValue(cell), reason, t.options.displayName(OptionState))
	case !ok:
		return stateActive, fmt.Errorf("%s: %.40q is neither Yes (active) nor No (inactive): %s",
			c.title, storedValue(cell), t.stateOptionAdvice(c.column))
	case active:
		return stateActive, nil
	case c.key == "accountstate" && noWords[c.cellWord(cell)], c.cellWord(cell) == "blocked (admin)":
		return stateAdminBlock, nil
	case c.activeValues != nil:
		return stateInactive, nil
	case c.isEndDate() && c.dates.parseAndLearnOrder(cell) != nil: // the cell is a date, and not a word
		return stateEnded, nil
	case c.cellWord(cell) == "locked", c.isLock() && t.options.StateColumn == "":
		// A user who chooses a column such as "Locked" as the state column means "inactive" by it.
		return stateLocked, nil
	}
	return stateInactive, nil
}

// checkOtherColumns fails if an unrecognised column has a word such as "disabled", so that somebody who has left
// doesn't become active by mistake.
func (t *table) checkOtherColumns(r row) error {
	if t.options.StateColumn != "" {
		return nil // the user has said where the state is
	}
	for i := range r.cells {
		c := column{number: i + 1}
		cell := r.cell(c)
		nameOrArea := c.number == t.nameColumn.number || c.number == t.areaColumn.number
		if cell == "" || len(cell) > maxStateBytes || nameOrArea || !inactiveWords[strings.ToLower(cell)] {
			continue
		}
		c.title = t.header.cell(c)
		if !containsAny(titleWords(c.title), otherTopicWords) && !t.isStateColumn(c.number) {
			return fmt.Errorf("%.40s: %q suggests that the user is inactive: %s", c.title, cell, t.stateOptionAdvice(c))
		}
	}
	return nil
}

func (t *table) stateOptionAdvice(c column) string {
	return fmt.Sprintf("set %s to %.110q with the values that mean active, to another column, or to none",
		t.options.displayName(OptionState), c.title+"=VALUE,VALUE")
}
