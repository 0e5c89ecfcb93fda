package api

import (
	"strings"

	"github.com/licet/licet/api/internal/problems"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/tokens"
	"github.com/licet/licet/internal/input/names"
)

// This file authenticates people who sign in through their company's identity provider (the issuer). A person's role
// normally follows from their groups at the issuer, but an operator can assign them another role in licet.

// verifyOIDCToken verifies an OpenID Connect token. This may need a request to the issuer.
func (s *service) verifyOIDCToken(c *call, token string) (roles.Principal, error) {
	// If the token is valid but grants no role, VerifyOIDCToken returns an error together with a principal that names
	// the person. The two cases below let such a person in despite the error.
	principal, err := s.VerifyOIDCToken(c.ctx, token)
	if assigned := s.assignedRoleToken(c, principal); assigned != nil {
		principal.Role = assigned.Role
		principal.Scope = assigned.Scope
		principal.ExpiryMs = assigned.ExpiryMs
		c.roleTokenID = assigned.ID
		s.tokenUses.recordUse(s, assigned)
		return principal, nil
	}
	// A person needs no role for the routes about their own data.
	needsNoRole := c.isPersonalRoute && principal.Person != ""
	if err == nil || needsNoRole {
		return principal, nil
	}
	return roles.Principal{}, problems.WithChallenge(err)
}

// assignedRoleToken returns the role that an operator has assigned to the person, which licet stores as a token. That
// role replaces the one from the issuer's groups. It returns nil if this request is to use the issuer's role.
func (s *service) assignedRoleToken(c *call, principal roles.Principal) *tokens.Token {
	token := s.Node.View().TokenOfPerson(names.Person(principal.Person))
	if token == nil || token.Expired(s.Node.Wall().UnixMilli()) || keepsClientRole(principal, token, c.requiredRight) {
		return nil
	}
	return token
}

// keepsClientRole reports whether a person exercises a right with the role client from the issuer, although they were
// assigned another role. For example, a person who was made an auditor can still check out seats.
func keepsClientRole(fromIssuer roles.Principal, assigned *tokens.Token, right roles.Right) bool {
	if fromIssuer.Role != roles.Client || !hasRight(fromIssuer, right) {
		return false
	}
	if right == roles.MayHaveSeats && assigned.Role != roles.Operator {
		return true // only operators use their assigned role for seats
	}
	return !hasRight(assigned.Principal(), right)
}

// isJWT reports whether a token has the two dots of a JSON Web Token (RFC 7515, section 7.1).
func isJWT(token string) bool { return strings.Count(token, ".") == 2 }

func isCompanySignIn(p roles.Principal) bool { return p.Kind == roles.ByIssuer }
