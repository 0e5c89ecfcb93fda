package contracts

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/person"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
	"github.com/licet/licet/fsm/trail"
)

// A vendor can host many customers in one cluster. A customer's id is the customer name in their first contract
// (rule M1). Queries run on a view, a read-only copy of the tables, whose lists can be limited to one customer.

// CustomerOf returns the id of a contract's customer, or "" if there is no such contract.
func (t *Tables) CustomerOf(contract string) string {
	if c, ok := t.ContractTable.Get(contract); ok {
		return c.Customer()
	}
	return ""
}

// Customer returns the customer to whom the view's lists are limited, or "".
func (t *Tables) Customer() string { return t.OnlyCustomer }

// CustomerContracts returns a customer's contracts, sorted by key.
func (t *Tables) CustomerContracts(customer string) []*Contract {
	return lists.Map(store.NamesOwnedBy(t.ContractsByCustomer, customer), t.ContractNamed)
}

// ManyCustomers is the most hosted customers that a search, a page of the console or a scrape reads one by one.
const ManyCustomers = 1000

// OwnCustomers returns the customers whose contracts the view's company has bought, sorted: all that aren't hosted, or
// the one to whom the view is limited.
func (t *Tables) OwnCustomers() []string {
	if t.OnlyCustomer != "" {
		return []string{t.OnlyCustomer}
	}
	ids := lists.Map(t.ownContracts.Keys(), t.CustomerOf)
	for _, x := range t.ShelfTable.Values() {
		ids = append(ids, x.Contract.Customer()) // reports still cover their former pools
	}
	return slices.DeleteFunc(lists.SortedSet(ids), t.IsHosted)
}

// ContractsOfCustomers returns the contracts of several customers, sorted by key.
func (t *Tables) ContractsOfCustomers(ids []string) []*Contract {
	var keys []string
	for _, id := range ids {
		keys = append(keys, store.NamesOwnedBy(t.ContractsByCustomer, id)...)
	}
	return lists.Map(lists.SortedSet(keys), t.ContractNamed)
}

// AscendForCustomer visits rows until visit returns false. If customer is empty, it visits the table's rows, beginning
// at startKey. Otherwise it ignores startKey, and visits all rows that rowsOf returns for the customer.
func AscendForCustomer[R store.Row](
	table store.Table[string, R], customer string, rowsOf func(customer string) []R,
	startKey string, visit func(R) bool,
) {
	if customer == "" {
		table.Rows.Ascend(startKey, func(_ string, r R) bool { return visit(r) })
		return
	}
	for _, r := range rowsOf(customer) {
		if !visit(r) {
			return
		}
	}
}

// AscendContracts visits the view's contracts whose keys sort after the given one, until visit returns false.
func (t *Tables) AscendContracts(after string, visit func(*Contract) bool) {
	if t.HidesSales && t.OnlyCustomer == "" {
		t.ownContracts.Ascend(after+"\x00", func(key string, _ struct{}) bool { return visit(t.ContractNamed(key)) })
		return
	}
	AscendForCustomer(t.ContractTable, t.OnlyCustomer, t.CustomerContracts, after, func(c *Contract) bool {
		return c.Key() <= after || visit(c) // AscendForCustomer starts at this key, or even earlier for a customer
	})
}

// A vendor's shop suspends and resumes customers after events such as a failed payment. Its requests can arrive out
// of order, so each can state the time of its event, and the latest event wins.

// maxEventLeadMs is how far a shop's clock may be ahead of the cluster's. An event with a later time would make licet
// ignore all real events until then.
const maxEventLeadMs = 5 * 60 * 1000

// CheckEventTime validates the time of the event behind a suspension or resumption (rule M8).
func (t *Tables) CheckEventTime(cmd *fsmpb.ChangeCustomer) error {
	if cmd.EventMs == 0 {
		return nil // The time is optional.
	}
	if state := RequestedState(cmd); cmd.EventMs < 0 || state != Suspended && state != Active {
		return errors.New("event_time: it must be after 1970, and belong to a suspension or resumption")
	}
	if cmd.EventMs > t.Now.WallMs+maxEventLeadMs {
		format := func(ms int64) string { return time.UnixMilli(ms).UTC().Format(time.RFC3339) }
		return fmt.Errorf("event_time: %s is more than 5 minutes after the cluster's time, %s; "+
			"check the time zone, or send the request once the event has happened",
			format(cmd.EventMs), format(t.Now.WallMs))
	}
	return nil
}

