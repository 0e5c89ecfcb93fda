package fsm

import (
	"slices"
	"time"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/store"
)

// This file tells a vendor what each of the customers that it hosts has to renew next.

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
		const afterAllDates = base.MaxDateMs
		recentFirst := base.MaxDateMs - r.Due.UnixMilli()
		return afterAllDates + recentFirst
	}
	return r.Due.UnixMilli()
}

// Renewals returns the next renewal of each hosted customer, by id. It reads neither leases nor usage.
func (v *View) Renewals() (list []Renewal) {
	// The index has a key for each contract, sorted by customer.
	key, ok := v.ContractsByCustomer.Keys.Min()
	for ok {
		customer := key.Owner
		// OwnVendor is no real customer. It owns the company's shared resources, such as test rigs.
		if customer != contracts.OwnVendor && v.IsHosted(customer) {
			list = append(list, v.RenewalOf(customer))
		}
		afterCustomer := store.OwnedName{Owner: customer + "\x00"} // sorts directly after all of the customer's keys
		key, ok = v.ContractsByCustomer.FirstFrom(afterCustomer)
	}
	return list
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
// its pools have ended. A trial that was followed by a purchase has none.
func (t *tables) contractRenewals(c *contracts.Contract) (list []Renewal) {
	if t.IsSupersededTrial(c) {
		return nil
	}
	contractRenewal := Renewal{Contract: c, Due: c.Expires(), Ended: c.HasEnded(t.Now)}
	for _, p := range t.ContractPools(c.Key()) {
		r := contractRenewal
		if p.ValidUntilMs != 0 && p.ValidUntilMs < r.Due.UnixMilli() {
			r.Pool = p.Name
			r.Due = time.UnixMilli(p.ValidUntilMs).UTC()
		}
		r.Ended = r.Ended || t.PoolHasEnded(p)
		list = append(list, r)
	}
	// Named-user licenses need no pool, so they last as long as the contract itself.
	if len(list) == 0 || len(c.Users) > 0 {
		list = append(list, contractRenewal)
	}
	return list
}
