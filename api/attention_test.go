package api_test

import (
	"slices"
	"testing"

	"github.com/licet/licet/api/apiv1"
)

func (f *fixture) wantAttention(when string, want ...string) apiv1.PoolList {
	f.t.Helper()
	var contracts, pools []string
	for _, x := range into[apiv1.ContractList](f.get("/v1/contracts?attention=true").want(200)).Contracts {
		contracts = append(contracts, x.ID)
	}
	list := into[apiv1.PoolList](f.get("/v1/pools?attention=true").want(200))
	for _, x := range list.Pools {
		pools = append(pools, x.Definition.Contract)
	}
	if !slices.Equal(contracts, want) || !slices.Equal(pools, want) {
		f.t.Errorf("%s, the contracts %v and the pools of %v need attention, want %v", when, contracts, pools, want)
	}
	return list
}

func TestAttentionLeavesOutOnlyCustomersForWhomAllIsWell(t *testing.T) {
	f := newFixture(t)
	alder := f.onboard(shopOrder{Document: purchase(t, "alder", 1, "Alder", 1)})
	birch := f.onboard(shopOrder{Document: purchase(t, "birch", 1, "Birch", 5)})
	f.fromDesktop(alder, "cad", "").want(201)
	f.fromDesktop(birch, "cad", `,"count":2`).want(201)
	sum := f.wantAttention("at first").Routine
	if sum == nil || sum.Pools != 2 || sum.Used != 3 || sum.Full != 1 || len(sum.NoRideOutNames) != 2 {
		t.Errorf("the summary is %+v, want 2 pools without a grace period, 3 seats in use, and 1 pool full", sum)
	}

	f.fromDesktop(alder, "cad", `,"queue":true`).want(202)
	ofBirch := apiv1.RoutineProduct{
		Name: "cad", Vendor: "first", Customers: 1, Sold: 5, Pools: 1, Capacity: 5, Used: 2, Free: 3,
	}
	sum = f.wantAttention("while a request waits", "alder").Routine
	if sum.Pools != 1 || sum.Full != 0 || sum.NoRideOut != 1 || len(sum.NoRideOutNames) != 1 ||
		!slices.Equal(sum.Products, []apiv1.RoutineProduct{ofBirch}) {
		t.Errorf("the summary is %+v, want only Birch's pool, with %+v", sum, ofBirch)
	}
	f.daysPass(1)
	f.wantAttention("once the request is gone")

	f.do(request{method: "POST", path: "/v1/pools/" + birch.Pools[0].Definition.Name + "/deactivate"}).want(200)
	f.wantAttention("while no pool can grant the purchased seats", "birch")

	f.state(statement(t, strangerKey, nil, vendorKey)).want(200)
	f.state(statement(t, nil, vendorKey, vendorKey)).want(200)
	if sum := f.wantAttention("after the vendor's key was revoked", "alder", "birch").Routine; sum != nil {
		t.Errorf("the summary is %+v, although no pool was left out", sum)
	}
}

func TestAttentionHidesNothingFromTheCustomer(t *testing.T) {
	f := newFixture(t)
	f.onboard(shopOrder{Document: purchase(t, "alder", 1, "Alder", 1)})
	f.onboard(shopOrder{Document: purchase(t, "birch", 1, "Birch", 5)})

	list := into[apiv1.PoolList](f.get("/v1/pools?attention=true&customer=Alder").want(200))
	if len(list.Pools) != 1 || list.Routine != nil {
		t.Errorf("the customer's list is %+v, want their pool, and nothing about others", list)
	}
	ofAlder := into[apiv1.TokenList](f.get("/v1/tokens?attention=true&customer=Alder").want(200))
	if len(ofAlder.Tokens) == 0 {
		t.Error("the customer's list has none of their tokens")
	}
	if list := into[apiv1.TokenList](f.get("/v1/tokens?attention=true").want(200)); len(list.Tokens) > 0 {
		t.Errorf("the vendor's list has tokens that don't expire: %+v", list.Tokens)
	}
}
