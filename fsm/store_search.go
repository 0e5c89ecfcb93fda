package fsm

import (
	"cmp"
	"hash/fnv"
	"iter"
	"slices"
	"sort"
)

// Leases and accounts can be searched by a term, such as a user, project or e-mail address. Each of
// the two tables has one index for all its terms, sorted by term and then by row. To add a way to
// search, add a term.

// leaseTerm indexes a lease by the hash of its user or project. Hashes can collide, so a search
// must also compare the lease.
type leaseTerm struct{ hash, id uint64 }

// termOf hashes with FNV-1a, which is cheaper than hash64. Whoever makes names collide gains nothing: he could as well
// take all his leases under the name itself.
func termOf(name string, id uint64) leaseTerm {
	hash := fnv.New64a()
	_, _ = hash.Write([]byte(name)) // it never fails
	return leaseTerm{hash.Sum64(), id}
}

// termRun is how many consecutive lease ids are sorted together. New leases thus change a few nodes of the index that
// are in the processor's cache, and not one each, anywhere. A search looks once into each run that still has a lease.
const termRun = 2048

func (a leaseTerm) less(b leaseTerm) bool {
	if a.hash != b.hash && a.id/termRun == b.id/termRun {
		return a.hash < b.hash
	}
	return a.id < b.id
}

// leasesWith yields the leases whose user or project has the same hash as term, in id order and
// starting after the given id.
func (t *tables) leasesWith(term string, after uint64) iter.Seq[*Lease] {
	return func(yield func(*Lease) bool) {
		for want := termOf(term, after+1); ; {
			k, found := t.leaseTerms.from(want)
			switch run := k.id - k.id%termRun; {
			case !found:
				return
			case k.hash == want.hash:
				if l, _ := t.leases.get(k.id); !yield(l) {
					return
				}
				want.id = k.id + 1
			case k.hash < want.hash:
				want.id = run
			default:
				want.id = run + termRun
			}
		}
	}
}

// Term is the attribute by which FindAccounts searches.
type Term uint8

// The search terms for accounts.
const (
	InArea Term = iota
	// WaitingIn finds the accounts that wait for a seat in an area, longest waiting first.
	WaitingIn
	WithEmail
	WithExternalID
	// idle finds the active accounts, longest without a login first.
	idle
	// loggedIn finds the accounts with a login on record.
	loggedIn
)

type accountTerm struct {
	serial uint64
	term   Term
	text   string
	place  uint64
	// key is the account's key in the accounts table.
	key string
}

func (a accountTerm) less(b accountTerm) bool {
	switch {
	case a.serial != b.serial:
		return a.serial < b.serial
	case a.term != b.term:
		return a.term < b.term
	case a.text != b.text:
		return a.text < b.text
	case a.place != b.place:
		return a.place < b.place
	}
	return a.key < b.key
}

// appendTerms appends the account's index entries. A nil account has none.
func (a *Account) appendTerms(terms []accountTerm, key string) []accountTerm {
	if a == nil {
		return terms
	}
	terms = append(terms, accountTerm{a.Serial, InArea, a.Area, 0, key})
	if a.Blocked == blockedByLimit {
		terms = append(terms, accountTerm{a.Serial, WaitingIn, a.Area, a.BlockedSeq, key})
	}
	if a.Active() {
		term := idleTerm(a.Serial, a.idleFromMs())
		term.key = key
		terms = append(terms, term)
	}
	if a.LoginMs != 0 {
		terms = append(terms, accountTerm{serial: a.Serial, term: loggedIn, key: key})
	}
	if id := a.Profile.GetExternalId(); id != "" {
		terms = append(terms, accountTerm{a.Serial, WithExternalID, id, 0, key})
	}
	for _, email := range a.Profile.GetEmails() {
		terms = append(terms, accountTerm{a.Serial, WithEmail, lower(email.Value), 0, key})
	}
	return terms
}

// indexAccount updates the search index when next replaces old. Either may be nil.
func (t *tables) indexAccount(key string, old, next *Account) {
	before, after := old.appendTerms(make([]accountTerm, 0, 4), key), next.appendTerms(make([]accountTerm, 0, 4), key)
	for _, k := range before {
		if !slices.Contains(after, k) {
			t.accountTerms.keys.Delete(k)
		}
	}
	for _, k := range after {
		if !slices.Contains(before, k) {
			t.accountTerms.keys.Set(k)
		}
	}
	t.scheduleDormancy(cmp.Or(next, old).Serial)
}

// termsBefore counts the index entries before from, without visiting them.
func (t *tables) termsBefore(from accountTerm) int {
	all := t.accountTerms.keys
	return sort.Search(all.Len(), func(place int) bool {
		k, _ := all.GetAt(place)
		return !k.less(from)
	})
}

// withExternalID returns an instance's accounts with the given permanent id. There is usually one
// at most.
func (t *tables) withExternalID(serial uint64, id string) []*Account {
	if id == "" {
		return nil
	}
	return slices.Collect(t.FindAccounts(serial, WithExternalID, id, 0))
}

// FindAccounts yields the accounts of an instance that match a term. It jumps over the given number
// of matches without reading them.
func (t *tables) FindAccounts(serial uint64, term Term, text string, skip int) iter.Seq[*Account] {
	if term == WithEmail {
		text = lower(text)
	}
	all, from, some := t.accountTerms.keys, accountTerm{serial: serial, term: term, text: text}, true
	if skip != 0 {
		from, some = all.GetAt(t.termsBefore(from) + min(skip, all.Len()))
	}
	return func(yield func(*Account) bool) {
		all.Ascend(from, func(k accountTerm) bool {
			if !some || k.serial != serial || k.term != term || k.text != text {
				return false
			}
			a, _ := t.accounts.get(k.key)
			return yield(a)
		})
	}
}
