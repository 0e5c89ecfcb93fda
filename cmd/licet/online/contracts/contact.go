package contracts

import (
	"context"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/display/noun"
)

func contactVerb() command.Verb {
	return command.Verb{
		Name: "contact", Usage: "show or change the contact address that receives a contract's notifications",
		Args: []string{"CONTRACT"}, Run: contractContact, BriefInPipes: true,
		Flags: command.ReplaceFlags(&cli.StringFlag{Name: "set", Usage: "send notifications to `ADDRESS`"},
			&cli.BoolFlag{Name: "own", Usage: "go back to the address in the signed contract"}),
		About: "Without --set or --own, the command shows the address.",
	}
}

// contractContact shows, sets or resets a contract's contact address, which the API calls Responsible.
func contractContact(s *command.Session) error {
	if err := signed.CheckContractName("CONTRACT", s.Args[0]); err != nil {
		return s.Usagef("%v", err)
	}
	address := s.String("set")
	if s.IsSet("set") {
		if err := signed.CheckEmail("--set", address); err != nil {
			return s.Usagef("%v", err)
		}
		if s.Bool("own") {
			return s.Usagef("--set and --own can't be used together")
		}
	}
	before, err := command.ReadBeforeUpdate(s, func(c *client.Client) (*client.Answer[apiv1.Responsible], error) {
		return c.Responsible(s.Ctx(), s.Args[0])
	})
	if err != nil {
		return err
	}
	send := func(ctx context.Context, c *client.Client) (*client.Answer[apiv1.Responsible], error) {
		switch {
		case address != "":
			return c.SetResponsible(ctx, s.Args[0], address)
		case s.Bool("own"):
			return c.ResetResponsible(ctx, s.Args[0])
		}
		return c.Responsible(ctx, s.Args[0])
	}
	return command.ChangeAndPrint(s, send, func(p *command.Page, r apiv1.Responsible) {
		isUpdate := address != "" || s.Bool("own")
		if p.Brief && isUpdate {
			oldFields := map[string]string{"contact": before.Address}
			newFields := map[string]string{"contact": r.Address}
			p.ConfirmUpdate("contract "+r.Contract, noun.Changes(oldFields, newFields))
			return
		}
		source := "comes from the signed contract"
		if r.Overridden {
			source = "was set by an operator"
		}
		p.Fields("contract", r.Contract, "address", r.Address)
		p.Line("This address %s.", source)
	})
}
