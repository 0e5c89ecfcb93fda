package contractpages

import (
	"context"
	"fmt"
	"net/http"
	"slices"

	"github.com/licet/licet/admin/remote"
	"github.com/licet/licet/admin/ui"
	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/console/internal/web"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/display/noun"
)

// A quota (apiv1.Share) has one line for each thing that it limits. In a line, Share is the limit, Taken is how much
// the site uses, and Of is one of these kinds.
const (
	areaLine    = "area"    // limits the named users in an area
	productLine = "product" // limits the seats of a product
)

// QuotasPage shows how much of a contract each site may use. The API calls a quota a share.
func QuotasPage(req *web.Request) (*ui.Page, error) {
	if req.IsHostedCustomer() {
		return nil, ui.ErrNoPage
	}
	contract := req.HTTP.PathValue("contract")
	list, err := req.Read(req.Client.Shares, contract)
	if err != nil {
		return nil, err
	}
	base := ui.Path("contracts", contract, "shares")
	page := &ui.Page{
		Title: "Site quotas of contract " + contract,
		Lead: "A quota limits how much of the contract one site can use. " +
			"A site without a quota can use the whole contract.",
		Live: true,
	}
	addLink := ui.Link{Text: "Add a quota", URL: base + "/change", Primary: true}
	page.Actions = slices.Concat(req.LinksIf(roles.MayAdminister, addLink),
		req.LinkIf(roles.MayReadContracts, "Back to the contract", ui.Path("contracts", contract)))
	for _, quota := range list.Shares {
		table := page.AddTable("Site "+quota.Site, "This site can't use anything from this contract.", "Quota", "Used")
		for _, line := range quota.Lines {
			label := ui.Cell{Text: "Seats of ", Parts: ui.LinkTo(line.Name, ui.Path("products", line.Name))}
			if line.Of == areaLine {
				label = ui.Cell{Text: "Users in " + line.Name}
			}
			table.AddRow(label, noun.Usage{Used: line.Taken, Size: line.Share})
		}
		page.AddNotes("warn", noun.QuotaExcess(quota)...)
		site := ui.QueryString("site", quota.Site)
		table.HalfWidth = true
		table.Actions = req.LinksIf(roles.MayAdminister,
			ui.Link{Text: "Edit", URL: base + "/change" + site, Subject: quota.Site},
			ui.Link{Text: "Remove", URL: base + "/remove" + site, Subject: quota.Site})
	}
	if len(list.Shares) == 0 {
		page.AddTable("Sites", "No site has a quota.")
	}
	return page, nil
}

// quotaInURL returns the quota of the site in the URL. If the site has none, its revision is
// client.AbsentRevision.
func quotaInURL(req *web.Request) (apiv1.Share, error) {
	contract, site := req.HTTP.PathValue("contract"), req.Query.Get("site")
	list, err := req.Read(req.Client.Shares, contract)
	if quota, found := ui.Find(list.Shares, func(s apiv1.Share) bool { return s.Site == site }); found {
		return quota, nil
	}
	return apiv1.Share{Contract: contract, Site: site, Revision: client.AbsentRevision}, err
}

// EditQuotaForm adds or edits a site's quota.
func EditQuotaForm(req *web.Request) (*ui.Form, error) {
	quota, err := quotaInURL(req)
	if err != nil {
		return nil, err
	}
	contract, err := req.ReadContract(quota.Contract)
	if err != nil {
		return nil, err
	}

	form := ui.NewForm("Edit the quota of site "+quota.Site, "Save", ui.Path("contracts", contract.ID, "shares"))
	form.Revision = quota.Revision
	form.Lead = "Enter how much of contract " + contract.ID + " the site's instances and pools may use in total. " +
		"An empty field means a quota of 0."
	if quota.Site == "" {
		form.Title = "Add a quota"
		site := form.AddText("site", "Site", &quota.Site).SuggestNames().Require()
		site.Options = suggestSites(req, contract.ID)
		site.Hint = "The site name that its instances and pools use."
	}
	areas, products := addQuotaFields(form, contract, quota)

	form.DryRun = func(ctx context.Context) ([]string, error) {
		// The response reports the usage only of the lines that were sent. So send the zeros too, to get a warning
		// if the site uses something whose quota would become 0.
		change := apiv1.ShareChange{Areas: areas.withZeros(), Products: products.withZeros()}
		_, err := req.Client.PutShare(ctx, contract.ID, quota.Site, change)
		return nil, ui.NameTakenError(err, "site", "This site already has a quota. Edit it in the list of quotas.")
	}

	form.Apply = func(ctx context.Context) (string, error) {
		_, err := req.Client.PutShare(ctx, contract.ID, quota.Site,
			apiv1.ShareChange{Areas: areas.withoutZeros(), Products: products.withoutZeros()})
		return "The quota of site " + quota.Site + " was saved.", err
	}
	return form, nil
}

