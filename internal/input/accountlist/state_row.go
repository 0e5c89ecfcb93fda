package accountlist

import (
	"fmt"
	"strings"
)

// An imported list of users can have several columns that say whether a user is active, such as "Enabled" and "End
// date". This file combines them into one state for each row, and the most restrictive state wins.
//
// A column is decisive if it can confirm that a user is active. "Enabled: Yes" does so, but an end date in the future
// doesn't.

// rowState combines the state columns of a row. It fails if the row leaves the state unclear.
func (t *table) rowState(r row) (state accountState, err error) {
	var emptyColumn column // a column that needs a value but has none
	var hasEmptyColumn bool
	var hasDecisiveValue, hasDecisiveColumn bool
	for _, c := range t.stateColumns {
		cell := r.cell(c.column)
		isDecisive := c.kind.isDecisive()
		hasDecisiveColumn = hasDecisiveColumn || isDecisive
		if cell == "" && c.activeValues == nil {
			if !c.kind.mayBeEmpty() {
				emptyColumn = c.column
				hasEmptyColumn = true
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
	if hasEmptyColumn {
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
	}
	return t.disabledState(c, cell), nil
}

// disabledState returns the exact state for a cell which says that an account is not active.
func (t *table) disabledState(c stateColumn, cell string) accountState {
	userChoseColumn := t.options.StateColumn != ""
	switch {
	case c.activeValues != nil:
		return stateInactive
	case c.isEndDate() && c.dates.parseAndLearnOrder(cell) != nil: // the cell is a date, and not a word
		return stateEnded
	case c.cellWord(cell) == "locked":
		return stateLocked
	case c.isLock() && !userChoseColumn:
		// The column has a title such as "Locked". A user who chooses it as the state column means "inactive" by it.
		return stateLocked
	}
	return stateInactive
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
		isAboutAccount := !containsAny(titleWords(c.title), otherTopicWords)
		if isAboutAccount && !t.isStateColumn(c.number) {
			return fmt.Errorf("%.40s: %q suggests that the user is inactive: %s", c.title, cell, t.stateOptionAdvice(c))
		}
	}
	return nil
}

func (t *table) stateOptionAdvice(c column) string {
	return fmt.Sprintf("set %s to %.110q with the values that mean active, to another column, or to none",
		t.options.displayName(OptionState), c.title+"=VALUE,VALUE")
}
