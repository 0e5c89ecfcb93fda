package desktop

import (
	"context"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm/signed"
)

// A borrow is a seat that works offline, and is usually locked to one machine. The Store keeps an Entry with a signed
// token for each of the user's borrows.
//
// The cluster may have a borrow for this machine that the store lacks, because a response was lost or the user's
// directory was deleted. Borrowing again gets its token back, and takes no second seat (rule K11).

// recoverBorrow restores a missing borrow, and reports whether there was one. The borrow must be newer than the lease
// with the id knownLease; 0 accepts any. It fails if the cluster doesn't respond, because there may still be a borrow
// to recover.
func (s Store) recoverBorrow(ctx context.Context, c *client.Client, r Request, knownLease uint64) (bool, error) {
	r.Checkout = apiv1.Checkout{
		Pool: r.Checkout.Pool, Product: r.Checkout.Product, Vendor: r.Checkout.Vendor,
		User: r.Checkout.User, Client: r.Checkout.Client, Groups: r.Checkout.Groups, CostCentre: r.Checkout.CostCentre,
		BorrowDays: 1, // the minimum; the cluster never shortens the existing borrow
	}
	if s.fingerprintSource() == "" {
		return false, nil // a machine without an id has no locked borrow
	}
	s.addFingerprint(&r)
	briefCtx, cancel := context.WithTimeout(ctx, optionalQueryTimeout)
	defer cancel()
	preview, err := requestBorrowOnce(client.WithDryRun(briefCtx), c, r.Checkout)
	if isInconclusive(err) {
		return false, err
	}
	// The dry run reveals a missing borrow as the lease that it would replace. A denial means that there is none.
	if preview == nil || preview.Replaced <= knownLease {
		return false, nil
	}
	r.Checkout.Pool = preview.Pool
	_, err = s.Borrow(ctx, c, r)
	return err == nil, err
}

// recoverSuccessor restores the borrow that has replaced an entry's borrow, and reports whether there was one.
// Extending a borrow replaces it, so the store lacks the successor if the response to the extension was lost.
func (s Store) recoverSuccessor(ctx context.Context, c *client.Client, r Request, e Entry) (bool, error) {
	stillHoldsSeat := e.ConfirmWithCluster(ctx, c) == apiv1.BorrowStateCounted
	if stillHoldsSeat || !e.isTiedToThisMachine() {
		return false, nil
	}
	return s.recoverBorrow(ctx, c, r.forEntry(e), e.Lease.ID)
}

// forEntry returns the request with an entry's pool and names.
func (r Request) forEntry(e Entry) Request {
	r.Checkout = withNamesOf(r.Checkout, e)
	r.Checkout.Pool = e.Lease.Pool
	return r
}

// takeOrRecover is like acquireSeat. If no seat is free, the user's own missing borrow may be occupying one, so it
// tries to recover and use that borrow.
func (s Store) takeOrRecover(
	ctx context.Context, c *client.Client, r Request, onTicket ...func(apiv1.Ticket),
) (*Seat, error) {
	queueCtx, leaveQueue := context.WithCancel(ctx)
	var tried, recovered bool
	recoverOnce := func() {
		if !tried {
			tried = true
			recovered, _ = s.recoverBorrow(ctx, c, r, 0) // on failure, the request waits or is denied as usual
		}
	}
	// If the request has to wait, look for a missing borrow, and stop waiting if there is one.
	recoverWhileQueued := func(t apiv1.Ticket) {
		if t.State == apiv1.TicketStateWaiting {
			recoverOnce()
		}
		if recovered {
			leaveQueue()
			return
		}
		for _, f := range onTicket {
			f(t)
		}
	}
	seat, err := s.acquireSeat(queueCtx, c, r, recoverWhileQueued)
	if err == nil && !recovered {
		lease := seat.Lease()
		inPartition := lease.Riding
		if lease.Seat == string(signed.SeatMachine) && !inPartition {
			// The product is licensed per machine, and another login may have borrowed this machine's seat.
			// Recover that borrow, so that the machine doesn't occupy two seats.
			seat.releaseProductLock() // borrowing needs the lock that the checkout still holds
			r.Checkout.Pool = lease.Pool
			recoverOnce() // Store.Track later switches the running program to the borrow
		}
		return seat, nil // don't call leaveQueue: ending queueCtx would release the seat
	}
	// Either the request has failed, or a borrow was recovered while it waited.
	leaveQueue()
	if isSeatShortage(err) {
		recoverOnce()
	}
	if recovered {
		return s.acquireSeat(ctx, c, r, onTicket...) // this time, it finds the borrow in the store
	}
	return nil, err
}
