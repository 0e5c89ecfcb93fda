package accounts

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/person"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/rules"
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
func (b *Block) Message(*store.Encoder) store.Message { return b.BlockRecord }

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

// clusterDigits begins the keys of the blocks for the whole cluster.
var clusterDigits = person.Digits("")

// BlockKey returns a key of BlockTable. With an empty hash, it returns the prefix of a customer's keys.
func BlockKey(customer, hash string) string {
	digits := person.Digits(customer)
	return string(digits[:]) + hash
}

// SetBlock stores a block.
func (s *State) SetBlock(r *fsmpb.BlockRecord) {
	b := &Block{BlockRecord: r}
	s.DeleteBlock(b.Key())
	s.SetRow(&s.BlockTable, b.Key(), b)
	s.indexBlock(store.Add, b)
}

// DeleteBlock deletes the block with a key, if there is one.
func (s *State) DeleteBlock(key string) {
	if old, ok := s.BlockTable.Get(key); ok {
		s.DeleteRow(&s.BlockTable, key)
		s.indexBlock(store.Remove, old)
	}
}

// DeleteBlocks deletes the blocks whose keys begin with a prefix.
func (s *State) DeleteBlocks(prefix string) {
	for _, b := range slices.Collect(store.RowsWithPrefix(s.BlockTable, prefix)) {
		s.DeleteBlock(b.Key())
	}
}

func (s *State) indexBlock(d store.Direction, b *Block) {
	if b.Scheduled() {
		s.UpdateIndex(&s.BlocksDue, d, base.Deadline{Ms: b.StartsMs, Name: b.Key()})
	}
}

// NextBlockMs returns when the next scheduled block starts, or false if there is none.
func (t *Tables) NextBlockMs() (ms int64, ok bool) {
	next, ok := t.BlocksDue.Keys.Min()
	return next.Ms, ok
}

