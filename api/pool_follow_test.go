package api_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/testsupport/fsmtest"
)

func (f *fixture) wantPools(want string) {
	f.t.Helper()
	if got := f.poolSizes(); got != want {
		f.t.Errorf("the pools are %q, want %q", got, want)
	}
}

// boltBuys places a further order of the customer Bolt.
func (f *fixture) boltBuys(id string, revision, seats uint64, edit ...func(*signed.Contract)) apiv1.CustomerSetup {
	f.t.Helper()
	return f.onboard(shopOrder{Document: purchase(f.t, id, revision, "Bolt", seats, edit...), Existing: true})
}

// hostBolt adds the customer Bolt, with the pool bolt.
func (f *fixture) hostBolt(seats uint64, edit ...func(*signed.Contract)) (admin, desktops visitor) {
	f.t.Helper()
	return f.people(f.onboard(shopOrder{Document: purchase(f.t, "bolt", 1, "Bolt", seats, edit...)}))
}

func fromDay(day int) func(*signed.Contract) {
	return func(c *signed.Contract) { c.Start = epoch.AddDate(0, 0, day) }
}

// P11, on a customer's own cluster.
func TestPoolFollowsItsContracts(t *testing.T) {
	for shared, star := range map[bool]string{true: "*", false: ""} {
		f := newFixture(t)
		load := func(document string) {
			f.send("POST", "/v1/contracts", apiv1.ContractImport{Document: document}).want(200)
		}
		const format = `{"name":"all","contract":"a","size":0,"follow":true,"shared":%t,"products":{"cad":{}}}`
		file := fmt.Sprintf(format, shared)
		load(purchase(t, "a", 1, "Bolt", 2, expiringIn(100)))
		f.do(request{method: "POST", path: "/v1/pools", body: file}).want(201)
		f.do(request{method: "POST", path: "/v1/pools/all/activate"}).want(200)
		load(purchase(t, "other", 1, "Crane", 9))
		load(purchase(t, "b", 1, "Bolt", 3, withCam, fromDay(10)))
		f.wantPools("all 2" + star)
		f.daysPass(10)
		f.wantPools("all 6" + star)
		f.take("all", "cad", "ann", `,"count":5`).want(201)
		f.take("all", "cad", "bob", "").want(409)
		f.take("all", "cam", "bob", `,"borrow_days":1`).want(409)
		f.take("all", "cam", "bob", "").want(201)
		f.daysPass(200)
		f.wantPools("all 4" + star)

		// The file names only a contract that has left the pool.
		f.do(request{method: "PUT", path: "/v1/pools/all", body: file}).want(200)
		f.wantPools("all 4" + star)
		load(purchase(t, "a", 2, "Bolt", 1))
		f.wantPools("all 5" + star)
	}
}

// P11, U1: a purchase for which a following pool has no room gets a warning.
func TestFullPoolLeavesOutAPurchase(t *testing.T) {
	f := newFixture(t)
	load := func(id string, from, to int) string {
		document := purchase(t, id, 1, "Bolt", 1, func(c *signed.Contract) {
			for i := from; i < to; i++ {
				c.Products[fmt.Sprint("f", i)] = signed.Product{Model: signed.Floating, Quantity: 1}
			}
		})
		response := f.send("POST", "/v1/contracts", apiv1.ContractImport{Document: document}).want(200)
		return strings.Join(into[apiv1.Contract](response).Warnings, "\n")
	}
	load("a", 0, 0)
	pool := `{"name":"all","contract":"a","size":0,"follow":true,"products":{"cad":{}}}`
	f.do(request{method: "POST", path: "/v1/pools", body: pool}).want(201)
	f.do(request{method: "POST", path: "/v1/pools/all/activate"}).want(200)

	if got := load("b", 1, 4000); strings.Contains(got, "leaves out") {
		t.Errorf("the pool has room for 4,000 products, but the warning is %q", got)
	}
	const want = "Pool all follows its contracts, but leaves out this one's seats of f4000, because 4001 products in a " +
		"pool exceed the limit of 4000. Create another pool for them with " +
		"`licet pool create NAME --follow --contract c` and a `--product` flag for each."
	if got := load("c", 4000, 4001); !strings.Contains(got, want) {
		t.Errorf("the warning is %q, want %q", got, want)
	}
}

