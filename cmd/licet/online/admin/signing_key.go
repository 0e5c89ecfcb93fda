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

func signingKeyCommand() *cli.Command {
	return command.Group(
		"signing-key",
		"manage the key that signs license keys, borrow tokens, join tokens and backups",
		command.Verb{
			Name: "show", Usage: "show the signing keys, and which members have the current one", Run: signingKeyShow,
			About: "`licet cluster keys` shows the public keys.",
		}.Command(),
		command.Verb{
			Name: "rotate", Usage: "make the cluster sign with a new key", Run: signingKeyRotate,
			About: "Everything that was already signed stays valid. Members that are down get the key when they\n" +
				"come back. Programs that verify offline need the new public key: `licet cluster keys --out FILE`.\n" +
				"If a node was stolen or compromised, use `licet cluster revoke-node` instead.\n" +
				"Exit code 3: a member could not store the key (rotation_incomplete), or the cluster already has\n" +
				"16 keys (signing_key_limit_reached).",
		}.Command(),
		command.Verb{
			Name: "retire", Usage: "invalidate everything that an old key signed", Args: []string{"KEY"},
			Flags: command.WriteFlags(), Run: signingKeyRetire,
			About: "The cluster then rejects license keys, borrow tokens, join tokens and backups signed with this\n" +
				"key. First distribute new license keys (`licet instance key`) and take a new backup. You can't\n" +
				"undo this.\n" +
				"--dry-run lists the contracts that their vendors must first sign again for the current key.",
		}.Command(),
	)
}

func signingKeyShow(s *command.Session) error {
	read := func(c *client.Client, _ []client.ReadOption) (*client.Answer[apiv1.SigningKeyList], error) {
		return c.SigningKeys(s.Ctx())
	}
	return command.ReadAndPrint(s, read, func(p *command.Page, list apiv1.SigningKeyList) {
		var keys, members [][]string
		for _, k := range list.Keys {
			keys = append(keys, []string{k.ID, string(k.State)})
		}
		missing := false
		for _, member := range list.Members {
			hasKey := humanize.YesNo(member.Current)
			if !member.Answers {
				hasKey = "does not answer"
			}
			if member.Answers && !member.Current {
				missing = true
			}
			members = append(members, []string{member.ID, hasKey})
		}
		p.Table([]string{"KEY", "STATE"}, keys)
		p.Line("")
		p.Table([]string{"NODE", "SIGNS WITH THE CURRENT KEY"}, members)
		if missing {
			p.Line("\nA member does not have the current key yet. The leader sends it within seconds.\n" +
				"next: Run the command again. If nothing changes, check the leader's log.")
		}
	})
}

func signingKeyRotate(s *command.Session) error {
	// A rotation has neither a dry run nor a request id, so it is sent with the helper for reads.
	rotate := func(c *client.Client, _ []client.ReadOption) (*client.Answer[apiv1.SigningKeyRotation], error) {
		return c.RotateSigningKey(s.Ctx())
	}
	return command.ReadAndPrint(s, rotate, func(p *command.Page, rotation apiv1.SigningKeyRotation) {
		p.Line("The cluster now signs with key %s on these members: %s.", rotation.Key,
			strings.Join(rotation.Reached, ", "))
		for _, m := range rotation.Missed {
			p.Line("%s could not be reached (%s). It gets the key when it is reachable again.", m.ID,
				command.Sanitise(m.Reason))
		}
	})
}

func signingKeyRetire(s *command.Session) error {
	send := func(ctx context.Context, c *client.Client) (*client.Answer[apiv1.SigningKey], error) {
		return c.RetireSigningKey(ctx, s.Args[0])
	}
	answer, err := command.SendChange(s, send)
	if err != nil {
		return err
	}
	return command.PrintAnswer(s, answer, func(p *command.Page, key apiv1.SigningKey) {
		stateVerb, rejectVerb := "is", "reject"
		if answer.DryRun {
			stateVerb, rejectVerb = "would be", "would reject"
		}
		p.Line("Everything signed with key %s %s rejected.", key.ID, stateVerb)
		// Stops lists the contracts that depend on the retired key.
		if key.Stops != nil {
			p.Line("The vendors' programs %s the seats of these contracts, including seats in use: %s.", rejectVerb,
				command.Sanitise(strings.Join(*key.Stops, ", ")))
			p.Line("next: Send the vendors the cluster_key line from `licet cluster keys`, and load the contracts " +
				"that they sign with it.")
		}
		p.Line("next: Take a new backup and write a new recovery file. " +
			"Restoring from older ones would bring the key back.")
	})
}
