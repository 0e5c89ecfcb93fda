package api

import (
	"fmt"
	"math"
	"strings"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/convert"
	"github.com/licet/licet/api/internal/problems"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/internal/humanize"
)

// removal plans the deletion of a hosted customer's tokens, pools, instances and groups (rule M9). A repeated request
// deletes whatever is left.
type removal struct {
	*plan
	// initialState has only the customer's objects, as they were before the first step.
	initialState *fsm.View
	result       apiv1.CustomerRemoval
}

func (s *service) removeCustomer(c *call) (any, error) {
	if err := s.selectCustomerFromPath(c); err != nil {
		return nil, err
	}
	p, err := s.newPlan(c, "The customer may be only partly removed; sending the request again completes the removal.")
	if err != nil {
		return nil, err
	}
	customer, refusal := p.plannedState.FindCustomer(c.customer)
	if refusal != nil {
		return nil, problems.FromRefusal(refusal)
	}
	r := &removal{plan: p, initialState: p.plannedState.ForCustomer(customer.Customer)}
	r.result = apiv1.CustomerRemoval{Customer: customer.Customer, Name: customer.Name, Pools: []string{}}
	stages := []func() error{r.markRemoved, r.revokeTokens, r.deletePools, r.deleteInstances, r.deleteGroups, r.commit}
	for _, stage := range stages {
		if err := stage(); err != nil {
			return nil, err
		}
	}
	r.reportBorrows()
	r.reportKeptRecords()
	return r.result, nil
}

// stepID derives the request id of a step from the request's own id, so that a retry applies no step twice.
func (r *removal) stepID(step ...any) string {
	return hashRequestID(fmt.Sprintln(r.call.requestID, step))
}

func (r *removal) addRemainder(kind, what, why string) {
	r.result.Remains = append(r.result.Remains, apiv1.CustomerRemainder{Kind: kind, What: what, Why: why})
}

// markRemoved comes first, so that nobody gets a seat if the removal is interrupted.
func (r *removal) markRemoved() error {
	command := &fsmpb.ChangeCustomer{Customer: r.result.Customer, State: uint32(contracts.Removed)}
	return r.addStep(r.call.requestID, command)
}

func (r *removal) revokeTokens() error {
	for _, token := range r.plannedState.TokensForCustomer(r.result.Customer) {
		if err := r.addStep(r.stepID("token", token.ID), &fsmpb.RevokeToken{Token: token.ID}); err != nil {
			return err
		}
		r.result.Tokens++
	}
	return nil
}

func (r *removal) deletePools() error {
	for _, p := range r.initialState.PoolDefinitions() {
		if p.Deleting {
			continue
		}
		err := r.addStep(r.stepID("pool", p.Name), &fsmpb.DeletePool{Pool: p.Name, Force: true})
		switch {
		case err == nil:
			r.result.Pools = append(r.result.Pools, p.Name)
		case problems.From(err).Code == apiv1.CodeBorrowNotReturnable:
			r.addRemainder("pool", "Pool "+p.Name,
				"It grants no seats, but has borrowed seats that can't all be ended at once. "+
					"Remove the customer again when they have expired, or after `licet lease revoke` for each.")
		default:
			return err
		}
	}
	return nil
}

func (r *removal) deleteInstances() error {
	for _, instance := range r.initialState.Instances("", 0, math.MaxInt) {
		command := &fsmpb.RemoveInstance{Serial: instance.Serial}
		if err := r.addStep(r.stepID("instance", instance.Serial), command); err != nil {
			return err
		}
		r.result.Instances++
	}
	return nil
}

func (r *removal) deleteGroups() error {
	for _, g := range r.initialState.Groups("", math.MaxInt) {
		command := &fsmpb.ChangeGroup{Customer: g.Customer, Group: g.Name, Delete: true}
		err := r.addStep(r.stepID("group", g.Name), command)
		switch {
		case err == nil:
			r.result.Groups++
		case problems.From(err).Code == apiv1.CodeGroupInUse:
			r.addRemainder("group", "Group "+g.Name,
				"A pool that still has seats in use refers to it. Remove the customer again when that pool is empty.")
		default:
			return err
		}
	}
	return nil
}

func (r *removal) reportBorrows() {
	var borrows uint64
	var lastExpiry time.Time
	for _, lease := range convert.List(r.initialState.Leases(leases.LeaseFilter{Limit: math.MaxInt}), convert.Lease) {
		if !lease.Borrow {
			continue
		}
		borrows += lease.Count
		if lease.Ends.After(lastExpiry) {
			lastExpiry = lease.Ends
		}
	}
	if borrows > 0 {
		r.addRemainder("borrowed_seats", humanize.Plural(borrows, "borrowed seat"),
			"A borrowed seat works offline until it expires. The last one expires on "+humanize.LastDay(lastExpiry)+".")
	}
}

func (r *removal) reportKeptRecords() {
	nameForCaller := r.plannedState.ContractNames(r.call.principal)
	allContracts := r.initialState.Contracts("", math.MaxInt)
	names := convert.List(allContracts, func(c accounts.ContractStatus) string { return nameForCaller(c.Key()) })
	if len(names) > 0 {
		r.addRemainder("contracts", "The customer's name, and its contracts ("+strings.Join(names, ", ")+")",
			"They keep a repeated order from bringing the customer back, and a new buyer from getting its history. "+
				"To erase them, run `licet person forget CUSTOMER --customer CUSTOMER`.")
	}
	retention := "It is kept for ever, unless you set a retention period."
	if days := r.plannedState.Settings().RetentionDays; days != base.ForEver {
		retention = "It is deleted after the retention period of " + humanize.Plural(days, "day") + "."
	}
	r.addRemainder("history", "The history in the audit trail and in backups, with the users' names",
		retention+" To erase a user now, run `licet person forget` with --customer.")
}
