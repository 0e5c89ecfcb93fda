package seats

import (
	"cmp"
	"math"
	"slices"
	"strings"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
	"github.com/licet/licet/fsm/tokens"
)

// A cluster's operator, such as a vendor, can host several customers, who manage their own pools. This file checks a
// pool's new definition, so that a customer gains no access to the contracts or groups of others. Command.Customer is
// the customer who sent the current command, or empty.

// checkAndResolveOwnership checks a pool's new definition, next: it must not take another customer's contract or pool
// name, or exceed the customer's quota. old is nil for a new pool. A pool belongs to the customer of its first
// contract.
//
// It also fills in next.privateGroups and next.Fixed. An operator marks a pool as fixed so that the customer can't
// change its size, end or contracts, and resolveFixed refuses such changes (rule M5).
func (s *State) checkAndResolveOwnership(old, next *Pool) *fsmpb.Refusal {
	ownersContract := next.Contract
	if old != nil {
		ownersContract = old.Contract
	}
	owner := s.CustomerOf(ownersContract)
	if s.takesForeignContract(owner, old, next) {
		return refusals.New(refusals.CustomerDiffers, "what", "Pool "+next.Name)
	}
	if old == nil {
		if refusal := s.newCustomerPoolRefusal(owner, next); refusal != nil {
			return refusal
		}
	}
	return cmp.Or(s.resolveFixed(old, next), s.resolvePrivateGroups(old, next))
}

// takesForeignContract reports whether a pool's new definition takes a contract of a customer who must be kept apart
// from the pool's owner. Two customers are kept apart if either is or was hosted here, or if a customer sent the
// command. Otherwise an operator may combine contracts that were issued to different names.
func (s *State) takesForeignContract(owner string, old, next *Pool) bool {
	for i, key := range next.Contracts() {
		// Earlier versions let a pool have the contracts of several customers. It may keep them, but not as its
		// first contract, which decides who owns the pool.
		mayKeep := i > 0 && old != nil && old.DrawsOn(key)
		customer := s.CustomerOf(key)
		if customer != "" && !mayKeep && s.tokens().SeparatesCustomers(owner, customer) {
			return true
		}
	}
	return false
}

// newCustomerPoolRefusal checks that a new pool's name is available. If a customer creates the pool, it also checks
// their quota of pools.
func (s *State) newCustomerPoolRefusal(owner string, p *Pool) *fsmpb.Refusal {
	// A deleted pool of another customer or site may have had the name. Its API tokens and history would then apply to
	// the new pool.
	if s.nameIsTaken(p) {
		return PoolNameTaken(p.Name)
	}
	if s.Command.GetCustomer() == "" {
		return nil
	}
	poolCount := len(s.CustomerPools(owner))
	return s.contracts().CustomerQuotaRefusal("pools", poolCount, poolCount+1, contracts.MaxCustomerPools)
}

// resolvePrivateGroups fills in next.privateGroups: the group names in the pool's rules that can only mean the
// customer's own groups. Any other name falls back to a cluster-wide group. A customer who could restrict a pool to the
// cluster's group "staff" could try out who is in it (rule M3). So "staff" is treated by its origin:
//
//	already in the pool    it stays private, or not, as it was
//	added by the customer  refused if it means the cluster's group; else private, in case the cluster gets one later
//	added by an operator   not private
func (s *State) resolvePrivateGroups(old, next *Pool) *fsmpb.Refusal {
	sentByCustomer := s.Command.GetCustomer() != ""
	for _, name := range newPoolLookup(next.Pool).groups {
		alreadyInPool := old != nil && sortedContains(old.lookup.groups, name)
		switch {
		case alreadyInPool:
			if sortedContains(old.privateGroups, name) {
				next.privateGroups = append(next.privateGroups, name)
			}
		case sentByCustomer:
			group := s.GroupIn(next, name)
			isClusterWide := group != nil && group.Customer == ""
			if isClusterWide {
				return refusals.New(refusals.GroupNotFound, "group", name)
			}
			next.privateGroups = append(next.privateGroups, name)
		}
	}
	return nil
}

