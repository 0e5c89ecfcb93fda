package report

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/dayrecord"
	"github.com/licet/licet/internal/report/events"
	"github.com/licet/licet/internal/report/internal/calc"
	"github.com/licet/licet/internal/report/stats"
)

// Charge is how much of a product a site, a group, a person or a cost centre used.
type Charge struct {
	// Payer is empty for seats without a site, group or cost centre.
	Payer   string `json:"of"`
	Product string `json:"product"`
	// SeatHours includes offered and lingering seats. A seat of several groups is split evenly.
	SeatHours float64 `json:"seat_hours"`
	// Percent is the share of the product's seat hours in this report.
	Percent float64 `json:"percent"`
	// Amount is the payer's share of what each pool's seats cost in the report's time. It is 0 without a price.
	Amount float64 `json:"amount,omitempty"`
}

// bill adds up seat time, in milliseconds, for each payer and product. A payer is a site, a group, a user or a cost
// centre, as question.GroupBy selects. For privacy, people appear under a pseudonym in older data, and to readers who
// may not see names (rule R5).
type bill struct {
	*reportRun
	seatMs map[chargeKey]float64
	// costCentreSpellings maps each cost centre in lower case to the spelling that the report shows: the first in
	// alphabetical order.
	costCentreSpellings map[string]string
	// hasNames and hasPseudonyms say whether the bill has people by name, and by pseudonym.
	hasNames, hasPseudonyms bool
}

type chargeKey struct {
	payer, pool, product string
	needsPseudonym       bool
}

// answerSeatHours makes the report "seat-hours", which splits usage and cost between sites, groups, users or cost
// centres.
func (r *reportRun) answerSeatHours() error {
	b := &bill{reportRun: r, seatMs: map[chargeKey]float64{}, costCentreSpellings: map[string]string{}}
	var err error
	if r.question.GroupBy == "" || r.question.GroupBy == "site" {
		err = b.addFromStatistics()
	} else {
		err = r.withDayReader(dayrecord.SeatTimePage, b.addFromDayRecords)
	}
	if err != nil {
		return err
	}
	if len(b.seatMs) > stats.MaxPoints {
		return core.Faultf(core.TooLong, "the report is too long: it would have %d rows; %d is the limit",
			len(b.seatMs), stats.MaxPoints)
	}
	if b.hasNames && b.hasPseudonyms {
		r.notef("users appear under a pseudonym for their older usage and under their name for recent usage; " +
			"ask for names to get one total for each user")
	}
	rates, err := r.centsPerSeatMs()
	r.Charges = b.charges(rates)
	if len(r.Charges) == 0 && r.question.Product != "" {
		r.notef("nobody used the product %s in this period", r.question.Product)
	}
	return err
}

// addFromStatistics charges sites. The hourly statistics know each pool's site, and are kept longer than the audit
// entries.
func (b *bill) addFromStatistics() error {
	return b.visitHours(b.question.From, stats.PerPoolProduct, func(hour *stats.Hour) {
		if hour.SeatMs > 0 {
			key := chargeKey{payer: hour.Site, pool: hour.Pool, product: hour.Product}
			b.seatMs[key] += float64(hour.SeatMs)
		}
	})
}

// addFromDayRecords charges users, groups or cost centres. The hourly statistics lack their names, so it reads the day
// records, which summarise the audit entries of each day.
func (b *bill) addFromDayRecords(reader *dayReader) error {
	type usage struct {
		checkout    *fsmpb.Checkout
		namesHidden bool
	}
	namesHiddenOn := map[int64]bool{} // by date, in Unix seconds
	for _, record := range reader.records {
		namesHiddenOn[record.Date.Unix()] = b.hidesNamesAt(calc.Later(record.Date, b.From))
	}
	const onlyPoolsWithDenials = false
	return reader.eachPool(onlyPoolsWithDenials, func(pool string) error {
		seatMs := map[usage]int64{}
		err := reader.visitEvents(pool, func(event *events.Event) {
			if event.Kind == events.SeatTimeUsed && b.question.Matches(event.Pool, event.Product) {
				// In this kind of event, At is the record's date, and Seats is in seat-milliseconds.
				key := usage{checkout: event.Checkout, namesHidden: namesHiddenOn[event.At.Unix()]}
				seatMs[key] += event.Seats
			}
		})
		for used, ms := range seatMs {
			b.addSeatTime(pool, used.checkout, ms, used.namesHidden)
		}
		return err
	})
}

