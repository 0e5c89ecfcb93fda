package pools

import (
	"cmp"
	"math"
	"slices"
	"strings"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
	"github.com/licet/licet/fsm/tokens"
)

// A cluster's operator, such as a vendor, can host several customers, who manage their own pools and must gain no
// access to the contracts, groups or pool names of others. A pool belongs to the customer of its first contract.

// checkAndResolveOwnership keeps customers apart and within their quota of pools. It sets privateGroups and Fixed.
func (s *State) checkAndResolveOwnership(old, next *Pool) *fsmpb.Refusal {
	owner := s.CustomerOf(cmp.Or(old, next).Contract)
	for i, key := range next.Contracts() {
		// A pool that already has another customer's contract may keep it, but not as its first one.
		mayKeep := i > 0 && old.DrawsOn(key)
		if customer := s.CustomerOf(key); customer != "" && !mayKeep && s.tokens().SeparatesCustomers(owner, customer) {
			return refusals.New(refusals.CustomerDiffers, "what", "Pool "+next.Name)
		}
	}
	if old == nil && s.nameIsTaken(next) {
		return PoolNameTaken(next.Name)
	}
	if old == nil && s.Command.GetCustomer() != "" {
		count := len(s.CustomerPools(owner))
		refusal := s.contracts().CustomerQuotaRefusal("pools", count, count+1, contracts.MaxCustomerPools)
		if refusal != nil {
			return refusal
		}
	}
	return cmp.Or(s.resolveFixed(old, next), s.resolvePrivateGroups(old, next))
}

// resolvePrivateGroups fills in next.privateGroups: the group names in the pool's rules that can only mean the
// customer's own groups. Any other name falls back to a cluster-wide group. A customer who could restrict a pool to the
// cluster's group "staff" could try out who is in it (rule M3). So "staff" is treated by its origin:
//
//	already in the pool    it stays private, or not, as it was
//	added by the customer  refused if it means the cluster's group; else private, in case the cluster gets one later
//	added by an operator   not private
func (s *State) resolvePrivateGroups(old, next *Pool) *fsmpb.Refusal {
	for _, name := range newPoolLookup(next.Pool).Groups {
		switch {
		case old != nil && sortedContains(old.Lookup.Groups, name):
			if sortedContains(old.privateGroups, name) {
				next.privateGroups = append(next.privateGroups, name)
			}
		case s.Command.GetCustomer() != "":
			if group := s.GroupIn(next, name); group != nil && group.Customer == "" {
				return refusals.New(refusals.GroupNotFound, "group", name)
			}
			next.privateGroups = append(next.privateGroups, name)
		}
	}
	return nil
}

// resolveFixed sets next.Fixed. Only operators may change it, or a fixed pool's size, end or contracts (rule M5).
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
	if fixed != wasFixed || (wasFixed && (hasMoreThan(next, old) || hasMoreThan(old, next))) {
		return refusals.New(refusals.PoolFixed, "pool", next.Name)
	}
	if s.Command.GetCustomer() != "" && (old == nil || hasMoreThan(next, old)) {
		// A customer whose pool is fixed at 10 seats must not put the rest of the contract's seats into a second pool.
		for _, key := range next.Contracts() {
			if sales := s.SalesOf(key); len(sales) > 0 {
				return refusals.New(refusals.PoolFixed, "pool", sales[0].Pool)
			}
		}
	}
	return nil
}

// SalesOf returns the parts of a contract that were sold with fixed pools, whether or not those exist (rule M5).
func (t *Tables) SalesOf(contract string) (sales []*fsmpb.Sale) {
	for _, p := range t.ContractPools(contract) {
		if p.GetFixed() {
			sales = append(sales, p.sale())
		}
	}
	if c := t.ContractNamed(contract); c != nil {
		sales = append(sales, c.Sales...)
	}
	return sales
}

func (p *Pool) sale() *fsmpb.Sale {
	lines := lists.Map(p.Products, (*fsmpb.PoolProduct).GetName)
	lists.AddOnce(&lines, cmp.Or(p.Stock.GetUnits(), lines[0]))
	sale := &fsmpb.Sale{Pool: p.Name, ValidUntilMs: p.ValidUntilMs, Lines: lines}
	if !p.GetFollow() {
		sale.Size = p.Size
	}
	return sale
}

