package joining

import (
	"context"
	"slices"
	"sync"

	"github.com/hashicorp/raft"
	"google.golang.org/grpc"

	"github.com/licet/licet/cluster/clusterpb"
	"github.com/licet/licet/cluster/internal/core"
	"github.com/licet/licet/cluster/internal/guard"
	"github.com/licet/licet/cluster/internal/identity"
	"github.com/licet/licet/cluster/internal/inspection"
	"github.com/licet/licet/cluster/internal/peers"
	"github.com/licet/licet/transport"
)

// A copy normally rejoins the cluster as a new member, which needs a leader (rejoin.go). If most voters are copies, no
// leader can be elected. The copies then compare their logs and "resume": they keep their data and their membership,
// and elect the node with the longest log.

// waitingCopy is a copied directory whose node hasn't started yet. It answers only CompareLogs, so
// running nodes consider it down.
type waitingCopy struct {
	clusterpb.UnimplementedNodeServer
	identity *identity.Identity
	log      *inspection.Inspection
	// copyID is random, and distinguishes this process from others with the same node id. An original's is 0.
	copyID  uint64
	address string
	// callers has the addresses of the copies that have called this one. They may have moved to new addresses.
	callers guard.Outsiders
}

func (c *waitingCopy) CompareLogs(
	ctx context.Context, request *clusterpb.CompareLogsRequest,
) (*clusterpb.CompareLogsReply, error) {
	if caller, ok := transport.CallerNodeID(ctx); ok {
		c.callers.Add(caller, request.Address)
	}
	reply := guard.DescribeLog(ctx, c.identity, c.log.Servers, c.log.LogEnd, request)
	reply.Copy = c.copyID
	return reply, nil
}

// serve answers other copies until stop is called.
func (c *waitingCopy) serve(port *transport.Port) (stop func()) {
	rpc := grpc.NewServer(grpc.Creds(transport.ServerCredentials()))
	clusterpb.RegisterNodeServer(rpc, c)
	var serving sync.WaitGroup
	serving.Go(func() { _ = rpc.Serve(port.TemporaryRPCListener()) }) // on failure, this copy counts as missing
	return func() {
		rpc.Stop()
		serving.Wait()
	}
}

// compareWithOthers returns the replies of the nodes with the same cluster and history as this copy, including
// its own, by node id.
func (c *waitingCopy) compareWithOthers(
	ctx context.Context, others *peers.Pool, addresses []string,
) map[string]*clusterpb.CompareLogsReply {
	addresses = append(c.callers.CallerAddresses(), addresses...)
	slices.Sort(addresses)
	addresses = slices.Compact(addresses)
	request := &clusterpb.CompareLogsRequest{Admission: c.identity.Admission(), Address: c.address}
	replies := make([]*clusterpb.CompareLogsReply, len(addresses))
	var calls sync.WaitGroup
	for i, address := range addresses {
		calls.Go(func() {
			if client, err := others.ClientAt(address); err == nil {
				replies[i], _ = client.CompareLogs(ctx, request) // decideResumption reports the silent nodes
			}
		})
	}
	calls.Wait()
	// Add the reply that this copy would give to itself.
	self := guard.DescribeLog(ctx, c.identity, nil, c.log.LogEnd, request)
	self.Copy = c.copyID
	self.Member = true
	answers := map[string]*clusterpb.CompareLogsReply{}
	for _, r := range append([]*clusterpb.CompareLogsReply{self}, replies...) {
		// A recovery starts a new history, so the nodes must agree on the time of the last one.
		sameHistory := r != nil && r.Cluster == self.Cluster && r.RecoveredMs == self.RecoveredMs
		// One of the addresses may lead back to this process.
		if sameHistory && (r == self || r.Copy != c.copyID) {
			answers[r.Node] = r
		}
	}
	return answers
}

// decideResumption decides what this copy does next. There are three outcomes:
//   - It may resume: resumption is set.
//   - It can't tell yet: missing lists the voters that haven't answered.
//   - It has to rejoin, because there is a leader or the originals can elect one: both results are nil.
func (c *waitingCopy) decideResumption(
	answers map[string]*clusterpb.CompareLogsReply,
) (resumption *guard.Resumption, missing []string) {
	if answers[c.identity.Node()].GetCopy() != c.copyID {
		// Another process has answered with this node's id, and its reply has replaced this copy's own.
		return nil, []string{c.identity.Node() + " (it is running twice)"}
	}
	hasLeader := false
	for _, r := range answers {
		if slices.Contains(r.ResumedCopyIDs(), c.copyID) {
			// Another node has already decided to resume, and has included this copy.
			return &guard.Resumption{CopyIDs: r.ResumedCopyIDs(), LongestLogNode: r.LongestLogNode()}, nil
		}
		hasLeader = hasLeader || r.KnowsLeader()
	}
	if hasLeader {
		return nil, nil
	}
	return c.decideWithoutLeader(answers)
}

// decideWithoutLeader makes the decision when no leader is known. The copies resume if all voters have answered,
// and the originals among them are not a quorum.
func (c *waitingCopy) decideWithoutLeader(
	answers map[string]*clusterpb.CompareLogsReply,
) (resumption *guard.Resumption, missing []string) {
	resumption = new(guard.Resumption)
	var voters, originals int
	var longest identity.LogPosition
	for _, m := range c.log.Servers {
		id := string(m.ID)
		reply := answers[id]
		// The member must know this copy as a member too, and must not be another node with the same id.
		_, admission := core.SplitAdmission(m.Address)
		present := reply.GetMember() && reply.Admission == admission
		isCopy := reply.GetCopy() != 0
		if present && isCopy {
			resumption.CopyIDs = append(resumption.CopyIDs, reply.Copy)
		}
		if m.Suffrage != raft.Voter {
			continue
		}
		voters++
		if !present {
			missing = append(missing, id)
			continue
		}
		if !isCopy {
			originals++
		}
		if end := (identity.LogPosition{Term: reply.Term, Index: reply.Index}); end.Compare(longest) > 0 {
			longest = end
			resumption.LongestLogNode = id
		}
	}
	if len(missing) > 0 || originals > voters/2 || voters == 0 {
		return nil, missing
	}
	return resumption, nil
}
