package accountlist

import (
	"slices"
	"strings"
)

// An imported list of users may include people who have left. This file chooses the columns that say whether an account
// is active (its state). Every system names them differently, so titles are matched against sets of words in many
// languages (...Words), and against sets of whole titles (...Titles) in their normalised form, column.key.
//
//	title           class     meaning                            the column is used
//	Enabled         certain   the state, and what Yes means      always
//	Leaving date    end date  when the account ends              unless the list also has rehire dates
//	Locked          lock      only that the account is locked    unless there is a certain column
//	Mailbox status  unclear   some state; Yes could mean either  unless there is a certain column
//	State           doubtful  the state, or part of an address   depending on its values; see planDoubtfulColumns
//
// A column's kind says how to read its cells. With kindUnclear, only explicit words such as "disabled" count, and Yes
// and No don't.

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

// planStateColumns fills t.stateColumns, as in the table above, unless the user has named a column. The caller runs the
// returned survey over all rows, to decide on the doubtful columns.
func (t *table) planStateColumns() (survey columnSurvey, err error) {
	if t.options.StateColumn != "" {
		return survey, t.useStateOption()
	}
	for _, c := range t.columns {
		kind, aboutState := classifyTitle(c)
		// Somebody who was rehired may still have a leaving date.
		mayBeOutdated := kind == kindEndDate && t.hasColumn(rehireTitles)
		if aboutState && !mayBeOutdated {
			// Two columns with one title are ambiguous, which doesn't matter if the caller wants only the names.
			if duplicates := t.columnsWithKey(c.key); len(duplicates) > 1 && !t.options.namesOnly {
				return survey, t.duplicateColumnError(duplicates, t.options.displayName(OptionState))
			}
			t.stateColumns = append(t.stateColumns, t.newStateColumn(c))
		}
	}
	hasCertain := slices.ContainsFunc(t.stateColumns, stateColumn.certainlyHasState)
	if hasCertain {
		t.stateColumns = slices.DeleteFunc(t.stateColumns, stateColumn.yieldsToCertainColumn)
	}
	return t.planDoubtfulColumns(hasCertain), nil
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

// planDoubtfulColumns returns a survey that drops each doubtful column from t.stateColumns, unless one of its values is
// an account's state. A column is doubtful if its title has a second meaning: "State" may be part of a postal address.
// besideCertain is set if another column certainly has the state.
func (t *table) planDoubtfulColumns(besideCertain bool) columnSurvey {
	isNotDoubtful := func(c stateColumn) bool { return !doubtfulTitles[c.key] }
	doubtful := slices.DeleteFunc(slices.Clone(t.stateColumns), isNotDoubtful)
	// Titles such as userPrincipalName and sAMAccountName indicate a directory's export, which may include addresses.
	mayHaveAddresses := t.hasColumn(postalTitles) || t.hasColumn(principalTitles) || t.hasColumn(shortLoginTitles)
	needsEvidence := besideCertain || mayHaveAddresses
	if len(doubtful) == 0 || !needsEvidence {
		return columnSurvey{} // nothing suggests a second meaning, so all columns stay
	}
	for i, c := range doubtful {
		// Next to both "Enabled" and postal columns, "State" is almost surely part of the address. A value such as "No"
		// is then too weak as evidence, so make parseCell accept only explicit words. This changes only the survey's
		// copy of the column.
		if besideCertain && t.hasColumn(postalTitles) && stateWords[c.key] {
			doubtful[i].kind = kindUnclear
		}
	}
	return columnSurvey{
		observe: func(r row) {
			// A column stops being doubtful at its first value that is a state.
			doubtful = slices.DeleteFunc(doubtful, func(c stateColumn) bool {
				cell := r.cell(c.column)
				if _, isState := c.parseCell(cell); !isState {
					return false
				}
				// NE is Nebraska, and not the Czech for no.
				isRegionCode := len(cell) == 2 && cell == strings.ToUpper(cell)
				return !isRegionCode
			})
		},
		decide: func() error {
			for _, unrelated := range doubtful {
				isUnrelated := func(c stateColumn) bool { return c.column == unrelated.column }
				t.stateColumns = slices.DeleteFunc(t.stateColumns, isUnrelated)
			}
			return nil
		},
	}
}

// useStateOption selects the column that Options.StateColumn names, and its values for active accounts.
func (t *table) useStateOption() error {
	if strings.EqualFold(t.options.StateColumn, noColumn) {
		return nil
	}
	title, values, hasValues := strings.Cut(t.options.StateColumn, "=")
	c, err := t.columnForOption(trim(title), t.options.displayName(OptionState))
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
