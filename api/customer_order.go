package api

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"math"
	"net/url"
	"slices"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/convert"
	"github.com/licet/licet/api/internal/problems"
	"github.com/licet/licet/api/internal/request"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/tokens"
	"github.com/licet/licet/internal/connection"
	"github.com/licet/licet/internal/input/names"
)

// order sets a customer up. One command loads the contract and gives its seats their pools, and further ones create
// the tokens. It reads from the state which are still needed, so it can be repeated when its request id is forgotten.
type order struct {
	*plan
	load *fsmpb.PutContract
	// requested has the name, size and expiry that the request asks of the pool, and whether it is fixed.
	requested *fsmpb.Order
	person    string
	existing  bool

	// former is the revision that was in force before this request, or nil.
	contract, former *contracts.Contract
	// customer is the customer's id.
	customer string
	// loaded is set if the cluster had the document's revision, or a later one, before this request.
	loaded bool
	// before is the state when the request came.
	before *fsm.View
}

func (s *service) addCustomer(c *call) (a *answer, err error) {
	f := c.form
	o := &order{
		load: &fsmpb.PutContract{
			Document:        f.Document("document", signed.ContractKinds()...),
			Binding:         f.AttachedDocument("document", signed.BindingKind),
			Waits:           true,
			ReplacesRevoked: true,
			// With these rules, a cluster that has older nodes refuses the first step instead of the last.
			Rules: uint32(rules.CustomersAreApart),
		},
		requested: &fsmpb.Order{
			Pool:         f.OptionalText("pool", signed.CheckName),
			Size:         f.Number("size", 1, signed.MaxQuantity),
			ValidUntilMs: f.EndMillis("valid_until"),
			Fixed:        f.Bool("fixed"),
		},
		person:   names.Person(f.OptionalText("person", request.Normalised(plain.CheckLine))),
		existing: f.Bool("existing"),
	}
	if err := f.Finish(); err != nil {
		return nil, err
	}
	const unfinished = "The customer may be only partly set up; " +
		"sending the request again with this contract completes the setup."
	if o.plan, err = s.newPlan(c, unfinished); err != nil {
		return nil, err
	}
	o.before = o.state
	o.load.Rules = max(o.load.Rules, contracts.RulesForContract(o.load.Document))
	if rules.PoolsFollowContracts.In(max(o.load.Rules, o.state.Rules())) {
		o.load.Order = o.requested
	}
	if err := o.readContract(); err != nil {
		return nil, err
	}
	if o.loaded && o.record().GetState() == contracts.Removed {
		// A late repeat must not bring the customer back.
		return o.answer()
	}
	for _, stage := range []func() error{
		o.checkRequested,
		o.claimName,
		o.reactivateCustomer,
		o.deliver,
		o.startPools,
		o.makeTokens,
		o.place,
	} {
		if err := stage(); err != nil {
			return nil, err
		}
	}
	return o.answer()
}

// record returns the customer's record, or nil for a new customer.
func (o *order) record() *fsmpb.CustomerRecord {
	if x := o.state.HostedCustomer(o.customer); x != nil {
		return x.CustomerRecord
	}
	return nil
}

// reactivateCustomer makes a removed customer active again.
func (o *order) reactivateCustomer() error {
	if o.record().GetState() != contracts.Removed || o.hasEnded() {
		return nil
	}
	command := &fsmpb.ChangeCustomer{Customer: o.customer, State: uint32(contracts.Active), Returns: true}
	return o.try(o.key("return", o.record().ChangedMs), customerChange(command))
}

// key is the request id of a step. It comes from the document, so that two copies of a request that arrive at the
// same time take each step once (rule E1).
func (o *order) key(step ...any) string {
	return hashedKey(fmt.Sprintln(o.contract.Key(), signed.Payload(o.load.Document), step))
}

func (o *order) loading() *fsmpb.Body {
	return &fsmpb.Body{Kind: &fsmpb.Body_PutContract{PutContract: o.load}}
}

