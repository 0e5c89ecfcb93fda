package api

import (
	"bytes"
	"context"
	"crypto/sha256"
	"crypto/subtle"
	"crypto/x509"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"time"
	"unicode"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/convert"
	"github.com/licet/licet/api/internal/problems"
	"github.com/licet/licet/api/internal/request"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/tokens"
	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/connection"
	"github.com/licet/licet/internal/input/names"
	"github.com/licet/licet/internal/oidc"
	"github.com/licet/licet/internal/system/roundtrip"
)

// This part finds out who the caller is (the principal), from a bearer token or a client certificate. A principal has a
// role, and a scope that can limit the role to certain objects, such as one pool.

// Token is a bearer token from the node's configuration, together with its principal.
type Token struct {
	// Hash is the token's SHA-256. The secret itself is not kept in memory.
	Hash      [sha256.Size]byte
	Principal roles.Principal // whom the token authenticates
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
const catchUpTimeout = roundtrip.Commit

// authenticate identifies the caller, and adds all spellings of the user that they are limited to (rule N1).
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
	if principal.Person == "" {
		return principal, nil
	}
	blocks := s.Node.View().BlocksOnUser(principal.Scope.Customer, names.Person(principal.Person))
	if blocks.InForce(s.nowMs()) {
		denied := problems.FromRefusal(refusals.New(refusals.PersonBlocked, "user", principal.Person))
		denied.Code = apiv1.CodeForbidden
		denied.AuthChallenge = problems.ChallengeScope
		return roles.Principal{}, denied
	}
	return principal, nil
}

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

// verifyLicenseKey authenticates an instance. It rejects a key that an administrator has replaced, but accepts one
// that is merely out of date, so that the application can fetch the current one itself (rule I4).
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
		return roles.Principal{}, problems.Unauthorized(problems.ChallengeInvalid,
			"The license key is incomplete, was altered, or is not from this license server.").
			WithNext("Copy the whole key again, or ask your license administrator for a new one.")
	}
	if v.KeyReplaced(key) {
		return roles.Principal{}, problems.Unauthorized(problems.ChallengeInvalid,
			"The license key of instance %d has been replaced.", key.Serial).
			WithNext("Ask your license administrator for the new key.")
	}
	return roles.LicenseeOf(key.Serial), nil
}

// hasUnguessableCredential reports whether the credential is safe from brute force.
func (c *call) hasUnguessableCredential() bool {
	_, token, _ := strings.Cut(c.Header.Get("Authorization"), " ")
	_, _, isAPIToken := connection.ParseToken(token)
	return isAPIToken || token == "" && clientCertificate(c.Request) != nil
}

// verifyConfiguredToken compares against every entry in constant time, so that timing reveals nothing.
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
func (s *service) viewForToken(c *call, id uint64, hash [sha256.Size]byte) (*fsm.View, error) {
	local := s.Node.View()
	if id <= local.LastToken() || c.skipCatchUp || local.PresentedToken(id, hash) != nil {
		return local, nil
	}
	if id != tokens.KeyID && id-local.LastToken() > maxUnseenTokens {
		// The id is too far ahead to be real, unless the node is still starting. CanServe then returns an error.
		err := s.Node.CanServe()
		return s.Node.View(), err
	}
	ctx, cancel := context.WithTimeout(c.ctx, catchUpTimeout)
	defer cancel()
	v, _, err := s.Node.Read(ctx, ReadConsistency{})
	return v, err
}

func unknownToken() error {
	return problems.Unauthorized(problems.ChallengeInvalid,
		"This cluster doesn't recognise the bearer token; it may have been revoked.")
}

func (s *service) verifyAPIToken(c *call, id uint64, secret []byte) (roles.Principal, error) {
	hash := sha256.Sum256(secret)
	v, err := s.viewForToken(c, id, hash)
	if err != nil {
		// Callers take 401 as final, so a job would give up its place in the queue.
		return roles.Principal{}, problems.Newf(apiv1.CodeNotReady,
			"This node can't check the token until it has caught up with the cluster, which needs a quorum.").
			WithNext("Use another node, or try again soon. If other nodes are down, an operator must start them.").
			WithCause(err)
	}
	token := v.PresentedToken(id, hash)
	if token == nil || token.Expired(s.nowMs()) {
		if key := v.KeyEvenIfRevoked(id, hash); key != nil {
			s.tokenUses.recordUse(s, v, key) // so that the vendor learns of the attempt (rule M15)
		}
	}
	// Zeros match no secret. Comparing against them makes an unknown id take as long as a wrong secret.
	var expectedHash [sha256.Size]byte
	if token != nil {
		expectedHash = token.Hash
	}
	switch {
	case subtle.ConstantTimeCompare(hash[:], expectedHash[:]) != 1:
		return roles.Principal{}, unknownToken()
	case token.Expired(s.nowMs()) && token.IsKey():
		return roles.Principal{}, problems.Unauthorized(problems.ChallengeInvalid,
			"The key for your license expired at %s.", convert.Time(token.ExpiryMs).Format(time.RFC3339)).
			WithNext(fmt.Sprintf(
				"Contact the vendor, who can make it work again (`licet token update %d --expires never`).", token.ID))
	case token.Expired(s.nowMs()):
		return roles.Principal{}, problems.Unauthorized(problems.ChallengeInvalid,
			"Token %d (%s) expired at %s.", id, token.Name, convert.Time(token.ExpiryMs).Format(time.RFC3339)).
			WithNext("Ask an operator to create a new token with `licet token create`.")
	}
	s.tokenUses.recordUse(s, v, token)
	return token.Principal(), nil
}

