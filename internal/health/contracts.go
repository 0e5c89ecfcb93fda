package health

import (
	"context"
	"slices"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
)

// checkContracts warns of contracts whose vendor key was revoked, and of contracts that are bound to another cluster's
// key. It reports nothing if the token may not read contracts.
func (r *Report) checkContracts(ctx context.Context, c *client.Client) {
	contracts, err := allContracts(ctx, c)
	if err != nil {
		return
	}
	for _, contract := range contracts {
		if contract.VendorKeyRevoked && !contract.Ended {
			const next = "Ask the vendor whether the contract is genuine, and for a copy signed with a valid key. " +
				"The revision can stay the same."
			r.Warn("contracts", next,
				"contract %s is signed by vendor key %s, which was revoked", contract.ID, contract.VendorKey)
		}
		if contract.Unproven && !contract.Ended {
			r.Warn("contracts",
				"Send the vendor this cluster's key (`licet cluster keys` shows it), and ask them to sign the "+
					"contract for that key.",
				"contract %s is bound to cluster key %s, which is not this cluster's key or a proven predecessor of "+
					"it, so the vendor's programs reject its seats", contract.ID, contract.ClusterKey)
		}
	}
	r.checkShortfalls(contracts)
}

// checkShortfalls reports purchased seats that no pool can grant. That is at most a warning, because an operator may
// have made a pool small on purpose.
func (r *Report) checkShortfalls(contracts []apiv1.Contract) {
	var fixedPools []string
	for _, contract := range contracts {
		for _, shortfall := range contract.Shortfalls {
			switch warning := noun.ShortfallWarning(contract, shortfall); {
			case noun.IsDeliberateShortfall(shortfall):
				fixedPools = append(fixedPools, shortfall.Pool)
			case contract.CustomerID != "":
				r.Warn("seats", warning.Next, "customer %s: %s", contract.Customer, warning.What)
			default:
				r.Warn("seats", warning.Next, "%s", warning.What)
			}
		}
	}
	if fixedPools != nil {
		slices.Sort(fixedPools)
		r.OK("seats", "an operator has fixed these pools at less than their contracts grant: %s",
			humanize.AbbreviateList(slices.Compact(fixedPools)))
	}
}
