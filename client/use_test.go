package client_test

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/oklog/ulid/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
)

// counter answers each request with its next response, and notes the request ids. A status of 0 loses the response.
type counter struct {
	responses []countedResponse
	ids       []string
}

type countedResponse struct {
	status int
	body   string
}

func (c *counter) RoundTrip(r *http.Request) (*http.Response, error) {
	if r.Method != http.MethodPost {
		return nil, errors.New("only uses are served")
	}
	next := c.responses[min(len(c.ids), len(c.responses)-1)]
	c.ids = append(c.ids, r.Header.Get("Idempotency-Key"))
	if next.status == 0 {
		return nil, io.ErrUnexpectedEOF
	}

	header := http.Header{"Content-Type": {"application/json"}, "Licet-Node": {"lyon"}}
	if next.status >= 400 {
		header.Set("Content-Type", "application/problem+json")
	}
	body := io.NopCloser(strings.NewReader(next.body))
	return &http.Response{StatusCode: next.status, Header: header, Body: body}, nil
}

// X3: a request gets a new id only if no attempt with the old one can have been counted.
func TestUseNeverCountsTwice(t *testing.T) {
	const usableMs = 1_800_000_000_000
	problem := func(status int, code apiv1.Code) countedResponse {
		const format = `{"status":%d,"code":%q,"detail":"No.","facts":{"usable_ms":%d}}`
		return countedResponse{status, fmt.Sprintf(format, status, code, usableMs)}
	}
	lost, done := countedResponse{}, countedResponse{200, `{"count":1}`}
	tooOld := problem(422, apiv1.CodeRequestTooOld)

	for name, tt := range map[string]struct {
		responses []countedResponse
		want      apiv1.Code
		ids       int
	}{
		"a lost response":        {[]countedResponse{lost, done}, "", 1},
		"a wrong clock":          {[]countedResponse{tooOld, done}, "", 2},
		"a late retry":           {[]countedResponse{lost, tooOld, done}, apiv1.CodeOutcomeUnknown, 1},
		"no acceptable time":     {[]countedResponse{tooOld}, apiv1.CodeRequestTooOld, 4},
		"a node of version 0.9.": {[]countedResponse{problem(404, apiv1.CodeRouteNotFound)}, apiv1.CodeUnsupported, 1},
	} {
		synctest.Test(t, func(t *testing.T) {
			node := &counter{responses: tt.responses}
			c, err := client.New(client.Options{
				Endpoints: []string{"http://a:1"}, Token: "secret", HTTPClient: &http.Client{Transport: node},
			})
			if err != nil {
				t.Fatal(err)
			}
			defer c.Close()

			_, err = c.Use(t.Context(), apiv1.Use{Product: "export", User: "ann", Client: "ws", Count: 1})
			distinct := map[string]bool{}
			for _, id := range node.ids {
				distinct[id] = true
			}
			if client.CodeOf(err) != tt.want || len(distinct) != tt.ids {
				t.Errorf("%s: got %v with the ids %v, want %q with %d", name, err, node.ids, tt.want, tt.ids)
			}
			if last := node.ids[len(node.ids)-1]; tt.ids > 1 && ulid.MustParse(last).Time() != usableMs {
				t.Errorf("%s: the id %s doesn't have the cluster's time", name, last)
			}
		})
	}
}
