package poolpages

import (
	"net/http"

	"github.com/licet/licet/admin/pooldef"
	"github.com/licet/licet/admin/ui"
	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/console/internal/web"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/input/names"
)

// GuestForm lets one user have one product of a pool. It leads on to the form that ends their access on a date.
func GuestForm(req *web.Request, pool *apiv1.Pool) (*ui.Form, error) {
	definition := &pool.Definition
	form := ui.NewForm("Add a guest to pool "+definition.Name, "Save", ui.Path("pools", definition.Name, "access"))
	form.Lead = "A guest, such as a contractor, may use only one product of the pool, whatever the pool gets later. " +
		"Nobody else's access changes."
	setsDate := req.HasRight(roles.MayBlockPeople)
	if setsDate {
		form.Lead += " In the next step, you can choose when their access ends."
	}
	var user, product string
	form.AddText("user", "Login or e-mail address", &user).Require()
	form.AddSelect("product", "Product", &product, ui.SortedKeys(definition.Products)...).Require()
	return saveOnSubmit(req, form, pool, func() error {
		user = names.Key(user)
		if setsDate {
			form.SuccessURL = ui.PersonPath(user) + "/end"
		}
		if err := pooldef.AddGuest(definition, user, product); err != nil {
			return ui.Errorf(http.StatusConflict, "The guest can't be added: %v.", err)
		}
		return nil
	}), nil
}

// addGuestTable lists a pool's guests, if it has any.
func addGuestTable(req *web.Request, page *ui.Page, definition apiv1.PoolDefinition) {
	if len(definition.Guests) == 0 {
		return
	}
	table := page.AddTable("Guests", "", "Guest", "May use only", "")
	for _, x := range definition.Guests {
		for _, user := range x.Users {
			url := ui.Path("pools", definition.Name, "guest", "remove") + ui.QueryString("user", user)
			remove := ui.Link{Text: "Remove", URL: url, Subject: user + " of " + x.Product}
			table.AddRow(user, x.Product, req.LinksIf(roles.MayManagePools, remove))
		}
	}
}

// RemoveGuestForm makes a guest an ordinary user again.
func RemoveGuestForm(req *web.Request, pool *apiv1.Pool) (*ui.Form, error) {
	name, user := pool.Definition.Name, req.Query.Get("user")
	form := ui.NewForm("Remove a guest from pool "+name, "Save", ui.Path("pools", name, "access"))
	form.Lead = "The pool's allow and exclude lists then decide which products they may use."
	form.AddText("user", "Login or e-mail address", &user).Require()
	return saveOnSubmit(req, form, pool, func() error {
		if !pooldef.RemoveGuest(&pool.Definition, names.Key(user)) {
			return ui.FieldError("user", "Pool %s has no such guest.", name)
		}
		return nil
	}), nil
}
