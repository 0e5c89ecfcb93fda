package noun

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/humanize"
)

// The console's page about a hosted customer and `licet customer show` have the same tables.

// License is one product of a customer's contract.
type License struct {
	apiv1.Product
	Name     string
	Contract *apiv1.Contract
}

// LicensesOf lists the products of a customer's contracts that have seats.
func LicensesOf(x *apiv1.CustomerDetails) (list []License) {
	for i, c := range x.Contracts {
		for _, name := range slices.Sorted(maps.Keys(c.Products)) {
			if c.Products[name].Uses == nil {
				list = append(list, License{c.Products[name], name, &x.Contracts[i]})
			}
		}
	}
	return list
}

// CountsMoves reports whether the license is running, and limits the moves to another computer.
func (x License) CountsMoves() bool {
	return x.Terms != nil && x.Terms.Moves != nil && !x.Contract.Ended
}

// LicenseColumns returns the columns of a License.
func LicenseColumns() Table[License] {
	return Table[License]{
		{Name: "product", Title: "Product", Value: func(x License) any {
			return withRemark(x.Name, trialRemark(x.Contract))
		}},
		{Title: "Values", Value: func(x License) any { return formatValues(x.values()) }},
		{Name: "seats in use", Title: "Seats in use", Value: func(x License) any {
			return Usage{x.Used, x.Quantity}.WithoutBar()
		}},
		{Name: "valid from", IfNarrow: Drop, Title: "Valid from", Value: func(x License) any {
			return FirstDay(x.Contract.Start)
		}},
		{Name: "valid until", IfNarrow: Keep, Title: "Valid until", Value: func(x License) any {
			c := x.Contract
			until := Code{humanize.FormatTime(c.Expiry), humanize.LastDayWithGrace(c.Expiry, c.Ends)}
			if orZero(c.RenewalDue).After(c.Expiry) {
				return Textf("%s, renewed until %s", until, LastDay(*c.RenewalDue))
			}
			if c.Next != nil && c.Next.Start.After(c.Expiry) {
				return Textf("%s, and again from %s", until, FirstDay(c.Next.Start))
			}
			return until
		}},
		{Name: "updates until", In: IfUsed, Title: "Updates until", Value: func(x License) any {
			if x.UpdatesUntil == nil {
				return nil
			}
			return LastDay(*x.UpdatesUntil)
		}},
		{Name: "moves left", Title: "Moves left", Value: func(x License) any {
			if !x.CountsMoves() {
				return nil
			}
			allowed := uint64(*x.Terms.Moves)
			return fmt.Sprintf("%d of %d", allowed-min(x.MovesUsed, allowed), allowed)
		}},
		{Name: "contract", IfNarrow: Drop, Title: "Contract", Value: func(x License) any { return x.Contract.ID }},
		{Name: "values", IfNarrow: Keep, Value: func(x License) any { return formatValues(x.values()) }},
	}
}

// values returns the custom values that the customer's programs get, such as the edition.
func (x License) values() map[string]string {
	values := map[string]string{}
	maps.Copy(values, x.Contract.Values)
	maps.Copy(values, orZero(x.Terms).Values)
	return values
}

// formatValues formats custom values as they are typed in --value.
func formatValues(values map[string]string) string {
	var pairs []string
	for _, name := range slices.Sorted(maps.Keys(values)) {
		pairs = append(pairs, name+"="+values[name])
	}
	return strings.Join(pairs, ", ")
}

func trialRemark(c *apiv1.Contract) string {
	if c.TrialDays > 0 {
		return "trial"
	}
	return ""
}

// Order is an order of a contract. One that came with a contract file has only its reference, and one from before
// licet 0.10.0 has no dates and no state.
type Order struct {
	apiv1.SignedOrder
	// Days is the length of an order without dates.
	Days     uint64
	Contract string
	// refundable is true if `licet customer add --refund` can take the order back.
	refundable bool
}

// OrdersOf lists the orders of each of a customer's contracts, the newest first.
func OrdersOf(x *apiv1.CustomerDetails) (list []Order) {
	for _, c := range x.Contracts {
		list = append(list, ordersOf(&c)...)
	}
	slices.SortStableFunc(list, func(a, b Order) int { return b.Placed.Compare(a.Placed) })
	return list
}

func ordersOf(c *apiv1.Contract) (list []Order) {
	const reduced, secondsPerDay = signed.RefundSuffix, 24 * 3600
	isSigned := map[string]bool{}
	for _, x := range slices.Backward(c.Orders) {
		isSigned[x.Reference] = true
		refundable := x.Reference != "" && !x.Trial && x.State != "refunded"
		list = append(list, Order{SignedOrder: x, Contract: c.ID, refundable: refundable})
	}

	for _, reference := range slices.Backward(c.References) {
		if isSigned[strings.TrimSuffix(reference, reduced)] {
			continue
		}
		order := Order{Reference: reference, Contract: c.ID}
		if i := slices.IndexFunc(c.Purchases, func(p apiv1.Purchase) bool { return p.Reference == reference }); i >= 0 {
			order.AddedSeats, order.Days = c.Purchases[i].Seats, c.Purchases[i].Seconds/secondsPerDay
			order.refundable = !slices.Contains(c.References, reference+reduced)
		}
		list = append(list, order)
	}
	return list
}

