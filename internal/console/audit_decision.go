package console

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/humanize"
)

// fewSentences is how many seats or changes the list shows for one entry.
const fewSentences = 3

// decision is an entry of the audit trail that is being put into words.
type decision struct {
	*narrator
	row apiv1.AuditRow
	// values has the fields of the request, and those of the result below "result".
	values map[string]any
}

func (n *narrator) decision(x apiv1.AuditRow) *decision { return &decision{n, x, valuesOf(x)} }

func valuesOf(x apiv1.AuditRow) map[string]any {
	values := object(x.Subject)
	values["result"] = object(x.Result)
	return values
}

func object(text json.RawMessage) map[string]any {
	out := map[string]any{}
	in := json.NewDecoder(bytes.NewReader(text))
	in.UseNumber()
	_ = in.Decode(&out) // an entry may have no subject or result
	return out
}

// value returns the first of several values that the row has. Paths have | between them, and dots
// between their steps.
func (d *decision) value(paths string) any {
	for path := range strings.SplitSeq(paths, "|") {
		var at any = d.values
		for step := range strings.SplitSeq(path, ".") {
			inner, _ := at.(map[string]any)
			at = inner[step]
		}
		if !slices.Contains([]any{nil, "", false}, at) {
			return at
		}
	}
	return nil
}

func (d *decision) text(paths string) string { return inWords(d.value(paths)) }

// inWords is a value of a row. A list of quantities reads "5 in primary, 2 in extranet".
func inWords(value any) string {
	switch x := value.(type) {
	case nil:
		return ""
	case []any:
		list := make([]string, len(x))
		for i, item := range x {
			list[i] = inWords(item)
		}
		return humanize.AbbreviateList(list)
	case map[string]any:
		if seats, move := x["seats"]; move && x["to"] != nil {
			source := "from pool " + inWords(x["from"])
			if x["from"] == nil {
				source = "unused"
			}
			return humanize.JoinNonEmpty(" ", inWords(seats), source, "to pool "+inWords(x["to"]))
		}
		if x["name"] != nil {
			return cmp.Or(inWords(x["n"]), "0") + " in " + inWords(x["name"])
		}
		return humanize.JoinNonEmpty(", ", inWords(x["users"]), inWords(x["machines"]), inWords(x["networks"]))
	}
	return fmt.Sprint(value)
}

// routine reports whether a row of a kind that may matter is licet's own bookkeeping after all.
func routine(x apiv1.AuditRow) bool {
	if x.Kind != "expire" && x.Kind != "note_access" || len(x.Seats) > 0 {
		return false
	}
	d := decision{values: valuesOf(x)}
	if x.Kind == "expire" {
		return d.value(noteworthyExpiry) == nil
	}
	return d.text("what") == trail.AccessRows
}

// actor is who sent the command: a person, the name of a token, or licet itself.
func (d *decision) actor() phrase {
	if d.row.ActorName != "" && strings.HasPrefix(d.row.Actor, "oidc-") {
		return phrase{d.personLink(d.row.ActorName)}
	}
	return plainly(cmp.Or(d.row.ActorName, d.row.Actor, "licet"))
}

// deed says who did what, or tried to. most is how many changes it names.
func (d *decision) deed(most int) phrase {
	found := deed{verb: "made/make", what: "a change that this version of licet doesn't know"}
	if i := slices.IndexFunc(deeds, func(x deed) bool { return x.kind == d.row.Kind && d.has(x.when) }); i >= 0 {
		found = deeds[i]
	}
	did, do, _ := strings.Cut(found.verb, "/")
	what := compose(found.what, d.fill)
	if d.row.Outcome != "ok" {
		why := d.reason(refusal{apiv1.Code(d.row.Outcome), d.row.Detail, d.row.Facts}, true)
		times := ""
		if d.row.Repeats > 0 {
			times = " " + humanize.Plural(d.row.Repeats+1, "time")
		}
		return append(d.actor().then(" tried to "+do+" "), what...).then(", but the request was rejected" + times + ". " + why)
	}
	var changed []string
	for _, c := range d.row.Changes[:min(len(d.row.Changes), most)] {
		changed = append(changed, d.change(c).String())
	}
	if more := len(d.row.Changes) - most; more > 0 {
		changed = append(changed, "and "+humanize.Plural(more, "more change"))
	}
	details := ""
	if len(changed) != 0 && !found.tellsAll {
		details = ": " + strings.Join(changed, "; ")
	}
	return append(d.actor().then(" "+did+" "), what...).then(details + ".")
}

// has reports whether a condition of a deed holds: none, "changes", PATH or PATH=VALUE.
func (d *decision) has(condition string) bool {
	path, want, compares := strings.Cut(condition, "=")
	switch {
	case compares:
		return d.text(path) == want
	case condition == "changes":
		return len(d.row.Changes) > 0
	}
	return condition == "" || d.value(path) != nil
}

// fill gives a gap of a deed its text. A gap is PATHS, or KIND:PATHS for what is more than a text.
func (d *decision) fill(gap string) phrase {
	kind, paths, typed := strings.Cut(gap, ":")
	if !typed {
		return plainly(d.text(gap))
	}
	text := d.text(paths)
	switch kind {
	case "pool", "instance", "group", "contract":
		return d.named(kind, text)
	case "person":
		if text == "" {
			return plainly("somebody")
		}
		return phrase{d.personLink(text)}
	case "seat":
		if text == "" {
			return plainly("a lease")
		}
		return phrase{{Text: "lease " + text, To: "/audit" + asking("lease", text)}}
	}
	if text == "" {
		return nil
	}
	if kind == "count" {
		list, _ := d.value(paths).([]any)
		return plainly(fmt.Sprint(len(list)))
	}
	return plainly(d.spell(kind, text))
}

