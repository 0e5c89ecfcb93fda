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
	// yes is what Yes means there.
	yes meaning
	// active are the values of active accounts, if the user named them.
	active map[string]bool
	// codes are the words that numbers stand for, from 0.
	codes []string
	dates *calendar
}

func (c stateColumn) isEnd() bool { return c.yes == isEnd }

type meaning int

const (
	// unclear: the column's name does not say; its own words may.
	unclear meaning = iota
	isActive
	isInactive
	// isControl: the column has the userAccountControl of Active Directory, whose second bit is for accounts that are disabled.
	isControl
	// isDeletion: the column has the time at which an account was deleted, or nothing.
	isDeletion
	// isEnd: the column has the date at which an account or an employment ends, which may lie ahead.
	isEnd
	// isLockTime: the column has the time at which an account was locked, mostly for a while.
	isLockTime
)

// standing is what a row says of its account. The greatest of its columns' counts.
type standing int

const (
	isOn standing = iota
	// isLocked: the word may mean a mistyped password, or a leaver. See settleLocked.
	isLocked
	hasEnded
	isOff
)

// maxState is longer than any word for a state, in bytes.
const maxState = 60

func anyOf(words []string, table map[string]bool) bool {
	return slices.ContainsFunc(words, func(word string) bool { return table[word] })
}

// meaningOf reports whether a column is about a state, by its name.
func meaningOf(c column) (yes meaning, about bool) {
	if yes, known := stateTitles[c.key]; known {
		return yes, true
	}
	words := slices.DeleteFunc(wordsWithin(bare(c.title)), func(word string) bool { return fillers[word] })
	positive := anyOf(words, states) || anyOf(words, active)
	negative := anyOf(words, inactive)
	switch {
	case anyOf(wordsWithin(c.title), others), lockOuts[c.key]:
		return unclear, false
	case isEndTitle(c.title):
		return isEnd, true
	case anyOf(words, blocking):
		if len(words) == 1 || anyOf(words, signIn) {
			return isInactive, true
		}
		return unclear, true
	case len(words) == 1 && positive:
		return isActive, true
	case len(words) == 1 && negative:
		return isInactive, true
	}
	return unclear, negative || positive && !anyOf(words, times)
}

// isLock reports whether a column only says that an account is locked.
func (c stateColumn) isLock() bool { return c.key == "locked" || c.key == "islocked" }

// planStates takes the columns that are surely about the account. Only a list without any is asked
// for vaguer ones: beside "Enabled", "Mailbox status" is about something else.
func (t *table) planStates() (s survey, err error) {
	if t.options.State != "" {
		return s, t.chooseState()
	}
	for _, c := range t.columns {
		// Who was hired again may still have the date of leaving.
		if yes, about := meaningOf(c); about && !(yes == isEnd && t.has(rehirings)) {
			if same := t.called(c.key); len(same) > 1 && !t.options.people {
				return s, t.twice(same, t.options.spell(OptionState))
			}
			t.states = append(t.states, t.stateOf(c))
		}
	}
	return t.dropVague(), nil
}

func (t *table) dropVague() (s survey) {
	certain := slices.ContainsFunc(t.states, func(c stateColumn) bool {
		return c.yes != unclear && c.yes < isDeletion && !doubtfulTitles[c.key] && !c.isLock()
	})
	if certain {
		t.states = slices.DeleteFunc(t.states, func(c stateColumn) bool {
			return c.isLock() || c.yes == unclear && !anyOf(wordsWithin(c.title), employment)
		})
	}
	doubtful := slices.DeleteFunc(slices.Clone(t.states), func(c stateColumn) bool { return !doubtfulTitles[c.key] })
	if len(doubtful) > 0 && (certain || t.has(postal) || t.has(principalNames) || t.has(samNames)) {
		s = t.planDoubtful(doubtful, certain)
	}
	return s
}

// planDoubtful drops columns such as a postal "state", unless a value is an account's state.
func (t *table) planDoubtful(doubtful []stateColumn, besideCertain bool) survey {
	for i, c := range doubtful {
		// An address may say "No". Beside a certain column, only a word like "inactive" counts.
		if besideCertain && t.has(postal) && states[c.key] {
			doubtful[i].yes = unclear
		}
	}
	return survey{
		see: func(r row) {
			doubtful = slices.DeleteFunc(doubtful, func(c stateColumn) bool {
				cell := r.cell(c.column)
				_, speaks := c.read(cell)
				// NE is Nebraska, and not the Czech for no.
				return speaks && (len(cell) != 2 || cell != strings.ToUpper(cell))
			})
		},
		decide: func() error {
			for _, silent := range doubtful {
				t.states = slices.DeleteFunc(t.states, func(c stateColumn) bool { return c.column == silent.column })
			}
			return nil
		},
	}
}

func (t *table) chooseState() error {
	if strings.EqualFold(t.options.State, none) {
		return nil
	}
	title, values, named := strings.Cut(t.options.State, "=")
	c, err := t.chosen(trim(title), t.options.spell(OptionState))
	chosen := t.stateOf(c)
	if chosen.yes == unclear && hintsAtLeaving(c) && !anyOf(wordsWithin(c.title), states) {
		chosen.yes = isEnd
	}
	if named {
		chosen.active = map[string]bool{}
		for value := range strings.SplitSeq(values, ",") {
			chosen.active[stateWord(trim(value))] = true
		}
	}
	t.states = []stateColumn{chosen}
	return err
}

