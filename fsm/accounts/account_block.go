package accounts

import (
	"slices"
	"strings"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/person"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/store"
)

// A block takes the licenses of the person's accounts. Take the account "jdoe" with the address john@example.com:
//
//	a block on          applies
//	john@example.com    yes, that is its address
//	john                no, that may be somebody else's login
//	jdoe                yes, that is its name
//	jdoe@example.com    yes, that is its name at its own domain
//	jdoe@other.example  no, that is a namesake

// BlocksOnAccount returns the blocks on an account's person, and the person.Hash under which they are blocked, or "". It
// tries the hash under which the account was blocked before, which outlasts a renaming, then the account's e-mail
// address, and then its name. Of these, it returns the first that has a block in force, or else the one whose block
// starts first.
func (t *Tables) BlocksOnAccount(i *Instance, a *Account) (list Blocks, nameHash string) {
	if t.BlockTable.Len() == 0 {
		return nil, ""
	}
	// Equal names always match. In addition, a login x matches the address x@loginDomain. An empty loginDomain means
	// the company's.
	try := func(loginDomain person.Domain, hash string) {
		found := t.BlocksOn(t.CustomerOf(i.Contract), loginDomain, hash)
		startsEarlier := found.InForce(t.Now.WallMs) || found.AccessEndsMs() < list.AccessEndsMs()
		if startsEarlier && !list.InForce(t.Now.WallMs) {
			nameHash = hash
		}
		list = append(list, found...)
	}
	// A block that matched the account before still applies, whatever its name and domain are now.
	if a.blockedNameHash != "" {
		try("", a.blockedNameHash)
	}
	// The address must match exactly (the table's first two lines), so pass a domain that no address has.
	address := t.unsharedAddress(i, a)
	if address != "" {
		try("@", person.Hash(address))
	}
	// The name matches at the account's own domain (the last three lines). Without an address, the domain is "".
	_, accountDomain, _ := strings.Cut(address, "@")
	try(person.Domain(accountDomain), person.Hash(a.Name))
	return list, nameHash
}

// AccountAccessEndsMs is Blocks.AccessEndsMs for a stored account. It costs nothing if no block has matched that.
func (t *Tables) AccountAccessEndsMs(a *Account) int64 {
	if a.blockedNameHash == "" {
		return NoEnd
	}
	i, _ := t.InstanceTable.Get(a.Serial)
	list, _ := t.BlocksOnAccount(i, a)
	return list.AccessEndsMs()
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
	primary := slices.IndexFunc(emails, (*fsmpb.Email).GetPrimary)
	return plain.Lower(emails[max(primary, 0)].Value)
}

// blockedPersonRefusal refuses to give a license to a blocked person's account, which needn't be stored yet.
func (t *Tables) blockedPersonRefusal(i *Instance, a *Account) *fsmpb.Refusal {
	if list, _ := t.BlocksOnAccount(i, a); !list.InForce(t.Now.WallMs) {
		return nil
	}
	return refusals.New(refusals.PersonBlocked, "serial", i.Serial, "user", a.Name)
}

// ApplyBlock applies a person's blocks to their account. It only has to store the account again, because
// storeAndCountAccount looks for matching blocks. One that is in force marks the account as BlockedByAdmin. A scheduled
// one only leaves its hash, so that it finds the account after a renaming.
func (s *State) ApplyBlock(a *Account) {
	i, _ := s.InstanceTable.Get(a.Serial)
	next := store.Edit(a)
	if a.Blocked != BlockedByAdmin && s.blockedPersonRefusal(i, a) != nil {
		next.ChangedMs = s.Now.WallMs
	}
	s.storeAndCountAccount(i, a, next)
}
