package history

import (
	"github.com/urfave/cli/v2"

	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/internal/display/reportnoun"
	reports "github.com/licet/licet/internal/report"
)

// screenSessions is how many sessions a terminal shows.
const screenSessions = 20

func sessionsCommand() *cli.Command {
	return command.Verb{
		Name:  "sessions",
		Usage: "list each session of a period and the monthly peaks, for a vendor's audit",
		Empty: command.Empty{Items: "sessions"},
		Run:   reportAction("sessions", reportSessions),
		Flags: reportFlags(namesFlag()),
		About: "A session can start before the period, and has no END if it was still open afterwards. HOURS counts\n" +
			"only the part within the period. CSV and a pipe get the sessions without the peaks.",
	}.Command()
}

func reportSessions(s *command.Session, _ reports.Question, report *reports.Answer) error {
	value := map[string]any{"until": report.Until, "sessions": report.Sessions, "points": report.Points}
	return printPage(s, report, value, func(p *command.Page) {
		notes, tables := reportnoun.AuditSheets(report)
		switch {
		case p.Workbook:
			p.AddSheets(notes, tables...)
		case p.Spreadsheet:
			p.AddSheets(nil, tables[0])
		case p.AtTerminal() && len(report.Sessions) > screenSessions:
			p.Table(reportnoun.Sessions(report).List(report.Sessions[len(report.Sessions)-screenSessions:]))
			p.Gap()
			p.Line("These are the last %d of %d sessions. A file has them all: add -o sessions.xlsx.",
				screenSessions, len(report.Sessions))
		default:
			p.Table(reportnoun.Sessions(report).List(report.Sessions))
		}
		if p.AtTerminal() {
			p.Gap()
			p.Table(reportnoun.MonthlyPeaks.List(report.Points))
		}
	})
}

func namedUsersCommand() *cli.Command {
	return command.Verb{
		Name:  "named-users",
		Usage: "show how many named-user licenses to renew, for each area of each contract",
		Empty: command.Empty{Items: "contracts with named users"},
		Run:   reportAction("named-users", reportNamedUsers),
		Flags: command.ReadFlags(
			command.StringFlag("vendor", "only the contracts of `VENDOR`"),
			command.StringFlag("contract", "only `CONTRACT`, even if it has ended or not yet started"),
		),
		About: "NEEDED counts the users who are active or waiting today. Add any growth that you expect, and block\n" +
			"dormant users first to need fewer. PEAK covers the last 12 months.",
	}.Command()
}

func reportNamedUsers(s *command.Session, query reports.Question, report *reports.Answer) error {
	if query.Contract != "" && len(report.NamedUsers) == 0 {
		return command.Failf(command.ExitNotFound, "`licet report named-users` lists the contracts.",
			"the report found no named users of contract %s", query.Contract)
	}
	value := map[string]any{"until": report.Until, "named_users": append([]reports.NamedUsers{}, report.NamedUsers...)}
	return printReport(s, report, value, reportnoun.NamedUsers, report.NamedUsers)
}