// verifyCertificate authenticates a request without a token by its client certificate, which must carry a role.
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

func clientCertificate(r *http.Request) *x509.Certificate {
	if r.TLS == nil || len(r.TLS.VerifiedChains) == 0 || len(r.TLS.VerifiedChains[0]) == 0 {
		return nil
	}
	return r.TLS.VerifiedChains[0][0]
}

// This part authenticates people who sign in through their company's identity provider (the issuer). A person's role
// normally follows from their groups at the issuer, but an operator can assign them another role in licet.

func (s *service) verifyOIDCToken(c *call, token string) (roles.Principal, error) {
	// If the token is valid but grants no role, VerifyOIDCToken returns an error together with a principal that names
	// the person. The two cases below let such a person in despite the error.
	principal, err := s.VerifyOIDCToken(c.ctx, token)
	// An operator may have assigned the person a role, which licet stores as a token. It replaces the issuer's role.
	assigned := s.Node.View().TokenOfPerson(names.Person(principal.Person))
	if assigned != nil && !assigned.Expired(s.nowMs()) && !keepsClientRole(principal, assigned, c.requiredRight) {
		principal.Role = assigned.Role
		principal.Scope = assigned.Scope
		principal.ExpiryMs = assigned.ExpiryMs
		c.roleTokenID = assigned.ID
		s.tokenUses.recordUse(s, s.Node.View(), assigned)
		return principal, nil
	}
	// A person needs no role for the routes about their own data.
	if err == nil || c.isPersonalRoute && principal.Person != "" {
		return principal, nil
	}
	return roles.Principal{}, problems.WithChallenge(err)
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

// authorise checks that the caller has the route's right. For a read by a scoped principal, it also
// sets c.scopeTarget, which is checked once there is a view.
func (s *service) authorise(c *call, rt *route) error {
	principal := c.principal
	// A personal route serves a person's own data, for which they need no right. If the route also names a right,
	// callers who are not people can use it with that right, which is checked below.
	if rt.personal && c.personName() != "" {
		return nil
	}
	if rt.personal && rt.right == "" {
		return problems.Forbidden(principal, "it needs a personal sign-in or token, and this token belongs to no user").
			WithNext("Use a client token that is limited to one user, or an OpenID Connect token that has the claim " +
				"set in oidc.user_claim.")
	}
	if reason := principal.DenialReason(rt.right); reason != "" {
		denied := problems.Forbidden(principal, reason)
		if rt.right == roles.MayChangeVendorKeys {
			denied.Next = "Use a token with the role vendor. " +
				"An operator can create one with `licet token create NAME --role vendor`."
		}
		return denied
	}
	// A write needs no target, because authoriseCommand checks the scope against its command.
	if principal.Scoped() && rt.kind == read && rt.scopeParam != "" {
		c.scopeTarget = c.scopeTargetInPath(rt)
	}
	return nil
}

func (c *call) scopeTargetInPath(rt *route) *fsm.ReadTarget {
	target := fsm.ReadTarget{Right: rt.right}
	// An invalid number becomes 0, which is in nobody's scope. The handler reports the mistake.
	switch rt.scopeParam {
	case "pool":
		target.Pool = c.PathValue("pool")
	case "id":
		target.Contract = c.PathValue("id")
	case "serial":
		target.Instance = c.pathNumber("serial")
	case "lease":
		target.Lease = c.pathNumber("lease")
	case "ticket":
		target.Ticket = c.pathNumber("ticket")
	}
	return &target
}

func (c *call) checkScope(v *fsm.View) error {
	if c.scopeTarget == nil || v.MayRead(c.principal, *c.scopeTarget) {
		return nil
	}
	return c.outOfScope()
}

func (c *call) outOfScope() error {
	return problems.Forbidden(c.principal, "the object is outside the caller's scope")
}

// authoriseCommand checks that the caller may propose the command. If the command refers to something that
// this node has not seen yet, the check is left to the leader.
func (c *call) authoriseCommand(v *fsm.View, body *fsmpb.Body) error {
	verdict, reason := v.Authorise(c.principal, body)
	// A dry run is never proposed, so the leader can't check it.
	if verdict == fsm.Denied || verdict == fsm.Undecided && c.dryRun {
		return problems.Forbidden(c.principal, reason)
	}
	return nil
}

// authoriseLocally is like authoriseCommand, with this node's own state. A node that is not ready
// doesn't forbid a checkout, because it may not know yet that the token was given access to the pool.
func (s *service) authoriseLocally(c *call, body *fsmpb.Body) error {
	err := c.authoriseCommand(s.Node.View(), body)
	if err != nil && (body.GetCheckout() != nil || body.GetUse() != nil) {
		if notReady := s.Node.CanServe(); notReady != nil {
			return notReady
		}
	}
	return err
}

func hasRight(p roles.Principal, right roles.Right) bool { return p.DenialReason(right) == "" }

// SignIns is the part of an [oidc.Issuer] that serves `licet login`.
type SignIns interface {
	Relay(context.Context, oidc.Endpoint, url.Values) (oidc.Reply, error)
	LoginToken(context.Context, oidc.Tokens, func(group string) bool) (token string, complete bool, err error)
}

// readProviderText reads a provider's token, or a form with one.
func readProviderText(f *request.Form, name string) string {
	text := f.TextUpTo(name, 256<<10)
	if strings.ContainsFunc(text, unicode.IsControl) {
		f.Rejectf(name, "it must not contain control characters")
	}
	return text
}

func (s *service) getLoginProvider(*call) (any, error) { return s.LoginProvider, nil }

// finishSignInForm fails if the body is malformed or the node has no identity provider.
func (s *service) finishSignInForm(c *call) error {
	if err := c.form.Finish(); err != nil {
		return err
	}
	if s.SignIns != nil {
		return nil
	}
	return problems.Unauthorized(problems.ChallengeNoToken, "This node has no identity provider.").
		WithNext("Log in with an API token, or ask an operator to set oidc.issuer on every node.")
}

func (s *service) relayLogin(c *call) (any, error) {
	endpoint := oidc.Endpoint(c.form.Name("endpoint"))
	form, err := url.ParseQuery(readProviderText(c.form, "form"))
	if err != nil {
		c.form.Rejectf("form", "it must be URL-encoded")
	}
	if err := s.finishSignInForm(c); err != nil {
		return nil, err
	}
	reply, err := s.SignIns.Relay(c.ctx, endpoint, form)
	return apiv1.ProviderResponse{Status: reply.Status, Body: reply.Body}, err
}

func (s *service) completeLogin(c *call) (any, error) {
	tokens := oidc.Tokens{
		IDToken:     readProviderText(c.form, "id_token"),
		AccessToken: readProviderText(c.form, "access_token"),
	}
	if err := s.finishSignInForm(c); err != nil {
		return nil, err
	}
	// LoginToken returns the provider's ID token if that is sufficient. Otherwise licet signs a token of its own, which
	// also has the claims from the provider's UserInfo endpoint.
	token, hasAllClaims, err := s.SignIns.LoginToken(c.ctx, tokens, s.Node.View().GroupIsNamed)
	if err != nil {
		return nil, problems.WithChallenge(err)
	}
	out := apiv1.CompletedLogin{Token: token}
	if !hasAllClaims {
		out.Warning = "Node " + s.Node.ID() + " can't use the identity provider's UserInfo endpoint. Its log says why."
	}
	return out, nil
}

// recordAccess writes an audit entry about a read (rule R2). If that fails, the read goes ahead anyway,
// because a backup is needed most when nothing can be written.
func (s *service) recordAccess(c *call, kind, object string) {
	if err := s.proposeAccessEntry(c, kind, object); err != nil {
		s.Log.Warn("failed to record a read in the audit trail",
			"what", kind, "of", object, "actor", c.actor, "reason", err)
	}
}

// proposeAccessEntry proposes the audit entry for a read. Exports come in many pages, so an actor's identical reads
// share one entry per minute. Each backup and each search for a person gets its own entry.
func (s *service) proposeAccessEntry(c *call, kind, object string) error {
	// The cluster applies each request id only once, so reads with the same id share an entry.
	minute := s.Node.Wall().Unix() / 60
	requestID := fmt.Sprintf("read-%d-%.8x", minute, sha256.Sum256([]byte(kind+" "+object)))
	if kind == trail.AccessBackup || kind == trail.AccessPerson {
		requestID = c.exchange.id
	}
	note := &fsmpb.NoteAccess{What: kind, Of: object}
	command, err := fsm.NewCommand(c.actor, requestID, &fsmpb.Body{Kind: &fsmpb.Body_NoteAccess{NoteAccess: note}})
	if err != nil {
		return err
	}
	earlier := s.Node.View().WriteForRequest(c.actor, requestID)
	if earlier != nil && bytes.Equal(earlier.Body(), command.Body) {
		return nil
	}
	command.ActorName = c.actorName()
	command.Customer = c.principal.Scope.Customer
	ctx, cancel := context.WithTimeout(c.ctx, request.ShortenToDeadline(c.ctx, roundtrip.Commit))
	defer cancel()
	outcome, err := s.Node.ProposeFor(ctx, c.principal, command)
	if err == nil && outcome.Refusal != nil {
		return problems.FromRefusal(outcome.Refusal)
	}
	return err
}

// recordTrailAccess records a read of the audit trail if reports use pseudonyms, because its entries reveal real names.
func (s *service) recordTrailAccess(c *call) {
	if s.Node.View().Settings().PseudonymDays != base.ForEver {
		s.recordAccess(c, trail.AccessRows, "")
	}
}