// RematchForNewCustomer updates a contract's pools if it has a new customer, because their group names now refer
// to that customer's groups. old may be nil.
func (s *State) RematchForNewCustomer(old, next *contracts.Contract) {
	customerChanged := old != nil && old.Customer() != next.Customer()
	anyCustomerHasGroups := s.customerGroups.groups > 0
	if customerChanged && anyCustomerHasGroups {
		s.RematchGroups(s.ContractPools(next.Key()), new(fsmpb.PoolChanged))
	}
}

// A cluster's operator, such as a vendor, can host customers who manage their own pools. The operator can mark a pool
// as "fixed", so that its customer can't change its size, expiry or contracts. This file enforces that.

// resolveFixed fills in whether a pool is fixed. Only operators may change that, or the size, the end or the
// contracts of a fixed pool (rule M5).
func (s *State) resolveFixed(old, next *Pool) *fsmpb.Refusal {
	wasFixed := old != nil && old.GetFixed()
	fixed := lists.ValueOr(next.Fixed, wasFixed)
	next.Fixed = nil // false is stored as nil
	if fixed {
		next.Fixed = &fixed
	}
	if s.contracts().SentByOperator() {
		return nil
	}
	if fixed != wasFixed {
		return refusals.New(refusals.PoolFixed, "pool", next.Name)
	}
	if wasFixed && fixedSettingsDiffer(next, old) {
		return refusals.New(refusals.PoolFixed, "pool", next.Name)
	}
	sentByCustomer := s.Command.GetCustomer() != ""
	if sentByCustomer && (old == nil || hasMoreThan(next, old)) {
		return s.fixedSiblingRefusal(next)
	}
	return nil
}

// fixedSiblingRefusal refuses a new or enlarged pool that shares a contract with a fixed pool. Otherwise a customer
// whose pool is fixed at 10 seats could put the rest of the contract's seats into a second pool.
func (s *State) fixedSiblingRefusal(p *Pool) *fsmpb.Refusal {
	for _, key := range p.Contracts() {
		pools := s.ContractPools(key)
		if i := slices.IndexFunc(pools, (*Pool).GetFixed); i >= 0 {
			return refusals.New(refusals.PoolFixed, "pool", pools[i].Name)
		}
	}
	return nil
}

// fixedSettingsDiffer reports whether two definitions of a pool differ in size, expiry or contracts.
func fixedSettingsDiffer(a, b *Pool) bool { return hasMoreThan(a, b) || hasMoreThan(b, a) }

// hasMoreThan reports whether pool a has seats, time or a contract that b lacks.
func hasMoreThan(a, b *Pool) bool {
	if a.GetFollow() && !b.GetFollow() {
		return true // a pool that follows its contracts grows with each purchase
	}
	const never = math.MaxInt64
	endsLater := cmp.Or(a.ValidUntilMs, never) > cmp.Or(b.ValidUntilMs, never)
	missingInB := func(contract string) bool { return !b.DrawsOn(contract) }
	return a.Size > b.Size || endsLater || slices.ContainsFunc(a.Contracts(), missingInB)
}

// This part decides who may reuse the name of a deleted pool, in a cluster that hosts several customers or sites. For
// example, if Acme deletes its pool "design" and another customer could create a pool of that name, Acme's API tokens
// would give access to the new pool, and the new owner would see Acme's history.

// MaxFormerPools is how many names of deleted pools each customer keeps.
const MaxFormerPools = 200

// formerPool keeps the name of a deleted pool for its owner, because tokens, certificates, borrows and history know a
// pool only by its name (rule M2). It is immutable.
type formerPool struct {
	*fsmpb.FormerPoolRecord
	store.Hashed
}

func (x *formerPool) Message(*store.Encoder) (store.RecordKind, store.Message) {
	return store.KindFormerPool, x.FormerPoolRecord
}

