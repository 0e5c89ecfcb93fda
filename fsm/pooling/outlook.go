package pooling

import (
	"cmp"
	"iter"
	"math"
	"slices"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/seats"
)

// This file reads the timelines of a customer's contracts, to decide which ends must be announced (rule C11).

// IsReplaced reports whether a contract needs no renewal. Either other contracts take over all that it grants, or it is
// a hosted customer's trial, and they have bought something of it (rule U3).
func IsReplaced(t *seats.Tables, c *contracts.Contract) bool {
	if c.SharedResources != nil || t.ContractNamed(c.Key()) == nil {
		return false
	}
	if _, replaced := t.NamedUserTables().UsersAfterEndOf(c.Key()); replaced {
		return true
	}
	term := c.Term()
	if term.IsTrial() && !t.IsHosted(t.CustomerOf(c.Key())) {
		return false
	}

	replaced := false
	for timeline := range timelinesAround(t, t.ContractNamed(c.Key()), term.Revision) {
		bought := timeline.Without(func(p contracts.Period) bool { return p.IsTrial() || p.Extra })
		after, _ := bought.At(max(term.UntilMs, t.Now.WallMs))
		if !term.IsTrial() && after < max(bought.BoughtAt(term.Expiry().UnixMilli()-1), 1) {
			return false
		}
		replaced = replaced || after > 0
	}
	return replaced
}

// timelinesAround yields a timeline for each product and area of a revision of c, from all contracts that count
// together with c.
func timelinesAround(t *seats.Tables, c, revision *contracts.Contract) iter.Seq[contracts.Timeline] {
	return func(yield func(contracts.Timeline) bool) {
		for _, area := range revision.Users {
			if area.N > 0 && !yield(t.GroupOf(c.Key()).Timeline(area.Name)) {
				return
			}
		}
		around := contractsAround(t, c, revision)
		for _, product := range withoutCurrencies(revision.Doc, revision.ProductNames()) {
			if revision.Grants(product) && !yield(contracts.SeatTimeline(product, around...)) {
				return
			}
		}
	}
}

// contractsAround returns the contracts whose seats count together with c's. Unless the customer is hosted, the seats
// of others reach c's users only through c's own pools.
func contractsAround(t *seats.Tables, c, revision *contracts.Contract) (candidates []*contracts.Contract) {
	list := t.ContractPools(c.Key())
	if t.IsHosted(c.Customer()) || len(list) == 0 && c.UsedByPool {
		candidates, list = t.CustomerContracts(c.Customer()), nil
	} else if len(list) > 0 {
		candidates = t.ContractsOfPool(list[0])
	}
	return slices.DeleteFunc(candidates, func(other *contracts.Contract) bool {
		lacksIt := func(p *pools.Pool) bool { return !p.DrawsOn(other.Key()) }
		return other.Vendor != c.Vendor || slices.ContainsFunc(list, lacksIt) ||
			other != c && !isTrial(revision) && !isUsableAfter(t, other, c)
	})
}

// isUsableAfter reports whether a contract's seats are in a pool, and no sale limits them unless it limits c's too.
func isUsableAfter(t *seats.Tables, other, c *contracts.Contract) bool {
	return other.UsedByPool && !slices.ContainsFunc(t.SalesOf(other.Key()), func(sale *fsmpb.Sale) bool {
		p := t.PoolDefinition(sale.Pool)
		return p == nil || (sale.Size != 0 || sale.ValidUntilMs != 0) && !p.DrawsOn(c.Key())
	})
}

// Outlook finds the losses of seats that lie ahead. It remembers which contracts are replaced, because many pools and
// products may ask that of one contract. So contracts and pools must not change while it is in use. It is not safe for
// concurrent use.
type Outlook struct {
	t        *seats.Tables
	replaced map[*contracts.Contract]bool
}

// NewOutlook returns the outlook from a state.
func NewOutlook(t *seats.Tables) Outlook { return Outlook{t, map[*contracts.Contract]bool{}} }

