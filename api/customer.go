package api

import (
	"cmp"
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/problems"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
)

// This file reads and changes hosted customers. A vendor can host many customers on one cluster, and each sees
// only its own data. A request first selects its customer, which checks the caller's access and sets call.customer.

// customerID takes a hosted customer's id or current name, and returns the id. An unknown name is returned unchanged.
func (s *service) customerID(c *call, name string) string {
	if s.Node.View().IsHosted(name) {
		return name // it is already an id
	}
	// The customer may just have been renamed through another node.
	return s.latestView(c).CustomerID(name)
}

// selectCustomerFromQuery selects the customer in the parameter `customer`. Unlike customerID, it uses only this node's
// state, so that a request that has yet to be validated causes no call to another node.
func (s *service) selectCustomerFromQuery(c *call) error {
	id := ""
	if name := c.query.Text("customer", plain.CheckLine); name != "" {
		id = s.Node.View().CustomerID(name)
	}
	if err := c.selectCustomer(id); err != nil {
		return err
	}
	return c.query.Err()
}

// selectCustomer sets the customer that the request is about (rule M1). An empty id means the caller's
// own customer, if they have one.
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
	name := c.PathValue("customer")
	if err := c.form.Finish(); err != nil {
		return err
	}
	if c.principal.Role == roles.Vendor {
		return problems.Forbidden(c.principal, "a customer may also have the contracts of other vendors")
	}
	return c.selectCustomer(s.customerID(c, name))
}

// lookUpCustomer returns a view of the state, and the customer that the path names.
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

// getCustomer handles GET /v1/customers/{customer}. It returns a hosted customer.
func (s *service) getCustomer(c *call) (*response, error) {
	v, customer, err := s.lookUpCustomer(c)
	if err != nil {
		return nil, err
	}
	return c.responseWithETag(customer.Revision(), s.convertCustomer(v, customer)), nil
}

// updateCustomer handles PATCH /v1/customers/{customer}. It changes a hosted customer's name, its contact address, or
// whether reports may recommend fewer seats to it (rule M1).
func (s *service) updateCustomer(c *call) (*response, error) {
	form := c.form
	command := new(fsmpb.ChangeCustomer)
	if form.Has("name") {
		command.Name = new(strings.TrimSpace(form.Text("name", contracts.CheckCustomerName)))
	}
	if form.Has("contact_address") {
		command.Address = new("") // an empty value removes the address, and is not validated
		if address, _ := form.Value("contact_address"); address != "" {
			command.Address = new(form.Text("contact_address", signed.CheckEmail))
		}
	}
	if form.Has("recommend_fewer_seats") {
		command.RecommendFewerSeats = new(form.Bool("recommend_fewer_seats"))
	}
	if len(form.Fields) == 0 {
		form.Rejectf("body", "at least one of name, contact_address and recommend_fewer_seats is required")
	}
	return s.changeCustomer(c, command)
}

// suspendCustomer handles POST /v1/customers/{customer}/suspend. It suspends a hosted customer (rule M8).
func (s *service) suspendCustomer(c *call) (*response, error) {
	contact := c.form.OptionalText("contact", plain.CheckLine)
	return s.changeCustomer(c, &fsmpb.ChangeCustomer{
		State:   uint32(contracts.Suspended),
		Contact: contact,
		EventMs: c.form.OptionalMillis("event_time"),
	})
}

// resumeCustomer handles POST /v1/customers/{customer}/resume. It resumes a suspended customer (rule M8).
func (s *service) resumeCustomer(c *call) (*response, error) {
	command := &fsmpb.ChangeCustomer{State: uint32(contracts.Active), EventMs: c.form.OptionalMillis("event_time")}
	return s.changeCustomer(c, command)
}

// changeCustomer runs a command about the customer in the path, and responds with the changed customer.
func (s *service) changeCustomer(c *call, command *fsmpb.ChangeCustomer) (*response, error) {
	if err := s.selectCustomerFromPath(c); err != nil {
		return nil, err
	}
	if command.EventMs != 0 {
		// Older nodes don't know event_time, so it is rejected until the cluster's upgrade is finalised.
		err := s.requireSupport(c, rules.SuspensionsHaveTimes, "event times", "send the request without an event time")
		if err != nil {
			return nil, err
		}
	}
	command.Customer = c.customer
	body := changeCustomerCommand(command)
	outcome, err := s.runCommand(c, body)
	if err != nil {
		return nil, err
	}
	v := s.viewAfter(c, outcome)
	if c.dryRun {
		// A dry run has changed nothing, so apply the command to a copy of the view to describe its result.
		v = v.After(&fsmpb.Command{Actor: c.actor, RequestId: c.requestID}, body, s.Node.Wall().UnixMilli())
	}
	return okResponse(s.convertCustomer(v, &contracts.Customer{CustomerRecord: outcome.GetCustomer()})), nil
}

func changeCustomerCommand(command *fsmpb.ChangeCustomer) *fsmpb.Body {
	return &fsmpb.Body{Kind: &fsmpb.Body_ChangeCustomer{ChangeCustomer: command}}
}

var customerStates = map[fsmpb.CustomerState]apiv1.CustomerState{
	contracts.Active:    apiv1.CustomerActive,
	contracts.Suspended: apiv1.CustomerSuspended,
	contracts.Removed:   apiv1.CustomerRemoved,
}
