package api

import (
	"cmp"
	"crypto/sha256"
	"errors"
	"net/http"
	"strconv"

	"github.com/licet/licet/api/internal/problems"
	"github.com/licet/licet/api/internal/request"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/tokens"
	"github.com/licet/licet/internal/connection"
	"github.com/licet/licet/internal/input/names"
)

// This file creates API tokens. Each has a role, and a scope that can limit it to a site, a customer or some pools.

// defaultBootstrapName is the default name of the first token.
const defaultBootstrapName = "bootstrap"

// createToken handles POST /v1/tokens. It creates an API token.
func (s *service) createToken(c *call) (*response, error) {
	command := readNewToken(c.form)
	if callerExpiryMs := c.principal.ExpiryMs; callerExpiryMs != 0 {
		// A token must not outlive the token that created it (rule R1).
		neverExpires := command.ExpiryMs == 0
		if neverExpires || command.ExpiryMs > callerExpiryMs {
			command.ExpiryMs = callerExpiryMs
		}
	}
	if err := c.completeAndCheckTokenScope(command); err != nil {
		return nil, err
	}
	if command.Scope.GetCustomer() != "" {
		command.Scope.Customer = s.customerID(c, command.Scope.Customer)
	}
	if err := s.bindTokenToVendor(c, command); err != nil {
		return nil, err
	}
	return s.commitNewToken(c, command)
}

// readNewToken reads the fields of a new token. The form collects the faults of invalid fields.
func readNewToken(form *request.Form) *fsmpb.CreateToken {
	command := &fsmpb.CreateToken{
		Name:     form.Text("name", signed.CheckName),
		Role:     form.Text("role", checkRole),
		ExpiryMs: form.OptionalEndMillis("expires"),
		Person:   names.Person(form.OptionalText("person", request.Normalised(plain.CheckLine))),
		Scope: &fsmpb.TokenScope{
			Site:     form.OptionalText("site", signed.CheckName),
			Instance: form.Number("instance", 1, request.MaxID),
			Pools:    form.Texts("pools", roles.MaxTokenPools, roles.CheckPoolEntry),
			User:     form.OptionalText("user", request.Normalised(plain.CheckLine)),
			ReadOnly: form.Bool("read_only"),
			Groups:   form.Texts("groups", roles.MaxRequestGroups, request.CheckGroup),
			Customer: form.OptionalText("customer", plain.CheckLine),
			Only:     form.OptionalText("only", signed.CheckName), // limits the role to one task
			Names:    form.Bool("names"),                          // shows real names in reports
			Vendor:   form.OptionalText("vendor", signed.CheckName),
		},
	}
	if len(form.Faults) == 0 && form.Has("groups") && len(command.Scope.Groups) == 0 {
		form.Rejectf("groups", "groups: name at least one, or leave the field out")
	}
	command.MaxLeases = readTokenLimit(form, roles.Role(command.Role), "max_leases", tokens.DefaultMaxLeases)
	command.MaxTickets = readTokenLimit(form, roles.Role(command.Role), "max_tickets", tokens.DefaultMaxTickets)
	// A head start is a priority in the queue.
	command.MaxHeadStart = form.Uint32("max_head_start", base.MaxTTL)
	if command.MaxHeadStart != 0 && roles.Role(command.Role) != roles.Client {
		form.Rejectf("max_head_start", "max_head_start: this field doesn't apply to the role %.40q", command.Role)
	}
	return command
}

// completeAndCheckTokenScope checks that a new token's scope suits its role, and returns all faults of the form. In a
// cluster that hosts several customers, a customer's administrator can create tokens only for that customer, so the
// scope's customer defaults to the caller's (rule M4).
func (c *call) completeAndCheckTokenScope(command *fsmpb.CreateToken) error {
	role := roles.Role(command.Role)
	scope := roles.ScopeFromProto(command.Scope)
	scope.Customer = cmp.Or(scope.Customer, c.customer)
	command.Scope = scope.Proto()
	if len(c.form.Faults) > 0 {
		return c.form.Finish() // the checks below need valid fields
	}
	if c.customer != "" && !scope.FitsCustomer(role) {
		return problems.Forbidden(c.principal, "the new token would have access beyond the caller's customer")
	}
	if err := roles.CheckRole(role, scope); err != nil {
		c.form.Rejectf("role", "%s", err.Error())
	}
	if err := tokens.CheckPersonRole(role); err != nil && command.Person != "" {
		c.form.Rejectf("person", "%s", err.Error())
	}
	return c.form.Finish()
}

// bootstrapTokens handles POST /v1/tokens/bootstrap. It creates the first operator token.
func (s *service) bootstrapTokens(c *call) (*response, error) {
	command := &fsmpb.CreateToken{Name: defaultBootstrapName, Role: string(roles.Operator), Bootstrap: true}
	if c.form.Has("name") {
		command.Name = c.form.Text("name", signed.CheckName)
	}
	if err := c.form.Finish(); err != nil {
		return nil, err
	}
	return s.commitNewToken(c, command)
}

// commitNewToken gives a validated token its secret, and stores the token. Only the caller learns the secret, and the
// state keeps its hash. The secret is derived from the caller and the request id, so that a retry through any node
// returns the same one (rule E1).
func (s *service) commitNewToken(c *call, command *fsmpb.CreateToken) (*response, error) {
	secret, err := s.Node.TokenSecret(c.actor, c.requestID)
	if err != nil {
		return nil, err
	}
	// A token for a person only assigns a role to their company sign-in, and has no secret.
	if command.Person == "" {
		hash := sha256.Sum256(secret)
		command.Hash = hash[:]
	}
	outcome, err := s.runCommand(c, &fsmpb.Body{Kind: &fsmpb.Body_CreateToken{CreateToken: command}})
	if err != nil {
		return nil, err
	}
	token := s.convertToken(tokens.TokenFromProto(outcome.GetToken()))
	if c.dryRun {
		return okResponse(token), nil
	}
	if token.Person == "" {
		token.Token = connection.TokenText(token.ID, secret)
	}
	c.responseHeader.Set("Location", "/v1/tokens/"+strconv.FormatUint(token.ID, 10))
	return &response{http.StatusCreated, token}, nil
}

// readTokenLimit reads a client token's limit on leases or tickets. 0 means no limit.
func readTokenLimit(f *request.Form, role roles.Role, name string, fallback uint64) uint64 {
	switch {
	case f.Has(name):
		n := f.Number(name, 0, tokens.MaxTokenLimit)
		if n != 0 && role != roles.Client {
			f.Rejectf(name, "%s: this field doesn't apply to the role %.40q", name, role)
		}
		return n
	case role == roles.Client:
		return fallback
	}
	return 0
}

func checkRole(field, role string) error {
	for _, r := range roles.Roles() {
		if role == string(r) {
			return nil
		}
	}
	return errors.New(field + ": it is not one of the roles in /v1/openapi.yaml")
}
