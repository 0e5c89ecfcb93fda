package api

import (
	"context"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/convert"
	"github.com/licet/licet/api/internal/problems"
	"github.com/licet/licet/api/internal/request"
	"github.com/licet/licet/api/internal/warnings"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/system/roundtrip"
)

// This part keeps leases working through a network partition. A revoked lease keeps its seats until its home node
// confirms. Identifiers say "anchor" for a home node, "ride out" for working through a partition, and "dark" for down.

// homeNodeConfirmTimeout is how long a response waits for the home nodes of a lease to confirm that it has
// ended. Unless there is a network partition, the caller then finds the seat free.
const homeNodeConfirmTimeout = roundtrip.Reply

// setHomeNode makes this node the home node of a command's leases, if the caller can keep working through a
// network partition (rules S1, S6).
func (s *service) setHomeNode(c *call, command *fsmpb.Command) {
	if !c.acceptsExtension {
		return
	}
	atCallerSite, siteKnown := s.isAtCallerSite(c)
	command.Anchor = s.Node.HomeNodeName()
	command.Away = siteKnown && !atCallerSite
}

// isAtCallerSite reports whether this node is at the caller's site (rule S6). known is false if the caller's
// address is in no site's networks.
func (s *service) isAtCallerSite(c *call) (sameSite, known bool) {
	address := func() netip.Addr { return request.ParseAddress(request.ClientAddress(c.Request, s.TrustedProxies)) }
	site := s.Node.View().SiteOf(address)
	if site == "" {
		return false, false
	}
	nodeSite, _, _ := leases.SplitHomeNodeName(s.Node.HomeNodeName())
	return strings.EqualFold(site, nodeSite), true
}

// renewOrExtend commits a renewal. If the cluster gives no decision, for whatever reason, the node may extend the lease
// by itself (rule S2).
func (s *service) renewOrExtend(c *call, renewal *fsmpb.Renew) (*fsmpb.Outcome, error) {
	body := &fsmpb.Body{Kind: &fsmpb.Body_Renew{Renew: renewal}}
	if !c.acceptsExtension || c.dryRun || !s.Node.View().MayExtendInPartition(renewal.Lease) {
		return s.runCommand(c, body)
	}
	ctx, cancel := context.WithTimeout(c.ctx, s.timeToCommit(c, renewal))
	defer cancel()
	shortened := *c
	shortened.ctx = ctx
	outcome, err := s.runCommand(&shortened, body)
	if err == nil || c.ctx.Err() != nil || problems.IsDecision(err) {
		return outcome, err
	}
	if c.hasLapsed && !s.Node.Resumptions().MayResume(renewal.Lease) {
		return nil, err
	}
	return c.localOutcome(s.Node.Extend(renewal), err)
}

// timeToCommit returns how long a renewal waits for the cluster, so that the node's own answer arrives in time.
// A home node keeps half of the time, because it may have to save its extension on a slow disk. Any other node can at
// most report that the lease has ended.
func (s *service) timeToCommit(c *call, renewal *fsmpb.Renew) time.Duration {
	deadline, _ := c.ctx.Deadline()
	left := time.Until(deadline)
	longest := left * 4 / 5
	name := s.Node.HomeNodeName()
	isThisNode := func(home *fsmpb.Anchor) bool { return home.Node == name }
	l := s.Node.View().StoredLease(renewal.Lease, renewal.Holder)
	switch {
	case l == nil || !slices.ContainsFunc(l.HomeNodes.GetAnchors(), isThisNode):
		return longest
	case c.allowsBatchDelay:
		return min(left/2+time.Second, longest) // the renewal may wait that second for others (rule K2)
	}
	return left / 2
}

// localOutcome turns a decision that an isolated node made by itself into the results of runCommand. If the node
// could not decide, outcome is nil, and the result is cause, the error from trying to reach the cluster.
func (c *call) localOutcome(outcome *fsmpb.Outcome, cause error) (*fsmpb.Outcome, error) {
	if outcome == nil {
		return nil, cause
	}
	c.omitLogIndex()
	if outcome.Refusal != nil {
		return nil, problems.FromRefusal(outcome.Refusal)
	}
	return outcome, nil
}

// omitLogIndex marks a decision that the node has made by itself. If it sent its own log index, which may be behind,
// the client would conclude that the cluster had lost entries.
func (c *call) omitLogIndex() { c.setLogPosition(0, 0) }

// awaitHomeNodes reports whether a view soon arrives that includes the outcome, and for which isPending is false.
func (s *service) awaitHomeNodes(c *call, outcome *fsmpb.Outcome, isPending func(*fsm.View) bool) bool {
	if c.dryRun {
		return false
	}
	deadline, _ := c.ctx.Deadline()
	// Leave time to respond.
	ctx, cancel := context.WithTimeout(c.ctx, min(homeNodeConfirmTimeout, time.Until(deadline)/2))
	defer cancel()
	for index := outcome.Index; ; {
		v, err := s.viewAt(ctx, index)
		if err != nil || v.Index() < index {
			return false
		}
		if !isPending(v) {
			return true
		}
		index = v.Index() + 1 // wait for the next change of the state
	}
}

