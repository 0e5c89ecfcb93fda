package seats

import (
	"cmp"
	"slices"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
	"github.com/licet/licet/fsm/tokens"
)

// This file decides who may reuse the name of a deleted pool, in a cluster that hosts several customers or sites. For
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
