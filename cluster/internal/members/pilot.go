package members

import (
	"context"

	"github.com/hashicorp/raft"

	"github.com/licet/licet/cluster/internal/peers"
	"github.com/licet/licet/cluster/internal/pilot"
)

// ConnectPilot connects a pilot to the node, once Raft runs.
func (ro *Roster) ConnectPilot() {
	ro.rounds = make(chan map[string]peers.Probed, 1)
	ro.Pilot = pilot.New(pilot.Node{
		ID: ro.core.Options.ID, Site: ro.core.Options.Site, HeartbeatTimeout: ro.core.Options.HeartbeatTimeout,
		Raft: ro.core.Raft, Log: ro.core.Log, Changing: &ro.changing, Members: ro.core.Members,
		Steady: ro.core.Clock.Steady, ClockAgrees: ro.core.Clock.Agrees, Probe: ro.probeRound, AnswersAs: ro.core.AnswersAs,
		Policy: func() pilot.Policy {
			p := ro.core.Policy.Load()
			return pilot.Policy{
				PreferredSites: p.PreferredSites, PreferredAfter: p.PreferredAfter,
				Stabilisation: p.Stabilisation, RemoveDeadAfter: p.RemoveDeadAfter, MinVoters: p.MinVoters,
			}
		},
		Remove: func(id string) error {
			if fault := ro.removeHere(id, pilot.Actor); fault != nil {
				return fault
			}
			return nil
		},
		HandOver: func(id raft.ServerID, address raft.ServerAddress) error {
			err := ro.AwaitTransfer(ro.core.Raft.LeadershipTransferToServer(id, address))
			if err == nil {
				ro.noteHandover(string(id), Handover{pilot.Actor, "its site is preferred"})
			}
			return err
		},
	})
}

// probeRound probes the members for the pilot, and passes the answers to ProbeRounds too.
func (ro *Roster) probeRound(ctx context.Context) (list []pilot.Answer) {
	answers := ro.core.ProbeMembers(ctx, 0)
	select {
	case ro.rounds <- answers:
	default: // the leader's term is still busy with the previous round
	}
	for _, a := range answers {
		list = append(list, pilot.Answer{Reply: a.Reply, At: a.Replied})
	}
	return list
}

// ProbeRounds returns the channel that gets the replies of each round.
func (ro *Roster) ProbeRounds() <-chan map[string]peers.Probed { return ro.rounds }
