package admin

import (
	"cmp"
	"path/filepath"
	"strings"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/offline/certs"
	"github.com/licet/licet/internal/humanize"
)

// Keys is `licet cluster keys`.
func Keys() *cli.Command {
	return command.Verb{
		Name: "keys", Usage: "show or save the public keys that verify signed documents", Run: showKeys,
		Flags: command.ReadFlags(
			command.StringFlag("out",
				"write the cluster's keys to `FILE` (PEM), for `licet verify`; with -, print only the keys")),
	}.Command()
}

func showKeys(s *command.Session) error {
	answer, err := s.Query((*client.Client).Keys).Send()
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
	return s.PrintAnswer(answer, func(p *command.Page, keys apiv1.Keys) {
		p.SafeLine("cluster %s\n", keys.Cluster)
		var rows [][]any
		// The first signing key is the current one, and the others are its predecessors.
		purpose := "license keys"
		for _, key := range keys.SigningKeys {
			rows = append(rows, []any{key.ID, purpose, command.PEMBody(key.Pem)})
			purpose = "license keys, formerly"
		}
		for _, key := range keys.VendorKeys {
			contracts := humanize.JoinNonEmpty(" of ", "contracts", key.Vendor)
			rows = append(rows, []any{key.ID, contracts, command.PEMBody(key.Pem)})
		}
		p.Table([]string{"ID", "SIGNS", "PUBLIC KEY?"}, rows)
		if len(keys.SigningKeys) > 0 {
			p.SafeLine("\nTo bind a contract to this cluster, the vendor adds this line to it:\n  cluster_key: %s",
				command.PEMBody(keys.SigningKeys[0].Pem))
		}
		if file != "" {
			p.SafeLine("\nThe public keys for verifying license keys are in %s.", file)
		}
	})
}

// Gossip is `licet cluster gossip-key`.
func Gossip() *cli.Command {
	return command.Group("gossip-key", "manage the key that encrypts gossip between nodes",
		command.Verb{
			Name: "create", Usage: "create the first key, for gossip.key_file of every node",
			Args: []string{"FILE"}, Run: gossipKeyCreate,
			About: "`licet cluster tls init` also creates a gossip key. This command never overwrites a file.",
		}.Command(),
		command.Verb{
			Name: "show", Usage: "list which key each member has", Run: gossipKeyShow,
			About: "The command shows the start of each key's hash, and what to do if the keys differ.",
		}.Command(),
		command.Verb{
			Name: "rotate", Usage: "give all members a new key, and remove the old one", Run: gossipKeyRotate,
			About: "No node needs a restart. Members that are down get the key when they come back. Rotate the key\n" +
				"after you remove a node that somebody else could get access to.\n" +
				"Exit code 3: a member could not install the key (rotation_incomplete). Gossip keeps working; run\n" +
				"the command again to finish the rotation.",
		}.Command(),
	)
}

func gossipKeyCreate(s *command.Session) error {
	file := s.Args[0]
	if err := s.CheckFilesAbsent(file); err != nil {
		return err
	}
	if err := command.MakePrivateDirectory(filepath.Dir(file)); err != nil {
		return err
	}
	if err := certs.MakeGossipKey(file); err != nil {
		return err
	}
	return s.PrintFiles("files", []string{file})
}

func gossipKeyShow(s *command.Session) error {
	read := func(c *client.Client, _ []client.ReadOption) (*client.Answer[apiv1.GossipKeyList], error) {
		return c.GossipKeys(s.Ctx())
	}
	return s.QueryFunc(read).Print(func(p *command.Page, list apiv1.GossipKeyList) {
		var rows [][]any
		for _, m := range list.Members {
			key := cmp.Or(m.Key, "none")
			if !m.Answers {
				key = "does not answer"
			}
			rows = append(rows, []any{m.ID, key, m.Other, m.Generation})
		}
		p.Table([]string{"NODE", "KEY", "ALSO ACCEPTS", "GENERATION"}, rows)
		p.Line("\n%s", gossipKeysSummary(list.Members))
	})
}

