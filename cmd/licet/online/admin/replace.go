package admin

import (
	"cmp"
	"context"
	"errors"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/admin/health"
	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cluster"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/internal/system/pace"
)

const (
	defaultReplaceWait = 10 * time.Minute
	memberPollInterval = 500 * time.Millisecond
	// unknownNodePolls is how many polls the command waits before it reports that the leader doesn't know a node. A
	// node that was never a member needs no replacement, and may join by itself in that time.
	unknownNodePolls = 10
)

func replaceVerb() command.Verb {
	return command.Verb{
		Name:  "replace",
		Usage: "bring back a node that lost its data, or replace it with a new node",
		Args:  []string{"ID", "[NEW]"},
		Run:   clusterReplace,
		Flags: []cli.Flag{
			command.StringFlag("wait", "wait up to `DURATION` until the node has caught up (default 10m)"),
		},
		About: "Use ID alone if the node has lost its data, has left or was removed. Start the node with its\n" +
			"configuration, its certificate and an empty data directory. It rejoins under the same name.\n" +
			"With NEW, start the new node. When it has caught up, licet removes ID, which stops if it is\n" +
			"still running. If ID is the last node that the clients know, first wait for one lease time (five\n" +
			"minutes by default) after NEW has joined, so that running programs learn of NEW.\n" +
			"You can start the node before you run this command, or while the command waits. If the command\n" +
			"is interrupted, run it again.",
	}
}

func clusterReplace(s *command.Session) error {
	for i, id := range s.Args {
		if err := checkNodeID([]string{"ID", "NEW"}[i], id); err != nil {
			return s.Usagef("%v", err)
		}
	}
	oldID := s.Args[0]
	newID := oldID
	if len(s.Args) == 2 {
		newID = s.Args[1]
		if newID == oldID {
			return s.Usagef(
				"ID and NEW are both %s; to bring that node back with an empty data directory, leave out NEW", oldID)
		}
	}
	wait, err := s.Duration("wait", defaultReplaceWait, time.Nanosecond, command.LongestDuration)
	if err != nil {
		return err
	}
	c, err := s.Client()
	if err != nil {
		return err
	}
	r := replacement{Session: s, client: c, oldID: oldID, newID: newID}
	if oldID == newID {
		return r.rejoinNode(wait)
	}
	if err := r.replaceNode(wait); err != nil {
		return err
	}
	return s.PrintValue(map[string]string{"old": oldID, "new": newID}, func(p *command.Page) {
		if !r.oldWasMember {
			p.Line("%s is a member and %s is not, so nothing was removed. The members are %s.",
				newID, oldID, strings.Join(r.remaining, ", "))
			return
		}
		p.Line("%s has replaced %s.", newID, oldID)
		if p.Short {
			p.Line("The members are now %s.", strings.Join(r.remaining, ", "))
		}
	})
}

// replacement is the state of one `licet cluster replace`, which polls the member list until the new node is
// ready. oldID equals newID if a node rejoins under its own name.
type replacement struct {
	*command.Session
	client       *client.Client
	oldID, newID string
	// reportedState is the last progress message that was printed.
	reportedState string
	// leaderless is set while the cluster has no leader.
	leaderless bool
	// oldWasMember is true if the old node was a member when the command began. remaining has the other members.
	oldWasMember bool
	remaining    []string
}

// errNoLeader means that the command has to wait, because only a leader can change the members.
var errNoLeader = errors.New("waiting for a leader, which takes a quorum of the nodes")

// readMembers returns the members if there is a leader. Otherwise it reports the wait and returns errNoLeader, or an
// error that ends the command if the cluster has lost its quorum for good.
func (r *replacement) readMembers(ctx context.Context) (list apiv1.MemberList, err error) {
	answer, err := r.client.Members(ctx)
	if err == nil && answer.Value.Leader != "" {
		r.leaderless = false
		return answer.Value, nil
	}
	if err != nil && client.CodeOf(err) != apiv1.CodeNotReady {
		return list, err
	}
	// Use the session's context, because ctx may have expired while waiting for a node that is not ready.
	nodes := health.QueryNodes(r.Ctx(), r.client, r.NodeEndpoints(r.client))
	if lost := health.NodeReportingLostQuorum(nodes); lost != nil {
		return list, &command.Failure{
			Exit: command.ExitUnreachable, Code: string(apiv1.CodeNoLeader), Detail: lost.NotReady,
			Next: cluster.RecoverAdvice + " Then run this command again.",
		}
	}
	r.leaderless = true
	r.reportProgress(errNoLeader.Error() + ". " + health.ConditionalRecoverAdvice)
	return list, errNoLeader
}

// isFinal reports whether waiting can't fix an error.
func isFinal(err error) bool {
	switch client.CodeOf(err) {
	case apiv1.CodeMemberRefused, apiv1.CodeForbidden, apiv1.CodeUnauthorized, apiv1.CodeUnsupported:
		return true
	}
	_, isFailure := errors.AsType[*command.Failure](err)
	return isFailure
}

// timeoutError returns the error for when --wait has run out. result says what has not happened, such as "n1 was not
// removed", and state is the last progress message.
func (r *replacement) timeoutError(result, state string) error {
	next := "Check the log of " + r.newID + ", then run the same command again."
	if r.leaderless {
		state = "the cluster has no leader"
		next = "Start the other nodes, and run the same command again. " + health.ConditionalRecoverAdvice
	}
	return command.Failf(command.ExitUnreachable, next, "%s: %s", result, state)
}