func hasMoreThan(a, b *Pool) bool {
	if a.GetFollow() && !b.GetFollow() {
		return true // a pool that follows its contracts grows with each purchase
	}
	endsLater := cmp.Or(a.ValidUntilMs, math.MaxInt64) > cmp.Or(b.ValidUntilMs, math.MaxInt64)
	missingInB := func(contract string) bool { return !b.DrawsOn(contract) }
	return a.Size > b.Size || endsLater || slices.ContainsFunc(a.Contracts(), missingInB)
}

// MaxFormerPools is how many names of deleted pools each customer keeps.
const MaxFormerPools = 200

// formerPool keeps the name of a deleted pool for its owner, because tokens, certificates, borrows and history know a
// pool only by its name (rule M2). If another customer could create Acme's deleted pool "design", Acme's API tokens
// would give access to the new pool, and the new owner would see Acme's history. It is immutable.
type formerPool struct {
	*fsmpb.FormerPoolRecord
	store.Hashed
}

func (x *formerPool) Message(*store.Encoder) store.Message { return x.FormerPoolRecord }

// RetirePool keeps a deleted pool's name and sale for its customer. At MaxFormerPools, it frees their oldest name.
func (s *State) RetirePool(p *Pool) (freedName string) {
	if !s.HasRule(rules.CustomersAreApart) {
		return ""
	}
	customer := s.CustomerOf(p.Contract)
	if p.GetFixed() && s.IsHosted(customer) && s.HasRule(rules.SalesOutlastPools) {
		for _, key := range p.Contracts() {
			s.contracts().ReplaceSales(key, func(x *fsmpb.Sale) bool { return x.Pool == p.Name }, p.sale())
		}
	}
	s.FreePoolName(p.Name)
	if names := s.FormerPoolNames(customer); len(names) >= MaxFormerPools {
		deletedAtRow := func(name string) uint64 {
			former := s.FormerPoolTable.Row(name)
			return former.Row
		}
		byAge := func(a, b string) int { return cmp.Compare(deletedAtRow(a), deletedAtRow(b)) }
		freedName = slices.MinFunc(names, byAge)
		s.FreePoolName(freedName)
	}
	s.SetFormerPool(&fsmpb.FormerPoolRecord{
		Name: p.Name, Customer: customer, Site: p.Site, Vendor: contracts.VendorOf(p.Contract),
		Row: s.Counters.LastAuditRow + 1, // the audit entry that the current command will get
	})
	return freedName
}

// SetFormerPool stores and indexes the name of a deleted pool.
func (s *State) SetFormerPool(r *fsmpb.FormerPoolRecord) {
	s.SetRow(&s.FormerPoolTable, r.Name, &formerPool{FormerPoolRecord: r})
	s.AddKey(&s.formerPoolsOf, store.OwnedName{Owner: r.Customer, Name: r.Name})
}

// FormerPoolNames returns the names that a customer keeps of deleted pools, sorted.
func (t *Tables) FormerPoolNames(customer string) []string {
	return store.NamesOwnedBy(t.formerPoolsOf, customer)
}

// FreePoolName lets anybody have a deleted pool's name. It returns who had it, or nil.
func (s *State) FreePoolName(name string) *fsmpb.FormerPoolRecord {
	former, ok := s.FormerPoolTable.Get(name)
	if !ok {
		return nil
	}
	s.DeleteRow(&s.FormerPoolTable, name)
	s.RemoveKey(&s.formerPoolsOf, store.OwnedName{Owner: former.Customer, Name: name})
	return former.FormerPoolRecord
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
		return (s.Command.GetCustomer() != "" || callerSite != "") && s.tokenListsPool(p.Name)
	}
	if s.tokens().SeparatesCustomers(former.Customer, customer) || (callerSite != "" && callerSite != former.Site) {
		return true
	}
	// A pool that merely gains or loses a site doesn't pass from one site to another.
	otherSite := former.Site != p.Site && former.Site != "" && p.Site != ""
	otherCustomer := former.Customer != customer && former.Vendor == contracts.VendorOf(p.Contract)
	return (otherSite || otherCustomer) && s.tokenListsPool(p.Name)
}

