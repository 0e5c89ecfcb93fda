package convert

import (
	"cmp"
	"encoding/hex"
	"errors"
	"slices"
	"strconv"
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/problems"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/notices"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/fsm/store"
	"github.com/licet/licet/fsm/subject"
	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/notify"
)

// An audit entry has one or more decisions, each of which is a command with its outcome. The first is the entry's own
// command, and any others are its items, as in a bulk request.

// AuditEntry converts an audit entry for the API. For a refused command it includes the reason.
func AuditEntry(entry *trail.Write, v *fsm.View) (apiv1.AuditRow, error) {
	outcome, err := entry.DecodeOutcome()
	if err != nil {
		return apiv1.AuditRow{}, err
	}
	row := apiv1.AuditRow{
		Seq:       entry.Seq,
		Index:     entry.Index,
		Time:      Time(entry.WallMs),
		Actor:     entry.Actor(),
		RequestID: entry.RequestID(),
		Kind:      entry.KindName(),
		Outcome:   OutcomeName(outcome.GetRefusal().GetCode()),
		Chain:     hex.EncodeToString(entry.Chain[:]),
		Source:    apiv1.AuditSourceState,
		Erased:    entry.Erased(),
	}
	if token := v.TokenOfActor(row.Actor); token != nil {
		row.ActorName = token.Name
	}
	// Folded counts the earlier entries, such as renewals, that were compacted into this one.
	row.Folded = entry.Seq - entry.FirstSeq()
	row.Repeats = entry.Occurrences() - 1
	if row.Folded > 0 {
		row.ChainBefore = hex.EncodeToString(entry.Fold.PreviousChain[:])
	}
	if row.Kind == "" {
		row.Kind = "kind " + strconv.FormatUint(uint64(entry.Kind), 10)
	}
	if entry.Seq < v.OldestWrite() {
		row.Source = apiv1.AuditSourceFile // the state keeps only the recent entries
	}
	if outcome.Refusal != nil {
		p := problems.FromRefusal(outcome.Refusal)
		row.Detail = p.Detail
		row.Next = p.Next
		row.Facts = p.Facts
	}
	row.Subject, err = subject.Of(entry)
	if errors.Is(err, store.ErrUnknown) {
		err = nil // an entry is still shown if this version doesn't know its command
	}
	effectsErr := addEffects(&row, entry)
	return row, cmp.Or(err, effectsErr)
}

// OutcomeName returns the name of an outcome in the audit trail: its refusal code, or "ok" if it has none.
func OutcomeName(code string) string { return cmp.Or(code, "ok") }

// addEffects adds what an entry did to seats, what it changed, and who signed in to send it.
func addEffects(row *apiv1.AuditRow, entry *trail.Write) error {
	decisions, err := subject.Decisions(entry)
	if err != nil {
		return err
	}
	mainOutcome := decisions[0].Outcome
	row.ActorName = cmp.Or(mainOutcome.ActorName, row.ActorName)
	row.Changes = AuditChanges("", mainOutcome)
	if decisions[0].Body.GetPutShare().GetRemove() {
		for i := range row.Changes {
			row.Changes[i].After = "" // the site has no limit any more, which is the opposite of 0
		}
	}
	row.ChangesOmitted = subject.OmittedChanges(mainOutcome)
	for _, decision := range decisions {
		if decision.Outcome != mainOutcome {
			addPoolItemChanges(row, decision.Outcome, entry.WallMs)
		}
		row.SeatsOmitted += decision.Outcome.SeatChangesOmitted
		row.Seats = append(row.Seats, recordedSeats(decision)...)
	}
	return nil
}

