package cluster

import (
	"context"
	"io"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
)

// appendsUnderway is how many messages a leader has on their way to one follower at a time. While there are writes, each 10 to 20 ms one
// is there to tell what was committed, and an entry must not wait until that is answered: at a round trip of 200 ms, 20 are.
const appendsUnderway = 32

// messageBytes is about how much a message carries, of entries that raft would send 64 at a time, of up to a megabyte each. It has to be there within
// raftTimeout: so it is at 5 Mbit/s.
const messageBytes = 1 << 20

// carrier is raft's transport, with pipelines that do not park. When a follower has rejected an append, raft may go on to
// send without anybody who takes the answers, and then waits for ever for room in the pipeline, hidden by heartbeats
// (hashicorp/raft #612), and that do not say the same each 10 to 20 ms to a follower that has heard it: in an idle cluster that was
// most of what nodes did. Its messages are no larger than a slow link can take, and wait for a follower that is away.
type carrier struct {
	*raft.NetworkTransport
	carrierOptions
	absences *absences
	// received has what comes from others; told is the last append of it.
	received chan raft.RPC
	told     *atomic.Pointer[told]
	// heartbeats has one that was answered, and that Raft has yet to see.
	heartbeats chan raft.RPC
	ctx        context.Context // ends when the carrier is closed
	cancel     context.CancelFunc
}

type carrierOptions struct {
	// repeat is after how long at least a notice is sent again that says nothing new.
	repeat time.Duration
	// replicates reports whether this node leads a follower at an address in a term.
	replicates func(id raft.ServerID, address raft.ServerAddress, term uint64) bool
	// candidate is the id by which raft judges whether a candidate may be voted for.
	candidate func(id []byte) []byte
	// stopped is closed before raft ends.
	stopped <-chan struct{}
	// term is Raft's current term.
	term func() uint64
	// applied is the last entry that Raft has applied; logs is its log.
	applied func() uint64
	logs    raft.LogStore
	// to is what is dialled for a member. Raft keeps connections by that, so it must name the member: otherwise a node that gave its
	// address to another would go on answering in the other's place, and count twice.
	to func(id raft.ServerID, address raft.ServerAddress) raft.ServerAddress
}

func newCarrier(t *raft.NetworkTransport, o carrierOptions) carrier {
	c := carrier{NetworkTransport: t, carrierOptions: o, absences: new(absences), received: make(chan raft.RPC), told: new(atomic.Pointer[told])}
	c.heartbeats = make(chan raft.RPC, 1)
	c.ctx, c.cancel = context.WithCancel(context.Background())
	go c.receive()
	return c
}

// receive hands on what comes from others.
func (c carrier) receive() {
	for {
		select {
		case message := <-c.NetworkTransport.Consumer():
			switch args := message.Command.(type) {
			case *raft.AppendEntriesRequest:
				c.told.Store(&told{args.Term, args.PrevLogEntry, args.PrevLogEntry + uint64(len(args.Entries)), args.LeaderCommitIndex, time.Now()})
				c.skipApplied(args)
			case *raft.InstallSnapshotRequest:
				if c.answerApplied(message, args) {
					continue
				}
			case *raft.RequestVoteRequest:
				args.ID = c.candidate(args.ID)
			case *raft.RequestPreVoteRequest:
				args.ID = c.candidate(args.ID)
			}
			c.deliver(message)
		case message := <-c.heartbeats:
			c.deliver(message)
		case <-c.ctx.Done():
			return
		}
	}
}

// deliver waits until Raft's main loop takes a message.
func (c carrier) deliver(message raft.RPC) {
	select {
	case c.received <- message:
	case <-c.ctx.Done():
	}
}

// Consumer implements raft.Transport.
func (c carrier) Consumer() <-chan raft.RPC { return c.received }

// Close implements raft.WithClose.
func (c carrier) Close() error {
	c.cancel()
	return c.NetworkTransport.Close()
}

// AppendEntries implements raft.Transport.
func (c carrier) AppendEntries(id raft.ServerID, target raft.ServerAddress, args *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) error {
	send := func() error { return c.NetworkTransport.AppendEntries(id, c.to(id, target), args, resp) }
	if args.PrevLogEntry == 0 && args.LeaderCommitIndex == 0 && len(args.Entries) == 0 {
		// A heartbeat.
		err := send()
		if err == nil {
			c.absences.end(c.to(id, target))
		}
		return err
	}
	fit(args)
	return c.replicate(id, target, args.Term, send)
}

// RequestVote implements raft.Transport.
func (c carrier) RequestVote(id raft.ServerID, target raft.ServerAddress, args *raft.RequestVoteRequest, resp *raft.RequestVoteResponse) error {
	return c.NetworkTransport.RequestVote(id, c.to(id, target), args, resp)
}

