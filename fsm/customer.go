package fsm

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/groups"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/fsm/person"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/pooling"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
)

// A vendor can host many customers on one cluster. Each hosted customer has a record with their name, their contact
// address and their state: active, suspended or removed.

// createCustomerRecords creates a record for each hosted customer when the cluster adopts rules.CustomersHaveRecords.
// Under earlier rules, a customer was hosted as long as a token or a group referred to them.
func (s *State) createCustomerRecords() {
	for _, id := range s.CustomerRefs.Keys() {
		s.contracts().EnsureCustomerRecord(id)
	}
	// Add the customers whose tokens have all been revoked. A token that was limited to a site doesn't count.
	for _, token := range s.RevokedTokenTable.Values() {
		id := token.Scope.Customer
		contractKeys := store.NamesOwnedBy(s.ContractsByCustomer, id)
		if token.Scope.Site != "" || len(contractKeys) == 0 || s.IsHosted(id) {
			continue
		}
		record := contracts.NewCustomer(id)
		// Before there were records, vendors removed a customer by deleting their tokens, pools and instances.
		instances := store.RowsOwned(s.InstanceTable, s.InstancesByContract, contractKeys, 0, 1)
		if len(s.CustomerPools(id)) == 0 && len(instances) == 0 {
			record.State = contracts.Removed
		}
		s.contracts().SetCustomer(record)
	}
}

// changeCustomer changes a customer's record (rules M1, M8, M9).
func (s *State) changeCustomer(cmd *fsmpb.ChangeCustomer) (fsmpb.Result, *fsmpb.Refusal) {
	domainErr := pools.CheckLoginDomain("login_domain", cmd.GetLoginDomain())
	if err := cmp.Or(contracts.CheckCustomerChange(cmd), s.CheckEventTime(cmd), domainErr); err != nil {
		return nil, refusals.BadInput(err)
	}
	old, refusal := s.FindCustomer(cmd.Customer)
	if refusal != nil {
		return nil, refusal
	}
	next := store.Clone(old.CustomerRecord)
	next.Name = lists.ValueOr(cmd.Name, old.Name)
	next.Address = lists.ValueOr(cmd.Address, s.addressAfterRename(old, next.Name))
	next.RecommendFewerSeats = lists.ValueOr(cmd.RecommendFewerSeats, old.RecommendFewerSeats)
	next.LoginDomain = plain.Lower(lists.ValueOr(cmd.LoginDomain, old.LoginDomain))
	next.State = cmp.Or(contracts.RequestedState(cmd), old.State)
	next.SuspendedByOperator = next.State != contracts.Active && (old.SuspendedByOperator || cmd.ByOperator)
	if refusal := s.checkCustomerChange(old.CustomerRecord, next, cmd); refusal != nil {
		return nil, refusal
	}
	if cmd.State != 0 && s.HasRule(rules.SuspensionsHaveTimes) {
		// The vendor's online shop sends suspensions and resumptions, which can arrive out of order. Ignore this one if
		// a later one has already been applied.
		eventMs, outdated := s.ResolveEventTime(old, cmd)
		if outdated {
			unchanged := store.Clone(old.CustomerRecord)
			unchanged.EventIgnored = true
			return &fsmpb.Outcome_Customer{Customer: unchanged}, nil
		}
		next.EventMs = eventMs
	}
	if cmd.Shop != nil {
		for _, c := range s.CustomerContracts(next.Customer) {
			s.contracts().SetShop(c.Key(), *cmd.Shop)
		}
	}
	before := s.View()
	s.keepFormerAddress(old, next)
	if other := s.customerToMerge(cmd, next.Customer); other != nil {
		next.Address = cmp.Or(next.Address, s.CustomerContact(old)) // also for the contracts that have another address
		s.absorbCustomer(next, other)
	}
	s.storeCustomer(old, next, cmd.Contact)
	s.leaveLoginDomain(next.Customer, before)
	return &fsmpb.Outcome_Customer{Customer: next}, nil
}

// maxFormerNames bounds the further names to which a rename adds.
const maxFormerNames = 100

// keepFormerAddress lets a renamed customer's last e-mail address still find them, because a shop goes on using it.
func (t *tables) keepFormerAddress(old *contracts.Customer, next *fsmpb.CustomerRecord) {
	isFormer := old.Name != next.Name && old.Name != old.Customer && signed.CheckEmail("", old.Name) == nil
	if isFormer && len(next.Merged) < maxFormerNames && t.HasRule(rules.BuyersAreOneCustomer) {
		names := lists.SortedSet(append(slices.Clone(next.Merged), old.Name))
		next.Merged = lists.Difference(names, []string{next.Name})
	}
}

