package report

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/dayrecord"
	"github.com/licet/licet/internal/report/internal/calc"
	"github.com/licet/licet/internal/report/recommend"
	"github.com/licet/licet/internal/report/replay"
	"github.com/licet/licet/internal/report/stats"
)

// answerRecommendations makes the report "verdict", which says how many seats of each product to buy, move or drop.
// It reads the hourly statistics, replays each pool's requests, and leaves the decision to package recommend.
func (r *reportRun) answerRecommendations() error {
	products, err := r.readProductUsage()
	if err != nil {
		return err
	}
	if err := r.simulateDemand(products); err != nil {
		return err
	}
	if err := r.countDaysFilledTogether(products); err != nil {
		return err
	}
	prices := r.loadPrices()
	r.Recommendations = []recommend.Recommendation{}
	for _, product := range products {
		r.countOwnedSeats(product)
		product.PriceCents = float64(prices.Get(base.ProductKey(product.VendorID, product.Name)))
		result := product.Recommend(recommend.Recommendation{Target: r.target(), Currency: r.Currency}, r.Until)
		ofOtherVendor := func(p *recommend.ProductUsage) bool {
			return p.Name == product.Name && p.VendorID != product.VendorID
		}
		if slices.ContainsFunc(products, ofOtherVendor) {
			result.Vendor = r.vendorName(product.VendorID)
		}
		result.CountsUnits = product.SeatOrUnit == "unit"
		r.Recommendations = append(r.Recommendations, result)
	}
	if len(products) == 0 && r.question.Product != "" {
		r.notef("no pool had the product %s at the end of this period", r.question.Product)
	}
	return nil
}

// countDaysFilledTogether counts the days on which several products together filled a pool. The statistics of a single
// product don't show those days, so it reads the statistics of the whole pools.
func (r *reportRun) countDaysFilledTogether(products []*recommend.ProductUsage) error {
	usagesByPool := map[string][]*recommend.PoolUsage{}
	for _, product := range products {
		for _, pool := range product.PoolUsages {
			productsUnknown := pool.Definition == nil && !pool.Monitored
			if productsUnknown || len(pool.Definition.GetPool().GetProducts()) > 1 {
				usagesByPool[pool.Pool] = append(usagesByPool[pool.Pool], pool)
			}
		}
	}
	if len(usagesByPool) == 0 {
		return nil
	}
	span := core.Span{From: r.question.From, To: r.question.To}
	return r.partFor(span).visitHours(stats.PerPool, func(hour *stats.Hour) {
		for _, pool := range usagesByPool[hour.Pool] {
			pool.CountFullDay(hour)
		}
	})
}

// settings returns the cluster's settings, or the defaults for a report without a running node.
func (r *reportRun) settings() base.Settings {
	if r.source.State == nil {
		return base.DefaultSettings
	}
	return r.source.State.Settings()
}

func (r *reportRun) target() replay.Target {
	return replay.Target{
		UnservedPerThousand: r.settings().MissedPerThousand,
		JobWaitMinutes:      r.settings().JobWaitMinutes,
	}
}

// countOwnedSeats finds out how many seats a product's contracts grant, and how many of them are in no pool.
func (r *reportRun) countOwnedSeats(product *recommend.ProductUsage) {
	if r.source.UnallocatedSeats == nil {
		return
	}
	product.UnallocatedByContract = map[string]uint64{}
	for _, pool := range product.PoolUsages {
		// Shared resources, such as test rigs, have no vendor's contract, and so no unallocated seats.
		for _, contract := range slices.DeleteFunc(pool.ContractIDs(), contracts.IsResourceContract) {
			product.UnallocatedByContract[contract] = r.source.UnallocatedSeats(contract, product.Name)
		}
	}
	// The state has only today's contracts, so don't use it for a period that ended a day or more ago.
	endedLongAgo := r.isPastEnd(r.source.Now.Add(-calc.Day))
	if view := r.source.State; view != nil && !endedLongAgo {
		product.LoadBoughtSeats(view)
	}
}

func (r *reportRun) simulateDemand(products []*recommend.ProductUsage) error {
	span := core.Span{Product: r.question.Product, From: r.From, To: r.question.To}
	err := r.runSubreport(span, 100, func(part *reportRun) error {
		return part.withDayReader(dayrecord.RequestsPage, func(reader *dayReader) error {
			return reader.simulatePools(products)
		})
	})
	if core.IsNoEntries(err) {
		return nil
	}
	return err
}

