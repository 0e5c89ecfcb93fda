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
	"github.com/licet/licet/fsm/groups"
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/report"
	"github.com/licet/licet/internal/report/stats"
)

// exportCustomer streams all that a customer has, with its usage by day (rule M9).
func (s *service) exportCustomer(c *call) (any, error) {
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

func (s *service) buildExport(v *fsm.View, customer *contracts.Customer) apiv1.CustomerExport {
	const noLimit = math.MaxInt
	convertContract := func(c accounts.ContractStatus) apiv1.Contract {
		return s.withBalances(v, convert.ContractWithDocument(v, c))
	}
	convertGroup := func(g *groups.Group) apiv1.Group { return convert.GroupWithMembers(v, g) }
	convertAccount := func(a *accounts.Account) apiv1.Account { return s.accountWithLogin(v, a) }
	convertInstance := func(i accounts.InstanceStatus) apiv1.ExportedInstance {
		accounts, _ := v.Accounts(i.Serial, "", noLimit) // the view has the instance
		return apiv1.ExportedInstance{Instance: convert.Instance(i), Accounts: convert.List(accounts, convertAccount)}
	}
	return apiv1.CustomerExport{
		Exported:  s.Node.Wall().UTC(),
		Customer:  convert.Customer(v, customer, s.nowMs()),
		Contracts: convert.List(v.Contracts("", noLimit), convertContract),
		Pools:     convert.List(v.SeatTables().PoolDefinitions(), convert.PoolsIn(v.SeatTables())),
		Groups:    convert.List(v.Groups("", noLimit), convertGroup),
		Instances: convert.List(v.Instances("", 0, noLimit), convertInstance),
		Tokens:    convert.List(v.Tokens(0, noLimit), s.convertToken),
		Leases:    convert.List(v.Leases(leases.LeaseFilter{Limit: noLimit}), convert.Lease),
		Requests:  convert.List(v.LicenseRequests("", 0, noLimit), convert.LicenseRequest),
	}
}

// addExportedUsage adds the report that the customer's own administrator would get.
func (s *service) addExportedUsage(stream *trailStream, v *fsm.View, out *apiv1.CustomerExport) error {
	source := s.reportSource(v)
	source.MaySeePool = poolHistoryFilter(v, roles.Principal{Scope: roles.Scope{Customer: v.Customer()}})
	source.Path = stream.auditDir
	source.LastSeq = stream.lastSeq
	source.OnProgress = func(int) error { return stream.yieldWithSpaces() }
	usage, err := source.Answer(report.Question{Kind: "usage", GroupBy: "day", SplitBy: stats.ByPool})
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
