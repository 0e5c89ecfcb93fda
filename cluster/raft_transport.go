package cluster

import (
	"context"
	"io"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
)

// appendsUnderway is how many messages a leader may have in flight to one follower. While there are writes, Raft sends the
// commit index every 10 to 20 ms, and an entry must not wait for the answers: with a round trip of 200 ms, 20 are in flight.
const appendsUnderway = 32

// messageBytes roughly bounds the entries of one message. Raft would send 64 at a time, of up to a megabyte each. A message
// must arrive within raftTimeout, which this size does at 5 Mbit/s.
const messageBytes = 1 << 20

// raftTransport wraps Raft's network transport, and changes how it sends:
//   - A pipeline that stays full is closed. After a follower has rejected an append, Raft may keep sending while nobody reads the
//     answers. It then waits for ever for room in the pipeline, and heartbeats hide that (hashicorp/raft #612).
//   - An unchanged commit index is not repeated every 10 to 20 ms. That was most of the work of an idle cluster.
//   - Messages are small enough for a slow link.
//   - Messages to a follower that is away wait until it is back (absence.go).
//
// heartbeat.go and overtaken.go change how it receives.
type raftTransport struct {
	*raft.NetworkTransport
	raftTransportOptions
	absences *absences
	// received passes incoming messages to Raft; told describes the last append among them.
	received chan raft.RPC
	told     *atomic.Pointer[told]
	// heartbeats holds a heartbeat that was answered, and that Raft has yet to see.
	heartbeats chan raft.RPC
	ctx        context.Context // ends when the transport is closed
	cancel     context.CancelFunc
}

type raftTransportOptions struct {
	// repeat is the least time between two notices that say the same.
	repeat time.Duration
	// replicates reports whether this node leads a follower at an address in a term.
	replicates func(id raft.ServerID, address raft.ServerAddress, term uint64) bool
	// candidate returns the id by which Raft decides whether it may vote for a candidate.
	candidate func(id []byte) []byte
	// stopped is closed before raft ends.
	stopped <-chan struct{}
	// term is Raft's current term.
	term func() uint64
	// applied is the last entry that Raft has applied; logs is its log.
	applied func() uint64
	logs    raft.LogStore
	// to returns the address to dial for a member. Raft pools connections by address, so the address must name the member.
	// Otherwise a node that gave its address to another would keep answering in the other's place, and count twice.
	to func(id raft.ServerID, address raft.ServerAddress) raft.ServerAddress
}

func newRaftTransport(network *raft.NetworkTransport, o raftTransportOptions) raftTransport {
	t := raftTransport{NetworkTransport: network, raftTransportOptions: o, absences: new(absences), received: make(chan raft.RPC), told: new(atomic.Pointer[told])}
	t.heartbeats = make(chan raft.RPC, 1)
	t.ctx, t.cancel = context.WithCancel(context.Background())
	go t.receive()
	return t
}

// receive passes incoming messages on to Raft.
func (t raftTransport) receive() {
	for {
		select {
		case message := <-t.NetworkTransport.Consumer():
			switch args := message.Command.(type) {
			case *raft.AppendEntriesRequest:
				t.told.Store(&told{args.Term, args.PrevLogEntry, args.PrevLogEntry + uint64(len(args.Entries)), args.LeaderCommitIndex, time.Now()})
				t.skipApplied(args)
			case *raft.InstallSnapshotRequest:
				if t.answerApplied(message, args) {
					continue
				}
			case *raft.RequestVoteRequest:
				args.ID = t.candidate(args.ID)
			case *raft.RequestPreVoteRequest:
				args.ID = t.candidate(args.ID)
			}
			t.deliver(message)
		case message := <-t.heartbeats:
			t.deliver(message)
		case <-t.ctx.Done():
			return
		}
	}
}

// deliver waits until Raft's main loop takes a message.
func (t raftTransport) deliver(message raft.RPC) {
	select {
	case t.received <- message:
	case <-t.ctx.Done():
	}
}

// Consumer implements raft.Transport.
func (t raftTransport) Consumer() <-chan raft.RPC { return t.received }

// Close implements raft.WithClose.
func (t raftTransport) Close() error {
	t.cancel()
	return t.NetworkTransport.Close()
}

// AppendEntries implements raft.Transport.
func (t raftTransport) AppendEntries(id raft.ServerID, target raft.ServerAddress, args *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) error {
	send := func() error { return t.NetworkTransport.AppendEntries(id, t.to(id, target), args, resp) }
	if args.PrevLogEntry == 0 && args.LeaderCommitIndex == 0 && len(args.Entries) == 0 {
		// A heartbeat.
		err := send()
		if err == nil {
			t.absences.end(t.to(id, target))
		}
		return err
	}
	fit(args)
	return t.replicate(id, target, args.Term, send)
}

