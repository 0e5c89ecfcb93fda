package keeper

import (
	"maps"
	"slices"
	"strconv"
	"time"

	"github.com/licet/licet/api/apiv1"
)

// The keeper sends its application a line for each state of the seat: "waiting", "held" with a deadline, or "lost". A
// line consists of that word, followed by pairs of names and values.

// reportState tells the application of a new state.
func (k *keeper) reportState(state func() line) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.buildStateLine = state
	k.out.send(state())
}

func (k *keeper) repeatState() {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.buildStateLine != nil {
		k.out.send(k.buildStateLine())
	}
}

func (k *keeper) reportTicket(t apiv1.Ticket) {
	if t.State != apiv1.TicketStateWaiting {
		return
	}
	l := line{"waiting", "position", formatNumber(t.Position), "ahead", formatNumber(t.Ahead)}
	if t.EstimatedWait != 0 {
		l = append(l, "estimate", formatNumber(t.EstimatedWait))
	}
	k.reportState(func() line { return l })
}

// reportBorrowBusy reports that the user's other programs occupy the borrowed seat. To the application, this looks like
// being first in a queue.
func (k *keeper) reportBorrowBusy() {
	k.reportTicket(apiv1.Ticket{State: apiv1.TicketStateWaiting, Position: 1})
}

func (k *keeper) reportLost(cause error, retry bool) {
	retryFlag := "0"
	if retry {
		retryFlag = "1"
	}
	l := append(errorLine("lost", cause), "retry", retryFlag)
	k.reportState(func() line { return l })
}

func (k *keeper) reportHeld(h *heldSeat) {
	k.reportState(func() line { return k.withResources(h.heldLine()) })
}

// deadline returns how long the application may rely on the seat, and until when on the wall clock.
func (h *heldSeat) deadline() (time.Duration, time.Time) {
	// Read the wall clock before the time left. If the computer is suspended in between, the deadline is then too
	// early, which is safe.
	now := time.Now().Round(0) // without the monotonic reading
	left := h.Left()
	if h.Lease().Borrow {
		// Advance the deadline in steps, so that the application doesn't get a new one at every poll.
		const step = maxBorrowDeadline / 3
		latest := now.Truncate(step).Add(maxBorrowDeadline)
		left = min(left, latest.Sub(now))
	}
	return left, now.Add(left)
}

func (h *heldSeat) heldLine() line {
	left, until := h.deadline()
	l := line{
		"held",
		"for", strconv.FormatInt(left.Milliseconds(), 10),
		"until", strconv.FormatInt(until.UnixMilli(), 10),
	}
	l = append(l, leaseFields(h.Lease())...)
	if end := h.CutUntil(); !end.IsZero() {
		// During a network partition, this field has the end of the grace period.
		l = append(l, "cut_until", end.UTC().Format(time.RFC3339))
	}
	values := h.Values()
	for _, name := range slices.Sorted(maps.Keys(values)) {
		l = append(l, "value."+name, values[name])
	}
	return l
}

// isWaiting reports whether the last state sent to the application was "waiting".
func (k *keeper) isWaiting() bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.buildStateLine().verb() == "waiting"
}
