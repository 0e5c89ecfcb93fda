package accounts

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/store"
)

// A person is blocked by their login ("jdoe") or by their e-mail address ("jdoe@example.com"). Blocks are stored by
// hash, so that they still work after the name has been erased. A key of BlockTable joins the hashes of the customer,
// the login and, for an address, the domain. So all of a customer's blocks on one login share a prefix.

// Block keeps a person out of all pools and instances, or out of one customer's (rule R7). It is immutable.
type Block struct {
	*fsmpb.BlockRecord
	store.Hashed
}

// Message implements store.Row.
func (b *Block) Message(*store.Encoder) (store.RecordKind, store.Message) {
	return store.KindBlock, b.BlockRecord
}

// Key returns the block's key in BlockTable.
func (b *Block) Key() string { return BlockKey(b.Customer, b.Hash) }

// Scheduled reports whether the block has a date, and no Expire command has enforced it yet (rule R8).
func (b *Block) Scheduled() bool { return b.StartsMs != 0 && b.SinceMs == 0 }

// InForce reports whether the block applies at a wall time. A scheduled one does so even before it is enforced.
func (b *Block) InForce(ms int64) bool { return !b.Scheduled() || b.StartsMs <= ms }

// FromMs returns the wall time from which the block applies.
func (b *Block) FromMs() int64 { return cmp.Or(b.StartsMs, b.SinceMs) }

// Blocks are the blocks that match a person, including the scheduled ones.
type Blocks []*Block

// InForce is the one answer to whether the person is blocked at a wall time.
func (list Blocks) InForce(ms int64) bool {
	return slices.ContainsFunc(list, func(b *Block) bool { return b.InForce(ms) })
}

// NoEnd is the result of AccessEndsMs for a person without a scheduled block.
const NoEnd = math.MaxInt64

// AccessEndsMs returns when the first scheduled block starts. Nothing that the person is granted may last longer.
func (list Blocks) AccessEndsMs() int64 {
	ms := int64(NoEnd)
	for _, b := range list {
		if b.Scheduled() {
			ms = min(ms, b.StartsMs)
		}
	}
	return ms
}

// hashLen is the length of the hash of a customer, a login or a domain, in hex digits.
const hashLen = 20

func hashOf(text string) string {
	hash := hashDigits(text)
	return string(hash[:])
}

func hashDigits(text string) (digits [hashLen]byte) {
	sum := sha256.Sum256([]byte(text))
	hex.Encode(digits[:], sum[:hashLen/2])
	return digits
}

// clusterDigits begins the keys of the blocks for the whole cluster.
var clusterDigits = hashDigits("")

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
	b := &Block{BlockRecord: r}
	s.DeleteBlock(b.Key())
	s.BlockTable.Set(&s.Checksum, b.Key(), b)
	s.indexBlock(store.Add, b)
}

// DeleteBlock deletes the block with a key, if there is one.
func (s *State) DeleteBlock(key string) {
	if old, ok := s.BlockTable.Get(key); ok {
		s.BlockTable.Delete(&s.Checksum, key)
		s.indexBlock(store.Remove, old)
	}
}

// DeleteBlocks deletes the blocks whose keys begin with a prefix.
func (s *State) DeleteBlocks(prefix string) {
	for _, b := range slices.Collect(store.RowsWithPrefix(s.BlockTable, prefix)) {
		s.DeleteBlock(b.Key())
	}
}

func (t *Tables) indexBlock(d store.Direction, b *Block) {
	if b.Scheduled() {
		store.UpdateIndex(&t.BlocksDue, d, base.Deadline{Ms: b.StartsMs, Name: b.Key()})
	}
}

// NextBlockMs returns when the next scheduled block starts, or false if there is none.
func (t *Tables) NextBlockMs() (ms int64, ok bool) {
	next, ok := t.BlocksDue.Keys.Min()
	return next.Ms, ok
}

// LoadBlock validates and stores a block from a snapshot.
func (s *State) LoadBlock(r *fsmpb.BlockRecord) error {
	if len(r.Hash) < hashLen {
		return store.Damaged(fmt.Errorf("a block has a hash of %d bytes", len(r.Hash)))
	}
	s.SetBlock(r)
	return nil
}

// Blocks returns up to limit blocks whose keys come after the given one. A person can have a block for each spelling of
// their name, but only the main one is listed. A view that is limited to one customer lists only that customer's
// blocks.
func (t *Tables) Blocks(after string, limit int) []*Block {
	from := after + "\x00" // the lowest key above after
	if t.OnlyCustomer != "" {
		from = max(from, BlockKey(t.OnlyCustomer, ""))
	}
	inView := func(b *Block) bool { return t.OnlyCustomer == "" || b.Customer == t.OnlyCustomer }
	isMainSpelling := func(b *Block) bool { return !b.Respelled }
	return lists.UpTo(limit, lists.Where(store.RowsWhile(t.BlockTable, from, inView), isMainSpelling))
}

