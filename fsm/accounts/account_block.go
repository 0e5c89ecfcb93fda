package accounts

import (
	"cmp"
	"slices"
	"strings"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/person"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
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
//
// With a company login domain, each login means the address at that domain, so a block on john can apply too. Only an
// account such as "kim" with the address kim@contractor.example stays a person of that other domain.

// BlocksOnAccount returns the blocks on an account's person, and the hash under which they are blocked, or "". It
// tries the hash under which the account was blocked before, which outlasts a renaming, then the account's e-mail
// address, and then its name. Of these, it returns the first that has a block in force, or else the one whose block
// starts first.
func (t *Tables) BlocksOnAccount(i *Instance, a *Account) (list Blocks, nameHash string) {
	if t.BlockTable.Len() == 0 {
		return nil, ""
	}
	customer := t.CustomerOf(i.Contract)
	// Equal names always match. In addition, a login x matches the address x@loginDomain. An empty loginDomain means
	// the company's.
	try := func(loginDomain person.Domain, hash string, skip func(*Block) bool) {
		found := t.BlocksOn(customer, loginDomain, hash)
		if skip != nil {
			found = slices.DeleteFunc(found, skip)
		}
		startsEarlier := found.InForce(t.Now.WallMs) || found.AccessEndsMs() < list.AccessEndsMs()
		if startsEarlier && !list.InForce(t.Now.WallMs) {
			nameHash = hash
		}
		list = append(list, found...)
	}

	// A block that matched the account before still applies, whatever its name and domain are now.
	if a.blockedNameHash != "" {
		try("", a.blockedNameHash, a.isNamesakeOf)
	}
	for _, name := range a.FormerNames {
		try("", person.Hash(name), func(b *Block) bool { return !a.isKnownTo(b) })
	}
	// The address must match exactly (the table's first two lines), so pass a domain that no address has.
	address := t.unsharedAddress(i, a)
	if address != "" {
		try("@", person.Hash(address), nil)
	}
	// The name matches at the account's own domain (the last three lines). Without an address, the domain is "".
	login, domain, _ := strings.Cut(address, "@")
	if address != "" && login != plain.Lower(a.Name) {
		domain = cmp.Or(string(t.LoginDomainOf(customer)), domain)
	}
	// An account's own domain says nothing about whose login a block means, unless the account has that login.
	isGuess := func(b *Block) bool {
		return b.Exact && person.IsAddress(a.Name) && !slices.Contains(t.BlocksOnUser(customer, a.Name), b)
	}
	try(person.Domain(domain), person.Hash(a.Name), isGuess)
	return list, nameHash
}

// idHash returns the account's entry in BlockRecord.PersonIds.
func (a *Account) idHash() string {
	id := a.Profile.GetExternalId()
	if id == "" || id == base.ErasedName {
		return ""
	}
	return person.Hash(id)
}

// isKnownTo reports whether the permanent ids show that a block is meant for the account's person.
func (a *Account) isKnownTo(b *Block) bool {
	return a.idHash() != "" && slices.Contains(b.PersonIds, a.idHash())
}

// isNamesakeOf reports whether the permanent ids show that a block is meant for somebody else (rule A12).
func (a *Account) isNamesakeOf(b *Block) bool {
	return len(b.PersonIds) > 0 && !slices.Contains(b.PersonIds, "") && a.idHash() != "" && !a.isKnownTo(b)
}

// CarriesBlock reports whether an administrator's block, or a last day, would be lost if a new account with the same
// name replaced this one (rules A3, A4).
func (t *Tables) CarriesBlock(a *Account) bool {
	return t.HasRule(rules.BlocksOutlastNewIDs) && t.HoldsBlock(a)
}

// HoldsBlock is CarriesBlock under any revision of the rules.
func (t *Tables) HoldsBlock(a *Account) bool {
	i := t.InstanceTable.Row(a.Serial)
	return a.HasOwnBlock() || a.blockedNameHash != "" && !t.isNameOfBlockedPerson(i, a.Name)
}

// isTargetOfBlock reports whether a block or a last day is meant for the account's person, and not for a namesake.
func (t *Tables) isTargetOfBlock(a *Account) bool {
	i := t.InstanceTable.Row(a.Serial)
	blocks, _ := t.BlocksOnAccount(i, a)
	return t.HoldsBlock(a) || slices.ContainsFunc(blocks, func(b *Block) bool { return !a.isNamesakeOf(b) })
}

// leaveBlockedName handles an account that was blocked only for its name, and has got another one. Its permanent id
// says that it is a namesake's, but the blocked person may have got a new id. So an administrator decides (rule A12).
func (s *State) leaveBlockedName(i *Instance, a *Account) {
	if s.HasRule(rules.BlocksOutlastNewIDs) && s.BlocksOn(s.CustomerOf(i.Contract), "", a.blockedNameHash) != nil {
		a.blockedByHand = true
		return
	}
	s.setBlockReason(a, BlockedByLimit)
}

// maxPersonIDs bounds the ids in a block. Any further ones count as unknown.
const maxPersonIDs = 16

// IdentifyBlocked records whose accounts the block with a key is meant for (rule A12).
func (s *State) IdentifyBlocked(key string, covered []*Account) {
	b, ok := s.BlockTable.Get(key)
	if !ok || !s.HasRule(rules.DirectoriesDecide) {
		return
	}
	record := store.Clone(b.BlockRecord)
	record.PersonIds = lists.SortedSet(append(record.PersonIds, lists.Map(covered, (*Account).idHash)...))
	if len(record.PersonIds) > maxPersonIDs {
		record.PersonIds = append(record.PersonIds[:maxPersonIDs], "")
	}
	s.SetBlock(record)
}

// keepIdentified runs before next replaces old. The account stays the same person's, even with another permanent id.
func (s *State) keepIdentified(i *Instance, old, next *Account) {
	blocks, _ := s.BlocksOnAccount(i, old)
	for _, b := range blocks {
		if old.isKnownTo(b) {
			s.IdentifyBlocked(b.Key(), []*Account{next})
		}
	}
}

// AccountAccessEndsMs is Blocks.AccessEndsMs for a stored account. It costs nothing if no block has matched that.
func (t *Tables) AccountAccessEndsMs(a *Account) int64 {
	if a.blockedNameHash == "" {
		return NoEnd
	}
	i := t.InstanceTable.Row(a.Serial)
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
	i := s.InstanceTable.Row(a.Serial)
	next := store.Edit(a)
	if _, hash := s.BlocksOnAccount(i, a); hash == "" {
		next.blockedNameHash = "" // after a lift, the account stays blocked until the directory lists it again
	}
	if a.Blocked != BlockedByAdmin && s.blockedPersonRefusal(i, a) != nil {
		next.ChangedMs = s.Now.WallMs
	}
	s.storeAndCountAccount(i, a, next)
}
