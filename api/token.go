package api

import (
	"strconv"
	"strings"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/convert"
	"github.com/licet/licet/api/internal/problems"
	"github.com/licet/licet/api/internal/request"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/tokens"
)

// This file serves API tokens. Each has a role, and a scope that can limit it to a site, a customer or some pools.

// listTokens handles GET /v1/tokens. It lists API tokens, sorted by id.
func (s *service) listTokens(c *call) (*response, error) {
	after := c.query.Number("after", 0, request.MaxID, 0)
	limit := c.query.PageSize()
	fetch := (*fsm.View).Tokens
	if c.query.Bool("revoked") {
		fetch = (*fsm.View).RevokedTokens
	}
	v, err := s.readView(c)
	if err != nil {
		return nil, err
	}
	var page apiv1.TokenList
	found := fetch(v, after, limit+1) // the extra token shows whether there is another page
	toAPI := func(x *tokens.Token) apiv1.Token { return s.tokenWithCounts(v, x) }
	page.Tokens, page.Next = buildPage(found, limit, toAPI, func(x apiv1.Token) uint64 { return x.ID })
	return okResponse(page), nil
}

// getToken handles GET /v1/tokens/{token}. It returns a token, without its secret.
func (s *service) getToken(c *call) (*response, error) {
	id := c.pathNumber("token")
	v, err := s.readView(c)
	if err != nil {
		return nil, err
	}
	token, refusal := v.FindToken(id)
	// This check comes first, so that a customer can't tell another customer's token from a missing one.
	belongsToCustomer := token != nil && token.Scope.Customer == c.customer
	if c.customer != "" && !belongsToCustomer {
		return nil, problems.Forbidden(c.principal, "the object does not exist, or belongs to a different customer")
	}
	if refusal != nil {
		return nil, problems.FromRefusal(refusal)
	}
	return c.responseWithETag(token.Revision(), s.tokenWithCounts(v, token)), nil
}

// getPrincipal handles GET /v1/tokens/self. It returns the caller's identity, role and scope.
func (s *service) getPrincipal(c *call) (*response, error) {
	v, err := s.readView(c)
	if err != nil {
		return nil, err
	}
	caller := c.principal
	out := apiv1.Principal{
		Kind:     apiv1.PrincipalKind(caller.Kind),
		Actor:    caller.Actor(),
		Role:     string(caller.Role),
		Site:     caller.Scope.Site,
		Instance: caller.Scope.Instance,
		Pools:    v.ExpandTokenPools(caller.Scope.Pools),
		User:     caller.Scope.User,
		Person:   c.personName(),
		Customer: caller.Scope.Customer,
		Only:     caller.Scope.Only,
		Names:    caller.Scope.Names,
		Vendor:   convert.VendorNameOfRole(v, caller.Role, caller.Scope),
	}
	out.Suspension = v.SuspensionMessage(caller.Scope)
	if isCompanySignIn(caller) { // the ID is ISSUER#SUBJECT
		out.Issuer, out.Subject, _ = strings.Cut(caller.ID, "#")
	}
	if caller.Kind == roles.ByToken {
		id, err := strconv.ParseUint(caller.ID, 10, 64)
		if err != nil {
			return nil, err
		}
		if stored := v.Token(id); stored != nil {
			token := s.tokenWithCounts(v, stored)
			out.Token = &token
		}
	}
	return okResponse(out), nil
}

// revokeToken handles DELETE /v1/tokens/{token}. It revokes a token.
func (s *service) revokeToken(c *call) (*response, error) {
	id := c.pathNumber("token")
	body := &fsmpb.Body{Kind: &fsmpb.Body_RevokeToken{RevokeToken: &fsmpb.RevokeToken{Token: id}}}
	outcome, err := s.runCommand(c, body)
	if err != nil {
		return nil, err
	}
	revoked := tokens.TokenFromProto(outcome.GetToken())
	out := s.convertToken(revoked)
	// List the tokens that were created with the revoked one, so that the caller can review them too.
	for _, created := range s.viewAfter(c, outcome).TokensCreatedBy(revoked) {
		out.Made = append(out.Made, apiv1.MadeToken{ID: created.ID, Name: created.Name, Role: string(created.Role)})
	}
	return okResponse(out), nil
}

