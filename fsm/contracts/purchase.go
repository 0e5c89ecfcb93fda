package contracts

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/signed"
)

// Purchase returns the terms that an application learns from the group's current contracts: its name, whether it
// runs as a trial, and the vendor's custom values (rule I11). Trials count only if there is no purchase. Each value
// comes from the latest contract that sets it, so an order for more users needn't repeat it.
func (g Group) Purchase(now base.Clock) signed.Purchase {
	current := g.Current(now).filterOrAll(func(c *Contract) bool { return c.Doc.TrialDays == 0 })
	first := current[0].Doc
	purchase := signed.Purchase{Application: first.Application, Trial: first.TrialDays > 0, Values: map[string]string{}}
	for _, c := range slices.SortedStableFunc(slices.Values(g), byStartAndArrival) {
		// A contract that has never had named users is an upgrade: it only sets custom values.
		upgrade := c.UserGrant.GetValuesOnly() && c.InForce(now) && c.Doc.TrialDays == 0
		if upgrade || slices.Contains(current, c) {
			maps.Copy(purchase.Values, c.Doc.Values)
		}
	}
	return purchase
}

func byStartAndArrival(a, b *Contract) int {
	return cmp.Or(a.Doc.Start.Compare(b.Doc.Start), cmp.Compare(a.UserGrant.GetPosition(), b.UserGrant.GetPosition()))
}

// AreaEnds returns when the last contract that grants users in an area ends, unless further contracts are loaded.
// AreaHasEnded is true from then on.
func (g Group) AreaEnds(area string, now base.Clock) time.Time {
	anyRevisionHasArea := func(c *Contract) bool {
		for c != nil && c.Users.Get(area) == 0 {
			c = c.Next
		}
		return c != nil
	}
	return g.filterOrAll(anyRevisionHasArea).LastWithoutGap(now).Ends()
}
