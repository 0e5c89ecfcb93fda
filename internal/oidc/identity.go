package oidc

import (
	"cmp"
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/go-jose/go-jose/v4"

	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/input/names"
)

// Identity is what a session remembers of a verified token: only the claims that determine the role and the
// person, and the person's groups. A caller that stores an Identity must protect it against changes.
type Identity struct {
	Subject string
	// Ends is the token's expiry, in seconds since 1970.
	Ends int64
	// Key is the id of the key that signed the token, if the token names one.
	Key    string
	Claims map[string]any
	// Groups are all of the person's groups whose names are valid in a pool's rules, including groups that grant no
	// role. To save space, a caller may drop the groups that no pool refers to.
	Groups []string `json:",omitempty"`
}

type identityKey struct{}

// WithIdentity makes [Issuer.Principal] use an identity in place of the token. Only code in this
// process can set it, so an identity is no credential on the network.
func WithIdentity(ctx context.Context, identity *Identity) context.Context {
	return context.WithValue(ctx, identityKey{}, identity)
}

// Identify verifies a token and returns its identity. Errors are *Error.
func (i *Issuer) Identify(ctx context.Context, token string) (*Identity, error) {
	identity, failure := i.identifyWithAllClaims(ctx, token)
	if failure != nil {
		return nil, failure
	}
	return i.trimClaims(identity), nil
}

func (i *Issuer) identifyWithAllClaims(ctx context.Context, token string) (*Identity, *Error) {
	id, failure := i.verifyToken(ctx, token)
	if failure != nil {
		return nil, failure
	}
	identity := &Identity{Subject: id.Subject, Ends: id.Expiry.Unix()}
	signature, err := jose.ParseSignedCompact(token, algorithms)
	if err == nil {
		identity.Key = signature.Signatures[0].Header.KeyID
		err = id.Claims(&identity.Claims)
	}
	if err != nil {
		return nil, i.invalidTokenError(err)
	}
	return identity, nil
}

// callerIdentity authenticates a request by the identity in its context, or else by its token.
func (i *Issuer) callerIdentity(ctx context.Context, token string) (*Identity, *Error) {
	identity, _ := ctx.Value(identityKey{}).(*Identity)
	switch {
	case identity != nil:
		return i.revalidate(ctx, identity)
	case len(token) > MaxTokenBytes:
		return nil, unauthorized(newTokenHint, "The token is too long: %d bytes, and the limit is %d.",
			len(token), MaxTokenBytes)
	case !IsLoginToken(token):
		return i.identifyWithAllClaims(ctx, token)
	}
	identity, failure := i.verifyLoginToken(token)
	if failure != nil {
		return nil, failure
	}
	return i.revalidate(ctx, identity)
}

// revalidate checks that an identity has not expired, and that the issuer still lists its key.
func (i *Issuer) revalidate(ctx context.Context, identity *Identity) (*Identity, *Error) {
	if ends := time.Unix(identity.Ends, 0); i.options.Now().After(ends) {
		return nil, expiredError(ends)
	}
	listsKey := func(t *metadata) bool {
		return identity.Key == "" || slices.ContainsFunc(t.keys, func(k jose.JSONWebKey) bool {
			return k.KeyID == identity.Key
		})
	}
	meta, failure := i.cachedMetadata(ctx)
	if failure == nil && !listsKey(meta) {
		// The key may be newer than this node's cache.
		meta, failure = i.awaitFetch(ctx)
	}
	if failure == nil && !listsKey(meta) {
		failure = i.invalidTokenError(errUnknownKey)
	}
	return identity, failure
}

// trimClaims returns a copy of an identity with only the claims that determine the role and the user's name.
func (i *Issuer) trimClaims(identity *Identity) *Identity {
	// The claim of groups keeps only the groups that grant a role.
	groups := []any{}
	keptClaims := []string{i.options.UserClaim, emailVerifiedClaim}
	for _, r := range i.rolesOf(identity.Claims) {
		groups = append(groups, r.Group)
		keptClaims = append(keptClaims, r.UserClaim)
	}
	trimmed := *identity
	trimmed.Groups = i.groupsOf(identity)
	trimmed.Claims = map[string]any{}
	if i.hasGroups(identity) { // an empty claim is an answer, and a missing one is not
		trimmed.Claims[i.options.GroupClaim] = groups
	}
	for _, name := range keptClaims {
		if value := findClaim(identity.Claims, name); value != nil {
			trimmed.Claims[name] = value
		}
	}
	return &trimmed
}

