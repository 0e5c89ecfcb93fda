package seats

import (
	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/internal/display/noun"
)

// maxDenials limits the length of the list.
const maxDenials = 1000

// Denials is `licet denials`.
func Denials() *cli.Command {
	return command.Verb{
		Name: "denials", Usage: "list who was denied a seat in the last 24 hours, and why", Run: denialList,
		BriefInPipes: true,
		Flags: command.ViewFlags(
			&cli.StringFlag{Name: "pool", Usage: "show only the denials in `POOL`"},
			&cli.BoolFlag{Name: "unserved", Usage: "show only people who still need a seat"}),
		About: "`licet report denials` has statistics for longer periods. To be notified when seats run out, run\n" +
			"`licet settings webhook create NAME URL --kinds seats_denied`.",
	}.Command()
}

func denialList(s *command.Session) error {
	query := client.DenialQuery{Pool: s.String("pool"), Unserved: s.Bool("unserved"), Limit: maxDenials}
	read := func(c *client.Client, o []client.ReadOption) (*client.Answer[apiv1.DenialList], error) {
		return c.Denials(s.Ctx(), query, o...)
	}
	return command.ReadAndPrint(s, read, func(p *command.Page, list apiv1.DenialList) {
		command.PrintList(p, noun.DenialColumns, list.Denials)
		if note := noun.MissingDenialsNote(list); note != "" {
			s.Note("%s", note)
		}
	})
}
