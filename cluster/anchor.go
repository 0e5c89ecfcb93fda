package cluster

import (
	"context"
	"fmt"
	"time"

	"github.com/licet/licet/cluster/clusterpb"
	"github.com/licet/licet/cluster/internal/anchor"
	"github.com/licet/licet/cluster/internal/leaderwatch"
	"github.com/licet/licet/cluster/internal/timekeeper"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/internal/pace"
)

// Anchor returns the name under which this node anchors leases, for fsmpb.Command (rule S1).
func (n *Node) Anchor() string {
	return fsm.AnchorName(n.core.Options.Site, n.core.Options.ID, n.core.Identity.Admission())
}

// isAnchor reports whether a name stands for this node. Its site may have been renamed since.
func (n *Node) isAnchor(name string) bool {
	_, node, admission := fsm.SplitAnchor(name)
	_, id, own := fsm.SplitAnchor(n.Anchor())
	return node == id && admission == own
}

// Extend answers a renewal that could not be committed, from this node's own state (rule S2). It
// returns nil if the node may not extend the lease. The outcome has no index, because no entry
// decided it. Extend is safe for concurrent use.
func (n *Node) Extend(renewal *fsmpb.Renew) *fsmpb.Outcome {
	if n.guard.Unfit() != nil || n.core.Stopping.Load() || n.core.Broken.Load() || n.core.Removed.Load() {
		return nil
	}
	n.applyKnown()
	first := !n.anchor.Extending()
	o, err := n.anchor.Extend(renewal, n.Anchor())
	if n.anchorFailed(err) {
		return nil
	}
	if o.GetLease() != nil {
		n.core.Metrics.Extensions.Inc()
		if first {
			n.core.Log.Warn("renewals can't be committed, so this node extends the leases that are anchored here")
		}
	}
	return o
}

// openAnchor reads what the node has promised. Raft applies nothing after a restart until there is a
// leader, so the node applies by itself what it knew to be committed.
func (n *Node) openAnchor() (err error) {
	n.anchor, err = anchor.Open(n.core.Options.DataDir, anchor.Node{
		Now: n.core.Clock.Now, Applied: n.core.Replica.LastApplied, Skew: func() time.Duration { return n.core.Clock.Compared().Limit },
	})
	if err == nil {
		n.applyKnown()
	}
	return err
}

func (n *Node) applyKnown() {
	for _, e := range n.anchor.Committed() {
		n.core.Replica.ApplyAhead(n.core.Logs, e.Term, e.Index)
	}
}

// watchAnchor saves what the node needs to go on extending leases after a restart.
func (n *Node) watchAnchor() {
	for pace.Beat(n.core.Ctx, timekeeper.ContactEvery) {
		if n.core.Leader.Address() == "" {
			n.applyKnown()
		}
		n.anchorFailed(n.anchor.Save(false))
	}
	n.anchorFailed(n.anchor.Save(true))
}

// anchorFailed stops the node if its promises can't be written.
func (n *Node) anchorFailed(err error) bool {
	if err != nil && n.core.Ctx.Err() == nil {
		n.core.FailToWrite(err)
	}
	return err != nil
}

// serveConfirm answers another node's call.
func (n *Node) serveConfirm(ctx context.Context, request *clusterpb.ConfirmRequest) (*clusterpb.ConfirmReply, error) {
	if fault := n.guard.MemberFault(ctx); fault != nil {
		return nil, fault
	}
	confirmed, err := n.confirmHere(ctx, request.GetAsked())
	return &clusterpb.ConfirmReply{Confirmed: confirmed}, err
}

// confirmHere gives up as much of what the leader asks as this node's extensions allow (rule S3).
func (n *Node) confirmHere(ctx context.Context, asked *fsmpb.Confirmation) (*fsmpb.Confirmation, error) {
	if !n.isAnchor(asked.GetNode()) || n.core.Blank() {
		return nil, fmt.Errorf("node %s is not the anchor %q", n.core.Options.ID, asked.GetNode())
	}
	if _, err := n.core.Replica.Wait(ctx, asked.Index); err != nil {
		return nil, err
	}
	confirmed, err := n.anchor.Confirm(asked)
	n.anchorFailed(err)
	return confirmed, err
}

// askAnchor asks the node behind an anchor's name to confirm.
func (n *Node) askAnchor(ctx context.Context, asked *fsmpb.Confirmation) (*fsmpb.Confirmation, error) {
	_, id, _ := fsm.SplitAnchor(asked.Node)
	if id == n.core.Options.ID {
		return n.confirmHere(ctx, asked)
	}
	member, ok := n.core.Server(id)
	if !ok {
		return nil, fmt.Errorf("node %s is not a member", id)
	}
	client, err := n.core.Peers.At(string(member.Address))
	if err != nil {
		return nil, err
	}
	reply, err := client.Confirm(ctx, &clusterpb.ConfirmRequest{Asked: asked})
	return reply.GetConfirmed(), err
}

// alone returns for how long the node has known no leader, or 0 if that is less than AloneAfter.
func (n *Node) alone() time.Duration {
	if gone := n.core.Leader.Outage(); gone >= leaderwatch.AloneAfter && n.core.Formed() {
		return gone
	}
	return 0
}

// Riding returns the sites whose seats ride out a cut, as far as this node knows. here is true if
// it is cut off itself; it then knows only its own seats. Riding is safe for concurrent use.
func (n *Node) Riding() (sites []fsm.RidingSite, here bool) {
	view := n.core.View()
	if n.alone() > 0 || n.anchor.Extending() {
		return view.Riding(n.anchor.LeaseMs(), func(name string, _ bool) bool { return n.isAnchor(name) }), true
	}
	if n.core.Leader.Address() == "" {
		return nil, false
	}
	answered := n.core.Clock.Compared().Others
	return view.Riding(n.timekeeper.LeaseNowMs(), func(name string, overdue bool) bool {
		_, id, _ := fsm.SplitAnchor(name)
		_, answers := answered[id]
		return overdue || answered != nil && !answers && id != n.core.Options.ID
	}), false
}
