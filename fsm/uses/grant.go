package uses

import (
	"cmp"
	"math"
	"slices"
	"time"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
	"github.com/licet/licet/fsm/usage"
)

// This file derives the grants and the balance from the contracts and the counts (rule X1).

// The sources of a count, apart from signed.Order.Pack.
const (
	ownSource  = ""
	billSource = "bill"
)

// shortestMonthMs is less than any month. A revision that changes the contract's start can't make a month shorter.
const shortestMonthMs = 27 * base.DayMs

func sourceKey(contract, product, source string) string {
	return contract + "\x00" + product + "\x00" + source + "\x00"
}

func countKey(contract, product, source string, untilMs int64) string {
	return sourceKey(contract, product, source) + sortable(untilMs)
}

func keyOfCount(x *fsmpb.UseCountRecord) string {
	return countKey(x.Contract, x.Product, x.Source, x.UntilMs)
}

func (s *State) setCount(x *fsmpb.UseCountRecord) {
	s.SetRow(&s.useCounts, keyOfCount(x), &row[*fsmpb.UseCountRecord]{record: x})
}

// editCount stores a change to the count that a new record identifies. Each source keeps only its latest months.
func (s *State) editCount(next *fsmpb.UseCountRecord, change func(*fsmpb.UseCountRecord)) {
	if old := recordOf(s.useCounts, keyOfCount(next)); old != nil {
		next.FromMs, next.Used, next.Overage = old.FromMs, old.Used, old.Overage
		next.Left, next.Notified = old.Left, old.Notified
	} else if months := s.months(next.Contract, next.Product, next.Source); len(months) > base.MeteredMonths {
		s.DeleteRow(&s.useCounts, keyOfCount(months[0]))
	}

	change(next)
	s.setCount(next)
}

// months returns the monthly counts of a source, in order.
func (t *Tables) months(contract, product, source string) []*fsmpb.UseCountRecord {
	isTotal := func(x *fsmpb.UseCountRecord) bool { return x.UntilMs == 0 }
	return slices.DeleteFunc(recordsOf(t.useCounts, sourceKey(contract, product, source)), isTotal)
}

// monthAround returns the month that has a time, if months are counted from start. One that should begin on the 31st
// begins on the last day of a shorter month.
func monthAround(start time.Time, ms int64) (fromMs, untilMs int64) {
	begins := func(month int64) int64 {
		first := usage.MonthBegins(month)
		day := min(start.Day(), first.AddDate(0, 1, -1).Day())
		return first.UnixMilli() + int64(day-1)*base.DayMs + start.UnixMilli()%base.DayMs
	}
	month := base.MonthOf(time.UnixMilli(ms))
	if begins(month) > ms {
		month--
	}
	return begins(month), begins(month + 1)
}

// monthOf returns the month of a contract's allowance at a time. A month in which something was counted keeps its
// dates, whatever later revisions say. The last month before the expiry lasts through the grace period.
func (t *Tables) monthOf(c *contracts.Contract, product string, nowMs int64) (fromMs, untilMs int64) {
	doc := c.RevisionAt(nowMs).Doc
	ms := min(nowMs, doc.Expiry.UnixMilli()-1)
	fromMs, untilMs = monthAround(doc.Start, ms)
	if x := recordOf(t.useCounts, countKey(c.Key(), product, ownSource, untilMs)); x != nil && x.FromMs <= ms {
		return x.FromMs, untilMs
	}

	for _, x := range t.months(c.Key(), product, ownSource) {
		switch {
		case ms < x.FromMs: // the clock was set back
			return fromMs, min(untilMs, x.FromMs)
		case ms < x.UntilMs:
			return x.FromMs, x.UntilMs
		case untilMs <= x.UntilMs+shortestMonthMs:
			_, untilMs = monthAround(doc.Start, x.UntilMs+shortestMonthMs)
		}
		fromMs = max(fromMs, x.UntilMs)
	}
	return fromMs, untilMs
}

// grant has the terms of a grant in a draw without a count, and what has become of its uses.
type grant struct {
	*fsmpb.UseDraw
	used, overage, reserved uint64
	// startMs and endsMs bound the time in which its uses can be spent.
	startMs, endsMs int64
}

// keyOfGrant returns the key of the count that says how much of a grant was spent.
func keyOfGrant(terms *fsmpb.UseDraw, product string) string {
	if terms.Monthly {
		return countKey(terms.Contract, product, terms.Source, terms.UntilMs)
	}
	return countKey(terms.Contract, product, terms.Source, 0)
}

