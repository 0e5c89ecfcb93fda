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
// A block is on a login or an e-mail address, and is stored under a hash of that name (NameHash). Take the account
// "jdoe" with the address john@example.com:
//
//	a block on          applies
//	john@example.com    yes, that is its address
//	john                no, that may be somebody else's login
//	jdoe                yes, that is its name
//	jdoe@example.com    yes, that is its name at its own domain
//	jdoe@other.example  no, that is a namesake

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
	// Equal names always match. In addition, a login x matches the address x@loginDomain. An empty loginDomain leaves
	// the domain to BlocksOn, which normally accepts any.
	isBlocked := func(loginDomain, hash string) bool {
		return slices.ContainsFunc(t.BlocksOn(t.CustomerOf(i.Contract), loginDomain, hash), chosen)
	}
	// A block that matched the account before still applies, whatever its name and domain are now.
	const anyDomain = ""
	if a.blockedNameHash != "" && isBlocked(anyDomain, a.blockedNameHash) {
		return a.blockedNameHash
	}
	// The address must match exactly (the table's first two lines), so pass a domain that no address has.
	const impossibleDomain = "@"
	if address != "" && isBlocked(impossibleDomain, NameHash(address)) {
		return NameHash(address)
	}
	// The name matches at the account's own domain (the last three lines). Without an address, the domain is "".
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
