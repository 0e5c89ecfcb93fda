package writer

import (
	"math"
	"math/rand/v2"
	"sync"

	"github.com/licet/licet/fsm/fsmpb"
)

// attempts holds the commands that this follower has forwarded and not yet answered. Each gets the first answer that
// arrives: the follower's own outcome, or the leader's reply. It is safe for concurrent use.
//
// The log names an attempt by a random number. A request id is not enough, because a retry has the same one. A home
// node that took the first attempt's outcome for the retry's would assume too early a time on the lease clock.
type attempts struct {
	mu      sync.Mutex
	waiting map[uint64]*proposal
}

// begin numbers a batch's attempts, and returns the first number. No attempt has the number 0.
func (a *attempts) begin(batch []*proposal) (first uint64) {
	first = 1 + rand.Uint64N(math.MaxInt64) //nolint:gosec // G404: only nodes can forward commands
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.waiting == nil {
		a.waiting = map[uint64]*proposal{}
	}
	for i, p := range batch {
		a.waiting[first+uint64(i)] = p
	}
	return first
}

// answer answers an attempt, unless it has its answer or is another node's. The caller holds a.mu.
func (a *attempts) answer(number uint64, result answer) {
	if p := a.waiting[number]; p != nil {
		delete(a.waiting, number)
		p.done <- result
	}
}

func (a *attempts) answerBatch(first uint64, size int, resultOf func(i int) answer) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for i := range size {
		a.answer(first+uint64(i), resultOf(i))
	}
}

// AnswerForwarded answers this node's commands in an entry that it has applied, and so knows to be committed (rule E3).
func (w *Writer) AnswerForwarded(commands []*fsmpb.Command, outcomes []*fsmpb.Outcome) {
	w.attempts.mu.Lock()
	defer w.attempts.mu.Unlock()
	for i, c := range commands {
		w.attempts.answer(c.Attempt, answer{outcome: outcomes[i]})
	}
}
