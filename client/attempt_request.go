package client

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"strings"
	"time"
)

// newHTTPRequest builds the HTTP request for one attempt, with all its headers.
func (c *Client) newHTTPRequest(ctx context.Context, endpoint string, r *request) (*http.Request, error) {
	var body io.Reader
	if r.body != nil {
		body = bytes.NewReader(r.body)
	}
	httpRequest, err := http.NewRequestWithContext(ctx, r.method, r.url(endpoint), body)
	if err != nil {
		return nil, err
	}
	token := c.token
	if token == "" && c.currentToken != nil {
		token = c.currentToken()
	}
	if token != "" {
		httpRequest.Header.Set("Authorization", "Bearer "+token)
	}
	if r.body != nil || r.uploadFrom != nil {
		httpRequest.Header.Set("Content-Type", cmp.Or(r.contentType, jsonType))
	}
	for _, header := range []struct{ name, value string }{
		{"Idempotency-Key", r.id}, {"If-Match", r.ifMatch}, {"Licet-Handle", r.handle}, {"Licet-Sender", r.sender},
	} {
		if header.value != "" {
			httpRequest.Header.Set(header.name, header.value)
		}
	}
	c.setClusterHeader(httpRequest.Header, endpoint, r)
	c.setProofHeaders(httpRequest.Header, r)
	c.setHomeNodeHeaders(ctx, httpRequest.Header, r)
	if r.mayBatch {
		httpRequest.Header.Set("Licet-May-Wait", "true")
	}
	isLocalRead := r.nodeLocal && !r.mutates
	if deadline, ok := ctx.Deadline(); ok && !isLocalRead {
		httpRequest.Header.Set("Licet-Timeout-Ms", strconv.FormatInt(nodeTimeoutMillis(deadline), 10))
	}
	return httpRequest, nil
}

// nodeTimeoutMillis returns how long the node may work on a request. The node should time out slightly before the
// client does, because the node's error is more informative.
func nodeTimeoutMillis(deadline time.Time) int64 {
	const maxMargin = 250 * time.Millisecond
	left := time.Until(deadline)
	margin := min(left/10, maxMargin)
	timeout := max(left-margin, time.Millisecond)
	return min(timeout, time.Hour).Milliseconds()
}

// acquiresOrRenewsSeats reports whether the request is a checkout, a claim of an offer, a renewal or a project
// conversion. It recognises them by checkResponse, which no other request sets.
func (r *request) acquiresOrRenewsSeats() bool { return r.checkResponse != nil }

// setHomeNodeHeaders sets the headers that keep a lease working through a network partition. The lease's home node is
// the one that may extend it while isolated from the other nodes (rule S1).
func (c *Client) setHomeNodeHeaders(ctx context.Context, header http.Header, r *request) {
	// Ask this node to become the home node, unless the job that needs the seat has yet to start.
	if c.wantsHomeNode && r.acquiresOrRenewsSeats() && !awaitsStart(ctx) {
		header.Set("Licet-Ride-Out", "true")
	}
	// A restarted program names its earlier lease, to get it back.
	if lease := r.resumeMark; lease != nil {
		header.Set("Licet-Resume", fmt.Sprintf("%d.%s", lease.ID, lease.Handle))
	}
}

// setProofHeaders asks the node for a proof, which is a chain of signatures from the vendor's key to the response.
// It also sends the highest log index that the client has seen, so that a rollback of the cluster is detected.
func (c *Client) setProofHeaders(header http.Header, r *request) {
	verifiesProofs := len(c.vendorKeys) > 0
	wantsProof := verifiesProofs || c.prefersProvableSeats
	if r.acquiresOrRenewsSeats() && wantsProof {
		header.Set("Licet-Prove", "true")
	}
	isLogin := strings.HasSuffix(r.path, "/logins")
	mayReceiveProof := verifiesProofs || r.mayBorrow || r.method == http.MethodGet || isLogin
	if mayReceiveProof {
		const newestKnownFormat = "3"
		header.Set("Licet-Proof-Version", newestKnownFormat)
	}
	if seen := c.highestLogIndex.Load(); r.acquiresOrRenewsSeats() && seen > 0 {
		header.Set("Licet-Seen", strconv.FormatUint(seen, 10))
	}
}