func (t *Tables) newGrant(terms *fsmpb.UseDraw, product string, startMs, endsMs int64) grant {
	key := keyOfGrant(terms, product)
	count := recordOf(t.useCounts, key)
	reserved, _ := t.reservedUses.Get(key)
	return grant{terms, count.GetUsed(), count.GetOverage(), reserved, startMs, endsMs}
}

// unspent returns what was not spent of the quantity. Overage stays overage if the quantity rises, as it is billed.
func (g grant) unspent() uint64 { return contracts.Excess(g.Quantity, g.used-g.overage) }

func (g grant) unspentOverdraft() uint64 { return contracts.Excess(g.Overdraft, g.overage) }

func (g grant) left() uint64 { return contracts.Excess(g.unspent(), g.reserved) }

func (g grant) overdraftLeft() uint64 {
	return contracts.Excess(g.unspentOverdraft(), contracts.Excess(g.reserved, g.unspent()))
}

// supply has the grants that are valid at one time, with those that expire first at the front.
type supply struct {
	grants []grant
	// returnsMs is when the next grant becomes valid, or 0.
	returnsMs int64
}

func (x *supply) expect(ms int64) { x.returnsMs = min(cmp.Or(x.returnsMs, ms), ms) }

// supplyOf returns what some contracts grant of a product at a wall time.
func (t *Tables) supplyOf(list []*contracts.Contract, product string, nowMs int64) (x supply) {
	for _, c := range list {
		doc := c.RevisionAt(nowMs).Doc
		if c.Next != nil && c.Next.StartMs() > nowMs && c.Next.Doc.Counts(product) && nowMs >= c.EndsMs() {
			x.expect(c.Next.StartMs())
		}
		switch {
		case !doc.Counts(product), c.Ended, nowMs >= c.EndsMs():
		case nowMs < c.StartMs():
			x.expect(c.StartMs())
		case doc.Sale != nil && doc.Sale.Product == product:
			t.addPacks(&x, c, doc.Sale, nowMs)
			if a := doc.Uses[product]; a.Quantity+a.Overdraft > 0 {
				t.addAllowance(&x, c, product, nowMs)
			}
		default:
			t.addAllowance(&x, c, product, nowMs)
		}
	}
	slices.SortStableFunc(x.grants, func(a, b grant) int { return cmp.Compare(a.endsMs, b.endsMs) })
	return x
}

func (t *Tables) addAllowance(x *supply, c *contracts.Contract, product string, nowMs int64) {
	a := c.RevisionAt(nowMs).Doc.Uses[product]
	terms := &fsmpb.UseDraw{
		Contract: c.Key(), Source: ownSource, Monthly: a.Every == signed.EveryMonth,
		Quantity: a.Quantity, Overdraft: a.Overdraft, SpentUnlessSettled: a.Unsettled == signed.UnsettledSpent,
	}
	terms.FromMs, terms.UntilMs = t.monthOf(c, product, nowMs)

	startMs, endsMs := int64(0), c.EndsMs()
	if terms.Monthly {
		startMs = terms.FromMs
		if terms.UntilMs < min(endsMs, c.RevisionAt(terms.UntilMs).Doc.Expiry.UnixMilli()) {
			endsMs = terms.UntilMs
			x.expect(endsMs)
		}
	} else if recordOf(t.useCounts, keyOfGrant(terms, product)) == nil || c.Past == nil {
		startMs = c.StartMs() // otherwise an earlier revision may have begun the count
	}
	x.grants = append(x.grants, t.newGrant(terms, product, startMs, endsMs))
}

func (t *Tables) addPacks(x *supply, c *contracts.Contract, sale *signed.Sale, nowMs int64) {
	spentUnlessSettled := c.RevisionAt(nowMs).Doc.Uses[sale.Product].Unsettled == signed.UnsettledSpent
	for _, o := range sale.Orders {
		switch {
		case o.AddedUses == 0, o.State != signed.Paid, nowMs >= o.End.UnixMilli():
		case nowMs < o.Start.UnixMilli() && o.Placed.Before(o.Start): // the seller's clock may be ahead
			x.expect(o.Start.UnixMilli())
		default:
			terms := &fsmpb.UseDraw{
				Contract: c.Key(), Source: o.Pack(), Quantity: o.AddedUses, SpentUnlessSettled: spentUnlessSettled,
			}
			endsMs := min(o.End.UnixMilli(), c.EndsMs())
			x.grants = append(x.grants, t.newGrant(terms, sale.Product, o.Start.UnixMilli(), endsMs))
		}
	}
}

