package api

import (
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/licet/licet/api/internal/convert"
	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/pooling"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
)

// This file warns the vendor if the result of an order may not be what the customer has paid for.
//
// The order's commands (o.steps) have been tried on a copy of o.initialState, which gave o.plannedState. A revision
// with a future start is pending, and Next links each revision to the following pending one. For example, if revision 1
// is in force and the order brings revision 2:
//
//	o.contract           2  the order's revision
//	o.previousRevision   1  in force before the order; nil for a new contract
//	o.currentRevision()  2  in force after the order; still 1 if revision 2 is pending

// warnings says why the customer may not get all that the order's contract grants. For example, an order doesn't
// activate a pool that an administrator has deactivated.
func (o *order) warnings() []string {
	if c := o.currentRevision(); c.HasEnded(o.plannedState.Now) && c.Next == nil {
		if o.poolOptions.PreparedFrom != 0 && o.revisionHasEnded() {
			return o.revisionWarnings() // nothing has overtaken the order, so its seller means to end the contract
		}
		ended := fmt.Sprintf("Contract %s has ended, so it grants nothing.", c.Key())
		return append(o.revisionWarnings(), ended)
	}
	return slices.Concat(
		o.revisionWarnings(), o.poolWarnings(), o.seatWarnings(), o.userWarnings(), o.waitingUserWarnings(),
		noun.Sentences(noun.UserWarnings(convert.UserWarnings(o.plannedState, o.contract), o.Node.Wall(), true)),
	)
}

// revisionWarnings warns about each pending revision (a renewal) that the order has cancelled. That happens if the
// order shortens the contract, or extends it to the renewal's expiry or beyond. A revision with the same start as the
// order's is dropped too, but the order only amends it, so it gets no warning (rule C3).
func (o *order) revisionWarnings() (list []string) {
	var amended uint64
	for existing := o.previousRevision; existing != nil; existing = existing.Next {
		if existing.StartMs() == o.contract.StartMs() {
			amended = existing.Doc.Revision
		}
	}
	for _, step := range o.steps {
		for _, revision := range step.outcome.GetContract().GetDropped() {
			if revision != amended {
				list = append(list, fmt.Sprintf("This order cancels revision %d, which was a renewal. "+
					"If the customer has paid for both, sign the renewal again with a higher revision number.", revision))
			}
		}
	}
	return list
}

// poolWarnings warns about pools that are inactive, expire early, or are not the ones that the vendor expects.
func (o *order) poolWarnings() (list []string) {
	warn := func(format string, args ...any) { list = append(list, fmt.Sprintf(format, args...)) }
	poolList := o.pools()
	isNamed := func(p *pools.Pool) bool { return p.Name == o.poolOptions.Pool }
	if o.poolOptions.Pool != "" && len(poolList) > 0 && !slices.ContainsFunc(poolList, isNamed) {
		warn("The seats are not in pool %s, because the contract already has pool %s.",
			o.poolOptions.Pool, poolList[0].Name)
	}
	for _, p := range poolList {
		expiresEarly := p.ValidUntilMs != 0 && p.ValidUntilMs < o.contract.Doc.Expiry.UnixMilli()
		switch {
		case !p.Active:
			warn("Pool %s is inactive, so it grants no seats until somebody activates it.", p.Name)
		case expiresEarly && o.poolOptions.ValidUntilMs == 0:
			warn("Pool %s expires on %s, before the contract does.",
				p.Name, humanize.LastDay(time.UnixMilli(p.ValidUntilMs)))
		}
		if other := o.olderPoolWithSameProduct(p); other != nil && o.poolOptions.Pool == "" {
			warn("The seats don't fit into pool %s, so they are in the new pool %s. "+
				"Its access rules are a copy, so make later changes in both pools.", other.Name, p.Name)
		}
	}
	return list
}

// olderPoolWithSameProduct returns an older pool of the customer that shares a product with the new pool p, or nil.
func (o *order) olderPoolWithSameProduct(p *pools.Pool) *pools.Pool {
	if o.initialState.PoolDefinition(p.Name) != nil {
		return nil
	}
	inCommon := func(x *fsmpb.PoolProduct) bool { return p.Product(x.Name) != nil }
	for _, other := range o.initialState.CustomerPools(o.customer) {
		if contracts.VendorOf(other.Contract) == o.contract.Vendor && slices.ContainsFunc(other.Products, inCommon) {
			return other
		}
	}
	return nil
}