func gossipKeysSummary(members []apiv1.MemberGossipKey) string {
	keys := map[string]bool{} // "" stands for no key
	rotating := false
	for _, m := range members {
		if m.Answers {
			keys[m.Key] = true
			rotating = rotating || m.Other != ""
		}
	}
	switch {
	case keys[""] && len(keys) == 1:
		return "Gossip is not encrypted.\n" +
			"next: Create a key with `licet cluster gossip-key create`, set gossip.key_file to it on every node, " +
			"and restart the nodes one at a time."
	case keys[""]:
		return "Some nodes do not encrypt gossip.\n" +
			"next: Set gossip.key_file on those nodes, and restart them one at a time."
	case rotating:
		return "A key rotation has not finished.\nnext: Run `licet cluster gossip-key rotate` to finish it."
	case len(keys) > 1:
		return "The keys differ. The leader corrects this within seconds.\n" +
			"next: Run the command again. If nothing changes, check the leader's log."
	}
	return "All reachable members have the same key."
}

func gossipKeyRotate(s *command.Session) error {
	rotate := s.Change((*client.Client).RotateGossipKey)
	return rotate.Print(func(p *command.Page, rotation apiv1.GossipKeyRotation) {
		p.Line("Gossip is now encrypted with key %s on these members: %s.", rotation.Key,
			strings.Join(rotation.Reached, ", "))
		for _, m := range rotation.Missed {
			p.Line("%s could not be reached (%s). It gets the key when it is reachable again.", m.ID,
				command.Sanitise(m.Reason))
		}
	})
}

func signingKeyCommand() *cli.Command {
	return command.Group("signing-key", "manage the key that signs license keys, borrowed seats and backups",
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
			Run: signingKeyRetire,
			Flags: command.WriteFlags(
				command.BoolFlag("force", "retire the key even though contracts are still bound to it")),
			About: "The cluster then rejects license keys, borrowed seats, join tokens and backups signed with this\n" +
				"key. First distribute new license keys (`licet instance key`). You can't undo this.\n" +
				"The command fails until the vendors have signed each contract that is bound to the key again, for\n" +
				"the current key. --dry-run lists those contracts.",
		}.Command(),
	)
}

func signingKeyShow(s *command.Session) error {
	read := func(c *client.Client, _ []client.ReadOption) (*client.Answer[apiv1.SigningKeyList], error) {
		return c.SigningKeys(s.Ctx())
	}
	return s.QueryFunc(read).Print(func(p *command.Page, list apiv1.SigningKeyList) {
		var keys, members [][]any
		for _, k := range list.Keys {
			keys = append(keys, []any{k.ID, k.State})
		}
		missing := false
		for _, member := range list.Members {
			hasKey := humanize.YesNo(member.Current)
			if !member.Answers {
				hasKey = "does not answer"
			}
			missing = missing || member.Answers && !member.Current
			members = append(members, []any{member.ID, hasKey})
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
	rotate := s.Change((*client.Client).RotateSigningKey)
	return rotate.Print(func(p *command.Page, rotation apiv1.SigningKeyRotation) {
		p.Line("The cluster now signs with key %s on these members: %s.", rotation.Key,
			strings.Join(rotation.Reached, ", "))
		for _, m := range rotation.Missed {
			p.Line("%s could not be reached (%s). It gets the key when it is reachable again.", m.ID,
				command.Sanitise(m.Reason))
		}
	})
}

func signingKeyRetire(s *command.Session) error {
	retire := (*client.Client).RetireSigningKey
	if s.Bool("force") {
		retire = (*client.Client).RetireSigningKeyByForce
	}
	request := s.Change1(retire, s.Args[0])
	return request.Print(func(p *command.Page, key apiv1.SigningKey) {
		stateVerb, rejectVerb := "is", "reject"
		if p.DryRun {
			stateVerb, rejectVerb = "would be", "would reject"
		}
		p.Line("Everything signed with key %s %s rejected.", key.ID, stateVerb)
		// Stops lists the contracts that depend on the retired key.
		if key.Stops != nil {
			p.SafeLine("The vendors' programs %s the seats of these contracts, including seats in use: %s.",
				rejectVerb, strings.Join(*key.Stops, ", "))
			p.Line("next: Send the vendors the cluster_key line from `licet cluster keys`, and load the contracts " +
				"that they sign with it.")
		}
		p.Line("next: Take a new backup and write a new recovery file. " +
			"Restoring from older ones would bring the key back.")
	})
}
