package poolpages

import (
	"cmp"
	"slices"
	"strings"

	"github.com/licet/licet/admin/remote"
	"github.com/licet/licet/admin/ui"
	"github.com/licet/licet/admin/wording"
	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/console/internal/web"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
)

const accessRuleHelp = "An exclusion overrides an allow rule, but a rule for an address overrides a rule for " +
	"its domain. As soon as you allow anybody, everybody else is excluded. " +
	"*.acme.example matches the subdomains of acme.example."

// AccessTab shows a pool's access rules, reservations and limits.
func AccessTab(req *web.Request, page *ui.Page, pool *apiv1.Pool) error {
	definition := pool.Definition
	if noun.TrustsClientGroups(definition) && len(noun.GroupsOf(definition)) > 0 {
		page.AddNote("warn", nil, "This pool trusts the groups sent by clients, so anybody can claim to be in a group.")
	}
	addCheckoutTest(req, page, definition)
	addAccessRuleTable(req, page, definition)
	addGuestTable(req, page, definition)

	base := ui.Path("pools", definition.Name)
	table := page.AddTable("Reserved seats", "No seats are reserved.", noun.ReservationColumns.Titles("")...)
	table.Actions = req.LinkIf(roles.MayManagePools, "Reserve seats", base+"/reserve")
	for _, reservation := range noun.ReservationsOf(*pool) {
		query := ui.QueryString("product", reservation.Product, "name", reservation.Name)
		edit := ui.Link{Text: "Edit", URL: base + "/reserve" + query, Subject: reservation.Name}
		req.AddRow(table, noun.ReservationColumns.Values(reservation, req.LinksIf(roles.MayManagePools, edit)))
	}

	table = page.AddTable("Limits", "There are no limits, so one user can check out all seats.",
		noun.SeatLimitColumns.Titles("")...)
	table.Actions = req.LinkIf(roles.MayManagePools, "Add a limit", base+"/limit")
	uses, _ := req.Read(req.Client.PoolLimitUse, definition.Name) // after an error, the column stays empty
	for _, limit := range noun.LimitsOf(*pool, uses) {
		edit := ui.Link{Text: "Edit", URL: base + "/limit" + ui.QueryString("name", limit.Name), Subject: limit.Name}
		req.AddRow(table, noun.SeatLimitColumns.Values(limit, req.LinksIf(roles.MayManagePools, edit)))
	}
	return nil
}