// simulatePools replays up to two pools in the background while it reads the next. When OnProgress pauses the report,
// the replays pause too.
func (r *dayReader) simulatePools(products []*recommend.ProductUsage) error {
	var replays errgroup.Group
	var mu sync.Mutex
	onProgress := r.source.OnProgress
	target := r.target()
	until := r.Until
	lockedProgress := func(percent int) error {
		mu.Lock()
		defer mu.Unlock()
		return onProgress(percent)
	}
	r.source.OnProgress = lockedProgress
	replays.SetLimit(2)
	for i, product := range products {
		r.percentDone = max(r.percentDone, 100*i/len(products))
		for _, pool := range product.PoolUsages {
			// Polling a monitored server doesn't show who was denied, so there is nothing to replay.
			if pool.IsOnlyPolled() || product.CoveredTime < stats.MinTrendDays*calc.Day {
				continue
			}
			demand, err := r.readDemand(pool.Pool, pool.Product)
			if err != nil {
				_ = replays.Wait() // the error from reading comes first
				return err
			}
			pool.AdaptDemandIfMonitored(demand)
			demand.PauseOrStop = func() error { return lockedProgress(0) } // 0 leaves the progress as it is
			replays.Go(func() (failure error) {
				defer func() {
					// The API recovers only from panics in its own goroutine, and a report must not stop the node.
					if cause := recover(); cause != nil {
						failure = fmt.Errorf("the simulation of pool %s failed: %v", pool.Pool, cause)
					}
				}()
				pool.Simulate(demand, target, until)
				return nil
			})
		}
	}
	return replays.Wait()
}

// statisticsPercent is the progress of a recommendation once it has read the statistics. The replays take the rest.
const statisticsPercent = 20

type poolProduct struct{ Pool, Product string }

// readProductUsage reads the hourly statistics of the products that pools still have, in order of name.
func (r *reportRun) readProductUsage() ([]*recommend.ProductUsage, error) {
	if r.seesOnlySomePools {
		r.notef("the recommendations cover only your pools")
	}
	list, err := r.readUsageOf("seat", r.question.Product, stats.PerPoolProduct|stats.PerProduct)
	if err == nil && len(r.unitPools) > 0 {
		// The customer buys the units, so the whole usage of such a pool counts for the product that grants them.
		var units []*recommend.ProductUsage
		units, err = r.readUsageOf("unit", "", stats.PerPool)
		list = append(list, units...)
	}
	slices.SortStableFunc(list, func(a, b *recommend.ProductUsage) int {
		return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.VendorID, b.VendorID))
	})
	return slices.DeleteFunc(list, func(p *recommend.ProductUsage) bool { return len(p.PoolUsages) == 0 }), err
}

