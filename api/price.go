package api

import (
	"cmp"
	"math"
	"slices"
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/convert"
	"github.com/licet/licet/api/internal/problems"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/humanize"
)

// This file serves the prices of products, which reports use to calculate costs. A price is stored under the
// product's key, which is its name with the vendor as a prefix.

// listPrices handles GET /v1/prices. It lists the annual price per seat of each product.
func (s *service) listPrices(c *call) (*response, error) {
	v, err := s.readView(c)
	if err != nil {
		return nil, err
	}
	list := apiv1.PriceList{Prices: []apiv1.Price{}}
	for _, x := range v.Prices() {
		list.Prices = append(list.Prices, convert.Price(v, x.Name, x.N))
	}
	return okResponse(list), nil
}

// putPrice handles PUT /v1/prices/{product}. It sets the annual price per seat of a product, which reports use to
// calculate costs.
func (s *service) putPrice(c *call) (*response, error) {
	if !c.form.Has("cents") {
		c.form.Rejectf("cents", "cents: the value is missing")
	}
	product := c.PathValue("product")
	var vendor string
	cents := c.form.Number("cents", 0, base.MaxPrice)
	if c.form.Has("vendor") {
		vendor = c.form.Text("vendor", signed.CheckName)
	}
	if err := signed.CheckName("product", product); err != nil {
		c.form.Rejectf("product", "%v", err)
	}
	if err := c.form.Finish(); err != nil {
		return nil, err
	}
	v := s.Node.View()
	if len(productKeys(v, product)) == 0 {
		// This node may not have heard of a new contract yet.
		newest, err := s.readView(c)
		if err != nil {
			return nil, err
		}
		v = newest
	}
	key, err := resolveProductKey(v, product, vendor)
	if err != nil {
		return nil, err
	}
	change := &fsmpb.Settings{Prices: []*fsmpb.Quantity{{Name: key, N: cents}}}
	body := &fsmpb.Body{Kind: &fsmpb.Body_PutSettings{PutSettings: &fsmpb.PutSettings{Settings: change}}}
	if _, err := s.runCommand(c, body); err != nil {
		return nil, err
	}
	return okResponse(convert.Price(v, key, cents)), nil
}

// resolveProductKey returns the key of a vendor's product. vendor may be empty if only one vendor has such a product.
func resolveProductKey(v *fsm.View, product, vendor string) (string, error) {
	var keys, vendors []string
	for _, key := range productKeys(v, product) {
		keyVendor := convert.Price(v, key, 0).Vendor
		// The keys of the cluster's first vendor have no prefix.
		matchesFirstVendor := vendor == contracts.FirstVendor && key == product
		if vendor == "" || vendor == keyVendor || matchesFirstVendor {
			keys = append(keys, key)
			vendors = append(vendors, keyVendor)
		}
	}
	switch {
	case len(keys) == 0:
		p := problems.Newf(apiv1.CodeNoPool,
			"No contract or pool has seats of product %s.", humanize.JoinNonEmpty(" from ", product, vendor))
		p.Next = "Check the name. If the product costs units, set the price on the product that grants the units."
		return "", p
	case len(keys) > 1:
		p := problems.Newf(apiv1.CodeProductAmbiguous,
			"More than one vendor has a product named %s: %s.", product, strings.Join(vendors, ", "))
		p.Next = "Specify the vendor."
		return "", p
	}
	return keys[0], nil
}

// productKeys returns the key of each vendor's product with this name, if the product has a price or can have one.
func productKeys(v *fsm.View, product string) (keys []string) {
	// addForVendorOf adds the product's key for the vendor who owns prefixedKey, the key of a contract or a price.
	addForVendorOf := func(prefixedKey string) {
		key := base.ProductKey(contracts.VendorOf(prefixedKey), product)
		if !slices.Contains(keys, key) {
			keys = append(keys, key)
		}
	}
	for _, price := range v.Prices() {
		pricedProduct := contracts.ContractID(price.Name) // removes the vendor prefix
		if pricedProduct == product {
			addForVendorOf(price.Name)
		}
	}
	for _, contract := range v.Contracts("", math.MaxInt) {
		for _, granted := range v.Products(contract.Contract) {
			if granted.Name == product && granted.Quantity > 0 {
				addForVendorOf(contract.Key())
			}
		}
	}
	for _, pool := range v.Pools("", "", math.MaxInt) {
		for _, pooled := range pool.Pool.Products {
			// In a pool of units, the price belongs to the product that grants the units.
			if cmp.Or(pool.Stock.GetUnits(), pooled.Name) == product {
				addForVendorOf(pool.Contract)
			}
		}
	}
	return keys
}
