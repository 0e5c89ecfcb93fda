package api

import (
	"fmt"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/licet/licet/api/internal/problems"
	"github.com/licet/licet/api/internal/warnings"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
)

// This file handles standby seats: free seats that a site's node keeps, so that it can grant them during a network
// partition.

// maxRecalls is how often one request may recall standby seats, which means asking their node to release them. One
// recall may not be enough, because concurrent requests can take the released seats.
const maxRecalls = 8

// proposeAfterRecall proposes a command. If the command needs seats that are on standby, the state machine recalls
// them. proposeAfterRecall then waits until their node has released them, and proposes the command again (rule S9).
func (s *service) proposeAfterRecall(c *call, command *fsmpb.Command, body *fsmpb.Body) (*fsmpb.Outcome, error) {
	v := s.Node.View()
	usesStandby := v.WantsStandby() || v.StandbyCount() != 0
	if !usesStandby || c.dryRun || !fsm.MayNeedStandby(body) {
		return s.proposeWithinQuota(c, command, body)
	}
	deadline, _ := c.ctx.Deadline()
	// Keep the last third of the time for an attempt without a recall.
	reserve := time.Until(deadline) / 3
	for recalls := 0; ; recalls++ {
		attempt := proto.CloneOf(command)
		attempt.MayRecall = recalls < maxRecalls && time.Until(deadline) > reserve
		outcome, err := s.proposeWithinQuota(c, attempt, body)
		recalled := outcome.GetStandbyRecalled()
		if recalled == nil {
			return outcome, err
		}
		isRecallPending := func(v *fsm.View) bool {
			// Standby seats are held as leases. With time 0, LeaseLastsUntil only checks that the lease exists.
			stillHeld := func(id uint64) bool { return v.LeaseLastsUntil(id, 0) }
			return slices.ContainsFunc(recalled.Leases, stillHeld)
		}
		s.awaitHomeNodes(c, outcome, isRecallPending)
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

// standbyWarnings says why pool p will have fewer standby seats than it asks for. It returns nil if put is nil,
// because the command has then not defined the pool. Hosted customers get no such warnings.
func (s *service) standbyWarnings(c *call, put *fsmpb.PutPool, p *fsmpb.Pool) (list []string) {
	if put == nil || c.customer != "" {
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
