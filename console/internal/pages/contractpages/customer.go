package contractpages

import (
	"context"
	"io"
	"time"

	"github.com/licet/licet/admin/remote"
	"github.com/licet/licet/admin/ui"
	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/console/internal/web"
	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/connection"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
)

// maxOverviewCustomers is how many customers a section of the overview lists.
const maxOverviewCustomers = 5

func newCustomerLinkIfAllowed(req *web.Request) []ui.Link {
	return req.LinkIf(roles.MayAdminister, "Add a customer", "/new/customer")
}

// CustomersPage lists the customers whose licenses a vendor hosts on this cluster.
func CustomersPage(req *web.Request) (*ui.Page, error) {
	if key := connection.FindKey(req.Query.Get("find")); key != "" {
		return redirectToOwner(req, key)
	}

	page := &ui.Page{
		Title:   "Customers",
		Lead:    "Customers who are due for renewal are listed first.",
		Actions: newCustomerLinkIfAllowed(req),
		Filter:  req.SearchFilter("Find a customer"),
	}
	// A search also finds the customers that were removed.
	options := []client.ReadOption{remote.LocalRead}
	empty := "You don't host any customers yet."
	if req.Query.Get("find") != "" {
		options = append(options, req.SearchOption(), client.WithRemoved())
		empty = "No customer matches your search."
	}

	table := page.AddTable("All customers", empty, noun.CustomerColumns().Titles()...)
	req.FillTable(table, "after", func(after string, limit int) (string, error) {
		list, err := remote.Value(req.Client.Customers(req.Ctx, after, limit, options...))
		for _, customer := range list.Customers {
			req.AddRow(table, noun.CustomerColumns().Values(customer)).URL = ui.Path("customers", customer.ID)
		}
		return list.Next, err
	})
	return page, nil
}

// redirectToOwner leads to the customer who has a key. It serves browsers without the console's script, which would
// have sent the key to the search.
func redirectToOwner(req *web.Request, key string) (*ui.Page, error) {
	req.Query.Del("find") // so that no link has it
	found, err := req.Read(req.Client.Find, key)
	if err != nil || len(found.Customers) == 0 {
		return &ui.Page{
			Title: "No customer has this key", Lead: "Check that it is complete.",
			Actions: ui.LinkTo("All customers", web.CustomersPath),
		}, err
	}
	x := found.Customers[0]
	return req.Redirect(ui.Path("customers", x.ID) + ui.QueryString("key", humanize.FormatUint(x.Key)))
}

// overviewSections are the sections of a hosting vendor's overview. Each has the customers of one of the API's filters.
var overviewSections = []struct {
	filter, title string
	// valueHeading and value define the middle column, which differs between the sections.
	valueHeading string
	value        func(*web.Request, apiv1.Customer) any
}{
	{"renewals", "Next renewals", "Valid until", dueDateCell},
	{"trials", "Trials that expire", "Valid until", dueDateCell},
	{"requests", "Requests for more seats", "Open requests", func(_ *web.Request, x apiv1.Customer) any {
		return x.OpenRequests
	}},
	{"suspended", "Suspended customers", "Since", func(req *web.Request, x apiv1.Customer) any {
		return req.FormatTimeOr(x.StateSince, "")
	}},
}

// AddDueCustomers adds the hosted customers who need attention to a vendor's overview.
func AddDueCustomers(req *web.Request, page *ui.Page) error {
	for i, section := range overviewSections {
		resp, err := req.Client.Customers(req.Ctx, "", maxOverviewCustomers,
			client.OnlyCustomers(section.filter), remote.LocalRead)
		if err != nil {
			return err
		}
		// The first section has the general links, so it appears even if it is empty.
		isFirstSection := i == 0
		if len(resp.Value.Customers) == 0 && !isFirstSection {
			continue
		}
		table := page.AddTable(section.title, "No customer has a paid contract to renew.",
			"Customer", ui.StateHeading, section.valueHeading, "Seats in use")
		table.FixedOrder = true
		table.HalfWidth = true
		for _, customer := range resp.Value.Customers {
			if isFirstSection && !customer.Due.Before(signed.Never) {
				continue // a perpetual license needs no renewal
			}
			name := ui.Cell{Text: customer.Name, URL: ui.Path("customers", customer.ID)}
			// Add up concurrent seats (Used of Seats) and named users (Active of Accounts).
			usage := noun.Usage{Used: customer.Used + customer.Active, Size: customer.Seats + customer.Accounts}
			table.AddRow(name, noun.CustomerState(customer), section.value(req, customer), usage.WithoutBar())
		}
		if isFirstSection || resp.Value.Next != "" {
			table.Actions = []ui.Link{{Text: "All customers", URL: web.CustomersPath, Subject: section.title}}
		}
		if isFirstSection {
			table.Actions = append(table.Actions, newCustomerLinkIfAllowed(req)...)
		}
	}
	return nil
}

