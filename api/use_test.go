package api_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/signed"
)

// exports makes a contract grant 100 uses a month, with an overdraft of 10.
func exports(c *signed.Contract) {
	c.Products = map[string]signed.Product{"export": {Model: signed.Counted}}
	c.Uses = map[string]signed.Allowance{"export": {Quantity: 100, Overdraft: 10, Every: signed.EveryMonth}}
}

func useRequest(pool, user, more string) request {
	body := fmt.Sprintf(`{"pool":%q,"product":"export","user":%q,"client":"ws"%s}`, pool, user, more)
	return request{method: "POST", path: "/v1/uses", body: body}
}

func settlement(reservation string, count int) request {
	body := fmt.Sprintf(`{"reservation":%q,"count":%d}`, reservation, count)
	return request{method: "POST", path: "/v1/uses/settle", body: body}
}

// datedID returns a version 7 UUID.
func datedID(at time.Time, n int) string {
	return fmt.Sprintf("%08x-%04x-7000-8000-%012x", at.UnixMilli()>>16, at.UnixMilli()&0xffff, n)
}

// addSampleUses adds a counted product to the pool "tokens", with a reservation for the sample of settleUses.
func (f *fixture) addSampleUses(all map[string]request) {
	f.t.Helper()
	f.token(`"name":"admin","role":"site-operator","customer":"Acme SA"`) // which makes the customer a hosted one
	f.putContract("exports", 1, nil, exports)
	pool := into[apiv1.Pool](f.get("/v1/pools/tokens").want(200)).Definition
	pool.MoreContracts, pool.Products["export"] = []string{"exports"}, apiv1.PoolProduct{}
	f.send("PUT", "/v1/pools/tokens", pool).want(200)

	reserved := into[apiv1.UsesDone](f.do(useRequest("tokens", "ann", `,"count":5,"reserve":true`)).want(200))
	all["settleUses"] = settlement(reserved.Reservation, 1)
}

// exportPool opens a pool with a contract of its own name.
func (f *fixture) exportPool(name, more string, edit ...func(*signed.Contract)) {
	f.t.Helper()
	f.putContract(name, 1, nil, append([]func(*signed.Contract){exports}, edit...)...)
	f.pool(fmt.Sprintf(`{"name":%q,"contract":%[1]q,"size":1,"products":{"export":{}}%s}`, name, more))
}

// X1 to X4: every response has the same balance.
func TestUsesFromRequestToBill(t *testing.T) {
	f := newFixture(t)
	f.exportPool("plan", "")
	reserve := useRequest("plan", "ann", `,"count":50,"reserve":true`).with("Idempotency-Key", datedID(epoch, 1))
	reservation := into[apiv1.UsesDone](f.do(reserve).want(200)).Reservation
	if again := into[apiv1.UsesDone](f.do(reserve).want(200)); again.Reservation != reservation {
		t.Errorf("the retry has the reservation %q, want %q", again.Reservation, reservation)
	}
	f.do(settlement(reservation, 30)).want(200)
	f.do(settlement(reservation, 30)).refused(apiv1.CodeReservationEnded)

	dryRun := useRequest("plan", "bob", `,"count":1`)
	dryRun.path += "?dry_run=true"
	f.do(dryRun).want(200)
	done := into[apiv1.UsesDone](f.do(useRequest("plan", "bob", `,"count":74`)).want(200))
	f.do(useRequest("plan", "bob", `,"count":7`)).refused(apiv1.CodeUsesExhausted)

	ask := apiv1.Checkout{Product: "export", User: "ann", Client: "ws"}
	explained := into[apiv1.Explanation](f.send("POST", "/v1/checkouts/explain", ask).want(200))
	contract := into[apiv1.Contract](f.get("/v1/contracts/plan").want(200))
	for _, b := range []*apiv1.UseBalance{&done.Balance, explained.Balance, contract.Products["export"].Balance} {
		if b.Used != 104 || b.Left != 0 || b.Overage != 4 || b.OverdraftLeft != 6 || b.Reserved != 0 {
			t.Errorf("balance = %+v, want 104 used, 4 of them from the overdraft of 10", b)
		}
	}

	f.node.setNow(epoch.AddDate(0, 1, 0))
	bill := into[apiv1.ContractUsage](f.get("/v1/contracts/plan/usage?month=2026-06").want(200))
	if line := bill.Uses["export"]; line.Used != 104 || line.Overage != 4 {
		t.Errorf("bill = %+v, want 104 used with an overage of 4", line)
	}

	var entries string
	for _, x := range into[apiv1.UseReport](f.get("/v1/uses?by=user&names=true&from=2026-06-01T00:00:00Z")).Entries {
		entries += fmt.Sprintln(x.Of, x.Used, x.Overage, x.Denied)
	}
	if want := "ann 30 0 0\nbob 74 4 1\n"; entries != want {
		t.Errorf("the report has %q, want %q", entries, want)
	}
	f.get("/v1/uses?customer=nobody").refused(apiv1.CodeCustomerNotFound)
}