// tokenListsPool reports whether a valid token gives access to a pool of this name, whoever owns the pool.
func (t *Tables) tokenListsPool(pool string) bool {
	listing := store.RowsOwned(t.tokens.TokenTable, t.tokens.ListedPools, []string{pool}, 0, tokens.MaxTokens)
	return slices.ContainsFunc(listing, func(x *tokens.Token) bool { return !x.Expired(t.Now.WallMs) })
}

// CustomerPools returns the pools whose first contract is a customer's, sorted by name.
func (t *Tables) CustomerPools(id string) []*Pool { return t.PoolsOfCustomers([]string{id}) }

// PoolsOfCustomers is CustomerPools for several customers.
func (t *Tables) PoolsOfCustomers(ids []string) (list []*Pool) {
	for _, id := range ids {
		for _, key := range store.NamesOwnedBy(t.ContractsByCustomer, id) {
			beginsElsewhere := func(p *Pool) bool { return p.Contract != key }
			list = append(list, slices.DeleteFunc(t.ContractPools(key), beginsElsewhere)...)
		}
	}
	slices.SortFunc(list, func(a, b *Pool) int { return strings.Compare(a.Name, b.Name) })
	return list
}

// CustomerOfPool returns the customer who has or last had a pool's name, or "".
func (t *Tables) CustomerOfPool(name string) string {
	if p, exists := t.poolTable.Get(name); exists {
		if c, ok := t.ContractOrShelved(p.Contract); ok {
			return c.Customer()
		}
	} else if former, ok := t.FormerPoolTable.Get(name); ok {
		return former.Customer
	}
	return ""
}

// CallerQuotaCustomer returns the customer whose quota a caller uses, or "" if there is none (rule M6).
func (t *Tables) CallerQuotaCustomer(scope roles.Scope) string {
	customer := scope.Customer
	if customer == "" && (t.CustomerRefs.Len() > 0 || t.CustomerTable.Len() > 0) {
		customer = t.CustomerOfScope(scope)
	}
	if !t.QuotasApplyTo(customer, scope) {
		return ""
	}
	return customer
}

// TokensForCustomer returns a customer's tokens, and those that give access only to what is theirs.
func (t *Tables) TokensForCustomer(customer string) []*tokens.Token {
	return slices.DeleteFunc(t.tokens.TokensOpenTo(customer), func(x *tokens.Token) bool {
		return cmp.Or(x.Scope.Customer, t.CustomerOfScope(x.Scope)) != customer
	})
}

