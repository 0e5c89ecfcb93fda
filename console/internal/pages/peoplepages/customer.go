package peoplepages

import (
	"strings"

	"github.com/licet/licet/admin/remote"
	"github.com/licet/licet/admin/ui"
	"github.com/licet/licet/client"
	"github.com/licet/licet/console/internal/web"
	"github.com/licet/licet/fsm/person"
	"github.com/licet/licet/fsm/roles"
)

// The same login is a different person at each hosted customer (rule M7). The parameter "customer" says which one a
// page or form is about, and the parameter "everywhere" that the user has chosen all of them.

const everywhere = "?everywhere=true"

// selectCustomer makes the API calls about people apply to the customer in the query, and returns that customer.
func selectCustomer(req *web.Request) string {
	customer := req.Query.Get("customer")
	req.Ctx = client.WithCustomer(req.Ctx, customer)
	return customer
}

// isUndecided reports whether a name may mean different people, of whom the user has chosen none.
func isUndecided(req *web.Request, name string) bool {
	hasChosen := req.Query.Get("customer") != "" || req.Query.Has("everywhere")
	return !hasChosen && !person.IsAddress(name) && req.HostsCustomers()
}

// customerChoice asks which customer's person is meant.
func customerChoice(req *web.Request, name string, customers []string) *ui.Page {
	page := &ui.Page{
		Title:  "Which customer's " + name + " do you mean?",
		Lead:   "The same login is a different person at each customer.",
		Filter: &ui.Form{Button: "Continue"},
	}
	page.Filter.AddText("customer", "Customer", new(string))

	table := page.AddTable("Customers who have used this login recently", "None that licet knows of.", "Customer")
	for _, id := range customers {
		table.AddRow(ui.Cell{Text: id, URL: req.URLWith("customer", id)})
	}
	path := req.HTTP.URL.EscapedPath()
	table.Actions = ui.LinkTo("The whole cluster", path+everywhere)
	// The choice works without this link, so an error doesn't matter.
	if settings, err := req.Client.Settings(req.Ctx, remote.LocalRead); err == nil && settings.Value.LoginDomain != "" {
		address := person.Domain(settings.Value.LoginDomain).Address(name)
		_, action, _ := strings.Cut(strings.TrimPrefix(path, "/people/"), "/")
		target := strings.TrimSuffix(ui.PersonPath(address)+"/"+action, "/")
		table.Actions = append(ui.LinkTo("Your own "+address, target), table.Actions...)
	}
	return page
}

// AtCustomer makes a form about a person apply to one hosted customer. For a login, it first asks which is meant.
func AtCustomer(build func(*web.Request) (*ui.Form, error)) func(*web.Request) (*ui.Form, error) {
	return func(req *web.Request) (*ui.Form, error) {
		if name := req.HTTP.PathValue("name"); isUndecided(req, name) {
			summary, err := req.Read(req.Client.PersonSummary, client.PersonQuery{Name: name})
			if err != nil {
				return nil, err
			}
			req.Render(customerChoice(req, name, summary.Customers))
			return nil, nil
		}

		customer := selectCustomer(req)
		form, err := build(req)
		if err == nil && customer != "" {
			form.Lead = "This applies only to customer " + customer + ". " + form.Lead
			form.Back += customerQuery(customer)
		} else if err == nil && req.Query.Has("everywhere") {
			form.Back += everywhere
		}
		return form, err
	}
}

// customerQuery returns the query that selects a customer, or "" for none.
func customerQuery(customer string) string {
	if customer == "" {
		return ""
	}
	return ui.QueryString("customer", customer)
}

// auditLinksAtCustomer links to the person's entries in the customer's pools. The audit trail has no filter for a
// customer.
func (v *personView) auditLinksAtCustomer() (links []ui.Link) {
	pools, _ := v.AllPools(client.OfCustomer(v.customer)) // the page is useful without these links
	for _, pool := range pools[:min(len(pools), web.MaxNotes)] {
		text, name := "View in the audit trail", pool.Definition.Name
		if len(pools) > 1 {
			text += " of " + name
		}
		links = append(links, v.LinkIf(roles.MayRead, text, "/audit"+ui.QueryString("user", v.Name, "pool", name))...)
	}
	return links
}

// noteCustomers says whose user the person is.
func (v *personView) noteCustomers() {
	var links ui.Cell
	for _, id := range v.Customers {
		links.AddLink(id, ui.Path("customers", id))
	}
	if v.customer != "" && len(v.Customers) == 0 {
		links.AddLink(v.customer, ui.Path("customers", v.customer))
	}
	if len(links.Parts) == 0 {
		return
	}

	links.Parts = append(links.Parts, ui.Link{Text: "."})
	note := ui.Note{Level: "ok", Text: "This page is about the user at ", Parts: links.Parts}
	if v.customer != "" && v.HasRight(roles.MayRead) {
		note.Actions = ui.LinkTo("View this name at all customers", ui.PersonPath(v.Name)+everywhere)
	}
	v.page.Notes = append(v.page.Notes, note)
}
