// Package partitiongrace lets an isolated node extend its leases for the partition grace period, and lets the
// leader ask whether those leases have ended (rules S1 to S3). A node may extend only the leases whose home node it
// is, which are those that clients checked out through it. Package homenode makes the decisions, and this package
// connects it to the cluster. A home node's name consists of its site, its id and its admission number. Protobuf
// messages call a home node an "anchor".
package partitiongrace

import (
	"context"
	"fmt"
	"math"
	"slices"
	"strconv"
	"time"

	"github.com/licet/licet/cluster/clusterpb"
	"github.com/licet/licet/cluster/internal/core"
	"github.com/licet/licet/cluster/internal/guard"
	"github.com/licet/licet/cluster/internal/homenode"
	"github.com/licet/licet/cluster/internal/leaderwatch"
	"github.com/licet/licet/cluster/internal/timekeeper"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/internal/system/pace"
	"github.com/licet/licet/internal/system/roundtrip"
	"github.com/licet/licet/transport"
)

// Extender is the part of a node that acts as the home node of leases. It is safe for concurrent use.
type Extender struct {
	core       *core.Core
	timekeeper *timekeeper.Timekeeper
	guard      *guard.Guard

	HomeNode *homenode.HomeNode
}

// New returns an Extender. Call Open before anything else.
func New(core *core.Core, timekeeper *timekeeper.Timekeeper, guard *guard.Guard) *Extender {
	return &Extender{core: core, timekeeper: timekeeper, guard: guard}
}

// HomeNodeName returns the name that identifies this node as a home node, for fsmpb.Command (rule S1).
func (e *Extender) HomeNodeName() string {
	return leases.HomeNodeName(e.core.Options.Site, e.core.Options.ID, e.core.Identity.Admission())
}

// isThisNode reports whether a home node's name stands for this node. It ignores the site, which may have been renamed.
func (e *Extender) isThisNode(name string) bool {
	_, node, admission := leases.SplitHomeNodeName(name)
	_, ownID, ownAdmission := leases.SplitHomeNodeName(e.HomeNodeName())
	return node == ownID && admission == ownAdmission
}

// Extend answers a renewal that could not be committed, from this node's own state (rule S2). It returns nil if the
// node may not extend the lease. The outcome has no log index, because it didn't go through Raft.
func (e *Extender) Extend(renewal *fsmpb.Renew) *fsmpb.Outcome {
	if e.guard.CheckCanServe() != nil || e.core.Stopping.Load() || e.core.HasFailed.Load() || e.core.Removed.Load() {
		return nil
	}
	e.applyCommitted()
	isFirstExtension := !e.HomeNode.IsExtending()
	outcome, err := e.HomeNode.Extend(renewal, e.HomeNodeName())
	if err != nil {
		e.failOnError(err)
		return nil
	}
	if outcome.GetLease() != nil {
		e.core.Metrics.IsolatedRenewals.Inc()
		if isFirstExtension {
			e.core.Log.Warn(
				"can't commit renewals; this node is extending its own leases locally for the partition grace period")
		}
	}
	return outcome
}

// Open reads the node's saved confirmations and extensions. Raft applies nothing after a restart until there is a
// leader, so the node applies by itself what it knew to be committed.
func (e *Extender) Open() (err error) {
	e.HomeNode, err = homenode.Open(e.core.Options.DataDir, homenode.Options{
		Now:         e.core.Clock.Now,
		LastApplied: e.core.Replica.LastApplied,
		MaxSkew:     func() time.Duration { return e.core.Clock.Status().MaxSkew },
	})
	if err == nil {
		e.applyCommitted()
	}
	return err
}

// applyCommitted applies the log entries that the node knows to be committed, without waiting for a leader.
func (e *Extender) applyCommitted() {
	for _, entry := range e.HomeNode.CommittedEntries() {
		e.core.Replica.ApplyAhead(e.core.Logs, entry.Term, entry.Index)
	}
}

