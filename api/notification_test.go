package api_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/notices"
)

// post queues notices for delivery as the leader would. note records a delivery attempt.
func (f *fixture) post(cmd *fsmpb.PostNotices) {
	f.t.Helper()
	err := f.node.ProposeBody(f.t.Context(), &fsmpb.Body{Kind: &fsmpb.Body_PostNotices{PostNotices: cmd}})
	if err != nil {
		f.t.Fatal(err)
	}
}

func (f *fixture) note(delivery uint64, a notices.Attempt) {
	f.t.Helper()
	if err := f.node.ProposeBody(f.t.Context(), a.Command(delivery)); err != nil {
		f.t.Fatal(err)
	}
}

// Operators can follow the delivery of notices.
func TestDeliveries(t *testing.T) {
	f := newFixture(t)
	hook := apiv1.WebhookDefinition{URL: "https://hooks.acme.example/a", Kinds: []string{"node_lost"}}
	w := into[apiv1.Webhook](f.send("PUT", "/v1/webhooks/ops", hook).want(200))
	if w.Name != "ops" || w.URL != "https://hooks.acme.example" || len(w.Kinds) != 1 {
		t.Errorf("webhook = %+v, want ops with one kind, and only the host of its URL", w)
	}
	f.do(request{method: "PATCH", path: "/v1/settings", body: `{"operator_address":"ops@acme.example"}`}).want(200)
	f.post(&fsmpb.PostNotices{Nodes: []*fsmpb.NodeSubject{{Node: "lyon", LostMs: 1_700_000_000_000}}})
	lost := into[apiv1.NoticeList](f.get("/v1/notices").want(200)).Notices[0]
	if lost.Kind != "node_lost" || lost.Node != "lyon" || lost.Address != "ops@acme.example" || lost.Since == nil ||
		lost.Ends != nil || !strings.Contains(lost.Detail, "lyon since 2023-11-14 22:13 UTC") {
		t.Errorf("notification = %+v, want node_lost about lyon to ops@acme.example, with a start and no end", lost)
	}
	f.note(1, notices.Attempt{FailedPermanently: true, Reason: "no such address"})
	f.note(2, notices.Attempt{Reason: "it answers 503"})
	list := into[apiv1.DeliveryList](f.get("/v1/deliveries?limit=1").want(200))
	d := list.Deliveries[0]
	if list.Next != 1 || d.State != "dead" || d.Address != "ops@acme.example" || d.Reason != "no such address" ||
		d.Done == nil || d.Next != nil || d.Kind != "node_lost" {
		t.Errorf("deliveries = %+v, want next 1, and node_lost to ops@acme.example dead with \"no such address\"", list)
	}
	if d := into[apiv1.DeliveryList](f.get("/v1/deliveries?state=waiting&notice=1").
		want(200)).Deliveries; len(d) != 1 || d[0].Webhook != "ops" || d[0].Attempts != 1 || d[0].Next == nil {
		t.Errorf("waiting deliveries = %+v, want one to webhook ops, with 1 attempt and a next one", d)
	}
	d = into[apiv1.Delivery](f.do(request{method: "POST", path: "/v1/deliveries/1/resend"}).want(200))
	if d.State != "waiting" || d.Attempts != 0 || d.Reason != "" {
		t.Errorf("resent delivery = %+v, want waiting, without attempts or a reason", d)
	}
	f.do(request{method: "POST", path: "/v1/deliveries/9/resend"}).want(404).refused(apiv1.CodeDeliveryNotFound)
	f.do(request{method: "POST", path: "/v1/deliveries/x/resend"}.bad()).want(400)
	f.do(request{method: "GET", path: "/v1/deliveries?state=lost"}.bad()).want(400)
	f.send("POST", "/v1/notices/test", apiv1.NoticeTest{Webhook: "nobody"}).want(404).refused(apiv1.CodeWebhookNotFound)
	f.do(request{method: "DELETE", path: "/v1/webhooks/nobody"}).want(404).refused(apiv1.CodeWebhookNotFound)
	f.do(request{method: "PATCH", path: "/v1/settings", body: `{"operator_address":""}`}).want(200)
	if s := into[apiv1.Settings](f.get("/v1/settings").want(200)); s.OperatorAddress != "" {
		t.Errorf("the address stays %q", s.OperatorAddress)
	}
	for n := range notices.MaxWebhooks - 1 {
		f.send("PUT", fmt.Sprint("/v1/webhooks/more", n), hook).want(200)
	}
	f.send("PUT", "/v1/webhooks/toomany", hook).want(409).refused(apiv1.CodeWebhookLimitReached)
}

// The fixture compares each request with the document, whose bound must follow the kinds.
func TestAWebhookCanNameEveryKind(t *testing.T) {
	hook := apiv1.WebhookDefinition{URL: "https://hooks.acme.example/a"}
	for _, kind := range notices.NoticeKinds() {
		hook.Kinds = append(hook.Kinds, string(kind))
	}
	newFixture(t).send("PUT", "/v1/webhooks/ops", hook).want(200)
}

func TestWebhooksOfNoUse(t *testing.T) {
	f := newFixture(t)
	for body, part := range map[string]string{
		`{"url":"http://a.example"}`:                          "https://HOST/PATH",
		`{"url":"https://u:p@a.example/"}`:                    "verify the signature",
		`{"url":"https://a.example/#x"}`:                      "never sent",
		`{"url":"https:///x"}`:                                "https://HOST/PATH",
		`{"url":"https://a.example/\u0007"}`:                  "https://HOST/PATH",
		`{"url":"https://a.example/","kinds":["node_found"]}`: "such as seats_denied",
		`{}`: "url: the value is missing",
	} {
		a := f.do(request{method: "PUT", path: "/v1/webhooks/ops", body: body}.bad()).want(400)
		if !strings.Contains(string(a.body), part) {
			t.Errorf("response to %s = %s, want it to contain %q", body, a.body, part)
		}
	}
}