// CustomerOfScope returns the single owner of a scope's instance or of all its existing pools, or "".
func (t *Tables) CustomerOfScope(scope roles.Scope) (customer string) {
	if i, ok := t.accounts.InstanceTable.Get(scope.Instance); ok {
		return t.CustomerOf(i.Contract)
	}
	for _, name := range scope.Pools {
		if roles.IsWildcard(name) {
			return "" // it could match anybody's pools
		}
		p, exists := t.poolTable.Get(name)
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

// FollowedSize returns how many seats the contracts of next grant the pool, and how many seats are still in use beyond
// what their lines grant. The pool's size must include both. For example, if product A has expired with 3 seats in use,
// those seats must not take the room of product B, which is paid for.
func (t *Tables) FollowedSize(old, next *Pool) (granted, excess uint64) {
	var used base.Quantities
	if old != nil {
		used = t.UseOf(old).usedByLine()
	}

	type seats struct {
		sum        uint64
		byUsedLine map[string]uint64
	}
	current, upcoming := &seats{0, map[string]uint64{}}, &seats{0, map[string]uint64{}}
	for _, lineDemand := range t.Demands(next) {
		lineDemand.Wanted = signed.MaxQuantity // ask for all that the contracts have, whatever the pool's size
		for _, c := range lineDemand.Contracts {
			n := t.availableFor(old, next, c, lineDemand)
			into := current
			if t.Now.WallMs < c.StartMs() {
				into = upcoming
			}
			into.sum += n
			if key := LineKey(c.Key(), lineDemand.Line); used.Has(key) {
				into.byUsedLine[key] = n
			}
		}
	}

	// If no contract gives seats today, use those that start later. A pool's size is at least 1.
	granted = min(cmp.Or(current.sum, upcoming.sum, 1), signed.MaxQuantity)
	if current.sum == 0 && t.HasRule(rules.UpcomingSeatsCoverUse) {
		current = upcoming
	}
	if old != nil {
		excess = used.ExcessOver(base.QuantitiesOf(current.byUsedLine).Plus(t.UseOf(old).InSuccessors)).Sum()
	}
	return granted, excess
}

// CountsProductsApart reports whether a pool's size is only the sum of its products' seats. A reservation then counts
// against its own product, so that buying or dropping one product changes nothing for the others (rule P7).
func (p *Pool) CountsProductsApart() bool {
	return p.GetFollow() && len(p.Products) > 1 && p.Stock.GetUnits() == ""
}

// UsesContract reports whether any seats of a pool are charged to a contract.
func (t *Tables) UsesContract(p *Pool, key string) bool {
	return slices.Contains(t.UseOf(p).usedContracts(), key)
}

// WithFollowedSize fills in the size of a definition that asks to follow its contracts, and has no size. The
// definition may have been written before the last purchase, so a pool that is already following keeps its
// contracts and products.
func (t *Tables) WithFollowedSize(given *fsmpb.Pool) *fsmpb.Pool {
	if !TakesTheRest(given) {
		return given
	}
	next := &Pool{Pool: store.Clone(given)}
	sortProducts(next.Pool)
	old, exists := t.poolTable.Get(given.Name)
	next.Size = 1 // the smallest valid size
	if slices.Contains(t.ContractsOfPool(next), nil) {
		return next.Pool // CheckAndCompletePool rejects the definition later, and names the contract
	}
	if exists && old.GetFollow() {
		added := slices.DeleteFunc(next.Contracts(), func(key string) bool {
			return old.DrawsOn(key) || t.ContractNamed(key).HasEnded(t.Now)
		})
		next.Contract = old.Contract
		next.MoreContracts = slices.Concat(old.MoreContracts, added)
		next.Size = old.Size
		for _, product := range old.Products {
			next.AddProduct(product)
		}
	}
	if t.CheckPoolLimits(next.Pool, nil) != nil {
		return next.Pool // it will be refused, and could take long to size
	}
	granted, _ := t.FollowedSize(old, next)
	next.Size = max(next.Size, granted)
	return next.Pool
}

// resolveFollow sets next.Follow. A definition that has both `follow` and a size is handled as follows:
//
//   - A pool that already follows stops doing so if the definition changes its size, products or contracts. Scripts
//     that read, edit and write a pool repeat `follow` without meaning it.
//   - Any other pool starts to follow, provided that the size is the one that its contracts give it.
func (t *Tables) resolveFollow(given *fsmpb.Pool, old, next *Pool) *fsmpb.Refusal {
	if old != nil && next.Follow == nil {
		next.Follow = old.Follow
	}
	if !next.GetFollow() || given.Size == 0 || slices.Contains(t.ContractsOfPool(next), nil) {
		return nil
	}
	if old != nil && old.GetFollow() {
		sameName := func(a, b *fsmpb.PoolProduct) bool { return a.Name == b.Name }
		sameProducts := slices.EqualFunc(old.Products, next.Products, sameName)
		next.Follow = new(old.Size == next.Size && sameProducts && old.HasContractsOf(next))
		return nil
	}
	if granted, _ := t.FollowedSize(old, next); granted != next.Size {
		return refusals.BadInputf("size: if the pool follows its contracts, its size is %d, not %d; "+
			"leave out either size or follow", granted, next.Size)
	}
	return nil
}

// HasContractsOf reports whether two pools have the same contracts, in any order.
func (p *Pool) HasContractsOf(other *Pool) bool {
	return slices.Equal(lists.SortedSet(p.Contracts()), lists.SortedSet(other.Contracts()))
}
