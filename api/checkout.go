package api

import (
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/convert"
	"github.com/licet/licet/api/internal/problems"
	"github.com/licet/licet/api/internal/request"
	"github.com/licet/licet/api/internal/spelling"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/fsm/person"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/fsm/selection"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/input/names"
)

// A checkout ends with a lease, a ticket or a denial. The state keeps only the hash of its handle, in the field Holder.

const maxGroups = 64 // in a checkout

// readCheckout reads a checkout from the body. It leaves Holder empty, because the server derives the handle.
func readCheckout(f *request.Form) *fsmpb.Checkout {
	return withParts(f, &fsmpb.Checkout{
		Pool:        f.OptionalName("pool"),
		Product:     f.Name("product"),
		User:        f.Text("user", request.CheckPerson),
		Client:      f.Text("client", plain.CheckLine),
		Count:       f.Number("count", 1, signed.MaxQuantity),
		Ttl:         f.Uint32("ttl", base.MaxTTL),
		Project:     f.OptionalText("project", plain.CheckLine),
		Groups:      f.Texts("groups", maxGroups, request.CheckGroup),
		BorrowDays:  f.Uint32("borrow_days", pools.MaxCheckoutDays),
		Queue:       f.Bool("queue"),
		ReleasedMs:  f.OptionalMillis("released"),
		CostCentre:  f.OptionalText("cost_centre", seats.CheckCostCentre),
		Choice:      readPoolChoice(f),
		Seat:        f.OptionalName("seat"),
		Where:       string(f.Selection("where")),
		Job:         f.OptionalText("job", plain.CheckLine),
		HeadStart:   f.Uint32("head_start", base.MaxTTL),
		Replaces:    readReplacedLease(f),
		Fingerprint: f.OptionalText("fingerprint", signed.CheckFingerprint),
		Portable:    f.Bool("portable"),
		Move:        f.Bool("move") || f.Has("move_from"),
		MoveFrom:    names.Machine(f.OptionalText("move_from", request.CheckHost)),
	})
}

// withParts gives a checkout the count and the selection of the field "parts", if there is one (rule V13).
func withParts(f *request.Form, checkout *fsmpb.Checkout) *fsmpb.Checkout {
	if !f.Has("parts") {
		return checkout
	}
	var parts []selection.Part
	f.Objects("parts", selection.MaxInParts, func(part *request.Form) {
		parts = append(parts, selection.Part{
			Count: max(part.Number("count", 1, selection.MaxInParts), 1),
			Seat:  part.OptionalName("seat"), Where: part.Selection("where"),
		})
	})

	where, count, err := selection.Join("parts", parts)
	switch {
	case len(f.Faults) > 0:
	case err != nil:
		f.Rejectf("parts", "%v", err)
	case f.Has("seat") || f.Has("where") || f.Has("count") && checkout.Count != count:
		f.Rejectf("parts", "parts: give seat and where for each part instead, and no count other than %d", count)
	}
	checkout.Where, checkout.Count = string(where), count
	return checkout
}

func readReplacedLease(f *request.Form) (replaced *fsmpb.Replaced) {
	f.Object("replaces", func(inner *request.Form) {
		replaced = &fsmpb.Replaced{Lease: inner.RequiredNumber("lease", request.MaxID)}
		replaced.Holder, replaced.Resumption = readHandle(inner)
		replaced.SeatNumbers = readSeatNumbers(inner)
	})
	return replaced
}

func readSeatNumbers(f *request.Form) (numbers []uint32) {
	f.Array("seat_numbers", pools.MaxListedSeats, func(path string, value any) {
		n := f.ParseNumber("seat_numbers", path, value, 1, pools.MaxSharedResources)
		numbers = append(numbers, uint32(n)) //nolint:gosec // G115: at most MaxSharedResources
	})
	return numbers
}

