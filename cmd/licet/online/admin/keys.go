package admin

import (
	"strings"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/internal/humanize"
)

// Keys is `licet cluster keys`.
func Keys() *cli.Command {
	return command.Verb{
		Name: "keys", Usage: "show the public keys of the vendors and the cluster", Run: showKeys,
		Flags: command.ReadFlags(&cli.StringFlag{
			Name:  "out",
			Usage: "write the cluster's keys to `FILE` (PEM), for `licet verify`; with -, print only the keys",
		}),
	}.Command()
}

func showKeys(s *command.Session) error {
	answer, err := command.Read(s, func(c *client.Client, o []client.ReadOption) (*client.Answer[apiv1.Keys], error) {
		return c.Keys(s.Ctx(), o...)
	})
	if err != nil {
		return err
	}
	file := s.String("out")
	if s.IsSet("out") {
		var text strings.Builder
		for _, keys := range answer.Value.SigningKeys {
			text.WriteString(strings.TrimSpace(keys.Pem) + "\n")
		}
		if err := s.Save(file, []byte(text.String()), command.PublicMode); err != nil {
			return err
		}
	}
	return command.PrintAnswer(s, answer, func(p *command.Page, keys apiv1.Keys) {
		p.Line("cluster %s\n", command.Sanitise(keys.Cluster))
		var rows [][]string
		// The first signing key is the current one, and the others are its predecessors.
		purpose := "license keys"
		for _, key := range keys.SigningKeys {
			rows = append(rows, []string{key.ID, purpose, command.PEMBody(key.Pem)})
			purpose = "license keys, formerly"
		}
		for _, key := range keys.VendorKeys {
			contracts := humanize.JoinNonEmpty(" of ", "contracts", key.Vendor)
			rows = append(rows, []string{key.ID, contracts, command.PEMBody(key.Pem)})
		}
		p.Table([]string{"ID", "SIGNS", "PUBLIC KEY"}, rows)
		if len(keys.SigningKeys) > 0 {
			p.Line("\nTo bind a contract to this cluster, the vendor adds this line to it:\n  cluster_key: %s",
				command.Sanitise(command.PEMBody(keys.SigningKeys[0].Pem)))
		}
		if file != "" {
			p.Line("\nThe public keys for verifying license keys are in %s.", command.Sanitise(file))
		}
	})
}
