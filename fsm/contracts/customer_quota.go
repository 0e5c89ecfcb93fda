package contracts

import (
	"maps"
	"math"
	"slices"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// A vendor can host many customers on one cluster. Quotas keep each of these hosted customers from using up the
// cluster's limits at the expense of the others (rule M6).

// The quotas for what a customer's own administrators create (rule M6). An operator can create more for them.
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
	oldest, _ = index.FirstFrom(from)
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
	from := store.OwnedID{Owner: customer, ID: 0}
	to := store.OwnedID{Owner: customer, ID: math.MaxUint64}
	oldest, full := OldestBetween(index, from, to, quota)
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
		k, ok = t.ContractsByCustomer.FirstFrom(store.OwnedName{Owner: k.Owner + "\x00"})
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
		for _, name := range slices.Sorted(maps.Keys(c.Doc.Products)) {
			total += c.Doc.Products[name].Quantity
		}
	}
	return total
}
