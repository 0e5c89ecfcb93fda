package console

import (
	"cmp"
	"strings"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/system/lazy"
)

// refusal is why a request was refused, or would be.
type refusal struct {
	code   apiv1.Code
	detail string
	facts  map[string]apiv1.Fact
}

// reasons say why somebody got no seat, for those who don't run the cluster. A gap is a fact of the
// refusal, and <is|was> has the present and the past.
var reasons = map[apiv1.Code]string{
	apiv1.CodePoolFull: "pool {pool} <has|had> {used} of {limit} {seats} in use{offered}{asked}",
	apiv1.CodeCapReached: "pool {pool} <allows|allowed> at most {limit} {seats} of {product}, " +
		"and <has|had> {used} in use{offered}{asked}",
	apiv1.CodeQuantityReached:   "{used} of the contract's {limit} {seats} of {product} <are|were> in use{offered}{asked}",
	apiv1.CodeSeatsReserved:     "the free {seats} of {product} in pool {pool} <are|were> reserved for others",
	apiv1.CodeSeatInUse:         "seat {seat} of pool {pool} <is|was> in use",
	apiv1.CodeSeatOutOfService:  "seat {seat} of pool {pool} <is|was> out of service: {note}",
	apiv1.CodePoolStale:         "pool {pool} <is|was> stale: the number of free seats on server {server} <is|was> unknown",
	apiv1.CodeQueueAhead:        "others <are|were> waiting in pool {pool}, and the queue is first come, first served",
	apiv1.CodeQueueFull:         "pool {pool} <has|had> no free seat, and its queue <is|was> full",
	apiv1.CodeLimitReached:      "pool {pool} <allows|allowed> {max} {seats} for {whose} under its limit {name}, with {used} in use",
	apiv1.CodeUserBarred:        "this person <has|had> no access to {of} {name}, because {rule}",
	apiv1.CodePersonBlocked:     "this person <is|was> blocked by an administrator",
	apiv1.CodeBorrowBarred:      "this person <may not|was not allowed to> borrow {product} from pool {pool}, because {rule}",
	apiv1.CodePoolInactive:      "pool {pool} <is|was> inactive",
	apiv1.CodeCustomerSuspended: "the customer <is|was> suspended",
	apiv1.CodePoolNotFound:      "there <is|was> no pool {pool}",
	apiv1.CodeNoPool:            "no pool that the program may use <has|had> {product}",
	apiv1.CodeTTLOutOfBounds:    "the program <asks|asked> for a shorter or longer lease time than pool {pool} <allows|allowed>",
}

// bareReasons are for the items of a bulk request, for which an entry records only the code.
var bareReasons = map[apiv1.Code]string{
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
	apiv1.CodeSeatOutOfService: "A seat was out of service.",
	apiv1.CodePoolStale:        "The pool was stale.",
}

// barriers are the rules by which a pool excludes somebody.
var barriers = map[string]string{
	"not_included":     "they <are|were> not on the allow list",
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

var stampPattern = lazy.Regexp(`\d{4}-\d\d-\d\dT[\d:.]+Z`)

// reason is a refusal as a sentence, in the past or in the present.
func (v *visit) reason(r refusal, past bool) string {
	template := reasons[r.code]
	if template == "" || len(r.facts) == 0 {
		return v.retold(r)
	}
	fill := func(gap string) phrase { return plainly(r.placeholderText(gap, past)) }
	return sentence(compose(chooseTense(template, past), fill).String())
}

// chooseTense replaces each <present|past> in a template with one of its two forms.
func chooseTense(template string, past bool) string {
	if past {
		return tensePattern().ReplaceAllString(template, "$2")
	}
	return tensePattern().ReplaceAllString(template, "$1")
}

// placeholderText returns the text for a placeholder of denialTemplates.
func (r refusal) placeholderText(gap string, past bool) string {
	fact := r.facts[gap].String()
	switch gap {
	case "seats":
		unit := "seat"
		if _, countsUnits := r.facts["cost"]; countsUnits {
			unit = "unit"
		}
		limit := cmp.Or(r.facts["limit"], r.facts["max"]).String()
		if limit == "1" && r.code != apiv1.CodeSeatsReserved {
			return unit
		}
		return unit + "s"
	case "offered":
		if fact == "0" {
			return ""
		}
		return ", and " + fact + " offered to waiting requests"
	case "asked":
		if fact == "0" || fact == "1" {
			return ""
		}
		return chooseTense("; the request <is|was> for ", past) + fact
	case "rule":
		return chooseTense(cmp.Or(barriers[fact], "an access rule <excludes|excluded> them"), past)
	}
	return fact
}

// retold is the API's own sentence, with dates as the console writes them.
func (v *visit) retold(r refusal) string {
	if r.detail == "" {
		return cmp.Or(bareReasons[r.code], sentence(humanize.CodeToWords(r.code)))
	}
	return stampPattern().ReplaceAllStringFunc(codePattern().ReplaceAllString(r.detail, ""), func(stamp string) string {
		t, err := time.Parse(time.RFC3339, stamp)
		switch {
		case err != nil:
			return stamp
		case r.code == apiv1.CodeContractEnded:
			return humanize.LastDay(t)
		case strings.HasPrefix(string(r.code), "contract_"), r.code == apiv1.CodeReleaseNotCovered:
			return humanize.FirstDay(t)
		}
		return v.moment(t)
	})
}
