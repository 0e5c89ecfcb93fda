package pooling

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/seats"
)

// This file creates pools for a contract that a customer has bought. A placement holds that contract, and the vendor's
// order, which may prescribe the name, size and expiry of the pools.

const (
	// firstQueueLimit is how many requests may wait in a customer's first pool.
	firstQueueLimit = 100
	// maxNameAttempts is the highest number that is appended to a new pool's name to make it unique.
	maxNameAttempts = 999
	// maxNameStem leaves room for ".999" in a name of 64 characters.
	maxNameStem = 60
)

// createPools creates pools for the products of a contract that fit into no existing pool. A new pool copies its
// access rules from an existing pool, its template. Products with different templates get separate pools.
func (pl *placement) createPools(products []string) *fsmpb.Refusal {
	byTemplate := map[string][]string{}
	for _, product := range products {
		template := pl.templateFor(product).Name
		byTemplate[template] = append(byTemplate[template], product)
	}
	for _, template := range slices.Sorted(maps.Keys(byTemplate)) {
		// Split the products further if they are too many for one pool, or are paid for with different units.
		for _, group := range GroupProducts(pl.contract.Doc, byTemplate[template]) {
			if refusal := pl.createNumberedPool(group); refusal != nil {
				return refusal
			}
		}
	}
	return nil
}

// createNumberedPool creates a pool with the name from the order, or else with the contract's id. If that name is
// taken, it tries NAME.2, NAME.3 and so on, and shortens NAME to leave room for the number.
func (pl *placement) createNumberedPool(products []string) *fsmpb.Refusal {
	name := cmp.Or(pl.order.Pool, pl.contract.Doc.ID)
	refusal := pl.createPool(name, products)
	for n := 2; n <= maxNameAttempts && isNameTaken(refusal); n++ {
		refusal = pl.createPool(fmt.Sprintf("%.*s.%d", maxNameStem, name, n), products)
	}
	return refusal
}

func isNameTaken(refusal *fsmpb.Refusal) bool {
	code := refusals.Code(refusal.GetCode())
	return code == refusals.PoolExists || code == refusals.PoolNameTaken
}

// templateFor returns the pool from which a new pool for a product copies its access rules. A purchase thus gives no
// access to users whom the customer has excluded. If the customer has no pool of this vendor yet, the template is a
// nameless pool with default settings.
func (pl *placement) templateFor(product string) *seats.Pool {
	if pools := pl.candidatePools(product); len(pools) > 0 {
		return pools[0] // the best match
	}
	return &seats.Pool{Pool: &fsmpb.Pool{QueueLimit: firstQueueLimit}}
}

// createPool creates an active pool. The pool is shared, which means that it sets none of the contract's seats aside,
// so the customer can still allocate them to other pools.
func (pl *placement) createPool(name string, products []string) *fsmpb.Refusal {
	p := poolFromTemplate(pl.templateFor(products[0]), products) // all the products have the same template
	p.Name = name
	p.Contract = pl.contract.Key()
	p.Shared = true
	p.Follow = new(true) // its size and products follow what the customer buys (rule P11)
	applyOrder(p, pl.order)
	created := new(fsmpb.Outcome)
	pl.PutAnyPool(created, &fsmpb.PutPool{Pool: p.Pool, Create: true})
	if created.Refusal != nil {
		return created.Refusal
	}
	pl.noteChange(name, nil) // nil, because the pool has no previous definition
	_, refusal := pl.ActivatePool(&fsmpb.ActivatePool{Pool: name, Active: true})
	return refusal
}

// poolFromTemplate returns a pool for some products with the access rules and settings of a template. It doesn't copy
// reservations, because their users would then have reserved seats in both pools.
func poolFromTemplate(template *seats.Pool, products []string) *seats.Pool {
	p := editableCopy(template)
	isUnwanted := func(product string) bool { return !slices.Contains(products, product) }
	p.Products = slices.DeleteFunc(p.Products, func(product *fsmpb.PoolProduct) bool {
		return isUnwanted(product.Name)
	})
	p.Limits = slices.DeleteFunc(p.Limits, func(l *fsmpb.Limit) bool {
		return l.Product != "" && isUnwanted(l.Product)
	})
	clearPurchaseDetails(p)
	clearLicenseTerms(p)
	// Add the products that the template lacks, with the longest possible borrowing period.
	for _, name := range products {
		addProduct(p, name, seats.MaxCheckoutDays)
	}
	return p
}

// clearPurchaseDetails clears the fields of a copied pool that describe or divide the template's own seats.
func clearPurchaseDetails(p *seats.Pool) {
	p.Size = 0
	p.MoreContracts = nil
	p.ValidUntilMs = 0
	p.Fixed = nil
	p.Note = ""
	for _, product := range p.Products {
		product.Cap = 0
		product.LowWater = 0
		product.Reservations = nil
	}
}

// clearLicenseTerms clears a copied pool's settings for sharing seats and for reclaiming idle ones, because the new
// contract may have stricter terms.
func clearLicenseTerms(p *seats.Pool) {
	p.IdleAfter = 0
	p.IdleAlways = false
	for _, product := range p.Products {
		product.Seat = ""
		product.Sessions = 0
		product.IdleAfter = 0
	}
}
