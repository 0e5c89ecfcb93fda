package api

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/convert"
	"github.com/licet/licet/api/internal/problems"
	"github.com/licet/licet/api/internal/request"
	"github.com/licet/licet/api/internal/warnings"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/pooling"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/tokens"
	"github.com/licet/licet/internal/connection"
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
	*plan
	loadCommand *fsmpb.PutContract
	// poolOptions has the name, size and expiry that the request asks of the pool. With Fixed, only operators may
	// change the size and expiry later.
	poolOptions *fsmpb.Order
	// adminSignInName is set if the administrator signs in with OpenID Connect instead of a secret.
	adminSignInName string
	// forExistingCustomer is set if the shop says that the customer has ordered before.
	forExistingCustomer bool
	wantsLicenseKey     bool
	// refundsPart is set if the seller says that the order takes back another, which needn't end the contract.
	refundsPart bool

	// contract is the order's revision. previousRevision was in force before this request, and may be nil. Unlike
	// currentRevision(), it doesn't change as steps are planned.
	contract, previousRevision *contracts.Contract
	customer                   string // the id
	// alreadyLoaded is set if the cluster had the document's revision, or a later one, before this request.
	alreadyLoaded bool
	// managesCustomer is false for a shop if the customer has anything that it hasn't sold. It then gets no tokens.
	managesCustomer bool
	initialState    *fsm.View
	refundWarnings  []string
}

func (s *service) addCustomer(c *call) (any, error) {
	o, err := s.newCustomerOrder(c)
	if err != nil {
		return nil, err
	}
	if err := o.readContract(); err != nil {
		return nil, adviseSeller(err)
	}
	if o.alreadyLoaded && o.customerRecord().GetState() == contracts.Removed && !o.refundsPart {
		// A late repeat must not bring the customer back.
		return o.buildResponse()
	}
	if isErasedOrder(o.initialState, o.contract, o.poolOptions) {
		// Nor must it store the name of an erased customer again, or join their later purchases.
		return apiv1.CustomerSetup{
			Customer: o.customer, Name: o.customer, State: apiv1.CustomerRemoved,
			Contract: o.contract.Key(), Repeated: true, Pools: []apiv1.Pool{},
		}, nil
	}
	for _, stage := range []func() error{
		o.checkSeller,
		o.checkRefundedCustomer,
		o.checkPoolOptions,
		o.checkModel,
		o.claimCustomerName, // rejects another buyer's name, or claims a free one with the extra first load
		o.reactivateCustomer,
		o.loadContract,
		o.checkSellersPools,
		o.finishPoolSetup,
		o.createTokens,
		o.commitOrder, // the only stage that changes the cluster
	} {
		if err := stage(); err != nil {
			return nil, adviseSeller(err)
		}
	}
	return o.buildResponse()
}

// adviseSeller rewords an error that sends its reader to the vendor, because an order comes from the vendor.
func adviseSeller(err error) error {
	p := problems.From(err)
	next := strings.NewReplacer(
		"Ask the vendor to sign the", "Sign the", "ask the vendor to sign the", "sign the",
		"Ask the vendor to issue", "Sign",
		"Ask the vendor for a document signed", "Sign the contract", "ask the vendor for a document signed", "sign it",
	).Replace(p.Next)
	if next == p.Next {
		return err
	}
	return p.WithNext(next)
}

func (s *service) newCustomerOrder(c *call) (*order, error) {
	form := c.form
	o := &order{
		loadCommand: readContractCommand(form),
		poolOptions: &fsmpb.Order{
			Pool:         form.OptionalName("pool"),
			Size:         form.Number("size", 1, signed.MaxQuantity),
			ValidUntilMs: form.OptionalEndMillis("valid_until"),
			Fixed:        form.Bool("fixed"),
			PreparedFrom: form.Number("prepared_from", 1, request.MaxID),
		},
		adminSignInName:     names.Person(form.OptionalText("person", request.CheckPerson)),
		forExistingCustomer: form.Bool("existing"),
		wantsLicenseKey:     form.Bool("license_key"),
		refundsPart:         form.Bool("refund"),
	}
	if reference := form.OptionalText("reference", plain.CheckLine); reference != "" {
		o.poolOptions.References = []string{reference}
	}
	form.Object("purchase", func(inner *request.Form) {
		o.poolOptions.Purchases = []*fsmpb.Purchase{readPurchase(inner)}
	})
	o.loadCommand.Order = o.poolOptions
	o.loadCommand.Rules = declaredRules(o.loadCommand)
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
	if shop := c.shop(o.initialState); shop != nil && o.initialState.HasRule(rules.ContractsKnowTheirShop) {
		o.loadCommand.Shop = shop.Name
	}
	return o, nil
}

