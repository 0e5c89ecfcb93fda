package contractpages

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/licet/licet/admin/remote"
	"github.com/licet/licet/admin/ui"
	"github.com/licet/licet/admin/wording"
	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/console/internal/web"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
)

// customerView builds the page about a hosted customer, which is the vendor's support desk.
type customerView struct {
	*web.Request
	apiv1.Customer
	page *ui.Page
}

// CustomerPage shows whether a hosted customer can work, and what they have.
func CustomerPage(req *web.Request, customer apiv1.Customer) (*ui.Page, error) {
	details := customer.Details
	page := &ui.Page{
		Title:   customer.Name,
		Badges:  ui.Cell{Text: noun.CustomerState(customer).Words}.AsBadge().Badges,
		Callout: &ui.Callout{Level: "ok", Title: details.Summary},
		Actions: customerActions(req, customer),
		Live:    true,
	}
	page.Callout.Text = ui.FormatTimestamps(strings.Join(details.Problems, " "), req.FormatTime)
	if !details.CanWork {
		page.Callout.Level = "fail"
	} else if len(details.Problems) > 0 {
		page.Callout.Level = "warn"
	}
	if customer.State == apiv1.CustomerSuspended {
		page.AddNote("warn", nil, "Suspended since %s. %s", req.FormatTimeOr(customer.StateSince, ""),
			noun.ContactNote(customer))
	}

	view := &customerView{req, customer, page}
	view.addLicenses()
	view.addComputers()
	view.addAttempts()
	view.addKeys()
	view.addOrders()
	view.addSigningTasks()
	if err := addOpenRequests(req, page, details.Contracts); err != nil {
		return nil, err
	}
	return page, view.addFacts()
}

// addRow adds a row whose people link to their pages at this customer.
func (v *customerView) addRow(table *ui.Section, values []any) {
	for i, value := range values {
		if name, isPerson := value.(noun.Person); isPerson {
			values[i] = v.PersonCellAt(string(name), v.ID)
		}
	}
	v.AddRow(table, values)
}

func (v *customerView) addLicenses() {
	addBalances(v.Request, v.page, v.Details.Contracts...)
	columns := noun.LicenseColumns()
	table := v.page.AddTable("Licenses", "The customer has no seats.", columns.Titles()...)
	for _, license := range noun.LicensesOf(v.Details) {
		values := columns.Values(license)
		values[slices.Index(table.Head, "Contract")] = ui.NameCell("contracts", license.Contract.ID)
		v.AddRow(table, values)
	}
	v.Paginate(table)
}

func (v *customerView) addComputers() {
	columns := noun.ComputerColumns()
	table := v.page.AddTable("Computers", "No computer has a seat.", columns.Titles("")...)
	for _, lease := range v.Details.Leases {
		target := ui.Path("seats", lease.ID, "end") + ui.QueryString("customer", v.ID)
		free := ui.Link{Text: "Free the seat", URL: target, Subject: lease.Product + " on " + lease.Client}
		v.addRow(table, columns.Values(v.RedactLease(lease), v.LinksIf(roles.MayEndSeats, free)))
	}
	if slices.ContainsFunc(noun.LicensesOf(v.Details), noun.License.CountsMoves) && len(table.Rows) > 0 {
		table.Footnote = "Freeing an activated computer's seat takes one of the license's moves."
	}
	if v.Details.More {
		table.Lead = "This page has only some of the seats and denials. The customer's pools list them all."
	}
}

func (v *customerView) addAttempts() {
	columns := noun.AttemptColumns()
	table := v.page.AddTable("Failed attempts", "Nobody was denied a seat in the last 24 hours.", columns.Titles()...)
	table.FixedOrder = true
	for _, x := range noun.AttemptsOf(v.Details) {
		values := columns.Values(x)
		values[len(values)-1] = wording.ExplainDenial(v.Request,
			wording.Denial{Code: apiv1.Code(x.Code), Detail: x.Detail, Facts: x.Facts})
		v.addRow(table, values)
	}
}

func (v *customerView) addKeys() {
	if !v.HasRight(roles.MayReadTokens) {
		return
	}

	columns := noun.KeyColumns()
	table := v.page.AddTable("Keys", "The customer has no key.", columns.Titles("")...)
	newKey := ui.Path("customers", v.ID, "key")
	for _, key := range v.Details.Keys {
		id := humanize.FormatUint(key.ID)
		var replace []ui.Link
		if key.Revoked == nil {
			replace = v.LinksIf(roles.MayManageTokens,
				ui.Link{Text: "Replace", URL: newKey + ui.QueryString("replaces", id), Subject: "key " + id})
		}
		v.AddRow(table, columns.Values(key, replace))

		if v.Query.Get("key") == id && key.State == apiv1.TokenStateActive {
			v.page.AddNote("ok", nil, "You searched for key %s, which is valid.", id)
		} else if v.Query.Get("key") == id {
			v.page.AddNote("warn", nil, "You searched for key %s, which no longer works.", id)
		}
	}
	if v.State != apiv1.CustomerRemoved {
		table.Actions = v.LinkIf(roles.MayManageTokens, "Create another key", newKey)
	}
}