// readUsageOf reads the hourly statistics of either the pools of seats, or the pools of units.
func (r *reportRun) readUsageOf(seatOrUnit, only string, levels stats.Level) ([]*recommend.ProductUsage, error) {
	pools := map[poolProduct]*recommend.PoolUsage{}
	products := map[recommend.ProductKey]*recommend.ProductUsage{}
	addPool := func(hour *stats.Hour) stats.Label {
		stock := r.unitPools[hour.Pool]
		if (stock != nil) != (seatOrUnit == "unit") || (stock != nil && !r.asksAboutUnitsOf(stock)) {
			return stats.Label{}
		}
		key := poolProduct{hour.Pool, cmp.Or(stock.GetUnits(), hour.Product)}
		if pools[key] == nil {
			pools[key] = recommend.NewPoolUsage(key.Product)
		}
		pools[key].AddHour(hour)
		return stats.Label{Level: stats.PerProduct, Product: key.Product, Contract: contracts.VendorOf(hour.Contract)}
	}
	span := core.Span{Product: only, From: r.question.From, To: r.question.To}
	err := r.runSubreport(span, statisticsPercent, func(part *reportRun) error {
		err := part.visitSums(levels, func(sum *stats.Hour) {
			calc.Entry(&products, recommend.ProductKey{Name: sum.Product, VendorID: sum.Contract}).AddHour(sum)
		}, addPool)
		r.From = part.From
		r.Until = part.Until
		for key, product := range products {
			product.ProductKey = key
			product.SeatOrUnit = seatOrUnit
			product.HasGaps = part.gaps.Overlap(part.From, part.Until)
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	byName := func(a, b *recommend.PoolUsage) int { return cmp.Compare(a.Pool, b.Pool) }
	for _, pool := range slices.SortedFunc(maps.Values(pools), byName) {
		product := products[recommend.ProductKey{Name: pool.Product, VendorID: contracts.VendorOf(pool.Contract)}]
		if pool.Deleted || pool.Size == 0 { // its users may now need the other pools
			product.DeletedPoolsPeak = min(product.DeletedPoolsPeak+pool.Peak, product.HighestPeak())
		} else {
			product.PoolUsages = append(product.PoolUsages, pool)
		}
	}
	for _, product := range products {
		for _, pool := range product.PoolUsages {
			pool.DeletedPoolsPeak = product.DeletedPoolsPeak
			pool.VendorForbidsFewerSeats = r.source.State != nil && r.source.State.ForbidsFewerSeats(pool.Contract)
		}
	}
	return slices.Collect(maps.Values(products)), nil
}

// asksAboutUnitsOf reports whether the question covers a pool's units: it names no product, the units themselves, or a
// product that costs some of them.
func (r *reportRun) asksAboutUnitsOf(stock *fsmpb.Stock) bool {
	product := r.question.Product
	return product == "" || product == stock.Units || base.QuantitiesFromProto(stock.Costs).Get(product) != 0
}

// monitoredSummary collects what a report can't know of monitored pools, for its notes (rules O7, O8). All parts of a
// report share one, which may be nil.
type monitoredSummary struct {
	// worstOrigin is the least reliable source of any hour so far.
	worstOrigin stats.Origin
	// lackedLog is true if licet had only a server's status for some time, and not its log.
	lackedLog bool
	// staleFrom and staleTo span the hours in which a pool was stale.
	staleFrom, staleTo time.Time
}

func (m *monitoredSummary) add(hour *stats.Hour) {
	if m == nil {
		return
	}
	m.worstOrigin = max(m.worstOrigin, hour.Origin)
	m.lackedLog = m.lackedLog || hour.OnlyPolled()
	if hour.Origin == stats.OriginStale {
		if m.staleFrom.IsZero() || hour.From.Before(m.staleFrom) {
			m.staleFrom = hour.From
		}
		m.staleTo = calc.Later(m.staleTo, hour.To)
	}
}

func (r *reportRun) noteMonitored() {
	lastUpdates := r.monitoredServers()
	hasMonitoredPools := len(lastUpdates) > 0
	for _, pool := range r.source.pools {
		if r.source.State == nil && pool.Watch != nil {
			hasMonitoredPools = true
		}
	}
	if hasMonitoredPools && r.monitored.worstOrigin == stats.OriginLicet { // the report has read none of their hours
		// The hourly statistics say when a pool was stale. The report is valid without them, so a failure is a note.
		// visitHours itself adds each hour to the summary.
		scan := r.partFor(r.question.Span)
		scan.question.From = r.From
		scan.monitored = r.monitored
		if err := scan.visitHours(stats.PerPoolProduct, func(*stats.Hour) {}); err != nil {
			r.notef("licet could not tell whether a monitored pool was stale in this period%s",
				r.hideFromCustomer(": "+err.Error()))
		}
	}
	for _, server := range slices.Sorted(maps.Keys(lastUpdates)) {
		r.notef("the pools of server %s are monitored, and were last updated at %s",
			server, humanize.FormatTime(lastUpdates[server]))
	}
	if r.monitored.lackedLog {
		r.notef("without its log (`licet observe --log`), licet can't see a monitored server's denials, " +
			"or seats that are checked out and in again between two observations")
	}
	if r.monitored.worstOrigin == stats.OriginStale {
		r.notef("a monitored pool was stale at times between %s and %s; its usage then is unknown, and is left out",
			humanize.FormatTime(r.monitored.staleFrom), humanize.FormatTime(r.monitored.staleTo))
	}
}

// monitoredServers returns when each monitored server in the report was last updated. Only a running node knows.
func (r *reportRun) monitoredServers() map[string]time.Time {
	lastUpdates := map[string]time.Time{}
	if r.source.State == nil {
		return lastUpdates
	}
	for pool, at := range r.source.State.MonitoredPools {
		selected := r.question.Matches(pool.Name, pool.Products[0].Name) && !pool.Monitoring.Ignored
		if selected && r.source.maySee(pool.Pool, at) {
			lastUpdates[pool.Monitoring.Server] = calc.Later(lastUpdates[pool.Monitoring.Server], at)
		}
	}
	return lastUpdates
}

// notePools records which of the ledger's pools count units (rule U2), and their definitions if there is no state.
func (r *reportRun) notePools() {
	if r.unitPools == nil {
		return // this run only reads entries, and writes no notes
	}
	for name, pool := range core.OnlyPools(r.source.customerPools, r.ledger.Pools) {
		// A hosted customer sees only their own pools, but an earlier pool of the same name may have been another
		// customer's. A customer's report always has a State.
		ofOtherCustomer := r.askedByCustomer() &&
			r.source.State.CustomerOf(pool.Pool.Contract) != r.source.State.Customer()
		if pool.Stock.GetUnits() != "" && !ofOtherCustomer {
			r.unitPools[name] = pool.Stock
		}
		if r.source.State == nil {
			r.source.pools[name] = pool.PoolRecord
		}
	}
}

// noteDeletedUnitPool adds a deleted pool to r.unitPools if its contract prices the hour's product in units. The
// statistics themselves don't say what they count.
func (r *hourReader) noteDeletedUnitPool(hour *stats.Hour) {
	view := r.source.State
	if view == nil || r.unitPools == nil || hour.Level != stats.PerPoolProduct {
		return
	}
	key := poolProduct{hour.Pool, hour.Product}
	if r.source.pools[hour.Pool] != nil || r.checkedForUnits[key] {
		return
	}
	r.checkedForUnits[key] = true
	contract := view.ContractNamed(hour.Contract)
	if contract == nil || contract.Doc.Terms[hour.Product].Uses == "" {
		return
	}
	terms := contract.Doc.Terms[hour.Product]
	costs := base.QuantitiesFromProto(r.unitPools[hour.Pool].GetCosts())
	costs = costs.With(base.Quantities{{Name: hour.Product, N: terms.Cost}})
	r.unitPools[hour.Pool] = &fsmpb.Stock{Units: terms.Uses, Costs: costs.Proto()}
}

// loadPools takes the pools' definitions from a node's state, and a hosted customer's list of pools.
func (r *reportRun) loadPools() {
	r.source.pools = map[string]*fsmpb.PoolRecord{}
	if r.source.State == nil {
		return
	}
	r.source.customerPools = r.source.State.VisiblePoolNames()
	r.source.sizesAddUp = true
	for _, pool := range r.source.State.PoolDefinitions() {
		r.source.pools[pool.Name] = pool.Proto()
		r.source.sizesAddUp = r.source.sizesAddUp && !pool.Shared
		if pool.Stock.GetUnits() != "" {
			r.unitPools[pool.Name] = pool.Stock
		}
	}
}

func (r *reportRun) noteUnits() {
	if r.question.Kind == "denials" || r.question.Kind == "holders" {
		return
	}
	for _, name := range slices.Sorted(maps.Keys(r.unitPools)) {
		costs := base.QuantitiesFromProto(r.unitPools[name].Costs)
		lacksAskedProduct := r.question.Product != "" && costs.Get(r.question.Product) == 0
		if !r.answerIncludesPool(name) || lacksAskedProduct {
			continue
		}
		const note = "the numbers for %s are units, not seats (units per seat: %s)"
		var perProduct []string
		for _, cost := range costs {
			if r.question.Kind != "usage" || r.question.SplitBy != stats.ByProduct {
				perProduct = append(perProduct, fmt.Sprint(cost.Name, " ", cost.N))
			} else if r.question.Matches(name, cost.Name) {
				r.notef(note, cost.Name, fmt.Sprint(cost.N))
			}
		}
		if perProduct != nil {
			r.notef(note, "pool "+name, strings.Join(perProduct, ", "))
		}
	}
}

// answerIncludesPool reports whether the answer is about a pool, so that a note may name the pool.
func (r *reportRun) answerIncludesPool(name string) bool {
	if r.question.Pool != "" {
		return r.question.Pool == name
	}
	userSeesAllPools := r.source.MaySeePool == nil
	return userSeesAllPools || slices.ContainsFunc(r.Points, func(p stats.Point) bool { return p.Pool == name })
}
