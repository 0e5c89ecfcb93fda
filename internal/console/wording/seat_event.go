package wording

import (
	"cmp"
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/internal/console/ui"
	"github.com/licet/licet/internal/humanize"
)

// seatEventTemplates has a sentence for each seat event, keyed by "event" or "event cause". [ui.ExpandTemplate]
// explains the syntax.
var seatEventTemplates = map[string]string{
	"refused":                 "{user} was denied {what}[ on {machine}]{times}",
	"lease_began":             "{user} checked out {what} from {pool} on {machine}{times}",
	"lease_seen":              "{user} was seen using {what} in {pool} on {machine}{times}",
	"denial_seen":             "{user} was denied {what} on {machine} by the server of {pool}{times}",
	"standby_granted":         "{user} got a standby seat of {what} on {machine} during a network outage",
	"outage_denial":           "{user} was denied {what} on {machine} during a network outage{times}",
	"queueing_seen":           "{user} joined the server's queue for {what} in {pool}{times}",
	"dequeueing_seen":         "{user} left the server's queue for {what} in {pool}{times}",
	"lease_lingers":           "{user} checked in {what} on {machine}{times}; {pool} held it for the linger time",
	"lease_ended":             "{whose} {seat} on {machine} ended{times}",
	"lease_ended returned":    "{user} checked in {what} on {machine}{times}",
	"lease_ended revoked":     "{by} revoked {whose} {seat} on {machine}[, with the note “{note}”]",
	"lease_withdrawn revoked": "{by} revoked {whose} {seat} on {machine}[, with the note “{note}”]",
	"lease_ended idle":        "{whose} {seat} on {machine} was reclaimed{times} because the program was idle",
	"lease_ended ran_out":     "{whose} {seat} on {machine} expired{times}[; the program was last seen on {heard}]",
	"lease_ended lingered":    "{whose} {seat} was released to {pool} after the linger time",
	"lease_ended replaced":    "{whose} {seat} on {machine} was replaced by a new lease, such as a borrowed seat",
	"lease_ended pool_ended": "{whose} {seat} on {machine} ended because {pool} was no longer available[, " +
		"after a change by {by}]",
	"cost_changed": "{whose} {seat} in {pool} moved to a contract with a different cost in units",
	"ticket_began": "{user} joined the queue for {what} in {pool}{times}",
	"lease_withdrawn": "{whose} {seat} on {machine} was withdrawn[ by {by}]; " +
		"{pool} held it until the program was certain to have stopped",
	"ticket_moved":          "{whose} place in the queue for {what} moved to {pool}",
	"offer_made":            "{user} was offered {what} in {pool}{times}",
	"offer_withdrawn":       "{whose} offer of {what} in {pool} was withdrawn",
	"ticket_ended":          "{whose} queued request for {what} ended",
	"ticket_ended returned": "{user} left the queue for {what}{times}",
	"ticket_ended claimed":  "{user} claimed the offer of {what}",
	"ticket_ended ran_out":  "{whose} place in the queue for {what} expired because the program stopped polling",
	"ticket_ended pool_ended": "{whose} queued request for {what} ended because {pool} " +
		"was no longer available[, after a change by {by}]",
	"ticket_ended impossible": "{whose} queued request for {what} ended because {pool} " +
		"could no longer serve it[ after a change by {by}]",
	"project_converted": "{user} {swapped} a token of {what}",
}

// DescribeSeatEvent returns the sentence for an event. actor is who caused it, if known. withName is false on the
// page about the person, where their name is left out.
func (n *Narrator) DescribeSeatEvent(event apiv1.PersonEvent, actor ui.Phrase, withName bool) ui.Phrase {
	seat := event.Seat
	template := cmp.Or(seatEventTemplates[seat.Event+" "+seat.Cause],
		seatEventTemplates[seat.Event], "{whose} {seat} changed")
	if strings.HasPrefix(template, "{by}") && actor == nil {
		template = "{whose} {seat} on {machine} was revoked"
	}
	if !withName {
		template = seatTemplateWithoutName(template, n.IsSelf(seat.User))
	}
	sentence := ui.ExpandTemplate(template, func(placeholder string) ui.Phrase {
		return n.fillSeatPlaceholder(placeholder, event, actor)
	}).Append(".")
	if seat.Event == "refused" {
		denial := Denial{apiv1.Code(seat.Cause), event.Detail, event.Facts}
		const pastTense = true
		reason := ExplainDenial(n.Request, denial, pastTense)
		sentence = append(sentence.Append(" "), n.LinkPoolIn(reason, seat.Pool)...)
	}
	return sentence
}

// seatTemplateWithoutName rewrites a template for the page about its user. "{user} was denied" becomes "You were
// denied" on the viewer's own page, and "Was denied" on another person's.
func seatTemplateWithoutName(template string, isSelf bool) string {
	rest, startsWithUser := strings.CutPrefix(template, "{user} ")
	switch {
	case startsWithUser && isSelf:
		template = "You " + strings.Replace(rest, "was ", "were ", 1)
	case startsWithUser && strings.HasPrefix(rest, "{"):
	// Keep the name, because the placeholder after it can't be capitalised.
	case startsWithUser:
		template = rest
	}
	possessive := "the"
	if isSelf {
		possessive = "your"
	}
	capitalised := ui.Sentence(strings.ReplaceAll(template, "{whose}", possessive))
	return strings.TrimSuffix(capitalised, ".")
}

// fillSeatPlaceholder returns the text for a placeholder of seatEventTemplates.
func (n *Narrator) fillSeatPlaceholder(placeholder string, event apiv1.PersonEvent, actor ui.Phrase) ui.Phrase {
	seat := event.Seat
	switch placeholder {
	case "user":
		return ui.Phrase{n.PersonLink(seat.User)}
	case "whose":
		return ui.Phrase{n.PersonLink(seat.User), {Text: "'s"}}
	case "by":
		return actor
	case "pool":
		return n.describeObject("pool", seat.Pool)
	case "what", "seat":
		return n.describeSeats(seat, placeholder == "seat")
	case "heard":
		return ui.PlainPhrase(n.FormatTimeOr(seat.LastHeard, ""))
	}
	// Converting a project releases one token (a negative number of seats) and checks out another.
	conversionVerb := "checked out"
	if seat.Seats < 0 {
		conversionVerb = "released"
	}
	times := ""
	if event.Times > 1 {
		times = " " + humanize.Plural(event.Times, "time")
	}
	texts := map[string]string{"machine": seat.Client, "note": event.Note, "swapped": conversionVerb, "times": times}
	return ui.PlainPhrase(texts[placeholder])
}

// describeSeats returns a phrase such as "cad", "seat of cad" or "4 seats of cad".
func (n *Narrator) describeSeats(seat apiv1.AuditSeat, asSeat bool) (out ui.Phrase) {
	// Seats is negative if the event has released them.
	if seats := max(seat.Seats, -seat.Seats); seats > 1 {
		out = ui.PlainPhrase(humanize.Plural(int(seats), "seat") + " of ")
	} else if asSeat {
		out = ui.PlainPhrase("seat of ")
	}
	product := n.ProductLink(seat.Product)
	// A program may ask for a product that doesn't exist.
	code := apiv1.Code(seat.Cause)
	if code == apiv1.CodeNoPool || code == apiv1.CodeProductNotInPool || code == apiv1.CodePoolNotFound {
		product.URL = ""
	}
	project := ""
	if seat.Project != "" {
		project = " for project " + seat.Project
	}
	return append(out, product).Append(project)
}
