package report

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"strings"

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

// bill adds up seat time, in milliseconds, for each payer and product.
type bill struct {
	*reportRun
	seatMs map[chargeKey]float64
	// spellings maps each cost centre in lower case to the spelling that the report shows: the first in alphabetical
	// order.
	spellings map[string]string
	// hasNames and hasPseudonyms say whether the bill has people by name, and by pseudonym.
	hasNames, hasPseudonyms bool
}

type chargeKey struct {
	payer, product string
	billedAs       poolProduct
	// hidden is true if the payer is a person who must appear under a pseudonym.
	hidden bool
}

// answerSeatHours makes the report "seat-hours", which splits usage and cost between sites, groups, users or cost
// centres.
func (r *reportRun) answerSeatHours() error {
	b := &bill{reportRun: r, seatMs: map[chargeKey]float64{}, spellings: map[string]string{}}
	read := func() error { return r.withDayReader(dayrecord.SeatTimePage, b.addFromDayRecords) }
	if cmp.Or(r.question.By, "site") == "site" {
		read = b.addFromStatistics
	}
	if err := read(); err != nil {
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
			key := chargeKey{payer: hour.Site, product: hour.Product, billedAs: b.billedAs(hour.Pool, hour.Product)}
			b.seatMs[key] += float64(hour.SeatMs)
		}
	})
}

// addFromDayRecords charges users, groups or cost centres, whose names are only in the day records.
func (b *bill) addFromDayRecords(reader *dayReader) error {
	type payer struct {
		*fsmpb.Checkout
		hidden bool
	}
	// Whether names are shown depends on the time alone (rule R5). So try an empty name for each day: if a pseudonym
	// comes back, that day's names are hidden.
	hidden := map[int64]bool{}
	for _, record := range reader.records {
		hidden[record.Date.Unix()] = b.source.Name("person", "", calc.Later(record.Date, b.From)) != ""
	}
	return reader.eachPool(false, func(pool string) error {
		sums := map[payer]int64{}
		err := reader.visitEvents(pool, func(event *events.Event) {
			if event.Kind == events.SeatTimeUsed && b.question.Matches(event.Pool, event.Product) {
				sums[payer{event.Checkout, hidden[event.At.Unix()]}] += event.Seats
			}
		})
		for account, ms := range sums {
			key := chargeKey{product: account.Product, hidden: account.hidden}
			key.billedAs = b.billedAs(pool, account.Product)
			b.addSeatTime(account.Checkout, key, ms)
		}
		return err
	})
}

// addSeatTime splits an account's seat time evenly between its payers.
func (b *bill) addSeatTime(account *fsmpb.Checkout, key chargeKey, ms int64) {
	var payers []string
	switch b.question.By {
	case "user":
		payers = []string{account.User}
	case "group":
		payers = account.Groups
	case "cost-centre":
		payers = []string{account.CostCentre}
	}
	hidden := key.hidden
	login, _, _ := strings.Cut(account.User, "@")
	for _, payer := range payers {
		// A group or cost centre can reveal a person too. Unix, for example, names a group after each user.
		isPerson := payer != "" && (strings.EqualFold(payer, account.User) || strings.EqualFold(payer, login))
		if isPerson {
			b.hasNames = b.hasNames || !hidden
			b.hasPseudonyms = b.hasPseudonyms || hidden
		}
		key.payer = payer
		key.hidden = isPerson && hidden
		if key.hidden {
			key.payer = account.User
		} else if b.question.By == "cost-centre" {
			key.payer = strings.ToLower(payer)
			b.spellings[key.payer] = min(payer, cmp.Or(b.spellings[key.payer], payer))
		}
		b.seatMs[key] += float64(ms) / float64(len(payers))
	}
}

// charges lists the bill by payer and product.
func (b *bill) charges(rates map[poolProduct]float64) []Charge {
	// Pseudonyms can merge names that differ only in spelling.
	merged := make(map[chargeKey]Charge, len(b.seatMs))
	for key, ms := range b.seatMs {
		shown := chargeKey{payer: cmp.Or(b.spellings[key.payer], key.payer), product: key.product}
		if key.hidden {
			shown.payer = b.source.Name("person", key.payer, b.From)
		}
		merged[shown] = Charge{
			Payer:     shown.payer,
			Product:   shown.product,
			SeatHours: merged[shown].SeatHours + ms/float64(calc.HourMs),
			Amount:    merged[shown].Amount + ms*rates[key.billedAs],
		}
	}
	list := slices.AppendSeq([]Charge{}, maps.Values(merged))
	totals := map[string]float64{}
	slices.SortFunc(list, func(a, b Charge) int {
		return cmp.Or(cmp.Compare(a.Payer, b.Payer), cmp.Compare(a.Product, b.Product))
	})
	for _, charge := range list {
		totals[charge.Product] += charge.SeatHours
	}
	for i, charge := range list {
		list[i].Percent = 100 * charge.SeatHours / totals[charge.Product]
		list[i].Amount = math.Round(charge.Amount) / 100
	}
	return list
}
