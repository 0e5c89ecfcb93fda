package contracts

import (
	"slices"

	"github.com/licet/licet/fsm/rules"
)

// Before rules.EndsFollowTheTimeline, every pending revision counted as a renewal, even if it granted nothing.

// TermOf is c.Term for commands, whose results depend on the rules.
func (t *Tables) TermOf(c *Contract) Period {
	if t.HasRule(rules.EndsFollowTheTimeline) {
		return c.Term()
	}
	for c.isContinued() {
		c = c.Next
	}
	return Period{Revision: c, FromMs: c.StartMs(), UntilMs: c.EndsMs()}
}

// groupEndsMs is the end of g.Term for commands.
func (t *Tables) groupEndsMs(g Group) int64 {
	if t.HasRule(rules.EndsFollowTheTimeline) {
		return g.Term(t.Now).UntilMs
	}
	// Go on to later contracts and pending revisions for as long as their named users follow without a gap.
	endMs := g.Leading(t.Now).EndsMs()
	for extended := true; extended; {
		extended = false
		for _, c := range g {
			for ; c != nil; c = c.Next {
				if c.hasUsers() && c.StartMs() <= endMs && endMs < c.EndsMs() {
					endMs = c.EndsMs()
					extended = true
				}
			}
		}
	}
	return endMs
}

// SilencedByEarlierRules reports whether a contract is a trial that a purchase takes over from without a gap.
// Earlier rules send no reminder of its end, even if users will lose their seats.
func (t *Tables) SilencedByEarlierRules(c *Contract) bool {
	if t.HasRule(rules.EndsFollowTheTimeline) || c.isPurchased() || !t.IsHosted(c.Customer()) {
		return false
	}
	return slices.ContainsFunc(t.CustomerContracts(c.Customer()), func(other *Contract) bool {
		followsWithoutGap := other.StartMs() <= c.EndsMs() && other.EndsMs() > c.EndsMs()
		return other.isPurchased() && followsWithoutGap && grantsOverlap(other, c)
	})
}

// grantsOverlap reports whether two contracts are from the same vendor, and either have a product in common
// or both have named users for the same instances.
func grantsOverlap(a, b *Contract) bool {
	inB := func(product string) bool {
		_, granted := b.Doc.Products[product]
		return granted
	}
	sameProduct := slices.ContainsFunc(a.productNames, inB)
	sameUsers := len(a.Users) > 0 && len(b.Users) > 0 && a.UserGrant.GetGroup() == b.UserGrant.GetGroup()
	return a.Vendor == b.Vendor && (sameProduct || sameUsers)
}
