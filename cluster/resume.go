package cluster

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"
	"google.golang.org/grpc"

	"github.com/licet/licet/cluster/clusterpb"
	"github.com/licet/licet/cluster/internal/core"
	"github.com/licet/licet/cluster/internal/identity"
	"github.com/licet/licet/cluster/internal/inspection"
	"github.com/licet/licet/cluster/internal/peers"
	"github.com/licet/licet/transport"
)

// If most data directories were moved, there is no leader left to remove the originals. The copies
// then compare their logs. Once every voter has answered, they replace their originals with all
// their data, and elect the node with the longest log.

// firstFor limits how long resumed copies wait for the node with the longest log to be elected.
const firstFor = 30 * time.Second

// resumption is the decision that some copies continue as originals.
type resumption struct {
	// copies holds the random numbers that identify the copies' processes.
	copies []uint64
	// first is the voter with the longest log.
	first string
	// until is the steady time at which the others stop waiting for first.
	until time.Time
}

// resume makes this node wait for the one with the longest log, for up to firstFor.
func (n *Node) resume(r *resumption) {
	r.until = n.core.Clock.Steady().Add(firstFor)
	n.resumed.Store(r)
}

// waitsFor returns the only node that a resumed copy accepts Raft messages from, or "". If a copy
// is older than its original, Raft alone could elect a shorter log and truncate the longer one.
func (n *Node) waitsFor() string {
	if r := n.resumed.Load(); r != nil && n.core.Clock.Steady().Before(r.until) {
		return r.first
	}
	return ""
}

// endWaiting lets a resumed copy accept all members again, once there is a leader.
func (n *Node) endWaiting() {
	if n.waitsFor() != "" {
		n.resumed.Store(&resumption{copies: n.resumed.Load().copies, first: n.resumed.Load().first})
	}
}

// describeLog builds the CompareLogs reply for a node with this configuration and log end.
func describeLog(ctx context.Context, own *identity.Identity, servers []raft.Server, end identity.Position, request *clusterpb.CompareLogsRequest) *clusterpb.CompareLogsReply {
	caller, _ := transport.PeerNode(ctx)
	cluster, _ := own.Cluster()
	return &clusterpb.CompareLogsReply{
		Node: own.Node(), Cluster: cluster, RecoveredMs: own.Recovery().AtMs, Admission: own.Admission(), Term: end.Term, Index: end.Index,
		Member: slices.ContainsFunc(servers, func(m raft.Server) bool {
			_, admission := core.SplitAdmission(m.Address)
			return string(m.ID) == caller && admission == request.Admission
		}),
	}
}

// serveCompareLogs answers another node's call.
func (n *Node) serveCompareLogs(ctx context.Context, request *clusterpb.CompareLogsRequest) (*clusterpb.CompareLogsReply, error) {
	snapshots, err := n.core.Snapshots.List()
	if err != nil {
		return nil, err
	}
	var end identity.Position
	if len(snapshots) > 0 {
		end = identity.Position{Term: snapshots[0].Term, Index: snapshots[0].Index}
	}
	if last := new(raft.Log); n.core.Logs.GetLog(n.core.Raft.LastIndex(), last) == nil && last.Index > end.Index {
		end = identity.Position{Term: last.Term, Index: last.Index}
	}
	reply := describeLog(ctx, n.core.Identity, n.core.Latest(), end, request)
	reply.Led = n.core.Leader.Address() != ""
	if r := n.resumed.Load(); r != nil {
		reply.Resumed, reply.First = r.copies, r.first
	}
	return reply, nil
}

// waitingCopy is a copied directory whose node hasn't started yet. It answers only CompareLogs, so
// running nodes consider it down.
type waitingCopy struct {
	clusterpb.UnimplementedNodeServer
	own *identity.Identity
	log *inspection.Inspection
	// number distinguishes this process from others with the same node id.
	number uint64
	// address is this copy's address. callers holds the other copies, which may have new addresses.
	address string
	callers outsiders
}