// loadBlock validates and stores a block from a snapshot.
func (s *State) loadBlock(r *fsmpb.BlockRecord) error {
	if len(r.Hash) < person.HashLen {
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

// BlocksOn returns the blocks that match a person.Hash: first those for the whole cluster, and then the customer's,
// unless customer is "". override is the login domain of a pool or an account, if it has its own (rule W1).
func (t *Tables) BlocksOn(customer string, override person.Domain, hash string) (list Blocks) {
	for _, b := range t.blocksWithPrefix(customer, person.LoginHash(hash)) {
		matchesUnder := func(domain string) bool {
			return t.blockMatches(b, person.Domain(domain), customer, override, hash)
		}
		if matchesUnder(string(t.LoginDomainOf(b.Customer))) || slices.ContainsFunc(b.FormerDomains, matchesUnder) {
			list = append(list, b)
		}
	}
	return list
}

// blockMatches reports whether a block matches a customer's user, if the block's owner has the given login domain.
func (t *Tables) blockMatches(
	b *Block, domain person.Domain, customer string, override person.Domain, hash string,
) bool {
	userDomain := cmp.Or(override, domain)
	if b.Customer != customer && t.IsHosted(customer) {
		userDomain = cmp.Or(override, t.LoginDomainOf(customer))
	}
	blocked, user := cmp.Or(domain, userDomain).ParseHash(b.Hash), userDomain.ParseHash(hash)

	// A block from before rules.NamesNeedADomain keeps reaching whoever may be the person. But where a vendor hosts
	// several customers, one on jdoe@vendor.example has never blocked a customer's unrelated jdoe (rule M7).
	if b.Exact || b.Customer != customer && t.QuotasApplyTo(customer, roles.Scope{}) {
		return blocked.Is(user)
	}
	return blocked.Matches(user)
}

// HasBlockOnName reports whether a customer, or the cluster, has a block on this very spelling of a name.
func (t *Tables) HasBlockOnName(customer, name string) bool {
	_, exists := t.BlockTable.Get(BlockKey(customer, person.Hash(name)))
	return exists
}

// BlocksOnUser returns a user's blocks in the whole cluster and at a customer, outside any pool.
func (t *Tables) BlocksOnUser(customer, user string) Blocks {
	if t.BlockTable.Len() == 0 {
		return nil
	}
	return t.BlocksOn(customer, "", person.Hash(user))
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
	list := t.blocksInPool(p, person.Hash(user))
	if signIn == "" {
		return list
	}
	hash := person.Hash(signIn)
	if p.LoginDomain != "" {
		list = append(list, t.BlocksOn(customer, person.Domain(p.LoginDomain), hash)...)
	}
	return append(list, t.BlocksOn(customer, "", hash)...)
}

// blocksInPool is BlocksOn for a user of a pool.
func (t *Tables) blocksInPool(p *fsmpb.Pool, hash string) Blocks {
	customer := t.CustomerOf(p.Contract)
	list := t.BlocksOn(customer, person.Domain(p.LoginDomain), hash)
	// A block that is kept in the pool reaches its login. Without a login domain, one on a login reaches its addresses.
	login := person.LoginHash(hash)
	reachesAddresses := t.HasRule(rules.BlocksInheritExclusions) && !t.hasLoginDomain(p)
	for _, b := range t.blocksWithPrefix(customer, login) {
		reaches := strings.HasPrefix(b.Hash, hash) || reachesAddresses && b.Hash == login
		if reaches && slices.Contains(b.KeptInPools, p.Name) && !slices.Contains(list, b) {
			list = append(list, b)
		}
	}
	return list
}

// blocksWithPrefix returns the cluster's blocks, and then a customer's, whose hashes begin with a prefix.
func (t *Tables) blocksWithPrefix(customer, prefix string) Blocks {
	list := slices.Collect(store.RowsWithPrefix(t.BlockTable, BlockKey("", prefix)))
	if customer == "" {
		return list
	}
	return slices.AppendSeq(list, store.RowsWithPrefix(t.BlockTable, BlockKey(customer, prefix)))
}

// KeepLoginsBlocked follows a change of a pool's login domain, which must let no blocked login in (rule R7). before is
// the state in which the old definition applied.
func (s *State) KeepLoginsBlocked(before *Tables, old, next *fsmpb.Pool) {
	for _, b := range s.blocksWithPrefix(s.CustomerOf(next.Contract), "") {
		isSame := func(x *Block) bool { return x.Hash == b.Hash && x.Customer == b.Customer }
		login := person.LoginHash(b.Hash)
		if slices.ContainsFunc(before.blocksInPool(old, login), isSame) &&
			!slices.ContainsFunc(s.blocksInPool(next, login), isSame) {
			s.keepInPool(b, next.Name)
		}
	}
}

// KeepExcluded lets the blocks on a name keep out of a pool whomever the name's exclusion did (rule R4).
func (s *State) KeepExcluded(p *fsmpb.Pool, user string) {
	hash := person.Hash(user)
	for _, b := range s.blocksWithPrefix(s.CustomerOf(p.Contract), hash) {
		if b.Hash == hash && !s.hasLoginDomain(p) && !slices.Contains(b.KeptInPools, p.Name) {
			s.keepInPool(b, p.Name)
		}
	}
}

func (s *State) keepInPool(b *Block, pool string) {
	kept := store.Clone(b.BlockRecord)
	kept.KeptInPools = append(kept.KeptInPools[max(0, len(kept.KeptInPools)+1-base.NamedAtOnce):], pool)
	s.SetBlock(kept)
}

func (t *Tables) hasLoginDomain(p *fsmpb.Pool) bool {
	return p.LoginDomain != "" || t.LoginDomainOf(t.CustomerOf(p.Contract)) != person.NoDomain
}

// hasBlockOnLogin reports whether the cluster or a customer has a block on the login of one of the names, at any
// domain. It is a shortcut for the usual case of every renewal, with as few hashes and allocations as possible. The
// table must not be empty.
func (t *Tables) hasBlockOnLogin(customer string, names ...string) (found bool) {
	owners := [][person.HashLen]byte{clusterDigits, {}}
	_, first, _ := t.BlockTable.Rows.Min()
	_, last, _ := t.BlockTable.Rows.Max()
	if first.Customer == "" && last.Customer == "" {
		owners = owners[:1] // the keys are sorted by owner, so no customer has a block
	} else {
		owners[1] = person.Digits(customer)
	}
	for _, name := range names {
		if name == "" {
			continue
		}
		digits := person.Digits(person.Login(plain.Lower(name)))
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
