package api

import (
	"crypto/sha256"
	"crypto/subtle"
	"fmt"
	"strings"

	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/internal/system/lazy"
)

// This file creates and checks handles. A handle is the secret with which a caller proves that a lease or ticket
// is theirs.

const maxHandleBytes = 128

// hashHandle returns the hash that the state stores in place of a secret handle (rule K6).
func hashHandle(handle string) []byte {
	// A standby seat is set aside for an isolated site before its user is known. So its stored hash covers only
	// the ordinary handle, without the parts that a company sign-in adds (see handle_sign_in.go).
	if strings.HasPrefix(handle, standbyPrefix) && signInHandlePattern().MatchString(handle) {
		handle = signInHandlePattern().FindStringSubmatch(handle)[ordinaryHandlePart]
	}
	sum := sha256.Sum256([]byte(handle))
	return sum[:seats.HandleHashSize]
}

// newHandle derives the handle for the lease or ticket that one item of the request creates.
func (s *service) newHandle(c *call, item int) (string, error) {
	handle, err := s.Node.Handle(c.actor, c.requestID, item)
	if err != nil || !isCompanySignIn(c.principal) {
		return handle, err
	}
	// A caller with a company sign-in gets a longer handle, but only once the upgrade is finalised. Until
	// then, a retry through a node of an earlier release must get the same handle.
	finalised, err := s.clusterSupports(c, rules.HandlesOutlastSignIns)
	if !finalised {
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
	if len(values) == 0 {
		return
	}
	if len(values) > 1 || !handlePattern().MatchString(values[0]) {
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
	presented := hashHandle(c.Header.Get(handleHeader))
	return subtle.ConstantTimeCompare(presented, storedHash) == 1
}
