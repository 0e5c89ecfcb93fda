package convert

import (
	"cmp"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/display/noun"
)

// Contract converts a contract for the API. If withDocument is set, it includes the signed document.
func Contract(v *fsm.View, contract accounts.ContractStatus, withDocument bool) apiv1.Contract {
	doc := contract.Doc
	out := apiv1.Contract{
		ID:               contract.Key(),
		Vendor:           VendorName(v, contract.Vendor),
		Revision:         doc.Revision,
		Customer:         doc.Customer,
		Email:            doc.Email,
		Start:            doc.Start,
		Expiry:           doc.Expiry,
		GraceDays:        doc.GraceDays,
		Ends:             doc.Ends(),
		Ended:            contract.Ended,
		Areas:            make(map[string]apiv1.ContractArea, len(doc.Users)),
		Products:         make(map[string]apiv1.Product, len(doc.Products)),
		VendorKey:        contract.Signer,
		VendorKeyRevoked: contract.KeyRevoked,
		ClusterKey:       contract.BoundKeyID(),
		Unproven:         contract.BindingUnproven,
		Waits:            contract.NotStarted,
		TrialDays:        doc.TrialDays,
		Application:      doc.Application,
		Values:           doc.Values,
	}
	// A group consists of the contracts whose named users add up.
	for _, key := range v.GroupOf(out.ID).Keys() {
		if key != out.ID {
			out.AddsUpWith = append(out.AddsUpWith, key)
		}
	}
	// A contract counts as replaced if other contracts cover its named users, or if it is a trial that led to a
	// purchase.
	_, usersReplaced := v.UsersAfterEndOf(out.ID)
	out.Replaced = usersReplaced || v.IsConvertedTrial(contract.Contract)
	if v.IsHosted(contract.Customer()) {
		out.CustomerID = contract.Customer()
	}
	addFutureRevisions(&out, contract)
	addContractAreas(&out, contract)
	for _, p := range v.Products(contract.Contract) {
		out.Products[p.Name] = contractProductOf(doc, p)
		out.OverAllocated = out.OverAllocated || p.Overpromised > 0
	}
	if withDocument {
		out.Document = contract.Document
		out.SeparateFrom = v.UnintentionallySeparateFrom(out.ID)
	}
	return out
}

// addFutureRevisions converts the linked list of future revisions. The API has the first in Next, and the others in
// Later.
func addFutureRevisions(out *apiv1.Contract, contract accounts.ContractStatus) {
	for pending := contract.Next; pending != nil; pending = pending.Next {
		next := apiv1.NextRevision{
			Revision: pending.Doc.Revision,
			Start:    pending.Doc.Start,
			Expiry:   pending.Doc.Expiry,
			Ends:     pending.Doc.Ends(),
		}
		if out.Next == nil {
			out.Next = &next
		} else {
			out.Later = append(out.Later, next)
		}
	}
}

// addContractAreas adds the number of named users for each area, which is a part of an application. It sets
// OverAllocated if an area has more users allocated than the contract grants.
func addContractAreas(out *apiv1.Contract, contract accounts.ContractStatus) {
	doc := contract.Doc
	// Begin with all users free, and then replace the areas that have allocations.
	for area, maximum := range doc.Users {
		out.Areas[area] = apiv1.ContractArea{Max: maximum, Free: maximum, Overdraft: doc.UserOverdraft[area]}
	}
	for _, allocated := range contract.Allocated {
		maximum := doc.Users[allocated.Name]
		covered := min(maximum, allocated.N) // the allocated users that the contract grants
		area := apiv1.ContractArea{
			Max:       maximum,
			Overdraft: doc.UserOverdraft[allocated.Name],
			Allocated: allocated.N,
			Free:      maximum - covered,
			Over:      allocated.N - covered,
		}
		out.Areas[allocated.Name] = area
		out.OverAllocated = out.OverAllocated || area.Over > 0
	}
}

// contractProductOf converts one product of a contract for the API.
func contractProductOf(doc *signed.Contract, product seats.ProductStatus) apiv1.Product {
	out := apiv1.Product{
		Model:     apiv1.Model(product.Model),
		Quantity:  product.Quantity,
		Overdraft: product.Overdraft,
		Promised:  product.Promised,
		Used:      product.Used,
		Over:      product.Overpromised,
		Overdrawn: product.Overdrawn,
		Terms:     noun.TermsOf(doc.Terms[product.Name]),
	}
	if until, limited := doc.Updates[product.Name]; limited {
		out.UpdatesUntil = &until
	}
	var extra []apiv1.ExtraSeats
	for _, grant := range doc.Extra {
		if grant.Product == product.Name {
			extra = append(extra, apiv1.ExtraSeats{Quantity: grant.Quantity, Start: grant.Start, Expiry: grant.Expiry})
		}
	}
	if extra != nil {
		out.Extra = &extra
	}
	return out
}

// SiteQuota converts a site's quota of a contract (a share, in the API), and adds how much of it is used.
func SiteQuota(v *fsm.View, quota *contracts.SiteQuota) apiv1.Share {
	out := apiv1.Share{
		Contract: quota.Contract,
		Site:     quota.Site,
		Lines:    []apiv1.ShareLine{},
		Revision: quota.Revision(),
	}
	usedAreas, usedProducts := v.UsedOfQuota(quota)
	for _, limit := range quota.Areas {
		out.Lines = append(out.Lines, apiv1.ShareLine{
			Of:    "area",
			Name:  limit.Name,
			Share: limit.N,
			Taken: usedAreas.Get(limit.Name),
		})
	}
	for _, limit := range quota.Products {
		out.Lines = append(out.Lines, apiv1.ShareLine{
			Of:    "product",
			Name:  limit.Name,
			Share: limit.N,
			Taken: usedProducts.Get(limit.Name),
		})
	}
	return out
}

// Price converts the price of the product with the given key, which includes the vendor.
func Price(v *fsm.View, key string, cents uint64) apiv1.Price {
	// The key has the form VENDOR:PRODUCT, like a contract's key, so the same functions split it. The keys of the
	// cluster's first vendor have no prefix.
	return apiv1.Price{
		Product:  contracts.ContractID(key),
		Vendor:   cmp.Or(v.VendorName(contracts.VendorOf(key)), contracts.FirstVendor),
		Cents:    cents,
		Currency: v.Settings().Currency,
	}
}
