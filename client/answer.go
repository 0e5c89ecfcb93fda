package client

import (
	"encoding/json"
	"net/http"
	"strconv"
	"strings"
	"time"
)

// Answer is the response to a successful call.
type Answer[T any] struct {
	Meta
	Value T
	// Raw is the JSON body as the node sent it, or nil if there is none.
	Raw json.RawMessage
}

// Meta holds the metadata of a response. Fields that a route does not supply are zero.
type Meta struct {
	// Index is the Raft index of the state that was read, or of the entry that held the write.
	Index uint64
	// Term is the Raft term of the state that was read.
	Term uint64
	// Node is the id of the node that responded, and Endpoint is its address.
	Node, Endpoint string
	// RequestID is the write's idempotency key (rule E1). It is empty for a read.
	RequestID string
	// ExchangeID identifies this attempt in the node's log.
	ExchangeID string
	// Age is the maximum age of the data in a stale read.
	Age time.Duration
	// Repeated is true if this is the recorded outcome of an earlier attempt with the same request
	// id.
	Repeated bool
	// DryRun is true if the write was a dry run and changed nothing.
	DryRun bool
	// Attempts is the number of attempts that the call needed.
	Attempts int
	// Revision is the revision of the object that was read. Pass it to WithRevision to make a later
	// write conditional (rule E4).
	Revision uint64
	// Date is the time of the response on the node's clock, in whole seconds.
	Date time.Time
}

func parseMeta(h http.Header) Meta {
	index, _ := strconv.ParseUint(h.Get("Licet-Index"), 10, 64)
	term, _ := strconv.ParseUint(h.Get("Licet-Term"), 10, 64)
	age, _ := strconv.ParseUint(h.Get("Licet-Age-Ms"), 10, 32)
	revision, _ := strconv.ParseUint(strings.Trim(h.Get("ETag"), `W/"`), 10, 64)
	date, _ := http.ParseTime(h.Get("Date"))
	return Meta{
		Revision:   revision,
		Date:       date,
		Index:      index,
		Term:       term,
		Node:       h.Get("Licet-Node"),
		RequestID:  h.Get("Idempotency-Key"),
		ExchangeID: h.Get("Licet-Request-Id"),
		Age:        time.Duration(age) * time.Millisecond,
		Repeated:   h.Get("Licet-Repeated") == "true",
		DryRun:     h.Get("Licet-Dry-Run") == "true",
	}
}
