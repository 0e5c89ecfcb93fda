package console

import (
	"context"
	"fmt"
	"net/http"
	"slices"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
)

// ofArea marks the lines of a share that count users. The others count seats.
const ofArea = "area"

func sharesPage(v *visit) (*page, error) {
	if v.hosted() {
		return nil, errNoPage
	}
	contract := v.r.PathValue("contract")
	a, err := v.api.Shares(v.ctx, contract, local)
	if err != nil {
		return nil, err
	}
	here := address("contracts", contract, "shares")
	p := &page{
		Title: "Site quotas of contract " + contract,
		Lead: "A quota limits how much of the contract one site can use. " +
			"A site without a quota can use the whole contract.",
		Live: true,
	}
	p.Actions = slices.Concat(v.offer(roles.MayAdminister, link{Text: "Add a quota", To: here + "/change", Main: true}),
		v.offer(roles.MayReadContracts, link{Text: "Back to the contract", To: address("contracts", contract)}))
	for _, x := range a.Value.Shares {
		s := p.table("Site "+x.Site, "This site can't use anything from this contract.", "Quota", "Used")
		for _, line := range x.Lines {
			of := cell{Text: "Seats of ", Parts: []link{{Text: line.Name, To: address("products", line.Name)}}}
			if line.Of == ofArea {
				of = cell{Text: "Users in " + line.Name}
			}
			s.add(of, noun.Usage{Used: line.Taken, Size: line.Share})
		}
		for _, words := range beyondShare(x) {
			p.note("warn", nil, "%s", words)
		}
		site := asking("site", x.Site)
		s.Half = true
		s.Actions = v.offer(roles.MayAdminister,
			link{Text: "Edit", To: here + "/change" + site, Of: x.Site},
			link{Text: "Remove", To: here + "/remove" + site, Of: x.Site})
	}
	if len(a.Value.Shares) == 0 {
		p.table("Sites", "No site has a quota.")
	}
	return p, nil
}

// beyondShare says where a site exceeds its quota.
func beyondShare(x apiv1.Share) (words []string) {
	for _, line := range x.Lines {
		if line.Taken > line.Share {
			amount := humanize.Plural(line.Taken, "seat") + " of "
			if line.Of == ofArea {
				amount = humanize.Plural(line.Taken, "user") + " in "
			}
			has := amount + line.Name
			words = append(words, fmt.Sprintf("Site %s has %s, more than its quota of %d. "+
				"The site keeps them, but can't get more.", x.Site, has, line.Share))
		}
	}
	return words
}

// share returns the quota of the site in the URL. If the site has none, its revision is
// client.AbsentRevision.
func (v *visit) share() (apiv1.Share, error) {
	x := apiv1.Share{Contract: v.r.PathValue("contract"), Site: v.query.Get("site"), Revision: client.AbsentRevision}
	a, err := v.api.Shares(v.ctx, x.Contract, local)
	if err != nil {
		return x, err
	}
	if i := slices.IndexFunc(a.Value.Shares, func(s apiv1.Share) bool { return s.Site == x.Site }); i >= 0 {
		x = a.Value.Shares[i]
	}
	return x, nil
}

func changeShare(v *visit) (*form, error) {
	x, err := v.share()
	if err != nil {
		return nil, err
	}
	c, err := v.contractNamed(x.Contract)
	if err != nil {
		return nil, err
	}
	f := &form{
		Title:    "Edit the quota of site " + x.Site,
		Verb:     "Save",
		Back:     address("contracts", c.ID, "shares"),
		revision: x.Revision,
	}
	f.Lead = "Enter how much of contract " + c.ID + " the site's instances and pools may use in total. " +
		"An empty field means a quota of 0."
	if x.Site == "" {
		f.Title = "Add a quota"
		site := f.line("site", "Site", &x.Site).proposing().required()
		site.Options = v.sitesOf(c.ID)
		site.Hint = "The site name that its instances and pools use."
	}
	areas, products := f.shareFields(c, x)
	f.try = func(dry context.Context) ([]string, error) {
		// Include the empty lines, so that the response also says how much of them the site uses.
		a, err := v.api.PutShare(dry, c.ID, x.Site, apiv1.ShareChange{Areas: areas.typed(true), Products: products.typed(true)})
		if err != nil {
			return nil, taken(err, "site", "This site already has a quota. Edit it in the list of quotas.")
		}
		warnings := beyondShare(a.Value)
		if len(areas.typed(false))+len(products.typed(false)) == 0 {
			warnings = append(warnings, "Site "+x.Site+" won't be able to use anything from this contract.")
		}
		return warnings, nil
	}
	f.do = func(ctx context.Context) (string, error) {
		_, err := v.api.PutShare(ctx, c.ID, x.Site, apiv1.ShareChange{Areas: areas.typed(false), Products: products.typed(false)})
		return "The quota of site " + x.Site + " was saved.", err
	}
	return f, nil
}

