package reportpages

import (
	"cmp"
	"slices"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/internal/console/ui"
	"github.com/licet/licet/internal/console/web"
	"github.com/licet/licet/internal/report/recommend"
)

// The renewal page says what to order when contracts are renewed. This file limits the page to one vendor, one
// contract, or one monitored server (another license server whose usage licet records).

// RenewalSelection chooses the products of a renewal. Any field may be empty.
type RenewalSelection struct{ Vendor, Contract, Server string }

// addRenewalFilters lets the user choose a vendor, a contract and a monitored server, and returns the current choice.
func addRenewalFilters(req *web.Request, page *ui.Page) (RenewalSelection, error) {
	noRecommendations := func() []recommend.Recommendation { return nil }
	products, err := listProducts(req, "", noRecommendations)
	userContracts, usersErr := namedUserContracts(req)
	if err := cmp.Or(err, usersErr); err != nil {
		return RenewalSelection{}, err
	}
	// Collect the options of the filters. The empty option means "all".
	vendors := map[string]bool{"": true}
	seenContracts := map[string]bool{"": true}
	servers := map[string]bool{"": true}
	for _, product := range products {
		vendors[product.vendor] = true
		for _, contract := range product.contracts {
			seenContracts[contract.ID] = true
		}
		for _, pool := range product.pools {
			servers[monitoredServerOf(pool)] = true
		}
	}
	for _, contract := range userContracts {
		vendors[cmp.Or(contract.Vendor, contracts.FirstVendor)] = true
		seenContracts[contract.ID] = true
	}
	vendor := req.Query.Get("vendor")
	contract := req.Query.Get("contract")
	page.Filter.AddSelect("vendor", "Vendor", &vendor, ui.SortedKeys(vendors)...).Labels = map[string]string{
		"":                    "All vendors",
		contracts.FirstVendor: "Your first vendor",
		contracts.OwnVendor:   "Your company",
	}
	contractField := page.Filter.AddSelect("contract", "Contract", &contract, ui.SortedKeys(seenContracts)...)
	contractField.Labels = map[string]string{"": "All contracts"}
	server := req.Query.Get("server")
	if len(servers) > 1 {
		choice := page.Filter.AddSelect("server", "Monitored server", &server, ui.SortedKeys(servers)...)
		choice.Labels = map[string]string{"": "All products"}
	}
	return RenewalSelection{vendor, contract, server}, nil
}

// vendorFilter returns the selected vendor, or else the vendor of the selected contract, or "" for all vendors.
func (r RenewalSelection) vendorFilter() string {
	if r.Vendor != "" || r.Contract == "" {
		return r.Vendor
	}
	// A contract whose id names no vendor belongs to the cluster's first vendor.
	return cmp.Or(contracts.VendorOf(r.Contract), contracts.FirstVendor)
}

// isSelectedBy reports whether a renewal covers the product.
func (p *productInfo) isSelectedBy(selection RenewalSelection) bool {
	// Some products aren't ordered themselves, because their seats are paid for with units of another product.
	if p.purchasedProduct() != p.name {
		return false
	}
	return p.passesServerFilter(selection.Server) && p.passesVendorFilter(selection.Vendor) &&
		p.passesContractFilter(selection.Contract)
}

func (p *productInfo) passesServerFilter(server string) bool {
	// The report with the recommendations is already filtered by server.
	inReport := p.recommendation != nil
	onServer := func(pool apiv1.Pool) bool { return monitoredServerOf(pool) == server }
	return server == "" || inReport || slices.ContainsFunc(p.pools, onServer)
}

func (p *productInfo) passesVendorFilter(vendor string) bool {
	// A product without pools and contracts is known only from the report, which is already filtered by vendor.
	onlyInReport := len(p.pools) == 0 && len(p.contracts) == 0
	return vendor == "" || vendor == p.vendor || onlyInReport
}

func (p *productInfo) passesContractFilter(id string) bool {
	return id == "" || slices.ContainsFunc(p.contracts, func(c apiv1.Contract) bool { return c.ID == id })
}

// narrowProductsToServer leaves each product only its pools on one monitored server, and no contracts.
func narrowProductsToServer(products []*productInfo, server string) {
	for _, product := range products {
		product.pools = slices.DeleteFunc(product.pools, func(pool apiv1.Pool) bool {
			return monitoredServerOf(pool) != server
		})
		product.contracts = nil
	}
}

// monitoredServerOf returns the name of a monitored pool's server, or "".
func monitoredServerOf(x apiv1.Pool) string {
	if x.Watch == nil {
		return ""
	}
	return x.Watch.Server
}