// P11.
func TestEditEndsFollowing(t *testing.T) {
	for _, echo := range []string{"", `,"follow":true`} {
		f := newFixture(t)
		admin, desktops := f.hostBolt(4)
		if x := into[apiv1.PoolChange](admin.define("PUT", "bolt", 4, echo).want(200)); x.Warnings != nil {
			t.Errorf("an unchanged size gives the warnings %q", x.Warnings)
		}
		if x := into[apiv1.PoolChange](admin.define("PUT", "bolt", 3, echo).want(200)); len(x.Warnings) != 1 {
			t.Errorf("a changed size gives the warnings %q, want one", x.Warnings)
		}
		f.boltBuys("bolt", 2, 3)
		f.boltBuys("bolt", 3, 6)
		desktops.wantSeats(3)
		admin.define("PUT", "bolt", 3, `,"follow":true`).refused(apiv1.CodeInvalid)
		admin.define("PUT", "bolt", 0, `,"follow":true`).want(200)
		desktops.wantSeats(6)
	}
}

// P11: seats in use beyond a reduced contract take no room from other purchases.
func TestReductionLeavesRoomForOtherSeats(t *testing.T) {
	f := newFixture(t)
	_, desktops := f.hostBolt(5)
	held := f.take("bolt", "cad", "ann", `,"count":5`).want(201)
	f.boltBuys("bolt", 2, 1)
	desktops.wantSeats(0)
	f.boltBuys("more", 1, 2)
	desktops.wantSeats(2)
	f.returned(held).want(200)
	f.wantPools("bolt 3*")
}

// M11: a pending revision counts seats differently from the pool's other contract.
func TestRenewalWithOtherTermsGetsAPool(t *testing.T) {
	for _, renewed := range []string{"bolt", "more"} {
		f := newFixture(t)
		admin, desktops := f.hostBolt(2)
		admin.define("PUT", "bolt", 2, `,"shared":true,"restriction":{"exclude_users":["intern"]}`).want(200)
		f.boltBuys("more", 1, 2)
		f.boltBuys(renewed, 2, 3, perPerson, fromDay(30))
		f.daysPass(30)
		desktops.wantSeats(5)
		desktops.seat("", "intern").refused(apiv1.CodeUserBarred)
	}
}

// M11: the customer has divided their seats, and renews under a new id.
func TestSuccessorKeepsTheDivision(t *testing.T) {
	for _, daysUntilOrder := range []int{0, 60} {
		f := newFixture(t)
		admin, desktops := f.hostBolt(5, expiringIn(30))
		admin.define("PUT", "bolt", 3, "").want(200)
		admin.define("POST", "lab", 2, "").want(201)
		admin.ask("POST", "pools/lab/activate", "").want(200)
		f.daysPass(daysUntilOrder)
		f.boltBuys("next", 1, 5, fromDay(30))
		f.daysPass(60)
		f.wantPools("bolt 3, lab 2")
		desktops.wantSeats(5)
	}
}

// M5, M11: following never gives a customer more of a contract than the vendor has sold.
func TestFollowingKeepsToAFixedPool(t *testing.T) {
	f := newFixture(t)
	part := shopOrder{Document: purchase(t, "bolt", 1, "Bolt", 9), Size: 2, Fixed: true}
	part.ValidUntil = new(epoch.AddDate(0, 0, 30))
	first := f.onboard(part)
	admin, desktops := f.people(first)
	admin.define("PUT", "bolt", 0, `,"follow":true`).refused(apiv1.CodePoolFixed)
	f.boltBuys("more", 1, 1)
	f.boltBuys("bolt", 2, 9, withCam, fromDay(5))
	f.daysPass(5)
	desktops.wantSeats(3)
	f.returned(f.fromDesktop(first, "cam", "").want(201))
	f.daysPass(30)
	desktops.wantSeats(1)
	f.fromDesktop(first, "cam", "").refused(apiv1.CodePoolEnded)
}

// M11.
func TestRefundOvertakesTheFirstOrder(t *testing.T) {
	f := newFixture(t)
	if x := f.boltBuys("gone", 2, 5, expiringIn(-20)); len(x.Warnings) != 1 || x.Administrator != nil {
		t.Errorf("want a warning and no sign-in, got %+v", x)
	}
	late := shopOrder{Document: purchase(t, "gone", 1, "Bolt", 5)}
	_, desktops := f.people(f.onboard(late))
	desktops.wantSeats(0)
	f.send("POST", "/v1/customers", late).refused(apiv1.CodeRevisionStale)
	f.boltBuys("bolt", 1, 2)
	desktops.wantSeats(2)
}

