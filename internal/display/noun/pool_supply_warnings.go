package noun

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/internal/humanize"
)

// This file warns of problems with the contracts that supply a pool with seats, and with pools that count units. In
// such a pool, a seat of each product costs a certain number of units.

// WarnAhead is how long in advance licet warns that a pool will shrink. The first notification is sent at
// the same time.
const WarnAhead = 60 * 24 * time.Hour

// Warning is something that needs attention, and what to do about it.
type Warning struct{ What, Next string }

// PoolWarnings returns the current and upcoming problems with a pool's units and contracts (rules U1,
// U2).
func PoolWarnings(x apiv1.Pool, now time.Time) []Warning {
	if x.State == apiv1.PoolStateEnded {
		return nil
	}
	return append(unitWarnings(x), supplyWarnings(x, now)...)
}

// unitWarnings reports the first size, cap, reservation or limit that has too few units for one seat. The
// administrator probably meant seats.
func unitWarnings(x apiv1.Pool) []Warning {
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

// supplyWarnings reports contracts that end soon, or that don't match the pool's other contracts.
func supplyWarnings(x apiv1.Pool, now time.Time) []Warning {
	if x.Supply == nil {
		return nil
	}
	return append(poolShrinkWarnings(x, now), contractMismatchWarnings(x, now)...)
}

// poolShrinkWarnings has a warning if the pool will soon lose seats because a contract ends.
func poolShrinkWarnings(x apiv1.Pool, now time.Time) (list []Warning) {
	name := x.Definition.Name
	if shrink := x.Supply.Shrinks; shrink != nil && shrink.At.Sub(now) <= WarnAhead {
		until := humanize.LastDay(shrink.At)
		isEnding := func(c apiv1.PoolContract) bool { return c.Contract == shrink.Contract }
		if i := slices.IndexFunc(x.Supply.Contracts, isEnding); i >= 0 {
			until = contractTerm(x.Supply.Contracts[i])
		}
		list = append(list, Warning{
			fmt.Sprintf("pool %s will shrink from %d to %s of %s after the end of contract %s, which is valid until %s",
				name, shrink.From, humanize.Plural(shrink.To, UnitName(x)), shrink.Product, shrink.Contract, until),
			"Ask the vendor to renew the contract, or add another contract to the pool.",
		})
	}
	return list
}

// contractMismatchWarnings reports the contracts whose seats differ from the pool's other seats.
func contractMismatchWarnings(x apiv1.Pool, now time.Time) (list []Warning) {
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
				"Ask the vendor to sign that contract for this cluster.",
			})
		}
	}
	return list
}
