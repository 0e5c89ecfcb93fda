package install

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/cluster"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/server"
	"github.com/licet/licet/config"
	"github.com/licet/licet/internal/noun"
	"github.com/licet/licet/transport"
)

const (
	joinTokenFile = "cluster-join-token"
	askTimeout    = 15 * time.Second
)

// Join is `licet join`.
func Join() *cli.Command {
	return command.Verb{
		Name: "join", Usage: "add this machine to a cluster, or bring it back", Args: []string{"TOKEN"}, Flags: machineFlags(), Run: runJoin,
		About: "TOKEN comes from `licet init` or `licet cluster invite`; with -, licet reads it from standard input. It lets this machine check\n" +
			"the cluster, and brings the cluster's keys and settings. With the Debian package the command also starts the node.\n" +
			"Otherwise start it within a day. A machine with the name of a member that has lost its data takes that member's place.\n" +
			"If the others could not reach the node because of a wrong --host, run the command again with the right one.\n" +
			"Exit code 3: the token was refused, or this machine has a node already. Nothing was changed.",
	}.Command()
}

func runJoin(s *command.Session) error {
	token := s.Args[0]
	if token == "-" {
		text, err := s.ReadFile("TOKEN", "-", command.MaxInput)
		if err != nil {
			return err
		}
		token = string(text)
	}
	invitation, err := transport.ParseInvitation(token)
	if err != nil {
		return command.Usagef("Copy the whole line again; `licet cluster invite` on a node prints a new one.", "join: TOKEN: %v", err)
	}
	m, err := newMachine(s, true)
	if err != nil {
		return err
	}
	w, err := ask(s.Ctx(), invitation, m.id())
	if err != nil {
		return err
	}
	m.own["cluster.peers"] = slices.Compact(slices.Sorted(slices.Values(append(w.Peers, invitation.Address))))
	w.Files["cluster.join_token_file"] = []byte(w.JoinToken + "\n")
	c, err := m.install(w.Shared, m.forgetAdmission)
	if err != nil {
		return err
	}
	members, err := m.start(c)
	if err != nil {
		return err
	}
	return s.PrintOwn(map[string]any{"cluster": w.Cluster, "node": c.Node.ID, "config": m.config(), "started": members != nil}, func(p *command.Page) {
		if members == nil {
			p.Line("Node %s is ready to join cluster %s, as %s.", c.Node.ID, w.Cluster, c.Node.Advertise)
			m.sayHowToStart(p)
			return
		}
		var names []string
		for _, x := range members {
			names = append(names, x.ID)
		}
		p.Line("Node %s has joined cluster %s, which has %s: %s.", c.Node.ID, w.Cluster, noun.Count(len(members), "member"), strings.Join(names, ", "))
		if len(members) == 2 {
			p.Line("Add a third one: with two, the cluster stops if either fails.")
		}
	})
}

// forgetAdmission lets a node that the others never reached ask again, from its new address.
func (m *machine) forgetAdmission(config.Config) error {
	if !m.unreached {
		return nil
	}
	if err := m.stop(); err != nil {
		return err
	}
	if err := cluster.ForgetAdmission(m.dataDir()); err != nil {
		return command.Failf(command.ExitRefused, "Stop the node, and run the command again.", "%v", err)
	}
	return nil
}

// ask fetches what a node of this name needs from the inviting node.
func ask(ctx context.Context, invitation transport.Invitation, name string) (*server.Welcome, error) {
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	answer, err := invitation.Accept(ctx, name)
	const again = "`licet cluster invite`, as root on a node that runs, prints a new line."
	declined, isDeclined := errors.AsType[transport.Declined](err)
	switch at := invitation.Address; {
	case isDeclined && strings.HasPrefix(string(declined), "the token"):
		return nil, command.Failf(command.ExitRefused, again, "the node at %s declined: %s. Nothing was changed.", at, declined)
	case isDeclined:
		return nil, command.Failf(command.ExitRefused, "`licet status` on that machine shows the members. Then run the same line again.",
			"the node at %s declined: %s. Nothing was changed.", at, strings.TrimSuffix(string(declined), "."))
	case errors.Is(err, transport.ErrForeignAuthority):
		return nil, command.Failf(command.ExitRefused, "Check that you copied the whole line, and that the address is that of your cluster. "+again,
			"the node at %s does not belong to the cluster of this token. It was told nothing, and nothing was changed.", at)
	case errors.Is(err, transport.ErrExpired), errors.Is(err, transport.ErrNotYetValid), errors.Is(err, transport.ErrAuthorityInvalid):
		return nil, command.Failf(command.ExitRefused, "Correct the clock of this machine or of that one.", "this machine's clock says %s, and at %s the %v", noun.When(time.Now()), at, err)
	case err != nil:
		return nil, command.Failf(command.ExitUnreachable, "Check that the node runs, and that no firewall closes its port. If it is gone, "+again,
			"no node answers at %s: %v. Nothing was changed.", at, err)
	}
	w := new(server.Welcome)
	if err := json.Unmarshal(answer, w); err != nil || w.Files == nil {
		return nil, command.Failf(command.ExitInternal, "Install the cluster's version of licet on this machine.", "the answer of the node at %s can't be read", invitation.Address)
	}
	return w, nil
}
