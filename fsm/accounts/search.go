package accounts

import (
	"cmp"
	"iter"
	"slices"
	"sort"

	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/person"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// One sorted index serves all searches for accounts. An account has one entry for each search that finds it, and the
// entries of one search are adjacent.

// Term is the attribute by which FindAccounts searches.
type Term uint8

// The search terms for accounts.
const (
	// ListedIn finds the accounts that an identity provider sees when it lists an area through SCIM (rule A10).
	ListedIn Term = iota
	// WaitingIn finds the accounts that wait for a license in an area, longest waiting first.
	WaitingIn
	// WithEmail finds the accounts whose profile has an e-mail address, ignoring case.
	WithEmail
	// WithExternalID finds the accounts with a directory's permanent id; see idKey.
	WithExternalID
	// byIdleTime finds the active accounts, longest without a login first.
	byIdleTime
	// withLogin finds the accounts with a login on record.
	withLogin
	// QueuedIn finds those accounts of WaitingIn that get a free license automatically. The others have to wait for the
	// next directory sync (rule A11).
	QueuedIn
	// BlockedAsLogin finds the accounts that a block on a person has matched, by the person.LoginHash of its name.
	BlockedAsLogin
)

// searchEntry is an entry in the search index for accounts.
type searchEntry struct {
	// serial identifies the account's instance.
	serial uint64
	term   Term
	// text is the area, e-mail address or external id, if the term has one.
	text string
	// order sorts the matches. For WaitingIn and QueuedIn it is the order in which the accounts were blocked, and for
	// byIdleTime it is the time since which they have been idle.
	order      uint64
	accountKey string
}

func (a searchEntry) less(b searchEntry) bool {
	switch {
	case a.serial != b.serial:
		return a.serial < b.serial
	case a.term != b.term:
		return a.term < b.term
	case a.text != b.text:
		return a.text < b.text
	case a.order != b.order:
		return a.order < b.order
	}
	return a.accountKey < b.accountKey
}

// FindAccounts yields the accounts of an instance that match a term. It jumps over the given number
// of matches without reading them.
func (t *Tables) FindAccounts(serial uint64, term Term, text string, skip int) iter.Seq[*Account] {
	switch term {
	case WithEmail:
		text = plain.Lower(text)
	case WithExternalID:
		text = idKey(text)
	}
	entries := t.accountTerms.Keys
	from := searchEntry{serial: serial, term: term, text: text}
	inRange := true
	if skip != 0 {
		start := t.countEntriesBefore(from) + min(skip, entries.Len()) // min prevents an overflow
		from, inRange = entries.GetAt(start)
	}
	return func(yield func(*Account) bool) {
		if !inRange {
			return // skip leads past the end of the index
		}
		entries.Ascend(from, func(entry searchEntry) bool {
			if entry.serial != serial || entry.term != term || entry.text != text {
				return false
			}
			a := t.AccountTable.Row(entry.accountKey)
			return yield(a)
		})
	}
}

// appendSearchEntries appends the account's index entries. A nil account has none.
func (a *Account) appendSearchEntries(entries []searchEntry, key string) []searchEntry {
	if a == nil {
		return entries
	}
	add := func(term Term, text string, order uint64) {
		entries = append(entries, searchEntry{serial: a.Serial, term: term, text: text, order: order, accountKey: key})
	}
	for _, area := range a.listedAreasOrOwn() {
		add(ListedIn, area, 0)
	}
	if a.isQueued() {
		add(QueuedIn, a.Area, a.BlockedSeq)
	}
	if a.Blocked == BlockedByLimit {
		add(WaitingIn, a.Area, a.BlockedSeq)
	}
	if a.Active() {
		add(byIdleTime, "", idleSearchEntry(a.Serial, a.idleSinceMs()).order)
	}
	if a.LastLoginDayMs != 0 {
		add(withLogin, "", 0)
	}
	if id := a.Profile.GetExternalId(); id != "" {
		add(WithExternalID, idKey(id), 0)
	}
	if a.blockedNameHash != "" {
		add(BlockedAsLogin, person.LoginHash(a.blockedNameHash), 0)
	}
	for _, email := range a.Profile.GetEmails() {
		add(WithEmail, plain.Lower(email.Value), 0)
	}
	return entries
}

// indexAccount updates the search index when next replaces old. Either may be nil.
func (s *State) indexAccount(key string, old, next *Account) {
	const usualEntries = 4
	before := old.appendSearchEntries(make([]searchEntry, 0, usualEntries), key)
	after := next.appendSearchEntries(make([]searchEntry, 0, usualEntries), key)
	for _, entry := range before {
		if !slices.Contains(after, entry) {
			s.RemoveKey(&s.accountTerms, entry)
		}
	}
	for _, entry := range after {
		if !slices.Contains(before, entry) {
			s.AddKey(&s.accountTerms, entry)
		}
	}
	s.indexRemoval(store.Remove, key, old)
	s.indexRemoval(store.Add, key, next)
	// Update what is derived from the index: when the instance next blocks an account for being idle too long, and
	// whether it has queued accounts that could get a free license.
	serial := cmp.Or(next, old).Serial
	s.ScheduleDormancy(serial)
	if old.isQueued() != next.isQueued() {
		if i, ok := s.InstanceTable.Get(serial); ok {
			s.indexReviewCandidate(i)
		}
	}
}

// countEntriesBefore counts the index entries before from, without visiting them.
func (t *Tables) countEntriesBefore(from searchEntry) int {
	entries := t.accountTerms.Keys
	return sort.Search(entries.Len(), func(index int) bool {
		entry, _ := entries.GetAt(index)
		return !entry.less(from)
	})
}

// countEntriesBetween counts the index entries in a range that includes from and excludes to.
func (t *Tables) countEntriesBetween(from, to searchEntry) uint64 {
	return uint64(t.countEntriesBefore(to) - t.countEntriesBefore(from)) //nolint:gosec // G115: a count is not negative
}

// CountAccounts returns how many accounts of an instance match a term for an area, without reading them.
func (t *Tables) CountAccounts(serial uint64, term Term, area string) uint64 {
	from := searchEntry{serial: serial, term: term, text: area}
	to := searchEntry{serial: serial, term: term, text: area + "\x00"} // the lowest text above area
	return t.countEntriesBetween(from, to)
}

// hasAccountsWith reports whether any account of an instance matches a term.
func (t *Tables) hasAccountsWith(serial uint64, term Term) bool {
	first, ok := store.FirstFrom(t.accountTerms, searchEntry{serial: serial, term: term})
	return ok && first.serial == serial && first.term == term
}

// accountsWithExternalID returns an instance's accounts with the given permanent id. There is usually one at most.
func (t *Tables) accountsWithExternalID(serial uint64, id string) []*Account {
	if id == "" {
		return nil
	}
	list := slices.Collect(t.FindAccounts(serial, WithExternalID, id, 0))
	if !t.HasRule(rules.DirectoriesDecide) {
		return slices.DeleteFunc(list, func(a *Account) bool { return a.Profile.ExternalId != id })
	}
	return list
}

// OnlyAccountWithEmail returns the account of an instance that has an e-mail address. It returns nil if no
// account has the address, or if several do.
func (t *Tables) OnlyAccountWithEmail(serial uint64, email string) *Account {
	if found := lists.UpTo(2, t.FindAccounts(serial, WithEmail, email, 0)); len(found) == 1 {
		return found[0]
	}
	return nil
}

// AccountsOfPerson returns a person's accounts, at most one in each instance. An account matches if one of
// the spellings is its name, or is an e-mail address that no other account of the instance has.
func (t *Tables) AccountsOfPerson(spellings []string) (list []*Account) {
	for _, i := range t.ListedInstances() {
		for _, name := range t.LoginDomainOf(t.CustomerOf(i.Contract)).Spellings(spellings...) {
			a := t.accountNamed(i.Serial, name)
			if a == nil {
				a = t.OnlyAccountWithEmail(i.Serial, name)
			}
			if a != nil {
				list = append(list, a)
				break
			}
		}
	}
	return list
}
