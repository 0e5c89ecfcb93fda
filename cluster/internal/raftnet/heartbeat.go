package raftnet

import (
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/licet/licet/internal/system/roundtrip"
)

// A transfer fills a slow line, where heartbeats are then delayed or lost. A leader that needs this follower for its
// quorum would step down after one heartbeat timeout, and each new term would begin the transfer again. Raft allows no
// longer lease, so during a transfer, the transport answers an overdue heartbeat itself, for a few seconds.
//
// Such an answer only delays stepping down. It commits nothing, and licet never calls Raft's VerifyLeader.

// line is what a leader knows about its line to one follower. It is safe for concurrent use.
type line struct {
	// batchesUntil is nil unless the follower has lagged recently; see SendBatchesTo.
	batchesUntil atomic.Pointer[time.Time]

	mu sync.Mutex
	// fullUntil is when half the slowest supported bandwidth would have carried the last transfers.
	fullUntil time.Time
	// heardAt is when the follower last answered a heartbeat of term, or was sent its first.
	term    uint64
	heardAt time.Time
}

func (t Transport) lineTo(id raft.ServerID) *line {
	l, _ := t.lines.LoadOrStore(id, new(line))
	return l.(*line)
}

func (l *line) addTransfer(bytes int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	const bytesPerMillisecond = 62
	earlier := min(max(0, time.Until(l.fullUntil)), time.Minute)
	l.fullUntil = time.Now().Add(earlier + time.Duration(bytes/bytesPerMillisecond)*time.Millisecond)
}

func (l *line) recordHeartbeat(term uint64, answered bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if answered || term > l.term {
		l.term = max(l.term, term)
		l.heardAt = time.Now()
	}
}

// excusesSilence reports whether a transfer explains why the follower has been silent, for less than limit.
func (l *line) excusesSilence(limit time.Duration) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return time.Now().Before(l.fullUntil) && time.Since(l.heardAt) < limit
}

// IsTransferringTo reports whether a slow line to a follower may still be carrying entries or a snapshot.
func (t Transport) IsTransferringTo(id raft.ServerID) bool {
	l := t.lineTo(id)
	l.mu.Lock()
	defer l.mu.Unlock()
	return time.Now().Before(l.fullUntil)
}

// heartbeat sends one of Raft's heartbeats. It returns with the answer, or earlier if a transfer excuses the follower.
func (t Transport) heartbeat(
	id raft.ServerID, target raft.ServerAddress, args *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse,
) error {
	// Raft keeps sending heartbeats while replication is paused, even after this node has lost leadership. Such a
	// heartbeat must end the pause instead of extending it.
	t.idle.recordHeartbeat(id, t.isReplicatingTo(id, target, args.Term))
	line := t.lineTo(id)
	line.recordHeartbeat(args.Term, false)
	var answer raft.AppendEntriesResponse
	done := make(chan error, 1)
	go func() {
		address := t.options.DialAddress(id, target)
		err := t.NetworkTransport.AppendEntries(id, address, args, &answer)
		if err == nil {
			line.recordHeartbeat(args.Term, true)
			t.absences.markReturned(address)
		} else {
			t.idle.recordHeartbeat(id, false) // ends the pause
		}
		done <- err
	}()
	for wait := roundtrip.Longest(t.options.HeartbeatTimeout); ; wait = t.options.HeartbeatTimeout / 10 {
		select {
		case err := <-done:
			*resp = answer
			return err
		case <-time.After(wait):
			if line.excusesSilence(2 * roundtrip.Scale(roundtrip.Connect, t.options.HeartbeatTimeout)) {
				*resp = raft.AppendEntriesResponse{Term: args.Term, Success: true}
				return nil
			}
		}
	}
}
