// Package watch checks this node's place in its cluster every second: whether it was removed, has moved or has a
// wrong clock, and which nodes it reaches.
package watch

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/licet/licet/cluster/clusterpb"
	"github.com/licet/licet/cluster/internal/core"
	"github.com/licet/licet/cluster/internal/failure"
	"github.com/licet/licet/cluster/internal/guard"
	"github.com/licet/licet/cluster/internal/identity"
	"github.com/licet/licet/cluster/internal/joining"
	"github.com/licet/licet/cluster/internal/members"
	"github.com/licet/licet/cluster/internal/peers"
	"github.com/licet/licet/internal/system/pace"
)

// Watcher is the part of a node that watches its own membership. It is safe for concurrent use.
type Watcher struct {
	core    *core.Core
	guard   *guard.Guard
	members *members.Manager
	joining *joining.Joiner

	// voterCount lets the node explain why there is no leader: too few voters are reachable, or too many have lost
	// their data. It is nil while there is a leader.
	voterCount atomic.Pointer[voterCount]
	endpoints  atomic.Pointer[endpointList]
}

// New returns a Watcher. WatchMembership runs it.
func New(core *core.Core, guard *guard.Guard, members *members.Manager, joining *joining.Joiner) *Watcher {
	return &Watcher{core: core, guard: guard, members: members, joining: joining}
}

// compareClocksEvery is how often a follower compares clocks, so that its operator learns of a
// wrong clock before the node is elected (rule D3).
const compareClocksEvery = 5 * time.Second

// WatchMembership deals, once a second, with the problems that Raft doesn't solve by itself.
//
// A node that has a leader is part of a working cluster, so it helps other nodes to find that cluster. A node without a
// leader tries to find out why it has none. In both cases, the node completes its own join if that was interrupted,
// tells the leader if its address has changed, and checks its clock.
func (w *Watcher) WatchMembership() {
	var clocksComparedAt time.Time
	warnedOfVoterSetting := false
	for pace.SleepUntilBeat(w.core.Ctx, time.Second) {
		if w.core.Gossip != nil {
			w.core.Gossip.JoinSeeds() // contacts the configured addresses that gossip has not found yet
		}
		if err := w.core.Peers.CloseUnused(); err != nil {
			w.core.Log.Debug("closing connections", "reason", err)
		}
		// A node that has left at its operator's request has no membership to check.
		if w.core.Removed.Load() {
			continue
		}
		if w.core.Leader.Address() != "" {
			w.voterCount.Store(nil)
			// If most voters were restarted from copies of their data, they wait for the one with the longest log to be
			// elected. That election is now over.
			w.guard.StopWaitingForLongestLog()
			w.joining.JoinAgain()
			// An outsider, such as a node with an empty disk, may know no current member. A probe tells it where the
			// cluster is.
			w.guard.ProbeOutsiders()
			w.members.ResolveDivergence()
		} else {
			// Unlike a node that has left, a node that discovers its removal shuts down with an error.
			if removed := w.searchForLeader(); removed {
				return
			}
			w.joining.JoinAgain()
		}
		w.reportNewAddress()
		own, isMember := w.core.FindMember(w.core.Options.ID)
		if w.core.Options.Nonvoter && isMember && own.Suffrage == raft.Voter && !warnedOfVoterSetting {
			w.core.Log.Warn("node.voter: false is ignored because this node is already a voter; " +
				"to make it a non-voter, run `licet cluster leave`, wipe its data directory, start it and run " +
				"`licet cluster replace`")
			warnedOfVoterSetting = true
		}
		if !w.core.IsServingLeader() && w.core.Clock.Since(clocksComparedAt) >= compareClocksEvery {
			w.members.VerifyClockOrStepDown(w.core.ProbeMembers(w.core.Ctx))
			clocksComparedAt = w.core.Clock.Steady()
		}
	}
}

// searchForLeader probes the other nodes to find out why this node hears from no leader. Too few voters may be
// reachable, the node may have been removed, or the leader may not have its address. A removed node is stopped.
func (w *Watcher) searchForLeader() (removed bool) {
	replies, emptyNodes := w.probeCluster()
	w.updateVoterCount(replies, emptyNodes)
	// A removed node never receives the log entry that removes it, so it has to ask. It only trusts a leader with a
	// committed configuration and a term at least as new as its own.
	for _, r := range replies {
		if r.IsLeader() && !r.CallerIsMember() && r.LastTerm >= w.core.Raft.CurrentTerm() {
			if err := w.core.Identity.MarkLeft(); err != nil {
				w.core.Log.Error("failed to record the node's removal in its data directory", "reason", err)
			}
			w.core.Fail(fmt.Errorf("node %s was removed from the cluster, according to leader %s; to rejoin, %s: %w",
				w.core.Options.ID, r.Node, w.core.RejoinAdvice(), identity.ErrNotMember))
			return true
		}
	}
	// The leader may be silent because it gave this node's address to another node in the meantime.
	_ = w.announceAddress(replies)
	return false
}

