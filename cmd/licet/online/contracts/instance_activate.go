package contracts

import (
	"context"
	"strings"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/fsm/signed"
)

// This file has `licet instance activate`. An instance is one installation of an application, and an area is a category
// of its named users.

func activateVerb() command.Verb {
	return command.Verb{
		Name: "activate", Usage: "activate an instance with its license key, and report its active users",
		Run: instanceActivate,
		Flags: command.WriteFlags(
			&cli.StringFlag{
				Name: "key", Usage: "the license key, or a `FILE` that contains it; - reads standard input",
			},
			&cli.StringSliceFlag{
				Name: "active", Usage: "`AREA=NUMBER` of active users; repeat the flag, or separate areas with commas",
			}),
		About: "If the instance has more active users than its allocation, the output says how many to remove.\n" +
			"Areas that you don't report keep their last reported count.\n" +
			"You don't need a token, because the license key authenticates the request.",
	}
}

func instanceActivate(s *command.Session) error {
	if s.String("key") == "" {
		return s.Usagef("--key is missing")
	}
	var active apiv1.Quantities
	if s.IsSet("active") {
		var err error
		if active, err = readQuantities(s, "active"); err != nil {
			return err
		}
	}
	key, err := s.ReadSigned("--key", s.String("key"), signed.LicenseKeyKind)
	if err != nil {
		return err
	}
	if key == "" {
		return s.Usagef("--key: %s is empty", s.String("key"))
	}
	s.LicenseKey = key // authenticates the request in place of a token
	send := func(ctx context.Context, c *client.Client) (*client.Answer[apiv1.Instance], error) {
		return c.Activate(ctx, key, active)
	}
	answer, err := command.SendChange(s, send)
	if client.CodeOf(err) == apiv1.CodeUnauthorized && !strings.HasPrefix(key, signed.LicenseKeyKind) {
		s.Note("%s contains no license key; a license key starts with %s", s.String("key"), signed.LicenseKeyKind)
	}
	if err != nil {
		return err
	}
	return command.PrintAnswer(s, answer, command.BriefOrDetailed(func(p *command.Page, instance apiv1.Instance) {
		p.Confirm("activate", "instance %s", instance.Name)
		showExcessUsers(p, instance)
	}, showInstance))
}
