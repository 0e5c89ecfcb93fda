package api

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/convert"
	"github.com/licet/licet/api/internal/problems"
	"github.com/licet/licet/api/internal/request"
	"github.com/licet/licet/api/internal/warnings"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/usage"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
)

const (
	maxUsageHours, defaultUsageHours = 1000, 24
	hourMs                           = 3_600_000
	farFutureHour                    = 1 << 40
	// poolTotalsName takes the place of a product's name in the usage rows that count a whole pool.
	poolTotalsName = ""
)

func (s *service) getUsage(c *call) (any, error) {
	product := c.query.Name("product") // "" means all products
	from, to := s.readHourRange(c.query)
	v, pool, err := s.lookUpPool(c)
	if err != nil {
		return nil, err
	}
	if product != "" && pool.Product(product) == nil && !slices.Contains(v.ProductsWithUsage(pool.Name), product) {
		return nil, problems.FromRefusal(refusals.New(refusals.ProductNotInPool, "pool", pool.Name, "product", product))
	}
	currentHour := s.nowMs() / hourMs
	out := apiv1.Usage{Pool: pool.Name, Product: product}
	// The state keeps only recent hours. If the range starts earlier, shorten it, and say so in KeptFrom.
	keptHours := int64(v.Settings().UsageHours) //nolint:gosec // G115: the setting has a small maximum
	oldestKeptHour := max(v.UsageFrom(pool.Name), currentHour-keptHours+1)
	from = max(from, pool.CreatedMs/hourMs)
	if from < oldestKeptHour {
		from = oldestKeptHour
		out.KeptFrom = convert.OptionalTime(oldestKeptHour * hourMs)
	}
	out.Hours = hourlyUsage(v, pool, product, from, min(to, currentHour+1))
	return out, nil
}

// readHourRange reads the requested range, in hours since the Unix epoch. It includes from and excludes to.
func (s *service) readHourRange(q *request.Query) (from, to int64) {
	// Include an hour that began this very millisecond.
	end := q.Time("to", s.Node.Wall().Add(time.Millisecond))
	to = (end.UnixMilli() + hourMs - 1) / hourMs // rounded up
	from = q.Time("from", time.UnixMilli((to-defaultUsageHours)*hourMs)).UnixMilli() / hourMs
	switch {
	case from > to:
		q.Reject("from", "from: it must not be later than to")
	case to-from > maxUsageHours:
		q.Reject("from", fmt.Sprintf("from: %d hours exceed the limit of %d; use the usage report for longer periods",
			to-from, maxUsageHours))
	}
	return from, to
}

// hourlyUsage returns the peak use (HighWater) and the denials for each hour, of the whole pool if product is "".
func hourlyUsage(v *fsm.View, pool *pools.Pool, product string, from, to int64) []apiv1.UsageHour {
	use := v.SeatTables().CountsOf(pool)
	hours := make([]apiv1.UsageHour, max(0, to-from))
	for i := range hours {
		hours[i] = apiv1.UsageHour{Hour: convert.Time((from + int64(i)) * hourMs), Denials: map[string]uint64{}}
	}
	products := []string{product}
	if product == "" {
		// The pool's totals are recorded only while it has several products, so read the products' rows too.
		products = v.ProductsWithUsage(pool.Name) // includes poolTotalsName if it has rows
		for _, x := range use.Products {
			products = append(products, x.Name)
		}
		products = convert.SortedSet(products)
	}
	totalAtStart := make([]uint64, len(hours))
	for _, name := range products {
		// Only the hours in which something happened have a row. So the use at the start of an hour is that at the
		// start of the next row (Open), which may lie beyond the range, or else the current one.
		remainingRows := v.Usage(pool.Name, name, from, farFutureHour, maxUsageHours+1)
		currentUse := usedNow(use, name)
		for i := range hours {
			atStart := currentUse
			if len(remainingRows) > 0 {
				atStart = remainingRows[0].Open
			}
			if name != poolTotalsName {
				totalAtStart[i] += atStart
			}
			if len(remainingRows) > 0 && remainingRows[0].Hour == from+int64(i) {
				hours[i].HighWater = max(hours[i].HighWater, remainingRows[0].HighWater)
				for _, denials := range remainingRows[0].Denials {
					hours[i].Denials[denials.Name] += denials.N
				}
				remainingRows = remainingRows[1:]
			}
		}
	}
	// An hour's peak is at least what all products used together when the hour began.
	for i := range hours {
		hours[i].HighWater = max(hours[i].HighWater, totalAtStart[i])
	}
	return hours
}

func usedNow(use *fsmpb.PoolUse, product string) uint64 {
	for _, x := range use.Products {
		if x.Name == product {
			return x.Used
		}
	}
	return 0
}

const monthLayout = "2006-01"