// addPoolItemChanges adds the changes from one item of a command about several pools, as fields "pools.NAME.FIELD".
// For a pool that the command created, it adds its name and size. It ignores an item that is not about a pool.
func addPoolItemChanges(row *apiv1.AuditRow, item *fsmpb.Outcome, commandMs int64) {
	record := item.GetPool().GetPool()
	pool := record.GetPool()
	if pool == nil {
		return
	}
	prefix := "pools." + pool.Name + "."
	if item.Before == nil && record.CreatedMs == commandMs {
		row.Changes = append(row.Changes,
			apiv1.AuditChange{Field: fsm.PoolList, After: pool.Name, List: true},
			apiv1.AuditChange{Field: prefix + "size", After: humanize.FormatUint(pool.Size)})
	}
	row.Changes = append(row.Changes, AuditChanges(prefix, item)...)
}

// AuditChanges converts what a command has changed. prefix goes before the name of each field.
func AuditChanges(prefix string, outcome *fsmpb.Outcome) (list []apiv1.AuditChange) {
	for _, x := range subject.Changes(outcome) {
		if strings.HasPrefix(x.Field, "maintenance.") && strings.HasSuffix(x.Field, ".resource") {
			pool := outcome.GetPool().GetPool().GetPool()
			x.Before, x.After = resourceWithID(pool, x.Before), resourceWithID(pool, x.After)
		}
		list = append(list, apiv1.AuditChange{
			Field: prefix + x.Field, Before: x.Before, After: x.After, List: x.IsList,
		})
	}
	return list
}

// recordedSeats converts the seat changes of a decision, and its denial if it is a denied request for seats.
func recordedSeats(decision subject.Decision) (list []apiv1.AuditSeat) {
	for _, change := range seats.SeatChanges(decision.Outcome) {
		list = append(list, auditSeatOf(change))
	}
	checkout := seats.AskOf(decision.Body, decision.Outcome) // nil if the command requested no seats
	if checkout == nil || decision.Outcome.Refusal == nil {
		return list
	}
	denied := requestedSeat("refused", checkout)
	denied.Cause = decision.Outcome.Refusal.Code
	denied.Ticket = decision.Body.GetClaimOffer().GetTicket()
	denied.CostCentre = checkout.CostCentre
	return append(list, denied)
}

func requestedSeat(event string, checkout *fsmpb.Checkout) apiv1.AuditSeat {
	return apiv1.AuditSeat{
		Event:   event,
		Pool:    checkout.Pool,
		Product: checkout.Product,
		User:    checkout.User,
		Client:  checkout.Client,
		Project: checkout.Project,
	}
}

func auditSeatOf(change *fsmpb.SeatChange) apiv1.AuditSeat {
	out := apiv1.AuditSeat{
		Event:      strings.ToLower(strings.TrimPrefix(change.Event.String(), "SEAT_EVENT_")),
		Seats:      change.Seats,
		Lease:      change.Lease,
		Ticket:     change.Ticket,
		Pool:       change.Pool,
		Product:    change.Product,
		User:       change.User,
		Client:     change.Client,
		Project:    change.Project,
		CostCentre: change.CostCentre,
		Since:      OptionalTime(change.SinceMs),
		LastHeard:  OptionalTime(change.HeardMs),
	}
	switch change.Event {
	case fsmpb.SeatEvent_SEAT_EVENT_DENIAL_SEEN, fsmpb.SeatEvent_SEAT_EVENT_OUTAGE_DENIAL:
		out.Cause = change.Lacks // for these two events, Lacks has the code of the denial
	}
	if change.Cause != fsmpb.SeatCause_SEAT_CAUSE_UNSPECIFIED {
		out.Cause = strings.ToLower(strings.TrimPrefix(change.Cause.String(), "SEAT_CAUSE_"))
	}
	return out
}

// AuditSeats returns what a decision did to seats.
func AuditSeats(decision subject.Decision) []apiv1.AuditSeat {
	list := recordedSeats(decision)
	checkout := seats.AskOf(decision.Body, decision.Outcome)
	if len(list) > 0 || checkout == nil || decision.Body.GetCheckout() == nil || decision.Outcome.GetLease() == nil {
		return list
	}
	// Older versions recorded no seat changes, so derive the event from the granted checkout.
	granted := requestedSeat("lease_began", checkout)
	granted.Lease = decision.Outcome.GetLease().GetLease().GetId()
	return []apiv1.AuditSeat{granted}
}

