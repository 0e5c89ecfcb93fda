package health

import (
	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/health"
)

// Members is `licet cluster members`.
func Members() *cli.Command {
	return command.Verb{
		Name:  "members",
		Usage: "list the members of the cluster, with their role, health and clock",
		Flags: command.WatchFlags(),
		Run:   listMembers,
	}.Command()
}

func listMembers(s *command.Session) error {
	read := func(c *client.Client, _ []client.ReadOption) (*client.Answer[apiv1.MemberList], error) {
		return c.Members(s.Ctx())
	}
	return command.ReadAndPrint(s, read, func(p *command.Page, list apiv1.MemberList) {
		p.Table(noun.MemberColumns.List(list.Members))
		problems := health.MemberProblems(list.Members)
		if len(problems) > 0 {
			p.Line("")
		}
		showProblems(p, problems)
	})
}
