package rules_test

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/e2e/rules"
)

func (m *machine) endpoint(*testscript.TestScript) (string, http.RoundTripper) {
	return "http://machine.invalid", m
}

func (n *nodes) endpoint(ts *testscript.TestScript) (string, http.RoundTripper) {
	n.serves(ts)
	return n.leader().url(), n.transport
}

// mustSend sends a request that must succeed.
func (p *player) mustSend(ts *testscript.TestScript, method, path, sender string, body any) {
	var content bytes.Buffer
	if body != nil {
		ts.Check(json.NewEncoder(&content).Encode(body))
	}
	url, via := p.endpoint(ts)
	r, err := http.NewRequestWithContext(p.ctx, method, url+path, &content)
	ts.Check(err)
	r.Header.Set("Authorization", "Bearer "+tokenOf("operator"))
	r.Header.Set("Content-Type", "application/json")
	if sender != "" {
		r.Header.Set("Licet-Sender", sender)
	}
	answer, err := via.RoundTrip(r)
	ts.Check(err)
	defer answer.Body.Close()
	if text, _ := io.ReadAll(answer.Body); answer.StatusCode >= 300 {
		ts.Fatalf("status %d, want a success: %s", answer.StatusCode, text)
	}
}

func (p *player) cmdScim(ts *testscript.TestScript, args []string) {
	serial, change, name := p.serialOf(ts, args[0]), args[2], args[3]
	path := fmt.Sprintf("/scim/v2/instances/%d/%s/Users", serial, args[1])
	user := map[string]any{"userName": name, "active": change != "disable"}
	a, missing := p.view(ts).Account(serial, name)
	switch {
	case change == "create":
		p.mustSend(ts, "POST", path, "", user)
	case missing != nil:
		ts.Fatalf("there is no account %s", name)
	case change == "delete":
		p.mustSend(ts, "DELETE", path+"/"+a.DirectoryID(), "", nil)
	default:
		p.mustSend(ts, "PUT", path+"/"+a.DirectoryID(), "", user)
	}
}

func (p *player) cmdReportFrom(ts *testscript.TestScript, args []string) {
	report := apiv1.Activation{Key: p.keyOf(ts, args[0]), Active: new(apiv1.Quantities(rules.Quantities(ts, args[2:])))}
	p.mustSend(ts, "POST", "/v1/activations", args[1], report)
}

func (p *player) replaceKey(ts *testscript.TestScript, args []string) send {
	serial := p.serialOf(ts, args[0])
	return func(ctx context.Context, c *client.Client) (reply, error) {
		return replied(c.ReplaceInstanceKey(ctx, serial))
	}
}
