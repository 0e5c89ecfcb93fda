package client

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/url"
	"reflect"
	"strconv"
	"strings"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/desktop/resume"
)

// request describes one API call. Each attempt of the call sends the same request.
type request struct {
	method, path string
	query        url.Values
	body         []byte
	// id is the request id (idempotency key) of a write.
	id string
	// revision is for If-Match, unless it is 0.
	revision uint64
	// handle is the secret handle of the lease or ticket to read.
	handle string
	// sender names the copy of an application that reports its user counts.
	sender string
	// contentType and accept are the media types of the body and of a successful answer. Empty means JSON.
	contentType, accept string
	// mutates is true if the request may change something. Only such a request can be in doubt.
	mutates bool
	// noRetryInDoubt is true if an attempt that is in doubt must not be retried.
	noRetryInDoubt bool
	// nodeLocal is true if the request concerns the node itself. Each endpoint is then tried only once.
	nodeLocal bool
	// failIfIsolated is true if a person is waiting, so that the request must not wait for an isolated node to recover.
	failIfIsolated bool
	// mayBatch is true if the node may delay a renewal's first attempt by up to renewalBatchDelay.
	mayBatch bool
	// mayDefer is true if the node may answer a long poll at once, with the time of the next one.
	mayDefer bool
	// longPollTime is how long the node may hold the request. It is added to the timeouts.
	longPollTime time.Duration
	// checkResponse is nil unless the request acquires or renews seats.
	checkResponse responseCheck
	// product is the one that a checkout asks for, which not every denial names.
	product string
	// mayBorrow is true if the answer may have a borrow token.
	mayBorrow bool
	// These fields are set if the answer or the request body is streamed.
	downloadTo  io.Writer
	uploadFrom  io.Reader
	uploadBytes int64
	// argumentErr is the error for the first invalid argument. If it is set, nothing is sent.
	argumentErr *Error
	// resumeMark records the lease that this checkout asks to resume (see seat_resume.go), or is nil.
	resumeMark *resume.Mark
	// endingLeases has the recorded leases that this request may end, and that no program may resume meanwhile.
	endingLeases resume.Ending

	// The remaining fields change from one attempt to the next.

	// inDoubt is set once any attempt is in doubt.
	inDoubt bool
	// isolatedEndpoints collects the endpoints that have rejected a failIfIsolated request for lack of a quorum.
	isolatedEndpoints []string
	// declinedBy is the last endpoint that has responded with an error. Going back to it is unlikely to help.
	declinedBy string
}

const (
	jsonType    = "application/json"
	problemType = "application/problem+json"
	csvType     = "text/csv"
)

// recordInvalid takes the result of checking an argument, and keeps the first error in r.argumentErr.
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

// set adds a text, number or boolean to the query, unless the value is zero.
func (r *request) set(name string, value any) *request {
	if !reflect.ValueOf(value).IsZero() {
		r.query.Set(name, fmt.Sprint(value))
	}
	return r
}

func (r *request) setTime(name string, at time.Time) {
	if !at.IsZero() {
		r.query.Set(name, at.UTC().Format(time.RFC3339Nano))
	}
}

type (
	requestIDKey struct{}
	dryRunKey    struct{}
	customerKey  struct{}
	revisionKey  struct{}
)

// WithRequestID returns a context in which a write uses this request id (its idempotency key)
// instead of a generated one (rule E1). The id has 1 to 64 characters from A-Z a-z 0-9 . _ : -. Use
// each id for only one write, for example to retry that write after an unknown outcome.
func WithRequestID(ctx context.Context, id string) context.Context {
	return context.WithValue(ctx, requestIDKey{}, id)
}

// WithDryRun returns a context in which writes report what would happen and change nothing (rule
// K7). Changes to the cluster's membership have no dry run and fail with this context.
func WithDryRun(ctx context.Context) context.Context {
	return context.WithValue(ctx, dryRunKey{}, true)
}

type syncedKey struct{}

// WithSync returns a context in which PutGroup says that the members come from a directory. Configuration then leaves
// them out.
func WithSync(ctx context.Context) context.Context { return context.WithValue(ctx, syncedKey{}, true) }

func isDryRun(ctx context.Context) bool {
	dry, _ := ctx.Value(dryRunKey{}).(bool)
	return dry
}

// ReadOption is an option for a read, such as its consistency or a filter.
type ReadOption func(url.Values)

// Consistency chooses between linearizable reads, which are the default, and stale reads.
func Consistency(level apiv1.Consistency) ReadOption {
	return func(q url.Values) { q.Set("consistency", string(level)) }
}

// Stale reads from the node's local state, even if a network partition has isolated the node.
// Meta.Age says how old the data may be.
func Stale() ReadOption { return Consistency(apiv1.ConsistencyStale) }

// FailIfIsolated makes a read fail within about two seconds if it reaches only isolated nodes, instead of
// retrying until the client's Timeout. Error.Isolated identifies that failure.
func FailIfIsolated() ReadOption { return func(q url.Values) { q.Set("hurried", "true") } }

// MinIndex makes the node wait until it has applied the given log index, usually from Meta.Index.
func MinIndex(index uint64) ReadOption {
	return func(q url.Values) { q.Set("min_index", strconv.FormatUint(index, 10)) }
}

// Search makes Pools, Accounts and Leases list only entries whose name, user or host contains text.
// An empty text matches everything.
func Search(text string) ReadOption {
	return func(q url.Values) {
		if text != "" {
			q.Set("search", text)
		}
	}
}

// OnlyFull makes Pools list only pools that have no free seat of some product, or have queued
// requests.
func OnlyFull() ReadOption { return func(q url.Values) { q.Set("full", "true") } }

// WithProduct makes Pools and Contracts list only what has a product.
func WithProduct(product string) ReadOption { return func(q url.Values) { q.Set("product", product) } }

// NeedingAttention makes Pools, Contracts, Endings and Tokens leave out the hosted customers for whom
// all is well.
func NeedingAttention() ReadOption { return func(q url.Values) { q.Set("attention", "true") } }

// OfCustomer makes Contracts and Pools list only what belongs to a hosted customer.
func OfCustomer(customer string) ReadOption {
	return func(q url.Values) { q.Set("customer", customer) }
}

// WithCustomer returns a context in which an operator's calls for groups, token lists and people
// apply to a hosted customer (rule M1). Other calls ignore it. A client that uses the customer's
// own token doesn't need it.
func WithCustomer(ctx context.Context, customer string) context.Context {
	return context.WithValue(ctx, customerKey{}, customer)
}

// ofCustomer adds the context's customer to a request.
func (r *request) ofCustomer(ctx context.Context) *request {
	customer, _ := ctx.Value(customerKey{}).(string)
	return r.set("customer", customer)
}

// AbsentRevision is the revision of a group, site quota (Share) or webhook that does not exist.
// Pass it to WithRevision to create one without replacing an existing one of the same name.
const AbsentRevision = 1

// WithRevision returns a context for a conditional write: the write fails unless the object that it
// replaces still has the revision that you read (rule E4). The error code is
// apiv1.CodeChangedMeanwhile, or apiv1.CodePoolChanged for a pool. 0 accepts any revision.
//
// Pools, instances, named users, groups, site quotas, webhooks, vendors, tokens and contact
// addresses have a Revision field. For settings, use Meta.Revision. For a sync, use the
// Meta.Revision of ExportAccounts. Writes that replace nothing are rejected with this context.
func WithRevision(ctx context.Context, revision uint64) context.Context {
	return context.WithValue(ctx, revisionKey{}, revision)
}
