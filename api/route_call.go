package api

import (
	"context"
	"errors"
	"net/http"
	"time"

	"github.com/licet/licet/api/internal/request"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/roles"
)

// call is one request as its handler sees it, after the checks that its route requires.
type call struct {
	*http.Request
	ctx context.Context
	// principal is the caller, and actor is the caller's name in the audit trail.
	principal roles.Principal
	actor     string
	// roleTokenID is the id of the API token that gives a role to a caller from the company's identity provider, or 0.
	roleTokenID uint64
	// customer matters if a vendor hosts several customers in one cluster. It is the one that the request is about:
	// the caller's own, or the one that the query names. The request sees nothing of other customers.
	customer string
	// quotaCustomer is the customer whose quotas the request uses, or "".
	quotaCustomer string
	// holdsRequestSlot is set while the request counts towards that customer's quota of connections.
	holdsRequestSlot bool
	// skipCatchUp rejects an unknown token at once, without catching up with the leader first.
	skipCatchUp     bool
	isPersonalRoute bool
	requiredRight   roles.Right
	// scopeTarget is the object to check against the caller's scope, or nil if no check is needed.
	scopeTarget *fsm.ReadTarget
	query       *request.Query
	form        *request.Form
	// rawBody is the body if it is not JSON.
	rawBody []byte
	// The node limits the memory for receiving and for decoding bodies. decodeBudgetBytes is this request's part of
	// service.decodeBudget.
	decodeBudgetBytes int64
	// releaseReceiveBudget gives back its part of service.receiveBudget. It is nil if no body was read.
	releaseReceiveBudget func()
	// requestID identifies a write across its retries. It comes from the Idempotency-Key header.
	requestID string
	// expectedRevision is the revision from If-Match, or 0 for any.
	expectedRevision uint64
	dryRun           bool
	// dryRunState is a private copy of the state that includes the earlier steps of a dry run. It is
	// usually nil.
	dryRunState *fsm.State
	// wantsProof is set if the caller asked for a signed response.
	wantsProof bool
	// acceptsExtension is set if the caller accepts lease extensions from an isolated node (rule S1).
	acceptsExtension bool
	// resumes is the lease that a checkout offers to resume, or nil (rule S7).
	resumes *resumption
	// allowsBatchDelay is set if the caller's renewal may wait to be committed with others (rule K2).
	allowsBatchDelay bool
	// proofVersion is the newest form of proof that the caller can read.
	proofVersion uint64
	// requestHash is the hash of the request if wantsProof is set (rule C6).
	requestHash string
	// seenIndex is the highest log index that the caller has seen, or 0 if it didn't say.
	seenIndex      uint64
	consistency    ReadConsistency
	responseHeader *headerWriter
	// exchange is the request's http.ResponseWriter.
	exchange *exchange
	// trustedVendorKeys are the vendor keys that a checkout names beside its pool.
	trustedVendorKeys []string
}

// response is a successful response. A nil body means status 204.
type response struct {
	status int
	body   any
}

func okResponse(body any) *response { return &response{http.StatusOK, body} }

// extendWriteDeadline sets the write deadline to d from now. The server's own timeout only suits requests that
// don't wait.
func (c *call) extendWriteDeadline(d time.Duration) error {
	err := http.NewResponseController(c.exchange).SetWriteDeadline(time.Now().Add(d))
	if errors.Is(err, http.ErrNotSupported) {
		return nil
	}
	return err
}
