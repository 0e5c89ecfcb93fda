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
		ID: n.options.ID, Site: n.options.Site, HeartbeatTimeout: n.options.HeartbeatTimeout,
		Raft: n.raft, Log: n.log, Changing: &n.changing, Members: n.members,
		Steady: n.clock.Steady, ClockAgrees: n.clock.Agrees, Probe: n.probeRound, AnswersAs: n.answersAs,
		Policy: func() pilot.Policy {
			p := n.policy.Load()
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
			err := n.awaitTransfer(n.raft.LeadershipTransferToServer(id, address))
			if err == nil {
				n.noteHandover(string(id), handover{pilot.Actor, "its site is preferred"})
			}
			return err
		},
	})
}

// probeRound probes the members for the pilot, and passes the answers to guardMembers too.
func (n *Node) probeRound(ctx context.Context) (list []pilot.Answer) {
	answers := n.probeMembers(ctx, 0)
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
