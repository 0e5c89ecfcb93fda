package noun

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/licet/licet/api/apiv1"
)

type instance = apiv1.Instance

// Instances are the columns of an instance.
var Instances = Table[instance]{
	{"", inConsole, "Instance", func(x instance) any { return x.Name }},
	{"serial", inBoth, "", func(x instance) any { return x.Serial }},
	{"contract", inBoth, "Contract", func(x instance) any { return x.Contract }},
	{"name", inBoth, "", func(x instance) any { return x.Name }},
	{"site", inDetails, "Site", func(x instance) any { return x.Site }},
	{"state", inBoth, "State", func(x instance) any { return InstanceState(x) }},
	{"allocated (active)", inList, "", func(x instance) any { return instanceAllocations(x) }},
	{"", inConsole, "Allocated users", func(x instance) any { return sumAreas(x, func(a InstanceArea) uint64 { return a.Allocation }) }},
	{"", inConsole, "Active users", func(x instance) any { return sumAreas(x, InstanceArea.Accounts) }},
	{"key|key revision", inList | wideOnly, "", func(x instance) any { return x.KeyRevision }},
	{"key revision", inDetails, "", func(x instance) any { return x.KeyRevision }},
	{"created", inDetails, "", func(x instance) any { return x.Created }},
	{"activated", inDetails, "", func(x instance) any { return valueOr(x.Activated, nil) }},
	{"expiry", inDetails, "", func(x instance) any { return x.Expiry }},
	{"grace|grace period", inDetails, "", func(x instance) any { return fmt.Sprintf("%d days", x.GraceDays) }},
	{"ends", inBoth | wideOnly, "", func(x instance) any { return x.Ends }},
	{"note", inBoth | wideOnly, "", func(x instance) any { return x.Note }},
}

// InstanceState says how an instance is.
func InstanceState(x apiv1.Instance) Code {
	return Code{string(x.State), either(x.State == apiv1.InstanceStateOverAllocation, "over its limit", Spoken(x.State))}
}

// InstanceArea is an area of an instance with its name.
type InstanceArea struct {
	apiv1.InstanceArea
	Name string
}

// Accounts is how many are active; 0 if nobody knows.
func (a InstanceArea) Accounts() uint64 { return *cmp.Or(a.Active, new(uint64)) }

// Allowed is how many users may be active.
func (a InstanceArea) Allowed() uint64 { return *cmp.Or(a.Limit, &a.Allocation) + a.Overdraft }

// AreasOf lists the areas of an instance.
func AreasOf(x apiv1.Instance) (list []InstanceArea) {
	for _, name := range sortedKeys(x.Areas) {
		list = append(list, InstanceArea{x.Areas[name], name})
	}
	return list
}

// InstanceAreas are the columns of an instance's area.
var InstanceAreas = Table[InstanceArea]{
	{"area", inList, "Area", func(x InstanceArea) any { return x.Name }},
	{"allocation", inList, "", func(x InstanceArea) any { return x.Allocation }},
	{"active", inList, "", func(x InstanceArea) any { return valueOr(x.Active, nil) }},
	{"", inConsole, "Active", func(x InstanceArea) any { return Use{x.Accounts(), x.Allowed()} }},
	{"", inConsole, "Blocked", func(x InstanceArea) any { return x.Blocked }},
	{"", inConsole, "Blocked and waiting", func(x InstanceArea) any { return x.Waiting }},
	{"must remove|over limit", inList, "", func(x InstanceArea) any { return x.MustRemove }},
}

// SeparateCopies says what to do about senders that disagree (rules I13, I14).
const SeparateCopies = "Give a test or staging copy an instance of its own. " +
	"If you don't know a sender, replace the license key and the instance's tokens."

// Senders are the columns of a report by one copy of an application.
var Senders = Table[apiv1.SenderReport]{
	{"sender", inList, "Sender", func(x apiv1.SenderReport) any { return cmp.Or(x.Sender, "(unnamed)") }},
	{"active", inList, "Active users", func(x apiv1.SenderReport) any { return formatCounts(x.Active) }},
	{"reported", inList, "Last report", func(x apiv1.SenderReport) any { return x.Reported }},
}

// InstanceWarnings says where an instance uses an overdraft, and whether its senders disagree.
func InstanceWarnings(x apiv1.Instance) (lines []string) {
	for _, a := range AreasOf(x) {
		if a.Overdraft > 0 && a.Accounts() > a.Allocation {
			lines = append(lines, fmt.Sprintf("Area %s has %s beyond its allocation, and may have %d. "+
				"The vendor can bill this overdraft.", a.Name, Count(a.Accounts()-a.Allocation, "user"), a.Overdraft))
		}
	}
	if x.SendersDisagree {
		lines = append(lines, "The senders keep reporting different numbers, and the highest counts. "+SeparateCopies)
	}
	return lines
}

// instanceAllocations has the areas as "primary 10 (12)".
func instanceAllocations(x instance) string {
	var areas []string
	for _, a := range AreasOf(x) {
		areas = append(areas, a.Name+" "+Number(a.Allocation)+either(a.Active == nil, "", " ("+Number(a.Accounts())+")"))
	}
	return strings.Join(areas, ", ")
}

func sumAreas(x instance, count func(InstanceArea) uint64) (n uint64) {
	for _, a := range AreasOf(x) {
		n += count(a)
	}
	return n
}