// probeCluster probes all known peers and members, and then the leaders that they name. It returns
// the replies from this cluster, and the ids of the nodes without any data, by address. It also records the new
// addresses of members that have moved.
func (w *Watcher) probeCluster() (replies []*clusterpb.ProbeReply, emptyNodes map[string]string) {
	cluster := w.core.Identity.ClusterID()
	emptyNodes = map[string]string{}
	var fromCluster []peers.ProbeResult
	probeAll := func(addresses []string) (unprobedLeaders []string) {
		addresses = w.core.WithoutOwnAddress(addresses)
		for _, probe := range w.probeAnyNode(addresses) {
			switch reply := probe.Reply; {
			case !reply.HasClusterData() && reply.Cluster == "":
				emptyNodes[probe.Address] = reply.Node
			case reply.HasClusterData() && reply.Cluster == cluster && reply.Node != w.core.Options.ID:
				fromCluster = append(fromCluster, probe)
				replies = append(replies, reply)
				if leader := reply.LeaderAddress; leader != "" && !slices.Contains(addresses, leader) {
					unprobedLeaders = append(unprobedLeaders, leader)
				}
			}
		}
		return unprobedLeaders
	}
	// Also try the nodes that have recently called this one.
	known := slices.Concat(w.guard.KnownAddresses(), w.guard.TakeCallerAddresses(), core.Addresses(w.core.Members()))
	unprobedLeaders := probeAll(known)
	probeAll(unprobedLeaders)
	w.core.UpdateAddressOverrides(fromCluster)
	return replies, emptyNodes
}

// probeAnyNode probes each address twice: once for the expected member, and once for any node.
// Members may have swapped addresses.
func (w *Watcher) probeAnyNode(addresses []string) []peers.ProbeResult {
	fromAnyNode := w.core.Peers.Replies(w.core.Ctx, peers.AnyNodeAt, addresses, w.core.NewProbeRequest())
	fromMembers := w.core.Probe(w.core.Ctx, addresses...)
	var list []peers.ProbeResult
	for _, answers := range []map[string]peers.ProbeResult{fromMembers, maps.Collect(fromAnyNode)} {
		for _, address := range addresses {
			probe, ok := answers[address]
			isDuplicate := func(other peers.ProbeResult) bool { return other.DialledAddress == probe.DialledAddress }
			if ok && !slices.ContainsFunc(list, isDuplicate) {
				list = append(list, probe)
			}
		}
	}
	return list
}

// reportNewAddress tells the leader this node's new address if the node has moved.
func (w *Watcher) reportNewAddress() {
	own, isMember := w.core.FindMember(w.core.Options.ID)
	if !isMember || string(own.Address) == w.core.Options.Advertise {
		return
	}
	var fault *failure.Error
	if w.core.IsServingLeader() {
		fault = w.members.ChangeAddress(w.moveRequest())
	} else {
		replies, _ := w.probeCluster()
		fault = w.announceAddress(replies)
	}
	if fault != nil && fault.Kind != failure.NotLeader {
		w.core.Log.Warn("the cluster did not accept this node's new address",
			"address", w.core.Options.Advertise, "reason", fault)
	}
}

// moveRequest returns the request that changes this node's address. A member moves by joining again.
func (w *Watcher) moveRequest() *clusterpb.JoinRequest {
	return &clusterpb.JoinRequest{
		Node:      w.core.Options.ID,
		Address:   w.core.Options.Advertise,
		Cluster:   w.core.Identity.ClusterID(),
		Admission: w.core.Identity.Admission(),
	}
}

// announceAddress sends this node's address to the leader, if the leader is among the replies.
func (w *Watcher) announceAddress(replies []*clusterpb.ProbeReply) *failure.Error {
	i := slices.IndexFunc(replies, (*clusterpb.ProbeReply).IsLeader)
	if i < 0 {
		return nil
	}
	ctx, cancel := context.WithTimeout(w.core.Ctx, core.MemberChangeTimeout)
	defer cancel()
	move := func(ctx context.Context, c clusterpb.NodeClient) (*clusterpb.Fault, error) {
		reply, err := c.Join(ctx, w.moveRequest())
		return reply.GetFault(), err
	}
	return peers.CallLeader(ctx, w.core.Peers, peers.Peer{Address: replies[i].Address, ID: replies[i].Node}, move)
}

// endpointList has the URLs at which the members serve the API. Raft's configuration doesn't have them, so they come
// from the members' probe replies, which core.Links stores.
type endpointList struct {
	urls   []string
	digest string
}

// URL returns the URL of a member's API, or "" if it is not known.
func (w *Watcher) URL(id string) string { return w.core.Links.Rows()[id].GetHttpAddress() }

// Endpoints returns the members' sorted URLs, and a digest that changes with them. The list has "" if a
// member's URL is not known. It is nil while this node may have missed a change of members.
func (w *Watcher) Endpoints() (urls []string, digest string) {
	if list := w.endpoints.Load(); list != nil {
		return list.urls, list.digest
	}
	if _, isMember := w.core.FindMember(w.core.Options.ID); !isMember || w.core.Leader.ID() == "" {
		return nil, ""
	}
	for _, m := range w.core.Members() {
		urls = append(urls, w.URL(string(m.ID)))
	}
	slices.Sort(urls)
	urls = slices.Compact(urls)
	const digestBytes = 8
	sum := sha256.Sum256([]byte(strings.Join(urls, " ")))
	digest = hex.EncodeToString(sum[:digestBytes])
	w.endpoints.Store(&endpointList{urls, digest})
	return urls, digest
}

