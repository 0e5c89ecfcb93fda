package api

import (
	"fmt"
	"maps"
	"math"
	"slices"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm"
)

// refusalHours is how far back the list of customers counts refusals.
const refusalHours = 30 * 24

func (s *service) listCustomers(c *call) (*answer, error) {
	after, limit, matches := c.query.name("after", fsm.CheckLine), c.query.limit(), c.query.search()
	v, err := s.view(c)
	if err != nil {
		return nil, err
	}
	// A page begins at a date and not at a customer, who may have renewed since the page before.
	found := map[string]fsm.Renewal{}
	for _, r := range v.Renewals() {
		if place := fmt.Sprintf("%015d-%s", r.Rank(), r.Contract.Key()); place > after && matches(r.Contract.Doc.Customer) {
			found[place] = r
		}
	}
	places, page := slices.Sorted(maps.Keys(found)), apiv1.CustomerList{Customers: []apiv1.Customer{}}
	if len(places) > limit {
		places, page.Next = places[:limit], places[limit-1]
	}
	for _, place := range places {
		page.Customers = append(page.Customers, customerOf(v, found[place], s.Node.Wall().UnixMilli()/hourMs))
	}
	return ok(page), nil
}

func customerOf(v *fsm.View, r fsm.Renewal, hour int64) apiv1.Customer {
	doc := r.Contract.Doc
	out := apiv1.Customer{Name: doc.Customer, Due: r.Due, Ended: r.Ended, Contract: r.Contract.Key(), Pool: r.Pool, Trial: doc.TrialDays > 0}
	v = v.Of(out.Name)
	for _, x := range v.Contracts("", math.MaxInt) {
		if x.Ended || x.Waits {
			continue
		}
		for _, p := range v.Products(x.Contract) {
			if x.Doc.Terms[p.Name].Uses == "" {
				out.Seats, out.Used = out.Seats+p.Quantity, out.Used+p.Used
			}
		}
		areas, _ := v.ContractTotals(x.Key())
		for _, a := range areas {
			out.Accounts, out.Active = out.Accounts+x.Doc.Users[a.Area], out.Active+a.Active
		}
	}
	for _, p := range v.Pools("", "", math.MaxInt) {
		for _, product := range v.ProductsWithUsage(p.Name) {
			for _, row := range v.Usage(p.Name, product, max(hour+1-refusalHours, p.CreatedMs/hourMs), hour+1, refusalHours) {
				for _, denials := range row.Denials {
					out.Refusals += denials.N
				}
			}
		}
	}
	return out
}
