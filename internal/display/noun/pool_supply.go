package noun

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/internal/humanize"
)

// ContractsOf lists the contracts of a pool, in the order in which it draws on them.
func ContractsOf(d apiv1.PoolDefinition) []string {
	return append([]string{d.Contract}, d.MoreContracts...)
}

// UnitName returns the word for what a pool counts: "seat" or "unit". In a pool of units, a seat of each
// product costs a certain number of them.
func UnitName(x pool) string { return seatOrUnit(x.Units != "") }

func seatOrUnit(countsUnits bool) string {
	if countsUnits {
		return "unit"
	}
	return "seat"
}

// FormatAmount formats a quantity, with the word "units" if the pool counts units.
func FormatAmount(x pool, n uint64) string { return FormatValue(seatsOrUnits(n, x.Units != "")) }

type poolContract = apiv1.PoolContract

// PoolContractColumns are the columns of a contract that supplies a pool with seats.
var PoolContractColumns = Table[poolContract]{
	{Name: "contract", Title: "Contract", Value: func(x poolContract) any { return x.Contract }},
	{Name: "allocated", Plain: "gives", Title: "Allocated", Value: func(x poolContract) any {
		return formatCounts(x.Allotted)
	}},
	{Name: "in use", Plain: "used", Title: "In use", Value: func(x poolContract) any {
		return formatCounts(x.Used)
	}},
	{Name: "start", Title: "Start", Value: func(x poolContract) any { return FirstDay(x.Start) }},
	{Name: "ends", Terminal: "valid until", Title: "Valid until", Value: func(x poolContract) any {
		return Code{humanize.FormatTime(x.Ends), contractTerm(x)}
	}},
}

// contractTerm formats the last day of a contract, with its grace period if it has one.
func contractTerm(x apiv1.PoolContract) string {
	return humanize.LastDayWithGrace(*cmp.Or(x.Expiry, &x.Ends), x.Ends)
}

func formatCounts(counts map[string]uint64) (list []string) {
	for _, name := range slices.Sorted(maps.Keys(counts)) {
		list = append(list, humanize.FormatUint(counts[name])+" "+name)
	}
	return list
}

// PoolCapacity returns a pool's size, or less if the pool can grant less at present (rule P9).
func PoolCapacity(x pool) uint64 { return *cmp.Or(x.Use.Capacity, &x.Definition.Size) }

// seatsOrUnits returns the value for a column of seats, with the word "units" if n counts units instead.
func seatsOrUnits(n uint64, countsUnits bool) any {
	if countsUnits {
		return humanize.Plural(n, "unit")
	}
	return n
}

// withCost appends a cost other than 0, as in "cad (5 units)".
func withCost(text string, units uint64) string {
	return withRemark(text, countIfAny(units, "unit"))
}

func productsAndCosts(x pool) any {
	var titles []string
	for _, product := range ProductsOf(x) {
		titles = append(titles, product.Title())
	}
	return titles
}

// WithContract returns a pool's definition with one more contract. The size and the caps grow by the
// contract's unallocated seats, unless the contract only starts when the pool's other contracts have
// ended.
func WithContract(x pool, c apiv1.Contract) apiv1.PoolDefinition {
	definition := x.Definition
	definition.MoreContracts = append(slices.Clone(definition.MoreContracts), c.ID)
	definition.Products = maps.Clone(definition.Products)
	if FollowsContracts(definition) {
		// The pool takes its size from its contracts, and an explicit size would turn that off (rule P11).
		definition.Size = 0
		return definition
	}
	if x.Ends == nil || c.Start.Before(*x.Ends) {
		growByContract(&definition, x, c)
	}
	return definition
}

// growByContract raises the size and the caps in a pool's new definition by the unallocated seats of an added contract.
//
// For example, a pool of size 10 serves cad and mesh, without caps. A contract with 5 more seats of cad raises the size
// to 15. There are still only 10 seats of mesh, so mesh gets a cap of 10.
func growByContract(definition *apiv1.PoolDefinition, pool apiv1.Pool, added apiv1.Contract) {
	baseSize := sizeBeforeAdding(pool, added)
	unallocated := func(product string) uint64 {
		if pool.Units != "" {
			product = pool.Units // the product that provides the units
		}
		purchased := added.Products[product]
		return purchased.Quantity - min(purchased.Quantity, purchased.Promised)
	}
	for name := range definition.Products {
		definition.Size = max(definition.Size, baseSize+unallocated(name))
	}
	if pool.Units != "" {
		return // all products share the new units, and keep their caps
	}
	hasGrown := definition.Size > pool.Definition.Size
	for name, product := range definition.Products {
		seats := cmp.Or(product.Cap, baseSize) + unallocated(name)
		// If another product has enlarged the pool beyond this product's seats, this product needs a cap too.
		outgrown := hasGrown && seats < definition.Size
		if product.Cap != 0 || outgrown {
			product.Cap = seats
			definition.Products[name] = product
		}
	}
}

