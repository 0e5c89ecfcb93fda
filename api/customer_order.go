package api

import (
	"cmp"
	"fmt"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/problems"
	"github.com/licet/licet/api/internal/request"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/input/names"
)

// A vendor can host its customers on its own cluster. For each purchase, the vendor's shop sends an order with a signed
// contract, and addCustomer sets up the customer's contract, pools and tokens. A renewal is an order with a later
// revision of the same contract. So is a refund, whose revision has an end date in the past.
//
// Orders may arrive twice or in the wrong sequence. Say that a new customer, Acme, buys (revision 1) and is refunded
// (revision 2):
//
//	arrival  effect of the last order
//	1        loads the contract, and sets Acme up with pools and tokens
//	1, 1     completes any steps that are missing
//	1, 2     ends the contract
//	1, 2, 1  fails with revision_stale, which tells the shop to stop sending it
//	2        records the ended contract, but doesn't set Acme up
//	2, 1     keeps revision 2, but sets Acme up for further orders
//
// Every command has a request id. The cluster applies a repeated command once, and rejects a different command with the
// same id (CodeIdempotencyMismatch). An order uses three kinds of id:
//
//	id comes from        step                                     purpose
//	the customer's name  an extra first load, for a new customer  of two buyers called Acme, only one succeeds
//	the HTTP request     the normal load (loadContract)           each request appears in the audit trail
//	the document         other steps (stepID)                     copies of an order take the step once

// order is one request to set up a customer. One command loads the contract and creates its pools, and further
// commands create the tokens. The state shows which steps are still needed, so an order can be repeated even after
// the cluster has forgotten its request id.
type order struct {
	// plan collects the commands as steps. It tries each step on o.plannedState, a copy of the state, and commits them
	// last.
	*plan
	loadCommand *fsmpb.PutContract
	// poolOptions has the name, size and expiry that the request asks of the pool. With Fixed, only operators may
	// change the size and expiry later.
	poolOptions *fsmpb.Order
	// adminSignInName is set if the administrator signs in with OpenID Connect instead of a secret.
	adminSignInName string
	// forExistingCustomer is set if the shop says that the customer has ordered before.
	forExistingCustomer bool

	// contract is the order's revision. previousRevision was in force before this request, and may be nil. Unlike
	// currentRevision(), it doesn't change as steps are planned.
	contract, previousRevision *contracts.Contract
	// customer is the customer's id.
	customer string
	// alreadyLoaded is set if the cluster had the document's revision, or a later one, before this request.
	alreadyLoaded bool
	// initialState is the state when the request came.
	initialState *fsm.View
}

// addCustomer handles POST /v1/customers. It sets up a hosted customer from a signed contract, or adds a further
// order.
func (s *service) addCustomer(c *call) (*response, error) {
	o, err := s.newCustomerOrder(c)
	if err != nil {
		return nil, err
	}
	if err := o.readContract(); err != nil {
		return nil, err
	}
	if o.alreadyLoaded && o.customerRecord().GetState() == contracts.Removed {
		// A late repeat must not bring the customer back.
		return o.buildResponse()
	}
	for _, stage := range []func() error{
		o.checkPoolOptions,
		o.claimCustomerName, // rejects another buyer's name, or claims a free one with the extra first load
		o.reactivateCustomer,
		o.loadContractAndPools,
		o.activatePools, // only for pools that were created in separate steps
		o.createTokens,
		o.commitOrder, // the only stage that changes the cluster
	} {
		if err := stage(); err != nil {
			return nil, err
		}
	}
	return o.buildResponse()
}

