// Package wording turns audit entries, seat events, denials and a person's problem into sentences, for the command
// line and the console. It is not a stable API.
package wording

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/licet/licet/admin/ui"
	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
)

// maxSentences is how many seats or changes the list shows for one entry.
const maxSentences = 3

// Entry turns one entry of the audit trail into sentences and tables.
type Entry struct {
	*Narrator
	// row is the entry as the API returns it.
	row apiv1.AuditRow
	// values has the fields of the request, and those of the result below "result".
	values map[string]any
}

// NewEntry prepares an audit entry for display.
func (n *Narrator) NewEntry(row apiv1.AuditRow) *Entry { return &Entry{n, row, decodeValues(row)} }

// Summary describes the entry in a few sentences.
func (e *Entry) Summary() (out ui.Phrase) {
	if !e.isOnlyAboutSeats() {
		out = e.describeAction(maxSentences)
	}
	seats := e.row.Seats[:min(len(e.row.Seats), maxSentences)]
	for _, seat := range seats {
		if out != nil {
			out = out.Append(" ")
		}
		out = append(out, e.describeSeat(seat)...)
	}
	if more := uint64(len(e.row.Seats[len(seats):])) + e.row.SeatsOmitted; more > 0 {
		out = out.Append(" And " + humanize.FormatUint(more) + " more.")
	}
	return out
}

// IsRoutine reports whether an entry is only bookkeeping: a run of the scheduled tasks ("expire") or a monitored
// server's status that changed nothing noteworthy, or the record that somebody read entries of the audit trail.
func IsRoutine(row apiv1.AuditRow) bool {
	if row.Kind == "observe" {
		return row.Outcome == "ok" && len(row.Seats)+len(row.Changes) == 0
	}
	if row.Kind != "expire" && row.Kind != "note_access" || len(row.Seats) > 0 {
		return false
	}
	entry := Entry{values: decodeValues(row)}
	if row.Kind == "expire" {
		return entry.firstValue(noteworthyExpiryPaths) == nil
	}
	return entry.firstText("what") == trail.AccessRows
}

// Actor is who sent the command: a person, the name of a token, or licet itself.
func (e *Entry) Actor() ui.Phrase {
	if e.row.ActorName != "" && strings.HasPrefix(e.row.Actor, "oidc-") {
		return ui.Phrase{e.PersonLink(e.row.ActorName)}
	}
	return ui.PlainPhrase(cmp.Or(e.row.ActorName, e.row.Actor, "licet"))
}

// describeSeat describes what the entry did to one seat.
func (e *Entry) describeSeat(seat apiv1.AuditSeat) ui.Phrase {
	event := apiv1.PersonEvent{Seat: seat, Times: e.row.Repeats + 1, Note: e.firstText("reason")}
	if e.row.Outcome != "ok" {
		event.Detail = e.row.Detail
		event.Facts = e.row.Facts
	}
	// Name the actor only if somebody intervened, for example by revoking the lease.
	var actor ui.Phrase
	if e.row.Actor != "" && !isSeatKind(e.row.Kind) {
		actor = e.Actor()
	}
	return e.expandSeatTemplate(seatTemplate(seat, actor), event, actor)
}

// isOnlyAboutSeats reports whether the entry's seat events describe it completely.
func (e *Entry) isOnlyAboutSeats() bool {
	kind := e.row.Kind
	if len(e.row.Seats) == 0 {
		return false
	}
	if kind == "expire" && e.firstValue(nonSeatExpiryPaths) != nil {
		return false // something other than seats has expired too, such as a contract
	}
	return isRevocation(kind) || isSeatKind(kind) || kind == "observe" && len(e.row.Changes) == 0
}

func isRevocation(kind string) bool { return kind == "revoke" || kind == "revoke_ticket" }

// isSeatKind reports whether a kind of entry is one of noun.SeatKinds.
func isSeatKind(kind string) bool { return slices.Contains(strings.Split(noun.SeatKinds, ","), kind) }

