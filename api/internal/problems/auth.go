package problems

import (
	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/roles"
)

// Values of the WWW-Authenticate header (RFC 6750, section 3).
const (
	ChallengeNoToken = `Bearer realm="licet"` //nolint:gosec // G101: a challenge is no credential
	ChallengeInvalid = `Bearer realm="licet", error="invalid_token"`
	ChallengeScope   = `Bearer realm="licet", error="insufficient_scope"`
)

// Unauthorized returns the problem for a caller who could not be authenticated. The message must
// not quote the token.
func Unauthorized(challenge, format string, args ...any) *Problem {
	p := Newf(apiv1.CodeUnauthorized, format, args...)
	p.AuthChallenge = challenge
	return p
}

// Forbidden returns the problem for an authenticated caller who may not do what they asked for.
func Forbidden(p roles.Principal, reason string) *Problem {
	out := FromRefusal(roles.Forbid(p, reason))
	out.AuthChallenge = ChallengeScope
	if p.Scope.Customer != "" {
		out.Next = "Check the name or number: you get the same error whether the object doesn't exist or belongs to " +
			"another customer. Run `licet token self` to see what this token may do."
	}
	return out
}

// WithChallenge returns the problem for an error about an OpenID Connect token.
func WithChallenge(err error) *Problem {
	p := From(err)
	switch p.Code {
	case apiv1.CodeUnauthorized:
		p.AuthChallenge = ChallengeInvalid
	case apiv1.CodeForbidden:
		p.AuthChallenge = ChallengeScope
	}
	return p
}
