package main

import (
	"crypto/rand"
	"encoding/base64"
	"path/filepath"
	"strings"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/noun"
	"github.com/licet/licet/transport"
)

func gossipCommand(streams Streams) *cli.Command {
	return group("gossip", "the key with which nodes find each other",
		group("key", "the key that encrypts gossip",
			verb{
				name: "make", usage: "create the first key, for gossip.key_file of every node", args: []string{"FILE"}, run: gossipKeyMake,
				about: "`licet tls init` also creates one. The command overwrites no file.",
			}.command(streams),
			verb{
				name: "show", usage: "show which key each member has", run: gossipKeyShow,
				about: "The command shows the beginning of each key's hash, and what to do if they differ.",
			}.command(streams),
			verb{
				name: "rotate", usage: "give all members a new key, and remove the old one", run: gossipKeyRotate,
				about: "No node restarts. Members that are down get the key when they are back. Do this after you removed a node that somebody\n" +
					"else could use.\n" +
					"Exit code 3: a member could not take the key (rotation_incomplete). Gossip goes on; run the command again to finish.",
			}.command(streams),
		),
	)
}

func gossipKeyMake(s *session) error {
	file := s.args[0]
	if err := s.absent(file); err != nil {
		return err
	}
	if err := directory(filepath.Dir(file)); err != nil {
		return err
	}
	if err := makeGossipKey(file); err != nil {
		return err
	}
	return s.printFiles("files", []string{file})
}

// makeGossipKey writes a new key where nothing is.
func makeGossipKey(file string) error {
	key := make([]byte, 32)
	rand.Read(key)
	if err := transport.WriteSecret(file, []byte(base64.StdEncoding.EncodeToString(key)+"\n")); err != nil {
		return failf(exitInternal, "", "%v", pathError(err))
	}
	return nil
}

func gossipKeyShow(s *session) error {
	a, err := read(s, func(c *client.Client, _ []client.ReadOption) (*client.Answer[apiv1.GossipKeyList], error) {
		return c.GossipKeys(s.context())
	})
	if err != nil {
		return err
	}
	return printAnswer(s, a, func(p *page, list apiv1.GossipKeyList) {
		var rows [][]string
		for _, m := range list.Members {
			key := orNone(m.Key, "none")
			if !m.Answers {
				key = "does not answer"
			}
			rows = append(rows, []string{m.ID, key, m.Other, noun.Number(m.Generation)})
		}
		p.table([]string{"NODE", "KEY", "ALSO ACCEPTS", "GENERATION"}, rows)
		p.line("\n%s", gossipKeysSummary(list.Members))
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
		return "Gossip is not encrypted.\nnext: Make a key with `licet gossip key make`, name it as gossip.key_file on every node, and restart them one after the other."
	case keys[""]:
		return "Some nodes do not encrypt gossip.\nnext: Name gossip.key_file on those, and restart them one after the other."
	case under:
		return "A rotation has not finished.\nnext: `licet gossip key rotate` continues it."
	case len(keys) > 1:
		return "The keys differ. The leader corrects this within seconds.\nnext: Run the command again. If nothing changes, look at the leader's log."
	}
	return "All members that answer have the same key."
}

func gossipKeyRotate(s *session) error {
	a, err := read(s, func(c *client.Client, _ []client.ReadOption) (*client.Answer[apiv1.GossipKeyRotation], error) {
		return c.RotateGossipKey(s.context())
	})
	if err != nil {
		return err
	}
	return printAnswer(s, a, func(p *page, r apiv1.GossipKeyRotation) {
		p.line("Gossip is encrypted with key %s now: %s.", r.Key, strings.Join(r.Reached, ", "))
		for _, m := range r.Missed {
			p.line("%s was not reached (%s). It gets the key when it answers.", m.ID, clean(m.Reason))
		}
	})
}
