package contracts

import (
	"cmp"
	"errors"
	"fmt"
	"time"

	"github.com/licet/licet/fsm/fsmpb"
)

// A vendor's shop suspends and resumes customers after events such as a failed payment. Its requests can arrive out
// of order, so each can state the time of its event, and the latest event wins.

// maxEventLeadMs is how far a shop's clock may be ahead of the cluster's. An event with a later time would make licet
// ignore all real events until then.
const maxEventLeadMs = 5 * 60 * 1000

// CheckEventTime validates the time of the event behind a suspension or resumption (rule M8).
func (t *Tables) CheckEventTime(cmd *fsmpb.ChangeCustomer) error {
	if cmd.EventMs == 0 {
		return nil // The time is optional.
	}
	state := RequestedState(cmd)
	suspendsOrResumes := state == Suspended || state == Active
	if cmd.EventMs < 0 || !suspendsOrResumes {
		return errors.New("event_time: it must be after 1970, and belong to a suspension or resumption")
	}
	if cmd.EventMs > t.Now.WallMs+maxEventLeadMs {
		format := func(ms int64) string { return time.UnixMilli(ms).UTC().Format(time.RFC3339) }
		return fmt.Errorf("event_time: %s is more than 5 minutes after the cluster's time, %s; "+
			"check the time zone, or send the request once the event has happened",
			format(cmd.EventMs), format(t.Now.WallMs))
	}
	return nil
}

// LastEventMs returns the time of the event that set the customer's state. If the record has no event time, it returns
// the time at which the state was changed, or else 0.
func (x *Customer) LastEventMs() int64 { return cmp.Or(x.EventMs, x.ChangedMs) }

// ResolveEventTime returns the event time of a command that sets a customer's state. overtaken is true if a later event
// has already been applied, so that the command must be ignored (rule M8).
func (t *Tables) ResolveEventTime(customer *Customer, cmd *fsmpb.ChangeCustomer) (ms int64, overtaken bool) {
	lastMs := customer.LastEventMs()
	const implausibleLeadMs = 2 * maxEventLeadMs
	if lastMs > t.Now.WallMs+implausibleLeadMs {
		// CheckEventTime accepts no time this far ahead, so the cluster's own clock was wrong and has since been set
		// back (rule D5). Disregard the stored time.
		lastMs = 0
	}
	if cmd.EventMs == 0 {
		// A command without a time comes after all known events, even if the shop's clock is ahead.
		return max(t.Now.WallMs, lastMs+1), false
	}
	if cmd.EventMs == lastMs {
		// Two events have the same time. The resumption wins whichever arrives first, because the customer has probably
		// paid.
		undoesResumption := customer.State == Active && RequestedState(cmd) == Suspended
		return lastMs, undoesResumption
	}
	return cmd.EventMs, cmd.EventMs < lastMs
}
