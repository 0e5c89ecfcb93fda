package console

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/display/chart"
	"github.com/licet/licet/internal/display/reportnoun"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/report"
	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/recommend"
	"github.com/licet/licet/internal/report/replay"
	"github.com/licet/licet/internal/report/stats"
)

// fewRows is how many rows a table has on a product's page.
const fewRows = 8

// period is a time that a product's page can show. Its words follow "Usage".
type period struct {
	key, option, words string
	from, to           time.Time
}

func (v *visit) periods() []period {
	year, month, today := v.now.In(v.zone).Date()
	date := func(years int, month time.Month, day int) time.Time {
		return time.Date(year+years, month, day, 0, 0, 0, 0, v.zone)
	}
	last := date(0, month-1, 1).Format("January 2006")
	return []period{
		{key: "year", option: "Last 12 months", words: "in the last 12 months", from: core.YearBefore(v.now)},
		{key: "30-days", option: "Last 30 days", words: "in the last 30 days", from: date(0, month, today-29)},
		{key: "week", option: "Last 7 days", words: "in the last 7 days", from: date(0, month, today-6)},
		{key: "today", option: "Today", words: "today", from: date(0, month, today)},
		{"last-month", last, "in " + last, date(0, month-1, 1), date(0, month, 1)},
		{"last-year", fmt.Sprint(year - 1), fmt.Sprint("in ", year-1), date(-1, 1, 1), date(0, 1, 1)},
	}
}

// history is the part of a product's page that reports fill.
type history struct {
	reading
	*product
	page   *page
	period period
	// payer is what seat hours are charged to.
	payer   string
	denials func() (*report.Answer, error)
}

func (v *visit) productHistory(p *page, x *product) (*page, error) {
	h := &history{reading: reading{visit: v}, product: x, page: p}
	if !h.choose() {
		return p, nil
	}
	r := h.reading
	h.denials = sync.OnceValues(func() (*report.Answer, error) { return r.ask(report.Question{Kind: "denials", By: "user"}) })
	tables := map[string]func() (*section, error){"refusals": h.refusals, "seat-hours": h.seatHours}
	if name := v.query.Get("download"); tables[name] != nil {
		s, err := tables[name]()
		if err != nil {
			return nil, err
		}
		return v.spreadsheet(x.name+"-"+name, s.sheetOf(name))
	}
	// The report on denials takes as long as all the others together, so start it now.
	go h.denials() //nolint:errcheck // addDenialTable gets the same result
	h.timeline()
	v.productPools(p, x, h.fullDays())
	h.week()
	h.curve()
	for _, name := range sorted(tables) {
		s, err := tables[name]()
		if !s.failed(err) && len(s.Rows) > 0 {
			s.Actions = []link{{Text: "Download as a spreadsheet", To: v.with("download", name), Of: s.Title}}
		}
		v.cutTo(s, fewRows)
	}
	return p, nil
}

// choose reads what the visitor wants to see, and reports whether that makes sense.
func (h *history) choose() bool {
	f := &form{Verb: "Show"}
	periods := h.periods()
	key := periods[0].key
	times := f.choice("time", "Period", &key)
	times.Words = map[string]string{}
	for _, x := range periods {
		times.Options = append(times.Options, x.key)
		times.Words[x.key] = x.option
	}
	var pools []string
	for _, x := range h.pools {
		pools = append(pools, x.Definition.Name)
	}
	if h.verdict != nil {
		for _, x := range h.verdict.Pools {
			pools = append(pools, x.Pool)
		}
	}
	h.choosePool(f, pools, "All pools")
	h.payer = "cost-centre"
	f.choice("by", h.hours()+" by", &h.payer, "cost-centre", "site", "group", "user").Words = payers
	if h.shared {
		f.line("vendor", "", &h.vendor).Kind = "hidden"
	}
	h.page.Filter = f
	if !f.choose(h.query) {
		return false
	}
	i := slices.IndexFunc(periods, func(x period) bool { return x.key == key })
	h.period = periods[max(i, 0)]
	if payers[h.payer] == "" {
		h.payer = "cost-centre"
	}
	h.Product = h.product.name
	h.From = h.period.from.UTC()
	h.To = h.period.to.UTC()
	if h.shared {
		h.ofVendor = h.vendor
	}
	return true
}

func (h *history) hours() string {
	if h.units == "" {
		return "Seat hours"
	}
	return "Unit hours"
}

var payers = map[string]string{"cost-centre": "Cost centre", "site": "Site", "group": "Group", "user": "User"}

