package accounts

import (
	"maps"
	"slices"

	"github.com/licet/licet/fsm/signed"
)

// PermitTerms returns the terms of a permit for some of an instance's accounts, which must exist (rule I11). It also
// returns their names in the order that the terms describe.
func (t *Tables) PermitTerms(x InstanceStatus, names []string, nowMs int64) (_ *signed.PermitTerms, ordered []string) {
	byArea := map[string][]string{}
	for _, name := range names {
		a, _ := t.AccountTable.Get(AccountKey(x.Serial, name))
		byArea[a.Area] = append(byArea[a.Area], name)
	}
	g := t.GroupOf(x.Contract)
	now := t.Now.Tick(nowMs, 0)
	terms := &signed.PermitTerms{Purchase: g.Purchase(now), Overdraft: x.Limits().Above(x.Allocation).Map()}
	if customer := t.StoppedCustomer(x.Contract); customer != nil {
		terms.Contact = t.VendorContact(customer)
	}
	for _, area := range slices.Sorted(maps.Keys(byArea)) {
		users := signed.PermitUsers{Area: area, Count: uint64(len(byArea[area])), Ends: g.AreaEnds(area, now)}
		terms.Users = append(terms.Users, users)
		ordered = append(ordered, byArea[area]...)
	}
	return terms, ordered
}
