package client

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync/atomic"

	"github.com/licet/licet/fsm/signed"
)

// Nodes of release b008f8e and earlier ("older nodes") sign their responses, but the signature doesn't cover the
// request, and they sign neither tickets nor project conversions. This file limits what a client with vendor
// keys accepts from them. Newer nodes name the request in every signed response, so nobody can pass such a
// response off as an older node's.

// errOlderNode is the error for a request that only a newer node can prove.
var errOlderNode = errors.New("the license server is too old to confirm what was requested")

// errUnprovenTicket is the error for a claim that a newer node granted, although its ticket came without a proof. A
// proxy may have changed the checkout, and then removed the ticket's proof.
var errUnprovenTicket = errors.New("the request was queued without a proof")

// fieldsSafeWithoutProof are the request fields that are safe without a proof. For each of them, either the signed
// response repeats the value, or the customer may choose it freely, or the proof's key implies it.
var fieldsSafeWithoutProof = []string{
	"pool", "product", "user", "client", "count", "project", "borrow_days", "handle", "ttl", "queue", "groups",
	"cost_centre", "vendor", "vendor_keys",
}

// checkOlderNodeFields rejects an older node's response if the request has a field that is not in
// fieldsSafeWithoutProof, such as "released".
func checkOlderNodeFields(r *request) error {
	var fields map[string]json.RawMessage
	if err := json.Unmarshal(r.body, &fields); err != nil {
		return err
	}
	for _, name := range slices.Sorted(maps.Keys(fields)) {
		if !slices.Contains(fieldsSafeWithoutProof, name) {
			return fmt.Errorf("%w: %w, and this request has the field %s", signed.ErrUnproven, errOlderNode, name)
		}
	}
	return nil
}

// unprovenTickets holds the highest id of a ticket that the client accepted without a proof. Ids only
// grow, so all later tickets were proven.
type unprovenTickets struct{ highestID atomic.Uint64 }

func (o *unprovenTickets) add(id uint64) {
	storeMax(&o.highestID, id)
}

// checkClaim rejects a newer node's response to a claim if the ticket with this id was accepted without a proof.
// id is 0 for requests that are not claims.
func (o *unprovenTickets) checkClaim(id uint64) error {
	if id != 0 && id <= o.highestID.Load() {
		return fmt.Errorf("%w: %w", signed.ErrUnproven, errUnprovenTicket)
	}
	return nil
}
