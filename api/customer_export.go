package api

import (
	"cmp"
	"encoding/json"
	"math"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/convert"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/report"
	"github.com/licet/licet/internal/report/stats"
)

// exportCustomer streams all that a customer has, with its usage by day (rule M9).
func (s *service) exportCustomer(c *call) (*answer, error) {
	v, x, err := s.viewCustomer(c)
	if err != nil {
		return nil, err
	}
	return s.streamFromTrail(c, v, "application/json", func(r *trailStream) {
		s.noteAccess(c, trail.AccessCustomer, x.Customer)
		out := s.exportOf(v, x)
		err := s.addUsage(r, v, &out)
		r.err = cmp.Or(r.err, err)
		r.line(out)
	})
}

func (s *service) exportOf(v *fsm.View, x *contracts.Customer) apiv1.CustomerExport {
	const all = math.MaxInt
	contract := func(c accounts.ContractStatus) apiv1.Contract { return convert.Contract(v, c, true) }
	group := func(g *seats.Group) apiv1.Group {
		out := convert.Group(v, g)
		out.Members = convert.GroupMembers(g.Members)
		return out
	}
	instance := func(i accounts.InstanceStatus) apiv1.ExportedInstance {
		accounts, _ := v.Accounts(i.Serial, "", all) // the view has the instance
		return apiv1.ExportedInstance{Instance: convert.Instance(i), Accounts: convert.List(accounts, s.accountOf)}
	}
	return apiv1.CustomerExport{
		Exported:  s.Node.Wall().UTC(),
		Customer:  s.customerOf(v, x),
		Contracts: convert.List(v.Contracts("", all), contract),
		Pools:     convert.List(v.Pools("", "", all), convert.PoolStatus),
		Groups:    convert.List(v.Groups("", all), group),
		Instances: convert.List(v.Instances("", 0, all), instance),
		Tokens:    convert.List(v.Tokens(0, all), s.tokenOf),
		Leases:    convert.List(v.Leases(seats.LeaseFilter{Limit: all}), convert.Lease),
		Requests:  convert.List(v.LicenseRequests("", 0, all), convert.LicenseRequest),
	}
}

// addUsage adds the report that the customer's own administrator would get.
func (s *service) addUsage(r *trailStream, v *fsm.View, out *apiv1.CustomerExport) error {
	source := s.reportSource(v)
	source.Covers = ownPools(v, roles.Principal{Scope: roles.Scope{Customer: v.Customer()}})
	source.Path = r.dir
	source.Last = r.last
	source.Yield = func(int) error { return r.yield(func() { r.text(" ") }) }
	usage, err := source.Answer(report.Question{Kind: "usage", By: "day", Per: string(stats.ByPool)})
	if err != nil {
		return err
	}
	text, err := json.Marshal(usage)
	if err != nil {
		return err
	}
	return json.Unmarshal(text, &out.Usage)
}
