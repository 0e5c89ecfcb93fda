package reportpages

import (
	"cmp"
	"slices"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/console/ui"
	"github.com/licet/licet/internal/console/web"
	"github.com/licet/licet/internal/humanize"
)

// contractAreaKey identifies an area of a contract. An area is a part of an application that has its own named users.
type contractAreaKey struct{ contract, area string }

// namedUserContracts returns the contracts that grant named users, in the order of their ends.
func namedUserContracts(req *web.Request) ([]apiv1.Contract, error) {
	all, err := req.AllContracts()
	slices.SortStableFunc(all, func(a, b apiv1.Contract) int { return a.Ends.Compare(b.Ends) })
	return slices.DeleteFunc(all, func(c apiv1.Contract) bool { return len(c.Areas) == 0 }), err
}

// namedUserRows returns a table row for each area of each selected contract, with the users that are charged to it
// (rule I8). A contract that isn't in force appears only if it was selected by ID or has users.
func namedUserRows(req *web.Request, selection RenewalSelection) (rows [][]any, err error) {
	userContracts, err := namedUserContracts(req)
	if err != nil || len(userContracts) == 0 {
		return nil, err
	}
	waitingIn, err := countWaitingUsers(req, userContracts)
	if err != nil {
		return nil, err
	}
	userContracts = slices.DeleteFunc(userContracts, selection.excludesUsersOf)
	// Peaks take one API call for each month of each contract, so a long list goes without them.
	peakMonths := 0
	if len(userContracts) <= web.RowsPerPage {
		peakMonths = 12
	}
	for _, contract := range userContracts {
		totals, totalsErr := req.Client.ContractTotals(req.Ctx, contract.ID, web.LocalRead)
		peaks, peaksErr := userPeaks(req, contract.ID, peakMonths)
		if err := cmp.Or(totalsErr, peaksErr); err != nil {
			return nil, err
		}
		expiry := humanize.LastDay(contract.Expiry)
		for _, area := range ui.SortedKeys(contract.Areas) {
			owned := contract.Areas[area].Max
			active := totals.Value.Areas[area].Active
			waiting := waitingIn[contractAreaKey{contract.ID, area}]
			var peak any = ""
			if len(peaks) > 0 {
				peak = peaks[area]
			}
			hasStarted := !contract.Waits
			inForce := hasStarted && !contract.Ended
			if inForce || selection.Contract != "" || active > 0 {
				rows = append(rows, []any{contract.ID, area, expiry, owned, peak, active, waiting, active + waiting})
			}
		}
	}
	return rows, nil
}

// excludesUsersOf reports whether the selection leaves out the named users of a contract.
func (r RenewalSelection) excludesUsersOf(contract apiv1.Contract) bool {
	otherVendor := r.Vendor != "" && r.Vendor != cmp.Or(contract.Vendor, contracts.FirstVendor)
	otherContract := r.Contract != "" && r.Contract != contract.ID
	onlyMonitoredServer := r.Server != ""
	return otherVendor || otherContract || onlyMonitoredServer
}

// countWaitingUsers counts the users who wait for a license, by contract and area.
func countWaitingUsers(req *web.Request, userContracts []apiv1.Contract) (map[contractAreaKey]uint64, error) {
	waiting := map[contractAreaKey]uint64{}
	if !req.HasRight(roles.MayList) {
		return waiting, nil
	}
	page := client.InstancePage{Limit: web.MaxListLimit}
	for {
		resp, err := req.Client.Instances(req.Ctx, page, web.LocalRead)
		if err != nil {
			return nil, err
		}
		for _, instance := range resp.Value.Instances {
			for name, area := range instance.Areas {
				contract := contractToCharge(userContracts, instance, name)
				waiting[contractAreaKey{contract, name}] += area.Waiting
			}
		}
		page.After = resp.Value.Next
		if page.After == 0 {
			return waiting, nil
		}
	}
}

// contractToCharge picks the one contract to which an area's waiting users are charged: the started one that ends last.
func contractToCharge(sortedByEnd []apiv1.Contract, instance apiv1.Instance, area string) string {
	for _, contract := range slices.Backward(sortedByEnd) {
		suppliesInstance := contract.ID == instance.Contract || slices.Contains(contract.AddsUpWith, instance.Contract)
		hasStarted := !contract.Waits
		if suppliesInstance && hasStarted && contract.Areas[area].Max > 0 {
			return contract.ID
		}
	}
	return instance.Contract
}

// userPeaks returns the highest number of active users in each area, over the given number of months up to and
// including the present one.
func userPeaks(req *web.Request, contract string, months int) (map[string]uint64, error) {
	peaks := map[string]uint64{}
	year, month, _ := req.Now.UTC().Date()
	for monthsAgo := range months {
		resp, err := req.Client.ContractUsage(req.Ctx, contract,
			time.Date(year, month-time.Month(monthsAgo), 1, 0, 0, 0, 0, time.UTC), web.LocalRead)
		if client.CodeOf(err) == apiv1.CodeBadRequest {
			continue // The cluster recorded no usage in that month.
		}
		if err != nil {
			return nil, err
		}
		for name, used := range resp.Value.Areas {
			peaks[name] = max(peaks[name], used.Peak)
		}
	}
	return peaks, nil
}

func addNamedUserTable(page *ui.Page, areas [][]any) {
	if len(areas) == 0 {
		return
	}
	table := page.AddTable("Named users to order", "",
		"Contract", "Area", "Expiry", "You have", "Peak", "Active", "Waiting", "You need")
	table.FixedOrder = true
	table.Lead = "You need a license for each user who is active or waiting today. Add any growth that you expect, " +
		"and block dormant users first to need fewer. The peak covers the last 12 months."
	for _, row := range areas {
		table.AddRow(row...)
	}
}
