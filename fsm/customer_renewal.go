package fsm

import (
	"slices"
	"time"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/store"
)

// lapsedMs is how long an expired pool still counts as due for renewal. If it counted for ever, it would hide the
// customer's other renewals.
const lapsedMs = 30 * 24 * base.HourMs

// Renewal is the contract or pool that a customer has to renew next. If all have ended, it is the one that ended last.
type Renewal struct {
	Contract *contracts.Contract
	// Pool is set if that pool ends before the contract expires (rule P3).
	Pool  string
	Due   time.Time
	Ended bool
	// Lapsed is true if the vendor sold Pool for a limited time, which ran out recently, and the customer still has
	// other pools or contracts in force.
	Lapsed bool
}

// Rank orders renewals by urgency, lowest first. Those that have ended come last, the most recent first.
func (r Renewal) Rank() int64 {
	if r.Ended {
		// The result is above every valid date, and falls as Due gets later.
		return 2*base.MaxDateMs - r.Due.UnixMilli()
	}
	return r.Due.UnixMilli()
}

// Renewals returns the next renewal of each hosted customer, by id. It reads neither leases nor usage.
func (v *View) Renewals() (list []Renewal) {
	// The index has a key for each contract, sorted by customer. Appending a zero byte to a customer's id gives the
	// lowest possible key of the next customer.
	key, ok := v.ContractsByCustomer.Keys.Min()
	for ; ok; key, ok = v.ContractsByCustomer.From(store.OwnedName{Owner: key.Owner + "\x00"}) {
		if key.Owner != contracts.OwnVendor && v.IsHosted(key.Owner) {
			list = append(list, v.RenewalOf(key.Owner))
		}
	}
	return list
}

// RenewalOf returns a customer's next renewal. Its Contract is nil if the customer has no contract.
func (v *View) RenewalOf(customer string) (next Renewal) {
	var renewals []Renewal
	for _, c := range v.CustomerContracts(customer) {
		renewals = append(renewals, v.renewalsOf(c)...)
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
	if !r.Ended || r.Pool == "" || r.Contract.HasEnded(t.Now) || r.Contract.Doc.TrialDays > 0 {
		return false
	}
	p := t.PoolDefinition(r.Pool)
	expirySetByVendor := p.GetFixed() || p.ValidUntilMs == r.Contract.Order.GetValidUntilMs()
	return expirySetByVendor && !p.Deleting && t.Now.WallMs < p.ValidUntilMs+lapsedMs
}

// renewalsOf returns a contract's renewals. Each pool has one, because a contract for seats is of no use once all its
// pools have ended. A trial that was followed by a purchase has none.
func (t *tables) renewalsOf(c *contracts.Contract) (list []Renewal) {
	if t.IsSuperseded(c) {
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
