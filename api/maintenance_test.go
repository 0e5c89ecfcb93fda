package api_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/licet/licet/api/apiv1"
)

const twoRigs = `{"name":"a","values":{"site":"lyon"}},{"name":"b","values":{"site":"paris"}}`

// addSampleOutage adds what the sample of an operation needs, if it cancels a window or reports a fault.
func (f *fixture) addSampleOutage(operation string, all map[string]request) {
	f.t.Helper()
	sample := all[operation]
	switch operation {
	case "cancelMaintenance":
		window := into[apiv1.PoolChange](f.do(all["planMaintenance"]).want(200)).Pool.Maintenance[0]
		sample.path = fmt.Sprint("/v1/pools/design/maintenance/", window.ID)
	case "reportFault":
		f.pool(fmt.Sprintf(labPool, 2, twoRigs))
		ci := f.token(`"name":"ci","role":"client","pools":["*"],"reports_faults":true`)
		sample.usual = ci.Token
		f.takeRig(ci.Token, "a")
		f.awaitUse(ci.ID, epoch.UnixMilli()) // some tests require that the state stands still
	}
	all[operation] = sample
}

func (f *fixture) takeRig(token, seat string) *apiv1.Lease {
	f.t.Helper()
	body := `{"pool":"lab","product":"rig","user":"ci","client":"runner","seat":"` + seat + `"}`
	granted := f.do(request{method: "POST", path: "/v1/checkouts", usual: token, body: body}).want(201)
	return into[apiv1.CheckoutDone](granted).Lease
}

func (f *fixture) plan(pool string, plan apiv1.MaintenancePlan) *reply {
	return f.send("POST", "/v1/pools/"+pool+"/maintenance", plan)
}

// V14: the holders of a license are warned for a day, and keep their seats. New requests wait.
func TestMaintenanceOfLicenses(t *testing.T) {
	f := newSeatsFixture(t)
	f.pool(`{"name":"design","contract":"acme","size":3,"products":{"cad":{}},"queue_limit":5,"ttl_max":200000}`)
	from, until := epoch.Add(25*time.Hour), epoch.Add(27*time.Hour)
	f.plan("design", apiv1.MaintenancePlan{From: &from, Until: until, Reason: "server move"}).want(200)

	ann := into[apiv1.CheckoutDone](f.take("design", "cad", "ann", `,"ttl":200000`).want(201)).Lease
	if ann.Maintenance != nil {
		t.Errorf("25 hours beforehand, the lease has %+v", ann.Maintenance)
	}
	warning := func(at time.Time) *apiv1.Maintenance {
		f.node.setNow(at)
		renewed := f.send("POST", fmt.Sprint("/v1/leases/", ann.ID, "/renew"), apiv1.Held{Handle: ann.Handle})
		return into[apiv1.Renewed](renewed.want(200)).Maintenance
	}
	if x := warning(epoch.Add(time.Hour)); x == nil || !x.From.Equal(from) || x.Reason != "server move" {
		t.Errorf("24 hours beforehand, the renewal has %+v", x)
	}
	if into[apiv1.CheckoutDone](f.take("design", "cad", "bob", "").want(201)).Lease.Maintenance == nil {
		t.Error("24 hours beforehand, a checkout has no warning")
	}

	f.node.setNow(from)
	f.take("design", "cad", "cid", "").refused(apiv1.CodeSeatOutOfService)
	ticket := into[apiv1.CheckoutDone](f.take("design", "cad", "cid", `,"queue":true`).want(202)).Ticket
	if ticket.OutOfService != "server move" || !ticket.OutOfServiceUntil.Equal(until) {
		t.Errorf("the ticket is %+v", ticket)
	}
	if x := warning(from); x == nil || !x.InProgress {
		t.Errorf("during the window, the renewal has %+v", x)
	}
	if x := warning(until); x != nil {
		t.Errorf("after the window, the renewal has %+v", x)
	}
}

// V14: only the jobs on matching rigs are warned, and a client token doesn't learn the selection.
func TestMaintenanceOfRigs(t *testing.T) {
	f := newSeatsFixture(t)
	f.pool(fmt.Sprintf(labPool, 2, twoRigs))
	plan := apiv1.MaintenancePlan{
		From: new(epoch.Add(time.Hour)), Until: epoch.Add(2 * time.Hour), Reason: "rewiring",
		Where: map[string]string{"site": "lyon"},
	}
	window := into[apiv1.PoolChange](f.plan("lab", plan).want(200)).Pool.Maintenance[0]
	ci := f.token(`"name":"ci","role":"client","pools":["lab"]`).Token
	if a, b := f.takeRig(ci, "a").Maintenance, f.takeRig(ci, "b").Maintenance; a == nil || a.Where != "" || b != nil {
		t.Errorf("the job on a is told %+v, and the one on b %+v", a, b)
	}
	pool := f.do(request{method: "GET", path: "/v1/pools/lab", usual: ci}).want(200)
	if strings.Contains(string(pool.body), "lyon") {
		t.Errorf("a client token sees %s", pool.body)
	}
	f.get("/v1/pools/lab/undo").refused(apiv1.CodeNotUndoable)

	cancel := request{method: "DELETE", path: fmt.Sprint("/v1/pools/lab/maintenance/", window.ID)}
	if left := into[apiv1.PoolChange](f.do(cancel).want(200)).Pool.Maintenance; left != nil {
		t.Errorf("after the cancellation, the pool has %+v", left)
	}
	f.do(cancel).refused(apiv1.CodeInvalid)
	f.do(request{method: "DELETE", path: "/v1/pools/nope/maintenance/1"}).refused(apiv1.CodePoolNotFound)
	f.plan("nope", plan).refused(apiv1.CodePoolNotFound)
	plan.Where["site"] = "nantes"
	f.plan("lab", plan).refused(apiv1.CodeSeatNotFound)
}