// loadContract is a step of a repeated request, too, so that the audit trail shows who got the secrets again.
func (o *order) loadContract() error { return o.loadAs(o.call.requestKey) }

// loadAs loads the contract with a request id. If a refund has overtaken a customer's first order, that order still
// sets the customer up, because their further orders depend on it.
func (o *order) loadAs(requestKey string) error {
	err := o.try(requestKey, o.loading())
	if err == nil || problems.From(err).Code != apiv1.CodeRevisionStale {
		return err
	}
	if o.record() == nil && o.inForce().Order != nil && !o.hasEnded() {
		return nil
	}
	stale := problems.From(err)
	stale.Next = "A later order has replaced this one, so don't send it again. " +
		"If the customer never got their tokens, create new ones with `licet token create --customer`."
	return stale
}

func (o *order) deliver() error {
	if o.load.Order == nil {
		return o.loadInSteps()
	}
	return o.loadContract()
}

// hasEnded reports whether the order's revision is over, as that of a refund is.
func (o *order) hasEnded() bool { return o.contract.EndsMs() <= o.Node.Wall().UnixMilli() }

func (o *order) readContract() (err error) {
	if o.contract, err = o.state.PreviewContract(o.load.Document, o.load.Binding, o.Node.Wall().UnixMilli()); err != nil {
		// Try the command, so that the error is the refusal that the state machine would give.
		return cmp.Or(o.loadContract(), err)
	}
	o.customer = o.state.CustomerFor(o.contract)
	o.former = o.inForce()
	if o.customer == contracts.OwnVendor {
		return unfit("document",
			"Sign the contract with a different customer name.",
			"The customer name %q is reserved for this cluster's shared resources.", o.customer)
	}
	if err := contracts.CheckCustomerName("customer", o.customer); err != nil && o.record() == nil {
		return unfit("document", "Sign the contract with a different customer name.", "%s.", err)
	}
	if x := o.former; x != nil && x.Customer() != o.customer {
		p := problems.Newf(apiv1.CodeCustomerDiffers,
			"Contract %s belongs to customer %q, but the new document is for %q.", x.Key(), x.Customer(), o.customer)
		p.Next = "Sign the new contract with a different id. If it is a renewal, keep the customer's name unchanged, " +
			"or rename the customer first with `licet customer update`."
		return p
	}
	for x := o.former; x != nil; x = x.Next {
		o.loaded = o.loaded || x.Doc.Revision >= o.contract.Doc.Revision
	}
	return nil
}

// inForce returns the revision of the contract that is in force, or nil.
func (o *order) inForce() *contracts.Contract {
	x, _ := o.state.Contract(o.contract.Key())
	return x.Contract
}

func unfit(field, next, format string, args ...any) error {
	p := problems.Newf(apiv1.CodeInvalid, format, args...).WithFact("field", apiv1.Text(field))
	p.Next = next
	return p
}

// claimName keeps two buyers with the same name apart. Only the customer's name says who owns a contract (rule M1).
func (o *order) claimName() error {
	own := o.state.Of(o.customer)
	// A token for one site doesn't make a customer hosted, but it would open the new customer's pools.
	hosted := o.record() != nil || len(own.Tokens(0, 1)) > 0
	// A refund that has overtaken the first order doesn't take the name.
	isRefund := func(c accounts.ContractStatus) bool { return c.Ended && c.Order != nil && !c.Pooled }
	contracts := len(slices.DeleteFunc(own.Contracts("", math.MaxInt), isRefund))
	switch {
	case contracts == 0 && !hosted:
		return o.claimFreeName()
	case o.existing, o.inForce() != nil && (hosted || contracts == 1 || o.inForce().Order != nil), o.madeCustomer():
		return nil
	}
	return o.nameTaken()
}

