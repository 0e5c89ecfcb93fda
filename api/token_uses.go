package api

import (
	"context"
	"slices"
	"sync"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/tokens"
)

const (
	// maxUsesPerCommand is the maximum number of tokens in one NoteTokenUses command.
	maxUsesPerCommand = 500
	// retryUseMs is the minimum time between two attempts to record a token's use, in milliseconds.
	retryUseMs = 60_000
)

// tokenUses records in the state when each token was last used. It records a token at most once an hour,
// batches many tokens into one command, and writes nothing while the node is idle (rule D4).
// Requests never wait for it. It is safe for concurrent use.
type tokenUses struct {
	mu sync.Mutex
	// lastAttempts maps a token id to the wall time of the last attempt.
	lastAttempts map[uint64]int64
	pending      []uint64
	running      bool
}

// recordUse is called on every use of a token. It only takes the lock if the recorded time is out of
// date.
func (u *tokenUses) recordUse(s *service, token *tokens.Token) {
	now := s.Node.Wall().UnixMilli()
	if now-token.UsedMs < tokens.TokenUseStep {
		return
	}
	u.mu.Lock()
	defer u.mu.Unlock()
	lastAttempt, tried := u.lastAttempts[token.ID]
	triedRecently := tried && now-lastAttempt < retryUseMs
	if triedRecently || len(u.pending) >= maxUsesPerCommand || s.isDraining() {
		return
	}
	if u.lastAttempts == nil || len(u.lastAttempts) >= tokens.MaxTokens {
		// Starting afresh bounds the map. At worst, a token is tried again a little early.
		u.lastAttempts = make(map[uint64]int64)
	}
	u.lastAttempts[token.ID] = now
	u.pending = append(u.pending, token.ID)
	if !u.running {
		u.running = true
		go u.flush(s)
	}
}

// flush proposes the pending uses until none are left. If a proposal fails, a later use of the
// token tries again.
func (u *tokenUses) flush(s *service) {
	for {
		u.mu.Lock()
		batch := u.pending
		u.pending = nil
		u.running = len(batch) > 0
		u.mu.Unlock()
		if len(batch) == 0 {
			return
		}
		slices.Sort(batch)
		ctx, cancel := context.WithTimeout(context.Background(), s.RequestTimeout)
		command := &fsmpb.NoteTokenUses{Tokens: batch}
		err := s.Node.ProposeBody(ctx, &fsmpb.Body{Kind: &fsmpb.Body_NoteTokenUses{NoteTokenUses: command}})
		cancel()
		if err != nil {
			s.Log.Debug("failed to record when tokens were last used", "tokens", len(batch), "error", err)
		}
	}
}