// LastEventMs returns the time of the event that set the customer's state. If the record has no event time, it returns
// the time at which the state was changed, or else 0.
func (x *Customer) LastEventMs() int64 { return cmp.Or(x.EventMs, x.ChangedMs) }

// ResolveEventTime returns the event time of a command that sets a customer's state. overtaken is true if a later event
// has already been applied, so that the command must be ignored (rule M8).
func (t *Tables) ResolveEventTime(customer *Customer, cmd *fsmpb.ChangeCustomer) (ms int64, overtaken bool) {
	lastMs := customer.LastEventMs()
	if lastMs > t.Now.WallMs+2*maxEventLeadMs {
		// CheckEventTime accepts no time this far ahead, so the cluster's own clock was wrong and has since been set
		// back (rule D5). Disregard the stored time.
		lastMs = 0
	}
	if cmd.EventMs == 0 {
		// A command without a time comes after all known events, even if the shop's clock is ahead.
		return max(t.Now.WallMs, lastMs+1), false
	}
	if cmd.EventMs == lastMs {
		// Two events have the same time. The resumption wins whichever arrives first, because the customer has probably
		// paid.
		return lastMs, customer.State == Active && RequestedState(cmd) == Suspended
	}
	return cmd.EventMs, cmd.EventMs < lastMs
}

// Quotas keep a hosted customer from using up the cluster's limits at the expense of the others (rule M6). These are
// for what a customer's own administrators create. An operator can create more for them.
const (
	MaxCustomerPools   = 100
	MaxCustomerTokens  = 100
	MaxCustomerGroups  = 100
	MaxCustomerMembers = 5000
	// MaxCustomers is how many customers can use up these quotas at the same time.
	MaxCustomers = 1000
)

// The quotas below apply no matter who sends the command, because an application's token need not name its customer.
// The exception is MaxCustomerInstances, which an operator may exceed.
const (
	MaxCustomerInstances = 100
	// MaxCustomerStagings and MaxCustomerStagedBytes limit the number and the total size of the account lists that a
	// customer is uploading in parts.
	MaxCustomerStagings    = 2
	MaxCustomerStagedBytes = 8 << 20
	// A customer may have BaseCustomerAccounts accounts, plus AccountsPerUser for each named user that their contracts
	// grant. Blocked accounts count too.
	BaseCustomerAccounts = 10_000
	AccountsPerUser      = 10
	// MaxCustomerSessions limits the sessions on one shared seat or project token, unless its contract sets a limit.
	MaxCustomerSessions = 250
	// MaxCustomerTickets limits a customer's tickets in all queues together.
	MaxCustomerTickets = 10_000
	// CustomerUsageDivisor limits one customer's usage statistics to a twentieth of Settings.UsageLimit.
	CustomerUsageDivisor = 20
)

// How many recent records of each kind the state keeps for a customer. A new one displaces the same customer's oldest.
const (
	MaxCustomerNotices       = 500
	MaxCustomerRevokedTokens = 200
	MaxCustomerEndings       = 500 // reasons why leases were revoked
	MaxCustomerDenials       = 1000
)

// SentByOperator reports whether the current command's sender is limited to neither a customer nor a site.
func (s *State) SentByOperator() bool {
	return s.Command.GetCustomer() == "" && s.Command.GetSite() == ""
}

// CustomerQuotaRefusal refuses a customer's own command if it would raise a count from current to a requested
// value above the quota. A count that is above the quota already may stay or fall.
func (s *State) CustomerQuotaRefusal(what string, current, requested, quota int) *fsmpb.Refusal {
	if s.Command.GetCustomer() == "" || requested <= max(current, quota) {
		return nil
	}
	return refusals.New(refusals.CustomerLimitReached, "what", what, "asked", int64(requested), "max", int64(quota))
}

// ScaledQuota returns a customer's quota of a cluster-wide resource that is held only for a while. The quota shrinks as
// other customers use more of the total. For example, a quota of 100 becomes 25 when the others use three quarters. The
// result is rounded up, so it is at least 1 while anything is left.
func ScaledQuota(quota, total, usedByOthers int) int {
	unused := int64(max(total-usedByOthers, 0))
	roundUp := int64(total) - 1
	return int((int64(quota)*unused + roundUp) / int64(max(total, 1)))
}

