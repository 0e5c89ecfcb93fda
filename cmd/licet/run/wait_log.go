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

// This file prints the notes of `licet run` while a job waits for seats. A ticket is the job's place in a pool's queue.
// Most seats are interchangeable, but a seat can also be a shared resource with a number or a name, such as a phone.

const (
	// queryTimeout limits the queries for a note. They must be short, because nothing renews the ticket while they run.
	queryTimeout = 5 * time.Second
	// holdersInterval is the minimum time between two queries for who holds the seats.
	holdersInterval = 30 * time.Second
	maxHoldersRead  = 100
	maxHoldersShown = 5
)

// waitLog tells the user about the wait for one product: the queue position, the cause, and who holds the seats.
type waitLog struct {
	set             *seatSet
	request         *productRequest
	printedPosition uint64
	printedCause    string
	printedLeaseIDs []uint64
	lastQueryAt     time.Time
	// outOfServiceReason is why the resource was out of service at lastQueryAt, or "".
	outOfServiceReason string
	// positionOnly is true if another product's log already reports on the same pool.
	positionOnly bool
}

// describeWanted names what the job waits for. seat is a specific shared resource, or "" if any seat will do. It is the
// one that the user named, or the one that the job had before it was suspended.
func (w *waitLog) describeWanted(seat string) string {
	switch checkout := w.request.checkout; {
	case seat != "":
		return "seat " + seat + " of " + checkout.Product
	case len(w.set.requests) > 1:
		return "a seat of " + checkout.Product
	}
	return "a seat"
}

// noteTicket reports only what has changed, because the client also passes on unchanged tickets.
func (w *waitLog) noteTicket(ctx context.Context, t apiv1.Ticket) {
	if t.Position != w.printedPosition {
		w.printedPosition = t.Position
		estimate := seatrequest.CommaClause(noun.FormatEstimatedWait(t))
		w.set.session.Note("waiting for %s: position %d in the queue%s", w.describeWanted(t.Seat), t.Position, estimate)
	}
	upToDate := time.Since(w.lastQueryAt) < holdersInterval && t.OutOfService == w.outOfServiceReason
	if upToDate || w.positionOnly || w.set.session.JSON() {
		return
	}
	w.lastQueryAt = time.Now()
	w.outOfServiceReason = t.OutOfService
	w.noteCauseAndHolders(ctx, t)
}

// noteCauseAndHolders asks the cluster why a ticket has to wait and who holds the seats, and prints what has changed.
func (w *waitLog) noteCauseAndHolders(ctx context.Context, t apiv1.Ticket) {
	ctx, cancel := context.WithTimeout(ctx, queryTimeout)
	defer cancel()
	// Ask about the pool and the seat that the ticket waits for, which the original request may have left open.
	checkout := w.request.checkout
	checkout.Pool = t.Pool
	checkout.Vendor = ""
	checkout.Seat = t.Seat
	if cause, _ := whyNoSeat(ctx, w.set.client, checkout); cause != "" && cause != w.printedCause {
		w.printedCause = cause
		w.set.session.Note("%s", cause)
	}
	w.noteHolders(blockingLeases(ctx, w.set.client, checkout))
}

// noteBorrowBusy says once that the job waits for a seat that the user has borrowed for offline use. Such a seat has no
// queue, so the job counts as first in line.
func (w *waitLog) noteBorrowBusy() {
	const notWaitingYet, firstInLine = 0, 1
	if w.printedPosition == notWaitingYet {
		w.printedPosition = firstInLine
		w.set.session.Note("waiting for your borrowed seat of %s, which another job is using",
			w.request.checkout.Product)
	}
}

// noteHolders prints who holds the first few leases, unless the same leases were printed last time.
func (w *waitLog) noteHolders(leases []apiv1.Lease) {
	shown := leases[:min(len(leases), maxHoldersShown)]
	var ids []uint64
	for _, l := range shown {
		ids = append(ids, l.ID)
	}
	if len(ids) == 0 || slices.Equal(ids, w.printedLeaseIDs) {
		return
	}
	w.printedLeaseIDs = ids
	for _, l := range shown {
		heldFor := humanize.FormatElapsed(time.Since(l.Since))
		w.set.session.Note("%s on %s has had %s for %s%s",
			l.User, l.Client, describeSeats(l), heldFor, seatrequest.CommaClause(l.Job))
	}
	if len(leases) > len(shown) {
		w.set.session.Note("more seats are in use than are listed here")
	}
}