// draw returns the draws for a number of uses, or nil if there are too few. Overdrafts come after all quantities.
func (x supply) draw(count uint64) (draws []*fsmpb.UseDraw) {
	for _, available := range [...]func(grant) uint64{grant.left, grant.overdraftLeft} {
		for _, g := range x.grants {
			n := min(count, available(g))
			if n == 0 {
				continue
			}
			count -= n
			draws = append(draws, &fsmpb.UseDraw{
				Contract: g.Contract, Source: g.Source, FromMs: g.FromMs, UntilMs: g.UntilMs, Monthly: g.Monthly,
				Quantity: g.Quantity, Overdraft: g.Overdraft, SpentUnlessSettled: g.SpentUnlessSettled, Count: n,
			})
		}
	}
	if count > 0 {
		return nil
	}
	return draws
}

func (x supply) available() uint64 {
	return lists.Sum(x.grants, grant.left) + lists.Sum(x.grants, grant.overdraftLeft)
}

// firstExpiryMs returns when the first of the uses that are left expire, or the latest time if count needs overage.
func (x supply) firstExpiryMs(count uint64) int64 {
	if lists.Sum(x.grants, grant.left) < count {
		return math.MaxInt64
	}
	return x.grants[slices.IndexFunc(x.grants, func(g grant) bool { return g.left() > 0 })].endsMs
}

func (t *Tables) balanceOf(x supply) *fsmpb.UseBalance {
	b := &fsmpb.UseBalance{ReturnsMs: x.returnsMs}
	for _, g := range x.grants {
		b.Quantity += g.Quantity
		b.Used += g.used
		b.Reserved += g.reserved
		b.Left += g.left()
		b.Overage += g.overage
		b.OverdraftLeft += g.overdraftLeft()
		b.MayBeLow = b.MayBeLow || g.startMs < t.seats.Counters.UsesLostUntilMs
		if b.ExpiresMs == 0 && g.left() > 0 && g.endsMs < signed.Never.UnixMilli() {
			b.ExpiresMs = g.endsMs
		}
	}
	return b
}

// Balance returns what some contracts have of a counted product at a wall time, or at the state's if that is later.
func (t *Tables) Balance(list []*contracts.Contract, product string, nowMs int64) *fsmpb.UseBalance {
	return t.balanceOf(t.supplyOf(list, product, max(nowMs, t.seats.Now.WallMs)))
}

// SpentOfOrder returns how many of an order's uses were spent, and how many are reserved.
func (t *Tables) SpentOfOrder(contract, product string, o signed.Order) (spent, reserved uint64) {
	g := t.newGrant(&fsmpb.UseDraw{Contract: contract, Source: o.Pack()}, product, 0, 0)
	return g.used, g.reserved
}

func newBill(contract, product string, month int64) *fsmpb.UseCountRecord {
	return &fsmpb.UseCountRecord{
		Contract: contract, Product: product, Source: billSource,
		FromMs: usage.MonthBegins(month).UnixMilli(), UntilMs: usage.MonthBegins(month + 1).UnixMilli(),
	}
}

// Bill returns a contract's uses in a calendar month, for its signed usage report at wall time nowMs. It includes the
// products that a revision has dropped. mayBeLow reports whether a rebuild or a recovery may have lost some (rule X5).
func (t *Tables) Bill(c *contracts.Contract, month, nowMs int64) (bill map[string]signed.CountedUsage, mayBeLow bool) {
	bill = map[string]signed.CountedUsage{}
	period, lost := newBill("", "", month), t.seats.Counters
	for _, product := range c.Doc.CountedProducts() {
		bill[product] = signed.CountedUsage{}
	}
	for _, x := range recordsOf(t.useCounts, store.NameKey(c.Key(), "")) {
		if x.Source == billSource && x.UntilMs == period.UntilMs {
			bill[x.Product] = signed.CountedUsage{Used: x.Used, Overage: x.Overage, Left: new(x.Left)}
		}
	}

	mayBeLow = len(bill) > 0 && period.FromMs < lost.UsesLostUntilMs && lost.UsesLostFromMs < period.UntilMs
	if nowMs >= period.UntilMs {
		return bill, mayBeLow
	}
	for _, product := range c.Doc.CountedProducts() {
		balance, line := t.Balance([]*contracts.Contract{c}, product, nowMs), bill[product]
		line.Left = new(balance.Left)
		bill[product] = line
		mayBeLow = mayBeLow || balance.MayBeLow
	}
	return bill, mayBeLow
}
