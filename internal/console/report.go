package console

import (
	"cmp"
	"context"
	"errors"
	"math"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/report"
	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/remote"
)

// reportTime bounds the making of one report.
const reportTime = 2 * time.Minute

// reportKind is a report. Its days are how far it looks back unless the visitor chooses; 0 is for one about the present.
type reportKind struct {
	path, title, question string
	days                  uint32
	fill                  func(*reading, *section) error
}

// lastYear leaves the time to the node, as the command line does.
const lastYear = math.MaxUint32

var reportKinds = []reportKind{
	{
		"usage", "Usage", "How many seats were in use? " +
			"Choose a pool for daily values, and a period of up to 2 days for hourly values.", 30, usageReport,
	},
	{"refusals", "Denials", "Why were people denied a seat, and would more seats have helped?", 30, refusalReport},
	{"idle", "Idle seats", "Who holds a seat but doesn't seem to be using it?", 0, idleReport},
	{
		"forecast", "Forecast", "When will the seats run out? A forecast needs three weeks of usage data.",
		lastYear, forecastReport,
	},
	{
		"what-if", "What if", "How many requests would have gone unserved if a pool had more or fewer seats?",
		lastYear, whatIfReport,
	},
}

func reportsPage(*visit) (*page, error) {
	p := &page{Title: "Reports", Lead: "The more days a report covers, the longer it takes."}
	s := p.table("Choose a report", "", "Report", "Question")
	s.Ordered = true
	s.add(cell{Text: "Products", To: "/products"}, "Do we need to buy more, when is it busy, and who pays for what?")
	s.add(cell{Text: "Renewal", To: "/reports/renewal"},
		"What should we buy, move or drop? A summary and a section for each product, laid out for printing.")
	for _, x := range reportKinds {
		s.add(cell{Text: x.title, To: address("reports", x.path)}, x.question)
	}
	return p, nil
}

// reading is the state of one report while it is being made from the audit trail.
type reading struct {
	*visit
	core.Span
	seats uint32
	names bool
	// ofVendor chooses among products of one name.
	ofVendor string
	// ofServer chooses the pools of a monitored server.
	ofServer string
	// inUnits has the pools that count units.
	inUnits map[string]bool
	notes   []string
}

func reportPage(v *visit) (*page, error) {
	i := slices.IndexFunc(reportKinds, func(x reportKind) bool { return x.path == v.r.PathValue("report") })
	if i < 0 {
		return nil, errNoPage
	}
	kind := reportKinds[i]
	r := &reading{visit: v}
	s := &section{
		Title: "Result", Empty: "There is no data for this selection.",
	}
	p := &page{Title: kind.title, Lead: kind.question, Filter: &form{Verb: "Show"}}
	pools, err := r.poolNames()
	if err != nil {
		return nil, err
	}
	placeholder := "All pools"
	if kind.path == "what-if" {
		placeholder = "Choose a pool"
	}
	r.choosePool(p.Filter, pools, placeholder)
	if !r.choose(p.Filter, kind) {
		return p, nil
	}

	if err := kind.fill(r, s); client.CodeOf(err) == apiv1.CodeForbidden {
		return nil, err
	} else if err != nil {
		p.Filter.blame(err)
		return p, nil
	}
	s.Footnote = noted(r.notes)
	if v.query.Has("download") {
		return v.spreadsheet(kind.path, s.sheetOf(kind.path))
	}
	s.Actions = []link{{Text: "Download as a spreadsheet", To: v.with("download", "true")}}
	v.cut(s)
	p.Sections = []*section{s}
	if kind.path == "refusals" {
		return p, v.addRecentDenials(p, r.Pool)
	}
	return p, nil
}

// noted says what a report's numbers lack.
func noted(notes []string) string {
	var sentences []string
	for _, note := range notes {
		text := sentence(note)
		if strings.HasPrefix(note, "licet ") {
			text = note + "."
		}
		sentences = append(sentences, text)
	}
	return spokenDates(strings.Join(sentences, " "))
}

// reported is a person as a report names them. A pseudonym leads nowhere.
func (v *visit) reported(name string) cell {
	if report.IsPseudonym(name) {
		return cell{Text: name}
	}
	return v.person(name)
}

// poolNames returns the pools that the visitor can choose from. A visitor who may not list pools gets the
// pools that occur in the last week's reports.
func (r *reading) poolNames() (names []string, err error) {
	if !r.may(roles.MayList) {
		lately := &reading{visit: r.visit, Span: core.Span{From: r.now.Add(-7 * day).Truncate(day)}}
		a, err := lately.ask(report.Question{Kind: "usage", By: "all"})
		if err != nil {
			return nil, err
		}
		for _, x := range a.Points {
			names = append(names, x.Pool)
		}
		return names, nil
	}
	pools, err := r.allPools()
	r.inUnits = map[string]bool{}
	for _, x := range pools {
		names = append(names, x.Definition.Name)
		r.inUnits[x.Definition.Name] = x.Units != ""
	}
	return names, err
}

// choosePool offers some pools, and the one in the address: reports also know pools that are deleted.
func (r *reading) choosePool(f *form, names []string, none string) {
	names = slices.Compact(slices.Sorted(slices.Values(append(names, "", r.query.Get("pool")))))
	f.choice("pool", "Pool", &r.Pool, names...).Words = map[string]string{"": none}
}

