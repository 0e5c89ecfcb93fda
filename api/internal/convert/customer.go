package convert

import (
	"math"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/pooling"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/roles"
)

// CustomerStates has the API's name of each state.
var CustomerStates = map[fsmpb.CustomerState]apiv1.CustomerState{
	contracts.Active:    apiv1.CustomerActive,
	contracts.Suspended: apiv1.CustomerSuspended,
	contracts.Removed:   apiv1.CustomerRemoved,
}

// Customer describes a hosted customer, with their totals at a time.
func Customer(v *fsm.View, customer *contracts.Customer, nowMs int64) apiv1.Customer {
	out := apiv1.Customer{
		ID:                  customer.Customer,
		Name:                customer.Name,
		ContactAddress:      v.CustomerContact(customer),
		RecommendFewerSeats: customer.RecommendFewerSeats,
		LoginDomain:         customer.LoginDomain,
		Shop:                v.ShopOf(customer.Customer),
		State:               CustomerStates[customer.State],
		StateSince:          OptionalTime(customer.ChangedMs),
		Revision:            customer.Revision(),
		EventTime:           OptionalTime(customer.LastEventMs()),
		EventIgnored:        customer.EventIgnored,
	}
	if len(customer.Merged) > 0 {
		out.Merged = new(customer.Merged)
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
		out.Products = OptionalList(renewal.Contract.ProductNames())
		out.Trial = renewal.Contract.Doc.TrialDays > 0
	}
	v = v.ForCustomer(customer.Customer)
	addSeatTotals(v, &out)
	out.Refusals = countRecentDenials(v, nowMs)
	out.OpenRequests = countOpenRequests(v)
	return out
}

// SoldTo returns the name of a contract's hosted customer, if the caller is on the vendor's side. To everybody else,
// the contract is one that they have bought, and the result is "".
func SoldTo(v *fsm.View, caller roles.Principal, contract string) string {
	customer := v.HostedCustomer(v.CustomerOf(contract))
	if customer == nil || caller.Scope.Customer != "" {
		return ""
	}
	if caller.Role == roles.Vendor || caller.DenialReason(roles.MayRead) == "" ||
		caller.DenialReason(roles.MaySell) == "" {
		return customer.Name
	}
	return ""
}

// PoolsFor is PoolsIn for a caller, who may be the vendor of the pools.
func PoolsFor(v *fsm.View, caller roles.Principal) func(*pools.Pool) apiv1.Pool {
	toAPI := PoolsIn(v.SeatTables())
	return func(p *pools.Pool) apiv1.Pool {
		out := toAPI(p)
		out.SoldTo = SoldTo(v, caller, p.Contract)
		return out
	}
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
	out.Seats = pooling.SoldSeats(&v.Tables, out.ID)
	for _, contract := range v.Contracts("", math.MaxInt) {
		if !pooling.IsCounted(&v.Tables, contract.Contract) {
			continue
		}
		for _, product := range v.Products(contract.Contract) {
			// A product that uses the units of another product has no seats of its own.
			if contract.Doc.Terms[product.Name].Uses == "" {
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

func countRecentDenials(v *fsm.View, nowMs int64) (count uint64) {
	const recentHours = 30 * 24
	hourMs := time.Hour.Milliseconds()
	hour := nowMs / hourMs

	for _, pool := range v.PoolDefinitions() {
		for _, product := range v.ProductsWithUsage(pool.Name) {
			from := max(hour+1-recentHours, pool.CreatedMs/hourMs)
			for _, usage := range v.Usage(pool.Name, product, from, hour+1, recentHours) {
				for _, denials := range usage.Denials {
					count += denials.N
				}
			}
		}
	}
	return count
}
