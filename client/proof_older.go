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

// Nodes of release b008f8e and earlier prove their answers, but not the requests, and they prove
// neither tickets nor conversions. This file says what a client with vendor keys accepts from them.
// Later nodes name the request in every signed answer, so nobody can pass one off as older.

// errOlderNode is the error for a request that only a later node can prove.
var errOlderNode = errors.New("the license server is too old to confirm what was requested")

// errOlderTicket is the error for a claim that a later node granted, although its ticket came
// without a proof. Something may have changed the checkout, and then removed the ticket's proof.
var errOlderTicket = errors.New("the request was queued without a proof")

// olderFields are the fields of a request that an older node may leave unproven. Its answer repeats
// them, or they are the customer's to choose, or the proof's key stands for them.
var olderFields = []string{
	"pool", "product", "user", "client", "count", "project", "borrow_days", "handle", "ttl", "queue", "groups",
	"cost_centre", "vendor", "vendor_keys",
}

// checkOlderNodeFields refuses an older node's answer to a request with any other field, such as released or
// the lease of a conversion.
func checkOlderNodeFields(r *request) error {
	var fields map[string]json.RawMessage
	if err := json.Unmarshal(r.body, &fields); err != nil {
		return err
	}
	for _, name := range slices.Sorted(maps.Keys(fields)) {
		if !slices.Contains(olderFields, name) {
			return fmt.Errorf("%w: %w, and this request has the field %s", signed.ErrUnproven, errOlderNode, name)
		}
	}
	return nil
}

// olderTickets holds the highest id of a ticket that the client accepted without a proof. Ids only
// grow, so all later tickets were proven.
type olderTickets struct{ highest atomic.Uint64 }

func (o *olderTickets) add(id uint64) {
	for now := o.highest.Load(); now < id && !o.highest.CompareAndSwap(now, id); now = o.highest.Load() {
	}
}

// checkClaim refuses a later node's answer to the claim of such a ticket. id is 0 for other
// requests.
func (o *olderTickets) checkClaim(id uint64) error {
	if id != 0 && id <= o.highest.Load() {
		return fmt.Errorf("%w: %w", signed.ErrUnproven, errOlderTicket)
	}
	return nil
}
