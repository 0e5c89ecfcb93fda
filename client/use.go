package client

import (
	"context"
	"crypto/rand"
	"errors"
	"strconv"
	"time"

	"github.com/oklog/ulid/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/signed"
)

// Use spends use.Count uses of a counted product, all or none, and returns what is left (rule X2). If too few are left,
// the error has the code uses_exhausted. With use.Reserve, it only sets them aside for SettleUses. A client with
// VendorKeys accepts only an answer that the vendor's cluster has signed.
//
// Use retries by itself, and no retry counts twice. After the error outcome_unknown, the uses may have been counted. To
// find out, call Use again with the error's RequestID in WithRequestID. An id of your own must be a ULID or a version 7
// UUID (rule X3).
func (c *Client) Use(ctx context.Context, use apiv1.Use) (*Answer[apiv1.UsesDone], error) {
	if use.Count == 0 {
		return nil, invalidRequest(errors.New("count: it must be at least 1"))
	}
	if use.VendorKeys == nil {
		for _, key := range c.vendorKeys {
			use.VendorKeys = append(use.VendorKeys, signed.KeyID(key))
		}
	}

	return c.countUses(ctx, func(ctx context.Context) *request {
		r := routeUse.write(ctx).with(use)
		r.checkResponse, r.product = requireProof, use.Product
		return r
	})
}

// SettleUses spends count of a reservation's uses, and releases the others (rule X4). Settle 0 if the work has failed.
// It retries as Use does. A settlement grants nothing, so its answer isn't verified.
func (c *Client) SettleUses(ctx context.Context, reservation string, count uint64) (*Answer[apiv1.UsesDone], error) {
	return c.countUses(ctx, func(ctx context.Context) *request {
		return routeSettleUses.write(ctx).with(apiv1.Settlement{Reservation: reservation, Count: count})
	})
}

// maxNewIDs is how often a call gives a request a new id because the cluster has refused the time in the last one.
const maxNewIDs = 3

// countUses sends a request whose id must have the cluster's time, even if this machine's clock is wrong.
func (c *Client) countUses(ctx context.Context, build func(context.Context) *request) (*Answer[apiv1.UsesDone], error) {
	_, hasOwnID := ctx.Value(requestIDKey{}).(string)
	for newIDs := 0; ; newIDs++ {
		r := build(ctx)
		r.failIfIsolated = true
		answer, err := call[apiv1.UsesDone](ctx, c, r)
		e, _ := errors.AsType[*Error](err)

		switch code := CodeOf(err); {
		case code == apiv1.CodeRouteNotFound, code == apiv1.CodeMethodNotAllowed:
			e.Code, e.Raw = apiv1.CodeUnsupported, nil
			e.Detail, e.Next = "The license server can't count uses.", "Have it upgraded to licet 0.10.0 or later."
			return nil, e
		case code != apiv1.CodeRequestTooOld && code != apiv1.CodeRequestTooNew:
			return answer, err
		case r.inDoubt:
			return nil, &Error{
				Code: apiv1.CodeOutcomeUnknown, Meta: e.Meta, cause: e,
				Detail: "The uses may or may not have been counted, and the license server can no longer tell.",
				Next:   "Check the balance before you ask again.",
			}
		case hasOwnID, newIDs == maxNewIDs:
			return nil, e
		}

		// No attempt with this id has been counted, or ever will be.
		usableMs, _ := strconv.ParseUint(e.Facts["usable_ms"].String(), 10, 48)
		ctx = WithRequestID(ctx, ulid.MustNew(usableMs, rand.Reader).String())
	}
}

// UseQuery selects a report on uses. All fields are optional.
type UseQuery struct {
	Product, Customer string
	// By is day, user or department.
	By string
	// The report has the days in UTC from that of From, which begin before To. The default is this month.
	From, To time.Time
	// Names asks for real names where the report would have pseudonyms (rule R5).
	Names bool
}

// ReportUses adds up the uses of counted products, and says when they will run out (rule X6).
func (c *Client) ReportUses(ctx context.Context, q UseQuery, options ...ReadOption) (*Answer[apiv1.UseReport], error) {
	r := routeReportUses.read(options)
	r.set("product", q.Product).set("customer", q.Customer).set("by", q.By).set("names", q.Names)
	for name, at := range map[string]time.Time{"from": q.From, "to": q.To} {
		if !at.IsZero() {
			r.set(name, at.UTC().Format(time.RFC3339))
		}
	}
	return call[apiv1.UseReport](ctx, c, r)
}
