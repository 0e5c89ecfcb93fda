package accountlist

import (
	"slices"
	"strings"
)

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
	describesActivity := positive && !containsAny(words, timeWords) // unlike "Last active"
	return kindUnclear, negative || describesActivity
}

// isLock reports whether a column only says that an account is locked.
func (c stateColumn) isLock() bool { return c.key == "locked" || c.key == "islocked" }

// planStates chooses the columns that say whether an account is active. Columns with vague titles are used only if
// there is no clear one: next to "Enabled", "Mailbox status" is about something else.
func (t *table) planStates() (survey columnSurvey, err error) {
	if t.options.State != "" {
		return survey, t.useStateOption()
	}
	for _, c := range t.columns {
		kind, aboutState := classifyTitle(c)
		// Somebody who was rehired may still have a leaving date.
		mayBeOutdated := kind == kindEndDate && t.hasColumn(rehireTitles)
		if aboutState && !mayBeOutdated {
			if duplicates := t.columnsWithKey(c.key); len(duplicates) > 1 && !t.options.namesOnly {
				return survey, t.duplicateColumnError(duplicates, t.options.displayName(OptionState))
			}
			t.states = append(t.states, t.newStateColumn(c))
		}
	}
	return t.dropVagueStates(), nil
}

// dropVagueStates drops the columns with unclear titles if another one certainly has the state. A "doubtful" title,
// such as "State", may also be part of a postal address. The returned survey decides about such columns by their
// values.
func (t *table) dropVagueStates() (survey columnSurvey) {
	certain := slices.ContainsFunc(t.states, func(c stateColumn) bool {
		return c.kind != kindUnclear && !c.kind.holdsTimes() && !doubtfulTitles[c.key] && !c.isLock()
	})
	if certain {
		t.states = slices.DeleteFunc(t.states, func(c stateColumn) bool {
			isVague := c.kind == kindUnclear && !containsAny(titleWords(c.title), employmentWords)
			return c.isLock() || isVague
		})
	}
	doubtful := slices.DeleteFunc(slices.Clone(t.states), func(c stateColumn) bool { return !doubtfulTitles[c.key] })
	mayHaveAddresses := t.hasColumn(postalTitles) || t.hasColumn(principalTitles) || t.hasColumn(shortLoginTitles)
	if len(doubtful) > 0 && (certain || mayHaveAddresses) {
		survey = t.planDoubtful(doubtful, certain)
	}
	return survey
}

// planDoubtful returns a survey that drops each doubtful column from t.states, unless one of its values is an account's
// state. besideCertain is set if another column certainly has the state.
func (t *table) planDoubtful(doubtful []stateColumn, besideCertain bool) columnSurvey {
	for i, c := range doubtful {
		// A postal column may contain "No", so accept only explicit words such as "inactive" as evidence.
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
