package accountlist

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// stateColumn is a column that says whether accounts are active.
type stateColumn struct {
	column
	// kind says how to interpret the column's values.
	kind stateKind
	// activeValues are the values of active accounts, if the user named them.
	activeValues map[string]bool
	// codes are the words that numbers stand for, from 0.
	codes []string
	dates *dateParser
}

func (c stateColumn) isEndDate() bool { return c.kind == kindEndDate }

// stateKind says how a column expresses an account's state. The order matters: the kinds before kindDeletionTime are
// flags, and the others are times.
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

// accountState is the state of one account. If a row's columns disagree, the greatest value wins.
type accountState int

const (
	stateActive accountState = iota
	// stateLocked may mean a mistyped password, or that the person has left. See resolveLocked.
	stateLocked
	stateEnded
	stateInactive
)

// maxStateBytes is longer than any word for a state, in bytes.
const maxStateBytes = 60

func containsAny(words []string, set map[string]bool) bool {
	return slices.ContainsFunc(words, func(word string) bool { return set[word] })
}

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
		return kindUnclear, false
	case isEndTitle(c.title):
		return kindEndDate, true
	case containsAny(words, blockWords):
		if len(words) == 1 || containsAny(words, signInWords) {
			return kindYesIsInactive, true
		}
		return kindUnclear, true
	case len(words) == 1 && positive:
		return kindYesIsActive, true
	case len(words) == 1 && negative:
		return kindYesIsInactive, true
	}
	return kindUnclear, negative || positive && !containsAny(words, timeWords)
}

// isLock reports whether a column only says that an account is locked.
func (c stateColumn) isLock() bool { return c.key == "locked" || c.key == "islocked" }

// planStates chooses the columns that say whether an account is active. Columns with vague titles are used only if
// there is no clear one: next to "Enabled", "Mailbox status" is about something else.
func (t *table) planStates() (s columnSurvey, err error) {
	if t.options.State != "" {
		return s, t.useStateOption()
	}
	for _, c := range t.columns {
		// Somebody who was rehired may still have a leaving date.
		if kind, aboutState := classifyTitle(c); aboutState && !(kind == kindEndDate && t.hasColumn(rehireTitles)) {
			if duplicates := t.columnsWithKey(c.key); len(duplicates) > 1 && !t.options.namesOnly {
				return s, t.duplicateColumnError(duplicates, t.options.displayName(OptionState))
			}
			t.states = append(t.states, t.newStateColumn(c))
		}
	}
	return t.dropVagueStates(), nil
}

func (t *table) dropVagueStates() (s columnSurvey) {
	certain := slices.ContainsFunc(t.states, func(c stateColumn) bool {
		return c.kind != kindUnclear && c.kind < kindDeletionTime && !doubtfulTitles[c.key] && !c.isLock()
	})
	if certain {
		t.states = slices.DeleteFunc(t.states, func(c stateColumn) bool {
			return c.isLock() || c.kind == kindUnclear && !containsAny(titleWords(c.title), employmentWords)
		})
	}
	doubtful := slices.DeleteFunc(slices.Clone(t.states), func(c stateColumn) bool { return !doubtfulTitles[c.key] })
	if len(doubtful) > 0 && (certain || t.hasColumn(postalTitles) || t.hasColumn(principalTitles) || t.hasColumn(samTitles)) {
		s = t.planDoubtful(doubtful, certain)
	}
	return s
}

// planDoubtful drops columns such as a postal "state", unless a value is an account's state.
func (t *table) planDoubtful(doubtful []stateColumn, besideCertain bool) columnSurvey {
	for i, c := range doubtful {
		// An address may say "No". Beside a certain column, only a word like "inactive" counts.
		if besideCertain && t.hasColumn(postalTitles) && stateWords[c.key] {
			doubtful[i].kind = kindUnclear
		}
	}
	return columnSurvey{
		observe: func(r row) {
			doubtful = slices.DeleteFunc(doubtful, func(c stateColumn) bool {
				cell := r.cell(c.column)
				_, isState := c.parseCell(cell)
				// NE is Nebraska, and not the Czech for no.
				return isState && (len(cell) != 2 || cell != strings.ToUpper(cell))
			})
		},
		decide: func() error {
			for _, unrelated := range doubtful {
				t.states = slices.DeleteFunc(t.states, func(c stateColumn) bool { return c.column == unrelated.column })
			}
			return nil
		},
	}
}

// useStateOption selects the column that Options.State names, and its values for active accounts.
func (t *table) useStateOption() error {
	if strings.EqualFold(t.options.State, noColumn) {
		return nil
	}
	title, values, hasValues := strings.Cut(t.options.State, "=")
	c, err := t.columnForOption(trim(title), t.options.displayName(OptionState))
	chosen := t.newStateColumn(c)
	if chosen.kind == kindUnclear && hintsAtLeaving(c) && !containsAny(titleWords(c.title), stateWords) {
		chosen.kind = kindEndDate
	}
	if hasValues {
		chosen.activeValues = map[string]bool{}
		for value := range strings.SplitSeq(values, ",") {
			chosen.activeValues[normaliseState(trim(value))] = true
		}
	}
	t.states = []stateColumn{chosen}
	return err
}