// caveats are the notes of the last report, but for the one about units, which the page has said.
func (h *history) caveats() string {
	return noted(slices.DeleteFunc(h.notes, func(note string) bool { return strings.Contains(note, ", not seats") }))
}

func (h *history) timeline() *section {
	ofPool := ""
	if h.Pool != "" {
		ofPool = "of " + h.Pool
	}
	s := h.page.table(humanize.JoinNonEmpty(" ", "Usage", ofPool, h.period.words),
		"No usage was recorded in this period.")
	a, err := h.ask(report.Question{Kind: "usage", By: "hour", Per: string(stats.Total)})
	if s.failed(err) || len(a.Points) == 0 {
		return s
	}
	// Shared pools have only what the others leave, so their sizes don't add up.
	bought, _ := h.bought(h.visit)
	shared := bought > 0 && h.Pool == "" && slices.ContainsFunc(h.pools, func(x apiv1.Pool) bool { return x.Definition.Shared })
	peak := uint64(0)
	for i, x := range a.Points {
		peak = max(peak, x.Peak)
		if shared {
			a.Points[i].Size = min(x.Size, bought)
		}
	}
	h.explainTimeline(s, a.Points[0].From)
	s.Footnote = h.caveats()
	s.Figure = chart.Timeline(a.Points, h.zone, h.measure())
	inPool := ""
	if h.Pool != "" {
		inPool = "in " + h.Pool
	}
	h.page.figure(fmt.Sprint(peak), humanize.JoinNonEmpty(" ", "at peak", inPool, h.period.words))
	return s
}

// explainTimeline says if the history begins late, or if the chart hides a shortage in one pool.
func (h *history) explainTimeline(s *section, first time.Time) {
	if first.Sub(h.From) > day {
		s.Lead = "The history begins on " + first.In(h.zone).Format("2 Jan 2006") + "."
	}
	// The sum can have seats to spare while one pool denies checkouts, which seems to contradict the recommendation.
	if pool := h.neediest(); pool != "" && h.Pool == "" && len(h.verdict.Pools) > 1 {
		s.Lead = humanize.JoinNonEmpty(" ", "The chart shows all pools combined. The shortage is in "+pool+".", s.Lead)
		if h.page.Filter != nil {
			s.Actions = []link{{Text: "Show only " + pool, To: h.with("pool", pool)}}
		}
	}
}

// fullDays counts each pool's in the chosen time.
func (h *history) fullDays() map[string]int {
	full := map[string]int{}
	r := h.reading
	verdicts := []recommend.Recommendation{*cmp.Or(h.verdict, new(recommend.Recommendation))}
	r.Pool = ""
	if h.period.key != "year" {
		a, _ := r.ask(report.Question{Kind: "verdict"}) // the page then lacks the column
		verdicts = cmp.Or(a, new(report.Answer)).Recommendations
	}
	for _, verdict := range verdicts {
		for _, x := range verdict.Pools {
			full[x.Pool] = x.FullDays
		}
	}
	return full
}

// curve draws the verdict's curves. It lists the numbers of the chosen pool, or else of the one that the
// verdict is about.
func (h *history) curve() {
	for _, pool := range h.curves(h.page, h.Pool) {
		if pool.Pool != cmp.Or(h.Pool, h.neediest(), pool.Pool) {
			continue
		}
		s := h.page.table("Simulated sizes of "+pool.Pool+", in "+h.measure()+"s",
			"", "Size", "Unserved requests", "Hours that users wait", "Average job wait in minutes", "Note")
		s.Lead = reportnoun.DescribeTarget(h.verdict.Target)
		s.Half = true
		s.Ordered = true
		for _, x := range pool.Trial.Curve {
			if h.Pool != "" || x.SeatChange == 0 || max(x.SeatChange-pool.Change(), pool.Change()-x.SeatChange) <= 2 {
				var jobWait any = ""
				if x.Jobs > 0 {
					jobWait = x.JobWait / 60
				}
				s.add(x.Size, x.Unserved, x.PeopleWait/3600, jobWait, reportnoun.Mark(pool, x))
			}
		}
		s.Actions = h.offer(roles.MayAdminister, link{Text: "Edit the target", To: "/cluster/settings"})
		if len(s.Rows) < len(pool.Trial.Curve) {
			s.Actions = append(s.Actions, link{Text: "Show all sizes", To: h.with("pool", pool.Pool)})
		}
		return
	}
}