const eventGranted = "checkout_granted"

// eventNames has the event names that differ from the kind of their successful command. Clients rely on all event
// names, so they must not change.
var eventNames = map[string]string{
	"checkout":      eventGranted,
	"claim_offer":   eventGranted,
	"check_in":      "seat_returned",
	"return_borrow": "seat_returned",
	"revoke":        "seat_revoked",
	"expire":        "expired",
	"put_contract":  "contract_replaced",
}

var limitCodes = []apiv1.Code{apiv1.CodeSeatLimitReached, apiv1.CodeAreaOverAllocation, apiv1.CodeContractExhausted}

func eventName(kind string, outcome *fsmpb.Outcome) string {
	name := cmp.Or(eventNames[kind], kind)
	switch denied := outcome.GetRefusal() != nil; {
	case denied && name == eventGranted:
		return "checkout_denied"
	case denied && slices.Contains(limitCodes, apiv1.Code(outcome.Refusal.Code)):
		return "limit_reached"
	case denied:
		return "refused"
	case name == eventGranted && outcome.GetTicket() != nil:
		return "checkout_queued"
	}
	return name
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

// Notification converts a notification, and adds the text that its recipients get.
func Notification(notice *notices.Notice) apiv1.Notice {
	text := notify.Compose(notice)
	return apiv1.Notice{
		ID:         notice.ID,
		Time:       Time(notice.WallMs),
		Kind:       string(notice.Kind),
		Subject:    text.Subject,
		Detail:     text.Detail,
		Next:       text.Next,
		Contract:   notice.Contract,
		Address:    notice.Address,
		Webhook:    notice.Webhook,
		Serial:     notice.Serial,
		Instance:   notice.Instance,
		Area:       notice.Area,
		Allocation: notice.Allocation,
		Active:     notice.Active,
		Blocked:    notice.Blocked,
		Pool:       notice.Pool,
		Product:    notice.Product,
		Used:       notice.Used,
		Size:       notice.Size,
		Percent:    notice.Percent,
		Ends:       OptionalTime(notice.EndMs),
		Days:       notice.Days,
		Request:    notice.Request,
		State:      notice.StateName(),
		Answer:     notice.Answer,
		Node:       notice.Node,
		Since:      OptionalTime(notice.SinceMs),
		Ticket:     notice.Ticket,
		Token:      notice.Token,
		Server:     notice.Server,
		Customer:   notice.Customer,
		People:     notice.People,
		Reason:     notice.Code,
	}
}

// Delivery converts the state of sending one notification to one recipient.
func Delivery(delivery *notices.Delivery, v *fsm.View) apiv1.Delivery {
	out := apiv1.Delivery{
		ID:       delivery.ID,
		Notice:   delivery.Notice,
		Address:  delivery.Address,
		Webhook:  delivery.Webhook,
		State:    delivery.StateName(),
		Attempts: delivery.Attempts,
		Since:    Time(delivery.SinceMs),
		Done:     OptionalTime(delivery.DoneMs),
		Reason:   notices.StripURLPaths(delivery.Reason),
	}
	// Look up the notification: it is the first one after the preceding id.
	if found := v.Notices(delivery.Notice-1, 1); len(found) == 1 {
		out.Kind = string(found[0].Kind)
		out.Subject = notify.Compose(found[0]).Subject
	}
	if delivery.State == notices.DeliveryWaiting {
		out.Next = OptionalTime(delivery.NextAttemptMs)
	}
	return out
}

// Webhook converts a webhook. It shortens the URL to its host, because the path may be a secret.
func Webhook(w *notices.Webhook) apiv1.Webhook {
	out := apiv1.Webhook{
		Name:     w.Name,
		URL:      notices.StripURLPaths(w.URL),
		Changed:  Time(w.ChangedMs),
		Revision: w.Revision(),
		Ended:    OptionalTime(w.DisabledMs),
	}
	for _, kind := range w.Kinds {
		out.Kinds = append(out.Kinds, string(kind))
	}
	return out
}
