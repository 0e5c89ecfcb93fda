package contracts

import (
	"cmp"
	"iter"
	"slices"
	"time"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
)

// Timeline says how much of one product or area some contracts grant at each time, as far as the cluster knows (rule
// C11). Its periods add up where they overlap. A trial of 8 users, and a purchase of 3 that is renewed for 5, make:
//
//	trial        8888888
//	purchase         33333333355555555
//	Drops               ^ 11 to 3     ^ 5 to 0
//
// It is derived on demand, and all its times are on the wall clock.
type Timeline []Period

// Period is the time for which one revision grants a quantity, including its grace period.
type Period struct {
	Revision        *Contract
	FromMs, UntilMs int64
	N, Overdraft    uint64
	// Extra is true for extra seats, which have a period of their own.
	Extra bool
}

// Ends returns UntilMs as a time.
func (p Period) Ends() time.Time { return time.UnixMilli(p.UntilMs).UTC() }

// Expiry returns the date by which the period must be renewed.
func (p Period) Expiry() time.Time {
	return time.UnixMilli(min(p.Revision.Doc.Expiry.UnixMilli(), p.UntilMs)).UTC()
}

// IsTrial reports whether the period is that of a trial.
func (p Period) IsTrial() bool { return !p.Revision.isPurchased() }

// Covers reports whether a time lies in the period.
func (p Period) Covers(ms int64) bool { return p.FromMs <= ms && ms < p.UntilMs }

// periods yields the period of the revision in force, and then those of the pending ones, without quantities. A
// period is empty if its trial has run out before it starts.
func (c *Contract) periods(yield func(Period) bool) {
	for {
		p := Period{Revision: c, FromMs: c.StartMs(), UntilMs: max(c.Doc.Ends().UnixMilli(), c.StartMs())}
		if c.Next != nil {
			p.UntilMs = min(p.UntilMs, c.Next.StartMs())
		}
		if !yield(p) || c.Next == nil {
			return
		}
		c = c.Next
		if !c.isPurchased() {
			c = store.Edit(c)
			c.InheritTrial(p.Revision, c.StartMs())
		}
	}
}

// Dates returns the wall times at which any period of some contracts starts, expires or ends, in no order. Between two
// of them, their timelines stay the same.
func Dates(list ...*Contract) (times []int64) {
	for _, c := range list {
		for p := range c.periods {
			times = append(times, p.FromMs, p.Expiry().UnixMilli(), p.UntilMs)
			for _, x := range p.Revision.Doc.Extra {
				times = append(times, x.Start.UnixMilli(), x.Expiry.UnixMilli())
			}
		}
	}
	return times
}

// TermWhile returns the last period that a contract reaches without a gap, through pending revisions that pass a test.
func (c *Contract) TermWhile(renews func(revision *Contract) bool) (last Period) {
	for p := range c.periods {
		amends := p.FromMs <= c.StartMs()
		if !amends && (!last.Revision.isContinued() || !renews(p.Revision)) {
			break
		}
		last = p
	}
	return last
}

// Term returns the period after which a contract needs a renewal. A pending refund is no renewal.
func (c *Contract) Term() Period {
	return c.TermWhile(func(revision *Contract) bool { return !revision.IsEmpty() || c.IsEmpty() })
}

// LastMs returns the end of a contract's timeline, or its first gap, whatever the quantities are.
func (c *Contract) LastMs() int64 { return c.TermWhile(func(*Contract) bool { return true }).UntilMs }

// AtStart returns the revision with which a contract starts. An amendment is pending until then. c may be nil.
func (c *Contract) AtStart() *Contract {
	if c == nil {
		return nil
	}
	return c.RevisionAt(c.StartMs())
}

// IsRefunded reports whether a contract has been revised to nothing, so that it has nothing to renew.
func (c *Contract) IsRefunded() bool { return c.Term().Revision.IsEmpty() && !c.isUpgrade() }

