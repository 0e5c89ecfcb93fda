package fsm

import (
	"slices"
)

// People search leases and accounts by terms: a user, a project, an address. Each of the two tables has one index of
// all its terms, in which the rows of a term stand together and in order. A new way to search is a new term.

// leaseTerm has the hash of a user or a project, so whoever searches compares the lease, too.
type leaseTerm struct{ hash, id uint64 }

func (a leaseTerm) less(b leaseTerm) bool { return a.hash < b.hash || a.hash == b.hash && a.id < b.id }

// leasesWith visits the leases that may have a term, from the one after a number on.
func (t *tables) leasesWith(term string, after uint64, visit func(id uint64) bool) {
	from := leaseTerm{hash64(term), after + 1}
	t.leaseTerms.keys.Ascend(from, func(k leaseTerm) bool { return k.hash == from.hash && visit(k.id) })
}

// Term says by what accounts are searched.
type Term uint8

// The terms of accounts.
const (
	InArea Term = iota
	// WaitingIn an area are those whom the limit blocked, the longest waiting first.
	WaitingIn
	WithEmail
	WithExternalID
)

type accountTerm struct {
	serial uint64
	term   Term
	text   string
	place  uint64
	// key is the account's.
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

// appendTerms adds the terms of an account, if there is one.
func (a *Account) appendTerms(terms []accountTerm, key string) []accountTerm {
	if a == nil {
		return terms
	}
	terms = append(terms, accountTerm{a.Serial, InArea, a.Area, 0, key})
	if a.Blocked == blockedByLimit {
		terms = append(terms, accountTerm{a.Serial, WaitingIn, a.Area, a.BlockedSeq, key})
	}
	if id := a.Profile.GetExternalId(); id != "" {
		terms = append(terms, accountTerm{a.Serial, WithExternalID, id, 0, key})
	}
	for _, email := range a.Profile.GetEmails() {
		terms = append(terms, accountTerm{a.Serial, WithEmail, lower(email.Value), 0, key})
	}
	return terms
}

// indexAccount follows a change of the account with a key; either side may be nil.
func (t *tables) indexAccount(key string, old, next *Account) {
	before, after := old.appendTerms(make([]accountTerm, 0, 4), key), next.appendTerms(make([]accountTerm, 0, 4), key)
	if slices.Equal(before, after) {
		return
	}
	for _, k := range before {
		t.accountTerms.keys.Delete(k)
	}
	for _, k := range after {
		t.accountTerms.keys.Set(k)
	}
}

// FindAccounts yields the accounts of an instance that have a term, without the first skip of them, which cost nothing.
func (v *View) FindAccounts(serial uint64, term Term, text string, skip int) func(yield func(*Account) bool) {
	if term == WithEmail {
		text = lower(text)
	}
	all, from := v.accountTerms.keys, accountTerm{serial: serial, term: term, text: text}
	return func(yield func(*Account) bool) {
		place := 0
		for end := all.Len(); place < end; {
			middle := (place + end) / 2
			if k, _ := all.GetAt(middle); k.less(from) {
				place = middle + 1
			} else {
				end = middle
			}
		}
		first, ok := all.GetAt(place + min(skip, all.Len()))
		if !ok {
			return
		}
		all.Ascend(first, func(k accountTerm) bool {
			a, _ := v.accounts.get(k.key)
			return k.serial == serial && k.term == term && k.text == text && yield(a)
		})
	}
}
