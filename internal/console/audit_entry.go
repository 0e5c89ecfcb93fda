package console

import (
	"fmt"
	"slices"
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/internal/humanize"
)

// entryHead has the columns of the audit trail.
var entryHead = []string{"When", "Event", "User", "Pool", "Product", "Host", "Details", ""}

// plainEvents are the seat events that the columns describe completely, by event or by event and cause. Any
// other entry has its sentence under Details.
var plainEvents = map[string]badge{
	"lease_began":           {"Checked out", "ok"},
	"lease_ended returned":  {Text: "Checked in"},
	"lease_lingers":         {Text: "Checked in"},
	"lease_ended lingered":  {Text: "Released"},
	"lease_seen":            {Text: "Seen in use"},
	"refused":               {"Denied", "fail"},
	"standby_granted":       {"Standby seat", "ok"},
	"outage_denial":         {"Denied", "fail"},
	"denial_seen":           {"Denied", "fail"},
	"ticket_began":          {"Queued", "warn"},
	"queueing_seen":         {"Queued", "warn"},
	"offer_made":            {Text: "Offered"},
	"ticket_ended returned": {Text: "Left the queue"},
	"dequeueing_seen":       {Text: "Left the queue"},
}

// entry is the row as a line of the list.
func (d *decision) entry() []any {
	x := d.onlySeat()
	event := d.event()
	details := d.brief()
	user := d.actor()
	pool := d.text("pool.name|result.pool.pool.name|pool")
	var product phrase
	var host string
	if x != nil {
		user = phrase{d.personLink(x.User)}
		pool = x.Pool
		product = d.held(*x, false)
		host = x.Client
	}
	if plain, is := d.plainEvent(x); is {
		event = plain
		details = d.beyondColumns(*x)
	}
	label := "Why?"
	if d.row.Outcome == "ok" {
		label = "Details"
	}
	more := link{
		Text: label,
		To:   address("audit", d.row.Seq),
		Of:   fmt.Sprint("entry ", d.row.Seq),
	}
	var poolCell cell
	if pool != "" {
		poolCell = phrase{d.thing("pool", pool)}.cell()
	}
	eventCell := cell{Badges: []badge{event}}
	return []any{
		d.moment(d.row.Time), eventCell, user.cell(), poolCell, product.cell(), host, details.cell(), []link{more},
	}
}

// onlySeat returns what happened to a seat if that is all there is to the row, or else nil.
func (d *decision) onlySeat() *apiv1.AuditSeat {
	if !d.seatsTellAll() && d.row.Kind != "observe" || len(d.row.Seats) != 1 || d.row.SeatsOmitted > 0 {
		return nil
	}
	return &d.row.Seats[0]
}

func (d *decision) plainEvent(x *apiv1.AuditSeat) (event badge, is bool) {
	if x == nil || d.row.Kind == "revoke" {
		return event, false
	}
	event, is = plainEvents[x.Event+" "+x.Cause]
	if !is {
		event, is = plainEvents[x.Event]
	}
	return event, is
}

// beyondColumns says why a seat was denied, and how often.
func (d *decision) beyondColumns(x apiv1.AuditSeat) (out phrase) {
	if x.Event == "refused" {
		out = d.withPool(d.reason(refusal{apiv1.Code(x.Cause), d.row.Detail, d.row.Facts}, true), x.Pool)
	}
	if d.row.Repeats > 0 {
		out = out.then(" This happened " + humanize.Plural(d.row.Repeats+1, "time") + ".")
	}
	return out
}

// event names the kind of a row that is not plain.
func (d *decision) event() badge {
	switch kind := d.row.Kind; {
	case d.row.Outcome != "ok":
		return badge{"Rejected", "fail"}
	case kind == "revoke":
		return badge{"Revoked", "warn"}
	case kind == "note_access":
		return badge{Text: "Access"}
	case kind == "expire":
		return badge{Text: "Expiry"}
	case kind == "observe":
		return badge{Text: "Monitoring"}
	case slices.Contains(strings.Split(bookkeeping, ","), kind):
		return badge{Text: "Internal"}
	case slices.Contains(strings.Split(seatTraffic, ","), kind):
		return badge{Text: "Seats"}
	}
	return badge{Text: "Change"}
}