// limitToken handles PATCH /v1/tokens/{token}. It changes the pools or limits of a client token, without changing
// its secret.
func (s *service) limitToken(c *call) (*response, error) {
	id := c.pathNumber("token")
	command := &fsmpb.LimitToken{
		Token:      id,
		MaxLeases:  c.form.NumberOrNil("max_leases", 0, tokens.MaxTokenLimit),
		MaxTickets: c.form.NumberOrNil("max_tickets", 0, tokens.MaxTokenLimit),
	}
	if n := c.form.NumberOrNil("max_head_start", 0, base.MaxTTL); n != nil {
		command.MaxHeadStart = new(uint32(*n)) //nolint:gosec // G115: the form has checked its range
	}
	command.Pools = c.form.Texts("pools", roles.MaxTokenPools, roles.CheckPoolEntry)
	if len(c.form.Faults) == 0 && c.form.Has("pools") && len(command.Pools) == 0 {
		c.form.Rejectf("pools", "pools: name at least one, or leave the field out")
	}
	if len(c.form.Fields) == 0 {
		c.form.Rejectf("body", "at least one of pools, max_leases, max_tickets and max_head_start is required")
	}
	if err := c.form.Finish(); err != nil {
		return nil, err
	}
	outcome, err := s.runCommand(c, &fsmpb.Body{Kind: &fsmpb.Body_LimitToken{LimitToken: command}})
	if err != nil {
		return nil, err
	}
	return okResponse(s.tokenWithCounts(s.Node.View(), tokens.TokenFromProto(outcome.GetToken()))), nil
}

// convertToken converts a token for the API, without its secret or hash.
func (s *service) convertToken(token *tokens.Token) apiv1.Token {
	out := apiv1.Token{
		ID:           token.ID,
		Name:         token.Name,
		Role:         apiv1.AccessRole(token.Role),
		Created:      time.UnixMilli(token.CreatedMs).UTC(),
		State:        apiv1.TokenStateActive,
		Site:         token.Scope.Site,
		Instance:     token.Scope.Instance,
		Pools:        s.Node.View().TokenPoolsForDisplay(token.Scope.Pools),
		User:         token.Scope.User,
		ReadOnly:     token.Scope.ReadOnly,
		MaxLeases:    token.MaxLeases,
		MaxTickets:   token.MaxTickets,
		MaxHeadStart: token.MaxPriority,
		Groups:       token.Scope.Groups,
		Customer:     token.Scope.Customer,
		Only:         token.Scope.Only,
		Names:        token.Scope.Names,
		Maker:        token.CreatedBy,
		Revoked:      convert.OptionalTime(token.RevokedMs),
		Expires:      convert.OptionalTime(token.ExpiryMs),
		Used:         convert.OptionalTime(token.LastUsedMs),
		Vendor:       convert.VendorNameOfRole(s.Node.View(), token.Role, token.Scope),
		Person:       token.Person,
	}
	if token.Role == roles.Client {
		// Only a client token can be changed, so no other token needs a revision for If-Match.
		out.Revision = token.Revision()
	}
	if token.RevokedMs != 0 || token.Expired(s.Node.Wall().UnixMilli()) {
		out.State = apiv1.TokenStateExpired
	}
	return out
}

// tokenWithCounts is like convertToken, and adds how many leases and tickets the token holds.
func (s *service) tokenWithCounts(v *fsm.View, x *tokens.Token) apiv1.Token {
	out := s.convertToken(x)
	out.Leases, out.Tickets = v.HeldByToken(x.ID)
	return out
}