// blockingLeases returns the leases that a request waits for, as far as the token may read them. Leases of the
// requested product come first.
func blockingLeases(ctx context.Context, c *client.Client, checkout apiv1.Checkout) []apiv1.Lease {
	leases := readableLeases(ctx, c, checkout.Pool)
	sameProduct := leases[:0] // filters in place
	var otherProducts []apiv1.Lease
	for _, l := range leases {
		switch {
		case l.Pool != checkout.Pool:
			continue
		case l.Product != checkout.Product:
			otherProducts = append(otherProducts, l)
		case checkout.Seat == "" || leaseHasResource(l, checkout.Seat):
			sameProduct = append(sameProduct, l)
		}
	}
	return append(sameProduct, otherProducts...)
}

// readableLeases returns the leases that the caller may read. Most roles get those of the pool. With the role client, a
// person gets their own leases in all pools, and a program gets none. Errors are ignored, because the leases are only
// needed for a note.
func readableLeases(ctx context.Context, c *client.Client, pool string) (leases []apiv1.Lease) {
	// Check the role first. Otherwise every waiting job would put a forbidden request into the node's log.
	principal, err := c.Principal(ctx)
	switch {
	case err != nil:
		return nil
	case principal.Value.Role != "client":
		if a, err := c.Leases(ctx, client.LeasePage{Pool: pool, Limit: maxHoldersRead}); err == nil {
			leases = a.Value.Leases
		}
	case seatrequest.IsPerson(principal.Value):
		if a, err := c.MySeats(ctx); err == nil {
			leases = a.Value.Leases
		}
	}
	return leases
}

// leaseHasResource reports whether a lease has a shared resource, given its name or number.
func leaseHasResource(l apiv1.Lease, seat string) bool {
	numbersAndNames := noun.SeatNumbers(l) + "," + noun.SeatNames(l) // both are comma-separated lists
	return slices.Contains(strings.Split(numbersAndNames, ","), seat)
}

// describeSeats names the seats of a lease.
func describeSeats(l apiv1.Lease) string {
	switch {
	case l.SeatNumbers == nil:
		return humanize.Plural(max(l.Count, 1), "seat") + " of " + l.Product
	case len(*l.SeatNumbers) == 1:
		return fmt.Sprintf("seat %s of %s", noun.SeatNames(l), l.Product)
	}
	return fmt.Sprintf("the seats %s of %s", humanize.AbbreviateList(strings.Split(noun.SeatNames(l), ",")), l.Product)
}

// noteGranted says which seat the job starts with, unless the job didn't wait and the seat has no name.
func (set *seatSet) noteGranted(l apiv1.Lease) {
	switch {
	case !set.waitingSince.IsZero():
		set.session.Note("got %s after %s (lease %d)",
			describeSeats(l), humanize.FormatElapsed(time.Since(set.requestedAt)), l.ID)
	case hasNamedResource(l):
		set.session.Note("got %s immediately (lease %d)", describeSeats(l), l.ID)
	}
}

// hasNamedResource reports whether any seat of a lease has a name. For a seat without one, SeatNames gives the number.
func hasNamedResource(l apiv1.Lease) bool { return noun.SeatNames(l) != noun.SeatNumbers(l) }

// handleEvent reports on the wait of a job that has already started, but has lost or released its seat.
func (w *waitLog) handleEvent(ctx context.Context, e client.SeatEvent) {
	switch {
	case e.Kind == client.SeatLapsed, e.Kind == client.SeatReleased:
		// A new wait begins, so forget what was printed during the last one.
		*w = waitLog{set: w.set, request: w.request}
	case e.Kind != client.SeatWaiting:
		// The event is not about a wait.
	case e.Ticket != nil:
		w.request.queuedPool.Store(&e.Ticket.Pool)
		w.noteTicket(ctx, *e.Ticket)
	case client.CodeOf(e.Err) == apiv1.CodeUnauthorized:
		w.set.session.Note("waiting until you run `licet login` in another terminal: %v", e.Err)
	default:
		w.set.session.Note("waiting for %s: %v", w.describeWanted(w.request.checkout.Seat), e.Err)
	}
}
