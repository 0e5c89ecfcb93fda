package console

import (
	"cmp"
	"maps"
	"regexp"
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

// fieldWords name the fields of commands and of what they change.
var fieldWords = func() map[string]string {
	all := maps.Clone(otherFieldWords)
	maps.Copy(all, noun.FieldWords)
	return all
}()

// otherFieldWords name the fields that have no `words` in api/spec.
var otherFieldWords = map[string]string{
	"name":                "name",
	"note":                "note",
	"site":                "site",
	"contract":            "contract",
	"more_contracts":      "additional contracts",
	"revision":            "revision",
	"active":              "active",
	"valid_until":         "expiry",
	"observed":            "status on the monitored server",
	"server":              "server",
	"login_domain":        "login domain",
	"products":            "products",
	"cap":                 "cap",
	"max_checkout_days":   "maximum borrow period",
	"low_water":           "seats that can't be borrowed",
	"seat":                "seat counting",
	"sessions":            "sessions per seat",
	"reservations":        "reservations",
	"limits":              "limits",
	"seats":               "seats",
	"product":             "product",
	"each":                "counted per",
	"users":               "users",
	"domains":             "domains",
	"groups":              "groups",
	"machines":            "hosts",
	"networks":            "networks",
	"include_domains":     "allowed domains",
	"include_emails":      "allowed e-mail addresses",
	"include_users":       "allowed logins",
	"include_groups":      "allowed groups",
	"include_machines":    "allowed hosts",
	"include_networks":    "allowed networks",
	"exclude_domains":     "excluded domains",
	"exclude_emails":      "excluded e-mail addresses",
	"exclude_users":       "excluded logins",
	"exclude_groups":      "excluded groups",
	"exclude_machines":    "excluded hosts",
	"exclude_networks":    "excluded networks",
	"allocation":          "users",
	"areas":               "users",
	"area":                "area",
	"blocked":             "state",
	"dormant_days":        "time until a dormant user is blocked",
	"start":               "first day",
	"expiry":              "last day",
	"grace_days":          "grace period",
	"address":             "address",
	"url":                 "address",
	"kinds":               "notification types",
	"max_leases":          "maximum leases",
	"max_tickets":         "maximum queued requests",
	"role":                "role",
	"request_ttl_seconds": "time that requests are remembered",
	"request_limit":       "maximum remembered requests",
	"request_bytes":       "memory for remembered requests",
	"usage_hours":         "usage retention",
	"usage_limit":         "maximum usage entries",
	"warn_percent":        "first warning",
	"alarm_percent":       "second warning",
	"operator_address":    "operators' address",
	"offline_hours":       "offline period of applications",
	"retention_days":      "history retention",
	"pseudonym_days":      "time after which reports show pseudonyms",
	"missed_per_thousand": "target for unserved requests per thousand",
	"job_wait_minutes":    "target for job wait in minutes",
	"currency":            "currency",
	"prices":              "price in cents",
	"pool":                "pool",
	"user":                "user",
	"client":              "host",
	"count":               "seats",
	"project":             "project",
	"cost_centre":         "cost centre",
	"borrow_days":         "borrow period",
	"queue":               "willing to wait",
	"ttl":                 "lease time",
	"reason":              "reason",
	"lease":               "lease number",
	"number":              "number",
	"values":              "values",
	"value":               "value",
	"out_of_service":      "out-of-service reason",
	"job":                 "job",
	"force":               "forced",
}

var (
	// listField matches the lists. Their change has the removed and the added entries.
	listField = lazy.Regexp(`^((in|ex)clude_.*|users|domains|groups|machines|networks|` +
		`products|reservations|limits|more_contracts|kinds|values)$`)
	// movedField matches a field of one of the pools in a move of seats or an observation.
	movedField = lazy.Regexp(`^pools\.(.+?)\.(size|observed|products\..+)$`)
	// secondsField matches the fields that count seconds and have no entry in [noun.Scales].
	secondsField = lazy.Regexp(`^(ttl.*|.*_ttl)$`)
)

// fieldPaths take a path apart. The first group is the field, and the words say what it belongs to.
// Names may have dots, so the longest pattern comes first.
var fieldPaths = []struct {
	pattern func() *regexp.Regexp
	of      string
}{
	{lazy.Regexp(`^products\.(?P<product>.+)\.reservations\.(?P<name>.+)\.(?P<field>\w+)$`), " of the reservation $name for $product"},
	{lazy.Regexp(`^products\.(?P<product>.+)\.borrow_restriction\.(?P<field>\w+)$`), " for borrowing $product"},
	{lazy.Regexp(`^products\.(?P<product>.+?)(\.restriction)?\.(?P<field>\w+)$`), " of $product"},
	{lazy.Regexp(`^limits\.(?P<name>.+)\.(?P<field>\w+)$`), " of the limit $name"},
	{lazy.Regexp(`^seats\.(?P<name>.+)\.values\.(?P<key>\w+)\.(?P<field>value)$`), " $key of seat $name"},
	{lazy.Regexp(`^seats\.(?P<name>.+)\.(?P<field>\w+)$`), " of seat $name"},
	{lazy.Regexp(`^restriction\.(?P<field>\w+)$`), ""},
	{lazy.Regexp(`^(?P<field>allocation|areas)\.(?P<name>.+)$`), " in $name"},
	{lazy.Regexp(`^(?P<field>prices)\.(?P<name>.+)$`), " of $name"},
}

// fieldName returns the words for a path, and its field. With amounts, a product in the path has
// only a number, as in contracts and shares.
func fieldName(path string, amounts bool) (what, field string) {
	if product, is := strings.CutPrefix(path, "products."); is && amounts {
		return "seats of " + product, "seats"
	}
	if path == "seat" {
		// In a request, it is not the product's setting of that name.
		return "requested seat", "name"
	}
	if found := movedField().FindStringSubmatch(path); found != nil {
		what, field = fieldName(found[2], false)
		return what + " in pool " + found[1], field
	}
	field, of := path, ""
	for _, x := range fieldPaths {
		if at := x.pattern().FindStringSubmatchIndex(path); at != nil {
			field = string(x.pattern().ExpandString(nil, "$field", path, at))
			of = string(x.pattern().ExpandString(nil, x.of, path, at))
			break
		}
	}
	return cmp.Or(fieldWords[field], strings.ReplaceAll(humanize.CodeToWords(field), ".", " ")) + of, field
}

// fieldChange is a change in words. For a list, before has the removed entries, and after the added ones.
type fieldChange struct {
	what, before, after string
	list                bool
}

func (d *decision) change(c apiv1.AuditChange) fieldChange {
	what, field := fieldName(c.Field, d.row.Kind == "put_contract" || d.row.Kind == "put_share")
	if listField().MatchString(field) {
		return fieldChange{what, c.Before, c.After, true}
	}
	return fieldChange{what: what, before: d.spell(field, c.Before), after: d.spell(field, c.After)}
}

func (c fieldChange) String() string {
	if c.list {
		some := func(list string) string { return humanize.AbbreviateList(strings.Split(list, ", ")) }
		added := ""
		if c.after != "" {
			added = "added " + some(c.after)
		}
		removed := ""
		if c.before != "" {
			removed = "removed " + some(c.before)
		}
		return humanize.JoinNonEmpty(": ", c.what, humanize.JoinNonEmpty(" and ", added, removed))
	}
	return c.what + " from " + c.before + " to " + c.after
}

// spell writes the value of a field with its unit, or in words.
func (d *decision) spell(field, value string) string {
	n, notNumber := strconv.ParseUint(value, 10, 64)
	m, measured := measureOf(field)
	switch {
	case value == "":
		if m.Never {
			return "never"
		}
		return "none"
	case measured && notNumber == nil:
		if n == 0 && !m.Never {
			return "none"
		}
		return m.Format(n, base.ForEver)
	case slices.Contains([]string{"time", "start", "expiry", "valid_until"}, field):
		return d.date(field, value)
	case slices.Contains([]string{"note", "reason", "out_of_service"}, field):
		return "“" + value + "”"
	case strings.HasSuffix(field, "_percent"):
		return value + " %"
	}
	blockReason := ""
	if field == "blocked" {
		blockReason = blockReasons[value]
	}
	return cmp.Or(valueWords[field+" "+value], blockReason, valueWords[value], value)
}

// valueWords replace values, by field and value or by value alone.
var valueWords = map[string]string{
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

func measureOf(field string) (m noun.Scale, has bool) {
	m, has = noun.Scales[field]
	switch {
	case has:
		return m, true
	case secondsField().MatchString(field):
		return noun.InSeconds, true
	case strings.HasSuffix(field, "days"):
		return noun.InDays, true
	}
	return m, false
}

// date writes a time that a row has as text or in milliseconds. A contract's days are those on
// paper.
func (d *decision) date(field, value string) string {
	t, err := time.Parse(time.RFC3339, value)
	if ms, notNumber := strconv.ParseInt(value, 10, 64); notNumber == nil {
		t = time.UnixMilli(ms)
		err = nil
	}
	switch contract := d.row.Kind == "put_contract"; {
	case err != nil:
		return value
	case contract && field == "start":
		return humanize.FirstDay(t)
	case contract:
		return humanize.LastDay(t)
	}
	return d.moment(t)
}