// Role grants a role in licet to the members of a group at the identity provider.
type Role struct {
	// Group is one of the values in the token's claim of groups.
	Group string
	Role  roles.Role
	Scope roles.Scope
	// UserClaim limits a client role to requesting seats for one user: the one whose name is in this claim of the
	// token. If UserClaim is empty, Scope.User sets that limit.
	UserClaim string
}

// emailVerifiedClaim says whether the issuer has verified the address in the claim email.
const emailVerifiedClaim = "email_verified"

// rolesOf returns the first configured role that matches one of the token's groups. If that is a client role, it
// also returns the other matching client roles for the same user, so that their pools can be combined.
func (i *Issuer) rolesOf(claims map[string]any) (list []Role) {
	groups := claimStrings(findClaim(claims, i.options.GroupClaim))
	for _, r := range i.options.Roles {
		// Keycloak writes the path of a group, which begins with a slash.
		if !slices.Contains(groups, r.Group) && !slices.Contains(groups, "/"+r.Group) {
			continue
		}
		if len(list) == 0 {
			list = append(list, r)
			continue
		}
		first := list[0]
		bothClients := r.Role == roles.Client && first.Role == roles.Client
		if bothClients && r.UserClaim == first.UserClaim && r.Scope.User == first.Scope.User {
			list = append(list, r)
		}
	}
	return list
}

// principalOfIdentity returns who an identity is in licet, and with which rights. A user without a role gets an error.
// If their claims name a person, they get a usable principal together with that error, which can access only their own
// seats.
func (i *Issuer) principalOfIdentity(identity *Identity) (roles.Principal, *Error) {
	p, failure := i.principalWithRole(identity)
	if failure == nil {
		return p, nil
	}
	if _, err := userOf(identity.Claims, i.options.UserClaim); err != nil {
		failure.text += fmt.Sprintf(" It doesn't identify a user either (%v).", err)
		failure.nextStep += " People without a role can see their own seats if oidc.user_claim names a claim that " +
			"identifies them."
	}
	name, err := roles.IssuedID(i.options.IssuerURL, identity.Subject)
	person := personOf(identity.Claims, i.options.UserClaim)
	if err != nil || person == "" {
		return roles.Principal{}, failure
	}
	return roles.Principal{Kind: roles.ByIssuer, ID: name, Person: person, Groups: i.groupsOf(identity)}, failure
}

func (i *Issuer) explainMissingRole(claims map[string]any) *Error {
	name := i.options.GroupClaim
	// Entra ID omits a claim that is too long, and signals this with a distributed claim (OpenID Connect Core 1.0,
	// section 5.6.2), or with "hasgroups".
	externalClaims, _ := claims["_claim_names"].(map[string]any)
	switch {
	case externalClaims[name] != nil, name == "groups" && fmt.Sprint(claims["hasgroups"]) == "true":
		return &Error{
			code: "forbidden",
			text: "The token grants no role: " +
				"the user is in more groups than fit into a token, so the identity provider left all groups out.",
			nextStep: "In Entra ID, set the application's token configuration to emit only \"Groups assigned to the " +
				"application\", and assign the groups in oidc.roles to the application. " +
				"Or use app roles, with oidc.group_claim: roles.",
		}
	case findClaim(claims, name) == nil:
		failure := noRoleError("the identity provider sent no %s claim", name)
		failure.nextStep = "Configure the identity provider to send groups, " +
			"or set oidc.group_claim to the claim that contains them."
		return failure
	default:
		return noRoleError("none of the groups in its %s claim has a role", name)
	}
}

