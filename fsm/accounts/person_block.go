package accounts

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"slices"
	"strings"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/store"
)

// Block keeps a person out of all pools and instances, or out of one customer's (rule R7). It is immutable.
type Block struct {
	*fsmpb.BlockRecord
	store.Hashed
}

// Message implements store.Row.
func (b *Block) Message(*store.Encoder) (store.RecordKind, store.Message) {
	return store.KindBlock, b.BlockRecord
}

// hashLen is the length of the hash of a customer, a login or a domain, in hex digits. Blocks are stored by hash, so
// that they still work after the person's name has been erased.
const hashLen = 20

func hashOf(text string) string {
	sum := sha256.Sum256([]byte(text))
	return hex.EncodeToString(sum[:hashLen/2])
}

// NameHash returns the hash of a user's login, followed by that of the domain if the name is an e-mail address.
func NameHash(user string) string {
	login, domain, isAddress := strings.Cut(plain.Lower(user), "@")
	if !isAddress {
		return hashOf(login)
	}
	return hashOf(login) + hashOf(domain)
}

// BlockKey returns a key of BlockTable. With an empty hash, it returns the prefix of a customer's keys.
func BlockKey(customer, hash string) string { return hashOf(customer) + hash }

// SetBlock stores a block.
func (s *State) SetBlock(r *fsmpb.BlockRecord) {
	s.BlockTable.Set(&s.Checksum, BlockKey(r.Customer, r.Hash), &Block{BlockRecord: r})
}

// LoadBlock validates and stores a block from a snapshot.
func (s *State) LoadBlock(r *fsmpb.BlockRecord) error {
	if len(r.Hash) < hashLen {
		return store.Damaged(fmt.Errorf("a block has a hash of %d bytes", len(r.Hash)))
	}
	s.SetBlock(r)
	return nil
}

// Blocks returns up to limit of the view's blocks whose keys come after the given one, with one for each person.
func (t *Tables) Blocks(after string, limit int) []*Block {
	from := after + "\x00" // the lowest key above after
	if t.OnlyCustomer != "" {
		from = max(from, BlockKey(t.OnlyCustomer, ""))
	}
	inView := func(b *Block) bool { return t.OnlyCustomer == "" || b.Customer == t.OnlyCustomer }
	isMainSpelling := func(b *Block) bool { return !b.Respelled }
	return lists.UpTo(limit, lists.Where(store.RowsWhile(t.BlockTable, from, inView), isMainSpelling))
}

// BlocksOn returns the blocks that match a NameHash at a customer, who may be "". As in an access rule, a login
// stands for its address at loginDomain, or at any domain if that is empty (rule W1).
func (t *Tables) BlocksOn(customer, loginDomain, hash string) (list []*Block) {
	loginHash := hash[:min(len(hash), hashLen)]
	// Look at the blocks for the whole cluster, whose owner is "", and then at the customer's.
	for _, owner := range slices.Compact([]string{"", customer}) {
		for b := range store.RowsUnder(t.BlockTable, BlockKey(owner, loginHash)) {
			// At a hosted customer, to whom quotas apply, a block for the whole cluster doesn't match across domains:
			// the customer's jdoe is not the vendor's jdoe@vendor.example (rule M7).
			anyDomain := loginDomain == "" && (owner == customer || !t.QuotasApplyTo(customer, roles.Scope{}))
			// The logins are equal, so only the domains can differ.
			matches := false
			switch {
			case b.Hash == hash:
				matches = true
			case hash == loginHash: // the name is a bare login, and the block is on an address
				matches = anyDomain || b.Hash == loginHash+hashOf(loginDomain)
			case b.Hash == loginHash: // the name is an address, and the block is on a bare login
				matches = anyDomain || hash == loginHash+hashOf(loginDomain)
			}
			if matches {
				list = append(list, b)
			}
		}
	}
	return list
}

// BlockedAt reports whether a user is blocked in the whole cluster or at a customer.
func (t *Tables) BlockedAt(customer, user string) bool {
	return t.BlockTable.Len() > 0 && t.BlocksOn(customer, "", NameHash(user)) != nil
}

// BlockedIn reports whether a block keeps a user out of a pool.
func (t *Tables) BlockedIn(p *fsmpb.Pool, user string) bool {
	return t.BlockTable.Len() > 0 && t.BlocksOn(t.CustomerOf(p.Contract), p.LoginDomain, NameHash(user)) != nil
}

// anyBlock makes BlockedAs consider all blocks.
func anyBlock(*Block) bool { return true }

// BlockedAs returns the NameHash by which one of the chosen blocks matches an account, or "". That can be the hash of
// the account's name, of its own e-mail address, or of what either was when the person was blocked.
func (t *Tables) BlockedAs(i *Instance, a *Account, chosen func(*Block) bool) string {
	if t.BlockTable.Len() == 0 {
		return ""
	}
	address := t.ownAddress(i, a)
	_, domain, _ := strings.Cut(address, "@")
	matches := func(domain, hash string) bool {
		return slices.ContainsFunc(t.BlocksOn(t.CustomerOf(i.Contract), domain, hash), chosen)
	}
	// The account's name is its login. So a block on the login jdoe must not match merely because the account's address
	// is jdoe@example.com. No address has the domain "@", which turns such matches off.
	const noDomain = "@"
	switch {
	case a.blockedAs != "" && matches("", a.blockedAs):
		return a.blockedAs
	case address != "" && matches(noDomain, NameHash(address)):
		return NameHash(address)
	case matches(domain, NameHash(a.Name)):
		return NameHash(a.Name)
	}
	return ""
}

// ownAddress returns an account's main e-mail address, unless another account has it too. Its other addresses don't
// count, because a colleague often takes over the mail of somebody who has left.
func (t *Tables) ownAddress(i *Instance, a *Account) string {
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

// blockRefusal refuses to give a license to a blocked person's account, which needn't be stored yet.
func (t *Tables) blockRefusal(i *Instance, a *Account) *fsmpb.Refusal {
	if t.BlockedAs(i, a, anyBlock) == "" {
		return nil
	}
	return refusals.New(refusals.PersonBlocked, "serial", i.Serial, "user", a.Name)
}

// ApplyBlock blocks the account of a person who is blocked. It only has to store the account again, because
// putAccount looks for a matching block and then marks the account as BlockedByAdmin.
func (s *State) ApplyBlock(i *Instance, a *Account) {
	next := store.Edit(a)
	if a.Blocked != BlockedByAdmin {
		next.ChangedMs = s.Now.WallMs
	}
	s.putAccount(i, a, next)
}
