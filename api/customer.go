package api

import (
	"cmp"
	"math"
	"slices"
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/convert"
	"github.com/licet/licet/api/internal/problems"
	"github.com/licet/licet/api/internal/warnings"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/input/names"
)

// A request about a hosted customer first selects it, which checks the caller's access and sets call.customer.

// customerID takes a hosted customer's id or current name, and returns the id. An unknown name is returned unchanged.
func (s *service) customerID(c *call, name string) (string, error) {
	if s.Node.View().IsHosted(name) {
		return name, nil // it is already an id
	}
	// The customer may just have been renamed through another node.
	return s.customerIn(c, s.latestView(c), name)
}

// customersCalled returns the ids of the customers whom a name may mean, however it is spelt (rule M1).
func (s *service) customersCalled(v *fsm.View, name string) []string {
	return s.customerLookup.Called(s.Node.View, v, name, names.Customer)
}

// customerIn is customerID for a given view. It doesn't guess among names that differ only in their spelling.
func (s *service) customerIn(c *call, v *fsm.View, name string) (string, error) {
	ids := s.customersCalled(v, name)
	switch own := c.principal.Scope.Customer; {
	case slices.Contains(ids, own):
		return own, nil
	case len(ids) == 0 || own != "":
		return name, nil // a customer must learn nothing of the others
	case len(ids) > 1:
		return "", problems.Newf(apiv1.CodeBadRequest,
			"%q could mean the customers %s.", name, humanize.AbbreviateList(ids)).
			WithFact("field", apiv1.Text("customer")).WithNext("Spell the customer exactly as one of these.")
	}
	return ids[0], nil
}

// meanCustomer gives a contract to the hosted customer whose name it spells in another way, and tells the command.
func (s *service) meanCustomer(c *call, v *fsm.View, contract *contracts.Contract, command *fsmpb.PutContract) error {
	name := contract.Doc.Customer
	if !v.HasRule(rules.BuyersAreOneCustomer) {
		return nil
	}
	id, err := s.customerIn(c, v, name)
	if err != nil && !v.IsHosted(v.CustomerFor(contract)) { // or else an earlier revision says who is meant
		p := problems.From(err)
		return invalidFieldProblem("document", p.Next, "%s", p.Detail)
	}
	if err == nil && id != v.CustomerID(name) {
		command.Customer = id
		v.MeanCustomer(contract, id)
	}
	return nil
}

// selectCustomerFromQuery selects the customer in the parameter `customer`. Unlike customerID, it uses only this node's
// state, so that a request that has yet to be validated causes no call to another node.
func (s *service) selectCustomerFromQuery(c *call) (err error) {
	id := ""
	if name := c.query.Text("customer", plain.CheckLine); name != "" {
		id, err = s.customerIn(c, s.Node.View(), name)
	}
	return cmp.Or(err, c.selectCustomer(id), c.query.Err())
}

// selectCustomer sets the customer that the request is about (rule M1). An empty id means the caller's own, if any.
func (c *call) selectCustomer(id string) error {
	callerCustomer := c.principal.Scope.Customer
	c.customer = cmp.Or(id, callerCustomer)
	if callerCustomer != "" && c.customer != callerCustomer {
		return problems.Forbidden(c.principal, "the request is for a different customer")
	}
	return nil
}

// selectCustomerFromPath selects the customer named in the path. It first reports any invalid or unknown fields of the
// body (c.form), so a handler must have read its fields by then.
func (s *service) selectCustomerFromPath(c *call) error {
	if err := c.form.Finish(); err != nil {
		return err
	}
	if c.principal.Role == roles.Vendor {
		return problems.Forbidden(c.principal, "a customer may also have the contracts of other vendors")
	}
	id, err := s.customerID(c, c.PathValue("customer"))
	return cmp.Or(err, c.selectCustomer(id), s.checkSellsTo(c, s.Node.View(), id))
}

func (s *service) lookUpCustomer(c *call) (*fsm.View, *contracts.Customer, error) {
	if err := s.selectCustomerFromPath(c); err != nil {
		return nil, nil, err
	}
	v, err := s.readView(c)
	if err != nil {
		return nil, nil, err
	}
	customer, refusal := v.FindCustomer(c.customer)
	if refusal != nil {
		return nil, nil, problems.FromRefusal(refusal)
	}
	return v, customer, nil
}

func (s *service) getCustomer(c *call) (any, error) {
	v, customer, err := s.lookUpCustomer(c)
	if err != nil {
		return nil, err
	}
	out := convert.Customer(v, customer, s.nowMs())
	out.Details, out.Condition = s.visibilityOf(c, v).customerDetails(customer)
	return c.withETag(customer.Revision(), out), nil
}

