package console

import (
	"cmp"
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/humanize"
)

// searchPage answers the box that every page has.
func searchPage(v *visit) (*page, error) {
	p := &page{
		Title: "Search", Lead: "Type part of the name of a user, a host, a pool or a product into the search box.",
	}
	if part := strings.TrimSpace(v.query.Get("q")); part != "" {
		p.Title = "Results for “" + part + "”"
		p.Lead = ""
		return p, v.addFound(p, part, true)
	}
	return p, nil
}

func peoplePage(v *visit) (*page, error) {
	p := &page{
		Title:  "People",
		Lead:   "Find a person to see which seats they hold, what they are waiting for, and why they were denied.",
		Filter: v.finder("Part of a user or host name"),
	}
	if part := strings.TrimSpace(v.query.Get("find")); part != "" {
		return p, v.addFound(p, part, false)
	}
	err := v.addRecentDenials(p, "")
	v.addBlocked(p)
	return p, err
}

// addFound adds a table for each kind of thing that was found. With all, that includes pools and
// products.
func (v *visit) addFound(p *page, part string, all bool) error {
	a, err := v.api.Find(v.ctx, part, local)
	if client.CodeOf(err) == apiv1.CodeBadRequest {
		p.Title = "Search"
		p.table("No results", "The search text is too long, or contains characters that aren't allowed in names.")
		return nil
	} else if err != nil {
		return err
	}
	found := a.Value
	v.foundPeople(p, found.People)
	v.foundMachines(p, found.Machines)
	if all {
		v.foundThings(p, found)
	}
	if found.More && len(p.Sections) > 0 {
		p.Sections[0].Lead = "These are the best matches. Type more of the name to find others."
	}
	if len(p.Sections) > 0 {
		return nil
	}
	s := p.table("No results", "The search covers only what your role has access to. "+
		"A person without a seat or a named-user license can be found for a month after their last request.")
	if v.may(roles.MayListSeats) {
		s.Actions = []link{{Text: "Open the page of " + part + " anyway", To: personPath(part)}}
	}
	return nil
}

func (v *visit) foundPeople(p *page, people []apiv1.FoundPerson) {
	if len(people) == 0 {
		return
	}
	s := p.table("People", "", "User", "Now", "Last seen")
	for _, x := range people {
		name := v.person(x.Name)
		if name.To == "" && v.who.Instance != 0 {
			name.To = address("instances", v.who.Instance) + asking("find", x.Name)
		}
		name.Text = x.DisplayName + " (" + x.Name + ")"
		if x.DisplayName == "" {
			name.Text = x.Name
		}
		s.add(name, describeActivity(x), v.momentOr(x.LastSeen, ""))
	}
}

// describeActivity summarises what a person holds or waits for at the moment.
func describeActivity(x apiv1.FoundPerson) string {
	var parts []string
	if x.Leases != 0 {
		parts = append(parts, "has seats in "+humanize.Plural(x.Leases, "program"))
	}
	if x.Tickets != 0 {
		parts = append(parts, "is waiting for a seat")
	}
	if x.HasAccount {
		parts = append(parts, "is a named user")
	}
	if x.Listed {
		parts = append(parts, "is in a group or on a pool's list")
	}
	return cmp.Or(strings.Join(parts, ", "), "holds no seats")
}

func (v *visit) foundMachines(p *page, machines []apiv1.FoundMachine) {
	if len(machines) == 0 {
		return
	}
	s := p.table("Hosts", "", "Host", "Used by")
	for _, x := range machines {
		var people phrase
		for i, name := range x.People {
			separator := ""
			if i != 0 {
				separator = ", "
			}
			people = append(people.then(separator), v.personLink(name))
		}
		s.add(v.linked(roles.MayListSeats, x.Name, "/seats"+asking("find", x.Name)), people.cell())
	}
}

func (v *visit) foundThings(p *page, found apiv1.Found) {
	if len(found.Products) > 0 {
		s := p.table("Products", "", "Product")
		for _, name := range found.Products {
			s.add(cell{Text: name, To: v.productLink(name).To})
		}
		s.Half = true
	}
	if len(found.Pools) > 0 {
		s := p.table("Pools", "", "Pool")
		for _, name := range found.Pools {
			s.add(cell{Text: name, To: v.poolPath(name)})
		}
		s.Half = true
	}
}

// poolPath is the most detailed page about a pool that the visitor's scope allows.
func (v *visit) poolPath(name string) string {
	switch {
	case v.may(roles.MayReadPool):
		return address("pools", name)
	case v.may(roles.MayListSeats):
		return "/seats" + asking("pool", name)
	case v.may(roles.MayReport):
		return "/reports/usage" + asking("pool", name)
	}
	return "/free"
}
