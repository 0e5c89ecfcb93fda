package desktop

import (
	"context"
	"errors"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/internal/system/roundtrip"
)

// offlineLeadTimes lists how long before its offline period ends an activation that can't be extended warns the user
// (rule K4). The first warning allows for a journey, and the last leaves time to save.
var offlineLeadTimes = []time.Duration{7 * day, day, 15 * time.Minute}

// offlineWarningsDue counts the lead times that a borrow has reached. None counts in the first half of its period, nor
// if the license ends with it, which has its own warning.
func offlineWarningsDue(l apiv1.Lease, now time.Time) (due int) {
	left := l.Ends.Sub(now)
	endsWithLicense := l.Validity != nil && l.Validity.Ends != nil && !l.Ends.Before(*l.Validity.Ends)
	if !l.Borrow || endsWithLicense || left <= 0 || left > l.Ends.Sub(l.Since)/2 {
		return 0
	}
	for due < len(offlineLeadTimes) && left <= offlineLeadTimes[due] {
		due++
	}
	return due
}

// warnIfUnreachable gives a warning that is due without waiting for an attempt to time out, which a program that runs
// only briefly would never see.
func (x *extender) warnIfUnreachable(ctx context.Context, c *client.Client) {
	if offlineWarningsDue(x.seat.Lease(), time.Now()) <= x.warningsGiven {
		return
	}
	ctx, cancel := roundtrip.WithBriefTimeout(ctx, optionalQueryTimeout)
	defer cancel()
	if _, err := c.Identify(ctx); err != nil {
		x.reportAttempt(err)
	}
}

// reportAttempt warns the user if an extension has failed and a further warning is due. It withdraws the warning when
// an extension succeeds.
func (x *extender) reportAttempt(err error) {
	lease := x.seat.Lease()
	due := offlineWarningsDue(lease, time.Now())
	switch {
	case err == nil && x.warningsGiven > 0:
		x.warningsGiven = 0
		x.seat.Notify(client.SeatEvent{
			Kind: client.SeatAllWell, Message: "The activation of " + lease.Product + " has been renewed.",
		})
	case err != nil && due > x.warningsGiven:
		x.warningsGiven = due
		message := "The activation of " + lease.Product + " on this computer ends on " +
			lease.Ends.Local().Format("Monday 2 January, 15:04") + ", and could not be renewed. " + whyNotExtended(err)
		x.seat.Notify(client.SeatEvent{Kind: client.SeatEnding, Left: time.Until(lease.Ends), Message: message})
	}
}

func whyNotExtended(err error) string {
	e, ok := errors.AsType[*client.Error](err)
	switch {
	case !ok, e.Code == CodeNoConnection: // such a computer is activated with files
		return "Activate it again before then."
	case hasCode(err, client.CodeUnreachable, client.CodeUntrusted, client.CodeBadAnswer, apiv1.CodeOutcomeUnknown):
		return "The application must reach the license server before then. " + e.Advice()
	}
	return e.Detail + " " + e.Advice()
}
