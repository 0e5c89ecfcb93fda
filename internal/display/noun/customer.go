package noun

import (
	"cmp"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/internal/humanize"
)

// A vendor can host its customers' licenses on its own cluster. This file describes these customers, for the command
// line and the console.

type customer = apiv1.Customer

// CustomerColumns defines how the customers that a vendor hosts on its cluster are displayed. Each [Column] has a
// name for the command line, its visibility there, a title for the console, and a value. If a name has a "|", scripts
// see its left side and people its right.
//
// It is a function, so that the linker can leave it out of the desktop program.
func CustomerColumns() Table[customer] {
	return Table[customer]{
		{"customer", inBoth, "Customer", func(x customer) any { return x.Name }},
		{"id", inDetails, "", func(x customer) any { return x.ID }},
		{"state", inDetails | notInPlainList, "State", func(x customer) any { return x.State }},
		{"since", inDetails, "", func(x customer) any { return valueOr(x.StateSince, nil) }},
		{"users are told to contact", inDetails, "", func(x customer) any { return x.VendorContact }},
		{"contact address", inDetails, "", func(x customer) any { return x.ContactAddress }},
		{"due|renewal due", inBoth, "Valid until", func(x customer) any {
			return showIf(!x.Due.IsZero(), Code{humanize.FormatTime(x.Due), humanize.LastDay(x.Due)})
		}},
		{"to renew", inBoth, "To renew", func(x customer) any { return showIf(x.Contract != "", renewalSubject(x)) }},
		{"seats", inBoth, "", func(x customer) any { return x.Seats }},
		{"used|in use", inBoth, "Seats in use", func(x customer) any {
			return showIf(x.Seats+x.Used > 0, Usage{x.Used, x.Seats})
		}},
		{"accounts|named users", inBoth | ifUsed, "", func(x customer) any {
			return showIf(x.Accounts > 0, x.Accounts)
		}},
		{"active", inBoth | ifUsed, "Active users", func(x customer) any {
			return showIf(x.Accounts > 0, Usage{x.Active, x.Accounts})
		}},
		{"refusals|denials", inBoth, "Denials in 30 days", func(x customer) any { return x.Refusals }},
		{"requests", inDetails | notInPlainList, "Open requests", func(x customer) any {
			return showIf(x.OpenRequests > 0, x.OpenRequests)
		}},
		{"recommend fewer seats", inDetails, "", func(x customer) any { return x.RecommendFewerSeats }},
	}
}

// renewalSubject names the pool, trial or contract that the customer has to renew next.
func renewalSubject(x customer) string {
	subject := "contract " + x.Contract
	switch {
	case x.Pool != "":
		subject = "pool " + x.Pool
	case x.Trial:
		subject = "trial " + x.Contract
	}
	if x.Ended || x.Lapsed {
		subject += " (ended)"
	}
	return subject
}

// CustomerChanges lists what an update has changed.
func CustomerChanges(before, after customer) []Change {
	fields := func(x customer) apiv1.CustomerUpdate {
		return apiv1.CustomerUpdate{
			Name:                &x.Name,
			ContactAddress:      &x.ContactAddress,
			RecommendFewerSeats: &x.RecommendFewerSeats,
		}
	}
	return Changes(fields(before), fields(after))
}

// SuspensionNote says what a suspension does to the seats in use.
const SuspensionNote = "Running programs lose their seats when their leases expire. Borrowed seats keep working."

// ContactNote says what the users of a suspended customer are told.
func ContactNote(x customer) string {
	return "Users are told to contact " + cmp.Or(x.VendorContact, "their license administrator") + "."
}

// DescribeRemoval names a customer and everything that is deleted with it.
func DescribeRemoval(removal apiv1.CustomerRemoval) string {
	var pools, instances string
	if len(removal.Pools) > 0 {
		pools = humanize.PluralWord(len(removal.Pools), "pool", "pools") + " " + humanize.AbbreviateList(removal.Pools)
	}
	if removal.Instances > 0 {
		instances = humanize.Plural(removal.Instances, "instance") + " with all named users"
	}
	tokens := countIfAny(removal.Tokens, "token")
	deleted := humanize.JoinNonEmpty(", ", pools, tokens, countIfAny(removal.Groups, "group"), instances)
	return withRemark("customer "+removal.Name, deleted)
}