// RequestVote implements raft.Transport.
func (t raftTransport) RequestVote(id raft.ServerID, target raft.ServerAddress, args *raft.RequestVoteRequest, resp *raft.RequestVoteResponse) error {
	return t.NetworkTransport.RequestVote(id, t.to(id, target), args, resp)
}

// RequestPreVote implements raft.WithPreVote.
func (t raftTransport) RequestPreVote(id raft.ServerID, target raft.ServerAddress, args *raft.RequestPreVoteRequest, resp *raft.RequestPreVoteResponse) error {
	return t.NetworkTransport.RequestPreVote(id, t.to(id, target), args, resp)
}

// TimeoutNow implements raft.Transport.
func (t raftTransport) TimeoutNow(id raft.ServerID, target raft.ServerAddress, args *raft.TimeoutNowRequest, resp *raft.TimeoutNowResponse) error {
	return t.NetworkTransport.TimeoutNow(id, t.to(id, target), args, resp)
}

// InstallSnapshot implements raft.Transport.
func (t raftTransport) InstallSnapshot(id raft.ServerID, target raft.ServerAddress, args *raft.InstallSnapshotRequest, resp *raft.InstallSnapshotResponse, data io.Reader) error {
	return t.replicate(id, target, args.Term, func() error { return t.NetworkTransport.InstallSnapshot(id, t.to(id, target), args, resp, data) })
}

// replicate sends a message. If the follower is away, it waits for the follower and returns errAway instead, so that Raft
// starts again with what is current. A message that fails marks its follower as away, and returns at once.
func (t raftTransport) replicate(id raft.ServerID, target raft.ServerAddress, term uint64, send func() error) error {
	if back := t.absences.since(t.to(id, target), term); back != nil {
		t.await(back, id, target, term)
		return errAway
	}
	err := send()
	if err != nil {
		t.absences.begin(t.to(id, target), term)
	}
	return err
}

// await returns when the follower is back, or when this node no longer replicates to it.
func (t raftTransport) await(back <-chan struct{}, id raft.ServerID, target raft.ServerAddress, term uint64) {
	look := time.NewTicker(absenceEvery)
	defer look.Stop()
	for {
		select {
		case <-back:
			return
		case <-t.stopped:
			return
		case <-look.C:
			if !t.replicates(id, target, term) {
				t.absences.end(t.to(id, target))
				return
			}
		}
	}
}

// fit drops the entries of a message that exceed messageBytes. Raft continues after the last one that was sent.
func fit(args *raft.AppendEntriesRequest) {
	sum := 0
	for i, e := range args.Entries {
		if sum += len(e.Data); sum > messageBytes && i > 0 {
			clear(args.Entries[i:]) // frees them while the message waits for its follower
			args.Entries = args.Entries[:i]
			return
		}
	}
}

// AppendEntriesPipeline implements raft.Transport.
func (t raftTransport) AppendEntriesPipeline(id raft.ServerID, target raft.ServerAddress) (raft.AppendPipeline, error) {
	p, err := t.NetworkTransport.AppendEntriesPipeline(id, t.to(id, target))
	if err != nil {
		return nil, err
	}
	return &pipeline{AppendPipeline: p, repeat: t.repeat}, nil
}

// notice is the content of an append without entries: the end of the follower's log, and the commit index.
type notice struct{ term, previous, previousTerm, committed uint64 }

// pipeline closes itself when it has been full for raftTimeout; Raft then continues without a pipeline. Raft calls it from one
// goroutine.
type pipeline struct {
	raft.AppendPipeline
	repeat time.Duration
	// said is the last notice and at the time when it was sent. asked is when Raft last tried to send anything.
	said      notice
	at, asked time.Time
}

// AppendEntries implements raft.AppendPipeline. It returns no future for a notice that it skips; Raft ignores the result.
func (p *pipeline) AppendEntries(args *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) (raft.AppendFuture, error) {
	if p.known(args) {
		return nil, nil //nolint:nilnil // see above
	}
	fit(args)
	late := time.AfterFunc(raftTimeout, func() { _ = p.Close() }) // it closes a connection that nobody uses any more
	defer late.Stop()
	return p.AppendPipeline.AppendEntries(args, resp)
}

// known reports whether an append can be skipped, because the follower was told the same a moment ago. A notice is still repeated
// now and then: a restarted follower has forgotten the commit index, and only a write reveals a broken connection. Appends in
// quick succession are never skipped. Raft is then waiting for an answer, in a transfer of leadership, and only a full pipeline
// keeps it from spinning.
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

var _ raft.Transport = raftTransport{}