func (s *service) checkout(c *call) (any, error) {
	checkout := readCheckout(c.form)
	if err := c.form.Finish(); err != nil {
		return nil, err
	}
	if err := s.preparePoolChoice(c, checkout); err != nil {
		return nil, err
	}
	handle, err := s.newHandle(c, 0) // only a bulk request has further items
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
	c.addMoveRights(checkout)
	outcome, err := s.runCommand(c, &fsmpb.Body{Kind: &fsmpb.Body_Checkout{Checkout: checkout}})
	if err != nil {
		// If a network partition caused the error, this node may still be able to grant the seat.
		outcome, handle, err = s.checkoutWhileIsolated(c, checkout, err)
	}
	if err != nil {
		return nil, s.explainDenial(c, checkout, err)
	}
	result, err := s.checkoutResult(c, clusterID, sentNames, handle, outcome)
	if err != nil {
		return nil, err
	}
	s.describeMove(c, checkout, outcome, result.Lease)
	if err := s.addResourceValues(c, outcome.Index, result.Lease); err != nil {
		return nil, err
	}
	c.setCheckoutStatus(result)
	return s.withProof(c, result, outcome)
}

// addMoveRights tells the state machine whose borrowed seats the caller may move to another host (rule K13).
func (c *call) addMoveRights(checkout *fsmpb.Checkout) {
	checkout.MayRevoke = checkout.Move && c.principal.MayRevoke()
	isOnePerson := c.principal.Scope.User != "" || c.principal.Person != ""
	checkout.ForAnyLogin = checkout.MoveFrom != "" && !isOnePerson
}

