package console

import (
	"net/url"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/display/noun"
)

// checkShortfalls notes the purchased seats that no pool can grant. A vendor also sees those of hosted customers.
func (s *survey) checkShortfalls(list apiv1.ContractList) {
	var found page
	for _, c := range list.Contracts {
		for _, x := range c.Shortfalls {
			if noun.IsDeliberateShortfall(x) {
				continue
			}
			customer := ""
			if s.ofCustomer(c.ID) {
				customer = "Customer " + c.Customer + ": "
			}
			found.note("warn", s.shortfallLinks(c, x), "%s", sentence(customer+noun.ShortfallWarning(c, x).What))
		}
	}
	// The health checks have the whole list.
	if s.may(roles.MayRead) {
		s.unusable.few(&found, false, "health checks", "/cluster/checks")
	} else {
		s.unusable.few(&found, false, "pools", "/pools")
	}
}

func (v *visit) shortfallLinks(c apiv1.Contract, x apiv1.Shortfall) []link {
	remedy := link{Text: "Edit the pool", To: address("pools", x.Pool, "change"), Of: x.Pool}
	switch x.Cause {
	case "no_pool":
		query := url.Values{"contract": {c.ID}, "product": {x.Product}}
		remedy = link{Text: "Create a pool", To: "/new/pool?" + query.Encode(), Of: x.Product}
	case "inactive":
		remedy.Text = "Activate the pool"
		remedy.To = address("pools", x.Pool, "start")
	case "supply":
		return []link{{Text: "View the contract", To: address("contracts", c.ID), Of: c.ID}}
	}
	return v.offer(roles.MayManagePools, remedy)
}
