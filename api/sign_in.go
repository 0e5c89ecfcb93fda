package api

import (
	"context"
	"net/url"
	"strings"
	"unicode"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/problems"
	"github.com/licet/licet/api/internal/request"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/oidc"
)

// This file serves `licet login`. The node relays requests to the company's OpenID Connect provider, and turns its
// tokens into a bearer token.

// SignIns is the part of an [oidc.Issuer] that serves `licet login`.
type SignIns interface {
	Relay(context.Context, oidc.Endpoint, url.Values) (oidc.Reply, error)
	LoginToken(context.Context, oidc.Tokens, func(group string) bool) (token string, complete bool, err error)
}

// maxProviderTextBytes is the maximum length of a provider's token, or of a form with one, in bytes.
const maxProviderTextBytes = 256 << 10

func readProviderText(f *request.Form, name string) string {
	text := f.TextUpTo(name, maxProviderTextBytes)
	if strings.ContainsFunc(text, unicode.IsControl) {
		f.Rejectf(name, "it must not contain control characters")
	}
	return text
}

// getLoginProvider handles GET /v1/login. It returns the OpenID Connect identity provider that `licet login` signs
// in with.
func (s *service) getLoginProvider(*call) (*response, error) { return okResponse(s.LoginProvider), nil }

// finishSignInForm fails if the body is malformed or the node has no identity provider.
func (s *service) finishSignInForm(c *call) error {
	if err := c.form.Finish(); err != nil {
		return err
	}
	if s.SignIns != nil {
		return nil
	}
	p := problems.Unauthorized(problems.ChallengeNoToken, "This node has no identity provider.")
	p.Next = "Log in with an API token, or ask an operator to set oidc.issuer on every node."
	return p
}

// relayLogin handles POST /v1/login/relay. It adds the client's secret to a request of `licet login`, and sends it
// to the identity provider.
func (s *service) relayLogin(c *call) (*response, error) {
	endpoint := oidc.Endpoint(c.form.Text("endpoint", signed.CheckName))
	form, err := url.ParseQuery(readProviderText(c.form, "form"))
	if err != nil {
		c.form.Rejectf("form", "it must be URL-encoded")
	}
	if err := s.finishSignInForm(c); err != nil {
		return nil, err
	}
	reply, err := s.SignIns.Relay(c.ctx, endpoint, form)
	if err != nil {
		return nil, err
	}
	return okResponse(apiv1.ProviderResponse{Status: reply.Status, Body: reply.Body}), nil
}

// completeLogin handles POST /v1/login/token. It exchanges the identity provider's tokens for a bearer token with
// the same role as in the console.
func (s *service) completeLogin(c *call) (*response, error) {
	tokens := oidc.Tokens{
		IDToken:     readProviderText(c.form, "id_token"),
		AccessToken: readProviderText(c.form, "access_token"),
	}
	if err := s.finishSignInForm(c); err != nil {
		return nil, err
	}
	v := s.Node.View()
	// LoginToken returns the provider's ID token if that is sufficient. Otherwise licet signs a token of its own, which
	// also has the claims from the provider's UserInfo endpoint.
	token, hasAllClaims, err := s.SignIns.LoginToken(c.ctx, tokens, v.GroupIsNamed)
	if err != nil {
		return nil, problems.WithChallenge(err)
	}
	out := apiv1.CompletedLogin{Token: token}
	signedByLicet := token != tokens.IDToken
	switch {
	case signedByLicet && !v.HasRule(rules.LoginsUseUserInfo):
		// Nodes of earlier releases would reject the token.
		out.Token = tokens.IDToken
		out.Warning = "Only the claims in the ID token count until the cluster's upgrade is finalised."
	case !hasAllClaims:
		out.Warning = "Node " + s.Node.ID() + " can't use the identity provider's UserInfo endpoint. Its log says why."
	}
	return okResponse(out), nil
}
