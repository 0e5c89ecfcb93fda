package client

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/desktop/resume"
)

// request describes one API call. Every attempt of the call sends the same request.
type request struct {
	method, path string
	query        url.Values
	body         []byte
	// id is the request id (idempotency key) of a write.
	id string
	// ifMatch is the entity tag for If-Match. It may be empty.
	ifMatch string
	// handle is the secret handle of the lease or ticket to read.
	handle string
	// sender names the copy of an application that reports its user counts.
	sender string
	// contentType is the media type of the request body. Empty means JSON.
	contentType string
	// accept is the expected media type of a successful answer. Empty means JSON.
	accept string
	// mutates is true if the request may change something. A broken attempt then has an unknown
	// outcome.
	mutates bool
	// noRetryInDoubt is true if an attempt with an unknown outcome must not be retried.
	noRetryInDoubt bool
	// nodeLocal is true if the request concerns the node itself. Each endpoint is then tried only once.
	nodeLocal bool
	// failIfIsolated is true if a person is waiting for the answer. Such a request doesn't wait for an isolated
	// node.
	failIfIsolated bool
	// mayBatch is true if the node may delay a renewal by up to renewalBatchDelay. It applies only to the first
	// attempt.
	mayBatch bool
	// wait is how long the node may hold the request. It is added to the timeouts.
	wait time.Duration
	// checkResponse validates the answer for a client with vendor keys. It is nil if there is nothing to
	// prove.
	checkResponse responseCheck
	// claimedTicket is the ticket whose offer the request claims, or 0.
	claimedTicket uint64
	// mayBorrow is true if the answer may have a borrow token.
	mayBorrow bool
	// sink receives a streamed answer. source supplies a streamed request body of length bytes.
	sink   io.Writer
	source io.Reader
	length int64
	// argumentErr is the error for the first invalid argument. If it is set, nothing is sent.
	argumentErr *Error
	// resumeMark is the stored lease that a checkout offers to resume. endingLeases has the stored leases that the
	// request may end.
	resumeMark   *resume.Mark
	endingLeases resume.Ending

	// inDoubt is set once a failed attempt may have been applied. isolatedEndpoints collects the endpoints that have
	// rejected a failIfIsolated request because they can't reach a quorum.
	inDoubt           bool
	isolatedEndpoints []string
}

const (
	jsonType    = "application/json"
	problemType = "application/problem+json"
	csvType     = "text/csv"
)

// recordInvalid records an invalid argument, unless err is nil.
func (r *request) recordInvalid(err error) {
	if err != nil && r.argumentErr == nil {
		r.argumentErr = invalidRequest(err)
	}
}

// with gives the request a JSON body.
func (r *request) with(body any) *request {
	var err error
	r.body, err = json.Marshal(body)
	r.recordInvalid(err)
	return r
}

// setID sets the request id from the context, or generates a new one.
func (r *request) setID(ctx context.Context) {
	id, given := ctx.Value(requestIDKey{}).(string)
	if !given {
		id = newRequestID()
	}
	r.recordInvalid(CheckRequestID(id))
	r.id = id
}

func (r *request) url(endpoint string) string {
	u := endpoint + r.path
	if len(r.query) > 0 {
		u += "?" + r.query.Encode()
	}
	return u
}

// CheckRequestID validates a request id. It must have 1 to 64 characters from A-Z a-z 0-9 . _ : -.
func CheckRequestID(id string) error {
	isForbidden := func(r rune) bool {
		alphanumeric := 'a' <= r && r <= 'z' || 'A' <= r && r <= 'Z' || '0' <= r && r <= '9'
		return !alphanumeric && !strings.ContainsRune("._:-", r)
	}
	if len(id) < 1 || len(id) > 64 || strings.ContainsFunc(id, isForbidden) {
		return fmt.Errorf("%.80q is not a request id (1 to 64 letters, digits and . _ : -)", id)
	}
	return nil
}

// ofContract limits a list to a contract, unless that is empty.
func (r *request) ofContract(contract string) *request {
	if contract != "" {
		r.recordInvalid(signed.CheckContractName("contract", contract))
		r.query.Set("contract", contract)
	}
	return r
}

// set, setNumber and setTime add a parameter to the query, unless its value is zero.
func (r *request) set(name, value string) {
	if value != "" {
		r.query.Set(name, value)
	}
}

func (r *request) setNumber(name string, n uint64) {
	if n != 0 {
		r.query.Set(name, strconv.FormatUint(n, 10))
	}
}

func (r *request) setTime(name string, at time.Time) {
	if !at.IsZero() {
		r.query.Set(name, at.UTC().Format(time.RFC3339Nano))
	}
}
