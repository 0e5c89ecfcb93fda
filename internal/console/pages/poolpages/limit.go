package poolpages

import (
	"cmp"
	"slices"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/internal/console/ui"
	"github.com/licet/licet/internal/console/web"
	"github.com/licet/licet/internal/display/noun"
)

// addLimitTable lists the limits on how many seats a user, host or group may hold.
func addLimitTable(req *web.Request, page *ui.Page, pool apiv1.Pool) {
	base := ui.Path("pools", pool.Definition.Name, "limit")
	table := page.AddTable("Limits", "There are no limits, so one user can check out all seats.",
		noun.SeatLimitColumns.Titles("")...)
	table.Actions = req.LinksIf(roles.MayManagePools, ui.Link{Text: "Add a limit", URL: base})
	for _, limit := range noun.LimitsOf(pool) {
		editLink := ui.Link{Text: "Edit", URL: base + ui.QueryString("name", limit.Name), Subject: limit.Name}
		req.AddRow(table, noun.SeatLimitColumns.Values(limit, req.LinksIf(roles.MayManagePools, editLink)))
	}
}

// LimitForm adds, edits or removes a limit.
func LimitForm(req *web.Request) (*ui.Form, error) {
	pool, err := poolInPath(req)
	if err != nil {
		return nil, err
	}
	// These labels can't clash with real values, which have no spaces.
	const allProducts, together = "all products", "all together"
	definition := &pool.Definition
	limit := apiv1.SeatLimit{Each: seats.EachPerson}
	i := slices.IndexFunc(definition.Limits, func(l apiv1.SeatLimit) bool { return l.Name == req.Query.Get("name") })
	isNew := i < 0
	if !isNew {
		limit = definition.Limits[i]
	}
	product := cmp.Or(limit.Product, allProducts)
	countedPer := cmp.Or(limit.Each, together)
	form := &ui.Form{
		Title: "Limit seats in pool " + definition.Name,
		Lead:  "If you don't list anybody, the limit applies to everybody.",
		Back:  ui.Path("pools", definition.Name, "access"),
	}
	form.AddName("name", "Limit name", &limit.Name)
	hint := ""
	if !isNew {
		hint = "Enter 0 to remove the limit."
	}
	ui.AddNumber(form, "seats", "Maximum "+noun.UnitName(*pool)+"s", &limit.Seats).Require().SetHint(hint)
	form.AddSelect("product", "Product", &product,
		append([]string{allProducts}, ui.SortedKeys(definition.Products)...)...)
	form.AddSelect("each", "Counted per", &countedPer, seats.EachPerson, seats.EachMachine, seats.EachGroup, together)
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
		case limit.Seats == 0:
			definition.Limits = slices.Delete(definition.Limits, i, i+1)
		default:
			definition.Limits[i] = limit
		}
		return nil
	}), nil
}

// insertSeatLimit adds a limit before any limit for everybody, because the first limit that matches applies.
func insertSeatLimit(limits []apiv1.SeatLimit, added apiv1.SeatLimit) []apiv1.SeatLimit {
	appliesToEverybody := func(limit apiv1.SeatLimit) bool {
		people := len(limit.Users) + len(limit.Domains) + len(limit.Groups)
		hosts := len(limit.Machines) + len(limit.Networks)
		return people+hosts == 0
	}
	position := slices.IndexFunc(limits, appliesToEverybody)
	if position < 0 {
		position = len(limits)
	}
	return slices.Insert(limits, position, added)
}

// TrustForm edits how a pool matches logins, and whether it trusts the groups that clients send (rules W1, W2).
func TrustForm(req *web.Request) (*ui.Form, error) {
	pool, err := poolInPath(req)
	if err != nil {
		return nil, err
	}
	definition := &pool.Definition
	trusts := noun.TrustsClientGroups(pool.Definition)
	form := &ui.Form{
		Title: "Logins and groups in pool " + definition.Name,
		Back:  ui.Path("pools", definition.Name, "access"),
	}
	form.AddText("login_domain", "Login domain", &definition.LoginDomain).
		SetHint("With acme.example, the login ann counts as ann@acme.example. " +
			"If you leave this empty, ann matches any address that starts with ann@.")
	form.AddCheckbox("trust_caller_groups", "Trust the groups sent by clients", &trusts).
		SetHint("Anybody can then claim to be in any group.")
	return saveOnSubmit(req, form, pool, func() error {
		definition.TrustCallerGroups = &trusts
		return nil
	}), nil
}