// addressAfterRename returns a customer's own contact address once they have a name. A new name that is an e-mail
// address gets their mail, unless somebody has directed it elsewhere.
func (t *tables) addressAfterRename(old *contracts.Customer, name string) string {
	isDirected := old.Address != "" && plain.Lower(old.Address) != plain.Lower(old.Name)
	if name == old.Name || isDirected || signed.CheckEmail("", name) != nil || !t.HasRule(rules.BuyersAreOneCustomer) {
		return old.Address
	}
	return name
}

func (s *State) checkCustomerChange(old, next *fsmpb.CustomerRecord, cmd *fsmpb.ChangeCustomer) *fsmpb.Refusal {
	switch {
	case old.State == contracts.Removed && next.State != contracts.Removed && !cmd.Returns:
		// A removed customer comes back only if the command says so explicitly.
		return refusals.New(refusals.CustomerRemoved)
	case next.Name != old.Name && s.NamesOtherCustomer(next.Name, next.Customer):
		return refusals.New(refusals.CustomerNameTaken, "wanted", next.Name)
	case cmd.GetShop() != "" && !s.HasShop(cmd.GetShop()):
		return refusals.BadInput(fmt.Errorf("shop: no shop has a valid token named %.64q", cmd.GetShop()))
	case cmd.Merge != "":
		return s.mergeRefusal(next, cmd.Merge)
	}
	return nil
}

// storeCustomer stores a customer's changed record, and applies its state. contact is whom the users of a suspended
// customer should ask for help.
//
// Suspending a customer ends no lease at once. Leases are no longer renewed, so users have time to save their work,
// and borrowed seats keep counting (rule M8).
func (s *State) storeCustomer(old *contracts.Customer, next *fsmpb.CustomerRecord, contact string) {
	if next.State != old.State {
		next.ChangedMs = s.Now.WallMs
		next.Contact = ""
	}
	switch {
	case next.State == contracts.Suspended:
		next.Contact = cmp.Or(contact, next.Contact)
	case next.State == contracts.Removed:
		next.Address = ""
		s.dropCorrespondence(next.Customer)
		s.accounts().DeleteBlocks(accounts.BlockKey(next.Customer, ""))
		s.accounts().KeepLatestRenames(next.Customer, 0)
	case old.State == contracts.Removed: // the customer has come back
		next.ReturnedMs = s.Now.WallMs
	}
	s.contracts().SetCustomer(next)
	if next.State != old.State {
		// Check the pools' queues again. This drops the tickets of a suspended or removed customer.
		s.seats().RematchGroups(s.CustomerPools(next.Customer), new(fsmpb.PoolChanged))
	}
}

// dropCorrespondence deletes a customer's license requests, contact addresses and notifications, including those
// that have yet to be delivered (rule M9).
func (s *State) dropCorrespondence(id string) {
	for _, c := range s.CustomerContracts(id) {
		s.dropRequestsAndContact(c.Key())
	}
	for _, n := range s.NoticeTable.Values() {
		if s.CustomerOfNotice(n) == id {
			s.notices().DropNotice(n.ID)
		}
	}
}

// SuspensionMessage returns the message that tells users that their customer is suspended or removed. scope is the
// scope of their credentials. It returns "" if the scope has no customer, or an active one.
func (v *View) SuspensionMessage(scope roles.Scope) string {
	customer := cmp.Or(scope.Customer, v.CustomerOfScope(scope))
	keys := store.NamesOwnedBy(v.ContractsByCustomer, customer)
	if len(keys) == 0 {
		return ""
	}
	// CustomerRefusal finds the customer through a contract, and any of their contracts will do.
	refusal := v.CustomerRefusal(keys[0])
	if refusal == nil {
		return ""
	}
	return refusals.Detail(refusal) + " " + refusals.Next(refusal)
}

// OwnerOfPoolName returns the customer who has a pool of this name, or had it last (rule M2). It is "" for a free name.
func (v *View) OwnerOfPoolName(pool string) string {
	if p, ok := v.PoolTable().Get(pool); ok {
		return v.CustomerOf(p.Contract)
	}
	if former, ok := v.FormerPoolTable.Get(pool); ok {
		return former.Customer
	}
	return ""
}