// addAwaitedSite waits briefly for the home node of a revoked lease to confirm the revocation. Without a confirmation,
// the seats stay in use, and it adds to the response which site is holding them and until when (rule S4).
func (s *service) addAwaitedSite(c *call, outcome *fsmpb.Outcome, out *apiv1.LeaseEnded) {
	home := outcome.GetLeaseEnded().GetAnchor()
	if home == nil {
		return // no confirmation is needed
	}
	if s.awaitHomeNodes(c, outcome, func(v *fsm.View) bool { return v.AwaitedHomeNode(out.Lease) != nil }) {
		return
	}
	// A dry run gets no confirmation. Assume that the home node would confirm, unless its site is isolated.
	if c.dryRun && !s.isSiteIsolated(c, convert.HomeSite(home)) {
		return
	}
	if current := s.Node.View().AwaitedHomeNode(out.Lease); current != nil {
		// A lease can have several home nodes. Unlike the outcome, the current state omits those that have confirmed.
		home = current
	}
	out.WaitsFor = convert.HomeSite(home)
	out.EndsBy = convert.PartitionGraceEnd(home)
}

// withAwaitedSite adds the isolated site that still holds an ended lease's seats to the error, if there is one.
func withAwaitedSite(p *problems.Problem, lease uint64, home *fsmpb.AnchorStatus) *problems.Problem {
	if home == nil {
		return p
	}
	until := convert.PartitionGraceEnd(home).Format(time.RFC3339)
	p.Detail = fmt.Sprintf("Lease %d was revoked. It will end when %s is reachable again, or at %s at the latest.",
		lease, convert.HomeSite(home), until)
	return p.WithFact("waits_for", apiv1.Text(convert.HomeSite(home))).WithFact("ends_by", apiv1.Text(until))
}

func (s *service) isSiteIsolated(c *call, site string) bool {
	sites := s.Node.Status(c.ctx).Riding
	return sites != nil && slices.ContainsFunc(*sites, func(x apiv1.RidingSite) bool { return x.Site == site })
}

// declareDark marks a site as down, which frees the seats that are held for it.
func (s *service) declareDark(c *call) (any, error) {
	site := c.PathValue("site")
	for _, homeNode := range s.Node.View().HomeNodesToMarkDown(site) {
		_, node, _ := leases.SplitHomeNodeName(homeNode)
		if s.Node.IsHomeNodeReachable(c.ctx, homeNode) {
			return nil, problems.Newf(apiv1.CodeSiteAnswers,
				"Site %s can't be marked as down: its node %s is reachable, so programs may still be running there.",
				site, node)
		}
	}
	outcome, err := s.submit(c, &fsmpb.DeclareDark{Site: site})
	if err != nil {
		return nil, err
	}
	result := outcome.GetDark()
	return apiv1.DarkSite{
		Site: result.GetSite(), Leases: result.GetLeases(), Seats: result.GetSeats(),
		AtRisk: SeatsAtRisk(leases.Risks(outcome.Risks, leases.AllIsolated)),
	}, nil
}

// getExposure counts the seats that would be lost if a network partition isolated their holder's site (rule S6).
func (s *service) getExposure(c *call, v *fsm.View) (any, error) {
	exposure := v.Exposure()
	return apiv1.Exposure{
		Safe:       exposure.Safe,
		NoRideOut:  exposure.NoPartitionGrace,
		Unanchored: exposure.NoHomeNode,
		Away:       exposure.RemoteHomeNode,
		Sites:      exposure.Sites,
	}, nil
}

// This part serves checkouts while this node is isolated, with an earlier lease or a standby seat. Only a caller that
// accepts lease extensions from an isolated node (acceptsExtension) can be served in this way.

// checkoutWhileIsolated serves a checkout that has failed because the node is isolated. It returns cause if the
// checkout has failed for another reason, or the node has no lease for it.
func (s *service) checkoutWhileIsolated(
	c *call, checkout *fsmpb.Checkout, cause error,
) (_ *fsmpb.Outcome, handle string, _ error) {
	if !c.acceptsExtension || c.dryRun || !problems.IsIsolated(cause) {
		return nil, "", cause
	}
	// Check the caller's rights again. The first attempt may have hidden a missing right, because a node that
	// isn't ready reports its own state instead.
	if c.authoriseCommand(s.Node.View(), &fsmpb.Body{Kind: &fsmpb.Body_Checkout{Checkout: checkout}}) != nil {
		return nil, "", cause
	}
	if c.resumes == nil {
		return s.grantStandby(c, checkout, cause)
	}
	outcome, handle := s.resumeLease(c, checkout)
	outcome, err := c.localOutcome(outcome, cause)
	return outcome, handle, err
}