// RequestPreVote implements raft.WithPreVote.
func (c carrier) RequestPreVote(id raft.ServerID, target raft.ServerAddress, args *raft.RequestPreVoteRequest, resp *raft.RequestPreVoteResponse) error {
	return c.NetworkTransport.RequestPreVote(id, c.to(id, target), args, resp)
}

// TimeoutNow implements raft.Transport.
func (c carrier) TimeoutNow(id raft.ServerID, target raft.ServerAddress, args *raft.TimeoutNowRequest, resp *raft.TimeoutNowResponse) error {
	return c.NetworkTransport.TimeoutNow(id, c.to(id, target), args, resp)
}

// InstallSnapshot implements raft.Transport.
func (c carrier) InstallSnapshot(id raft.ServerID, target raft.ServerAddress, args *raft.InstallSnapshotRequest, resp *raft.InstallSnapshotResponse, data io.Reader) error {
	return c.replicate(id, target, args.Term, func() error { return c.NetworkTransport.InstallSnapshot(id, c.to(id, target), args, resp, data) })
}

// replicate sends a message, unless its follower was away: then raft begins again, with what is to be sent now. The first message that a follower
// does not take fails at once.
func (c carrier) replicate(id raft.ServerID, target raft.ServerAddress, term uint64, send func() error) error {
	if back := c.absences.since(c.to(id, target), term); back != nil {
		c.await(back, id, target, term)
		return errAway
	}
	err := send()
	if err != nil {
		c.absences.begin(c.to(id, target), term)
	}
	return err
}

// await returns when a follower is back, or nothing has to be sent to it any more.
func (c carrier) await(back <-chan struct{}, id raft.ServerID, target raft.ServerAddress, term uint64) {
	look := time.NewTicker(absenceEvery)
	defer look.Stop()
	for {
		select {
		case <-back:
			return
		case <-c.stopped:
			return
		case <-look.C:
			if !c.replicates(id, target, term) {
				c.absences.end(c.to(id, target))
				return
			}
		}
	}
}

// fit leaves out of a message what is too much for it. Raft goes on after the last entry that is left.
func fit(args *raft.AppendEntriesRequest) {
	sum := 0
	for i, e := range args.Entries {
		if sum += len(e.Data); sum > messageBytes && i > 0 {
			clear(args.Entries[i:]) // while a message waits for its follower they are not kept
			args.Entries = args.Entries[:i]
			return
		}
	}
}

// AppendEntriesPipeline implements raft.Transport.
func (c carrier) AppendEntriesPipeline(id raft.ServerID, target raft.ServerAddress) (raft.AppendPipeline, error) {
	p, err := c.NetworkTransport.AppendEntriesPipeline(id, c.to(id, target))
	if err != nil {
		return nil, err
	}
	return &pipeline{AppendPipeline: p, repeat: c.repeat}, nil
}

// notice is what an append without entries says: up to where the follower has the log, and what of it is committed.
type notice struct{ term, previous, previousTerm, committed uint64 }

// pipeline ends when it has had no room for as long as a message may take; raft then begins again without one. Raft sends from one goroutine.
type pipeline struct {
	raft.AppendPipeline
	repeat time.Duration
	// said is the last notice, at when it was sent, and asked when raft last wanted to send anything.
	said      notice
	at, asked time.Time
}

// AppendEntries implements raft.AppendPipeline. Of a notice that was not sent there is no future; raft looks at none.
func (p *pipeline) AppendEntries(args *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) (raft.AppendFuture, error) {
	if p.known(args) {
		return nil, nil //nolint:nilnil // see above
	}
	fit(args)
	late := time.AfterFunc(raftTimeout, func() { _ = p.Close() }) // it closes a connection that nobody uses any more
	defer late.Stop()
	return p.AppendPipeline.AppendEntries(args, resp)
}

// known reports whether the follower was told all that an append says a moment ago. It is told again now and then, as one that was started
// again has forgotten what is committed, and as only writing shows that a connection is gone. Where raft wants to send again at once, it waits for
// an answer (a transfer of leadership), and the pipeline's room is all that keeps it from spinning.
func (p *pipeline) known(args *raft.AppendEntriesRequest) bool {
	says, now := notice{args.Term, args.PrevLogEntry, args.PrevLogTerm, args.LeaderCommitIndex}, time.Now()
	spins := now.Sub(p.asked) < commitTimeout/2
	p.asked = now
	if len(args.Entries) == 0 && says == p.said && now.Sub(p.at) < p.repeat && !spins {
		return true
	}
	p.said, p.at = says, now
	return false
}

var _ raft.Transport = carrier{}
