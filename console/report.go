package console

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/report"
	"github.com/licet/licet/report/remote"
	"github.com/licet/licet/trail"
)

const (
	// reportTime bounds the reading of the audit trail for one report.
	reportTime = 2 * time.Minute
	// sameNeed is how soon somebody must get a seat for a refusal not to count; idleTime is when a seat seems idle. `licet report` has the same defaults.
	sameNeed, idleTime = 10 * time.Minute, 12 * time.Hour
)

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
	p := &page{Title: "Reports", Lead: "Reports read the whole audit trail, so they take longer when it is long."}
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
	seats  uint32
	ledger *report.Ledger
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
	leave, err := v.alone()
	if err != nil {
		return nil, err
	}
	defer leave()
	if err := kind.fill(r, s); err != nil {
		p.Filter.blame(err)
		return p, nil
	}
	if l := r.ledger; l.First > 1 || l.Missing > 0 {
		s.Lead = fmt.Sprintf("The audit trail of this server begins on %s%s. Seats that it does not tell of are not counted.", v.moment(l.Begin), either(l.Missing > 0, " and has gaps", ""))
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

// until is where the report ends.
func (r *reading) until() time.Time {
	if !r.To.IsZero() && r.To.Before(r.now) {
		return r.To
	}
	return r.now
}

// run tells take what happened, up to some time after the report's end.
func (r *reading) run(after time.Duration, take func(*report.Event)) error {
	r.allow(2 * reportTime)
	ctx, cancel := context.WithTimeout(r.ctx, reportTime)
	defer cancel()
	r.ledger = report.NewLedger(take)
	for row, err := range r.api.AllAuditRows(ctx, client.AuditPage{Limit: mostListed, Whole: true}, local) {
		switch {
		case ctx.Err() != nil:
			return refuse(http.StatusGatewayTimeout, "The audit trail is too long to read in two minutes. Ask an operator to run licet report, which has no such limit.")
		case err != nil:
			return err
		case row.Index > r.seen.Index, !r.To.IsZero() && !row.Time.Before(r.To.Add(after)):
			return nil
		}
		if err := r.take(ctx, row); err != nil {
			return err
		}
	}
	return nil
}

func (r *reading) take(ctx context.Context, row apiv1.AuditRow) error {
	w, err := trail.DecodeRow(row.Row)
	if err == nil && r.ledger.First == 0 && row.Seq > 1 {
		err = remote.Open(ctx, r.api, r.ledger, r.Pool, row.Time, local)
	}
	if err != nil {
		return err
	}
	return r.ledger.Take(w)
}
