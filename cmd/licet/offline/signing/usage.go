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

func verifyUsage(s *command.Session, text string, v *client.Verifier) error {
	u, err := v.VerifyUsage(text)
	if err != nil {
		return command.Failf(command.ExitRefused,
			"Ask the customer for the signed usage report (`licet contract usage`) and the cluster's public keys "+
				"(`licet cluster keys --out FILE`).", "the usage report is not genuine: %v", err)
	}
	return s.PrintValue(u, func(p *command.Page) {
		usage := apiv1.ContractUsage{
			Contract:     u.Contract,
			From:         u.From,
			Until:        u.Until,
			SetBack:      u.SetBack,
			DetailedFrom: u.DetailedFrom,
		}
		usage.Products = map[string]apiv1.PeakUsage{}
		usage.Areas = map[string]apiv1.PeakUsage{}
		for name, x := range u.Products {
			usage.Products[name] = apiv1.PeakUsage{
				Peak:            x.Peak,
				Overdraft:       x.Overdraft,
				SeatSeconds:     x.SeatSeconds,
				PeakUnits:       x.PeakUnits,
				UnitSeconds:     x.UnitSeconds,
				EarlyReturns:    x.EarlyReturns,
				ReturnedSeconds: x.ReturnedSeconds,
				FreedDark:       x.FreedDark,
			}
		}
		for name, x := range u.Areas {
			usage.Areas[name] = apiv1.PeakUsage{Peak: x.Peak, Overdraft: x.Overdraft}
		}
		ShowUsage(p, usage, "signature", "genuine", "cluster", u.Cluster)
	})
}

// ShowUsage prints a contract's usage in one month. extraFields has pairs of names and values for the header.
func ShowUsage(p *command.Page, u apiv1.ContractUsage, extraFields ...string) {
	fields := []string{
		"contract",
		u.Contract,
		"from",
		humanize.FormatTime(u.From),
		"until",
		humanize.FormatTime(u.Until),
	}
	p.Fields(append(fields, extraFields...)...)
	titles := []string{"PRODUCT", "PEAK", "OVERDRAFT"}
	if u.DetailedFrom != nil {
		titles = append(titles, "SEAT HOURS")
	}
	showPeaks(p, titles, u.Products)
	showPeaks(p, []string{"AREA", "MOST ACCOUNTS|PEAK USERS", "OVERDRAFT"}, u.Areas)
	for _, name := range slices.Sorted(maps.Keys(u.Products)) {
		if x := u.Products[name]; x.EarlyReturns > 0 {
			p.Line("Early returns of %s: %s with %.1f days left in total. "+
				"Copies of their tokens keep working until they expire.",
				name, humanize.Plural(x.EarlyReturns, "borrowed seat"), float64(x.ReturnedSeconds)/secondsPerDay)
		}
		if n := u.Products[name].FreedDark; n > 0 {
			p.Line("An operator marked a site as down, which freed %s of %s. "+
				"Programs at that site may have kept using them.", humanize.Plural(n, "seat"), name)
		}
	}
	switch {
	case u.DetailedFrom == nil:
		p.Line("This report doesn't include seat hours, named users or early returns.")
	case u.DetailedFrom.After(u.From):
		p.Line("Seat hours and named users are counted from %s.", humanize.FormatTime(*u.DetailedFrom))
	}
	if u.SetBack != nil {
		p.Line("On %s, the cluster's clock was set back, or a program detected that the cluster was running from an "+
			"older copy of its data. More seats may have been in use than this report shows.",
			humanize.FormatTime(*u.SetBack))
	}
	for _, x := range u.ClockSetbacks {
		p.Line("The clock was set back from %s to %s (audit entry %d).",
			humanize.FormatTime(x.From), humanize.FormatTime(x.To), x.Row)
	}
}

// showPeaks shows a table of products or areas, with as many columns as there are titles.
func showPeaks(p *command.Page, titles []string, lines map[string]apiv1.PeakUsage) {
	var rows [][]string
	for _, name := range slices.Sorted(maps.Keys(lines)) {
		x := lines[name]
		row := []string{
			name,
			humanize.FormatUint(x.Peak),
			humanize.FormatUint(x.Overdraft),
			fmt.Sprintf("%.1f", float64(x.SeatSeconds)/secondsPerHour),
		}
		rows = append(rows, row[:len(titles)])
	}
	if len(rows) > 0 {
		p.Line("")
		p.Table(titles, rows)
	}
	for _, name := range slices.Sorted(maps.Keys(lines)) {
		if x := lines[name]; x.PeakUnits > 0 {
			p.Line("The seats of %s used a peak of %s, and %.1f unit hours.",
				name, humanize.Plural(x.PeakUnits, "unit"), float64(x.UnitSeconds)/secondsPerHour)
		}
	}
}