// quotaLines holds the form's numbers for the areas or the products of a quota.
type quotaLines map[string]*uint64

// withoutZeros returns the entered numbers that are greater than 0.
func (lines quotaLines) withoutZeros() apiv1.Quantities {
	quantities := apiv1.Quantities{}
	for name, n := range lines {
		if *n > 0 {
			quantities[name] = *n
		}
	}
	return quantities
}

// withZeros returns all entered numbers. It leaves out the zeros only if there are more lines than the API accepts.
func (lines quotaLines) withZeros() apiv1.Quantities {
	if len(lines) > signed.MaxAreas {
		return lines.withoutZeros()
	}
	quantities := apiv1.Quantities{}
	for name, n := range lines {
		quantities[name] = *n
	}
	return quantities
}

// addQuotaFields adds a number field for each area and product of the contract or the quota. It returns the numbers
// that the fields write into.
func addQuotaFields(form *ui.Form, contract *apiv1.Contract, quota apiv1.Share) (areas, products quotaLines) {
	areas, products = quotaLines{}, quotaLines{}
	for _, name := range ui.SortedKeys(contract.Areas) {
		if purchased := contract.Areas[name].Max; purchased > 0 {
			areas[name] = addQuotaField(form, quota, areaLine, name, purchased)
		}
	}
	for _, name := range ui.SortedKeys(contract.Products) {
		if purchased := contract.Products[name].Quantity; purchased > 0 {
			products[name] = addQuotaField(form, quota, productLine, name, purchased)
		}
	}
	// The quota may also limit areas and products that the contract no longer has.
	for _, line := range quota.Lines {
		switch {
		case line.Of == areaLine && areas[line.Name] == nil:
			areas[line.Name] = addQuotaField(form, quota, areaLine, line.Name, 0)
		case line.Of != areaLine && products[line.Name] == nil:
			products[line.Name] = addQuotaField(form, quota, productLine, line.Name, 0)
		}
	}
	return areas, products
}

// addQuotaField adds the field for one area or product, filled in with its current limit. It returns the number that
// the field writes into.
func addQuotaField(form *ui.Form, quota apiv1.Share, kind, name string, purchased uint64) *uint64 {
	line, _ := ui.Find(quota.Lines, func(l apiv1.ShareLine) bool { return l.Of == kind && l.Name == name })
	fieldPrefix, labelPrefix := "products.", "Seats of "
	if kind == areaLine {
		fieldPrefix, labelPrefix = "areas.", "Users in "
	}
	form.AddNumber(fieldPrefix+name, labelPrefix+name, &line.Share).LimitRange(0, signed.MaxQuantity).
		SetHint(fmt.Sprintf("The contract has %d.", purchased))
	return &line.Share
}

// suggestSites suggests the sites that have pools or instances of a contract.
func suggestSites(req *web.Request, contract string) []string {
	sites := map[string]bool{}
	query := client.PoolPage{Contract: contract, Limit: remote.MaxListLimit}
	pools, _ := req.Read(req.Client.Pools, query) // the form works without suggestions
	for _, pool := range pools.Pools {
		sites[pool.Definition.Site] = true
	}
	instances, _ := req.Read(req.Client.Instances, client.InstancePage{Contract: contract, Limit: query.Limit})
	for _, instance := range instances.Instances {
		sites[instance.Site] = true
	}
	delete(sites, "")
	return ui.SortedKeys(sites)
}

// RemoveQuotaForm removes a site's quota.
func RemoveQuotaForm(req *web.Request) (*ui.Form, error) {
	quota, err := quotaInURL(req)
	if err == nil && quota.Revision == client.AbsentRevision {
		err = ui.Errorf(http.StatusNotFound, "This site has no quota. Somebody may have removed it.")
	}
	form := ui.NewForm("Remove the quota of site "+quota.Site+"?", "Remove the quota",
		ui.Path("contracts", quota.Contract, "shares"))
	form.Lead = "The site can then use all of contract " + quota.Contract + "."
	form.Revision = quota.Revision
	form.Apply = func(ctx context.Context) (string, error) {
		_, err := req.Client.RemoveShare(ctx, quota.Contract, quota.Site)
		return "Site " + quota.Site + " no longer has a quota.", err
	}
	return form, err
}