// X6: a pool without seats is not in trouble.
func TestPoolOfUsesLacksNoSeats(t *testing.T) {
	f := newFixture(t)
	f.exportPool("plan", "")
	use := into[apiv1.Pool](f.get("/v1/pools/plan").want(200)).Use
	if x := use.Products["export"]; !x.Counted || x.Dropped || x.NoneFree+x.LimitedBy+use.LimitedBy != "" {
		t.Errorf("use = %+v, want a counted product without any reason", use)
	}
	f.take("plan", "export", "ann", "").refused(apiv1.CodeProductCounted)
}

// X3.
func TestRequestIDsOfUses(t *testing.T) {
	f := newFixture(t)
	f.exportPool("plan", "")
	f.do(useRequest("plan", "ann", "")).want(200)
	f.node.setNow(epoch.Add(2 * time.Hour))
	f.do(useRequest("plan", "ann", "")).want(200)

	for _, r := range []request{useRequest("plan", "ann", ""), settlement("secret", 1)} {
		f.do(r.with("Idempotency-Key", "order-17")).refused(apiv1.CodeInvalid)
		f.do(r.with("Idempotency-Key", datedID(epoch, 1))).refused(apiv1.CodeRequestTooOld)
		f.do(r.with("Idempotency-Key", datedID(epoch.Add(3*time.Hour), 1))).refused(apiv1.CodeRequestTooNew)
	}
}

// X2.
func TestRefusalsOfUses(t *testing.T) {
	f, _ := newSampleFixture(t)
	denied := func(code apiv1.Code, pool, user, more string) {
		t.Helper()
		f.do(useRequest(pool, user, more)).refused(code)
	}
	anyPool := request{method: "POST", path: "/v1/uses", body: `{"product":"export","user":"ann","client":"ws"}`}
	f.do(anyPool).refused(apiv1.CodeNoPool)
	denied(apiv1.CodePoolNotFound, "plan", "ann", "")
	denied(apiv1.CodeProductNotInPool, "design", "ann", "")
	ofSeats := apiv1.Use{Product: "cad", User: "ann", Client: "ws"}
	f.send("POST", "/v1/uses", ofSeats).refused(apiv1.CodeProductNotCounted)

	const limits = `,"limits":[{"name":"all","product":"export","uses":3,"each":"person"}]`
	f.exportPool("plan", `,"restriction":{"exclude_users":["eve"]}`+limits,
		func(c *signed.Contract) { c.Updates = map[string]time.Time{"export": epoch} })
	for _, count := range []string{"0", "-1", "1.5", "1000000001", "18446744073709551616"} {
		if a := f.do(useRequest("plan", "ann", `,"count":`+count).bad()); a.status != 400 && a.status != 422 {
			t.Errorf("a count of %s gets the status %d", count, a.status)
		}
	}
	denied(apiv1.CodeUserBarred, "plan", "eve", "")
	denied(apiv1.CodeUseLimitReached, "plan", "ann", `,"count":4`)
	denied(apiv1.CodeReleaseNotCovered, "plan", "ann", `,"released":"2027-01-01T00:00:00Z"`)
	f.do(useRequest("plan", "ann", "").with("Licet-Prove", "true")).refused(apiv1.CodeProofUnavailable)
	f.send("POST", "/v1/people/block", apiv1.PersonName{Name: "left"}).want(200)
	denied(apiv1.CodePersonBlocked, "plan", "left", "")

	f.exportPool("bolt", "", func(c *signed.Contract) { c.Customer = "Bolt" })
	f.token(`"name":"admin","role":"site-operator","customer":"Bolt"`)
	f.do(anyPool).refused(apiv1.CodeProductAmbiguous)
	f.do(request{method: "POST", path: "/v1/customers/Bolt/suspend", body: `{}`}).want(200)
	denied(apiv1.CodeCustomerSuspended, "bolt", "ann", "")

	f.putContract("plan", 2, nil, sampleProducts)
	denied(apiv1.CodeProductNotGranted, "plan", "ann", "")
	f.do(request{method: "POST", path: "/v1/pools/plan/deactivate"}).want(200)
	denied(apiv1.CodePoolInactive, "plan", "ann", "")

	f.exportPool("closed", "")
	f.plan("closed", apiv1.MaintenancePlan{Until: epoch.Add(time.Hour), Reason: "upgrade"}).want(200)
	denied(apiv1.CodeSeatOutOfService, "closed", "ann", "")

	f.exportPool("later", "")
	f.exportPool("brief", `,"valid_until":"2026-06-02T00:00:00Z"`)
	f.exportPool("short", "", func(c *signed.Contract) { c.Expiry, c.GraceDays = epoch.AddDate(0, 0, 1), 0 })
	f.exportPool("future", "", func(c *signed.Contract) { c.Start = epoch.AddDate(0, 1, 0) })
	denied(apiv1.CodeContractNotStarted, "future", "ann", "")
	f.node.setNow(epoch.AddDate(0, 0, 2))
	denied(apiv1.CodePoolEnded, "brief", "ann", "")
	denied(apiv1.CodeContractEnded, "short", "ann", "")

	// TestReservationsAreBounded in fsm/uses reaches this bound.
	f.node.refuse = refusals.New(refusals.UseCapacityReached, "what", "open reservations", "max", uint64(100_000))
	denied(apiv1.CodeUseCapacityReached, "later", "ann", "")
}
