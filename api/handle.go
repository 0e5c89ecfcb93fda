package api

import (
	"crypto/sha256"
	"crypto/subtle"
	"fmt"
	"regexp"

	"github.com/licet/licet/fsm"
)

// maxHandle is more than any handle has, in bytes.
const maxHandle = 128

// holder is what the state keeps of a secret handle (rule K6).
func holder(handle string) []byte {
	sum := sha256.Sum256([]byte(handle))
	return sum[:fsm.HolderSize]
}

// newHandle makes the handle of what one item of the request takes.
func (s *service) newHandle(c *call, item int) (string, error) {
	return s.Node.Handle(c.actor, c.requestKey, item)
}

// shown keeps a dry run from giving a handle, which would be that of the real request.
func (c *call) shown(handle string) string {
	if c.dryRun {
		return ""
	}
	return handle
}

const handleHeader = "Licet-Handle"

var handleForm = regexp.MustCompile(`^[A-Za-z0-9_-]{1,128}$`)

func (c *call) checkHandle() {
	if all := c.Header.Values(handleHeader); len(all) > 1 || len(all) == 1 && !handleForm.MatchString(all[0]) {
		c.query.fault(handleHeader, fmt.Sprintf("%s: it is not one handle of 1 to %d letters, digits, - and _", handleHeader, maxHandle))
	}
}

// knowsWhose reports whether the caller may learn whose a lease or ticket is. An application's token for any user is
// on everybody's desktop, so it must show the handle.
func (c *call) knowsWhose(held []byte) bool {
	return c.principal.Role != fsm.OfClient || c.principal.Scope.User != "" || subtle.ConstantTimeCompare(holder(c.Header.Get(handleHeader)), held) == 1
}
