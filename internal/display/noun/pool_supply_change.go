package noun

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/api/apiv1"
)

// This file works out a pool's new definition when a contract is added or removed.
//
// A pool's size limits all its products together. A product's cap limits that product alone, and 0 means no cap.
// Supply.Now is the number of seats that the pool's contracts give it today.

// WithContract returns a pool's definition with one more contract. The size and the caps grow by the
// contract's unallocated seats, unless the contract only starts when the pool's other contracts have
// ended.
func WithContract(x apiv1.Pool, c apiv1.Contract) apiv1.PoolDefinition {
	definition := x.Definition
	definition.MoreContracts = append(slices.Clone(definition.MoreContracts), c.ID)
	definition.Products = maps.Clone(definition.Products)
	if FollowsContracts(definition) {
		// The pool takes its size from its contracts, and an explicit size would turn that off (rule
		// P11).
		definition.Size = 0
		return definition
	}
	startsBeforePoolEnds := x.Ends == nil || c.Start.Before(*x.Ends)
	if startsBeforePoolEnds {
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
		allocatedToPools := min(purchased.Quantity, purchased.Promised)
		return purchased.Quantity - allocatedToPools
	}
	for name := range definition.Products {
		definition.Size = max(definition.Size, baseSize+unallocated(name))
	}
	if pool.Units != "" {
		return // all products share the new units, and keep their caps
	}
	hasGrown := definition.Size > pool.Definition.Size
	for name, product := range definition.Products {
		seatsBefore := cmp.Or(product.Cap, baseSize)
		seats := seatsBefore + unallocated(name)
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
func WithoutContract(x apiv1.Pool, contract string, now time.Time) (apiv1.PoolDefinition, error) {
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
	return definition, nil
}

// QualifyContract gives a contract id that the user entered the same vendor as another contract's key, unless the input
// names a vendor itself. For the key "acme:c1", the input "c2" becomes "acme:c2".
func QualifyContract(key, input string) string {
	if vendor, _, named := strings.Cut(key, ":"); named && !strings.Contains(input, ":") {
		return vendor + ":" + input
	}
	return input
}
