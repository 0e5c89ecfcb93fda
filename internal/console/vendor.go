package console

import (
	"context"
	"net/http"
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/input/pooldef"
)

const vendorsPath = "/vendors"

func vendorsPage(v *visit) (*page, error) {
	a, err := v.api.Vendors(v.ctx, local)
	if err != nil {
		return nil, err
	}
	p := &page{
		Title: "Vendors",
		Lead:  "The cluster accepts contracts from these vendors, and keeps each vendor's data separate.",
	}
	p.Actions = v.offer(roles.MayAdminister, link{Text: "Add a vendor", To: "/new/vendor", Main: true})
	s := p.table("All vendors", "No vendor has been added yet.", noun.VendorColumns.Titles("")...)
	for _, x := range a.Value.Vendors {
		v.add(s, noun.VendorColumns.Values(x, v.vendorLinks(x))).To = address("vendors", x.Name)
	}
	return p, nil
}

// isFirst reports whether the cluster was created with this vendor. Only that one can be renamed.
func isFirst(x apiv1.Vendor) bool { return x.Name == contracts.FirstVendor || x.Admitted == nil }

func (v *visit) vendorLinks(x apiv1.Vendor) (links []link) {
	if x.Removed != nil {
		return v.offer(roles.MayAdminister,
			link{Text: "Add again", To: "/new/vendor" + asking("name", x.Name), Of: x.Name})
	}
	if isFirst(x) {
		label := "Rename"
		if x.Name == contracts.FirstVendor {
			label = "Set a name"
		}
		links = append(links, link{
			Text: label,
			To:   address("vendors", contracts.FirstVendor, "rename"),
			Of:   x.Name,
		})
	}
	return v.offer(roles.MayAdminister, append(links, link{Text: "Remove", To: address("vendors", x.Name, "remove"), Of: x.Name})...)
}

// vendor is the one in the path.
func (v *visit) vendor() (apiv1.Vendor, error) {
	a, err := v.api.Vendors(v.ctx, local)
	if err != nil {
		return apiv1.Vendor{}, err
	}
	name := v.r.PathValue("vendor")
	for _, x := range a.Value.Vendors {
		if x.Name == name || name == contracts.FirstVendor && isFirst(x) {
			return x, nil
		}
	}
	return apiv1.Vendor{}, refuse(http.StatusNotFound, "There is no such vendor.")
}

func vendorPage(v *visit) (*page, error) {
	x, err := v.vendor()
	if err != nil {
		return nil, err
	}
	title := "Vendor " + x.Name
	if x.Name == contracts.FirstVendor {
		title = "Your first vendor"
	}
	p := &page{Title: title, Actions: v.vendorLinks(x)}
	if x.Removed != nil {
		// The API doesn't list a removed vendor's contracts, so the user has to enter an ID.
		if id := strings.TrimSpace(v.query.Get("contract")); id != "" {
			if !strings.Contains(id, ":") {
				id = x.Name + ":" + id
			}
			return v.redirect(address("contracts", id, "usage"))
		}
		p.Lead = "This vendor was removed on " + v.moment(*x.Removed) +
			". You can still get usage reports for its contracts, for the final invoice."
		p.Filter = &form{Verb: "Show the usage"}
		p.Filter.line("contract", "Contract", new(string))
		return p, nil
	}
	p.Lead = "The cluster accepts contracts that this vendor signs with key " + strings.Join(x.Keys, " or ") + "."
	p.Actions = append(v.loadLink(), p.Actions...)
	s := p.table("Contracts", "No contract of this vendor is loaded yet.", "Contract", "Customer", "")
	for after := ""; ; {
		a, err := v.api.Contracts(v.ctx, client.ContractPage{After: after, Limit: mostListed}, local)
		if err != nil {
			return nil, err
		}
		for _, c := range a.Value.Contracts {
			if c.Vendor == x.Name || c.Vendor == "" && isFirst(x) {
				s.add(cell{Text: c.ID, To: address("contracts", c.ID)}, c.Customer, v.contractLinks(c.ID))
			}
		}
		after = a.Value.Next
		if after == "" {
			v.cut(s)
			return p, nil
		}
	}
}

