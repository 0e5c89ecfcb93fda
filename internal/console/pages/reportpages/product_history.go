package reportpages

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/licet/licet/internal/console/ui"
	"github.com/licet/licet/internal/console/web"
	"github.com/licet/licet/internal/report"
	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/recommend"
)

// productTableRows is how many rows a table has on a product's page.
const productTableRows = 8

// period is a time range that a product's page can show.
type period struct {
	key, label, titleSuffix string
	from, to                time.Time
}

func listPeriods(req *web.Request) []period {
	year, month, today := req.Now.In(req.Zone).Date()
	date := func(year int, month time.Month, day int) time.Time {
		return time.Date(year, month, day, 0, 0, 0, 0, req.Zone)
	}
	lastMonth := date(year, month-1, 1).Format("January 2006")
	return []period{
		{key: "year", label: "Last 12 months", titleSuffix: "in the last 12 months", from: core.YearBefore(req.Now)},
		{key: "30-days", label: "Last 30 days", titleSuffix: "in the last 30 days", from: date(year, month, today-29)},
		{key: "week", label: "Last 7 days", titleSuffix: "in the last 7 days", from: date(year, month, today-6)},
		{key: "today", label: "Today", titleSuffix: "today", from: date(year, month, today)},
		{
			key:         "last-month",
			label:       lastMonth,
			titleSuffix: "in " + lastMonth,
			from:        date(year, month-1, 1),
			to:          date(year, month, 1),
		},
		{
			key:         "last-year",
			label:       fmt.Sprint(year - 1),
			titleSuffix: fmt.Sprint("in ", year-1),
			from:        date(year-1, time.January, 1),
			to:          date(year, time.January, 1),
		},
	}
}

// productHistory builds the charts and tables of past usage on a product's page.
type productHistory struct {
	// reportQuery runs reports for the selected Product, Pool and period. Pool is empty for all pools.
	reportQuery
	// productInfo has the product's pools, and the recommendation of how many seats to buy.
	*productInfo
	page   *ui.Page
	period period
	// chargeBy groups the seat hours: by cost centre, site, group or user.
	chargeBy string
	// denialReportOnce runs the report on denials once, and returns the same result to every caller.
	denialReportOnce func() (*report.Answer, error)
}

// addProductHistory adds the charts and tables to a product's page. If the URL asks to download one of the tables, it
// sends that table as a spreadsheet instead.
func addProductHistory(req *web.Request, page *ui.Page, product *productInfo) (*ui.Page, error) {
	history := &productHistory{reportQuery: reportQuery{Request: req}, productInfo: product, page: page}
	if !history.parseFilter() {
		return page, nil
	}
	query := history.reportQuery // a copy, because this report runs concurrently with the others
	history.denialReportOnce = sync.OnceValues(func() (*report.Answer, error) {
		return query.run(report.Question{Kind: "denials", GroupBy: "user"})
	})
	tables := map[string]func() (*ui.Section, error){
		"refusals":   history.addDenialTable,
		"seat-hours": history.addSeatHoursTable,
	}
	if name := req.Query.Get("download"); tables[name] != nil {
		table, err := tables[name]()
		if err != nil {
			return nil, err
		}
		return req.SendSpreadsheet(product.name+"-"+name, spreadsheetOf(table, name))
	}
	// The report on denials takes as long as all the others together, so start it now.
	go history.denialReportOnce() //nolint:errcheck // addDenialTable gets the same result
	history.addTimeline()
	addProductPoolTable(req, page, product, history.countFullDays())
	history.addWeeklyPattern()
	history.addSimulation()
	for _, name := range ui.SortedKeys(tables) {
		table, err := tables[name]()
		if !table.ShowError(err) && len(table.Rows) > 0 {
			table.Actions = []ui.Link{
				{Text: "Download as a spreadsheet", URL: req.URLWith("download", name), Subject: table.Title},
			}
		}
		req.PaginateBy(table, productTableRows)
	}
	return page, nil
}

// parseFilter adds the page's filter, reads it from the query, and reports whether it is valid.
func (h *productHistory) parseFilter() bool {
	form := &ui.Form{Button: "Show"}
	periods := listPeriods(h.Request)
	key := periods[0].key
	periodField := form.AddSelect("time", "Period", &key)
	periodField.Labels = map[string]string{}
	for _, period := range periods {
		periodField.Options = append(periodField.Options, period.key)
		periodField.Labels[period.key] = period.label
	}
	h.addPoolSelect(form, h.selectablePools(), "All pools")
	h.chargeBy = "cost-centre"
	chargeBy := form.AddSelect("by", h.hoursLabel()+" by", &h.chargeBy, "cost-centre", "site", "group", "user")
	chargeBy.Labels = chargeLabels
	if h.nameIsAmbiguous {
		form.AddText("vendor", "", &h.vendor).Kind = "hidden"
	}
	h.page.Filter = form
	if !form.ParseQuery(h.Query) {
		return false
	}
	i := slices.IndexFunc(periods, func(x period) bool { return x.key == key })
	h.period = periods[max(i, 0)] // the first period is the default
	if chargeLabels[h.chargeBy] == "" {
		h.chargeBy = "cost-centre"
	}
	h.Product = h.productInfo.name
	h.From = h.period.from.UTC()
	h.To = h.period.to.UTC()
	if h.nameIsAmbiguous {
		h.vendorFilter = h.vendor
	}
	return true
}

// selectablePools returns the names of the product's current pools, and of those in its recommendation.
func (h *productHistory) selectablePools() (pools []string) {
	for _, pool := range h.pools {
		pools = append(pools, pool.Definition.Name)
	}
	if h.recommendation != nil {
		for _, pool := range h.recommendation.Pools {
			pools = append(pools, pool.Pool)
		}
	}
	return pools
}

// hoursLabel names the measure of usage. Some products are counted in units, of which one seat takes several.
func (h *productHistory) hoursLabel() string {
	if h.unitProduct == "" {
		return "Seat hours"
	}
	return "Unit hours"
}

var chargeLabels = map[string]string{"cost-centre": "Cost centre", "site": "Site", "group": "Group", "user": "User"}

// footnote returns the notes of the last report, except the one about units, which the page already explains.
func (h *productHistory) footnote() string {
	return formatNotes(slices.DeleteFunc(h.notes, func(note string) bool {
		isAboutUnits := strings.Contains(note, ", not seats")
		return isAboutUnits
	}))
}

// countFullDays returns the number of days on which each pool was full in the selected period.
func (h *productHistory) countFullDays() map[string]int {
	fullDays := map[string]int{}
	for _, recommendation := range h.recommendationsForPeriod() {
		for _, pool := range recommendation.Pools {
			fullDays[pool.Pool] = pool.FullDays
		}
	}
	return fullDays
}

// recommendationsForPeriod returns the recommendations for all of the product's pools in the selected period.
func (h *productHistory) recommendationsForPeriod() []recommend.Recommendation {
	// The product's own recommendation covers a year. Other periods need a new one, from the report "verdict".
	if h.period.key == "year" {
		if h.recommendation == nil {
			return nil
		}
		return []recommend.Recommendation{*h.recommendation}
	}
	query := h.reportQuery
	query.Pool = ""
	result, _ := query.run(report.Question{Kind: "verdict"}) // after an error, the page omits the full days
	if result == nil {
		return nil
	}
	return result.Recommendations
}