// stateWord is a cell as the tables have it: LOCKED_OUT is "locked out", and 1.0 is "1".
func stateWord(cell string) string {
	cell = storedNumber(cell)
	if point := strings.IndexAny(cell, ".,"); point > 0 && strings.Trim(cell[point+1:], "0") == "" {
		cell = cell[:point]
	}
	return separatorsAsSpaces.Replace(normalised(cell))
}

var separatorsAsSpaces = strings.NewReplacer("_", " ", "-", " ")

// read takes a cell for active or not, or, not ok, for neither.
func (c stateColumn) read(cell string) (on, ok bool) {
	switch {
	case c.active != nil:
		return c.active[stateWord(cell)], true
	case c.yes == isDeletion:
		return false, true
	case c.yes == isLockTime || cell == lockedForGood:
		return cell != lockedForGood, true
	case len(storedNumber(cell)) > maxState:
		return false, false
	}
	word := c.word(cell)
	switch {
	case c.yes == isControl:
		flags, err := strconv.ParseUint(word, 10, 32)
		return flags&2 == 0, err == nil
	case c.yes == isEnd && never[word]:
		return true, true
	case c.yes == isEnd:
		if passed, ok := c.dates.passed(cell); ok {
			return !passed, true
		}
		if yes[word] && anyOf(wordsWithin(c.title), expiring) {
			return false, false // it will end, but when?
		}
	}
	return c.readWord(word)
}

func (c stateColumn) word(cell string) string {
	word := stateWord(cell)
	if len(word) == 1 && int(word[0]-'0') < len(c.codes) {
		return c.codes[word[0]-'0']
	}
	return word
}

func (c stateColumn) readWord(word string) (on, ok bool) {
	reasonless, _, _ := strings.Cut(word, " (") // as in "blocked (limit)"
	switch {
	case active[word], present[word]:
		return true, true
	case inactive[reasonless], absent[reasonless]:
		return false, true
	case c.yes != unclear && (yes[word] || no[word]):
		return yes[word] == (c.yes == isActive), true
	}
	return false, false
}

// standing reports whether any column says that an account is not active.
func (t *table) standing(r row) (state standing, err error) {
	var silent column
	stated, asked := false, false
	for _, c := range t.states {
		cell := r.cell(c.column)
		flag := c.yes < isEnd
		asked = asked || flag
		if cell == "" && c.active == nil {
			if c.yes != isInactive && c.yes < isDeletion {
				silent = c.column
			}
			continue
		}
		one, err := t.standingIn(c, cell)
		if err != nil {
			return isOn, err
		}
		stated = stated || flag
		state = max(state, one)
	}
	switch {
	case state >= hasEnded:
	case !asked:
		err = t.saidElsewhere(r)
	case !stated && silent.number > 0:
		err = fmt.Errorf("%s: the cell is empty: write Yes for an active user or No for an inactive one; or %s",
			silent.title, t.askState(silent))
	}
	return state, err
}

func (t *table) standingIn(c stateColumn, cell string) (standing, error) {
	on, ok := c.read(cell)
	switch {
	case !ok && c.isEnd():
		why := "is not in a known date format"
		if c.dates.ends(cell) != nil {
			why = "may or may not have passed, depending on whether the day or the month comes first"
		}
		return isOn, fmt.Errorf("%s: %.40q %s: write dates such as 2027-03-31, or set %s to another column, or to none",
			c.title, storedNumber(cell), why, t.options.spell(OptionState))
	case !ok:
		return isOn, fmt.Errorf("%s: %.40q is neither Yes (active) nor No (inactive): %s",
			c.title, storedNumber(cell), t.askState(c.column))
	case on:
		return isOn, nil
	case c.isEnd() && c.active == nil && c.dates.ends(cell) != nil:
		return hasEnded, nil
	case c.active == nil && (c.word(cell) == "locked" || c.isLock() && t.options.State == ""):
		return isLocked, nil
	}
	return isOff, nil
}

// saidElsewhere keeps a leaver from becoming active because licet does not know the column.
func (t *table) saidElsewhere(r row) error {
	if t.options.State != "" {
		return nil
	}
	for at := range r.cells {
		c := column{number: at + 1}
		cell := r.cell(c)
		nameOrArea := c.number == t.name.number || c.number == t.area.number
		if cell == "" || len(cell) > maxState || nameOrArea || !inactive[strings.ToLower(cell)] {
			continue
		}
		c.title = t.cell(c)
		if !anyOf(wordsWithin(c.title), others) && !t.isState(c.number) {
			return fmt.Errorf("%.40s: %q suggests that the user is inactive: %s", c.title, cell, t.askState(c))
		}
	}
	return nil
}

func (t *table) askState(c column) string {
	return fmt.Sprintf("set %s to %.110q with the values that mean active, to another column, or to none",
		t.options.spell(OptionState), c.title+"=VALUE,VALUE")
}
