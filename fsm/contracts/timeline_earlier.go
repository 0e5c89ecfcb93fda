package contracts

import (
	"maps"
	"slices"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/rules"
)

// Before rules.EndsFollowTheTimeline, every pending revision counted as a renewal, even if it granted nothing.

// TermOf is c.Term for commands, whose results depend on the rules.
func (t *Tables) TermOf(c *Contract) Period {
	if t.HasRule(rules.EndsFollowTheTimeline) {
		return c.Term()
	}
	for c.continuesAfter(c.Doc.Ends()) {
		c = c.Next
	}
	return Period{Revision: c, FromMs: c.StartMs(), UntilMs: c.EndsMs()}
}

// groupEndsMs is the end of g.Term for commands.
func (t *Tables) groupEndsMs(g Group) int64 {
	if t.HasRule(rules.EndsFollowTheTimeline) {
		return g.Term(t.Now).UntilMs
	}
	return g.lastWithoutGap(t.Now).EndsMs()
}

// lastWithoutGap returns the contract or pending revision at whose end the group's instances stop, because no other
// follows without a gap.
func (g Group) lastWithoutGap(now base.Clock) *Contract {
	last := g.Leading(now)
	for {
		later := g.continuationOf(last)
		if later == last {
			return last
		}
		last = later
	}
}

// continuationOf returns a contract or pending revision up to which named users continue without a gap after the end
// of last. It returns last itself if there is none.
func (g Group) continuationOf(last *Contract) *Contract {
	for _, c := range g {
		for revision := c; revision != nil; revision = revision.Next {
			continues := revision.hasUsers() && revision.StartMs() <= last.EndsMs() && last.EndsMs() < revision.EndsMs()
			if continues {
				last = revision
			}
		}
	}
	return last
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
	sameProduct := slices.ContainsFunc(slices.Sorted(maps.Keys(a.Doc.Products)), inB)
	sameUsers := len(a.Users) > 0 && len(b.Users) > 0 && a.UserGrant.GetGroup() == b.UserGrant.GetGroup()
	return a.Vendor == b.Vendor && (sameProduct || sameUsers)
}