func admitVendor(v *visit) (*form, error) {
	var keys []byte
	name, pasted := v.query.Get("name"), ""
	f := &form{
		Title: "Add a vendor",
		Lead:  "After you add a vendor, only the vendor can change its keys.",
		Verb:  "Add the vendor",
		Back:  vendorsPath,
	}
	f.name("name", "Name", &name).about(apiv1.CodeVendorExists)
	f.upload("Public key file", &keys).about(apiv1.CodeVendorKeyTaken).
		hint("You get this file from the vendor. It is usually called vendor.pub.")
	f.line("keys", "Or paste its text", &pasted).Kind = "lines"
	f.check = func() error {
		if pasted != "" {
			keys = []byte(pasted)
		}
		if _, err := client.ParsePublicKeys(keys); err != nil {
			reason := sentence(err.Error())
			if len(keys) == 0 {
				reason = "Choose the vendor's file, or paste its text below."
			}
			fieldName := "keys"
			if pasted == "" {
				fieldName = "file"
			}
			return wrong(fieldName, "%s", reason)
		}
		return nil
	}
	f.try = func(ctx context.Context) ([]string, error) {
		a, err := v.api.AdmitVendor(ctx, name, keys)
		if err != nil {
			return nil, err
		}
		return []string{noun.DescribeVendorChange(a.Value)}, nil
	}
	f.do = func(ctx context.Context) (string, error) {
		_, err := f.try(ctx)
		return "Vendor " + name + " was added.", err
	}
	return f, nil
}

func renameVendor(v *visit) (*form, error) {
	x, err := v.vendor()
	if err != nil {
		return nil, err
	}
	name := ""
	if x.Name != contracts.FirstVendor {
		name = x.Name
	}
	f := &form{Title: "Set the vendor's name", Verb: "Save", Back: vendorsPath, revision: x.Revision}
	f.name("name", "Name", &name).about(apiv1.CodeVendorExists)
	f.do = func(ctx context.Context) (string, error) {
		_, err := v.api.RenameVendor(ctx, v.r.PathValue("vendor"), name)
		return "The vendor is now called " + name + ".", err
	}
	return f, nil
}

func removeVendor(v *visit) (*form, error) {
	name := v.r.PathValue("vendor")
	title := "Remove vendor " + name + "?"
	if name == contracts.FirstVendor {
		title = "Remove your first vendor?"
	}
	return &form{
		Title: title,
		Lead:  "You can remove a vendor only if its contracts have no pools or instances.",
		Verb:  "Remove the vendor", Back: vendorsPath, atOnce: true,
		try: func(dry context.Context) ([]string, error) {
			a, err := v.api.RemoveVendor(dry, name)
			if client.CodeOf(err) == apiv1.CodeVendorInUse {
				return nil, refuse(http.StatusConflict, "%s Delete the vendor's pools and instances first.", say(err))
			}
			if err != nil {
				return nil, err
			}
			return []string{
				noun.DescribeVendorChange(a.Value),
				"The vendor's license requests and quotas will be deleted. " +
					"If you add the vendor again, its contracts are restored.",
			}, nil
		},
		do: func(ctx context.Context) (string, error) {
			_, err := v.api.RemoveVendor(ctx, name)
			return "The vendor was removed.", err
		},
	}, nil
}

func createOwnPool(v *visit) (*form, error) {
	var (
		name  string
		seats uint64
	)
	back := "/pools"
	if v.guided() {
		back = "/"
	}
	f := &form{
		Title: "Create a resource pool",
		Lead:  "For resources that jobs share, such as test rigs or a tool's licenses. You don't need a contract.",
		Verb:  "Create the pool",
		Back:  back,
	}
	f.name("name", "Name", &name).about(apiv1.CodePoolExists, apiv1.CodePoolNameTaken)
	number(f, "size", "Seats", &seats).required()
	f.do = func(ctx context.Context) (string, error) {
		defaults, err := pooldef.Defaults(v.ctx, v.api)
		if err != nil {
			return "", err
		}
		d := client.OwnPool(name, seats)
		d.Site = v.who.Site
		d.QueueLimit = defaults.QueueLimit
		d.RideOut = defaults.RideOut
		a, err := v.api.CreatePool(ctx, d)
		if v.guided() {
			return "Pool " + name + " was created.", err
		}
		f.next = address("pools", name)
		return "Pool " + name + " was created and is active." + withoutClient(a), err
	}
	return f, nil
}