// IsEmpty reports whether a revision grants no seats, uses or named users, like a refund or an upgrade.
func (c *Contract) IsEmpty() bool {
	return !c.hasUsers() && len(c.Doc.Uses) == 0 && !slices.ContainsFunc(c.productNames, c.Grants)
}

// Grants reports whether a revision has any seats of a product.
func (c *Contract) Grants(product string) bool {
	name := c.lineOf(product)
	line := c.Doc.Products[name]
	return line.Quantity+line.Overdraft > 0 ||
		slices.ContainsFunc(c.Doc.Extra, func(x signed.Extra) bool { return x.Product == name })
}

func (c *Contract) lineOf(product string) string { return cmp.Or(c.Doc.Terms[product].Uses, product) }

// SeatTimeline returns the timeline of a product's seats, or of the units in which it is priced.
func SeatTimeline(product string, list ...*Contract) (timeline Timeline) {
	for _, c := range list {
		for p := range c.periods {
			timeline = timeline.withLine(p, p.Revision.lineOf(product))
		}
	}
	return timeline
}

// withLine adds what the revision of p grants of a line during p, including its extra seats.
func (t Timeline) withLine(p Period, line string) Timeline {
	granted := p.Revision.Doc.Products[line]
	p.N, p.Overdraft = granted.Quantity, granted.Overdraft
	t = t.with(p)
	for _, x := range p.Revision.Doc.Extra {
		if x.Product == line {
			t = t.with(Period{
				Revision: p.Revision, N: x.Quantity, Extra: true,
				FromMs: max(p.FromMs, x.Start.UnixMilli()), UntilMs: min(p.UntilMs, x.Expiry.UnixMilli()),
			})
		}
	}
	return t
}

// allAreas stands for the sum of all areas.
const allAreas = ""

// Timeline returns the timeline of an area's named users.
func (g Group) Timeline(area string) (timeline Timeline) {
	for _, c := range g {
		for p := range c.periods {
			p.N, p.Overdraft = p.Revision.Users.Get(area), p.Revision.Doc.UserOverdraft[area]
			if area == allAreas {
				p.N = p.Revision.Users.Sum()
			}
			timeline = timeline.with(p)
		}
	}
	return timeline
}

// Term returns the period at whose end the group's instances stop.
func (g Group) Term(now base.Clock) Period {
	own := g.Leading(now).TermWhile((*Contract).hasUsers)
	if len(g) == 1 {
		return own
	}
	return g.Timeline(allAreas).Extend(own, 1)
}

// AreaEnds returns when the last contract that grants users in an area ends, unless further contracts are loaded.
func (g Group) AreaEnds(area string, now base.Clock) time.Time {
	return g.filterOrAll(func(c *Contract) bool { return len(Group{c}.Timeline(area)) > 0 }).Term(now).Ends()
}

func (t Timeline) with(p Period) Timeline {
	if p.N+p.Overdraft == 0 || p.FromMs >= p.UntilMs {
		return t
	}
	return append(t, p)
}

// Without returns a copy of the timeline without some periods.
func (t Timeline) Without(unwanted func(Period) bool) Timeline {
	return slices.DeleteFunc(slices.Clone(t), unwanted)
}

// At returns the quantity at a time, and the overdraft beyond it.
func (t Timeline) At(ms int64) (n, overdraft uint64) {
	for _, p := range t {
		if p.Covers(ms) {
			n += p.N
			overdraft += p.Overdraft
		}
	}
	return n, overdraft
}

// BoughtAt returns the quantity that is paid for at a time, which leaves out trials and grace periods.
func (t Timeline) BoughtAt(ms int64) (n uint64) {
	for _, p := range t {
		if p.Covers(ms) && !p.IsTrial() && ms < p.Expiry().UnixMilli() {
			n += p.N
		}
	}
	return n
}

