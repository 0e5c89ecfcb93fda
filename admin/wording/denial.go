package wording

import (
	"cmp"
	"strings"

	"github.com/licet/licet/admin/ui"
	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/system/lazy"
)

// Denial is the API's reason for denying a request.
type Denial struct {
	Code   apiv1.Code
	Detail string
	Facts  map[string]apiv1.Fact
}

// denialTemplates explain in everyday words why somebody got no seat. A {placeholder} names a fact of the denial, and
// <is|was> gives the present and the past tense.
var denialTemplates = map[apiv1.Code]string{
	apiv1.CodePoolFull: "pool {pool} <has|had> {used} of {limit} {seats} {in_use}{offered}{asked}",
	apiv1.CodeCapReached: "pool {pool} <allows|allowed> at most {limit} {seats} of {product}, " +
		"and <has|had> {used} {in_use}{offered}{asked}",
	apiv1.CodeQuantityReached: "{used} of the contract's {limit} {seats} of {product} " +
		"<are|were> {in_use}{offered}{asked}",
	apiv1.CodeSeatsReserved:    "the free {seats} of {product} in pool {pool} <are|were> reserved for others",
	apiv1.CodeSeatInUse:        "seat {seat} of pool {pool} <is|was> in use",
	apiv1.CodeSeatOutOfService: "[seat {seat} of ]pool {pool} <is|was> out of service[ until {until}]: {note}",
	apiv1.CodePoolStale: "pool {pool} <is|was> stale: the number of free seats on server {server} " +
		"<is|was> unknown",
	apiv1.CodeQueueAhead: "others <are|were> waiting in pool {pool}, and the queue is first come, first served",
	apiv1.CodeQueueFull:  "pool {pool} <has|had> no free seat, and its queue <is|was> full",
	apiv1.CodeLimitReached: "pool {pool} <allows|allowed> {max} {seats} for {whose} " +
		"under its limit {name}, with {used} in use",
	apiv1.CodeUserBarred:    "this person <has|had> no access to {of} {name}, because {rule}",
	apiv1.CodePersonBlocked: "this person <is|was> blocked by an administrator",
	apiv1.CodeBorrowBarred: "this person <may not|was not allowed to> borrow {product} from pool {pool}, " +
		"because {rule}",
	apiv1.CodePoolInactive:      "pool {pool} <is|was> inactive",
	apiv1.CodeCustomerSuspended: "the customer <is|was> suspended",
	apiv1.CodePoolNotFound:      "there <is|was> no pool {pool}",
	apiv1.CodeNoPool:            "no pool that the program may use <has|had> {product}",
	apiv1.CodeTTLOutOfBounds: "the program <asks|asked> for a shorter or longer lease time than pool {pool} " +
		"<allows|allowed>",
}

// shortDenials are for the items of a bulk request, for which the audit trail records only the code.
var shortDenials = map[apiv1.Code]string{
	apiv1.CodePoolFull:         "The pool was full.",
	apiv1.CodeCapReached:       "The pool's cap for this product was reached.",
	apiv1.CodeQuantityReached:  "All of the contract's seats were in use.",
	apiv1.CodeSeatsReserved:    "The free seats were reserved for others.",
	apiv1.CodeQueueAhead:       "Others were waiting.",
	apiv1.CodeQueueFull:        "The queue was full.",
	apiv1.CodeLimitReached:     "A limit of the pool was reached.",
	apiv1.CodeUserBarred:       "This person had no access to the pool.",
	apiv1.CodePersonBlocked:    "This person was blocked.",
	apiv1.CodePoolInactive:     "The pool was inactive.",
	apiv1.CodeSeatInUse:        "The requested seat was in use.",
	apiv1.CodeSeatOutOfService: "The pool or a seat was out of service.",
	apiv1.CodePoolStale:        "The pool was stale.",
}

// exclusionReasons explain each kind of access rule that can exclude somebody.
var exclusionReasons = map[string]string{
	"not_included":     "they <are|were> not on the allow list",
	"guest":            "they <are|were> a guest for other products",
	"exclude_emails":   "their address <is|was> excluded",
	"exclude_users":    "their login <is|was> excluded",
	"exclude_groups":   "one of their groups <is|was> excluded",
	"exclude_machines": "the host <is|was> excluded",
	"exclude_networks": "the network <is|was> excluded",
	"exclude_domains":  "their domain <is|was> excluded",
}

var (
	tensePattern = lazy.Regexp(`<([^|>]*)\|([^>]*)>`)
	// codePattern is a code that the API puts in brackets for programs.
	codePattern = lazy.Regexp(` \([a-z]+(_[a-z]+)+\)`)
)