// CompareLogs implements clusterpb.NodeServer.
func (c *waitingCopy) CompareLogs(ctx context.Context, request *clusterpb.CompareLogsRequest) (*clusterpb.CompareLogsReply, error) {
	if caller, ok := transport.PeerNode(ctx); ok {
		c.callers.called(caller, request.Address)
	}
	reply := describeLog(ctx, c.own, c.log.Servers, c.log.End, request)
	reply.Copy = c.number
	return reply, nil
}

// serve answers other copies until stop is called.
func (c *waitingCopy) serve(port *transport.Port) (stop func()) {
	rpc := grpc.NewServer(grpc.Creds(transport.ServerCredentials()))
	clusterpb.RegisterNodeServer(rpc, c)
	var serving sync.WaitGroup
	serving.Go(func() { _ = rpc.Serve(port.BorrowRPC()) }) // on failure, the others report this copy as missing
	return func() {
		rpc.Stop()
		serving.Wait()
	}
}

// ask returns the replies of the nodes with the same cluster and history as this copy, including
// its own.
func (c *waitingCopy) ask(ctx context.Context, others *peers.Pool, addresses []string) map[string]*clusterpb.CompareLogsReply {
	addresses = append(c.callers.addresses(), addresses...)
	slices.Sort(addresses)
	addresses = slices.Compact(addresses)
	request := &clusterpb.CompareLogsRequest{Admission: c.own.Admission(), Address: c.address}
	replies := make([]*clusterpb.CompareLogsReply, len(addresses))
	var asking sync.WaitGroup
	for i, address := range addresses {
		asking.Go(func() {
			if client, err := others.At(address); err == nil {
				replies[i], _ = client.CompareLogs(ctx, request) // decide reports the silent nodes
			}
		})
	}
	asking.Wait()
	self := describeLog(ctx, c.own, nil, c.log.End, request)
	self.Copy, self.Member = c.number, true
	answers := map[string]*clusterpb.CompareLogsReply{}
	for _, r := range append([]*clusterpb.CompareLogsReply{self}, replies...) {
		if r != nil && r.Cluster == self.Cluster && r.RecoveredMs == self.RecoveredMs && (r == self || r.Copy != c.number) {
			answers[r.Node] = r
		}
	}
	return answers
}

// decide returns a resumption if this copy may continue as the original. Otherwise it returns the
// voters that haven't answered, if any.
func (c *waitingCopy) decide(answers map[string]*clusterpb.CompareLogsReply) (decided *resumption, missing []string) {
	if answers[c.own.Node()].GetCopy() != c.number {
		return nil, []string{c.own.Node() + " (it runs twice)"}
	}
	led := false
	for _, r := range answers {
		if slices.Contains(r.Resumed, c.number) {
			return &resumption{copies: r.Resumed, first: r.First}, nil
		}
		led = led || r.Led
	}
	if led {
		return nil, nil
	}
	return c.count(answers)
}

// count makes the decision when no leader is known. The copies continue if all voters have
// answered, and the originals among them are not a majority.
func (c *waitingCopy) count(answers map[string]*clusterpb.CompareLogsReply) (decided *resumption, missing []string) {
	decided = new(resumption)
	voters, originals, longest := 0, 0, identity.Position{}
	for _, m := range c.log.Servers {
		id := string(m.ID)
		_, admission := core.SplitAdmission(m.Address)
		r := answers[id]
		present := r.GetMember() && r.Admission == admission
		if present && r.Copy != 0 {
			decided.copies = append(decided.copies, r.Copy)
		}
		if m.Suffrage != raft.Voter {
			continue
		}
		voters++
		if !present {
			missing = append(missing, id)
			continue
		}
		if r.Copy == 0 {
			originals++
		}
		if end := (identity.Position{Term: r.Term, Index: r.Index}); end.Compare(longest) > 0 {
			longest, decided.first = end, id
		}
	}
	if len(missing) > 0 || originals > voters/2 || voters == 0 {
		return nil, missing
	}
	return decided, nil
}
