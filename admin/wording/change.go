package wording

import (
	"cmp"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/licet/licet/admin/ui"
	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/system/lazy"
)

var (
	// listFieldPattern matches the fields that hold lists. A change to a list records the removed and the added
	// entries.
	listFieldPattern = lazy.Regexp(`^((in|ex)clude_.*|users|domains|groups|machines|networks|` +
		`products|reservations|limits|more_contracts|kinds|values|pools|instances|named_users|quotas|webhooks)$`)
	// objectFieldPattern captures the kind of object and the rest of a field in an entry that changes several
	// objects, such as "pools.lab.size".
	objectFieldPattern = lazy.Regexp(`^(pool|instance|group|quota|webhook)s\.(.+)$`)
	// namedEntryPattern captures the list and the name in a path such as "limits.students".
	namedEntryPattern = lazy.Regexp(`^(limits|seats|products\..+\.reservations)\.(.+)$`)
	// secondsFieldPattern matches the fields that count seconds and have no entry in [noun.Scales].
	secondsFieldPattern = lazy.Regexp(`^(ttl.*|.*_ttl)$`)
)

// fieldChange is a change in words. For a list, before has the removed entries, and after the added ones.
type fieldChange struct {
	label, before, after string
	isList, isCheckbox   bool
}

func (e *Entry) describeChange(change apiv1.AuditChange) fieldChange {
	label, field := describeField(change.Field)
	// In a contract or a quota, a product has no fields, and "products.cad" is its number of seats.
	product, isProduct := strings.CutPrefix(change.Field, "products.")
	if isProduct && (e.row.Kind == "put_contract" || e.row.Kind == "put_share") {
		label, field = "seats of "+product, "seats"
	}
	if field == "name" && strings.HasPrefix(change.Field, "seats.") {
		label = "seat name" // the path has the name too
		if change.Before == "" || change.After == "" {
			label, change.List = "named seats", true
		}
	}
	if change.List || listFieldPattern().MatchString(field) {
		return fieldChange{label: label, before: change.Before, after: change.After, isList: true}
	}
	before, after := e.formatValue(field, change.Before), e.formatValue(field, change.After)
	spec := noun.PoolDefinitionFields.Named(field)
	isCheckbox := spec != nil && spec.Kind == noun.KindBool
	return fieldChange{label: label, before: before, after: after, isCheckbox: isCheckbox}
}

// Describe puts one of the entry's changes into words.
func (e *Entry) Describe(change apiv1.AuditChange) string { return e.describeChange(change).String() }

// DescribeChange puts a change into words that has no audit entry yet, such as one in a preview.
func (n *Narrator) DescribeChange(change apiv1.AuditChange) string {
	return (&Entry{Narrator: n}).Describe(change)
}

// DescribePoolChange puts an entry of a pool's history into words.
func (n *Narrator) DescribePoolChange(entry apiv1.PoolHistoryEntry) string {
	if entry.Created {
		return "Created the pool."
	}
	if entry.Kind == "activate_pool" && len(entry.Changes) > 0 {
		return map[string]string{"true": "Activated", "false": "Deactivated"}[entry.Changes[0].After] + " the pool."
	}
	if entry.Kind == "plan_maintenance" {
		return n.describeWindow(entry.Changes)
	}

	causes := map[string]string{
		"put_contract": "Through a contract", "restore_backup": "Through a restore",
		"report_fault": "Reported by a job",
	}
	return ui.Sentence(humanize.JoinNonEmpty(": ", causes[entry.Kind],
		strings.Join(ui.Map(entry.Changes, n.DescribeChange), "; ")))
}

// describeWindow puts the changes into words that plan or cancel a maintenance window, such as "maintenance.12.until".
func (n *Narrator) describeWindow(changes []apiv1.AuditChange) string {
	template := "{verb} maintenance window {id}[ for seat {resource}][ for the seats with {where}] " +
		"from {from} until {until}: {reason}."
	values := map[string]string{}
	for _, change := range changes {
		id, field, _ := strings.Cut(strings.TrimPrefix(change.Field, "maintenance."), ".")
		if id != values["id"] && values["verb"] == "Planned" {
			continue // the command has also removed a window that was over
		}
		if id != values["id"] {
			values = map[string]string{"id": id, "verb": "Cancelled"}
		}
		if change.After != "" {
			values["verb"] = "Planned"
		}
		values[field] = (&Entry{Narrator: n}).formatValue(field, cmp.Or(change.After, change.Before))
	}
	return ui.ExpandTemplate(template, func(field string) ui.Phrase { return ui.PlainPhrase(values[field]) }).String()
}

