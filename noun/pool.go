package noun

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/licet/licet/api/apiv1"
)

type pool = apiv1.Pool

// Pools are the columns of a pool.
var Pools = Table[pool]{
	{"name", inList, "Pool", func(x pool) any { return x.Definition.Name }},
	{"pool", inDetails, "", func(x pool) any { return x.Definition.Name }},
	{"contract", inBoth, "", func(x pool) any { return x.Definition.Contract }},
	{"site", inDetails, "", func(x pool) any { return x.Definition.Site }},
	{"revision", inDetails, "", func(x pool) any { return x.Revision }},
	{"state", inBoth, "State", func(x pool) any { return PoolState(x) }},
	{"size", inBoth, "", func(x pool) any { return x.Definition.Size }},
	{"used", inList, "In use", func(x pool) any { return Use{x.Use.Used, x.Definition.Size} }},
	{"offered", inList, "", func(x pool) any { return x.Use.Offered }},
	{"waiting", inList, "Waiting", func(x pool) any { return x.Use.Waiting }},
	{"products", inList, "Products", func(x pool) any { return sorted(x.Definition.Products) }},
	{"shared", inDetails, "", func(x pool) any { return only(x.Definition.Shared, true) }},
	{"created", inDetails, "", func(x pool) any { return x.Created }},
	{"valid until", inDetails, "", func(x pool) any { return or(x.Definition.ValidUntil, nil) }},
	{"ends", inBoth, "", func(x pool) any { return or(x.Ends, nil) }},
	{"note", inBoth, "", func(x pool) any { return x.Definition.Note }},
	{"ttl", inDetails, "", func(x pool) any {
		return fmt.Sprintf("%d s (%d to %d s)", x.Definition.TTLDefault, x.Definition.TTLMin, x.Definition.TTLMax)
	}},
	{"linger", inDetails, "", func(x pool) any { return fmt.Sprintf("%d s", x.Definition.Linger) }},
	{"queue", inDetails, "", func(x pool) any {
		return fmt.Sprintf("%d of %d wait; offers hold %d s, tickets live %d s", x.Use.Waiting, x.Definition.QueueLimit, x.Definition.OfferTTL, x.Definition.TicketTTL)
	}},
	{"waiting each", inDetails, "", func(x pool) any {
		return only(x.Definition.QueueLimitEach > 0, fmt.Sprintf("at most %d requests of one user", x.Definition.QueueLimitEach))
	}},
	{"restriction", inDetails, "", func(x pool) any { return restriction(x.Definition.Restriction) }},
	{"in use", inDetails, "", func(x pool) any {
		return fmt.Sprintf("%d of %d, %d offered", x.Use.Used, x.Definition.Size, x.Use.Offered)
	}},
}

// PoolState says what a pool does.
func PoolState(x apiv1.Pool) Code {
	return Code{string(x.State), map[apiv1.PoolState]string{
		apiv1.PoolStateActive: "gives out seats", apiv1.PoolStateInactive: "gives out no seats", apiv1.PoolStateEnded: "has ended", apiv1.PoolStateDeleting: "is being deleted",
	}[x.State]}
}

// PoolProduct is a product of a pool with its use.
type PoolProduct struct {
	apiv1.PoolProduct
	apiv1.ProductUse
	Name     string
	PoolSize uint64
}

// ProductsOf lists the products of a pool.
func ProductsOf(x apiv1.Pool) (list []PoolProduct) {
	for _, name := range sorted(x.Definition.Products) {
		list = append(list, PoolProduct{x.Definition.Products[name], x.Use.Products[name], name, x.Definition.Size})
	}
	return list
}

// PoolProducts are the columns of a pool's product.
var PoolProducts = Table[PoolProduct]{
	{"product", inList, "Product", func(x PoolProduct) any { return x.Name }},
	{"cap", inList, "", func(x PoolProduct) any { return only(x.Cap != 0, x.Cap) }},
	{"used", inList, "In use", func(x PoolProduct) any { return Use{x.Used, cmp.Or(x.Cap, x.PoolSize)} }},
	{"offered", inList, "", func(x PoolProduct) any { return x.Offered }},
	{"waiting", inList, "Waiting", func(x PoolProduct) any { return x.Waiting }},
	{"borrowed", inList, "Borrowed", func(x PoolProduct) any { return x.Borrowed }},
	{"borrow days", inList, "May be borrowed", func(x PoolProduct) any {
		return Code{fmt.Sprint(x.MaxCheckoutDays), either(x.MaxCheckoutDays == 0, "no", "for "+Count(x.MaxCheckoutDays, "day"))}
	}},
	{"low water", inList, "", func(x PoolProduct) any { return x.LowWater }},
	{"restriction", inList, "", func(x PoolProduct) any { return restriction(x.Restriction) }},
}

// Reservation is a reservation with its product.
type Reservation struct {
	apiv1.Reservation
	Product string
}

// ReservationsOf lists the reservations of all products of a pool.
func ReservationsOf(x apiv1.Pool) (list []Reservation) {
	for _, product := range ProductsOf(x) {
		for _, r := range product.Reservations {
			list = append(list, Reservation{r, product.Name})
		}
	}
	return list
}

// Reservations are the columns of a reservation.
var Reservations = Table[Reservation]{
	{"product", inList, "Product", func(x Reservation) any { return x.Product }},
	{"reservation", inList, "Reservation", func(x Reservation) any { return x.Name }},
	{"seats", inList, "Seats", func(x Reservation) any { return x.Seats }},
	{"for", inList, "For", func(x Reservation) any { return slices.Concat(x.Users, x.Domains, x.Groups) }},
}

// restriction has a restriction as "+acme.example -x@acme.example", with a minus before what is excluded.
func restriction(r *apiv1.Restriction) string {
	if r == nil {
		return ""
	}
	var all []string
	for _, list := range []struct {
		sign    string
		entries []string
	}{{"+", r.IncludeDomains}, {"-", r.ExcludeDomains}, {"+", r.IncludeEmails}, {"-", r.ExcludeEmails}} {
		for _, entry := range list.entries {
			all = append(all, list.sign+entry)
		}
	}
	return strings.Join(all, " ")
}
