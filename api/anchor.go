package api

import (
	"context"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/convert"
	"github.com/licet/licet/api/internal/problems"
	"github.com/licet/licet/api/internal/request"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/seats"
)

// confirmTimeout is how long a response waits for the home nodes of a lease to confirm that it has
// ended. Unless there is a network partition, the caller then finds the seat free.
const confirmTimeout = time.Second

// anchor makes this node the home node of a command's leases, if the caller can keep working through a
// network partition (rules S1, S6). Older versions can't read these fields.
func (s *service) anchor(c *call, command *fsmpb.Command) {
	if !c.acceptsExtension {
		return
	}
	if v := s.Node.View(); v.Follows(rules.LeasesRideOutCuts) {
		home, known := s.isHome(c)
		command.Anchor = s.Node.HomeNodeName()
		command.Away = known && !home && v.Follows(rules.AnchorsKnowSites)
	}
}

// isHome reports whether this node is at the caller's site (rule S6). known is false if the caller's
// address is in no site's networks.
func (s *service) isHome(c *call) (home, known bool) {
	site := s.Node.View().SiteOf(func() netip.Addr { return request.ParseAddress(request.ClientAddress(c.Request, s.TrustedProxies)) })
	if site == "" {
		return false, false
	}
	own, _, _ := seats.SplitAnchor(s.Node.HomeNodeName())
	return strings.EqualFold(site, own), true
}

// renewOrExtend commits a renewal. If the cluster is out of reach, the node may extend the lease by
// itself (rule S2).
func (s *service) renewOrExtend(c *call, renewal *fsmpb.Renew) (*fsmpb.Outcome, error) {
	body := &fsmpb.Body{Kind: &fsmpb.Body_Renew{Renew: renewal}}
	if !c.acceptsExtension || c.dryRun || !s.Node.View().RidesOut(renewal.Lease) {
		return s.decide(c, body)
	}
	// Give up early enough for the extension to reach the caller.
	deadline, _ := c.ctx.Deadline()
	ctx, cancel := context.WithTimeout(c.ctx, time.Until(deadline)*4/5)
	defer cancel()
	shortened := *c
	shortened.ctx = ctx
	o, err := s.decide(&shortened, body)
	if err == nil || c.ctx.Err() != nil || !problems.IsUnreachable(err) {
		return o, err
	}
	return c.localOutcome(s.Node.Extend(renewal), err)
}

// localOutcome is like decide, for what an isolated node has decided by itself. It returns cause if o is nil.
func (c *call) localOutcome(o *fsmpb.Outcome, cause error) (*fsmpb.Outcome, error) {
	if o == nil {
		return nil, cause
	}
	// An older index would look as if the cluster had lost entries.
	c.header.Set("Licet-Index", "0")
	c.header.Set("Licet-Term", "0")
	if o.Refusal != nil {
		return nil, problems.FromRefusal(o.Refusal)
	}
	return o, nil
}

// awaitAnchors waits briefly for a view that includes the outcome and for which waits returns false. It
// reports whether such a view arrived in time.
func (s *service) awaitAnchors(c *call, o *fsmpb.Outcome, waits func(*fsm.View) bool) bool {
	if c.dryRun {
		return false
	}
	deadline, _ := c.ctx.Deadline()
	ctx, cancel := context.WithTimeout(c.ctx, min(confirmTimeout, time.Until(deadline)/2))
	defer cancel()
	for index := o.Index; ; {
		v, err := s.viewAt(ctx, index)
		if err != nil || v.Index() < index {
			return false
		}
		if !waits(v) {
			return true
		}
		index = v.Index() + 1
	}
}

// waitsFor adds to an answer which site the seats of a withdrawn lease wait for (rule S4).
func (s *service) waitsFor(c *call, o *fsmpb.Outcome, out *apiv1.LeaseEnded) {
	a := o.GetLeaseEnded().GetAnchor()
	if a == nil || s.awaitAnchors(c, o, func(v *fsm.View) bool { return v.AwaitedAnchor(out.Lease) != nil }) {
		return
	}
	if c.dryRun && !s.isIsolated(c, convert.HomeSite(a)) {
		return
	}
	if now := s.Node.View().AwaitedAnchor(out.Lease); now != nil {
		// The current status no longer lists the home nodes that have confirmed.
		a = now
	}
	out.WaitsFor = convert.HomeSite(a)
	out.EndsBy = convert.PartitionGraceEnd(a)
}

// withWaiting adds the isolated site that still holds an ended lease's seats to the error, if there is one.
func withWaiting(p *problems.Problem, lease uint64, a *fsmpb.AnchorStatus) *problems.Problem {
	if a == nil {
		return p
	}
	until := convert.PartitionGraceEnd(a).Format(time.RFC3339)
	p.Detail = fmt.Sprintf("Lease %d was revoked. It will end when %s is reachable again, or at %s at the latest.",
		lease, convert.HomeSite(a), until)
	return p.WithFact("waits_for", apiv1.Text(convert.HomeSite(a))).WithFact("ends_by", apiv1.Text(until))
}

func (s *service) isIsolated(c *call, site string) bool {
	riding := s.Node.Status(c.ctx).Riding
	return riding != nil && slices.ContainsFunc(*riding, func(x apiv1.RidingSite) bool { return x.Site == site })
}

func (s *service) declareDark(c *call) (*answer, error) {
	site := c.PathValue("site")
	for _, anchor := range s.Node.View().DarkAnchors(site) {
		if _, node, _ := seats.SplitAnchor(anchor); s.Node.IsHomeNodeReachable(c.ctx, anchor) {
			return nil, problems.Newf(apiv1.CodeSiteAnswers,
				"Site %s can't be marked as down: its node %s is reachable, so programs may still be running there.",
				site, node)
		}
	}
	o, err := s.decide(c, &fsmpb.Body{Kind: &fsmpb.Body_DeclareDark{DeclareDark: &fsmpb.DeclareDark{Site: site}}})
	if err != nil {
		return nil, err
	}
	x := o.GetDark()
	return ok(apiv1.DarkSite{Site: x.GetSite(), Leases: x.GetLeases(), Seats: x.GetSeats()}), nil
}

func (s *service) getExposure(c *call) (*answer, error) {
	v, err := s.view(c)
	if err != nil {
		return nil, err
	}
	x := v.Exposure()
	return ok(apiv1.Exposure{
		Safe:       x.Safe,
		NoRideOut:  x.NoRideOut,
		Unanchored: x.Unanchored,
		Away:       x.Away,
		Sites:      x.Sites,
	}), nil
}
