package noun

import (
	"fmt"
	"slices"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/internal/humanize"
)

type contract = apiv1.Contract

// ContractColumns defines how contracts are displayed. Each [Column] has four parts: its name on the command line,
// where it appears (in lists, in the details of one contract, in both, or only in the console), its title in the
// console ("" if the console omits it), and its value.
//
// A name such as "grace|grace period" belongs to a renamed column. Scripts still see the old name, on the left, and
// people see the new one.
var ContractColumns = Table[contract]{
	{"id", inList, "Contract", func(x contract) any { return x.ID }},
	{"contract", inDetails, "", func(x contract) any { return x.ID }},
	{"vendor", inDetails, "", func(x contract) any { return x.Vendor }},
	{"revision", inBoth | wideOnly, "", func(x contract) any { return x.Revision }},
	{"customer", inBoth, "Customer", func(x contract) any { return x.Customer }},
	{"", inConsole, "Areas and products", func(x contract) any {
		return slices.Concat(sortedKeys(x.Areas), sortedKeys(x.Products))
	}},
	{"e-mail", inDetails, "", func(x contract) any { return x.Email }},
	{"start", inDetails, "", func(x contract) any { return x.Start }},
	{"expiry", inBoth, "Valid until", func(x contract) any {
		return Code{Code: humanize.FormatTime(x.Expiry), Words: humanize.LastDay(x.Expiry)}
	}},
	{"grace|grace period", inDetails, "", func(x contract) any { return fmt.Sprintf("%d days", x.GraceDays) }},
	{"", inConsole, "Grace period", func(x contract) any {
		if x.Ends.After(x.Expiry) {
			return "until " + humanize.LastDay(x.Ends)
		}
		return "none"
	}},
	{"ends", inBoth | wideOnly, "", func(x contract) any { return x.Ends }},
	{"runs until|valid until", inDetails, "", func(x contract) any {
		return humanize.LastDayWithGrace(x.Expiry, x.Ends)
	}},
	{"application", inDetails, "", func(x contract) any { return x.Application }},
	{"values", inDetails, "", func(x contract) any { return FormatCustomValues(x.Values) }},
	{"trial", inDetails, "", func(x contract) any { return DescribeTrial(x.TrialDays) }},
	// The state has two wordings: the first is only for scripts, and the second only for people.
	{"state|", inBoth, "", func(x contract) any { return contractState(x, "in force", "waits for") }},
	{"|state", inBoth, "", func(x contract) any { return contractState(x, "active", "starts") }},
	{"allocated", inList | wideOnly, "", func(x contract) any { return contractAllocations(x) }},
	{"grants", notInPlainList, "", func(x contract) any { return humanize.AbbreviateList(DescribeGrants(x)) }},
	{"vendor key", inDetails, "", func(x contract) any {
		if x.VendorKeyRevoked {
			return x.VendorKey + " (revoked)"
		}
		return x.VendorKey
	}},
	{"cluster|valid on cluster", inDetails, "", func(x contract) any { return describeBoundCluster(x) }},
}

// ContractArea is a part of an application for which a contract grants named users. Accounts is zero
// unless the caller has fetched the totals.
type ContractArea struct {
	apiv1.ContractArea
	Name     string
	Accounts apiv1.AreaTotals
}

// ContractAreasOf lists the areas of a contract. Totals may be nil.
func ContractAreasOf(x apiv1.Contract, totals map[string]apiv1.AreaTotals) (list []ContractArea) {
	for _, name := range sortedKeys(x.Areas) {
		list = append(list, ContractArea{x.Areas[name], name, totals[name]})
	}
	return list
}

// ContractAreaColumns are the columns of a contract's area.
var ContractAreaColumns = Table[ContractArea]{
	{"area", inList, "Area", func(x ContractArea) any { return x.Name }},
	{"max", inList, "", func(x ContractArea) any { return x.Max }},
	{"allocated", inList, "Allocated", func(x ContractArea) any { return Usage{x.Allocated, x.Max} }},
	{"free", inList, "Free", func(x ContractArea) any { return x.Free }},
	{"over|over-allocated", inList, "", func(x ContractArea) any { return x.Over }},
	{"", inConsole, "Active users", func(x ContractArea) any { return x.Accounts.Active }},
	{"", inConsole, "Blocked users", func(x ContractArea) any { return x.Accounts.Blocked }},
}

// ContractProduct is a product of a contract with its name.
type ContractProduct struct {
	apiv1.Product
	Name string
}

// ContractProductsOf lists the products of a contract.
func ContractProductsOf(x apiv1.Contract) (list []ContractProduct) {
	for _, name := range sortedKeys(x.Products) {
		list = append(list, ContractProduct{x.Products[name], name})
	}
	return list
}

// ContractProductColumns are the columns of a contract's product.
var ContractProductColumns = Table[ContractProduct]{
	{"product", inList, "Product", func(x ContractProduct) any { return x.Name }},
	{"model", inList, "License model", func(x ContractProduct) any { return string(x.Model) }},
	{"quantity", inList, "", func(x ContractProduct) any { return x.Quantity }},
	{"overdraft", inList, "", func(x ContractProduct) any { return x.Overdraft }},
	{"promised|allocated", inList, "Allocated to pools", func(x ContractProduct) any { return x.Promised }},
	{"used|in use", inList, "In use", func(x ContractProduct) any {
		// A product that is paid for in units of another product may have no quantity to compare its use with.
		if x.Quantity == 0 && x.Terms != nil && x.Terms.Uses != "" {
			return x.Used
		}
		return Usage{x.Used, x.Quantity}
	}},
	{"over|over-allocated", inList, "", func(x ContractProduct) any { return x.Over }},
	{"overdrawn", inList, "", func(x ContractProduct) any { return x.Overdrawn }},
}

