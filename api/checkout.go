package api

import (
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strconv"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/input/names"
)

// maxGroups is the maximum number of groups in a checkout.
const maxGroups = 64

// readCheckout reads a checkout from the body. It leaves Holder empty, because the server derives the
// handle.
func readCheckout(f *form) *fsmpb.Checkout {
	return &fsmpb.Checkout{
		Pool:        f.optional("pool", signed.CheckName),
		Product:     f.checked("product", signed.CheckName),
		User:        f.checked("user", typed(plain.CheckLine)),
		Client:      f.checked("client", plain.CheckLine),
		Count:       f.number("count", 1, signed.MaxQuantity),
		Ttl:         f.small("ttl", base.MaxTTL),
		Project:     f.optional("project", plain.CheckLine),
		Groups:      f.texts("groups", maxGroups, checkGroup),
		BorrowDays:  f.small("borrow_days", seats.MaxCheckoutDays),
		Queue:       f.flag("queue"),
		ReleasedMs:  f.millis("released"),
		CostCentre:  f.optional("cost_centre", seats.CheckCostCentre),
		Choice:      readPoolChoice(f),
		Seat:        f.optional("seat", signed.CheckName),
		Job:         f.optional("job", plain.CheckLine),
		HeadStart:   f.small("head_start", base.MaxTTL),
		Replaces:    readReplacedLease(f),
		Fingerprint: f.optional("fingerprint", signed.CheckFingerprint),
		Portable:    f.flag("portable"),
		Move:        f.flag("move") || f.has("move_from"),
		MoveFrom:    names.Machine(f.optional("move_from", checkMachine)),
	}
}

func readReplacedLease(f *form) (x *fsmpb.Replaced) {
	f.inner("replaces", func(inner *form) {
		x = &fsmpb.Replaced{Lease: inner.requiredNumber("lease", maxSerial), Holder: readHandleHash(inner)}
		x.SeatNumbers = readSeatNumbers(inner)
	})
	return x
}

func readSeatNumbers(f *form) (numbers []uint32) {
	f.items("seat_numbers", seats.MaxListedSeats, func(path string, value any) {
		n := f.whole("seat_numbers", path, value, 1, seats.MaxOwnSeats)
		numbers = append(numbers, uint32(n)) //nolint:gosec // G115: at most MaxOwnSeats
	})
	return numbers
}

