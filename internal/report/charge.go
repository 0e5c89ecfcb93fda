package report

import (
	"cmp"
	"math"
	"slices"
	"strings"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/person"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/dayrecord"
	"github.com/licet/licet/internal/report/events"
	"github.com/licet/licet/internal/report/stats"
)

// Charge is how much of a product a site, a group, a person, a cost centre or a reservation used.
type Charge struct {
	// Payer is empty for seats without a site, group or cost centre.
	Payer   string `json:"of"`
	Product string `json:"product"`
	// SeatHours includes offered and lingering seats. A seat of several people or groups is split evenly.
	SeatHours float64 `json:"seat_hours"`
	// Percent is the share of the product's seat hours in this report, or of ReservedHours.
	Percent float64 `json:"percent"`
	// Amount is the payer's share of what each pool's seats cost in the report's time. It is 0 without a price.
	Amount float64 `json:"amount,omitempty"`
	// Pool and ReservedHours are set only for a reservation.
	Pool          string  `json:"pool,omitempty"`
	ReservedHours float64 `json:"reserved_hours,omitempty"`
}

// bill adds up seat time, in milliseconds, for each payer and product. People appear under a pseudonym in older data,
// and to readers who may not see names (rule R5).
type bill struct {
	*reportRun
	seatMs map[chargeKey]float64
	// spellings maps each group or cost centre in lower case to its first spelling in alphabetical order.
	spellings               map[string]string
	sent                    sentNames
	hasNames, hasPseudonyms bool
}

type chargeKey struct {
	payer, pool, product string
	// isReserved marks the time for which a reservation existed, as opposed to the time for which it was used.
	needsPseudonym, isReserved bool
}

