package main

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"net/url"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/valyala/fasthttp"
)

// caller sends the benchmark's requests to one licet node. It builds them by hand and uses fasthttp, so that the load
// generator takes little processor time away from the nodes. In its methods, n is the operation's number, from which
// the request id and the user's name are derived.
type caller struct {
	http   *fasthttp.HostClient
	url    string
	bearer string
	// idPrefix keeps the request ids of different callers apart.
	idPrefix string
	// wantsProof is true if the caller asks for signed proofs.
	wantsProof bool
}

// callerCount is the number of callers created so far. It makes each idPrefix unique.
var callerCount int

func newCaller(endpoint, token string, connections int) (*caller, error) {
	u, err := url.Parse(endpoint)
	if err != nil {
		return nil, err
	}
	callerCount++
	return &caller{
		http: &fasthttp.HostClient{
			Addr:                     u.Host,
			MaxConns:                 connections,
			DisablePathNormalizing:   true,
			NoDefaultUserAgentHeader: true,
		},
		url:      endpoint,
		bearer:   "Bearer " + token,
		idPrefix: fmt.Sprintf("bench-%d-%d-", os.Getpid(), callerCount),
	}, nil
}

// exchange sends a request, and passes the response's body to readBody, which may be nil. Any status but a success is
// an error.
func (c *caller) exchange(method, path, id string, body []byte, readBody func([]byte) error) error {
	request := fasthttp.AcquireRequest()
	response := fasthttp.AcquireResponse()
	defer fasthttp.ReleaseRequest(request)
	defer fasthttp.ReleaseResponse(response)
	request.Header.SetMethod(method)
	request.SetRequestURI(c.url + path)
	request.Header.Set("Authorization", c.bearer)
	if body != nil {
		request.Header.SetContentType("application/json")
		request.Header.Set("Idempotency-Key", c.idPrefix+id)
		request.SetBodyRaw(body)
		if c.wantsProof {
			request.Header.Set("Licet-Prove", "true")
		}
	}
	if err := c.http.Do(request, response); err != nil {
		return err
	}
	if status := response.StatusCode(); status/100 != 2 {
		return fmt.Errorf("%s %s: %d %s", method, path, status, response.Body())
	}
	if c.wantsProof && len(response.Header.Peek("Licet-Proof")) == 0 {
		return fmt.Errorf("%s %s: there is no proof", method, path)
	}
	if readBody == nil {
		return nil
	}
	return readBody(response.Body())
}

// operation returns the function that the benchmark calls repeatedly to generate one kind of load on a pool.
// spec.callers goroutines (workers) share c, and each call gets the worker's index and the operation's number.
func (c *caller) operation(spec loadSpec, pool string) (operation, error) {
	switch spec.kind {
	case checkout:
		return func(_ context.Context, _, n int) error { return c.checkout(pool, plainProduct, n) }, nil
	case provenCheckout:
		c.wantsProof = true
		return func(_ context.Context, _, n int) error { return c.checkout(pool, plainProduct, n) }, nil
	case roundTrip:
		return func(_ context.Context, _, n int) error { return c.checkoutAndReturn(pool, n) }, nil
	case bulkRoundTrip:
		return func(_ context.Context, _, n int) error { return c.bulkCheckoutAndReturn(pool, n) }, nil
	case bulk, heapBulk:
		return func(_ context.Context, _, n int) error { return c.bulkCheckout(pool, n) }, nil
	case renewal:
		return c.renewalOperation(pool, spec.callers)
	case bulkRenewal:
		return c.bulkRenewalOperation(pool, spec.callers)
	case read, staleRead:
		path := "/v1/pools/" + pool
		if spec.kind == staleRead {
			// A follower may not have the new pool yet. A consistent read waits until it has caught up.
			if err := c.exchange("GET", path, "", nil, nil); err != nil {
				return nil, err
			}
			path += "?consistency=stale"
		}
		return func(context.Context, int, int) error { return c.exchange("GET", path, "", nil, nil) }, nil
	}
	return nil, errNotComparable
}

// checkout checks a seat out and never returns it.
func (c *caller) checkout(pool, product string, n int) error {
	return c.exchange("POST", "/v1/checkouts", strconv.Itoa(n), appendCheckout(nil, pool, product, n), nil)
}

// userCount is the number of distinct users, as in the largest company that licet is measured with.
const userCount = 50_000

// appendCheckout appends the JSON body of a checkout to b.
func appendCheckout(b []byte, pool, product string, n int) []byte {
	b = append(b, `{"pool":"`...)
	b = append(b, pool...)
	b = append(b, `","product":"`...)
	b = append(b, product...)
	b = append(b, `","user":"user-`...)
	b = strconv.AppendInt(b, int64(n%userCount), 10)
	return append(b, `","client":"workstation-17"}`...)
}

// reference identifies a lease or a ticket in later requests.
type reference struct {
	ID     uint64 `json:"id"`
	Handle string `json:"handle"`
	State  string `json:"state"`
}

