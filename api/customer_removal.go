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
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/internal/humanize"
)

// removal is one request to remove a customer whose licenses a vendor hosts on this cluster. It deletes the customer's
// tokens, pools, instances and groups (rule M9). A repeated request deletes whatever is left.
//
// The removal is first planned: addStep tries each command on r.plannedState, a copy of the state, and returns the
// error if the command would be rejected. Nothing changes in the cluster until commit sends the accepted commands.
type removal struct {
	*plan
	// initialState has only the customer's objects, as they were before the first step.
	initialState *fsm.View
	result       apiv1.CustomerRemoval
}

// removeCustomer handles DELETE /v1/customers/{customer}. It removes a hosted customer (rule M9).
func (s *service) removeCustomer(c *call) (*response, error) {
	if err := s.selectCustomerFromPath(c); err != nil {
		return nil, err
	}
	const ifInterrupted = "The customer may be only partly removed; sending the request again completes the removal."
	p, err := s.newPlan(c, ifInterrupted)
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
	return okResponse(r.result), nil
}

// stepID derives the request id of a step from the request's own id, so that a retry applies no step twice.
func (r *removal) stepID(step ...any) string {
	return hashRequestID(fmt.Sprintln(r.call.requestID, step))
}

// addRemainder tells the caller about something that the removal can't delete.
func (r *removal) addRemainder(kind, what, why string) {
	r.result.Remains = append(r.result.Remains, apiv1.CustomerRemainder{Kind: kind, What: what, Why: why})
}

// markRemoved comes first, so that nobody gets a seat if the removal is interrupted.
func (r *removal) markRemoved() error {
	command := &fsmpb.ChangeCustomer{Customer: r.result.Customer, State: uint32(contracts.Removed)}
	return r.addStep(r.call.requestID, changeCustomerCommand(command))
}

func (r *removal) revokeTokens() error {
	for _, token := range r.plannedState.TokensForCustomer(r.result.Customer) {
		body := &fsmpb.Body{Kind: &fsmpb.Body_RevokeToken{RevokeToken: &fsmpb.RevokeToken{Token: token.ID}}}
		if err := r.addStep(r.stepID("token", token.ID), body); err != nil {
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
		body := &fsmpb.Body{Kind: &fsmpb.Body_DeletePool{DeletePool: &fsmpb.DeletePool{Pool: p.Name, Force: true}}}
		err := r.addStep(r.stepID("pool", p.Name), body)
		switch {
		case err == nil:
			r.result.Pools = append(r.result.Pools, p.Name)
		case problems.From(err).Code == apiv1.CodeBorrowNotReturnable:
			r.addRemainder("pool", "Pool "+p.Name,
				"It grants no seats, but has borrowed seats that its contract doesn't "+
					"let anybody end early. Remove the customer again when they have expired.")
		default:
			return err
		}
	}
	return nil
}

func (r *removal) deleteInstances() error {
	allInstances := r.initialState.Instances("", 0, math.MaxInt)
	for _, instance := range allInstances {
		command := &fsmpb.RemoveInstance{Serial: instance.Serial}
		body := &fsmpb.Body{Kind: &fsmpb.Body_RemoveInstance{RemoveInstance: command}}
		if err := r.addStep(r.stepID("instance", instance.Serial), body); err != nil {
			return err
		}
		r.result.Instances++
	}
	return nil
}

func (r *removal) deleteGroups() error {
	allGroups := r.initialState.Groups("", math.MaxInt)
	for _, g := range allGroups {
		command := &fsmpb.ChangeGroup{Customer: g.Customer, Group: g.Name, Delete: true}
		body := &fsmpb.Body{Kind: &fsmpb.Body_ChangeGroup{ChangeGroup: command}}
		err := r.addStep(r.stepID("group", g.Name), body)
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

// reportBorrows tells the caller how long borrowed seats keep working offline.
func (r *removal) reportBorrows() {
	var borrows uint64
	var lastExpiry time.Time
	for _, lease := range convert.List(r.initialState.Leases(seats.LeaseFilter{Limit: math.MaxInt}), convert.Lease) {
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

// reportKeptRecords tells the caller that the contracts and the history stay.
func (r *removal) reportKeptRecords() {
	nameForCaller := r.plannedState.ContractNames(r.call.principal)
	allContracts := r.initialState.Contracts("", math.MaxInt)
	names := convert.List(allContracts, func(c accounts.ContractStatus) string { return nameForCaller(c.Key()) })
	if len(names) > 0 {
		r.addRemainder("contracts", "The customer's name, and its contracts ("+strings.Join(names, ", ")+")",
			"They keep a repeated order from bringing the customer back, and a new buyer from getting its history.")
	}
	retention := "It is kept for ever, unless you set a retention period."
	if days := r.plannedState.Settings().RetentionDays; days != base.ForEver {
		retention = "It is deleted after the retention period of " + humanize.Plural(days, "day") + "."
	}
	r.addRemainder("history", "The history in the audit trail and in backups, with the users' names",
		retention+" To erase a user now, run `licet person forget` with --customer.")
}
