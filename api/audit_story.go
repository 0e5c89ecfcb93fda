package api

import (
	"slices"
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/fsm/subject"
	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/humanize"
)

// addStory adds what a row did to seats, what it changed, and who signed in to send it.
func addStory(row *apiv1.AuditRow, w *trail.Write) error {
	list, err := subject.Decisions(w)
	if err != nil {
		return err
	}
	own := list[0].Outcome
	if own.ActorName != "" {
		row.ActorName = own.ActorName
	}
	for _, c := range subject.Changes(own) {
		row.Changes = append(row.Changes, apiv1.AuditChange{Field: c.Field, Before: c.Before, After: c.After})
	}
	for _, d := range list {
		// A command about several pools has an outcome for each.
		if pool := d.Outcome.GetPool().GetPool().GetPool(); pool != nil && d.Outcome != own {
			if d.Outcome.Before == nil && d.Outcome.GetPool().Pool.CreatedMs == w.WallMs {
				created := apiv1.AuditChange{Field: "pools." + pool.Name + ".size", After: humanize.FormatUint(pool.Size)}
				row.Changes = append(row.Changes, created)
			}
			for _, c := range subject.Changes(d.Outcome) {
				row.Changes = append(row.Changes, apiv1.AuditChange{
					Field:  "pools." + pool.Name + "." + c.Field,
					Before: c.Before,
					After:  c.After,
				})
			}
		}
		row.SeatsOmitted += d.Outcome.SeatChangesOmitted
		for _, c := range seats.SeatChanges(d.Outcome) {
			row.Seats = append(row.Seats, auditSeatOf(c))
		}
		if ask := seats.AskOf(d.Body, d.Outcome); ask != nil && d.Outcome.Refusal != nil {
			row.Seats = append(row.Seats, refusedSeat(d, ask))
		}
	}
	return nil
}

func refusedSeat(d subject.Decision, ask *fsmpb.Checkout) apiv1.AuditSeat {
	return apiv1.AuditSeat{
		Event:      "refused",
		Cause:      d.Outcome.Refusal.Code,
		Ticket:     d.Body.GetClaimOffer().GetTicket(),
		Pool:       ask.Pool,
		Product:    ask.Product,
		User:       ask.User,
		Client:     ask.Client,
		Project:    ask.Project,
		CostCentre: ask.CostCentre,
	}
}

func auditSeatOf(c *fsmpb.SeatChange) apiv1.AuditSeat {
	x := apiv1.AuditSeat{
		Event:      strings.ToLower(strings.TrimPrefix(c.Event.String(), "SEAT_EVENT_")),
		Seats:      c.Seats,
		Lease:      c.Lease,
		Ticket:     c.Ticket,
		Pool:       c.Pool,
		Product:    c.Product,
		User:       c.User,
		Client:     c.Client,
		Project:    c.Project,
		CostCentre: c.CostCentre,
		Since:      momentOf(c.SinceMs),
		LastHeard:  momentOf(c.HeardMs),
	}
	if c.Event == fsmpb.SeatEvent_SEAT_EVENT_DENIAL_SEEN || c.Event == fsmpb.SeatEvent_SEAT_EVENT_OUTAGE_DENIAL {
		x.Cause = c.Lacks
	}
	if c.Cause != fsmpb.SeatCause_SEAT_CAUSE_UNSPECIFIED {
		x.Cause = strings.ToLower(strings.TrimPrefix(c.Cause.String(), "SEAT_CAUSE_"))
	}
	return x
}

// narrow drops the seats that a search didn't ask for: one expiry can end a thousand. If none fits,
// the row was found by something else, and keeps them all.
func (t topic) narrow(row *apiv1.AuditRow) {
	fits := func(x apiv1.AuditSeat) bool {
		return t.takes(subject.Reference{Pool: x.Pool, User: x.User, Lease: x.Lease})
	}
	if slices.ContainsFunc(row.Seats, fits) {
		row.Seats = slices.DeleteFunc(row.Seats, func(x apiv1.AuditSeat) bool { return !fits(x) })
	}
}