// V15: a job may report only its own rig, and an operator can undo that.
func TestReportingAFault(t *testing.T) {
	f := newSeatsFixture(t)
	f.pool(fmt.Sprintf(labPool, 2, twoRigs))
	ci := f.token(`"name":"ci","role":"client","pools":["lab"],"reports_faults":true`)
	other := f.token(`"name":"other","role":"client","pools":["lab"]`).Token
	f.takeRig(ci.Token, "a")
	f.takeRig(other, "b")
	report := func(token, pool, seat string) *reply {
		body := `{"seat":"` + seat + `","reason":"no fan"}`
		return f.do(request{method: "POST", path: "/v1/pools/" + pool + "/faults", usual: token, body: body})
	}
	report(other, "lab", "b").refused(apiv1.CodeFaultNotAllowed)
	report(ci.Token, "lab", "b").refused(apiv1.CodeFaultNotAllowed)
	report("", "nope", "a").refused(apiv1.CodePoolNotFound)

	if got := string(report(ci.Token, "lab", "a").want(200).body); strings.Contains(got, "lyon") || !ci.ReportsFaults {
		t.Errorf("the response is %s, and the token %+v", got, ci)
	}
	f.askRig(`,"seat":"a"`).refused(apiv1.CodeSeatOutOfService)
	if undo := into[apiv1.PoolUndo](f.get("/v1/pools/lab/undo").want(200)); undo.Changes[0].Before != "no fan" {
		t.Errorf("the undo is %+v", undo)
	}

	// V12: no other pool gets the rig while the job has it.
	f.do(request{method: "DELETE", path: "/v1/pools/lab?force=true"}).want(200)
	renamed := strings.ReplaceAll(fmt.Sprintf(labPool, 2, twoRigs), "lab", "bench")
	f.do(request{method: "POST", path: "/v1/pools", body: renamed}).refused(apiv1.CodeSeatNameInUse)
}

// K7: of several tickets of one user and host, the explanation is about the one that is named.
func TestExplainingOneTicket(t *testing.T) {
	f := newSeatsFixture(t)
	f.pool(fmt.Sprintf(labPool, 2, `{"name":"a"},{"name":"b","out_of_service":"broken"}`))
	f.takeRig("", "a")
	queue := func(seat string) uint64 {
		return into[apiv1.CheckoutDone](f.askRig(`,"queue":true,"seat":"` + seat + `"`).want(202)).Ticket.ID
	}
	explain := func(user string, ticket uint64) apiv1.Explanation {
		ask := apiv1.Checkout{Pool: "lab", Product: "rig", User: user, Client: "runner"}
		path := fmt.Sprint("/v1/checkouts/explain?ticket=", ticket)
		return into[apiv1.Explanation](f.send("POST", path, ask).want(200))
	}

	codes := map[uint64]apiv1.Code{queue("a"): apiv1.CodeSeatInUse, queue("b"): apiv1.CodeSeatOutOfService}
	for id, want := range codes {
		if x := explain("ci", id); x.Ticket.ID != id || x.WaitsFor[0].Code != want {
			t.Errorf("ticket %d is explained as %+v, which waits for %+v", id, x.Ticket, x.WaitsFor)
		}
		if x := explain("eve", id); x.Ticket != nil {
			t.Errorf("eve is told of %+v", x.Ticket)
		}
	}
	if x := explain("ci", 99); x.Ticket != nil {
		t.Errorf("an unknown ticket is taken for %+v", x.Ticket)
	}
}

// V12.
func TestEqualRigsInTwoPools(t *testing.T) {
	f := newSeatsFixture(t)
	f.pool(fmt.Sprintf(labPool, 2, twoRigs))
	bench := strings.ReplaceAll(fmt.Sprintf(labPool, 2, twoRigs), "lab", "bench")
	warnings := func(method, path string, status int) string {
		change := into[apiv1.PoolChange](f.do(request{method: method, path: path, body: bench}).want(status))
		return fmt.Sprint(change.Warnings)
	}
	if got := warnings("POST", "/v1/pools", 201); !strings.Contains(got, "Pool lab also has a seat a") {
		t.Errorf("the new pool's warnings are %s", got)
	}
	if got := warnings("PUT", "/v1/pools/bench", 200); got != "[]" {
		t.Errorf("a later change's warnings are %s", got)
	}
}