// sizeBeforeAdding returns the size to which the seats of a new contract are added. The defined size may still include
// the seats of contracts that have ended. So the result is what the contracts supply now, unless a contract that starts
// later will fill the gap.
func sizeBeforeAdding(pool apiv1.Pool, added apiv1.Contract) uint64 {
	suppliesLater := func(c apiv1.PoolContract) bool { return c.Start.After(added.Start) && len(c.Allotted) > 0 }
	if pool.Supply == nil || slices.ContainsFunc(pool.Supply.Contracts, suppliesLater) {
		return pool.Definition.Size
	}
	return pool.Supply.Now
}

// WithoutContract returns a pool's definition without one of its contracts. If the pool has shrunk and no
// future contract will refill it, its size is reduced to the remaining seats.
func WithoutContract(x pool, contract string, now time.Time) (apiv1.PoolDefinition, error) {
	definition := x.Definition
	contracts := ContractsOf(definition)
	// A contract's key may be "vendor:id". A pool has one vendor, so the id alone is enough.
	rest := slices.DeleteFunc(slices.Clone(contracts), func(key string) bool {
		return key == contract || strings.HasSuffix(key, ":"+contract)
	})
	if len(rest) == len(contracts) {
		return definition, fmt.Errorf("pool %s has no contract %.80q; it has %s",
			definition.Name, contract, strings.Join(contracts, ", "))
	}
	if len(rest) == 0 {
		return definition, fmt.Errorf("%s is the only contract of pool %s; add another first, or delete the pool",
			contract, definition.Name)
	}
	definition.Contract = rest[0]
	definition.MoreContracts = rest[1:]
	startsLater := func(c apiv1.PoolContract) bool { return now.Before(c.Start) }
	if x.Supply != nil && x.Supply.Now > 0 && !slices.ContainsFunc(x.Supply.Contracts, startsLater) {
		definition.Size = x.Supply.Now
	}
	if x.Supply != nil && FollowsContracts(definition) { // its size is the sum of its contracts' seats
		var remaining uint64
		for _, c := range x.Supply.Contracts {
			if slices.Contains(rest, c.Contract) && !startsLater(c) {
				for _, n := range c.Allotted {
					remaining += n
				}
			}
		}
		definition.Size = min(definition.Size, cmp.Or(remaining, definition.Size))
	}
	return definition, nil
}

// NoCapWarning says what a cap of 0 means for some products of a pool, and how to close one instead (rule P2).
func NoCapWarning(pool string, products []string) string {
	return fmt.Sprintf("A cap of 0 is no cap, so %s can use all seats of pool %s. To close a product for maintenance, "+
		"let only yourself use it: allow yourself, and exclude its guests and anybody else on its allow list. "+
		"Use `licet pool update %[2]s --for-product %s --allow-user YOU`, and afterwards `--clear-user` in its place.",
		humanize.AbbreviateList(products), pool, products[0])
}

// QualifyContract gives a contract id that the user entered the same vendor as another contract's key, unless the input
// names a vendor itself. For the key "acme:c1", the input "c2" becomes "acme:c2".
func QualifyContract(key, input string) string {
	if vendor, _, named := strings.Cut(key, ":"); named && !strings.Contains(input, ":") {
		return vendor + ":" + input
	}
	return input
}

// WarnAhead is how long in advance licet warns that a pool will shrink. The first notification is sent at
// the same time.
const WarnAhead = 60 * 24 * time.Hour

// Warning is something that needs attention, and what to do about it.
type Warning struct{ What, Next string }

// PoolWarnings returns the current and upcoming problems with a pool's units and contracts (rules U1, U2).
func PoolWarnings(x pool, now time.Time) []Warning {
	if x.State == apiv1.PoolStateEnded {
		return nil
	}
	x.Supply = cmp.Or(x.Supply, &apiv1.PoolSupply{Shrinks: x.Shrinks})
	return slices.Concat(unitWarnings(x), poolShrinkWarnings(x, now), contractMismatchWarnings(x, now))
}

