package noun

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/humanize"
)

type contract = apiv1.Contract

// ContractColumns are the columns of a contract.
var ContractColumns = Table[contract]{
	{Name: "id", Title: "Contract", Value: func(x contract) any { return x.ID }},
	{Name: "contract", In: inDetails, Value: func(x contract) any { return x.ID }},
	{Name: "vendor", In: inDetails, Value: func(x contract) any { return x.Vendor }},
	{Name: "revision", In: inBoth | wideOnly, Value: func(x contract) any { return x.Revision }},
	{Name: "customer", In: inBoth, Title: "Customer", Value: func(x contract) any {
		return Code{x.Customer, CustomerOf(x)}
	}},
	{Title: "Areas and products", Value: func(x contract) any {
		return slices.Concat(slices.Sorted(maps.Keys(x.Areas)), slices.Sorted(maps.Keys(x.Products)))
	}},
	{Name: "e-mail", In: inDetails, Value: func(x contract) any { return x.Email }},
	{Name: "start", In: inDetails, Value: func(x contract) any { return FirstDay(x.Start) }},
	{Name: "expiry", Terminal: "valid until", Title: "Valid until", Value: func(x contract) any {
		return LastDay(x.Expiry)
	}},
	{Name: "expiry", Terminal: Hidden, In: inDetails, Value: func(x contract) any { return x.Expiry }},
	{Name: "grace period", Plain: "grace", Terminal: Hidden, In: inDetails, Value: func(x contract) any {
		return fmt.Sprintf("%d days", x.GraceDays)
	}},
	{Title: "Grace period", Value: func(x contract) any {
		if x.Ends.After(x.Expiry) {
			return "until " + humanize.LastDay(x.Ends)
		}
		return "none"
	}},
	{Name: "ends", Terminal: "grace period until", In: wideOnly, Value: func(x contract) any {
		return LastDay(x.Ends)
	}},
	{Name: "ends", Terminal: Hidden, In: inDetails, Value: func(x contract) any { return x.Ends }},
	{Name: "valid until", Plain: "runs until", In: inDetails, Value: func(x contract) any {
		return humanize.LastDayWithGrace(x.Expiry, x.Ends)
	}},
	{Name: "application", In: inDetails, Value: func(x contract) any { return x.Application }},
	{Name: "values", In: inDetails, Value: func(x contract) any { return FormatCustomValues(x.Values) }},
	{Name: "trial", In: inDetails, Value: func(x contract) any { return DescribeTrial(x.TrialDays) }},
	{Plain: "state", In: inBoth, Value: func(x contract) any { return contractState(x, "in force", "waits for") }},
	{Name: "state", Plain: Hidden, In: inBoth, Value: func(x contract) any {
		return contractState(x, "active", "starts")
	}},
	{Name: "allocated", In: wideOnly, Value: func(x contract) any { return contractAllocations(x) }},
	{Name: "grants", In: notInPlainList, Value: func(x contract) any {
		return humanize.AbbreviateList(DescribeGrants(x))
	}},
	{Name: "vendor key", In: inDetails, Value: func(x contract) any {
		if x.VendorKeyRevoked {
			return x.VendorKey + " (revoked)"
		}
		return x.VendorKey
	}},
	{Name: "valid on cluster", Plain: "cluster", In: inDetails, Value: describeBoundCluster},
}

// CustomerOf returns the name of a contract's customer. Their vendor gets the current one.
func CustomerOf(x contract) string { return cmp.Or(x.SoldTo, x.Customer) }

// ContractArea is a part of an application for which a contract grants named users. Accounts is zero
// unless the caller has fetched the totals.
type ContractArea struct {
	apiv1.ContractArea
	Name     string
	Accounts apiv1.AreaTotals
}

// ContractAreasOf lists the areas of a contract. Totals may be nil.
func ContractAreasOf(x apiv1.Contract, totals map[string]apiv1.AreaTotals) (list []ContractArea) {
	for _, name := range slices.Sorted(maps.Keys(x.Areas)) {
		list = append(list, ContractArea{x.Areas[name], name, totals[name]})
	}
	return list
}

