package watch

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"github.com/licet/licet/cluster/internal/core"
	"github.com/licet/licet/cluster/internal/links"
	"github.com/licet/licet/internal/system/pace"
	"github.com/licet/licet/internal/system/roundtrip"
	"github.com/licet/licet/transport"
)

// trialRoundTrips is the time that a trial needs: one round trip for TCP, two for TLS, and one to spare.
const trialRoundTrips = 4

// TryConnections regularly opens a new connection from this voter to each other voter, as an election would, until
// the node stops. The results go to operators, and into the choice of the next leader. Requests keep using the
// connections that work.
func (w *Watcher) TryConnections() {
	for pace.SleepUntilBeat(w.core.Ctx, time.Second) {
		own, leader := w.core.Options.ID, w.core.Leader.ID()
		isVoter := slices.Contains(core.IDs(w.core.Voters()), own)

		var trials sync.WaitGroup
		for _, m := range w.core.OtherMembers() {
			id := string(m.ID)
			if !isVoter || m.Suffrage != raft.Voter {
				w.core.Links.RecordTrial(id, links.NoTrial, nil) // it may have been a voter
			} else if kind := w.core.Links.DueTrial(id, leader == own || leader == id); kind != links.NoTrial {
				trials.Go(func() { w.core.Links.RecordTrial(id, kind, w.tryConnection(m, kind)) })
			}
		}
		trials.Wait()
	}
}

// tryConnection returns an error if a new connection fails, although the member responds well on an old one. A member
// that is down, or too slow for a handshake, is already reported as such.
func (w *Watcher) tryConnection(m raft.Server, kind links.Trial) error {
	o := &w.core.Options
	peer := w.core.ResolvePeer(string(m.Address))
	timeout := w.core.Timeout(roundtrip.Connect)
	ctx, cancel := context.WithTimeout(w.core.Ctx, timeout)
	defer cancel()

	err := o.Certificates.TryConnection(ctx, transport.Trial{
		Dial: o.Dial, Address: peer.Address, Node: string(m.ID), Small: kind == links.SmallTrial,
	})
	if err == nil {
		return nil
	}
	timedOut := ctx.Err() != nil
	w.core.Log.Debug("a new connection to a voter failed", "peer", m.ID, "reason", err)

	probe := w.core.Peers.ProbeOne(w.core.Ctx, peer, w.core.NewProbeRequest())
	if probe.Err != nil || timedOut && probe.RepliedAt.Sub(probe.SentAt) > timeout/trialRoundTrips {
		return nil // the trial says nothing about such a member
	}
	return err
}
