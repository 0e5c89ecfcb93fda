package accounts

import (
	"slices"
	"strings"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/store"
)

// When an administrator blocks a person, that person's accounts lose their licenses. An account is a named user of an
// installed application (an instance). This file decides whether a block applies to an account.
//
// A block is on a login ("jdoe") or an e-mail address ("jdoe@example.com"), and is stored by its NameHash. That is the
// hash of the login, followed by the hash of the domain if there is one. BlocksOn can therefore match a login with an
// address, in either direction. Equal names always match, and its argument loginDomain decides the rest:
//
//	loginDomain    the login jdoe is the same person as
//	""             jdoe at any domain (except for a cluster-wide block, if several customers are hosted)
//	"example.com"  jdoe@example.com only
//	"@"            no address, because no address has that domain

// anyBlock makes BlockedNameHash consider all blocks.
func anyBlock(*Block) bool { return true }

// BlockedNameHash returns the NameHash under which an account is blocked, or "" if it isn't. Only blocks for which
// chosen returns true count. It tries the hash under which the account was blocked before, which outlasts a renaming,
// then the account's e-mail address, and then its name.
func (t *Tables) BlockedNameHash(i *Instance, a *Account, chosen func(*Block) bool) string {
	if t.BlockTable.Len() == 0 {
		return ""
	}
	address := t.unsharedAddress(i, a)
	isBlocked := func(loginDomain, hash string) bool {
		return slices.ContainsFunc(t.BlocksOn(t.CustomerOf(i.Contract), loginDomain, hash), chosen)
	}
	const anyDomain = ""
	if a.blockedNameHash != "" && isBlocked(anyDomain, a.blockedNameHash) {
		return a.blockedNameHash
	}
	// The address must match exactly: a block on the login jdoe doesn't apply to an account "john" with the address
	// jdoe@example.com.
	const impossibleDomain = "@"
	if address != "" && isBlocked(impossibleDomain, NameHash(address)) {
		return NameHash(address)
	}
	// The address tells namesakes apart. An account "jdoe" with the address john@example.com matches a block on jdoe or
	// jdoe@example.com, but not one on jdoe@other.example. Without an address, the domain is "".
	_, accountDomain, _ := strings.Cut(address, "@")
	if isBlocked(accountDomain, NameHash(a.Name)) {
		return NameHash(a.Name)
	}
	return ""
}

// unsharedAddress returns an account's main e-mail address, unless another account has it too. Its other addresses
// don't count, because a colleague often takes over the mail of somebody who has left.
func (t *Tables) unsharedAddress(i *Instance, a *Account) string {
	emails := a.Profile.GetEmails()
	if len(emails) == 0 {
		return ""
	}
	address := mainAddress(emails)
	for other := range t.FindAccounts(i.Serial, WithEmail, address, 0) {
		if other.key() != a.key() && mainAddress(other.Profile.Emails) == address {
			return ""
		}
	}
	return address
}

// mainAddress returns the primary address, or else the first one, in lower case.
func mainAddress(emails []*fsmpb.Email) string {
	if i := slices.IndexFunc(emails, (*fsmpb.Email).GetPrimary); i >= 0 {
		return plain.Lower(emails[i].Value)
	}
	return plain.Lower(emails[0].Value)
}

// blockedPersonRefusal refuses to give a license to a blocked person's account, which needn't be stored yet.
func (t *Tables) blockedPersonRefusal(i *Instance, a *Account) *fsmpb.Refusal {
	if t.BlockedNameHash(i, a, anyBlock) == "" {
		return nil
	}
	return refusals.New(refusals.PersonBlocked, "serial", i.Serial, "user", a.Name)
}

// ApplyBlock blocks the account of a person who is blocked. It only has to store the account again, because
// storeAndCountAccount looks for a matching block and then marks the account as BlockedByAdmin.
func (s *State) ApplyBlock(i *Instance, a *Account) {
	next := store.Edit(a)
	if a.Blocked != BlockedByAdmin {
		next.ChangedMs = s.Now.WallMs
	}
	s.storeAndCountAccount(i, a, next)
}
