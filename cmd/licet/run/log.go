package run

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/online/seatrequest"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
)

const (
	// queryTimeout limits a request that is only needed for a message. The ticket is not kept alive meanwhile.
	queryTimeout = 5 * time.Second
	// holdersInterval is the minimum time between two queries for who holds the seats.
	holdersInterval = 30 * time.Second
	// holdersShown is how many leases the log names, of the holdersRead that it looks at.
	holdersShown, holdersRead = 5, 100
)

// waitLog tells the user about the wait for one product: the queue position, the cause, and who holds the seats.
type waitLog struct {
	x    *seatSet
	kind *seatKind
	// position, cause and holders are the values printed last. lastQuery is when cause and holders were fetched.
	position uint64
	cause    string
	holders  []uint64
	asked    time.Time
	// outOfService is why the resource was out of service at lastQuery, or "".
	broken string
	// positionOnly is true if another product's log already reports on the same pool.
	brief bool
}

// describeWanted names what the job waits for. After a suspension, the job asks for the resource that it had, so seat
// may be set even if the user named none.
func (w *waitLog) wanted(seat string) string {
	switch ask := w.kind.ask; {
	case seat != "":
		return "seat " + seat + " of " + ask.Product
	case len(w.x.kinds) > 1:
		return "a seat of " + ask.Product
	}
	return "a seat"
}

// ticket reports only what has changed, because the client also passes on unchanged tickets.
func (w *waitLog) ticket(ctx context.Context, t apiv1.Ticket) {
	if t.Position != w.position {
		w.position = t.Position
		estimate := seatrequest.Clause(noun.FormatEstimatedWait(t))
		w.x.s.Note("waiting for %s: position %d in the queue%s", w.wanted(t.Seat), t.Position, estimate)
	}
	upToDate := time.Since(w.asked) < holdersInterval && t.OutOfService == w.broken
	if upToDate || w.brief || w.x.s.JSON() {
		return
	}
	w.asked = time.Now()
	w.broken = t.OutOfService
	ctx, cancel := context.WithTimeout(ctx, queryTimeout)
	defer cancel()
	ask := w.kind.ask
	ask.Pool = t.Pool
	ask.Vendor = ""
	ask.Seat = t.Seat
	if cause, _ := whyNoSeat(ctx, w.x.c, ask); cause != "" && cause != w.cause {
		w.cause = cause
		w.x.s.Note("%s", cause)
	}
	w.noteHolders(holdersOf(ctx, w.x.c, ask))
}

// borrowBusy says once that the job waits for a borrowed seat.
func (w *waitLog) borrowBusy() {
	if w.position == 0 {
		w.position = 1
		w.x.s.Note("waiting for your borrowed seat of %s, which another job is using", w.kind.ask.Product)
	}
}

func (w *waitLog) noteHolders(leases []apiv1.Lease) {
	shown := leases[:min(len(leases), holdersShown)]
	var ids []uint64
	for _, l := range shown {
		ids = append(ids, l.ID)
	}
	if len(ids) == 0 || slices.Equal(ids, w.holders) {
		return
	}
	w.holders = ids
	for _, l := range shown {
		w.x.s.Note("%s on %s has had %s for %s%s",
			l.User, l.Client, seatsIn(l), humanize.FormatElapsed(time.Since(l.Since)), seatrequest.Clause(l.Job))
	}
	if len(leases) > len(shown) {
		w.x.s.Note("more seats are in use than are listed here")
	}
}

// blockingLeases returns the leases that a request waits for, as far as the token may read them. Leases of the
// requested product come first.
func holdersOf(ctx context.Context, c *client.Client, ask apiv1.Checkout) (leases []apiv1.Lease) {
	// Check the role first. Otherwise every waiting job would put a forbidden request into the node's log.
	switch who, err := c.Principal(ctx); {
	case err != nil:
	case who.Value.Role != "client":
		if a, err := c.Leases(ctx, client.LeasePage{Pool: ask.Pool, Limit: holdersRead}); err == nil {
			leases = a.Value.Leases
		}
	case seatrequest.IsPerson(who.Value):
		if a, err := c.MySeats(ctx); err == nil {
			leases = a.Value.Leases
		}
	}
	var others []apiv1.Lease
	leases = slices.DeleteFunc(leases, func(l apiv1.Lease) bool {
		if l.Pool == ask.Pool && l.Product != ask.Product {
			others = append(others, l)
			return true
		}
		return l.Pool != ask.Pool || ask.Seat != "" && !hasSeat(l, ask.Seat)
	})
	return append(leases, others...)
}

// hasSeat reports whether a lease has a shared resource, given its name or number.
func hasSeat(l apiv1.Lease, seat string) bool {
	return slices.Contains(strings.Split(noun.SeatNumbers(l)+","+noun.SeatNames(l), ","), seat)
}

// seatsIn names the seats of a lease.
func seatsIn(l apiv1.Lease) string {
	switch {
	case l.SeatNumbers == nil:
		return humanize.Plural(max(l.Count, 1), "seat") + " of " + l.Product
	case len(*l.SeatNumbers) == 1:
		return fmt.Sprintf("seat %s of %s", noun.SeatNames(l), l.Product)
	}
	return fmt.Sprintf("the seats %s of %s", humanize.AbbreviateList(strings.Split(noun.SeatNames(l), ",")), l.Product)
}

// noteGranted says which seat the job starts with, unless the job didn't wait and the seat has no name.
func (x *seatSet) noteGranted(l apiv1.Lease) {
	switch {
	case !x.since.IsZero():
		x.s.Note("got %s after %s (lease %d)", seatsIn(l), humanize.FormatElapsed(time.Since(x.begun)), l.ID)
	case noun.SeatNames(l) != noun.SeatNumbers(l):
		x.s.Note("got %s immediately (lease %d)", seatsIn(l), l.ID)
	}
}

// handleEvent reports a wait in the middle of the job.
func (w *waitLog) handleEvent(ctx context.Context, e client.SeatEvent) {
	switch {
	case e.Kind == client.SeatLapsed, e.Kind == client.SeatReleased:
		*w = waitLog{x: w.x, kind: w.kind}
	case e.Kind != client.SeatWaiting:
	case e.Ticket != nil:
		w.kind.queued.Store(&e.Ticket.Pool)
		w.ticket(ctx, *e.Ticket)
	case client.CodeOf(e.Err) == apiv1.CodeUnauthorized:
		w.x.s.Note("waiting until you run `licet login` in another terminal: %v", e.Err)
	default:
		w.x.s.Note("waiting for %s: %v", w.wanted(w.kind.ask.Seat), e.Err)
	}
}
