package api

import (
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/humanize"
)

// This file builds the warnings about named users for an order, the request that sets up a hosted customer.
// Contracts whose named users add up form a group. A binding is a signed document that ties a contract to this
// cluster.

// userWarnings warns if the order's named users may not be available to the instance that they were bought for
// (rule I8).
func (o *order) userWarnings() (warnings []string) {
	contract := o.plannedState.ContractNamed(o.contract.Key())
	if contract == nil || len(contract.Users) == 0 {
		return nil
	}
	warn := func(format string, args ...any) { warnings = append(warnings, fmt.Sprintf(format, args...)) }
	if separate := o.plannedState.UnintentionallySeparateFrom(contract.Key()); len(separate) > 0 {
		advice := "sign revisions of these contracts that name the same application"
		if !o.plannedState.HasRule(rules.InstancesFollowContracts) {
			advice = "finalise the cluster's upgrade. A purchase then takes over from a trial; otherwise " + advice
		}
		warn("The instances of %s can't use the named users of %s. If they should, %s.",
			humanize.AbbreviateList(separate), contract.Key(), advice)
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
		bindingEndsEarlier := other.Binding != "" && end.Before(contract.Ends())
		if !bindingEndsEarlier || !o.contractHasInstance(other) {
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

func (o *order) contractHasInstance(c *contracts.Contract) bool {
	const after, limit = 0, 1
	return len(o.plannedState.Instances(c.Key(), after, limit)) > 0
}

// bindingEnd returns until when a contract's binding is valid. A trial's binding has the signed expiry, which can be
// after the trial's last day.
func bindingEnd(c *contracts.Contract) time.Time {
	if doc, err := signed.ReadContract(c.Document); err == nil && doc.Ends().After(c.Ends()) {
		return doc.Ends()
	}
	return c.Ends()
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