// newCustomerOrder reads an order from the request, and gives it an empty plan.
func (s *service) newCustomerOrder(c *call) (*order, error) {
	form := c.form
	o := &order{
		loadCommand: &fsmpb.PutContract{
			Document: form.Document("document", signed.ContractKinds()...),
			Binding:  form.AttachedDocument("document", signed.BindingKind),
			// A revision that starts in the future leaves the current one in force until then.
			Waits: true,
			// Any revision may replace one whose signing key was revoked.
			ReplacesRevoked: true,
			// Rules is the version of the state machine that the command requires. Require now what the later steps
			// need, so that a cluster with older nodes refuses the first step instead of failing halfway.
			Rules: uint32(rules.CustomersAreApart),
		},
		poolOptions: &fsmpb.Order{
			Pool:         form.OptionalText("pool", signed.CheckName),
			Size:         form.Number("size", 1, signed.MaxQuantity),
			ValidUntilMs: form.OptionalEndMillis("valid_until"),
			Fixed:        form.Bool("fixed"),
		},
		adminSignInName:     names.Person(form.OptionalText("person", request.Normalised(plain.CheckLine))),
		forExistingCustomer: form.Bool("existing"),
	}
	err := form.Finish()
	if err != nil {
		return nil, err
	}
	const ifInterrupted = "The customer may be only partly set up; " +
		"sending the request again with this contract completes the setup."
	if o.plan, err = s.newPlan(c, ifInterrupted); err != nil {
		return nil, err
	}
	o.initialState = o.plannedState
	o.loadCommand.Rules = max(o.loadCommand.Rules, contracts.RulesForContract(o.loadCommand.Document))
	rulesAfterLoad := max(o.loadCommand.Rules, o.plannedState.Rules())
	if rules.PoolsFollowContracts.In(rulesAfterLoad) {
		// The cluster is new enough to create the pools in the command that loads the contract.
		o.loadCommand.Order = o.poolOptions
	}
	return o, nil
}

// readContract verifies the order's document, and finds its customer and the revision that it replaces.
func (o *order) readContract() (err error) {
	now := o.Node.Wall().UnixMilli()
	o.contract, err = o.plannedState.PreviewContract(o.loadCommand.Document, o.loadCommand.Binding, now)
	if err != nil {
		// The document is invalid. Try to load it into the copy of the state, only to get the state machine's own
		// error.
		return cmp.Or(o.loadContract(), err)
	}
	o.customer = o.plannedState.CustomerFor(o.contract)
	o.previousRevision = o.currentRevision()
	if o.customer == contracts.OwnVendor {
		return invalidFieldProblem("document",
			"Sign the contract with a different customer name.",
			"The customer name %q is reserved for this cluster's shared resources.", o.customer)
	}
	if err := contracts.CheckCustomerName("customer", o.customer); err != nil && o.customerRecord() == nil {
		return invalidFieldProblem("document", "Sign the contract with a different customer name.", "%s.", err)
	}
	if err := o.checkSameCustomer(); err != nil {
		return err
	}
	// Next leads to the revisions that are loaded, but wait for their start date.
	for revision := o.previousRevision; revision != nil; revision = revision.Next {
		if revision.Doc.Revision >= o.contract.Doc.Revision {
			o.alreadyLoaded = true
		}
	}
	return nil
}

// checkSameCustomer rejects a revision that would give an existing contract to another customer.
func (o *order) checkSameCustomer() error {
	if revision := o.previousRevision; revision != nil && revision.Customer() != o.customer {
		p := problems.Newf(apiv1.CodeCustomerDiffers,
			"Contract %s belongs to customer %q, but the new document is for %q.",
			revision.Key(), revision.Customer(), o.customer)
		p.Next = "Sign the new contract with a different id. If it is a renewal, keep the customer's name unchanged, " +
			"or rename the customer first with `licet customer update`."
		return p
	}
	return nil
}

// currentRevision returns the revision that is in force after the steps planned so far, or nil.
func (o *order) currentRevision() *contracts.Contract {
	x, _ := o.plannedState.Contract(o.contract.Key())
	return x.Contract
}

// customerRecord returns the customer's record, or nil for a new customer.
func (o *order) customerRecord() *fsmpb.CustomerRecord {
	if x := o.plannedState.HostedCustomer(o.customer); x != nil {
		return x.CustomerRecord
	}
	return nil
}

