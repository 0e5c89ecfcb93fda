package accountlist

import (
	"slices"
	"strconv"
	"strings"
)

// This file reads the cells that say whether a user in an imported list is active. Directories use many forms, such as
// "Enabled: No", "Status: suspended" or "End date: 2026-03-31", and one list can have several such columns.

// stateColumn is a column that says whether accounts are active.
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

// isDecisive reports whether the column alone can show that an account is active. An end date or a lock time can't,
// because the account may be disabled for another reason.
func (k stateKind) isDecisive() bool { return k != kindEndDate && k != kindLockTime }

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
)

func (s accountState) isBlocked() bool { return s == stateEnded || s == stateInactive }

// maxStateBytes is longer than any word for a state, in bytes.
const maxStateBytes = 60

func containsAny(words []string, set map[string]bool) bool {
	return slices.ContainsFunc(words, func(word string) bool { return set[word] })
}

// normaliseState converts a cell to the form of the word lists: LOCKED_OUT becomes "locked out", and 1.0 becomes "1".
func normaliseState(cell string) string {
	cell = storedValue(cell)
	point := strings.IndexAny(cell, ".,")
	hasZeroFraction := point > 0 && strings.Trim(cell[point+1:], "0") == ""
	if hasZeroFraction {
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
	if passed, ok := c.dates.hasPassed(cell); ok {
		return !passed, true
	}
	if yesWords[word] && containsAny(titleWords(c.title), expiryWords) {
		return false, false // "Expires: Yes" doesn't say whether the date has passed
	}
	return c.parseWord(word)
}

// cellWord normalises a cell, and translates a numeric code to its word.
func (c stateColumn) cellWord(cell string) string {
	word := normaliseState(cell)
	isDigit := len(word) == 1 && '0' <= word[0] && word[0] <= '9'
	if !isDigit {
		return word
	}
	if code := int(word[0] - '0'); code < len(c.wordByDigit) {
		return c.wordByDigit[code]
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
		meansYes := yesWords[word]
		yesIsActive := c.kind == kindYesIsActive
		return meansYes == yesIsActive, true
	}
	return false, false
}
