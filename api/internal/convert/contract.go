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

// Contract converts a contract for the API. If whole is set, it includes the signed document.
func Contract(v *fsm.View, c accounts.ContractStatus, whole bool) apiv1.Contract {
	doc := c.Doc
	x := apiv1.Contract{
		ID:               c.Key(),
		Vendor:           VendorName(v, c.Vendor),
		Revision:         doc.Revision,
		Customer:         doc.Customer,
		Email:            doc.Email,
		Start:            doc.Start,
		Expiry:           doc.Expiry,
		GraceDays:        doc.GraceDays,
		Ends:             doc.Ends(),
		Ended:            c.Ended,
		Areas:            make(map[string]apiv1.ContractArea, len(doc.Users)),
		Products:         make(map[string]apiv1.Product, len(doc.Products)),
		VendorKey:        c.Signer,
		VendorKeyRevoked: c.KeyRevoked,
		ClusterKey:       c.BoundTo(),
		Unproven:         c.Unproven,
		Waits:            c.Waits,
		TrialDays:        doc.TrialDays,
		Application:      doc.Application,
		Values:           doc.Values,
	}
	for _, key := range v.GroupOf(x.ID).Keys() {
		if key != x.ID {
			x.AddsUpWith = append(x.AddsUpWith, key)
		}
	}
	_, x.Replaced = v.UsersAfter(x.ID)
	x.Replaced = x.Replaced || v.IsConverted(c.Contract)
	if v.IsHosted(c.Customer()) {
		x.CustomerID = c.Customer()
	}
	for w := c.Next; w != nil; w = w.Next {
		next := apiv1.NextRevision{
			Revision: w.Doc.Revision,
			Start:    w.Doc.Start,
			Expiry:   w.Doc.Expiry,
			Ends:     w.Doc.Ends(),
		}
		if x.Next == nil {
			x.Next = &next
		} else {
			x.Later = append(x.Later, next)
		}
	}
	for area, most := range doc.Users {
		x.Areas[area] = apiv1.ContractArea{Max: most, Free: most, Overdraft: doc.UserOverdraft[area]}
	}
	for _, used := range c.Allocated {
		most := doc.Users[used.Name]
		area := apiv1.ContractArea{
			Max:       most,
			Overdraft: doc.UserOverdraft[used.Name],
			Allocated: used.N,
			Free:      most - min(most, used.N),
			Over:      used.N - min(most, used.N),
		}
		x.Areas[used.Name] = area
		x.OverAllocated = x.OverAllocated || area.Over > 0
	}
	for _, p := range v.Products(c.Contract) {
		x.Products[p.Name] = contractProductOf(doc, p)
		x.OverAllocated = x.OverAllocated || p.Over > 0
	}
	if whole {
		x.Document = c.Document
		x.SeparateFrom = v.SeparateFrom(x.ID)
	}
	return x
}

// contractProductOf converts one product of a contract for the API.
func contractProductOf(doc *signed.Contract, p seats.ProductStatus) apiv1.Product {
	line := apiv1.Product{
		Model:     apiv1.Model(p.Model),
		Quantity:  p.Quantity,
		Overdraft: p.Overdraft,
		Promised:  p.Promised,
		Used:      p.Used,
		Over:      p.Over,
		Overdrawn: p.Overdrawn,
		Terms:     noun.TermsOf(doc.Terms[p.Name]),
	}
	if until, limited := doc.Updates[p.Name]; limited {
		line.UpdatesUntil = &until
	}
	var extra []apiv1.ExtraSeats
	for _, more := range doc.Extra {
		if more.Product == p.Name {
			extra = append(extra, apiv1.ExtraSeats{Quantity: more.Quantity, Start: more.Start, Expiry: more.Expiry})
		}
	}
	if extra != nil {
		line.Extra = &extra
	}
	return line
}

func SiteQuota(v *fsm.View, x *contracts.Share) apiv1.Share {
	out := apiv1.Share{Contract: x.Contract, Site: x.Site, Lines: []apiv1.ShareLine{}, Revision: x.Revision()}
	areas, products := v.UsedOfQuota(x)
	for _, q := range x.Areas {
		out.Lines = append(out.Lines, apiv1.ShareLine{Of: "area", Name: q.Name, Share: q.N, Taken: areas.Get(q.Name)})
	}
	for _, q := range x.Products {
		out.Lines = append(out.Lines, apiv1.ShareLine{
			Of:    "product",
			Name:  q.Name,
			Share: q.N,
			Taken: products.Get(q.Name),
		})
	}
	return out
}

func Price(v *fsm.View, key string, cents uint64) apiv1.Price {
	return apiv1.Price{
		Product:  contracts.ContractID(key),
		Vendor:   cmp.Or(v.VendorName(contracts.VendorOf(key)), contracts.FirstVendor),
		Cents:    cents,
		Currency: v.Settings().Currency,
	}
}