// OldestBetween checks a customer's quota of recent records. The range [from, to) of the index must hold that
// customer's keys, the oldest first. full is true if there are at least quota of them. A new record must then displace
// oldest.
func OldestBetween[T any](index store.Index[T], from, to T, quota int) (oldest T, full bool) {
	oldest, _ = store.FirstFrom(index, from)
	count := 0
	index.Keys.Ascend(from, func(k T) bool {
		if !index.Less(k, to) {
			return false
		}
		count++
		return count < quota
	})
	return oldest, count == quota
}

// OldestOwned reports whether a customer has at least quota ids in an index. If so, id is the lowest of them.
func OldestOwned(index store.Index[store.OwnedID], customer string, quota int) (id uint64, full bool) {
	to := store.OwnedID{Owner: customer, ID: math.MaxUint64}
	oldest, full := OldestBetween(index, store.OwnedID{Owner: customer}, to, quota)
	return oldest.ID, full
}

// QuotasApplyTo reports whether a customer is hosted, and is not the cluster's only customer.
func (t *Tables) QuotasApplyTo(customer string, sender roles.Scope) bool {
	if customer == "" || !t.HasRule(rules.CustomersAreApart) {
		return false
	}
	// A command from the customer's own administrator also shows that the customer is hosted. IsHosted may not know
	// such a customer, because an administrator can sign in with a certificate or a company account instead of a token.
	sentByCustomer := sender.Customer == customer && sender.Site == ""
	return (sentByCustomer || t.IsHosted(customer)) && t.hasOtherCustomer(customer)
}

// hasOtherCustomer reports whether any vendor's contract belongs to a different customer. The built-in contracts of
// resource pools, which are listed under OwnVendor, don't count.
func (t *Tables) hasOtherCustomer(customer string) bool {
	k, ok := t.ContractsByCustomer.Keys.Min()
	for ok && (k.Owner == customer || k.Owner == OwnVendor) {
		// Skip to the next owner: appending a zero byte gives the lowest name after this one.
		k, ok = store.FirstFrom(t.ContractsByCustomer, store.OwnedName{Owner: k.Owner + "\x00"})
	}
	return ok
}

// QuotaCustomer returns a contract's customer, or "" if no quotas apply to that customer.
func (s *State) QuotaCustomer(contract string) string {
	customer := s.CustomerOf(contract)
	sender := roles.Scope{Customer: s.Command.GetCustomer(), Site: s.Command.GetSite()}
	if !s.QuotasApplyTo(customer, sender) {
		return ""
	}
	return customer
}

// QuotaContracts returns the keys of all contracts that count against the same customer's quotas as the given
// one, or nil if no quotas apply.
func (s *State) QuotaContracts(contract string) []string {
	if customer := s.QuotaCustomer(contract); customer != "" {
		return store.NamesOwnedBy(s.ContractsByCustomer, customer)
	}
	return nil
}

// PurchasedQuantity returns the sum of the seats and named users in all of a customer's contracts.
func (t *Tables) PurchasedQuantity(customer string) (total uint64) {
	for _, c := range t.CustomerContracts(customer) {
		total += c.Users.Sum()
		for _, name := range c.productNames {
			total += c.Doc.Products[name].Quantity
		}
	}
	return total
}

// The states of a hosted customer (rules M8, M9).
const (
	Active    = fsmpb.CustomerState_CUSTOMER_STATE_ACTIVE
	Suspended = fsmpb.CustomerState_CUSTOMER_STATE_SUSPENDED
	Removed   = fsmpb.CustomerState_CUSTOMER_STATE_REMOVED
)

// Customer is a hosted customer: a company whose licenses a vendor serves from the vendor's own cluster (rule M1). Its
// field Customer is its permanent id, while its Name can change. It is immutable.
//
// A cluster has these records once it has adopted rules.CustomersHaveRecords, which HasRule reports. Until then, a
// customer counts as hosted if an API token or a group belongs to them.
type Customer struct {
	*fsmpb.CustomerRecord
	store.Hashed
}

// Message implements store.Row.
func (x *Customer) Message(*store.Encoder) store.Message { return x.CustomerRecord }

// Revision returns a number that changes with the customer's name and settings.
func (x *Customer) Revision() uint64 {
	return store.RevisionOf(&fsmpb.CustomerRecord{
		Name:                x.Name,
		Address:             x.Address,
		RecommendFewerSeats: x.RecommendFewerSeats,
		LoginDomain:         x.LoginDomain,
	})
}

// NewCustomer returns the record of an active customer whose name is its id.
func NewCustomer(id string) *fsmpb.CustomerRecord {
	return &fsmpb.CustomerRecord{Customer: id, Name: id, State: Active}
}

