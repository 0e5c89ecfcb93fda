package api

import (
	"math"
	"slices"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/problems"
	"github.com/licet/licet/fsm/accounts"
)

// A vendor's shop sends an order, with a signed contract, for each purchase of a hosted customer. This file keeps two
// buyers from getting the same customer name.
//
// A refund is an order too: a later revision of the contract, with an end date in the past. It can arrive before the
// purchase that it cancels.

// claimCustomerName rejects the order if its customer name already belongs to another buyer. Only the customer's name
// says who owns a contract (rule M1), so two buyers called "Acme" would see each other's data.
func (o *order) claimCustomerName() error {
	customerView := o.plannedState.ForCustomer(o.customer)
	// Any token with this customer name reserves the name, because it would give access to the new customer's pools.
	hasRecordOrToken := o.customerRecord() != nil || len(customerView.Tokens(0, 1)) > 0
	contractCount := len(slices.DeleteFunc(customerView.Contracts("", math.MaxInt), isEarlyRefund))
	if contractCount == 0 && !hasRecordOrToken {
		return o.claimFreeName()
	}
	// The name is in use, so something must show that the order comes from the same buyer.
	if o.forExistingCustomer {
		return nil
	}
	if renewed := o.currentRevision(); renewed != nil {
		// Renewing one of the customer's contracts normally shows that. But if an operator has loaded several
		// contracts with this name by hand, and never set up a customer, they may belong to different buyers.
		mayBeSeveralBuyers := contractCount > 1 && !hasRecordOrToken && !cameWithOrder(renewed)
		if !mayBeSeveralBuyers {
			return nil
		}
	}
	if o.hasCreatedCustomer() {
		return nil
	}
	return o.nameTakenProblem()
}

// isEarlyRefund reports whether a contract is a refund that has overtaken its purchase, and so never had a pool. Such a
// contract doesn't reserve the customer's name.
func isEarlyRefund(c accounts.ContractStatus) bool {
	return c.Ended && cameWithOrder(c.Contract) && !c.UsedByPool
}

// claimFreeName is claimCustomerName for a name that nobody uses yet.
func (o *order) claimFreeName() error {
	switch {
	case o.revisionHasEnded() && o.contract.Doc.Revision == 1:
		// A first revision can't be a refund, so the contract has simply expired.
		return problems.FromRefusal(o.contract.EndedRefusal())
	case o.revisionHasEnded():
		return nil // an early refund leaves the name free for its purchase
	case o.forExistingCustomer:
		return invalidFieldProblem("existing", "If the customer's first order is still on its way, send this one again afterwards. "+
			"Otherwise, spell the name as `licet customer list` does, or add it as a new customer.",
			"There is no customer %q yet.", o.customer)
	default:
		// The request id depends only on the name, and the cluster rejects a different command with the same id. So if
		// two buyers claim the name at the same time, only one succeeds.
		return o.loadContractWithID(hashRequestID(o.customer))
	}
}

// hasCreatedCustomer reports whether an earlier attempt at this order created the administrator's token, although the
// customer now has no contract. That happens after an older backup is restored, because tokens survive a restore.
func (o *order) hasCreatedCustomer() bool {
	administrator, _ := o.tokenCommands()
	token, err := o.findCreatedToken(administrator)
	return err == nil && token != nil && len(o.plannedState.ForCustomer(o.customer).Contracts("", 1)) == 0
}

func (o *order) nameTakenProblem() error {
	return problems.Newf(apiv1.CodeCustomerExists,
		"A customer named %q already exists, and would share all of its data with the new customer.",
		o.contract.Doc.Customer).WithFact("customer", apiv1.Text(o.customer))
}
