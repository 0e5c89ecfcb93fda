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
)

// provenFor is the longest time that a seat is used on one proof. Without this limit, an operator could set
// a long TTL, revoke the lease and grant the seat again unnoticed.
const provenFor = 5 * time.Minute

// newRequestID returns an unpredictable id, because a proof is tied to its request id. ulid.Make
// would seed its randomness from the clock.
func newRequestID() string { return ulid.MustNew(ulid.Now(), rand.Reader).String() }

// seats describes the seats that a program asked for, with normalised names.
type seats struct {
	pool, product, user, client string
	count                       uint64
	project                     string
	borrow                      bool
}

func seatsOf(ask apiv1.Checkout) seats {
	return seats{ask.Pool, ask.Product, names.Key(ask.User), names.Machine(ask.Client), max(ask.Count, 1), ask.Project, ask.BorrowDays > 0}
}

func seatsOfTicket(t apiv1.Ticket) seats {
	if t.AnyPool {
		t.Pool = ""
	}
	return seats{t.Pool, t.Product, names.Key(t.User), names.Machine(t.Client), t.Count, t.Project, false}
}

func seatsOfLease(l *apiv1.Lease) seats {
	count := l.Count
	if l.Project != "" {
		// The project's token holds the seat.
		count = 1
	}
	return seats{l.Pool, l.Product, names.Key(l.User), names.Machine(l.Client), count, l.Project, l.Borrow}
}

// given rejects seats that differ from the requested ones. The proof alone is not enough, because
// other seats may have a valid proof too.
func (s seats) given(got seats) error {
	if s.pool == "" {
		// The request left the pool to the cluster.
		s.pool = got.pool
	}
	if s != got {
		return fmt.Errorf("%w: it grants %s instead of %s", signed.ErrUnproven, got, s)
	}
	return nil
}

func (s seats) String() string {
	text := fmt.Sprintf("%d of %s from %s for %s on %s", s.count, s.product, s.pool, s.user, s.client)
	if s.project != "" {
		text += " in project " + s.project
	}
	if s.borrow {
		text += " (borrowed)"
	}
	return text
}

// checks validates an answer for a client with vendor keys. It reports whether the answer needs a
// proof.
type checks func(body []byte) (needsProof bool, err error)

func (s seats) checks(body []byte) (bool, error) {
	var done apiv1.CheckoutDone
	if err := json.Unmarshal(body, &done); err != nil {
		return false, err
	}
	switch {
	case done.Lease != nil:
		return true, s.given(seatsOfLease(done.Lease))
	case done.Ticket != nil && done.Ticket.Handle != "":
		return false, s.given(seatsOfTicket(*done.Ticket))
	}
	return false, nil
}

// anyAnswer is the check for an answer that needs a proof and nothing else.
func anyAnswer([]byte) (bool, error) { return true, nil }

// renews returns a check that the answer renews the given lease.
func renews(id uint64) checks {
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

// prove verifies an answer's proof, and returns a fault if it is missing or invalid. The call then
// tries another node with the same request id: an older node sends no proofs, and a new member may
// not have the signing key yet.
func (c *Client) prove(r *request, h http.Header, got *reply) *fault {
	if len(c.vendors) == 0 || r.checks == nil || !r.changes {
		return nil
	}
	if err := c.checkAnswer(r, h.Get("Licet-Proof"), got.body); err != nil {
		return &fault{again: true, elsewhere: true, Error: unproven(r.key, got.meta, got.body, err)}
	}
	return nil
}

// checkAnswer verifies that the vendor's cluster gave this answer to exactly this request (rule C6).
func (c *Client) checkAnswer(r *request, proof string, body []byte) error {
	var answer struct{ Asked string }
	needed, err := r.checks(body)
	if err == nil {
		err = json.Unmarshal(body, &answer)
	}
	if err == nil && answer.Asked == "" {
		err = checkOlder(r)
	}
	if err == nil && (needed || answer.Asked != "") {
		err = provenBy(c.vendors, proof, r.key, body, time.Now())
	}
	switch {
	case err != nil || answer.Asked == "":
		return err
	case answer.Asked != signed.Question(r.method, r.url(""), r.body):
		return fmt.Errorf("%w: %w", signed.ErrUnproven, errChanged)
	}
	return c.older.checkClaim(r.claims)
}

// errChanged is the error for a genuine answer to another request than the one that was sent.
var errChanged = errors.New("the request was modified in transit")

func provenBy(vendors []ed25519.PublicKey, proof, request string, content []byte, now time.Time) error {
	from, err := signed.VerifyProof(proof, vendors, request, content)
	if err == nil && !now.Before(from.Expiry) {
		err = fmt.Errorf("%w: contract %s expired on %s",
			signed.ErrUnproven, from.Contract, from.Expiry.Format(time.RFC3339))
	}
	return err
}

func unproven(key string, meta Meta, body []byte, err error) *Error {
	next := "Ask the vendor to sign the contract for this cluster: `licet cluster keys` shows the key that the vendor needs."
	switch {
	case errors.Is(err, errOlderNode):
		next = "Ask the operator to upgrade the cluster, and to check that no proxy removes the Licet-Prove header."
	case errors.Is(err, errChanged), errors.Is(err, errOlderTicket):
		next = "Ask your license administrator to check that no proxy modifies requests or responses."
	}
	return &Error{
		Code: CodeUnproven, RequestID: key, Meta: meta, unprovenBody: body, cause: err,
		Detail: fmt.Sprintf("The response from %s is %v.", meta.Endpoint, err), Next: next,
	}
}

// giveBack returns the seats of an unproven answer, so that they are free before their TTL ends.
func (c *Client) giveBack(ctx context.Context, err error) {
	var e *Error
	var done apiv1.CheckoutDone
	if !errors.As(err, &e) || e.unprovenBody == nil || json.Unmarshal(e.unprovenBody, &done) != nil {
		return
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(withoutRequestID(ctx)), leaveWithin)
	defer cancel()
	c.putBack(ctx, done)
}
