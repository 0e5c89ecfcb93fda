package api

import (
	"bytes"
	"cmp"
	"context"
	"crypto/subtle"
	"encoding/json"
	"fmt"
	"io"
	"strconv"
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/problems"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/input/text"
	"github.com/licet/licet/internal/system/lazy"
)

// This file lets a program keep its seat after its user's company sign-in (OpenID Connect) has expired. The program
// then authenticates with its handle, the secret that it got with its lease or ticket. route.held marks the routes that
// allow this.

// signInHandlePattern matches the handle of a lease or ticket that was obtained with a company sign-in. Such a handle
// stands in for the sign-in on the routes that keep or release the seat (rule K6). The state has the hash of the
// whole handle, so nobody can turn an API token's handle into one.
//
// Its parts are the id of the API token that gave the person their role (or 0), a pseudonym of the person, an
// ordinary handle, and a MAC of all these.
var signInHandlePattern = lazy.Regexp(`^((?:oidc|site)_(\d+)_([\w-]{12})([\w-]{32}))([\w-]{22})$`)

// The submatches of signInHandlePattern. signedPart is everything before the MAC.
const (
	signedPart = iota + 1
	roleTokenPart
	pseudonymPart
	ordinaryHandlePart
	macPart
)

// The prefixes of a sign-in's handle. standbyPrefix is for a standby seat, which is set aside for a node to grant while
// it is isolated. That seat's hash was stored before its user was known, and covers only the ordinary handle. So the
// other parts of its handle are genuine only if the MAC is right (rule S10).
const signInPrefix, standbyPrefix = "oidc_", "site_"

// maxPeekedBody is how many bytes of a body are searched for a handle before the caller is known.
const maxPeekedBody = 1 << 10

// newSignInHandle turns an ordinary handle into one that matches signInHandlePattern.
func (s *service) newSignInHandle(c *call, prefix, handle string) (string, error) {
	// Node.Handle serves as a keyed hash here and in handleMAC. The labels contain a space, which no actor's
	// name does, so the results never equal a real handle.
	pseudonym, err := s.Node.Handle("holder pseudonym", c.actor, 0)
	if err != nil {
		return "", err
	}
	// The lengths here and in handleMAC are those of signInHandlePattern.
	content := fmt.Sprintf("%s%d_%.12s%s", prefix, c.roleToken, pseudonym, handle)
	mac, err := s.handleMAC(content)
	return content + mac, err
}

func (s *service) handleMAC(content string) (string, error) {
	mac, err := s.Node.Handle("holder mac", content, 0)
	return fmt.Sprintf("%.22s", mac), err
}

// authenticateForRoute authenticates the caller of a route. Blocking a person revokes their token as well as their
// leases, so their next renewal fails authentication. If the renewal has the right handle, the error reports the
// block instead, and the program stops at once (rule R7).
func (s *service) authenticateForRoute(c *call, rt *route) (roles.Principal, error) {
	principal, err := s.authenticateCallerOrHandle(c, rt)
	if err == nil || !rt.held || !strings.HasSuffix(c.URL.Path, "/renew") {
		return principal, err
	}
	lease, _ := strconv.ParseUint(c.PathValue("lease"), 10, 64) // no lease has the id 0
	endReason := s.Node.View().WhyEnded(lease, hashHandle(c.peekHandle(rt)))
	if refusals.Fact(endReason, "user_blocked") != nil {
		return principal, problems.FromRefusal(endReason)
	}
	return principal, err
}

// authenticateCallerOrHandle authenticates by the request's credentials or its handle. The holder of a sign-in's
// seat never waits for the identity provider, and doesn't count as an unknown caller.
func (s *service) authenticateCallerOrHandle(c *call, rt *route) (roles.Principal, error) {
	if !rt.held || !isJWT(c.Header.Get("Authorization")) {
		return s.authenticateWithLimit(c)
	}
	// The handler rejects an id that is not a number.
	seat := fsm.ReadTarget{Right: rt.right}
	seat.Lease, _ = strconv.ParseUint(c.PathValue("lease"), 10, 64)
	seat.Ticket, _ = strconv.ParseUint(c.PathValue("ticket"), 10, 64)
	anonymous, ok := s.verifyHandle(c.peekHandle(rt), seat)
	if !ok {
		return s.authenticateWithLimit(c)
	}
	// While the sign-in is valid, the audit trail names the person.
	p, err := s.authenticateWithoutWaiting(*c)
	if err == nil && p.Kind == roles.ByIssuer && s.Node.View().MayRead(p, seat) {
		return p, nil
	}
	return anonymous, nil
}

