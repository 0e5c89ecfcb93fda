package report

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
)

// Advice is the action that a Verdict recommends.
type Advice string

// The kinds of advice.
const (
	// TooEarly means that there is too little history.
	TooEarly Advice = "too_little_history"
	// Buy means that the product needs more seats. Some may also be moved.
	Buy Advice = "buy"
	// Move means that free seats elsewhere cover the shortage.
	Move Advice = "move"
	// Check means that people got no seat, but a rule is the cause or the report can't name a number.
	Check Advice = "check"
	// Keep means that there are enough seats.
	Keep Advice = "enough"
	// Drop means that fewer seats would meet the target.
	Drop Advice = "drop"
	// HardlyUsed means that most seats were never needed.
	HardlyUsed Advice = "hardly_used"
)

// Verdict says whether a product needs more seats, over all its pools.
type Verdict struct {
	Product string `json:"product"`
	// Vendor is set if several have a product of this name. Units is true if it grants units, which
	// the numbers count then.
	Vendor string `json:"vendor,omitempty"`
	Units  bool   `json:"units,omitempty"`

	Advice   Advice `json:"advice"`
	Sentence string `json:"sentence"`
	// Sure is high, medium or low, and Why gives the reasons.
	Sure string `json:"sure"`
	Why  string `json:"why"`
	Caveats
	// Seats is how many the pools have at the end. Peak is the most that were in use at once.
	Seats uint64 `json:"seats"`
	Peak  uint64 `json:"peak"`
	// Days is how many days of history the verdict rests on.
	Days  int           `json:"days"`
	Buy   uint64        `json:"buy"`
	Moves []Transfer    `json:"moves"`
	Pools []PoolVerdict `json:"pools"`
	// Owned is how many seats the contracts grant, or Seats if that is unknown. Drop is how many can go after the moves.
	// Unused are those that no pool has ever had in use, nor needs.
	Owned  uint64 `json:"owned"`
	Drop   uint64 `json:"drop"`
	Unused uint64 `json:"unused"`
	Target Target `json:"target"`
	// Price is that of a seat for a year, or 0. The other amounts are for Buy, Drop and Unused.
	Price      float64 `json:"price,omitempty"`
	Cost       float64 `json:"cost,omitempty"`
	Saving     float64 `json:"saving,omitempty"`
	UnusedCost float64 `json:"unused_cost,omitempty"`
	Currency   string  `json:"currency,omitempty"`
}

