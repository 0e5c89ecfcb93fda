package api_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
)

// simContract is a revision of contract "site" with so many seats of sim.
func simContract(t *testing.T, revision, seats uint64, start time.Time) apiv1.ContractImport {
	t.Helper()
	return apiv1.ContractImport{Document: contractDoc(t, "site", revision, nil, func(c *signed.Contract) {
		c.Start, c.Products = start, map[string]signed.Product{"sim": {Model: signed.Floating, Quantity: seats}}
	})}
}

func (f *fixture) takeSim(pool string, count int) *reply {
	f.t.Helper()
	return f.do(request{
		method: "POST", path: "/v1/checkouts",
		body: fmt.Sprintf(`{"pool":%q,"product":"sim","user":"ann","client":"ws","count":%d}`, pool, count),
	})
}

func (f *fixture) poolSays(name, want string) {
	f.t.Helper()
	x := into[apiv1.Pool](f.get("/v1/pools/" + name).want(200))
	if got := fmt.Sprintf("%d of %d, %s", x.Use.Used, noun.PoolCapacity(x), noun.PoolState(x).Words); got != want {
		f.t.Errorf("pool %s says %q instead of %q", name, got, want)
	}
}

func wantLosses(t *testing.T, all []apiv1.PoolLoss, want ...string) {
	t.Helper()
	got := slices.DeleteFunc(noun.DescribeLosses(all), func(line string) bool { return line[:4] != "Pool" })
	if !slices.Equal(got, want) {
		t.Errorf("the dry run says\n%q\ninstead of\n%q", got, want)
	}
}

// P9, C4, K7: a pool says what it can really give, and dry runs name the pools that stop.
func TestPoolsSayWhatTheyCanGive(t *testing.T) {
	f, begun, later := newSeatsFixture(t), epoch.AddDate(0, -1, 0), epoch.AddDate(0, 1, 0)
	f.send("POST", "/v1/contracts", simContract(t, 1, 31, begun)).want(200)
	f.pool(`{"name":"lyon","contract":"site","size":10,"products":{"sim":{}}}`)
	f.pool(`{"name":"paris","contract":"site","size":10,"products":{"sim":{}}}`)
	f.pool(`{"name":"spare","contract":"site","size":15,"shared":true,"products":{"sim":{}}}`)
	f.poolSays("spare", "0 of 11, is active")
	f.takeSim("spare", 11).want(201)
	f.takeSim("lyon", 7).want(201)
	f.poolSays("spare", "11 of 11, is full: the rest is allocated to other pools")
	if full := into[apiv1.PoolList](f.get("/v1/pools?full=true").want(200)).Pools; len(full) != 1 || full[0].Definition.Name != "spare" {
		t.Errorf("the full pools are %+v", full)
	}

	resized := func(pool string, size uint64) []apiv1.PoolLoss {
		d := apiv1.PoolDefinition{Name: pool, Contract: "site", Size: size, Products: map[string]apiv1.PoolProduct{"sim": {}}}
		return into[apiv1.PoolChange](f.send("PUT", "/v1/pools/"+pool+"?dry_run=true", d).want(200)).Losses
	}
	wantLosses(t, resized("lyon", 7))
	wantLosses(t, resized("lyon", 6),
		"Pool lyon will stop granting seats. It will have 6 seats instead of 10, with 7 in use.")
	wantLosses(t, resized("lyon", 21),
		"Pool spare will stop granting sim: all seats are allocated to other pools. "+
			"It will have 0 seats instead of 11, with 11 in use.")

	revised := func(seats uint64, start time.Time) []apiv1.PoolLoss {
		return into[apiv1.Contract](f.send("POST", "/v1/contracts?dry_run=true", simContract(t, 2, seats, start)).want(200)).Losses
	}
	wantLosses(t, revised(40, begun))
	for start, from := range map[time.Time]string{begun: "", later: " from " + humanize.FirstDay(later)} {
		wantLosses(t, revised(15, start),
			"Pool lyon will stop granting sim"+from+": more seats are in use than the contract grants. "+
				"It will have 7 seats instead of 10, with 7 in use.",
			"Pool paris will stop granting sim"+from+": more seats are in use than the contract grants. "+
				"It will have 0 seats instead of 10, with 0 in use.",
			"Pool spare will stop granting sim"+from+": all seats are allocated to other pools. "+
				"It will have 0 seats instead of 11, with 11 in use.")
	}
	asVendor := request{method: "POST", path: "/v1/contracts?dry_run=true", body: asJSON(simContract(t, 2, 15, begun))}
	told := into[apiv1.Contract](f.do(asVendor.with("Authorization",
		"Bearer "+f.issue("vendor", roles.Vendor, roles.Scope{}))).want(200)).Losses
	if told != nil {
		t.Errorf("the vendor learns of the customer's pools: %+v", told)
	}

	f.poolSays("paris", "0 of 10, is active")
	f.send("POST", "/v1/contracts", simContract(t, 2, 15, begun)).want(200)
	f.poolSays("paris", "0 of 0, can't grant seats: more seats are in use than the contract grants")
	f.takeSim("paris", 1).want(409).refused(apiv1.CodeQuantityReached)
}

