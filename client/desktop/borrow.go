package desktop

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/internal/atomicfile"
)

// A new borrow can end an earlier entry in three ways:
//
//	replaced    the one entry, called old, whose lease the cluster has swapped for the new borrow
//	superseded  a borrow that the cluster no longer has or counts, so that only its file is left to delete
//	returned    any other borrow of this computer from the same pool, which is given back to the cluster

// The error codes that this package adds to those of the client.
const (
	CodeNotBorrowed    apiv1.Code = "not_borrowed"
	CodeBorrowUnusable apiv1.Code = "borrow_unusable"
	CodeStorage        apiv1.Code = "storage"
)

const day = 24 * time.Hour

// Borrow borrows seats for offline use and stores them (rule K4). The new borrow replaces the user's current borrow, or
// else the lease of a program that they run here, so that they never tie up two seats. If a stored borrow already
// covers the request, Borrow returns that one.
func (s Store) Borrow(ctx context.Context, c *client.Client, r Request) (apiv1.Lease, error) {
	if err := s.checkWritable(); err != nil {
		return apiv1.Lease{}, err
	}
	unlockProduct := awaitLock(ctx, s.productLockPath(r), productLockTimeout) // keeps checkouts out
	defer unlockProduct()
	unlock := s.lockBorrowing(ctx)
	defer unlock()
	if err := s.ensureFingerprint(&r); err != nil {
		return apiv1.Lease{}, storageError(err)
	}

	r.Cluster = r.Cluster.Current()
	storedBorrows, err := s.findClusterBorrows(ctx, c, &r)
	if err != nil {
		return apiv1.Lease{}, err
	}
	// The user's directory may roam between computers. A borrow that is tied to another one is of no use here.
	localBorrows := slices.DeleteFunc(slices.Clone(storedBorrows), Entry.isTiedToOtherMachine)
	if len(localBorrows) > 0 {
		// Unless the user asks for a number of seats, an existing borrow must be large enough for their programs.
		r.Checkout.Count = cmp.Or(r.Checkout.Count, s.largestRunningCount(r))
	}
	if existing := r.confirmBorrows(ctx, c, localBorrows); existing != nil {
		return *existing, nil
	}
	runningLeases, err := r.filterByVendor(ctx, c, s.replaceableLeases(r))
	if err != nil {
		return apiv1.Lease{}, err
	}
	replaceable := slices.Concat(localBorrows, runningLeases) // in order of preference
	if err := r.checkSingleVendor(ctx, c, replaceable); err != nil {
		return apiv1.Lease{}, err
	}
	keys, err := c.Keys(ctx)
	if err != nil {
		return apiv1.Lease{}, err
	}
	// Cancelling the checkout would release the new seats, and with them the replaced ones.
	lease, old, err := r.borrowReplacing(context.WithoutCancel(ctx), c, replaceable)
	if err != nil {
		r.settleDenial(ctx, c, err, localBorrows)
		return apiv1.Lease{}, err
	}

	// Store the new borrow, and only then remove the entries that it makes obsolete.
	entry := r.newBorrowEntry(*lease, old, c.Endpoints(), keys.Value)
	entry.Connection = c.ConnectionDigest()
	stillNeeded := func(other Entry) bool { return !entry.supersedes(other) }
	superseded := slices.DeleteFunc(slices.Clone(localBorrows), stillNeeded)
	entry.inheritSlots(append(superseded, old))
	if err := s.save(&entry); err != nil {
		// The next attempt gets this seat again (rule K11), whereas returning it could use up a move.
		return apiv1.Lease{}, storageError(err)
	}
	removeAll(superseded)
	ofOtherMachines := slices.DeleteFunc(storedBorrows, func(other Entry) bool { return !other.isTiedToOtherMachine() })
	entry.removeReplaced(ctx, c, old, slices.Concat(localBorrows, ofOtherMachines))
	s.lookUpAndSaveVendor(ctx, c, r, entry)
	return *lease, nil
}

func removeAll(entries []Entry) {
	for _, e := range entries {
		e.Remove()
	}
}

