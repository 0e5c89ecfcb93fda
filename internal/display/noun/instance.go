package noun

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/internal/humanize"
)

type instance = apiv1.Instance

// InstanceColumns defines how instances are displayed. An instance is an installation of an application that has
// named users. Each [Column] has a name for the command line, its visibility there, a title for the console, and a
// value. If a name has a "|", scripts see its left side and people its right.
var InstanceColumns = Table[instance]{
	{"", inConsole, "Instance", func(x instance) any { return x.Name }},
	{"serial", inBoth, "", func(x instance) any { return x.Serial }},
	{"contract", inBoth, "Contract", func(x instance) any { return x.Contract }},
	{"name", inBoth, "", func(x instance) any { return x.Name }},
	{"site", inDetails, "Site", func(x instance) any { return x.Site }},
	{"state", inBoth, "State", func(x instance) any { return InstanceState(x) }},
	{"allocated (active)", inList, "", func(x instance) any { return instanceAllocations(x) }},
	{"", inConsole, "Allocated users", func(x instance) any {
		return sumAreas(x, func(a InstanceArea) uint64 { return a.Allocation })
	}},
	{"", inConsole, "Active users", func(x instance) any { return sumAreas(x, InstanceArea.ActiveUsers) }},
	{"key|key revision", inList | wideOnly, "", func(x instance) any { return x.KeyRevision }},
	{"key revision", inDetails, "", func(x instance) any { return x.KeyRevision }},
	{"created", inDetails, "", func(x instance) any { return x.Created }},
	{"activated", inDetails, "", func(x instance) any { return valueOr(x.Activated, nil) }},
	{"expiry", inDetails, "", func(x instance) any { return x.Expiry }},
	{"grace|grace period", inDetails, "", func(x instance) any { return fmt.Sprintf("%d days", x.GraceDays) }},
	{"ends", inBoth | wideOnly, "", func(x instance) any { return x.Ends }},
	{"note", inBoth | wideOnly, "", func(x instance) any { return x.Note }},
}

// InstanceState returns the state of an instance, as a code and in words.
func InstanceState(x apiv1.Instance) Code {
	if x.State == apiv1.InstanceStateOverAllocation {
		return Code{string(x.State), "over its limit"}
	}
	return Code{string(x.State), humanize.CodeToWords(x.State)}
}

// InstanceArea is a part of an application that has its own allocation of named users.
type InstanceArea struct {
	apiv1.InstanceArea
	Name string
}

// ActiveUsers returns the number of active users, or 0 if it is unknown.
func (a InstanceArea) ActiveUsers() uint64 {
	if a.Active == nil {
		return 0
	}
	return *a.Active
}

// AllowedUsers is how many users may be active.
func (a InstanceArea) AllowedUsers() uint64 {
	if a.Limit != nil {
		return *a.Limit + a.Overdraft
	}
	return a.Allocation + a.Overdraft
}

// AreasOf lists the areas of an instance.
func AreasOf(x apiv1.Instance) (list []InstanceArea) {
	for _, name := range sortedKeys(x.Areas) {
		list = append(list, InstanceArea{x.Areas[name], name})
	}
	return list
}

// InstanceAreaColumns are the columns of an instance's area.
var InstanceAreaColumns = Table[InstanceArea]{
	{"area", inList, "Area", func(x InstanceArea) any { return x.Name }},
	{"allocation", inList, "", func(x InstanceArea) any { return x.Allocation }},
	{"active", inList, "", func(x InstanceArea) any { return valueOr(x.Active, nil) }},
	{"", inConsole, "Active", func(x InstanceArea) any { return Usage{x.ActiveUsers(), x.AllowedUsers()} }},
	{"", inConsole, "Blocked", func(x InstanceArea) any { return x.Blocked }},
	{"", inConsole, "Blocked and waiting", func(x InstanceArea) any { return x.Waiting }},
	{"must remove|over limit", inList, "", func(x InstanceArea) any { return x.MustRemove }},
}

// SeparateCopiesHint says what to do if several copies of an application (senders) report different numbers
// of users for one instance (rules I13, I14).
const SeparateCopiesHint = "Give a test or staging copy an instance of its own. " +
	"If you don't know a sender, replace the license key and the instance's tokens."

// SenderColumns are the columns of a report by one copy of an application.
var SenderColumns = Table[apiv1.SenderReport]{
	{"sender", inList, "Sender", func(x apiv1.SenderReport) any { return cmp.Or(x.Sender, "(unnamed)") }},
	{"active", inList, "Active users", func(x apiv1.SenderReport) any { return formatCounts(x.Active) }},
	{"reported", inList, "Last report", func(x apiv1.SenderReport) any { return x.Reported }},
}

// InstanceWarnings says where an instance uses an overdraft, and whether its senders disagree.
func InstanceWarnings(x apiv1.Instance) (lines []string) {
	for _, a := range AreasOf(x) {
		if a.Overdraft > 0 && a.ActiveUsers() > a.Allocation {
			lines = append(lines, fmt.Sprintf("Area %s has %s beyond its allocation, and may have %d. "+
				"The vendor can bill this overdraft.",
				a.Name, humanize.Plural(a.ActiveUsers()-a.Allocation, "user"), a.Overdraft))
		}
	}
	if x.SendersDisagree {
		lines = append(lines, "The senders keep reporting different numbers, "+
			"and the highest counts. "+SeparateCopiesHint)
	}
	return lines
}

// instanceAllocations lists the allocated and the active users of each area, as in "primary 10 (12)".
func instanceAllocations(x instance) string {
	var areas []string
	for _, a := range AreasOf(x) {
		area := a.Name + " " + humanize.FormatUint(a.Allocation)
		if a.Active != nil {
			area = withRemark(area, humanize.FormatUint(*a.Active))
		}
		areas = append(areas, area)
	}
	return strings.Join(areas, ", ")
}

func sumAreas(x instance, count func(InstanceArea) uint64) (n uint64) {
	for _, a := range AreasOf(x) {
		n += count(a)
	}
	return n
}
