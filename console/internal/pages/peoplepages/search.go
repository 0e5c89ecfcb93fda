package peoplepages

import (
	"cmp"
	"net/http"
	"strings"

	"github.com/licet/licet/admin/ui"
	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/console/internal/web"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/connection"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/input/names"
)

// SearchPage returns the page with the results for the search box in the page header. reports lists the reports.
//
// The box posts its text, because that may be a license key. Any other text then moves into the URL.
func SearchPage(reports func(*web.Request) (*ui.Page, error)) func(*web.Request) (*ui.Page, error) {
	return func(req *web.Request) (*ui.Page, error) {
		const maxBodyBytes = 32 << 10
		req.HTTP.Body = http.MaxBytesReader(req.Writer, req.HTTP.Body, maxBodyBytes)
		term := strings.TrimSpace(cmp.Or(req.HTTP.PostFormValue("q"), req.Query.Get("q")))
		page := &ui.Page{Title: "Results for “" + term + "”"}
		switch {
		case connection.MayBeSecret(term):
			page.Title = "Results"
			req.Query.Del("q") // so that no link has it
		case req.HTTP.Method == http.MethodPost:
			return req.Redirect("/search" + ui.QueryString("q", term))
		case term == "":
			return &ui.Page{Title: "Search", Lead: "Type part of a name, or paste a key, into the search box."}, nil
		}

		found, err := addSearchResults(req, page, term)
		if err != nil {
			return nil, err
		}
		if len(found.Customers) == 1 && found.Customers[0].Key != 0 {
			x := found.Customers[0]
			return req.Redirect(ui.Path("customers", x.ID) + ui.QueryString("key", humanize.FormatUint(x.Key)))
		}
		addResourceResults(page, found.Resources)
		addNameResults(page, "Group", found.Groups, func(name string) string { return ui.Path("groups", name) })
		addNameResults(page, "Product", found.Products, func(name string) string { return req.ProductLink(name).URL })
		addNameResults(page, "Pool", found.Pools, req.PoolPath)
		addNameResults(page, "Contract", found.Contracts, func(id string) string { return ui.Path("contracts", id) })
		for _, table := range page.Sections {
			req.NameCustomers(table)
		}
		if req.CanOpen("/reports") {
			index, err := reports(req)
			if err != nil {
				return nil, err
			}
			addReportResults(page, index, names.PatternOf(term))
		}
		explainResults(req, page, term, found)
		for _, table := range page.Sections {
			table.FixedOrder = !req.Query.Has("q") // a link that sorts would lose the text
		}
		return page, nil
	}
}

// PeoplePage finds people. Without a search term, it lists recent denials and blocked people.
func PeoplePage(req *web.Request) (*ui.Page, error) {
	page := &ui.Page{
		Title:  "People",
		Lead:   "Find a person to see which seats they hold, what they are waiting for, and why they were denied.",
		Filter: req.SearchFilter("Part of a user or host name"),
	}
	if term := strings.TrimSpace(req.Query.Get("find")); term != "" {
		found, err := addSearchResults(req, page, term)
		explainResults(req, page, term, found)
		return page, err
	}
	err := AddRecentDenials(req, page, "")
	addBlockedTable(req, page)
	return page, err
}

// addSearchResults adds tables of the customers, people and hosts that match, and returns all results.
func addSearchResults(req *web.Request, page *ui.Page, term string) (apiv1.Found, error) {
	found, err := req.Read(req.Client.Find, term)
	if client.CodeOf(err) == apiv1.CodeBadRequest {
		page.Title = "Search"
		page.AddTable("No results", "The search text is too long for a name, or has characters that aren't allowed. "+
			"Paste only the name or the order's reference. If it has a license key, check that the key is complete.")
		return found, nil
	}

	if len(found.Customers) > 0 {
		table := page.AddTable("Customers", "", "Customer", "Found by")
		for _, x := range found.Customers {
			table.AddRow(ui.Cell{Text: x.Name, URL: ui.Path("customers", x.ID)}, x.Match)
		}
	}
	addPeopleResults(req, page, found.People)
	addHostResults(req, page, found.Machines)
	return found, err
}

