package accounts

import (
	"maps"
	"slices"

	"github.com/licet/licet/fsm/signed"
)

// PermitTerms returns the terms for a permit, which is the signed document that lets an application work offline (rule
// I11). The named accounts must exist. The terms have only a count of users for each area, so PermitTerms also returns
// the names grouped by area, in the same order as those counts.
func (t *Tables) PermitTerms(
	instance InstanceStatus, names []string, nowMs int64,
) (_ *signed.PermitTerms, ordered []string) {
	byArea := map[string][]string{}
	for _, name := range names {
		a, _ := t.AccountTable.Get(AccountKey(instance.Serial, name))
		byArea[a.Area] = append(byArea[a.Area], name)
	}
	group := t.GroupOf(instance.Contract)
	now := t.Now.Tick(nowMs, 0) // a copy of the state's clock, advanced to nowMs
	overdraft := instance.Limits().ExcessOver(instance.Allocation)
	terms := &signed.PermitTerms{Purchase: group.Purchase(now), Overdraft: overdraft.Map()}
	if customer := t.InactiveCustomer(instance.Contract); customer != nil {
		terms.Contact = t.VendorContact(customer)
	}
	for _, area := range slices.Sorted(maps.Keys(byArea)) {
		users := signed.PermitUsers{Area: area, Count: uint64(len(byArea[area])), Ends: group.AreaEnds(area, now)}
		terms.Users = append(terms.Users, users)
		ordered = append(ordered, byArea[area]...)
	}
	return terms, ordered
}
