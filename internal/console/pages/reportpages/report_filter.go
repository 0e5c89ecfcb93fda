package reportpages

import (
	"slices"
	"time"

	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/console/ui"
	"github.com/licet/licet/internal/console/web"
	"github.com/licet/licet/internal/report"
	"github.com/licet/licet/internal/report/core"
)

// This file has the form above a report, in which the user chooses the pool and the period. A report's defaultDays is a
// number of days, or presentOnly if the report has no period, or lastYear if the node chooses the default period.

// parseFilter adds the report's fields to the form, each bound to a variable, and then fills the variables from the
// URL's query. It reports whether the report can be run.
func (r *reportQuery) parseFilter(form *ui.Form, kind reportKind) bool {
	year, month, today := r.Now.In(r.Zone).Date()
	endOfToday := time.Date(year, month, today+1, 0, 0, 0, 0, r.Zone)
	end := &endOfToday // the default; parsing replaces the pointer if the user has chosen a day
	var days uint32
	if kind.defaultDays != presentOnly {
		kind.addDaysField(form, &days)
		form.AddLastDay("to", "Up to", r.Zone, &end).Require()
	}
	if kind.path == "what-if" {
		ui.AddNumber(form, "seats", "Also try this many seats", &r.whatIfSize)
	}
	if kind.path == "idle" && r.HasRight(roles.MaySeeNames) {
		form.AddCheckbox("names", "Show names instead of pseudonyms (recorded in the audit trail)", &r.showNames)
	}
	if !form.ParseQuery(r.Query) {
		return false
	}
	validPeriod := r.setPeriod(form, kind, days, *end, endOfToday)
	lacksPool := kind.path == "what-if" && r.Pool == ""
	return validPeriod && !lacksPool
}

// addDaysField adds the field for the length of the period. It sets days to the report's default, unless the node
// chooses the period.
func (kind reportKind) addDaysField(form *ui.Form, days *uint32) {
	label := "Days (default: one year)"
	required := kind.defaultDays != lastYear
	if required {
		label = "Days"
		*days = kind.defaultDays
	}
	field := ui.AddNumber(form, "days", label, days)
	field.Required = required
}

// setPeriod makes the report cover the days before end. It returns false if their number is invalid.
func (r *reportQuery) setPeriod(form *ui.Form, kind reportKind, days uint32, end, endOfToday time.Time) bool {
	const maxDays = 3660 // ten years
	switch {
	case kind.defaultDays == presentOnly:
		// A report about the present has no period.
	case kind.defaultDays == lastYear && days == 0:
		// Leave the start to the node, and also the end unless the user chose another day than today.
		r.To = end.UTC()
		if end.Equal(endOfToday) {
			r.To = time.Time{}
		}
	case days < 1 || days > maxDays:
		form.ShowError(ui.FieldError("days", "Choose 1 to %d days.", maxDays))
		return false
	default:
		r.From = end.In(r.Zone).AddDate(0, 0, -int(days)).UTC()
		r.To = end.UTC()
	}
	return true
}

// loadPoolNames returns the pools that the user can choose from. A user who may not list pools gets the
// pools that occur in the last week's reports. For other users, loadPoolNames also fills in r.poolCountsUnits.
func (r *reportQuery) loadPoolNames() (names []string, err error) {
	if !r.HasRight(roles.MayList) {
		lastWeek := &reportQuery{Request: r.Request, Span: core.Span{From: r.Now.Add(-7 * web.Day).Truncate(web.Day)}}
		result, err := lastWeek.run(report.Question{Kind: "usage", GroupBy: "all"})
		if err != nil {
			return nil, err
		}
		for _, point := range result.Points {
			names = append(names, point.Pool)
		}
		return names, nil
	}
	pools, err := r.AllPools()
	r.poolCountsUnits = map[string]bool{}
	for _, pool := range pools {
		names = append(names, pool.Definition.Name)
		r.poolCountsUnits[pool.Definition.Name] = pool.Units != ""
	}
	return names, err
}

// addPoolSelect offers the given pools and the one in the query, because reports also cover deleted pools.
func (r *reportQuery) addPoolSelect(form *ui.Form, names []string, emptyLabel string) {
	const noPool = ""
	names = append(names, noPool, r.Query.Get("pool"))
	names = slices.Compact(slices.Sorted(slices.Values(names)))
	form.AddSelect("pool", "Pool", &r.Pool, names...).Labels = map[string]string{noPool: emptyLabel}
}