// localStart builds the request with which this node decides a checkout by itself, without the leader. To resume a
// lease, set Lease and Holder in the result.
func (s *service) localStart(c *call, checkout *fsmpb.Checkout) seats.LocalStart {
	origin := &fsmpb.Command{ActorName: c.actorName()}
	s.addOrigin(c, origin, &fsmpb.Body{Kind: &fsmpb.Body_Checkout{Checkout: checkout}})
	return seats.LocalStart{Ask: checkout, Origin: origin, Extend: s.Node.Extend}
}

// maxRecalls is how often one request may recall standby seats, which means asking their node to release them. One
// recall may not be enough, because concurrent requests can take the released seats.
const maxRecalls = 8

// proposeAfterRecall proposes a command. If the command needs seats that are on standby, the state machine recalls
// them. proposeAfterRecall then waits until their node has released them, and proposes the command again (rule S9).
func (s *service) proposeAfterRecall(c *call, command *fsmpb.Command, body *fsmpb.Body) (*fsmpb.Outcome, error) {
	v := s.Node.View()
	if !v.WantsStandby() && v.StandbyCount() == 0 || c.dryRun || !fsm.MayNeedStandby(body) {
		return s.proposeWithinQuota(c, command, body)
	}
	deadline, _ := c.ctx.Deadline()
	reserve := time.Until(deadline) / 3 // for an attempt without a recall
	for recalls := 0; ; recalls++ {
		attempt := proto.CloneOf(command)
		attempt.MayRecall = recalls < maxRecalls && time.Until(deadline) > reserve
		outcome, err := s.proposeWithinQuota(c, attempt, body)
		recalled := outcome.GetStandbyRecalled()
		if recalled == nil {
			return outcome, err
		}
		s.awaitHomeNodes(c, outcome, func(v *fsm.View) bool {
			// Standby seats are held as leases. With time 0, LeaseLastsUntil only checks that the lease exists.
			return slices.ContainsFunc(recalled.Leases, func(id uint64) bool { return v.LeaseLastsUntil(id, 0) })
		})
	}
}

// grantStandby serves a checkout at an isolated node with a standby seat (rule S10). cause is the error that kept
// the checkout from reaching the leader. It is returned if no standby seat can serve the caller.
func (s *service) grantStandby(
	c *call, checkout *fsmpb.Checkout, cause error,
) (_ *fsmpb.Outcome, handle string, _ error) {
	if atCallerSite, siteKnown := s.isAtCallerSite(c); siteKnown && !atCallerSite {
		return nil, "", cause
	}
	origin := s.localStart(c, checkout).Origin
	origin.Actor, origin.RequestId = c.actor, c.requestID
	outcome, handle := s.Node.GrantStandby(origin, checkout)
	if refusals.Code(outcome.GetRefusal().GetCode()) == seats.SiteIsolated {
		p := problems.From(cause)
		if checkout.Count > 1 || checkout.BorrowDays > 0 {
			p.Detail += " Standby seats serve only requests for one seat, and can't be borrowed."
		} else {
			p.Detail += " The site has no standby seat left for this request."
		}
		return nil, "", p
	}
	outcome, err := c.localOutcome(outcome, cause)
	if err == nil && isCompanySignIn(c.principal) {
		handle, err = s.newSignInHandle(c, standbyPrefix, handle)
	}
	return outcome, handle, err
}

// standbyWarnings says why a pool will have fewer standby seats than it asks for, except to hosted customers.
func (s *service) standbyWarnings(c *call, p *fsmpb.Pool) (list []string) {
	if c.customer != "" {
		return nil
	}
	for _, product := range p.GetProducts() {
		for _, site := range product.Standby {
			if why := s.whyNoStandby(c, p, product, site); why != "" {
				list = append(list, fmt.Sprintf("Site %s won't get %s of %s, because %s.",
					site.Name, humanize.Plural(site.N, "standby seat"), product.Name, why))
			}
		}
		if product.Cap != 0 && product.Cap < p.Size {
			list = append(list, warnings.StandbyShortfall("the cap of "+product.Name, product.Cap, product)...)
		}
	}
	return append(list, warnings.StandbyShortfall("the pool's size", p.GetSize(), p.GetProducts()...)...)
}

// whyNoStandby returns why a site can get no standby seats of a product, or "".
func (s *service) whyNoStandby(c *call, p *fsmpb.Pool, product *fsmpb.PoolProduct, site *fsmpb.Quantity) string {
	members, err := s.Node.Members(c.ctx)
	sites := noun.Sites(members.Members)
	var model signed.Model
	if contract := s.Node.View().ContractNamed(p.Contract); contract != nil {
		model = contract.Doc.Products[product.Name].Model
	}
	switch {
	case err == nil && !slices.Contains(sites, site.Name):
		return "no node is at that site. The cluster's sites are: " + humanize.AbbreviateList(sites)
	case p.RideOut == 0:
		return "the pool has no partition grace period. Set one with `licet pool update " + p.Name + " --ride-out 24h`"
	case model == signed.Mono || model == signed.Team:
		return "project tokens always need a quorum"
	}
	return ""
}
