package client

import (
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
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
// request on its way.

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

// responseCheck checks that an answer is the one that a client with vendor keys has asked for.
type responseCheck func(body []byte) error

// checkResponse is the responseCheck for a checkout or a claim of these seats.
func (s seatSpec) checkResponse(body []byte) error {
	var done apiv1.CheckoutDone
	if err := json.Unmarshal(body, &done); err != nil {
		return err
	}
	switch {
	case done.Lease != nil:
		return s.checkGranted(specOfLease(done.Lease))
	case done.Ticket != nil && done.Ticket.Handle != "":
		return s.checkGranted(specOfTicket(*done.Ticket))
	}
	return nil // without a lease or a ticket's handle, the response gives this client nothing to use
}

// requireProof is the check for an answer that needs a proof and nothing else.
func requireProof([]byte) error { return nil }

// requireRenewalOf returns a check that the answer renews the given lease.
func requireRenewalOf(id uint64) responseCheck {
	return func(body []byte) error {
		var done apiv1.Renewed
		if err := json.Unmarshal(body, &done); err != nil {
			return err
		}
		if done.Lease != id {
			return fmt.Errorf("%w: lease %d was renewed instead of %d", signed.ErrUnproven, done.Lease, id)
		}
		return nil
	}
}

// verifyResponse verifies a response's proof, and returns a failure if it is missing or invalid. The call then
// tries another node with the same request id: a new member may not have the signing key yet.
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
	if err := r.checkResponse(body); err != nil {
		return err
	}
	var answer struct {
		Asked string // the hash of the request that the node received
	}
	if err := json.Unmarshal(body, &answer); err != nil {
		return err
	}
	if answer.Asked == "" {
		return fmt.Errorf("%w: %w", signed.ErrUnproven, errRequestUnconfirmed)
	}
	if err := verifyVendorProof(c.vendorKeys, proof, r.id, body, time.Now()); err != nil {
		return err
	}
	if answer.Asked != signed.Question(r.method, r.url(""), r.body) {
		return fmt.Errorf("%w: %w", signed.ErrUnproven, errRequestModified)
	}
	return nil
}

// errRequestUnconfirmed is the error for an answer without the hash of its request.
var errRequestUnconfirmed = errors.New("it doesn't confirm what was requested")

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
	case errors.Is(err, errRequestUnconfirmed):
		next = "Ask your license administrator to check the license server's address and version, " +
			"and that no proxy removes the Licet-Prove header."
	case errors.Is(err, errRequestModified):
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