// removeReplaced removes the entry that the new borrow e has replaced, and returns the user's earlier borrows from the
// same pool to the cluster.
func (e Entry) removeReplaced(ctx context.Context, c *client.Client, old Entry, earlier []Entry) {
	if e.Predecessor != nil {
		_ = atomicfile.Remove(old.path) // leave the entry's lock file, which the program removes itself
	} else {
		old.Remove()
	}
	for _, other := range earlier {
		switch {
		case other.path == old.path: // it was removed above
		case other.Lease.Pool != e.Lease.Pool: // the user keeps a borrow from another pool
		case other.isMissingInCluster(): // there is nothing to return; Borrow has removed it if it is superseded
		case other.Lease.ID == e.Lease.Replaced && e.hasSameClusterAs(other):
			other.Remove() // the cluster has already ended this lease by replacing it
		case !other.isTiedToOtherMachine():
			_ = returnAndRemove(ctx, c, other) // on failure, the borrow expires
		}
	}
}

// newBorrowEntry makes the entry of a new borrow. old is the entry that it replaces, or empty.
func (r Request) newBorrowEntry(lease apiv1.Lease, old Entry, endpoints []string, keys apiv1.Keys) Entry {
	e := Entry{
		Endpoints:      endpoints,
		ClusterID:      keys.Cluster,
		ClusterKeysPEM: joinPEM(keys.SigningKeys),
		Lease:          lease,
		Vendor:         old.Vendor,
		MachineDigest:  r.machineDigest(lease),
		Groups:         r.replacementFor(old).Groups,
		ForCurrentUser: r.ForApplication || r.UserOmitted || old.ForCurrentUser,
	}
	if lock := old.siblingPath(".lock"); old.CanSwitchToBorrow && isFileLocked(lock) {
		// The program with the replaced lease is still running. Reserve its seats until it switches to the borrow.
		e.Predecessor = &Predecessor{filepath.Base(lock), old.Lease.Count}
	}
	if r.Checkout.Pool == "" {
		// The requested vendor can be trusted only here, because the cluster checks it only when it chooses the pool.
		e.Vendor = cmp.Or(e.Vendor, r.Checkout.Vendor)
	}
	return e
}

// findClusterBorrows returns the request's borrows. If the request names no user, it fills one in.
func (s Store) findClusterBorrows(ctx context.Context, c *client.Client, r *Request) ([]Entry, error) {
	s.fillInUser(r)
	found, err := r.filterByVendor(ctx, c, s.borrows(*r))
	if err != nil {
		return nil, err
	}
	if r.onlyExtend && len(found) == 0 {
		return nil, r.notBorrowedError()
	}
	return found, r.checkSingleVendor(ctx, c, found)
}

// largestRunningCount returns how many seats the largest of the user's running programs has.
func (s Store) largestRunningCount(r Request) (largest uint64) {
	for _, e := range s.replaceableLeases(r) {
		if r.isKnownToMatchVendor(e) && !e.isAbandoned() {
			largest = max(largest, e.Lease.Count)
		}
	}
	return largest
}

// isMetBy reports whether a borrow covers the request, and has enough days for it. A request for the longest period is
// never met, because only the cluster knows that period.
func (r Request) isMetBy(ctx context.Context, e Entry) bool {
	b, err := r.verifier(e).VerifyBorrow(e.borrowText())
	if err != nil || r.wantsOtherResource(e) {
		return false
	}
	return r.Checkout.BorrowDays != client.Longest && r.IsLongEnough(time.Until(b.Expiry)) && r.isCoveredBy(ctx, e)
}

// IsLongEnough reports whether a time covers the days that were asked for, give or take an hour.
func (r Request) IsLongEnough(lasts time.Duration) bool {
	return lasts > time.Duration(r.Checkout.BorrowDays)*day-time.Hour
}

