package seats

import (
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/leases"
)

// TokenIsUnpaid reports whether the cluster has the lease of a borrow token, and knows that nobody pays for it now
// (rule K18). If the cluster has forgotten the lease, it may have forgotten the payment too, so the answer is no.
func (t *Tables) TokenIsUnpaid(cmd *fsmpb.ConfirmBorrow) bool {
	token, err := t.verifyWithLock(cmd)
	if err != nil || t.IsForgotten(token.Lease) {
		return false
	}
	ask, err := normaliseCheckout(t.checkoutForToken(token, cmd.Ask))
	if err != nil {
		return false
	}
	_, l := t.borrowState(token, ask)
	return l != nil && t.IsLiveBorrow(l) && !t.isPaidFor(l)
}

// isPaidFor reports whether a borrow's customer is active, and its contracts have room for it now. Unlike isUnpaid,
// which holds for any borrow of an overdrawn contract, it decides among them: the seats belong to those that were
// granted or extended last, and since the reduction.
func (t *Tables) isPaidFor(l *leases.Lease) bool {
	p, charge := t.PoolByID(l.PoolID), t.chargeAt(l, t.Now.WallMs)
	for _, part := range p.ChargedTo(charge, l.Held.Count) {
		c := t.ContractNamed(part.Name)
		if t.InactiveCustomer(part.Name) != nil || !t.grantsNow(c.RevisionAt(t.Now.WallMs), l.Product) {
			return false
		}
		for _, line := range contractLinesOf(l.Product, charge, part.N) {
			allowed, limited := c.LimitAt(line.Name, t.Now.WallMs)
			comesFirst := func(x *leases.Lease) bool { return x.ID > max(l.ID, c.ReducedAfterLease.Get(line.Name)) }
			if limited && t.UseOfLine(part.Name, line.Name).Used > allowed &&
				t.borrowedAt(c, line.Name, t.Now.WallMs, comesFirst)+line.N > allowed {
				return false
			}
		}
	}
	return true
}

func (t *Tables) grantsNow(c *contracts.Contract, product string) bool {
	return c.StartMs() <= t.Now.WallMs && !c.HasEnded(t.Now) && c.Grants(product)
}
