package accountlist

import (
	"cmp"
	"slices"
	"strings"
	"time"
)

// lockedForGood is the time of a lock that only an administrator lifts, in LDAP's password policy.
const lockedForGood = "000001010000Z"

// Marks are the attributes by which LDAP directories say that somebody has left.
var Marks = []string{
	"userAccountControl", "accountExpires", "msDS-UserAccountDisabled", "nsAccountLock", "krbPrincipalExpiration",
	"pwdAccountLockedTime", "pwdEndTime", "shadowExpire", "loginDisabled", "loginExpirationTime", "ds-pwp-account-disabled",
}

// HasLeft reports whether the value of an attribute in Marks means that the person has left. It reads the
// value as it would in a column of a list.
func HasLeft(attribute, value string, now time.Time) bool {
	on, ok := stateOf(column{title: attribute, key: key(attribute)}, now, excelEpoch).read(value)
	return ok && !on
}

func stateOf(c column, now, epoch time.Time) stateColumn {
	yes, _ := meaningOf(c)
	if c.key == "shadowexpire" {
		epoch = unixEpoch
	}
	return stateColumn{column: c, yes: yes, dates: &calendar{now: now, epoch: epoch}}
}

func (t *table) stateOf(c column) stateColumn {
	state := stateOf(c, cmp.Or(t.options.now, time.Now()), cmp.Or(t.epoch, excelEpoch))
	if t.isOneLogin() {
		state.codes = oneLoginCodes[c.key]
	}
	return state
}

func (t *table) isOneLogin() bool {
	return t.has(oneLoginTitles) || len(t.called("status")) > 0 && len(t.called("state")) > 0 && !t.has(postal)
}

// isEndTitle reports whether a title names the end of an account or of an employment, and nothing else.
func isEndTitle(title string) bool {
	ignored := func(word string) bool { return fillers[word] || employment[word] || dateWords[word] }
	words := slices.DeleteFunc(wordsWithin(bare(title)), ignored)
	return endings[strings.Join(words, " ")] || joinedEnding().MatchString(key(title))
}

// planDates learns from a column's dates whether the day or the month comes first. A column that the user named may turn out to have dates.
func (t *table) planDates() (s survey, err error) {
	named := t.options.State != "" && len(t.states) == 1 && t.states[0].yes == unclear
	if named || slices.ContainsFunc(t.states, stateColumn.isEnd) {
		s.see = func(r row) {
			for i, c := range t.states {
				if (named || c.isEnd()) && c.dates.ends(r.cell(c.column)) != nil {
					t.states[i].yes = isEnd
				}
			}
		}
	}
	return s, nil
}

// leftAside are the columns that are not read, although their titles could be those of a mark for leavers.
func (t *table) leftAside() (aside []stateColumn) {
	if t.options.people || strings.EqualFold(t.options.State, none) {
		return nil
	}
	for _, c := range t.columns {
		_, about := meaningOf(c)
		suspect := about && !doubtfulTitles[c.key] || hintsAtLeaving(c)
		if suspect && c != t.name && !t.isState(c.number) {
			aside = append(aside, t.stateOf(c))
		}
	}
	return aside
}

func hintsAtLeaving(c column) bool {
	words := wordsWithin(c.title)
	hints := anyOf(words, leaving) || anyOf(words, inactive) || leavingStem().MatchString(c.key)
	return lockOuts[c.key] || hints && !anyOf(words, others) && !strings.Contains(c.key, "passw")
}

func (t *table) isState(number int) bool {
	return slices.ContainsFunc(t.states, func(c stateColumn) bool { return c.number == number })
}

// watch adds a note about an ignored column, the first time that the column says something about an active
// account.
func (x *reading) watch(r row) {
	x.aside = slices.DeleteFunc(x.aside, func(c stateColumn) bool {
		cell := r.cell(c.column)
		on, ok := c.read(cell)
		// Whether a no is harmless depends on the title: it is under "Offboarded", and not under "Mailbox enabled".
		harmless := never[stateWord(cell)] || no[stateWord(cell)]
		if words := wordsWithin(c.title); anyOf(words, active) || anyOf(words, states) {
			harmless = yes[stateWord(cell)]
		} else if c.key == "sambaacctflags" {
			harmless = !strings.Contains(cell, "D")
		}
		if cell == "" || ok && on || !ok && harmless {
			return false
		}
		x.note("the column %v was ignored, but may mark people who have left: line %d has %.40q for an active user. "+
			"If it does, select it with %s",
			c.column, r.line, storedNumber(cell), x.options.spell(OptionState))
		return true
	})
}

// settleLocked decides what "locked" means. A list that has another way to mark leavers uses it for those who mistyped a password.
func (x *reading) settleLocked() {
	if len(x.locked) == 0 {
		return
	}
	meaning := "stay active, because the list marks people who have left in another way"
	first := x.accounts[x.locked[0]].Line
	if !x.isOneLogin() && !slices.ContainsFunc(x.accounts, func(a Account) bool { return a.Blocked }) {
		meaning = "count as inactive"
		for _, at := range x.locked {
			x.accounts[at].Blocked = true
		}
	}
	x.note("people who are locked %s: %d, the first in line %d. "+
		"If that is wrong, list the values that mean active with %s",
		meaning, len(x.locked), first, x.options.spell(OptionState))
}
