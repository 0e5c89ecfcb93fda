package raftnet

import (
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// A vote takes three writes, so a disk that is fast enough to commit entries can be too slow for the election timeout.
// Each round would then begin a new term, and discard the vote for the last. A longer timeout for all elections would
// slow down every split vote. So a candidate waits longer only while it knows that a vote is being written.

// maxVoteTimeouts is how many election timeouts a vote may take. A disk that needs longer can't serve requests either.
const maxVoteTimeouts = 30

// patience sets Raft's election timeout. It is safe for concurrent use.
type patience struct {
	mu sync.Mutex
	// usual is the configured election timeout.
	usual time.Duration
	// preVotes has the term for which each voter has last promised its vote.
	preVotes map[raft.ServerID]uint64
	// overdue counts the promised votes that are late.
	overdue int
	// ownWrite is how long this node's last write of a vote took, until it is forgotten.
	ownWrite time.Duration
	forget   *time.Timer
}

// changePatience calls change under the lock, and passes the resulting timeout to Raft.
func (t Transport) changePatience(change func(*patience)) {
	p, r := t.patience, t.attachedRaft.Load()
	p.mu.Lock()
	defer p.mu.Unlock()
	change(p)
	if r == nil {
		return
	}

	const writesPerVote = 4 // one more than it takes
	config := r.ReloadableConfig()
	timeout := max(p.usual, min(writesPerVote*p.ownWrite, maxVoteTimeouts*p.usual))
	if p.overdue > 0 {
		timeout = maxVoteTimeouts * p.usual
	}
	if timeout == config.ElectionTimeout {
		return
	}

	// A candidate restarts its timer only when it learns that the heartbeat timeout has fallen.
	raised := config
	raised.HeartbeatTimeout++
	raised.ElectionTimeout = timeout + 1
	config.ElectionTimeout = timeout
	_, _ = r.ReloadConfig(raised), r.ReloadConfig(config) // both are valid, because Raft has accepted the usual timeout
}

// RecordVoteWrite notes how long this node took to store its term or its vote. A slow candidate needs that much time
// before it can count any votes.
func (t Transport) RecordVoteWrite(took time.Duration) {
	t.changePatience(func(p *patience) {
		p.ownWrite = took
		if p.forget != nil {
			p.forget.Stop()
		}
		p.forget = time.AfterFunc(2*maxVoteTimeouts*p.usual, func() {
			t.changePatience(func(p *patience) { p.ownWrite = 0 })
		})
	})
}

func (t Transport) recordPreVote(id raft.ServerID, term uint64) {
	t.patience.mu.Lock()
	defer t.patience.mu.Unlock()
	t.patience.preVotes[id] = term
}

// awaitVote asks for a vote. If the voter has just granted a pre-vote, it is alive, so the election waits for it.
func (t Transport) awaitVote(id raft.ServerID, term uint64, ask func() error) error {
	t.patience.mu.Lock()
	promised, usual := t.patience.preVotes[id] == term, t.patience.usual
	t.patience.mu.Unlock()
	if !promised {
		return ask()
	}

	late := time.AfterFunc(usual*3/4, func() { t.changePatience(func(p *patience) { p.overdue++ }) })
	defer func() {
		if !late.Stop() {
			t.changePatience(func(p *patience) { p.overdue-- })
		}
	}()

	// The request may time out before the vote is on the disk. A voter answers a repeated one from its record.
	for began := time.Now(); ; {
		askedAt := time.Now()
		err := ask()
		timedOut := err != nil && time.Since(askedAt) >= usual
		if !timedOut || time.Since(began) > maxVoteTimeouts*usual || !t.isCandidateFor(term) {
			return err
		}
	}
}

func (t Transport) isCandidateFor(term uint64) bool {
	r := t.attachedRaft.Load()
	return r != nil && r.State() == raft.Candidate && r.CurrentTerm() == term
}
