package poolpages

import (
	"cmp"
	"slices"
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/console/ui"
	"github.com/licet/licet/internal/console/web"
	"github.com/licet/licet/internal/console/wording"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
)

const accessRuleHelp = "An exclusion overrides an allow rule, but a rule for an address overrides a rule for " +
	"its domain. " +
	"As soon as you allow anybody, everybody else is excluded. *.acme.example matches the subdomains of acme.example."

// AccessTab shows a pool's access rules, reservations and limits.
func AccessTab(req *web.Request, page *ui.Page, pool *apiv1.Pool) error {
	definition := pool.Definition
	if noun.TrustsClientGroups(definition) && len(noun.GroupsOf(definition)) > 0 {
		page.AddNote("warn", nil, "This pool trusts the groups sent by clients, so anybody can claim to be in a group.")
	}
	addCheckoutTest(req, page, definition)
	addAccessRuleTable(req, page, definition)
	addReservedSeatsTable(req, page, pool)
	addLimitTable(req, page, *pool)
	return nil
}

// addAccessRuleTable shows who may use the pool, who may use each product, and who may borrow it.
func addAccessRuleTable(req *web.Request, page *ui.Page, definition apiv1.PoolDefinition) {
	base := ui.Path("pools", definition.Name)
	table := page.AddTable("Allow and exclude lists", "", "Applies to", "Allowed", "Excluded", "")
	table.Lead = accessRuleHelp
	table.Actions = slices.Concat(
		req.LinksIf(roles.MayManagePools, ui.Link{Text: "Logins and groups", URL: base + "/trust"}),
		req.LinksIf(roles.MayReadGroups, ui.Link{Text: "Groups", URL: "/groups"}))
	// editQuery tells AccessForm which rule to edit. defaultAllowed is shown if the rule has no allow list.
	addRuleRow := func(label, editQuery, defaultAllowed string, restriction *apiv1.Restriction) {
		restriction = cmp.Or(restriction, new(apiv1.Restriction))
		edit := ui.Link{Text: "Edit", URL: base + "/access/change" + editQuery, Subject: label}
		allowed := cmp.Or(humanize.JoinNonEmpty(", ", noun.Included(restriction)...), defaultAllowed)
		excluded := humanize.JoinNonEmpty(", ", noun.Excluded(restriction)...)
		table.AddRow(label, allowed, excluded, req.LinksIf(roles.MayManagePools, edit))
	}
	addRuleRow("the whole pool", ui.QueryString("product", ""), "everybody", definition.Restriction)
	for _, name := range ui.SortedKeys(definition.Products) {
		product := definition.Products[name]
		addRuleRow(name, ui.QueryString("product", name), "same as the pool", product.Restriction)
		if product.MaxCheckoutDays > 0 || product.BorrowRestriction != nil {
			addRuleRow("borrowing "+name, ui.QueryString("borrow", name), "same as the pool", product.BorrowRestriction)
		}
	}
}

func addReservedSeatsTable(req *web.Request, page *ui.Page, pool *apiv1.Pool) {
	base := ui.Path("pools", pool.Definition.Name)
	table := page.AddTable("Reserved seats", "No seats are reserved.", noun.ReservationColumns.Titles("")...)
	table.Actions = req.LinksIf(roles.MayManagePools, ui.Link{Text: "Reserve seats", URL: base + "/reserve"})
	for _, reservation := range noun.ReservationsOf(*pool) {
		query := ui.QueryString("product", reservation.Product, "name", reservation.Name)
		edit := ui.Link{Text: "Edit", URL: base + "/reserve" + query, Subject: reservation.Name}
		actions := req.LinksIf(roles.MayManagePools, edit)
		req.AddRow(table, noun.ReservationColumns.Values(reservation, actions))
	}
}