// unitWarnings reports the first size, cap, reservation or limit that has too few units for one seat. The
// administrator probably meant seats.
func unitWarnings(x pool) []Warning {
	if x.Units == "" {
		return nil
	}
	tooSmall := func(what string, n uint64, product PoolProduct) []Warning {
		return []Warning{{
			fmt.Sprintf("pool %s counts units: %s is %s, but a seat of %s takes %d",
				x.Definition.Name, what, humanize.Plural(n, "unit"), product.Name, product.Cost),
			"Set the pool's size, caps, reservations and limits in units, not in seats.",
		}}
	}
	products := ProductsOf(x)
	for _, p := range products {
		if p.Cap == 0 && p.PoolSize < p.Cost {
			return tooSmall("its size", p.PoolSize, p)
		}
		if p.Cap != 0 && p.Cap < p.Cost {
			return tooSmall("the cap", p.Cap, p)
		}
		for _, r := range p.Reservations {
			if r.Seats < p.Cost {
				return tooSmall("reservation "+r.Name, r.Seats, p)
			}
		}
	}
	// A limit is too small if even the cheapest product that it applies to doesn't fit.
	slices.SortStableFunc(products, func(a, b PoolProduct) int { return cmp.Compare(a.Cost, b.Cost) })
	for _, limit := range x.Definition.Limits {
		cheapest := slices.IndexFunc(products, func(p PoolProduct) bool {
			return limit.Product == "" || limit.Product == p.Name
		})
		if cheapest >= 0 && limit.Seats < products[cheapest].Cost {
			return tooSmall("limit "+limit.Name, limit.Seats, products[cheapest])
		}
	}
	return nil
}

// poolShrinkWarnings has a warning if the pool will soon lose seats, because a contract ends or grants fewer. That
// is no problem for a vendor, whose list of customers has the renewals.
func poolShrinkWarnings(x pool, now time.Time) []Warning {
	shrink := x.Supply.Shrinks
	if shrink == nil || x.SoldTo != "" || shrink.At.Sub(now) > WarnAhead {
		return nil
	}
	when := humanize.LastDay(shrink.At) + ", because contract " + shrink.Contract + " then grants fewer"
	next := "Ask the vendor for more seats, or add another contract to the pool."
	isEnding := func(c apiv1.PoolContract) bool { return c.Contract == shrink.Contract && !c.Ends.After(shrink.At) }
	if i := slices.IndexFunc(x.Supply.Contracts, isEnding); i >= 0 {
		term := contractTerm(x.Supply.Contracts[i])
		when = "the end of contract " + shrink.Contract + ", which is valid until " + term
		next = "Ask the vendor to renew the contract, or add another contract to the pool."
	}
	return []Warning{{fmt.Sprintf("pool %s will shrink from %d to %s of %s after %s",
		x.Definition.Name, shrink.From, humanize.Plural(shrink.To, UnitName(x)), shrink.Product, when), next}}
}

// contractMismatchWarnings reports the contracts whose seats differ from the pool's other seats.
func contractMismatchWarnings(x pool, now time.Time) (list []Warning) {
	name := x.Definition.Name
	unexpired := slices.DeleteFunc(slices.Clone(x.Supply.Contracts), func(c apiv1.PoolContract) bool {
		return !now.Before(c.Ends)
	})
	// A contract is "proven" if the vendor has signed it for this cluster, which the vendor's programs can verify.
	anyProven := slices.ContainsFunc(unexpired, func(c apiv1.PoolContract) bool { return c.Proven })
	for _, c := range unexpired {
		if mismatchedProducts := c.Unlike; len(mismatchedProducts) > 0 {
			list = append(list, Warning{
				fmt.Sprintf("pool %s gets no seats of %s from contract %s, "+
					"because that contract defines a seat differently",
					name, strings.Join(mismatchedProducts, ", "), c.Contract),
				"Remove the contract from the pool, and create a separate pool for it.",
			})
		}
		if anyProven && !c.Proven {
			list = append(list, Warning{
				fmt.Sprintf("pool %s has no proof for the seats of contract %s, unlike its other seats, "+
					"so the vendor's programs may reject them", name, c.Contract),
				VendorStep(x.SoldTo, "sign that contract for this cluster."),
			})
		}
	}
	return list
}

// SpellOutRemovals explicitly clears the fields that a new definition lacks, because the API keeps their
// values if they are omitted.
func SpellOutRemovals(d *apiv1.PoolDefinition, current apiv1.PoolDefinition) {
	if d.Fixed == nil && IsFixed(current) {
		d.Fixed = new(false)
	}
	if d.TrustCallerGroups == nil {
		d.TrustCallerGroups = new(false)
	}
	if len(d.Guests) == 0 && len(current.Guests) > 0 {
		d.Guests = []apiv1.Guests{}
	}
	if len(d.Seats) == 0 && len(current.Seats) > 0 {
		// Seats lists named resources, such as test rigs. Replace them with resources that have only numbers.
		d.Seats = DefinedResources(*d)
	}
}
