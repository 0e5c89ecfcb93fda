// Package recommend decides how many seats of a product to buy, move or drop, and explains why.
//
// The caller fills a PoolUsage with each pool's hourly statistics. PoolUsage.Simulate replays the pool's requests to
// find the fewest seats that meet the target. ProductUsage.Recommend then combines a product's pools into a
// Recommendation.
package recommend

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/replay"
)

// Advice is the action that a Recommendation proposes.
type Advice string

// The kinds of advice.
const (
	TooEarly   Advice = "too_little_history" // licet needs more days of data
	Buy        Advice = "buy"                // the product needs more seats, and some may also be moved
	Move       Advice = "move"               // free seats elsewhere cover the shortage
	Check      Advice = "check"              // people got no seat, but a rule is the cause or the number is unknown
	Keep       Advice = "enough"             // the current seats are right
	Drop       Advice = "drop"               // fewer seats would meet the target
	HardlyUsed Advice = "hardly_used"        // most seats were never needed
)

// Recommendation says how many seats of a product to buy, move or drop, over all its pools.
type Recommendation struct {
	Product string `json:"product"`
	// Vendor is set if several vendors have a product of this name.
	Vendor      string `json:"vendor,omitempty"`
	CountsUnits bool   `json:"units,omitempty"`

	Advice   Advice `json:"advice"`
	Sentence string `json:"sentence"`
	// Certainty is high, medium or low. Why gives the reasons.
	Certainty string `json:"sure"`
	Why       string `json:"why"`
	Caveats
	// Seats is how many the pools have at the end. Peak is the most that were in use at once.
	Seats uint64 `json:"seats"`
	Peak  uint64 `json:"peak"`
	// Days is how many days of history the recommendation is based on.
	Days       int          `json:"days"`
	SeatsToBuy uint64       `json:"buy"`
	Moves      []Transfer   `json:"moves"`
	Pools      []PoolResult `json:"pools"`
	// OwnedSeats is how many seats the contracts grant, or else Seats and the known unallocated ones. SeatsToDrop is
	// how many can be given up after the moves. UnusedSeats counts the seats that no pool has used or needs.
	OwnedSeats  uint64        `json:"owned"`
	SeatsToDrop uint64        `json:"drop"`
	UnusedSeats uint64        `json:"unused"`
	Target      replay.Target `json:"target"`
	// Price is the price of a seat for a year, or 0. Cost, Saving and UnusedCost are the yearly amounts for the seats
	// to buy, the seats to drop and the unused seats.
	Price      float64 `json:"price,omitempty"`
	Cost       float64 `json:"cost,omitempty"`
	Saving     float64 `json:"saving,omitempty"`
	UnusedCost float64 `json:"unused_cost,omitempty"`
	Currency   string  `json:"currency,omitempty"`
}

// Caveats say what else to know about a recommended number. The recommendation's sentences say the same.
type Caveats struct {
	// Reason is the most important sentence, for a table.
	Reason string `json:"reason,omitempty"`
	// IdleSeats is how many of the needed seats are for sessions that stay open overnight.
	IdleSeats uint64 `json:"idle_seats,omitempty"`
	// Range is nil unless the data is ambiguous.
	Range *Range `json:"range,omitempty"`
	// BusyDays has an entry for each pool whose number depends on a few days.
	BusyDays []BusyDays `json:"busy_days,omitempty"`
}

// Transfer is a number of seats to move between two pools of a contract.
type Transfer struct {
	// From is empty for seats that are in no pool.
	From  string `json:"from"`
	To    string `json:"to"`
	Seats uint64 `json:"seats"`
}