// addCheckoutTest adds a form that tests whether somebody would get a seat, without checking one out.
func addCheckoutTest(req *web.Request, page *ui.Page, definition apiv1.PoolDefinition) {
	checkout := apiv1.Checkout{Pool: definition.Name}
	group := ""
	ip := ""
	form := &ui.Form{Title: "Test a checkout", Button: "Would they get a seat?"}
	form.AddText("user", "User", &checkout.User)
	form.AddSelect("product", "Product", &checkout.Product, ui.SortedKeys(definition.Products)...)
	form.AddText("project", "Project, if any", &checkout.Project)
	form.AddText("client", "Host, if it matters", &checkout.Client)
	form.AddText("address", "IP address, if not yours", &ip)
	ui.AddNumber(form, "borrow_days", "Days to borrow, if any", &checkout.BorrowDays)
	if noun.TrustsClientGroups(definition) {
		form.AddText("groups", "Group, if any", &group)
	}
	page.Filter = form
	if !form.ParseQuery(req.Query) || checkout.User == "" {
		return
	}
	checkout.Groups = splitGroups(group)
	checkout.Client = cmp.Or(checkout.Client, "any-machine")
	options := []client.ReadOption{web.LocalRead}
	if ip != "" {
		options = append(options, client.FromAddress(ip))
	}
	resp, err := req.Client.Explain(req.Ctx, checkout, options...)
	switch {
	case err != nil:
		form.ShowError(err)
	case resp.Value.Granted:
		page.AddNote("ok", nil, "Yes, %s would get a seat of %s.", checkout.User, checkout.Product)
	default:
		for _, condition := range resp.Value.Conditions {
			if condition.Outcome == apiv1.ConditionOutcomeFails {
				denial := wording.Denial{Code: condition.Code, Detail: condition.Detail, Facts: condition.Facts}
				page.AddNote("fail", nil, "No, %s wouldn't get a seat of %s. %s",
					checkout.User, checkout.Product, wording.RewordDetail(req, denial))
			}
		}
	}
}

// AccessForm edits who may use a pool. With the query ?product=NAME it edits who may use that product instead, and
// with ?borrow=NAME who may borrow it.
func AccessForm(req *web.Request) (*ui.Form, error) {
	pool, err := poolInPath(req)
	if err != nil {
		return nil, err
	}
	definition := &pool.Definition
	name := cmp.Or(req.Query.Get("borrow"), req.Query.Get("product"))
	product, forProduct := definition.Products[name]
	if name != "" && !forProduct {
		return nil, ui.ErrNoPage
	}
	borrow := req.Query.Get("borrow") != ""
	restriction := definition.Restriction
	titlePrefix := "Who may use "
	switch {
	case borrow:
		restriction = product.BorrowRestriction
		titlePrefix = "Who may borrow "
	case forProduct:
		restriction = product.Restriction
	}
	restriction = cmp.Or(restriction, new(apiv1.Restriction))

	form := &ui.Form{
		Title: titlePrefix + humanize.JoinNonEmpty(" of ", name, "pool "+definition.Name),
		Lead:  accessRuleHelp + " Enter one entry per line.",
		Back:  ui.Path("pools", definition.Name, "access"),
	}
	req.AddInputs(form, noun.RestrictionFields, restriction)
	return saveOnSubmit(req, form, pool, func() error {
		switch {
		case borrow:
			product.BorrowRestriction = restriction
			definition.Products[name] = product
		case forProduct:
			product.Restriction = restriction
			definition.Products[name] = product
		default:
			definition.Restriction = restriction
		}
		return nil
	}), nil
}

// ReservationForm adds, edits or removes a reservation.
func ReservationForm(req *web.Request) (*ui.Form, error) {
	pool, err := poolInPath(req)
	if err != nil {
		return nil, err
	}
	definition := &pool.Definition
	productName := req.Query.Get("product")
	reservation := apiv1.Reservation{}
	form := &ui.Form{
		Title: "Reserve seats in pool " + definition.Name,
		Lead:  "Nobody else gets these seats, even while they are free.",
		Back:  ui.Path("pools", definition.Name, "access"),
	}
	existing := definition.Products[productName].Reservations
	i := slices.IndexFunc(existing, func(r apiv1.Reservation) bool { return r.Name == req.Query.Get("name") })
	isNew := i < 0
	if isNew {
		form.AddSelect("product", "Product", &productName, ui.SortedKeys(definition.Products)...)
	} else {
		reservation = existing[i]
	}
	form.AddName("name", "Reservation name", &reservation.Name)
	label := "Seats"
	if pool.Units != "" { // the pool's size is counted in units, of which a seat can take several
		label = "Units"
	}
	hint := ""
	if !isNew {
		hint = "Enter 0 to remove the reservation."
	}
	ui.AddNumber(form, "seats", label, &reservation.Seats).Require().SetHint(hint)
	req.AddInputs(form, noun.ReservationFields, &reservation)
	return saveOnSubmit(req, form, pool, func() error {
		product := definition.Products[productName]
		switch {
		case isNew:
			product.Reservations = append(product.Reservations, reservation)
		case reservation.Seats == 0:
			product.Reservations = slices.Delete(product.Reservations, i, i+1)
		default:
			product.Reservations[i] = reservation
		}
		definition.Products[productName] = product
		return nil
	}), nil
}

// splitGroups splits a comma-separated list of groups.
func splitGroups(line string) (groups []string) {
	for name := range strings.SplitSeq(line, ",") {
		name = strings.TrimSpace(name)
		if name != "" {
			groups = append(groups, name)
		}
	}
	return groups
}
