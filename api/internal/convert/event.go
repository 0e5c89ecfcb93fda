package convert

import (
	"slices"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/subject"
	"github.com/licet/licet/fsm/trail"
)

// Event names that differ from the kind of their command. Clients rely on them, so they must not
// change.
const (
	eventGranted          = "checkout_granted"
	eventQueued           = "checkout_queued"
	eventDenied           = "checkout_denied"
	eventReturned         = "seat_returned"
	eventRevoked          = "seat_revoked"
	eventExpired          = "expired"
	eventLimitReached     = "limit_reached"
	eventRefused          = "refused"
	eventContractReplaced = "contract_replaced"
)

// eventNames maps the kind of a successful command to its event name.
var eventNames = map[string]string{
	"checkout":      eventGranted,
	"claim_offer":   eventGranted,
	"check_in":      eventReturned,
	"return_borrow": eventReturned,
	"revoke":        eventRevoked,
	"expire":        eventExpired,
	"put_contract":  eventContractReplaced,
}

// limitCodes are the refusal codes that mean a limit was reached.
var limitCodes = []apiv1.Code{apiv1.CodeSeatLimitReached, apiv1.CodeAreaOverAllocation, apiv1.CodeContractExhausted}

// eventName returns the event name for an audit entry with the given command kind and outcome.
func eventName(kind string, outcome *fsmpb.Outcome) string {
	denied := outcome.GetRefusal() != nil
	switch name := eventNames[kind]; {
	case denied && name == eventGranted:
		return eventDenied
	case denied && slices.Contains(limitCodes, apiv1.Code(outcome.Refusal.Code)):
		return eventLimitReached
	case denied:
		return eventRefused
	case name == eventGranted && outcome.GetTicket() != nil:
		return eventQueued
	case name != "":
		return name
	}
	return kind
}

// Event converts an audit entry to an event, which adds a name and the result.
func Event(entry *trail.Write, v *fsm.View) (row apiv1.AuditRow, err error) {
	if row, err = AuditEntry(entry, v); err != nil {
		return row, err
	}
	outcome, err := entry.DecodeOutcome()
	if err != nil {
		return row, err
	}
	row.Event = eventName(row.Kind, outcome)
	row.Result, err = subject.ResultJSON(entry)
	return row, err
}
