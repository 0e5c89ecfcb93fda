package main

import (
	"context"
	"strings"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/noun"
)

func signingKeyCommand(streams Streams) *cli.Command {
	return group("signing-key", "the key that signs license keys, borrow tokens, join tokens and backups",
		verb{
			name: "show", usage: "show the signing keys, and which members have the current one", run: signingKeyShow,
			about: "`licet keys` shows the public keys.",
		}.command(streams),
		verb{
			name: "rotate", usage: "make the cluster sign with a new key", run: signingKeyRotate,
			about: "Everything that was signed stays valid. Members that are down get the key when they are back. Programs that verify\n" +
				"offline need the new public key: `licet keys --out FILE`.\n" +
				"Do this after you removed a node that somebody else could use.\n" +
				"Exit code 3: a member could not store the key (rotation_incomplete), or there are 16 keys (signing_key_limit_reached).",
		}.command(streams),
		verb{
			name: "retire", usage: "make everything invalid that an old key signed", args: []string{"KEY"}, flags: writeFlags(), run: signingKeyRetire,
			about: "The cluster then refuses license keys, borrow tokens, join tokens and backups with this signature. Before that, hand\n" +
				"out new license keys (`licet instance key`) and take a new backup. You can't undo this.",
		}.command(streams),
	)
}

func signingKeyShow(s *session) error {
	a, err := read(s, func(c *client.Client, _ []client.ReadOption) (*client.Answer[apiv1.SigningKeyList], error) {
		return c.SigningKeys(s.context())
	})
	if err != nil {
		return err
	}
	return printAnswer(s, a, func(p *page, list apiv1.SigningKeyList) {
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
		p.table([]string{"KEY", "STATE"}, keys)
		p.line("")
		p.table([]string{"NODE", "SIGNS WITH THE CURRENT KEY"}, members)
		if missing {
			p.line("\nA member does not have the current key yet. The leader sends it within seconds.\nnext: Run the command again. If nothing changes, look at the leader's log.")
		}
	})
}

func signingKeyRotate(s *session) error {
	a, err := read(s, func(c *client.Client, _ []client.ReadOption) (*client.Answer[apiv1.SigningKeyRotation], error) {
		return c.RotateSigningKey(s.context())
	})
	if err != nil {
		return err
	}
	return printAnswer(s, a, func(p *page, r apiv1.SigningKeyRotation) {
		p.line("The cluster signs with key %s now: %s.", r.Key, strings.Join(r.Reached, ", "))
		for _, m := range r.Missed {
			p.line("%s was not reached (%s). It gets the key when it answers.", m.ID, clean(m.Reason))
		}
	})
}

func signingKeyRetire(s *session) error {
	a, err := change(s, func(ctx context.Context, c *client.Client) (*client.Answer[apiv1.SigningKey], error) {
		return c.RetireSigningKey(ctx, s.args[0])
	})
	if err != nil {
		return err
	}
	return printAnswer(s, a, func(p *page, k apiv1.SigningKey) { p.line("Everything that key %s signed is refused.", k.ID) })
}
