package history

import (
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/admin/reportview"
	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/display/reportnoun"
	"github.com/licet/licet/internal/humanize"
	reports "github.com/licet/licet/internal/report"
	"github.com/licet/licet/internal/report/recommend"
	"github.com/licet/licet/internal/report/stats"
)

func recommendCommand() *cli.Command {
	flags := reportFlags(
		command.BoolFlag("details", "give all reasons for each product, as the output into a pipe does"),
		command.BoolFlag("curve", "list the simulated results for each pool and number of seats"),
		command.StringFlag("html",
			"save the console's renewal page to `FILE` instead, with charts and named users, ready to print"),
		command.StringFlag("contract", "with --html: only the products and named users of `CONTRACT`"))
	return command.Verb{
		Name:  "recommend",
		Usage: "recommend for a renewal whether to buy seats, move them or give them up",
		Empty: noUsage,
		Run:   recommendSeats,
		Flags: withoutFlags(flags, "pool", "zone"), // it covers all pools of a product, and is the same for everybody
		About: "The recommendation covers all pools of a product over the last 12 months, and needs three weeks of data.\n" +
			"licet simulates each pool as `licet report what-if` does, and recommends the fewest seats that meet the\n" +
			"target in the settings missed_per_thousand and job_wait_minutes, both overall and in the last 13 weeks.\n" +
			"It recommends more seats only if there was a shortage on at least three days, and moves seats only\n" +
			"within a contract. To see costs and savings, record prices with `licet settings price`.",
	}.Command()
}

func recommendSeats(s *command.Session) error {
	switch {
	case s.IsSet("html"):
		return saveRenewalPage(s)
	case s.IsSet("contract"):
		return s.Usagef("--contract requires --html; use --vendor or --product instead")
	}
	return reportAction("verdict", reportRecommendations)(s)
}

func saveRenewalPage(s *command.Session) error {
	for _, flag := range []string{"product", "from", "to", "dir", "file", "details", "curve", "stale", "min-index"} {
		if s.IsSet(flag) {
			return s.Usagef("--%s can't be used with --html, which takes only --vendor, --contract and --server", flag)
		}
	}
	file := s.String("html")
	if file == "" || !slices.Contains([]string{".html", ".htm", ""}, strings.ToLower(filepath.Ext(file))) {
		return s.Usagef("--html: %.60q must end in .html; a browser can save that as PDF", file)
	}
	c, err := s.Client()
	if err != nil {
		return err
	}
	scope := reportview.RenewalSelection{
		Vendor:   s.String("vendor"),
		Contract: s.String("contract"),
		Server:   s.String("server"),
	}
	page, err := reportview.Renewal(s.Ctx(), c, scope)
	if errors.Is(err, reportview.ErrNoProducts) {
		next := "`licet contract list` shows the contracts and their vendors."
		if scope.Server != "" {
			next = "`licet pool list` shows the monitored pools, whose names begin with their server's."
		}
		return command.Failf(command.ExitNotFound, next, "%v", err)
	}
	if err != nil {
		return err
	}
	if err := s.Save(file, page, command.PublicMode); err != nil {
		return err
	}
	return s.PrintValue(map[string]any{"file": file}, func(p *command.Page) {
		p.SafeLine("Saved the renewal page to %s. Open it in a browser to print it.", file)
	})
}

func weekCommand() *cli.Command {
	return command.Verb{
		Name:  "week",
		Usage: "show seat usage by weekday and hour",
		Empty: noUsage,
		Run:   reportAction("week", reportWeek),
		Flags: reportFlags(),
		About: "A terminal gets a heat map of the average number of seats in use, and -o wide or a pipe gets the\n" +
			"numbers. A star marks hours in which checkouts were denied. JSON, CSV and\n" +
			"workbooks also have the peak and the number of denials.",
	}.Command()
}

func seatHoursCommand() *cli.Command {
	return command.Verb{
		Name:  "seat-hours",
		Usage: "show who used seats for how long, for chargeback, or how much reservations were used",
		Empty: noUsage,
		Run:   reportAction("seat-hours", reportSeatHours),
		Flags: reportFlags(
			command.StringFlag("by",
				"one row for each product and `UNIT`: site, group, department, user, cost-centre or reservation "+
					"(default: site, or with --month, department)"),
			command.StringFlag("month",
				"the charges of `MONTH` in UTC, such as 2026-12 or last-month, with rates and totals"),
			namesFlag(),
		),
		About: "Offered and lingering seats count as in use. Groups are those of the access rules. A seat is split\n" +
			"evenly among the people who share it at the time, and among each person's groups. PERCENT is the\n" +
			"share of the product's seat hours. If the product has a price, AMOUNT divides the cost of the seats\n" +
			"that were bought, and the row (unused) has the rest. --by reservation shows how much of each\n" +
			"reservation was used. --by department counts only the groups in the setting `departments`.",
	}.Command()
}

