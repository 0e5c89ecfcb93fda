package cluster

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/hashicorp/raft"

	"github.com/licet/licet/cluster/clusterpb"
	"github.com/licet/licet/cluster/internal/core"
	"github.com/licet/licet/cluster/internal/failure"
	"github.com/licet/licet/cluster/internal/peers"
	"github.com/licet/licet/cluster/internal/rights"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/internal/pace"
)

// Member describes one node of the cluster, as this node sees it.
type Member struct {
	ID, Address, HTTPAddress, Site, Version string
	// Voter is set if the member counts towards a majority. A node that has just joined doesn't
	// yet.
	Voter bool
	// Replica is set if the member never votes (Options.Nonvoter).
	Replica bool
	Leader  bool
	// Reachable is false if the member didn't answer. The fields below are then unset.
	Reachable bool
	// Differs is set if the member's data belongs to another cluster, or its state differs from
	// this cluster's.
	Differs bool
	// Miscounted names the counts that the member has found wrong, until the cluster has counted anew.
	Miscounted []string
	// LastIndex is the end of the member's log. AppliedIndex and Digest describe its state.
	LastIndex, AppliedIndex uint64
	Digest                  string
	// Contact is the time since the member last heard from a leader. It is negative if it never
	// has.
	Contact time.Duration
	// ClockDifference is how far the member's clock is ahead of this node's.
	ClockDifference time.Duration
	// CertificateEnds, Safeguards and Rollback are unset if the member doesn't report them.
	CertificateEnds time.Time
	Safeguards      *core.Safeguards
	Rollback        *Rollback
}

// Members lists the members, and probes each for its status. Errors are *Error. It is safe for
// concurrent use.
func (n *Node) Members(ctx context.Context) ([]Member, error) {
	if !n.core.Formed() {
		return nil, failure.Errorf(failure.NotReady, "Node %s does not belong to a cluster yet.", n.core.Options.ID)
	}
	servers := n.core.Members()
	addresses := make([]string, len(servers))
	for i, m := range servers {
		addresses[i] = string(m.Address)
	}
	ctx, cancel := context.WithTimeout(ctx, peers.ProbeTimeout)
	defer cancel()
	request := n.core.ProbeRequest()
	request.Thorough = true
	answers := n.core.Peers.Probe(ctx, addresses, request)
	leader := n.core.Leader.ID()
	list := make([]Member, len(servers))
	for i, m := range servers {
		list[i] = Member{ID: string(m.ID), Address: string(m.Address), Voter: m.Suffrage == raft.Voter, Leader: string(m.ID) == leader}
		if a, ok := answers[string(m.Address)]; ok {
			list[i].Reachable, list[i].Replica, list[i].Differs = true, a.Reply.Nonvoter, n.guard.Differs(a.Reply)
			list[i].HTTPAddress, list[i].Site, list[i].Version = a.Reply.HttpAddress, a.Reply.Site, a.Reply.Version
			list[i].LastIndex, list[i].AppliedIndex, list[i].Digest = a.Reply.LastIndex, a.Reply.AppliedIndex, a.Reply.Digest
			list[i].Contact = time.Duration(a.Reply.ContactMs) * time.Millisecond
			list[i].ClockDifference = a.Difference(n.core.Clock)
			list[i].Miscounted = a.Reply.Miscounted
			list[i].takeUpkeep(a.Reply)
		}
	}
	return list, nil
}

// Remove asks the leader to remove a member. The leader refuses if the remaining healthy voters
// would not be a majority. It checks the caller's rights and logs who asked. Errors are *Error.
// Remove is safe for concurrent use.
func (n *Node) Remove(ctx context.Context, id string, who fsm.Principal) error {
	return n.core.OnLeader(ctx, func() *failure.Error { return n.removeFor(who, id) },
		func(ctx context.Context, leader clusterpb.NodeClient) (*clusterpb.Fault, error) {
			reply, err := leader.Remove(ctx, &clusterpb.RemoveRequest{Node: id, Actor: who.Actor(), Principal: rights.PrincipalProto(who)})
			return reply.GetFault(), err
		})
}