// Caveats say what else to know about a recommended number. The recommendation's sentences say the same.
type Caveats struct {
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

// PoolVerdict is one pool's part in the verdict on a product.
type PoolVerdict struct {
	Pool string `json:"pool"`
	Site string `json:"site,omitempty"`
	Size uint64 `json:"size"`
	Peak uint64 `json:"peak"`
	// FullDays counts the days of UTC on which all seats of the pool, or all of the product, were in use.
	FullDays int `json:"full_days"`
	// Watched is true for the mirror of another server, and FullHours is for how long that had no free seat.
	Watched   bool    `json:"watched,omitempty"`
	FullHours float64 `json:"full_hours,omitempty"`
	// Refusals counts the requests that were denied or queued for lack of seats.
	Refusals uint64 `json:"refusals"`
	// Spare is how many seats it can do without, and More how many it needs, to meet the target.
	Spare uint64 `json:"spare"`
	More  uint64 `json:"more"`
	// Held counts the needs that a rule of the pool held back, by its setting.
	Held map[string]uint64 `json:"held,omitempty"`
	// Why explains the results with today's seats and with the recommended number.
	Why string `json:"why,omitempty"`
	// Trial is nil unless the pool's demand was replayed.
	Trial *Trial `json:"what_if,omitempty"`
}

// dailyUse has the peak and the size for each day, and how much time the figures cover and lack.
type dailyUse struct {
	days             []Point
	covered, unknown time.Duration
}

type place struct{ Pool, Product string }

// productKey distinguishes the products of different vendors (rule V2). vendor is an id.
type productKey struct{ name, vendor string }

// productUse is what the hourly figures say of a product.
type productUse struct {
	productKey
	// measure is "seat", or "unit" for a product whose units others take.
	measure string
	pools   []*poolUse
	dailyUse
	// gaps is true if rows are missing in the report's time.
	gaps bool
	// unpooled has the seats that are in no pool, by contract. It is nil if they are unknown.
	unpooled map[string]uint64
	// bought, overdraft and cents are 0 if they are unknown.
	bought, overdraft uint64
	cents             float64
	// gonePeak adds up the peaks of its pools that are gone.
	gonePeak uint64
}

// poolUse is what the hourly figures say of a product in a pool.
type poolUse struct {
	// kept is set for a hosted customer's pool, unless the vendor allows recommending fewer seats (rule M7).
	kept bool
	PoolVerdict
	dailyUse
	product, contract string
	gone              bool
	fullDays          []time.Time
	// shortHours are the hours in which somebody got no seat at once.
	shortHours []time.Time
	// lastUsed and lastDenied are the latest hours with a seat in use, and with a denial of any kind.
	lastUsed, lastDenied time.Time
	// definition is nil unless rows were read for the verdict.
	definition *fsmpb.PoolRecord
	// within is how long a request may wait in the replay before it counts as unserved.
	within time.Duration
	// untried says why the demand was not replayed.
	untried string
	// best is the fewest further seats that meet the target.
	best int64
	// since is where its statistics begin. hidden is the result of Demand.hiddenDemand.
	since  time.Time
	hidden map[int64]uint64
	busy   *BusyDays
	// hindered is true if its rules miss the target.
	hindered bool
	// room is the size with which it would meet the target without further seats of any product, or 0.
	room uint64
	// denials counts refusals of all kinds. inherited is the peak of the product's pools that are gone, whose
	// people may come here.
	denials, inherited uint64
	log                logCoverage
	// isFeature is true in a report on a server's log, whose reader knows of no pools. assumedSize is true if that
	// report doesn't know the number of seats.
	isFeature, assumedSize bool
	alternatives           []alternative
	doubts                 []doubt
}

// title is what sentences call the pool.
func (x *poolUse) title() string {
	if x.isFeature {
		return "this feature"
	}
	return "pool " + x.Pool
}

func newPoolUse(product string) *poolUse {
	return &poolUse{
		PoolVerdict: PoolVerdict{Held: map[string]uint64{}}, product: product,
		untried: "the audit trail no longer covers that period",
	}
}

// Change is how many more seats the verdict advises for the pool, or fewer.
func (x PoolVerdict) Change() int64 { return difference(x.More, x.Spare) }

// NeedsDecision reports whether somebody should act on the verdict.
func (x *Verdict) NeedsDecision() bool { return x.Advice != Keep && x.Advice != TooEarly }

// ByUrgency orders verdicts for people: shortages first, then savings, each with the largest first, then the rest.
func ByUrgency(a, b *Verdict) int {
	order := []Advice{Buy, Move, Check, Drop, HardlyUsed, Keep, TooEarly}
	return cmp.Or(cmp.Compare(slices.Index(order, a.Advice), slices.Index(order, b.Advice)),
		cmp.Compare(b.Cost+b.Saving, a.Cost+a.Saving), cmp.Compare(b.Buy+b.Drop, a.Buy+a.Drop))
}

func (r *reading) verdict() error {
	products, err := r.productUses()
	if err != nil {
		return err
	}
	r.markKept(products)
	if err := r.drawCurves(products); err != nil {
		return err
	}
	if err := r.countSharedDays(products); err != nil {
		return err
	}
	prices := r.prices()
	r.Verdicts = []Verdict{}
	for _, p := range products {
		r.countOwned(p)
		p.cents = float64(prices.Get(base.ProductKey(p.vendor, p.name)))
		x := p.judge(Verdict{Target: r.target(), Currency: r.Currency}, r.Until)
		if slices.ContainsFunc(products, p.namesake) {
			x.Vendor = r.vendorName(p.vendor)
		}
		x.Units = p.measure == "unit"
		r.Verdicts = append(r.Verdicts, x)
	}
	if len(products) == 0 && r.q.Product != "" {
		r.note("no pool had the product %s at the end of this period", r.q.Product)
	}
	return nil
}

// countSharedDays adds the days on which a pool's products filled it together.
func (r *reading) countSharedDays(products []*productUse) error {
	shared := map[string][]*poolUse{}
	for _, p := range products {
		for _, x := range p.pools {
			if x.definition == nil && !x.Watched || len(x.definition.GetPool().GetProducts()) > 1 {
				shared[x.Pool] = append(shared[x.Pool], x)
			}
		}
	}
	if len(shared) == 0 {
		return nil
	}
	whole := &reading{source: r.source, q: Question{Span: Span{From: r.q.From, To: r.q.To}}, percent: r.percent}
	return whole.hours(r.q.From, PerPool, func(h *Hour) {
		for _, x := range shared[h.Pool] {
			x.countFull(h)
		}
	})
}

// namesake reports whether another vendor's product has the same name.
func (p *productUse) namesake(other *productUse) bool {
	return p.name == other.name && p.vendor != other.vendor
}

// productUses reads the hourly figures of the products that pools still have, in order of name.
func (r *reading) productUses() ([]*productUse, error) {
	products := map[productKey]*productUse{}
	productOf := func(x *poolUse) *productUse {
		key := productKey{x.product, contracts.VendorOf(x.contract)}
		if products[key] == nil {
			products[key] = &productUse{productKey: key, measure: "seat"}
		}
		return products[key]
	}
	pools, totals, gaps, err := r.poolUses()
	if err == nil && len(r.unitPools) > 0 {
		err = r.unitUses(productOf)
	}
	for _, x := range pools {
		p := productOf(x)
		p.include(x.dailyUse)
		if !x.gone && x.Size > 0 {
			p.pools = append(p.pools, x)
			p.gaps = gaps
		} else {
			p.gonePeak += x.Peak
		}
	}
	list := slices.SortedFunc(maps.Values(products), func(a, b *productUse) int {
		return cmp.Or(cmp.Compare(a.name, b.name), cmp.Compare(a.vendor, b.vendor))
	})
	for _, p := range list {
		// A product's stored peaks are exact, unless they are mixed with another vendor's product of the same name.
		if total := totals[p.name]; total != nil && p.measure == "seat" && !slices.ContainsFunc(list, p.namesake) {
			p.dailyUse = *total
		}
		for _, x := range p.pools {
			x.inherited = p.gonePeak
		}
		slices.SortFunc(p.pools, func(a, b *poolUse) int { return cmp.Compare(a.Pool, b.Pool) })
	}
	return slices.DeleteFunc(list, func(p *productUse) bool {
		return len(p.pools) == 0 || r.q.Vendor != "" && p.vendor != r.vendorID(r.q.Vendor)
	}), err
}

// poolUses reads the hourly figures of each product in each pool of seats, and in all pools
// together. gaps is true if rows are missing.
func (r *reading) poolUses() (pools map[place]*poolUse, totals map[string]*dailyUse, gaps bool, err error) {
	pools = map[place]*poolUse{}
	totals = map[string]*dailyUse{}
	levels := PerPoolProduct | PerProduct
	if r.scoped {
		// The stored figures of a product include pools that this reader may not see.
		levels = PerPoolProduct
		r.note("the recommendations cover only your pools, and a product's peak is the sum of those pools' peaks")
	}
	if r.q.Server != "" {
		// Other servers may have features of the same names.
		levels = PerPoolProduct
	}
	err = r.part(Span{Product: r.q.Product, From: r.q.From, To: r.q.To}, 20, func(part *reading) error {
		if !r.scoped && r.q.Vendor != "" && r.q.Server == "" {
			// The vendor's products are picked afterwards, so that their peaks stay exact.
			part.source.Covers = nil
			part.sights = nil
		}
		err := part.hours(r.q.From, levels, func(h *Hour) {
			if h.Level == PerProduct {
				if totals[h.Product] == nil {
					totals[h.Product] = new(dailyUse)
				}
				totals[h.Product].take(h)
				return
			}
			x := pools[place{h.Pool, h.Product}]
			if x == nil {
				x = newPoolUse(h.Product)
				pools[place{h.Pool, h.Product}] = x
			}
			x.take(h)
		})
		r.From = part.From
		r.Until = part.Until
		gaps = part.unknown.touch(part.From, part.Until)
		return err
	})
	// Products that take the same units have no seats of their own to judge.
	maps.DeleteFunc(pools, func(at place, _ *poolUse) bool { return r.unitPools[at.Pool] != nil })
	return pools, totals, gaps, err
}

func (p *dailyUse) take(h *Hour) {
	p.covered += h.known()
	p.unknown += h.unknown()
	if h.unknown() > 0 && h.known() <= 0 && h.Peak == 0 {
		// A day without data is not one without demand.
		return
	}
	if n := len(p.days); n == 0 || h.From.Sub(p.days[n-1].From) >= day {
		p.days = append(p.days, Point{From: h.From.Truncate(day)})
	}
	last := &p.days[len(p.days)-1]
	last.Peak = max(last.Peak, h.Peak)
	last.Size = h.Size
}

// include adds the peaks and sizes of a pool.
func (p *dailyUse) include(pool dailyUse) {
	p.covered = max(p.covered, pool.covered)
	p.unknown = max(p.unknown, pool.unknown)
	for _, x := range pool.days {
		i, found := slices.BinarySearchFunc(p.days, x.From, comparePoint)
		if !found {
			p.days = slices.Insert(p.days, i, Point{From: x.From})
		}
		p.days[i].Peak += x.Peak
		p.days[i].Size += x.Size
	}
}

func (x *poolUse) take(h *Hour) {
	x.dailyUse.take(h)
	x.since = cmp.Or(x.since, h.From)
	x.Pool = h.Pool
	x.Site = h.Site
	x.contract = h.Contract
	x.Size = h.Size
	x.gone = h.Gone
	x.Peak = max(x.Peak, h.Peak)
	x.Refusals = x.Refusals + h.Scarce + h.Queued
	x.denials += h.Denials
	x.Watched = h.sight != granted
	x.FullHours += float64(h.fullMs) / float64(hourMs)
	if x.Watched {
		x.log.take(h)
	}
	if h.Peak > 0 {
		x.lastUsed = h.From
	}
	if h.Denials > 0 {
		x.lastDenied = h.From
	}
	if h.Scarce+h.Queued > 0 {
		x.shortHours = append(x.shortHours, h.From)
	}
	x.countFull(h)
}

func (x *poolUse) countFull(h *Hour) {
	if !h.full() {
		return
	}
	if i, known := slices.BinarySearchFunc(x.fullDays, h.From.Truncate(day), time.Time.Compare); !known {
		x.fullDays = slices.Insert(x.fullDays, i, h.From.Truncate(day))
		x.FullDays++
	}
}

// shortDays counts the days on which somebody got no seat at once.
func (x *poolUse) shortDays() int { return countDays(x.shortHours) }

func countDays(moments []time.Time) int {
	days := map[time.Time]bool{}
	for _, at := range moments {
		days[at.UTC().Truncate(day)] = true
	}
	return len(days)
}