// releasedHeadings maps the headings on a report's page to those in its spreadsheet, where the two differ.
// Formulas and scripts find a column by its heading, so a spreadsheet keeps the headings that were released.
var releasedHeadings = map[string]map[string]string{
	"usage": {"Peak": "Most in use", "Denials": "Refusals"},
	"refusals": {
		"Denials": "Requests", "True denials": "Missed", "Served within 10 minutes": "Got one within 10 minutes",
		"Undecided": "Too early to say", "Users": "People", "Seat shortage": "For want of seats", "User": "Person",
	},
	"idle": {"User": "Person", "Host": "Machine"},
	"forecast": {
		"Forecast": "Outlook", "Recent peak": "Most in use lately", "Recent days at capacity": "Days full lately",
		"Weekly growth": "Growth a week", "Runs out on": "Runs out",
	},
	"what-if": {
		"Change": "Difference", "Requests": "Needed a seat", "Unserved": "Missed", "Denials": "Refusals",
		"Served from the queue": "Waited", "Hours that users wait": "Hours that people wait",
		"Blocked by rules": "Missed by a rule", "Average job wait in minutes": "Minutes that a job waits",
	},
	"seat-hours": {"User": "Person"},
}

// sheetOf returns the section as the spreadsheet of the named report.
func (s *section) sheetOf(name string) [][]string {
	rows := s.texts()
	rows[0] = slices.Clone(s.Head)
	for i, heading := range s.Head {
		rows[0][i] = cmp.Or(releasedHeadings[name][heading], heading)
	}
	return rows
}

// texts are the section as rows of a spreadsheet.
func (s *section) texts() [][]string {
	rows := [][]string{s.Head}
	for _, cells := range s.Rows {
		var row []string
		for _, c := range cells {
			row = append(row, c.Text)
		}
		rows = append(rows, row)
	}
	footnote := ""
	if s.Footnote != "" {
		footnote = "Note: " + s.Footnote
	}
	if note := humanize.JoinNonEmpty(" ", s.Lead, footnote); note != "" {
		rows = append(rows, nil, []string{note})
	}
	return rows
}

// choose reads what the report is about, and reports whether that is enough to make it.
func (r *reading) choose(f *form, kind reportKind) bool {
	year, month, today := r.now.In(r.zone).Date()
	tonight := time.Date(year, month, today+1, 0, 0, 0, 0, r.zone)
	end := &tonight
	days := kind.days
	if kind.days > 0 {
		if days == lastYear {
			days = 0
		}
		label := "Days"
		if days == 0 {
			label = "Days (default: one year)"
		}
		x := number(f, "days", label, &days)
		x.Required = days > 0
		f.lastDay("to", "Up to", r.zone, &end).required()
	}
	if kind.path == "what-if" {
		number(f, "seats", "Also try this many seats", &r.seats)
	}
	if kind.path == "idle" && r.may(roles.MaySeeNames) {
		f.tick("names", "Show names instead of pseudonyms (recorded in the audit trail)", &r.names)
	}
	if !f.choose(r.query) {
		return false
	}
	return r.setPeriod(f, kind, days, *end, tonight) && (kind.path != "what-if" || r.Pool != "")
}

// setPeriod makes the report cover the days before end. It returns false if their number is invalid.
func (r *reading) setPeriod(f *form, kind reportKind, days uint32, end, tonight time.Time) bool {
	switch {
	case kind.days == 0:
	case kind.days == lastYear && days == 0:
		r.To = end.UTC()
		if end.Equal(tonight) {
			r.To = time.Time{}
		}
	case days < 1 || days > 3660:
		f.blame(wrong("days", "Choose 1 to 3660 days."))
		return false
	default:
		r.From = end.In(r.zone).AddDate(0, 0, -int(days)).UTC()
		r.To = end.UTC()
	}
	return true
}

// ask has the node answer a question about what the visitor chose.
func (r *reading) ask(q report.Question) (*report.Answer, error) {
	r.allow(2 * reportTime)
	timeout := reportTime
	if r.w == nil {
		timeout = day // called from the command line, where no browser is waiting
	}
	ctx, cancel := context.WithTimeout(r.ctx, timeout)
	defer cancel()
	q.Span = r.Span
	q.Names = r.names
	q.Vendor = r.ofVendor
	q.Server = r.ofServer
	a, err := remote.Ask(ctx, r.api, q, func(int) {}, local)
	switch fault, known := errors.AsType[*core.Fault](err); {
	case err == nil:
		r.notes = a.Notes
	case ctx.Err() != nil:
		err = refuse(http.StatusGatewayTimeout,
			"This report takes more than two minutes. Choose fewer days, or ask an operator to run licet report.")
	case !known:
	case fault.Code == core.NoRows:
		r.notes = []string{fault.Detail}
		return new(report.Answer), nil
	case fault.Code == core.NoPool:
		err = wrong("pool", "No pool with this name existed in that period.")
	case fault.Code == core.TooLong:
		err = wrong("pool", "This report would be too long. Choose a pool, or fewer days.")
	}
	return a, err
}
