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

// This file lists hosted customers in the order of their next renewal, with statistics for the vendor.

// recentDenialHours is how far back the list of customers counts denials.
const recentDenialHours = 30 * 24

// listCustomers handles GET /v1/customers. It lists hosted customers, sorted by renewal date.
func (s *service) listCustomers(c *call) (*response, error) {
	after := c.query.Text("after", plain.CheckLine)
	limit := c.query.PageSize()
	matches := readSearchMatcher(c.query)
	includeRemoved := c.query.Bool("removed")
	only := c.query.Text("only", request.OneOf([]string{"renewals", "trials", "requests", "suspended"}))
	v, err := s.readView(c)
	if err != nil {
		return nil, err
	}
	// The page cursor begins with a renewal date. A customer's name would not do, because the customer
	// may have renewed since the previous page.
	byCursor := map[string]*contracts.Customer{}
	for _, renewal := range v.Renewals() {
		customer := v.HostedCustomer(renewal.Contract.Customer())
		cursor := fmt.Sprintf("%015d-%s", renewal.Rank(), renewal.Contract.Key())
		nameMatches := matches(customer.Name) || matches(customer.Customer)
		stateMatches := includeRemoved || customer.State != contracts.Removed
		if cursor > after && nameMatches && stateMatches && passesCustomerFilter(only, v, customer, renewal) {
			byCursor[cursor] = customer
		}
	}
	cursors := slices.Sorted(maps.Keys(byCursor))
	page := apiv1.CustomerList{Customers: []apiv1.Customer{}}
	if len(cursors) > limit {
		page.Next = cursors[limit-1]
		cursors = cursors[:limit]
	}
	for _, cursor := range cursors {
		page.Customers = append(page.Customers, s.convertCustomer(v, byCursor[cursor]))
	}
	return okResponse(page), nil
}

// passesCustomerFilter reports whether a customer with this next renewal passes the filter `only`.
func passesCustomerFilter(only string, v *fsm.View, customer *contracts.Customer, renewal fsm.Renewal) bool {
	trial := renewal.Contract.Doc.TrialDays > 0
	switch only {
	case "renewals":
		return !renewal.Ended && !trial
	case "trials":
		return !renewal.Ended && trial
	case "requests":
		return countOpenRequests(v.ForCustomer(customer.Customer)) > 0
	case "suspended":
		return customer.State == contracts.Suspended
	}
	return true
}

// convertCustomer converts a customer for the API, and adds its next renewal and its statistics.
func (s *service) convertCustomer(v *fsm.View, customer *contracts.Customer) apiv1.Customer {
	out := apiv1.Customer{
		ID:                  customer.Customer,
		Name:                customer.Name,
		ContactAddress:      v.CustomerContact(customer),
		RecommendFewerSeats: customer.RecommendFewerSeats,
		State:               customerStates[customer.State],
		StateSince:          convert.OptionalTime(customer.ChangedMs),
		Revision:            customer.Revision(),
		EventTime:           convert.OptionalTime(customer.LastEventMs()),
		EventIgnored:        customer.EventIgnored,
	}
	if customer.State == contracts.Suspended {
		out.VendorContact = v.VendorContact(customer)
	}
	if renewal := v.RenewalOf(customer.Customer); renewal.Contract != nil {
		out.Due = renewal.Due
		out.Ended = renewal.Ended
		out.Pool = renewal.Pool
		out.Lapsed = renewal.Lapsed
		out.Contract = renewal.Contract.Key()
		out.Trial = renewal.Contract.Doc.TrialDays > 0
	}
	v = v.ForCustomer(customer.Customer)
	addSeatTotals(v, &out)
	out.Refusals = countRecentDenials(v, s.Node.Wall().UnixMilli()/hourMs)
	out.OpenRequests = countOpenRequests(v)
	return out
}

func countOpenRequests(v *fsm.View) (n uint64) {
	for _, r := range v.LicenseRequests("", 0, math.MaxInt) {
		if r.State == accounts.RequestOpen {
			n++
		}
	}
	return n
}

// addSeatTotals adds up the purchased and used seats and named users of the contracts that are in force.
func addSeatTotals(v *fsm.View, out *apiv1.Customer) {
	for _, contract := range v.Contracts("", math.MaxInt) {
		if contract.Ended || contract.NotStarted || v.IsSupersededTrial(contract.Contract) {
			continue
		}
		for _, product := range v.Products(contract.Contract) {
			// A product that uses the units of another product has no seats of its own.
			if contract.Doc.Terms[product.Name].Uses == "" {
				out.Seats += product.Quantity
				out.Used += product.Used
			}
		}
		areas, _ := v.ContractTotals(contract.Key())
		for _, totals := range areas {
			out.Accounts += contract.Doc.Users[totals.Area]
			out.Active += totals.Active
		}
	}
}

// countRecentDenials counts the denials in the view's pools during the recentDenialHours up to the given hour.
func countRecentDenials(v *fsm.View, hour int64) (count uint64) {
	for _, pool := range v.Pools("", "", math.MaxInt) {
		for _, product := range v.ProductsWithUsage(pool.Name) {
			from := max(hour+1-recentDenialHours, pool.CreatedMs/hourMs)
			for _, usage := range v.Usage(pool.Name, product, from, hour+1, recentDenialHours) {
				for _, denials := range usage.Denials {
					count += denials.N
				}
			}
		}
	}
	return count
}
