package noun

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/signed"
)

type customer = apiv1.Customer

// Customers returns the columns of a hosted customer. It is no variable, so that the program for desktops lacks them.
func Customers() Table[customer] {
	return Table[customer]{
		{"customer", inBoth, "Customer", func(x customer) any { return x.Name }},
		{"id", inDetails, "", func(x customer) any { return x.ID }},
		{"state", inDetails | notInPlainList, "State", func(x customer) any { return x.State }},
		{"since", inDetails, "", func(x customer) any { return valueOr(x.StateSince, nil) }},
		{"users are told to contact", inDetails, "", func(x customer) any { return x.VendorContact }},
		{"contact address", inDetails, "", func(x customer) any { return x.ContactAddress }},
		{"due|renewal due", inBoth, "Valid until", func(x customer) any {
			return showIf(!x.Due.IsZero(), Code{When(x.Due), LastDay(x.Due)})
		}},
		{"to renew", inBoth, "To renew", func(x customer) any { return showIf(x.Contract != "", renewalSubject(x)) }},
		{"seats", inBoth, "", func(x customer) any { return x.Seats }},
		{"used|in use", inBoth, "Seats in use", func(x customer) any { return showIf(x.Seats+x.Used > 0, Use{x.Used, x.Seats}) }},
		{"accounts|named users", inBoth | ifUsed, "", func(x customer) any { return showIf(x.Accounts > 0, x.Accounts) }},
		{"active", inBoth | ifUsed, "Active users", func(x customer) any { return showIf(x.Accounts > 0, Use{x.Active, x.Accounts}) }},
		{"refusals|denials", inBoth, "Denials in 30 days", func(x customer) any { return x.Refusals }},
		{"requests", inDetails | notInPlainList, "Open requests", func(x customer) any { return showIf(x.OpenRequests > 0, x.OpenRequests) }},
		{"recommend fewer seats", inDetails, "", func(x customer) any { return x.RecommendFewerSeats }},
	}
}

func renewalSubject(x customer) string {
	what := either(x.Trial, "trial ", "contract ") + x.Contract
	return either(x.Pool != "", "pool "+x.Pool, what) + either(x.Ended || x.Lapsed, " (ended)", "")
}

// CustomerChanges lists what an update has changed.
func CustomerChanges(before, after customer) []Change {
	fields := func(x customer) apiv1.CustomerUpdate {
		return apiv1.CustomerUpdate{Name: &x.Name, ContactAddress: &x.ContactAddress, RecommendFewerSeats: &x.RecommendFewerSeats}
	}
	return Changes(fields(before), fields(after))
}

// SuspendedSeats says what a suspension does to the seats in use.
const SuspendedSeats = "Running programs lose their seats when their leases expire. Borrowed seats keep working."

// WhomToContact says what the users of a suspended customer are told.
func WhomToContact(x customer) string {
	return "Users are told to contact " + cmp.Or(x.VendorContact, "their license administrator") + "."
}

// Removed names a customer with what its removal deletes.
func Removed(x apiv1.CustomerRemoval) string {
	parts := Joined(", ",
		either(len(x.Pools) > 0, either(len(x.Pools) == 1, "pool ", "pools ")+Some(x.Pools), ""),
		either(x.Tokens > 0, Count(x.Tokens, "token"), ""),
		either(x.Groups > 0, Count(x.Groups, "group"), ""),
		either(x.Instances > 0, Count(x.Instances, "instance")+" with all named users", ""))
	return "customer " + x.Name + either(parts == "", "", " ("+parts+")")
}

// Setup says what a customer has once it is added, without the secrets.
func Setup(x apiv1.CustomerSetup, order apiv1.CustomerOrder, now time.Time) []string {
	name := cmp.Or(x.Name, x.Customer)
	if x.State == apiv1.CustomerRemoved {
		return []string{fmt.Sprintf("%s was removed after this order, so nothing changes. "+
			"To bring the customer back, add a new revision or contract.", name)}
	}
	repeated := either(x.Repeated, " This order was already added, so nothing changes."+ignoredLimitsHint(x, order), "")
	lines := []string{fmt.Sprintf("%s has contract %s.%s", name, x.Contract, repeated)}
	if x.State == apiv1.CustomerSuspended {
		lines = append(lines, "The customer is suspended, and gets no seats until you run `licet customer resume`.")
	}
	doc := orderedContract(order)
	startsLater := doc != nil && doc.Start.After(now)
	for _, p := range x.Pools {
		lines = append(lines, describeOrderedPool(p, x.State, startsLater)...)
	}
	if startsLater {
		lines = append(lines, describeFutureOrder(doc))
	}
	lines = append(lines, x.Warnings...)
	switch a := x.Administrator; {
	case a == nil && doc != nil && !doc.Ends().After(now):
		lines = append(lines, "No sign-in credentials are created for an order that has ended.")
	case a == nil:
		lines = append(lines, "The customer already has sign-in credentials, so no new ones are created.")
	default:
		lines = append(lines, "The customer's administrator signs in "+either(a.Person == "", "with a token", "as "+a.Person)+tokenExpiryClause(a))
	}
	if x.Desktops != nil {
		lines = append(lines, "The customer's desktops get a connection file for all its pools"+tokenExpiryClause(x.Desktops))
	}
	return lines
}