// Drop is a time at which a timeline's quantity or its overdraft falls.
type Drop struct {
	// Period ends then, and has the time in UntilMs. Of several, it is one that no revision renews, if there is any.
	Period
	// From and To are the quantities before and after. Limit is To with the overdraft.
	From, To, Limit uint64
}

// Drops yields the drops after a time, in order.
func (t Timeline) Drops(afterMs int64) iter.Seq[Drop] {
	ending := t.Without(func(p Period) bool { return p.UntilMs <= afterMs })
	slices.SortStableFunc(ending, func(a, b Period) int {
		if a.UntilMs != b.UntilMs {
			return cmp.Compare(a.UntilMs, b.UntilMs)
		}
		return cmp.Or(cmp.Compare(a.Revision.EndsMs(), b.Revision.EndsMs()), b.Expiry().Compare(a.Expiry()))
	})
	return func(yield func(Drop) bool) {
		for i, p := range ending {
			if i > 0 && ending[i-1].UntilMs == p.UntilMs {
				continue
			}
			from, formerOverdraft := ending[i:].At(p.UntilMs - 1)
			to, overdraft := ending[i:].At(p.UntilMs)
			falls := to < from || to+overdraft < from+formerOverdraft
			if falls && !yield(Drop{Period: p, From: from, To: to, Limit: to + overdraft}) {
				return
			}
		}
	}
}

// DropBelow returns the first drop after a time that leaves less than needed. Its Revision is nil if there is none.
func (t Timeline) DropBelow(needed uint64, afterMs int64) Drop {
	return lists.First(lists.Where(t.Drops(afterMs), func(d Drop) bool { return d.Limit < needed }))
}

// Extend returns the period up to which the timeline has what is needed, from the end of p on. That is p itself if the
// timeline has too little then. needed must not be 0.
func (t Timeline) Extend(p Period, needed uint64) Period {
	if n, overdraft := t.At(p.UntilMs); n+overdraft < needed {
		return p
	}
	return t.DropBelow(needed, p.UntilMs).Period
}

// ReductionTimes returns the wall times at which a contract may begin to grant less, in order: when a pending revision
// starts, and when extra seats expire. A time can be in the past, if no Expire command has applied it yet.
func (c *Contract) ReductionTimes() (times []int64) {
	for revision := c; revision != nil; revision = revision.Next {
		if revision != c {
			times = append(times, revision.StartMs())
		}
		for _, extra := range revision.Doc.Extra {
			if ms := extra.Expiry.UnixMilli(); ms > c.ExtrasAppliedMs {
				times = append(times, ms)
			}
		}
	}
	return lists.SortedSet(times)
}

// LimitAt returns how many seats of a product the contract will allow at wall time ms, including the overdraft and
// extra seats, if it is valid then. limited is false if the product is limited only by the units that it uses.
func (c *Contract) LimitAt(product string, ms int64) (limit uint64, limited bool) {
	revision := c.RevisionAt(ms)
	n, overdraft := Timeline(nil).withLine(Period{Revision: revision, FromMs: ms, UntilMs: ms + 1}, product).At(ms)
	return n + overdraft, n+overdraft > 0 || !revision.pricesInUnits(product)
}

// HasSaleOf reports whether only a part of a product was sold, with a fixed pool that has been deleted (rule M5).
func (c *Contract) HasSaleOf(product string) bool {
	return slices.ContainsFunc(c.Sales, func(x *fsmpb.Sale) bool { return slices.Contains(x.Lines, product) })
}

// ReplaceSales removes the outdated ones from a contract's Sales, and adds others.
func (s *State) ReplaceSales(key string, outdated func(*fsmpb.Sale) bool, added ...*fsmpb.Sale) {
	if c := s.ContractNamed(key); len(added) > 0 || slices.ContainsFunc(c.Sales, outdated) {
		c = store.Edit(c)
		c.Sales = append(slices.DeleteFunc(slices.Clone(c.Sales), outdated), added...)
		s.SetContract(c)
	}
}
