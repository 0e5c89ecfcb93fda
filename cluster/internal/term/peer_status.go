package term

import (
	"time"

	"github.com/hashicorp/raft"

	"github.com/licet/licet/cluster/internal/peers"
)

// Peer is a member's status at the leader's last probe.
type Peer struct {
	ID        string
	Reachable bool
	Voter     bool
	// Lag is how many entries the member's log is behind, and Offset how far its clock is ahead.
	// Both are zero if it is unreachable.
	Lag    uint64
	Offset time.Duration
}

// PeerStatus returns the other members' status from the leader's last probe, or nil on a follower.
func (ld *Leader) PeerStatus() []Peer {
	if statuses := ld.peerStatus.Load(); statuses != nil {
		return *statuses
	}
	return nil
}

func (ld *Leader) recordPeerStatus(answers map[string]peers.ProbeResult) {
	lastIndex := ld.core.Raft.LastIndex()
	var statuses []Peer
	for _, m := range ld.core.Members() {
		if string(m.ID) == ld.core.Options.ID {
			continue
		}
		p := Peer{ID: string(m.ID), Voter: m.Suffrage == raft.Voter}
		if probe, ok := answers[string(m.Address)]; ok {
			p.Reachable = true
			p.Offset = probe.ClockOffset(ld.core.Clock)
			p.Lag = lastIndex - min(lastIndex, probe.Reply.LastIndex)
		}
		statuses = append(statuses, p)
	}
	before := ld.peerStatus.Swap(&statuses)
	if before != nil {
		ld.logPeerChanges(*before, statuses)
	} else {
		ld.logPeerChanges(nil, statuses)
	}
}

// logPeerChanges logs the members that have become unreachable, and those that are back.
func (ld *Leader) logPeerChanges(before, now []Peer) {
	wasUnreachable := map[string]bool{}
	for _, p := range before {
		wasUnreachable[p.ID] = !p.Reachable
	}
	for _, p := range now {
		switch {
		case !p.Reachable && !wasUnreachable[p.ID]:
			ld.core.Log.Warn("a member is unreachable", "member", p.ID)
		case p.Reachable && wasUnreachable[p.ID]:
			ld.core.Log.Info("a member is reachable again", "member", p.ID)
		}
	}
}