// overduePeriodMs is how long an expired pool is shown as overdue. Only a customer's most urgent renewal is shown, so a
// pool that stayed overdue for ever would hide all others.
const overduePeriodMs = 30 * 24 * base.HourMs

// Renewal is the contract or pool that a customer has to renew next. If all have ended, it is the one that ended last.
type Renewal struct {
	Contract *contracts.Contract
	// Pool is set if that pool ends before the contract expires (rule P3).
	Pool string
	// Due is the expiry of Pool, or else of Contract.
	Due time.Time
	// Ended is true if the contract or pool is over, and its renewal is no longer urgent.
	Ended bool
	// Lapsed is set instead of Ended if the renewal is overdue: the vendor sold Pool for a limited time, which ran out
	// recently, and the customer still has other pools or contracts in force.
	Lapsed bool
}

// Rank orders renewals by urgency, lowest first. Those that have ended come last, the most recent first.
func (r Renewal) Rank() int64 {
	if r.Ended {
		return base.MaxDateMs + (base.MaxDateMs - r.Due.UnixMilli())
	}
	return r.Due.UnixMilli()
}

// Cursor returns the renewal's place in a RenewalList. A name would not do, because the customer may renew meanwhile.
func (r Renewal) Cursor() string { return fmt.Sprintf("%015d-%s", r.Rank(), r.Contract.Key()) }

// RenewalList keeps the next renewal of each hosted customer, most urgent first. The zero value is ready to use. It is
// not safe for concurrent use.
type RenewalList struct {
	nowMs    int64
	rules    uint32
	follower contractFollower
	uses     store.Follower[uint64, *pools.PoolUse]
	due      agenda[string]
	byCursor store.Map[string, Renewal]
	cursorOf map[string]string
}

// Update brings the list up to date with a view. It reads only the customers whose contracts, pools or seats have
// changed, or who have reached a date, and returns them. Those need not be hosted.
func (l *RenewalList) Update(v *View) (ids []string) {
	nowMs := v.Now.WallMs
	if l.byCursor == nil || nowMs < l.nowMs || v.Meta.Rules != l.rules || !v.HasRule(rules.CustomersHaveRecords) {
		*l = RenewalList{byCursor: store.NewMap[string, Renewal](), cursorOf: map[string]string{}}
	}
	l.nowMs, l.rules = nowMs, v.Meta.Rules

	changed := l.follower.changes(&v.tables)
	ids = slices.Concat(changed.customers, lists.Map(changed.users, v.CustomerOf), l.due.takeDue(nowMs, math.MaxInt))
	for _, use := range v.ChangedUses(&l.uses) {
		ids = append(ids, v.CustomerOf(use.Pool.Contract))
	}
	ids = lists.SortedSet(ids)
	for _, id := range ids { // first, because a contract may have passed from one customer to another
		l.byCursor.Delete(l.cursorOf[id])
		delete(l.cursorOf, id)
	}
	for _, id := range ids {
		// OwnVendor is no real customer. It owns the company's shared resources, such as test rigs.
		if id != contracts.OwnVendor && v.IsHosted(id) {
			l.add(v, id)
		}
	}
	return ids
}

func (l *RenewalList) add(v *View, customer string) {
	if r := v.RenewalOf(customer); r.Contract != nil {
		l.cursorOf[customer] = r.Cursor()
		l.byCursor.Set(l.cursorOf[customer], r)
	}

	dates := contracts.Dates(v.CustomerContracts(customer)...)
	for _, p := range v.CustomerPools(customer) {
		dates = append(dates, p.ValidUntilMs, p.ValidUntilMs+overduePeriodMs)
	}
	l.due.add(customer, firstAfter(l.nowMs, dates...))
}

// After returns up to limit renewals that follow a cursor.
func (l *RenewalList) After(cursor string, limit int) []Renewal {
	return lists.UpTo(limit, func(yield func(Renewal) bool) {
		l.byCursor.Ascend(cursor+"\x00", func(_ string, r Renewal) bool { return yield(r) })
	})
}

// Among returns the function After for a list that has only some customers.
func (l *RenewalList) Among(ids []string) func(cursor string, limit int) []Renewal {
	part := RenewalList{byCursor: store.NewMap[string, Renewal]()}
	for _, id := range ids {
		if r, ok := l.byCursor.Get(l.cursorOf[id]); ok {
			part.byCursor.Set(l.cursorOf[id], r)
		}
	}
	return part.After
}