// ContractAreaColumns are the columns of a contract's area.
var ContractAreaColumns = Table[ContractArea]{
	{Name: "area", Title: "Area", Value: func(x ContractArea) any { return x.Name }},
	{Name: "max", Terminal: "purchased", Value: func(x ContractArea) any { return x.Max }},
	{Name: "allocated", Title: "Allocated", Value: func(x ContractArea) any { return Usage{x.Allocated, x.Max} }},
	{Name: "free", Title: "Free", Value: func(x ContractArea) any { return x.Free }},
	{Name: "over-allocated", Plain: "over", IfNarrow: Drop, Value: func(x ContractArea) any { return x.Over }},
	{Title: "Active users", Value: func(x ContractArea) any { return x.Accounts.Active }},
	{Title: "Blocked users", Value: func(x ContractArea) any { return x.Accounts.Blocked }},
}

// ContractProduct is a product of a contract with its name.
type ContractProduct struct {
	apiv1.Product
	Name     string
	contract *contract
}

// ContractProductsOf lists the products of a contract that have seats. BalancesOf lists the others.
func ContractProductsOf(x apiv1.Contract) []ContractProduct {
	return slices.DeleteFunc(allProductsOf(x), func(p ContractProduct) bool { return p.Uses != nil })
}

func allProductsOf(x apiv1.Contract) (list []ContractProduct) {
	for _, name := range slices.Sorted(maps.Keys(x.Products)) {
		list = append(list, ContractProduct{x.Products[name], name, &x})
	}
	return list
}