// ExpireEndpoints drops the cached result of Endpoints every second, until the node stops.
func (w *Watcher) ExpireEndpoints() {
	for pace.SleepUntilBeat(w.core.Ctx, time.Second) {
		w.endpoints.Store(nil)
	}
}

// HandleProbe passes the result of every probe to the guard and to the table of links. id is the member that was
// expected to reply, or "".
func (w *Watcher) HandleProbe(id string, result peers.ProbeResult) {
	if result.Err == nil {
		w.guard.HandleProbeReply(result.Reply)
	}
	sameCluster := result.Err == nil && !identity.IsOtherCluster(w.core.Identity.ClusterID(), result.Reply.Cluster)
	if sameCluster {
		w.core.Links.Merge(result.Reply, result.SentAt)
	}
	if id != "" && id != w.core.Options.ID {
		// A node without this cluster's data doesn't count as the expected member.
		reachedMember := sameCluster && result.Reply.HasClusterData()
		w.core.Links.RecordProbe(id, result.SentAt, reachedMember)
		if r := w.core.RunningRaft.Load(); r != nil && reachedMember && result.Reply.IsLeader() {
			w.core.Links.CompareWithLeader(r.LastIndex(), result.Reply)
		}
	}
}

// WatchLinks probes the members while one of them is new or has missed a probe, and checks their host names.
func (w *Watcher) WatchLinks() {
	for pace.SleepUntilBeat(w.core.Ctx, time.Second) {
		ids := core.IDs(w.core.OtherMembers())
		if w.core.Leader.ID() != "" {
			w.core.Links.KeepOnly(ids) // forget former members
		}
		resolves := func(m raft.Server) bool { return !w.core.LookupFails(string(m.Address)) }
		w.core.Links.SetUnresolved(core.IDs(slices.DeleteFunc(w.core.OtherMembers(), resolves)))

		reached := w.core.Links.Rows()[w.core.Options.ID].Reaches
		if len(reached) < len(ids) {
			w.core.ProbeMembers(w.core.Ctx) // the results go to HandleProbe
		}
	}
}

// voterCount counts all voters, and those that a leaderless node can reach, including itself.
type voterCount struct {
	voters, reachable int
	withoutData       []string
}

func (c *voterCount) quorum() int { return c.voters/2 + 1 }

// updateVoterCount records which voters have replied, and which have lost their data. emptyNodes maps the address of
// each node without data to its id.
func (w *Watcher) updateVoterCount(replies []*clusterpb.ProbeReply, emptyNodes map[string]string) {
	count := new(voterCount)
	for _, m := range w.core.Voters() {
		count.voters++
		isFromMember := func(r *clusterpb.ProbeReply) bool { return r.Node == string(m.ID) }
		if string(m.ID) == w.core.Options.ID || slices.ContainsFunc(replies, isFromMember) {
			count.reachable++
		} else if emptyNodes[string(m.Address)] == string(m.ID) {
			count.withoutData = append(count.withoutData, string(m.ID))
		}
	}
	w.voterCount.Store(count)
}

// QuorumLossMessage explains why the cluster can never elect a leader again, or returns "". Silent voters don't count
// as lost, because a network partition looks the same.
func (w *Watcher) QuorumLossMessage() string {
	count := w.voterCount.Load()
	if count == nil || len(count.withoutData) == 0 {
		return ""
	}
	votersWithData := count.voters - len(count.withoutData)
	if votersWithData >= count.quorum() || w.core.Leader.Address() != "" {
		return ""
	}
	return fmt.Sprintf("The cluster has lost its quorum for good. It needs %d of its %d voting nodes to elect a "+
		"leader, but the data of %s is gone.", count.quorum(), count.voters, strings.Join(count.withoutData, " and "))
}

// NoLeaderError returns a NoLeader error that says why the node reaches no leader.
func (w *Watcher) NoLeaderError() *failure.Error {
	if lost := w.QuorumLossMessage(); lost != "" {
		return failure.LostQuorum(failure.NoLeader, lost)
	}
	id := w.core.Options.ID
	links := w.core.Links.Rows() // for each member, the members that it can and can't reach
	if leader := w.core.Leader.ID(); links.IsBroken(id, leader) {
		return failure.Errorf(failure.NoLeader,
			"Node %s hears from leader %s, but can't connect to it to forward writes.", id, leader)
	}
	var missing string
	if list := links[id].Unreachable; list != nil {
		missing = " It can't reach " + strings.Join(list, ", ") + "."
	}
	count := w.voterCount.Load()
	if count == nil {
		return failure.Errorf(failure.NoLeader, "Node %s has no leader.", id)
	}
	return failure.Errorf(failure.NoLeader,
		"Node %s has no leader. It can reach %d of %d voting nodes, and a quorum of %d is needed to elect one.%s",
		id, count.reachable, count.voters, count.quorum(), missing)
}
