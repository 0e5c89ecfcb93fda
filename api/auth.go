package api

import (
	"context"
	"crypto/sha256"
	"crypto/subtle"
	"crypto/x509"
	"errors"
	"net/http"
	"strings"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/problems"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/connection"
	"github.com/licet/licet/internal/input/names"
)

// This file finds out who the caller is (the principal), from a bearer token or a client certificate. A principal has a
// role, and a scope that can limit the role to certain objects, such as one pool. auth_rights.go enforces both.

// Token is a bearer token from the node's configuration, together with its principal.
type Token struct {
	// Hash is the token's SHA-256. The secret itself is not kept in memory.
	Hash [sha256.Size]byte
	// Principal is the identity that the token authenticates.
	Principal roles.Principal
}

// NewRootToken returns a Token with the root role, which may do everything.
func NewRootToken(name, token string) Token {
	return Token{sha256.Sum256([]byte(token)), roles.Principal{Kind: roles.ByFile, ID: name, Role: roles.Root}}
}

// NewMetricsToken returns a Token that may only read /metrics.
func NewMetricsToken(name, token string) Token {
	return Token{sha256.Sum256([]byte(token)), roles.Principal{Kind: roles.ByFile, ID: name, Role: roles.Scraper}}
}

// maxUnseenTokens is how many API tokens may plausibly have been created while this node lagged behind the cluster.
// Tokens are numbered consecutively. If a token's id is at most this far ahead of the newest one that the node knows,
// the node catches up before it rejects the token.
const maxUnseenTokens = 16

// catchUpTimeout limits how long the node tries to catch up for an unseen token.
const catchUpTimeout = 2 * time.Second

// authenticate identifies the caller. If the principal is limited to one user, it adds all
// spellings of that user's name (rule N1).
func (s *service) authenticate(c *call) (roles.Principal, error) {
	principal, err := s.identifyCaller(c)
	if err != nil {
		return roles.Principal{}, err
	}
	if principal.Scope.User != "" {
		principal.Users = names.Spellings(principal.Scope.User)
	}
	// Blocking a person revokes their API tokens. licet can't revoke a token from their identity provider, so it checks
	// for a block on each request (rule R7).
	if principal.Person != "" &&
		s.Node.View().IsBlockedAtCustomer(principal.Scope.Customer, names.Person(principal.Person)) {
		denied := problems.FromRefusal(refusals.New(refusals.PersonBlocked, "user", principal.Person))
		denied.Code = apiv1.CodeForbidden
		denied.AuthChallenge = problems.ChallengeScope
		return roles.Principal{}, denied
	}
	return principal, nil
}

// identifyCaller identifies the caller by the bearer token, or by the client certificate if there is no
// token.
func (s *service) identifyCaller(c *call) (roles.Principal, error) {
	presented := c.Header["Authorization"]
	if len(presented) == 0 {
		return s.verifyCertificate(c.Request)
	}
	if len(presented) > 1 {
		return roles.Principal{}, problems.Unauthorized(problems.ChallengeInvalid,
			"There are %d Authorization headers instead of one.", len(presented))
	}
	scheme, token, _ := strings.Cut(presented[0], " ")
	if !strings.EqualFold(scheme, "Bearer") || token == "" {
		return roles.Principal{}, problems.Unauthorized(problems.ChallengeNoToken,
			"The Authorization header doesn't contain a bearer token.")
	}
	if id, secret, ok := connection.ParseToken(token); ok {
		return s.verifyAPIToken(c, id, secret)
	}
	if strings.Contains(token, signed.LicenseKeyKind) {
		return s.verifyLicenseKey(token)
	}
	p, err := s.verifyConfiguredToken(token)
	if err != nil && s.VerifyOIDCToken != nil && isJWT(token) {
		return s.verifyOIDCToken(c, token)
	}
	return p, err
}

// verifyLicenseKey authenticates an instance, which is one installation of an application, by its license key. A key
// that is merely out of date is accepted, so that the application can fetch the current one itself (rule I4). A key
// that an administrator has replaced is rejected.
func (s *service) verifyLicenseKey(text string) (roles.Principal, error) {
	v := s.Node.View()
	if v.ClusterID() == "" {
		return roles.Principal{}, problems.NotInitialised()
	}
	var key *signed.LicenseKey
	document, err := signed.Received(text, signed.LicenseKeyKind)
	if err == nil {
		key, err = signed.VerifyLicenseKey(document, v.SigningKeys())
	}
	if err != nil {
		problem := problems.Unauthorized(problems.ChallengeInvalid,
			"The license key is incomplete, was altered, or is not from this license server.")
		problem.Next = "Copy the whole key again, or ask your license administrator for a new one."
		return roles.Principal{}, problem
	}
	if v.KeyReplaced(key) {
		problem := problems.Unauthorized(problems.ChallengeInvalid,
			"The license key of instance %d has been replaced.", key.Serial)
		problem.Next = "Ask your license administrator for the new key."
		return roles.Principal{}, problem
	}
	return roles.LicenseeOf(key.Serial), nil
}