// shareLines are the fields for the areas or the products of a share.
type shareLines map[string]*uint64

// typed returns the numbers, and the empty lines too if that is wanted and a share has room for them.
func (lines shareLines) typed(empty bool) apiv1.Quantities {
	q := apiv1.Quantities{}
	for name, n := range lines {
		if *n > 0 || empty && len(lines) <= signed.MaxAreas {
			q[name] = *n
		}
	}
	return q
}

func (f *form) shareFields(c *apiv1.Contract, x apiv1.Share) (areas, products shareLines) {
	add := func(lines shareLines, of, name, label string, bought uint64) {
		lines[name] = new(uint64)
		if i := slices.IndexFunc(x.Lines, func(l apiv1.ShareLine) bool { return l.Of == of && l.Name == name }); i >= 0 {
			*lines[name] = x.Lines[i].Share
		}
		number(f, of+"s."+name, label+name, lines[name]).within(0, signed.MaxQuantity).hint(fmt.Sprintf("The contract has %d.", bought))
	}
	areas, products = shareLines{}, shareLines{}
	for _, name := range sorted(c.Areas) {
		if most := c.Areas[name].Max; most > 0 {
			add(areas, ofArea, name, "Users in ", most)
		}
	}
	for _, name := range sorted(c.Products) {
		if most := c.Products[name].Quantity; most > 0 {
			add(products, "product", name, "Seats of ", most)
		}
	}
	// A line stays even if the contract's present revision has nothing for it.
	for _, line := range x.Lines {
		switch {
		case line.Of == ofArea && areas[line.Name] == nil:
			add(areas, ofArea, line.Name, "Users in ", 0)
		case line.Of != ofArea && products[line.Name] == nil:
			add(products, "product", line.Name, "Seats of ", 0)
		}
	}
	return areas, products
}

// sitesOf suggests the sites that have pools or instances of a contract.
func (v *visit) sitesOf(contract string) []string {
	sites := map[string]bool{}
	if a, err := v.api.Pools(v.ctx, client.PoolPage{Contract: contract, Limit: mostListed}, local); err == nil {
		for _, x := range a.Value.Pools {
			sites[x.Definition.Site] = true
		}
	}
	if a, err := v.api.Instances(v.ctx, client.InstancePage{Contract: contract, Limit: mostListed}, local); err == nil {
		for _, x := range a.Value.Instances {
			sites[x.Site] = true
		}
	}
	delete(sites, "")
	return sorted(sites)
}

func removeShare(v *visit) (*form, error) {
	x, err := v.share()
	if err == nil && x.Revision == client.AbsentRevision {
		err = refuse(http.StatusNotFound, "This site has no quota. Somebody may have removed it.")
	}
	return &form{
		Title: "Remove the quota of site " + x.Site + "?",
		Lead:  "The site can then use all of contract " + x.Contract + ".",
		Verb:  "Remove the quota", Back: address("contracts", x.Contract, "shares"), revision: x.Revision,
		do: func(ctx context.Context) (string, error) {
			_, err := v.api.RemoveShare(ctx, x.Contract, x.Site)
			return "Site " + x.Site + " no longer has a quota.", err
		},
	}, err
}