// SavePeriodically saves what the node needs to go on extending leases after a restart.
func (e *Extender) SavePeriodically() {
	for pace.SleepUntilBeat(e.core.Ctx, timekeeper.ContactInterval) {
		if e.core.Leader.Address() == "" {
			// Without a leader, Raft doesn't apply the committed entries.
			e.applyCommitted()
		}
		e.failOnError(e.HomeNode.Save(false))
	}
	e.failOnError(e.HomeNode.Save(true)) // the node is stopping
}

// failOnError stops the node if the home node's record could not be written.
func (e *Extender) failOnError(err error) {
	if err != nil && e.core.Ctx.Err() == nil {
		e.core.FailAfterWriteError(err)
	}
}

// ServeConfirm handles the leader's request to confirm that leases have ended.
func (e *Extender) ServeConfirm(
	ctx context.Context, request *clusterpb.ConfirmRequest,
) (*clusterpb.ConfirmReply, error) {
	if fault := e.guard.CheckCallerIsMember(ctx); fault != nil {
		return nil, fault
	}
	confirmed, err := e.confirmLocally(ctx, request.GetAsked())
	return &clusterpb.ConfirmReply{Confirmed: confirmed}, err
}

// confirmLocally confirms as much of the leader's request as this node's running extensions allow (rule S3).
func (e *Extender) confirmLocally(ctx context.Context, request *fsmpb.Confirmation) (*fsmpb.Confirmation, error) {
	// A node without any data (IsBlank) may have lost its disk, and with it the record of the leases that it has
	// extended. So it must not confirm anything either.
	if !e.isThisNode(request.GetNode()) || e.core.IsBlank() {
		return nil, fmt.Errorf("node %s is not the home node %q", e.core.Options.ID, request.GetNode())
	}
	if request.Index == 0 && request.EndedMs == 0 {
		return request, nil // this promises nothing, so IsReachable needn't wait for a slow disk
	}
	if _, err := e.core.Replica.WaitForIndex(ctx, request.Index); err != nil {
		return nil, err
	}
	confirmed, err := e.HomeNode.ConfirmEnds(request)
	e.failOnError(err)
	return confirmed, err
}

// RequestConfirmation asks the home node in the request to confirm that its leases have ended. A slow node needs long
// to catch up and to save its promise, so the call waits for as long as the node answers probes. A fixed timeout would
// treat the node as isolated, because each new attempt asks for a later time, which takes another write.
func (e *Extender) RequestConfirmation(ctx context.Context, request *fsmpb.Confirmation) (*fsmpb.Confirmation, error) {
	_, id, _ := leases.SplitHomeNodeName(request.Node)
	askedAtMs := e.core.View().Clock().LeaseMs()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	go func() {
		defer cancel()
		for pace.Sleep(ctx, e.core.Timeout(roundtrip.Reply)) {
			// After a restore has set the lease clock back, the request's time would cover other leases.
			if !e.reaches(id) || e.core.View().Clock().LeaseMs() < askedAtMs {
				return
			}
		}
	}()

	return e.ask(ctx, id, request)
}

// reaches reports whether a member has answered this node's latest probe.
func (e *Extender) reaches(id string) bool { return e.core.Links.Rows().Reaches(e.core.Options.ID, id) }

// ReachesLeader reports whether the node has a leader, and a working link to it. If the node extends leases
// nevertheless, the nodes are to blame, and not a network partition.
func (e *Extender) ReachesLeader() bool { return e.reaches(e.core.Leader.ID()) }

func (e *Extender) ask(ctx context.Context, id string, request *fsmpb.Confirmation) (*fsmpb.Confirmation, error) {
	if id == e.core.Options.ID {
		return e.confirmLocally(ctx, request)
	}
	member, ok := e.core.FindMember(id)
	if !ok {
		return nil, fmt.Errorf("node %s is not a member", id)
	}
	client, err := e.core.Peers.ClientAt(string(member.Address))
	if err != nil {
		return nil, err
	}
	reply, err := client.Confirm(ctx, &clusterpb.ConfirmRequest{Asked: request})
	return reply.GetConfirmed(), err
}

