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

// Advice is the action that a Recommendation proposes.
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

// Recommendation says how many seats of a product to buy, move or drop, over all its pools.
type Recommendation struct {
	Product string `json:"product"`
	// Vendor is set if several vendors have a product of this name. Units is true if the numbers count units rather
	// than seats.
	Vendor string `json:"vendor,omitempty"`
	Units  bool   `json:"units,omitempty"`

	Advice   Advice `json:"advice"`
	Sentence string `json:"sentence"`
	// Sure is the certainty: high, medium or low. Why gives the reasons.
	Sure string `json:"sure"`
	Why  string `json:"why"`
	Caveats
	// Seats is how many the pools have at the end. Peak is the most that were in use at once.
	Seats uint64 `json:"seats"`
	Peak  uint64 `json:"peak"`
	// Days is how many days of history the recommendation is based on.
	Days  int          `json:"days"`
	Buy   uint64       `json:"buy"`
	Moves []Transfer   `json:"moves"`
	Pools []PoolResult `json:"pools"`
	// Owned is how many seats the contracts grant, or Seats if that is unknown. Drop is how many can be given up
	// after the moves. Unused counts the seats that no pool has used or needs.
	Owned  uint64 `json:"owned"`
	Drop   uint64 `json:"drop"`
	Unused uint64 `json:"unused"`
	Target Target `json:"target"`
	// Price is the price of a seat for a year, or 0. Cost, Saving and UnusedCost are the yearly amounts for Buy, Drop
	// and Unused.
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

// PoolResult is one pool's part of a Recommendation.
type PoolResult struct {
	Pool string `json:"pool"`
	Site string `json:"site,omitempty"`
	Size uint64 `json:"size"`
	Peak uint64 `json:"peak"`
	// FullDays counts the days of UTC on which all seats of the pool, or all of the product, were in use.
	FullDays int `json:"full_days"`
	// Watched is true for a monitored pool, and FullHours is for how long its server had no free seat.
	Watched   bool    `json:"watched,omitempty"`
	FullHours float64 `json:"full_hours,omitempty"`
	// Refusals counts the requests that were denied or queued for lack of seats.
	Refusals uint64 `json:"refusals"`
	// Spare is how many seats it can do without, and More how many it needs, to meet the target.
	Spare uint64 `json:"spare"`
	More  uint64 `json:"more"`
	// Held counts the requests that a rule of the pool blocked, by the name of the setting.
	Held map[string]uint64 `json:"held,omitempty"`
	// Why explains the results with today's seats and with the recommended number.
	Why string `json:"why,omitempty"`
	// Trial is nil unless the pool's demand was replayed.
	Trial *Trial `json:"what_if,omitempty"`
}

// dailyUsage has the peak and the size for each day. It also has the total time with statistics, and the time in
// which monitored pools were stale.
type dailyUsage struct {
	days           []Point
	covered, stale time.Duration
}

// statisticsPercent is the progress of a recommendation once it has read the statistics. The replays take the rest.
const statisticsPercent = 20

// poolProduct identifies one product in one pool.
type poolProduct struct{ Pool, Product string }

// productKey distinguishes the products of different vendors (rule V2). It has the vendor's ID.
type productKey struct{ name, vendorID string }

// productUsage is the input of a recommendation: the usage of a product in all its pools, and what the company owns
// of it.
type productUsage struct {
	productKey
	// measure is "seat", or "unit" for a product whose units others take.
	measure    string
	poolUsages []*poolUsage
	dailyUsage
	// hasGaps is true if audit entries are missing in the report's time.
	hasGaps bool
	// unallocated has the seats that are in no pool, by contract. It is nil if they are unknown.
	unallocated map[string]uint64
	// bought, overdraft and priceCents are 0 if they are unknown.
	bought, overdraft uint64
	priceCents        float64
	// deletedPoolsPeak adds up the peaks of the product's pools that no longer exist.
	deletedPoolsPeak uint64
}

// poolUsage is the usage of one product in one pool. AddHour fills in its statistics, and Simulate works out how many
// seats it needs.
type poolUsage struct {
	// protected is set for a hosted customer's pool, unless the vendor allows recommending fewer seats (rule M7).
	protected bool
	PoolResult
	dailyUsage
	product, contract string
	gone              bool
	fullDates         []time.Time
	// shortHours are the hours in which somebody got no seat at once.
	shortHours []time.Time
	// lastUsed and lastDenied are the latest hours with a seat in use, and with a denial of any kind.
	lastUsed, lastDenied time.Time
	// definition is nil unless the pool's requests were read.
	definition *fsmpb.PoolRecord
	// within is how long a request may wait in the replay before it counts as unserved.
	within time.Duration
	// whyNotSimulated says why the demand was not replayed.
	whyNotSimulated string
	// bestChange is the smallest change of seats that meets the target. It may be negative.
	bestChange int64
	// since is where the statistics begin. hiddenDemand is the result of replay.Demand.HiddenDemand.
	since        time.Time
	hiddenDemand map[int64]uint64
	busyDays     *BusyDays
	// blockedByRules is true if the pool misses the target because of its settings.
	blockedByRules bool
	// sufficientSize is a pool size that would meet the target without more seats of any product, or 0.
	sufficientSize uint64
	// denials counts denials of all kinds. inheritedPeak is the peak of the product's deleted pools, whose users may
	// come here.
	denials, inheritedPeak uint64
	log                    logCoverage
	// isFeature is true in a report on a server's log, whose reader knows of no pools. assumedSize is true if that
	// report doesn't know the number of seats.
	isFeature, assumedSize bool
	// alternatives and doubts give the recommendation its range and its certainty.
	alternatives []alternative
	doubts       []doubt
}

// title is what sentences call the pool.
func (p *poolUsage) title() string {
	if p.isFeature {
		return "this feature"
	}
	return "pool " + p.Pool
}

// newPoolUsage returns an empty usage of a product.
func newPoolUsage(product string) *poolUsage {
	return &poolUsage{
		PoolResult: PoolResult{Held: map[string]uint64{}}, product: product,
		whyNotSimulated: "the audit trail no longer covers that period",
	}
}

// Change is the recommended change to the pool's seats. It is negative if the pool can give some up.
func (p PoolResult) Change() int64 { return signedDiff(p.More, p.Spare) }

// NeedsDecision reports whether somebody should act on the recommendation.
func (r *Recommendation) NeedsDecision() bool { return r.Advice != Keep && r.Advice != TooEarly }

// ByUrgency orders recommendations for display: shortages first, then savings, each with the largest first, then the
// rest.
func ByUrgency(a, b *Recommendation) int {
	order := []Advice{Buy, Move, Check, Drop, HardlyUsed, Keep, TooEarly}
	return cmp.Or(cmp.Compare(slices.Index(order, a.Advice), slices.Index(order, b.Advice)),
		cmp.Compare(b.Cost+b.Saving, a.Cost+a.Saving), cmp.Compare(b.Buy+b.Drop, a.Buy+a.Drop))
}

// answerRecommendations makes the report "verdict", which says how many seats of each product to buy, move or drop.
// It reads the hourly statistics, replays each pool's requests, and leaves the decision to package recommend.
func (r *reportRun) answerRecommendations() error {
	products, err := r.readProductUsage()
	if err != nil {
		return err
	}
	r.markProtectedPools(products)
	if err := r.simulateDemand(products); err != nil {
		return err
	}
	if err := r.countSharedDays(products); err != nil {
		return err
	}
	prices := r.prices()
	r.Verdicts = []Recommendation{}
	for _, product := range products {
		r.countOwnedSeats(product)
		product.priceCents = float64(prices.Get(base.ProductKey(product.vendorID, product.name)))
		result := product.recommend(Recommendation{Target: r.target(), Currency: r.Currency}, r.Until)
		if slices.ContainsFunc(products, product.hasSameName) {
			result.Vendor = r.vendorName(product.vendorID)
		}
		result.Units = product.measure == "unit"
		r.Verdicts = append(r.Verdicts, result)
	}
	if len(products) == 0 && r.question.Product != "" {
		r.notef("no pool had the product %s at the end of this period", r.question.Product)
	}
	return nil
}

// countSharedDays adds the days on which a pool's products filled it together.
func (r *reportRun) countSharedDays(products []*productUsage) error {
	shared := map[string][]*poolUsage{}
	for _, product := range products {
		for _, pool := range product.poolUsages {
			if pool.definition == nil && !pool.Watched || len(pool.definition.GetPool().GetProducts()) > 1 {
				shared[pool.Pool] = append(shared[pool.Pool], pool)
			}
		}
	}
	if len(shared) == 0 {
		return nil
	}
	span := Span{From: r.question.From, To: r.question.To}
	scan := &reportRun{source: r.source, question: Question{Span: span}, percent: r.percent}
	return scan.visitHours(r.question.From, PerPool, func(hour *Hour) {
		for _, pool := range shared[hour.Pool] {
			pool.countFullDay(hour)
		}
	})
}

// hasSameName reports whether another vendor's product has the same name.
func (p *productUsage) hasSameName(other *productUsage) bool {
	return p.name == other.name && p.vendorID != other.vendorID
}

// readProductUsage reads the hourly statistics of the products that pools still have, in order of name.
func (r *reportRun) readProductUsage() ([]*productUsage, error) {
	products := map[productKey]*productUsage{}
	productOf := func(pool *poolUsage) *productUsage {
		key := productKey{pool.product, contracts.VendorOf(pool.contract)}
		if products[key] == nil {
			products[key] = &productUsage{productKey: key, measure: "seat"}
		}
		return products[key]
	}
	pools, totals, gaps, err := r.readPoolUsage()
	if err == nil && len(r.unitPools) > 0 {
		err = r.readUnitUsage(productOf)
	}
	for _, pool := range pools {
		product := productOf(pool)
		product.addPool(pool.dailyUsage)
		if !pool.gone && pool.Size > 0 {
			product.poolUsages = append(product.poolUsages, pool)
			product.hasGaps = gaps
		} else {
			product.deletedPoolsPeak += pool.Peak
		}
	}
	list := slices.SortedFunc(maps.Values(products), func(a, b *productUsage) int {
		return cmp.Or(cmp.Compare(a.name, b.name), cmp.Compare(a.vendorID, b.vendorID))
	})
	for _, product := range list {
		// A product's stored peaks are exact, unless they are mixed with another vendor's product of the same name.
		total := totals[product.name]
		if total != nil && product.measure == "seat" && !slices.ContainsFunc(list, product.hasSameName) {
			product.dailyUsage = *total
		}
		for _, pool := range product.poolUsages {
			pool.inheritedPeak = product.deletedPoolsPeak
		}
		slices.SortFunc(product.poolUsages, func(a, b *poolUsage) int { return cmp.Compare(a.Pool, b.Pool) })
	}
	return slices.DeleteFunc(list, func(product *productUsage) bool {
		return len(product.poolUsages) == 0 || r.question.Vendor != "" && product.vendorID != r.vendorID(r.question.Vendor)
	}), err
}

// readPoolUsage reads the hourly statistics of each product in each pool of seats, and in all pools
// together. gaps is true if audit entries are missing.
func (r *reportRun) readPoolUsage() (pools map[poolProduct]*poolUsage, totals map[string]*dailyUsage, gaps bool, err error) {
	pools = map[poolProduct]*poolUsage{}
	totals = map[string]*dailyUsage{}
	levels := PerPoolProduct | PerProduct
	if r.scoped {
		// The stored statistics of a product include pools that this user may not see.
		levels = PerPoolProduct
		r.notef("the recommendations cover only your pools, and a product's peak is the sum of those pools' peaks")
	}
	if r.question.Server != "" {
		// Other servers may have features of the same names.
		levels = PerPoolProduct
	}
	span := Span{Product: r.question.Product, From: r.question.From, To: r.question.To}
	err = r.runPart(span, statisticsPercent, func(part *reportRun) error {
		if !r.scoped && r.question.Vendor != "" && r.question.Server == "" {
			// The vendor's products are picked afterwards, so that their peaks stay exact.
			part.source.Covers = nil
			part.monitored = nil
		}
		err := part.visitHours(r.question.From, levels, func(hour *Hour) {
			if hour.Level == PerProduct {
				if totals[hour.Product] == nil {
					totals[hour.Product] = new(dailyUsage)
				}
				totals[hour.Product].addHour(hour)
				return
			}
			pool := pools[poolProduct{hour.Pool, hour.Product}]
			if pool == nil {
				pool = newPoolUsage(hour.Product)
				pools[poolProduct{hour.Pool, hour.Product}] = pool
			}
			pool.addHour(hour)
		})
		r.From = part.From
		r.Until = part.Until
		gaps = part.gaps.overlap(part.From, part.Until)
		return err
	})
	// A product that takes units has no seats of its own. readUnitUsage handles its pool.
	maps.DeleteFunc(pools, func(at poolProduct, _ *poolUsage) bool { return r.unitPools[at.Pool] != nil })
	return pools, totals, gaps, err
}

// addHour adds an hour. Hours must come in order of time.
func (d *dailyUsage) addHour(hour *Hour) {
	d.covered += hour.coveredTime()
	d.stale += hour.staleTime()
	if hour.staleTime() > 0 && hour.coveredTime() <= 0 && hour.Peak == 0 {
		// Skip hours without data, which would look like a day without demand.
		return
	}
	if n := len(d.days); n == 0 || hour.From.Sub(d.days[n-1].From) >= day {
		d.days = append(d.days, Point{From: hour.From.Truncate(day)})
	}
	last := &d.days[len(d.days)-1]
	last.Peak = max(last.Peak, hour.Peak)
	last.Size = hour.Size
}

// addPool adds the peaks and sizes of a pool.
func (d *dailyUsage) addPool(pool dailyUsage) {
	d.covered = max(d.covered, pool.covered)
	d.stale = max(d.stale, pool.stale)
	for _, point := range pool.days {
		i, found := slices.BinarySearchFunc(d.days, point.From, comparePoint)
		if !found {
			d.days = slices.Insert(d.days, i, Point{From: point.From})
		}
		d.days[i].Peak += point.Peak
		d.days[i].Size += point.Size
	}
}

// addHour adds an hour of the pool's statistics. Hours must come in order of time.
func (p *poolUsage) addHour(hour *Hour) {
	p.dailyUsage.addHour(hour)
	p.since = cmp.Or(p.since, hour.From)
	p.Pool = hour.Pool
	p.Site = hour.Site
	p.contract = hour.Contract
	p.Size = hour.Size
	p.gone = hour.Gone
	p.Peak = max(p.Peak, hour.Peak)
	p.Refusals += hour.Scarce + hour.Queued
	p.denials += hour.Denials
	p.Watched = hour.origin != originLicet
	p.FullHours += float64(hour.fullMs) / float64(hourMs)
	if p.Watched {
		p.log.addHour(hour)
	}
	if hour.Peak > 0 {
		p.lastUsed = hour.From
	}
	if hour.Denials > 0 {
		p.lastDenied = hour.From
	}
	if hour.Scarce+hour.Queued > 0 {
		p.shortHours = append(p.shortHours, hour.From)
	}
	p.countFullDay(hour)
}

// countFullDay counts an hour's day if the pool was full in that hour.
func (p *poolUsage) countFullDay(hour *Hour) {
	if !hour.wasFull() {
		return
	}
	if i, known := slices.BinarySearchFunc(p.fullDates, hour.From.Truncate(day), time.Time.Compare); !known {
		p.fullDates = slices.Insert(p.fullDates, i, hour.From.Truncate(day))
		p.FullDays++
	}
}

// shortDays counts the days on which somebody got no seat at once.
func (p *poolUsage) shortDays() int { return countDays(p.shortHours) }

// countDays counts the distinct days of UTC among some times.
func countDays(times []time.Time) int {
	days := map[time.Time]bool{}
	for _, at := range times {
		days[at.UTC().Truncate(day)] = true
	}
	return len(days)
}
