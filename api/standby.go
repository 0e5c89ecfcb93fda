package api

import (
	"fmt"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
)

// maxRecalls is how often one request waits for standby seats. In a burst, others may take those that it has recalled.
const maxRecalls = 8

// proposeAfterRecall proposes a command. If standby seats are in its way, it waits until their node has released them,
// and proposes the command again (rule S9).
func (s *service) proposeAfterRecall(c *call, command *fsmpb.Command, body *fsmpb.Body) (*fsmpb.Outcome, error) {
	v := s.Node.View()
	if !v.WantsStandby() && v.StandbyCount() == 0 || c.dryRun || !fsm.MayNeedStandby(body) {
		return s.proposeWithin(c, command, body)
	}
	deadline, _ := c.ctx.Deadline()
	reserve := time.Until(deadline) / 3
	for recalls := 0; ; recalls++ {
		attempt := proto.CloneOf(command)
		attempt.MayRecall = recalls < maxRecalls && time.Until(deadline) > reserve
		o, err := s.proposeWithin(c, attempt, body)
		recalled := o.GetStandbyRecalled()
		if recalled == nil {
			return o, err
		}
		s.awaitAnchors(c, o, func(v *fsm.View) bool {
			return slices.ContainsFunc(recalled.Leases, func(id uint64) bool { return v.LeaseLastsUntil(id, 0) })
		})
	}
}

// grantStandby serves a checkout at an isolated node with a standby seat, or returns cause (rule S10).
func (s *service) grantStandby(c *call, ask *fsmpb.Checkout, cause error) (_ *fsmpb.Outcome, handle string, _ error) {
	if home, known := s.isHome(c); known && !home {
		return nil, "", cause
	}
	origin := s.localStart(c, ask).Origin
	origin.Actor, origin.RequestId = c.actor, c.requestKey
	o, handle := s.Node.GrantStandby(origin, ask)
	if refusals.Code(o.GetRefusal().GetCode()) == seats.SiteIsolated {
		p := problemOf(cause)
		if ask.Count > 1 || ask.BorrowDays > 0 {
			p.detail += " Standby seats serve only requests for one seat, and can't be borrowed."
		} else {
			p.detail += " The site has no standby seat left for this request."
		}
		return nil, "", p
	}
	o, err := c.localOutcome(o, cause)
	if err == nil && c.principal.Kind == roles.ByIssuer {
		handle, err = s.newSignInHandle(c, standbyPrefix, handle)
	}
	return o, handle, err
}

// standbyOf lists a pool's standby seats by product and site.
func standbyOf(v *fsm.View, p *seats.Pool, granted []uint64) (list []apiv1.StandbySeats) {
	for _, product := range p.Products {
		for _, site := range product.Standby {
			entry := apiv1.StandbySeats{Product: product.Name, Site: site.Name}
			entry.Ready, entry.Unconfirmed = v.StandbySeats(p, product.Name, site.Name, granted)
			list = append(list, entry)
		}
	}
	return list
}

// standbyWarnings says why pool p will have fewer standby seats than it asks for, if put has defined it.
func (s *service) standbyWarnings(c *call, put *fsmpb.PutPool, p *fsmpb.Pool) (list []string) {
	if put == nil || c.customer != "" {
		return nil
	}
	for _, x := range p.GetProducts() {
		for _, site := range x.Standby {
			if why := s.whyNoStandby(c, p, x, site); why != "" {
				list = append(list, fmt.Sprintf("Site %s won't get %s of %s, because %s.",
					site.Name, humanize.Plural(site.N, "standby seat"), x.Name, why))
			}
		}
		if x.Cap != 0 && x.Cap < p.Size {
			list = append(list, standbyShortfall("the cap of "+x.Name, x.Cap, x)...)
		}
	}
	return append(list, standbyShortfall("the pool's size", p.GetSize(), p.GetProducts()...)...)
}

// standbyShortfall warns if the standby seats and the reservations of some products exceed their common limit.
func standbyShortfall(name string, limit uint64, products ...*fsmpb.PoolProduct) (s sentences) {
	var wanted, reserved uint64
	for _, x := range products {
		for _, site := range x.Standby {
			wanted += site.N
		}
		for _, r := range x.Reservations {
			reserved += r.Seats
		}
	}
	s.addIf(wanted > 0 && wanted+reserved > limit,
		"A site will lack standby seats: the pool asks for %d in total, but %s is %d, with %d reserved. "+
			"Ask for fewer standby seats, or make room for them.", wanted, name, limit, reserved)
	return s
}

func (s *service) whyNoStandby(c *call, p *fsmpb.Pool, x *fsmpb.PoolProduct, site *fsmpb.Quantity) string {
	members, err := s.Node.Members(c.ctx)
	sites := noun.Sites(members.Members)
	var model signed.Model
	if contract := s.Node.View().ContractNamed(p.Contract); contract != nil {
		model = contract.Doc.Products[x.Name].Model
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
