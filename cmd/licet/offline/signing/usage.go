package signing

import (
	"fmt"
	"maps"
	"slices"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/internal/humanize"
)

const (
	secondsPerHour = 60 * 60
	secondsPerDay  = 24 * secondsPerHour
)

// verifyUsage verifies a signed usage report, which a customer sends to the vendor, and prints it.
func verifyUsage(s *command.Session, text string, v *client.Verifier) error {
	report, err := v.VerifyUsage(text)
	if err != nil {
		return command.Failf(command.ExitRefused,
			"Ask the customer for the signed usage report (`licet contract usage`) and the cluster's public keys "+
				"(`licet cluster keys --out FILE`).", "the usage report is not genuine: %v", err)
	}
	return s.PrintValue(report, func(p *command.Page) {
		usage := apiv1.ContractUsage{
			Contract:     report.Contract,
			From:         report.From,
			Until:        report.Until,
			SetBack:      report.SetBack,
			DetailedFrom: report.DetailedFrom,
		}
		usage.Products = map[string]apiv1.PeakUsage{}
		usage.Areas = map[string]apiv1.PeakUsage{}
		for name, entry := range report.Products {
			usage.Products[name] = apiv1.PeakUsage{
				Peak:            entry.Peak,
				Overdraft:       entry.Overdraft,
				SeatSeconds:     entry.SeatSeconds,
				PeakUnits:       entry.PeakUnits,
				UnitSeconds:     entry.UnitSeconds,
				EarlyReturns:    entry.EarlyReturns,
				ReturnedSeconds: entry.ReturnedSeconds,
				FreedDark:       entry.FreedDark,
			}
		}
		for name, entry := range report.Areas {
			usage.Areas[name] = apiv1.PeakUsage{Peak: entry.Peak, Overdraft: entry.Overdraft}
		}
		ShowUsage(p, usage, "signature", "genuine", "cluster", report.Cluster)
	})
}

// ShowUsage prints a contract's usage in one month. extraFields has pairs of names and values for the header.
func ShowUsage(p *command.Page, usage apiv1.ContractUsage, extraFields ...string) {
	fields := []string{
		"contract", usage.Contract,
		"from", humanize.FormatTime(usage.From),
		"until", humanize.FormatTime(usage.Until),
	}
	p.Fields(append(fields, extraFields...)...)
	titles := []string{"PRODUCT", "PEAK", "OVERDRAFT"}
	if usage.DetailedFrom != nil {
		titles = append(titles, "SEAT HOURS")
	}
	showPeaks(p, titles, usage.Products)
	// Scripts get the title to the left of the |, and people the one to the right.
	showPeaks(p, []string{"AREA", "MOST ACCOUNTS|PEAK USERS", "OVERDRAFT"}, usage.Areas)
	showUsageCaveats(p, usage)
}

// showUsageCaveats says what the report leaves out, and why more seats may have been in use than it shows.
func showUsageCaveats(p *command.Page, usage apiv1.ContractUsage) {
	for _, name := range slices.Sorted(maps.Keys(usage.Products)) {
		if product := usage.Products[name]; product.EarlyReturns > 0 {
			p.Line("Early returns of %s: %s with %.1f days left in total. "+
				"Copies of their tokens keep working until they expire.",
				name, humanize.Plural(product.EarlyReturns, "borrowed seat"),
				float64(product.ReturnedSeconds)/secondsPerDay)
		}
		if freed := usage.Products[name].FreedDark; freed > 0 {
			p.Line("An operator marked a site as down, which freed %s of %s. "+
				"Programs at that site may have kept using them.", humanize.Plural(freed, "seat"), name)
		}
	}
	switch {
	case usage.DetailedFrom == nil:
		p.Line("This report doesn't include seat hours, named users or early returns.")
	case usage.DetailedFrom.After(usage.From):
		p.Line("Seat hours and named users are counted from %s.", humanize.FormatTime(*usage.DetailedFrom))
	}
	if usage.SetBack != nil {
		p.Line("On %s, the cluster's clock was set back, or a program detected that the cluster was running from an "+
			"older copy of its data. More seats may have been in use than this report shows.",
			humanize.FormatTime(*usage.SetBack))
	}
	for _, setback := range usage.ClockSetbacks {
		p.Line("The clock was set back from %s to %s (audit entry %d).",
			humanize.FormatTime(setback.From), humanize.FormatTime(setback.To), setback.Row)
	}
}

// showPeaks shows a table of products or areas, with as many columns as there are titles.
func showPeaks(p *command.Page, titles []string, peaks map[string]apiv1.PeakUsage) {
	var rows [][]string
	for _, name := range slices.Sorted(maps.Keys(peaks)) {
		usage := peaks[name]
		row := []string{
			name,
			humanize.FormatUint(usage.Peak),
			humanize.FormatUint(usage.Overdraft),
			fmt.Sprintf("%.1f", float64(usage.SeatSeconds)/secondsPerHour),
		}
		rows = append(rows, row[:len(titles)])
	}
	if len(rows) > 0 {
		p.Line("")
		p.Table(titles, rows)
	}
	for _, name := range slices.Sorted(maps.Keys(peaks)) {
		if usage := peaks[name]; usage.PeakUnits > 0 {
			p.Line("The seats of %s used a peak of %s, and %.1f unit hours.",
				name, humanize.Plural(usage.PeakUnits, "unit"), float64(usage.UnitSeconds)/secondsPerHour)
		}
	}
}
