package admin

import (
	"cmp"
	"context"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/internal/health"
	"github.com/licet/licet/internal/system/pace"
)

// This file has `licet cluster replace ID` without a new node: a node that has lost its data, has left or was removed
// starts with an empty data directory, and joins again.

// rejoinNode adds a node again under its own name, and waits until the node has the cluster's data.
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
			if state == nothingToAwait {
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
		if isFinal(err) || isStillUnknown(err, polls) {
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

// describeRejoinWait says why a node has not rejoined yet, or returns nothingToAwait.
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
	return nothingToAwait
}

// isStillUnknown reports whether the leader doesn't know a node, although the node has had time to join.
func isStillUnknown(err error, polls int) bool {
	return client.CodeOf(err) == apiv1.CodeMemberNotFound && polls >= unknownNodePolls
}