// OrderColumns returns the columns of an Order.
func OrderColumns() Table[Order] {
	return Table[Order]{
		{Name: "order", IfNarrow: Keep, Title: "Order", Value: func(x Order) any { return x.Reference }},
		{Name: "added", Terminal: "for", Title: "For", Value: func(x Order) any {
			seats := countIfAny(x.AddedSeats, "seat")
			if x.Seats > 0 {
				seats = humanize.Plural(x.Seats, "seat") + " in all"
			}
			if x.AddedUses > 0 {
				return fmt.Sprintf("%s, %d spent", humanize.Plural(x.AddedUses, "use"), x.SpentUses)
			}
			return humanize.JoinNonEmpty(", ", seats, countIfAny(x.Days, "day"), formatValues(x.Values))
		}},
		{Name: "contract", IfNarrow: Drop, Value: func(x Order) any { return x.Contract }},
		{Name: "date", Title: "Date", Value: func(x Order) any { return ShowIf(!x.Placed.IsZero(), Day(x.Placed)) }},
		{Name: "from", Title: "From", Value: func(x Order) any { return ShowIf(!x.Start.IsZero(), FirstDay(x.Start)) }},
		{Name: "until", Title: "Until", Value: func(x Order) any {
			if x.End == nil {
				return ShowIf(!x.Start.IsZero(), Code{Words: "the license ends"})
			}
			return LastDay(*x.End)
		}},
		{Name: "state", Title: "State", Value: func(x Order) any {
			if x.Trial && x.State == "paid" {
				return "trial"
			}
			return string(x.State)
		}},
		{Title: "Contract", Value: func(x Order) any { return x.Contract }},
	}
}

// KeyColumns returns the columns of a customer's license key or other client token.
func KeyColumns() Table[apiv1.Token] {
	type key = apiv1.Token
	return Table[key]{
		{Name: "key", Title: "Key", Value: func(x key) any { return fmt.Sprintf("%d (%s)", x.ID, x.Name) }},
		{Name: "state", IfNarrow: Keep, Title: "State", Value: func(x key) any {
			if x.Revoked != nil {
				return Textf("revoked on %s", Day(*x.Revoked))
			}
			return x.State
		}},
		{Name: "created", IfNarrow: Drop, Title: "Created", Value: func(x key) any { return Day(x.Created) }},
		{Name: "expires", In: IfUsed, Title: "Expires", Value: func(x key) any {
			return ValueOr(x.Expires, nil)
		}},
		{Name: "last used", Title: "Last used", Value: func(x key) any { return ValueOr(x.Used, nil) }},
	}
}

// ComputerColumns returns the columns of a customer's lease.
func ComputerColumns() Table[apiv1.Lease] {
	return Table[lease]{
		{Name: "computer", Title: "Computer", Value: func(x lease) any { return x.Client }},
		{Name: "user", Title: "User", Value: func(x lease) any { return Person(x.User) }},
		{Name: "product", Title: "Product", Value: func(x lease) any { return x.Product }},
		{Name: "since", IfNarrow: Drop, Title: "Since", Value: func(x lease) any { return x.Since }},
		{Name: "works offline until", Title: "Works offline until", Value: func(x lease) any {
			return ShowIf(x.Borrow, x.Ends)
		}},
		{Name: "lease", IfNarrow: Keep, Value: func(x lease) any { return x.ID }},
	}
}

// AttemptsOf lists a customer's denials and the last attempt with each key that no longer works, the newest first.
func AttemptsOf(x *apiv1.CustomerDetails) []apiv1.Denial {
	list := slices.Clone(x.Denials)
	for _, key := range x.Keys {
		end, fault := key.Revoked, "been revoked"
		if end == nil {
			end, fault = key.Expires, "expired"
		}
		if end != nil && key.Used != nil && key.Used.After(*end) {
			detail := fmt.Sprintf("A program sent key %d, which had %s.", key.ID, fault)
			list = append(list, apiv1.Denial{Code: string(apiv1.CodeUnauthorized), Detail: detail, Last: *key.Used})
		}
	}
	slices.SortStableFunc(list, func(a, b apiv1.Denial) int { return b.Last.Compare(a.Last) })
	return list
}

// AttemptColumns returns the columns of a failed attempt.
func AttemptColumns() Table[apiv1.Denial] {
	return Table[denial]{
		{Name: "failed", IfNarrow: Keep, Title: "When", Value: func(x denial) any { return x.Last }},
		{Name: "computer", Title: "Computer", Value: func(x denial) any { return x.Client }},
		{Name: "user", IfNarrow: Drop, Title: "User", Value: func(x denial) any { return Person(x.User) }},
		{Name: "product", IfNarrow: Drop, Title: "Product", Value: func(x denial) any { return x.Product }},
		{Name: "times", IfNarrow: Drop, Title: "Times", Value: func(x denial) any { return UnlessZero(x.Times) }},
		{Name: "got a seat", IfNarrow: Drop, In: IfUsed, Title: "Got a seat", Value: func(x denial) any {
			return ValueOr(x.Served, nil)
		}},
		{Name: "why", IfNarrow: Keep, Title: "Why", Value: func(x denial) any { return Prose(x.Detail) }},
	}
}