// PoolEdits lists changes to a pool, and to any others, for the user to confirm.
func (n *Narrator) PoolEdits(pool string, changes []apiv1.AuditChange) []ui.Edit {
	return ui.Map(changes, func(change apiv1.AuditChange) ui.Edit {
		change.Field = strings.TrimPrefix(change.Field, "pools."+pool+".")
		return (&Entry{Narrator: n}).describeChange(change).edit()
	})
}

// edit returns the change as a row of a table. For a list, the names that it loses or gains read "with ann".
func (c fieldChange) edit() ui.Edit {
	with := func(names, others string) string {
		switch {
		case !c.isList:
			return names
		case names == "":
			return "without " + others
		}
		return "with " + names
	}
	return ui.Edit{Label: ui.Capitalise(c.label), Before: with(c.before, c.after), After: with(c.after, c.before)}
}

func (c fieldChange) String() string {
	if c.isList {
		split := func(list string) []string {
			if list == "" {
				return nil
			}
			return strings.Split(list, ", ")
		}
		return humanize.JoinNonEmpty(": ", c.label, ui.DescribeListChange(split(c.after), split(c.before), " and "))
	}
	if state := map[string]string{"yes": "on", "no": "off"}[c.after]; c.isCheckbox && state != "" {
		return "turned " + state + " “" + ui.Capitalise(c.label) + "”"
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
		return cmp.Or(valueLabels[field+" "], "none")
	case hasUnit && parseErr == nil:
		if n == 0 && !scale.Never {
			return "none"
		}
		return scale.Format(n, base.ForEver)
	case slices.Contains(timeFields, field):
		return e.formatDate(field, value)
	case slices.Contains([]string{"note", "reason", "out_of_service"}, field):
		return "“" + value + "”"
	case field == "prices" && parseErr == nil: // the entry doesn't have the currency
		const centsPerUnit = 100
		return noun.Reader{}.Format(noun.Money{Amount: float64(n) / centsPerUnit})
	case strings.HasSuffix(field, "_percent"):
		return value + " %"
	}
	blockReason := ""
	if field == "blocked" {
		blockReason = BlockReasons[value]
	}
	return cmp.Or(valueLabels[field+" "+value], blockReason, valueLabels[value], value)
}

var timeFields = []string{"time", "start", "expiry", "valid_until", "ended", "applies_from", "from", "until"}

// valueLabels has the words for special values. A key is either "FIELD VALUE", or a value of any field.
var valueLabels = map[string]string{
	"true":                 "yes",
	"false":                "no",
	"trust_caller_groups ": "yes",
	"follow ":              "no",
	"fixed ":               "no",
	"cap 0":                "all",
	"max_leases 0":         "no limit",
	"max_tickets 0":        "no limit",
	"order 0":              "none",
	"seat person_machine":  "per user and host",
	"seat person":          "per user",
	"seat machine":         "per host",
	"blocked limit":        "blocked (area full)",
	"blocked directory":    "blocked by the directory",
	"blocked dormant":      "blocked as dormant",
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
	ms, err := strconv.ParseInt(value, 10, 64)
	t := time.UnixMilli(ms)
	if err != nil {
		t, err = time.Parse(time.RFC3339, value)
	}
	if err != nil {
		return value
	}
	isContract := e.row.Kind == "put_contract"
	switch {
	case isContract && field == "start":
		return humanize.FirstDay(t)
	case isContract, field == "valid_until" && humanize.IsMidnight(t.UTC()):
		return humanize.LastDay(t)
	}
	return e.FormatTime(t)
}

// describeField returns the label for a field path, and the name of the field, which decides how values are formatted.
// For example, "products.cad.cap" gives "maximum seats of cad" and "cap".
func describeField(path string) (label, field string) {
	if path == "seat" {
		// At the top level, "seat" is the seat that a checkout asked for, not a product's setting. Its value is
		// formatted like any name.
		return "requested seat", "name"
	}
	if object, inner, ok := cutObject(path); ok {
		label, field = describeField(inner)
		return label + " in " + object, field
	}
	field, suffix := path, ""
	for _, candidate := range fieldPaths {
		pattern := candidate.pattern()
		if match := pattern.FindStringSubmatchIndex(path); match != nil {
			field = string(pattern.ExpandString(nil, "$field", path, match))
			suffix = string(pattern.ExpandString(nil, candidate.suffix, path, match))
			break
		}
	}
	if label := formLabel(noun.PoolProductFields, field); label != "" && strings.HasPrefix(path, "products.") {
		return strings.ReplaceAll(label, "PRODUCT", strings.TrimPrefix(suffix, " of ")), field
	}
	fallbackLabel := strings.ReplaceAll(humanize.CodeToWords(field), ".", " ")
	return strings.ReplaceAll(cmp.Or(fieldLabel(field), fallbackLabel), "PRODUCT", "the product") + suffix, field
}