// orderedContract returns the contract of an order, or nil if this version can't read it.
func orderedContract(order apiv1.CustomerOrder) *signed.Contract {
	for document := range strings.FieldsSeq(order.Document) {
		if doc, err := signed.ReadContract(document); err == nil {
			return doc
		}
	}
	return nil
}

// ignoredLimitsHint says how to get the size or expiry that a repeated order asks for, unless a pool has them.
func ignoredLimitsHint(x apiv1.CustomerSetup, order apiv1.CustomerOrder) string {
	asOrdered := func(p apiv1.Pool) bool {
		d := p.Definition
		sameEnd := order.ValidUntil == nil || d.ValidUntil != nil && d.ValidUntil.Equal(*order.ValidUntil)
		return sameEnd && cmp.Or(order.Size, d.Size) == d.Size && (!order.Fixed || Fixed(d))
	}
	if len(x.Pools) == 0 || slices.ContainsFunc(x.Pools, asOrdered) {
		return ""
	}
	name := either(len(x.Pools) == 1, x.Pools[0].Definition.Name, "POOL")
	return " To change the pool, run `licet pool update " + name + "` with --size, --valid-until or --fixed."
}

// describeFutureOrder describes an order that hasn't started yet.
func describeFutureOrder(doc *signed.Contract) string {
	c := contract{Products: map[string]apiv1.Product{}, Areas: map[string]apiv1.ContractArea{}}
	for name, x := range doc.Products {
		if x.Quantity > 0 || doc.Terms[name].Uses != "" {
			c.Products[name] = apiv1.Product{Quantity: x.Quantity}
		}
	}
	for name, users := range doc.Users {
		c.Areas[name] = apiv1.ContractArea{Max: users}
	}
	return fmt.Sprintf("This order starts on %s, and is for %s.",
		FirstDay(doc.Start), either(Grants(c) == nil, "no seats", Some(Grants(c))))
}

// describeOrderedPool describes a pool as it is today. early says that the order starts later, and may change the pool then.
func describeOrderedPool(p apiv1.Pool, state apiv1.CustomerState, startsLater bool) []string {
	d := p.Definition
	until := ""
	if p.Ends != nil {
		until = either(startsLater && Has(p) > 0, " today, and is valid until ", " until ") + LastDay(*p.Ends)
	}
	fixed := either(d.Fixed != nil && *d.Fixed, ", fixed", "")
	seats := Count(d.Size, either(p.Units == "", "seat", "unit"))
	current := slices.DeleteFunc(sortedKeys(d.Products), func(name string) bool { return p.Use.Products[name].Dropped })
	if len(current) == 0 {
		return []string{fmt.Sprintf("Pool %s (%s%s) has no seats.", d.Name, p.State, fixed)}
	}
	products := Some(current)
	lines := []string{fmt.Sprintf("Pool %s (%s%s) has %s of %s%s.", d.Name, p.State, fixed, seats, products, until)}
	if len(d.MoreContracts) > 0 {
		contracts := append([]string{d.Contract}, d.MoreContracts...)
		lines = append(lines, "It draws on the contracts "+Some(contracts)+", each until it expires.")
	}
	if n := p.Use.Capacity; n != nil && *n < d.Size && state != apiv1.CustomerSuspended {
		lines = append(lines, fmt.Sprintf("Today, the pool can grant %d of them: %s.", *n, LimitedBy(p.Use.LimitedBy)))
	}
	return lines
}

func tokenExpiryClause(x *apiv1.Token) string {
	if x.Expires == nil {
		return "."
	}
	return ", but only until " + LastDay(*x.Expires) + ", when your own token expires."
}
