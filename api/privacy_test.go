package api_test

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/testsupport/fsmtest"
)

func (f *fixture) getAs(token, path string) *reply {
	return f.do(bearer(request{method: "GET", path: path}, token))
}

// R5: reports show pseudonyms to callers without the right to see names.
func TestPseudonyms(t *testing.T) {
	f, _ := newSampleFixture(t)
	f.take("design", "cad", "quist", "").want(409)
	reader, trusted := f.token(`"name":"r","role":"auditor","only":"reports"`).Token,
		f.token(`"name":"t","role":"auditor","only":"reports","names":true`).Token
	check := func(token, more string, named bool, rows int) {
		t.Helper()
		text := string(f.getAs(token, "/v1/reports/denials?by=user"+more).want(200).body)
		if strings.Contains(text, "quist") != named || strings.Contains(text, `"of":"person-`) == named {
			t.Errorf("names are wanted: %t; %s", named, text)
		}
		if got := bytes.Count(f.get("/v1/audit?kind=note_access").body, []byte(trail.AccessNames)); got != rows {
			t.Errorf("%d rows instead of %d", got, rows)
		}
	}
	check(reader, "", false, 0)
	text := string(f.getAs(reader, "/v1/reports/holders").want(200).body)
	if strings.Contains(text, "ann") || !strings.Contains(text, `"client":"machine-`) {
		t.Errorf("report = %v, want pseudonyms for ann and the host", text)
	}
	f.getAs(reader, "/v1/reports/holders?names=true").refused(apiv1.CodeForbidden)
	f.send("PATCH", "/v1/settings", map[string]int{"pseudonym_days": 0, "request_ttl_seconds": base.MaxRequestTTL}).want(200)
	check(trusted, "", false, 0)
	check(trusted, "&names=true", true, 1)
	f.send("PATCH", "/v1/settings", map[string]int{"pseudonym_days": 2}).want(200)
	check(trusted, "", true, 2)
	f.node.setNow(f.node.now.AddDate(0, 0, 3))
	check(trusted, "", false, 3)
}

func TestWhatADesktopSees(t *testing.T) {
	f, _ := newSampleFixture(t)
	f.pool(`{"name":"listed","contract":"acme","size":2,"shared":true,"restriction":{"exclude_emails":["quist@acme.example"]},
"products":{"cad":{"restriction":{"exclude_emails":["quist@acme.example"]},"reservations":[{"name":"r","seats":1,"users":["quist"]}]}}}`)
	desktop := f.token(`"name":"d","role":"client","pools":["design","listed"]`).Token
	f.getAs(desktop, "/v1/leases/1").refused(apiv1.CodeForbidden)
	f.do(bearer(request{method: "GET", path: "/v1/leases/1"}.with("Licet-Handle", "guessed"), desktop)).refused(apiv1.CodeForbidden)
	f.getAs(f.token(`"name":"a","role":"client","pools":["design"],"user":"ann@acme.example"`).Token, "/v1/leases/1").want(200)
	if x := into[apiv1.Ticket](f.getAs(desktop, "/v1/tickets/2").want(200)); x.User != "withheld" || x.Client != "withheld" {
		t.Errorf("ticket = %+v, want user and client withheld", x)
	}
	// The node keeps this answer, and must not give it to the desktop.
	if text := f.get("/v1/pools/listed").want(200).body; !bytes.Contains(text, []byte("quist")) {
		t.Errorf("operator's pool = %s, want it to name quist", text)
	}
	if text := f.getAs(desktop, "/v1/pools/listed").want(200).body; bytes.Contains(text, []byte("quist")) {
		t.Errorf("desktop's pool = %s, want no mention of quist", text)
	}
	f.send("POST", "/v1/checkouts",
		apiv1.Checkout{Pool: "listed", Product: "cad", User: "quist@acme.example.", Client: "ws"}).
		refused(apiv1.CodeUserBarred)
}

func TestWebhookAddressesAreSecret(t *testing.T) {
	const address = "https://chat.example/T0?a=1&key=hush"
	f := newFixture(t)
	text := slices.Concat(f.send("PUT", "/v1/webhooks/chat", apiv1.WebhookDefinition{URL: address}).want(200).body,
		f.get("/v1/webhooks").body, f.get("/v1/audit?renewals=false").body,
		f.audit("?row=true&kind=put_webhook").Rows[0].Row)
	if bytes.Contains(text, []byte("hush")) || bytes.Count(text, []byte("chat.example")) < 4 {
		t.Errorf("responses = %q, want the webhook's host at least 4 times, and never its secret", text)
	}

	// The first rules have stored the whole address in the audit trail.
	f = newFixtureWith(t, 0)
	f.node.propose(t, fsmtest.WebhookBody("chat", address))
	f.node.adoptNewestRules(t)
	text = f.get("/v1/audit?renewals=false").body
	if bytes.Contains(text, []byte("hush")) || !bytes.Contains(text, []byte("chat.example")) {
		t.Errorf("audit trail = %q, want the webhook's host without its secret", text)
	}
}