func (s *service) checkout(c *call) (*answer, error) {
	ask := readCheckout(c.form)
	if err := c.form.done(); err != nil {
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
	sent := sentNamesOf(ask)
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

// laterFields are the fields of a checkout that were added by a later revision of the rules.
var laterFields = []struct {
	one, many string
	since     rules.Change
	in        func(*fsmpb.Checkout) bool
}{
	{"a cost centre", "cost centres", rules.LeasesKeepTheirOrigin, isSet((*fsmpb.Checkout).GetCostCentre)},
	{"a resource name", "requests for a specific resource", rules.OwnSeatsHaveNames, isSet((*fsmpb.Checkout).GetSeat)},
	{"a job name", "job names", rules.OwnSeatsHaveNames, isSet((*fsmpb.Checkout).GetJob)},
	{"a priority", "priorities", rules.TicketsHaveHeadStarts, isSet((*fsmpb.Checkout).GetHeadStart)},
	{"a lease to replace", "checkouts that replace a lease", rules.CheckoutsReplaceLeases, isSet((*fsmpb.Checkout).GetReplaces)},
	{"seat_numbers", "requests for several specific resources", rules.HoldersLearnOfRestores, namesNumbers},
	{"a fingerprint", "locking or moving borrowed seats", rules.BorrowsHaveLocks, namesMachine},
	{"a host to move from", "moves from a named host", rules.MovesNameMachines, isSet((*fsmpb.Checkout).GetMoveFrom)},
}

func namesNumbers(ask *fsmpb.Checkout) bool { return len(ask.GetReplaces().GetSeatNumbers()) > 0 }

func namesMachine(ask *fsmpb.Checkout) bool {
	return ask.GetFingerprint() != "" || ask.GetPortable() || ask.GetMove()
}

// setMayRevoke tells the state machine whether the caller of a move could also revoke the user's borrow (rule K13).
func (c *call) setMayRevoke(ask *fsmpb.Checkout) { ask.MayRevoke = ask.Move && c.principal.MayRevoke() }

func isSet[T comparable](get func(*fsmpb.Checkout) T) func(*fsmpb.Checkout) bool {
	var unset T
	return func(ask *fsmpb.Checkout) bool { return get(ask) != unset }
}

// checkAdopted rejects laterFields until the upgrade that added them is finalised. Older versions
// can't read one, so it would stop a non-voter and prevent a rollback.
func (s *service) checkAdopted(c *call, asks ...*fsmpb.Checkout) error {
	for _, x := range laterFields {
		if !slices.ContainsFunc(asks, x.in) {
			continue
		}
		if err := s.requireRules(c, x.since, x.many, "send the request without "+x.one); err != nil {
			return err
		}
	}
	return nil
}

// requireRules rejects a feature until the upgrade is finalised, because using it would prevent a rollback.
func (s *service) requireRules(c *call, change rules.Change, feature, instead string) error {
	if adopted, err := s.adopted(c, change); adopted || err != nil {
		return err
	}
	if s.Node.View().ClusterID() == "" {
		return notInitialised()
	}
	p := problemf(apiv1.CodeUnsupported,
		"The cluster doesn't support %s until the upgrade is finalised, a day after the last node was "+
			"upgraded. Nothing was changed.", feature)
	p.next = "Until then, " + instead + "."
	return p
}

// adopted reports whether the cluster follows a change of the rules.
func (s *service) adopted(c *call, change rules.Change) (bool, error) {
	if s.Node.View().Follows(change) {
		return true, nil
	}
	// This node may be behind.
	v, _, err := s.Node.Read(c.ctx, Read{})
	return err == nil && v.Follows(change), err
}

// addSeatValues gives a lease that was granted at an index the values of its shared resources (rule V6).
// They are not part of the outcome, which the state remembers. The lease may be nil.
func (s *service) addSeatValues(c *call, index uint64, lease *apiv1.Lease) error {
	if lease == nil || lease.OwnSeats == nil || c.dryRun {
		return nil
	}
	v, err := s.viewAt(c.ctx, index)
	if err != nil {
		p := problemf(apiv1.CodeOutcomeUnknown,
			"The request was applied at index %d, but this node doesn't know the values of the granted resources yet.",
			index)
		p.cause = err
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
	c *call, cluster string, sent sentNames, handle string, o *fsmpb.Outcome,
) (done apiv1.CheckoutDone, err error) {
	switch x := o.GetResult().(type) {
	case *fsmpb.Outcome_Lease:
		lease := leaseOf(x.Lease)
		lease.Handle = c.visibleHandle(handle)
		lease.Client = sent.machine(lease.Client)
		if lease.Borrow && !c.dryRun {
			if err := s.signBorrow(c, o, sent.borrow(cluster, x.Lease), &lease); err != nil {
				return done, unsigned(o, lease.ID, err)
			}
		}
		done.Lease = &lease
	case *fsmpb.Outcome_Ticket:
		ticket := ticketOf(x.Ticket)
		// If the user was already waiting on another client, the handle stays with that client.
		ticket.Client = sent.machine(ticket.Client)
		if ticket.Client == sent.client {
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
	p := problemf(apiv1.CodeOutcomeUnknown,
		"The request was applied at index %d, but the token of lease %d could not be signed.", o.GetIndex(), lease)
	p.cause = fmt.Errorf("sign the borrow of lease %d: %w", lease, err)
	return p
}

func (s *service) explainCheckout(c *call) (*answer, error) {
	c.query.name("address", checkAddress)
	ask := readCheckout(c.form)
	if err := c.form.done(); err != nil {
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
	spellAsk(v, ask)
	s.addExplainOrigin(c, v, ask)
	c.setMayRevoke(ask)
	// The holder doesn't affect the decision, so a dummy will do.
	ask.Holder = make([]byte, seats.HolderSize)
	if ask.Choice != nil {
		return s.explainChoice(c, v, ask)
	}
	conditions, err := v.Explain(ask, c.actor, s.Node.Wall().UnixMilli())
	if err != nil {
		return nil, malformedField("body", err.Error())
	}
	return ok(explanationOf(conditions)), nil
}

func explanationOf(conditions []seats.Condition) apiv1.Explanation {
	x := apiv1.Explanation{Granted: true, Conditions: make([]apiv1.Condition, len(conditions))}
	for i, found := range conditions {
		x.Conditions[i] = conditionOf(found)
		x.Granted = x.Granted && x.Conditions[i].Outcome == apiv1.ConditionOutcomeHolds
	}
	return x
}

func conditionOf(x seats.Condition) apiv1.Condition {
	out := apiv1.Condition{Name: x.Name, Outcome: apiv1.ConditionOutcomeHolds}
	switch {
	case !x.Checked:
		out.Outcome = apiv1.ConditionOutcomeNotChecked
	case x.Refusal != nil:
		p := refusal(x.Refusal)
		out.Outcome = apiv1.ConditionOutcomeFails
		out.Code = p.code
		out.Detail = p.detail
		out.Next = p.next
		out.Facts = p.facts
	}
	return out
}

// bulk runs many checkouts, renewals and returns as one write.
func (s *service) bulk(c *call) (*answer, error) {
	b := readBulk(c.form)
	if err := c.form.done(); err != nil {
		return nil, err
	}
	if err := s.checkAdopted(c, b.asks...); err != nil {
		return nil, err
	}
	if err := s.preparePoolChoice(c, b.asks...); err != nil {
		return nil, err
	}
	if len(b.items) > 1 {
		if err := s.spend(c, len(b.items)); err != nil {
			return nil, err
		}
	}
	for i, ask := range b.asks {
		if ask == nil {
			continue
		}
		handle, err := s.newHandle(c, i)
		if err != nil {
			return nil, err
		}
		b.handles[i] = handle
		ask.Holder = holder(handle)
		b.sent[i] = sentNamesOf(ask)
		c.setMayRevoke(ask)
	}
	cluster, err := s.clusterForBorrows(c, b.asks...)
	if err != nil {
		return nil, err
	}
	o, err := s.decide(c, &fsmpb.Body{Kind: &fsmpb.Body_Bulk{Bulk: &fsmpb.Bulk{Items: b.items}}})
	if err != nil {
		return nil, err
	}
	outcomes := o.GetBulk().GetOutcomes()
	if len(outcomes) != len(b.items) {
		return nil, fmt.Errorf("a bulk request of %d items has %d outcomes at index %d",
			len(b.items), len(outcomes), o.Index)
	}
	done := apiv1.BulkDone{Results: make([]apiv1.BulkResult, len(outcomes))}
	for i, each := range outcomes {
		if done.Results[i], err = s.bulkResult(c, cluster, b, i, each); err != nil {
			return nil, err
		}
		if err := s.addSeatValues(c, o.Index, done.Results[i].Lease); err != nil {
			return nil, err
		}
	}
	return ok(done), nil
}

// bulkItems holds the items of a bulk request, in order. The other slices run parallel to items,
// and are only filled in for checkouts.
type bulkItems struct {
	items   []*fsmpb.Body
	asks    []*fsmpb.Checkout
	handles []string
	sent    []sentNames
}

func readBulk(f *form) *bulkItems {
	b := new(bulkItems)
	f.items("items", fsm.MaxBulk, func(path string, value any) {
		f.nested("items", path, value, func(inner *form) {
			item, ask := readBulkItem(inner)
			b.items = append(b.items, item)
			b.asks = append(b.asks, ask)
			b.handles = append(b.handles, "")
			b.sent = append(b.sent, sentNames{})
		})
	})
	if len(b.items) == 0 && len(f.faults) == 0 {
		f.fault("items", "items: at least one item is required")
	}
	return b
}

func readBulkItem(f *form) (item *fsmpb.Body, ask *fsmpb.Checkout) {
	item = new(fsmpb.Body)
	f.inner("checkout", func(inner *form) {
		ask = readCheckout(inner)
		item.Kind = &fsmpb.Body_Checkout{Checkout: ask}
	})
	f.inner("renew", func(inner *form) {
		renewal := readRenewal(inner)
		renewal.Lease = inner.requiredNumber("lease", maxSerial)
		item.Kind = &fsmpb.Body_Renew{Renew: renewal}
	})
	f.inner("check_in", func(inner *form) {
		checkIn := &fsmpb.CheckIn{Holder: readHandleHash(inner), Lease: inner.requiredNumber("lease", maxSerial)}
		item.Kind = &fsmpb.Body_CheckIn{CheckIn: checkIn}
	})
	if len(f.fields) != 1 {
		f.fault("items", "it has %d fields, but must have exactly one of checkout, renew and check_in", len(f.fields))
	}
	return item, ask
}

func (s *service) bulkResult(
	c *call, cluster string, b *bulkItems, i int, o *fsmpb.Outcome,
) (r apiv1.BulkResult, err error) {
	if o.Refusal != nil {
		p := refusal(o.Refusal).body(c.writer.id)
		return apiv1.BulkResult{Problem: &p}, nil
	}
	if b.asks[i] != nil {
		done, err := s.granted(c, cluster, b.sent[i], b.handles[i], o)
		return apiv1.BulkResult{Lease: done.Lease, Ticket: done.Ticket}, err
	}
	switch x := o.GetResult().(type) {
	case *fsmpb.Outcome_Lease:
		renewed := renewedOf(x.Lease)
		r.Renewed = &renewed
	case *fsmpb.Outcome_LeaseEnded:
		r.Returned = &apiv1.LeaseEnded{
			Lease:   x.LeaseEnded.Lease,
			Already: x.LeaseEnded.Already,
			Kept:    x.LeaseEnded.Kept,
		}
	default:
		err = errors.New("an item of a bulk request has a result of an unknown type")
	}
	return r, err
}