// explainResults says why a page has no results, or not all of them.
func explainResults(req *web.Request, page *ui.Page, term string, found apiv1.Found) {
	switch {
	case found.More && len(page.Sections) > 0:
		page.Sections[0].Lead = "These are the best matches. Type more of the name to find others."
	case len(page.Sections) > 0:
	case connection.FindKey(term) != "" && !req.HasRight(roles.MayReadTokens):
		page.AddTable("No results", "Your role can't search for license keys. Ask an operator or an auditor.")
	case connection.MayBeSecret(term) && req.HasRight(roles.MayReadTokens):
		page.AddTable("No results", "The search covers only what your role has access to. "+
			"If this is a license key, check that it is complete and that each character is right.")
	case connection.MayBeSecret(term):
		page.AddTable("No results", "The search covers only what your role has access to.")
	default:
		table := page.AddTable("No results", "The search covers only what your role has access to. "+
			"A person without a seat or a named-user license can be found for a month after their last request.")
		table.Actions = req.LinkIf(roles.MayListSeats, "Open the page of "+term+" anyway", ui.PersonPath(term))
	}
}

func addPeopleResults(req *web.Request, page *ui.Page, people []apiv1.FoundPerson) {
	if len(people) == 0 {
		return
	}
	table := page.AddTable("People", "", "User", "Customer", "Now", "Last seen")
	for _, person := range people {
		name := req.PersonCellAt(person.Name, person.Customer)
		if name.URL == "" && req.User.Instance != 0 {
			// The viewer is limited to one instance and has no link to the person's page, so link to the instance.
			name.URL = ui.Path("instances", req.User.Instance) + ui.QueryString("find", person.Name)
		}
		if person.DisplayName != "" {
			name.Text = person.DisplayName + " (" + person.Name + ")"
		}
		table.AddRow(name, customerCell(person.Customer), describeActivity(person),
			req.FormatTimeOr(person.LastSeen, ""))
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
	table := page.AddTable("Hosts", "", "Host", "Customer", "Used by")
	for _, host := range machines {
		var people ui.Phrase
		for i, name := range host.People {
			if i > 0 {
				people = people.Append(", ")
			}
			people = append(people, ui.Link{Text: name, URL: req.PersonCellAt(name, host.Customer).URL})
		}
		table.AddRow(req.LinkCellIf(roles.MayListSeats, host.Name, "/seats"+ui.QueryString("find", host.Name)),
			customerCell(host.Customer), people.Cell())
	}
}

func addResourceResults(page *ui.Page, resources []apiv1.FoundResource) {
	if len(resources) == 0 {
		return
	}
	table := page.AddTable("Shared resources", "", "Resource", "Pool", "Found by")
	for _, x := range resources {
		name := ui.Cell{Text: x.Name, URL: ui.Path("pools", x.Pool, "resources", x.Name)}
		table.AddRow(name, ui.NameCell("pools", x.Pool), x.Match)
	}
}

func customerCell(id string) ui.Cell {
	if id == "" {
		return ui.Cell{}
	}
	return ui.NameCell("customers", id)
}

func addNameResults(page *ui.Page, kind string, list []string, pathOf func(name string) string) {
	if len(list) == 0 {
		return
	}
	table := page.AddTable(kind+"s", "", kind)
	table.HalfWidth = true
	for _, name := range list {
		table.AddRow(ui.Cell{Text: name, URL: pathOf(name)})
	}
}

// addReportResults copies the rows that match from the page that lists the reports.
func addReportResults(page, index *ui.Page, pattern names.Pattern) {
	for _, section := range index.Sections {
		rows := ui.Filter(section.Rows, func(row []ui.Cell) bool {
			return pattern.Matches("reports " + strings.Join(ui.Map(row, ui.Cell.PlainText), " "))
		})
		if len(rows) > 0 {
			page.AddTable("Reports", "", section.Head...).Rows = rows
		}
	}
}