// addResourceValues adds the values of a lease's shared resources (OwnSeats), which the outcome lacks, from a view that
// has reached the checkout's log index (rule V6). The lease may be nil.
func (s *service) addResourceValues(c *call, index uint64, lease *apiv1.Lease) error {
	if lease == nil || lease.OwnSeats == nil || c.dryRun {
		return nil
	}
	v, err := s.viewAt(c.ctx, index)
	if err != nil {
		return unfinishedf(index, err, "this node doesn't know the values of the granted resources yet")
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

func (c *call) setCheckoutStatus(result apiv1.CheckoutDone) {
	if result.Lease != nil {
		c.created("/v1/leases/" + strconv.FormatUint(result.Lease.ID, 10))
	} else if !c.dryRun {
		c.status = http.StatusAccepted
		c.responseHeader.Set("Location", "/v1/tickets/"+strconv.FormatUint(result.Ticket.ID, 10))
	}
}

// clusterIDForBorrows returns the cluster id that borrow tokens need, or "" if none of the checkouts is a borrow.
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

// checkoutResult converts the outcome of a checkout, and adds the handle and, for a borrow, the signed token.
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
				err = fmt.Errorf("sign the borrow of lease %d: %w", lease.ID, err)
				return out, unfinishedf(outcome.GetIndex(), err, "the token of lease %d could not be signed", lease.ID)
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

// explainDenial adds what the node knows to the error of a denied checkout. The problem in err is changed in place.
func (s *service) explainDenial(c *call, checkout *fsmpb.Checkout, err error) error {
	p, ok := errors.AsType[*problems.Problem](err)
	if !ok {
		return err
	}
	s.addMovableHosts(c, checkout, p)
	s.completeDenial(c, checkout.User, p)
	return err
}

// completeDenial is the part of explainDenial that also applies to the items of a bulk request.
func (s *service) completeDenial(c *call, user string, p *problems.Problem) {
	p.Detail += s.describeOwnHosts(c, user, p.Code, p.Facts) + s.describeKnownValues(c, p.Code, p.Facts)
	if refusals.Code(p.Code).Is(refusals.Queues) && !s.Node.View().QueueHasRoom(p.Facts["pool"].String()) {
		p.AdviseWithoutQueue()
	}
}

// describeOwnHosts returns a sentence that says where a user's other seats in a full limit are, or "" (rule W3). The
// node adds it, so that it stays out of the audit trail. A caller who is known to be somebody else doesn't get it,
// unless they may list the pool's leases.
func (s *service) describeOwnHosts(c *call, user string, code apiv1.Code, facts map[string]apiv1.Fact) string {
	if code != apiv1.CodeLimitReached {
		return ""
	}
	v, pool := s.Node.View(), facts["pool"].String()
	if !s.visibilityOf(c, v).mayLearnOfSeats(pool, user) {
		return ""
	}
	hosts := v.HostsInLimit(pool, facts["name"].String(), names.Key(user))
	if len(hosts) == 0 {
		return ""
	}
	return " " + user + " already has a seat on " + strings.Join(hosts, ", ") + "."
}

// describeKnownValues returns a sentence that says what a selection could ask for in place of a condition that matches
// nothing, or "" (rule V9). Only a caller who may list the pool's resources gets it.
func (s *service) describeKnownValues(c *call, code apiv1.Code, facts map[string]apiv1.Fact) string {
	_, isCombined := facts["combined"]
	_, isNamed := facts["seat"]
	where, selects := facts["where"]
	if code != apiv1.CodeSeatNotFound || !selects || isCombined || isNamed || !hasRight(c.principal, roles.MayReadUse) {
		return ""
	}
	v := s.Node.View()
	p := v.PoolDefinition(facts["pool"].String())
	if p == nil || !s.visibilityOf(c, v).coversPool(p.Name) {
		return ""
	}
	return problems.KnownValues(where.String(), p.KnownConditions())
}

// This part serves bulk requests, which save log entries for callers that manage many seats.

func (s *service) bulk(c *call) (any, error) {
	batch := readBulk(c.form)
	if err := c.form.Finish(); err != nil {
		return nil, err
	}
	if err := s.preparePoolChoice(c, batch.checkouts...); err != nil {
		return nil, err
	}
	if len(batch.items) > 1 {
		if err := s.chargeRateLimit(c, len(batch.items)); err != nil {
			return nil, err
		}
	}
	for i, checkout := range batch.checkouts {
		if checkout == nil {
			continue
		}
		handle, err := s.newHandle(c, i)
		if err != nil {
			return nil, err
		}
		batch.handles[i] = handle
		checkout.Holder = hashHandle(handle)
		batch.sentNames[i] = spelling.SentNamesOf(checkout)
		c.addMoveRights(checkout)
	}
	clusterID, err := s.clusterIDForBorrows(c, batch.checkouts...)
	if err != nil {
		return nil, err
	}
	outcome, err := s.runCommand(c, &fsmpb.Body{Kind: &fsmpb.Body_Bulk{Bulk: &fsmpb.Bulk{Items: batch.items}}})
	if err != nil {
		return nil, err
	}
	outcomes := outcome.GetBulk().GetOutcomes()
	if len(outcomes) != len(batch.items) {
		return nil, fmt.Errorf("a bulk request of %d items has %d outcomes at index %d",
			len(batch.items), len(outcomes), outcome.Index)
	}
	results := make([]apiv1.BulkResult, len(outcomes))
	for i, itemOutcome := range outcomes {
		if results[i], err = s.bulkResult(c, clusterID, batch, i, itemOutcome); err != nil {
			return nil, err
		}
		if err := s.addResourceValues(c, outcome.Index, results[i].Lease); err != nil {
			return nil, err
		}
	}
	text, err := convert.BulkJSON(results)
	return encodedBody{"application/json", text}, err
}

// bulkItems holds the items of a bulk request. The other slices run parallel to them, and are filled for checkouts.
type bulkItems struct {
	items     []*fsmpb.Body
	checkouts []*fsmpb.Checkout
	handles   []string
	sentNames []spelling.SentNames
}

func readBulk(f *request.Form) *bulkItems {
	batch := new(bulkItems)
	f.Objects("items", fsm.MaxBulk, func(inner *request.Form) {
		item, checkout := readBulkItem(inner)
		batch.items = append(batch.items, item)
		batch.checkouts = append(batch.checkouts, checkout)
	})
	batch.handles = make([]string, len(batch.items))
	batch.sentNames = make([]spelling.SentNames, len(batch.items))
	if len(batch.items) == 0 && len(f.Faults) == 0 {
		f.Rejectf("items", "items: at least one item is required")
	}
	return batch
}

// readBulkItem reads one checkout, renewal or checkin. checkout is nil unless the item is one.
func readBulkItem(f *request.Form) (item *fsmpb.Body, checkout *fsmpb.Checkout) {
	item = new(fsmpb.Body)
	f.Object("checkout", func(inner *request.Form) {
		checkout = readCheckout(inner)
		item.Kind = &fsmpb.Body_Checkout{Checkout: checkout}
	})
	f.Object("renew", func(inner *request.Form) {
		renewal := readRenewal(inner)
		renewal.Lease = inner.RequiredNumber("lease", request.MaxID)
		item.Kind = &fsmpb.Body_Renew{Renew: renewal}
	})
	f.Object("check_in", func(inner *request.Form) {
		checkIn := new(fsmpb.CheckIn)
		checkIn.Holder, checkIn.Resumption = readHandle(inner)
		checkIn.Lease = inner.RequiredNumber("lease", request.MaxID)
		item.Kind = &fsmpb.Body_CheckIn{CheckIn: checkIn}
	})
	if len(f.Fields) != 1 {
		f.Rejectf("items", "it has %d fields, but must have exactly one of checkout, renew and check_in", len(f.Fields))
	}
	return item, checkout
}

// bulkResult converts the outcome of item i. A denied item gets a problem, and doesn't fail the request.
func (s *service) bulkResult(
	c *call, clusterID string, batch *bulkItems, i int, outcome *fsmpb.Outcome,
) (result apiv1.BulkResult, err error) {
	if outcome.Refusal != nil {
		p := problems.FromRefusal(outcome.Refusal)
		s.completeDenial(c, batch.checkouts[i].GetUser(), p)
		return apiv1.BulkResult{Problem: new(s.wordedFor(c, p).Body(c.exchange.id))}, nil
	}
	if batch.checkouts[i] != nil {
		done, err := s.checkoutResult(c, clusterID, batch.sentNames[i], batch.handles[i], outcome)
		return apiv1.BulkResult{Lease: done.Lease, Ticket: done.Ticket}, err
	}
	switch x := outcome.GetResult().(type) {
	case *fsmpb.Outcome_Lease:
		result.Renewed = new(convert.Renewal(x.Lease))
	case *fsmpb.Outcome_LeaseEnded:
		ended := x.LeaseEnded
		result.Returned = &apiv1.LeaseEnded{Lease: ended.Lease, Already: ended.Already, Kept: ended.Kept}
	default:
		err = errors.New("an item of a bulk request has a result of an unknown type")
	}
	return result, err
}

func (s *service) listProjects(c *call) (any, error) {
	after := c.query.Text("after", plain.CheckLine)
	limit := c.query.PageSize()
	v, pool, err := s.lookUpPool(c)
	if err != nil {
		return nil, err
	}
	var page apiv1.ProjectList
	found := v.Projects(pool.Name, after, limit+1)
	toAPI := func(x *leases.Holding) apiv1.Project { return convert.Project(v.ShownProject(x)) }
	page.Projects, page.Next, err = buildPage(c.ctx, found, limit, toAPI,
		func(x apiv1.Project) string { return x.Project })
	return page, err
}

func (s *service) convertProject(c *call) (any, error) {
	command := &fsmpb.ConvertProject{
		Pool:    c.PathValue("pool"),
		Project: c.form.Text("project", plain.CheckLine),
		Product: c.form.Name("product"),
	}
	// Only a pool manager may leave out the lease and its handle.
	needsHandle := c.form.Has("lease") || c.form.Has("handle") || !hasRight(c.principal, roles.MayManagePools)
	if needsHandle {
		command.Lease = c.form.RequiredNumber("lease", request.MaxID)
		command.Holder = readHandleHash(c.form)
	}
	if err := c.form.Finish(); err != nil {
		return nil, err
	}
	if !needsHandle {
		if err := s.useOldestConnection(c, command); err != nil {
			return nil, err
		}
	}
	outcome, err := s.runCommand(c, &fsmpb.Body{Kind: &fsmpb.Body_ConvertProject{ConvertProject: command}})
	if err != nil {
		return nil, err
	}
	return s.withProof(c, convert.Project(outcome.GetProject().GetProject()), outcome)
}

// useOldestConnection lets a pool manager convert a project without a handle.
func (s *service) useOldestConnection(c *call, command *fsmpb.ConvertProject) error {
	c.scopeTarget = &fsm.ReadTarget{Right: roles.MayManagePools, Pool: command.Pool}
	v, err := s.readView(c)
	if err != nil {
		return err
	}
	found := v.Leases(leases.LeaseFilter{Pool: command.Pool, Project: command.Project, Limit: 1})
	if len(found) == 0 {
		return problems.Newf(apiv1.CodeLeaseNotFound,
			"Nobody is connected to project %s of pool %s.", command.Project, command.Pool).
			WithNext("You don't need to convert a project that isn't open: connect to it with the other product.")
	}
	command.Lease = found[0].Lease.Id
	command.Holder = v.HandleHash(command.Lease, noTicketID)
	return nil
}

// verifiedGroups returns the caller's verified groups (rule W2). They come from the identity provider at which the
// caller signed in (Groups), or else from the caller's API token (Scope.Groups). A person's groups count only if all
// checkouts are for that person.
func (c *call) verifiedGroups(v *fsm.View, checkouts ...*fsmpb.Checkout) []string {
	caller := c.principal
	if len(caller.Groups) == 0 {
		return caller.Scope.Groups
	}
	signIn := names.Key(caller.Person)
	login := person.Login(signIn)
	// A login domain says whose login this is, unless the identity provider does.
	ownsLogin := v.LoginDomainOf(c.customer) == "" || slices.Contains(caller.Users, login)
	isForOtherUser := func(x *fsmpb.Checkout) bool {
		ask := &fsmpb.Checkout{User: names.Key(x.User), Pool: x.Pool, Product: x.Product, Choice: x.Choice}
		return (ask.User != login || !ownsLogin) && !v.IsRequestFor(signIn, ask)
	}
	if signIn != "" && slices.ContainsFunc(checkouts, isForOtherUser) {
		return nil
	}
	if len(caller.Groups) <= roles.MaxRequestGroups {
		return caller.Groups
	}
	// A user may be in hundreds of groups. Keep those that no rule refers to out of the Raft log.
	isUnused := func(name string) bool { return !v.GroupIsNamed(name) }
	referenced := slices.DeleteFunc(slices.Clone(caller.Groups), isUnused)
	return referenced[:min(len(referenced), pools.MaxVouchedGroups)]
}

// addOrigin adds the caller's address and groups to a request for seats. They stay out of the body, so
// that a retry from another address is the same request (rule E1).
func (s *service) addOrigin(c *call, command *fsmpb.Command, body *fsmpb.Body) {
	checkouts := checkoutsInBody(body)
	if len(checkouts) == 0 {
		return
	}
	command.Ip = request.ClientAddress(c.Request, s.TrustedProxies)
	command.Groups = c.verifiedGroups(s.Node.View(), checkouts...)
	// A proof limits the contracts that can serve the request.
	command.Proof = c.wantsProof
	command.TrustedKeys = c.trustedVendorKeys
}

// checkoutsInBody returns the requests for seats in a command's body, including the items of a bulk command.
func checkoutsInBody(body *fsmpb.Body) (checkouts []*fsmpb.Checkout) {
	for _, item := range append([]*fsmpb.Body{body}, body.GetBulk().GetItems()...) {
		if checkout := item.GetCheckout(); checkout != nil {
			checkouts = append(checkouts, checkout)
		} else if borrow := item.GetConfirmBorrow().GetAsk(); borrow != nil {
			checkouts = append(checkouts, borrow)
		} else if use := item.GetUse().GetAsk(); use != nil {
			checkouts = append(checkouts, use)
		}
	}
	return checkouts
}

// addSimulatedOrigin is like addOrigin, for a request that is only explained. The query may name another address.
func (s *service) addSimulatedOrigin(c *call, v *fsm.View, checkout *fsmpb.Checkout) {
	checkout.Ip = request.ClientAddress(c.Request, s.TrustedProxies)
	checkout.VouchedGroups = c.verifiedGroups(v, checkout)
	checkout.SignIn = c.actorName()
	checkout.Proof = c.wantsProof
	checkout.TrustedKeys = c.trustedVendorKeys
	if ip := request.ParseAddress(c.URL.Query().Get("address")); ip.IsValid() {
		checkout.Ip = ip.String()
	}
}