// retirePoolName keeps the name of a deleted pool for its customer. At MaxFormerPools, it frees their oldest name.
func (s *State) retirePoolName(p *Pool) {
	if !s.HasRule(rules.CustomersAreApart) {
		return
	}
	customer := s.CustomerOf(p.Contract)
	s.freePoolName(p.Name)
	if names := store.NamesOwnedBy(s.formerPoolsOf, customer); len(names) >= MaxFormerPools {
		oldest := s.earliestDeletedPool(names)
		s.freePoolName(oldest)
		s.deletePoolUsage(oldest)
	}
	s.SetFormerPool(&fsmpb.FormerPoolRecord{
		Name: p.Name, Customer: customer, Site: p.Site, Vendor: contracts.VendorOf(p.Contract),
		Row: s.Counters.LastAuditRow + 1, // the audit entry that the current command will get
	})
}

func (s *State) earliestDeletedPool(names []string) string {
	deletedAtRow := func(name string) uint64 {
		former, _ := s.FormerPoolTable.Get(name)
		return former.Row
	}
	return slices.MinFunc(names, func(a, b string) int { return cmp.Compare(deletedAtRow(a), deletedAtRow(b)) })
}

// claimPoolName gives a new pool its name. It drops any usage that another owner's pool left under that name.
func (s *State) claimPoolName(p *Pool) {
	former, known := s.FormerPoolTable.Get(p.Name)
	s.freePoolName(p.Name)
	if !s.HasRule(rules.CustomersAreApart) {
		return
	}
	sameOwner := known && former.Customer == s.CustomerOf(p.Contract) && former.Site == p.Site
	if !sameOwner {
		s.deletePoolUsage(p.Name)
	}
}

// SetFormerPool stores and indexes the name of a deleted pool.
func (s *State) SetFormerPool(r *fsmpb.FormerPoolRecord) {
	s.FormerPoolTable.Set(&s.Checksum, r.Name, &formerPool{FormerPoolRecord: r})
	s.formerPoolsOf.Keys.Set(store.OwnedName{Owner: r.Customer, Name: r.Name})
}

// freePoolName forgets which customer had a deleted pool of this name.
func (s *State) freePoolName(name string) {
	if former, ok := s.FormerPoolTable.Get(name); ok {
		s.FormerPoolTable.Delete(&s.Checksum, name)
		s.formerPoolsOf.Keys.Delete(store.OwnedName{Owner: former.Customer, Name: name})
	}
}

// PoolNameTaken refuses a pool's name without saying who has it.
func PoolNameTaken(pool string) *fsmpb.Refusal {
	return refusals.New(refusals.PoolNameTaken, "pool", pool)
}

// nameIsTaken reports whether a new pool must not have the name of a deleted one (rule M2).
//
// Every contract names a customer, but only those whom a vendor serves from its own cluster are "hosted", and strictly
// isolated. A company's own cluster has customer names too, and two vendors may call that company "Acme" and "Acme
// Ltd". So different names indicate different owners only if they come from the same vendor.
//
//	the name would pass                        it is taken
//	to or from a hosted customer               always
//	to a caller restricted to another site     always
//	from one site to another                   while a token lists it
//	between other customers of one vendor      while a token lists it
func (s *State) nameIsTaken(p *Pool) bool {
	customer := s.CustomerOf(p.Contract)
	callerSite := s.Command.GetSite() // "" unless the caller is restricted to one site
	former, known := s.FormerPoolTable.Get(p.Name)
	if !known {
		// A token may still list a pool that an earlier version deleted, or that a restored backup lacks. Only an
		// operator can know whose pool that was.
		callerIsRestricted := s.Command.GetCustomer() != "" || callerSite != ""
		return callerIsRestricted && s.tokenListsPool(p.Name)
	}
	if s.tokens().SeparatesCustomers(former.Customer, customer) {
		return true // the customers differ, and one is hosted or has sent the command
	}
	if callerSite != "" && callerSite != former.Site {
		return true // the caller is restricted to another site
	}
	// A pool that merely gains or loses a site doesn't pass from one site to another.
	otherSite := former.Site != p.Site && former.Site != "" && p.Site != ""
	otherCustomer := former.Customer != customer && former.Vendor == contracts.VendorOf(p.Contract)
	return (otherSite || otherCustomer) && s.tokenListsPool(p.Name)
}