// tense selects one form of each <present|past> in a template, as a replacement for tensePattern.
type tense string

const present, past tense = "$1", "$2"

func (t tense) apply(template string) string {
	return tensePattern().ReplaceAllString(template, string(t))
}

// ExplainDenial returns a past denial as a sentence.
func ExplainDenial(reader Reader, denial Denial) string { return denial.explain(reader, past) }

// PredictDenial is ExplainDenial in the present tense.
func PredictDenial(reader Reader, denial Denial) string { return denial.explain(reader, present) }

func (d Denial) explain(reader Reader, tense tense) string {
	template := denialTemplates[d.Code]
	if _, named := d.Facts["seat"]; d.Code == apiv1.CodeSeatInUse && !named {
		template = "pool {pool} <has|had> {used} of {limit} {seats} with {where} in use{asked}"
	}
	if parts := noun.DescribeParts(d.Facts["where"].String()); d.Code == apiv1.CodeSeatInUse && parts != "" {
		return tense.apply("The request <is|was> for ") + parts + tense.apply(", which <are|were> not all free.")
	}
	if template == "" || len(d.Facts) == 0 {
		return RewordDetail(reader, d)
	}
	fill := func(placeholder string) ui.Phrase {
		return ui.PlainPhrase(d.placeholderText(reader, placeholder, tense))
	}
	return ui.Sentence(ui.ExpandTemplate(tense.apply(template), fill).String())
}

// placeholderText returns the text for a placeholder of denialTemplates. Most placeholders stand for the value of the
// fact with that name. {offered} and {asked} are whole clauses, which are left out if they would add nothing.
func (d Denial) placeholderText(reader Reader, placeholder string, tense tense) string {
	fact := d.Facts[placeholder].String()
	switch placeholder {
	case "seats":
		return d.seatNoun()
	case "seat", "until":
		if _, known := d.Facts[placeholder]; !known {
			return ""
		}
		return ui.FormatTimestamps(fact, reader.FormatTime)
	case "in_use":
		if _, lingers := d.Facts["lingering"]; lingers {
			return "in use or lingering"
		}
		return "in use"
	case "offered":
		if fact == "0" {
			return ""
		}
		return ", and " + fact + " offered to waiting requests"
	case "asked":
		if fact == "0" || fact == "1" {
			return ""
		}
		return tense.apply("; the request <is|was> for ") + fact
	case "rule":
		return tense.apply(cmp.Or(exclusionReasons[fact], "an access rule <excludes|excluded> them"))
	}
	return fact
}

// seatNoun returns "seat" or "seats", to agree with the limit in the denial. For a product that costs units, it returns
// "unit" or "units".
func (d Denial) seatNoun() string {
	singular := "seat"
	if _, costsUnits := d.Facts["cost"]; costsUnits {
		singular = "unit"
	}
	limit := cmp.Or(d.Facts["limit"], d.Facts["max"]).String() // CodeLimitReached calls its limit "max"
	alwaysPlural := d.Code == apiv1.CodeSeatsReserved          // its template says "the free seats", without a number
	if limit == "1" && !alwaysPlural {
		return singular
	}
	return singular + "s"
}

// RewordDetail returns the API's own message, without error codes and with dates in the console's format.
func RewordDetail(reader Reader, denial Denial) string {
	if denial.Detail == "" {
		return cmp.Or(shortDenials[denial.Code], ui.Sentence(humanize.CodeToWords(denial.Code)))
	}
	detail := codePattern().ReplaceAllString(denial.Detail, "")
	// A contract's dates are shown as calendar days, and other times in the user's time zone.
	switch {
	case denial.Code == apiv1.CodeContractEnded:
		if start, renewed := denial.Facts["start"]; renewed {
			detail = strings.ReplaceAll(detail, start.String(), ui.FormatTimestamps(start.String(), humanize.FirstDay))
		}
		return ui.FormatTimestamps(detail, humanize.LastDay)
	case strings.HasPrefix(string(denial.Code), "contract_"), denial.Code == apiv1.CodeReleaseNotCovered:
		return ui.FormatTimestamps(detail, humanize.FirstDay)
	}
	return ui.FormatTimestamps(detail, reader.FormatTime)
}

// BlockReasons has the words for each reason why a named user is blocked. The reason "no" means not blocked.
var BlockReasons = map[string]string{
	"admin":     "blocked by an administrator",
	"limit":     "blocked because the area is full",
	"directory": "blocked because the directory doesn't list the user",
	"dormant":   "blocked as dormant",
	"no":        "active",
}
