package base

import (
	"cmp"
	"math"
	"slices"
	"strings"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
)

// The prices, the currency and the departments decide a period's charges, so each applies from a time (rule C14). The
// settings have the latest values, and Meta.FormerValues has the earlier ones. A value without any covers all time.

// The keys of the former values. A price's key continues with its ProductKey.
const (
	currencyKey    = "currency"
	departmentsKey = "departments"
	priceKey       = "price "
)

// MaxFormerBytes bounds the former values. Beyond it, the cluster forgets those that ended first.
const MaxFormerBytes = 512 << 10

// Term is a price, a currency or a list of departments, with the time in which it applies.
type Term struct {
	// FromMs is 0 for the first term, and UntilMs is math.MaxInt64 for the last.
	FromMs, UntilMs int64
	Cents           uint64
	Text            string
}

// Terms are the successive values of one price or setting. They have no gaps, and neighbours differ.
type Terms []Term

// Always returns the terms of a value that has never changed.
func Always(cents uint64, text string) Terms {
	return Terms{{UntilMs: math.MaxInt64, Cents: cents, Text: text}}
}

// Latest returns the last term, which may have yet to begin. It is zero if there are none.
func (l Terms) Latest() Term {
	if len(l) == 0 {
		return Term{}
	}
	return l[len(l)-1]
}

// Within returns the parts of the terms that lie in a period.
func (l Terms) Within(fromMs, untilMs int64) (parts Terms) {
	for _, x := range l {
		x.FromMs, x.UntilMs = max(x.FromMs, fromMs), min(x.UntilMs, untilMs)
		if x.FromMs < x.UntilMs {
			parts = append(parts, x)
		}
	}
	return parts
}

// replacedFrom returns l up to a time, followed by next from that time on.
func (l Terms) replacedFrom(ms int64, next Terms) Terms {
	past, future := l.Within(0, ms), next.Within(ms, math.MaxInt64)
	if last := past.Latest(); past != nil && last.Cents == future[0].Cents && last.Text == future[0].Text {
		past, future[0].FromMs = past[:len(past)-1], last.FromMs
	}
	return append(past, future...)
}

// terms returns the terms under one key.
func (m *Meta) terms(key string) (list Terms) {
	var fromMs int64
	for _, x := range m.FormerValues[m.firstFormer(key):m.firstFormer(key+"\x00")] {
		list = append(list, Term{fromMs, x.UntilMs, x.Cents, x.Text})
		fromMs = x.UntilMs
	}

	latest := Term{FromMs: fromMs, UntilMs: math.MaxInt64}
	switch key {
	case currencyKey:
		latest.Text = m.Settings.Currency
	case departmentsKey:
		latest.Text = m.Settings.Departments
	default:
		latest.Cents = m.Prices.Get(strings.TrimPrefix(key, priceKey))
	}
	return append(list, latest)
}

func (m *Meta) firstFormer(key string) int {
	i, _ := slices.BinarySearchFunc(m.FormerValues, key, func(x *fsmpb.FormerValue, key string) int {
		return cmp.Compare(x.Key, key)
	})
	return i
}

// setTerms stores all but the latest of a key's terms. m must be a copy.
func (m *Meta) setTerms(key string, list Terms) {
	former := lists.Map(list[:len(list)-1], func(x Term) *fsmpb.FormerValue {
		return &fsmpb.FormerValue{Key: key, UntilMs: x.UntilMs, Cents: x.Cents, Text: x.Text}
	})
	m.FormerValues = slices.Concat(
		m.FormerValues[:m.firstFormer(key)], former, m.FormerValues[m.firstFormer(key+"\x00"):])
}

// trimFormerValues applies MaxFormerBytes. It changes the list that setTerms has made.
func (m *Meta) trimFormerValues() {
	for (&fsmpb.MetaRecord{FormerValues: m.FormerValues}).SizeVT() > MaxFormerBytes {
		oldest := slices.MinFunc(m.FormerValues, func(a, b *fsmpb.FormerValue) int {
			return cmp.Compare(a.UntilMs, b.UntilMs)
		})
		m.FormerValues = slices.DeleteFunc(m.FormerValues, func(x *fsmpb.FormerValue) bool { return x == oldest })
	}
}

// pricedProducts returns the keys of the products that have or had a price, sorted.
func (m *Meta) pricedProducts() []string {
	products := lists.Map(m.Prices, func(x Quantity) string { return x.Name })
	for _, x := range m.FormerValues[m.firstFormer(priceKey):] {
		products = append(products, strings.TrimPrefix(x.Key, priceKey))
	}
	return lists.SortedSet(products)
}

// namedKeys returns the keys of the values that a command states.
func namedKeys(given *fsmpb.Settings) (keys []string) {
	if given.Currency != nil {
		keys = append(keys, currencyKey)
	}
	if given.Departments != nil {
		keys = append(keys, departmentsKey)
	}
	for _, price := range given.Prices {
		keys = append(keys, priceKey+price.GetName())
	}
	return keys
}

// dateChanges records in m, which a command has made of old, from when its values apply.
func (m *Meta) dateChanges(old *Meta, cmd *fsmpb.PutSettings, nowMs int64) {
	named := namedKeys(cmp.Or(cmd.GetSettings(), new(fsmpb.Settings)))
	// A command can also reset the settings that it doesn't name.
	for _, key := range lists.SortedSet(append([]string{currencyKey, departmentsKey}, named...)) {
		before, next := old.terms(key), m.terms(key).Latest()
		fromMs := nowMs
		switch {
		case cmd.GetFromMs() != 0 && slices.Contains(named, key):
			fromMs = cmd.FromMs
		case next == before.Latest():
			continue
		case slices.Equal(before, Always(0, "")), key == currencyKey && len(old.pricedProducts()) == 0:
			fromMs = 0 // nothing has been charged with an earlier value
		}
		m.setTerms(key, before.replacedFrom(fromMs, Always(next.Cents, next.Text)))
	}
	m.trimFormerValues()
}

// KeepTermsUntil gives m, which has a backup's settings, the terms of the running cluster up to the restore.
func (m *Meta) KeepTermsUntil(nowMs int64, present *Meta) {
	backup := *m
	keys := []string{currencyKey, departmentsKey}
	for _, product := range lists.Union(present.pricedProducts(), backup.pricedProducts()) {
		keys = append(keys, priceKey+product)
	}
	for _, key := range keys {
		m.setTerms(key, present.terms(key).replacedFrom(nowMs, backup.terms(key)))
	}
	m.trimFormerValues()
}

// PriceTerms returns the prices of each product that has or had one, by ProductKey.
func (t *Tables) PriceTerms() map[string]Terms {
	all := map[string]Terms{}
	for _, product := range t.Meta.pricedProducts() {
		all[product] = t.PriceTermsOf(product)
	}
	return all
}

// PriceTermsOf returns the prices of the product with a ProductKey.
func (t *Tables) PriceTermsOf(product string) Terms { return t.Meta.terms(priceKey + product) }

// CurrencyTerms returns the values that the setting Currency has had.
func (t *Tables) CurrencyTerms() Terms { return t.Meta.terms(currencyKey) }

// DepartmentTerms returns the values that the setting Departments has had.
func (t *Tables) DepartmentTerms() Terms { return t.Meta.terms(departmentsKey) }
