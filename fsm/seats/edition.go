package seats

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
)

// An edition is a product's custom values in a node-locked license. If a pool has several, a borrow takes the best that
// has a free seat, also when it is extended (rule U6). Their order depends only on the contracts, so no machine changes
// back and forth.

// editionHandoverMs is how long before an edition ends its machines go back to another, so that programs keep running.
const editionHandoverMs = 5 * 60 * 1000

func isNodeLocked(c *contracts.Contract, product string) bool {
	return c.Doc.Terms[product].Seat == signed.SeatMachine && c.RequiresMachineLock(product)
}

func sameEdition(a, b *contracts.Contract, product string) bool {
	return maps.Equal(a.Doc.Terms[product].Values, b.Doc.Terms[product].Values)
}

// rankOf returns the custom value "rank" in millionths, or 0 if it is not a decimal number.
func rankOf(c *contracts.Contract, product string) int64 {
	const zeros = "000000"
	whole, fraction, _ := strings.Cut(c.Doc.Terms[product].Values["rank"], ".")
	n, _ := strconv.ParseInt(whole+(fraction + zeros)[:len(zeros)], 10, 64) // too large a number gives the largest
	return n
}

// comparePurchases sorts the earlier purchase first. Those of the same moment have the ids NAME, NAME-2 and so on.
func comparePurchases(a, b *contracts.Contract) int {
	return cmp.Or(cmp.Compare(purchasedMs(a), purchasedMs(b)), cmp.Compare(len(a.Key()), len(b.Key())),
		cmp.Compare(a.Key(), b.Key()))
}

// purchasedMs is the time of a sale's first order after any trial, which no renewal changes, or a contract's start.
func purchasedMs(c *contracts.Contract) int64 {
	if sale := c.Doc.Sale; sale != nil {
		for _, order := range sale.Orders {
			if !order.Trial {
				return order.Placed.UnixMilli()
			}
		}
	}
	return c.StartMs()
}

// editions returns a purchase of each edition that a claim chooses among, the best first. It is nil if there is no
// choice.
func (c *Claim) editions() (list []*contracts.Contract) {
	t, product := c.tables, c.Ask.Product
	if c.Ask.BorrowDays == 0 || c.purpose != forCheckout || !t.HasRule(rules.BorrowsGetTheBestEdition) {
		return nil
	}

	purchases := slices.DeleteFunc(t.ContractsOfPool(c.pool), func(x *contracts.Contract) bool {
		return x.Doc.TrialDays > 0 || !isNodeLocked(x, product) || !t.grantsNow(x, product)
	})
	slices.SortFunc(purchases, func(a, b *contracts.Contract) int {
		return cmp.Or(cmp.Compare(rankOf(b, product), rankOf(a, product)), comparePurchases(b, a))
	})
	for _, x := range purchases {
		isSame := func(better *contracts.Contract) bool { return sameEdition(better, x, product) }
		if !slices.ContainsFunc(list, isSame) {
			list = append(list, x)
		}
	}
	if len(list) < 2 {
		return nil
	}
	return list
}

// offersEdition reports whether a contract is a purchase of an edition, and can be used for a while yet.
func (c *Claim) offersEdition(x, edition *contracts.Contract, untilMs int64) bool {
	return x.Doc.TrialDays == 0 && sameEdition(x, edition, c.Ask.Product) &&
		untilMs > c.tables.Now.WallMs+editionHandoverMs
}

// bestEditionOf narrows a group to the best edition that has enough bought seats free. Without one, it returns all.
func (c *Claim) bestEditionOf(group sources) sources {
	for _, edition := range c.editions() {
		isOther := func(x source) bool { return !c.offersEdition(x.Contract, edition, x.usableUntilMs()) }
		if best := slices.DeleteFunc(slices.Clone(group), isOther); best.free(boughtTier) >= group.amountNeeded(c.Ask) {
			return best
		}
	}
	return group
}

// editionMerit is higher for a better edition of the same pool. It is 0 for a denial, and if there is no choice.
func (d *Decision) editionMerit() int {
	if d.Refusal() != nil {
		return 0
	}
	editions := d.editions()
	for i, edition := range editions {
		if d.offersEdition(d.tables.ContractsOfCharge(d.pool, d.seats.Charge)[0], edition, d.endsMs) {
			return len(editions) - i
		}
	}
	return 0
}

// changesEdition reports whether a machine exchanges its borrow for one of another edition.
func (d *Decision) changesEdition(old *leases.Lease) bool {
	t, product := d.tables, old.Product
	if !t.HasRule(rules.BorrowsGetTheBestEdition) || !d.extendsBorrow() || d.keepsContracts(old) {
		return false
	}
	from := t.ContractsOfCharge(t.PoolByID(old.PoolID), old.Held.Charge)
	to := t.ContractsOfCharge(d.pool, d.seats.Charge)
	locked := lists.Map(slices.Concat(from, to), func(c *contracts.Contract) bool { return isNodeLocked(c, product) })
	return !slices.Contains(locked, false) && !sameEdition(from[0], to[0], product)
}
