package admin

import (
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
)

// Settings is `licet settings`.
func Settings() *cli.Command {
	about := "The settings are:"
	for _, x := range noun.SettingsChangeFields {
		about += "\n  " + x.Name + ": " + x.Flag
	}
	return command.Group("settings", "change the cluster's settings, prices, webhooks and notifications",
		command.Verb{
			Name:  "show",
			Usage: "list the settings of the cluster",
			Flags: command.ViewFlags(),
			Run:   settingsShow,
		}.Command(),
		command.Verb{
			Name:  "set",
			Usage: "change settings of the cluster",
			Args:  []string{"NAME=VALUE..."},
			Flags: command.ReplaceFlags(command.DeleteHistoryFlag(),
				command.AppliesFromFlag("the departments or the currency")),
			Run:   settingsSet,
			About: about,
		}.Command(),
	)
}

func settingsShow(s *command.Session) error {
	answer, err := s.Query((*client.Client).Settings).Send()
	if err != nil {
		return err
	}
	return s.PrintAnswer(answer, func(p *command.Page, settings apiv1.Settings) {
		showSettings(p, settings)
		if answer.Revision != 0 {
			p.Line("\nThe settings are at revision %d.", answer.Revision)
		}
		noteScheduledSettings(s)
	})
}

// noteScheduledSettings says which of the latest values, which the settings show, don't apply yet.
func noteScheduledSettings(s *command.Session) {
	prices, err := s.Query((*client.Client).Prices).Send()
	if err != nil {
		return // a token may read the settings, but no prices
	}
	for _, x := range prices.Value.History {
		if x.Setting != "price" && x.Until == nil && x.From != nil && x.From.After(s.Now()) {
			s.Note("this value of %s applies only from %s; `licet settings price list --history` shows today's",
				x.Setting, humanize.FormatTime(*x.From))
		}
	}
}

func settingsSet(s *command.Session) error {
	var change apiv1.SettingsChange
	for _, text := range s.Args {
		name, value, ok := strings.Cut(text, "=")
		if !ok {
			return s.Usagef("%.60q is not of the form NAME=VALUE", text)
		}
		field := noun.SettingsChangeFields.Named(name)
		if field == nil {
			var names []string
			for _, x := range noun.SettingsChangeFields {
				names = append(names, x.Name)
			}
			return s.Usagef("there is no setting %.60q; the settings are %s", name, strings.Join(names, ", "))
		}
		if !field.ValueIn(&change).IsNil() {
			return s.Usagef("%s is given twice", name)
		}
		parsed, err := field.Parse(name, value)
		if err != nil {
			return s.Usagef("%v", err)
		}
		field.Set(&change, parsed)
	}
	from, err := s.AppliesFrom()
	if err != nil {
		return err
	}
	return updateSettings(s, change, from)
}

func updateSettings(s *command.Session, change apiv1.SettingsChange, from *time.Time) error {
	before, err := s.Query((*client.Client).Settings).BeforeUpdate()
	if err != nil {
		return err
	}
	request := s.Change1((*client.Client).UpdateSettings, change)
	if from != nil {
		request = s.Change2((*client.Client).UpdateSettingsFrom, change, *from)
	} else if s.Bool("delete-history") {
		request = s.Change1((*client.Client).UpdateSettingsAndDeleteHistory, change)
	}
	show := command.BriefOrDetailed(func(p *command.Page, settings apiv1.Settings) {
		settings.Warnings = nil
		changes := noun.Changes(before, settings)
		if from != nil {
			changes = append(changes, noun.Changes(map[string]any{}, map[string]any{"applies_from": from})...)
		}
		p.ConfirmUpdate("the cluster", changes)
	}, showSettings)
	return request.Print(func(p *command.Page, settings apiv1.Settings) {
		show(p, settings)
		if settings.Warnings != nil {
			s.PrintWarnings(*settings.Warnings)
		}
	})
}

func showSettings(p *command.Page, settings apiv1.Settings) {
	var rows [][]any
	for _, field := range noun.SettingsChangeFields {
		rows = append(rows, []any{field.Name, field.Cell(&settings)})
	}
	p.Table([]string{"SETTING", "VALUE"}, rows)
}

func setClockVerb() command.Verb {
	return command.Verb{
		Name: "set-clock", Usage: "set the cluster's time back to the clocks of its nodes", Run: setClock,
		Flags: command.WriteFlags(
			command.BoolFlag("forward",
				"accept node clocks that have jumped ahead, even though contracts expire as a result")),
		About: "Correct the nodes' clocks first. Contracts and pools that expired only because of the wrong time\n" +
			"become active again.\n" +
			"Setting the time back is recorded in the audit trail, and appears in the vendor's signed usage\n" +
			"report.\n" +
			"Use --forward if a contract really did expire while the cluster was switched off.",
	}
}

func setClock(s *command.Session) error {
	request := s.Change1((*client.Client).SetClusterTime, apiv1.ClockChange{Forward: s.Bool("forward")})
	return request.Print(func(p *command.Page, result apiv1.ClockSet) {
		direction := "back"
		unchanged := "is not ahead of its nodes' clocks"
		contracts := "are active again"
		if s.Bool("forward") {
			direction = "forward"
			unchanged = "is not behind its nodes' clocks"
			contracts = "expire, or move to their next revision"
		}
		if result.From.Equal(result.To) {
			p.Line("The cluster's time %s, so it was not changed. `licet status` shows whether it is correct.",
				unchanged)
			return
		}
		p.Line("The cluster's time moves %s from %s to %s.", direction, humanize.FormatTime(result.From),
			humanize.FormatTime(result.To))
		if len(result.Contracts) > 0 {
			p.SafeLine("These contracts %s: %s.", contracts, strings.Join(result.Contracts, ", "))
		}
		if result.Borrows > 0 {
			p.Line("The wrong date remains on %s. Have each one returned and borrowed again; "+
				"`licet lease list` shows them.", humanize.Plural(result.Borrows, "borrowed seat"))
		}
	})
}
