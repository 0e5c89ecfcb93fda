// Package admin has the commands that administer a cluster: members, keys, tokens, settings, notices and backups.
package admin

import (
	"cmp"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/offline/datadir"
	"github.com/licet/licet/cmd/licet/online/health"
	"github.com/licet/licet/internal/noun"
)

// Cluster is `licet cluster`.
func Cluster() *cli.Command {
	return command.Group("cluster", "add and remove nodes, back up and restore, manage certificates and keys",
		health.Members(),
		command.Verb{
			Name: "transfer", Usage: "move leadership to another voter", Run: clusterTransfer,
			Flags: []cli.Flag{&cli.StringFlag{Name: "to", Usage: "`ID` of the new leader (default: at the most preferred site, the node that is most up to date)"}},
		}.Command(),
		command.Verb{
			Name: "remove", Usage: "remove a member that is gone for good", Args: []string{"ID"}, Run: clusterRemove,
			About: "The cluster refuses this if too few healthy voters would remain. If the node still runs, it stops with exit code 8;\n" +
				"better let it leave with `licet cluster leave`.\n" +
				"To bring the machine back later, empty its data directory, start it and run `licet cluster replace`.",
		}.Command(),
		replaceVerb().Command(),
		declareDarkVerb().Command(),
		setClockVerb().Command(),
		command.Verb{
			Name: "join-token", Usage: "create a token with which a node can join", Args: []string{"ID"}, Run: clusterJoinToken,
			Flags: []cli.Flag{
				&cli.StringFlag{Name: "ttl", Usage: "`DURATION` for which the token is valid, 1m to 24h (default 1h)"},
				&cli.StringFlag{Name: "out", Usage: "write the token to `FILE`, which only you can read"},
			},
			About: "A node needs the token if cluster.require_join_token is set. Put it into the file that cluster.join_token_file names.\n" +
				"It works only for the node with this id and its certificate.\n" +
				"With a token, a node that lost its data comes back by itself, whether tokens are required or not.",
		}.Command(),
		command.Verb{
			Name: "leave", Usage: "make a node leave the cluster and stop", Run: clusterLeave,
			About: "Name only this node in --endpoints.",
		}.Command(),
		signingKeyCommand(),
		datadir.Recover(),
	)
}

// changeMembers sends a change of the cluster and says what was done.
func changeMembers(s *command.Session, done string, send func(*client.Client) (*client.Answer[struct{}], error)) error {
	a, err := command.Read(s, func(c *client.Client, _ []client.ReadOption) (*client.Answer[struct{}], error) { return send(c) })
	if err != nil {
		return err
	}
	return command.PrintAnswer(s, a, func(p *command.Page, _ struct{}) { p.Line("%s", done) })
}

func clusterTransfer(s *command.Session) error {
	to := s.String("to")
	if s.IsSet("to") && !command.IsNodeID(to) {
		return s.Usagef("--to: %.80q is not a node id: use a-z, 0-9 and, inside, -", to)
	}
	done := "Leadership was moved."
	if to != "" {
		done = "Leadership was moved to " + to + "."
	}
	return changeMembers(s, done, func(c *client.Client) (*client.Answer[struct{}], error) {
		return c.TransferLeadership(s.Ctx(), to)
	})
}

func clusterRemove(s *command.Session) error {
	id := s.Args[0]
	if !command.IsNodeID(id) {
		return s.Usagef("ID: %.80q is not a node id: use a-z, 0-9 and, inside, -", id)
	}
	return changeMembers(s, "Member "+id+" was removed. Its disk still has the operator's token, the signing key and, after `licet init`, the authority's key.\n"+
		"next: Wipe that disk. If you can't, run `licet cluster revoke-node "+id+"` as root on a node.", func(c *client.Client) (*client.Answer[struct{}], error) {
		return c.RemoveMember(s.Ctx(), id)
	})
}

func clusterJoinToken(s *command.Session) error {
	id := s.Args[0]
	if !command.IsNodeID(id) {
		return s.Usagef("ID: %.80q is not a node id: use a-z, 0-9 and, inside, -", id)
	}
	seconds, err := s.Whole("ttl", noun.InSeconds, 60, 24*3600)
	if err != nil {
		return err
	}
	ttl := cmp.Or(time.Duration(seconds)*time.Second, time.Hour)
	a, err := command.Read(s, func(c *client.Client, _ []client.ReadOption) (*client.Answer[apiv1.JoinToken], error) {
		return c.CreateJoinToken(s.Ctx(), id, ttl)
	})
	if err != nil {
		return err
	}
	file := s.String("out")
	if file == "" {
		return command.PrintAnswer(s, a, func(p *command.Page, x apiv1.JoinToken) { p.Line("%s", x.Token) })
	}
	if err := s.Save(file, []byte(a.Value.Token+"\n"), command.SecretMode); err != nil {
		return err
	}
	return s.PrintOwn(map[string]any{"node": id, "expires": a.Value.Expires, "file": file}, func(p *command.Page) {
		p.Line("%s lets %s join until %s.", file, id, noun.When(a.Value.Expires))
	})
}

func clusterLeave(s *command.Session) error {
	o, err := s.ClientOptions()
	if err != nil {
		return err
	}
	if n := len(o.Endpoints); n != 1 {
		return command.Usagef("Name the node's address alone: `licet cluster leave --endpoints http://HOST:PORT`.",
			"%s: there are %d endpoints, so it is not clear which node is to leave", s.Name(), n)
	}
	return changeMembers(s, "The node at "+o.Endpoints[0]+" left the cluster and stops.", func(c *client.Client) (*client.Answer[struct{}], error) {
		return c.Leave(s.Ctx())
	})
}
