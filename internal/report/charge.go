package report

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"strings"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/person"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/internal/humanize"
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
	// Amount is the payer's share of the product's Cost. It is 0 without a price.
	Amount float64 `json:"amount,omitempty"`
	// Rate is the Amount for each seat hour. It is higher in a pool whose seats were often free.
	Rate float64 `json:"rate,omitempty"`
	// Priced tells an Amount of less than half a cent from a product without a price.
	Priced bool `json:"priced,omitempty"`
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
	departments             departments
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
	b.departments = departments{"*"}
	asked := r.question.Span // reading may move its start
	if err := b.addSeatTime(); err != nil {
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

	costs, shares, err := r.divideCosts()
	r.Charges = b.charges(b.amounts(shares))
	if r.question.GroupBy != "reservation" { // reservations cover only a part of the usage
		for _, x := range costs {
			r.Costs = append(r.Costs, Cost{
				Product: x.Product, Vendor: x.Vendor,
				Total: x.Total / 100, Charged: x.Charged / 100, Unused: (x.Total - x.Charged) / 100,
			})
		}
	}
	if r.question.GroupBy == "department" && len(r.Costs) > 0 {
		r.Totals, _ = Totals(r.Charges)
	}
	r.noteShorterPeriod(asked)
	if len(r.Charges) == 0 && r.question.GroupBy == "reservation" {
		r.notef("no reservation was recorded in this period")
	} else if len(r.Charges) == 0 && r.question.Product != "" {
		r.notef("nobody used the product %s in this period", r.question.Product)
	}
	return err
}

func (b *bill) addSeatTime() error {
	switch {
	case b.isBySite():
		// The hourly statistics know each pool's site, and are kept longer than the audit entries.
		return b.visitHours(stats.PerPoolProduct, func(hour *stats.Hour) {
			if hour.SeatMs > 0 {
				b.seatMs[chargeKey{payer: hour.Site, pool: hour.Pool, product: hour.Product}] += float64(hour.SeatMs)
			}
		})
	case b.question.GroupBy == "department" && !b.askedByCustomer(): // the setting isn't about a customer's groups
		return b.addByDepartment()
	}
	return b.withDayReader(dayrecord.SeatTimePage, b.addFromDayRecords)
}

// noteShorterPeriod keeps a reader from booking the costs of a part of their period as those of the whole.
func (r *reportRun) noteShorterPeriod(asked core.Span) {
	startsLater := !asked.From.IsZero() && r.From.After(asked.From)
	if len(r.Costs) > 0 && (startsLater || r.Until.Before(asked.To)) {
		r.notef("the amounts cover only %s to %s, because there is no history for the rest of the period",
			humanize.FormatTime(r.From), humanize.FormatTime(r.Until))
	}
}

func (b *bill) isBySite() bool { return b.question.GroupBy == "" || b.question.GroupBy == "site" }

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
				trustsCaller = (&pools.Pool{Pool: event.Definition.Pool}).TrustsCaller()
			}
			wanted := (event.Kind != events.SeatTimeUsed) == (b.question.GroupBy == "reservation")
			if event.Kind.IsSeatTime() && wanted && b.question.Matches(name, event.Product) {
				hidden := namesHiddenOn[event.At.Truncate(core.Day).Unix()]
				seatMs[usage{event.Checkout, hidden, trustsCaller, event.Kind == events.SeatsReserved}] += event.Seats
			}
		})
		for used, ms := range seatMs {
			payers := b.payersOf(used.checkout, used.trustsCaller)
			for _, payer := range payers {
				key := chargeKey{pool: name, product: used.checkout.Product, isReserved: used.isReserved}
				key.payer, key.needsPseudonym = b.nameOf(payer, used.checkout.User, used.namesHidden)
				// Such fractions add up exactly, so the order of the map can't move a cent.
				const partsPerMs = 1024
				b.seatMs[key] += math.Round(partsPerMs*float64(ms)/float64(len(payers))) / partsPerMs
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
	case "group", "department":
		names = groupsIn(trustsCaller, checkout.VouchedGroups, checkout.Groups)
	}
	var payers []string
	for _, name := range names {
		lower := strings.ToLower(name)
		b.spellings[lower] = min(cmp.Or(b.spellings[lower], name), name)
		if name != "" && !slices.Contains(payers, lower) && b.departments.has(lower) {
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

// amounts divides the cents of each pool's product among its payers, and adds them to their costs' Charged.
func (b *bill) amounts(shares []costShare) map[chargeKey]float64 {
	// A pool's payers share its cost. If it has changed its site, each site has its own part.
	accountOf := func(pool, product, site string) chargeKey {
		if !b.isBySite() {
			site = ""
		}
		return chargeKey{payer: site, pool: pool, product: product}
	}
	payers := map[chargeKey][]chargeKey{}
	for _, key := range slices.SortedFunc(maps.Keys(b.seatMs), func(x, y chargeKey) int {
		return cmp.Or(cmp.Compare(x.payer, y.payer),
			cmp.Compare(core.OneIf(x.needsPseudonym), core.OneIf(y.needsPseudonym)))
	}) {
		if account := accountOf(key.pool, key.product, key.payer); !key.isReserved {
			payers[account] = append(payers[account], key)
		}
	}

	cents, usedMs := map[chargeKey]float64{}, map[chargeKey]float64{}
	for _, share := range shares {
		if account := accountOf(share.Pool, share.Product, share.Site); share.usedMs > 0 && payers[account] != nil {
			charged := share.cents * float64(core.OneIf(share.wasUsed()))
			cents[account] += charged
			usedMs[account] += share.usedMs
			share.cost.Charged += charged
		}
	}

	amounts := map[chargeKey]float64{}
	for account, total := range cents {
		keys := payers[account]
		if b.question.GroupBy == "user" { // the order decides the rounding, and an erasure changes a name
			slices.SortStableFunc(keys, func(x, y chargeKey) int { return cmp.Compare(b.seatMs[x], b.seatMs[y]) })
		}
		for i, part := range apportion(total, keys, func(key chargeKey) float64 { return b.seatMs[key] }) {
			if b.question.GroupBy == "reservation" {
				part = math.Round(total * b.seatMs[keys[i]] / usedMs[account])
			}
			amounts[keys[i]] = part
		}
	}
	return amounts
}

// charges adds up the pools of each payer and product, except for reservations.
func (b *bill) charges(cents map[chargeKey]float64) []Charge {
	merged := map[Charge]Charge{}
	msByProduct := map[string]float64{}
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
		if key.isReserved {
			charge.ReservedHours += ms
		} else {
			charge.SeatHours += ms
			amount, priced := cents[key]
			charge.Amount += amount
			charge.Priced = charge.Priced || priced
			msByProduct[key.product] += ms
		}
		merged[row] = charge
	}
	list := []Charge{}
	for _, charge := range merged {
		charge.Percent = 100 * charge.SeatHours / cmp.Or(charge.ReservedHours, msByProduct[charge.Product])
		// Only the sums in milliseconds are exact.
		charge.SeatHours /= float64(core.HourMs)
		charge.ReservedHours /= float64(core.HourMs)
		charge.Amount /= 100 // from cents to the currency
		if charge.SeatHours > 0 {
			charge.Rate = charge.Amount / charge.SeatHours
		}
		list = append(list, charge)
	}
	slices.SortFunc(list, func(a, b Charge) int {
		return cmp.Or(cmp.Compare(a.Payer, b.Payer), cmp.Compare(a.Pool, b.Pool), cmp.Compare(a.Product, b.Product))
	})
	return list
}
