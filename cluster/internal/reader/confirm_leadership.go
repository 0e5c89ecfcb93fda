package reader

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/licet/licet/cluster/clusterpb"
	"github.com/licet/licet/cluster/internal/core"
	"github.com/licet/licet/cluster/internal/failure"
)

// ConfirmLeadership is the leader's check before it gives out a read index (Raft dissertation, section 6.4). It
// returns nil once a quorum, including the leader, has reported a term no later than the leader's. Each report must
// come after the call began. Those voters have not voted in a later term, so no other leader can have been elected.
// The node that wants the read has already sent its term, callerTerm. If it and the leader form a quorum, nobody
// else is asked.
//
// Raft's VerifyLeader is not enough. It accepts answers to messages from before the call, and a
// voter may have elected another leader since, for example in a leadership transfer.
func (rd *Reader) ConfirmLeadership(ctx context.Context, term uint64, caller string, callerTerm uint64) *failure.Error {
	missing, voterAddresses := rd.VotersToAsk(caller, callerTerm == term)
	if missing <= 0 {
		return nil
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	stop := context.AfterFunc(rd.core.Leader.ContextUntilChange(), cancel)
	defer stop()
	answers := make(chan termReply, len(voterAddresses))
	requestTerms := func(voterAddresses []raft.ServerAddress) {
		for _, voter := range voterAddresses {
			go func() { answers <- rd.requestTerm(ctx, voter) }()
		}
	}
	// Asking costs as much as a dozen reads, so the others are asked only if the first ones are slow
	// or fail.
	firstRoundSize := min(missing, len(voterAddresses))
	askOthers := sync.OnceFunc(func() { requestTerms(voterAddresses[firstRoundSize:]) })
	slowTimer := time.AfterFunc(core.SlowBatchAfter, askOthers)
	defer slowTimer.Stop()
	requestTerms(voterAddresses[:firstRoundSize])
	fault := failure.Errorf(failure.NotLeader,
		"This node can't reach the voting nodes to confirm that it is still the leader.")
	for range voterAddresses {
		reply := <-answers
		switch {
		case status.Code(reply.err) == codes.Unimplemented:
			// The voter runs an older version without Vouch, so fall back to Raft's check.
			if err := rd.core.Raft.VerifyLeader().Error(); err != nil {
				return failure.Errorf(failure.NotLeader, "This node is no longer the leader: %v.", err)
			}
			return nil
		case reply.err != nil:
			askOthers()
			fault = failure.Errorf(failure.NotLeader,
				"The voting nodes did not confirm that this node is still the leader: %s.",
				status.Convert(reply.err).Message())
		case reply.term > term:
			return failure.Errorf(failure.NotLeader,
				"This node is no longer the leader: term %d has superseded its term %d.", reply.term, term)
		default:
			missing--
		}
		if missing == 0 {
			rd.lastConfirmer.Store(&reply.voter)
			return nil
		}
	}
	return fault
}

// VotersToAsk returns how many confirmations the leader still needs, and the addresses of the voters that can give
// them. The voter that completed the previous check comes first. The caller counts as one confirmation if it is in
// the leader's term.
func (rd *Reader) VotersToAsk(caller string, sameTerm bool) (missing int, voterAddresses []raft.ServerAddress) {
	voters := 0
	confirmed := 0
	for _, m := range rd.core.RaftServers() {
		switch id := string(m.ID); {
		case m.Suffrage != raft.Voter:
			continue
		case id == rd.core.Options.ID, id == caller && sameTerm:
			confirmed++
		default:
			voterAddresses = append(voterAddresses, m.Address)
		}
		voters++
	}
	if last := rd.lastConfirmer.Load(); last != nil {
		if i := slices.Index(voterAddresses, *last); i > 0 {
			voterAddresses[0], voterAddresses[i] = voterAddresses[i], voterAddresses[0]
		}
	}
	quorum := voters/2 + 1
	return quorum - confirmed, voterAddresses
}

// termReply is a voter's term, or the error that kept it from answering.
type termReply struct {
	voter raft.ServerAddress
	term  uint64
	err   error
}

func (rd *Reader) requestTerm(ctx context.Context, voter raft.ServerAddress) termReply {
	address, admission := core.SplitAdmission(voter)
	client, err := rd.core.Peers.ClientAt(address)
	if err != nil {
		return termReply{err: err}
	}
	reply, err := client.Vouch(ctx, &clusterpb.VouchRequest{Admission: admission})
	return termReply{voter, reply.GetTerm(), err}
}

// ServeVouch returns this node's term to a leader that is confirming its leadership. A node that lost its data
// refuses, because it has forgotten in which terms it voted. So does a node whose admission number shows that the
// leader means another node with the same id.
func (rd *Reader) ServeVouch(_ context.Context, request *clusterpb.VouchRequest) (*clusterpb.VouchReply, error) {
	if rd.core.IsBlank() || request.Admission != rd.core.Identity.Admission() {
		return nil, status.Errorf(codes.FailedPrecondition, "node %s is not the voting member with that id",
			rd.core.Options.ID)
	}
	return &clusterpb.VouchReply{Term: rd.core.Raft.CurrentTerm()}, nil
}
