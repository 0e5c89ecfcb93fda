package seatrequest

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/internal/display/noun"
)

// Obstacle is the reason why a request gets no seat now. The zero value means that a seat is available.
type Obstacle struct {
	Clause  string // without a capital or a full stop
	IsLimit bool   // the pool may have free seats, but a limit on the user, host or group has no room
}

// WhyNoSeat asks the cluster what a request is waiting for. ticket is the request's own ticket, or nil if it has none.
func WhyNoSeat(ctx context.Context, c *client.Client, checkout apiv1.Checkout, ticket *apiv1.Ticket) (Obstacle, error) {
	var options []client.ReadOption
	if ticket != nil {
		// The request may have left the pool open.
		checkout.Pool, checkout.Vendor = ticket.Pool, ""
		options = append(options, client.ForTicket(ticket.ID))
	}
	explanation, err := c.Explain(ctx, checkout, options...)
	if err != nil {
		return Obstacle{}, err
	}

	conditions := explanation.Value.Conditions
	if ticket != nil { // otherwise WaitsFor is about another job of the same user and host
		conditions = slices.Concat(explanation.Value.WaitsFor, conditions)
	}
	failed := slices.DeleteFunc(conditions, func(c apiv1.Condition) bool {
		return c.Outcome != apiv1.ConditionOutcomeFails
	})
	if len(failed) == 0 || failed[0].Detail == "" {
		return Obstacle{}, nil
	}

	first := failed[0]
	if clause, ok := first.Facts["kept_in_limit"]; ok {
		return Obstacle{Clause: clause.String(), IsLimit: true}, nil
	}
	return Obstacle{failedConditionClause(first), first.Code == apiv1.CodeLimitReached}, nil
}

// failedConditionClause words a condition that a checkout fails. For a lack of seats, it builds the text from the
// facts, because the cluster's sentence would count the job's own ticket as an earlier request.
func failedConditionClause(condition apiv1.Condition) string {
	facts := condition.Facts
	unit := "seats"
	if _, hasCost := facts["cost"]; hasCost {
		unit = "units" // the pool counts units, and each seat costs some
	}
	inUse := "in use"
	if _, lingers := facts["lingering"]; lingers {
		inUse = "in use or lingering"
	}
	switch condition.Code {
	case apiv1.CodePoolFull:
		used, _ := facts["used"].Int() // includes the offered seats
		offered, _ := facts["offered"].Int()
		cause := fmt.Sprintf("pool %s has %d of %s %s %s", facts["pool"], used-offered, facts["limit"], unit, inUse)
		if offered > 0 {
			cause += fmt.Sprintf(", and %d offered to earlier requests", offered)
		}
		if out, ok := facts["out_of_service"]; ok {
			cause += fmt.Sprintf(", and %s out of service", out)
		}
		return cause
	case apiv1.CodeCapReached:
		return fmt.Sprintf("pool %s has %s of %s %s for %s %s",
			facts["pool"], facts["used"], facts["limit"], unit, facts["product"], inUse)
	case apiv1.CodeQuantityReached:
		return fmt.Sprintf("%s of the contract's %s %s for %s are %s",
			facts["used"], facts["limit"], unit, facts["product"], inUse)
	case apiv1.CodeSeatsReserved:
		return fmt.Sprintf("the seats of %s in pool %s are in use or reserved for others",
			facts["product"], facts["pool"])
	case apiv1.CodeSeatInUse:
		if parts := noun.DescribeParts(facts["where"].String()); parts != "" {
			return fmt.Sprintf("the job needs %s, which are not all free in pool %s", parts, facts["pool"])
		}
	case apiv1.CodeQueueAhead:
		return fmt.Sprintf("the free seats of pool %s are held for earlier requests", facts["pool"])
	}
	return strings.ToLower(condition.Detail[:1]) + strings.TrimSuffix(condition.Detail[1:], ".")
}
