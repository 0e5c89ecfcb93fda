// Package rideout lets an isolated node extend the leases whose home node it is, and answers the leader's
// questions about those leases (rules S1 to S3).
package rideout

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/licet/licet/cluster/clusterpb"
	"github.com/licet/licet/cluster/internal/anchor"
	"github.com/licet/licet/cluster/internal/core"
	"github.com/licet/licet/cluster/internal/guard"
	"github.com/licet/licet/cluster/internal/leaderwatch"
	"github.com/licet/licet/cluster/internal/peers"
	"github.com/licet/licet/cluster/internal/timekeeper"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/internal/system/pace"
)

// Rideout is the part of a node that connects its anchor to the cluster. It is safe for concurrent
// use.
type Rideout struct {
	core       *core.Core
	timekeeper *timekeeper.Timekeeper
	guard      *guard.Guard

	// Anchor extends leases while the node is isolated.
	Anchor *anchor.Anchor
}

// New returns a Rideout. Call OpenAnchor before anything else.
func New(core *core.Core, timekeeper *timekeeper.Timekeeper, guard *guard.Guard) *Rideout {
	return &Rideout{core: core, timekeeper: timekeeper, guard: guard}
}

// Name returns the name under which this node anchors leases, for fsmpb.Command (rule S1).
func (r *Rideout) Name() string {
	return seats.AnchorName(r.core.Options.Site, r.core.Options.ID, r.core.Identity.Admission())
}

// isAnchor reports whether a name stands for this node. Its site may have been renamed since.
func (r *Rideout) isAnchor(name string) bool {
	_, node, admission := seats.SplitAnchor(name)
	_, id, own := seats.SplitAnchor(r.Name())
	return node == id && admission == own
}

// Extend answers a renewal that could not be committed, from this node's own state (rule S2). It
// returns nil if the node may not extend the lease. The outcome has no index, because no entry
// decided it. Extend is safe for concurrent use.
func (r *Rideout) Extend(renewal *fsmpb.Renew) *fsmpb.Outcome {
	if r.guard.Unfit() != nil || r.core.Stopping.Load() || r.core.Broken.Load() || r.core.Removed.Load() {
		return nil
	}
	r.applyKnown()
	first := !r.Anchor.Extending()
	o, err := r.Anchor.Extend(renewal, r.Name())
	if r.anchorFailed(err) {
		return nil
	}
	if o.GetLease() != nil {
		r.core.Metrics.Extensions.Inc()
		if first {
			r.core.Log.Warn(
				"can't commit renewals; this node is extending its own leases locally for the partition grace period")
		}
	}
	return o
}

// OpenAnchor reads what the node has promised. Raft applies nothing after a restart until there is a
// leader, so the node applies by itself what it knew to be committed.
func (r *Rideout) OpenAnchor() (err error) {
	r.Anchor, err = anchor.Open(r.core.Options.DataDir, anchor.Node{
		Now: r.core.Clock.Now, Applied: r.core.Replica.LastApplied, Skew: func() time.Duration { return r.core.Clock.Compared().Limit },
	})
	if err == nil {
		r.applyKnown()
	}
	return err
}

func (r *Rideout) applyKnown() {
	for _, e := range r.Anchor.Committed() {
		r.core.Replica.ApplyAhead(r.core.Logs, e.Term, e.Index)
	}
}

// WatchAnchor saves what the node needs to go on extending leases after a restart.
func (r *Rideout) WatchAnchor() {
	for pace.Beat(r.core.Ctx, timekeeper.ContactEvery) {
		if r.core.Leader.Address() == "" {
			r.applyKnown()
		}
		r.anchorFailed(r.Anchor.Save(false))
	}
	r.anchorFailed(r.Anchor.Save(true))
}

// anchorFailed stops the node if its promises can't be written.
func (r *Rideout) anchorFailed(err error) bool {
	if err != nil && r.core.Ctx.Err() == nil {
		r.core.FailToWrite(err)
	}
	return err != nil
}

// ServeConfirm answers another node's call.
func (r *Rideout) ServeConfirm(ctx context.Context, request *clusterpb.ConfirmRequest) (*clusterpb.ConfirmReply, error) {
	if fault := r.guard.MemberFault(ctx); fault != nil {
		return nil, fault
	}
	confirmed, err := r.confirmHere(ctx, request.GetAsked())
	return &clusterpb.ConfirmReply{Confirmed: confirmed}, err
}

// confirmHere gives up as much of what the leader asks as this node's extensions allow (rule S3).
func (r *Rideout) confirmHere(ctx context.Context, asked *fsmpb.Confirmation) (*fsmpb.Confirmation, error) {
	if !r.isAnchor(asked.GetNode()) || r.core.Blank() {
		return nil, fmt.Errorf("node %s is not the home node %q", r.core.Options.ID, asked.GetNode())
	}
	if _, err := r.core.Replica.Wait(ctx, asked.Index); err != nil {
		return nil, err
	}
	confirmed, err := r.Anchor.Confirm(asked)
	r.anchorFailed(err)
	return confirmed, err
}