// IsHosted reports whether a customer has a record. The cluster isolates such a customer from all others,
// even after its removal.
func (t *Tables) IsHosted(id string) bool {
	if !t.HasRule(rules.CustomersHaveRecords) {
		return t.hasTokenOrGroup(id)
	}
	_, hosted := t.CustomerTable.Get(id)
	return hosted
}

// CompanyOf returns the id of a hosted customer, or "" for any other, whose contracts are the cluster owner's.
func (t *Tables) CompanyOf(customer string) string {
	if t.IsHosted(customer) {
		return customer
	}
	return ""
}

// LoginDomainOf returns the login domain of a hosted customer, and the cluster's for anybody else (rule W1).
func (t *Tables) LoginDomainOf(customer string) person.Domain {
	if x, hosted := t.CustomerTable.Get(customer); hosted {
		return person.Domain(x.LoginDomain)
	}
	return person.Domain(t.Meta.Settings.LoginDomain)
}

// SuspendedCustomers returns the ids of the customers who are suspended.
func (t *Tables) SuspendedCustomers() []string { return t.suspendedCustomers.Keys() }

// HostsCustomers reports whether any customer has a record.
func (t *Tables) HostsCustomers() bool { return t.CustomerTable.Len() > 0 }

// HostsSeveralCustomers reports whether the cluster hosts more than one customer.
func (t *Tables) HostsSeveralCustomers() bool {
	if !t.HasRule(rules.CustomersHaveRecords) {
		return t.CustomerRefs.Len() > 1
	}
	return t.CustomerTable.Len() > 1
}

// HostedCustomer returns the record of the customer with this id, or nil.
func (t *Tables) HostedCustomer(id string) *Customer {
	if !t.HasRule(rules.CustomersHaveRecords) && t.hasTokenOrGroup(id) {
		return &Customer{CustomerRecord: NewCustomer(id)}
	}
	return t.CustomerTable.Row(id)
}

// CustomerID returns the id of the hosted customer with this id or name. It returns any other name unchanged.
func (t *Tables) CustomerID(name string) string {
	if t.IsHosted(name) {
		return name
	}
	if k, ok := store.FirstFrom(t.customerNames, store.OwnedName{Owner: name}); ok && k.Owner == name {
		return k.Name
	}
	return name
}

// Names returns the customer's id and name, and those of the customers that were merged into it.
func (x *Customer) Names() []string {
	return lists.Distinct(append([]string{x.Customer, x.Name}, x.Merged...))
}

// ErasedCustomer returns the record that stands for an erased customer who had this id or name, or nil (rule M17).
func (t *Tables) ErasedCustomer(name string) *fsmpb.CustomerRecord {
	if x, ok := t.CustomerTable.Get(trail.CustomerPlaceholder(name)); ok {
		return x.CustomerRecord
	}
	return nil
}

// MeanCustomer notes which hosted customer a document means that has yet to be stored. id may be empty. The node that
// takes the request compares the spellings, because Unicode's tables differ between builds (rule D1).
func (t *Tables) MeanCustomer(next *Contract, id string) {
	if meant := t.CustomerID(id); t.IsHosted(meant) {
		next.customerID = meant
	}
}

// MoveContract gives a contract to another hosted customer.
func (s *State) MoveContract(c *Contract, id string) {
	next := store.Edit(c)
	next.customerID = ""
	if id != c.Doc.Customer {
		next.customerID = id
	}
	s.SetContract(next)
}

// CustomerFor returns the id of the customer whom the document next names, so that an import can refuse a revision for
// somebody else. Suppose that the customer with the id "Acme" was renamed to "Bolt", and then to "Core":
//
//	Doc.Customer  result
//	Acme, Core    Acme: the id and the current name always match
//	Bolt          Acme if a stored revision of this contract, current or pending, also says Bolt; otherwise Bolt
func (t *Tables) CustomerFor(next *Contract) string {
	if t.HasRule(rules.CustomersHaveRecords) {
		stored := t.ContractNamed(next.Key())
		for revision := stored; revision != nil; revision = revision.Next {
			if revision.Doc.Customer == next.Doc.Customer && t.IsHosted(stored.Customer()) {
				return stored.Customer()
			}
		}
	}
	return t.CustomerID(next.Customer())
}

