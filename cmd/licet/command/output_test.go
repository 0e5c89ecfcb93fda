package command_test

import (
	"strings"
	"testing"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/command/commandtest"
	"github.com/licet/licet/internal/display/noun"
)

// Scripts parse the released headings, keys and states, so only the short and the wide form show the current ones.
func TestPipesKeepReleasedNames(t *testing.T) {
	column := func(heading noun.Heading, value string) noun.Column[int] {
		return noun.Column[int]{Heading: heading, Value: func(int) any { return value }}
	}
	columns := noun.Table[int]{
		column(noun.Heading{Name: "pool"}, "cad"),
		column(noun.Heading{Name: "host", Plain: "client"}, "ws-1"),
		column(noun.Heading{Plain: "state"}, "outside"),
		column(noun.Heading{Name: "state", Plain: noun.Hidden}, "external"),
	}
	list := func(s *command.Session) error {
		return s.PrintValue(nil, func(p *command.Page) {
			p.PrintList(columns, []int{1})
			p.Fields("client|host", "ws-1", "groups|", "believed", "|groups sent by clients", "trusted")
		})
	}
	run := commandtest.CommandRunner(func() *cli.Command {
		return command.Group("lease", "", command.Verb{Name: "list", Run: list}.Command())
	})
	const released = "POOL CLIENT STATE cad ws-1 outside client ws-1 groups believed"
	const current = "POOL HOST STATE cad ws-1 external host ws-1 groups sent by clients trusted"
	for form, want := range map[string]string{
		"": released, "table": released, "csv": "POOL,CLIENT,STATE cad,ws-1,outside", "short": current, "wide": current,
	} {
		got := run(t, []string{"LICET_OUTPUT=" + form}, "lease", "list")
		if got.Code != command.ExitOK || strings.Join(strings.Fields(got.Out), " ") != want {
			t.Errorf("form %q: %+v, want %q", form, got, want)
		}
	}
}
