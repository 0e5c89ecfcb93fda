package api

import (
	"fmt"
	"maps"
	"math"
	"slices"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/convert"
	"github.com/licet/licet/api/internal/request"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/plain"
)

// refusalHours is how far back the list of customers counts refusals.
const refusalHours = 30 * 24

func (s *service) listCustomers(c *call) (*answer, error) {
	after := c.query.Text("after", plain.CheckLine)
	limit := c.query.PageSize()
	matches := readSearch(c.query)
	removed := c.query.Bool("removed")
	only := c.query.Text("only", request.OneOf([]string{"renewals", "trials", "requests", "suspended"}))
	v, err := s.view(c)
	if err != nil {
		return nil, err
	}
	// The page cursor begins with a renewal date. A customer's name would not do, because the customer
	// may have renewed since the previous page.
	found := map[string]*contracts.Customer{}
	for _, r := range v.Renewals() {
		x := v.HostedCustomer(r.Contract.Customer())
		place := fmt.Sprintf("%015d-%s", r.Rank(), r.Contract.Key())
		listed := (removed || x.State != contracts.Removed) && (matches(x.Name) || matches(x.Customer))
		if place > after && listed && isAmong(only, v, x, r) {
			found[place] = x
		}
	}
	places := slices.Sorted(maps.Keys(found))
	page := apiv1.CustomerList{Customers: []apiv1.Customer{}}
	if len(places) > limit {
		places, page.Next = places[:limit], places[limit-1]
	}
	for _, place := range places {
		page.Customers = append(page.Customers, s.customerOf(v, found[place]))
	}
	return ok(page), nil
}

// isAmong reports whether a customer with this next renewal passes the filter `only`.
func isAmong(only string, v *fsm.View, x *contracts.Customer, r fsm.Renewal) bool {
	switch trial := r.Contract.Doc.TrialDays > 0; only {
	case "renewals":
		return !r.Ended && !trial
	case "trials":
		return !r.Ended && trial
	case "requests":
		return openRequests(v.Of(x.Customer)) > 0
	case "suspended":
		return x.State == contracts.Suspended
	}
	return true
}

func (s *service) customerOf(v *fsm.View, x *contracts.Customer) apiv1.Customer {
	out := apiv1.Customer{
		ID: x.Customer, Name: x.Name, ContactAddress: v.CustomerContact(x), RecommendFewerSeats: x.RecommendFewerSeats,
		State: customerStates[x.State], StateSince: convert.OptionalTime(x.ChangedMs), Revision: x.Revision(),
		EventTime: convert.OptionalTime(x.LastEventMs()), EventIgnored: x.EventIgnored,
	}
	if x.State == contracts.Suspended {
		out.VendorContact = v.VendorContact(x)
	}
	if r := v.RenewalOf(x.Customer); r.Contract != nil {
		out.Due = r.Due
		out.Ended = r.Ended
		out.Pool = r.Pool
		out.Lapsed = r.Lapsed
		out.Contract = r.Contract.Key()
		out.Trial = r.Contract.Doc.TrialDays > 0
	}
	v = v.Of(x.Customer)
	countSeats(v, &out)
	out.Refusals = recentDenials(v, s.Node.Wall().UnixMilli()/hourMs)
	out.OpenRequests = openRequests(v)
	return out
}

func openRequests(v *fsm.View) (n uint64) {
	for _, r := range v.LicenseRequests("", 0, math.MaxInt) {
		if r.State == accounts.RequestOpen {
			n++
		}
	}
	return n
}

func countSeats(v *fsm.View, out *apiv1.Customer) {
	for _, x := range v.Contracts("", math.MaxInt) {
		if x.Ended || x.Waits || v.IsSuperseded(x.Contract) {
			continue
		}
		for _, p := range v.Products(x.Contract) {
			if x.Doc.Terms[p.Name].Uses == "" {
				out.Seats, out.Used = out.Seats+p.Quantity, out.Used+p.Used
			}
		}
		areas, _ := v.ContractTotals(x.Key())
		for _, a := range areas {
			out.Accounts = out.Accounts + x.Doc.Users[a.Area]
			out.Active = out.Active + a.Active
		}
	}
}

func recentDenials(v *fsm.View, hour int64) (n uint64) {
	for _, p := range v.Pools("", "", math.MaxInt) {
		for _, product := range v.ProductsWithUsage(p.Name) {
			from := max(hour+1-refusalHours, p.CreatedMs/hourMs)
			for _, row := range v.Usage(p.Name, product, from, hour+1, refusalHours) {
				for _, denials := range row.Denials {
					n += denials.N
				}
			}
		}
	}
	return n
}