// SigningTask is a change that needs the vendor's signing key, which the cluster doesn't have.
type SigningTask struct{ Task, Command string }

// SigningTasksOf returns the usual changes to each of a customer's licenses, with their commands.
func SigningTasksOf(x apiv1.Customer, now time.Time) []SigningTask {
	if x.State == apiv1.CustomerRemoved {
		return nil
	}

	tasks := signingTasks{customer: x.ID, licenses: LicensesOf(x.Details), now: now}
	for _, l := range tasks.licenses {
		c := l.Contract
		hasPendingFile := c.Next != nil && c.Next.Revision != c.Revision
		if hasPendingFile || orZero(l.Terms).Uses != "" {
			continue // `licet customer add --product` can't change these
		}
		if !c.Replaced && !tasks.isSuperseded(l) {
			tasks.addChanges(l)
		}
		tasks.addRefunds(l)
	}
	return tasks.list
}

type signingTasks struct {
	customer string
	licenses []License
	now      time.Time
	list     []SigningTask
}

// add adds a task, unless an order with the same reference has already added it for another contract.
func (t *signingTasks) add(task string, l License, flags ...string) {
	words := slices.Concat([]string{t.customer, "--product", l.Name}, flags)
	if strings.HasPrefix(t.customer, "-") {
		words = append(words[1:], "--", t.customer)
	}
	command := "licet customer add"
	for _, word := range words {
		command += " " + humanize.ShellQuote(word)
	}
	if x := (SigningTask{task, command}); !slices.Contains(t.list, x) {
		t.list = append(t.list, x)
	}
}

// change adds a task that sets one number or date of a license.
func (t *signingTasks) change(task string, l License, flag string, value any) {
	if len(t.licenses) > 1 {
		t.add(task, l, "--contract", l.Contract.ID, flag, fmt.Sprint(value))
	} else {
		t.add(task, l, flag, fmt.Sprint(value))
	}
}

// isSuperseded reports whether a license has ended, and the customer has a later one for the product.
func (t *signingTasks) isSuperseded(l License) bool {
	return l.Contract.Ended && slices.ContainsFunc(t.licenses, func(other License) bool {
		return other.Name == l.Name && other.Contract.Ends.After(l.Contract.Ends)
	})
}

func (t *signingTasks) addChanges(l License) {
	c := l.Contract
	paidUntil := c.Expiry
	for _, next := range FutureRevisions(*c) {
		paidUntil = next.Expiry
	}

	switch {
	case c.Next == nil && (c.Ended || l.Quantity == 0 || c.TrialDays > 0):
		t.change("Sell "+l.Name+" for a year", l, "--expires", dayInAYear(t.now))
		t.addTrial(l)
		return
	case paidUntil.Before(signed.Never):
		t.change("Renew "+l.Name+" for a year", l, "--expires", dayInAYear(paidUntil))
	case l.UpdatesUntil != nil:
		t.change("Add a year of updates to "+l.Name, l, "--updates-until", dayInAYear(*l.UpdatesUntil))
	}
	if c.Next != nil {
		return // the license differs from period to period, so no single total fits
	}
	t.change("Add a seat of "+l.Name, l, "--seats", l.Quantity+1)
	if l.CountsMoves() {
		t.change("Allow another move of "+l.Name, l, "--moves", max(uint64(*l.Terms.Moves), l.MovesUsed)+1)
	}
}

// addTrial offers more time to a customer who has only tried a product. --trial-days is a running trial's total.
func (t *signingTasks) addTrial(l License) {
	const extraDays = 14
	isPurchase := func(other License) bool { return other.Name == l.Name && other.Contract.TrialDays == 0 }
	switch days := l.Contract.TrialDays; {
	case slices.ContainsFunc(t.licenses, isPurchase):
	case l.Contract.Ended:
		t.add("Start another trial of "+l.Name, l, "--trial-days", fmt.Sprint(days))
	case days+extraDays <= signed.MaxTrialDays:
		t.change(fmt.Sprintf("Extend the trial of %s by %d days", l.Name, extraDays), l, "--trial-days", days+extraDays)
	}
}

// addRefunds offers to refund a license's latest orders, and to resume those that are withheld.
func (t *signingTasks) addRefunds(l License) {
	const maxRefunds = 3
	refunds := 0
	for _, order := range ordersOf(l.Contract) {
		if !order.refundable || order.Product != "" && order.Product != l.Name {
			continue
		}
		if order.State == "withheld" {
			t.add("Let order "+order.Reference+" count again", l, "--order", order.Reference, "--resume")
		}
		if refunds < maxRefunds {
			t.add("Refund order "+order.Reference, l, "--order", order.Reference, "--refund")
			refunds++
		}
	}
}

// dayInAYear returns the last day of the year that follows a time.
func dayInAYear(t time.Time) string {
	return t.UTC().AddDate(1, 0, 0).Add(-time.Millisecond).Format(time.DateOnly)
}