// declaredRules returns the field Rules of an order's command. The cluster has adopted that revision already, but a
// retry through a node of 0.9.0 counts as the same request only if both nodes build the same command (rule E1).
func declaredRules(command *fsmpb.PutContract) uint32 {
	revision := uint32(rules.CustomersAreApart)
	if order := command.Order; order.PreparedFrom != 0 || order.Purchases != nil || order.References != nil {
		revision = fsm.RulesFor(fsm.BodyOf(&fsmpb.PutContract{Order: order}))
	}
	return max(revision, contracts.RulesForContract(command.Document))
}

func readPurchase(form *request.Form) *fsmpb.Purchase {
	return &fsmpb.Purchase{
		Reference:   form.OptionalText("reference", plain.CheckLine),
		Opens:       form.Bool("opens"),
		Seats:       form.Number("seats", 0, signed.MaxQuantity),
		TotalSeats:  form.Number("total_seats", 0, signed.MaxQuantity),
		Seconds:     form.Number("seconds", 0, base.MaxDateMs/1000),
		FormerTerms: form.Texts("former_terms", pooling.MaxFormerTerms, pooling.CheckFormerTerm),
	}
}

// readContract verifies the order's document, and finds its customer and the revision that it replaces.
func (o *order) readContract() (err error) {
	o.contract, err = o.plannedState.PreviewContract(o.loadCommand.Document, o.loadCommand.Binding, o.nowMs())
	if err != nil {
		// Try to load the invalid document into the copy of the state, only to get the state machine's own error.
		return cmp.Or(o.loadContract(), err)
	}
	if err := o.meanCustomer(o.call, o.plannedState, o.contract, o.loadCommand); err != nil {
		return err
	}
	o.customer = o.plannedState.CustomerFor(o.contract)
	o.previousRevision = o.currentRevision()
	// The errors below would name the contract's present customer.
	for _, id := range []string{o.customer, cmp.Or(o.plannedState.CustomerOf(o.contract.Key()), o.customer)} {
		if err := o.checkSellsTo(o.call, o.plannedState, id); err != nil {
			return err
		}
	}
	const useOtherName = "Sign the contract with a different customer name."
	if o.customer == contracts.OwnVendor {
		return invalidFieldProblem("document", useOtherName,
			"The customer name %q is reserved for this cluster's shared resources.", o.customer)
	}
	if err := contracts.CheckCustomerName("customer", o.customer); err != nil && o.customerRecord() == nil {
		return invalidFieldProblem("document", useOtherName, "%s.", err)
	}
	if revision := o.previousRevision; revision != nil && revision.Customer() != o.customer {
		return problems.Newf(apiv1.CodeCustomerDiffers,
			"Contract %s belongs to customer %q, but the new document is for %q.",
			revision.Key(), revision.Customer(), o.customer).
			WithNext("Sign the new contract with a different id. If it is a renewal, keep the customer's name " +
				"unchanged, or rename the customer first with `licet customer update`.")
	}
	o.alreadyLoaded = o.previousRevision.HasRevisionFrom(o.contract.Doc.Revision)
	o.managesCustomer = o.call.managesCustomer(o.plannedState, o.customer)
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
	if o.customerRecord().GetState() != contracts.Removed || o.isRefund() {
		return nil
	}
	// Without Returns, the state machine refuses to bring a removed customer back.
	command := &fsmpb.ChangeCustomer{Customer: o.customer, State: uint32(contracts.Active), Returns: true}
	return o.addStep(o.stepID("return", o.customerRecord().ChangedMs), command)
}

// stepID is the request id of a step. It comes from the document, so that two copies of a request that arrive at the
// same time take each step once (rule E1).
func (o *order) stepID(step ...any) string {
	return hashRequestID(fmt.Sprintln(o.contract.Key(), signed.Payload(o.loadCommand.Document), step) + o.erasure())
}

// erasure identifies the customer's last erasure, or is empty. A buyer who returns needs new request ids.
func (o *order) erasure() string {
	if x := o.initialState.ErasedCustomer(o.customer); x != nil {
		return fmt.Sprint(" erased ", x.RevokedKeys)
	}
	return ""
}

// loadContract adds the step that loads the contract. A repeated request has this step too, so that the audit
// trail shows who got the secrets again.
func (o *order) loadContract() error { return o.loadContractWithID(o.call.requestID) }