func (r *reportRun) answerSeatHours() error {
	b := &bill{reportRun: r, seatMs: map[chargeKey]float64{}, spellings: map[string]string{}}
	var err error
	if r.question.GroupBy == "" || r.question.GroupBy == "site" {
		// The hourly statistics know each pool's site, and are kept longer than the audit entries.
		err = b.visitHours(stats.PerPoolProduct, func(hour *stats.Hour) {
			if hour.SeatMs > 0 {
				b.seatMs[chargeKey{payer: hour.Site, pool: hour.Pool, product: hour.Product}] += float64(hour.SeatMs)
			}
		})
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
	if len(r.Charges) == 0 && r.question.GroupBy == "reservation" {
		r.notef("no reservation was recorded in this period")
	} else if len(r.Charges) == 0 && r.question.Product != "" {
		r.notef("nobody used the product %s in this period", r.question.Product)
	}
	return err
}

func (b *bill) addFromDayRecords(reader *dayReader) error {
	type usage struct {
		checkout                              *fsmpb.Checkout
		namesHidden, trustsCaller, isReserved bool
	}
	// The answer is the same for everybody, so try whether DisplayName replaces an arbitrary name.
	namesHiddenOn := map[int64]bool{}
	for _, record := range reader.records {
		namesHiddenOn[record.Date.Unix()] = b.source.nameAt("person", "", core.Later(record.Date, b.From)) != ""
	}
	b.sent = reader.sent
	return reader.eachPool(func(name string) error {
		seatMs := map[usage]int64{}
		trustsCaller := true
		err := reader.visitEvents(name, func(event *events.Event) {
			if event.Kind == events.PoolDefined {
				trustsCaller = (&seats.Pool{Pool: event.Definition.Pool}).TrustsCaller()
			}
			wanted := (event.Kind != events.SeatTimeUsed) == (b.question.GroupBy == "reservation")
			if event.Kind.IsSeatTime() && wanted && b.question.Matches(name, event.Product) {
				hidden := namesHiddenOn[event.At.Unix()]
				seatMs[usage{event.Checkout, hidden, trustsCaller, event.Kind == events.SeatsReserved}] += event.Seats
			}
		})
		for used, ms := range seatMs {
			payers := b.payersOf(used.checkout, used.trustsCaller)
			for _, payer := range payers {
				key := chargeKey{pool: name, product: used.checkout.Product, isReserved: used.isReserved}
				key.payer, key.needsPseudonym = b.nameOf(payer, used.checkout.User, used.namesHidden)
				b.seatMs[key] += float64(ms) / float64(len(payers))
			}
		}
		return err
	})
}

func (b *bill) payersOf(checkout *fsmpb.Checkout, trustsCaller bool) []string {
	names := []string{checkout.CostCentre}
	switch b.question.GroupBy {
	case "user":
		return []string{checkout.User}
	case "reservation":
		return checkout.VouchedGroups
	case "group":
		names = groupsIn(trustsCaller, checkout.VouchedGroups, checkout.Groups)
	}
	var payers []string
	for _, name := range names {
		lower := strings.ToLower(name)
		b.spellings[lower] = min(cmp.Or(b.spellings[lower], name), name)
		if name != "" && !slices.Contains(payers, lower) {
			payers = append(payers, lower)
		}
	}
	if payers == nil {
		return []string{""}
	}
	return payers
}

// nameOf returns the name under which a payer is billed. A group, a cost centre or a reservation can reveal a person
// too: Unix, for example, names a group after each user.
func (b *bill) nameOf(payer, user string, namesHidden bool) (name string, needsPseudonym bool) {
	isPerson := user != "" && (b.question.GroupBy == "reservation" ||
		strings.EqualFold(payer, user) || (payer != "" && strings.EqualFold(payer, person.Login(user))))
	if isPerson && namesHidden {
		b.hasPseudonyms = true
		return user, true
	}
	b.hasNames = b.hasNames || isPerson
	return payer, false
}

// charges adds up the pools of each payer and product, except for reservations.
func (b *bill) charges(centsPerSeatMs map[poolProduct]float64) []Charge {
	merged := map[Charge]Charge{}
	hoursByProduct := map[string]float64{}
	for key, ms := range b.seatMs {
		row := Charge{Payer: cmp.Or(b.spellings[key.payer], key.payer), Product: key.product}
		if key.needsPseudonym {
			row.Payer = b.source.nameAt("person", key.payer, b.From)
		} else if b.question.GroupBy == "user" {
			row.Payer = b.sent.shown(key.payer)
		}
		if b.question.GroupBy == "reservation" {
			row.Pool = key.pool
		}
		charge := cmp.Or(merged[row], row)
		if hours := ms / float64(core.HourMs); key.isReserved {
			charge.ReservedHours += hours
		} else {
			charge.SeatHours += hours
			charge.Amount += ms * centsPerSeatMs[b.billedAs(key.pool, key.product)]
			hoursByProduct[key.product] += hours
		}
		merged[row] = charge
	}
	list := []Charge{}
	for _, charge := range merged {
		charge.Percent = 100 * charge.SeatHours / cmp.Or(charge.ReservedHours, hoursByProduct[charge.Product])
		charge.Amount = math.Round(charge.Amount) / 100 // from cents to the currency
		list = append(list, charge)
	}
	slices.SortFunc(list, func(a, b Charge) int {
		return cmp.Or(cmp.Compare(a.Payer, b.Payer), cmp.Compare(a.Pool, b.Pool), cmp.Compare(a.Product, b.Product))
	})
	return list
}

// loadPrices returns the prices that the user may see, and sets the answer's currency.
func (r *reportRun) loadPrices() base.Quantities {
	if len(r.source.Prices) > 0 {
		r.Currency = r.settings().Currency
	}
	return r.source.Prices
}

// billedAs returns what a seat is paid under. In a pool of units, that is the product that grants the units.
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
		if r.source.pools[key.Pool].GetPool().GetShared() {
			// A shared pool has no seats of its own, so it pays for its peak.
			total.ownedSeatHours = float64(total.peak) * total.hours
		}
		const hoursPerYear = 365 * 24
		centsPerSeatYear := r.source.Prices.Get(base.ProductKey(contracts.VendorOf(total.contract), key.Product))
		rates[key] = float64(centsPerSeatYear) * total.ownedSeatHours / hoursPerYear / max(total.usedSeatMs, 1)
	}
	return rates, err
}

type poolCost struct {
	hours, ownedSeatHours, usedSeatMs float64
	peak                              uint64
	contract                          string
}

func (r *reportRun) sumPoolCosts() (map[poolProduct]*poolCost, error) {
	span := r.question.Span
	span.From = r.From
	levels := stats.PerPoolProduct
	if len(r.unitPools) > 0 {
		// All products of such a pool share its units.
		span.Product = ""
		levels = stats.PerPool | stats.PerPoolProduct
	}
	costs := map[poolProduct]*poolCost{}
	err := r.partFor(span).visitHours(levels, func(hour *stats.Hour) {
		// A pool of units is priced as a whole, and any other pool by product.
		if (hour.Level == stats.PerPool) != (r.unitPools[hour.Pool] != nil) {
			return
		}
		total := core.Entry(&costs, r.billedAs(hour.Pool, hour.Product))
		hours := hour.CoveredTime().Hours()
		total.contract = cmp.Or(total.contract, hour.Contract)
		total.hours += hours
		total.ownedSeatHours += float64(hour.Size) * hours
		total.usedSeatMs += float64(hour.SeatMs)
		total.peak = max(total.peak, hour.Peak)
	})
	return costs, err
}