// dueDateCell shows the last day before a customer must renew, and highlights a day that is near or past.
func dueDateCell(req *web.Request, customer apiv1.Customer) any {
	cell := ui.Cell{Text: humanize.LastDay(customer.Due)}
	switch timeLeft := customer.Due.Sub(req.Now); {
	case timeLeft < 0:
		cell.Level = "fail"
	case timeLeft < web.ExpiryWarningPeriod:
		cell.Level = "warn"
	}
	return cell
}

func customerActions(req *web.Request, customer apiv1.Customer) []ui.Link {
	linkIf := func(right roles.Right, text, verb string) []ui.Link {
		return req.LinkIf(right, text, ui.Path("customers", customer.ID, verb))
	}
	actions := linkIf(roles.MayAdminister, "Edit", "change")
	actions = append(actions, linkIf(roles.MayReadPeople, "Export the data", "export")...)
	switch customer.State {
	case apiv1.CustomerActive:
		actions = append(actions, linkIf(roles.MaySell, "Suspend", "suspend")...)
	case apiv1.CustomerSuspended:
		actions = append(actions, linkIf(roles.MaySell, "Resume", "resume")...)
	}
	return append(actions, linkIf(roles.MayAdminister, "Remove", "remove")...)
}

// addOpenRequests adds a table of the open license requests of some contracts, if there are any.
func addOpenRequests(req *web.Request, page *ui.Page, contracts []apiv1.Contract) error {
	var table *ui.Section
	closeText := closeLabel(req)
	for _, contract := range contracts {
		// A contract never has more requests than this, so one page is enough.
		query := client.NumberPage{Limit: accounts.MaxOpenRequests + accounts.MaxClosedRequests}
		resp, err := req.Client.LicenseRequests(req.Ctx, contract.ID, query, remote.LocalRead)
		if err != nil {
			return err
		}
		for _, request := range resp.Value.Requests {
			if request.State != "open" {
				continue
			}
			if table == nil {
				table = page.AddTable("Open requests", "", noun.RequestColumns.Titles("")...) // "" heads the links
			}
			req.AddRow(table, noun.RequestColumns.Values(request, closeLink(req, request, closeText)))
		}
	}
	return nil
}

// DownloadCustomer streams the same data as `licet customer export`.
func DownloadCustomer(req *web.Request) (*ui.Page, error) {
	req.ExtendDeadline(web.ReportTimeout)
	return req.StreamFile("customer.json", func(w io.Writer) (*client.Answer[struct{}], error) {
		return req.Client.ExportCustomer(req.Ctx, req.HTTP.PathValue("customer"), w, remote.LocalRead)
	})
}

// AddCustomerForm sets up a hosted customer from a signed contract, and shows their new tokens once.
func AddCustomerForm(req *web.Request) (*ui.Form, error) {
	var order apiv1.CustomerOrder

	form := ui.NewForm("Add a customer", "Add the customer", web.CustomersPath)
	form.Lead = "Choose the contract that you signed, or its renewal. A new customer gets a pool, a sign-in and a " +
		"connection file. A further order adds its seats to the customer's pool."
	readDocument := form.AddDocument(signed.ContractKinds(),
		apiv1.CodeRevisionStale, apiv1.CodeRevisionConflict, apiv1.CodeContractElsewhere, apiv1.CodeCustomerDiffers)
	form.AddCheckbox("existing", "This is an additional purchase by an existing customer", &order.Existing)
	form.AddText("person", "Company account of the customer's administrator", &order.Person).
		ShowErrors(apiv1.CodePersonHasRole).
		SetHint("If you leave this empty, the administrator signs in with a token.")
	form.BeginCollapsedGroup("Pool settings")
	form.AddText("pool", "Name", &order.Pool).ShowErrors(apiv1.CodePoolExists, apiv1.CodePoolNameTaken).
		SetHint("Leave empty to use the customer's pool, or to name a new one after the contract.")
	form.AddNumber("size", "Seats", &order.Size).LimitRange(1, signed.MaxQuantity).
		SetHint("Leave empty to use all of the contract's seats.")
	form.AddLastDay("valid_until", "Valid until", time.UTC, &order.ValidUntil).
		SetHint("The day ends at midnight UTC. If you leave this empty, a new pool expires with the contract.")
	form.AddCheckbox("fixed", "The customer can't change the pool's size or expiry date", &order.Fixed)
	add := func(ctx context.Context) (setup apiv1.CustomerSetup, err error) {
		if order.Document, err = readDocument(); err != nil {
			return setup, err
		}
		setup, err = remote.Value(req.Client.AddCustomer(ctx, order))
		if client.CodeOf(err) == apiv1.CodeCustomerExists {
			err = ui.FieldError("existing", "%s Tick this if they are the same company. "+
				"If not, sign the contract with a different customer name.", ui.AsAPIError(err).Detail)
		}
		return setup, err
	}

	form.DryRun = func(ctx context.Context) ([]string, error) {
		setup, err := add(ctx)
		return noun.DescribeSetup(setup, order, req.Now), err
	}

	form.Apply = func(ctx context.Context) (string, error) {
		setup, err := add(ctx)
		if err != nil {
			return "", err
		}
		secret := web.Secret{
			Title:    setup.Name + " was added",
			Label:    "Sign-in token for the customer's administrator",
			Value:    secretOf(setup.Administrator),
			Desktops: secretOf(setup.Desktops),
		}
		if secret.Value == "" && secret.Desktops == "" {
			// No token was created, so the first sentence of the preview is enough.
			return noun.DescribeSetup(setup, order, req.Now)[0], nil
		}
		secret.Lead = "Send this to the customer. If you lose it, add the same contract again."
		return "", req.ShowSecretOnce(form, secret)
	}
	return form, nil
}