// BlocksOn returns the blocks that match a NameHash: first those for the whole cluster, and then the customer's, unless
// customer is "". As in an access rule, a login stands for its address at loginDomain, or at any domain if loginDomain
// is empty (rule W1).
func (t *Tables) BlocksOn(customer, loginDomain, hash string) (list Blocks) {
	owners := []string{"", customer}
	if customer == "" {
		owners = owners[:1]
	}
	loginHash := hash[:min(len(hash), hashLen)]
	for _, owner := range owners {
		for b := range store.RowsWithPrefix(t.BlockTable, BlockKey(owner, loginHash)) {
			// Where a vendor hosts several customers, a cluster-wide block on jdoe@vendor.example must not block a
			// customer's unrelated jdoe (rule M7).
			anyDomain := loginDomain == "" && (owner == customer || !t.QuotasApplyTo(customer, roles.Scope{}))
			if b.Hash == hash || isLoginAndAddress(hash, b.Hash, loginDomain, anyDomain) {
				list = append(list, b)
			}
		}
	}
	return list
}

// isLoginAndAddress takes the hashes of two names with the same login. It reports whether one is the bare login, such
// as jdoe, and the other is its address at an accepted domain.
func isLoginAndAddress(a, b, domain string, anyDomain bool) bool {
	login, address := min(a, b), max(a, b) // a login's hash is a prefix of its address's
	return len(login) <= hashLen && (anyDomain || address == login+hashOf(domain))
}

// BlocksOnUser returns a user's blocks in the whole cluster and at a customer, outside any pool.
func (t *Tables) BlocksOnUser(customer, user string) Blocks {
	if t.BlockTable.Len() == 0 {
		return nil
	}
	return t.BlocksOn(customer, "", NameHash(user))
}

// IsBlockedAtCustomer reports whether a user is blocked in the whole cluster or at a customer.
func (t *Tables) IsBlockedAtCustomer(customer, user string) bool {
	return t.BlocksOnUser(customer, user).InForce(t.Now.WallMs)
}

// IsBlockedInPool reports whether a block keeps a user out of a pool.
func (t *Tables) IsBlockedInPool(p *fsmpb.Pool, user string) bool {
	return t.BlocksOnSeat(p, user, "").InForce(t.Now.WallMs)
}

// AccessEndsMs is Blocks.AccessEndsMs for a seat. It costs nothing while no block is scheduled.
func (t *Tables) AccessEndsMs(p *fsmpb.Pool, user, signIn string) int64 {
	if t.BlocksDue.Keys.Len() == 0 {
		return NoEnd
	}
	return t.BlocksOnSeat(p, user, signIn).AccessEndsMs()
}

// BlocksOnSeat returns the blocks that apply to a request, ticket or lease in a pool (rule R7). signIn is the company
// account behind it, or "". A block that rejects that sign-in applies whatever the pool's login domain is.
func (t *Tables) BlocksOnSeat(p *fsmpb.Pool, user, signIn string) Blocks {
	if t.BlockTable.Len() == 0 {
		return nil
	}
	customer := t.CustomerOf(p.Contract)
	if !t.hasBlockOnLogin(customer, user, signIn) {
		return nil
	}
	list := t.BlocksOn(customer, p.LoginDomain, NameHash(user))
	if signIn == "" {
		return list
	}
	hash := NameHash(signIn)
	if p.LoginDomain != "" {
		list = append(list, t.BlocksOn(customer, p.LoginDomain, hash)...)
	}
	return append(list, t.BlocksOn(customer, "", hash)...)
}

// hasBlockOnLogin reports whether the cluster or a customer has a block on the login of one of the names, at any
// domain. It is a shortcut for the usual case of every renewal, with as few hashes and allocations as possible. The
// table must not be empty.
func (t *Tables) hasBlockOnLogin(customer string, names ...string) (found bool) {
	owners := [][hashLen]byte{clusterDigits, {}}
	_, first, _ := t.BlockTable.Rows.Min()
	_, last, _ := t.BlockTable.Rows.Max()
	if first.Customer == "" && last.Customer == "" {
		owners = owners[:1] // the keys are sorted by owner, so no customer has a block
	} else {
		owners[1] = hashDigits(customer)
	}
	for _, name := range names {
		if name == "" {
			continue
		}
		login, _, _ := strings.Cut(plain.Lower(name), "@")
		digits := hashDigits(login)
		for _, owner := range owners {
			prefix := string(owner[:]) + string(digits[:])
			t.BlockTable.Rows.Ascend(prefix, func(key string, _ *Block) bool {
				found = found || strings.HasPrefix(key, prefix)
				return false
			})
		}
	}
	return found
}

// A block takes the licenses of the person's accounts. Take the account "jdoe" with the address john@example.com:
//
//	a block on          applies
//	john@example.com    yes, that is its address
//	john                no, that may be somebody else's login
//	jdoe                yes, that is its name
//	jdoe@example.com    yes, that is its name at its own domain
//	jdoe@other.example  no, that is a namesake

// BlocksOnAccount returns the blocks on an account's person, and the NameHash under which they are blocked, or "". It
// tries the hash under which the account was blocked before, which outlasts a renaming, then the account's e-mail
// address, and then its name. Of these, it returns the first that has a block in force, or else the one whose block
// starts first.
func (t *Tables) BlocksOnAccount(i *Instance, a *Account) (list Blocks, nameHash string) {
	if t.BlockTable.Len() == 0 {
		return nil, ""
	}
	// Equal names always match. In addition, a login x matches the address x@loginDomain. An empty loginDomain leaves
	// the domain to BlocksOn, which normally accepts any.
	try := func(loginDomain, hash string) {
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
		try("@", NameHash(address))
	}
	// The name matches at the account's own domain (the last three lines). Without an address, the domain is "".
	_, accountDomain, _ := strings.Cut(address, "@")
	try(accountDomain, NameHash(a.Name))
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