// M11, P11: a stored pool that has all of a hosted customer's seats starts to follow, and a smaller one keeps its size.
func TestStoredPoolsFollowAfterAnUpgrade(t *testing.T) {
	f := newFixtureWith(t, rules.Revision6)
	for _, x := range []struct {
		contract, customer string
		size               uint64
	}{{"bolt", "Bolt", 5}, {"part", "Part", 2}} {
		pool := cadPool(x.contract, x.contract, x.size)
		pool.Shared = true
		f.node.propose(t,
			fsmtest.ContractBody(purchase(t, x.contract, 1, x.customer, 5)),
			fsmtest.PoolBody(pool, true), fsmtest.ActivatePoolBody(pool.Name, true),
			fsmtest.TokenBody(x.contract, roles.SiteOperator, &fsmpb.TokenScope{Customer: x.customer}))
	}
	f.node.adoptNewestRules(t)

	for _, document := range []string{purchase(t, "bolt", 2, "Bolt", 9), purchase(t, "part", 2, "Part", 6)} {
		f.send("POST", "/v1/contracts", apiv1.ContractImport{Document: document}).want(200)
	}
	f.wantPools("bolt 9*, part 2*")
}

// C3, M11.
func TestOrderWarnsOfACancelledRenewal(t *testing.T) {
	f := newFixture(t)
	f.hostBolt(2, expiringIn(30))
	f.boltBuys("bolt", 2, 2, fromDay(30))
	if got := f.boltBuys("bolt", 3, 4, fromDay(30)).Warnings; got != nil {
		t.Errorf("an amended renewal gives the warnings %q", got)
	}
	got := f.boltBuys("bolt", 4, 2, expiringIn(10)).Warnings
	if len(got) != 1 || !strings.Contains(got[0], "cancels revision 3") {
		t.Errorf("the warnings are %q, want one about revision 3", got)
	}
}

// P7, P11: buying and dropping products neither voids a reservation nor lets it block another product.
func TestReservationStaysWithItsProduct(t *testing.T) {
	f := newFixture(t)
	admin, desktops := f.hostBolt(6)
	admin.ask("PUT", "pools/bolt", `{"name":"bolt","contract":"bolt","size":6,"shared":true,
		"products":{"cad":{"reservations":[{"name":"boss","seats":4,"users":["boss@acme.example"]}]}}}`).want(200)
	for i, x := range []struct {
		bought     uint64
		unreserved int
	}{{6, 2}, {3, 0}, {0, 0}, {5, 1}} {
		f.boltBuys("bolt", uint64(i+2), x.bought, withCam)
		desktops.wantSeats(x.unreserved)
		f.returned(f.take("bolt", "cam", "ann", "").want(201))
	}
	f.take("bolt", "cad", "boss", `,"count":5`).want(201)
}

// P11.
func TestFollowingPoolTakesFreedSeats(t *testing.T) {
	f := newFixture(t)
	admin, _ := f.hostBolt(6)
	admin.define("POST", "team", 2, "").want(201)
	admin.define("PUT", "bolt", 0, `,"follow":true`).want(200)
	f.wantPools("bolt 4, team 2")
	admin.define("PUT", "team", 1, "").want(200)
	f.wantPools("bolt 5, team 1")
	admin.ask("DELETE", "pools/team", "").want(200)
	f.wantPools("bolt 6")
}

// M11.
func TestRefundInterruptsTheFirstOrder(t *testing.T) {
	for step := range 2 {
		f := newFixture(t)
		first := shopOrder{Document: purchase(t, "gone", 1, "Bolt", 5)}
		f.atStep(step, func() { f.boltBuys("gone", 2, 5, expiringIn(-20)) })
		f.send("POST", "/v1/customers", first).refused(apiv1.CodeOutcomeUnknown)
		_, desktops := f.people(f.onboard(first))
		f.boltBuys("bolt", 1, 2)
		desktops.wantSeats(2)
	}
}

// C5: a purchase for a later period follows a refund before any Expire command.
func TestLaterPurchaseDoesNotKeepRefundedSeats(t *testing.T) {
	f := newFixture(t)
	f.hostBolt(2)
	f.boltBuys("more", 1, 1)
	for _, user := range []string{"ann", "bob", "cid"} {
		f.take("bolt", "cad", user, "").want(201)
	}
	f.boltBuys("bolt", 2, 2, expiringIn(-20))
	if x := f.boltBuys("bolt", 3, 2, fromDay(90)); x.Pools[0].Use.Used != 1 {
		t.Errorf("%d seats are in use, want 1", x.Pools[0].Use.Used)
	}
}
