package watch

import (
	"context"
	"time"

	"github.com/licet/licet/cluster/internal/identity"
	"github.com/licet/licet/cluster/internal/links"
	"github.com/licet/licet/cluster/internal/peers"
	"github.com/licet/licet/internal/system/pace"
)

// HandleProbe receives the result of every probe of another node. It passes the result to the guard, which checks that
// this node may stay in the cluster, and to Links, the table of which members reach which. id is the member that was
// expected to reply, or "".
func (w *Watcher) HandleProbe(id string, result peers.ProbeResult) {
	if result.Err == nil {
		w.guard.HandleProbeReply(result.Reply)
	}
	ownCluster, _ := w.core.Identity.Cluster()
	sameCluster := result.Err == nil && !identity.IsOtherCluster(ownCluster, result.Reply.Cluster)
	if sameCluster {
		w.core.Links.Merge(result.Reply, result.SentAt)
	}
	if id != "" && id != w.core.Options.ID {
		// A node without this cluster's data doesn't count as the expected member.
		reachedMember := sameCluster && result.Reply.HasClusterData()
		w.core.Links.RecordProbe(id, reachedMember)
	}
}

// WatchLinks probes the members while one of them is new or has missed a probe. It waits longer than other probes
// do, so that a slow link doesn't count as broken.
func (w *Watcher) WatchLinks() {
	for pace.SleepUntilBeat(w.core.Ctx, time.Second) {
		var ids, addresses []string
		for _, m := range w.core.Members() {
			if string(m.ID) != w.core.Options.ID {
				ids = append(ids, string(m.ID))
				addresses = append(addresses, string(m.Address))
			}
		}
		hasLeader := w.core.Leader.ID() != ""
		if hasLeader {
			w.core.Links.KeepOnly(ids) // forget former members
		}
		reached := w.core.Links.Rows()[w.core.Options.ID].Reaches
		if len(reached) < len(ids) {
			ctx, cancel := context.WithTimeout(w.core.Ctx, links.BrokenAfter/2)
			w.core.Peers.Probe(ctx, addresses, w.core.NewProbeRequest()) // the results go to HandleProbe
			cancel()
		}
	}
}
