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
	"github.com/licet/licet/internal/noun"
)

// Gossip is `licet cluster gossip-key`.
func Gossip() *cli.Command {
	return command.Group("gossip-key", "manage the key that encrypts gossip between nodes",
		command.Verb{
			Name: "create", Usage: "create the first key, for gossip.key_file of every node", Args: []string{"FILE"}, Run: gossipKeyMake,
			About: "`licet cluster tls init` also creates one. The command overwrites no file.",
		}.Command(),
		command.Verb{
			Name: "show", Usage: "show which key each member has", Run: gossipKeyShow,
			About: "The command shows the beginning of each key's hash, and what to do if they differ.",
		}.Command(),
		command.Verb{
			Name: "rotate", Usage: "give all members a new key, and remove the old one", Run: gossipKeyRotate,
			About: "No node restarts. Members that are down get the key when they are back. Do this after you removed a node that somebody\n" +
				"else could use.\n" +
				"Exit code 3: a member could not take the key (rotation_incomplete). Gossip goes on; run the command again to finish.",
		}.Command(),
	)
}

func gossipKeyMake(s *command.Session) error {
	file := s.Args[0]
	if err := s.Absent(file); err != nil {
		return err
	}
	if err := command.MakeDirectory(filepath.Dir(file)); err != nil {
		return err
	}
	if err := certs.MakeGossipKey(file); err != nil {
		return err
	}
	return s.PrintFiles("files", []string{file})
}

func gossipKeyShow(s *command.Session) error {
	a, err := command.Read(s, func(c *client.Client, _ []client.ReadOption) (*client.Answer[apiv1.GossipKeyList], error) {
		return c.GossipKeys(s.Ctx())
	})
	if err != nil {
		return err
	}
	return command.PrintAnswer(s, a, func(p *command.Page, list apiv1.GossipKeyList) {
		var rows [][]string
		for _, m := range list.Members {
			key := cmp.Or(m.Key, "none")
			if !m.Answers {
				key = "does not answer"
			}
			rows = append(rows, []string{m.ID, key, m.Other, noun.Number(m.Generation)})
		}
		p.Table([]string{"NODE", "KEY", "ALSO ACCEPTS", "GENERATION"}, rows)
		p.Line("\n%s", gossipKeysSummary(list.Members))
	})
}

// gossipKeysSummary says what is wrong, and what to do.
func gossipKeysSummary(members []apiv1.MemberGossipKey) string {
	keys, under := map[string]bool{}, false
	for _, m := range members {
		if m.Answers {
			keys[m.Key] = true
			under = under || m.Other != ""
		}
	}
	switch {
	case keys[""] && len(keys) == 1:
		return "Gossip is not encrypted.\nnext: Make a key with `licet cluster gossip-key create`, name it as gossip.key_file on every node, and restart them one after the other."
	case keys[""]:
		return "Some nodes do not encrypt gossip.\nnext: Name gossip.key_file on those, and restart them one after the other."
	case under:
		return "A rotation has not finished.\nnext: `licet cluster gossip-key rotate` continues it."
	case len(keys) > 1:
		return "The keys differ. The leader corrects this within seconds.\nnext: Run the command again. If nothing changes, look at the leader's log."
	}
	return "All members that answer have the same key."
}

func gossipKeyRotate(s *command.Session) error {
	a, err := command.Read(s, func(c *client.Client, _ []client.ReadOption) (*client.Answer[apiv1.GossipKeyRotation], error) {
		return c.RotateGossipKey(s.Ctx())
	})
	if err != nil {
		return err
	}
	return command.PrintAnswer(s, a, func(p *command.Page, r apiv1.GossipKeyRotation) {
		p.Line("Gossip is encrypted with key %s now: %s.", r.Key, strings.Join(r.Reached, ", "))
		for _, m := range r.Missed {
			p.Line("%s was not reached (%s). It gets the key when it answers.", m.ID, command.Clean(m.Reason))
		}
	})
}