// replaceNode waits for the new node, and then removes the old one.
func (r *replacement) replaceNode(wait time.Duration) error {
	ctx, cancel := context.WithTimeout(r.Ctx(), wait)
	defer cancel()
	old, err := r.awaitNewNode(ctx)
	if err != nil || old == nil {
		return err
	}
	if old.Leader {
		r.reportProgress("moving leadership away from " + r.oldID)
		if _, err := r.client.TransferLeadership(ctx, ""); err != nil { // to any node
			return err
		}
	}
	r.reportProgress("removing " + r.oldID)
	_, err = r.client.RemoveMember(ctx, r.oldID)
	if client.CodeOf(err) == apiv1.CodeMemberNotFound {
		return nil
	}
	return err
}

// awaitNewNode waits until the new node can take over. It returns the old node, or nil if that is no longer a
// member.
func (r *replacement) awaitNewNode(ctx context.Context) (*apiv1.Member, error) {
	state := ""
	for {
		list, err := r.readMembers(ctx)
		if isFinal(err) {
			return nil, err
		}
		if err == nil {
			old := findMember(list, r.oldID)
			successor := findMember(list, r.newID)
			if old == nil && successor == nil {
				return nil, command.Failf(command.ExitNotFound, "`licet cluster members` shows the members.",
					"neither %s nor %s is a member", r.oldID, r.newID)
			}
			r.recordMembers(list)
			if state, err = describeReplacementWait(old, successor, r.newID); err != nil || state == "" {
				return old, err
			}
			r.reportProgress(state)
		}
		if pace.Sleep(ctx, memberPollInterval) {
			continue
		}
		// If the members could never be read although there may be a leader, the client's error explains more.
		if _, ok := errors.AsType[*client.Error](err); ok && state == "" && !r.leaderless {
			return nil, err
		}
		return nil, r.timeoutError(r.oldID+" was not removed", state)
	}
}

func (r *replacement) recordMembers(list apiv1.MemberList) {
	r.remaining = nil
	for _, m := range list.Members {
		if m.ID == r.oldID {
			r.oldWasMember = true
		} else {
			r.remaining = append(r.remaining, m.ID)
		}
	}
}

// describeReplacementWait says why the successor can't take over yet, or returns "".
// old and successor are nil if they are not members, and id is the successor's id. A replica never votes, and any other
// new member becomes a voter once it has caught up.
func describeReplacementWait(old, successor *apiv1.Member, id string) (string, error) {
	mayReplaceVoter := old == nil || old.Voter // once the old node is gone, its role is unknown
	switch {
	case successor == nil:
		return "waiting for " + id + " to join", nil
	case old != nil && old.Voter && successor.Replica && !successor.Voter:
		return "", command.Failf(command.ExitRefused, "Set node.voter to true on "+id+" and restart it.",
			"%s is a replica and never votes, but %s is a voter", id, old.ID)
	case !successor.Healthy:
		return "waiting for " + id + " to catch up", nil
	case mayReplaceVoter && !successor.Voter && !successor.Replica:
		return "waiting for " + id + " to become a voter", nil
	}
	return "", nil
}

func findMember(list apiv1.MemberList, id string) *apiv1.Member {
	for i := range list.Members {
		if list.Members[i].ID == id {
			return &list.Members[i]
		}
	}
	return nil
}

// reportProgress prints the state if it has changed.
func (r *replacement) reportProgress(state string) {
	if state != r.reportedState {
		r.reportedState = state
		r.Note("%s", state)
	}
}

// rejoinNode adds a node again under its own name, after it has lost its data, has left or was removed. It waits until
// the node has the cluster's data.
func (r *replacement) rejoinNode(wait time.Duration) error {
	ctx, cancel := context.WithTimeout(r.Ctx(), wait)
	defer cancel()
	id := r.newID
	hadToWait := false
	state := ""
	for polls := 1; ; polls++ {
		list, err := r.readMembers(ctx)
		if err == nil {
			member := findMember(list, id)
			state = describeRejoinWait(member, id)
			if state == "" {
				return r.printRejoined(hadToWait)
			}
			r.reportProgress(state)
			hadToWait = true
			// ReplaceMember lets the node join for only a short time, so repeat it on each poll. If the node's data
			// differs from the cluster's, the leader rejects the request and says what to do.
			hasCaughtUp := isRespondingMember(member) && !health.LostData(*member) && member.Healthy
			if !hasCaughtUp {
				_, err = r.client.ReplaceMember(ctx, id)
			}
		}
		if isFinal(err) || client.CodeOf(err) == apiv1.CodeMemberNotFound && polls >= unknownNodePolls {
			return err
		}
		if !pace.Sleep(ctx, memberPollInterval) {
			return r.timeoutError(id+" has not rejoined", cmp.Or(state, "no node returned the list of members"))
		}
	}
}

// printRejoined prints the result of rejoinNode. If the command never had to wait, the node was a member all along.
func (r *replacement) printRejoined(hadToWait bool) error {
	return r.PrintValue(map[string]string{"old": r.newID, "new": r.newID}, func(p *command.Page) {
		if hadToWait {
			p.Line("%s has rejoined the cluster.", r.newID)
		} else {
			p.Line("%s is a member and has the cluster's data, so there is nothing to replace.", r.newID)
		}
	})
}

// isRespondingMember reports whether a node is a member, and has responded with the index of its Raft log.
func isRespondingMember(m *apiv1.Member) bool { return m != nil && m.Index != nil }

// describeRejoinWait says why a node has not rejoined yet, or returns "".
func describeRejoinWait(m *apiv1.Member, id string) string {
	switch {
	case !isRespondingMember(m):
		return "waiting for " + id + " to start with an empty data directory"
	case health.LostData(*m):
		return "waiting for " + id + " to be added to the cluster"
	case !m.Healthy:
		return "waiting for " + id + " to catch up"
	case !m.Voter && !m.Replica:
		return "waiting for " + id + " to become a voter"
	}
	return ""
}