// checkoutResult is the result of a checkout.
type checkoutResult struct{ Lease, Ticket reference }

// checkoutWithResult checks a seat out, and returns the lease.
func (c *caller) checkoutWithResult(pool string, n int) (result checkoutResult, err error) {
	decode := func(body []byte) error { return json.Unmarshal(body, &result) }
	err = c.exchange("POST", "/v1/checkouts", strconv.Itoa(n), appendCheckout(nil, pool, plainProduct, n), decode)
	return result, err
}

// sendAction sends a request about a lease or a ticket, with its handle.
func (c *caller) sendAction(ref reference, kind, verb string, n int, readBody func([]byte) error) error {
	path := fmt.Sprintf("/v1/%s/%d/%s", kind, ref.ID, verb)
	body := fmt.Appendf(nil, `{"handle":%q}`, ref.Handle)
	return c.exchange("POST", path, fmt.Sprint(verb, "-", n), body, readBody)
}

func (c *caller) renew(result checkoutResult, n int) error {
	return c.sendAction(result.Lease, "leases", "renew", n, nil)
}

// checkoutAndReturn takes a seat and returns it.
func (c *caller) checkoutAndReturn(pool string, n int) error {
	result, err := c.checkoutWithResult(pool, n)
	if err != nil {
		return err
	}
	return c.sendAction(result.Lease, "leases", "return", n, nil)
}

// renewalOperation has every worker renew a lease of its own.
func (c *caller) renewalOperation(pool string, workers int) (operation, error) {
	leases := make([]checkoutResult, workers)
	for i := range leases {
		var err error
		// Negative numbers keep these request ids apart from those of the measured operations.
		if leases[i], err = c.checkoutWithResult(pool, -1-i); err != nil {
			return nil, err
		}
	}
	return func(_ context.Context, worker, n int) error { return c.renew(leases[worker], n) }, nil
}

// bulkCheckout checks bulkItems seats out in one request and sees that none was refused.
func (c *caller) bulkCheckout(pool string, n int) error {
	return c.exchange("POST", "/v1/bulk", strconv.Itoa(n), bulkBody(pool, n), func(body []byte) error {
		if granted := bytes.Count(body, []byte(`"lease":{`)); granted != bulkItems {
			return fmt.Errorf("of %d checkouts %d were granted: %.500s", bulkItems, granted, body)
		}
		return nil
	})
}

func bulkBody(pool string, n int) []byte {
	b := append(make([]byte, 0, bulkItems*100), `{"items":[`...)
	for i := range bulkItems {
		if i > 0 {
			b = append(b, ',')
		}
		b = append(b, `{"checkout":`...)
		b = appendCheckout(b, pool, plainProduct, n*bulkItems+i)
		b = append(b, '}')
	}
	return append(b, `]}`...)
}

// prepareBulk checks bulkItems seats out, and returns the body of a bulk request that applies verb ("renew" or
// "check_in") to all of them.
func (c *caller) prepareBulk(pool string, n int, verb string) ([]byte, error) {
	var response struct{ Results []checkoutResult }
	err := c.exchange("POST", "/v1/bulk", fmt.Sprint(verb, "-", n), bulkBody(pool, n), func(body []byte) error {
		err := json.Unmarshal(body, &response)
		denied := func(result checkoutResult) bool { return result.Lease.ID == 0 }
		if err == nil && (len(response.Results) != bulkItems || slices.ContainsFunc(response.Results, denied)) {
			err = fmt.Errorf("of %d checkouts some were refused: %.500s", bulkItems, body)
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	b := []byte(`{"items":[`)
	for i, result := range response.Results {
		if i > 0 {
			b = append(b, ',')
		}
		b = fmt.Appendf(b, `{%q:{"lease":%d,"handle":%q}}`, verb, result.Lease.ID, result.Lease.Handle)
	}
	return append(b, `]}`...), nil
}

// bulkCheckoutAndReturn checks bulkItems seats out in one request, and returns them in another.
func (c *caller) bulkCheckoutAndReturn(pool string, n int) error {
	body, err := c.prepareBulk(pool, n, "check_in")
	if err != nil {
		return err
	}
	return c.exchange("POST", "/v1/bulk", strconv.Itoa(n), body, nil)
}

// bulkRenewalOperation checks bulkItems seats out for each worker. The operation renews them in one request.
func (c *caller) bulkRenewalOperation(pool string, workers int) (operation, error) {
	bodies := make([][]byte, workers)
	for i := range bodies {
		var err error
		if bodies[i], err = c.prepareBulk(pool, i, "renew"); err != nil {
			return nil, err
		}
	}
	var once sync.Once
	return func(_ context.Context, worker, n int) error {
		return c.exchange("POST", "/v1/bulk", strconv.Itoa(n), bodies[worker], func(body []byte) (err error) {
			// Only one response is checked, because the others are alike.
			once.Do(func() {
				if strings.Contains(string(body), `"problem"`) {
					err = fmt.Errorf("a renewal was refused: %.500s", body)
				}
			})
			return err
		})
	}, nil
}