// hasUnguessableCredential reports whether the credential is safe from brute force: an API token or a client
// certificate.
func (c *call) hasUnguessableCredential() bool {
	_, token, _ := strings.Cut(c.Header.Get("Authorization"), " ")
	if _, _, isAPIToken := connection.ParseToken(token); isAPIToken {
		return true
	}
	return token == "" && clientCertificate(c.Request) != nil
}

// verifyConfiguredToken looks for the token in the node's configuration. It compares against every entry in
// constant time, so that timing reveals nothing.
func (s *service) verifyConfiguredToken(token string) (roles.Principal, error) {
	hash := sha256.Sum256([]byte(token))
	tokens := *s.configuredTokens.Load()
	found := -1
	for i := range tokens {
		if subtle.ConstantTimeCompare(hash[:], tokens[i].Hash[:]) == 1 {
			found = i
		}
	}
	if found < 0 {
		return roles.Principal{}, problems.Unauthorized(problems.ChallengeInvalid,
			"This node doesn't recognise the bearer token.")
	}
	return tokens[found].Principal, nil
}

// viewForToken returns a view that can tell whether a token exists. If the token may just have been
// created through another node, this node catches up first. A node that has just started lacks all
// tokens since its last snapshot, however many they are.
func (s *service) viewForToken(c *call, id uint64) (*fsm.View, error) {
	local := s.Node.View()
	if id <= local.LastToken() || c.skipCatchUp {
		return local, nil
	}
	if id-local.LastToken() > maxUnseenTokens {
		// The id is too far ahead to be real, unless the node is still starting. Ready then returns an error.
		err := s.Node.Ready()
		return s.Node.View(), err
	}
	ctx, cancel := context.WithTimeout(c.ctx, catchUpTimeout)
	defer cancel()
	v, _, err := s.Node.Read(ctx, ReadConsistency{})
	return v, err
}

// verifyAPIToken looks up an API token in this node's state.
func (s *service) verifyAPIToken(c *call, id uint64, secret []byte) (roles.Principal, error) {
	v, err := s.viewForToken(c, id)
	if err != nil {
		// Callers take 401 as final, so a job would give up its place in the queue.
		problem := problems.Newf(apiv1.CodeNotReady,
			"This node can't check the token until it has caught up with the cluster.")
		problem.Cause = err
		return roles.Principal{}, problem
	}
	hash := sha256.Sum256(secret)
	token := v.Token(id)
	expectedHash := &unknownTokenHash // matches no secret, so the first case below rejects a nil token
	if token != nil {
		expectedHash = &token.Hash
	}
	switch {
	case subtle.ConstantTimeCompare(hash[:], expectedHash[:]) != 1:
		return roles.Principal{}, problems.Unauthorized(problems.ChallengeInvalid,
			"This cluster doesn't recognise the bearer token; it may have been revoked.")
	case token.Expired(s.Node.Wall().UnixMilli()):
		problem := problems.Unauthorized(problems.ChallengeInvalid,
			"Token %d (%s) expired at %s.", id, token.Name, time.UnixMilli(token.ExpiryMs).UTC().Format(time.RFC3339))
		problem.Next = "Ask an operator to create a new token with `licet token create`."
		return roles.Principal{}, problem
	}
	s.tokenUses.recordUse(s, token)
	return token.Principal(), nil
}

// unknownTokenHash is a dummy hash that matches no secret. Comparing against it makes an unknown id
// take as long as a wrong secret.
var unknownTokenHash [sha256.Size]byte

// verifyCertificate authenticates a request without a token by its client certificate, which must carry
// a role.
func (s *service) verifyCertificate(r *http.Request) (roles.Principal, error) {
	leaf := clientCertificate(r)
	if leaf == nil || s.VerifyCertificate == nil {
		return roles.Principal{}, problems.Unauthorized(problems.ChallengeNoToken,
			"The request has no Authorization header with a bearer token.")
	}
	principal, err := s.VerifyCertificate(leaf)
	switch {
	case errors.Is(err, ErrNoRole):
		return roles.Principal{}, problems.Unauthorized(problems.ChallengeNoToken,
			"The request has no Authorization header with a bearer token, and the client certificate has no role.")
	case err != nil:
		return roles.Principal{}, problems.Unauthorized(problems.ChallengeNoToken,
			"The client certificate doesn't identify the caller: %s.", err)
	}
	return principal, nil
}

// ErrNoRole means that a certificate is valid but carries no role.
var ErrNoRole = errors.New("the certificate has no role")

// clientCertificate returns the client's verified certificate, or nil.
func clientCertificate(r *http.Request) *x509.Certificate {
	if r.TLS == nil || len(r.TLS.VerifiedChains) == 0 || len(r.TLS.VerifiedChains[0]) == 0 {
		return nil
	}
	return r.TLS.VerifiedChains[0][0]
}
