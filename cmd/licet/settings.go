package main

import (
	"context"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/noun"
)

// setting is one of the replicated settings.
type setting struct {
	name, meaning string
	value         func(*apiv1.Settings) uint64
	change        func(*apiv1.SettingsChange) **uint64
}

var settings = []setting{
	{
		"request_ttl_seconds", "how long the cluster remembers the outcome of a request",
		func(x *apiv1.Settings) uint64 { return x.RequestTTLSeconds }, func(x *apiv1.SettingsChange) **uint64 { return &x.RequestTTLSeconds },
	},
	{
		"request_limit", "the most outcomes that the cluster remembers",
		func(x *apiv1.Settings) uint64 { return x.RequestLimit }, func(x *apiv1.SettingsChange) **uint64 { return &x.RequestLimit },
	},
	{
		"request_bytes", "the most bytes of outcomes that the cluster remembers",
		func(x *apiv1.Settings) uint64 { return x.RequestBytes }, func(x *apiv1.SettingsChange) **uint64 { return &x.RequestBytes },
	},
	{
		"usage_hours", "how many hours of usage the cluster keeps",
		func(x *apiv1.Settings) uint64 { return x.UsageHours }, func(x *apiv1.SettingsChange) **uint64 { return &x.UsageHours },
	},
	{
		"usage_limit", "the most rows of usage that the cluster keeps",
		func(x *apiv1.Settings) uint64 { return x.UsageLimit }, func(x *apiv1.SettingsChange) **uint64 { return &x.UsageLimit },
	},
	{
		"warn_percent", "the cluster sends a notice when this share of an area or pool is in use",
		func(x *apiv1.Settings) uint64 { return x.WarnPercent }, func(x *apiv1.SettingsChange) **uint64 { return &x.WarnPercent },
	},
	{
		"alarm_percent", "the cluster sends a second notice at this share",
		func(x *apiv1.Settings) uint64 { return x.AlarmPercent }, func(x *apiv1.SettingsChange) **uint64 { return &x.AlarmPercent },
	},
	{
		"offline_hours", "how long an application with accounts works without the cluster",
		func(x *apiv1.Settings) uint64 { return x.OfflineHours }, func(x *apiv1.SettingsChange) **uint64 { return &x.OfflineHours },
	},
	{
		"retention_days", "all nodes delete history after so many days; 36500 is never",
		func(x *apiv1.Settings) uint64 { return x.RetentionDays }, func(x *apiv1.SettingsChange) **uint64 { return &x.RetentionDays },
	},
	{
		"pseudonym_days", "reports show pseudonyms after so many days; 0 is always, 36500 is never",
		func(x *apiv1.Settings) uint64 { return x.PseudonymDays }, func(x *apiv1.SettingsChange) **uint64 { return &x.PseudonymDays },
	},
}

// operatorAddress is the one setting that is no number.
const operatorAddress = "operator_address"

func settingsNames() string {
	var names []string
	for _, x := range settings {
		names = append(names, x.name)
	}
	return strings.Join(append(names, operatorAddress), ", ")
}

func settingsHelp() string {
	var text strings.Builder
	for _, x := range settings {
		text.WriteString("\n  " + x.name + ": " + x.meaning)
	}
	return text.String() + "\n  " + operatorAddress + ": address for notices that concern no contract, such as a lost node; empty: nobody"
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
		if name == operatorAddress {
			if value != "" {
				if err := signed.CheckEmail(name, value); err != nil {
					return s.usagef("%v", err)
				}
			}
			wanted.OperatorAddress = &value
			continue
		}
		at := slices.IndexFunc(settings, func(x setting) bool { return x.name == name })
		if at < 0 {
			return s.usagef("there is no setting %.60q; the settings are %s", name, settingsNames())
		}
		field := settings[at].change(&wanted)
		if *field != nil {
			return s.usagef("%s is given twice", name)
		}
		n, err := whole(value, 0, maxExact)
		if err != nil {
			return s.usagef("%s: %v", name, err)
		}
		*field = &n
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
	for _, setting := range settings {
		rows = append(rows, []string{setting.name, noun.Number(setting.value(&x))})
	}
	rows = append(rows, []string{operatorAddress, x.OperatorAddress})
	p.table([]string{"SETTING", "VALUE"}, rows)
}
