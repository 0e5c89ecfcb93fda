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

// Gossip is `licet cluster gossip-key`. Gossip is the protocol with which nodes discover each other and detect
// failures.
func Gossip() *cli.Command {
	return command.Group("gossip-key", "manage the key that encrypts gossip between nodes",
		command.Verb{
			Name: "create", Usage: "create the first key, for gossip.key_file of every node",
			Args: []string{"FILE"}, Run: gossipKeyCreate,
			About: "`licet cluster tls init` also creates a gossip key. This command never overwrites a file.",
		}.Command(),
		command.Verb{
			Name: "show", Usage: "show which key each member has", Run: gossipKeyShow,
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
	return command.ReadAndPrint(s, read, func(p *command.Page, list apiv1.GossipKeyList) {
		var rows [][]string
		for _, m := range list.Members {
			key := cmp.Or(m.Key, "none")
			if !m.Answers {
				key = "does not answer"
			}
			rows = append(rows, []string{m.ID, key, m.Other, humanize.FormatUint(m.Generation)})
		}
		p.Table([]string{"NODE", "KEY", "ALSO ACCEPTS", "GENERATION"}, rows)
		p.Line("\n%s", gossipKeysSummary(list.Members))
	})
}

// gossipKeysSummary says whether the reachable members have the same key, and what to do if they don't.
func gossipKeysSummary(members []apiv1.MemberGossipKey) string {
	const noKey = ""
	keys := map[string]bool{}
	rotating := false
	for _, m := range members {
		if m.Answers {
			keys[m.Key] = true
			rotating = rotating || m.Other != ""
		}
	}
	switch {
	case keys[noKey] && len(keys) == 1:
		return "Gossip is not encrypted.\n" +
			"next: Create a key with `licet cluster gossip-key create`, set gossip.key_file to it on every node, " +
			"and restart the nodes one at a time."
	case keys[noKey]:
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
	// A rotation has neither a dry run nor a request id, so it is sent with the helper for reads.
	rotate := func(c *client.Client, _ []client.ReadOption) (*client.Answer[apiv1.GossipKeyRotation], error) {
		return c.RotateGossipKey(s.Ctx())
	}
	return command.ReadAndPrint(s, rotate, func(p *command.Page, rotation apiv1.GossipKeyRotation) {
		p.Line("Gossip is now encrypted with key %s on these members: %s.", rotation.Key,
			strings.Join(rotation.Reached, ", "))
		for _, m := range rotation.Missed {
			p.Line("%s could not be reached (%s). It gets the key when it is reachable again.", m.ID,
				command.Sanitise(m.Reason))
		}
	})
}
