package wording

import (
	"fmt"
	"slices"
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/internal/console/ui"
	"github.com/licet/licet/internal/humanize"
)

// EntryHeadings are the column headings of the audit trail.
var EntryHeadings = []string{"When", "Event", "User", "Pool", "Product", "Host", "Details", ""}

// simpleEventBadges are the seat events that the columns describe completely, by event or by event and cause. Any
// other entry has its sentence under Details.
var simpleEventBadges = map[string]ui.Badge{
	"lease_began":           {Text: "Checked out", Level: "ok"},
	"lease_ended returned":  {Text: "Checked in"},
	"lease_lingers":         {Text: "Checked in"},
	"lease_ended lingered":  {Text: "Released"},
	"lease_seen":            {Text: "Seen in use"},
	"refused":               {Text: "Denied", Level: "fail"},
	"standby_granted":       {Text: "Standby seat", Level: "ok"},
	"outage_denial":         {Text: "Denied", Level: "fail"},
	"denial_seen":           {Text: "Denied", Level: "fail"},
	"ticket_began":          {Text: "Queued", Level: "warn"},
	"queueing_seen":         {Text: "Queued", Level: "warn"},
	"offer_made":            {Text: "Offered"},
	"ticket_ended returned": {Text: "Left the queue"},
	"dequeueing_seen":       {Text: "Left the queue"},
}

// TableRow returns the entry's values for the columns in EntryHeadings.
func (e *Entry) TableRow() []any {
	seat := e.singleSeatEvent()
	event := e.kindBadge()
	details := e.Summary()
	user := e.Actor()
	pool := e.firstText("pool.name|result.pool.pool.name|pool")
	var product ui.Phrase
	var host string
	if seat != nil {
		user = ui.Phrase{e.PersonLink(seat.User)}
		pool = seat.Pool
		const asProduct = false // "cad" instead of "seat of cad"
		product = e.describeSeats(*seat, asProduct)
		host = seat.Client
	}
	if badge, ok := e.simpleEventBadge(seat); ok {
		event = badge
		details = e.simpleEventDetails(*seat)
	}
	label := "Why?"
	if e.row.Outcome == "ok" {
		label = "Details"
	}
	detailsLink := ui.Link{
		Text:    label,
		URL:     ui.Path("audit", e.row.Seq),
		Subject: fmt.Sprint("entry ", e.row.Seq),
	}
	var poolCell ui.Cell
	if pool != "" {
		poolCell = ui.Phrase{e.ObjectLink("pool", pool)}.Cell()
	}
	eventCell := ui.Cell{Badges: []ui.Badge{event}}
	return []any{
		e.FormatTime(e.row.Time), eventCell, user.Cell(), poolCell, product.Cell(),
		host, details.Cell(),
		[]ui.Link{detailsLink},
	}
}

// singleSeatEvent returns the entry's seat event if the entry consists of just that one, or else nil.
func (e *Entry) singleSeatEvent() *apiv1.AuditSeat {
	aboutSeats := e.isOnlyAboutSeats() || e.row.Kind == "observe"
	if !aboutSeats || len(e.row.Seats) != 1 || e.row.SeatsOmitted > 0 {
		return nil
	}
	return &e.row.Seats[0]
}

func (e *Entry) simpleEventBadge(seat *apiv1.AuditSeat) (event ui.Badge, ok bool) {
	if seat == nil || e.row.Kind == "revoke" {
		return event, false
	}
	event, ok = simpleEventBadges[seat.Event+" "+seat.Cause]
	if !ok {
		event, ok = simpleEventBadges[seat.Event]
	}
	return event, ok
}

// simpleEventDetails says why a seat was denied, and how often.
func (e *Entry) simpleEventDetails(seat apiv1.AuditSeat) (out ui.Phrase) {
	if seat.Event == "refused" {
		denial := Denial{apiv1.Code(seat.Cause), e.row.Detail, e.row.Facts}
		const pastTense = true
		out = e.LinkPoolIn(ExplainDenial(e.Request, denial, pastTense), seat.Pool)
	}
	if e.row.Repeats > 0 {
		out = out.Append(" This happened " + humanize.Plural(e.row.Repeats+1, "time") + ".")
	}
	return out
}

// kindBadge returns the badge for an entry that isn't in simpleEventBadges.
func (e *Entry) kindBadge() ui.Badge {
	switch kind := e.row.Kind; {
	case e.row.Outcome != "ok":
		return ui.Badge{Text: "Rejected", Level: "fail"}
	case kind == "revoke":
		return ui.Badge{Text: "Revoked", Level: "warn"}
	case kind == "note_access":
		return ui.Badge{Text: "Access"}
	case kind == "expire":
		return ui.Badge{Text: "Expiry"}
	case kind == "observe":
		return ui.Badge{Text: "Monitoring"}
	case slices.Contains(strings.Split(InternalKinds, ","), kind):
		return ui.Badge{Text: "Internal"}
	case slices.Contains(strings.Split(SeatKinds, ","), kind):
		return ui.Badge{Text: "Seats"}
	}
	return ui.Badge{Text: "Change"}
}
