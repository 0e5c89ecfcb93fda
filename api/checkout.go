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

func readReplacedLease(f *request.Form) (x *fsmpb.Replaced) {
	f.Object("replaces", func(inner *request.Form) {
		x = &fsmpb.Replaced{Lease: inner.RequiredNumber("lease", request.MaxID), Holder: readHandleHash(inner)}
		x.SeatNumbers = readSeatNumbers(inner)
	})
	return x
}

func readSeatNumbers(f *request.Form) (numbers []uint32) {
	f.Array("seat_numbers", seats.MaxListedSeats, func(path string, value any) {
		n := f.ParseNumber("seat_numbers", path, value, 1, seats.MaxOwnSeats)
		numbers = append(numbers, uint32(n)) //nolint:gosec // G115: at most MaxOwnSeats
	})
	return numbers
}

func (s *service) checkout(c *call) (*answer, error) {
	ask := readCheckout(c.form)
	if err := c.form.Finish(); err != nil {
		return nil, err
	}
	if err := s.checkAdopted(c, ask); err != nil {
		return nil, err
	}
	if err := s.preparePoolChoice(c, ask); err != nil {
		return nil, err
	}
	handle, err := s.newHandle(c, 0)
	if err != nil {
		return nil, err
	}
	cluster, err := s.clusterForBorrows(c, ask)
	if err != nil {
		return nil, err
	}
	sent := spelling.SentNamesOf(ask)
	ask.Holder = holder(handle)
	c.setMayRevoke(ask)
	o, err := s.decide(c, &fsmpb.Body{Kind: &fsmpb.Body_Checkout{Checkout: ask}})
	if err != nil {
		o, handle, err = s.checkoutAlone(c, ask, err)
	}
	if err != nil {
		return nil, s.withMachines(c, ask, s.withQueueAdvice(err))
	}
	done, err := s.granted(c, cluster, sent, handle, o)
	if err != nil {
		return nil, err
	}
	s.describeMove(c, ask, o, done.Lease)
	if err := s.addSeatValues(c, o.Index, done.Lease); err != nil {
		return nil, err
	}
	return s.withProof(c, c.granted(done), o)
}

// setMayRevoke tells the state machine whether the caller of a move could also revoke the user's borrow (rule K13).
func (c *call) setMayRevoke(ask *fsmpb.Checkout) { ask.MayRevoke = ask.Move && c.principal.MayRevoke() }

// addSeatValues gives a lease that was granted at an index the values of its shared resources (rule V6).
// They are not part of the outcome, which the state remembers. The lease may be nil.
func (s *service) addSeatValues(c *call, index uint64, lease *apiv1.Lease) error {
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
	for i, x := range *lease.OwnSeats {
		values := map[string]string{}
		for _, value := range v.SeatValues(lease.Pool, x.Number) {
			values[value.Name] = value.Value
		}
		(*lease.OwnSeats)[i].Values = values
	}
	return nil
}

// granted builds the response for a new lease or ticket, with its Location header.
func (c *call) granted(done apiv1.CheckoutDone) *answer {
	switch {
	case c.dryRun:
		return ok(done)
	case done.Lease != nil:
		c.header.Set("Location", "/v1/leases/"+strconv.FormatUint(done.Lease.ID, 10))
		return &answer{http.StatusCreated, done}
	default:
		c.header.Set("Location", "/v1/tickets/"+strconv.FormatUint(done.Ticket.ID, 10))
		return &answer{http.StatusAccepted, done}
	}
}

// clusterForBorrows returns the cluster id that borrow tokens need, or "" if none of the checkouts
// is a borrow.
func (s *service) clusterForBorrows(c *call, asks ...*fsmpb.Checkout) (string, error) {
	for _, ask := range asks {
		if ask.GetBorrowDays() > 0 {
			v, err := s.identity(c)
			if err != nil {
				return "", err
			}
			return v.ClusterID(), nil
		}
	}
	return "", nil
}

// granted converts the outcome of a checkout for the API. It adds the handle and, for a borrow, the
// signed token.
func (s *service) granted(
	c *call, cluster string, sent spelling.SentNames, handle string, o *fsmpb.Outcome,
) (done apiv1.CheckoutDone, err error) {
	switch x := o.GetResult().(type) {
	case *fsmpb.Outcome_Lease:
		lease := convert.Lease(x.Lease)
		lease.Handle = c.visibleHandle(handle)
		lease.Client = sent.HostName(lease.Client)
		if lease.Borrow && !c.dryRun {
			if err := s.signBorrow(c, o, sent.BorrowToken(cluster, x.Lease), &lease); err != nil {
				return done, unsigned(o, lease.ID, err)
			}
		}
		done.Lease = &lease
	case *fsmpb.Outcome_Ticket:
		ticket := convert.Ticket(x.Ticket)
		// If the user was already waiting on another client, the handle stays with that client.
		ticket.Client = sent.HostName(ticket.Client)
		if ticket.Client == sent.Client {
			ticket.Handle = c.visibleHandle(handle)
		}
		done.Ticket = &ticket
	default:
		return done, fmt.Errorf("the checkout at index %d has an unexpected result of type %T", o.GetIndex(), x)
	}
	return done, nil
}

// unsigned returns the problem for a borrow that was granted but could not be signed. The write
// succeeded, so it reports an unknown outcome instead of a failure. A retry returns the token.
func unsigned(o *fsmpb.Outcome, lease uint64, err error) error {
	p := problems.Newf(apiv1.CodeOutcomeUnknown,
		"The request was applied at index %d, but the token of lease %d could not be signed.", o.GetIndex(), lease)
	p.Cause = fmt.Errorf("sign the borrow of lease %d: %w", lease, err)
	return p
}

func (s *service) explainCheckout(c *call) (*answer, error) {
	c.query.Text("address", request.CheckAddress)
	ask := readCheckout(c.form)
	if err := c.form.Finish(); err != nil {
		return nil, err
	}
	if err := s.preparePoolChoice(c, ask); err != nil {
		return nil, err
	}
	if c.principal.Scoped() {
		c.reach = &fsm.Reach{Right: roles.MayReadSeats, Pool: ask.Pool, Choice: ask.Choice, User: names.Key(ask.User)}
	}
	v, err := s.view(c)
	if err != nil {
		return nil, err
	}
	spelling.NormaliseCheckout(v, ask)
	s.addExplainOrigin(c, v, ask)
	c.setMayRevoke(ask)
	// The holder doesn't affect the decision, so a dummy will do.
	ask.Holder = make([]byte, seats.HolderSize)
	if ask.Choice != nil {
		return s.explainChoice(c, v, ask)
	}
	conditions, err := v.Explain(ask, c.actor, s.Node.Wall().UnixMilli())
	if err != nil {
		return nil, request.MalformedField("body", err.Error())
	}
	return ok(convert.Explanation(conditions)), nil
}
