package api

import (
	"errors"
	"fmt"
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/convert"
	"github.com/licet/licet/api/internal/problems"
	"github.com/licet/licet/api/internal/request"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/input/names"
)

func (s *service) listLeases(c *call) (any, error) {
	filter := leases.LeaseFilter{
		Pool:              c.query.Name("pool"),
		Project:           c.query.Text("project", plain.CheckLine),
		After:             c.query.AfterID(),
		MatchesUserOrHost: readSearchMatcher(c.query),
	}
	if user := c.query.Text("user", request.CheckPerson); user != "" {
		filter.Users = names.Spellings(user)
	}
	limit := c.query.PageSize()
	filter.Limit = limit + 1
	if c.principal.Scoped() && filter.Pool != "" {
		c.scopeTarget = &fsm.ReadTarget{Right: roles.MayListSeats, Pool: filter.Pool}
	}
	v, err := s.readView(c)
	if err != nil {
		return nil, err
	}
	if c.principal.Scoped() {
		filter.InPool = func(pool string) bool { return v.CoversPool(c.principal, pool) }
	}
	var page apiv1.LeaseList
	cursorOf := func(lease apiv1.Lease) uint64 { return lease.ID }
	page.Leases, page.Next, err = buildPage(c.ctx, v.Leases(filter), limit, convert.Lease, cursorOf)
	return page, err
}

func (s *service) getLease(c *call) (any, error) {
	c.recordHandleFault()
	id, err := parsePathID(c, "lease")
	if err != nil {
		return nil, err
	}
	v, err := s.readView(c)
	if err != nil {
		return nil, err
	}
	lease, refusal := v.Lease(id)
	if refusal != nil {
		// A revoked lease may still be in use at an isolated site. The error then names that site.
		return nil, withAwaitedSite(problems.FromRefusal(refusal), id, v.AwaitedHomeNode(id))
	}
	if !c.maySeeOwner(v.HandleHash(id, noTicketID)) {
		return nil, problems.Forbidden(c.principal,
			"a token that isn't limited to one user needs the lease's handle to read it").
			WithNext("Use `licet lease show` with --handle-file. In the API, send the header Licet-Handle.")
	}
	return convert.Lease(lease), nil
}

func readHandleHash(f *request.Form) []byte {
	hash, _ := readHandle(f)
	return hash
}

// readHandle is like readHandleHash, and also returns the resumption that the handle is from (rule S7).
func readHandle(f *request.Form) (hash []byte, resumption uint64) {
	first, resumption := splitHandle(strings.TrimSpace(f.TextUpTo("handle", maxHandleBytes)))
	return hashHandle(first), resumption
}

// readRenewal reads the handle, TTL and idle time of a renewal. The caller sets the lease id.
func readRenewal(f *request.Form) *fsmpb.Renew {
	holder, resumption := readHandle(f)
	return &fsmpb.Renew{
		Holder:     holder,
		Resumption: resumption,
		Ttl:        f.Uint32("ttl", base.MaxTTL),
		Idle:       uint32(f.Number("idle", 0, pools.MaxIdle)), //nolint:gosec // G115: at most MaxIdle
	}
}

// renewLease renews a lease, so that it doesn't expire (rule K2).
func (s *service) renewLease(c *call) (any, error) {
	id, err := parsePathID(c, "lease")
	if err != nil {
		return nil, err
	}
	command := readRenewal(c.form)
	command.Lease = id
	if err := c.form.Finish(); err != nil {
		return nil, err
	}
	if c.allowsBatchDelay, err = request.BoolHeader(c.Header, "Licet-May-Wait"); err != nil {
		return nil, err
	}
	if c.hasLapsed, err = request.BoolHeader(c.Header, "Licet-Lapsed"); err != nil {
		return nil, err
	}
	outcome, err := s.renewOrExtend(c, command)
	if err != nil {
		return nil, err
	}

	renewed := convert.Renewal(outcome.GetLease())
	renewed.Slow = renewed.CutOff != "" && s.Node.ReachesLeader()
	return s.withProof(c, renewed, outcome)
}

