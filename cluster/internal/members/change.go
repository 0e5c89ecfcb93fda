// Package members changes who belongs to the cluster and who leads it. It adds, moves and removes members, and
// hands leadership over.
package members

import (
	"context"
	"fmt"
	"slices"

	"github.com/hashicorp/raft"

	"github.com/licet/licet/cluster/clusterpb"
	"github.com/licet/licet/cluster/internal/core"
	"github.com/licet/licet/cluster/internal/failure"
	"github.com/licet/licet/cluster/internal/guard"
	"github.com/licet/licet/cluster/internal/keys"
	"github.com/licet/licet/cluster/internal/peers"
	"github.com/licet/licet/cluster/internal/pilot"
	"github.com/licet/licet/cluster/internal/rights"
	"github.com/licet/licet/cluster/internal/upgrade"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/system/pace"
)

// Manager is the part of a node that changes Raft's configuration and leader. It is safe for
// concurrent use.
type Manager struct {
	core    *core.Core
	upgrade *upgrade.Upgrade
	guard   *guard.Guard
	rights  *rights.Checker
	keys    *keys.Keys

	// Pilot promotes and removes members automatically while this node leads.
	Pilot *pilot.Pilot
	// probeRounds passes each round of the pilot's probe replies to package term, which runs the leader's periodic
	// work.
	probeRounds chan map[string]peers.ProbeResult
	// changing is held while the leader changes Raft's configuration.
	changing core.ChanMutex
	// rejoinPermits holds the nodes that operators have allowed to rejoin.
	rejoinPermits rejoinPermits
}

// New returns a Manager. Call CreatePilot once Raft runs.
func New(
	core *core.Core, upgrade *upgrade.Upgrade, guard *guard.Guard, rights *rights.Checker, keys *keys.Keys,
) *Manager {
	return &Manager{core: core, upgrade: upgrade, guard: guard, rights: rights, keys: keys}
}

// Remove asks the leader to remove a member. The leader refuses if the remaining healthy voters would not be a
// quorum. It checks the caller's rights and logs who asked. Errors are *failure.Error.
func (mgr *Manager) Remove(ctx context.Context, id string, principal roles.Principal) error {
	removeHere := func() *failure.Error { return mgr.ServeRemove(principal, id) }
	forwardToLeader := func(ctx context.Context, leader clusterpb.NodeClient) (*clusterpb.Fault, error) {
		request := &clusterpb.RemoveRequest{
			Node:      id,
			Actor:     principal.Actor(),
			Principal: rights.PrincipalProto(principal),
		}
		reply, err := leader.Remove(ctx, request)
		return reply.GetFault(), err
	}
	return mgr.core.RunOnLeader(ctx, removeHere, forwardToLeader)
}

// Leave removes this node from the cluster, and marks its data directory so that it can't rejoin by
// mistake. The caller then stops the node. The leader checks the caller's rights and logs who
// asked. Errors are *failure.Error.
func (mgr *Manager) Leave(ctx context.Context, principal roles.Principal) error {
	if len(mgr.core.Members()) < 2 {
		return failure.Errorf(failure.MemberRefused,
			"Node %s is the last member, and removing it would destroy the cluster. Stop the node instead.",
			mgr.core.Options.ID)
	}
	if mgr.core.Raft.State() == raft.Leader {
		if err := mgr.rights.CheckMayAdminister(principal); err != nil {
			return err
		}
		// A leader can't remove itself, so it hands leadership over first.
		const anyVoter = ""
		handover := Handover{principal.Actor(), "it is leaving the cluster"}
		if err := mgr.TransferAsLeader(anyVoter, handover); err != nil {
			return err
		}
	}
	if err := mgr.Remove(ctx, mgr.core.Options.ID, principal); err != nil {
		return err
	}
	mgr.core.Removed.Store(true)
	if err := mgr.core.Identity.MarkLeft(); err != nil {
		return fmt.Errorf("node %s left the cluster, but failed to record that in its data directory: %w",
			mgr.core.Options.ID, err)
	}
	return nil
}

// ServeRemove checks the principal's rights and calls removeAsLeader.
func (mgr *Manager) ServeRemove(principal roles.Principal, id string) *failure.Error {
	if err := mgr.rights.CheckMayAdminister(principal); err != nil {
		return err
	}
	return mgr.removeAsLeader(id, principal.Actor())
}

// removeAsLeader removes a member, on the leader. The leader refuses to remove itself. It must hand
// over leadership first, so that there is a leader to answer.
func (mgr *Manager) removeAsLeader(id, actor string) *failure.Error {
	if mgr.core.Raft.State() != raft.Leader {
		return failure.Errorf(failure.NotLeader, "Node %s is not the leader.", mgr.core.Options.ID)
	}
	mgr.changing.Lock()
	defer mgr.changing.Unlock()
	servers := mgr.core.RaftServers()
	i := slices.IndexFunc(servers, func(m raft.Server) bool { return string(m.ID) == id })
	switch {
	case i < 0:
		return failure.Errorf(failure.MemberNotFound, "No member has the id %q.", id)
	case id == mgr.core.Options.ID:
		return failure.Errorf(failure.MemberRefused,
			"Node %s is the leader. Run `licet cluster transfer` first, or run `licet cluster leave` on that node.", id)
	}
	return mgr.removeMember(servers[i], actor)
}

// removeMember removes a server from Raft's configuration. The caller holds mgr.changing.
func (mgr *Manager) removeMember(m raft.Server, actor string) *failure.Error {
	if m.Suffrage == raft.Voter {
		if err := mgr.checkQuorumWithout(string(m.ID)); err != nil {
			return err
		}
	}
	if err := mgr.core.Raft.RemoveServer(m.ID, 0, core.MemberChangeTimeout).Error(); err != nil {
		return failure.FromRaft(err)
	}
	mgr.core.Log.Info("member removed", "node", m.ID, "voter", m.Suffrage == raft.Voter, "by", actor)
	return nil
}

// checkQuorumWithout refuses to remove a voter if the remaining voters that follow this leader would not be a
// quorum. Neither the removal nor any later write could be committed then. It retries briefly, because voters may
// not know the leader yet just after an election.
func (mgr *Manager) checkQuorumWithout(id string) *failure.Error {
	const maxAttempts = 10
	for attempt := 1; ; attempt++ {
		voters, healthy := mgr.countVotersExcept(id)
		quorum := voters/2 + 1
		if healthy >= quorum {
			return nil
		}
		if attempt == maxAttempts || !pace.Sleep(mgr.core.Ctx, mgr.core.Options.HeartbeatTimeout/maxAttempts) {
			return failure.Errorf(failure.MemberRefused,
				"Removing %s would lose the quorum: of the %d remaining voting nodes, %d are healthy and %d are "+
					"needed. Bring another node up first.", id, voters, healthy, quorum)
		}
	}
}

// countVotersExcept counts the voters other than id, and how many of those follow this leader.
func (mgr *Manager) countVotersExcept(id string) (voters, healthy int) {
	answers := mgr.core.ProbeMembers(mgr.core.Ctx)
	for _, m := range mgr.core.Members() {
		if m.Suffrage != raft.Voter || string(m.ID) == id {
			continue
		}
		voters++
		probe, ok := answers[string(m.Address)]
		followsThisLeader := ok && probe.Reply.LeaderAddress == mgr.core.Options.Advertise
		if string(m.ID) == mgr.core.Options.ID || followsThisLeader {
			healthy++
		}
	}
	return voters, healthy
}
