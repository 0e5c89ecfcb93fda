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
	// tokenUseRetryMs is the minimum time between two attempts to record a token's use, in milliseconds.
	tokenUseRetryMs = 60_000
)

// tokenUses records in the state when each token was last used. It records a token at most once an hour,
// batches many tokens into one command, and writes nothing while the node is idle (rule D4).
// Requests never wait for it. It is safe for concurrent use.
type tokenUses struct {
	mu                sync.Mutex
	lastAttemptMsByID map[uint64]int64
	pendingIDs        []uint64
	isFlushing        bool
}

// recordUse is called on every use of a token. It only takes the lock if the recorded time is out of
// date.
func (u *tokenUses) recordUse(s *service, token *tokens.Token) {
	now := s.Node.Wall().UnixMilli()
	if now-token.LastUsedMs < tokens.TokenUseIntervalMs {
		return
	}
	u.mu.Lock()
	defer u.mu.Unlock()
	lastAttempt, tried := u.lastAttemptMsByID[token.ID]
	triedRecently := tried && now-lastAttempt < tokenUseRetryMs
	if triedRecently || len(u.pendingIDs) >= maxUsesPerCommand || s.isDraining() {
		return
	}
	if u.lastAttemptMsByID == nil || len(u.lastAttemptMsByID) >= tokens.MaxTokens {
		// Starting afresh bounds the map. At worst, a token is tried again a little early.
		u.lastAttemptMsByID = make(map[uint64]int64)
	}
	u.lastAttemptMsByID[token.ID] = now
	u.pendingIDs = append(u.pendingIDs, token.ID)
	if !u.isFlushing {
		u.isFlushing = true
		go u.flush(s)
	}
}

// flush proposes the pending uses until none are left. If a proposal fails, a later use of the
// token tries again.
func (u *tokenUses) flush(s *service) {
	for {
		u.mu.Lock()
		batch := u.pendingIDs
		u.pendingIDs = nil
		u.isFlushing = len(batch) > 0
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
