package overview

import (
	"net/url"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/console/ui"
	"github.com/licet/licet/internal/console/web"
	"github.com/licet/licet/internal/display/noun"
)

// noteShortfalls notes the purchased seats that no pool can grant. A vendor also sees those of hosted customers.
func (b *builder) noteShortfalls(list apiv1.ContractList) {
	var notes ui.Page
	for _, contract := range list.Contracts {
		for _, shortfall := range contract.Shortfalls {
			if noun.IsDeliberateShortfall(shortfall) {
				continue
			}
			customer := ""
			if b.isCustomerContract(contract.ID) {
				customer = "Customer " + contract.Customer + ": "
			}
			notes.AddNote("warn", shortfallLinks(b.Request, contract, shortfall), "%s",
				ui.Sentence(customer+noun.ShortfallWarning(contract, shortfall).What))
		}
	}
	// Show the first few notes. For the rest, link to the health checks if the user may read them.
	const notTruncated = false
	if b.HasRight(roles.MayRead) {
		web.AddFirstNotes(&b.unusableSeats, &notes, notTruncated, "health checks", "/cluster/checks")
	} else {
		web.AddFirstNotes(&b.unusableSeats, &notes, notTruncated, "pools", "/pools")
	}
}

func shortfallLinks(req *web.Request, contract apiv1.Contract, shortfall apiv1.Shortfall) []ui.Link {
	remedy := ui.Link{Text: "Edit the pool", URL: ui.Path("pools", shortfall.Pool, "change"), Subject: shortfall.Pool}
	switch shortfall.Cause {
	case "no_pool":
		query := url.Values{"contract": {contract.ID}, "product": {shortfall.Product}}
		remedy = ui.Link{Text: "Create a pool", URL: "/new/pool?" + query.Encode(), Subject: shortfall.Product}
	case "inactive":
		remedy.Text = "Activate the pool"
		remedy.URL = ui.Path("pools", shortfall.Pool, "start")
	case "supply":
		return []ui.Link{{Text: "View the contract", URL: ui.Path("contracts", contract.ID), Subject: contract.ID}}
	}
	return req.LinksIf(roles.MayManagePools, remedy)
}