// hidesNamesAt reports whether people appear under pseudonyms for their usage at a time. The answer is the same for
// everybody, so it tests whether source.DisplayName replaces an arbitrary name.
func (b *bill) hidesNamesAt(at time.Time) bool {
	const anyName = ""
	return b.source.DisplayName("person", anyName, at) != anyName
}

// addSeatTime splits a checkout's seat time evenly between its payers.
func (b *bill) addSeatTime(pool string, checkout *fsmpb.Checkout, ms int64, namesHidden bool) {
	var payers []string
	switch b.question.GroupBy {
	case "user":
		payers = []string{checkout.User}
	case "group":
		payers = checkout.Groups
	case "cost-centre":
		payers = []string{checkout.CostCentre}
	}
	login, _, _ := strings.Cut(checkout.User, "@")
	for _, payer := range payers {
		key := chargeKey{payer: payer, pool: pool, product: checkout.Product}
		// A group or cost centre can reveal a person too. Unix, for example, names a group after each user.
		isPerson := payer != "" && (strings.EqualFold(payer, checkout.User) || strings.EqualFold(payer, login))
		if isPerson && namesHidden {
			b.hasPseudonyms = true
			key.needsPseudonym = true
			key.payer = checkout.User // charges replaces the name with its pseudonym
		} else if isPerson {
			b.hasNames = true
		}
		if !key.needsPseudonym && b.question.GroupBy == "cost-centre" {
			key.payer = b.recordSpelling(payer)
		}
		b.seatMs[key] += float64(ms) / float64(len(payers))
	}
}

// recordSpelling adds a cost centre to b.costCentreSpellings, and returns its name in lower case.
func (b *bill) recordSpelling(costCentre string) string {
	lower := strings.ToLower(costCentre)
	if shown, known := b.costCentreSpellings[lower]; !known || costCentre < shown {
		b.costCentreSpellings[lower] = costCentre
	}
	return lower
}

// charges lists the bill by payer and product.
func (b *bill) charges(centsPerSeatMs map[poolProduct]float64) []Charge {
	list := slices.AppendSeq([]Charge{}, maps.Values(b.mergeCharges(centsPerSeatMs)))
	slices.SortFunc(list, func(a, b Charge) int {
		return cmp.Or(cmp.Compare(a.Payer, b.Payer), cmp.Compare(a.Product, b.Product))
	})
	hoursByProduct := map[string]float64{}
	for _, charge := range list {
		hoursByProduct[charge.Product] += charge.SeatHours
	}
	for i, charge := range list {
		list[i].Percent = 100 * charge.SeatHours / hoursByProduct[charge.Product]
		list[i].Amount = math.Round(charge.Amount) / 100 // from cents to the currency
	}
	return list
}

// mergeCharges adds up the seat time that the report shows in one row: that of different pools, and of names with the
// same pseudonym. In the result, Amount is in cents, and Percent is not set.
func (b *bill) mergeCharges(centsPerSeatMs map[poolProduct]float64) map[chargeKey]Charge {
	merged := make(map[chargeKey]Charge, len(b.seatMs))
	for key, ms := range b.seatMs {
		shown := chargeKey{payer: cmp.Or(b.costCentreSpellings[key.payer], key.payer), product: key.product}
		if key.needsPseudonym {
			shown.payer = b.source.DisplayName("person", key.payer, b.From)
		}
		merged[shown] = Charge{
			Payer:     shown.payer,
			Product:   shown.product,
			SeatHours: merged[shown].SeatHours + ms/float64(calc.HourMs),
			Amount:    merged[shown].Amount + ms*centsPerSeatMs[b.billedAs(key.pool, key.product)],
		}
	}
	return merged
}