// week shows the chosen pool, or else the one that the verdict is about.
func (h *history) week() {
	r := h.reading
	if h.verdict != nil && len(h.verdict.Pools) > 1 {
		r.Pool = cmp.Or(r.Pool, h.neediest())
	}
	s := h.page.table(humanize.JoinNonEmpty(" in ", "Weekly pattern", r.Pool), "No usage was recorded in this period.")
	s.Half = true
	if a, err := r.ask(report.Question{Kind: "week", Zone: h.zone}); !s.failed(err) {
		s.Figure = chart.Week(a.Week, h.measure())
	}
}

// refusals lists the people who got no seat at once, those who went without most often first.
func (h *history) refusals() (*section, error) {
	when := h.period.words
	s := h.page.table("Denials "+when, "Nobody was denied, and nobody had to wait.",
		"User", "True denials", "Requests", "Main reason")
	s.Half = true
	if h.polled() {
		s.Empty = "licet doesn't read the monitored server's log, so it can't see who was denied or had to wait there."
	}
	a, err := h.denials()
	if err != nil {
		return s, err
	}
	// A person's most frequent reason comes first.
	var people []replay.DenialCount
	var missed uint64
	for _, x := range a.Denials {
		if x.Scarce {
			missed += x.True
		}
		if n := len(people); n > 0 && people[n-1].Of == x.Of {
			people[n-1].True += x.True
			people[n-1].Requests += x.Requests
		} else {
			people = append(people, *x)
		}
	}
	slices.SortStableFunc(people, func(a, b replay.DenialCount) int {
		return cmp.Or(cmp.Compare(b.TrueDenials, a.TrueDenials), cmp.Compare(b.Attempts, a.Attempts))
	})
	for _, x := range people {
		reason := humanize.CodeToWords(x.Reason)
		if x.Reason == replay.Queueing {
			reason = "had to wait"
		}
		s.add(h.reported(x.Group), x.TrueDenials, x.Attempts, humanize.JoinNonEmpty(": see the pool's ", reason, humanize.CodeToWords(x.Setting)))
	}
	if len(people) > 0 {
		s.Lead = "True denials are requests that got no seat within ten minutes. " +
			"Jobs are expected to wait, so they don't count."
		s.Footnote = noted(a.Notes)
	}
	if missed == 0 && h.polled() {
		return s, nil
	}
	h.page.figure(fmt.Sprint(missed), humanize.PluralWord(missed, "request", "requests")+" unserved for lack of "+
		h.measure()+"s "+when)
	return s, nil
}

// seatHours lists who should pay, the largest share first.
func (h *history) seatHours() (*section, error) {
	hours, payer := h.hours(), payers[h.payer]
	s := h.page.table(hours+" "+h.period.words, "Nobody used this product in this period.", payer, hours, "Share")
	s.Half = true
	a, err := h.ask(report.Question{Kind: "seat-hours", By: h.payer})
	if err != nil {
		return s, err
	}
	// Units have a charge for each product that takes them.
	sums := map[string]float64{}
	amounts := map[string]float64{}
	all := 0.0
	most := 0.0
	for _, x := range a.Charges {
		sums[x.Payer] += x.SeatHours
		if x.Amount > 0 {
			amounts[x.Payer] += x.Amount
		}
		all += x.SeatHours
		most = max(most, sums[x.Payer])
	}
	if len(amounts) > 0 {
		heading := "Cost"
		if h.query.Has("download") {
			heading = a.Currency
		}
		s.Head = append(s.Head, heading)
	}
	names := sorted(sums)
	slices.SortStableFunc(names, func(a, b string) int { return cmp.Compare(sums[b], sums[a]) })
	for _, name := range names {
		who := cell{Text: cmp.Or(name, "not specified")}
		if h.payer == "user" {
			who = h.reported(name)
		}
		// The longest bar stays short of full, which would look like a shortage.
		share := cell{Text: fmt.Sprintf("%.1f %%", 100*sums[name]/all), Used: uint64(math.Round(99 * sums[name] / most)), Size: 100}
		cost := cell{Text: recommend.Money(amounts[name], a.Currency), Number: true}
		if h.query.Has("download") {
			cost.Text = fmt.Sprintf("%.2f", amounts[name])
		}
		row := []any{who, cell{Text: h.amount(sums[name]), Number: true}, share, cost}
		s.add(row[:len(s.Head)]...)
	}
	if len(names) > 0 {
		s.Lead = "Total for chargeback: " + h.amount(all) + " hours."
		s.Footnote = h.caveats()
	}
	return s, nil
}

// amount is a number of hours: exact in a spreadsheet, and easy to read on the page.
func (h *history) amount(hours float64) string {
	if h.query.Has("download") || hours < 100 {
		return fmt.Sprintf("%.2f", hours)
	}
	return withCommas(fmt.Sprintf("%.0f", hours))
}
