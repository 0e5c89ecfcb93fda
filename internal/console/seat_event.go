package console

import (
	"cmp"
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/internal/humanize"
)

// seatEvents say what happened to a seat, by event or by event and cause.
var seatEvents = map[string]string{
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
	"lease_ended pool_ended":  "{whose} {seat} on {machine} ended because {pool} was no longer available[, after a change by {by}]",
	"cost_changed":            "{whose} {seat} in {pool} moved to a contract with a different cost in units",
	"ticket_began":            "{user} joined the queue for {what} in {pool}{times}",
	"lease_withdrawn": "{whose} {seat} on {machine} was withdrawn[ by {by}]; " +
		"{pool} held it until the program was certain to have stopped",
	"ticket_moved":            "{whose} place in the queue for {what} moved to {pool}",
	"offer_made":              "{user} was offered {what} in {pool}{times}",
	"offer_withdrawn":         "{whose} offer of {what} in {pool} was withdrawn",
	"ticket_ended":            "{whose} queued request for {what} ended",
	"ticket_ended returned":   "{user} left the queue for {what}{times}",
	"ticket_ended claimed":    "{user} claimed the offer of {what}",
	"ticket_ended ran_out":    "{whose} place in the queue for {what} expired because the program stopped polling",
	"ticket_ended pool_ended": "{whose} queued request for {what} ended because {pool} was no longer available[, after a change by {by}]",
	"ticket_ended impossible": "{whose} queued request for {what} ended because {pool} could no longer serve it[ after a change by {by}]",
	"project_converted":       "{user} {swapped} a token of {what}",
}

// seatEvent describes an event. On a person's own page, it leaves their name out.
func (n *narrator) seatEvent(e apiv1.PersonEvent, by phrase, named bool) phrase {
	x := e.Seat
	template := cmp.Or(seatEvents[x.Event+" "+x.Cause], seatEvents[x.Event], "{whose} {seat} changed")
	if strings.HasPrefix(template, "{by}") && by == nil {
		template = "{whose} {seat} on {machine} was revoked"
	}
	if !named {
		own := n.isSelf(x.User)
		if rest, leads := strings.CutPrefix(template, "{user} "); leads && own {
			template = "You " + strings.Replace(rest, "was ", "were ", 1)
		} else if leads && rest[0] != '{' {
			template = strings.TrimSuffix(sentence(rest), ".")
		}
		possessive := "the"
		if own {
			possessive = "your"
		}
		template = strings.ReplaceAll(template, "{whose}", possessive)
		template = strings.TrimSuffix(sentence(template), ".")
	}
	out := compose(template, func(gap string) phrase { return n.seatGap(gap, e, by) }).then(".")
	if x.Event == "refused" {
		out = append(out.then(" "), n.withPool(n.reason(refusal{apiv1.Code(x.Cause), e.Detail, e.Facts}, true), x.Pool)...)
	}
	return out
}

func (n *narrator) seatGap(gap string, e apiv1.PersonEvent, by phrase) phrase {
	x := e.Seat
	switch gap {
	case "user":
		return phrase{n.personLink(x.User)}
	case "whose":
		return phrase{n.personLink(x.User), {Text: "'s"}}
	case "by":
		return by
	case "pool":
		return n.named("pool", x.Pool)
	case "what", "seat":
		return n.held(x, gap == "seat")
	case "heard":
		return plainly(n.momentOr(x.LastHeard, ""))
	}
	swapped := "checked out"
	if x.Seats < 0 {
		swapped = "released"
	}
	times := ""
	if e.Times > 1 {
		times = " " + humanize.Plural(e.Times, "time")
	}
	return plainly(map[string]string{
		"machine": x.Client, "note": e.Note, "swapped": swapped,
		"times": times,
	}[gap])
}

// held is "cad", "seat of cad" or "4 seats of cad".
func (n *narrator) held(x apiv1.AuditSeat, asSeat bool) (out phrase) {
	if seats := max(x.Seats, -x.Seats); seats > 1 {
		out = plainly(humanize.Plural(int(seats), "seat") + " of ")
	} else if asSeat {
		out = plainly("seat of ")
	}
	product := n.productLink(x.Product)
	// A program may ask for a product that doesn't exist.
	if code := apiv1.Code(x.Cause); code == apiv1.CodeNoPool || code == apiv1.CodeProductNotInPool || code == apiv1.CodePoolNotFound {
		product.To = ""
	}
	project := ""
	if x.Project != "" {
		project = " for project " + x.Project
	}
	return append(out, product).then(project)
}