// PoolResult is one pool's part of a Recommendation.
type PoolResult struct {
	Pool string `json:"pool"`
	Site string `json:"site,omitempty"`
	Size uint64 `json:"size"`
	Peak uint64 `json:"peak"`
	// FullDays counts the days of UTC on which all seats of the pool, or all of the product, were in use.
	FullDays int `json:"full_days"`
	// Monitored is true for a monitored pool, and FullHours is for how long its server had no free seat.
	Monitored bool    `json:"watched,omitempty"`
	FullHours float64 `json:"full_hours,omitempty"`
	// ShortageDenials counts the requests that were denied or queued for lack of seats.
	ShortageDenials uint64 `json:"refusals"`
	// SpareSeats is how many seats the pool can do without, and Shortfall how many more it needs, to meet the target.
	SpareSeats uint64 `json:"spare"`
	Shortfall  uint64 `json:"more"`
	// BlockedBySetting counts the requests that a rule of the pool blocked, by the name of the setting.
	BlockedBySetting map[string]uint64 `json:"held,omitempty"`
	// Why explains the results with today's seats and with the recommended number.
	Why string `json:"why,omitempty"`
	// Simulation is nil unless the pool's demand was replayed.
	Simulation *Simulation `json:"what_if,omitempty"`
}

// SeatChange is the recommended change to the pool's seats. It is negative if the pool can give some up.
func (p PoolResult) SeatChange() int64 { return core.SignedDiff(p.Shortfall, p.SpareSeats) }

// NeedsDecision reports whether somebody should act on the recommendation.
func (r *Recommendation) NeedsDecision() bool { return r.Advice != Keep && r.Advice != TooEarly }

// ByUrgency orders recommendations for display: shortages, then savings, each with the largest first, then the rest.
func ByUrgency(a, b *Recommendation) int {
	order := []Advice{Buy, Move, Check, Drop, HardlyUsed, Keep, TooEarly}
	return cmp.Or(cmp.Compare(slices.Index(order, a.Advice), slices.Index(order, b.Advice)),
		cmp.Compare(b.Cost+b.Saving, a.Cost+a.Saving),
		cmp.Compare(b.SeatsToBuy+b.SeatsToDrop, a.SeatsToBuy+a.SeatsToDrop))
}

// Money writes an amount such as "12,400 EUR", with cents only if it has some.
func Money(amount float64, currency string) string {
	digits := humanize.GroupThousands(strconv.FormatFloat(amount, 'f', 2, 64))
	return strings.TrimSuffix(digits, ".00") + " " + currency
}

// SeatsNeeded is how many seats the recommendation leaves the pool with.
func (p PoolResult) SeatsNeeded() uint64 { return p.Size + p.Shortfall - p.SpareSeats }

// SeatsNeeded is how many seats the recommendation leaves the product with.
func (r *Recommendation) SeatsNeeded() uint64 {
	return core.SubOrZero(cmp.Or(r.OwnedSeats, r.Seats)+r.SeatsToBuy, r.SeatsToDrop)
}

// Polled reports whether the pool is monitored, and the recommendation is not based on its server's log.
func (p PoolResult) Polled() bool { return p.Monitored && p.Simulation == nil }

// ContractIDs lists the contracts that the pool draws on.
func (p *PoolUsage) ContractIDs() []string {
	return append([]string{p.Contract}, p.Definition.GetPool().GetMoreContracts()...)
}

func (p *PoolUsage) isShared() bool { return p.Definition.GetPool().GetShared() }

// Purchases has the contracts in force of each customer that has been asked about, by product.
type Purchases map[string]map[ProductKey][]*contracts.Contract

func (p Purchases) of(view *fsm.View, customer string) map[ProductKey][]*contracts.Contract {
	if p[customer] != nil {
		return p[customer]
	}
	p[customer] = map[ProductKey][]*contracts.Contract{}
	for _, c := range view.CustomerContracts(customer) {
		if c.SharedResources == nil && !c.HasEnded(view.Now) && !c.Doc.Start.After(view.Clock().Wall()) {
			for name := range c.Doc.Products {
				key := ProductKey{name, c.Vendor}
				p[customer][key] = append(p[customer][key], c)
			}
		}
	}
	return p[customer]
}