// returnLease checks in a lease, which releases its seats (rule K3).
func (s *service) returnLease(c *call) (any, error) {
	id, err := parsePathID(c, "lease")
	if err != nil {
		return nil, err
	}
	command := &fsmpb.CheckIn{Lease: id}
	command.Holder, command.Resumption = readHandle(c.form)
	if err := c.form.Finish(); err != nil {
		return nil, err
	}
	if !c.dryRun && s.Node.Resumptions().IsResumedAfter(id, command.Holder, command.Resumption) {
		// Answer here, or the caller would go on to nodes that don't know of the later program yet.
		c.omitLogIndex()
		c.responseHeader.Set("Idempotency-Key", c.requestID)
		return apiv1.LeaseEnded{Lease: id, Already: true}, nil
	}
	return s.endLease(c, &fsmpb.Body{Kind: &fsmpb.Body_CheckIn{CheckIn: command}})
}

// revokeLease revokes a lease, without needing its handle (rule K6).
func (s *service) revokeLease(c *call) (any, error) {
	command := &fsmpb.Revoke{Reason: c.query.Text("reason", plain.CheckLine)}
	force := c.query.Bool("force")
	if err := c.query.Err(); err != nil {
		return nil, err
	}
	var err error
	if command.Lease, err = parsePathID(c, "lease"); err != nil {
		return nil, err
	}
	// A revoked shared resource normally stays taken until its job has stopped, and Force skips that wait.
	command.Force = force
	ended, err := s.endLease(c, fsm.BodyOf(command))
	if p, ok := errors.AsType[*problems.Problem](err); ok && p.Code == apiv1.CodeBorrowNotReturnable {
		s.adviseVendorOnEarlyEnd(c, p)
	}
	return ended, err
}

// adviseVendorOnEarlyEnd replaces the advice to ask the vendor, if the caller hosts the borrower and so is the vendor.
func (s *service) adviseVendorOnEarlyEnd(c *call, p *problems.Problem) {
	v := s.Node.View()
	customer := v.CustomerOf(p.Facts["contract"].String())
	if c.principal.Scope.Customer != "" || !v.IsHosted(customer) {
		return
	}

	p.Next = "Wait until the borrowed seat expires, or sign a revision of the contract that allows early returns."
	if _, countsMoves := p.Facts["moves"]; countsMoves {
		used, _ := p.Facts["used"].Int()
		seats, _ := p.Facts["seats"].Int()
		p.Next = fmt.Sprintf("Wait until the borrowed seat expires, or allow more moves first: "+
			"`licet customer add %s --product %s --moves %d`.",
			humanize.ShellQuote(customer), p.Facts["product"], used+seats)
	}
}

// returnBorrow returns a borrowed seat early, using its token (rule K4).
func (s *service) returnBorrow(c *call) (any, error) {
	command := &fsmpb.ReturnBorrow{Token: c.form.Document("token", signed.BorrowKind)}
	if err := c.form.Finish(); err != nil {
		return nil, err
	}
	return s.endLease(c, &fsmpb.Body{Kind: &fsmpb.Body_ReturnBorrow{ReturnBorrow: command}})
}

// endLease runs a command that ends a lease. If the seats stay in use at an isolated site, the response names it.
func (s *service) endLease(c *call, body *fsmpb.Body) (any, error) {
	outcome, err := s.runCommand(c, body)
	if err != nil {
		return nil, err
	}
	ended := outcome.GetLeaseEnded()
	out := apiv1.LeaseEnded{Lease: ended.GetLease(), Already: ended.GetAlready(), Kept: ended.GetKept()}
	out.HeldUntil = convert.OptionalTime(ended.GetHeldUntilMs())
	s.addAwaitedSite(c, outcome, &out)
	if out.WaitsFor == "" {
		out.AtRisk = s.seatsAtRisk(c, outcome)
	}
	return out, nil
}