// loadContractWithID normally fails if a later revision is already loaded.
func (o *order) loadContractWithID(requestID string) error {
	err := o.addStep(requestID, o.loadCommand)
	if err == nil || problems.From(err).Code != apiv1.CodeRevisionStale {
		return err
	}
	// This is the case "2, 1" if the customer is not set up, the later revision came from the shop, and this order is a
	// purchase. Skip the load, but go on with the setup, on which the customer's further orders depend.
	if o.customerRecord() == nil && cameWithOrder(o.currentRevision()) && !o.revisionHasEnded() {
		return nil
	}
	return problems.From(err).WithNext("A later order has replaced this one, so don't send it again. " +
		"If the customer never got their tokens, create new ones with `licet token create --customer`.")
}

// cameWithOrder reports whether some revision of a contract came from a shop's order, and wasn't loaded by hand.
func cameWithOrder(contract *contracts.Contract) bool { return contract.Order != nil }

// revisionHasEnded reports whether the order's revision has already ended, as a refund has.
func (o *order) revisionHasEnded() bool { return o.contract.EndsMs() <= o.nowMs() }

func (o *order) isRefund() bool { return o.refundsPart || o.revisionHasEnded() }

func invalidFieldProblem(field, next, format string, args ...any) error {
	return problems.Newf(apiv1.CodeInvalid, format, args...).WithFact("field", apiv1.Text(field)).WithNext(next)
}

// commitOrder commits the planned steps, and explains the errors that concurrent orders cause.
func (o *order) commitOrder() error {
	err := o.commit()
	if err == nil {
		return nil
	}
	code := problems.From(err).Code
	claimedName := len(o.steps) > 0 && o.steps[0].requestID == o.claimID()
	if claimedName && code == apiv1.CodeIdempotencyMismatch {
		// The extra first load has failed, because another buyer has just used the id that comes from this name.
		return o.nameTakenProblem()
	}
	if !o.initialState.IsHosted(o.customer) && code == apiv1.CodeRevisionStale {
		// A shop treats revision_stale as success, but the customer is not set up until the order is repeated.
		return problems.Newf(apiv1.CodeOutcomeUnknown,
			"A later revision has interrupted the order. %s", o.interruptedMessage).
			WithNext("Send the request again to any node.")
	}
	return err
}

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
		if contractCount <= 1 || hasRecordOrToken || cameWithOrder(renewed) {
			return nil
		}
	}
	// An earlier attempt at this order may have created the administrator's token, although the customer now has no
	// contract. That happens after an older backup is restored, because tokens survive a restore.
	if token, _ := o.findAdministrator(); token != nil && len(customerView.Contracts("", 1)) == 0 {
		return nil
	}
	return o.nameTakenProblem()
}

// isEarlyRefund reports whether a refund has overtaken its purchase. It never had a pool, and reserves no name.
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
	case o.forExistingCustomer && !o.followsEarlyRefund():
		return invalidFieldProblem("existing", "If the customer's first order is still on its way, send this one again afterwards. "+
			"Otherwise, spell the name as `licet customer list` does, or add it as a new customer.",
			"There is no customer %q yet.", o.customer)
	default:
		return o.loadContractWithID(o.claimID())
	}
}

// followsEarlyRefund reports whether the seller has read the early refunds under a free name. Such a seller can't tell
// them from an existing customer's ended contracts.
func (o *order) followsEarlyRefund() bool {
	return o.poolOptions.PreparedFrom != 0 && len(o.initialState.CustomerContracts(o.customer)) > 0
}

// claimID is the request id that claims the customer's name. The cluster rejects a different command with the same id,
// so if two buyers claim the name at the same time, only one succeeds.
func (o *order) claimID() string {
	if v := o.initialState; len(v.CustomerContracts(o.customer)) > 0 {
		// An early refund may have overtaken a claim, whose id has then been used up.
		return hashRequestID(fmt.Sprintln(o.customer, v.OrdersRevision(o.customer)))
	}
	return hashRequestID(o.customer + o.erasure())
}

func (o *order) nameTakenProblem() error {
	return problems.Newf(apiv1.CodeCustomerExists,
		"A customer named %q already exists, and would share all of its data with the new customer.",
		o.contract.Doc.Customer).WithFact("customer", apiv1.Text(o.customer))
}

func (o *order) pools() []*pools.Pool { return o.plannedState.ContractPools(o.contract.Key()) }

// poolSetupNote marks a stored pool that an interrupted order of 0.6.0 or earlier has left inactive.
const poolSetupNote = "This pool is being set up. If this note stays, add the customer again."

// finishPoolSetup does what poolSetupNote promises: it activates the pools that have the note, and removes it.
func (o *order) finishPoolSetup() error {
	for _, pool := range o.pools() {
		if pool.Note != poolSetupNote {
			continue
		}
		activate := &fsmpb.ActivatePool{Pool: pool.Name, Active: true}
		if err := o.addStep(o.stepID("start", pool.Name), activate); err != nil {
			return err
		}
		withoutNote := proto.CloneOf(pool.Pool)
		withoutNote.Note = ""
		if err := o.addStep(o.stepID("finish", pool.Name), &fsmpb.PutPool{Pool: withoutNote}); err != nil {
			return err
		}
	}
	return nil
}

