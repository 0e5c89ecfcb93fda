package cluster

import (
	"context"

	"github.com/hashicorp/raft"

	"github.com/licet/licet/cluster/internal/peers"
	"github.com/licet/licet/cluster/internal/pilot"
)

// connectPilot connects a pilot to the node, once Raft runs.
func (n *Node) connectPilot() {
	n.rounds = make(chan map[string]peers.Probed, 1)
	n.pilot = pilot.New(pilot.Node{
		ID: n.core.Options.ID, Site: n.core.Options.Site, HeartbeatTimeout: n.core.Options.HeartbeatTimeout,
		Raft: n.core.Raft, Log: n.core.Log, Changing: &n.changing, Members: n.core.Members,
		Steady: n.core.Clock.Steady, ClockAgrees: n.core.Clock.Agrees, Probe: n.probeRound, AnswersAs: n.core.AnswersAs,
		Policy: func() pilot.Policy {
			p := n.core.Policy.Load()
			return pilot.Policy{
				PreferredSites: p.PreferredSites, PreferredAfter: p.PreferredAfter,
				Stabilisation: p.Stabilisation, RemoveDeadAfter: p.RemoveDeadAfter, MinVoters: p.MinVoters,
			}
		},
		Remove: func(id string) error {
			if fault := n.removeHere(id, pilot.Actor); fault != nil {
				return fault
			}
			return nil
		},
		HandOver: func(id raft.ServerID, address raft.ServerAddress) error {
			err := n.awaitTransfer(n.core.Raft.LeadershipTransferToServer(id, address))
			if err == nil {
				n.noteHandover(string(id), handover{pilot.Actor, "its site is preferred"})
			}
			return err
		},
	})
}

// probeRound probes the members for the pilot, and passes the answers to guardMembers too.
func (n *Node) probeRound(ctx context.Context) (list []pilot.Answer) {
	answers := n.core.ProbeMembers(ctx, 0)
	select {
	case n.rounds <- answers:
	default: // guardMembers is still busy with the previous round
	}
	for _, a := range answers {
		list = append(list, pilot.Answer{Reply: a.Reply, At: a.Replied})
	}
	return list
}

// probeRounds returns the channel that gets the replies of each round.
func (n *Node) probeRounds() <-chan map[string]peers.Probed { return n.rounds }
