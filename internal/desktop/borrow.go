package desktop

import (
	"cmp"
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/internal/atomicfile"
)

// Before a trip, a user borrows a seat: they get a lease that lasts for days, with a signed token that works offline.
// If they already have a seat, the cluster swaps its lease for the borrow, and so needs no free seat.
//
// The Store has a file, an Entry, for each of the user's borrows and for the lease of each running program. A new
// borrow can end an earlier entry in three ways:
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
	// The vendor may forbid an early return, so find out before the checkout whether the store is writable.
	file, err := s.createTemp()
	if err != nil {
		return apiv1.Lease{}, storageError(err)
	}
	defer discardTemp(file)
	// Take two locks: one against checkouts of the product on this computer, and one against other calls of Borrow.
	unlockProduct := s.lockProductExclusive(ctx, r)
	defer unlockProduct()
	unlock := s.lockBorrowing(ctx)
	defer unlock()
	if err := s.ensureFingerprint(&r); err != nil {
		return apiv1.Lease{}, storageError(err)
	}

	// Find the stored borrows that this cluster has granted. This also fills in r's user, if it was omitted.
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
	// Return an existing borrow if it meets the request. confirmBorrows also records in each entry whether the cluster
	// still has its lease.
	if existing := r.confirmBorrows(ctx, c, localBorrows); existing != nil {
		return *existing, nil
	}
	// The candidates are the local borrows, and then the leases of running programs.
	replaceable, err := s.candidatesForReplacement(ctx, c, r, localBorrows)
	if err != nil {
		return apiv1.Lease{}, err
	}
	keys, err := c.Keys(ctx)
	if err != nil {
		return apiv1.Lease{}, err
	}
	// Cancelling the checkout would release the new seats, and with them the replaced ones.
	lease, old, err := r.borrowReplacing(context.WithoutCancel(ctx), c, replaceable)
	if err != nil {
		// Delete the borrows that have ended. If the cluster lacks the newest one, add to err whether it still works.
		removeEndedAndExplain(err, localBorrows)
		return apiv1.Lease{}, err
	}

	// Store the new borrow, and only then remove the entries that it makes obsolete.
	entry := r.newBorrowEntry(*lease, old, c.Endpoints(), keys.Value.SigningKeys)
	stillNeeded := func(other Entry) bool { return !entry.supersedes(other) }
	superseded := slices.DeleteFunc(slices.Clone(localBorrows), stillNeeded)
	// Each program on a borrow locks a file, its slot. The programs on these entries now count against the new one.
	entry.inheritSlots(append(superseded, old))
	if err := s.commitEntry(file, &entry); err != nil {
		if len(localBorrows) == 0 && lease.Replaced == 0 {
			// Undo only a first borrow. After a replacement, the earlier token still works and needs the seat.
			_, _ = c.ReturnBorrow(context.WithoutCancel(ctx), entry.Lease.Token) // on failure, the borrow expires
		}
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
	if oldProgramStillRuns := e.Predecessor != nil; oldProgramStillRuns {
		_ = atomicfile.Remove(old.path) // leave the entry's lock file, which the program removes itself
	} else {
		old.Remove()
	}
	for _, other := range earlier {
		switch {
		case other.path == old.path: // it was removed above
		case other.Lease.Pool != e.Lease.Pool: // the user keeps a borrow from another pool
		case other.isMissingInCluster(): // there is nothing to return; Borrow has removed it if it is superseded
		case other.Lease.ID == e.Lease.Replaced && other.IsFromCluster(e.Endpoints):
			other.Remove() // the cluster has already ended this lease by replacing it
		case !other.isTiedToOtherMachine():
			_ = returnAndRemove(ctx, c, other) // on failure, the borrow expires
		}
	}
}

// newBorrowEntry makes the entry of a new borrow. old is the entry that it replaces, or empty. MachineDigest lets this
// computer recognise the entry as its own. ForCurrentUser means that the user has borrowed for themselves, as they do
// from within an application or by naming no user.
func (r Request) newBorrowEntry(lease apiv1.Lease, old Entry, endpoints []string, keys []apiv1.PublicKey) Entry {
	e := Entry{
		Endpoints:      endpoints,
		Lease:          lease,
		Vendor:         old.Vendor,
		MachineDigest:  r.machineDigest(lease.Handle),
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
	for _, key := range keys {
		e.ClusterKeysPEM += key.Pem
	}
	return e
}

func storageError(err error) error {
	return &client.Error{
		Code: CodeStorage, Detail: fmt.Sprintf("The borrowed seat can't be saved: %v.", err),
		Next: "Check that your home directory is writable and that the disk isn't full.",
	}
}
