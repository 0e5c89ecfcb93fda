package api

import (
	"fmt"
	"net/http"
	"strconv"
	"strings"

	"github.com/licet/licet/api/internal/request"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/internal/system/lazy"
)

// An isolated node lets a new program resume a lease (rule S7). The program gets a handle of its own: the lease's first
// handle, behind the number of the resumption. As the number is in the handle, clients of every release send it with
// each request, and a proof covers it.

// Resumptions is the part of a Node that decides which program has a resumed lease. It is safe for concurrent use.
type Resumptions interface {
	// MayResume reports whether this node may hand a lease back to its holder while isolated. The node must be
	// sure that it didn't give the lease up before its last restart (rule S7).
	MayResume(lease uint64) bool
	// NextResumption returns the number for a program that resumes a lease with the handle in earlier. A retry, which
	// has the same request, gets the same number.
	NextResumption(earlier *fsmpb.Renew, request string) uint64
	// IsResumedAfter reports whether this node has passed a lease on to a later program than the given resumption.
	IsResumedAfter(lease uint64, holder []byte, resumption uint64) bool
}

const resumeHeader = "Licet-Resume"

// resumeOffer names an earlier lease that the caller wants to use again if the node is isolated. It is sent in a
// header, so that a retry that adds it still counts as the same request (rule E1). The checkout's field `replaces`
// can't be used instead, because that lease may have been checked in on the other side of the partition.
type resumeOffer struct {
	lease  uint64
	handle string
}

// readResumeOffer returns nil if the request has no such header.
func readResumeOffer(h http.Header) (*resumeOffer, error) {
	values := h[resumeHeader]
	if len(values) == 0 {
		return nil, nil
	}
	id, handle, _ := strings.Cut(values[0], ".")
	lease, err := request.ParseUint(id, 1, request.MaxID)
	if err != nil || len(values) > 1 || !handlePattern().MatchString(handle) {
		const why = ": it must be the id of one lease, a full stop, and the lease's handle"
		return nil, request.MalformedField(resumeHeader, resumeHeader+why)
	}
	return &resumeOffer{lease, handle}, nil
}

const (
	resumedPrefix = "resumed_"
	maxResumption = 999_999_999_999_999
)

// resumedHandlePattern matches no random handle, because those have only 32 characters.
var resumedHandlePattern = lazy.Regexp(`^` + resumedPrefix + `([1-9]\d{0,14})_([\w-]{32,})$`)

// splitHandle returns a lease's first handle, and the number of the resumption that handle is from, or 0.
func splitHandle(handle string) (first string, resumption uint64) {
	if !strings.HasPrefix(handle, resumedPrefix) {
		return handle, 0
	}
	parts := resumedHandlePattern().FindStringSubmatch(handle)
	if parts == nil {
		return handle, 0
	}
	resumption, _ = strconv.ParseUint(parts[1], 10, 64) // the pattern has checked it
	return parts[2], resumption
}

// resumeLease serves a checkout at an isolated node with the lease that it offers, or returns a nil outcome.
func (s *service) resumeLease(c *call, checkout *fsmpb.Checkout) (_ *fsmpb.Outcome, handle string) {
	// An attempt that its caller has abandoned must not take the lease from a program that has started since.
	if !s.Node.Resumptions().MayResume(c.resumes.lease) || c.Context().Err() != nil {
		return nil, ""
	}
	handle, offered := splitHandle(c.resumes.handle)
	start := s.localStart(c, checkout)
	start.Lease = c.resumes.lease
	start.Holder = hashHandle(handle)
	start.Extend = func(renewal *fsmpb.Renew) *fsmpb.Outcome {
		renewal.Resumption = offered
		renewal.Resumption = s.Node.Resumptions().NextResumption(renewal, c.actor+" "+c.requestID)
		if renewal.Resumption > maxResumption {
			return nil
		}
		handle = fmt.Sprintf("%s%d_%s", resumedPrefix, renewal.Resumption, handle)
		return s.Node.Extend(renewal)
	}
	outcome := s.Node.View().StartLocally(start)
	return outcome, handle
}