// IsReachable reports whether a home node responds to this node or to another one. It sends an empty request, which
// confirms nothing.
func (e *Extender) IsReachable(ctx context.Context, name string) bool {
	ctx, cancel := context.WithTimeout(ctx, e.core.Timeout(roundtrip.Reply))
	defer cancel()
	_, id, _ := leases.SplitHomeNodeName(name)
	if _, err := e.ask(ctx, id, &fsmpb.Confirmation{Node: name}); err == nil {
		return true
	}
	// The home node doesn't respond to this node. It still counts as reachable if only the direct link is broken, and
	// other nodes have recently passed on its reports.
	return e.core.Links.Rows().IsBroken(e.core.Options.ID, id) && e.isRunning(name)
}

// IsolatedFor returns for how long the node has reached no leader, or 0 if that is less than leaderwatch.IsolatedAfter.
func (e *Extender) IsolatedFor() time.Duration {
	if outage := e.core.Leader.UnreachableFor(); outage >= leaderwatch.IsolatedAfter && e.core.HasClusterData() {
		return outage
	}
	return 0
}

// HandOverSeats runs when a node stops after leaving its cluster, and does nothing on a member. The leader frees a
// lease's seat only after its home node confirms that it no longer extends the lease (rule S3). Nobody can ask this
// node later, so it confirms all its leases now.
func (e *Extender) HandOverSeats(ctx context.Context) {
	// A superseded node has not left in the ordinary way: it gave way to a recovered or older cluster.
	if left, superseded := e.core.Identity.HasLeft(); !left || superseded {
		return
	}
	// With the maximum time, DueHomeNodes lists the names of all home nodes. A name includes the site, so
	// this node has several if its site was renamed.
	for _, name := range e.core.View().DueHomeNodes(math.MaxInt64) {
		if !e.isThisNode(name) {
			continue
		}
		if err := e.sendToAnyMember(ctx, e.HomeNode.Leave(name)); err != nil {
			e.core.Log.Warn("failed to hand over the leases that have this node as their home node; "+
				"to free their seats, run `licet cluster mark-down` with this node's id", "reason", err)
		}
	}
}

// sendToAnyMember tries the other members in turn until one accepts the confirmation. If none does, it returns the
// last error.
func (e *Extender) sendToAnyMember(ctx context.Context, confirmation *fsmpb.Confirmation) (err error) {
	for _, m := range e.core.OtherMembers() {
		var client clusterpb.NodeClient
		if client, err = e.core.Peers.ClientAt(string(m.Address)); err != nil {
			continue
		}
		ctx, cancel := context.WithTimeout(ctx, e.core.Timeout(roundtrip.Request))
		_, err = client.HandOverSeats(ctx, &clusterpb.HandOverSeatsRequest{Confirmed: confirmation})
		cancel()
		if err == nil {
			break
		}
	}
	return err
}

// TakeOverSeats is the receiving side of HandOverSeats. It commits the caller's final confirmation, repeatedly if
// one command doesn't cover all the leases.
func TakeOverSeats(
	ctx context.Context,
	confirmation *fsmpb.Confirmation,
	readState func() (*fsm.View, error),
	propose func(context.Context, *fsmpb.Body) error,
) error {
	caller, _ := transport.CallerNodeID(ctx)
	if _, node, _ := leases.SplitHomeNodeName(confirmation.GetNode()); node != caller || !confirmation.GetLeft() {
		return fmt.Errorf("node %s can't hand over the seats of %.80q", caller, confirmation.GetNode())
	}
	for {
		v, err := readState()
		if err != nil {
			return err
		}
		if !v.ConfirmationHasEffect(confirmation) {
			return nil // all leases are handed over
		}
		expire := &fsmpb.Body{Kind: &fsmpb.Body_Expire{Expire: &fsmpb.Expire{Confirmed: confirmation}}}
		if err := propose(ctx, expire); err != nil {
			return err
		}
	}
}

// Site counts the seats that are kept for a site during its partition grace period.
type Site struct {
	leases.IsolatedSite
	// HomeNodesGone is set if the seats wait only for nodes that were removed or replaced, so no partition is to blame.
	HomeNodesGone bool
	// HasRunningHomeNode is set if some member still reaches one of those home nodes.
	HasRunningHomeNode bool
	// FirstLossMs is the wall time at which the first program at the site loses its seat, or 0 if none will.
	FirstLossMs int64
}