// NextShrinking returns a pool's next loss of seats, or nil. That is any drop below the present use, and the end of any
// contract that needs a renewal. The end of the whole pool has reminders of its own.
func (o Outlook) NextShrinking(p *pools.Pool) (first *seats.Shrinking) {
	if c := o.t.ContractNamed(p.Contract); len(p.MoreContracts) == 0 && c.Next == nil && len(c.Doc.Extra) == 0 &&
		!o.t.IsHosted(c.Customer()) {
		return nil // the usual pool, which only ends
	}

	termEndsMs := o.t.PoolTerm(p).UntilMs
	beforeMs := min(cmp.Or(p.ValidUntilMs, math.MaxInt64), termEndsMs+1)
	for _, product := range p.Products {
		room := capacityOf(p, product.Name, true)
		timeline, used := o.t.PoolTimeline(p, product.Name)
		for drop := range timeline.Drops(o.t.Now.WallMs) {
			if drop.UntilMs >= beforeMs {
				break
			}
			if from := min(drop.From, room); drop.To < from && o.matters(drop, used, termEndsMs) {
				beforeMs = drop.UntilMs
				first = &seats.Shrinking{
					Contract: drop.Revision.Key(), Line: cmp.Or(p.Stock.GetUnits(), product.Name),
					AtMs: drop.UntilMs, From: from, To: drop.To,
				}
			}
		}
	}
	return first
}

func (o Outlook) matters(drop contracts.Drop, used uint64, termEndsMs int64) bool {
	c := o.t.ContractNamed(drop.Revision.Key())
	if _, known := o.replaced[c]; !known {
		o.replaced[c] = IsReplaced(o.t, c)
	}

	if drop.UntilMs == c.Term().UntilMs && !o.replaced[c] {
		return drop.UntilMs < termEndsMs
	}
	return drop.Limit < used
}

// ShrinkingToAnnounce is NextShrinking for commands, whose results depend on the rules.
func (o Outlook) ShrinkingToAnnounce(p *pools.Pool) *seats.Shrinking {
	if !o.t.HasRule(rules.EndsFollowTheTimeline) {
		return o.t.EarlierShrinking(p)
	}
	return o.NextShrinking(p)
}

// Loss says that a change leaves a pool with less of a product, or with none to give.
type Loss struct {
	Pool, Product string
	// AtMs is when the loss takes effect, or 0 if it does so at once. PreviewLosses fills it in.
	AtMs int64
	// From and To are the product's capacity before and after, and Used is what is in use now. If
	// Product is empty, they are those of the whole pool.
	From, To, Used uint64
	// Stops is true if nobody gets a seat afterwards, unless seats are returned.
	Stops bool
	// Why is normally what limits the new capacity. If something else blocks checkouts, it is that reason.
	Why refusals.NoneFree
	// Units is true if the numbers count units instead of seats.
	Units bool
}

// LossesOf compares a pool before and after a change, for View.PreviewLosses. redefined is true if the pool's own
// definition changed. All side effects are reported, but an edit of the pool itself only if it leaves fewer seats than
// are in use. With a capacity of 10, and 6 seats in use:
//
//	change                              redefined  result
//	the contract shrinks to 8           false      a loss from 10 to 8
//	a seat now costs 12 units           false      a loss that stops checkouts, although the capacity stays
//	the administrator sets the size 8   true       no loss: it is intended, and the seats in use still fit
//	the administrator sets the size 4   true       a loss from 10 to 4, for all products together
func LossesOf(before, after seats.PoolStatus, redefined bool) (list []Loss) {
	units := after.Stock.GetUnits() != ""
	from, oldCapacities := before.Capacities()
	to, newCapacities := after.Capacities()
	if redefined && to.N < min(from.N, after.Use.Used) {
		return []Loss{{
			Pool: after.Name, From: from.N, To: to.N, Used: after.Use.Used,
			Stops: true, Why: to.LimitedBy, Units: units,
		}}
	}
	for newIndex, product := range after.Products {
		oldIndex := slices.Index(before.Products, before.Product(product.Name))
		if oldIndex < 0 {
			continue
		}
		loss := Loss{
			Pool: after.Name, Product: product.Name, From: oldCapacities[oldIndex].N, To: newCapacities[newIndex].N,
			Used: before.Use.Products[oldIndex].Used, Why: newCapacities[newIndex].LimitedBy, Units: units,
		}
		whyNoneFree := after.Free[newIndex].Why // empty if a seat is free
		loss.Stops = whyNoneFree != "" && whyNoneFree != refusals.NoneQueue
		// These reasons stop a product's checkouts in a way that its capacity may not show.
		blocked := whyNoneFree == refusals.NoneOverdrawn || whyNoneFree == refusals.NoneTooSmall
		newlyBlocked := !redefined && blocked && whyNoneFree != before.Free[oldIndex].Why
		// Standby seats are no loss, but explain why none is free.
		if newlyBlocked || whyNoneFree == refusals.NoneStandby {
			loss.Why = whyNoneFree // a capacity's LimitedBy never gives these reasons
		}
		losesSeats := loss.To < loss.From && (!redefined || loss.To < loss.Used)
		if newlyBlocked || losesSeats {
			list = append(list, loss)
		}
	}
	return list
}