// LoadBoughtSeats adds up the product's seats and overdraft in all of the customer's current contracts, including those
// that no pool uses yet. If the pools belong to several hosted customers, both numbers stay 0.
func (p *ProductUsage) LoadBoughtSeats(view *fsm.View, purchases Purchases) {
	customers := map[string]bool{}
	for contract := range p.UnallocatedByContract {
		if purchase, found := view.Contract(contract); found {
			customers[purchase.Customer()] = true
		}
	}
	if len(customers) != 1 {
		return
	}
	for customer := range customers {
		for _, purchase := range purchases.of(view, customer)[p.ProductKey] {
			p.boughtSeats += purchase.Doc.Products[p.Name].Quantity
			p.overdraftSeats += purchase.Doc.Products[p.Name].Overdraft
		}
	}
}

// spareSource is a pool with spare seats, or the seats of a contract that are in no pool.
type spareSource struct {
	pool, contract string
	seats          uint64
}

// spareSources lists the seats that can be moved or dropped. Unallocated seats come first, because nobody loses them,
// and then the pools with the most spare seats.
func (b *builder) spareSources() (list []*spareSource) {
	var pools []*spareSource
	unallocated := maps.Clone(b.UnallocatedByContract)
	for _, pool := range b.PoolUsages {
		pools = append(pools, &spareSource{pool: pool.Pool, contract: pool.Contract, seats: pool.SpareSeats})
		if pool.isShared() { // it uses the unallocated seats, so they are not spare
			for _, contract := range pool.ContractIDs() {
				delete(unallocated, contract)
			}
		}
	}
	slices.SortStableFunc(pools, func(x, y *spareSource) int { return cmp.Compare(y.seats, x.seats) })

	for _, contract := range slices.Backward(slices.Sorted(maps.Keys(unallocated))) {
		list = append(list, &spareSource{contract: contract, seats: unallocated[contract]})
	}
	return append(list, pools...)
}

// seatsInNoPool adds up the unallocated seats among spareSources.
func (b *builder) seatsInNoPool() (n uint64) {
	for _, source := range b.spareSources() {
		if source.pool == "" {
			n += source.seats
		}
	}
	return n
}

// planOrder decides what to move, buy and drop, and computes what that costs and saves. Each step may overrule the one
// before it. Say that pool A has 10 seats and lacks 6, and pool B has 5 and can spare 1. The company has also bought 3
// seats in a contract that neither pool draws on:
//
//	step                       looks at                       move  buy
//	balancePools               each pool and its contracts    1     5
//	reconcileWithContracts     20 needed, 18 bought in all    1     2
//	adjustDropForSpecialCases  only the seats to drop         1     2
func (b *builder) planOrder() {
	b.balancePools()
	b.reconcileWithContracts()
	b.adjustDropForSpecialCases()
	b.Cost = b.PriceCents * float64(b.SeatsToBuy) / 100
	b.Saving = b.PriceCents * float64(b.SeatsToDrop) / 100
	b.UnusedCost = b.PriceCents * float64(b.UnusedSeats) / 100
}

// balancePools drafts the order. It covers each pool's shortfall with spare seats of the same contracts, buys what is
// still missing, and drops what is left over.
func (b *builder) balancePools() {
	sources := b.spareSources()
	positionsOf := map[string][]int{} // by contract, because a vendor has a pool for each buyer
	for i, source := range sources {
		positionsOf[source.contract] = append(positionsOf[source.contract], i)
	}

	for _, pool := range b.poolsWhere(func(p *PoolUsage) bool { return p.Shortfall > 0 }) {
		var positions []int
		for _, contract := range pool.ContractIDs() {
			positions = append(positions, positionsOf[contract]...)
		}
		slices.Sort(positions)

		missing := pool.Shortfall
		for _, i := range positions {
			source := sources[i]
			if n := min(missing, source.seats); n > 0 {
				b.Moves = append(b.Moves, Transfer{From: source.pool, To: pool.Pool, Seats: n})
				missing -= n
				source.seats -= n
				b.seatsMoved += n
			}
		}
		b.SeatsToBuy += missing
	}
	for _, source := range sources {
		b.SeatsToDrop += source.seats
	}
}

