package desktop

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
)

// A user who borrows a seat for offline use may already have one: an earlier borrow, or the lease of a running program.
// Each of these has an Entry on this computer. This file chooses one for the cluster to swap for the new borrow, so
// that the user needs no second seat.

// borrowReplacing borrows in place of the first entry whose lease the cluster still has. It returns the new lease and
// the replaced entry, which is empty if nothing was replaced.
func (r Request) borrowReplacing(ctx context.Context, c *client.Client, entries []Entry) (*apiv1.Lease, Entry, error) {
	for i, old := range entries {
		oldLease := old.Lease
		if r.isTooSmallFor(old) || old.isMissingInCluster() {
			continue
		}
		if _, err := c.Lease(ctx, oldLease.ID, client.WithHandle(oldLease.Handle)); isLeaseGone(err) {
			continue
		}
		checkout := r.replacementFor(old)
		checkout.Pool = r.bestPool(ctx, c, checkout)
		lease, err := requestBorrow(ctx, c, checkout)
		switch code := client.CodeOf(err); {
		case isClusterTooOld(err): // the cluster's version can't replace leases
			lease, err = borrowSecondSeat(ctx, c, checkout, old)
			return lease, Entry{}, err
		case !oldLease.Borrow && r.maySkipLease(code):
			// This program's lease can't become a borrow, so try the next entry.
		case oldLease.Borrow && isSeatShortage(err) && hasProgramWithSeats(entries[i:], checkout.Count):
			// The borrow can't grow, but a running program's lease has enough seats. Go on to replace that
			// lease, for at least as many days as the borrow had left.
			r.Checkout.BorrowDays = checkout.BorrowDays
		default:
			return lease, old, err
		}
	}
	lease, err := r.borrowAdditionalSeats(ctx, c, entries)
	return lease, Entry{}, err
}

// hasProgramWithSeats reports whether an entry belongs to a program that has count seats and can switch to a borrow.
func hasProgramWithSeats(entries []Entry, count uint64) bool {
	return slices.ContainsFunc(entries, func(e Entry) bool { return e.CanSwitchToBorrow && e.Lease.Count == count })
}

// borrowAdditionalSeats borrows free seats, once it is clear that none of the entries can be replaced.
func (r Request) borrowAdditionalSeats(ctx context.Context, c *client.Client, entries []Entry) (*apiv1.Lease, error) {
	lease, err := requestBorrow(ctx, c, r.plainCheckout(entries))
	if at := slices.IndexFunc(entries, r.isTooSmallFor); at >= 0 && isSeatShortage(err) {
		err = withNextStep(err, fmt.Sprintf("Your program is using %d seats on this computer. "+
			"Borrow at least that many, or close the program first.", entries[at].Lease.Count))
	}
	return lease, err
}

// plainCheckout returns the request for a borrow that names no lease to replace. That is normally r.Checkout.
//
// The exception is if the newest entry, entries[0], is a valid borrow that is locked to a computer. An earlier attempt
// may have replaced that borrow, without its response arriving here. The request then uses the entry's user and host,
// because the cluster finds that attempt's borrow only under these names.
func (r Request) plainCheckout(entries []Entry) apiv1.Checkout {
	if len(entries) > 0 && entries[0].isTiedToMachine() && !entries[0].hasExpired() {
		return withNamesOf(r.Checkout, entries[0])
	}
	return r.Checkout
}

// bestPool returns the pool for a request that replaces a lease, which is normally the lease's own pool. Dry runs
// select another pool in two cases: the lease's pool denies the borrow, or the request is for the longest period and
// another pool grants more days, as when a trial was followed by a purchase.
func (r Request) bestPool(ctx context.Context, c *client.Client, checkout apiv1.Checkout) string {
	best := checkout.Pool
	if userChosePool := r.Checkout.Pool != ""; userChosePool {
		return best
	}
	pools, _ := poolsFor(ctx, c, r.Checkout, r.Checkout.Vendor) // the checkout itself reports what is wrong
	others := slices.DeleteFunc(pools, func(pool string) bool { return pool == best })
	if len(others) == 0 {
		return best
	}
	var bestEnd time.Time
	for _, pool := range append([]string{best}, others...) {
		checkout.Pool = pool
		lease, err := requestBorrow(client.WithDryRun(ctx), c, checkout)
		if err != nil {
			continue
		}
		// Each dry run starts a little later than the last, so ignore a gain of an hour or less.
		if lease.Ends.After(bestEnd.Add(time.Hour)) {
			best = pool
			bestEnd = lease.Ends
		}
		if r.Checkout.BorrowDays != client.Longest {
			break // for a fixed number of days, the first pool that grants them will do
		}
	}
	return best
}

// isTooSmallFor reports whether the requested borrow has fewer seats than the entry's running program uses.
func (r Request) isTooSmallFor(e Entry) bool {
	return !e.Lease.Borrow && r.Checkout.Count != 0 && r.Checkout.Count < e.Lease.Count
}

// maySkipLease reports whether to try the next entry after the cluster has denied replacing a lease with this code.
// That helps if only this lease can't be replaced, or if its pool forbids the borrow and the user has named no pool.
func (r Request) maySkipLease(code apiv1.Code) bool {
	poolDenies := code == apiv1.CodeBorrowNotAllowed || code == apiv1.CodeBorrowBarred
	mayTryOtherPool := poolDenies && r.Checkout.Pool == ""
	return code == apiv1.CodeLeaseNotReplaced || mayTryOtherPool
}

// replacementFor returns the checkout that replaces an entry, with at least its seats and its remaining days.
func (r Request) replacementFor(old Entry) apiv1.Checkout {
	checkout := withNamesOf(r.Checkout, old)
	l := old.Lease
	checkout.Pool = l.Pool
	checkout.Vendor = ""
	checkout.Count = max(checkout.Count, l.Count)
	checkout.Released = cmp.Or(checkout.Released, old.ProgramReleaseDate)
	if l.Borrow {
		left := max(time.Until(l.Ends), 0)
		daysLeft := uint32((left + day - 1) / day) //nolint:gosec // G115: a Duration has fewer days
		checkout.BorrowDays = max(checkout.BorrowDays, daysLeft)
	}
	checkout.Replaces = &apiv1.Replaced{Lease: l.ID, Handle: l.Handle}
	return checkout
}

// withNamesOf gives a request the user and machine of an entry, and its cost centre and groups unless it has its own.
func withNamesOf(checkout apiv1.Checkout, old Entry) apiv1.Checkout {
	checkout.User = old.Lease.User
	checkout.Client = old.Lease.Client
	checkout.CostCentre = cmp.Or(checkout.CostCentre, old.Lease.CostCentre)
	if old.isTiedToThisMachine() {
		checkout.Fingerprint = old.verifiedBorrow.Lock.Fingerprint
	}
	if checkout.Groups == nil {
		checkout.Groups = old.Groups
	}
	return checkout
}
