package main

import (
	"context"
	"strings"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/noun"
)

func settingsHelp() (text string) {
	for _, x := range noun.SettingsChangeFields {
		text += "\n  " + x.Name + ": " + x.Flag
	}
	return text
}

func settingsNames() (names []string) {
	for _, x := range noun.SettingsChangeFields {
		names = append(names, x.Name)
	}
	return names
}

func settingsCommand(streams Streams) *cli.Command {
	return group("settings", "settings of the whole cluster",
		verb{name: "show", usage: "show the settings of the cluster", flags: viewFlags(), run: settingsShow}.command(streams),
		verb{
			name: "set", usage: "change settings of the cluster", args: []string{"NAME=VALUE..."}, flags: writeFlags(), run: settingsSet,
			about: "The settings are:" + settingsHelp(),
		}.command(streams),
	)
}

func settingsShow(s *session) error {
	a, err := read(s, func(c *client.Client, o []client.ReadOption) (*client.Answer[apiv1.Settings], error) {
		return c.Settings(s.context(), o...)
	})
	if err != nil {
		return err
	}
	return printAnswer(s, a, showSettings)
}

func settingsSet(s *session) error {
	var wanted apiv1.SettingsChange
	for _, text := range s.args {
		name, value, ok := strings.Cut(text, "=")
		if !ok {
			return s.usagef("%.60q is not of the form NAME=VALUE", text)
		}
		field := noun.SettingsChangeFields.Named(name)
		if field == nil {
			return s.usagef("there is no setting %.60q; the settings are %s", name, strings.Join(settingsNames(), ", "))
		}
		if !field.In(&wanted).IsNil() {
			return s.usagef("%s is given twice", name)
		}
		parsed, err := field.Parse(name, value)
		if err != nil {
			return s.usagef("%v", err)
		}
		field.Set(&wanted, parsed)
	}
	a, err := change(s, func(ctx context.Context, c *client.Client) (*client.Answer[apiv1.Settings], error) {
		return c.UpdateSettings(ctx, wanted)
	})
	if err != nil {
		return err
	}
	return printAnswer(s, a, showSettings)
}

func showSettings(p *page, x apiv1.Settings) {
	if x.RetentionDays == 0 {
		// An older node knows neither.
		x.RetentionDays, x.PseudonymDays = fsm.ForEver, fsm.ForEver
	}
	var rows [][]string
	for _, field := range noun.SettingsChangeFields {
		rows = append(rows, []string{field.Name, noun.Text(field.Get(&x))})
	}
	p.table([]string{"SETTING", "VALUE"}, rows)
}
