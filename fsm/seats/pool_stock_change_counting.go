package seats

import (
	"fmt"
	"slices"
	"strings"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
)

// A pool has one size for all its products and contracts, so they must all count in the same way. For example, a pool
// can't combine a contract that counts users with one that counts hosts. Nor can it combine an ordinary product with
// one that is paid for in units, where each seat takes several units from a common supply.
//
// In all functions, next is the pool's new definition, and old is the stored one, or nil for a new pool.

// CountingRefusal checks that one pool size can count all the products and contracts of a pool: they must agree on what
// a seat is. It checks only what the pool gains, and accepts the combinations that the pool already had.
func (s *State) CountingRefusal(old, next *Pool) *fsmpb.Refusal {
	var units []string // for each product, the units in which its seats are paid, or ""
	gainsProduct := old == nil
	for _, product := range next.Products {
		// The lead contract defines what a seat of the product is, and the pool's other contracts must agree.
		lead := s.definingContract(next, product.Name)
		hadProduct := keepsAnyContract(old, next) && old.Product(product.Name) != nil
		if refusal := s.productCountingRefusal(old, next, lead, product.Name, hadProduct); refusal != nil {
			return refusal
		}
		units = append(units, lead.Doc.Terms[product.Name].Uses)
		gainsProduct = gainsProduct || !hadProduct
	}
	if gainsProduct {
		if refusal := mixedUnitsRefusal(next, units); refusal != nil {
			return refusal
		}
	}
	return s.uselessContractRefusal(old, next)
}

// productCountingRefusal checks that the lead contract grants a product, and that the pool's other contracts count the
// product's seats in the same way. hadProduct is true if the product is not new to the pool.
func (s *State) productCountingRefusal(
	old, next *Pool, lead *contracts.Contract, product string, hadProduct bool,
) *fsmpb.Refusal {
	if _, granted := lead.Doc.Products[product]; !granted && !hadProduct {
		return refusals.New(refusals.ProductNotGranted, "contract", strings.Join(next.Contracts(), " or "),
			"product", product)
	}
	for _, c := range s.ContractsOfPool(next) {
		alreadyCombined := hadProduct && old.DrawsOn(c.Key()) && old.DrawsOn(lead.Key())
		countsDifferently := s.conflictingLead(next, c, product) != nil
		if countsDifferently && !alreadyCombined {
			return refusals.BadInput(fmt.Errorf(
				"more_contracts: product %s has a different model, seat, sessions or units "+
					"in %s and %s; give each contract its own pool", product, lead.Key(), c.Key()))
		}
	}
	return nil
}

// mixedUnitsRefusal refuses a pool whose products don't all count in the same units. units[i] names the units that
// next.Products[i] costs, or is "". The units are themselves a product, which may be in the pool too.
func mixedUnitsRefusal(next *Pool, units []string) *fsmpb.Refusal {
	firstWithUnits := slices.IndexFunc(units, func(name string) bool { return name != "" })
	if firstWithUnits < 0 {
		return nil
	}
	poolUnits := units[firstWithUnits]
	for i, product := range next.Products {
		if units[i] != poolUnits && product.Name != poolUnits {
			return refusals.BadInput(fmt.Errorf(
				"products: %s costs units of %s and %s does not, so they can't share a pool size; "+
					"give each its own pool", next.Products[firstWithUnits].Name, poolUnits, product.Name))
		}
	}
	return nil
}

// uselessContractRefusal refuses to add a contract that grants none of the pool's products.
func (s *State) uselessContractRefusal(old, next *Pool) *fsmpb.Refusal {
	for _, c := range s.ContractsOfPool(next) {
		grants := func(x *fsmpb.PoolProduct) bool { _, ok := c.Doc.Products[x.Name]; return ok }
		if (old == nil || !old.DrawsOn(c.Key())) && !slices.ContainsFunc(next.Products, grants) {
			return refusals.New(refusals.ProductNotGranted, "contract", c.Key(), "product", next.Products[0].Name)
		}
	}
	return nil
}
