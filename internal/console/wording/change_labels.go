package wording

import (
	"cmp"
	"maps"
	"regexp"
	"strings"

	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/system/lazy"
)

// This file turns the path of a changed field in an audit entry into a label for the console.

// describeField returns the label for a field path, and the name of the field, which decides how values are formatted.
// For example, "products.cad.cap" gives "cap of cad" and "cap". In a contract or a quota, a product has no fields, and
// "products.cad" is its number of seats.
func describeField(path string, isContractOrQuota bool) (label, field string) {
	if product, ok := strings.CutPrefix(path, "products."); ok && isContractOrQuota {
		return "seats of " + product, "seats"
	}
	if path == "seat" {
		// At the top level, "seat" is the seat that a checkout asked for, not a product's setting. Its value is
		// formatted like any name.
		return "requested seat", "name"
	}
	if found := poolFieldPattern().FindStringSubmatch(path); found != nil {
		pool, pathInPool := found[1], found[2]
		const poolIsContractOrQuota = false
		label, field = describeField(pathInPool, poolIsContractOrQuota)
		return label + " in pool " + pool, field
	}
	field, suffix := splitFieldPath(path)
	fallbackLabel := strings.ReplaceAll(humanize.CodeToWords(field), ".", " ")
	return cmp.Or(fieldLabels[field], fallbackLabel) + suffix, field
}

// splitFieldPath applies the first of fieldPaths that matches. If none does, the whole path is the field.
func splitFieldPath(path string) (field, suffix string) {
	for _, candidate := range fieldPaths {
		pattern := candidate.pattern()
		if match := pattern.FindStringSubmatchIndex(path); match != nil {
			field = string(pattern.ExpandString(nil, "$field", path, match))
			suffix = string(pattern.ExpandString(nil, candidate.suffix, path, match))
			return field, suffix
		}
	}
	return path, ""
}

// fieldPaths split a path such as "products.cad.cap" into its field and a suffix that names the owner (" of cad").
// Names may contain dots, so the longest pattern comes first.
var fieldPaths = []struct {
	pattern func() *regexp.Regexp
	suffix  string
}{
	{
		lazy.Regexp(`^products\.(?P<product>.+)\.reservations\.(?P<name>.+)\.(?P<field>\w+)$`),
		" of the reservation $name for $product",
	},
	{lazy.Regexp(`^products\.(?P<product>.+)\.borrow_restriction\.(?P<field>\w+)$`), " for borrowing $product"},
	{lazy.Regexp(`^products\.(?P<product>.+?)(\.restriction)?\.(?P<field>\w+)$`), " of $product"},
	{lazy.Regexp(`^limits\.(?P<name>.+)\.(?P<field>\w+)$`), " of the limit $name"},
	{lazy.Regexp(`^seats\.(?P<name>.+)\.values\.(?P<key>\w+)\.(?P<field>value)$`), " $key of seat $name"},
	{lazy.Regexp(`^seats\.(?P<name>.+)\.(?P<field>\w+)$`), " of seat $name"},
	{lazy.Regexp(`^restriction\.(?P<field>\w+)$`), ""},
	{lazy.Regexp(`^(?P<field>allocation|areas)\.(?P<name>.+)$`), " in $name"},
	{lazy.Regexp(`^(?P<field>prices)\.(?P<name>.+)$`), " of $name"},
}

// fieldLabels has a readable label for each field that an audit entry can contain.
var fieldLabels = func() map[string]string {
	all := maps.Clone(otherFieldLabels)
	maps.Copy(all, noun.FieldWords)
	return all
}()

// otherFieldLabels has the labels that are missing from noun.FieldWords, which is generated from the API's spec.
var otherFieldLabels = map[string]string{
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