// seat describes what the entry did to one seat.
func (d *decision) seat(x apiv1.AuditSeat) phrase {
	e := apiv1.PersonEvent{Seat: x, Times: d.row.Repeats + 1, Note: d.text("reason")}
	if d.row.Outcome != "ok" {
		e.Detail = d.row.Detail
		e.Facts = d.row.Facts
	}
	var by phrase
	if d.row.Actor != "" && !slices.Contains(strings.Split(seatTraffic, ","), d.row.Kind) {
		by = d.actor()
	}
	return d.seatEvent(e, by, true)
}

// seatsTellAll reports whether the sentences about a row's seats leave nothing to say.
func (d *decision) seatsTellAll() bool {
	kind := d.row.Kind
	return len(d.row.Seats) > 0 && (kind == "revoke" || slices.Contains(strings.Split(seatTraffic, ","), kind)) &&
		(kind != "expire" || d.value(expiryBeyondSeats) == nil)
}

// brief summarises an entry in a few sentences.
func (d *decision) brief() (out phrase) {
	if !d.seatsTellAll() {
		out = d.deed(fewSentences)
	}
	seats := d.row.Seats[:min(len(d.row.Seats), fewSentences)]
	for _, x := range seats {
		if out != nil {
			out = out.then(" ")
		}
		out = append(out, d.seat(x)...)
	}
	if more := uint64(len(d.row.Seats[len(seats):])) + d.row.SeatsOmitted; more > 0 {
		out = out.then(" And " + humanize.FormatUint(more) + " more.")
	}
	return out
}

// lines describes the whole entry, as rows for a spreadsheet.
func (d *decision) lines() (lines [][]string) {
	add := func(text phrase, x apiv1.AuditSeat, refused bool) {
		// Excel takes 32,767 characters in a cell.
		lines = append(lines, []string{
			d.row.Time.In(d.zone).Format(time.DateTime), d.actor().String(), fmt.Sprintf("%.16000s", text), x.User,
			x.Pool, x.Product, humanize.YesNo(refused), humanize.FormatUint(d.row.Seq),
		})
	}
	if !d.seatsTellAll() {
		add(d.deed(len(d.row.Changes)), apiv1.AuditSeat{Pool: d.text("pool.name|result.pool.pool.name")}, d.row.Outcome != "ok")
	}
	for _, x := range d.row.Seats {
		add(d.seat(x), x, x.Event == "refused")
	}
	return lines
}

func (d *decision) changeTable(p *page) {
	if len(d.row.Changes) == 0 {
		return
	}
	s := p.table("Changes", "", "Field", "Before", "After")
	for _, c := range d.row.Changes {
		x := d.change(c)
		before, after := x.before, x.after
		if x.list && before != "" {
			before = "with " + before
		}
		if x.list && after != "" {
			after = "with " + after
		}
		s.add(strings.TrimSuffix(sentence(x.what), "."), before, after)
	}
	d.cut(s)
}

func (d *decision) seatTable(p *page) {
	if len(d.row.Seats) == 0 || d.row.Outcome != "ok" {
		return
	}
	s := p.table("Affected seats", "", "What", "Cost centre", "")
	for _, x := range d.row.Seats {
		story := link{
			Text: "Lease history",
			To:   "/audit" + asking("lease", humanize.FormatUint(x.Lease)),
			Of:   fmt.Sprint("lease ", x.Lease),
		}
		var actions []link
		if x.Lease != 0 {
			actions = []link{story}
		}
		s.add(d.seat(x).cell(), x.CostCentre, actions)
	}
	s.Ordered = true
	d.cut(s)
	if d.row.SeatsOmitted > 0 {
		p.note("warn", nil, "%s didn't fit into this audit entry.", humanize.Plural(d.row.SeatsOmitted, "more change"))
	}
}

// requestTable lists those fields of the request for which there are words. The others are hashes,
// keys and the like.
func (d *decision) requestTable(p *page) {
	s := p.table("Request details", "The audit trail has no further details.")
	var walk func(path string, value any)
	walk = func(path string, value any) {
		if inner, is := value.(map[string]any); is {
			for _, name := range sorted(inner) {
				walk(humanize.JoinNonEmpty(".", path, name), inner[name])
			}
			return
		}
		items, _ := value.([]any)
		for _, item := range items {
			if inner, is := item.(map[string]any); is && inner["name"] != nil && inner["n"] == nil {
				walk(path+"."+inWords(inner["name"]), inner)
				value = nil
			}
		}
		path = strings.TrimSuffix(path, "_ms")
		what, field := fieldName(strings.TrimPrefix(path, "pool."), false)
		if fieldWords[field] != "" && value != nil && (field != "name" || strings.Count(path, ".") < 2) {
			s.fact(strings.TrimSuffix(sentence(what), "."), d.spell(field, inWords(value)))
		}
	}
	asked := object(d.row.Subject)
	if settings, is := asked["settings"]; is {
		walk("", settings)
	} else {
		walk("", asked)
	}
}