// RenewalOf returns a customer's next renewal. Its Contract is nil if the customer has no contract.
func (v *View) RenewalOf(customer string) (next Renewal) {
	var renewals []Renewal
	for _, c := range v.CustomerContracts(customer) {
		renewals = append(renewals, v.contractRenewals(c)...)
	}
	anyInForce := slices.ContainsFunc(renewals, func(r Renewal) bool { return !r.Ended })
	for _, r := range renewals {
		if anyInForce && v.hasLapsed(r) {
			// Rank the pool as overdue, so that it comes before the renewals that are still ahead.
			r.Ended = false
			r.Lapsed = true
		}
		if next.Contract == nil || r.Rank() < next.Rank() {
			next = r
		}
	}
	return next
}

// hasLapsed reports whether a pool has recently reached an expiry that the vendor has set, and can be extended.
func (t *tables) hasLapsed(r Renewal) bool {
	onlyPoolHasEnded := r.Ended && r.Pool != "" && !r.Contract.HasEnded(t.Now)
	if !onlyPoolHasEnded || r.Contract.Doc.TrialDays > 0 {
		return false
	}
	p := t.PoolDefinition(r.Pool)
	// The vendor has either locked the pool's expiry (Fixed), or given that date in the order for the contract.
	expirySetByVendor := p.GetFixed() || p.ValidUntilMs == r.Contract.Order.GetValidUntilMs()
	return expirySetByVendor && !p.Deleting && t.Now.WallMs < p.ValidUntilMs+overduePeriodMs
}

// contractRenewals returns a contract's renewals. Each pool has one, because a contract for seats is of no use once all
// its pools have ended. If other contracts replace this one, only the pools that end before it are left.
func (t *tables) contractRenewals(c *contracts.Contract) (list []Renewal) {
	term := c.Term()
	whole := Renewal{Contract: c, Due: term.Expiry(), Ended: c.HasEnded(t.Now)}
	if c.IsRefunded() && !whole.Ended {
		whole.Due, whole.Ended = c.Doc.Start, true
	}
	add := func(pool string, untilMs int64, ended bool) {
		r := whole
		if untilMs != 0 && untilMs < r.Due.UnixMilli() {
			r.Pool, r.Due = pool, time.UnixMilli(untilMs).UTC()
		}
		r.Ended = r.Ended || ended
		list = append(list, r)
	}
	for _, p := range t.ContractPools(c.Key()) {
		add(p.Name, p.ValidUntilMs, t.PoolHasEnded(p))
	}
	for _, sale := range c.Sales {
		add("", sale.ValidUntilMs, true)
	}
	// Named-user licenses need no pool, so they last as long as the contract itself.
	if len(list) == 0 || len(c.Users) > 0 {
		list = append(list, whole)
	}
	if pooling.IsReplaced(&t.Tables, c) {
		return slices.DeleteFunc(list, func(r Renewal) bool { return r.Pool == "" || term.IsTrial() })
	}
	return list
}

// authoriseCustomerAdmin limits a customer's administrator to their own groups and tokens (rules M3, M4). Say that a
// vendor hosts Acme and Bolt. Acme's administrator can't change Bolt's objects, or create a token for them.
func (v *View) authoriseCustomerAdmin(p roles.Principal, t target) (AuthResult, string) {
	const foreignReason = "the object does not exist, or belongs to a different customer"
	switch {
	case !v.HasRule(rules.CustomersAreApart):
		return Undecided, "the upgrade to this version is not finalised yet"
	case t.tokenID > v.Counters.LastToken: // the token is newer than this view, if it exists at all
		return Undecided, foreignReason
	case t.customer != p.Scope.Customer:
		return Denied, foreignReason
	case t.newToken == nil: // the command defines no token, so there is no scope to check
		return Granted, ""
	case t.newToken.Person != "":
		// A token with a Person has no secret: it gives its role to whoever signs in under that name. A person has only
		// one role, so Acme could replace the role that somebody has at Bolt.
		return Denied, "only operators can give a role to a sign-in account"
	case t.newToken.Scope.Site != "":
		// Quotas apply only to hosted customers. Today, a customer is hosted if they have a customer record. Before
		// rules.CustomersHaveRecords, they needed a group or a token without a site, so Acme could have escaped its
		// quotas by giving every token a site.
		return Denied, "only operators can assign or remove a site"
	case t.newToken.Scope.Names && !p.Scope.Names:
		return Denied, "the caller can't see names in reports, so it can't grant that right"
	}
	if object, exists := v.foreignObject(t.newToken.Scope); object != "" {
		reason := object + " does not exist, or belongs to a different customer"
		if !exists {
			return Undecided, reason // the object may be newer than this view
		}
		return Denied, reason
	}
	// The token's role needs no check here: the state machine refuses the roles that can't be limited to a customer.
	return Granted, ""
}