// describeAction says who did what, or tried to. It names at most limit changes.
func (e *Entry) describeAction(limit int) ui.Phrase {
	template, known := ui.Find(entryTemplates, func(t entryTemplate) bool {
		return t.kind == e.row.Kind && e.meetsCondition(t.condition)
	})
	if !known {
		template = entryTemplate{verb: "made/make", object: "a change that this version of licet doesn't know"}
	}
	past, infinitive, _ := strings.Cut(template.verb, "/")
	object := ui.ExpandTemplate(template.object, e.fillPlaceholder)
	if e.row.Outcome != "ok" {
		reason := ExplainDenial(e, Denial{apiv1.Code(e.row.Outcome), e.row.Detail, e.row.Facts})
		rejection := ", but the request was rejected" + times(e.row.Repeats+1) + ". " + reason
		return append(e.Actor().Append(" tried to "+infinitive+" "), object...).Append(rejection)
	}
	var changed []string
	for _, change := range e.row.Changes[:min(len(e.row.Changes), limit)] {
		changed = append(changed, e.Describe(change))
	}
	if more := uint64(len(e.row.Changes[len(changed):])) + e.row.ChangesOmitted; more > 0 {
		changed = append(changed, "and "+humanize.Plural(more, "more change"))
	}
	details := ""
	if len(changed) != 0 && !template.omitChanges {
		details = ": " + strings.Join(changed, "; ")
	}
	return append(e.Actor().Append(" "+past+" "), object...).Append(details + ".")
}

// times returns a text such as " 3 times", or "" for something that happened once.
func times(n uint64) string {
	if n <= 1 {
		return ""
	}
	return " " + humanize.Plural(n, "time")
}

// meetsCondition reports whether an entryTemplate's condition holds.
func (e *Entry) meetsCondition(condition string) bool {
	path, want, hasValue := strings.Cut(condition, "=")
	switch {
	case hasValue:
		return e.firstText(path) == want
	case condition == "changes":
		return len(e.row.Changes) > 0
	}
	return condition == "" || e.firstValue(path) != nil
}

// fillPlaceholder returns the text for a placeholder: PATHS for plain text, or KIND:PATHS for a link or a formatted
// value.
func (e *Entry) fillPlaceholder(placeholder string) ui.Phrase {
	kind, paths, hasKind := strings.Cut(placeholder, ":")
	if !hasKind {
		return ui.PlainPhrase(e.firstText(placeholder))
	}
	text := e.firstText(paths)
	switch kind {
	case "pool", "instance", "group", "contract":
		return e.describeObject(kind, text)
	case "person":
		if text == "" {
			return ui.PlainPhrase("somebody")
		}
		return ui.Phrase{e.PersonLink(text)}
	case "seat":
		if text == "" {
			return ui.PlainPhrase("a lease")
		}
		return ui.Phrase{{Text: "lease " + text, URL: "/audit" + ui.QueryString("lease", text)}}
	}
	if text == "" {
		return nil
	}
	if kind == "count" {
		list, _ := e.firstValue(paths).([]any)
		return ui.PlainPhrase(fmt.Sprint(len(list)))
	}
	return ui.PlainPhrase(e.formatValue(kind, text))
}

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
	event := e.kindBadge()
	details := e.Summary()
	user := e.Actor()
	pool := e.firstText("pool.name|result.pool.pool.name|pool")
	var product ui.Phrase
	var host string
	if (e.isOnlyAboutSeats() || e.row.Kind == "observe") && len(e.row.Seats) == 1 && e.row.SeatsOmitted == 0 {
		seat := e.row.Seats[0]
		user = ui.Phrase{e.PersonLink(seat.User)}
		pool = seat.Pool
		product = e.describeSeats(seat, "")
		host = seat.Client
		badge := cmp.Or(simpleEventBadges[seat.Event+" "+seat.Cause], simpleEventBadges[seat.Event])
		if badge.Text != "" && e.row.Kind != "revoke" {
			event = badge
			details = e.simpleEventDetails(seat)
		}
	}
	link := ui.Link{Text: "Why?", URL: ui.Path("audit", e.row.Seq), Subject: fmt.Sprint("entry ", e.row.Seq)}
	if e.row.Outcome == "ok" {
		link.Text = "Details"
	}
	var poolCell ui.Cell
	if pool != "" {
		poolCell = ui.Phrase{e.ObjectLink("pool", pool)}.Cell()
	}
	return []any{
		e.FormatTime(e.row.Time), ui.BadgeCell(event.Text, event.Level), user.Cell(), poolCell, product.Cell(),
		host, details.Cell(),
		[]ui.Link{link},
	}
}