// reactivateCustomer makes a removed customer active again, unless the order is a refund.
func (o *order) reactivateCustomer() error {
	if o.customerRecord().GetState() != contracts.Removed || o.revisionHasEnded() {
		return nil
	}
	// Without Returns, the state machine refuses to bring a removed customer back.
	command := &fsmpb.ChangeCustomer{Customer: o.customer, State: uint32(contracts.Active), Returns: true}
	return o.addStep(o.stepID("return", o.customerRecord().ChangedMs), changeCustomerCommand(command))
}

// stepID is the request id of a step. It comes from the document, so that two copies of a request that arrive at the
// same time take each step once (rule E1).
func (o *order) stepID(step ...any) string {
	return hashRequestID(fmt.Sprintln(o.contract.Key(), signed.Payload(o.loadCommand.Document), step))
}

func (o *order) putContractCommand() *fsmpb.Body {
	return &fsmpb.Body{Kind: &fsmpb.Body_PutContract{PutContract: o.loadCommand}}
}

// loadContractAndPools adds one step that loads the contract and creates its pools. A cluster with older nodes needs
// separate steps for the pools.
func (o *order) loadContractAndPools() error {
	commandCreatesPools := o.loadCommand.Order != nil
	if !commandCreatesPools {
		return o.loadInSteps()
	}
	return o.loadContract()
}

// loadContract adds the step that loads the contract. A repeated request has this step too, so that the audit
// trail shows who got the secrets again.
func (o *order) loadContract() error { return o.loadContractWithID(o.call.requestID) }

// loadContractWithID adds the step that loads the contract, with the given request id. It normally fails if a later
// revision is already loaded.
func (o *order) loadContractWithID(requestID string) error {
	err := o.addStep(requestID, o.putContractCommand())
	if err == nil || problems.From(err).Code != apiv1.CodeRevisionStale {
		return err
	}
	// This is the case "2, 1" if the customer is not set up, the later revision came from the shop, and this order is a
	// purchase. Skip the load, but go on with the setup, on which the customer's further orders depend.
	isOvertakenFirstOrder := o.customerRecord() == nil && cameWithOrder(o.currentRevision()) && !o.revisionHasEnded()
	if isOvertakenFirstOrder {
		return nil
	}
	stale := problems.From(err)
	stale.Next = "A later order has replaced this one, so don't send it again. " +
		"If the customer never got their tokens, create new ones with `licet token create --customer`."
	return stale
}

// cameWithOrder reports whether some revision of a contract came from a shop's order, and wasn't loaded by hand.
func cameWithOrder(contract *contracts.Contract) bool { return contract.Order != nil }

// revisionHasEnded reports whether the order's revision has already ended, as a refund has.
func (o *order) revisionHasEnded() bool { return o.contract.EndsMs() <= o.Node.Wall().UnixMilli() }

func invalidFieldProblem(field, next, format string, args ...any) error {
	p := problems.Newf(apiv1.CodeInvalid, format, args...).WithFact("field", apiv1.Text(field))
	p.Next = next
	return p
}

// commitOrder commits the planned steps, and explains the errors that concurrent orders cause.
func (o *order) commitOrder() error {
	err := o.commit()
	if err == nil {
		return nil
	}
	code := problems.From(err).Code
	claimedName := len(o.steps) > 0 && o.steps[0].requestID == hashRequestID(o.customer)
	if claimedName && code == apiv1.CodeIdempotencyMismatch {
		// The extra first load has failed, because another buyer has just used the id that comes from this name.
		return o.nameTakenProblem()
	}
	if !o.initialState.IsHosted(o.customer) && code == apiv1.CodeRevisionStale {
		// A shop treats revision_stale as success, but the customer is not set up until the order is repeated.
		p := problems.Newf(apiv1.CodeOutcomeUnknown,
			"A later revision has interrupted the order. %s", o.interruptedMessage)
		p.Next = "Send the request again to any node."
		return p
	}
	return err
}
