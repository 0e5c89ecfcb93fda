package api

import (
	"fmt"
	"net/http"
	"strconv"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/convert"
	"github.com/licet/licet/api/internal/problems"
	"github.com/licet/licet/api/internal/request"
	"github.com/licet/licet/api/internal/spelling"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/input/names"
)

// This file serves checkouts. A checkout ends with a lease, with a ticket in the pool's queue, or with a denial.
// The caller also gets a handle, the secret that they need to use the lease or ticket. The state keeps only the
// handle's hash, in the field Holder. A borrow is a lease for offline use, and also comes with a signed token.

// maxGroups is the maximum number of groups in a checkout.
const maxGroups = 64

// readCheckout reads a checkout from the body. It leaves Holder empty, because the server derives the
// handle.
func readCheckout(f *request.Form) *fsmpb.Checkout {
	return &fsmpb.Checkout{
		Pool:        f.OptionalText("pool", signed.CheckName),
		Product:     f.Text("product", signed.CheckName),
		User:        f.Text("user", request.Normalised(plain.CheckLine)),
		Client:      f.Text("client", plain.CheckLine),
		Count:       f.Number("count", 1, signed.MaxQuantity),
		Ttl:         f.Uint32("ttl", base.MaxTTL),
		Project:     f.OptionalText("project", plain.CheckLine),
		Groups:      f.Texts("groups", maxGroups, request.CheckGroup),
		BorrowDays:  f.Uint32("borrow_days", seats.MaxCheckoutDays),
		Queue:       f.Bool("queue"),
		ReleasedMs:  f.OptionalMillis("released"),
		CostCentre:  f.OptionalText("cost_centre", seats.CheckCostCentre),
		Choice:      readPoolChoice(f),
		Seat:        f.OptionalText("seat", signed.CheckName),
		Job:         f.OptionalText("job", plain.CheckLine),
		HeadStart:   f.Uint32("head_start", base.MaxTTL),
		Replaces:    readReplacedLease(f),
		Fingerprint: f.OptionalText("fingerprint", signed.CheckFingerprint),
		Portable:    f.Bool("portable"),
		Move:        f.Bool("move") || f.Has("move_from"),
		MoveFrom:    names.Machine(f.OptionalText("move_from", request.CheckHost)),
	}
}

// readReplacedLease reads the lease that a checkout replaces, or returns nil if there is none.
func readReplacedLease(f *request.Form) (replaced *fsmpb.Replaced) {
	f.Object("replaces", func(inner *request.Form) {
		replaced = &fsmpb.Replaced{Lease: inner.RequiredNumber("lease", request.MaxID), Holder: readHandleHash(inner)}
		replaced.SeatNumbers = readSeatNumbers(inner)
	})
	return replaced
}

func readSeatNumbers(f *request.Form) (numbers []uint32) {
	f.Array("seat_numbers", seats.MaxListedSeats, func(path string, value any) {
		n := f.ParseNumber("seat_numbers", path, value, 1, seats.MaxSharedResources)
		numbers = append(numbers, uint32(n)) //nolint:gosec // G115: at most MaxSharedResources
	})
	return numbers
}

// checkout handles POST /v1/checkouts. It checks out seats, or queues the request if none are free.
func (s *service) checkout(c *call) (*response, error) {
	checkout := readCheckout(c.form)
	if err := c.form.Finish(); err != nil {
		return nil, err
	}
	if err := s.checkFieldsSupported(c, checkout); err != nil {
		return nil, err
	}
	if err := s.preparePoolChoice(c, checkout); err != nil {
		return nil, err
	}
	const itemIndex = 0 // only a bulk request has further items
	handle, err := s.newHandle(c, itemIndex)
	if err != nil {
		return nil, err
	}
	clusterID, err := s.clusterIDForBorrows(c, checkout)
	if err != nil {
		return nil, err
	}
	// The state has normalised names, but the response must repeat the user and the host as the caller spelt them.
	sentNames := spelling.SentNamesOf(checkout)
	checkout.Holder = hashHandle(handle)
	c.setMayRevoke(checkout)
	outcome, err := s.runCommand(c, &fsmpb.Body{Kind: &fsmpb.Body_Checkout{Checkout: checkout}})
	if err != nil {
		// If a network partition caused the error, this node may still be able to grant the seat.
		outcome, handle, err = s.checkoutWhileIsolated(c, checkout, err)
	}
	if err != nil {
		return nil, s.withMovableHosts(c, checkout, s.withQueueAdvice(err))
	}
	result, err := s.checkoutResult(c, clusterID, sentNames, handle, outcome)
	if err != nil {
		return nil, err
	}
	s.describeMove(c, checkout, outcome, result.Lease)
	if err := s.addResourceValues(c, outcome.Index, result.Lease); err != nil {
		return nil, err
	}
	return s.withProof(c, c.checkoutResponse(result), outcome)
}

// setMayRevoke prepares a checkout that moves a borrowed seat to another host. It tells the state machine whether the
// caller also has the right to revoke that seat (rule K13).
func (c *call) setMayRevoke(checkout *fsmpb.Checkout) {
	checkout.MayRevoke = checkout.Move && c.principal.MayRevoke()
}