func secretOf(token *apiv1.Token) string {
	if token == nil {
		return ""
	}
	return token.Token
}

// EditCustomerForm edits a hosted customer's name, contact address and options.
func EditCustomerForm(req *web.Request, initial apiv1.Customer) (*ui.Form, error) {
	customer := initial
	form := ui.NewForm("Edit customer "+customer.Name, "Save", ui.Path("customers", customer.ID))
	form.Revision = customer.Revision
	form.AddText("name", "Name", &customer.Name).Require().ShowErrors(apiv1.CodeCustomerNameTaken).
		SetHint("Further contracts can have this name, or the customer's id: " + customer.ID)
	form.AddText("contact_address", "Contact address", &customer.ContactAddress).
		SetHint("It receives the customer's notifications. Leave it empty to use the addresses in the contracts.")
	form.AddText("login_domain", "Login domain", &customer.LoginDomain).
		SetHint("With acme.example, the customer's login ann means ann@acme.example and nobody else.")
	form.AddCheckbox("recommend_fewer_seats", "Recommendations may suggest giving up seats",
		&customer.RecommendFewerSeats)
	form.Apply = func(ctx context.Context) (string, error) {
		change := apiv1.CustomerUpdate{Name: &customer.Name, RecommendFewerSeats: &customer.RecommendFewerSeats}
		// Send the address only if it was edited, because a saved address overrides the contracts' addresses.
		if customer.ContactAddress != initial.ContactAddress {
			change.ContactAddress = &customer.ContactAddress
		}
		if customer.LoginDomain != initial.LoginDomain {
			change.LoginDomain = &customer.LoginDomain
		}
		_, err := req.Client.UpdateCustomer(ctx, customer.ID, change)
		return "The customer was saved.", err
	}
	return form, nil
}

// SuspendCustomerForm denies a customer's checkouts and logins until further notice.
func SuspendCustomerForm(req *web.Request, customer apiv1.Customer) (*ui.Form, error) {
	var suspension apiv1.CustomerSuspension
	form := ui.NewForm("Suspend "+customer.Name+"?", "Suspend the customer", ui.Path("customers", customer.ID))
	form.Lead = "Checkouts and logins are denied until you resume the customer. " + noun.SuspensionNote
	form.AddText("contact", "Whom should the users contact?", &suspension.Contact).
		SetHint("For example, an e-mail address. If you leave this empty, they see the operators' address, " +
			"if there is one.")
	form.Apply = func(ctx context.Context) (string, error) {
		_, err := req.Client.SuspendCustomer(ctx, customer.ID, suspension)
		return customer.Name + " was suspended.", err
	}
	return form, nil
}

// ResumeCustomerForm ends a suspension.
func ResumeCustomerForm(req *web.Request, customer apiv1.Customer) (*ui.Form, error) {
	form := ui.NewForm("Resume "+customer.Name+"?", "Resume the customer", ui.Path("customers", customer.ID))
	form.Lead = "The customer's users can check out seats and log in again at once."
	form.Apply = func(ctx context.Context) (string, error) {
		_, err := req.Client.ResumeCustomer(ctx, customer.ID)
		return customer.Name + " was resumed.", err
	}
	return form, nil
}

// RemoveCustomerForm deletes a customer and their data.
func RemoveCustomerForm(req *web.Request, customer apiv1.Customer) (*ui.Form, error) {
	form := ui.NewConfirmation("Remove "+customer.Name+"?", "Remove the customer", ui.Path("customers", customer.ID))
	form.Lead = "You can't undo this, so export the customer's data first."

	form.PreviewAndApply(customer.Name+" was removed.", func(ctx context.Context) ([]string, error) {
		resp, err := req.Client.RemoveCustomer(ctx, customer.ID)
		if err != nil {
			return nil, err
		}
		lines := []string{"licet deletes " + noun.DescribeRemoval(resp.Value) + "."}
		for _, remainder := range resp.Value.Remains {
			lines = append(lines, "What remains: "+remainder.What+". "+remainder.Why)
		}
		return lines, nil
	})
	return form, nil
}
