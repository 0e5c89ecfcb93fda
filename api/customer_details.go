package api

import (
	"math"
	"slices"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/convert"
	"github.com/licet/licet/api/internal/support"
	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/tokens"
	"github.com/licet/licet/fsm/usage"
)

// maxDetailRows limits the leases and the denials in a customer's details.
const maxDetailRows = 50

// customerDetails returns what the caller may see of the view's customer, and whether they can work (rule M15).
func (v *visibility) customerDetails(customer *contracts.Customer) (_ *apiv1.CustomerDetails, condition string) {
	keys := slices.Concat(v.view.Tokens(0, math.MaxInt), v.view.RevokedTokens(0, math.MaxInt))
	keys = slices.DeleteFunc(keys, func(x *tokens.Token) bool {
		return !x.IsCustomersClient() || !v.hasRight(roles.MayReadTokens)
	})
	isInUse := func(l *leases.Lease) bool { return !l.Lingering && !v.view.LeaseHasEnded(l) }
	list := v.view.Leases(leases.LeaseFilter{InPool: v.coversPool, Selects: isInUse, Limit: maxDetailRows + 1})
	denials := v.denialsOf(v.view, "", "", v.nowMs())

	details := &apiv1.CustomerDetails{
		Contracts: convert.List(v.view.Contracts("", math.MaxInt), v.contractWithOrders),
		Keys:      convert.List(keys, v.convertToken),
		Leases:    convert.List(list[:min(len(list), maxDetailRows)], convert.Lease),
		Denials:   v.denialsForVendor(denials[:min(len(denials), maxDetailRows)]),
		More:      max(len(list), len(denials)) > maxDetailRows,
	}
	diagnosis := support.Diagnosis{
		CustomerDetails: details, View: v.view, Customer: customer,
		Actor: v.call.actor, CoversPool: v.coversPool, NowMs: v.nowMs(),
	}
	diagnosis.Run(keys)
	return details, diagnosis.Condition()
}

func (v *visibility) contractWithOrders(status accounts.ContractStatus) apiv1.Contract {
	contract := convert.Contract(v.view, status)
	contract.References = status.Order.GetReferences()
	contract.Orders = convert.SignedOrders(status.Doc)
	contract.Purchases = convert.List(status.Order.GetPurchases(), convert.Purchase)
	for name, product := range contract.Products {
		product.MovesUsed = v.view.MovesUsed(status.Contract, name)
		contract.Products[name] = product
	}
	return v.withBalances(v.view, contract)
}

// denialsForVendor converts denials, and rewords those that address the denied user.
func (v *visibility) denialsForVendor(denials []*usage.Denial) []apiv1.Denial {
	hasSeat := v.view.HolderFinder()
	return convert.List(denials, func(x *usage.Denial) apiv1.Denial {
		out := v.convertDenial(x, x.ServedMs == 0 && hasSeat(x))
		switch code := refusals.Code(out.Code); {
		case code.Is(refusals.Scarce):
			out.Detail, out.Facts = "No seat was free.", nil
		case code == refusals.CustomerSuspended:
			out.Detail, out.Facts = "The customer was suspended.", nil
		}
		return out
	})
}
