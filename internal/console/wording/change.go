package wording

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/system/lazy"
)

// This file puts the changes in an audit entry into words, such as "cap of cad from 5 to 10".

var (
	// listFieldPattern matches the fields that hold lists. A change to a list records the removed and the added
	// entries.
	listFieldPattern = lazy.Regexp(`^((in|ex)clude_.*|users|domains|groups|machines|networks|` +
		`products|reservations|limits|more_contracts|kinds|values)$`)
	// poolFieldPattern captures the pool and the field in an entry that changes several pools, such as
	// "pools.lab.size".
	poolFieldPattern = lazy.Regexp(`^pools\.(.+?)\.(size|observed|products\..+)$`)
	// secondsFieldPattern matches the fields that count seconds and have no entry in [noun.Scales].
	secondsFieldPattern = lazy.Regexp(`^(ttl.*|.*_ttl)$`)
)

// fieldChange is a change in words. For a list, before has the removed entries, and after the added ones.
type fieldChange struct {
	label, before, after string
	isList               bool
}

func (e *Entry) describeChange(change apiv1.AuditChange) fieldChange {
	isContractOrQuota := e.row.Kind == "put_contract" || e.row.Kind == "put_share"
	label, field := describeField(change.Field, isContractOrQuota)
	if listFieldPattern().MatchString(field) {
		return fieldChange{label: label, before: change.Before, after: change.After, isList: true}
	}
	return fieldChange{
		label:  label,
		before: e.formatValue(field, change.Before),
		after:  e.formatValue(field, change.After),
	}
}

func (c fieldChange) String() string {
	if c.isList {
		abbreviate := func(list string) string { return humanize.AbbreviateList(strings.Split(list, ", ")) }
		added := ""
		if c.after != "" {
			added = "added " + abbreviate(c.after)
		}
		removed := ""
		if c.before != "" {
			removed = "removed " + abbreviate(c.before)
		}
		return humanize.JoinNonEmpty(": ", c.label, humanize.JoinNonEmpty(" and ", added, removed))
	}
	return c.label + " from " + c.before + " to " + c.after
}

// formatValue writes the value of a field with its unit, or in words.
func (e *Entry) formatValue(field, value string) string {
	n, parseErr := strconv.ParseUint(value, 10, 64)
	scale, hasUnit := scaleOf(field)
	switch {
	case value == "":
		if scale.Never { // the field is a period that can be set to "never"
			return "never"
		}
		return "none"
	case hasUnit && parseErr == nil:
		if n == 0 && !scale.Never {
			return "none"
		}
		return scale.Format(n, base.ForEver)
	case slices.Contains([]string{"time", "start", "expiry", "valid_until"}, field):
		return e.formatDate(field, value)
	case slices.Contains([]string{"note", "reason", "out_of_service"}, field):
		return "“" + value + "”"
	case strings.HasSuffix(field, "_percent"):
		return value + " %"
	}
	blockReason := ""
	if field == "blocked" {
		blockReason = BlockReasons[value]
	}
	return cmp.Or(valueLabels[field+" "+value], blockReason, valueLabels[value], value)
}

// valueLabels has the words for special values. A key is either "FIELD VALUE", or a value of any field.
var valueLabels = map[string]string{
	"true":                "yes",
	"false":               "no",
	"cap 0":               "all",
	"max_leases 0":        "no limit",
	"max_tickets 0":       "no limit",
	"order 0":             "none",
	"seat person_machine": "per user and host",
	"seat person":         "per user",
	"seat machine":        "per host",
	"blocked limit":       "blocked (area full)",
	"blocked directory":   "blocked by the directory",
	"blocked dormant":     "blocked as dormant",
}

// scaleOf returns the unit in which a field is stored, such as seconds or days. ok is false if it has none.
func scaleOf(field string) (scale noun.Scale, ok bool) {
	scale, ok = noun.Scales[field]
	switch {
	case ok:
		return scale, true
	case secondsFieldPattern().MatchString(field):
		return noun.InSeconds, true
	case strings.HasSuffix(field, "days"):
		return noun.InDays, true
	}
	return scale, false
}

// formatDate formats a time that an entry has in RFC 3339 or in Unix milliseconds. A contract's dates don't depend on
// the user's time zone.
func (e *Entry) formatDate(field, value string) string {
	t, err := parseMillisOrRFC3339(value)
	if err != nil {
		return value
	}
	isContract := e.row.Kind == "put_contract"
	switch {
	case isContract && field == "start":
		return humanize.FirstDay(t)
	case isContract:
		return humanize.LastDay(t)
	}
	return e.FormatTime(t)
}

func parseMillisOrRFC3339(value string) (time.Time, error) {
	if ms, err := strconv.ParseInt(value, 10, 64); err == nil {
		return time.UnixMilli(ms), nil
	}
	return time.Parse(time.RFC3339, value)
}
