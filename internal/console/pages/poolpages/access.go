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
	base := ui.Path("pools", pool.Definition.Name)
	if noun.TrustsClientGroups(definition) && len(noun.GroupsOf(definition)) > 0 {
		page.AddNote("warn", nil, "This pool trusts the groups sent by clients, so anybody can claim to be in a group.")
	}
	addCheckoutTest(req, page, definition)

	table := page.AddTable("Allow and exclude lists", "", "Applies to", "Allowed", "Excluded", "")
	table.Lead = accessRuleHelp
	table.Actions = slices.Concat(
		req.LinksIf(roles.MayManagePools, ui.Link{Text: "Logins and groups", URL: base + "/trust"}),
		req.LinksIf(roles.MayReadGroups, ui.Link{Text: "Groups", URL: "/groups"}))
	addRuleRow := func(name, product, parameter string, restriction *apiv1.Restriction) {
		restriction = cmp.Or(restriction, new(apiv1.Restriction))
		fallback := "same as the pool"
		if product == "" {
			fallback = "everybody"
		}
		editLink := ui.Link{
			Text:    "Edit",
			URL:     base + "/access/change" + ui.QueryString(parameter, product),
			Subject: name,
		}
		table.AddRow(name, cmp.Or(humanize.JoinNonEmpty(", ", noun.Included(restriction)...),
			fallback),
			humanize.JoinNonEmpty(", ", noun.Excluded(restriction)...), req.LinksIf(roles.MayManagePools, editLink))
	}
	addRuleRow("the whole pool", "", "product", definition.Restriction)

	reservationTable := page.AddTable("Reserved seats", "No seats are reserved.", noun.ReservationColumns.Titles("")...)
	reservationTable.Actions = req.LinksIf(roles.MayManagePools, ui.Link{Text: "Reserve seats", URL: base + "/reserve"})
	for _, name := range ui.SortedKeys(definition.Products) {
		product := definition.Products[name]
		addRuleRow(name, name, "product", product.Restriction)
		if product.MaxCheckoutDays > 0 || product.BorrowRestriction != nil {
			addRuleRow("borrowing "+name, name, "borrow", product.BorrowRestriction)
		}
	}
	for _, reservation := range noun.ReservationsOf(*pool) {
		query := ui.QueryString("product", reservation.Product, "name", reservation.Name)
		edit := ui.Link{Text: "Edit", URL: base + "/reserve" + query, Subject: reservation.Name}
		actions := req.LinksIf(roles.MayManagePools, edit)
		req.AddRow(reservationTable, noun.ReservationColumns.Values(reservation, actions))
	}
	addLimitTable(req, page, *pool)
	return nil
}

// addCheckoutTest adds a filter that tests whether somebody would get a seat, without checking one out.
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

// AccessForm edits who may use a pool, or use or borrow one of its products.
func AccessForm(req *web.Request) (*ui.Form, error) {
	pool, err := poolInPath(req)
	if err != nil {
		return nil, err
	}
	definition := &pool.Definition
	name := cmp.Or(req.Query.Get("borrow"), req.Query.Get("product"))
	product, forProduct := definition.Products[name]
	target := &definition.Restriction
	borrow := req.Query.Get("borrow") != ""
	if forProduct {
		target = &product.Restriction
		if borrow {
			target = &product.BorrowRestriction
		}
	} else if name != "" {
		return nil, ui.ErrNoPage
	}
	restriction := cmp.Or(*target, new(apiv1.Restriction))
	titlePrefix := "Who may use "
	if borrow {
		titlePrefix = "Who may borrow "
	}

	form := &ui.Form{
		Title: titlePrefix + humanize.JoinNonEmpty(" of ", name, "pool "+definition.Name),
		Lead:  accessRuleHelp + " Enter one entry per line.",
		Back:  ui.Path("pools", definition.Name, "access"),
	}
	req.AddInputs(form, noun.RestrictionFields, restriction)
	return saveOnSubmit(req, form, pool, func() error {
		*target = restriction
		if forProduct {
			definition.Products[name] = product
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
	old := definition.Products[productName]
	i := slices.IndexFunc(old.Reservations, func(r apiv1.Reservation) bool { return r.Name == req.Query.Get("name") })
	isNew := i < 0
	if !isNew {
		reservation = old.Reservations[i]
	} else {
		form.AddSelect("product", "Product", &productName, ui.SortedKeys(definition.Products)...)
	}
	form.AddName("name", "Reservation name", &reservation.Name)
	label := "Units"
	if pool.Units == "" {
		label = "Seats"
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
