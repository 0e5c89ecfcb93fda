package oidc

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/input/names"
)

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

// explainMissingRole returns the error that says why none of the configured roles matches a token's claims.
func (i *Issuer) explainMissingRole(claims map[string]any) *Error {
	switch {
	case claimOverflowed(claims, i.options.GroupClaim):
		return &Error{
			code: "forbidden",
			text: "The token grants no role: " +
				"the user is in more groups than fit into a token, so the identity provider left all groups out.",
			nextStep: "In Entra ID, set the application's token configuration to emit only \"Groups assigned to the " +
				"application\", and assign the groups in oidc.roles to the application. " +
				"Or use app roles, with oidc.group_claim: roles.",
		}
	case findClaim(claims, i.options.GroupClaim) == nil:
		failure := noRoleError("the identity provider sent no %s claim", i.options.GroupClaim)
		failure.nextStep = "Configure the identity provider to send groups, " +
			"or set oidc.group_claim to the claim that contains them."
		return failure
	default:
		return noRoleError("none of the groups in its %s claim has a role", i.options.GroupClaim)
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
	scope.Pools = poolsOfRoles(granted)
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
	}
	principal.Groups = i.groupsOf(identity)
	if err := errors.Join(nameErr, principal.Check()); err != nil {
		return roles.Principal{}, noRoleError("%v", err)
	}
	return principal, nil
}

// poolsOfRoles returns the pools of all the roles, sorted and without duplicates.
func poolsOfRoles(granted []Role) (pools []string) {
	for _, role := range granted {
		pools = append(pools, role.Scope.Pools...)
	}
	slices.Sort(pools)
	return slices.Compact(pools)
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

// noRoleError returns the error for a valid token that grants no role.
func noRoleError(format string, args ...any) *Error {
	return &Error{
		code: "forbidden",
		text: "The token grants no role (" + strings.ReplaceAll(fmt.Sprintf(format, args...), "\n", "; ") + ").",
		nextStep: "Add the user to one of the groups in oidc.roles at the identity provider, " +
			"or ask an operator to add the user's group to oidc.roles.",
	}
}

// claimOverflowed reports whether the provider omitted a claim because it was too long. Entra ID signals this with
// a distributed claim (OpenID Connect Core 1.0, section 5.6.2), or with "hasgroups".
func claimOverflowed(claims map[string]any, name string) bool {
	externalClaims, _ := claims["_claim_names"].(map[string]any)
	if externalClaims[name] != nil {
		return true
	}
	return name == "groups" && fmt.Sprint(claims["hasgroups"]) == "true"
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
