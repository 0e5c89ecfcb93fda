package console

import (
	"cmp"
	"slices"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/humanize"
)

// userContracts returns the contracts that grant named users, in the order of their ends.
func (v *visit) userContracts() ([]apiv1.Contract, error) {
	all, err := v.allContracts()
	slices.SortStableFunc(all, func(a, b apiv1.Contract) int { return a.Ends.Compare(b.Ends) })
	return slices.DeleteFunc(all, func(c apiv1.Contract) bool { return len(c.Areas) == 0 }), err
}

// renewedAreas returns a row for each area of each contract, with the users that are charged to it (rule I8).
// A contract that isn't in force must be chosen, or have users.
func (v *visit) renewedAreas(of RenewalOf) (rows [][]any, err error) {
	all, err := v.userContracts()
	if err != nil || len(all) == 0 {
		return nil, err
	}
	waitingIn, err := v.waitingUsers(all)
	if err != nil {
		return nil, err
	}
	all = slices.DeleteFunc(all, of.excludesUsersOf)
	// Peaks take one API call for each month of each contract, so a long list goes without them.
	var months time.Month
	if len(all) <= pageRows {
		months = 12
	}
	for _, c := range all {
		totals, totalsErr := v.api.ContractTotals(v.ctx, c.ID, local)
		peaks, peaksErr := v.userPeaks(c.ID, months)
		if err := cmp.Or(totalsErr, peaksErr); err != nil {
			return nil, err
		}
		expiry := humanize.LastDay(c.Expiry)
		for _, area := range sorted(c.Areas) {
			has := c.Areas[area].Max
			active := totals.Value.Areas[area].Active
			waiting := waitingIn[[2]string{c.ID, area}]
			var peak any = ""
			if len(peaks) > 0 {
				peak = peaks[area]
			}
			if !c.Ended && !c.Waits || of.Contract != "" || active > 0 {
				rows = append(rows, []any{c.ID, area, expiry, has, peak, active, waiting, active + waiting})
			}
		}
	}
	return rows, nil
}

// excludesUsersOf reports whether the selection leaves out the named users of a contract.
func (of RenewalOf) excludesUsersOf(c apiv1.Contract) bool {
	otherVendor := of.Vendor != "" && of.Vendor != cmp.Or(c.Vendor, contracts.FirstVendor)
	otherContract := of.Contract != "" && of.Contract != c.ID
	return otherVendor || otherContract || of.Server != ""
}

// waitingUsers counts the users who wait for a license, by contract and area.
func (v *visit) waitingUsers(all []apiv1.Contract) (map[[2]string]uint64, error) {
	waiting := map[[2]string]uint64{}
	page := client.InstancePage{Limit: mostListed}
	for more := v.may(roles.MayList); more; more = page.After != 0 {
		a, err := v.api.Instances(v.ctx, page, local)
		if err != nil {
			return nil, err
		}
		for _, x := range a.Value.Instances {
			for name, area := range x.Areas {
				waiting[[2]string{lastToGrant(all, x, name), name}] += area.Waiting
			}
		}
		page.After = a.Value.Next
	}
	return waiting, nil
}

// lastToGrant picks the one contract to which an area's waiting users are charged: the started one that ends last.
func lastToGrant(all []apiv1.Contract, x apiv1.Instance, area string) string {
	for _, c := range slices.Backward(all) {
		if (c.ID == x.Contract || slices.Contains(c.AddsUpWith, x.Contract)) && !c.Waits && c.Areas[area].Max > 0 {
			return c.ID
		}
	}
	return x.Contract
}

// userPeaks returns the highest number of active users in each area, in some months up to the present one.
func (v *visit) userPeaks(contract string, months time.Month) (map[string]uint64, error) {
	peaks := map[string]uint64{}
	year, month, _ := v.now.UTC().Date()
	for back := range months {
		a, err := v.api.ContractUsage(v.ctx, contract, time.Date(year, month-back, 1, 0, 0, 0, 0, time.UTC), local)
		if client.CodeOf(err) == apiv1.CodeBadRequest {
			continue // The cluster recorded no usage in that month.
		}
		if err != nil {
			return nil, err
		}
		for name, used := range a.Value.Areas {
			peaks[name] = max(peaks[name], used.Peak)
		}
	}
	return peaks, nil
}

func renewalUsers(p *page, areas [][]any) {
	if len(areas) == 0 {
		return
	}
	s := p.table("Named users to order", "",
		"Contract", "Area", "Expiry", "You have", "Peak", "Active", "Waiting", "You need")
	s.Ordered = true
	s.Lead = "You need a license for each user who is active or waiting today. Add any growth that you expect, " +
		"and block dormant users first to need fewer. The peak covers the last 12 months."
	for _, row := range areas {
		s.add(row...)
	}
}