// reportRecommendations prints a row or a paragraph for each product, and then the total effect.
// Spreadsheets and --curve get a table instead. The JSON output calls the recommendations verdicts.
func reportRecommendations(s *command.Session, _ reports.Question, report *reports.Answer) error {
	value := map[string]any{"until": report.Until, "verdicts": report.Recommendations}
	return printPage(s, report, value, func(p *command.Page) {
		if s.Bool("curve") {
			p.Table(reportnoun.Curves(report.Recommendations))
			return
		}
		if p.Spreadsheet || len(report.Recommendations) == 0 {
			p.Table(reportnoun.Recommendations.List(report.Recommendations))
			return
		}
		shown, omitted := selectRecommendations(report.Recommendations)
		brief := (p.Short || p.Wide) && !s.Bool("details")
		if brief {
			p.Table(reportnoun.Order.List(shown))
		} else {
			printRecommendationParagraphs(p, shown)
		}
		if len(omitted) > 0 {
			p.SafeLine("\nNo decision is due for %s: %s. Use --product to see one, or -o csv for all.",
				humanize.Plural(len(omitted), "monitored feature"), humanize.AbbreviateList(omitted))
		}
		printTotalAndTarget(p, report.Recommendations)
		if brief {
			p.Line("Add --details for all reasons and the next steps.")
		}
	})
}

// printRecommendationParagraphs prints each product's recommendation, and its details with one sentence per line.
func printRecommendationParagraphs(p *command.Page, list []recommend.Recommendation) {
	for i, recommendation := range list {
		if i > 0 {
			p.Line("")
		}
		p.SafeLine("%s: %s", reportnoun.ProductName(recommendation), recommendation.Sentence)
		if len(recommendation.Moves) > 0 {
			p.SafeLine("  Move %s.", reportnoun.Moves(recommendation.Moves))
		}
		for _, sentence := range reportnoun.PoolSentences(recommendation) {
			p.Line("  %s", strings.ReplaceAll(command.Sanitise(sentence), ". ", ".\n    "))
		}
		reasons := strings.ReplaceAll(command.Sanitise(recommendation.Why), ". ", ".\n  ")
		p.Line("  Certainty: %s. %s", command.Sanitise(recommendation.Certainty), reasons)
	}
}

// printTotalAndTarget prints what all recommendations cost or save together. If any has details about its pools, it
// also explains the target that the pools should meet.
func printTotalAndTarget(p *command.Page, all []recommend.Recommendation) {
	total := reportnoun.TotalOf(all...)
	if len(all) > 1 && total.Effect() != "" {
		sum := "In total, following these recommendations " + total.Effect() + " a year."
		p.SafeLine("\n%s", humanize.JoinNonEmpty(" ", sum, total.Parts()))
	}
	hasPoolDetails := func(recommendation recommend.Recommendation) bool {
		return len(reportnoun.PoolSentences(recommendation)) > 0
	}
	if i := slices.IndexFunc(all, hasPoolDetails); i >= 0 {
		p.Line("\n%s", reportnoun.DescribeTarget(all[i].Target))
	}
}

// selectRecommendations shortens a long list and sorts it by urgency. Another license server that licet monitors can
// have very many products, which it calls features. Those that need no decision are only named, in omitted.
func selectRecommendations(all []recommend.Recommendation) (shown []recommend.Recommendation, omitted []string) {
	const maxFullList = 15
	if len(all) <= maxFullList {
		return all, nil
	}
	isServedByLicet := func(pool recommend.PoolResult) bool { return !pool.Monitored }
	for _, recommendation := range all {
		if recommendation.NeedsDecision() || slices.ContainsFunc(recommendation.Pools, isServedByLicet) {
			shown = append(shown, recommendation)
		} else {
			omitted = append(omitted, recommendation.Product)
		}
	}
	slices.SortStableFunc(shown, func(a, b recommend.Recommendation) int { return recommend.ByUrgency(&a, &b) })
	return shown, omitted
}

func reportWeek(s *command.Session, query reports.Question, report *reports.Answer) error {
	zone := humanize.ZoneName(report.Until.In(query.Zone))
	return printPage(s, report, map[string]any{
		"zone":  zone,
		"until": report.Until,
		"week":  report.Week,
	}, func(p *command.Page) {
		switch {
		case p.Spreadsheet:
			p.Table(reportnoun.WeekHours.List(report.Week))
		case p.AtTerminal() && !slices.ContainsFunc(report.Week, func(x stats.WeekHour) bool { return x.Peak > 0 }):
			p.Table(nil, nil) // says that there is nothing
		case p.AtTerminal() && !p.Wide:
			showHeatMap(p, report, zone)
		default:
			p.Table(reportnoun.WeekGrid(report.Week))
			if p.AtTerminal() {
				p.Line("\nThe hours are in %s, and * marks those in which checkouts were denied.", zone)
			}
		}
	})
}

