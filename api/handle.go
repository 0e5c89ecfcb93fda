package api

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"crypto/subtle"
	"encoding/json"
	"fmt"
	"io"
	"strconv"
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/problems"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/input/text"
	"github.com/licet/licet/internal/system/lazy"
)

const maxHandleBytes = 128

// hashHandle returns the hash that the state stores in place of a secret handle (rule K6).
func hashHandle(handle string) []byte {
	handle, _ = splitHandle(handle)
	if strings.HasPrefix(handle, standbyPrefix) && signInHandlePattern().MatchString(handle) {
		handle = signInHandlePattern().FindStringSubmatch(handle)[ordinaryHandlePart]
	}
	sum := sha256.Sum256([]byte(handle))
	return sum[:leases.HandleHashSize]
}

// newHandle derives the handle for the lease or ticket that one item of the request creates.
func (s *service) newHandle(c *call, item int) (string, error) {
	handle, err := s.Node.Handle(c.actor, c.requestID, item)
	if err != nil || !isCompanySignIn(c.principal) {
		return handle, err
	}
	return s.newSignInHandle(c, signInPrefix, handle)
}

// secretUnlessDryRun hides a handle or token in a dry run, because the real request would get the same one.
func (c *call) secretUnlessDryRun(secret string) string {
	if c.dryRun {
		return ""
	}
	return secret
}

const handleHeader = "Licet-Handle"

var handlePattern = lazy.Regexp(`^[A-Za-z0-9_-]{1,128}$`)

// recordHandleFault adds a fault to c.query if the Licet-Handle header is malformed.
func (c *call) recordHandleFault() {
	values := c.Header.Values(handleHeader)
	if len(values) > 1 || len(values) == 1 && !handlePattern().MatchString(values[0]) {
		c.query.Reject(handleHeader, fmt.Sprintf(
			"%s: it must be a single handle of 1 to %d letters, digits, hyphens and underscores",
			handleHeader, maxHandleBytes))
	}
}

// maySeeOwner reports whether the caller may see who owns a lease or ticket. A client token without
// a fixed user is installed on every desktop, so its caller must also present the handle.
func (c *call) maySeeOwner(storedHash []byte) bool {
	if c.principal.Role != roles.Client || c.principal.Scope.User != "" {
		return true
	}
	return subtle.ConstantTimeCompare(hashHandle(c.Header.Get(handleHeader)), storedHash) == 1
}

// This part lets a program keep its seat after its user's company sign-in (OpenID Connect) has expired. The program
// then authenticates with its handle, on the routes that route.held marks.

// signInHandlePattern matches a sign-in handle: the handle of a lease or ticket that was obtained with a company
// sign-in. Only this kind of handle can replace the caller's credentials (rule K6). Nobody can turn an ordinary handle
// into one, because the result would match neither the stored hash nor the MAC.
//
// After its prefix, it has the id of the API token that gave the person their role (or 0), a pseudonym of the person,
// an ordinary handle, and a MAC of all these.
var signInHandlePattern = lazy.Regexp(`^((?:oidc|site)_(\d+)_([\w-]{12})([\w-]{32}))([\w-]{22})$`)

// The submatches of signInHandlePattern. signedPart is everything before the MAC.
const (
	signedPart = iota + 1
	roleTokenPart
	pseudonymPart
	ordinaryHandlePart
	macPart
)

const (
	// signInPrefix begins a normal sign-in handle. The state stores the hash of the whole handle.
	signInPrefix = "oidc_"
	// standbyPrefix begins the sign-in handle of a standby seat. Its hash was stored before the user was known, so it
	// covers only the ordinary handle. Only the MAC proves the other parts (rule S10).
	standbyPrefix = "site_"
)

// The lengths of two parts of signInHandlePattern.
const handlePseudonymLength, handleMACLength = 12, 22

// maxPeekedBytes is how many bytes of a body are searched for a handle before the caller is known.
const maxPeekedBytes = 1 << 10

// newSignInHandle turns an ordinary handle into one that matches signInHandlePattern.
func (s *service) newSignInHandle(c *call, prefix, handle string) (string, error) {
	pseudonym, err := s.hashWithHandleKey("holder pseudonym", c.actor)
	if err != nil {
		return "", err
	}
	content := fmt.Sprintf("%s%d_%.*s%s", prefix, c.roleTokenID, handlePseudonymLength, pseudonym, handle)
	mac, err := s.handleMAC(content)
	return content + mac, err
}

func (s *service) handleMAC(content string) (string, error) {
	mac, err := s.hashWithHandleKey("holder mac", content)
	return fmt.Sprintf("%.*s", handleMACLength, mac), err
}

// hashWithHandleKey returns a keyed hash of content, using the function that derives ordinary handles. purpose takes
// the place of the caller's name there. It must contain a space, which no such name does, so that the result never
// equals a real handle.
func (s *service) hashWithHandleKey(purpose, content string) (string, error) {
	return s.Node.Handle(purpose, content, 0)
}