// SitesInGracePeriod returns the sites whose seats are in the partition grace period, as far as this node knows.
// selfIsolated is true if this node is isolated itself, and then it knows only the leases whose home node it is.
func (e *Extender) SitesInGracePeriod() (sites []Site, selfIsolated bool) {
	var leaseClockMs int64 // the present time on the clock by which leases expire
	var isNodeIsolated func(name string, overdue bool) bool
	// A node that is already extending leases counts as isolated at once, unless its link to the leader works.
	selfIsolated = e.IsolatedFor() > 0 || e.HomeNode.IsExtending() && !e.ReachesLeader()
	switch {
	case selfIsolated:
		leaseClockMs = e.HomeNode.MaxLeaseClockMs()
		isNodeIsolated = func(name string, _ bool) bool { return e.isThisNode(name) }
	case e.core.Leader.Address() == "":
		// Other nodes are judged by their link with the leader, and there is no leader just now.
		return nil, false
	default:
		leaseClockMs = e.timekeeper.LeaseNowMs()
		isNodeIsolated = e.isIsolated
	}
	view := e.core.View()
	// IsolatedSites asks about each home node, but returns only totals. The callback therefore also collects the names
	// of the isolated home nodes that are still members.
	homeNodesBySite := map[string][]string{}
	checkAndCollect := func(name string, overdue bool) bool {
		if !isNodeIsolated(name, overdue) {
			return false
		}
		if selfIsolated || e.isMember(name) {
			site, _, _ := leases.SplitHomeNodeName(name)
			homeNodesBySite[site] = append(homeNodesBySite[site], name)
		}
		return true
	}
	for _, counts := range view.IsolatedSites(leaseClockMs, checkAndCollect) {
		homeNodes := homeNodesBySite[counts.Site]
		sites = append(sites, Site{
			IsolatedSite:       counts,
			HomeNodesGone:      len(homeNodes) == 0,
			HasRunningHomeNode: slices.ContainsFunc(homeNodes, e.isRunning),
			FirstLossMs:        firstLossMs(view, homeNodes, leaseClockMs),
		})
	}
	return sites, selfIsolated
}

// firstLossMs returns the earliest time at which a lease of these home nodes loses its seat, or 0 if none will.
func firstLossMs(view *fsm.View, homeNodes []string, leaseClockMs int64) (first int64) {
	for _, name := range homeNodes {
		if ms := view.FirstLossMs(name, leaseClockMs); ms != 0 && (first == 0 || ms < first) {
			first = ms
		}
	}
	return first
}

// isIsolated reports whether a home node is gone, or has lost its link with the leader. overdue means that the node
// is late in confirming the end of a lease. That alone doesn't prove isolation, because a node that is back still
// waits for its extensions to expire.
func (e *Extender) isIsolated(name string, overdue bool) bool {
	_, id, _ := leases.SplitHomeNodeName(name)
	if !e.isMember(name) {
		// A removed node counts at once. A replaced one counts once a seat is waiting for its confirmation, which the
		// replacement can't give (rule S3).
		_, wasReplaced := e.core.FindMember(id)
		return !wasReplaced || overdue
	}
	linkReports := e.core.Links.Rows()
	observer := e.core.Leader.ID()
	if !linkReports.HasReported(observer) {
		// The leader is unknown, or its report hasn't arrived yet, so use this node's links instead.
		observer = e.core.Options.ID
	}
	if linkReports.IsBroken(observer, id) || linkReports.IsBroken(id, observer) {
		return true
	}
	return overdue && !linkReports.Reaches(observer, id)
}

// isRunning reports whether the table of links has recent news from a home node.
func (e *Extender) isRunning(name string) bool {
	_, id, _ := leases.SplitHomeNodeName(name)
	return e.isMember(name) && e.core.Links.Rows().HasReported(id)
}

// isMember reports whether a home node's name stands for a current member, and not for an earlier node with the same
// id.
func (e *Extender) isMember(name string) bool {
	_, id, admission := leases.SplitHomeNodeName(name)
	_, member := e.core.FindMember(id)
	return member && admission == strconv.FormatUint(e.core.AdmissionOf(id), 10)
}