// cutObject splits "pools.lab.size" into "pool lab" and "size". A name may contain dots, so it ends before the first
// part that is a known field.
func cutObject(path string) (object, inner string, ok bool) {
	found := objectFieldPattern().FindStringSubmatch(path)
	if found == nil {
		return "", "", false
	}

	parts := strings.Split(found[2], ".")
	for i := 1; i < len(parts); i++ {
		if fieldLabel(parts[i]) != "" || parts[i] == "restriction" {
			return found[1] + " " + strings.Join(parts[:i], "."), strings.Join(parts[i:], "."), true
		}
	}
	return "", "", false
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
	{lazy.Regexp(`^products\.(?P<product>.+)\.(?P<field>standby)\.(?P<site>.+)$`), " of $product at $site"},
	{lazy.Regexp(`^(?P<field>guests)\.(?P<product>.+)\.users$`), " of $product"},
	{lazy.Regexp(`^products\.(?P<product>.+?)(\.restriction)?\.(?P<field>\w+)$`), " of $product"},
	{lazy.Regexp(`^limits\.(?P<name>.+)\.(?P<field>\w+)$`), " of the limit $name"},
	{lazy.Regexp(`^seats\.(?P<name>.+)\.values\.(?P<key>\w+)\.(?P<field>value)$`), " $key of seat $name"},
	{lazy.Regexp(`^seats\.(?P<name>.+)\.(?P<field>\w+)$`), " of seat $name"},
	{lazy.Regexp(`^maintenance\.(?P<name>\d+)\.(?P<field>\w+)$`), " (maintenance window $name)"},
	{lazy.Regexp(`^named_users\.(?P<name>.+)\.(?P<field>\w+)$`), " of $name"},
	{lazy.Regexp(`^restriction\.(?P<field>\w+)$`), ""},
	{lazy.Regexp(`^(?P<field>allocation|areas)\.(?P<name>.+)$`), " in $name"},
	{lazy.Regexp(`^(?P<field>prices)\.(?P<name>.+)$`), " of $name"},
}

// Label returns the label that a pool's setting has in both a form and the history.
func Label(field string) string { return ui.Capitalise(fieldLabel(field)) }

// PathLabel returns the label for the path of a pool's setting, or of a named entry in one of its lists.
func PathLabel(path string) string {
	if found := namedEntryPattern().FindStringSubmatch(path); found != nil {
		return PathLabel(found[1]) + " (" + found[2] + ")"
	}
	label, _ := describeField(path)
	return ui.Capitalise(label)
}

// fieldLabel returns a readable label for a field that an audit entry can contain, or "" for any other field. A pool's
// settings have the labels of their forms.
func fieldLabel(field string) string {
	if slices.Contains(plainFields, field) {
		return humanize.CodeToWords(field)
	}
	return cmp.Or(noun.FieldWords[field], otherFieldLabels[field], formLabel(noun.PoolDefinitionFields, field),
		formLabel(noun.RestrictionFields, field), formLabel(noun.PoolProductFields, field))
}

// formLabel returns the label of a field's input as part of a sentence, or "" if it has none.
func formLabel(fields noun.Fields, name string) string {
	if spec := fields.Named(name); spec != nil && spec.Label != "" {
		return strings.ToLower(spec.Label[:1]) + spec.Label[1:]
	}
	return ""
}

// plainFields are the fields whose names serve as their labels.
var plainFields = []string{
	"active", "address", "area", "contract", "cost_centre", "currency", "departments", "domains", "groups",
	"job", "limits", "login_domain", "name", "networks", "note", "number", "pool", "product", "products", "project",
	"reason", "reservations", "revision", "role", "seats", "server", "site", "user", "users", "uses", "value",
	"values",
}

// otherFieldLabels has the labels that are missing from noun.FieldWords, which is generated from the API's spec.
var otherFieldLabels = map[string]string{
	"more_contracts":      "additional contracts",
	"named_users":         "named users",
	"observed":            "status on the monitored server",
	"each":                "counted per",
	"machines":            "hosts",
	"allocation":          "users",
	"areas":               "users",
	"blocked":             "state",
	"dormant_days":        "time until a dormant user is blocked",
	"start":               "first day",
	"expiry":              "last day",
	"synced":              "maintained by a directory sync",
	"ended":               "disabled since",
	"grace_days":          "grace period",
	"url":                 "address",
	"kinds":               "notification types",
	"max_leases":          "maximum leases",
	"max_tickets":         "maximum queued requests",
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
	"missed_per_thousand": "target for unserved users per thousand",
	"job_wait_minutes":    "target for job wait in minutes",
	"prices":              "price",
	"applies_from":        "start",
	"client":              "host",
	"count":               "seats",
	"borrow_days":         "borrow period",
	"queue":               "willing to wait",
	"ttl":                 "lease time",
	"lease":               "lease number",
	"out_of_service":      "out-of-service reason",
	"force":               "forced",
}