// foreignObject names a pool or instance in a scope that doesn't belong to the scope's customer, or returns "".
// exists is true if the named object is another customer's, and false if there is no such object.
func (t *tables) foreignObject(scope roles.Scope) (object string, exists bool) {
	if scope.Customer == "" {
		return "", false
	}
	for _, name := range scope.Pools {
		if !roles.IsWildcard(name) && !t.ScopeCoversPool(scope, name) {
			_, exists = t.PoolTable().Get(name)
			return fmt.Sprintf("pool %.64s", name), exists
		}
	}
	if scope.Instance == 0 {
		return "", false
	}
	i, exists := t.InstanceTable.Get(scope.Instance)
	if !exists || t.CustomerOf(i.Contract) != scope.Customer {
		return fmt.Sprintf("instance %d", scope.Instance), exists
	}
	return "", false
}

// foreignScopeRefusal refuses a scope with a pool or instance that doesn't belong to its customer.
func (t *tables) foreignScopeRefusal(scope roles.Scope) *fsmpb.Refusal {
	if object, _ := t.foreignObject(scope); object != "" {
		return refusals.BadInput(fmt.Errorf("customer: %s does not belong to %s", object, scope.Customer))
	}
	return nil
}

// IsOnePerson reports whether a user's name can mean only one person. Two customers may both have a jdoe, but an
// e-mail address is the same person everywhere (rule M7).
func (v *View) IsOnePerson(name string) bool {
	return person.IsAddress(name) || !v.HostsSeveralCustomers()
}

// MayKnowOfPool reports whether a signed-in person who has no role for a pool may learn that it exists. users holds the
// spellings of their name. Normally everybody may. But if the cluster hosts several customers, or the pool is a hosted
// customer's, then the pool must name the person, or they must have a seat or ticket there (rule M7).
func (v *View) MayKnowOfPool(users []string, pool string) bool {
	p, exists := v.PoolTable().Get(pool)
	isPrivate := v.HostsSeveralCustomers() || (exists && v.IsHosted(v.CustomerOf(p.Contract)))
	if !isPrivate {
		return true
	}
	return exists && slices.ContainsFunc(groups.NormaliseList(users), func(user string) bool {
		ownLease := leases.LeaseFilter{Pool: p.Name, Users: []string{user}, Limit: 1}
		return v.IsOnePerson(user) &&
			(v.poolNamesUser(p, user) || len(v.Leases(ownLease)) > 0 || len(v.UserTicketStatuses(p, user, 1)) > 0)
	})
}

// poolNamesUser reports whether a pool's guests, its include list or that of one of its products match a user.
func (v *View) poolNamesUser(p *pools.Pool, user string) bool {
	// If the pool's login domain is acme.com, ann in a list matches ann@acme.com. For a pool without a login domain,
	// such matching is turned off, because it would also reveal the pool to ann@bolt.com.
	requester := &pools.Requester{Tables: v.PoolTables(), Pool: p, User: user, LoginsMatchEmails: p.Domain() != ""}
	includes := func(r *fsmpb.Restriction) bool {
		return requester.IsOneOf(r.GetIncludeEmails()) || requester.Matches(pools.Included(r))
	}
	return includes(p.Restriction) || requester.IsOneOf(pools.GuestsOf(p.Pool)) ||
		slices.ContainsFunc(p.Products, func(x *fsmpb.PoolProduct) bool { return includes(x.Restriction) })
}

// shopMaySend reports whether a vendor's online shop may send a command. A shop suspends or resumes customers, and
// places orders, which add a contract, pools and the customer's tokens (rule M10). These coarse checks are enough,
// because the server builds the commands: a shop's token can't use the general API routes for them.
func shopMaySend(body *fsmpb.Body) bool {
	switch k := body.GetKind().(type) {
	case *fsmpb.Body_PutContract, *fsmpb.Body_PutPool, *fsmpb.Body_ActivatePool:
		return true
	case *fsmpb.Body_CreateToken:
		return k.CreateToken.GetScope().GetCustomer() != ""
	case *fsmpb.Body_ChangeCustomer:
		state := contracts.RequestedState(k.ChangeCustomer)
		return state == contracts.Active || state == contracts.Suspended
	}
	return false
}
