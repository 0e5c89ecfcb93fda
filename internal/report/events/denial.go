package events

import (
	"slices"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
)

// notDenials are the errors of a checkout or a claim that don't count as a denial, such as an invalid request.
var notDenials = []refusals.Code{
	refusals.Invalid, refusals.NotInitialised, refusals.IdempotencyMismatch, refusals.PoolNotFound,
	refusals.NoPool, refusals.ProductAmbiguous,
	refusals.TicketGone, refusals.TicketNotFound, refusals.NotTicketHolder, refusals.NotOffered,
}

// emitDenial emits a Denied event for a failed checkout, unless its error is one of notDenials. The state machine
// calls any such error a refusal.
func (l *Ledger) emitDenial(checkout *fsmpb.Checkout, body *fsmpb.Body, refusal *fsmpb.Refusal) {
	if !slices.Contains(notDenials, refusals.Code(refusal.Code)) {
		l.emitRequest(Denied, checkout, &Event{
			Reason:       refusals.Code(refusal.Code),
			TicketID:     body.GetClaimOffer().GetTicket(),
			Repeats:      l.repeatedDenials,
			UnitsPerSeat: costOf(refusal),
		})
	}
}

// SettingByDenial maps each denial that a pool's rule causes to the setting that has the rule.
var SettingByDenial = map[refusals.Code]string{
	refusals.LimitReached:    "limits",
	refusals.LimitTooSmall:   "limits",
	refusals.UserQueueFull:   "queue_limit_each",
	refusals.SeatsReserved:   "reservations",
	refusals.UserBarred:      "restriction",
	refusals.BorrowBarred:    "borrow_restriction",
	refusals.BorrowLowWater:  "low_water",
	refusals.CountAboveLimit: "size",
}

// IsShortage reports whether a checkout was denied or queued for lack of seats, rather than because of a rule.
func IsShortage(code refusals.Code) bool {
	if code == refusals.PoolFull {
		return true
	}
	return code.Is(refusals.Scarce) && SettingByDenial[code] == ""
}

// costOf returns the units per seat that a denial mentions, or 0.
func costOf(refusal *fsmpb.Refusal) uint64 {
	for _, f := range refusal.Facts {
		if f.Name == "cost" {
			return uint64(f.GetNumber()) //nolint:gosec // G115: it was a uint64
		}
	}
	return 0
}