// applyMonthFlag makes the report cover the month in --month, by department unless --by is set.
func applyMonthFlag(s *command.Session, query *reports.Question) (err error) {
	if s.IsSet("from") || s.IsSet("to") || s.IsSet("zone") || query.GroupBy == "reservation" {
		return s.Usagef("--month can't be combined with --from, --to, --zone or --by reservation")
	}
	if !s.IsSet("by") {
		query.GroupBy = "department"
	}
	query.From, err = s.Month("month")
	query.To = query.From.AddDate(0, 1, 0)
	return err
}

func reportSeatHours(s *command.Session, query reports.Question, report *reports.Answer) error {
	value := map[string]any{"by": query.GroupBy, "until": report.Until, "charges": report.Charges}
	if len(report.Costs) > 0 {
		value["costs"] = report.Costs
	}
	if len(report.Totals) > 0 {
		value["totals"] = report.Totals
	}
	if s.AtTerminal() && len(report.Charges)+len(report.Costs) > 0 {
		return printPage(s, report, value, func(p *command.Page) { showCharges(p, query.GroupBy, report) })
	}
	if s.IsSet("month") {
		return printPage(s, report, value, func(p *command.Page) {
			switch {
			case p.Workbook:
				notes := reportnoun.ExplainCharges(query.GroupBy)
				p.AddSheets(notes, reportnoun.StatementSheet(query.From, query.GroupBy, report))
			case p.Spreadsheet:
				p.Table(reportnoun.StatementCSV(query.From, query.GroupBy, report))
			default:
				p.Table(reportnoun.Statement(query.From, query.GroupBy, report))
			}
		})
	}
	columns := reportnoun.Charges(query.GroupBy, report.Currency)
	return printReport(s, report, value, columns, reportnoun.ChargesWithUnused(report))
}

// Price is `licet settings price`.
func Price() *cli.Command {
	return command.Group("price", "record seat prices, so that reports can show costs",
		command.Verb{
			Name: "list", Usage: "list the prices", Run: priceList,
			Flags: command.ReadFlags(
				command.BoolFlag("history", "list the prices, currencies and departments of all times")),
			Empty: command.Empty{
				Items: "prices",
				Next:  "Record one with `licet settings price set PRODUCT PRICE`.",
			},
		}.Command(),
		command.Verb{
			Name:  "set",
			Usage: "set the yearly price of a seat of a product",
			Args:  []string{"PRODUCT", "PRICE"},
			Run:   priceSet,
			Flags: command.WriteFlags(
				command.StringFlag("vendor", "the product of `VENDOR`, if several vendors use that name"),
				command.AppliesFromFlag("the price"),
			),
			About: "PRICE is a number such as 4200 or 4200.50, in the currency of the setting `currency`. 0 removes the price.\n" +
				"Earlier charges stay as they are, but a product's first price also covers the past.\n" +
				"If products cost units, set the price of one unit on the product that provides the units.",
		}.Command(),
	)
}

func priceList(s *command.Session) error {
	return s.Query((*client.Client).Prices).Print(func(p *command.Page, x apiv1.PriceList) {
		if s.Bool("history") {
			p.Table(reportnoun.BillingTerms.List(x.History))
			return
		}
		p.Table(reportnoun.Prices.List(x.Prices))
	})
}

func priceSet(s *command.Session) error {
	if err := signed.CheckName("PRODUCT", s.Args[0]); err != nil {
		return s.Usagef("%v", err)
	}
	cents, err := reportnoun.ParseCents(s.Args[1])
	if err != nil {
		return s.Usagef("PRICE: %v", err)
	}
	from, err := s.AppliesFrom()
	if err != nil {
		return err
	}
	before, err := s.Query((*client.Client).Prices).BeforeUpdate()
	if err != nil {
		return err
	}
	change := apiv1.PriceChange{Vendor: s.String("vendor"), Cents: cents, From: from}
	request := s.Change2((*client.Client).PutPrice, s.Args[0], change)
	return request.Print(func(p *command.Page, price apiv1.Price) {
		if price.Warnings != nil {
			defer s.PrintWarnings(*price.Warnings)
		}
		if !p.Brief {
			p.Table(reportnoun.Prices.List([]apiv1.Price{price}))
			return
		}
		var old apiv1.Price
		for _, previous := range before.Prices {
			if previous.Product == price.Product && previous.Vendor == price.Vendor {
				old = previous
			}
		}
		p.ConfirmUpdate("product "+price.Product, noun.Changes(priceFields(old), priceFields(price)))
	})
}

func priceFields(price apiv1.Price) map[string]any {
	fields := map[string]any{}
	if price.Cents != 0 {
		fields["price"] = fmt.Sprintf("%d.%02d %s", price.Cents/100, price.Cents%100, price.Currency)
	}
	if price.From != nil {
		fields["applies_from"] = price.From
	}
	return fields
}
