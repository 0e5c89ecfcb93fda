package seats

import (
	"context"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
)

// Project is `licet lease project`.
func Project() *cli.Command {
	return command.Group("project", "list and convert the projects that use project tokens",
		command.Verb{
			Name:  "list",
			Usage: "list the open projects of a pool",
			Args:  []string{"POOL"},
			Flags: command.ViewFlags(),
			Run:   projectList,
		}.Command(),
		command.Verb{
			Name:  "convert",
			Usage: "switch an open project to a product with another model (mono or team)",
			Args:  []string{"POOL", "PROJECT", "PRODUCT"},
			Run:   projectConvert,
			Flags: command.WriteFlags(
				&cli.StringFlag{Name: "lease", Usage: "`LEASE` of a connection to the project"},
				handleFlag(),
			),
			About: "A project with more than one connection can't switch to a mono product.\n" +
				"Unless you manage the pool, pass the lease and the handle of your own connection.",
		}.Command(),
	)
}

func projectList(s *command.Session) error {
	pool, err := poolName(s)
	if err != nil {
		return err
	}
	read := func(c *client.Client, o []client.ReadOption) (*client.Answer[apiv1.ProjectList], error) {
		return command.FetchAllPages(func(after string) (*client.Answer[apiv1.ProjectList], error) {
			return c.Projects(s.Ctx(), pool, after, 0, o...)
		}, func(l *apiv1.ProjectList) string { return l.Next })
	}
	return command.ReadAndPrint(s, read, func(p *command.Page, list apiv1.ProjectList) {
		command.PrintList(p, noun.ProjectColumns, list.Projects)
	})
}

func projectConvert(s *command.Session) error {
	pool, err := poolName(s)
	if err != nil {
		return err
	}
	if err := signed.CheckName("PRODUCT", s.Args[2]); err != nil {
		return s.Usagef("%v", err)
	}
	conversion := apiv1.Conversion{Project: s.Args[1], Product: s.Args[2]}
	if s.IsSet("lease") || s.IsSet("handle-file") {
		if conversion.Lease, err = humanize.ParseUint(s.String("lease"), 1, humanize.MaxSafeInteger); err != nil {
			return s.Usagef("--lease: %v", err)
		}
		if conversion.Handle, err = readSecret(s); err != nil {
			return err
		}
	}
	send := func(ctx context.Context, c *client.Client) (*client.Answer[apiv1.Project], error) {
		return c.ConvertProject(ctx, pool, conversion)
	}
	return command.ChangeAndPrint(s, send, func(p *command.Page, project apiv1.Project) {
		if p.Brief {
			p.Confirm("convert", "project %s to product %s", project.Project, project.Product)
		} else {
			p.Fields(noun.ProjectColumns.Details(project)...)
		}
	})
}
