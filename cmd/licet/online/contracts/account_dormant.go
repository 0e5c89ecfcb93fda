package contracts

import (
	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
)

// accountDormant is `licet account dormant`.
func accountDormant() *cli.Command {
	instanceArg := []string{"INSTANCE"}
	days := func() cli.Flag { return command.StringFlag("days", "`N` whole days (UTC) without a login") }
	return command.Group("dormant", "find and block users who have not logged in for a long time",
		command.Verb{
			Name: "list", Usage: "list the active users who have not logged in for N days", Args: instanceArg,
			Flags: command.ViewFlags(days()), Run: command.WithArg(readSerial, dormantList),
			About: "The days count from the user's last login, or from when they got their seat if that was later.\n" +
				"licet knows only about the logins that the application checks with it.",
		}.Command(),
		command.Verb{
			Name: "block", Usage: "block the dormant users, which frees their seats", Args: instanceArg,
			Flags: command.WriteFlags(days()), Run: command.WithArg(readSerial, dormantBlock),
			About: "A dormant user gets a seat again at their next login, if one is free. A directory sync doesn't\n" +
				"unblock them. licet sends a notification to the contract's contact address.",
		}.Command(),
		command.Verb{
			Name: "rule", Usage: "block dormant users now, and then automatically every night", Args: instanceArg,
			Run:   dormantRule,
			Flags: command.ReplaceFlags(days(), command.BoolFlag("off", "remove the rule")),
			About: "With --dry-run, the command lists the users it would block today. The rule blocks nobody until\n" +
				"the application has checked at least one login with licet. `licet instance show` shows the\n" +
				"current rule.",
		}.Command(),
		command.Verb{
			Name: "exempt", Usage: "never block a user as dormant, such as a service account or somebody on leave",
			Args: []string{"INSTANCE", "NAME"}, Run: command.WithArg(readSerial, dormantExempt),
			Flags: command.ReplaceFlags(
				command.StringFlag("until", "`TIME` when the exemption expires, "+
					command.ExpiryExamples+" (default: never)"),
				command.BoolFlag("off", "end the exemption now")),
			About: "If the user is dormant now, they get a seat again if one is free. When the exemption ends,\n" +
				"their days without a login are counted from zero.",
		}.Command(),
	)
}

func readDormantDays(s *command.Session) (uint32, error) {
	if !s.IsSet("days") {
		return 0, s.Usagef("--days is missing; " +
			"it sets the number of days without a login after which a user is dormant")
	}
	return s.ScaledFlag("days", noun.InDays, 1, accounts.MaxDormantDays)
}

func dormantList(s *command.Session, serial uint64) error {
	days, err := readDormantDays(s)
	if err != nil {
		return err
	}
	return printAccounts(s, serial, client.DormantFor(days))
}

func dormantBlock(s *command.Session, serial uint64) error {
	days, err := readDormantDays(s)
	if err != nil {
		return err
	}
	return s.Change2((*client.Client).BlockDormant, serial, days).Print(showDormant)
}

func dormantRule(s *command.Session) error {
	if s.Bool("off") && s.IsSet("days") {
		return s.Usagef("--off removes the rule, so omit --days")
	}
	serial, err := readSerial(s)
	if err != nil {
		return err
	}
	if s.Bool("off") {
		return s.Change1((*client.Client).RemoveDormancyRule, serial).Print(func(p *command.Page, _ struct{}) {
			p.Line("Instance %d has no rule for dormant users. "+
				"Users who are already blocked stay blocked until their next login.", serial)
		})
	}
	days, err := readDormantDays(s)
	if err != nil {
		return err
	}
	request := s.Change2((*client.Client).SetDormancyRule, serial, days)
	return request.Print(func(p *command.Page, x apiv1.DormantAccounts) {
		p.Line("Instance %d blocks users after %s without a login.", serial, humanize.Plural(days, "day"))
		showDormant(p, x)
	})
}

func dormantExempt(s *command.Session, serial uint64) error {
	if s.IsSet("until") && s.Bool("off") {
		return s.Usagef("--off ends the exemption now, so omit --until")
	}
	until, err := s.ParseIfSet("until", s.Expiry)
	if err != nil {
		return err
	}
	return updateAccount(s, serial, s.Args[1], apiv1.AccountChange{Exempt: new(!s.Bool("off")), ExemptUntil: until})
}

func showDormant(p *command.Page, dormant apiv1.DormantAccounts) {
	p.Fields("blocked as dormant", dormant.Total)
	if warning := noun.DormancyWarning(dormant); warning != "" {
		p.Line("\nWarning: %s", warning)
	}
	if dormant.Total == 0 {
		return
	}
	rows := make([][]any, len(dormant.Accounts))
	for i, name := range dormant.Accounts {
		rows[i] = []any{name}
	}
	p.Line("")
	p.Table([]string{"ACCOUNT"}, rows)
	if more := dormant.Total - uint64(len(dormant.Accounts)); more > 0 {
		p.Line("and %d more", more)
	}
}