// This part works out what the use of a seat costs, so that a report can charge it to users. Most pools are priced by
// product. In a pool of units, all products take their seats from one supply, such as credits, and only that supply has
// a price.

// loadPrices returns the prices that the user may see, and sets the answer's currency.
func (r *reportRun) loadPrices() base.Quantities {
	if len(r.source.Prices) > 0 {
		r.Currency = r.settings().Currency
	}
	return r.source.Prices
}

// billedAs returns the pool and product that a seat is paid under. In a pool of units, that is the product that
// grants the units.
func (r *reportRun) billedAs(pool, product string) poolProduct {
	return poolProduct{pool, cmp.Or(r.unitPools[pool].GetUnits(), product)}
}

// centsPerSeatMs returns the price of using a seat for a millisecond, by pool and product. A pool's whole cost is
// spread over the time in which it was used, so its users also pay for its idle time.
func (r *reportRun) centsPerSeatMs() (map[poolProduct]float64, error) {
	if len(r.loadPrices()) == 0 {
		return nil, nil
	}
	knownUnitPools := len(r.unitPools)
	costs, err := r.sumPoolCosts()
	if err == nil && len(r.unitPools) > knownUnitPools {
		// The statistics have revealed a deleted pool of units, whose hours were not all read as such.
		costs, err = r.sumPoolCosts()
	}
	rates := map[poolProduct]float64{}
	for key, total := range costs {
		if r.isShared(key.Pool) {
			// A shared pool has no seats of its own, so it pays for its peak.
			total.ownedSeatHours = float64(total.peak) * total.hours
		}
		const hoursPerYear = 365 * 24
		periodCents := float64(total.centsPerSeatYear) * total.ownedSeatHours / hoursPerYear
		rates[key] = periodCents / max(total.usedSeatMs, 1)
	}
	return rates, err
}

// poolCost has the totals from which the cost of a pool's product is computed.
type poolCost struct {
	hours, ownedSeatHours, usedSeatMs float64
	peak, centsPerSeatYear            uint64
}

// sumPoolCosts adds up the seats that each pool owned and used in the report's period.
func (r *reportRun) sumPoolCosts() (map[poolProduct]*poolCost, error) {
	span := core.Span{Pool: r.question.Pool, Product: r.question.Product, From: r.From, To: r.question.To}
	levels := stats.PerPoolProduct
	if len(r.unitPools) > 0 {
		// All products of such a pool share its units.
		span.Product = ""
		levels = stats.PerPool | stats.PerPoolProduct
	}
	costs := map[poolProduct]*poolCost{}
	scan := &reportRun{source: r.source, question: Question{Span: span}, percentDone: r.percentDone}
	scan.unitPools = r.unitPools
	err := scan.visitHours(span.From, levels, func(hour *stats.Hour) {
		// A pool of units is priced as a whole, and any other pool by product.
		isWholePool := hour.Level == stats.PerPool
		countsUnits := r.unitPools[hour.Pool] != nil
		if isWholePool != countsUnits {
			return
		}
		key := r.billedAs(hour.Pool, hour.Product)
		total := costs[key]
		hours := hour.CoveredTime().Hours()
		if total == nil {
			product := base.ProductKey(contracts.VendorOf(hour.Contract), key.Product)
			total = &poolCost{centsPerSeatYear: r.source.Prices.Get(product)}
			costs[key] = total
		}
		total.hours += hours
		total.ownedSeatHours += float64(hour.Size) * hours
		total.usedSeatMs += float64(hour.SeatMs)
		total.peak = max(total.peak, hour.Peak)
	})
	return costs, err
}

func (r *reportRun) isShared(pool string) bool {
	if r.source.State == nil {
		return false
	}
	definition, refusal := r.source.State.Pool(pool)
	return refusal == nil && definition.Shared
}
