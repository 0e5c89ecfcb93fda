package api

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"math"
	"net/http"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/connection"
	"github.com/licet/licet/internal/names"
)

// order sets a customer up with ordinary commands. It reads from the state which of them are still needed, so it can
// be repeated when its request id is long forgotten.
type order struct {
	*service
	call *call
	load *fsmpb.PutContract
	// wish has what the request says about the pool.
	wish     *fsmpb.Pool
	person   string
	existing bool

	contract *fsm.Contract
	customer string
	// loaded is set if the cluster had the document before this request.
	loaded bool
	// state is what the steps so far would leave.
	state *fsm.View
	steps []orderStep
}

type orderStep struct {
	requestKey string
	body       *fsmpb.Body
}

func (s *service) addCustomer(c *call) (a *answer, err error) {
	f := c.form
	o := &order{
		service: s, call: c,
		// With these rules, a cluster that has older nodes refuses the first step instead of the last.
		load: &fsmpb.PutContract{
			Document: f.document("document", signed.ContractKinds()...), Binding: f.attachedDocument("document", signed.BindingKind),
			Waits: true, ReplacesRevoked: true, Rules: uint32(fsm.CustomersAreApart),
		},
		wish:   &fsmpb.Pool{Name: f.optional("pool", signed.CheckName), Size: f.number("size", 1, signed.MaxQuantity), ValidUntilMs: f.endMillis("valid_until")},
		person: names.Person(f.optional("person", typed(fsm.CheckLine))), existing: f.flag("existing"),
	}
	if f.flag("fixed") {
		o.wish.Fixed = new(true)
	}
	if err := f.done(); err != nil {
		return nil, err
	}
	if o.state, err = s.view(c); err != nil {
		return nil, err
	}
	if c.header.Set("Idempotency-Key", c.requestKey); c.dryRun {
		c.header.Set("Licet-Dry-Run", "true")
	}
	for _, stage := range []func() error{o.readContract, o.checkWish, o.claimName, o.renewPools, o.loadContract, o.makePools, o.startPools, o.makeTokens, o.commit} {
		if err := stage(); err != nil {
			return nil, err
		}
	}
	return o.answer()
}

// try adds a step, unless it would be refused after those before it.
func (o *order) try(requestKey string, body *fsmpb.Body) error {
	command, err := fsm.NewCommand(o.call.actor, requestKey, body)
	if err != nil {
		return err
	}
	now := o.Node.Wall().UnixMilli()
	outcome, err := o.state.DryRun(command, now)
	if err != nil {
		return err
	}
	if outcome.Refusal != nil {
		return o.adviseAdmission(refusal(outcome.Refusal))
	}
	o.state, o.steps = o.state.After(command, body, now), append(o.steps, orderStep{requestKey, body})
	return nil
}

// key is the request id of a step. It comes from the document, so that two copies of a request that arrive at the
// same time take each step once (rule E1).
func (o *order) key(step ...any) string {
	return hashedKey(fmt.Sprintln(o.contract.Key(), signed.Payload(o.load.Document), step))
}

func hashedKey(text string) string { return fmt.Sprintf("customer-%.16x", sha256.Sum256([]byte(text))) }

func (o *order) loading() *fsmpb.Body {
	return &fsmpb.Body{Kind: &fsmpb.Body_PutContract{PutContract: o.load}}
}

// loadContract is a step of a repeated request, too, so that the audit trail shows who got the secrets again.
func (o *order) loadContract() error { return o.try(o.call.requestKey, o.loading()) }

func (o *order) readContract() (err error) {
	if o.contract, err = o.state.ContractOf(o.load.Document, o.load.Binding, o.Node.Wall().UnixMilli()); err != nil {
		// The state machine has the words for it.
		return cmp.Or(o.loadContract(), err)
	}
	o.customer = o.contract.Doc.Customer
	if o.customer == fsm.OwnVendor {
		return unfit("document",
			"Sign the contract with a different customer name.",
			"The customer name %q is reserved for this cluster's shared resources.", o.customer)
	}
	for x := o.present(); x != nil; x = x.Next {
		if x.Doc.Customer != o.customer {
			p := problemf(apiv1.CodeCustomerDiffers,
				"Contract %s belongs to customer %q, but the new document is for %q.",
				x.Key(), x.Doc.Customer, o.customer)
			p.next = "Sign the new contract with a different id. " +
				"If it is a renewal, keep the customer's name unchanged."
			return p
		}
		o.loaded = o.loaded || x.Doc.Revision >= o.contract.Doc.Revision
	}
	return nil
}

// present returns the revision of the contract that is in force, or nil.
func (o *order) present() *fsm.Contract {
	x, _ := o.state.Contract(o.contract.Key())
	return x.Contract
}

func unfit(field, next, format string, args ...any) error {
	p := problemf(apiv1.CodeInvalid, format, args...).with("field", apiv1.Text(field))
	p.next = next
	return p
}

// claimName keeps two buyers with the same name apart. The name is all that says whose a contract is (rule M1).
func (o *order) claimName() error {
	hers := o.state.Of(o.customer)
	contracts, hosted := len(hers.Contracts("", 2)), hers.Hosts(o.customer) || len(hers.Tokens(0, 1)) > 0
	switch known := contracts > 0 || hosted; {
	case !known && o.existing:
		return unfit("existing", "Spell the name as `licet customer list` does, or add it as a new customer.", "There is no customer %q yet.", o.customer)
	case !known:
		// Of two buyers who come at the same time, only one can use this request id.
		return o.try(hashedKey(o.customer), o.loading())
	case o.existing, o.present() != nil && (hosted || contracts == 1):
		return nil
	}
	return o.nameTaken()
}

