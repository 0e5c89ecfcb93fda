package noun

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/humanize"
)

// PoolProduct is a product of a pool with its use.
type PoolProduct struct {
	apiv1.PoolProduct
	apiv1.ProductUse
	Name     string
	PoolSize uint64
}

// Title is the product's name, with the units that a seat takes.
func (x PoolProduct) Title() string { return withCost(x.Name, x.Cost) }

// costsUnits reports whether each seat takes units, so that the pool counts units instead of seats.
func (x PoolProduct) costsUnits() bool { return x.Cost != 0 }

// CurrentCapacity returns the product's cap or the pool's size, or less if the pool can grant less at present.
func (x PoolProduct) CurrentCapacity() uint64 {
	if x.Capacity != nil {
		return *x.Capacity
	}
	return cmp.Or(x.Cap, x.PoolSize)
}

// ProductsOf lists the products of a pool.
func ProductsOf(x apiv1.Pool) (list []PoolProduct) {
	for _, name := range sortedKeys(x.Definition.Products) {
		list = append(list, PoolProduct{x.Definition.Products[name], x.Use.Products[name], name, x.Definition.Size})
	}
	return list
}

// PoolProductColumns defines how the products of a pool are displayed. Each [Column] has a name for the command line,
// its visibility there, a title for the console, and a value. If a name has a "|", scripts see its left side and
// people its right.
var PoolProductColumns = Table[PoolProduct]{
	{"product", inList, "Product", func(x PoolProduct) any { return x.Title() }},
	{"cap", inList, "", func(x PoolProduct) any { return showIf(x.Cap != 0, x.Cap) }},
	{"used|in use", inList, "In use", func(x PoolProduct) any { return Usage{x.Used, x.CurrentCapacity()} }},
	{"", inConsole, "Free", func(x PoolProduct) any {
		if reason := NoneFreeReason(x.ProductUse); reason != "" {
			return "none: " + reason
		}
		return formatFreeCount(x.Free, x.costsUnits())
	}},
	{"offered", inList, "", func(x PoolProduct) any { return x.Offered }},
	{"waiting", inList, "Requests waiting", func(x PoolProduct) any { return x.Waiting }},
	{"borrowed", inList, "Borrowed", func(x PoolProduct) any { return x.Borrowed }},
	{"borrow days", inList, "May be borrowed", func(x PoolProduct) any {
		days := fmt.Sprint(x.MaxCheckoutDays)
		switch x.MaxCheckoutDays {
		case 0:
			return Code{days, "no"}
		case signed.MaxBorrowDays:
			return Code{days, "as long as the contract allows"}
		}
		return Code{days, "for " + humanize.Plural(x.MaxCheckoutDays, "day")}
	}},
	{"low water|not borrowable", inList, "", func(x PoolProduct) any { return x.LowWater }},
	{"restriction", inList, "", func(x PoolProduct) any {
		borrowers := formatRestriction(x.BorrowRestriction)
		return humanize.JoinNonEmpty("; ", formatRestriction(x.Restriction), labelled("to borrow:", borrowers))
	}},
	{"free", inList, "", func(x PoolProduct) any { return formatFreeCount(x.Free, x.costsUnits()) }},
	{"reserved", inList, "Reserved, unused", func(x PoolProduct) any { return showIf(x.Free != nil, x.Reserved) }},
	{"why none|why none free", inList, "", func(x PoolProduct) any { return NoneFreeReason(x.ProductUse) }},
}

// Reservation is a reservation with its product.
type Reservation struct {
	apiv1.Reservation
	Product     string
	countsUnits bool
}

// ReservationsOf lists the reservations of all products of a pool.
func ReservationsOf(x apiv1.Pool) (list []Reservation) {
	for _, product := range ProductsOf(x) {
		for _, r := range product.Reservations {
			list = append(list, Reservation{r, product.Name, x.Units != ""})
		}
	}
	return list
}

// ReservationColumns are the columns of a reservation.
var ReservationColumns = Table[Reservation]{
	{"product", inList, "Product", func(x Reservation) any { return x.Product }},
	{"reservation", inList, "Reservation", func(x Reservation) any { return x.Name }},
	{"seats", inList, "Seats", func(x Reservation) any { return seatsOrUnits(x.Seats, x.countsUnits) }},
	{"for", inList, "For", func(x Reservation) any {
		return labelMembers(slices.Concat(x.Users, x.Domains, x.Groups), nil, x.Machines, x.Networks)
	}},
}

// formatRestriction marks allowed entries with a plus and excluded ones with a minus, as in "+acme.example
// -x@acme.example".
func formatRestriction(r *apiv1.Restriction) string {
	if r == nil {
		return ""
	}
	var entries []string
	for _, entry := range Included(r) {
		entries = append(entries, "+"+entry)
	}
	for _, entry := range Excluded(r) {
		entries = append(entries, "-"+entry)
	}
	return strings.Join(entries, " ")
}

// ProductUsage returns how much of a product is in use in a pool, and how much the pool's definition allows.
func ProductUsage(x apiv1.Pool, product string) (used, size uint64) {
	size = x.Definition.Size
	if x.Units == product {
		// The pool counts units of this product, which all of its other products consume.
		return x.Use.Used, size
	}
	productCap := cmp.Or(x.Definition.Products[product].Cap, size)
	return x.Use.Products[product].Used, min(size, productCap)
}
