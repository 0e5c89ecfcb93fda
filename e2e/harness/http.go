package harness

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/licet/licet/api/apiv1"
)

// RawClient asks without the client's care: one attempt, any bytes.
var RawClient = &http.Client{
	Timeout: Patience, CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
}

// Reply is an answer of any status.
type Reply struct {
	Status int
	Header http.Header
	Body   string
	Took   time.Duration
}

// Code is the problem's, also within an error of SCIM, empty if it is none.
func (r Reply) Code() apiv1.Code {
	var p apiv1.Problem
	var e apiv1.ScimError
	switch r.Header.Get("Content-Type") {
	case "application/problem+json":
		if json.Unmarshal([]byte(r.Body), &p) != nil {
			return ""
		}
	case "application/scim+json":
		if json.Unmarshal([]byte(r.Body), &e) != nil {
			return ""
		}
		p = e.Problem
	}
	return p.Code
}

// Ask sends one request with the operator's token; headers are "Name: value" and replace others.
func Ask(method, url, body string, headers ...string) (Reply, error) {
	request, err := http.NewRequest(method, url, strings.NewReader(body))
	if err != nil {
		return Reply{}, err
	}
	request.Header.Set("Authorization", "Bearer "+Token)
	if body != "" {
		request.Header.Set("Content-Type", "application/json")
	}
	for _, h := range headers {
		name, value, _ := strings.Cut(h, ": ")
		request.Header.Set(name, value)
	}
	begin := time.Now()
	answer, err := RawClient.Do(request)
	if err != nil {
		return Reply{}, err
	}
	defer answer.Body.Close()
	text, err := io.ReadAll(answer.Body)
	return Reply{answer.StatusCode, answer.Header, string(text), time.Since(begin)}, err
}

// MustAsk is for a node that must answer.
func MustAsk(t testing.TB, method, url, body string, headers ...string) Reply {
	t.Helper()
	r, err := Ask(method, url, body, headers...)
	if err != nil {
		t.Fatalf("request %s %s failed: %v", method, url, err)
	}
	return r
}

func (r Reply) String() string { return fmt.Sprintf("%d %s", r.Status, strings.TrimSpace(r.Body)) }

// FieldsOf are the names of an object's fields.
func FieldsOf(object string) map[string]json.RawMessage {
	var fields map[string]json.RawMessage
	if err := json.Unmarshal([]byte(object), &fields); err != nil {
		panic(err)
	}
	return fields
}

// ReplaceField gives one field another value, which may be no JSON.
func ReplaceField(object, name, value string) string {
	var parts []string
	for field, old := range FieldsOf(object) {
		if field == name {
			old = json.RawMessage(value)
		}
		parts = append(parts, fmt.Sprintf("%q: %s", field, old))
	}
	return "{" + strings.Join(parts, ", ") + "}"
}