// borrowReplacing borrows in place of the first entry whose lease the cluster still has. It returns the new lease and
// the replaced entry, which is empty if nothing was replaced.
func (r Request) borrowReplacing(ctx context.Context, c *client.Client, entries []Entry) (*apiv1.Lease, Entry, error) {
	for i, old := range entries {
		if r.isTooSmallFor(old) || old.isMissingInCluster() {
			continue
		}
		if _, err := c.Lease(ctx, old.Lease.ID, client.WithHandle(old.Lease.Handle)); isLeaseGone(err) {
			continue
		}
		checkout := r.replacementFor(old)
		checkout.Pool = r.bestPool(ctx, c, checkout)
		if old.isResumedWithoutStore() {
			continue // check this last, because only the request keeps a program from resuming the lease
		}
		lease, err := requestBorrow(ctx, c, checkout)
		switch code := client.CodeOf(err); {
		case code == apiv1.CodeForbidden:
			// The entry may be from another customer's license key, such as that of a trial.
		case !old.Lease.Borrow && r.maySkipLease(code):
			// This program's lease can't become a borrow, so try the next entry.
		case old.Lease.Borrow && IsSeatShortage(err) && hasProgramWithSeats(entries[i:], checkout.Count):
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

func hasProgramWithSeats(entries []Entry, count uint64) bool {
	return slices.ContainsFunc(entries, func(e Entry) bool { return e.CanSwitchToBorrow && e.Lease.Count == count })
}

// borrowAdditionalSeats borrows free seats, once it is clear that none of the entries can be replaced.
func (r Request) borrowAdditionalSeats(ctx context.Context, c *client.Client, entries []Entry) (*apiv1.Lease, error) {
	lease, err := requestBorrow(ctx, c, r.plainCheckout(entries))
	if at := slices.IndexFunc(entries, r.isTooSmallFor); at >= 0 && IsSeatShortage(err) {
		err = withNextStep(err, fmt.Sprintf("Your program is using %d seats on this computer. "+
			"Borrow at least that many, or close the program first.", entries[at].Lease.Count))
	}
	return lease, err
}

// plainCheckout returns the request for a borrow that names no lease to replace. If the newest entry, entries[0], is a
// valid borrow that is locked to a computer, an earlier attempt may have replaced it and lost the response. The cluster
// finds that attempt's borrow only under the entry's user and host.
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
	if r.Checkout.Pool != "" {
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
	return code == apiv1.CodeLeaseNotReplaced || poolDenies && r.Checkout.Pool == ""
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

func requestBorrow(ctx context.Context, c *client.Client, checkout apiv1.Checkout) (*apiv1.Lease, error) {
	response, err := c.Checkout(ctx, checkout)
	switch {
	case err != nil:
		return nil, err
	case response.Value.Lease == nil:
		return nil, &client.Error{
			Code: client.CodeBadAnswer, Detail: "The license server's response contains no borrowed seat.",
		}
	}
	return response.Value.Lease, nil
}

func hasCode(err error, codes ...apiv1.Code) bool { return slices.Contains(codes, client.CodeOf(err)) }

// IsSeatShortage reports whether a request was denied because no seat is available to the user at the moment.
func IsSeatShortage(err error) bool {
	return hasCode(err, apiv1.CodePoolFull, apiv1.CodeCapReached, apiv1.CodeSeatsReserved, apiv1.CodeQuantityReached,
		apiv1.CodeQueueAhead, apiv1.CodeLimitReached, client.CodeDeadlock)
}

func withNextStep(err error, next string) error {
	if e, ok := errors.AsType[*client.Error](err); ok {
		e.Next = next
	}
	return err
}

func asksToMove(checkout apiv1.Checkout) bool { return checkout.Move || checkout.MoveFrom != "" }

// MoveChoices returns the comma-separated names of the machines from which the user could move a borrowed seat to this
// machine (rule K13). It gets them from a dry run of the move. It returns "" unless there are several.
func (s Store) MoveChoices(ctx context.Context, c *client.Client, r Request) string {
	borrows := s.borrowsHere(&r)
	s.addFingerprint(&r)
	lease, err := requestBorrow(client.WithDryRun(ctx), c, r.plainCheckout(borrows))
	if err != nil || lease.OtherMachines == "" {
		return "" // the move itself reports what is wrong
	}
	return lease.MovedFrom + ", " + lease.OtherMachines
}
