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

const (
	// firstQueue is how many requests may wait in a customer's first pool.
	firstQueue = 100
	// nameTries is how many names a new pool tries, if other pools have its contract's id.
	nameTries = 999
)

// createPools creates pools for products that fit nowhere. Products whose access rules are in different pools stay
// apart.
func (x *placement) createPools(products []string) *fsmpb.Refusal {
	byModel := map[string][]string{}
	for _, product := range products {
		model := x.modelFor(product).Name
		byModel[model] = append(byModel[model], product)
	}
	for _, model := range slices.Sorted(maps.Keys(byModel)) {
		for _, lot := range Lots(x.contract.Doc, byModel[model]) {
			if refusal := x.createNumberedPool(lot); refusal != nil {
				return refusal
			}
		}
	}
	return nil
}

// createNumberedPool appends a number to the pool's name if that is taken.
func (x *placement) createNumberedPool(products []string) *fsmpb.Refusal {
	name := cmp.Or(x.wanted.Pool, x.contract.Doc.ID)
	refusal := x.createPool(name, products)
	for n := 2; n <= nameTries && isNameTaken(refusal); n++ {
		refusal = x.createPool(fmt.Sprintf("%.60s.%d", name, n), products)
	}
	return refusal
}

func isNameTaken(refusal *fsmpb.Refusal) bool {
	code := refusals.Code(refusal.GetCode())
	return code == refusals.PoolExists || code == refusals.PoolNameTaken
}

// modelFor returns the pool whose access rules a new pool for a product copies, so that a purchase lets nobody in
// who is excluded there.
func (x *placement) modelFor(product string) *seats.Pool {
	if pools := x.candidates(product); len(pools) > 0 {
		return pools[0]
	}
	return &seats.Pool{Pool: &fsmpb.Pool{QueueLimit: firstQueue}}
}

// createPool creates an active pool. It is shared, so that the customer can allocate seats to pools of their own.
func (x *placement) createPool(name string, products []string) *fsmpb.Refusal {
	p := withRulesOf(x.modelFor(products[0]), products)
	p.Name = name
	p.Contract = x.contract.Key()
	p.Shared = true
	p.Follow = new(true)
	applyOrder(p, x.wanted)
	created := new(fsmpb.Outcome)
	x.PutAnyPool(created, &fsmpb.PutPool{Pool: p.Pool, Create: true})
	if created.Refusal != nil {
		return created.Refusal
	}
	x.noteChange(name, nil)
	_, refusal := x.ActivatePool(&fsmpb.ActivatePool{Pool: name, Active: true})
	return refusal
}

// withRulesOf returns a pool for some products with the access rules and settings of another. Reservations stay
// behind, because they would be served twice.
func withRulesOf(model *seats.Pool, products []string) *seats.Pool {
	p := editable(model)
	p.Size = 0
	p.MoreContracts = nil
	p.ValidUntilMs = 0
	p.Fixed = nil
	p.Note = ""
	other := func(y *fsmpb.PoolProduct) bool { return !slices.Contains(products, y.Name) }
	p.Products = slices.DeleteFunc(p.Products, other)
	for _, y := range p.Products {
		y.Cap, y.LowWater = 0, 0
		y.Reservations = nil
		// The new contract may have stricter terms.
		y.Seat = ""
		y.Sessions = 0
		y.IdleAfter = 0
	}
	p.IdleAfter = 0
	p.IdleAlways = false
	for _, name := range products {
		addProduct(p, name, seats.MaxCheckoutDays)
	}
	p.Limits = slices.DeleteFunc(p.Limits, func(l *fsmpb.Limit) bool {
		return l.Product != "" && !slices.Contains(products, l.Product)
	})
	return p
}
