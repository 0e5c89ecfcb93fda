package client_test

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
)

// Advice never shows a command line to an end user, for any refusal code.
func TestAdviceIsForPeople(t *testing.T) {
	for code := range refusals.Codes() {
		r := &fsmpb.Refusal{Code: string(code)}
		e := &client.Error{Detail: refusals.Detail(r), Next: refusals.Next(r)}
		text := e.Advice()
		if strings.ContainsAny(text, "`") || strings.Contains(text, "--") || strings.Contains(text, " licet ") ||
			!strings.HasSuffix(text, ".") || strings.Contains(e.Detail, "`") {
			t.Errorf("%s: got detail %q and advice %q, want sentences without commands or options",
				code, e.Detail, text)
		}
	}
	for next, want := range map[string]string{
		"Wait in the queue (`licet checkout` with --queue), or try again later.": "" +
			"Wait in the queue, or try again later.",
		"Try again when one of them has its seat. An operator can let more wait: `licet pool update`.": "" +
			"Try again when one of them has its seat.",
		"`licet pool list` shows the pools.": "" +
			"Tell your license administrator.",
		"Contract acme.2026 ends. Ask for another.": "" +
			"Contract acme.2026 ends. Ask for another.",
		"Ask for at most 3 days, or ask the vendor for other terms.": "" +
			"Ask for at most 3 days, or ask your license administrator to talk to the vendor.",
		"": "Tell your license administrator.",
	} {
		if got := (&client.Error{Next: next}).Advice(); got != want {
			t.Errorf("%q becomes %q", next, got)
		}
	}
}

// A user can't read a node's log, choose a node or send a request id.
func TestAdviceSendsNobodyToTheNodes(t *testing.T) {
	for code, status := range map[apiv1.Code]int{
		client.CodeUnreachable: 0, client.CodeUntrusted: 0, client.CodeBadAnswer: 200, apiv1.CodeOutcomeUnknown: 0,
		apiv1.CodeTimeout: 504, apiv1.CodeInternal: 500,
		apiv1.CodeNoLeader: 503, apiv1.CodeNotReady: 503, apiv1.CodeStorageFailed: 503, apiv1.CodeRateLimited: 429,
		apiv1.CodeNotHolder: 403,
	} {
		e := &client.Error{Code: code, Status: status, Next: "Look for the request id in the node's log."}
		if text := e.Advice(); strings.Contains(text, "node") || text == "" {
			t.Errorf("%s: got advice %q, want some that doesn't mention nodes", code, text)
		}
	}
}

// A request to borrow can't queue. The client knows by the code and the facts which denials advise that.
func TestBorrowerIsNotSentToTheQueue(t *testing.T) {
	answers := make(chan apiv1.Problem, 1)
	node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/problem+json")
		w.WriteHeader(http.StatusConflict)
		_ = json.NewEncoder(w).Encode(<-answers)
	}))
	defer node.Close()
	c, err := client.New(client.Options{Endpoints: []string{node.URL}})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()

	for code := range refusals.Codes() {
		if !code.Is(refusals.Denial) {
			continue
		}
		for _, fact := range []string{"pool", "movable", "own_lease", "borrowed_until"} {
			next := refusals.Next(refusals.New(code, fact, "x"))
			facts := map[string]apiv1.Fact{fact: apiv1.Text("x")}
			answers <- apiv1.Problem{Code: apiv1.Code(code), Detail: "No.", Next: "Do.", Facts: facts}
			e := asError(t, second(c.Checkout(t.Context(), apiv1.Checkout{Product: "cad", User: "ann", BorrowDays: 1})))
			if replaced := e.Next != "Do."; replaced != strings.Contains(next, "with --queue") {
				t.Errorf("%s with the fact %s: a node advises %q, and the client %q", code, fact, next, e.Next)
			}
		}
	}
}
