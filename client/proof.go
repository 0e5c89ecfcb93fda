package client

import (
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"time"

	"github.com/oklog/ulid/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/input/names"
	"github.com/licet/licet/internal/system/skew"
)

// A proof is a chain of signatures, from the vendor's key through a contract to one response of the cluster. A
// client with Options.VendorKeys accepts seats only with a valid proof (rule C6).
//
// A node also puts a hash of the request that it received into the signed response, so that nobody can alter the
// request on its way. Nodes of release b008f8e and earlier ("older nodes") send no such hash, and sign neither tickets
// nor project conversions, so the client accepts less from them. Newer nodes name the request in every signed response,
// so nobody can pass such a response off as an older node's.

// proofLifetime is the longest time that a seat is used on one proof. Without this limit, an operator could set
// a long TTL, revoke the lease and grant the seat again unnoticed.
const proofLifetime = 5 * time.Minute

// newRequestID returns an unpredictable id, because a proof is tied to its request id. ulid.Make
// would seed its randomness from the clock.
func newRequestID() string { return ulid.MustNew(ulid.Now(), rand.Reader).String() }

// seatSpec describes the seats that a program asked for, with normalised names.
type seatSpec struct {
	pool, product, user, client string
	count                       uint64
	project                     string
	borrow                      bool
}

func specOfCheckout(checkout apiv1.Checkout) seatSpec {
	return seatSpec{
		pool:    checkout.Pool,
		product: checkout.Product,
		user:    names.Key(checkout.User),
		client:  names.Machine(checkout.Client),
		count:   max(checkout.Count, 1),
		project: checkout.Project,
		borrow:  checkout.BorrowDays > 0,
	}
}

func specOfTicket(t apiv1.Ticket) seatSpec {
	if t.AnyPool {
		t.Pool = "" // as in the request, which named no pool
	}
	return seatSpec{
		pool:    t.Pool,
		product: t.Product,
		user:    names.Key(t.User),
		client:  names.Machine(t.Client),
		count:   t.Count,
		project: t.Project,
	}
}

func specOfLease(l *apiv1.Lease) seatSpec {
	count := l.Count
	if l.Project != "" {
		// A project's seats belong to the project, and not to its users' leases. Each user has asked for one.
		count = 1
	}
	return seatSpec{l.Pool, l.Product, names.Key(l.User), names.Machine(l.Client), count, l.Project, l.Borrow}
}

// checkGranted rejects seats that differ from the requested ones. The proof alone is not enough, because
// other seats may have a valid proof too.
func (s seatSpec) checkGranted(got seatSpec) error {
	if s.pool == "" {
		s.pool = got.pool // the request left the pool to the cluster
	}
	if s != got {
		return fmt.Errorf("%w: it grants %s instead of %s", signed.ErrUnproven, got, s)
	}
	return nil
}

func (s seatSpec) String() string {
	text := fmt.Sprintf("%d of %s from %s for %s on %s", s.count, s.product, s.pool, s.user, s.client)
	if s.project != "" {
		text += " in project " + s.project
	}
	if s.borrow {
		text += " (borrowed)"
	}
	return text
}

// responseCheck validates an answer for a client with vendor keys. It reports whether the answer needs a
// proof even from an older node. An answer that grants or renews seats does, and a ticket for the queue doesn't.
type responseCheck func(body []byte) (needsProof bool, err error)

// checkResponse is the responseCheck for a checkout or a claim of these seats.
func (s seatSpec) checkResponse(body []byte) (needsProof bool, err error) {
	var done apiv1.CheckoutDone
	if err := json.Unmarshal(body, &done); err != nil {
		return false, err
	}
	switch {
	case done.Lease != nil:
		return true, s.checkGranted(specOfLease(done.Lease))
	case done.Ticket != nil && done.Ticket.Handle != "":
		return false, s.checkGranted(specOfTicket(*done.Ticket))
	}
	return false, nil // without a lease or a ticket's handle, the response gives this client nothing to use
}

// requireProof is the check for an answer that needs a proof and nothing else.
func requireProof([]byte) (bool, error) { return true, nil }

// requireRenewalOf returns a check that the answer renews the given lease.
func requireRenewalOf(id uint64) responseCheck {
	return func(body []byte) (bool, error) {
		var done apiv1.Renewed
		if err := json.Unmarshal(body, &done); err != nil {
			return false, err
		}
		if done.Lease != id {
			return false, fmt.Errorf("%w: lease %d was renewed instead of %d", signed.ErrUnproven, done.Lease, id)
		}
		return true, nil
	}
}

// verifyResponse verifies a response's proof, and returns a failure if it is missing or invalid. The call then
// tries another node with the same request id: an old version may send no proofs, and a new member may not have the
// signing key yet.
func (c *Client) verifyResponse(r *request, h http.Header, got *reply) *attemptFailure {
	if len(c.vendorKeys) == 0 || r.checkResponse == nil || !r.mutates {
		return nil
	}
	if err := c.checkProof(r, h.Get("Licet-Proof"), got.body); err != nil {
		unproven := unprovenError(r.id, got.meta, got.body, err)
		return &attemptFailure{retryable: true, excludeEndpoint: true, Error: unproven}
	}
	return nil
}