// addAccessRuleTable shows who may use the pool, who may use each product, and who may borrow it.
func addAccessRuleTable(req *web.Request, page *ui.Page, definition apiv1.PoolDefinition) {
	base := ui.Path("pools", definition.Name)
	table := page.AddTable("Allow and exclude lists", "", "Applies to", "Allowed", "Excluded", "")
	table.Lead = accessRuleHelp
	table.Actions = slices.Concat(
		req.LinkIf(roles.MayManagePools, "Add a guest", base+"/guest"),
		req.LinkIf(roles.MayManagePools, "Logins and groups", base+"/trust"),
		req.LinkIf(roles.MayReadGroups, "Groups", "/groups"))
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

// addCheckoutTest adds a form that tests whether somebody would get a seat, without checking one out.
func addCheckoutTest(req *web.Request, page *ui.Page, definition apiv1.PoolDefinition) {
	checkout := apiv1.Checkout{Pool: definition.Name}
	var group, ip string
	form := &ui.Form{Title: "Test a checkout", Button: "Would they get a seat?"}
	form.AddText("user", "User", &checkout.User)
	form.AddSelect("product", "Product", &checkout.Product, ui.SortedKeys(definition.Products)...)
	form.AddText("project", "Project, if any", &checkout.Project)
	form.AddText("client", "Host, if it matters", &checkout.Client)
	form.AddText("address", "IP address, if not yours", &ip)
	form.AddNumber("borrow_days", "Days to borrow, if any", &checkout.BorrowDays)
	if noun.TrustsClientGroups(definition) {
		form.AddText("groups", "Group, if any", &group).Options = req.GroupNames()
	}
	page.Filter = form
	if !form.ParseQuery(req.Query) || checkout.User == "" {
		return
	}
	checkout.Groups = splitGroups(group)
	checkout.Client = cmp.Or(checkout.Client, "any-machine")
	options := []client.ReadOption{remote.LocalRead, client.WithUsersToken()}
	if ip != "" {
		options = append(options, client.FromAddress(ip))
	}
	resp, err := req.Client.Explain(req.Ctx, checkout, options...)
	switch {
	case err != nil:
		form.ShowError(err)
	case resp.Value.Ticket != nil:
		page.AddNote("warn", nil, "%s", noun.DescribeOwnTicket(*resp.Value.Ticket))
		for _, condition := range resp.Value.WaitsFor {
			page.AddNote("warn", nil, "%s", condition.Detail)
		}
	case resp.Value.Granted:
		page.AddNote("ok", nil, "Yes, %s would get a seat of %s%s.",
			checkout.User, checkout.Product, noun.UnlessDenyingTokens(resp.Value))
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
func AccessForm(req *web.Request, pool *apiv1.Pool) (*ui.Form, error) {
	definition := &pool.Definition
	name := cmp.Or(req.Query.Get("borrow"), req.Query.Get("product"))
	product, forProduct := definition.Products[name]
	if name != "" && !forProduct {
		return nil, ui.ErrNoPage
	}
	restriction := &definition.Restriction
	titlePrefix := "Who may use "
	switch {
	case req.Query.Get("borrow") != "":
		restriction = &product.BorrowRestriction
		titlePrefix = "Who may borrow "
	case forProduct:
		restriction = &product.Restriction
	}
	*restriction = cmp.Or(*restriction, new(apiv1.Restriction))

	form := ui.NewForm(titlePrefix+humanize.JoinNonEmpty(" of ", name, "pool "+definition.Name), "Save",
		ui.Path("pools", definition.Name, "access"))
	form.Lead = accessRuleHelp + " Enter one entry per line."
	req.AddInputs(form, noun.RestrictionFields, *restriction)
	return saveOnSubmit(req, form, pool, func() error {
		if forProduct {
			definition.Products[name] = product
		}
		return nil
	}), nil
}

// ReservationForm adds, edits or removes a reservation.
func ReservationForm(req *web.Request, pool *apiv1.Pool) (*ui.Form, error) {
	definition := &pool.Definition
	productName := req.Query.Get("product")
	reservation := apiv1.Reservation{}
	form := ui.NewForm("Reserve seats in pool "+definition.Name, "Save", ui.Path("pools", definition.Name, "access"))
	form.Lead = "Nobody else gets these seats, even while they are free."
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
	seats := form.AddNumber("seats", label, &reservation.Seats).Require()
	if !isNew {
		seats.Hint = "Enter 0 to remove the reservation."
	}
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
		if name := strings.TrimSpace(name); name != "" {
			groups = append(groups, name)
		}
	}
	return groups
}

// LimitForm adds, edits or removes a limit.
func LimitForm(req *web.Request, pool *apiv1.Pool) (*ui.Form, error) {
	// These labels can't clash with real values, which have no spaces.
	const allProducts, together = "all products", "all together"
	definition := &pool.Definition
	limit := apiv1.SeatLimit{Each: pools.EachPerson}
	i := slices.IndexFunc(definition.Limits, func(l apiv1.SeatLimit) bool { return l.Name == req.Query.Get("name") })
	isNew := i < 0
	if !isNew {
		limit = definition.Limits[i]
	}
	product := cmp.Or(limit.Product, allProducts)
	countedPer := cmp.Or(limit.Each, together)
	form := ui.NewForm("Limit seats in pool "+definition.Name, "Save", ui.Path("pools", definition.Name, "access"))
	form.Lead = "If you don't list anybody, the limit applies to everybody."
	form.AddName("name", "Limit name", &limit.Name)
	maximum := form.AddNumber("seats", "Maximum "+noun.UnitName(*pool)+"s", &limit.Seats)
	form.AddNumber("uses", "Uses a month", &limit.Uses).Hint = "For a counted product, fill in only this number."
	if !isNew {
		maximum.Hint = "Enter 0 to remove the limit."
	}
	form.AddSelect("product", "Product", &product,
		append([]string{allProducts}, ui.SortedKeys(definition.Products)...)...)
	form.AddSelect("each", "Counted per", &countedPer, pools.EachPerson, pools.EachMachine, pools.EachGroup, together)
	req.AddInputs(form, noun.SeatLimitFields, &limit)
	return saveOnSubmit(req, form, pool, func() error {
		limit.Product = ""
		if product != allProducts {
			limit.Product = product
		}
		limit.Each = ""
		if countedPer != together {
			limit.Each = countedPer
		}
		switch {
		case isNew:
			definition.Limits = insertSeatLimit(definition.Limits, limit)
		case limit.Seats+limit.Uses == 0:
			definition.Limits = slices.Delete(definition.Limits, i, i+1)
		default:
			definition.Limits[i] = limit
		}
		return nil
	}), nil
}

// insertSeatLimit adds a limit before any limit for everybody, because the first limit that matches applies.
func insertSeatLimit(limits []apiv1.SeatLimit, added apiv1.SeatLimit) []apiv1.SeatLimit {
	position := slices.IndexFunc(limits, func(x apiv1.SeatLimit) bool {
		return len(x.Users)+len(x.Domains)+len(x.Groups)+len(x.Machines)+len(x.Networks) == 0
	})
	if position < 0 {
		position = len(limits)
	}
	return slices.Insert(limits, position, added)
}

// TrustForm edits how a pool matches logins, and whether it trusts the groups that clients send (rules W1, W2).
func TrustForm(req *web.Request, pool *apiv1.Pool) (*ui.Form, error) {
	definition := &pool.Definition
	trusts := noun.TrustsClientGroups(pool.Definition)
	form := ui.NewForm("Logins and groups in pool "+definition.Name, "Save",
		ui.Path("pools", definition.Name, "access"))
	form.AddText("login_domain", "Login domain", &definition.LoginDomain).
		SetHint("With acme.example, the login ann counts as ann@acme.example. " +
			"If you leave this empty, ann matches any address that starts with ann@.")
	form.AddCheckbox("trust_caller_groups", wording.Label("trust_caller_groups"), &trusts).
		SetHint("Anybody can then claim to be in any group.")
	return saveOnSubmit(req, form, pool, func() error {
		definition.TrustCallerGroups = &trusts
		return nil
	}), nil
}
