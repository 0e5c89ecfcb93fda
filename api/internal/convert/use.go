package convert

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/internal/report"
)

// UseBalance converts the balance of a counted product.
func UseBalance(x *fsmpb.UseBalance) apiv1.UseBalance {
	return apiv1.UseBalance{
		Quantity: x.Quantity, Used: x.Used, Reserved: x.Reserved, Left: x.Left,
		Overage: x.Overage, OverdraftLeft: x.OverdraftLeft, MayBeLow: x.MayBeLow,
		Returns: OptionalTime(x.ReturnsMs), Expires: OptionalTime(x.ExpiresMs),
	}
}

// AddBalances adds to a converted contract the balances of its counted products at a wall time, and its orders with
// what was spent of each. An idle cluster's own clock may still be in the previous month.
func AddBalances(out *apiv1.Contract, v *fsm.View, c *contracts.Contract, nowMs int64) {
	for name, product := range out.Products {
		if product.Uses != nil && c.Doc.Counts(name) {
			product.Balance = new(UseBalance(v.Uses.Balance([]*contracts.Contract{c}, name, nowMs)))
			out.Products[name] = product
		}
	}
	if c.Doc.Sale == nil || out.Revision != c.Doc.Revision {
		return
	}

	out.Orders = SignedOrders(c.Doc)
	for i, o := range c.Doc.Sale.Orders {
		out.Orders[i].SpentUses, out.Orders[i].ReservedUses = v.Uses.SpentOfOrder(c.Key(), c.Doc.Sale.Product, o)
	}
}

const (
	// maxUseEntries bounds each list of a report on uses.
	maxUseEntries = 10_000
	// recentDays is the longest period from which a forecast takes its rate, and maxForecastDays how far it looks.
	recentDays, maxForecastDays = 30, 3650
	oneDay                      = 24 * time.Hour
)

// useKey identifies an entry of a report, or without of a customer's product. product is a base.ProductKey.
type useKey struct{ customer, product, of string }

func (k useKey) compare(other useKey) int {
	return cmp.Or(
		cmp.Compare(k.customer, other.customer), cmp.Compare(k.product, other.product), cmp.Compare(k.of, other.of))
}

func (k useKey) isSelectedBy(q report.Question) bool {
	return q.Product == "" || q.Product == contracts.ContractID(k.product)
}

// UseReport reports on the uses of a hosted customer, or with "" of all customers. name hides people's names (rule R5).
func UseReport(
	v *fsm.View, customer string, q report.Question, name func(what, name string, at time.Time) string, now time.Time,
) apiv1.UseReport {
	entries := map[useKey]apiv1.UseEntry{}
	for day := range v.Uses.Days(customer, q.From, q.To) {
		key := useKey{customer: day.Customer, product: day.Product}
		switch {
		case !key.isSelectedBy(q):
			continue
		case q.GroupBy == "day":
			key.of = day.Begins.Format(time.DateOnly)
		case q.GroupBy == "department":
			key.of = day.Department
		case day.User != "":
			key.of = name("person", day.User, day.Begins)
		}
		sum := entries[key]
		sum.Used, sum.Overage, sum.Denied = sum.Used+day.Used, sum.Overage+day.Overage, sum.Denied+day.Denied
		entries[key] = sum
	}

	out := apiv1.UseReport{From: q.From, To: q.To, By: q.GroupBy, Entries: []apiv1.UseEntry{}}
	for _, key := range firstKeys(entries, &out.More) {
		x := entries[key]
		x.Customer, x.Of = key.customer, key.of
		x.Vendor, x.Product = VendorName(v, contracts.VendorOf(key.product)), contracts.ContractID(key.product)
		out.Entries = append(out.Entries, x)
	}
	out.Products = useForecasts(v, customer, q, now, &out.More)
	return out
}

func firstKeys[T any](all map[useKey]T, more *bool) []useKey {
	*more = *more || len(all) > maxUseEntries
	return slices.SortedFunc(maps.Keys(all), useKey.compare)[:min(len(all), maxUseEntries)]
}

func useForecasts(v *fsm.View, customer string, q report.Question, now time.Time, more *bool) []apiv1.UseForecast {
	list := v.CustomerContracts(customer)
	if customer == "" {
		list = v.CountedContracts()
	}
	sold := map[useKey][]*contracts.Contract{}
	for _, c := range list {
		for _, product := range c.Doc.CountedProducts() {
			key := useKey{customer: v.CompanyOf(c.Customer()), product: base.ProductKey(c.Vendor, product)}
			if key.isSelectedBy(q) && now.UnixMilli() < c.EndsMs() {
				sold[key] = append(sold[key], c)
			}
		}
	}

	today := now.Truncate(oneDay)
	recent := map[useKey]apiv1.UseForecast{}
	for day := range v.Uses.Days(customer, today.AddDate(0, 0, 1-recentDays), today.Add(oneDay)) {
		key := useKey{customer: day.Customer, product: day.Product}
		if x := recent[key]; day.Used > 0 {
			x.Recent += day.Used
			x.RecentDays = max(x.RecentDays, uint64(today.Sub(day.Begins)/oneDay)+1) //nolint:gosec // G115: 0 to 29
			recent[key] = x
		}
	}

	forecasts := []apiv1.UseForecast{}
	for _, key := range firstKeys(sold, more) {
		x := recent[key]
		x.Customer = key.customer
		x.Vendor, x.Product = VendorName(v, contracts.VendorOf(key.product)), contracts.ContractID(key.product)
		x.Balance = UseBalance(v.Uses.Balance(sold[key], x.Product, now.UnixMilli()))
		x.RunsOut = runsOut(x, today)
		forecasts = append(forecasts, x)
	}
	return forecasts
}

// runsOut returns the day on which the last use is spent at the recent rate, or nil if more arrive by then.
func runsOut(x apiv1.UseForecast, today time.Time) *time.Time {
	if x.Recent == 0 {
		return nil
	}

	days := (x.Balance.Left*x.RecentDays + x.Recent - 1) / x.Recent
	day := today.AddDate(0, 0, int(min(days, maxForecastDays)))
	if days > maxForecastDays || x.Balance.Returns != nil && !day.Before(*x.Balance.Returns) {
		return nil
	}
	return &day
}
