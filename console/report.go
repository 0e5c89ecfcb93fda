package console

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/report"
	"github.com/licet/licet/report/remote"
)

// reportTime bounds the making of one report.
const reportTime = 2 * time.Minute

// reportKind is a report. Its days are how far it looks back unless the visitor chooses; 0 is for one about the present.
type reportKind struct {
	path, title, question string
	days                  uint32
	fill                  func(*reading, *section) error
}

var reportKinds = []reportKind{
	{"usage", "Usage", "How many seats were in use? Name a pool to see it day by day, and up to 2 days to see hours.", 30, usageReport},
	{"refusals", "Refusals", "Why did people get no seat, and would more seats have helped?", 30, refusalReport},
	{"idle", "Idle seats", "Who holds a seat, and seems not to use it?", 0, idleReport},
	{"forecast", "Forecast", "When will the seats run out? This needs three weeks of use.", 180, forecastReport},
	{"what-if", "What if", "How many would have gone without a seat if a pool had more, or fewer?", 30, whatIfReport},
}

func reportsPage(*visit) (*page, error) {
	p := &page{Title: "Reports", Lead: "A report takes longer the more days it covers."}
	s := p.table("Choose a question", "", "Report", "Question")
	for _, x := range reportKinds {
		s.add(cell{Text: x.title, To: address("reports", x.path)}, x.question)
	}
	return p, nil
}

// reading is one report on its way through the audit trail.
type reading struct {
	*visit
	report.Span
	seats uint32
	names bool
	notes []string
}

func reportPage(v *visit) (*page, error) {
	i := slices.IndexFunc(reportKinds, func(x reportKind) bool { return x.path == v.r.PathValue("report") })
	if i < 0 {
		return nil, errNoPage
	}
	kind, r, s := reportKinds[i], &reading{visit: v}, &section{Title: "Result", Empty: "There is nothing to report for this choice."}
	p := &page{Title: kind.title, Lead: kind.question, Filter: &form{Verb: "Show"}}
	if !r.choose(p.Filter, kind) {
		return p, nil
	}

	if err := kind.fill(r, s); client.CodeOf(err) == apiv1.CodeForbidden {
		return nil, err
	} else if err != nil {
		p.Filter.blame(err)
		return p, nil
	}
	if len(r.notes) > 0 {
		s.Lead = "Note: " + strings.Join(r.notes, ". Note: ") + "."
	}
	if v.query.Has("download") {
		return v.spreadsheet(kind.path, s.texts())
	}
	all := uint64(len(s.Rows))
	from := min(v.after("row"), all)
	to := min(from+pageRows, all)
	if s.Rows = s.Rows[from:to]; to == all {
		to = 0
	}
	s.Actions = append(paging(v, "row", to), link{Text: "Download as a spreadsheet", To: v.with("download", "true")})
	p.Sections = []*section{s}
	return p, nil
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
	if s.Lead != "" {
		rows = append(rows, nil, []string{s.Lead})
	}
	return rows
}

// choose reads what the report is about, and reports whether that is enough to make it.
func (r *reading) choose(f *form, kind reportKind) bool {
	year, month, today := r.now.In(r.zone).Date()
	tonight := time.Date(year, month, today+1, 0, 0, 0, 0, r.zone)
	end, days := &tonight, kind.days
	f.line("pool", "Pool", &r.Pool)
	if kind.days > 0 {
		number(f, "days", "Days", &days).required()
		f.lastDay("to", "Up to", r.zone, &end).required()
	}
	if kind.path == "what-if" {
		number(f, "seats", "Also try this many seats", &r.seats)
	}
	if kind.path == "idle" && r.may(fsm.MaySeeNames) {
		f.tick("names", "Show names in place of pseudonyms (this is written down)", &r.names)
	}
	if !f.choose(r.query) {
		return false
	}
	if kind.days > 0 {
		if days < 1 || days > 3660 {
			f.blame(wrong("days", "Choose 1 to 3660 days."))
			return false
		}
		r.From, r.To = end.In(r.zone).AddDate(0, 0, -int(days)).UTC(), end.UTC()
	}
	if kind.path == "what-if" && r.Pool == "" {
		f.Fields[0].Hint = "Name the pool first."
		return false
	}
	return true
}

// ask has the node answer a question about what the visitor chose.
func (r *reading) ask(q report.Question) (*report.Answer, error) {
	r.allow(2 * reportTime)
	ctx, cancel := context.WithTimeout(r.ctx, reportTime)
	defer cancel()
	q.Span, q.Names = r.Span, r.names
	a, err := remote.Ask(ctx, r.api, q, func(int) {}, local)
	switch fault, known := errors.AsType[*report.Fault](err); {
	case err == nil:
		r.notes = a.Notes
	case ctx.Err() != nil:
		err = refuse(http.StatusGatewayTimeout, "This report takes more than two minutes. Choose fewer days, or ask an operator to run licet report.")
	case !known:
	case fault.Code == report.NoRows:
		r.notes = []string{fault.Detail}
		return new(report.Answer), nil
	case fault.Code == report.NoPool:
		err = wrong("pool", "There was no pool of this name at that time.")
	case fault.Code == report.TooLong:
		err = wrong("pool", "This report would be too long. Name a pool, or choose fewer days.")
	}
	return a, err
}