// simpleEventDetails says why a seat was denied, and how often.
func (e *Entry) simpleEventDetails(seat apiv1.AuditSeat) (out ui.Phrase) {
	if seat.Event == "refused" {
		denial := Denial{apiv1.Code(seat.Cause), e.row.Detail, e.row.Facts}
		out = e.LinkPoolIn(ExplainDenial(e, denial), seat.Pool)
	}
	if e.row.Repeats > 0 {
		out = out.Append(" This happened" + times(e.row.Repeats+1) + ".")
	}
	return out
}

// kindBadge returns the badge for an entry that isn't in simpleEventBadges.
func (e *Entry) kindBadge() ui.Badge {
	switch kind := e.row.Kind; {
	case e.row.Outcome != "ok":
		return ui.Badge{Text: "Rejected", Level: "fail"}
	case isRevocation(kind):
		return ui.Badge{Text: "Revoked", Level: "warn"}
	case kind == "note_access":
		return ui.Badge{Text: "Access"}
	case kind == "expire":
		return ui.Badge{Text: "Expiry"}
	case kind == "observe":
		return ui.Badge{Text: "Monitoring"}
	case slices.Contains(strings.Split(noun.InternalKinds, ","), kind):
		return ui.Badge{Text: "Internal"}
	case isSeatKind(kind):
		return ui.Badge{Text: "Seats"}
	}
	return ui.Badge{Text: "Change"}
}

// Narrator builds sentences about past events. The objects that they name may have been deleted, so it links only to
// those that still exist.
type Narrator struct {
	Reader
	// currentNames caches the name of the object at each path, or "" if there is none.
	currentNames map[string]string
}

// NewNarrator returns a narrator for one page or command.
func NewNarrator(reader Reader) *Narrator { return &Narrator{reader, map[string]string{}} }

// ObjectLink returns the name of a pool, instance, group or contract, as a link if the user can open it.
func (n *Narrator) ObjectLink(kind, key string) ui.Link {
	target := ui.Path(kind+"s", key)
	name, cached := n.currentNames[target]
	if !cached {
		name = n.CurrentName(kind, key)
		n.currentNames[target] = name
	}
	if name == "" {
		return ui.Link{Text: key}
	}
	return ui.Link{Text: name, URL: target}
}

// describeObject returns a phrase such as "pool lab", or "a pool" if the key is empty.
func (n *Narrator) describeObject(kind, key string) ui.Phrase {
	switch {
	case key != "":
		return ui.Phrase{{Text: kind + " "}, n.ObjectLink(kind, key)}
	case kind == "instance":
		return ui.PlainPhrase("an instance")
	}
	return ui.PlainPhrase("a " + kind)
}

// LinkPoolIn links the name after "pool" or "Pool" in a sentence to the pool's page.
func (n *Narrator) LinkPoolIn(text, pool string) ui.Phrase {
	// Leave out the first letter, to match both "pool" and "Pool".
	before, after, found := strings.Cut(text, "ool "+pool)
	if !found || pool == "" {
		return ui.PlainPhrase(text)
	}
	return ui.Phrase{{Text: before + "ool "}, n.ObjectLink("pool", pool)}.Append(after)
}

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
	"lease_ended restored":    "{whose} {seat} on {machine} ended because a backup was restored",
	"lease_began restored":    "{whose} {seat} on {machine} came back with a restored backup",
	"lease_ended pool_ended": "{whose} {seat} on {machine} ended because {pool} was no longer available[, " +
		"after a change by {by}]",
	"cost_changed":    "{whose} {seat} in {pool} moved to a contract with a different cost in units",
	"borrow_shared":   "{whose} running programs in {pool} began to share a borrowed seat",
	"borrow_unshared": "{whose} running programs in {pool} went on without the borrowed seat",
	"ticket_began":    "{user} joined the queue for {what} in {pool}{times}",
	"lease_withdrawn": "{whose} {seat} on {machine} was withdrawn[ by {by}]; " +
		"{pool} held it until the program was certain to have stopped",
	"ticket_moved":          "{whose} place in the queue for {what} moved to {pool}",
	"offer_made":            "{user} was offered {what} in {pool}{times}",
	"offer_withdrawn":       "{whose} offer of {what} in {pool} was withdrawn",
	"ticket_ended":          "{whose} queued request for {what} ended",
	"ticket_ended returned": "{user} left the queue for {what}{times}",
	"ticket_ended revoked":  "{whose} queued request for {what} was removed[ by {by}][, with the note “{note}”]",
	"ticket_ended claimed":  "{user} claimed the offer of {what}",
	"ticket_ended ran_out":  "{whose} place in the queue for {what} expired because the program stopped polling",
	"ticket_ended pool_ended": "{whose} queued request for {what} ended because {pool} " +
		"was no longer available[, after a change by {by}]",
	"ticket_ended impossible": "{whose} queued request for {what} ended because {pool} " +
		"could no longer serve it[ after a change by {by}]",
	"project_converted": "{user} {swapped} a token of {what}",
}

