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

// LicensesOf lists the products of a customer's contracts.
func LicensesOf(x *apiv1.CustomerDetails) (list []License) {
	for i, c := range x.Contracts {
		for _, name := range slices.Sorted(maps.Keys(c.Products)) {
			list = append(list, License{c.Products[name], name, &x.Contracts[i]})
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
		{"product", inList, "Product", func(x License) any { return withRemark(x.Name, trialRemark(x.Contract)) }},
		{"seats in use", inList, "Seats in use", func(x License) any { return Usage{x.Used, x.Quantity}.WithoutBar() }},
		{"valid from?", inList, "Valid from", func(x License) any { return FirstDay(x.Contract.Start) }},
		{"valid until!", inList, "Valid until", func(x License) any {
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
		{"updates until", inList | ifUsed, "Updates until", func(x License) any {
			if x.UpdatesUntil == nil {
				return nil
			}
			return LastDay(*x.UpdatesUntil)
		}},
		{"moves left", inList, "Moves left", func(x License) any {
			if !x.CountsMoves() {
				return nil
			}
			allowed := uint64(*x.Terms.Moves)
			return fmt.Sprintf("%d of %d", allowed-min(x.MovesUsed, allowed), allowed)
		}},
		{"contract?", inList, "Contract", func(x License) any { return x.Contract.ID }},
		{"values!", inList, "Values", func(x License) any { return formatValues(x.values()) }},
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

// Order is what an order has added to a contract. Some orders have only their reference.
type Order struct {
	apiv1.Purchase
	Contract string
}

// OrdersOf lists the orders of each of a customer's contracts, the newest first.
func OrdersOf(x *apiv1.CustomerDetails) (list []Order) {
	for _, c := range x.Contracts {
		for _, reference := range slices.Backward(c.References) {
			order := Order{apiv1.Purchase{Reference: reference}, c.ID}
			hasReference := func(p apiv1.Purchase) bool { return p.Reference == reference }
			if i := slices.IndexFunc(c.Purchases, hasReference); i >= 0 {
				order.Purchase = c.Purchases[i]
			}
			list = append(list, order)
		}
	}
	return list
}

// OrderColumns returns the columns of an Order.
func OrderColumns() Table[Order] {
	return Table[Order]{
		{"order", inList, "Order", func(x Order) any { return x.Reference }},
		{"added", inList, "Added", func(x Order) any {
			const secondsPerDay = 24 * 3600
			return humanize.JoinNonEmpty(", ", countIfAny(x.Seats, "seat"), countIfAny(x.Seconds/secondsPerDay, "day"))
		}},
		{"contract?", inList, "Contract", func(x Order) any { return x.Contract }},
	}
}

// KeyColumns returns the columns of a customer's license key or other client token.
func KeyColumns() Table[apiv1.Token] {
	type key = apiv1.Token
	return Table[key]{
		{"key", inList, "Key", func(x key) any { return fmt.Sprintf("%d (%s)", x.ID, x.Name) }},
		{"state!", inList, "State", func(x key) any {
			if x.Revoked != nil {
				return Textf("revoked on %s", Day(*x.Revoked))
			}
			return x.State
		}},
		{"created?", inList, "Created", func(x key) any { return Day(x.Created) }},
		{"expires", inList | ifUsed, "Expires", func(x key) any { return ValueOr(x.Expires, nil) }},
		{"last used", inList, "Last used", func(x key) any { return ValueOr(x.Used, nil) }},
	}
}

// ComputerColumns returns the columns of a customer's lease.
func ComputerColumns() Table[apiv1.Lease] {
	type lease = apiv1.Lease
	return Table[lease]{
		{"computer", inList, "Computer", func(x lease) any { return x.Client }},
		{"user", inList, "User", func(x lease) any { return Person(x.User) }},
		{"product", inList, "Product", func(x lease) any { return x.Product }},
		{"since?", inList, "Since", func(x lease) any { return x.Since }},
		{"works offline until", inList, "Works offline until", func(x lease) any { return showIf(x.Borrow, x.Ends) }},
		{"lease!", inList, "", func(x lease) any { return x.ID }},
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
	type attempt = apiv1.Denial
	return Table[attempt]{
		{"failed!", inList, "When", func(x attempt) any { return x.Last }},
		{"computer", inList, "Computer", func(x attempt) any { return x.Client }},
		{"user?", inList, "User", func(x attempt) any { return Person(x.User) }},
		{"product?", inList, "Product", func(x attempt) any { return x.Product }},
		{"times?", inList, "Times", func(x attempt) any { return unlessZero(x.Times) }},
		{"got a seat?", inList | ifUsed, "Got a seat", func(x attempt) any { return ValueOr(x.Served, nil) }},
		{"why!", inList, "Why", func(x attempt) any { return Prose(x.Detail) }},
	}
}

// SigningTask is a change that needs the vendor's signing key, which the cluster doesn't have.
type SigningTask struct{ Task, Command string }

// SigningTasksOf returns the usual changes to each of a customer's licenses, with their commands.
func SigningTasksOf(x apiv1.Customer, now time.Time) (list []SigningTask) {
	licenses := LicensesOf(x.Details)
	for _, l := range licenses {
		c := l.Contract
		if x.State == apiv1.CustomerRemoved || c.Replaced || c.Next != nil || l.Terms != nil && l.Terms.Uses != "" {
			continue // `licet customer add --product` can't change these
		}
		add := func(task, flag string, value any) {
			words := []string{"licet customer add", humanize.ShellQuote(x.ID), "--product", l.Name}
			if len(licenses) > 1 {
				words = append(words, "--contract", c.ID)
			}
			list = append(list, SigningTask{task, strings.Join(append(words, flag, fmt.Sprint(value)), " ")})
		}

		isOver := c.Ended || l.Quantity == 0
		switch {
		case isOver || c.TrialDays > 0:
			add("Sell "+l.Name+" for a year", "--expires", dayInAYear(now))
			continue
		case c.Expiry.Before(signed.Never):
			add("Renew "+l.Name+" for a year", "--expires", dayInAYear(c.Expiry))
		case l.UpdatesUntil != nil:
			add("Add a year of updates to "+l.Name, "--updates-until", dayInAYear(*l.UpdatesUntil))
		}
		add("Add a seat of "+l.Name, "--seats", l.Quantity+1)
		if l.CountsMoves() {
			add("Allow another move of "+l.Name, "--moves", max(uint64(*l.Terms.Moves), l.MovesUsed)+1)
		}
	}
	return list
}

// dayInAYear returns the last day of the year that follows a time.
func dayInAYear(t time.Time) string {
	return t.UTC().AddDate(1, 0, 0).Add(-time.Millisecond).Format(time.DateOnly)
}