// sumPoolNeeds returns how many seats all pools need together, and those that are not shared. usedOrNeeded adds up each
// pool's need or its peak, whichever is higher.
func (b *builder) sumPoolNeeds() (needed, dedicatedNeed, usedOrNeeded uint64) {
	var sumOfSharedNeeds, sharedShortfall uint64
	for _, pool := range b.PoolUsages {
		poolNeed := pool.SeatsNeeded()
		if pool.isShared() {
			// A shared pool's size is only a limit, so count the seats that it has used.
			poolNeed = min(pool.Size, pool.Peak) + pool.Shortfall
			sharedShortfall += pool.Shortfall
			sumOfSharedNeeds += poolNeed
		} else {
			dedicatedNeed += poolNeed
		}
		usedOrNeeded += max(poolNeed, pool.Peak)
	}
	// Shared pools have their peaks at different times, so together they need at most the product's peak, plus the
	// seats that they lacked.
	needed = dedicatedNeed + min(sumOfSharedNeeds, b.Peak+sharedShortfall)
	if b.DeletedPoolsPeak > 0 {
		// The product's peak includes the users of deleted pools, who still need seats.
		needed = max(needed, b.Peak)
	}
	return needed, dedicatedNeed, usedOrNeeded
}

// reconcileWithContracts replaces the draft's SeatsToBuy and SeatsToDrop, by comparing what the pools need with all the
// seats that were bought. If the contracts are unknown, the draft stands.
func (b *builder) reconcileWithContracts() {
	needed, dedicated, usedOrNeeded := b.sumPoolNeeds()
	b.UnusedSeats = core.SubOrZero(b.OwnedSeats, max(usedOrNeeded, needed))
	if b.boughtSeats == 0 {
		return
	}
	// Buy only what the contracts lack too: 2 instead of 5 in the example. The other 3 are ownedElsewhere. No move can
	// supply them, because pool A doesn't draw on their contract.
	notYetBought := min(b.SeatsToBuy, core.SubOrZero(needed, b.boughtSeats))
	// The pools can also be larger than the contracts allow. If they have and need 20 seats, but the contracts with
	// their overdraft cover only 15, the company must buy 5, although no pool lacks a seat.
	overallocated := core.SubOrZero(dedicated, b.boughtSeats+b.overdraftSeats)
	buy := max(notYetBought, overallocated)
	b.ownedElsewhere = core.SubOrZero(b.SeatsToBuy, buy)
	b.SeatsToBuy = buy
	b.SeatsToDrop = core.SubOrZero(b.boughtSeats, needed)
}

// adjustDropForSpecialCases drops all seats of a product that nobody wants. It drops none if the seats are protected,
// or if the recorded usage may understate the demand.
func (b *builder) adjustDropForSpecialCases() {
	mayHideDemand := func(p *PoolUsage) bool { return p.productsCompete() || p.hasUnexplainedDenials() }
	switch {
	case slices.ContainsFunc(b.PoolUsages, func(p *PoolUsage) bool { return p.VendorForbidsFewerSeats }): // rule M7
		b.SeatsToDrop = 0
		b.UnusedSeats = 0
	case b.isIdleTooBrieflyToDrop():
		b.SeatsToDrop = 0
	case b.isUnused():
		b.SeatsToDrop = b.OwnedSeats
		b.UnusedSeats = b.OwnedSeats
	case b.SeatsToDrop > 0 && slices.ContainsFunc(b.PoolUsages, mayHideDemand):
		b.AddReasonf(MediumCertainty,
			"At the recorded usage you could drop %s, but the users who were denied may need more.",
			humanize.Plural(b.SeatsToDrop, b.SeatOrUnit))
		b.SeatsToDrop = 0
	}
}