// DescribeSeatEvent returns the sentence for an event on the page about its user, so it leaves out their name. actor is
// who caused the event, if known.
func (n *Narrator) DescribeSeatEvent(event apiv1.PersonEvent, actor ui.Phrase, isSelf bool) ui.Phrase {
	template := seatTemplateWithoutName(seatTemplate(event.Seat, actor), isSelf)
	return n.expandSeatTemplate(template, event, actor)
}

func seatTemplate(seat apiv1.AuditSeat, actor ui.Phrase) string {
	template := cmp.Or(seatEventTemplates[seat.Event+" "+seat.Cause], seatEventTemplates[seat.Event])
	if strings.HasPrefix(template, "{by}") && actor == nil {
		return "{whose} {seat} on {machine} was revoked"
	}
	return cmp.Or(template, "{whose} {seat} changed")
}

func (n *Narrator) expandSeatTemplate(template string, event apiv1.PersonEvent, actor ui.Phrase) ui.Phrase {
	fill := func(placeholder string) ui.Phrase { return n.fillSeatPlaceholder(placeholder, event, actor) }
	sentence := ui.ExpandTemplate(template, fill).Append(".")
	if event.Seat.Event == "refused" {
		reason := ExplainDenial(n, Denial{apiv1.Code(event.Seat.Cause), event.Detail, event.Facts})
		sentence = append(sentence.Append(" "), n.LinkPoolIn(reason, event.Seat.Pool)...)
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
	return ui.Capitalise(strings.ReplaceAll(template, "{whose}", possessive))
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
	case "what":
		return n.describeSeats(seat, "")
	case "seat":
		return n.describeSeats(seat, "seat of ")
	case "heard":
		if seat.LastHeard == nil {
			return nil
		}
		return ui.PlainPhrase(n.FormatTime(*seat.LastHeard))
	case "swapped": // converting a project releases one token (a negative number of seats) and checks out another
		if seat.Seats < 0 {
			return ui.PlainPhrase("released")
		}
		return ui.PlainPhrase("checked out")
	}
	texts := map[string]string{"machine": seat.Client, "note": event.Note, "times": times(event.Times)}
	return ui.PlainPhrase(texts[placeholder])
}

// describeSeats returns a phrase such as "4 seats of cad". For a single seat, prefix precedes the product.
func (n *Narrator) describeSeats(seat apiv1.AuditSeat, prefix string) ui.Phrase {
	// Seats is negative if the event has released them.
	if seats := max(seat.Seats, -seat.Seats); seats > 1 {
		prefix = humanize.Plural(int(seats), "seat") + " of "
	}
	product := n.ProductLink(seat.Product)
	// A program may ask for a product that doesn't exist.
	code := apiv1.Code(seat.Cause)
	if code == apiv1.CodeNoPool || code == apiv1.CodeProductNotInPool || code == apiv1.CodePoolNotFound {
		product.URL = ""
	}
	out := append(ui.PlainPhrase(prefix), product)
	if seat.Project != "" {
		return out.Append(" for project " + seat.Project)
	}
	return out
}
