package reportview

import (
	"cmp"
	"maps"
	"slices"

	"github.com/licet/licet/admin/remote"
	"github.com/licet/licet/admin/ui"
	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/report/recommend"
)

// catalogue assembles products from contracts, pools and recommendations.
type catalogue struct {
	// nameFilter limits the catalogue to one product name, if it is set.
	nameFilter string
	// products is keyed by name and vendor.
	products       map[[2]string]*ProductInfo
	productsByPool map[string][]*ProductInfo
	// vendorByContract has the vendor of each contract that the user may read.
	vendorByContract map[string]string
}

// findOrAdd returns a product's entry, and adds it if it is new. For a product that doesn't match the filter, it
// returns a throwaway entry, so that callers needn't check the filter.
func (c *catalogue) findOrAdd(name, vendor string) *ProductInfo {
	key := [2]string{name, vendor}
	product := cmp.Or(c.products[key], &ProductInfo{Name: name, Vendor: vendor})
	if c.nameFilter == "" || c.nameFilter == name {
		c.products[key] = product
	}
	return product
}

func (c *catalogue) addContract(contract apiv1.Contract) {
	vendor := cmp.Or(contract.Vendor, contracts.FirstVendor)
	c.vendorByContract[contract.ID] = vendor
	if contract.Ended {
		return
	}
	for name, line := range contract.Products {
		product := c.findOrAdd(name, vendor)
		if contract.SoldTo == "" {
			product.Contracts = append(product.Contracts, contract)
		} else {
			product.Sales = append(product.Sales, contract)
		}
		// Terms.Uses names another product, whose units pay for this product's seats.
		if line.Terms != nil && line.Terms.Uses != "" {
			product.UnitProduct = line.Terms.Uses
			product.UnitsPerSeat = line.Terms.Cost
			// The product that grants the units is counted in them too.
			c.findOrAdd(line.Terms.Uses, vendor).UnitProduct = line.Terms.Uses
		}
	}
}

func (c *catalogue) addPool(pool apiv1.Pool) {
	if pool.Watch != nil && pool.Watch.Ignored { // an ignored feature of a monitored server
		return
	}
	contract := pool.Definition.Contract
	names := ui.SortedKeys(pool.Definition.Products)
	if pool.Units != "" && !slices.Contains(names, pool.Units) {
		names = append(names, pool.Units)
	}
	for _, name := range names {
		vendor := cmp.Or(c.vendorByContract[contract], contracts.VendorOf(contract), contracts.FirstVendor)
		product := c.findOrAdd(name, vendor)
		product.Pools = append(product.Pools, pool)
		c.productsByPool[pool.Definition.Name] = append(c.productsByPool[pool.Definition.Name], product)
		product.UnitProduct = cmp.Or(product.UnitProduct, pool.Units)
		product.UnitsPerSeat = cmp.Or(product.UnitsPerSeat, pool.Use.Products[name].Cost)
	}
}

// addRecommendation attaches a recommendation to the products of its pools. If the user may not list pools, the
// recommendation is the only source, so it adds the product.
func (c *catalogue) addRecommendation(recommendation *recommend.Recommendation, mayListPools bool) {
	if !mayListPools {
		product := c.findOrAdd(cmp.Or(c.nameFilter, recommendation.Product),
			cmp.Or(recommendation.Vendor, contracts.FirstVendor))
		product.Recommendation = recommendation
		product.UnitProduct = ""
		if recommendation.CountsUnits {
			product.UnitProduct = recommendation.Product
		}
		return
	}
	for _, pool := range recommendation.Pools {
		for _, product := range c.productsByPool[pool.Pool] {
			if product.PurchasedProduct() == recommendation.Product {
				product.Recommendation = recommendation
			}
		}
	}
}

// ListProducts returns the products with a name, or all if it is empty. It calls recommendations only if they are
// needed.
func ListProducts(
	v *remote.Viewer, name string, recommendations func() []recommend.Recommendation,
) ([]*ProductInfo, error) {
	collected := &catalogue{
		nameFilter: name, products: map[[2]string]*ProductInfo{}, vendorByContract: map[string]string{},
		productsByPool: map[string][]*ProductInfo{},
	}
	routine, withoutRoutine := v.ManyCustomers()
	for _, sum := range cmp.Or(routine, new(apiv1.RoutinePools)).Products {
		collected.findOrAdd(sum.Name, sum.Vendor).Routine = sum
	}
	filters := []client.ReadOption{withoutRoutine}
	isName := signed.CheckName("product", name) == nil // with any other name, the catalogue has all products or none
	if isName {
		filters = append(filters, client.WithProduct(name))
	}
	readableContracts, err := v.AllContracts(filters...)
	if err != nil {
		return nil, err
	}
	for _, contract := range readableContracts {
		collected.addContract(contract)
	}
	// Read the pools before the recommendations. If a pool changes in between, the page has its old revision, so the
	// API rejects a move of seats that is based on the outdated data.
	pools, err := v.AllPools(filters...)
	if err != nil {
		return nil, err
	}
	for _, pool := range pools {
		// The pool's first contract names its vendor, but may lack the product.
		if _, known := collected.vendorByContract[pool.Definition.Contract]; !known && isName {
			if contract, err := v.ReadContract(pool.Definition.Contract); err == nil && contract.Revision != 0 {
				collected.addContract(*contract)
			}
		}
		collected.addPool(pool)
	}
	// For a user who may not list pools, the recommendations can add products that aren't known yet.
	mayHaveProducts := len(collected.products) > 0 || !v.HasRight(roles.MayList)
	if v.HasRight(roles.MayReport) && mayHaveProducts {
		for _, recommendation := range recommendations() {
			collected.addRecommendation(&recommendation, v.HasRight(roles.MayList))
		}
	}
	return collected.sortedProducts(), nil
}

// sortedProducts returns the products by name and vendor, and marks the names that several vendors use as ambiguous.
func (c *catalogue) sortedProducts() []*ProductInfo {
	list := slices.SortedFunc(maps.Values(c.products), func(a, b *ProductInfo) int {
		return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.Vendor, b.Vendor))
	})
	// Neighbours with the same name belong to different vendors.
	for i := 1; i < len(list); i++ {
		if list[i].Name == list[i-1].Name {
			list[i-1].NameIsAmbiguous = true
			list[i].NameIsAmbiguous = true
		}
	}
	return list
}
