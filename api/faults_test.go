package api_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/licet/licet/api"
	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/fsmpb"
)

// nodeCodes are the error codes that a node can return.
var nodeCodes = []string{
	"no_leader", "overloaded", "clock_skew", "not_ready", "shutting_down", "outcome_unknown", "index_timeout", "timeout",
	"member_not_found", "member_refused", "gossip_plain", "rotation_incomplete", "unsupported",
	"signing_key_limit_reached",
	"leader_only", "wrong_cluster", "backup_invalid", "idempotency_mismatch", "storage_failed", "seats_at_risk",
}

// Every documented node error reaches the caller unchanged.
func TestNodeErrors(t *testing.T) {
	eachSample(t, func(t *testing.T, f *fixture, op operation, sample request) {
		if op.OperationID == "getProfile" || op.OperationID == "getStatus" {
			t.Skip("it asks the node for nothing that can fail")
		}
		for status, codes := range problemsOf(op.Operation) {
			for _, code := range codes {
				if !slices.Contains(nodeCodes, code) {
					continue
				}
				f.node.fail = fmt.Errorf("propose: %w", codedError{
					code: code, text: "the queue holds 4096 of 4096", after: 1500 * time.Millisecond,
				})
				a := f.do(sample)
				if p := a.refused(apiv1.Code(code)); p.Next != "Do something." || p.Detail != "The queue holds 4096 of 4096." {
					t.Errorf("problem for %s = %+v, want the node's own sentence and advice", code, p)
				}
				if after := a.header.Get("Retry-After"); (status == "503") != (after == "2") {
					t.Errorf("%s: Retry-After is %q", code, after)
				}
			}
		}
	})
}

// An unexpected error gives status 500, and its text goes only to the log.
func TestNodeFaults(t *testing.T) {
	eachSample(t, func(t *testing.T, f *fixture, op operation, sample request) {
		f.node.fail, f.node.calls = errors.New("disk secret"), nil
		a := f.do(sample)
		switch {
		case a.status < 300:
			if len(f.node.calls) > 0 && f.node.calls[len(f.node.calls)-1] == "propose" {
				t.Errorf("%s: status %d", a, a.status)
			}
		case op.OperationID == "getReadiness":
			a.refused(apiv1.CodeNotReady)
		default:
			a.refused(apiv1.CodeInternal)
			if !strings.Contains(f.log.String(), "disk secret") || !strings.Contains(f.log.String(), a.header.Get("Licet-Request-Id")) {
				t.Error("the log does not have the reason under the request id")
			}
		}
	})
}

// A panic gives one response with status 500, and is logged with its stack.
func TestPanics(t *testing.T) {
	eachSample(t, func(t *testing.T, f *fixture, op operation, sample request) {
		if slices.Contains([]string{"getHealth", "getDocument", "getProfile", "getLoginProvider"}, op.OperationID) {
			t.Skip("it does not ask the node")
		}
		f.node.panics = true
		f.do(sample).refused(apiv1.CodeInternal)
		log := f.log.String()
		if strings.Count(log, "a handler panicked") != 1 || !strings.Contains(log, "secret") || !strings.Contains(log, "goroutine") {
			t.Errorf("log: %s", log)
		}
		f.node.panics = false
		if a := f.do(sample); a.status >= 300 {
			t.Errorf("afterwards: %d %s", a.status, a.body)
		}
	})
}

// E2: a write that times out has an unknown outcome. A read that times out is a plain timeout.
func TestDeadlines(t *testing.T) {
	for _, op := range operationsToTry(t) {
		waits := problemsOf(op.Operation)["504"] != nil && op.OperationID != "getProfile"
		if !waits {
			continue
		}
		t.Run(op.OperationID, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) { checkDeadline(t, op) })
		})
	}
}

func checkDeadline(t *testing.T, op operation) {
	want := apiv1.CodeTimeout
	if slices.Contains(problemsOf(op.Operation)["504"], "outcome_unknown") {
		want = apiv1.CodeOutcomeUnknown
	}
	// These operations read before they write: the cluster id, a directory's accounts or a
	// person's seats. A backup without the private key doesn't write at all.
	readsFirst := []string{
		"putContract", "addCustomer", "createInstance", "resizeInstance", "getBackup", "returnMyLease", "leaveMyTicket", "forgetPerson",
		"removeCustomer", "replaceInstanceKey", "configure", "blockPerson", "blockDormant",
	}
	if slices.Contains(readsFirst, op.OperationID) || isScim(op.path) {
		want = apiv1.CodeTimeout
	}
	f, samples := op.fixture(t)
	f.node.hang = true
	began := time.Now()
	f.do(samples[op.OperationID].with("Licet-Timeout-Ms", "20")).refused(want)
	if took := time.Since(began); took > 20*time.Millisecond {
		t.Errorf("it took %s, not the caller's 20 ms", took)
	}
}

