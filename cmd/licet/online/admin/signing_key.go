package admin

import (
	"context"
	"strings"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/internal/noun"
)

func signingKeyCommand() *cli.Command {
	return command.Group("signing-key", "manage the key that signs license keys, borrow tokens, join tokens and backups",
		command.Verb{
			Name: "show", Usage: "show the signing keys, and which members have the current one", Run: signingKeyShow,
			About: "`licet cluster keys` shows the public keys.",
		}.Command(),
		command.Verb{
			Name: "rotate", Usage: "make the cluster sign with a new key", Run: signingKeyRotate,
			About: "Everything that was signed stays valid. Members that are down get the key when they are back. Programs that verify\n" +
				"offline need the new public key: `licet cluster keys --out FILE`.\n" +
				"If a whole node got into other hands, use `licet cluster revoke-node` instead.\n" +
				"Exit code 3: a member could not store the key (rotation_incomplete), or there are 16 keys (signing_key_limit_reached).",
		}.Command(),
		command.Verb{
			Name: "retire", Usage: "make everything invalid that an old key signed", Args: []string{"KEY"}, Flags: command.WriteFlags(), Run: signingKeyRetire,
			About: "The cluster then refuses license keys, borrow tokens, join tokens and backups with this signature. Before that, hand\n" +
				"out new license keys (`licet instance key`) and take a new backup. You can't undo this.\n" +
				"--dry-run names the contracts that their vendors must first sign for the current key.",
		}.Command(),
	)
}

func signingKeyShow(s *command.Session) error {
	a, err := command.Read(s, func(c *client.Client, _ []client.ReadOption) (*client.Answer[apiv1.SigningKeyList], error) {
		return c.SigningKeys(s.Ctx())
	})
	if err != nil {
		return err
	}
	return command.PrintAnswer(s, a, func(p *command.Page, list apiv1.SigningKeyList) {
		var keys, members [][]string
		for _, k := range list.Keys {
			keys = append(keys, []string{k.ID, string(k.State)})
		}
		missing := false
		for _, m := range list.Members {
			can := noun.YesNo(m.Current)
			if !m.Answers {
				can = "does not answer"
			}
			missing = missing || m.Answers && !m.Current
			members = append(members, []string{m.ID, can})
		}
		p.Table([]string{"KEY", "STATE"}, keys)
		p.Line("")
		p.Table([]string{"NODE", "SIGNS WITH THE CURRENT KEY"}, members)
		if missing {
			p.Line("\nA member does not have the current key yet. The leader sends it within seconds.\nnext: Run the command again. If nothing changes, look at the leader's log.")
		}
	})
}

func signingKeyRotate(s *command.Session) error {
	a, err := command.Read(s, func(c *client.Client, _ []client.ReadOption) (*client.Answer[apiv1.SigningKeyRotation], error) {
		return c.RotateSigningKey(s.Ctx())
	})
	if err != nil {
		return err
	}
	return command.PrintAnswer(s, a, func(p *command.Page, r apiv1.SigningKeyRotation) {
		p.Line("The cluster signs with key %s now: %s.", r.Key, strings.Join(r.Reached, ", "))
		for _, m := range r.Missed {
			p.Line("%s was not reached (%s). It gets the key when it answers.", m.ID, command.Clean(m.Reason))
		}
	})
}

func signingKeyRetire(s *command.Session) error {
	a, err := command.Change(s, func(ctx context.Context, c *client.Client) (*client.Answer[apiv1.SigningKey], error) {
		return c.RetireSigningKey(ctx, s.Args[0])
	})
	if err != nil {
		return err
	}
	return command.PrintAnswer(s, a, func(p *command.Page, k apiv1.SigningKey) {
		is, refuse := "is", "refuse"
		if a.DryRun {
			is, refuse = "would be", "would refuse"
		}
		p.Line("Everything that key %s signed %s refused.", k.ID, is)
		if k.Stops != nil {
			p.Line("The vendors' programs %s the seats of these contracts, also those in use: %s.", refuse, command.Clean(strings.Join(*k.Stops, ", ")))
			p.Line("next: Send the vendors the line cluster_key of `licet cluster keys`, and load the contracts that they sign with it.")
		}
		p.Line("next: Take a new backup and a new recovery file. An older pair would bring the key back.")
	})
}