// addResourceValues adds the values of a lease's shared resources (OwnSeats), such as the address of a test rig (rule
// V6). The checkout's outcome doesn't include the values, so they come from a view that has reached the checkout's log
// index. The lease may be nil.
func (s *service) addResourceValues(c *call, index uint64, lease *apiv1.Lease) error {
	if lease == nil || lease.OwnSeats == nil || c.dryRun {
		return nil
	}
	v, err := s.viewAt(c.ctx, index)
	if err != nil {
		p := problems.Newf(apiv1.CodeOutcomeUnknown,
			"The request was applied at index %d, but this node doesn't know the values of the granted resources yet.",
			index)
		p.Cause = err
		return p
	}
	for i, resource := range *lease.OwnSeats {
		values := map[string]string{}
		for _, value := range v.SeatValues(lease.Pool, resource.Number) {
			values[value.Name] = value.Value
		}
		(*lease.OwnSeats)[i].Values = values
	}
	return nil
}

// checkoutResponse builds the response for a new lease or ticket, with its Location header.
func (c *call) checkoutResponse(result apiv1.CheckoutDone) *response {
	switch {
	case c.dryRun:
		return okResponse(result)
	case result.Lease != nil:
		c.responseHeader.Set("Location", "/v1/leases/"+strconv.FormatUint(result.Lease.ID, 10))
		return &response{http.StatusCreated, result}
	default:
		c.responseHeader.Set("Location", "/v1/tickets/"+strconv.FormatUint(result.Ticket.ID, 10))
		return &response{http.StatusAccepted, result}
	}
}

// clusterIDForBorrows returns the cluster id that borrow tokens need, or "" if none of the checkouts
// is a borrow.
func (s *service) clusterIDForBorrows(c *call, checkouts ...*fsmpb.Checkout) (string, error) {
	for _, checkout := range checkouts {
		if checkout.GetBorrowDays() > 0 {
			v, err := s.localView(c)
			if err != nil {
				return "", err
			}
			return v.ClusterID(), nil
		}
	}
	return "", nil
}

// checkoutResult converts the outcome of a checkout for the API. It adds the handle and, for a borrow, the
// signed token.
func (s *service) checkoutResult(
	c *call, clusterID string, sent spelling.SentNames, handle string, outcome *fsmpb.Outcome,
) (out apiv1.CheckoutDone, err error) {
	switch x := outcome.GetResult().(type) {
	case *fsmpb.Outcome_Lease:
		lease := convert.Lease(x.Lease)
		lease.Handle = c.secretUnlessDryRun(handle)
		lease.Client = sent.HostName(lease.Client)
		if lease.Borrow && !c.dryRun {
			if err := s.signBorrow(c, outcome, sent.BorrowToken(clusterID, x.Lease), &lease); err != nil {
				return out, unsignedBorrowProblem(outcome, lease.ID, err)
			}
		}
		out.Lease = &lease
	case *fsmpb.Outcome_Ticket:
		ticket := convert.Ticket(x.Ticket)
		ticket.Client = sent.HostName(ticket.Client)
		// The outcome can be a ticket that the user already had on another host. That host keeps the ticket, so this
		// caller gets no handle.
		if ticket.Client == sent.Host {
			ticket.Handle = c.secretUnlessDryRun(handle)
		}
		out.Ticket = &ticket
	default:
		return out, fmt.Errorf("the checkout at index %d has an unexpected result of type %T", outcome.GetIndex(), x)
	}
	return out, nil
}

// unsignedBorrowProblem returns the problem for a borrow that was granted but could not be signed. The write
// succeeded, so it reports an unknown outcome instead of a failure. A retry returns the token.
func unsignedBorrowProblem(outcome *fsmpb.Outcome, lease uint64, err error) error {
	p := problems.Newf(apiv1.CodeOutcomeUnknown,
		"The request was applied at index %d, but the token of lease %d could not be signed.", outcome.GetIndex(), lease)
	p.Cause = fmt.Errorf("sign the borrow of lease %d: %w", lease, err)
	return p
}

// explainCheckout handles POST /v1/checkouts/explain. It explains whether a checkout would be granted, condition
// by condition.
func (s *service) explainCheckout(c *call) (*response, error) {
	c.query.Text("address", request.CheckAddress) // only validates; addSimulatedOrigin uses the value
	checkout := readCheckout(c.form)
	if err := c.form.Finish(); err != nil {
		return nil, err
	}
	if err := s.preparePoolChoice(c, checkout); err != nil {
		return nil, err
	}
	if c.principal.Scoped() {
		// The caller's rights are limited, for example to some pools. readView checks this target against the limits.
		c.scopeTarget = &fsm.ReadTarget{
			Right:  roles.MayReadSeats,
			Pool:   checkout.Pool,
			Choice: checkout.Choice,
			User:   names.Key(checkout.User),
		}
	}
	v, err := s.readView(c)
	if err != nil {
		return nil, err
	}
	spelling.NormaliseCheckout(v, checkout)
	s.addSimulatedOrigin(c, v, checkout)
	c.setMayRevoke(checkout)
	// The holder doesn't affect the decision, so a dummy will do.
	checkout.Holder = make([]byte, seats.HandleHashSize)
	if checkout.Choice != nil {
		return s.explainPoolChoice(c, v, checkout)
	}
	conditions, err := v.Explain(checkout, c.actor, s.Node.Wall().UnixMilli())
	if err != nil {
		return nil, request.MalformedField("body", err.Error())
	}
	return okResponse(convert.Explanation(conditions)), nil
}