// tokenListsPool reports whether a valid token gives access to a pool of this name, whoever owns the pool.
func (t *Tables) tokenListsPool(pool string) bool {
	listing := store.RowsOwned(t.TokenTable, t.ListedPools, []string{pool}, 0, tokens.MaxTokens)
	return slices.ContainsFunc(listing, func(x *tokens.Token) bool { return !x.Expired(t.Now.WallMs) })
}

// CustomerPools returns a customer's pools, sorted by name.
func (t *Tables) CustomerPools(customer string) (list []*Pool) {
	for _, key := range store.NamesOwnedBy(t.ContractsByCustomer, customer) {
		// A pool can have several contracts. List it only under its first, p.Contract.
		list = append(list, slices.DeleteFunc(t.ContractPools(key), func(p *Pool) bool { return p.Contract != key })...)
	}
	slices.SortFunc(list, func(a, b *Pool) int { return strings.Compare(a.Name, b.Name) })
	return list
}

// CustomerOfPool returns the customer who has or last had a pool's name, or "".
func (t *Tables) CustomerOfPool(name string) string {
	if p, exists := t.PoolTable.Get(name); exists {
		c, ok := t.ContractOrShelved(p.Contract)
		if !ok {
			return ""
		}
		return c.Customer()
	}
	if former, ok := t.FormerPoolTable.Get(name); ok {
		return former.Customer
	}
	return ""
}

// customerOfPools returns the customer who has or last had all of these pools, or "".
func (t *Tables) customerOfPools(names []string) (customer string) {
	for i, name := range names {
		owner := t.CustomerOfPool(name)
		if i > 0 && owner != customer {
			return ""
		}
		customer = owner
	}
	return customer
}

// CallerQuotaCustomer returns the customer whose quota a caller uses, or "" if there is none (rule M6).
func (t *Tables) CallerQuotaCustomer(scope roles.Scope) string {
	customer := scope.Customer
	if customer == "" && t.hostsAnyCustomer() {
		customer = t.CustomerOfScope(scope)
	}
	if !t.QuotasApplyTo(customer, scope) {
		return ""
	}
	return customer
}

// hostsAnyCustomer reports whether any customer has a token, a group or a customer record.
func (t *Tables) hostsAnyCustomer() bool {
	return t.CustomerRefs.Len() > 0 || t.CustomerTable.Len() > 0
}

// TokensForCustomer returns a customer's tokens, and other tokens that give access only to the customer's pools
// or to one of their instances. It reads all tokens.
func (t *Tables) TokensForCustomer(customer string) []*tokens.Token {
	return slices.Collect(store.RowsWhere(t.TokenTable, func(x *tokens.Token) bool {
		return cmp.Or(x.Scope.Customer, t.CustomerOfScope(x.Scope)) == customer
	}))
}

// CustomerOfScope returns the customer who owns everything that a token's scope names: its instance, or all of its
// pools. It returns "" if there is no single owner. Unlike customerOfPools, it ignores deleted pools.
func (t *Tables) CustomerOfScope(scope roles.Scope) (customer string) {
	if i, ok := t.InstanceTable.Get(scope.Instance); ok {
		return t.CustomerOf(i.Contract)
	}
	for _, name := range scope.Pools {
		if roles.IsWildcard(name) {
			return "" // it could match anybody's pools
		}
		p, exists := t.PoolTable.Get(name)
		if !exists {
			continue
		}
		owner := t.CustomerOf(p.Contract)
		if customer != "" && owner != customer {
			return ""
		}
		customer = owner
	}
	return customer
}
