package wording

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/console/ui"
	"github.com/licet/licet/internal/humanize"
)

// maxSentences is how many seats or changes the list shows for one entry.
const maxSentences = 3

// Entry turns one entry of the audit trail into sentences and tables. Each kind of entry has a template with a verb
// in two forms, such as "created/create", and an object, such as "{pool:pool.name}". The placeholders in braces are
// filled with values from the entry's JSON.
type Entry struct {
	*Narrator
	// row is the entry as the API returns it.
	row apiv1.AuditRow
	// values has the fields of the request, and those of the result below "result".
	values map[string]any
}

// NewEntry prepares an audit entry for display.
func (n *Narrator) NewEntry(row apiv1.AuditRow) *Entry { return &Entry{n, row, decodeValues(row)} }

func decodeValues(row apiv1.AuditRow) map[string]any {
	values := decodeObject(row.Subject)
	values["result"] = decodeObject(row.Result)
	return values
}

func decodeObject(text json.RawMessage) map[string]any {
	object := map[string]any{}
	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.UseNumber()
	_ = decoder.Decode(&object) // an entry may have no subject or result
	return object
}

// firstValue returns the first non-empty value among alternative paths, such as "pool.name|result.pool".
func (e *Entry) firstValue(paths string) any {
	for path := range strings.SplitSeq(paths, "|") {
		var value any = e.values
		for step := range strings.SplitSeq(path, ".") {
			inner, _ := value.(map[string]any)
			value = inner[step]
		}
		isEmpty := value == nil || value == "" || value == false
		if !isEmpty {
			return value
		}
	}
	return nil
}

func (e *Entry) firstText(paths string) string { return formatJSON(e.firstValue(paths)) }

// formatJSON formats a decoded JSON value. A list of quantities reads "5 in primary, 2 in extranet".
func formatJSON(value any) string {
	switch x := value.(type) {
	case nil:
		return ""
	case []any:
		list := make([]string, len(x))
		for i, item := range x {
			list[i] = formatJSON(item)
		}
		return humanize.AbbreviateList(list)
	case map[string]any:
		return formatJSONObject(x)
	}
	return fmt.Sprint(value)
}

// formatJSONObject formats a move of seats, a quantity, or the members of a group. It tells them apart by their fields.
func formatJSONObject(object map[string]any) string {
	field := func(name string) string { return formatJSON(object[name]) }
	_, hasSeats := object["seats"]
	isMove := hasSeats && object["to"] != nil
	isQuantity := object["name"] != nil
	switch {
	case isMove: // "3 from pool a to pool b", or "3 unused to pool b"
		source := "unused"
		if object["from"] != nil {
			source = "from pool " + field("from")
		}
		return humanize.JoinNonEmpty(" ", field("seats"), source, "to pool "+field("to"))
	case isQuantity: // "5 in primary"
		return cmp.Or(field("n"), "0") + " in " + field("name")
	}
	return humanize.JoinNonEmpty(", ", field("users"), field("machines"), field("networks"))
}

// IsRoutine reports whether an entry is only bookkeeping: a run of the scheduled tasks ("expire") that did nothing
// noteworthy, or the record that somebody read entries of the audit trail.
func IsRoutine(row apiv1.AuditRow) bool {
	mayBeRoutine := row.Kind == "expire" || row.Kind == "note_access"
	if !mayBeRoutine || len(row.Seats) > 0 {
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

// describeAction says who did what, or tried to. It names at most limit changes.
func (e *Entry) describeAction(limit int) ui.Phrase {
	template := e.findTemplate()
	past, infinitive, _ := strings.Cut(template.verb, "/")
	object := ui.ExpandTemplate(template.object, e.fillPlaceholder)
	if e.row.Outcome != "ok" {
		rejection := e.rejectionClause()
		return append(e.Actor().Append(" tried to "+infinitive+" "), object...).Append(rejection)
	}
	changed := e.describeFirstChanges(limit)
	details := ""
	if len(changed) != 0 && !template.omitChanges {
		details = ": " + strings.Join(changed, "; ")
	}
	return append(e.Actor().Append(" "+past+" "), object...).Append(details + ".")
}

// findTemplate returns the first template that fits the entry, or a general one for an unknown kind of entry.
func (e *Entry) findTemplate() entryTemplate {
	for _, template := range entryTemplates {
		if template.kind == e.row.Kind && e.meetsCondition(template.condition) {
			return template
		}
	}
	return entryTemplate{verb: "made/make", object: "a change that this version of licet doesn't know"}
}

// rejectionClause ends the sentence about a rejected request. It says how often the request was rejected, and why.
func (e *Entry) rejectionClause() string {
	const pastTense = true
	reason := ExplainDenial(e.Request, Denial{apiv1.Code(e.row.Outcome), e.row.Detail, e.row.Facts}, pastTense)
	times := ""
	if e.row.Repeats > 0 {
		times = " " + humanize.Plural(e.row.Repeats+1, "time")
	}
	return ", but the request was rejected" + times + ". " + reason
}

// describeFirstChanges describes up to limit of the entry's changes, and says how many more there are.
func (e *Entry) describeFirstChanges(limit int) []string {
	var changed []string
	for _, change := range e.row.Changes[:min(len(e.row.Changes), limit)] {
		changed = append(changed, e.describeChange(change).String())
	}
	if more := len(e.row.Changes) - limit; more > 0 {
		changed = append(changed, "and "+humanize.Plural(more, "more change"))
	}
	return changed
}

// meetsCondition reports whether a template's condition holds. A condition is empty, "changes", PATH or PATH=VALUE.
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
	const withName = true
	return e.DescribeSeatEvent(event, actor, withName)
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
	return kind == "revoke" || isSeatKind(kind)
}

// isSeatKind reports whether a kind of entry is one of SeatKinds.
func isSeatKind(kind string) bool { return slices.Contains(strings.Split(SeatKinds, ","), kind) }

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
	notShown := e.row.Seats[len(seats):]
	if more := uint64(len(notShown)) + e.row.SeatsOmitted; more > 0 {
		out = out.Append(" And " + humanize.FormatUint(more) + " more.")
	}
	return out
}

// Comma-separated kinds of audit entries, in the form that the API's filter takes.
const (
	// InternalKinds are the entries that licet writes for its own bookkeeping.
	InternalKinds = "note_token_uses,note_login,post_notices,note_delivery,stage_accounts,drop_staged,stage_restoration"
	// SeatKinds are the routine requests of programs for seats.
	SeatKinds = "checkout,check_in,return_borrow,confirm_borrow,claim_offer,leave_queue,bulk,expire,renew,keep_ticket"
)