// ContractProductColumns are the columns of a contract's product.
var ContractProductColumns = Table[ContractProduct]{
	{Name: "product", Title: "Product", Value: func(x ContractProduct) any { return x.Name }},
	{Name: "model", Title: "License model", Value: func(x ContractProduct) any { return Words(x.Model) }},
	{Name: "quantity", Value: func(x ContractProduct) any { return x.Quantity }},
	{Name: "overdraft", Value: func(x ContractProduct) any { return x.Overdraft }},
	{Name: "allocated", Plain: "promised", Title: "Allocated to pools", Value: func(x ContractProduct) any {
		if x.Promised == 0 && x.contract.CustomerID != "" {
			return Code{Code: "0"} // a sale puts the seats into a shared pool, which needs no allocation
		}
		return x.Promised
	}},
	{Name: "in use", Plain: "used", Title: "In use", Value: func(x ContractProduct) any {
		// A product that is paid for in units of another product may have no quantity to compare its use with.
		if x.Quantity == 0 && x.Terms != nil && x.Terms.Uses != "" {
			return x.Used
		}
		return UsageOf(x.Used, x.Quantity, x.contract.SoldTo)
	}},
	{Name: "over-allocated", Plain: "over", IfNarrow: Drop, Value: func(x ContractProduct) any { return x.Over }},
	{Name: "overdrawn", IfNarrow: Drop, Value: func(x ContractProduct) any { return x.Overdrawn }},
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

func describeBoundCluster(c contract) any {
	switch {
	case c.ClusterKey == "":
		return "any"
	case c.Unproven: // the contract names a key that isn't this cluster's
		return "another one, with key " + c.ClusterKey
	}
	return "only this one"
}

// contractState describes a contract, with the given words for one that is active and one that has not started.
func contractState(c contract, activeWord, startsWord string) Text {
	state := Textf("%s", activeWord)
	switch {
	case c.Ended:
		state = Textf("ended")
	case c.Waits: // the contract hasn't started yet
		return Textf("%s %s", startsWord, FirstDay(c.Start))
	case c.OverAllocated:
		state = Textf("%s", Words("over_allocated"))
	case c.VendorKeyRevoked:
		state = Textf("%s, its vendor key revoked", state)
	}
	revision := c.Revision
	for _, x := range FutureRevisions(c) {
		if x.Revision == revision {
			state = Textf("%s; changes on %s", state, FirstDay(x.Start))
		} else {
			state = Textf("%s; revision %s from %s", state, x.Revision, FirstDay(x.Start))
		}
		revision = x.Revision
	}
	return state
}

// FutureRevisions lists the revisions of a contract that haven't started yet, earliest first. An entry with the number
// of the one before is a later period of the same revision.
func FutureRevisions(c contract) []apiv1.NextRevision {
	if c.Next == nil {
		return nil
	}
	return append([]apiv1.NextRevision{*c.Next}, c.Later...)
}

// IsRenewed reports whether other contracts or a pending revision continue a contract without a gap (rule C11).
func IsRenewed(c contract) bool {
	return c.Replaced || orZero(c.RenewalDue).After(c.Expiry)
}

// DescribeRenewalDue gives the last day before a contract needs a renewal.
func DescribeRenewalDue(c contract) string {
	day := humanize.LastDay(*cmp.Or(c.RenewalDue, &c.Expiry))
	if c.Replaced {
		return day + " (already renewed)"
	}
	return day
}

// DescribeGrants says how many seats and named users a contract has.
func DescribeGrants(c contract) (list []string) {
	for _, x := range allProductsOf(c) {
		grant := x.Name
		if x.Uses != nil {
			grant = DescribeAllowance(x.Name, *x.Uses)
		} else if x.Quantity > 0 {
			grant = humanize.Plural(x.Quantity, "seat") + " of " + x.Name
		}
		for _, extra := range orZero(x.Extra) {
			if now := time.Now(); !extra.Start.After(now) && extra.Expiry.After(now) && extra.Expiry.Before(c.Expiry) {
				grant += fmt.Sprintf(" (%d only until %s)", extra.Quantity, humanize.LastDay(extra.Expiry))
			}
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

// SharedUserNotes explains how instances share the named users of c. Contracts for the same customer and application
// add up their users, so the notes name the contracts that do, and say why others don't (rule I8). They also name each
// overdraft (rule I15).
func SharedUserNotes(c contract) (lines []string) {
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
	get := "ask the vendor for"
	if c.SoldTo != "" {
		get = "sign"
	}
	if len(c.SeparateFrom) > 0 {
		lines = append(lines, fmt.Sprintf("The instances of %s can't use the named users of %s. If they should, "+
			"%s revisions of these contracts that name the same application.",
			humanize.AbbreviateList(c.SeparateFrom), c.ID, get))
	}
	if len(c.CustomerDiffersFrom) > 0 {
		lines = append(lines, fmt.Sprintf("Its named users don't add up with those of %s, because the customer there "+
			"isn't spelt %q. If they should, %s revisions that name the same customer.",
			humanize.AbbreviateList(c.CustomerDiffersFrom), c.Customer, get))
	}
	return append(lines, Sentences(UserWarnings(c.UserWarnings, time.Now(), c.SoldTo != ""))...)
}

// UsersToRemove says how many active users a revision leaves without a license (rule C4).
func UsersToRemove(c contract) (lines []string) {
	deadline := ""
	if c.Waits {
		deadline = " by " + humanize.FirstDay(c.Start)
	}
	for _, area := range slices.Sorted(maps.Keys(c.MustRemove)) {
		lines = append(lines, fmt.Sprintf("You will have to block or delete %s in %s%s.",
			humanize.Plural(c.MustRemove[area], "active user"), area, deadline))
	}
	return lines
}

// TermsOf converts a product's terms for the API. It returns nil if there are none.
func TermsOf(t signed.Terms) *apiv1.Terms {
	if t.IsZero() {
		return nil
	}
	out := &apiv1.Terms{
		Seat:        string(t.Seat),
		Sessions:    t.Sessions,
		Uses:        t.Uses,
		Cost:        t.Cost,
		IdleMinutes: t.IdleMinutes,
		Values:      t.Values,
	}
	if b := t.Borrow; b != nil {
		out.BorrowDays = new(b.Days)
		out.EarlyReturn = b.EarlyReturn
		out.Moves = b.Moves
	}
	return out
}

var seatKinds = map[signed.SeatKind]string{
	signed.SeatPersonMachine: "user on a host", signed.SeatPerson: "user", signed.SeatMachine: "host",
}

// DescribeTerms describes the license terms of a product, with one line for each. terms may be nil.
func DescribeTerms(product string, terms *apiv1.Terms) (lines []string) {
	if terms == nil {
		return nil
	}
	addLine := func(format string, args ...any) { lines = append(lines, fmt.Sprintf(format, args...)) }
	if terms.Seat != "" {
		sessions := "any number of sessions"
		if terms.Sessions > 0 {
			sessions = "at most " + humanize.Plural(terms.Sessions, "session")
		}
		addLine("each %s takes one seat of %s, with %s", seatKinds[signed.SeatKind(terms.Seat)], product, sessions)
	}
	if terms.Uses != "" {
		addLine("a seat of %s costs %s of product %s", product, humanize.Plural(terms.Cost, "unit"), terms.Uses)
	}
	if terms.IdleMinutes > 0 {
		addLine("an idle seat of %s can be released after %s at the earliest",
			product, humanize.Plural(terms.IdleMinutes, "minute"))
	}
	days := humanize.Plural(orZero(terms.BorrowDays), "day")
	switch {
	case terms.BorrowDays == nil:
	case *terms.BorrowDays == 0:
		addLine("%s can't be borrowed", product)
	case terms.Moves != nil:
		addLine("%s can be borrowed for at most %s, locked to a host, with up to %s in 12 months",
			product, days, humanize.Plural(*terms.Moves, "move"))
	case terms.EarlyReturn:
		addLine("%s can be borrowed for at most %s, and can be returned early", product, days)
	default:
		addLine("%s can be borrowed for at most %s, and can't be returned early", product, days)
	}
	if len(terms.Values) > 0 {
		addLine("%s has the custom values %s", product, FormatCustomValues(terms.Values))
	}
	return lines
}

// FormatCustomValues formats a vendor's custom values as name="value" pairs, sorted by name.
func FormatCustomValues(values map[string]string) string {
	var pairs []string
	for _, name := range slices.Sorted(maps.Keys(values)) {
		pairs = append(pairs, fmt.Sprintf("%s=%q", name, values[name]))
	}
	return strings.Join(pairs, ", ")
}

// ContractTerms describes the extra seats, update periods and license terms of a contract's products.
func ContractTerms(c contract) (lines []string) {
	for _, x := range allProductsOf(c) {
		lines = append(lines, DescribeUseTerms(x.Name, orZero(x.Uses))...)
		for _, extra := range orZero(x.Extra) {
			lines = append(lines, DescribeExtraSeats(x.Name, extra.Quantity, extra.Start, extra.Expiry))
		}
		if x.UpdatesUntil != nil {
			lines = append(lines, DescribeUpdates(x.Name, *x.UpdatesUntil))
		}
		lines = append(lines, DescribeTerms(x.Name, x.Terms)...)
	}
	return lines
}

// ReplacedRevisionNotes warns about each future revision that a newly loaded revision replaces (rule C3).
func ReplacedRevisionNotes(c contract) (lines []string) {
	reason := "had not started yet"
	if c.Ended {
		reason = "was for a later period"
	}
	next := "If you bought both, ask the vendor to sign"
	if c.SoldTo != "" {
		next = "If the customer has paid for both, sign"
	}
	for _, revision := range c.Dropped {
		lines = append(lines, fmt.Sprintf("Revision %d replaces revision %d, which %s. "+
			"%s the replaced one again with a higher revision number.", c.Revision, revision, reason, next))
	}
	return lines
}

// RevokedRevisionNotes says which future revisions were dropped because their key was revoked.
func RevokedRevisionNotes(x apiv1.VendorKeyChange) (lines []string) {
	for _, d := range orZero(x.Dropped) {
		lines = append(lines, fmt.Sprintf("Contract %s loses revision %d, which was signed with that key and "+
			"had not started yet. If the revision is genuine, its author has to sign it again with a higher number.",
			d.Contract, d.Revision))
	}
	return lines
}

type vendor = apiv1.Vendor

// VendorColumns are the columns of a vendor whose contracts the cluster accepts.
var VendorColumns = Table[vendor]{
	{Name: "name", Title: "Vendor", Value: func(x vendor) any { return x.Name }},
	{Name: "added", Plain: "admitted", Title: "Added", Value: func(x vendor) any {
		return ValueOr(x.Admitted, "with the cluster")
	}},
	{Name: "removed", Title: "Removed", Value: func(x vendor) any { return ValueOr(x.Removed, "") }},
	{Name: "active keys", Plain: "keys in force", Title: "Active keys", Value: func(x vendor) any { return x.Keys }},
}

// SignedUsageFile returns a signed usage report as a file with one document on each line. The vendor checks
// it with `licet verify`.
func SignedUsageFile(u apiv1.ContractUsage) []byte {
	documents := strings.Fields(u.Document + " " + u.Proof + " " + u.FullDocument)
	return []byte(strings.Join(documents, "\n") + "\n")
}

// DescribeVendorChange returns the confirmation after a vendor was added, restored or removed.
func DescribeVendorChange(x apiv1.Vendor) string {
	if x.Removed != nil {
		return fmt.Sprintf("Vendor %s is removed, along with %s and %s.",
			x.Name, humanize.Plural(x.Contracts, "contract"), humanize.Plural(x.Tokens, "token"))
	}
	text := fmt.Sprintf("The cluster accepts contracts from vendor %s that are signed with key %s.",
		x.Name, strings.Join(x.Keys, " or "))
	if x.Contracts > 0 {
		text += " The vendor is restored with " + humanize.Plural(x.Contracts, "contract") + "."
	}
	return text
}

// FollowsContracts reports whether a pool takes its size and products from its contracts automatically (rule P11).
func FollowsContracts(d apiv1.PoolDefinition) bool { return orZero(d.Follow) }

// ShortfallWarning warns about purchased seats that no pool can grant, and names the command that fixes this.
func ShortfallWarning(c contract, shortfall apiv1.Shortfall) Warning {
	var why, next string
	update := "licet pool update " + shortfall.Pool
	switch shortfall.Cause {
	case "no_pool":
		why = "no pool takes " + shortfall.Product + " from contract " + c.ID
		next = "Add the contract and the product to a pool with `licet pool edit POOL`, or run " +
			"`licet pool create NAME --contract " + c.ID + " --product " + shortfall.Product + " --follow`."
	case "inactive":
		why = "pool " + shortfall.Pool + " is inactive"
		next = "Run `licet pool activate " + shortfall.Pool + "`."
	case "expired":
		why = "pool " + shortfall.Pool + " has expired"
		next = "Extend it with `" + update + " --valid-until DATE`."
	case "cap":
		why = "pool " + shortfall.Pool + " has a cap for " + shortfall.Product
		next = fmt.Sprintf("Unless that is deliberate, raise the cap by %d, or let the pool follow its contracts with "+
			"`%s --follow --product %s=0`.", shortfall.Bought-shortfall.Usable, update, shortfall.Product)
	case "size":
		why = "pool " + shortfall.Pool + " is too small"
		next = "Unless its size is deliberate, run `" + update + " --follow`."
	default:
		why = "a quota or another pool limits pool " + shortfall.Pool
		next = "Raise the quota of the pool's site, or reduce the other pools of contract " + c.ID + ". " +
			"Then run `" + update + " --follow`."
	}
	if IsUnallocated(shortfall) {
		spare := shortfall.Bought - shortfall.Usable
		why = humanize.FormatUint(spare) + humanize.PluralWord(spare, " is", " are") + " not allocated to any pool"
		next = fmt.Sprintf("Unless that is deliberate, run `licet pool move-seats %d %s %s`. "+
			"`licet report recommend` says which pool needs them.", spare, shortfall.Product, shortfall.Pool)
	}

	bought := humanize.Plural(shortfall.Bought, "purchased "+seatOrUnit(shortfall.Units))
	usable := "0"
	if shortfall.Usable > 0 {
		usable = "only " + humanize.FormatUint(shortfall.Usable)
	}
	problem := fmt.Sprintf("pools can grant %s of %s of %s, because %s", usable, bought, shortfall.Product, why)
	return Warning{problem, next}
}

// IsUnallocated reports whether several pools divide a contract's seats, and leave some over. No single pool is then
// too small.
func IsUnallocated(x apiv1.Shortfall) bool {
	return x.Pools > 1 && (x.Cause == "size" || x.Cause == "cap")
}

// IsDeliberateShortfall reports whether a shortfall is deliberate, because the vendor has fixed a pool's size or
// expiry (rule M5).
func IsDeliberateShortfall(x apiv1.Shortfall) bool { return x.Cause == "fixed" }

// DescribeExcess names each product and area whose use in a month went beyond its overdraft too (rule C13).
func DescribeExcess(usage apiv1.ContractUsage) (lines []string) {
	add := func(peaks map[string]apiv1.PeakUsage, kind, unit string) {
		for _, name := range slices.Sorted(maps.Keys(peaks)) {
			if excess := peaks[name].Excess; excess > 0 {
				lines = append(lines, fmt.Sprintf("%s %s had up to %s more than the contract allows. "+
					"This excess is no overdraft that the vendor can bill.", kind, name, humanize.Plural(excess, unit)))
			}
		}
	}
	add(usage.Products, "Product", "seat")
	add(usage.Areas, "Area", "user")
	return lines
}
