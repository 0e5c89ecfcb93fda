package health

import (
	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/internal/display/noun"
)

// Members is `licet cluster members`.
func Members() *cli.Command {
	return command.Verb{
		Name:  "members",
		Usage: "list the members of the cluster, with their role, health and clock",
		Flags: command.WatchFlags(),
		Run:   clusterMembers,
	}.Command()
}

func clusterMembers(s *command.Session) error {
	read := func(c *client.Client, _ []client.ReadOption) (*client.Answer[apiv1.MemberList], error) {
		return c.Members(s.Ctx())
	}
	return command.ReadAndPrint(s, read, func(p *command.Page, list apiv1.MemberList) {
		p.Table(noun.Members.List(list.Members))
		found := examineMembers(list.Members)
		if len(found.wrong) > 0 {
			p.Line("")
		}
		found.show(p)
	})
}