// The caller's deadline never extends the server's.
func TestDeadlineIsBounded(t *testing.T) {
	f := newFixture(t)
	var err error
	f.handler, err = api.New(api.Options{
		Node: f.node, Tokens: []api.Token{api.NewRootToken("operator", token)}, RequestTimeout: 50 * time.Millisecond,
	})
	if err != nil {
		t.Fatal(err)
	}
	f.node.hang = true
	f.do(request{method: "GET", path: "/v1/settings"}.with("Licet-Timeout-Ms", "3600000")).refused(apiv1.CodeTimeout)
}

// A cluster that is not initialised says so, for both reads and writes.
func TestNotInitialised(t *testing.T) {
	if testing.Short() {
		t.Skip("long: tries every route")
	}
	full, all := newSampleFixture(t)
	for _, op := range operations() {
		if !slices.Contains(problemsOf(op.Operation)["503"], "not_initialised") {
			continue
		}
		f := newBareFixture(t)
		f.issued = full.issued
		if op.OperationID == "getReadiness" {
			f.node.fail = codedError{code: "not_initialised", text: "no identity yet"}
		}
		f.do(all[op.OperationID]).refused(apiv1.CodeNotInitialised)
	}
}

// Some refusals of the state machine apply to every write.
func TestRefusalsOfEveryWrite(t *testing.T) {
	eachSample(t, func(t *testing.T, f *fixture, op operation, sample request) {
		if !slices.Contains(problemsOf(op.Operation)["422"], "idempotency_mismatch") || op.OperationID == "restoreBackup" {
			t.Skip("no write of the state")
		}
		// E1: reuse the id for a different request.
		first := request{method: "PATCH", path: "/v1/settings", body: `{"request_limit":4000}`}
		if sample.usual != "" {
			first = request{method: "POST", path: "/v1/leases/3/return", body: `{"handle":"ended"}`, usual: sample.usual}
		}
		id := "used"
		if op.Tags[0] == "uses" { // they have ids of their own (rule X3)
			first, id = useRequest("tokens", "ann", ""), datedID(epoch, 1)
		}
		f.do(first.with("Idempotency-Key", id)).want(200)
		p := f.do(sample.with("Idempotency-Key", id)).refused(apiv1.CodeIdempotencyMismatch)
		if p.Facts["request_id"] != apiv1.Text(id) {
			t.Errorf("facts %v", p.Facts)
		}
		f.node.refuse = &fsmpb.Refusal{Code: "superseded", Facts: []*fsmpb.Fact{
			{Name: "stamped", Value: &fsmpb.Fact_Number{Number: 3}}, {Name: "landed", Value: &fsmpb.Fact_Number{Number: 4}},
		}}
		if a := f.do(sample); a.refused(apiv1.CodeSuperseded).Facts["landed"] != apiv1.Number(4) || a.header.Get("Retry-After") != "1" {
			t.Errorf("superseded: %s", a.body)
		}
		// A node of another version may have different limits.
		f.node.refuse = &fsmpb.Refusal{Code: "invalid", Hint: "name: it is too long"}
		f.do(sample).refused(apiv1.CodeInvalid)
	})
}

const newerCodeTest = "TestNewerCode"

// An unknown code from a newer node is passed on with status 409 and its facts.
func TestNewerCode(t *testing.T) {
	f, all := newSampleFixture(t)
	f.node.refuse = &fsmpb.Refusal{Code: "from_the_future", Facts: []*fsmpb.Fact{{Name: "max", Value: &fsmpb.Fact_Number{Number: 5}}}}
	a := f.do(all["createInstance"]).want(409)
	if p := a.problem(); p.Code != "from_the_future" || p.Facts["max"] != apiv1.Number(5) || p.Title != "From the future" {
		t.Errorf("problem = %+v, want the code from_the_future with its title and max=5", p)
	}
}

// License keys are signed after the write. A signing error must not look like a failed write (E2).
func TestSigningFails(t *testing.T) {
	f, all := newSampleFixture(t)
	f.node.signFail = errors.New("no key here")
	sample := all["createInstance"].with("Idempotency-Key", "once")
	a := f.do(sample)
	a.refused(apiv1.CodeOutcomeUnknown)
	if a.header.Get("Idempotency-Key") != "once" || a.header.Get("Location") != "" {
		t.Errorf("headers %v", a.header)
	}
	f.node.signFail = nil
	b := f.do(sample).want(201)
	if x := into[apiv1.Instance](b); x.Serial != 2 || x.Key == "" || b.header.Get("Licet-Repeated") != "true" {
		t.Errorf("the repeat: %s", b.body)
	}
}