func (v *customerView) addOrders() {
	orders, columns := noun.OrdersOf(v.Details), noun.OrderColumns()
	if len(orders) == 0 {
		return
	}

	table := v.page.AddTable("Orders", "", columns.Titles()...)
	for _, order := range orders {
		v.AddRow(table, columns.Values(order))
	}
	v.Paginate(table)
}

func (v *customerView) addSigningTasks() {
	tasks := noun.SigningTasksOf(v.Customer, v.Now)
	if len(tasks) == 0 || !v.HasRight(roles.MaySell) {
		return
	}

	table := v.page.AddTable("Change a license", "", "To", "Run")
	table.Lead = "These changes need your signing key. Run the command in the directory that has vendor.key."
	table.FixedOrder = true
	for _, x := range tasks {
		table.AddRow(x.Task, ui.Cell{Parts: []ui.Link{{Text: x.Command, Command: true}}})
	}
	v.Paginate(table)
}

func (v *customerView) addFacts() error {
	pools, err := v.AllPools(client.OfCustomer(v.ID))
	var poolLinks, contractLinks ui.Cell
	for _, pool := range pools {
		poolLinks.AddLink(pool.Definition.Name, ui.Path("pools", pool.Definition.Name))
	}
	for _, contract := range v.Details.Contracts {
		contractLinks.AddLink(contract.ID, ui.Path("contracts", contract.ID))
	}
	fewerSeats := "hidden"
	if v.RecommendFewerSeats {
		fewerSeats = "allowed"
	}

	facts := v.page.AddTable("Details", "")
	facts.AddFact("Id", v.ID)
	facts.AddFact("Contact address", v.ContactAddress)
	facts.AddFact("Login domain", v.LoginDomain)
	facts.AddRow("Contracts", contractLinks)
	facts.AddRow("Pools", poolLinks)
	if v.Accounts > 0 {
		facts.AddRow("Named users active", noun.Usage{Used: v.Active, Size: v.Accounts}.WithoutBar())
	}
	facts.AddFact("Denials in 30 days", noun.FormatValue(v.Refusals))
	facts.AddFact("Recommendations to give up seats", fewerSeats)
	return err
}

// NewKeyForm gives a customer a new license key. With the parameter "replaces", it revokes that key in the same step.
func NewKeyForm(req *web.Request, customer apiv1.Customer) (*ui.Form, error) {
	creation := apiv1.TokenCreation{
		Name: "key", Role: apiv1.AccessRole(roles.Client), Customer: customer.ID, Pools: []string{roles.AllPools},
		LicenseKey: true, Replaces: req.QueryNumber("replaces"),
	}
	form := ui.NewConfirmation("Create another key for "+customer.Name+"?", "Create the key",
		ui.Path("customers", customer.ID))
	effect := "Their other keys keep working."
	if creation.Replaces != 0 {
		old, found := ui.Find(customer.Details.Keys, func(x apiv1.Token) bool { return x.ID == creation.Replaces })
		if !found {
			return nil, ui.ErrNoPage
		}
		creation.Pools, creation.User, creation.Groups = old.Pools, old.User, old.Groups
		creation.MaxLeases, creation.MaxTickets = &old.MaxLeases, &old.MaxTickets
		creation.MaxHeadStart = old.MaxHeadStart
		if old.State == apiv1.TokenStateActive {
			creation.Expires = old.Expires
		}
		form.Title, form.Button = fmt.Sprintf("Replace key %d of %s?", old.ID, customer.Name), "Replace the key"
		effect = "The old key stops working. An activated computer needs the new one before its offline days are over."
	}

	form.DryRun = func(ctx context.Context) ([]string, error) {
		_, err := req.Client.CreateToken(req.WithFormID(ctx, form), creation)
		return []string{cmp.Or(req.KeyWarning(), "licet shows you a new key to send to the customer."), effect}, err
	}
	form.Apply = func(ctx context.Context) (string, error) {
		key, err := remote.Value(req.Client.CreateToken(ctx, creation))
		if err != nil {
			return "", err
		}
		return "", req.ShowSecretOnce(form, web.Secret{
			Title: "The new key of " + customer.Name, Label: "License key", Value: key.LicenseKey, Desktops: key.Token,
			Lead: cmp.Or(req.KeyWarning(), "Send this key to the customer.") + " It won't be shown again.",
		})
	}
	return form, nil
}
