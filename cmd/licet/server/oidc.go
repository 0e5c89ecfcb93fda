package server

import (
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"

	"github.com/hashicorp/go-hclog"

	"github.com/licet/licet/api"
	"github.com/licet/licet/cmd/licet/role"
	"github.com/licet/licet/config"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/oidc"
)

// newIssuer creates the verifier for tokens from the configured OpenID Connect provider, without contacting the
// provider. It returns nil if none is configured.
func newIssuer(c config.OIDC, loginKey func() ([]byte, error), log hclog.Logger) (*oidc.Issuer, error) {
	if c.Issuer == "" {
		return nil, nil
	}
	o, err := issuerOptions(c)
	if err != nil {
		return nil, err
	}
	o.Log = log
	o.LoginKey = loginKey
	return oidc.New(o)
}

// withIssuer lets the API use an issuer, if there is one.
func withIssuer(o api.Options, i *oidc.Issuer) api.Options {
	if i != nil {
		o.VerifyOIDCToken = i.Principal
		o.SignIns = i
		o.LoginProvider.Relays = i.Relays()
	}
	return o
}

// issuerOptions converts the oidc settings. It reads the files that they refer to, and parses the role mappings.
func issuerOptions(c config.OIDC) (oidc.Options, error) {
	options := oidc.Options{
		IssuerURL:     c.Issuer,
		Audience:      c.Audience,
		LoginClientID: c.LoginClientID,
		GroupClaim:    c.GroupClaim,
		UserClaim:     c.UserClaim,
	}
	var err error
	if c.ClientSecretFile != "" {
		const minBytes = 1
		if options.ClientSecret, err = ReadSecret("oidc.client_secret_file", c.ClientSecretFile, minBytes); err != nil {
			return options, err
		}
	}
	if options.RootCAs, err = readCertPool("oidc.ca", c.CA); err != nil {
		return options, err
	}
	for _, text := range c.Roles {
		mapping, err := parseRoleMapping(text)
		if err != nil {
			return options, fmt.Errorf("oidc.roles: %q: %w", text, err)
		}
		options.Roles = append(options.Roles, mapping)
	}
	return options, nil
}

// parseRoleMapping parses an entry of oidc.roles, which has the form "ROLE[?SCOPE] GROUP". SCOPE is a URL query as in
// client certificates, and can also have user_claim. An example is "client?pool=lab&user_claim=email engineers".
func parseRoleMapping(text string) (oidc.Role, error) {
	access, group, _ := strings.Cut(text, " ")
	name, query, _ := strings.Cut(access, "?")
	params, err := url.ParseQuery(query)
	if err != nil {
		return oidc.Role{}, errors.New("the scope is malformed; join site=, instance=, pool=, " +
			"user= and user_claim= with &")
	}
	// role.Parse doesn't know user_claim, so take that out and pass on the rest of the scope.
	claims := params["user_claim"]
	userClaim := params.Get("user_claim")
	params.Del("user_claim")
	if len(params) > 0 {
		name += "?" + params.Encode()
	}
	parsedRole, scope, err := role.Parse(name)
	if err != nil {
		return oidc.Role{}, err
	}
	hasOneClaim := len(claims) == 1 && userClaim != ""
	claimIsValid := hasOneClaim && parsedRole == roles.Client && scope.User == ""
	if len(claims) > 0 && !claimIsValid {
		return oidc.Role{}, errors.New("user_claim= takes exactly one claim, is only for the role client, and can't " +
			"be combined with user=")
	}
	slices.Sort(scope.Pools)
	return oidc.Role{Group: group, Role: parsedRole, Scope: scope, UserClaim: userClaim}, nil
}