// Transfer hands leadership to a voter. If id is empty, it picks the most up-to-date voter at the
// most preferred site (see Policy). The leader checks the caller's rights and logs who asked.
// Errors are *Error. Transfer is safe for concurrent use.
func (n *Node) Transfer(ctx context.Context, id string, who fsm.Principal) error {
	return n.core.OnLeader(ctx, func() *failure.Error { return n.transferFor(who, id) },
		func(ctx context.Context, leader clusterpb.NodeClient) (*clusterpb.Fault, error) {
			reply, err := leader.Transfer(ctx, &clusterpb.TransferRequest{Node: id, Actor: who.Actor(), Principal: rights.PrincipalProto(who)})
			return reply.GetFault(), err
		})
}

// Leave removes this node from the cluster, and marks its data directory so that it can't rejoin by
// mistake. The caller then stops the node. The leader checks the caller's rights and logs who
// asked. Errors are *Error.
func (n *Node) Leave(ctx context.Context, who fsm.Principal) error {
	if len(n.core.Members()) < 2 {
		return failure.Errorf(failure.MemberRefused, "Node %s is the last member; a cluster without members is lost. Stop the node instead.", n.core.Options.ID)
	}
	if n.core.Raft.State() == raft.Leader {
		if err := n.rights.MayAdminister(who); err != nil {
			return err
		}
		if err := n.transferHere("", handover{who.Actor(), "it leaves"}); err != nil {
			return err
		}
	}
	if err := n.Remove(ctx, n.core.Options.ID, who); err != nil {
		return err
	}
	n.core.Removed.Store(true)
	if err := n.core.Identity.Leave(); err != nil {
		return fmt.Errorf("node %s left, but its data directory could not be marked: %w", n.core.Options.ID, err)
	}
	return nil
}

// removeFor checks the principal's rights and calls removeHere.
func (n *Node) removeFor(who fsm.Principal, id string) *failure.Error {
	if err := n.rights.MayAdminister(who); err != nil {
		return err
	}
	return n.removeHere(id, who.Actor())
}

// removeHere removes a member, on the leader. The leader refuses to remove itself. It must hand
// over leadership first, so that there is a leader to answer.
func (n *Node) removeHere(id, by string) *failure.Error {
	if n.core.Raft.State() != raft.Leader {
		return failure.Errorf(failure.NotLeader, "Node %s does not lead.", n.core.Options.ID)
	}
	n.changing.Lock()
	defer n.changing.Unlock()
	servers := n.core.Latest()
	i := slices.IndexFunc(servers, func(m raft.Server) bool { return string(m.ID) == id })
	switch {
	case i < 0:
		return failure.Errorf(failure.MemberNotFound, "No member has the id %q.", id)
	case id == n.core.Options.ID:
		return failure.Errorf(failure.MemberRefused, "Node %s leads; `licet cluster transfer` first, or let it leave.", id)
	}
	return n.removeMember(servers[i], by)
}

// removeMember removes a server from Raft's configuration. The caller holds n.changing.
func (n *Node) removeMember(m raft.Server, by string) *failure.Error {
	if m.Suffrage == raft.Voter {
		if err := n.checkQuorumWithout(string(m.ID)); err != nil {
			return err
		}
	}
	if err := n.core.Raft.RemoveServer(m.ID, 0, core.MemberTimeout).Error(); err != nil {
		return failure.FromRaft(err)
	}
	n.core.Log.Info("member removed", "node", m.ID, "voter", m.Suffrage == raft.Voter, "by", by)
	return nil
}