// AssignCustomer stores the customer's id in an accepted revision, next, so that next.Customer() returns it. Unlike
// CustomerFor, it doesn't question the name: Acme's contract stays Acme's. old is the replaced revision, or nil.
//
// It also carries over the facts that no signed document has: whether a pool has used the contract, its shop, and the
// customer's latest purchase order, unless next brings a new one.
func (s *State) AssignCustomer(old, next *Contract) {
	if !s.HasRule(rules.CustomersHaveRecords) {
		return
	}
	// Even without old, next may have an id, because a restore copies contracts from the state that it replaces.
	formerID := next.Customer()
	next.UsedByPool = old != nil && old.UsedByPool
	if old != nil {
		formerID = old.Customer()
		next.Order = cmp.Or(next.Order, old.Order)
		next.Shop = cmp.Or(old.Shop, next.Shop)
		next.Sales = old.Sales
	}
	id := s.CustomerID(next.Doc.Customer)
	if s.IsHosted(formerID) {
		// A hosted customer keeps their contract, even if they have been renamed since it was signed.
		id = formerID
	}
	// Customer() falls back to the name in the document, so customerID is needed only if the id differs from it.
	next.customerID = ""
	if id != next.Doc.Customer {
		next.customerID = id
	}
}

// EnsureCustomerRecord creates a record for the customer of a new token or group. A name in a contract
// doesn't make a customer hosted, because each vendor spells a company in its own way.
func (s *State) EnsureCustomerRecord(id string) {
	if s.HasRule(rules.CustomersHaveRecords) && s.hasTokenOrGroup(id) && !s.IsHosted(id) {
		s.SetCustomer(NewCustomer(id))
		s.NewlyHosted = id
	}
}

// DropUnusedCustomer deletes the record of a customer that has no tokens, groups or contracts, such as one
// whose name was misspelt in a token. A record that counts revoked keys stays (rule M13).
func (s *State) DropUnusedCustomer(id string) {
	x, exists := s.CustomerTable.Get(id)
	if exists && x.RevokedKeys == 0 && !s.hasTokenOrGroup(id) && len(s.CustomerContracts(id)) == 0 {
		s.DeleteCustomer(id)
	}
}

// SetCustomer stores a customer's record and updates the indexes.
func (s *State) SetCustomer(r *fsmpb.CustomerRecord) {
	x := &Customer{CustomerRecord: r}
	old := s.SetRow(&s.CustomerTable, r.Customer, x)
	s.indexCustomer(store.Remove, old)
	s.indexCustomer(store.Add, x)
}

// DeleteCustomer deletes a customer's record, if there is one.
func (s *State) DeleteCustomer(id string) {
	x := s.CustomerTable.Row(id)
	s.indexCustomer(store.Remove, x)
	s.DeleteRow(&s.CustomerTable, id)
}

// indexCustomer adds a customer, which may be nil, to the indexes or removes it.
func (s *State) indexCustomer(d store.Direction, x *Customer) {
	if x == nil {
		return
	}
	for _, name := range append([]string{x.Name}, x.Merged...) {
		s.UpdateIndex(&s.customerNames, d, store.OwnedName{Owner: name, Name: x.Customer})
	}
	for _, key := range store.NamesOwnedBy(s.ContractsByCustomer, x.Customer) {
		s.SetOrDelete(d == store.Remove, &s.ownContracts, key, struct{}{})
	}
	s.SetOrDelete(d == store.Add && x.State == Suspended, &s.suspendedCustomers, x.Customer, struct{}{})
	if x.State != Active {
		s.stoppedCustomers += int(d) // d is 1 or -1
	}
}

// CarryOverCustomers copies the present records into a restored backup, so that the backup doesn't bring back
// a customer that has been suspended or removed since. If the backup may be the newer one, the later state wins.
func (s *State) CarryOverCustomers(present []*Customer, backupMayBeNewer bool) {
	for _, x := range present {
		record := store.Clone(x.CustomerRecord)
		if restored, ok := s.CustomerTable.Get(x.Customer); ok {
			if backupMayBeNewer && restored.ChangedMs > x.ChangedMs {
				record = store.Clone(restored.CustomerRecord)
			}
			record.RevokedKeys = max(x.RevokedKeys, restored.RevokedKeys) // rule M13
			record.AdministratorRevokedMs = max(x.AdministratorRevokedMs, restored.AdministratorRevokedMs)
			record.Merged = lists.SortedSet(slices.Concat(x.Merged, restored.Merged))
		}
		s.SetCustomer(record)
	}
	// Every customer that has a token or a group needs a record too.
	for _, id := range s.CustomerRefs.Keys() {
		s.EnsureCustomerRecord(id)
	}
}

