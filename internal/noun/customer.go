package noun

import (
	"fmt"

	"github.com/licet/licet/api/apiv1"
)

type customer = apiv1.Customer

// Customers returns the columns of a hosted customer. It is no variable, so that the program for desktops lacks them.
func Customers() Table[customer] {
	return Table[customer]{
		{"customer", inList, "Customer", func(x customer) any { return x.Name }},
		{"due|renewal due", inList, "Valid until", func(x customer) any { return Code{When(x.Due), LastDay(x.Due)} }},
		{"to renew", inList, "To renew", func(x customer) any {
			return either(x.Pool != "", "pool "+x.Pool, either(x.Trial, "trial ", "contract ")+x.Contract) + either(x.Ended, " (ended)", "")
		}},
		{"seats", inList, "", func(x customer) any { return x.Seats }},
		{"used|in use", inList, "Seats in use", func(x customer) any { return only(x.Seats+x.Used > 0, Use{x.Used, x.Seats}) }},
		{"accounts|named users", inList | ifUsed, "", func(x customer) any { return only(x.Accounts > 0, x.Accounts) }},
		{"active", inList | ifUsed, "Active users", func(x customer) any { return only(x.Accounts > 0, Use{x.Active, x.Accounts}) }},
		{"refusals|denials", inList, "Denials in 30 days", func(x customer) any { return x.Refusals }},
	}
}

// Setup says what a customer has once it is added, without the secrets.
func Setup(x apiv1.CustomerSetup) []string {
	repeated := either(x.Repeated, " The customer was already added, so nothing changes.", "")
	lines := []string{fmt.Sprintf("%s has contract %s.%s", x.Customer, x.Contract, repeated)}
	for _, p := range x.Pools {
		d, until := p.Definition, ""
		if p.Ends != nil {
			until = " until " + LastDay(*p.Ends)
		}
		lines = append(lines, fmt.Sprintf("Pool %s (%s%s) has %s of %s%s.", d.Name, p.State, either(d.Fixed != nil && *d.Fixed, ", fixed", ""),
			Count(d.Size, either(p.Units == "", "seat", "unit")), Some(sorted(d.Products)), until))
		if n := p.Use.Capacity; n != nil && *n < d.Size {
			lines = append(lines, fmt.Sprintf("The pool can grant only %d of them today. "+
				"Check the contract's quantities and start dates.", *n))
		}
	}
	if len(x.WithoutPool) > 0 {
		lines = append(lines, fmt.Sprintf("Nobody can use %s until you or the customer add it to a pool.", Some(x.WithoutPool)))
	}
	if a := x.Administrator; a == nil {
		lines = append(lines, "The customer already has sign-in credentials, so no new ones are created.")
	} else {
		lines = append(lines, "The customer's administrator signs in "+either(a.Person == "", "with a token", "as "+a.Person)+tokenEnd(a))
	}
	if x.Desktops != nil {
		lines = append(lines, "The customer's desktops get a connection file for all its pools"+tokenEnd(x.Desktops))
	}
	return lines
}

func tokenEnd(x *apiv1.Token) string {
	if x.Expires == nil {
		return "."
	}
	return ", but only until " + LastDay(*x.Expires) + ", when your own token expires."
}