// checkQuorumWithout refuses to remove a voter if the remaining voters that follow this leader
// would not be a majority. Neither the removal nor any later write could be committed then. It
// retries briefly, because voters may not know the leader yet just after an election.
func (n *Node) checkQuorumWithout(id string) *failure.Error {
	const looks = 10
	for look := 1; ; look++ {
		voters, well := n.votersBut(id)
		need := voters/2 + 1
		if well >= need {
			return nil
		}
		if look == looks || !pace.Sleep(n.core.Ctx, n.core.Options.HeartbeatTimeout/looks) {
			return failure.Errorf(failure.MemberRefused, "Without %s there are %d voters, of which %d are healthy and %d are needed; bring another one up first.", id, voters, well, need)
		}
	}
}

// votersBut counts the voters other than id, and how many of those follow this leader.
func (n *Node) votersBut(id string) (voters, well int) {
	answers := n.core.ProbeMembers(n.core.Ctx, 0)
	for _, m := range n.core.Members() {
		if m.Suffrage != raft.Voter || string(m.ID) == id {
			continue
		}
		voters++
		a, ok := answers[string(m.Address)]
		if string(m.ID) == n.core.Options.ID || ok && a.Reply.LeaderAddress == n.core.Options.Advertise {
			well++
		}
	}
	return voters, well
}

// handover records who requested a leadership transfer, and why.
type handover struct{ by, reason string }

// transferFor checks the principal's rights and calls transferHere.
func (n *Node) transferFor(who fsm.Principal, id string) *failure.Error {
	if err := n.rights.MayAdminister(who); err != nil {
		return err
	}
	return n.transferHere(id, handover{who.Actor(), "asked for"})
}

func (n *Node) transferHere(id string, why handover) *failure.Error {
	if n.core.Raft.State() != raft.Leader {
		return failure.Errorf(failure.NotLeader, "Node %s does not lead.", n.core.Options.ID)
	}
	if id == n.core.Options.ID {
		return nil
	}
	to := id
	var err error
	target, fault := n.core.Voter(id)
	switch {
	case id != "" && fault != nil:
		return fault
	case id != "":
		err = n.awaitTransfer(n.handTo(target.ID))
	default:
		to, err = n.handToBest()
	}
	if err != nil {
		return failure.Errorf(failure.MemberRefused, "Leadership could not be handed over: %v.", err)
	}
	n.noteHandover(to, why)
	return nil
}

// noteHandover logs a leadership transfer on the former leader.
func (n *Node) noteHandover(to string, why handover) {
	if to == "" {
		to = "whoever has most of the log"
	}
	n.core.Log.Info("leadership handed over", "to", to, "by", why.by, "reason", why.reason)
}

// nodeItself returns the actor name for something that a node does on its own initiative.
func nodeItself(id string) string { return "node " + id }

// handToBest transfers leadership to the pilot's successor, and returns its id. If there is none or
// the transfer fails, it lets Raft choose and returns "". That is only a fallback, because in an
// idle cluster Raft may pick a node that is down.
func (n *Node) handToBest() (to string, err error) {
	if s, ok := n.pilot.Successor(); ok {
		if err := n.awaitTransfer(n.handTo(s.ID)); err == nil {
			return string(s.ID), nil
		}
	}
	return "", n.awaitTransfer(n.core.Raft.LeadershipTransfer())
}

// awaitTransfer waits for a leadership transfer, or until the node stops. Raft v1.7.3 may never
// resolve the future if it is shutting down.
func (n *Node) awaitTransfer(change raft.Future) error {
	mayRest := n.core.Transport.StayAwake()
	defer mayRest()
	done := make(chan error, 1)
	go func() { done <- change.Error() }()
	select {
	case err := <-done:
		return err
	case <-n.core.Ctx.Done():
		return raft.ErrRaftShutdown
	}
}

// knownFuture is a Raft future whose result is already known.
type knownFuture struct{ err error }

func (f knownFuture) Error() error { return f.err }
func (knownFuture) Index() uint64  { return 0 }