// P8, R4: the routes for shares and people produce their refusals.
func TestRefusalsOfSharesAndPeople(t *testing.T) {
	f, _ := newSampleFixture(t)
	for _, x := range []struct {
		method, path, body string
		want               apiv1.Code
	}{
		{"PUT", "/v1/contracts/acme/shares/nantes", `{"areas":{"primary":2},"products":{"cad":1}}`, ""},
		{"POST", "/v1/instances", `{"contract":"acme","name":"a","site":"nantes","allocation":{"primary":2}}`, ""},
		{"POST", "/v1/instances", `{"contract":"acme","name":"b","site":"nantes","allocation":{"primary":1}}`, apiv1.CodeShareExceeded},
		{"PATCH", "/v1/instances/1", `{"site":"nantes"}`, apiv1.CodeShareExceeded},
		{"POST", "/v1/pools", `{"name":"a","contract":"acme","site":"nantes","size":1,"shared":true,"products":{"cad":{}}}`, ""},
		{
			"POST", "/v1/pools",
			`{"name":"b","contract":"acme","site":"nantes","size":1,"shared":true,"products":{"cad":{}}}`, apiv1.CodeShareExceeded,
		},
		{
			"PUT", "/v1/pools/a",
			`{"name":"a","contract":"acme","site":"nantes","size":2,"shared":true,"products":{"cad":{}}}`, apiv1.CodeShareExceeded,
		},
		{"PUT", "/v1/contracts/acme/shares/nantes", `{"areas":{},"products":{"typo":1}}`, apiv1.CodeInvalid},
		{"PUT", "/v1/contracts/none/shares/nantes", `{"areas":{},"products":{}}`, apiv1.CodeContractNotFound},
		{"DELETE", "/v1/contracts/none/shares/nantes", "", apiv1.CodeContractNotFound},
		{"GET", "/v1/contracts/none/shares", "", apiv1.CodeContractNotFound},
		{"PATCH", "/v1/tokens/99", `{"max_leases":1}`, apiv1.CodeTokenNotFound},
		{"POST", "/v1/people/forget", `{"name":"Ann@acme.example"}`, apiv1.CodePersonHasSeats},
	} {
		if a := f.do(request{method: x.method, path: x.path, body: x.body}); a.code() != x.want {
			t.Errorf("response to %+v = %s, want code %s", x, a.body, x.want)
		}
	}
}

// R4: a directory can give one person two names, a login and an e-mail address.
func TestPersonWithTwoNames(t *testing.T) {
	f, _ := newAccountFixture(t)
	f.scim("POST", "/Users", fmt.Sprintf(entraUser, "z7")).want(201)
	for _, name := range []string{"z7", "zoe@acme.example"} {
		file := string(f.send("POST", "/v1/people/search", apiv1.PersonName{Name: name}).want(200).body)
		if !strings.Contains(file, `"name":"z7"`) || !strings.Contains(file, "create_account") || strings.Contains(file, "somebody else") {
			t.Errorf("data of %s = %s, want z7 and create_account, and nothing of somebody else", name, file)
		}
	}
	forgotten := into[apiv1.PersonForgotten](f.send("POST", "/v1/people/forget", apiv1.PersonName{Name: "zoe@acme.example"}).want(200))
	if !slices.Equal(forgotten.OtherNames, []string{"z7"}) {
		t.Errorf("erasure = %+v, want z7 as the only other name", forgotten)
	}
}

// R4: forgetting says where a machine stays, and lets nobody in by it.
func TestForgettingTellsWhereMachinesStay(t *testing.T) {
	f, _ := newSampleFixture(t)
	f.putContract("more", 1, nil, sampleProducts) // so that the other pools leave the reserved seat
	f.send("PUT", "/v1/groups/lab", map[string][]string{"machines": {"Quist-PC.acme.example", "other"}}).want(200)
	for name, rest := range map[string]string{
		"barred":   `"products":{"cad":{}},"restriction":{"exclude_machines":["quist-pc"]}`,
		"limited":  `"products":{"cad":{}},"limits":[{"name":"l","seats":1,"machines":["quist-pc"]}]`,
		"only":     `"products":{"cad":{"restriction":{"include_machines":["quist-pc","q*"]}}}`,
		"reserved": `"products":{"cad":{"reservations":[{"name":"r","seats":1,"machines":["quist-pc"]}]}}`,
	} {
		f.pool(`{"name":"` + name + `","contract":"more","size":2,"shared":true,` + rest + `}`)
	}
	f.send("POST", "/v1/checkouts", apiv1.Checkout{Pool: "barred", Product: "cad", User: "quist", Client: "quist-pc"}).
		refused(apiv1.CodeUserBarred)
	x := into[apiv1.PersonForgotten](f.send("POST", "/v1/people/forget", apiv1.PersonName{Name: "quist"}).want(200))
	const want = "[{group quist-pc.acme.example lab} {pool quist-pc barred} {pool quist-pc limited} {pool quist-pc only} {pool quist-pc reserved}]"
	if fmt.Sprint(x.KeptMachines) != want || len(x.AlsoErased) > 0 {
		t.Errorf("erasure = %+v, want nothing else erased, and the kept hosts %s", x, want)
	}
	f.send("POST", "/v1/checkouts", apiv1.Checkout{Pool: "barred", Product: "cad", User: "next", Client: "quist-pc"}).
		refused(apiv1.CodeUserBarred)
}
