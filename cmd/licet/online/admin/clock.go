package admin

import (
	"context"
	"strings"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/internal/humanize"
)

func setClockVerb() command.Verb {
	return command.Verb{
		Name: "set-clock", Usage: "set the cluster's time back to the clocks of its nodes", Run: setClock,
		Flags: command.WriteFlags(&cli.BoolFlag{
			Name:  "forward",
			Usage: "accept node clocks that have jumped ahead, even though contracts expire as a result",
		}),
		About: "Correct the nodes' clocks first. Contracts and pools that expired only because of the wrong time\n" +
			"become active again.\n" +
			"Setting the time back is recorded in the audit trail, and appears in the vendor's signed usage\n" +
			"report.\n" +
			"Use --forward if a contract really did expire while the cluster was switched off.",
	}
}

// setClock corrects the cluster's time after the nodes' clocks were wrong, and lists what the correction affects.
func setClock(s *command.Session) error {
	send := func(ctx context.Context, c *client.Client) (*client.Answer[apiv1.ClockSet], error) {
		return c.SetClusterTime(ctx, apiv1.ClockChange{Forward: s.Bool("forward")})
	}
	return command.ChangeAndPrint(s, send, func(p *command.Page, result apiv1.ClockSet) {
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
			p.Line("These contracts %s: %s.", contracts, command.Sanitise(strings.Join(result.Contracts, ", ")))
		}
		if result.Borrows > 0 {
			p.Line("The wrong date remains on %s. Have each one returned and borrowed again; "+
				"`licet lease list` shows them.", humanize.Plural(result.Borrows, "borrowed seat"))
		}
	})
}