func (o *order) nameTaken() error {
	return problemf(apiv1.CodeCustomerExists,
		"A customer named %q already exists, and would share all of its data with the new customer.", o.customer).
		with("customer", apiv1.Text(o.customer))
}

// tokens returns the administrator's token, and that of the desktops.
func (o *order) tokens() (administrator, desktops *fsmpb.CreateToken) {
	// A token must not outlive the token that created it (rule R1).
	end := o.call.principal.ExpiryMs
	administrator = &fsmpb.CreateToken{
		Name: "administrator", Role: string(fsm.SiteOperator), Scope: &fsmpb.TokenScope{Customer: o.customer, Names: true}, ExpiryMs: end, Person: o.person,
	}
	return administrator, &fsmpb.CreateToken{
		Name: "desktops", Role: string(fsm.OfClient), Scope: &fsmpb.TokenScope{Customer: o.customer, Pools: []string{fsm.AllPools}}, ExpiryMs: end,
		MaxLeases: fsm.DefaultMaxLeases, MaxTickets: fsm.DefaultMaxTickets,
	}
}

func (o *order) makeTokens() error {
	administrator, desktops := o.tokens()
	if err := o.supplyToken(administrator); err != nil || len(o.contract.Doc.Products) == 0 {
		return err
	}
	return o.supplyToken(desktops)
}

// supplyToken makes a token unless the customer has one of its kind. A repeat replaces none that has ended.
func (o *order) supplyToken(command *fsmpb.CreateToken) error {
	hers, now := o.state.Of(o.customer), o.Node.Wall().UnixMilli()
	if slices.ContainsFunc(slices.Concat(hers.Tokens(0, math.MaxInt), hers.RevokedTokens(0, math.MaxInt)), func(x *fsm.Token) bool {
		return string(x.Role) == command.Role && x.Scope.Site+x.Scope.Only == "" && (o.loaded || x.RevokedMs == 0 && !x.Expired(now))
	}) {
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

// secret is the same on every node. The hour of its making keeps a leaked secret from coming back once the cluster has
// forgotten its revocation. No request id has a space, so no other token has this secret.
func (o *order) secret(command *fsmpb.CreateToken, ms int64) ([]byte, error) {
	return o.Node.TokenSecret(o.call.actor, "order "+o.key(command.Name, ms/hourMs))
}

// made finds the token that this caller has made with this document, now or earlier.
func (o *order) made(command *fsmpb.CreateToken) (out *apiv1.Token, err error) {
	if x := o.state.TokenOfPerson(command.Person); x != nil && x.Scope.Customer == o.customer && x.Name == command.Name {
		return new(o.tokenOf(x)), nil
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

// commit takes the steps, and reads the state that they leave.
func (o *order) commit() (err error) {
	c, index, repeated := o.call, o.state.Index(), true
	if c.dryRun {
		return nil
	}
	for i, step := range o.steps {
		if p := step.body.GetPutPool().GetPool(); p != nil {
			// decide reads names, and another vendor may use the same id (rule V2).
			step.body = proto.CloneOf(step.body)
			step.body.GetPutPool().Pool.Contract = o.state.ContractNames(c.principal)(p.Contract)
		}
		outcome, err := o.decideExtra(c, step.requestKey, step.body)
		c.header.Del("Licet-Repeated")
		switch {
		case err == nil:
			index, repeated = max(index, outcome.Index), repeated && outcome.Repeated
		case i > 0:
			return interrupted(err)
		case step.requestKey == hashedKey(o.customer) && problemOf(err).code == apiv1.CodeIdempotencyMismatch:
			return o.nameTaken()
		default:
			return err
		}
	}
	if o.state, _, err = o.Node.Read(c.ctx, Read{Stale: true, MinIndex: index}); err != nil {
		return interrupted(err)
	}
	if c.sayView(o.state); repeated {
		c.header.Set("Licet-Repeated", "true")
	}
	return nil
}

// interrupted rewrites an error so that it doesn't claim that nothing was changed (rule E2).
func interrupted(err error) error {
	p := problemOf(err)
	if p.status() >= http.StatusInternalServerError {
		p = problemf(apiv1.CodeOutcomeUnknown, "The request was interrupted (%s).", p.code)
		p.next, p.cause = "Send the request again to any node.", err
	}
	p.detail += " The customer may be only partly set up; " +
		"sending the request again with this contract completes the setup."
	return p
}

func (o *order) answer() (a *answer, err error) {
	out := apiv1.CustomerSetup{Customer: o.customer, Contract: o.contract.Key(), Repeated: o.loaded && len(o.steps) == 1, Pools: []apiv1.Pool{}}
	pools := o.pools()
	for _, p := range pools {
		out.Pools = append(out.Pools, poolStatusOf(p))
	}
	for _, x := range lotsOf(o.contract.Doc) {
		for _, product := range x.products {
			if !slices.ContainsFunc(pools, lot{products: []string{product}}.isIn) {
				out.WithoutPool = append(out.WithoutPool, product)
			}
		}
	}
	administrator, desktops := o.tokens()
	if out.Administrator, err = o.made(administrator); err != nil {
		return nil, err
	}
	out.Desktops, err = o.made(desktops)
	return ok(out), err
}
