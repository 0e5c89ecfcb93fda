package peoplepages

import (
	"cmp"
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/console/ui"
	"github.com/licet/licet/internal/console/web"
	"github.com/licet/licet/internal/humanize"
)

// SearchPage shows the results for the search box in the page header.
func SearchPage(req *web.Request) (*ui.Page, error) {
	page := &ui.Page{
		Title: "Search", Lead: "Type part of the name of a user, a host, a pool or a product into the search box.",
	}
	if term := strings.TrimSpace(req.Query.Get("q")); term != "" {
		page.Title = "Results for “" + term + "”"
		page.Lead = ""
		return page, addSearchResults(req, page, term)
	}
	return page, nil
}

// PeoplePage finds people. Without a search term, it lists recent denials and blocked people.
func PeoplePage(req *web.Request) (*ui.Page, error) {
	page := &ui.Page{
		Title:  "People",
		Lead:   "Find a person to see which seats they hold, what they are waiting for, and why they were denied.",
		Filter: req.SearchFilter("Part of a user or host name"),
	}
	if term := strings.TrimSpace(req.Query.Get("find")); term != "" {
		return page, addSearchResults(req, page, term)
	}
	err := AddRecentDenials(req, page, "")
	addBlockedTable(req, page)
	return page, err
}

// addSearchResults adds a table for each kind of result, or explains why there are none. Only the search in the page
// header shows pools and products.
func addSearchResults(req *web.Request, page *ui.Page, term string) error {
	found, err := web.Read(req, req.Client.Find, term)
	if client.CodeOf(err) == apiv1.CodeBadRequest {
		page.Title = "Search"
		page.AddTable("No results", "The search text is too long, or contains characters that aren't allowed in names.")
		return nil
	} else if err != nil {
		return err
	}
	addPeopleResults(req, page, found.People)
	addHostResults(req, page, found.Machines)
	if req.Route == "/search" {
		addProductAndPoolResults(req, page, found)
	}
	if len(page.Sections) == 0 {
		table := page.AddTable("No results", "The search covers only what your role has access to. "+
			"A person without a seat or a named-user license can be found for a month after their last request.")
		if req.HasRight(roles.MayListSeats) {
			table.Actions = ui.LinkTo("Open the page of "+term+" anyway", ui.PersonPath(term))
		}
	} else if found.More {
		page.Sections[0].Lead = "These are the best matches. Type more of the name to find others."
	}
	return nil
}

func addPeopleResults(req *web.Request, page *ui.Page, people []apiv1.FoundPerson) {
	if len(people) == 0 {
		return
	}
	table := page.AddTable("People", "", "User", "Now", "Last seen")
	for _, person := range people {
		name := req.PersonCell(person.Name)
		if name.URL == "" && req.User.Instance != 0 {
			// The viewer is limited to one instance and has no link to the person's page, so link to the instance.
			name.URL = ui.Path("instances", req.User.Instance) + ui.QueryString("find", person.Name)
		}
		if person.DisplayName != "" {
			name.Text = person.DisplayName + " (" + person.Name + ")"
		}
		table.AddRow(name, describeActivity(person), req.FormatTimeOr(person.LastSeen, ""))
	}
}

// describeActivity summarises what a person holds or waits for at the moment.
func describeActivity(person apiv1.FoundPerson) string {
	var parts []string
	if person.Leases != 0 {
		parts = append(parts, "has seats in "+humanize.Plural(person.Leases, "program"))
	}
	if person.Tickets != 0 {
		parts = append(parts, "is waiting for a seat")
	}
	if person.HasAccount {
		parts = append(parts, "is a named user")
	}
	if person.Listed {
		parts = append(parts, "is in a group or on a pool's list")
	}
	return cmp.Or(strings.Join(parts, ", "), "holds no seats")
}

func addHostResults(req *web.Request, page *ui.Page, machines []apiv1.FoundMachine) {
	if len(machines) == 0 {
		return
	}
	table := page.AddTable("Hosts", "", "Host", "Used by")
	for _, host := range machines {
		var people ui.Phrase
		for i, name := range host.People {
			if i > 0 {
				people = people.Append(", ")
			}
			people = append(people, req.PersonLink(name))
		}
		table.AddRow(req.LinkCellIf(roles.MayListSeats, host.Name, "/seats"+ui.QueryString("find", host.Name)),
			people.Cell())
	}
}

func addProductAndPoolResults(req *web.Request, page *ui.Page, found apiv1.Found) {
	if len(found.Products) > 0 {
		table := page.AddTable("Products", "", "Product")
		for _, name := range found.Products {
			table.AddRow(ui.Cell{Text: name, URL: req.ProductLink(name).URL})
		}
		table.HalfWidth = true
	}
	if len(found.Pools) > 0 {
		table := page.AddTable("Pools", "", "Pool")
		for _, name := range found.Pools {
			table.AddRow(ui.Cell{Text: name, URL: req.PoolPath(name)})
		}
		table.HalfWidth = true
	}
}