// checkProof verifies that the vendor's cluster gave this answer to exactly this request (rule C6).
func (c *Client) checkProof(r *request, proof string, body []byte) error {
	needsProof, err := r.checkResponse(body)
	if err != nil {
		return err
	}
	var answer struct {
		Asked string // the hash of the request that the node received
	}
	if err := json.Unmarshal(body, &answer); err != nil {
		return err
	}
	if answer.Asked == "" { // an older node
		if err := checkOlderNodeFields(r); err != nil {
			return err
		}
		if !needsProof {
			return nil
		}
		return verifyVendorProof(c.vendorKeys, proof, r.id, body, time.Now())
	}
	// An answer with Asked always needs a proof, because Asked could otherwise be forged.
	if err := verifyVendorProof(c.vendorKeys, proof, r.id, body, time.Now()); err != nil {
		return err
	}
	if answer.Asked != signed.Question(r.method, r.url(""), r.body) {
		return fmt.Errorf("%w: %w", signed.ErrUnproven, errRequestModified)
	}
	if id := r.claimedTicketID; id != 0 && id <= c.lastUnprovenTicket.Load() {
		return fmt.Errorf("%w: %w", signed.ErrUnproven, errUnprovenTicket)
	}
	return nil
}

// errRequestModified is the error for a genuine answer to another request than the one that was sent.
var errRequestModified = errors.New("the request was modified in transit")

// verifyVendorProof checks that a proof covers the content, and comes from an unexpired contract of the vendor.
func verifyVendorProof(vendors []ed25519.PublicKey, proof, request string, content []byte, now time.Time) error {
	origin, err := signed.VerifyProof(proof, vendors, request, content)
	if err == nil && !now.Before(origin.Expiry) {
		return expiredProofError{origin.Expiry}
	}
	return err
}

// expiredProofError is the error for a genuine proof whose contract has expired, according to this machine's clock.
type expiredProofError struct{ expiry time.Time }

func (e expiredProofError) Error() string {
	return fmt.Sprintf("%v: the contract expired on %s", signed.ErrUnproven, e.expiry.Format(time.RFC3339))
}

func (expiredProofError) Unwrap() error { return signed.ErrUnproven }

// isDueToClock reports whether a proof has failed only because this machine's clock is ahead of the node's.
func isDueToClock(err error, meta Meta) bool {
	expired, ok := errors.AsType[expiredProofError](err)
	return ok && meta.Date.Before(expired.expiry) && skew.Describe(meta.Date) != ""
}

func unprovenError(requestID string, meta Meta, body []byte, err error) *Error {
	detail := fmt.Sprintf("The response from %s is %v.", meta.Endpoint, err)
	next := "Ask the vendor to sign the contract for this cluster: " +
		"`licet cluster keys` shows the key that the vendor needs."
	switch {
	case isDueToClock(err, meta):
		detail, next = skew.Describe(meta.Date), skew.Advice
	case errors.Is(err, errOlderNode):
		next = "Ask the operator to upgrade the cluster, and to check that no proxy removes the Licet-Prove header."
	case errors.Is(err, errRequestModified), errors.Is(err, errUnprovenTicket):
		next = "Ask your license administrator to check that no proxy modifies requests or responses."
	}
	return &Error{
		Code: CodeUnproven, RequestID: requestID, Meta: meta, unprovenBody: body, cause: err,
		Detail: detail, Next: next,
	}
}

// releaseUnproven releases the seats of a response without a valid proof, so that they needn't expire. replaced
// is the lease that the request has named, or nil.
func (c *Client) releaseUnproven(ctx context.Context, err error, replaced *apiv1.Replaced) {
	var done apiv1.CheckoutDone
	e, ok := errors.AsType[*Error](err)
	if !ok || e.unprovenBody == nil || json.Unmarshal(e.unprovenBody, &done) != nil {
		return
	}

	// A return may spend a move (rule C8). So a machine keeps the seat that it had before, or that it can use once its
	// clock is right. It receives that seat when it borrows again (rule K11).
	if done.Lease != nil && done.Lease.Locked && (replaced != nil || isDueToClock(err, e.Meta)) {
		return
	}
	c.abandonCheckout(ctx, done)
}

// errOlderNode is the error for a request that only a newer node can prove.
var errOlderNode = errors.New("the license server is too old to confirm what was requested")

// errUnprovenTicket is the error for a claim that a newer node granted, although its ticket came without a proof. A
// proxy may have changed the checkout, and then removed the ticket's proof.
var errUnprovenTicket = errors.New("the request was queued without a proof")

// fieldsSafeWithoutProof are the request fields that are safe without a proof. For each of them, either the signed
// response repeats the value, or the customer may choose it freely, or the proof's key implies it.
var fieldsSafeWithoutProof = []string{
	"pool", "product", "user", "client", "count", "project", "borrow_days", "handle", "ttl", "queue", "groups",
	"cost_centre", "vendor", "vendor_keys",
}

// checkOlderNodeFields rejects an older node's response if the request has a field that is not in
// fieldsSafeWithoutProof, such as "released".
func checkOlderNodeFields(r *request) error {
	var fields map[string]json.RawMessage
	if err := json.Unmarshal(r.body, &fields); err != nil {
		return err
	}
	for _, name := range slices.Sorted(maps.Keys(fields)) {
		if !slices.Contains(fieldsSafeWithoutProof, name) {
			return fmt.Errorf("%w: %w, and this request has the field %s", signed.ErrUnproven, errOlderNode, name)
		}
	}
	return nil
}
