package convert

import (
	"cmp"
	"encoding/hex"
	"errors"
	"strconv"
	"strings"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/problems"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/fsm/store"
	"github.com/licet/licet/fsm/subject"
	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/humanize"
)

// AuditEntry converts an audit row for the API. For a refused command it includes the reason.
func AuditEntry(w *trail.Write, v *fsm.View) (apiv1.AuditRow, error) {
	o, err := w.DecodeOutcome()
	if err != nil {
		return apiv1.AuditRow{}, err
	}
	row := apiv1.AuditRow{
		Seq:       w.Seq,
		Index:     w.Index,
		Time:      time.UnixMilli(w.WallMs).UTC(),
		Actor:     w.Actor(),
		RequestID: w.RequestID(),
		Kind:      w.KindName(),
		Outcome:   OutcomeName(o.GetRefusal().GetCode()),
		Chain:     hex.EncodeToString(w.Chain[:]),
		Source:    apiv1.AuditSourceState,
		Erased:    w.Erased(),
	}
	if token := v.TokenOfActor(row.Actor); token != nil {
		row.ActorName = token.Name
	}
	row.Folded, row.Repeats = w.Seq-w.FirstSeq(), w.Occurrences()-1
	if row.Folded > 0 {
		row.ChainBefore = hex.EncodeToString(w.Fold.Before[:])
	}
	if row.Kind == "" {
		row.Kind = "kind " + strconv.FormatUint(uint64(w.Kind), 10)
	}
	if w.Seq < v.OldestWrite() {
		row.Source = apiv1.AuditSourceFile
	}
	if o.Refusal != nil {
		p := problems.FromRefusal(o.Refusal)
		row.Detail = p.Detail
		row.Next = p.Next
		row.Facts = p.Facts
	}
	if row.Subject, err = subject.Of(w); errors.Is(err, store.ErrUnknown) {
		err = nil
	}
	return row, cmp.Or(err, addStory(&row, w))
}

func OutcomeName(code string) string {
	if code == "" {
		return "ok"
	}
	return code
}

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
		Since:      OptionalTime(c.SinceMs),
		LastHeard:  OptionalTime(c.HeardMs),
	}
	if c.Event == fsmpb.SeatEvent_SEAT_EVENT_DENIAL_SEEN || c.Event == fsmpb.SeatEvent_SEAT_EVENT_OUTAGE_DENIAL {
		x.Cause = c.Lacks
	}
	if c.Cause != fsmpb.SeatCause_SEAT_CAUSE_UNSPECIFIED {
		x.Cause = strings.ToLower(strings.TrimPrefix(c.Cause.String(), "SEAT_CAUSE_"))
	}
	return x
}

// AuditSeats returns what a decision did to seats. Under earlier rules, outcomes record only checkouts and
// denials.
func AuditSeats(d subject.Decision) (list []apiv1.AuditSeat) {
	for _, c := range seats.SeatChanges(d.Outcome) {
		list = append(list, auditSeatOf(c))
	}
	ask := seats.AskOf(d.Body, d.Outcome)
	switch {
	case ask == nil:
	case d.Outcome.Refusal != nil:
		list = append(list, refusedSeat(d, ask))
	case len(list) == 0 && d.Body.GetCheckout() != nil && d.Outcome.GetLease() != nil:
		list = append(list, apiv1.AuditSeat{
			Event:   "lease_began",
			Lease:   d.Outcome.GetLease().GetLease().GetId(),
			Pool:    ask.Pool,
			Product: ask.Product,
			User:    ask.User,
			Client:  ask.Client,
			Project: ask.Project,
		})
	}
	return list
}
