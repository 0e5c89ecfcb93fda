package desktop

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
)

// This file gives a program a seat from a borrow: a lease that was checked out for offline use, and is kept as an Entry
// in the Store. Holding a borrow verifies its signed token and returns a seat. Closing that seat leaves the borrow in
// place for the next program. Each of these functions leads to the next:
//
//	holdBorrowRepairingClock  tries again if the record of the local clock was wrong
//	holdStoredBorrow          selects the stored borrows of the product
//	holdFirstUsable           verifies their tokens, one by one
//	attachToBorrow            takes this program's part of a borrow, which other programs may be using too

// holdBorrowRepairingClock calls holdStoredBorrow, and tries once more if it could repair a clock mark.
func (s Store) holdBorrowRepairingClock(ctx context.Context, c *client.Client, r Request) (*Seat, error) {
	seat, err := s.holdStoredBorrow(ctx, c, r)
	anyReset := s.resetClockMarks(ctx, c, r, err)
	if anyReset {
		return s.holdStoredBorrow(ctx, c, r)
	}
	return seat, err
}

// resetClockMarks repairs the clock marks of the request's valid borrows, if borrowErr blames a mark. A clock mark
// records the latest time seen, to detect a clock that was set back. If the local clock was once ahead by mistake, the
// mark blocks its borrow until that time, so resetClockMarks sets it to the cluster's time.
func (s Store) resetClockMarks(ctx context.Context, c *client.Client, r Request, borrowErr error) (anyReset bool) {
	if !errors.Is(borrowErr, client.ErrClockTurnedBack) && !errors.Is(borrowErr, client.ErrMarkUnreadable) {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, optionalQueryTimeout)
	defer cancel()
	for _, e := range s.borrows(r) {
		state := e.ConfirmWithCluster(ctx, c)
		// Repair only a borrow that the cluster confirms. Unknown means no answer, and missing means that an older
		// cluster lacks the borrow and can't say why.
		if state == stateUnknown || state == stateMissing || state == apiv1.BorrowStateEnded {
			continue
		}
		// The keys are not needed. The response's Date has the cluster's time, and Trust writes it to the mark.
		response, err := c.Keys(ctx)
		if err == nil && !response.Date.IsZero() && r.verifier(e).Trust(response.Date) == nil {
			anyReset = true
		}
	}
	return anyReset
}

// holdStoredBorrow returns a seat from a stored borrow, with the same results as HoldOffline. For an application that
// requests its own seat, it contacts no node. For a job, which is a command that `licet run` starts, it asks the
// cluster up to two questions, and carries on if there is no quick answer:
//
//	in filterByVendor    Is a borrow that names no vendor from the requested one? Product names can coincide.
//	in acquireResources  May the borrow's shared resources, such as test rigs, still be used?
func (s Store) holdStoredBorrow(ctx context.Context, c *client.Client, r Request) (*Seat, error) {
	if r.ForApplication {
		return s.HoldOffline(ctx, r)
	}
	briefCtx, cancel := context.WithTimeout(ctx, optionalQueryTimeout)
	defer cancel()
	borrows := slices.DeleteFunc(s.productEntries(r), func(e Entry) bool { return !e.Lease.Borrow })
	entries, _ := r.filterByVendor(briefCtx, c, borrows) // without a response, all borrows are kept
	return r.holdFirstUsable(ctx, c, entries)
}

// HoldOffline returns a seat from a stored borrow, and contacts no node. If no borrow is usable, the seat is nil. The
// error then gives the reason, or is nil if there is no borrow at all.
func (s Store) HoldOffline(ctx context.Context, r Request) (*Seat, error) {
	return r.holdFirstUsable(ctx, nil, s.productEntries(r))
}

// BorrowedPool returns the pool of a borrow that serves the request, even if it is in use, or "".
func (s Store) BorrowedPool(ctx context.Context, r Request) string {
	for _, e := range s.borrows(r) {
		if r.isCoveredBy(ctx, e) {
			return e.Lease.Pool
		}
	}
	return ""
}

// isCoveredBy reports whether a stored borrow is valid for the request. It finds out by holding it for a moment.
func (r Request) isCoveredBy(ctx context.Context, e Entry) bool {
	seat, err := r.verifier(e).Hold(ctx, r.Checkout, e.borrowText())
	if err == nil {
		_ = seat.Close() // the borrow stays
	}
	return err == nil
}

// holdFirstUsable returns a seat from the first usable borrow, and locks its shared resources. If c is nil, it
// contacts no node.
func (r Request) holdFirstUsable(ctx context.Context, c *client.Client, entries []Entry) (_ *Seat, borrowErr error) {
	for _, e := range entries {
		if !e.Lease.Borrow {
			continue
		}
		held, err := r.verifier(e).Hold(ctx, r.Checkout, e.borrowText())
		if err == nil {
			seat := &Seat{Seat: held}
			if err = r.attachToBorrow(ctx, c, e, seat); err == nil {
				return seat, nil
			}
			_ = seat.Close() // the borrow stays
		}
		// Report the most useful reason: a busy borrow comes first, and another user's borrow last.
		if borrowErr == nil || errors.Is(borrowErr, client.ErrOtherUser) || errors.Is(err, errBorrowBusy) {
			borrowErr = fmt.Errorf("borrowed seat of %s can't be used: %w", r.Checkout.Product, err)
		}
	}
	return nil, borrowErr
}

// attachToBorrow acquires the shared resources and the program slot that a seat needs from a valid borrow.
func (r Request) attachToBorrow(ctx context.Context, c *client.Client, e Entry, seat *Seat) error {
	switch {
	case !r.IsForThisMachine() && !r.matchesOwner(e):
		// A request can name another host as its client. The borrow must then be for that host and the same user.
		return fmt.Errorf("%w: %s", client.ErrOtherClient, e.Lease.Client)
	case r.wantsOtherResource(e):
		return errors.New("it is not seat " + r.Checkout.Seat)
	case e.Lease.SeatNumbers != nil: // the seats are shared resources, such as test rigs
		if err := r.acquireResources(ctx, c, e, seat); err != nil {
			return err
		}
	}
	// Slots limit how many programs share a borrow. This program is new, so it has no previous entry or slot.
	slot, err := e.acquireSlot(ctx, r.Checkout.Count, Entry{}, nil)
	seat.slot.Store(slot)
	return err
}