// getCustomerContracts returns what a seller needs to sign a customer's next order (rule M10).
func (s *service) getCustomerContracts(c *call) (any, error) {
	if err := s.selectCustomerFromPath(c); err != nil {
		return nil, err
	}
	v, err := s.readView(c)
	if err != nil {
		return nil, err
	}

	out := apiv1.CustomerContracts{Contracts: []apiv1.Contract{}}
	if customer := v.HostedCustomer(c.customer); customer != nil {
		out.Customer, out.ContactAddress = c.customer, v.CustomerContact(customer)
	}
	out.Revision, out.KeepsPurchases = v.OrdersRevision(c.customer), true
	for _, status := range v.ForCustomer(c.customer).Contracts("", math.MaxInt) {
		contract := s.withBalances(v, convert.ContractWithDocument(v, status))
		if !hasRight(c.principal, roles.MayReadContracts) {
			contract.Document = withoutSignature(contract.Document)
		}
		contract.ReadOnly = !c.mayRevise(v, status.Contract)
		contract.References = status.Order.GetReferences()
		contract.Purchases = convert.List(status.Order.GetPurchases(), convert.Purchase)
		contract.HighestRevision = v.HighestRevisionNumber(status.Contract)
		out.Customer, out.Contracts = c.customer, append(out.Contracts, contract)
	}
	return out, nil
}

// updateCustomer changes a hosted customer's name or settings (rule M1).
func (s *service) updateCustomer(c *call) (any, error) {
	form := c.form
	command := new(fsmpb.ChangeCustomer)
	if form.Has("name") {
		command.Name = new(strings.TrimSpace(form.Text("name", contracts.CheckCustomerName)))
	}
	removable := func(field string, check func(field, text string) error) *string {
		if !form.Has(field) {
			return nil
		}
		if text, _ := form.Value(field); text == "" {
			return new("") // an empty value removes the setting, and is not validated
		}
		return new(form.Text(field, check))
	}
	command.Address = removable("contact_address", signed.CheckEmail)
	command.LoginDomain = removable("login_domain", pools.CheckLoginDomain)
	command.Shop = removable("shop", signed.CheckName)
	command.Merge = form.OptionalText("merge", plain.CheckLine)
	if form.Has("recommend_fewer_seats") {
		command.RecommendFewerSeats = new(form.Bool("recommend_fewer_seats"))
	}
	if len(form.Fields) == 0 {
		form.Rejectf("body",
			"at least one of name, contact_address, login_domain, shop, merge and recommend_fewer_seats is required")
	}
	return s.changeCustomer(c, command)
}

// suspendCustomer suspends a hosted customer (rule M8).
func (s *service) suspendCustomer(c *call) (any, error) {
	return s.changeCustomer(c, &fsmpb.ChangeCustomer{
		State:   uint32(contracts.Suspended),
		Contact: c.form.OptionalText("contact", plain.CheckLine),
		EventMs: c.form.OptionalMillis("event_time"),
	})
}

// resumeCustomer resumes a suspended customer (rule M8).
func (s *service) resumeCustomer(c *call) (any, error) {
	command := &fsmpb.ChangeCustomer{State: uint32(contracts.Active), EventMs: c.form.OptionalMillis("event_time")}
	return s.changeCustomer(c, command)
}

// resolveOtherNames refuses a new name that is a spelling of another customer's, and spells the customer to merge as
// the state does.
func (s *service) resolveOtherNames(c *call, v *fsm.View, command *fsmpb.ChangeCustomer) error {
	if name := command.GetName(); name != "" {
		if ids := s.customersCalled(v, name); len(ids) > 0 && !slices.Contains(ids, c.customer) {
			return problems.FromRefusal(refusals.New(refusals.CustomerNameTaken, "wanted", name))
		}
	}
	if command.Merge == "" || v.IsHosted(v.CustomerID(command.Merge)) {
		return nil
	}

	id, err := s.customerIn(c, v, command.Merge)
	if x := v.HostedCustomer(id); x != nil {
		// Unlike the id, this name is the same for a retry, which comes after the merge.
		for _, name := range x.Names() {
			if names.Customer(name) == names.Customer(command.Merge) {
				command.Merge = name
				break
			}
		}
	}
	return err
}

func (s *service) changeCustomer(c *call, command *fsmpb.ChangeCustomer) (any, error) {
	if err := s.selectCustomerFromPath(c); err != nil {
		return nil, err
	}
	latest := s.latestView(c)
	if err := cmp.Or(c.checkChangeOfState(latest, command), s.resolveOtherNames(c, latest, command)); err != nil {
		return nil, err
	}
	command.Customer = c.customer
	former := s.Node.View().LoginDomainOf(c.customer)
	body := fsm.BodyOf(command)
	outcome, err := s.runCommand(c, body)
	if err != nil {
		return nil, err
	}
	v := s.viewAfter(c, outcome)
	if c.dryRun {
		// A dry run has changed nothing, so apply the command to a copy of the view to describe its result.
		v = v.After(&fsmpb.Command{Actor: c.actor, RequestId: c.requestID}, body, s.nowMs())
	}
	out := convert.Customer(v, &contracts.Customer{CustomerRecord: outcome.GetCustomer()}, s.nowMs())
	if command.LoginDomain != nil {
		out.Warnings = warnings.AfterDomainChange(v.ForCustomer(c.customer), former).OrNil()
	}
	return out, nil
}
