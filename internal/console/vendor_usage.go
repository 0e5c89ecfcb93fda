package console

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
)

// usageMonths is how many months the usage report offers.
const usageMonths = 25

const usageMonth = "2006-01"

// usagePage shows what a contract's vendor bills, and downloads it as the cluster has signed it.
func usagePage(v *visit) (*page, error) {
	contract := v.r.PathValue("contract")
	now := v.now.UTC()
	this := time.Date(now.Year(), now.Month(), 1, 0, 0, 0, 0, time.UTC)
	month, err := time.Parse(usageMonth, v.query.Get("month"))
	if err != nil {
		month = this.AddDate(0, -1, 0)
	}
	a, err := v.api.ContractUsage(v.ctx, contract, month, local)
	if client.CodeOf(err) == apiv1.CodeBadRequest && !v.query.Has("month") {
		// The cluster is younger than a month.
		month = this
		a, err = v.api.ContractUsage(v.ctx, contract, month, local)
	}
	p := &page{
		Title:  "Usage report for contract " + contract,
		Lead:   "The vendor uses this report for billing. It contains no names of people.",
		Filter: monthFilter(this, month),
	}
	switch {
	case client.CodeOf(err) == apiv1.CodeBadRequest && strings.Contains(err.Error(), "month: "):
		p.table(month.Format("January 2006"), "No usage was recorded in this month.")
		return p, nil
	case err != nil:
		return nil, err
	case v.query.Has("download"):
		name := fmt.Sprintf("usage-%s-%s.signed", strings.ReplaceAll(contract, ":", "-"), month.Format(usageMonth))
		return v.download(name, noun.SignedUsageFile(a.Value))
	}
	p.Actions = []link{{
		Text: "Download the signed usage report",
		To:   v.r.URL.EscapedPath() + asking("month", month.Format(usageMonth), "download", "true"),
		Main: true,
	}}
	usageNotes(p, a.Value, month)
	usageTables(p, a.Value, month)
	return p, nil
}

func monthFilter(this, chosen time.Time) *form {
	f := &form{Verb: "Show"}
	x := f.choice("month", "Month", new(chosen.Format(usageMonth)))
	x.Words = map[string]string{}
	for i := range usageMonths {
		month := this.AddDate(0, -i, 0)
		x.Options = append(x.Options, month.Format(usageMonth))
		x.Words[month.Format(usageMonth)] = month.Format("January 2006")
	}
	return f
}

// usageNotes says what the numbers leave out. A vendor's months are those of UTC.
func usageNotes(p *page, u apiv1.ContractUsage, month time.Time) {
	at := func(t time.Time) string { return t.UTC().Format("2 Jan 2006, 15:04 UTC") }
	if u.From.After(month) {
		p.note("warn", nil, "licet started recording usage on %s.", at(u.From))
	}
	if u.Until.Before(month.AddDate(0, 1, 0)) {
		p.note("warn", nil, "The month isn't over yet. The report covers usage until %s.", at(u.Until))
	}
	if u.DetailedFrom != nil && u.DetailedFrom.After(u.From) {
		p.note("warn", nil, "Seat hours and named users are counted from %s.", at(*u.DetailedFrom))
	}
	if u.SetBack != nil {
		p.note("warn", nil, "On %s, the license server's time was set back, or the "+
			"server was rolled back to an older copy of its data. More seats may have been in use.", at(*u.SetBack))
	}
}

func usageTables(p *page, u apiv1.ContractUsage, month time.Time) {
	hours := func(seconds uint64) float64 { return math.Round(float64(seconds)/360) / 10 }
	of := " in " + month.Format("January 2006")
	if len(u.Products) > 0 || len(u.Areas) == 0 {
		s := p.table("Seats"+of, "No seat was in use.", "Product", "Peak", "Overdraft", "Seat hours", "Notes")
		for _, name := range sorted(u.Products) {
			x := u.Products[name]
			units := ""
			if x.PeakUnits != 0 {
				units = fmt.Sprintf(
					"A peak of %s, and %.1f unit hours.", humanize.Plural(x.PeakUnits, "unit"), hours(x.UnitSeconds))
			}
			earlyReturns := ""
			if x.EarlyReturns != 0 {
				earlyReturns = humanize.Plural(x.EarlyReturns, "borrowed seat") + " returned early."
			}
			besides := humanize.JoinNonEmpty(" ",
				units,
				earlyReturns)
			var seatHours any = "not counted"
			if u.DetailedFrom != nil {
				seatHours = hours(x.SeatSeconds)
			}
			s.add(cell{Text: name, To: address("products", name)}, x.Peak, x.Overdraft, seatHours, besides)
		}
		// Drop the last column if no product has a note.
		const notesColumn = 4
		if !slices.ContainsFunc(s.Rows, func(row []cell) bool { return row[notesColumn].Text != "" }) {
			s.Head = s.Head[:notesColumn]
			for i := range s.Rows {
				s.Rows[i] = s.Rows[i][:notesColumn]
			}
		}
	}
	if len(u.Areas) > 0 {
		s := p.table("Named users"+of, "", "Area", "Peak", "Overdraft")
		for _, name := range sorted(u.Areas) {
			s.add(name, u.Areas[name].Peak, u.Areas[name].Overdraft)
		}
	}
}

// contractLinks lead from a contract to its quotas and its usage report.
func (v *visit) contractLinks(id string) []link {
	quotas := v.offer(roles.MayReadShares, link{Text: "Site quotas", To: address("contracts", id, "shares"), Of: id})
	if v.hosted() {
		quotas = nil
	}
	return append(quotas,
		v.offer(roles.MayReadContracts,
			link{Text: "Signed usage report", To: address("contracts", id, "usage"), Of: id})...)
}
