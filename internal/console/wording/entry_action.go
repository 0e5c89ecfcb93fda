package wording

import (
	"fmt"
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/internal/console/ui"
	"github.com/licet/licet/internal/humanize"
)

// This file writes the main sentence about an audit entry, which says who did what. Each kind of entry has a template
// with a verb in two forms, such as "created/create", and an object, such as "{pool:pool.name}". The placeholders in
// braces are filled with values from the entry's JSON.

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

// meetsCondition reports whether a template's condition holds. An empty condition always holds, "changes" requires that
// the entry lists changes, PATH requires a non-empty value, and PATH=VALUE requires that value.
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