// P8, P9, U1: a site's share limits a pool of several contracts, and the pool says so.
func TestShareLimitsCapacity(t *testing.T) {
	f := newSeatsFixture(t)
	f.send("POST", "/v1/contracts", simContract(t, 1, 2, epoch)).want(200)
	f.buy("oct", 2, 30, "")
	f.pool(`{"name":"lab","contract":"site","more_contracts":["oct"],"site":"lyon","shared":true,"size":10,"products":{"sim":{}}}`)
	f.send("PUT", "/v1/contracts/site/shares/lyon", apiv1.ShareChange{
		Areas: apiv1.Quantities{}, Products: apiv1.Quantities{"sim": 2},
	}).want(200)
	f.send("POST", "/v1/contracts", simContract(t, 2, 9, epoch)).want(200)
	f.takeSim("lab", 4).want(201)
	f.takeSim("lab", 1).want(409)
	f.poolSays("lab", "4 of 4, is full: the site's quota allows no more")
}

// A3, A6: an area counts who waits, and lists them in their order.
func TestWhoWaitsInAnArea(t *testing.T) {
	f := newFixture(t)
	f.putContract("acme", 1, map[string]uint64{"primary": 9})
	f.create("acme", "portal", 1).want(201)
	var list apiv1.SyncList
	for _, name := range []string{"ann", "zoe", "bob", "cid"} {
		list.Accounts = append(list.Accounts, apiv1.ListedAccount{Name: name, Area: "primary"})
	}
	f.send("POST", "/v1/instances/1/syncs", list).want(200)
	f.send("PATCH", "/v1/instances/1/accounts/cid", apiv1.AccountChange{State: new(apiv1.AccountStateBlocked)}).want(200)
	area := into[apiv1.InstanceList](f.get("/v1/instances").want(200)).Instances[0].Areas["primary"]
	if area.Waiting != 2 || area.Blocked != 3 || area.ShortSince == nil {
		t.Errorf("area = %+v, want 2 waiting, 3 blocked and the start of the shortage", area)
	}
	first := into[apiv1.AccountList](f.get("/v1/instances/1/accounts?waiting_in=primary&limit=1").want(200)).Accounts
	if len(first) != 1 || first[0].Name != "zoe" {
		t.Errorf("the first who waits is %+v", first)
	}
	f.get("/v1/instances/1/accounts?waiting_in=primary&after=ann").want(400)
	f.get("/v1/instances/2/accounts?waiting_in=primary").want(404)
}

// P9: a new pool that can't grant its seats says so, also in a dry run and in a batch.
func TestNewPoolWarnsOfMissingSeats(t *testing.T) {
	const advice = " Make another pool of the contract smaller, with `licet pool update POOL --size N`."
	const spare = `{"name":"spare","contract":"site","size":5,"shared":true,"products":{"sim":{}}}`
	for allocated, want := range map[int]string{ // of 10 seats
		5:  "",
		6:  "Pool spare can grant only 4 of its 5 seats: the rest is allocated to other pools." + advice,
		10: "Pool spare can't grant seats of sim: all seats are allocated to other pools." + advice,
	} {
		f := newSeatsFixture(t)
		f.send("POST", "/v1/contracts", simContract(t, 1, 10, epoch.AddDate(0, -1, 0))).want(200)
		post := func(path, body string) *reply { return f.do(request{method: "POST", path: path, body: body}) }
		check := func(how string, change apiv1.PoolChange) {
			if got := strings.Join(change.Warnings, "\n"); got != want {
				t.Errorf("with %d seats allocated, the %s warns %q instead of %q", allocated, how, got, want)
			}
		}
		lyon := fmt.Sprintf(`{"name":"lyon","contract":"site","size":%d,"products":{"sim":{}}}`, allocated)
		batch := `{"pools":[{"create":true,"definition":` + spare + `},{"create":true,"definition":` + lyon + `}]}`
		check("batch", into[apiv1.PoolBatchResult](post("/v1/pool-changes?dry_run=true", batch).want(200)).Pools[0])
		f.pool(lyon)
		check("dry run", into[apiv1.PoolChange](post("/v1/pools?dry_run=true", spare).want(200)))
		check("creation", into[apiv1.PoolChange](post("/v1/pools", spare).want(201)))

		tooLarge := post("/v1/pools", `{"name":"paris","contract":"site","size":6,"products":{"sim":{}}}`)
		next := into[apiv1.Problem](tooLarge).Next
		if strings.Contains(next, "make the pool shared") != (allocated < 10) {
			t.Errorf("with %d seats allocated, the next step for a pool that is too large is %q", allocated, next)
		}
	}
}
