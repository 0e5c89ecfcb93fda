package api_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/licet/licet/api/apiv1"
)

const labPool = `{"name":"lab","contract":"own:lab","size":%d,"queue_limit":5,"products":{"rig":{}},"seats":[%s]}`

func (f *fixture) askRig(more string) *reply {
	return f.do(request{
		method: "POST", path: "/v1/checkouts",
		body: `{"pool":"lab","product":"rig","user":"ci","client":"runner"` + more + `}`,
	})
}

// V6, V7, V8: a job gets the name and the values of its seat with a checkout, a claim and a bulk, and lists show the name.
func TestNamedSeats(t *testing.T) {
	f := newSeatsFixture(t)
	const a, b = `{"name":"a","values":{"address":"192.0.2.5"}}`, `{"name":"b","out_of_service":"broken"}`
	f.do(request{method: "POST", path: "/v1/pools", body: fmt.Sprintf(labPool, 2, a+","+b)}).want(201)
	check := func(what string, l *apiv1.Lease, values map[string]string) {
		t.Helper()
		if diff := cmp.Diff(&[]apiv1.LentSeat{{Number: 1, Name: "a", Values: values}}, l.OwnSeats); diff != "" || l.Job != "nightly" {
			t.Errorf("%s, job %q: %s", what, l.Job, diff)
		}
	}
	const job = `,"job":"nightly"`
	values := map[string]string{"address": "192.0.2.5"}
	first := into[apiv1.CheckoutDone](f.askRig(job).want(201)).Lease
	check("checkout", first, values)
	f.askRig(`,"seat":"a"`).want(409).refused(apiv1.CodeSeatInUse)
	f.askRig(`,"seat":"2"`).want(409).refused(apiv1.CodeSeatOutOfService)
	f.askRig(`,"seat":"c"`).want(404).refused(apiv1.CodeSeatNotFound)
	f.do(request{method: "PUT", path: "/v1/pools/lab", body: fmt.Sprintf(labPool, 1, b)}).want(409).refused(apiv1.CodeSeatNameInUse)
	if x := into[apiv1.CheckoutDone](f.askRig(`,"seat":"b","queue":true`).want(202)).Ticket; x.Seat != "b" || x.OutOfService != "broken" {
		t.Errorf("ticket = %+v, want one for resource b, out of service as \"broken\"", x)
	}
	ticket := into[apiv1.CheckoutDone](f.askRig(job + `,"seat":"a","queue":true`).want(202)).Ticket

	ended := into[apiv1.LeaseEnded](f.do(request{method: "DELETE", path: fmt.Sprint("/v1/leases/", first.ID)}).want(200))
	listed := into[apiv1.LeaseList](f.do(request{method: "GET", path: "/v1/leases?pool=lab"}).want(200)).Leases[0]
	check("list", &listed, nil)
	if ended.HeldUntil == nil || !ended.HeldUntil.Equal(first.Ends) || !listed.Revoked {
		t.Errorf("revocation and lease = %+v, %+v, want it revoked and held until %s", ended, listed, first.Ends)
	}
	f.do(request{method: "DELETE", path: fmt.Sprint("/v1/leases/", first.ID, "?force=true")}).want(200)
	claimed := into[apiv1.CheckoutDone](f.do(request{
		method: "POST", path: fmt.Sprint("/v1/tickets/", ticket.ID, "/claim"),
		body: `{"handle":"` + ticket.Handle + `"}`,
	}).want(201)).Lease
	check("claim", claimed, values)
	bulk := fmt.Sprintf(`{"items":[{"check_in":{"lease":%d,"handle":%q}},{"checkout":{"pool":"lab","product":"rig","user":"ci","client":"runner"%s}}]}`,
		claimed.ID, claimed.Handle, job)
	check("bulk", into[apiv1.BulkDone](f.do(request{method: "POST", path: "/v1/bulk", body: bulk}).want(200)).Results[1].Lease, values)
}

// V9: only a caller who may list the rigs learns which values exist.
func TestSelectionByValues(t *testing.T) {
	f := newSeatsFixture(t)
	const rigs = `{"name":"a","values":{"bus":"usb"}},{"name":"b","values":{"bus":"can,wifi"}}`
	f.do(request{method: "POST", path: "/v1/pools", body: fmt.Sprintf(labPool, 2, rigs)}).want(201)
	l := into[apiv1.CheckoutDone](f.askRig(`,"where":{"Bus":"wifi,can"}`).want(201)).Lease
	if (*l.OwnSeats)[0].Name != "b" {
		t.Errorf("got %+v, want rig b", *l.OwnSeats)
	}
	x := into[apiv1.CheckoutDone](f.askRig(`,"where":{"bus":"can"},"queue":true`).want(202)).Ticket
	if x.Where != "bus=can" {
		t.Errorf("ticket = %+v, want one for bus=can", x)
	}

	ci := f.token(`"name":"ci","role":"client","pools":["lab"]`).Token
	const body = `{"pool":"lab","product":"rig","user":"ci","client":"runner","where":%s}`
	for _, path := range []string{"/v1/checkouts", "/v1/checkouts/explain"} {
		for token, want := range map[string]bool{"": true, ci: false} {
			asked := request{method: "POST", path: path, usual: token, body: fmt.Sprintf(body, `{"bus":"lin"}`)}
			text := string(f.do(asked).body)
			if !strings.Contains(text, "no seat with bus=lin") || strings.Contains(text, "bus=usb") != want {
				t.Errorf("%s should name the values: %v, but says %s", path, want, text)
			}
		}
	}
	for _, where := range []string{
		`{"bus":""}`, `{"bus":null}`, `{"bus":1}`, `{"a=b":"c"}`, `{"bus":" , "}`, `"bus=can"`,
	} {
		f.do(request{method: "POST", path: "/v1/checkouts", faulty: true, body: fmt.Sprintf(body, where)}).want(400)
	}
}