// DescribeTrial says how long a trial lasts; it is empty for other contracts.
func DescribeTrial(days uint32) string {
	if days == 0 {
		return ""
	}
	return fmt.Sprintf("%d days from when it is loaded", days)
}

// DescribeExtraSeats describes additional seats that a contract grants for a limited period.
func DescribeExtraSeats(product string, quantity uint64, start, expiry time.Time) string {
	return fmt.Sprintf("%d more seats of %s from %s to %s",
		quantity, product, humanize.FirstDay(start), humanize.LastDay(expiry))
}

// DescribeUpdates says which releases of a product a contract covers.
func DescribeUpdates(product string, until time.Time) string {
	return fmt.Sprintf("the contract covers releases of %s up to %s", product, humanize.LastDay(until))
}

// describeBoundCluster says for which cluster the vendor signed a contract.
func describeBoundCluster(c contract) string {
	switch {
	case c.ClusterKey == "":
		return "any"
	case c.Unproven: // the contract names a key that isn't this cluster's
		return "another one, with key " + c.ClusterKey
	}
	return "only this one"
}

// contractState describes a contract, with the given words for one that is active and one that has not started.
func contractState(c contract, activeWord, startsWord string) string {
	state := activeWord
	switch {
	case c.Ended:
		state = "ended"
	case c.Waits: // the contract hasn't started yet
		return startsWord + " " + humanize.FormatTime(c.Start)
	case c.OverAllocated:
		state = "over_allocated"
	case c.VendorKeyRevoked:
		state += ", its vendor key revoked"
	}
	for _, x := range FutureRevisions(c) {
		state += "; revision " + humanize.FormatUint(x.Revision) + " from " + humanize.FormatTime(x.Start)
	}
	return state
}

// FutureRevisions lists the revisions of a contract that haven't started yet, earliest first.
func FutureRevisions(c contract) []apiv1.NextRevision {
	if c.Next == nil {
		return nil
	}
	return append([]apiv1.NextRevision{*c.Next}, c.Later...)
}

// DescribeGrants says how many seats and named users a contract has.
func DescribeGrants(c contract) (list []string) {
	for _, x := range ContractProductsOf(c) {
		grant := x.Name
		if x.Quantity > 0 {
			grant = humanize.Plural(x.Quantity, "seat") + " of " + x.Name
		}
		list = append(list, grant)
	}
	for _, a := range ContractAreasOf(c, nil) {
		list = append(list, humanize.Plural(a.Max, "user")+" in "+a.Name)
	}
	return list
}

// contractAllocations lists the allocated and the granted users of each area, as in "primary 25/30".
func contractAllocations(c contract) (areas []string) {
	for _, a := range ContractAreasOf(c, nil) {
		areas = append(areas, a.Name+" "+humanize.FormatUint(a.Allocated)+"/"+humanize.FormatUint(a.Max))
	}
	return areas
}

// SharedUserNotes explains how an application's installations (instances) share the named users of c. Contracts for the
// same customer and application add up their users, so the notes name the contracts that do, and say why others don't
// (rule I8). They also name each overdraft, the users allowed beyond the purchased number (rule I15).
func SharedUserNotes(c apiv1.Contract) (lines []string) {
	for _, a := range ContractAreasOf(c, nil) {
		if a.Overdraft > 0 {
			lines = append(lines, fmt.Sprintf("Area %s has an overdraft of %s, which its instances can use "+
				"once all licenses are allocated.", a.Name, humanize.Plural(a.Overdraft, "user")))
		}
	}
	if len(c.AddsUpWith) > 0 {
		lines = append(lines, fmt.Sprintf("Its named users add up with those of %s, for the same instances.",
			humanize.AbbreviateList(c.AddsUpWith)))
	}
	if len(c.SeparateFrom) > 0 {
		lines = append(lines, fmt.Sprintf("The instances of %s can't use the named users of %s. If they should, "+
			"ask the vendor for revisions of these contracts that name the same application.",
			humanize.AbbreviateList(c.SeparateFrom), c.ID))
	}
	if len(c.CustomerDiffersFrom) > 0 {
		lines = append(lines, fmt.Sprintf("Its named users don't add up with those of %s, because the customer there "+
			"isn't spelt %q. If they should, ask the vendor for revisions that name the same customer.",
			humanize.AbbreviateList(c.CustomerDiffersFrom), c.Customer))
	}
	return lines
}

// UsersToRemove says how many active users a revision leaves without a license (rule C4).
func UsersToRemove(c apiv1.Contract) (lines []string) {
	deadline := ""
	if c.Waits {
		deadline = " by " + humanize.FirstDay(c.Start)
	}
	for _, area := range sortedKeys(c.MustRemove) {
		lines = append(lines, fmt.Sprintf("You will have to block or delete %s in %s%s.",
			humanize.Plural(c.MustRemove[area], "active user"), area, deadline))
	}
	return lines
}