// principalWithRole returns a principal with the identity's first role and the pools of all roles from rolesOf.
func (i *Issuer) principalWithRole(identity *Identity) (roles.Principal, *Error) {
	claims := identity.Claims
	granted := i.rolesOf(claims)
	if len(granted) == 0 {
		return roles.Principal{}, i.explainMissingRole(claims)
	}
	firstRole := granted[0]
	scope := firstRole.Scope
	scope.Pools = nil
	for _, role := range granted {
		scope.Pools = append(scope.Pools, role.Scope.Pools...)
	}
	slices.Sort(scope.Pools)
	scope.Pools = slices.Compact(scope.Pools)
	if firstRole.UserClaim != "" {
		var err error
		if scope.User, err = userOf(claims, firstRole.UserClaim); err != nil {
			return roles.Principal{}, noRoleError("%v", err)
		}
	}
	name, nameErr := roles.IssuedID(i.options.IssuerURL, identity.Subject)
	principal := roles.Principal{
		Kind:   roles.ByIssuer,
		ID:     name,
		Role:   firstRole.Role,
		Scope:  scope,
		Person: personOf(claims, cmp.Or(firstRole.UserClaim, i.options.UserClaim)),
		Groups: i.groupsOf(identity),
	}
	if err := errors.Join(nameErr, principal.Check()); err != nil {
		return roles.Principal{}, noRoleError("%v", err)
	}
	return principal, nil
}

// groupsOf returns the identity's groups whose names are valid in a pool's rules (rule W2).
func (i *Issuer) groupsOf(identity *Identity) (list []string) {
	if identity.Groups != nil {
		return identity.Groups // they were taken from the claims earlier
	}
	for _, name := range claimStrings(findClaim(identity.Claims, i.options.GroupClaim)) {
		name = names.Person(strings.TrimPrefix(name, "/"))
		if plain.CheckGroup("group", name) == nil {
			list = append(list, name)
		}
	}
	return list
}

// personOf is like userOf, but also checks that licet accepts the name, and returns "" instead of an error.
func personOf(claims map[string]any, name string) string {
	if user, err := userOf(claims, name); err == nil && plain.CheckLine("user", user) == nil {
		return user
	}
	return ""
}

func noRoleError(format string, args ...any) *Error {
	return &Error{
		code: "forbidden",
		text: "The token grants no role (" + strings.ReplaceAll(fmt.Sprintf(format, args...), "\n", "; ") + ").",
		nextStep: "Add the user to one of the groups in oidc.roles at the identity provider, " +
			"or ask an operator to add the user's group to oidc.roles.",
	}
}

// userOf returns the user that a claim names. An e-mail address is accepted only if the identity
// provider has verified it, because anybody could enter somebody else's address.
func userOf(claims map[string]any, name string) (string, error) {
	user, ok := findClaim(claims, name).(string)
	if !ok || user == "" {
		return "", fmt.Errorf("its %s claim contains no user name", name)
	}
	// Some providers send email_verified as a string instead of a boolean.
	if name == "email" && fmt.Sprint(claims[emailVerifiedClaim]) != "true" {
		return "", errors.New("its email claim requires email_verified, " +
			"and the identity provider has not verified the address")
	}
	return user, nil
}

// findClaim looks up a claim by its full name, or else as a dotted path into nested objects.
func findClaim(claims map[string]any, name string) any {
	if value, ok := claims[name]; ok {
		return value
	}
	outer, inner, nested := strings.Cut(name, ".")
	if object, ok := claims[outer].(map[string]any); nested && ok {
		return findClaim(object, inner)
	}
	return nil
}

// claimStrings returns the values of a claim that is a string or a list of strings.
func claimStrings(claim any) (list []string) {
	switch c := claim.(type) {
	case string:
		return []string{c}
	case []any:
		for _, item := range c {
			if text, ok := item.(string); ok {
				list = append(list, text)
			}
		}
	}
	return list
}

// A login token is to `licet login` what the session cookie is to the console: an Identity that a node has
// verified, and that every node accepts until the ID token expires. It is a JSON Web Token with this header.
var loginHeader = base64.RawURLEncoding.EncodeToString([]byte(`{"alg":"HS256","typ":"licet-login-v1"}`)) + "."

// maxLoginClaimsBytes keeps a login token within the 8 KB that nginx allows a header by default.
const maxLoginClaimsBytes = 5000

type loginClaims struct {
	Issuer   string   `json:"iss"`
	Subject  string   `json:"sub"`
	Expiry   int64    `json:"exp"`
	Identity Identity `json:"identity"`
}

