package fsm

import (
	"slices"
	"time"
)

// Renewal says what a customer has to renew next. If all has ended, it is what ended last.
type Renewal struct {
	Contract *Contract
	// Pool is set if that pool ends before the contract expires (rule P3).
	Pool  string
	Due   time.Time
	Ended bool
}

// Rank is lower for what is more urgent. What has ended comes last, the latest first.
func (r Renewal) Rank() int64 {
	if r.Ended {
		return 2*maxDateMs - r.Due.UnixMilli()
	}
	return r.Due.UnixMilli()
}

// Renewals returns the next renewal of each hosted customer, by name. It reads neither leases nor usage.
func (v *View) Renewals() (list []Renewal) {
	v.byCustomer.keys.Ascend(ownedName{}, func(k ownedName) bool {
		if k.owner == OwnVendor || !v.Hosts(k.owner) {
			return true
		}
		c, _ := v.contracts.get(k.name)
		for _, r := range v.renewalsOf(c) {
			if last := len(list) - 1; last < 0 || list[last].Contract.Doc.Customer != k.owner {
				list = append(list, r)
			} else if r.Rank() < list[last].Rank() {
				list[last] = r
			}
		}
		return true
	})
	return list
}

// renewalsOf has an entry for each pool, because a contract for seats is of no use once all its pools have ended. A
// trial that a purchase has followed has none.
func (t *tables) renewalsOf(c *Contract) (list []Renewal) {
	bought := func(x *Contract) bool {
		return x.Doc.TrialDays == 0 && x.startMs() >= c.startMs() && x.endsMs() > c.endsMs()
	}
	if c.Doc.TrialDays > 0 && slices.ContainsFunc(t.customerContracts(c.Doc.Customer), bought) {
		return nil
	}
	whole := Renewal{Contract: c, Due: c.Expires(), Ended: c.ended(t.clock)}
	for _, p := range t.contractPools(c.Key()) {
		r := whole
		if p.ValidUntilMs != 0 && p.ValidUntilMs < r.Due.UnixMilli() {
			r.Pool, r.Due = p.Name, time.UnixMilli(p.ValidUntilMs).UTC()
		}
		r.Ended = r.Ended || t.over(p)
		list = append(list, r)
	}
	if len(list) == 0 || len(c.Users) > 0 {
		list = append(list, whole)
	}
	return list
}

// OwnerOfName returns the customer who has a pool of this name, or had it last (rule M2). It is "" for a free name.
func (v *View) OwnerOfName(pool string) string {
	if p, ok := v.pools.get(pool); ok {
		return v.CustomerOf(p.Contract)
	}
	if x, ok := v.formerPools.get(pool); ok {
		return x.Customer
	}
	return ""
}