// claimFreeName begins the order of an unknown customer. An ended contract is a refund, unless it is a first revision.
func (o *order) claimFreeName() error {
	switch {
	case o.hasEnded() && o.contract.Doc.Revision == 1:
		return problems.FromRefusal(o.contract.EndedRefusal())
	case o.hasEnded():
		return nil
	case o.existing:
		return unfit("existing", "If the customer's first order is still on its way, send this one again afterwards. "+
			"Otherwise, spell the name as `licet customer list` does, or add it as a new customer.",
			"There is no customer %q yet.", o.customer)
	default:
		// Of two buyers who come at the same time, only one can use this request id.
		return o.loadAs(hashedKey(o.customer))
	}
}

// madeCustomer reports whether this very order has made the customer's sign-in. Tokens outlast the restoring of a
// backup that lacks the contract.
func (o *order) madeCustomer() bool {
	administrator, _ := o.tokens()
	token, err := o.createdToken(administrator)
	return err == nil && token != nil && len(o.state.Of(o.customer).Contracts("", 1)) == 0
}

func (o *order) nameTaken() error {
	return problems.Newf(apiv1.CodeCustomerExists,
		"A customer named %q already exists, and would share all of its data with the new customer.",
		o.contract.Doc.Customer).WithFact("customer", apiv1.Text(o.customer))
}

// tokens returns the administrator's token, and that of the desktops.
func (o *order) tokens() (administrator, desktops *fsmpb.CreateToken) {
	// A token must not outlive the token that created it (rule R1).
	end := o.call.principal.ExpiryMs
	administrator = &fsmpb.CreateToken{
		Name:     "administrator",
		Role:     string(roles.SiteOperator),
		Scope:    &fsmpb.TokenScope{Customer: o.customer, Names: true},
		ExpiryMs: end,
		Person:   o.person,
	}
	desktops = &fsmpb.CreateToken{
		Name:       "desktops",
		Role:       string(roles.Client),
		Scope:      &fsmpb.TokenScope{Customer: o.customer, Pools: []string{roles.AllPools}},
		ExpiryMs:   end,
		MaxLeases:  tokens.DefaultMaxLeases,
		MaxTickets: tokens.DefaultMaxTickets,
	}
	return administrator, desktops
}

func (o *order) makeTokens() error {
	if o.hasEnded() {
		return nil
	}
	administrator, desktops := o.tokens()
	if err := o.supplyToken(administrator); err != nil || len(o.contract.Doc.Products) == 0 {
		return err
	}
	return o.supplyToken(desktops)
}

// supplyToken creates a token unless the customer has one of its kind. A repeated order does not replace a token
// that has expired or was revoked.
func (o *order) supplyToken(command *fsmpb.CreateToken) error {
	own := o.state.Of(o.customer)
	now := o.Node.Wall().UnixMilli()
	serves := func(x *tokens.Token) bool {
		// A removal has revoked the tokens from before the customer came back.
		endedOnPurpose := o.loaded && (x.RevokedMs == 0 || x.RevokedMs > o.record().GetReturnedMs())
		works := x.RevokedMs == 0 && !x.Expired(now)
		return string(x.Role) == command.Role && x.Scope.Site+x.Scope.Only == "" && (works || endedOnPurpose)
	}
	if slices.ContainsFunc(slices.Concat(own.Tokens(0, math.MaxInt), own.RevokedTokens(0, math.MaxInt)), serves) {
		return nil
	}
	secret, err := o.secret(command, now)
	if err != nil {
		return err
	}
	if hash := sha256.Sum256(secret); command.Person == "" {
		command.Hash = hash[:]
	}
	return o.try(o.key(command.Name), &fsmpb.Body{Kind: &fsmpb.Body_CreateToken{CreateToken: command}})
}

// secret derives a token's secret, which is the same on every node. It depends on the hour, so that a leaked secret
// can't come back once the cluster has forgotten its revocation. No request id has a space, so no other token has
// this secret.
func (o *order) secret(command *fsmpb.CreateToken, ms int64) ([]byte, error) {
	return o.Node.TokenSecret(o.call.actor, "order "+o.key(command.Name, ms/hourMs))
}