// AskAnchor asks the node behind an anchor's name to confirm.
func (r *Rideout) AskAnchor(ctx context.Context, asked *fsmpb.Confirmation) (*fsmpb.Confirmation, error) {
	_, id, _ := seats.SplitAnchor(asked.Node)
	if id == r.core.Options.ID {
		return r.confirmHere(ctx, asked)
	}
	member, ok := r.core.Server(id)
	if !ok {
		return nil, fmt.Errorf("node %s is not a member", id)
	}
	client, err := r.core.Peers.At(string(member.Address))
	if err != nil {
		return nil, err
	}
	reply, err := client.Confirm(ctx, &clusterpb.ConfirmRequest{Asked: asked})
	return reply.GetConfirmed(), err
}

// Answers reports whether the node behind an anchor's name responds, to this node or to another one. It is asked
// to confirm nothing.
func (r *Rideout) Answers(ctx context.Context, anchor string) bool {
	ctx, cancel := context.WithTimeout(ctx, peers.ProbeTimeout)
	defer cancel()
	_, err := r.AskAnchor(ctx, &fsmpb.Confirmation{Node: anchor})
	_, id, _ := seats.SplitAnchor(anchor)
	return err == nil || r.core.Links.Rows().Broken(r.core.Options.ID, id) && r.isRunning(anchor)
}

// Alone returns for how long the node has reached no leader, or 0 if that is less than AloneAfter.
func (r *Rideout) Alone() time.Duration {
	if gone := r.core.Leader.Outage(); gone >= leaderwatch.AloneAfter && r.core.Formed() {
		return gone
	}
	return 0
}

// Site counts the seats that are kept for a site during its partition grace period.
type Site struct {
	seats.RidingSite
	// Gone is set if the seats wait only for nodes that were removed or replaced, so no partition is to blame.
	Gone bool
	// Running is set if some member still reaches one of those home nodes.
	Running bool
	// FirstLossMs is the wall time at which the first program at the site loses its seat, or 0 if none will.
	FirstLossMs int64
}

// Riding returns the sites whose seats are in the partition grace period, as far as this node knows. here
// is true if this node is isolated itself, and then it knows only the leases whose home node it is. Riding
// is safe for concurrent use.
func (r *Rideout) Riding() (sites []Site, here bool) {
	var leaseMs int64
	var cut func(name string, overdue bool) bool
	here = r.Alone() > 0 || r.Anchor.Extending() && !r.core.Links.Rows().Works(r.core.Options.ID, r.core.Leader.ID())
	switch {
	case here:
		leaseMs = r.Anchor.LeaseMs()
		cut = func(name string, _ bool) bool { return r.isAnchor(name) }
	case r.core.Leader.Address() == "":
		return nil, false
	default:
		leaseMs = r.timekeeper.LeaseNowMs()
		cut = r.isIsolated
	}
	view := r.core.View()
	isolated := map[string][]string{}
	list := view.IsolatedSites(leaseMs, func(name string, overdue bool) bool {
		if !cut(name, overdue) {
			return false
		}
		if here || r.isMember(name) {
			site, _, _ := seats.SplitAnchor(name)
			isolated[site] = append(isolated[site], name)
		}
		return true
	})
	for _, x := range list {
		anchors := isolated[x.Site]
		running := slices.ContainsFunc(anchors, r.isRunning)
		sites = append(sites, Site{x, len(anchors) == 0, running, firstLossMs(view, anchors, leaseMs)})
	}
	return sites, here
}

func firstLossMs(view *fsm.View, anchors []string, leaseMs int64) (first int64) {
	for _, name := range anchors {
		ms := view.FirstLossMs(name, leaseMs)
		if first == 0 || ms != 0 && ms < first {
			first = ms
		}
	}
	return first
}

// isIsolated reports whether a home node is gone, or has lost its link with the leader. An overdue confirmation
// doesn't show that by itself, because a node that is back still waits for its extensions to expire.
func (r *Rideout) isIsolated(name string, overdue bool) bool {
	_, id, _ := seats.SplitAnchor(name)
	if !r.isMember(name) {
		_, replaced := r.core.Server(id)
		return overdue || !replaced
	}
	rows := r.core.Links.Rows()
	from := r.core.Leader.ID()
	if !rows.Reports(from) {
		from = r.core.Options.ID // the leader runs an older release
	}
	return rows.Broken(from, id) || rows.Broken(id, from) || overdue && !rows.Works(from, id)
}

// isRunning reports whether the table of links has recent news from a home node.
func (r *Rideout) isRunning(name string) bool {
	_, id, _ := seats.SplitAnchor(name)
	return r.isMember(name) && r.core.Links.Rows().Reports(id)
}

// isMember reports whether an anchor's name stands for a current member, and not for its predecessor.
func (r *Rideout) isMember(name string) bool {
	_, id, admission := seats.SplitAnchor(name)
	_, member := r.core.Server(id)
	return member && admission == strconv.FormatUint(r.core.AdmissionOf(id), 10)
}
