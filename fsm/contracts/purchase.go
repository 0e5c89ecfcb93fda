package contracts

import (
	"maps"
	"slices"
	"time"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/signed"
)

// Purchase returns what the current contracts tell their application (rule I11). Trials count only if there is no
// purchase. Each value comes from the latest contract that sets it, so an order for more users needn't repeat it.
func (g Group) Purchase(now base.Clock) signed.Purchase {
	g = slices.Clone(g.Current(now).preferring(func(c *Contract) bool { return c.Doc.TrialDays == 0 }))
	slices.SortStableFunc(g, func(a, b *Contract) int { return a.Doc.Start.Compare(b.Doc.Start) })
	values := map[string]string{}
	for _, c := range g {
		maps.Copy(values, c.Doc.Values)
	}
	return signed.Purchase{Application: g[0].Doc.Application, Trial: g[0].Doc.TrialDays > 0, Values: values}
}

// AreaEnds returns when AreaHasEnded becomes true, unless further contracts are loaded.
func (g Group) AreaEnds(area string, now base.Clock) time.Time {
	grants := func(c *Contract) bool {
		for c != nil && c.Users.Get(area) == 0 {
			c = c.Next
		}
		return c != nil
	}
	return g.preferring(grants).Last(now).Ends()
}
