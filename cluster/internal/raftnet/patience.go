package raftnet

import (
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"github.com/licet/licet/internal/system/pace"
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
	// ownVote is how long this node's own vote may take, while it is about to store that on a slow disk.
	ownVote time.Duration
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

	timeout := max(p.usual, min(p.ownVote, maxVoteTimeouts*p.usual))
	if p.overdue > 0 {
		timeout = maxVoteTimeouts * p.usual
	}
	r.SetElectionTimeout(timeout)
}

// RecordOwnVote notes that this node has stored its vote, and can now count the others.
func (t Transport) RecordOwnVote() { t.changePatience(func(p *patience) { p.ownVote = 0 }) }

// recordPreVote notes a promised vote. Raft may now begin the election, and does nothing else until it has stored its
// own vote.
func (t Transport) recordPreVote(id raft.ServerID, term uint64) {
	const writesPerVote = 4 // one more than it takes
	isSlow := false
	t.changePatience(func(p *patience) {
		p.preVotes[id] = term
		if t.options.LastWrite != nil && t.isCandidateFor(term-1) { // a late pre-vote changes nothing
			took, _ := t.options.LastWrite()
			p.ownVote = writesPerVote * took
			isSlow = p.ownVote > p.usual
		}
	})

	if isSlow {
		// Raft picks at random among what is ready, and must see the new timeout before the pre-vote.
		pace.Sleep(t.ctx, t.options.ElectionTimeout/50)
	}
}

// isStoringOwnVote reports whether this candidate is waiting for a slow disk. It then refuses pre-votes. Raft would
// grant them just before it counts its votes, and so end the term that it has won.
func (t Transport) isStoringOwnVote() bool {
	r := t.attachedRaft.Load()
	if r == nil || r.State() != raft.Candidate || t.options.LastWrite == nil {
		return false
	}
	took, underWay := t.options.LastWrite()
	return underWay && t.isSlowWrite(took)
}

// isSlowWrite reports whether a write to the disk takes long enough to hold up an election.
func (t Transport) isSlowWrite(took time.Duration) bool { return took > t.options.ElectionTimeout/10 }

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
