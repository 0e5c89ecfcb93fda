package noun

import (
	"fmt"

	"github.com/licet/licet/api/apiv1"
)

type lease = apiv1.Lease

// Leases are the columns of a lease.
var Leases = Table[lease]{
	{"", inConsole, "Person", func(x lease) any { return Person(x.User) }},
	{"lease", inBoth, "", func(x lease) any { return x.ID }},
	{"state", inDetails, "", func(x lease) any { return LeaseState(x) }},
	{"pool", inBoth, "", func(x lease) any { return x.Pool }},
	{"product", inBoth, "", func(x lease) any { return x.Product }},
	{"user", inBoth, "", func(x lease) any { return x.User }},
	{"client", inBoth, "Machine", func(x lease) any { return x.Client }},
	{"count", inBoth, "", func(x lease) any { return x.Count }},
	{"reserved", inDetails, "", func(x lease) any { return only(x.Reserved != 0, Number(x.Reserved)+" of "+x.Reservation) }},
	{"project", inBoth, "", func(x lease) any { return x.Project }},
	{"", inConsole, "Product", func(x lease) any { return Held(x.Product, x.Project, x.Count) }},
	{"state", inList, "", func(x lease) any { return LeaseState(x) }},
	{"since", inBoth, "Since", func(x lease) any { return Since(x.Since) }},
	{"ttl", inDetails, "", func(x lease) any { return only(x.TTL != 0, fmt.Sprint(x.TTL, " s")) }},
	{"renewals", inDetails, "", func(x lease) any { return x.Renewals }},
	{"ends", inBoth, "", func(x lease) any { return x.Ends }},
	{"", inConsole, "Ends", leaseEnd},
}

// MyLeases are the columns of a lease for its holder.
var MyLeases = Table[lease]{
	{"", inConsole, "Program", func(x lease) any { return Held(x.Product, x.Project, x.Count) }},
	{"", inConsole, "Machine", func(x lease) any { return x.Client }},
	{"", inConsole, "Since", func(x lease) any { return Since(x.Since) }},
	{"", inConsole, "Ends", leaseEnd},
}

// Projects are the columns of an open project.
var Projects = Table[apiv1.Project]{
	{"project", inBoth, "Project", func(x apiv1.Project) any { return x.Project }},
	{"pool", inDetails, "", func(x apiv1.Project) any { return x.Pool }},
	{"product", inBoth, "Token", func(x apiv1.Project) any { return x.Product }},
	{"connections", inBoth, "Connections", func(x apiv1.Project) any { return x.Connections }},
	{"since", inBoth, "Since", func(x apiv1.Project) any { return Since(x.Since) }},
}

// LeaseState says how seats are held.
func LeaseState(x apiv1.Lease) string {
	switch {
	case x.Borrow:
		return "borrowed"
	case x.Lingering:
		return "lingering"
	default:
		return "in use"
	}
}

// Held says what a lease or a ticket is for.
func Held(product, project string, seats uint64) string {
	return Joined(", project ", product, project) + either(seats > 1, " ("+Count(seats, "seat")+")", "")
}

func leaseEnd(x lease) any {
	switch {
	case x.Borrow:
		return Until{"borrowed until ", x.Ends}
	case x.Lingering:
		return Until{"given back, kept until ", x.Ends}
	}
	return "when the program closes"
}
