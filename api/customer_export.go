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

// This file exports a hosted customer's data as one JSON document.

// exportCustomer streams all that a customer has, with its usage by day (rule M9).
func (s *service) exportCustomer(c *call) (*response, error) {
	v, customer, err := s.lookUpCustomer(c)
	if err != nil {
		return nil, err
	}
	return s.streamFromTrail(c, v, "application/json", func(stream *trailStream) {
		s.recordAccess(c, trail.AccessCustomer, customer.Customer)
		out := s.buildExport(v, customer)
		err := s.addExportedUsage(stream, v, &out)
		stream.err = cmp.Or(stream.err, err)
		stream.writeLine(out)
	})
}

// buildExport collects what the customer's view v contains. addExportedUsage adds the usage from the audit trail.
func (s *service) buildExport(v *fsm.View, customer *contracts.Customer) apiv1.CustomerExport {
	const noLimit = math.MaxInt
	convertContract := func(c accounts.ContractStatus) apiv1.Contract {
		return convert.Contract(v, c, withSignedDocument)
	}
	convertGroup := func(g *seats.Group) apiv1.Group {
		out := convert.Group(v, g)
		out.Members = convert.GroupMembers(g.Members)
		return out
	}
	convertInstance := func(i accounts.InstanceStatus) apiv1.ExportedInstance {
		accounts, _ := v.Accounts(i.Serial, "", noLimit) // the view has the instance
		return apiv1.ExportedInstance{Instance: convert.Instance(i), Accounts: convert.List(accounts, s.convertAccount)}
	}
	return apiv1.CustomerExport{
		Exported:  s.Node.Wall().UTC(),
		Customer:  s.convertCustomer(v, customer),
		Contracts: convert.List(v.Contracts("", noLimit), convertContract),
		Pools:     convert.List(v.Pools("", "", noLimit), convert.PoolStatus),
		Groups:    convert.List(v.Groups("", noLimit), convertGroup),
		Instances: convert.List(v.Instances("", 0, noLimit), convertInstance),
		Tokens:    convert.List(v.Tokens(0, noLimit), s.convertToken),
		Leases:    convert.List(v.Leases(seats.LeaseFilter{Limit: noLimit}), convert.Lease),
		Requests:  convert.List(v.LicenseRequests("", 0, noLimit), convert.LicenseRequest),
	}
}

// addExportedUsage adds the report that the customer's own administrator would get.
func (s *service) addExportedUsage(stream *trailStream, v *fsm.View, out *apiv1.CustomerExport) error {
	source := s.reportSource(v)
	source.MaySeePool = poolHistoryFilter(v, roles.Principal{Scope: roles.Scope{Customer: v.Customer()}})
	source.Path = stream.auditDir
	source.LastSeq = stream.lastSeq
	// Spaces, which JSON ignores, keep the connection alive while the report is computed.
	source.OnProgress = func(int) error { return stream.yield(func() { stream.writeText(" ") }) }
	usage, err := source.Answer(report.Question{Kind: "usage", GroupBy: "day", SplitBy: string(stats.ByPool)})
	if err != nil {
		return err
	}
	// Convert the report to the API's type by way of JSON.
	text, err := json.Marshal(usage)
	if err != nil {
		return err
	}
	return json.Unmarshal(text, &out.Usage)
}