// createdToken returns the token that this caller has created with this document, now or earlier, or nil.
func (o *order) createdToken(command *fsmpb.CreateToken) (out *apiv1.Token, err error) {
	personal := o.state.TokenOfPerson(command.Person)
	if personal != nil && personal.Scope.Customer == o.customer && personal.Name == command.Name {
		return new(o.tokenOf(personal)), nil
	}
	for _, x := range o.state.Of(o.customer).Tokens(0, math.MaxInt) {
		// The leader may have stamped it in another hour than that of the node that asked.
		for ms := x.CreatedMs - hourMs; x.Name == command.Name && ms <= x.CreatedMs+hourMs; ms += hourMs {
			secret, err := o.secret(command, ms)
			if err != nil {
				return nil, err
			}
			if sha256.Sum256(secret) == x.Hash {
				out = new(o.tokenOf(x))
				out.Token = o.call.visibleHandle(connection.TokenText(x.ID, secret))
			}
		}
	}
	return out, nil
}

// place commits the order.
func (o *order) place() error {
	err := o.commit()
	claimed := len(o.steps) > 0 && o.steps[0].requestKey == hashedKey(o.customer)
	if err != nil && claimed && problems.From(err).Code == apiv1.CodeIdempotencyMismatch {
		return o.nameTaken()
	}
	if err != nil && !o.before.IsHosted(o.customer) && problems.From(err).Code == apiv1.CodeRevisionStale {
		// The shop would take this for success, but only a repeat sets the customer up.
		p := problems.Newf(apiv1.CodeOutcomeUnknown, "A later revision has interrupted the order. %s", o.unfinished)
		p.Next = "Send the request again to any node."
		return p
	}
	return err
}

// isRepeat reports whether the order has changed nothing.
func (o *order) isRepeat() bool {
	known := o.former.HasRevision(o.contract.Doc.Revision) && o.former.Pooled == o.inForce().Pooled
	return len(o.steps) == 0 || known && len(o.steps) == 1
}

func (o *order) answer() (a *answer, err error) {
	record := o.record()
	out := apiv1.CustomerSetup{
		Customer: o.customer,
		Name:     cmp.Or(record.GetName(), o.customer),
		State:    customerStates[cmp.Or(record.GetState(), contracts.Active)],
		Contract: o.contract.Key(),
		Repeated: o.isRepeat(),
		Pools:    []apiv1.Pool{},
	}
	if record.GetState() == contracts.Removed {
		return ok(out), nil
	}
	for _, p := range o.pools() {
		if o.call.principal.WhyNot(roles.MayReadPool) != "" {
			p = hideUsers(p)
		}
		out.Pools = append(out.Pools, convert.PoolStatus(p))
	}
	out.WithoutPool = o.withoutPool()
	out.Warnings = o.warnings()
	administrator, desktops := o.tokens()
	if out.Administrator, err = o.createdToken(administrator); err != nil {
		return nil, err
	}
	out.Desktops, err = o.createdToken(desktops)
	if out.Desktops != nil && out.Desktops.Token != "" {
		out.ConnectionString = o.connectionFor(o.call, out.Desktops.Token).Line()
	}
	return ok(out), err
}

// connectionFor returns the connection with which other machines reach the cluster: at its public address,
// or otherwise as the caller does.
func (s *service) connectionFor(c *call, token string) connection.File {
	here := url.URL{Scheme: "http", Host: c.Host}
	if c.TLS != nil || c.Header.Get("X-Forwarded-Proto") == "https" {
		here.Scheme = "https"
	}
	var ca []byte
	if s.Authority != nil {
		ca = s.Authority()
	}
	if s.PublicURL != "" {
		return connection.New([]string{s.PublicURL}, nil, ca, token)
	}
	members, _ := s.Node.Endpoints()
	return connection.New(append([]string{here.String()}, members...), nil, ca, token)
}
