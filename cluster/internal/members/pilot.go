package members

import (
	"context"

	"github.com/hashicorp/raft"

	"github.com/licet/licet/cluster/internal/failure"
	"github.com/licet/licet/cluster/internal/peers"
	"github.com/licet/licet/cluster/internal/pilot"
)

// CreatePilot creates the pilot, which promotes and removes members and moves leadership automatically while this
// node leads. Call it once Raft runs.
func (mgr *Manager) CreatePilot() {
	mgr.probeRounds = make(chan map[string]peers.ProbeResult, 1)
	mgr.Pilot = pilot.New(pilot.Node{
		ID:               mgr.core.Options.ID,
		Site:             mgr.core.Options.Site,
		HeartbeatTimeout: mgr.core.Options.HeartbeatTimeout,
		Raft:             mgr.core.Raft,
		Log:              mgr.core.Log,
		MembershipLock:   &mgr.changing,
		Members:          mgr.core.Members,
		Steady:           mgr.core.Clock.Steady,
		ClockAgrees:      mgr.core.Clock.AgreesWith,
		Probe:            mgr.probeRound,
		IsNodeAt:         mgr.core.IsNodeAt,
		Policy: func() pilot.Policy {
			p := mgr.core.Policy.Load()
			return pilot.Policy{
				PreferredSites:  p.PreferredSites,
				PreferredAfter:  p.PreferredAfter,
				Stabilisation:   p.Stabilisation,
				RemoveDeadAfter: p.RemoveDeadAfter,
				MinVoters:       p.MinVoters,
			}
		},
		Remove: func(id string) error {
			return failure.AsError(mgr.removeAsLeader(id, pilot.Actor))
		},
		TransferLeadership: func(id raft.ServerID, address raft.ServerAddress) error {
			err := mgr.AwaitTransfer(mgr.core.Raft.LeadershipTransferToServer(id, address))
			if err == nil {
				mgr.logHandover(string(id), Handover{pilot.Actor, "its site is preferred"})
			}
			return err
		},
	})
}

// probeRound probes the members for the pilot, and passes the answers to ProbeRounds too.
func (mgr *Manager) probeRound(ctx context.Context) (list []pilot.TimedReply) {
	answers := mgr.core.ProbeMembers(ctx)
	select {
	case mgr.probeRounds <- answers:
	default: // the reader of ProbeRounds is still busy with the previous round
	}
	for _, probe := range answers {
		list = append(list, pilot.TimedReply{Reply: probe.Reply, ReceivedAt: probe.RepliedAt})
	}
	return list
}

// ProbeRounds returns the channel that gets the replies of each round.
func (mgr *Manager) ProbeRounds() <-chan map[string]peers.ProbeResult { return mgr.probeRounds }