// seatWarnings names the seats that no pool can grant when the order's revision starts.
func (o *order) seatWarnings() (list []string) {
	if missing := o.unpooledProducts(); len(missing) > 0 {
		const text = "Nobody can use %s until you or the customer add it to a pool."
		list = append(list, fmt.Sprintf(text, humanize.AbbreviateList(missing)))
	}
	start := max(o.contract.StartMs(), o.plannedState.Now.WallMs)
	products := o.contract.ProductNames()
	for _, shortfall := range pooling.ShortfallsAt(&o.plannedState.Tables, o.customer, start, products) {
		// If nothing is usable, another warning has the reason. If the order sets a size, the limit is intended.
		if shortfall.Usable > 0 && o.poolOptions.Size == 0 && slices.Contains(shortfall.Contracts, o.contract.Key()) {
			list = append(list, fmt.Sprintf("The pools of %s have room for only %d of the %d that were bought. "+
				"`licet doctor` says what limits them.", shortfall.Product, shortfall.Usable, shortfall.Bought))
		}
	}
	return list
}

// unpooledProducts returns the order's products that are in no pool. It checks only the revision in force,
// because the cluster puts the products of a pending revision into pools when that revision starts.
func (o *order) unpooledProducts() []string {
	current := o.currentRevision()
	if current.HasEnded(o.plannedState.Now) {
		return nil
	}
	return pooling.UnpooledProducts(&o.plannedState.Tables, current)
}

// userWarnings warns if the order's named users may not be available to the instance that they were bought for
// (rule I8).
func (o *order) userWarnings() (warnings []string) {
	contract := o.plannedState.ContractNamed(o.contract.Key())
	if contract == nil || len(contract.Users) == 0 {
		return nil
	}
	warn := func(format string, args ...any) { warnings = append(warnings, fmt.Sprintf(format, args...)) }
	if separate := o.plannedState.UnintentionallySeparateFrom(contract.Key()); len(separate) > 0 {
		warn("The instances of %s can't use the named users of %s. "+
			"If they should, sign revisions of these contracts that name the same application.",
			humanize.AbbreviateList(separate), contract.Key())
	}
	group := o.plannedState.GroupOf(contract.Key())
	others := slices.DeleteFunc(group.Keys(), func(key string) bool { return key == contract.Key() })
	if len(others) > 0 && contract.Doc.Application == "" {
		warn("The named users of %s add up with those of %s. If they are for different applications, "+
			"sign revisions that set application.", contract.Key(), humanize.AbbreviateList(others))
	}
	// An application that verifies the vendor's key relies on the binding of its instance's contract. Warn if such a
	// binding ends before the ordered contract does.
	for _, other := range group {
		end := bindingEnd(other)
		bindingEndsEarlier := other.Binding != "" && end.Before(contract.Term().Ends())
		if !bindingEndsEarlier || len(o.plannedState.Instances(other.Key(), 0, 1)) == 0 {
			continue
		}
		if contract.Binding == "" {
			warn("Contract %s isn't bound to this cluster, so an application that verifies your key can't use it "+
				"after %s. Sign it again with cluster_key.", contract.Key(), humanize.LastDay(end))
			continue
		}
		warn("An application that verifies your key with the client of licet 0.5.0 or earlier works only until %s. "+
			"Update the application, or extend contract %s with 0 users and no trial_days.",
			humanize.LastDay(end), other.Key())
	}
	return warnings
}

// bindingEnd returns until when a contract's binding is valid. A trial's binding has the signed expiry, which can be
// after the trial's last day.
func bindingEnd(c *contracts.Contract) time.Time {
	if doc, err := signed.ReadContract(c.Document); err == nil && doc.LastEnd().After(c.Term().Ends()) {
		return doc.LastEnd()
	}
	return c.Term().Ends()
}

// waitingUserWarnings names the instances in which users from a directory sync wait although licenses are free. licet
// can't know whether the directory still lists those users, so an order doesn't activate them (rule A3).
func (o *order) waitingUserWarnings() (warnings []string) {
	for _, instance := range o.plannedState.InstancesOf(o.plannedState.GroupOf(o.contract.Key()), math.MaxInt) {
		status, _ := o.plannedState.Instance(instance.Serial)
		for _, free := range o.plannedState.Limits(instance).ExcessOver(status.Active) {
			licensable := min(free.N, o.plannedState.Shortage(instance.Serial, free.Name).Waiting)
			// Queued accounts get their licenses without a sync (rule A11), so they need no warning.
			queued := o.plannedState.CountAccounts(instance.Serial, accounts.QueuedIn, free.Name)
			if needSync := contracts.Excess(licensable, queued); needSync > 0 {
				warnings = append(warnings, fmt.Sprintf("In area %s of instance %s, %s can now get a license, "+
					"with the next sync or with \"Activate waiting users\" in the console.",
					free.Name, instance.Name, humanize.Plural(needSync, "waiting user")))
			}
		}
	}
	return warnings
}