func (o *order) checkPoolOptions() error {
	const sizeAdvice = "Leave out the size. You can change a pool afterwards with `licet pool update`."
	products := pooling.Products(o.contract.Doc)
	neededPools := pooling.GroupProducts(&o.initialState.Tables, o.contract.Doc, products)
	granted := pooling.Peak(o.contract.Doc, products)
	options := o.poolOptions
	switch {
	case len(neededPools) == 0 && options.ValidUntilMs != 0:
		return invalidFieldProblem("valid_until", "Set the expiry date in the contract instead.",
			"The contract has only named users, so there is no pool to set an expiry for.")
	case !o.alreadyLoaded && options.ValidUntilMs != 0 && options.ValidUntilMs <= o.nowMs():
		return invalidFieldProblem("valid_until", "Choose a later time, or leave out the expiry.",
			"The pool's expiry is in the past.")
	case options.Size == 0: // the order sets no size
	case len(neededPools) != 1:
		return invalidFieldProblem("size", sizeAdvice,
			"You can set a size only if the contract needs exactly one pool, but it needs %d.", len(neededPools))
	case options.Size > granted:
		return invalidFieldProblem("size", sizeAdvice,
			"A size of %d is more than the %d that the contract grants.", options.Size, granted)
	}
	return nil
}

// withoutAccessRules takes the access rules, which name people, out of a pool.
func withoutAccessRules(status seats.PoolStatus) seats.PoolStatus {
	pool := *status.Pool
	pool.Pool = proto.CloneOf(pool.Pool)
	pool.Restriction = nil
	pool.Guests = nil
	pool.Limits = nil
	pool.Note = ""
	for _, product := range pool.Products {
		product.Restriction = nil
		product.BorrowRestriction = nil
		product.Reservations = nil
	}
	status.Pool = &pool
	return status
}

func (o *order) buildResponse() (_ any, err error) {
	record := o.customerRecord()
	out := apiv1.CustomerSetup{
		Customer: o.customer,
		Name:     cmp.Or(record.GetName(), o.customer),
		State:    convert.CustomerStates[cmp.Or(record.GetState(), contracts.Active)],
		Contract: o.contract.Key(),
		Repeated: o.isRepeat(),
		Pools:    []apiv1.Pool{},
	}
	if record.GetState() == contracts.Removed {
		return out, nil
	}
	for _, p := range o.plannedState.Pools(o.contract.Key(), "", math.MaxInt) {
		if !hasRight(o.call.principal, roles.MayReadPool) {
			p = withoutAccessRules(p)
		}
		out.Pools = append(out.Pools, convert.PoolStatus(p))
	}
	if status, found := o.plannedState.Contract(o.contract.Key()); found {
		out.InForce = new(o.withBalances(o.plannedState, convert.Contract(o.plannedState, status)))
	}
	out.WithoutPool = o.unpooledProducts()
	for _, product := range o.contract.ProductNames() {
		if o.initialState.IsNewProduct(product) {
			out.NewProducts = append(out.NewProducts, product)
		}
	}
	out.Warnings = slices.Concat(o.refundWarnings, o.warnings(), warnings.Unbound(o.contract), o.keyWarnings())
	if out.Administrator, err = o.findAdministrator(); err != nil {
		return nil, err
	}
	out.Desktops, err = o.findCreatedToken(tokens.KeyName)
	if out.Desktops != nil && out.Desktops.Token != "" {
		out.ConnectionString = o.connectionFor(o.call, out.Desktops.Token).ConnectionString()
	}
	return out, err
}

// isRepeat reports whether the order has changed nothing.
func (o *order) isRepeat() bool {
	if len(o.steps) == 0 {
		return true
	}
	// Even a repeated order has one step, which loads the contract again.
	if len(o.steps) > 1 || !o.previousRevision.HasRevision(o.contract.Doc.Revision) {
		return false
	}
	return o.previousRevision.UsedByPool == o.currentRevision().UsedByPool // a first pool is a change
}

// connectionFor returns how other machines reach the cluster: at its public address, or else as the caller does.
func (s *service) connectionFor(c *call, token string) connection.File {
	if s.PublicURL != "" {
		return connection.New([]string{s.PublicURL}, nil, s.clientCA(s.PublicURL), token)
	}
	members, _ := s.Node.Endpoints()
	return connection.New(append([]string{c.ownURL()}, members...), nil, s.clientCA(c.ownURL()), token)
}
