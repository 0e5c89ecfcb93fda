package report

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"strings"

	"github.com/licet/licet/fsm/fsmpb"
)

// Charge is how much of a product a site, a group, a person or a cost centre used.
type Charge struct {
	// Of is empty for seats without a site, group or cost centre.
	Of      string `json:"of"`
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
	*reading
	ms map[chargeOf]float64
	// spellings has, for each cost centre in lower case, the first of its spellings in the alphabet.
	spellings map[string]string
	// named and hidden say whether the bill has people by name, and by pseudonym.
	named, hidden bool
}

type chargeOf struct {
	of, product string
	line        place
	// hidden is true for a person's time that the reader may see only under a pseudonym.
	hidden bool
}

func (r *reading) seatHours() error {
	b := &bill{reading: r, ms: map[chargeOf]float64{}, spellings: map[string]string{}}
	read := func() error { return r.withBook(seatTime, b.readSheets) }
	if cmp.Or(r.q.By, "site") == "site" {
		read = b.readHours
	}
	if err := read(); err != nil {
		return err
	}
	if len(b.ms) > MaxPoints {
		return faultf(TooLong, "the report is too long: it would have %d rows; %d is the limit", len(b.ms), MaxPoints)
	}
	if b.named && b.hidden {
		r.note("users appear under a pseudonym for their older usage and under their name for recent usage; " +
			"ask for names to get one total for each user")
	}
	rates, err := r.rates()
	r.Charges = b.charges(rates)
	if len(r.Charges) == 0 && r.q.Product != "" {
		r.note("nobody used the product %s in this period", r.q.Product)
	}
	return err
}

// readHours charges sites. The hourly figures know them, and last longer than the rows.
func (b *bill) readHours() error {
	return b.hours(b.q.From, PerPoolProduct, func(h *Hour) {
		if h.SeatMs > 0 {
			b.ms[chargeOf{of: h.Site, product: h.Product, line: b.lineOf(h.Pool, h.Product)}] += float64(h.SeatMs)
		}
	})
}

func (b *bill) readSheets(sheets *book) error {
	type payer struct {
		*fsmpb.Checkout
		hidden bool
	}
	// Whether names are shown depends on the time alone (rule R5).
	hidden := map[int64]bool{}
	for _, x := range sheets.sheets {
		hidden[x.day.Unix()] = b.source.Name("person", "", later(x.day, b.From)) != ""
	}
	return sheets.eachPool(false, func(pool string) error {
		sums := map[payer]int64{}
		err := sheets.events(pool, func(e *Event) {
			if e.Kind == used && b.q.has(e.Pool, e.Product) {
				sums[payer{e.ask, hidden[e.At.Unix()]}] += e.Seats
			}
		})
		for p, ms := range sums {
			b.add(p.Checkout, chargeOf{product: p.Product, line: b.lineOf(pool, p.Product), hidden: p.hidden}, ms)
		}
		return err
	})
}

func (b *bill) add(x *fsmpb.Checkout, key chargeOf, ms int64) {
	payers := map[string][]string{"user": {x.User}, "group": x.Groups, "cost-centre": {x.CostCentre}}[b.q.By]
	hidden := key.hidden
	login, _, _ := strings.Cut(x.User, "@")
	for _, of := range payers {
		// Unix, for one, names a group after each user.
		isPerson := of != "" && (strings.EqualFold(of, x.User) || strings.EqualFold(of, login))
		b.named = b.named || isPerson && !hidden
		b.hidden = b.hidden || isPerson && hidden
		key.of = of
		key.hidden = isPerson && hidden
		if key.hidden {
			key.of = x.User
		} else if b.q.By == "cost-centre" {
			key.of = strings.ToLower(of)
			b.spellings[key.of] = min(of, cmp.Or(b.spellings[key.of], of))
		}
		b.ms[key] += float64(ms) / float64(len(payers))
	}
}

// charges lists the bill by payer and product.
func (b *bill) charges(rates map[place]float64) []Charge {
	// Pseudonyms can merge names that differ only in spelling.
	merged := make(map[chargeOf]Charge, len(b.ms))
	for key, ms := range b.ms {
		of := chargeOf{of: cmp.Or(b.spellings[key.of], key.of), product: key.product}
		if key.hidden {
			of.of = b.source.Name("person", key.of, b.From)
		}
		merged[of] = Charge{
			Of:        of.of,
			Product:   of.product,
			SeatHours: merged[of].SeatHours + ms/float64(hourMs),
			Amount:    merged[of].Amount + ms*rates[key.line],
		}
	}
	list := slices.AppendSeq([]Charge{}, maps.Values(merged))
	totals := map[string]float64{}
	slices.SortFunc(list, func(a, b Charge) int { return cmp.Or(cmp.Compare(a.Of, b.Of), cmp.Compare(a.Product, b.Product)) })
	for _, x := range list {
		totals[x.Product] += x.SeatHours
	}
	for i, x := range list {
		list[i].Percent = 100 * x.SeatHours / totals[x.Product]
		list[i].Amount = math.Round(x.Amount) / 100
	}
	return list
}
