// Package admin has the commands that administer a cluster: members, keys, tokens, settings, notifications and backups.
// It is not a stable API.
package admin

import (
	"cmp"
	"fmt"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/offline/datadir"
	"github.com/licet/licet/cmd/licet/online/health"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
)

// The limits of `licet cluster join-token --ttl`.
const (
	minJoinTokenSeconds = 60
	maxJoinTokenSeconds = 24 * 3600
)

// Cluster is `licet cluster`.
func Cluster() *cli.Command {
	return command.Group("cluster", "add and remove nodes, back up and restore, manage certificates and keys",
		health.Members(),
		command.Verb{
			Name: "transfer", Usage: "move leadership to another voter", Run: clusterTransfer,
			Flags: []cli.Flag{command.StringFlag("to",
				"`ID` of the new leader (default: the most up-to-date node at the most preferred site)")},
		}.Command(),
		command.Verb{
			Name: "remove", Usage: "remove a member that is permanently gone", Args: []string{"ID"},
			Run: command.WithArg(nodeID, clusterRemove),
			About: "The cluster rejects the removal if too few healthy voters would remain. If the node is still\n" +
				"running, it exits with status 8; for a running node, prefer `licet cluster leave`.\n" +
				"To bring the machine back later, empty its data directory, start the node and run\n" +
				"`licet cluster replace`.",
		}.Command(),
		replaceVerb().Command(),
		markDownVerb().Command(),
		setClockVerb().Command(),
		command.Verb{
			Name: "finalise", Usage: "finish an upgrade now, after which you can't roll back", Run: clusterFinalise,
			Flags: command.WriteFlags(),
			About: "The new release's features, and its fixes to the licensing rules, take effect only when the\n" +
				"upgrade is finalised. The cluster does that by itself a day after the last node's upgrade.\n" +
				"The command fails while a member runs an older release. It is safe to run it again.",
		}.Command(),
		command.Verb{
			Name: "join-token", Usage: "let a node join that you configure by hand, without licet join",
			Args: []string{"ID"}, Run: command.WithArg(nodeID, clusterJoinToken),
			Flags: []cli.Flag{
				command.StringFlag("ttl", "`DURATION` for which it is valid, 1m to 24h (default 1h)"),
				command.StringFlag("out", "write the join token to `FILE`, which only you can read"),
			},
			About: "For a machine that runs `licet join`, use `licet cluster invite` instead.\n" +
				"A node needs a join token if cluster.require_join_token is set. Save it in the file that\n" +
				"cluster.join_token_file points to. It works only for the node with this id and its\n" +
				"certificate.\n" +
				"With a join token, a node that lost its data rejoins automatically, even if none is required.",
		}.Command(),
		command.Verb{
			Name: "leave", Usage: "make a node leave the cluster and stop", Run: clusterLeave,
			About: "Set --endpoints to the address of that node only.",
		}.Command(),
		signingKeyCommand(),
		datadir.Recover(),
	)
}

// confirmWith returns a print function for a response that has no content.
func confirmWith(confirmation string) func(*command.Page, struct{}) {
	return func(p *command.Page, _ struct{}) { p.Line("%s", confirmation) }
}

func checkNodeID(label, id string) error {
	if command.IsNodeID(id) {
		return nil
	}
	return fmt.Errorf("%s: %.80q is not a valid node id: use a-z, 0-9 and hyphens, and don't start with a hyphen",
		label, id)
}

// nodeID is the node that the first argument names.
func nodeID(s *command.Session) (string, error) {
	return s.Args[0], s.CheckArgs(checkNodeID("ID", s.Args[0]))
}

func clusterTransfer(s *command.Session) error {
	if err := s.CheckFlag("to", checkNodeID); err != nil {
		return err
	}
	to := s.String("to")
	confirmation := "Leadership was moved."
	if to != "" {
		confirmation = "Leadership was moved to " + to + "."
	}
	return s.Change1((*client.Client).TransferLeadership, to).Print(confirmWith(confirmation))
}

func clusterFinalise(s *command.Session) error {
	return s.Change((*client.Client).FinaliseUpgrade).Print(func(p *command.Page, _ struct{}) {
		if p.DryRun {
			p.Line("The new release's features and rules would take effect, and you could no longer roll back.")
		} else {
			p.Line("The upgrade is finalised: the new release's features and rules are in effect.")
		}
	})
}

func clusterRemove(s *command.Session, id string) error {
	confirmation := "Member " + id + " was removed. Its disk still holds the operator token, the signing key and, " +
		"if the cluster was created with `licet init`, the key of the certificate authority.\n" +
		"next: Wipe that disk. If you can't, run `licet cluster revoke-node " + id + "` as root on a node."
	warnOfLostHistory(s, id)
	return s.Change1((*client.Client).RemoveMember, id).Print(confirmWith(confirmation))
}

// warnOfLostHistory warns if a member that is about to go has history that no other member has. An empty id means the
// node that responds.
func warnOfLostHistory(s *command.Session, id string) {
	c, err := s.Client()
	if err != nil {
		return // the removal reports that
	}
	answer, err := c.Members(s.Ctx())
	if err != nil {
		return
	}
	for _, m := range answer.Value.Members {
		if m.ID == cmp.Or(id, answer.Node) && m.History != nil && m.History.OnlyHere != nil {
			s.PrintWarnings([]string{fmt.Sprintf("Only %s has %s. To keep that history, take a backup that %[1]s has "+
				"written, and run `licet cluster restore --history-only` with it.",
				m.ID, noun.DescribeOwnHistory(m))})
		}
	}
}

func clusterJoinToken(s *command.Session, id string) error {
	seconds, err := s.ScaledFlag("ttl", noun.InSeconds, minJoinTokenSeconds, maxJoinTokenSeconds)
	if err != nil {
		return err
	}
	ttl := cmp.Or(time.Duration(seconds)*time.Second, time.Hour)
	answer, err := s.Change2((*client.Client).CreateJoinToken, id, ttl).Send()
	if err != nil {
		return err
	}
	file := s.String("out")
	if file == "" {
		return s.PrintAnswer(answer, func(p *command.Page, x apiv1.JoinToken) { p.Line("%s", x.Token) })
	}
	if err := s.Save(file, []byte(answer.Value.Token+"\n"), command.SecretMode); err != nil {
		return err
	}
	output := map[string]any{"node": id, "expires": answer.Value.Expires, "file": file}
	return s.PrintValue(output, func(p *command.Page) {
		p.Line("The token in %s lets %s join until %s.", file, id, humanize.FormatTime(answer.Value.Expires))
	})
}

func clusterLeave(s *command.Session) error {
	options, err := s.ClientOptions()
	if err != nil {
		return err
	}
	if n := len(options.Endpoints); n != 1 {
		return command.Usagef("Specify only that node's address: `licet cluster leave --endpoints http://HOST:PORT`.",
			"%s: there are %d endpoints, so it is unclear which node should leave", s.Name(), n)
	}
	confirmation := "The node at " + options.Endpoints[0] + " left the cluster and is stopping."
	warnOfLostHistory(s, "")
	return s.Change((*client.Client).Leave).Print(confirmWith(confirmation))
}
