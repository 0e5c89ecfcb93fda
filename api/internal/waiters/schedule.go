package waiters

import (
	"math/bits"
	"sync/atomic"
	"time"

	"github.com/licet/licet/fsm/queue"
)

// Distance rates how far a ticket is from an offer. It is at most the number of earlier tickets for its product. A
// ticket that could pass most of those, for example because their users are at a limit, counts as near the front. It
// doesn't count as first, because thousands of tickets can have that chance at once.
func Distance(p queue.Prospect) int {
	const forPassing, perRival = 32, 8
	return int(min(p.Ahead, forPassing+perRival*p.Rivals)) //nolint:gosec // G115: at most the length of a queue
}

const (
	minPause, maxPause = time.Second, 20 * time.Second
	pausePerTicket     = 20 * time.Millisecond
)

// Schedule decides when the tickets without an open request poll again. A ticket's pause grows with the number of
// paused tickets that are about as near to an offer, or nearer. So a full queue sends several hundred polls a second,
// however its tickets are spread over products and users. It is safe for concurrent use.
type Schedule struct {
	paused [bits.UintSize]atomic.Int64 // by the logarithm of the distance
}

// Pause returns the time until a ticket's next poll. estimate is its estimated wait, or 0.
func (s *Schedule) Pause(p queue.Prospect, estimate time.Duration) time.Duration {
	class := bits.Len(uint(Distance(p)))
	var pause time.Duration
	for i := range class + 1 {
		pause += time.Duration(s.paused[i].Load()) * pausePerTicket
	}
	if estimate > 0 {
		pause = min(pause, estimate/2)
	}
	// Any ticket may get an offer during its pause, and must still have time to claim it.
	pause = min(max(pause, minPause), maxPause, time.Duration(p.OfferTTL)*time.Second/3)

	s.paused[class].Add(1)
	time.AfterFunc(pause, func() { s.paused[class].Add(-1) })
	return pause
}