// authenticateForRoute authenticates the caller of a route. Blocking a person revokes their token as well as their
// leases, so their next renewal fails authentication. If the renewal has the right handle, the error reports the
// block instead, and the program stops at once (rule R7).
func (s *service) authenticateForRoute(c *call, rt *route) (roles.Principal, error) {
	principal, err := s.authenticateCallerOrHandle(c, rt)
	if err == nil || !rt.held || !strings.HasSuffix(c.URL.Path, "/renew") {
		return principal, err
	}
	endReason := s.Node.View().WhyEnded(c.pathNumber("lease"), hashHandle(c.peekHandle(rt)))
	if refusals.Fact(endReason, "user_blocked") != nil {
		return principal, problems.FromRefusal(endReason)
	}
	return principal, err
}

// authenticateCallerOrHandle normally checks the request's credentials, with a rate limit for unknown callers. A
// request with a sign-in token (a JWT) and a genuine sign-in handle skips that limit, and succeeds even if the token
// has expired or the identity provider is unreachable.
func (s *service) authenticateCallerOrHandle(c *call, rt *route) (roles.Principal, error) {
	if !rt.held || !isJWT(c.Header.Get("Authorization")) {
		return s.authenticateWithLimit(c)
	}
	// The handler rejects an id that is not a number.
	seat := fsm.ReadTarget{Right: rt.right, Lease: c.pathNumber("lease"), Ticket: c.pathNumber("ticket")}
	anonymous, ok := s.verifyHandle(c.peekHandle(rt), seat)
	if !ok {
		return s.authenticateWithLimit(c)
	}
	// Prefer the person's own identity while their sign-in is valid, so that the audit trail names them.
	ctx, cancel := context.WithCancel(c.Context())
	cancel() // never wait for the identity provider
	impatient := *c
	impatient.ctx = ctx
	p, err := s.authenticate(&impatient)
	if err == nil && isCompanySignIn(p) && s.Node.View().MayRead(p, seat) {
		return p, nil
	}
	return anonymous, nil
}

// peekHandle returns the request's handle, or "". It leaves the body for readRequestBody, which reports its faults.
func (c *call) peekHandle(rt *route) string {
	if rt.body == noBody {
		return c.Header.Get(handleHeader)
	}
	start, _ := io.ReadAll(io.LimitReader(c.Body, maxPeekedBytes))
	// Put the bytes back in front of the rest of the body.
	c.Body = struct {
		io.Reader
		io.Closer
	}{io.MultiReader(bytes.NewReader(start), c.Body), c.Body}
	var body apiv1.Held
	_ = json.Unmarshal(text.Decode(start), &body) // a malformed body has no handle
	return strings.TrimSpace(body.Handle)
}

// verifyHandle returns an anonymous principal for whoever presents a genuine handle of a sign-in, unless the API token
// that gave them their role is gone or has expired. The state machine still checks that the handle belongs to the seat.
func (s *service) verifyHandle(handle string, seat fsm.ReadTarget) (principal roles.Principal, ok bool) {
	handle, _ = splitHandle(handle)
	parts := signInHandlePattern().FindStringSubmatch(handle)
	v := s.Node.View()
	if parts == nil || !s.acceptsSignInHandle(v, seat, handle, parts) {
		return principal, false
	}
	principal = roles.Principal{Kind: roles.ByIssuer, ID: "licet#holder-" + parts[pseudonymPart], Role: roles.Client}
	// Allow all pools, because a seat can move to another one.
	principal.Scope.Pools = []string{roles.AllPools}
	// If the seat's pool is a hosted customer's, that customer's quotas and privacy still apply (rules M6, M7).
	principal.Scope.Customer = v.CallerQuotaCustomer(roles.Scope{Pools: []string{poolOfSeat(v, seat)}})
	tokenID, _ := strconv.ParseUint(parts[roleTokenPart], 10, 64) // the handle is genuine, so the number is valid
	if tokenID == 0 {
		return principal, true
	}
	assigned := v.Token(tokenID)
	if assigned == nil || assigned.Expired(s.nowMs()) {
		return principal, false
	}
	principal.Scope.Customer = cmp.Or(assigned.Scope.Customer, principal.Scope.Customer)
	return principal, true
}

// acceptsSignInHandle checks a handle, whose submatches are parts, against the seat's stored hash or else by its MAC.
func (s *service) acceptsSignInHandle(v *fsm.View, seat fsm.ReadTarget, handle string, parts []string) bool {
	storedHash := v.HandleHash(seat.Lease, seat.Ticket)
	hashMatches := subtle.ConstantTimeCompare(hashHandle(handle), storedHash) == 1
	if hashMatches && strings.HasPrefix(handle, signInPrefix) {
		// The stored hash proves the handle. Unlike the MAC, it stays valid when the cluster's keys change.
		return true
	}
	if !hashMatches && storedHash != nil && seat.Right == roles.MayReadSeats {
		return false // the caller wants to read a seat with the handle of another one
	}
	// Check the MAC, which still works after the seat has ended, so that its holder can learn the reason.
	expectedMAC, err := s.handleMAC(parts[signedPart])
	return err == nil && subtle.ConstantTimeCompare([]byte(parts[macPart]), []byte(expectedMAC)) == 1
}

// poolOfSeat returns the pool of a lease or ticket, or a wildcard if this node doesn't have the seat.
func poolOfSeat(v *fsm.View, seat fsm.ReadTarget) string {
	if x, refusal := v.Lease(seat.Lease); refusal == nil {
		return x.Lease.Pool
	}
	if x, refusal := v.Ticket(seat.Ticket); refusal == nil {
		return x.Ticket.Ask.Pool
	}
	return roles.AllPools
}