// IsLoginToken reports whether a token claims to come from [Issuer.LoginToken], and not from the provider.
func IsLoginToken(token string) bool { return strings.HasPrefix(token, loginHeader) }

// LoginToken returns a bearer token that has the same role as a console session with these tokens. It returns the
// ID token itself if that has all the necessary claims.
//
// usedByPool reports whether any pool refers to a group; other groups are dropped if the token gets too large.
// complete is false if the access token doesn't match or the UserInfo endpoint failed, so that the token may lack a
// role. A busy endpoint is an error. Errors are *Error.
func (i *Issuer) LoginToken(
	ctx context.Context, tokens Tokens, usedByPool func(group string) bool,
) (token string, complete bool, err error) {
	identity, failure := i.identifyWithAllClaims(ctx, tokens.IDToken)
	if failure != nil {
		return "", false, failure
	}
	pending := i.pendingLogins.Add(1)
	defer i.pendingLogins.Add(-1)
	if pending > maxWaiting {
		return "", false, i.unavailableError(firstRetryPause)
	}
	fromIDToken := i.trimClaims(identity)
	if i.accessTokenMatches(ctx, tokens) {
		userInfoErr := i.addMissingClaims(ctx, tokens, identity)
		if userInfoErr.isBusy() {
			return "", false, userInfoErr
		}
		complete = userInfoErr == nil
	}
	identity = i.trimClaims(identity)
	if reflect.DeepEqual(identity, fromIDToken) && len(tokens.IDToken) <= MaxTokenBytes {
		return tokens.IDToken, complete, nil
	}
	claims := loginClaims{i.options.IssuerURL, identity.Subject, identity.Ends, *identity}
	payload, _ := json.Marshal(claims) // all of it came from JSON
	if len(payload) > maxLoginClaimsBytes {
		unused := func(group string) bool { return !usedByPool(group) }
		claims.Identity.Groups = slices.DeleteFunc(identity.Groups, unused)
		payload, _ = json.Marshal(claims)
	}
	token, failure = i.signLogin(base64.RawURLEncoding.EncodeToString(payload))
	if failure != nil {
		return "", false, failure
	}
	return token, complete, nil
}

// accessTokenMatches checks the access token against its hash in the ID token, if there is one. Without the check, a
// person could present their access token for another application, and gain the groups that they have there.
func (i *Issuer) accessTokenMatches(ctx context.Context, t Tokens) bool {
	id, failure := i.verifyToken(ctx, t.IDToken)
	matches := failure == nil && (id.AccessTokenHash == "" || id.VerifyAccessToken(t.AccessToken) == nil)
	if !matches {
		i.options.Log.Warn("the access token of a login doesn't match the at_hash claim of its ID token")
	}
	return matches
}

// signLogin returns the whole login token for a payload: the header, the payload and the signature.
func (i *Issuer) signLogin(payload string) (string, *Error) {
	key, err := i.options.LoginKey()
	if err != nil {
		return "", &Error{
			code: "not_ready", text: "This node doesn't have the cluster's keys yet.",
			nextStep: "Try again, or use another node.", retryAfter: firstRetryPause,
		}
	}
	mac := hmac.New(sha256.New, key)
	mac.Write([]byte(loginHeader + payload))
	return loginHeader + payload + "." + base64.RawURLEncoding.EncodeToString(mac.Sum(nil)), nil
}

// verifyLoginToken returns the identity in a genuine login token, which may have expired.
func (i *Issuer) verifyLoginToken(token string) (*Identity, *Error) {
	payload, _, _ := strings.Cut(strings.TrimPrefix(token, loginHeader), ".")
	expected, failure := i.signLogin(payload)
	if failure != nil {
		return nil, failure
	}
	var claims loginClaims
	text, _ := base64.RawURLEncoding.DecodeString(payload) // a damaged payload fails the checks below
	valid := hmac.Equal([]byte(token), []byte(expected)) && json.Unmarshal(text, &claims) == nil
	if !valid || claims.Issuer != i.options.IssuerURL {
		return nil, unauthorized("Run `licet login` again.", "The token is not a login of this cluster.")
	}
	return &claims.Identity, nil
}