func (s *service) getContractUsage(c *call) (any, error) {
	from, until := s.readMeteredMonth(c)
	id := c.PathValue("id")
	v, err := s.readView(c)
	if err != nil {
		return nil, err
	}
	contract, found := v.ContractOrShelved(id)
	if !found {
		return nil, contractNotFound(id)
	}
	report := convert.UsageReport(v, contract, from, until)
	out := apiv1.ContractUsage{
		Contract:     contract.Key(),
		From:         report.From,
		Until:        report.Until,
		SetBack:      report.SetBack,
		DetailedFrom: report.DetailedFrom,
		Products:     map[string]apiv1.PeakUsage{},
		Areas:        map[string]apiv1.PeakUsage{},
		Uses:         noun.MonthsOfUses(report),
		UsesMayBeLow: report.UsesMayBeLow,
	}
	for name, used := range report.Products {
		out.Products[name] = apiv1.PeakUsage{
			Peak:            used.Peak,
			Overdraft:       used.Overdraft,
			SeatSeconds:     used.SeatSeconds,
			PeakUnits:       used.PeakUnits,
			UnitSeconds:     used.UnitSeconds,
			EarlyReturns:    used.EarlyReturns,
			ReturnedSeconds: used.ReturnedSeconds,
			FreedDark:       used.FreedDark,
		}
	}
	for name, used := range report.Areas {
		out.Areas[name] = apiv1.PeakUsage{Peak: used.Peak, Overdraft: used.Overdraft}
	}
	for _, row := range v.Metered(contract, base.MonthOf(from), until) {
		lines := out.Products
		if row.Area {
			lines = out.Areas
		}
		if line, ok := lines[row.Product]; ok {
			line.Excess = row.Overdraft - line.Overdraft
			lines[row.Product] = line
		}
	}
	out.ClockSetbacks = convert.ClockSetbacks(v.ClockSetbacks().InMonth(base.MonthOf(from)))
	// Document has only each product's peak and overdraft. FullDocument adds the details, if any were recorded.
	out.Document, err = s.Node.Sign(v, report.Plain().Sign)
	if err == nil {
		out.Proof, err = s.signProof(c, v, contract.Key(), "", []byte(out.Document))
	}
	if err == nil && report.DetailedFrom != nil {
		out.FullDocument, err = s.Node.Sign(v, report.Sign)
	}
	return out, err
}

// readMeteredMonth returns the requested month, cut to the period between the start of metering and now.
func (s *service) readMeteredMonth(c *call) (from, until time.Time) {
	// The signed document has whole seconds. Round up, or a cluster in its first second would have an empty period.
	now := s.Node.Wall().UTC().Add(time.Second - 1).Truncate(time.Second)
	month, isValid := readUsageMonthParameter(c, now)
	from = usage.MonthBegins(month)
	until = usage.MonthBegins(month + 1)
	if until.After(now) {
		until = now
	}
	v := s.Node.View()
	since, _ := v.MeteredSince()
	since = since.Truncate(time.Second)
	if since.After(from) {
		from = since
	}
	switch {
	case v.ClusterID() == "" || !isValid:
		// readView reports that the node has no cluster yet, or that the parameter was rejected.
	case !from.Before(until):
		c.query.Reject("month", "month: no usage was recorded in "+usage.MonthBegins(month).Format(monthLayout)+
			"; the cluster has recorded usage since "+since.Format(time.RFC3339)+", so choose a later month")
	}
	return from, until
}

// readUsageMonthParameter reads the query parameter "month", whose default is last month.
func readUsageMonthParameter(c *call, now time.Time) (month int64, isValid bool) {
	if !c.query.Values.Has("month") {
		return base.MonthOf(now) - 1, true
	}
	c.query.Text("month", func(field, text string) error {
		at, err := time.Parse(monthLayout, text)
		month = base.MonthOf(at)
		isValid = err == nil && at.Year() >= 1970 && !at.After(now)
		if !isValid {
			return fmt.Errorf("%s: %.40q is not the current month or a past month, in the form 2026-12", field, text)
		}
		return nil
	})
	return month, isValid
}

// recordDataSetback records that the caller has already seen a higher index than this cluster has reached. That means
// the cluster was restarted from an older copy of its data, which usage reports disclose in SetBack.
func (s *service) recordDataSetback(c *call, reached uint64) {
	if previous := s.Node.View().DataRollback(); previous != nil && c.seenIndex <= previous.Seen {
		return // already recorded
	}
	body := fsm.BodyOf(&fsmpb.NoteSetback{Seen: c.seenIndex, Met: reached})
	command, err := fsm.NewCommand(c.actor, fmt.Sprintf("setback-%d-%d", c.seenIndex, reached), body)
	if err == nil {
		_, err = s.Node.ProposeFor(c.ctx, c.principal, command)
	}
	if err != nil {
		s.Log.Warn("failed to record that the cluster was restarted from an older copy of its data",
			"seen", c.seenIndex, "met", reached, "reason", err)
	}
}

const maxScrapes = 2

// Meter collects request metrics and renders all of the node's metrics. It must be safe for concurrent use.
type Meter interface {
	// Began counts a request as in flight until Served is called.
	Began()
	// Served records a finished request. route is the method and path pattern, or empty if no route
	// matched. status is 0 if no response was sent.
	Served(route string, status int, took time.Duration)
	// Refused counts a request, wait or connection that exceeded a limit. kind names the limit.
	Refused(kind string)
	// Text returns all metrics in the Prometheus text format (version 0.0.4).
	Text(context.Context) ([]byte, error)
}