// RequestedState returns the state that a command asks for, or 0 if the state is to stay as it is. It treats an
// unknown state as Removed, but CheckCustomerChange rejects such a command.
func RequestedState(cmd *fsmpb.ChangeCustomer) fsmpb.CustomerState {
	return fsmpb.CustomerState(min(cmd.GetState(), uint32(Removed)))
}

// CheckCustomerChange validates the fields of a ChangeCustomer command.
func CheckCustomerChange(cmd *fsmpb.ChangeCustomer) error {
	var nameErr error
	if cmd.Name != nil {
		nameErr = CheckCustomerName("name", *cmd.Name)
	}
	return errors.Join(
		plain.CheckLine("customer", cmd.Customer),
		nameErr,
		plain.CheckOptional(signed.CheckEmail, "contact_address", cmd.GetAddress()),
		plain.CheckOptional(plain.CheckLine, "contact", cmd.Contact),
		plain.CheckOptional(plain.CheckLine, "merge", cmd.Merge),
		plain.ErrorIf(cmd.State > uint32(Removed), "state: %d is unknown", cmd.State),
	)
}

// CheckCustomerName validates a name that both contracts and tokens can have as their customer.
func CheckCustomerName(field, name string) error {
	return cmp.Or(
		plain.CheckLine(field, name),
		signed.CheckText(field, name, signed.MaxCustomer),
		plain.ErrorIf(name == "." || name == "..", "%s: %q is not a valid name", field, name), // unusable in a URL
	)
}

// NamesOtherCustomer reports whether contracts with this name would belong to a customer other than id. The name
// OwnVendor stands for the company that runs the cluster.
func (t *Tables) NamesOtherCustomer(name, id string) bool {
	other := t.CustomerID(name)
	return other != id && (other == OwnVendor || t.IsHosted(other) || len(t.CustomerContracts(other)) > 0)
}

// FindCustomer returns the hosted customer with this id or name, or a refusal if there is none.
func (t *Tables) FindCustomer(name string) (*Customer, *fsmpb.Refusal) {
	if x := t.HostedCustomer(t.CustomerID(name)); x != nil {
		return x, nil
	}
	return nil, refusals.New(refusals.CustomerNotFound, "wanted", name)
}

// ForbidsFewerSeats reports whether recommendations must not suggest giving up seats of a contract (rule M7).
func (t *Tables) ForbidsFewerSeats(contract string) bool {
	x := t.HostedCustomer(t.CustomerOf(contract))
	return x != nil && !x.RecommendFewerSeats
}

// hasTokenOrGroup reports whether a customer has a group, or a token that is not limited to a site.
func (t *Tables) hasTokenOrGroup(customer string) bool {
	_, has := t.CustomerRefs.Get(customer)
	return has
}

// CountCustomerRef updates CustomerRefs, the number of each customer's tokens and groups, when one with the given scope
// is added or removed.
func (s *State) CountCustomerRef(d store.Direction, scope roles.Scope) {
	if scope.Customer != "" && scope.Site == "" {
		s.UpdateCount(&s.CustomerRefs, d, scope.Customer, 1)
	}
}

// InactiveCustomer returns a contract's customer if it is suspended or removed, and otherwise nil.
func (t *Tables) InactiveCustomer(contract string) *Customer {
	if t.stoppedCustomers == 0 {
		return nil // the usual case, which needs no lookup
	}
	if customer, hosted := t.CustomerTable.Get(t.CustomerOf(contract)); hosted && customer.State != Active {
		return customer
	}
	return nil
}

// CustomerRefusal denies the seats of a contract whose customer is suspended or removed.
func (t *Tables) CustomerRefusal(contract string) *fsmpb.Refusal {
	customer := t.InactiveCustomer(contract)
	switch {
	case customer == nil:
		return nil
	case customer.State == Removed:
		return refusals.New(refusals.CustomerRemoved)
	case t.VendorContact(customer) == "":
		return refusals.New(refusals.CustomerSuspended)
	default:
		return refusals.New(refusals.CustomerSuspended, "contact", t.VendorContact(customer))
	}
}

// VendorContact returns whom the users of a suspended customer should contact. It may be empty.
func (t *Tables) VendorContact(x *Customer) string {
	return cmp.Or(x.Contact, t.Meta.Settings.OperatorAddress)
}

// isPurchased reports whether the contract was bought, as opposed to being a trial.
func (c *Contract) isPurchased() bool { return c.Doc.TrialDays == 0 }
