package main

import (
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/noun"
)

func clusterCommand(streams Streams) *cli.Command {
	return group("cluster", "the nodes of the cluster",
		verb{name: "members", usage: "list the members of the cluster, with their role, health and clock", flags: watchFlags(), run: clusterMembers}.command(streams),
		verb{
			name: "transfer", usage: "move leadership to another voter", run: clusterTransfer,
			flags: []cli.Flag{&cli.StringFlag{Name: "to", Usage: "`ID` of the new leader (default: at the most preferred site, the node that is most up to date)"}},
		}.command(streams),
		verb{
			name: "remove", usage: "remove a member that is gone for good", args: []string{"ID"}, run: clusterRemove,
			about: "The cluster refuses this if too few healthy voters would remain. If the node still runs, it stops with exit code 8;\n" +
				"better let it leave with `licet cluster leave`.\n" +
				"To bring the machine back later, empty its data directory, start it and run `licet cluster replace`.",
		}.command(streams),
		replaceVerb().command(streams),
		verb{
			name: "join-token", usage: "create a token with which a node can join", args: []string{"ID"}, run: clusterJoinToken,
			flags: []cli.Flag{
				&cli.StringFlag{Name: "ttl", Usage: "`TIME` for which the token is valid, 1m to 24h (default 1h)"},
				&cli.StringFlag{Name: "out", Usage: "write the token to `FILE`, which only you can read"},
			},
			about: "A node needs the token if cluster.require_join_token is set. Put it into the file that cluster.join_token_file names.\n" +
				"It works only for the node with this id and its certificate.\n" +
				"With a token, a node that lost its data comes back by itself, whether tokens are required or not.",
		}.command(streams),
		verb{
			name: "leave", usage: "make a node leave the cluster and stop", run: clusterLeave,
			about: "Name only this node in --endpoints.",
		}.command(streams),
		signingKeyCommand(streams),
		recoverCommand(streams),
	)
}

func clusterMembers(s *session) error {
	a, err := read(s, func(c *client.Client, _ []client.ReadOption) (*client.Answer[apiv1.MemberList], error) {
		return c.Members(s.context())
	})
	if err != nil {
		return err
	}
	return printAnswer(s, a, func(p *page, list apiv1.MemberList) {
		p.table(noun.Members.List(list.Members))
		found := examineMembers(list.Members)
		if len(found.wrong) > 0 {
			p.line("")
		}
		found.show(p)
	})
}

// changeMembers sends a change of the cluster and says what was done.
func (s *session) changeMembers(done string, send func(*client.Client) (*client.Answer[struct{}], error)) error {
	a, err := read(s, func(c *client.Client, _ []client.ReadOption) (*client.Answer[struct{}], error) { return send(c) })
	if err != nil {
		return err
	}
	return printAnswer(s, a, func(p *page, _ struct{}) { p.line("%s", done) })
}

func clusterTransfer(s *session) error {
	to := s.String("to")
	if s.IsSet("to") && !isNodeID(to) {
		return s.usagef("--to: %.80q is not a node id: use a-z, 0-9 and, inside, -", to)
	}
	done := "Leadership was moved."
	if to != "" {
		done = "Leadership was moved to " + to + "."
	}
	return s.changeMembers(done, func(c *client.Client) (*client.Answer[struct{}], error) {
		return c.TransferLeadership(s.context(), to)
	})
}

func clusterRemove(s *session) error {
	id := s.args[0]
	if !isNodeID(id) {
		return s.usagef("ID: %.80q is not a node id: use a-z, 0-9 and, inside, -", id)
	}
	return s.changeMembers("Member "+id+" was removed.", func(c *client.Client) (*client.Answer[struct{}], error) {
		return c.RemoveMember(s.context(), id)
	})
}

func clusterJoinToken(s *session) error {
	id := s.args[0]
	if !isNodeID(id) {
		return s.usagef("ID: %.80q is not a node id: use a-z, 0-9 and, inside, -", id)
	}
	ttl := time.Hour
	if s.IsSet("ttl") {
		var err error
		if ttl, err = time.ParseDuration(s.String("ttl")); err != nil || ttl < time.Minute || ttl > 24*time.Hour || ttl%time.Second != 0 {
			return s.usagef("--ttl: %.40q is not a time in whole seconds from 1m to 24h", s.String("ttl"))
		}
	}
	a, err := read(s, func(c *client.Client, _ []client.ReadOption) (*client.Answer[apiv1.JoinToken], error) {
		return c.CreateJoinToken(s.context(), id, ttl)
	})
	if err != nil {
		return err
	}
	file := s.String("out")
	if file == "" {
		return printAnswer(s, a, func(p *page, x apiv1.JoinToken) { p.line("%s", x.Token) })
	}
	if err := s.save(file, []byte(a.Value.Token+"\n"), secretMode); err != nil {
		return err
	}
	return s.printOwn(map[string]any{"node": id, "expires": a.Value.Expires, "file": file}, func(p *page) {
		p.line("%s lets %s join until %s.", file, id, noun.When(a.Value.Expires))
	})
}

func clusterLeave(s *session) error {
	o, err := s.clientOptions()
	if err != nil {
		return err
	}
	if n := len(o.Endpoints); n != 1 {
		return usagef("Name the node's address alone: `licet cluster leave --endpoints http://HOST:PORT`.",
			"%s: there are %d endpoints, so it is not clear which node is to leave", s.name(), n)
	}
	return s.changeMembers("The node at "+o.Endpoints[0]+" left the cluster and stops.", func(c *client.Client) (*client.Answer[struct{}], error) {
		return c.Leave(s.context())
	})
}

func isNodeID(id string) bool {
	if id == "" || len(id) > 63 || id[0] == '-' {
		return false
	}
	return !strings.ContainsFunc(id, func(r rune) bool { return !('a' <= r && r <= 'z' || '0' <= r && r <= '9' || r == '-') })
}
