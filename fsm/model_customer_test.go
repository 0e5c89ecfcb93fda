package fsm_test

import (
	"github.com/licet/licet/fsm/contracts"
)

func (x *mixedStep) suspension() string {
	customer := x.now.HostedCustomer("ACME")
	if customer == nil || customer.State != contracts.Suspended {
		return ""
	}
	for _, p := range x.now.CustomerPools("ACME") {
		if x.now.HasTickets(p) {
			return "pool " + p.Name + " has tickets"
		}
		granted, _ := x.now.LeaseTable.Get(x.outcome.GetLease().GetLease().GetId())
		if granted != nil && granted.Pool == p.Name {
			return "pool " + p.Name + " has granted or renewed a lease"
		}
	}
	return ""
}