// authenticateWithoutWaiting authenticates with a cancelled context, so that it never waits for the identity
// provider.
func (s *service) authenticateWithoutWaiting(c call) (roles.Principal, error) {
	ctx, cancel := context.WithCancel(c.Context())
	cancel()
	c.ctx = ctx
	return s.authenticate(&c)
}

// peekHandle returns the request's handle, or "". It leaves the body for checkBody, which reports its faults.
func (c *call) peekHandle(rt *route) string {
	if rt.body == noBody {
		return c.Header.Get(handleHeader)
	}
	start, _ := io.ReadAll(io.LimitReader(c.Body, maxPeekedBody))
	c.Body = struct {
		io.Reader
		io.Closer
	}{io.MultiReader(bytes.NewReader(start), c.Body), c.Body}
	var body apiv1.Held
	_ = json.Unmarshal(text.Decode(start), &body) // a malformed body has no handle
	return strings.TrimSpace(body.Handle)
}

// verifyHandle returns the principal for whoever presents a genuine handle of a sign-in. The state machine still
// checks that the handle belongs to the seat.
func (s *service) verifyHandle(handle string, seat fsm.ReadTarget) (principal roles.Principal, ok bool) {
	parts := signInHandlePattern().FindStringSubmatch(handle)
	if parts == nil {
		return principal, false
	}
	v := s.Node.View()
	if !s.acceptsSignInHandle(v, seat, handle, parts) {
		return principal, false
	}
	return s.handleHolderPrincipal(v, seat, parts[pseudonymPart], parts[roleTokenPart])
}

// acceptsSignInHandle checks a handle against the seat's stored hash, or else by its MAC. parts are the handle's
// submatches of signInHandlePattern.
func (s *service) acceptsSignInHandle(v *fsm.View, seat fsm.ReadTarget, handle string, parts []string) bool {
	storedHash := v.HandleHash(seat.Lease, seat.Ticket)
	hashMatches := subtle.ConstantTimeCompare(hashHandle(handle), storedHash) == 1
	if hashMatches && strings.HasPrefix(handle, signInPrefix) {
		// The stored hash proves the handle. Unlike the MAC, it stays valid when the cluster's keys change.
		return true
	}
	if !hashMatches && storedHash != nil && seat.Right == roles.MayReadSeats {
		// The caller wants to read a seat with the handle of another one.
		return false
	}
	// Check the MAC, which still works after the seat has ended, so that its holder can learn the reason.
	expectedMAC, err := s.handleMAC(parts[signedPart])
	return err == nil && subtle.ConstantTimeCompare([]byte(parts[macPart]), []byte(expectedMAC)) == 1
}

// handleHolderPrincipal returns the anonymous principal for the holder of a verified handle. ok is false if the API
// token that gave the person their role is gone or has expired.
func (s *service) handleHolderPrincipal(
	v *fsm.View, seat fsm.ReadTarget, pseudonym, roleToken string,
) (principal roles.Principal, ok bool) {
	principal = roles.Principal{Kind: roles.ByIssuer, ID: "licet#holder-" + pseudonym, Role: roles.Client}
	// Allow all pools, because a seat can move to another one. A hosted customer's quotas and privacy still apply
	// (rules M6, M7).
	principal.Scope.Pools = []string{roles.AllPools}
	principal.Scope.Customer = v.CallerQuotaCustomer(roles.Scope{Pools: []string{poolOfSeat(v, seat)}})
	tokenID, _ := strconv.ParseUint(roleToken, 10, 64) // a node wrote it
	if tokenID == 0 {
		return principal, true
	}
	assigned := v.Token(tokenID)
	if assigned == nil || assigned.Expired(s.Node.Wall().UnixMilli()) {
		return principal, false
	}
	principal.Scope.Customer = cmp.Or(assigned.Scope.Customer, principal.Scope.Customer)
	return principal, true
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
