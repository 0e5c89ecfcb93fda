package poolpages

import (
	"cmp"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/console/ui"
	"github.com/licet/licet/internal/console/web"
	"github.com/licet/licet/internal/console/wording"
)

// ChoicePage shows which pool a program would get a seat from if it named only its product (rule
// K8). It takes no seat.
func ChoicePage(req *web.Request) (*ui.Page, error) {
	allLink := ui.Link{Text: "All pools", URL: "/pools"}
	page := &ui.Page{
		Title: "Which pool serves a product?", Actions: req.LinksIf(roles.MayList, allLink),
		Lead: "A program that doesn't specify a pool gets its seat from the first pool with a free one. " +
			"To change the order, edit the pools.",
	}
	checkout := apiv1.Checkout{Client: "any-machine"}
	groups := ""
	form := &ui.Form{Button: "Show the pools"}
	form.AddText("product", "Product", &checkout.Product)
	form.AddText("user", "User", &checkout.User)
	form.AddText("vendor", "Vendor, if ambiguous", &checkout.Vendor)
	form.AddText("project", "Project, if any", &checkout.Project)
	form.AddText("groups", "Group, if any", &groups)
	page.Filter = form
	if !form.ParseQuery(req.Query) || checkout.Product == "" {
		return page, nil
	}
	checkout.User = cmp.Or(checkout.User, "anybody")
	checkout.Groups = splitGroups(groups)
	resp, err := req.Client.Explain(req.Ctx, checkout, web.LocalRead)
	if err != nil {
		form.ShowError(err)
		return page, nil
	}
	if resp.Value.Granted {
		page.AddNote("ok", nil, "Yes, %s would get a seat of %s from pool %s.",
			checkout.User, checkout.Product, resp.Value.Pool)
	} else {
		page.AddNote("fail", nil, "No, %s wouldn't get a seat of %s. %s",
			checkout.User, checkout.Product, firstFailure(req, resp.Value.Conditions))
	}

	table := page.AddTable("Pools, in the order that licet tries them", "", "Pool", "Answer")
	for _, candidate := range resp.Value.Pools {
		answer := firstFailure(req, candidate.Conditions)
		if candidate.Granted {
			answer = "A seat is free."
		}
		req.AddRow(table, []any{candidate.Pool, answer}).URL = req.PoolPath(candidate.Pool)
	}
	return page, nil
}

// firstFailure describes the first condition that a checkout fails, or returns "" if there is none.
func firstFailure(req *web.Request, conditions []apiv1.Condition) string {
	for _, c := range conditions {
		if c.Outcome == apiv1.ConditionOutcomeFails {
			return wording.RewordDetail(req, wording.Denial{Code: c.Code, Detail: c.Detail, Facts: c.Facts})
		}
	}
	return ""
}
