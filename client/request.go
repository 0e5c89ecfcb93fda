package client

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/url"
	"strings"
	"time"
)

// request is a call of a route, the same over all attempts.
type request struct {
	method, path string
	query        url.Values
	body         []byte
	// key is the request id of a write.
	key string
	// match is the entity tag that the request is for; empty means any.
	match string
	// handle is the secret of the lease or ticket that is read.
	handle string
	// kind is the media type of the body; empty means JSON.
	kind string
	// accept is the media type of a success with a body; empty means JSON.
	accept string
	// changes: the request may change something, so an attempt that broke has an unknown outcome.
	changes bool
	// once: an attempt with unknown outcome must not be repeated.
	once bool
	// here: the node that is asked is meant, so there is no use in waiting.
	here bool
	// wait is how long the node itself may wait before it answers, besides the time that any answer takes.
	wait time.Duration
	// checks is what an answer must be for a client with keys of a vendor; nil if there is nothing to prove.
	checks checks
	// sink takes the body of a success as it comes; source is the body to send, of a length.
	sink   io.Writer
	source io.Reader
	length int64
}

const (
	jsonType    = "application/json"
	problemType = "application/problem+json"
	csvType     = "text/csv"
)

func get(path string, options []ReadOption) *request {
	q := url.Values{}
	for _, option := range options {
		option(q)
	}
	// A secret does not belong in the address, which proxies log.
	handle := q.Get("handle")
	q.Del("handle")
	return &request{method: "GET", path: path, query: q, handle: handle}
}

// local asks the node itself.
func local(path string) *request { return &request{method: "GET", path: path, here: true} }

// write is a request with a request id.
func write(ctx context.Context, method, path string, body any) (*request, error) {
	r := &request{method: method, path: path, query: url.Values{}, changes: true}
	if err := r.identify(ctx); err != nil {
		return nil, err
	}
	if isDryRun(ctx) {
		r.query.Set("dry_run", "true")
		r.changes = false
	}
	if body != nil {
		var err error
		if r.body, err = json.Marshal(body); err != nil {
			return nil, refused(err)
		}
	}
	return r, nil
}

// identify gives a request the id that its caller chose, or a new one.
func (r *request) identify(ctx context.Context) error {
	id, given := ctx.Value(requestIDKey{}).(string)
	if !given {
		id = newRequestID()
	}
	if err := CheckRequestID(id); err != nil {
		return refused(err)
	}
	r.key = id
	return nil
}

// change is a change of the cluster itself, which has no request id.
func change(ctx context.Context, method, path string, body any) (*request, error) {
	if isDryRun(ctx) {
		return nil, refused(fmt.Errorf("%s %s knows no dry run", method, path))
	}
	r := &request{method: method, path: path, changes: true}
	if body != nil {
		var err error
		if r.body, err = json.Marshal(body); err != nil {
			return nil, refused(err)
		}
	}
	return r, nil
}

func (r *request) url(endpoint string) string {
	u := endpoint + r.path
	if len(r.query) > 0 {
		u += "?" + r.query.Encode()
	}
	return u
}

// CheckRequestID refuses what is not a request id: 1 to 64 of A-Z a-z 0-9 . _ : -
func CheckRequestID(id string) error {
	bad := func(r rune) bool {
		return !('a' <= r && r <= 'z' || 'A' <= r && r <= 'Z' || '0' <= r && r <= '9' || strings.ContainsRune("._:-", r))
	}
	if len(id) < 1 || len(id) > 64 || strings.ContainsFunc(id, bad) {
		return fmt.Errorf("%.80q is not a request id (1 to 64 letters, digits and . _ : -)", id)
	}
	return nil
}

// moment sets a parameter, unless the time is zero.
func (r *request) moment(name string, at time.Time) {
	if !at.IsZero() {
		r.query.Set(name, at.UTC().Format(time.RFC3339Nano))
	}
}