// normaliseState converts a cell to the form of the word lists: LOCKED_OUT becomes "locked out", and 1.0 becomes "1".
func normaliseState(cell string) string {
	cell = storedValue(cell)
	if point := strings.IndexAny(cell, ".,"); point > 0 && strings.Trim(cell[point+1:], "0") == "" {
		cell = cell[:point]
	}
	return separatorsAsSpaces.Replace(normaliseWord(cell))
}

var separatorsAsSpaces = strings.NewReplacer("_", " ", "-", " ")

// parseCell reports whether a cell means that the account is active. ok is false if the cell is not understood.
func (c stateColumn) parseCell(cell string) (enabled, ok bool) {
	switch {
	case c.activeValues != nil:
		return c.activeValues[normaliseState(cell)], true
	case c.kind == kindDeletionTime:
		return false, true
	case c.kind == kindLockTime || cell == permanentLockTime:
		return cell != permanentLockTime, true
	case len(storedValue(cell)) > maxStateBytes:
		return false, false
	}
	word := c.cellWord(cell)
	switch {
	case c.kind == kindAccountControl:
		flags, err := strconv.ParseUint(word, 10, 32)
		const accountDisabled = 0x2
		return flags&accountDisabled == 0, err == nil
	case c.kind == kindEndDate && neverWords[word]:
		return true, true
	case c.kind == kindEndDate:
		if passed, ok := c.dates.hasPassed(cell); ok {
			return !passed, true
		}
		if yesWords[word] && containsAny(titleWords(c.title), expiryWords) {
			return false, false // the account expires, but the date is unknown
		}
	}
	return c.parseWord(word)
}

// cellWord normalises a cell, and translates a numeric code to its word.
func (c stateColumn) cellWord(cell string) string {
	word := normaliseState(cell)
	if len(word) == 1 && int(word[0]-'0') < len(c.codes) {
		return c.codes[word[0]-'0']
	}
	return word
}

func (c stateColumn) parseWord(word string) (enabled, ok bool) {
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

// rowState combines the state columns of a row. It fails if the row leaves the state unclear.
func (t *table) rowState(r row) (state accountState, err error) {
	var emptyColumn column
	var hasFlagValue, hasFlagColumn bool
	for _, c := range t.states {
		cell := r.cell(c.column)
		isFlag := c.kind < kindEndDate
		hasFlagColumn = hasFlagColumn || isFlag
		if cell == "" && c.activeValues == nil {
			if c.kind != kindYesIsInactive && c.kind < kindDeletionTime {
				emptyColumn = c.column
			}
			continue
		}
		columnState, err := t.cellState(c, cell)
		if err != nil {
			return stateActive, err
		}
		hasFlagValue = hasFlagValue || isFlag
		state = max(state, columnState)
	}
	switch {
	case state >= stateEnded:
	case !hasFlagColumn:
		err = t.checkOtherColumns(r)
	case !hasFlagValue && emptyColumn.number > 0:
		err = fmt.Errorf("%s: the cell is empty: write Yes for an active user or No for an inactive one; or %s",
			emptyColumn.title, t.stateOptionAdvice(emptyColumn))
	}
	return state, err
}

func (t *table) cellState(c stateColumn, cell string) (accountState, error) {
	enabled, ok := c.parseCell(cell)
	switch {
	case !ok && c.isEndDate():
		reason := "is not in a known date format"
		if c.dates.parse(cell) != nil {
			reason = "may or may not have passed, depending on whether the day or the month comes first"
		}
		return stateActive, fmt.Errorf("%s: %.40q %s: write dates such as 2027-03-31, or set %s to another column, or to none",
			c.title, storedValue(cell), reason, t.options.displayName(OptionState))
	case !ok:
		return stateActive, fmt.Errorf("%s: %.40q is neither Yes (active) nor No (inactive): %s",
			c.title, storedValue(cell), t.stateOptionAdvice(c.column))
	case enabled:
		return stateActive, nil
	case c.isEndDate() && c.activeValues == nil && c.dates.parse(cell) != nil:
		return stateEnded, nil
	case c.activeValues == nil && (c.cellWord(cell) == "locked" || c.isLock() && t.options.State == ""):
		return stateLocked, nil
	}
	return stateInactive, nil
}

// checkOtherColumns fails if an unrecognised column has a word such as "disabled", so that somebody who has left
// doesn't become active by mistake.
func (t *table) checkOtherColumns(r row) error {
	if t.options.State != "" {
		return nil
	}
	for i := range r.cells {
		c := column{number: i + 1}
		cell := r.cell(c)
		nameOrArea := c.number == t.name.number || c.number == t.area.number
		if cell == "" || len(cell) > maxStateBytes || nameOrArea || !inactiveWords[strings.ToLower(cell)] {
			continue
		}
		c.title = t.cell(c)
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