type noopMeter struct{}

func (noopMeter) Began()                               {}
func (noopMeter) Served(string, int, time.Duration)    {}
func (noopMeter) Refused(string)                       {}
func (noopMeter) Text(context.Context) ([]byte, error) { return nil, nil }

// getMetrics serves a scrape. Only a few may run at once, because each one reads many pools.
func (s *service) getMetrics(c *call) (any, error) {
	select {
	case s.scrapeSlots <- struct{}{}:
		defer func() { <-s.scrapeSlots }()
	default:
		return nil, problems.Newf(apiv1.CodeOverloaded,
			"The node is already serving %d scrapes, which is the maximum.", maxScrapes).
			WithNext("Use at most two scrapers for this node, each with an interval of at least 5 seconds.")
	}
	text, err := s.Meter.Text(c.ctx)
	return encodedBody{"text/plain; version=0.0.4; charset=utf-8", text}, err
}

// A price is stored under its product's key, which is the product's name with the vendor as a prefix.

func (s *service) listPrices(_ *call, v *fsm.View) (any, error) {
	toAPI := func(x base.Quantity) apiv1.Price { return convert.Price(v, x.Name, x.N) }
	return apiv1.PriceList{Prices: convert.List(v.Prices(), toAPI), History: convert.BillingTerms(v)}, nil
}

func (s *service) putPrice(c *call) (any, error) {
	c.form.Require("cents")
	product := c.PathValue("product")
	cents := c.form.Number("cents", 0, base.MaxPrice)
	vendor := c.form.OptionalName("vendor")
	fromMs := c.form.OptionalMillis("from")
	if err := signed.CheckName("product", product); err != nil {
		c.form.Rejectf("product", "%v", err)
	}
	if err := c.form.Finish(); err != nil {
		return nil, err
	}
	v := s.Node.View()
	if len(productKeys(v, product)) == 0 {
		// This node may not have heard of a new contract yet.
		var err error
		if v, err = s.readView(c); err != nil {
			return nil, err
		}
	}
	key, err := resolveProductKey(v, product, vendor)
	if err != nil {
		return nil, err
	}
	change := &fsmpb.Settings{Prices: []*fsmpb.Quantity{{Name: key, N: cents}}}
	command := &fsmpb.PutSettings{Settings: change, FromMs: fromMs}
	outcome, err := s.submit(c, command)
	if err != nil {
		return nil, err
	}

	after := s.viewWithChange(c, command, outcome)
	out := convert.Price(after, key, cents)
	out.Warnings = warnings.NewTerm("price", command, after, v.PriceTermsOf(key), after.PriceTermsOf(key)).OrNil()
	return out, nil
}

// resolveProductKey returns the key of a vendor's product. vendor may be empty if only one vendor has such a product.
func resolveProductKey(v *fsm.View, product, vendor string) (string, error) {
	var keys, vendors []string
	for _, key := range productKeys(v, product) {
		keyVendor := convert.Price(v, key, 0).Vendor
		// The keys of the cluster's first vendor have no prefix.
		matchesFirstVendor := vendor == contracts.FirstVendor && key == product
		if vendor == "" || vendor == keyVendor || matchesFirstVendor {
			keys = append(keys, key)
			vendors = append(vendors, keyVendor)
		}
	}
	switch {
	case len(keys) == 0:
		return "", problems.Newf(apiv1.CodeNoPool,
			"No contract or pool has seats of product %s.", humanize.JoinNonEmpty(" from ", product, vendor)).
			WithNext("Check the name. If the product costs units, set the price on the product that grants the units.")
	case len(keys) > 1:
		return "", problems.Newf(apiv1.CodeProductAmbiguous,
			"More than one vendor has a product named %s: %s.", product, strings.Join(vendors, ", ")).
			WithNext("Specify the vendor.")
	}
	return keys[0], nil
}

// productKeys returns the key of each vendor's product with this name, if the product has a price or can have one.
func productKeys(v *fsm.View, product string) (keys []string) {
	// addForVendorOf adds the product's key for the vendor who owns prefixedKey, the key of a contract or a price.
	addForVendorOf := func(prefixedKey string) {
		key := base.ProductKey(contracts.VendorOf(prefixedKey), product)
		if !slices.Contains(keys, key) {
			keys = append(keys, key)
		}
	}
	for _, price := range v.Prices() {
		if contracts.ContractID(price.Name) == product { // without the vendor prefix
			addForVendorOf(price.Name)
		}
	}
	for _, contract := range v.Contracts("", math.MaxInt) {
		for _, granted := range v.Products(contract.Contract) {
			if granted.Name == product && granted.Quantity > 0 {
				addForVendorOf(contract.Key())
			}
		}
	}
	for _, pool := range v.PoolDefinitions() {
		for _, pooled := range pool.Pool.Products {
			// In a pool of units, the price belongs to the product that grants the units.
			if cmp.Or(pool.Stock.GetUnits(), pooled.Name) == product {
				addForVendorOf(pool.Contract)
			}
		}
	}
	return keys
}
