package desktop

import (
	"context"
	"os"
	"reflect"
	"slices"
)

// Say Ann has cad open, and borrows its seat in another process before a flight. The borrow, a lease for offline use,
// replaces cad's lease, so cad must switch to it to keep running. The same happens when she extends a borrow. The
// processes communicate through the store, a local directory with a file (an Entry) for each lease and borrow.
//
// A Tracker watches the store for one running program:
//
//	t.request  what the program asked for
//	t.seat     the program's seat, which stays the same across a switch
//	t.entry    the stored lease or borrow that the seat uses now
//
// Every switch goes through syncWithStore, which calls reactToBorrowChanges unless t.returned is already closed.

// reactToBorrowChanges switches to a better borrow if the store has changed. It closes t.returned if the current borrow
// was returned, and no other can take its place. The caller holds t.mu.
func (t *Tracker) reactToBorrowChanges() {
	// Check the entry before listing the files. An extended borrow is stored before the old one is removed, so if the
	// entry is gone, the list includes any replacement.
	borrowMissing := t.entry.Lease.Borrow && !t.entry.Exists()
	files := t.store.fileNames()
	if !borrowMissing && slices.Equal(files, t.lastFileNames) {
		return
	}
	t.lastFileNames = files
	// A missing borrow may also have been replaced by a newer one, or the directory may be unreadable.
	returned := borrowMissing && t.store.wasReturned(t.entry)
	switched := t.switchToBestBorrow(borrowMissing)
	if returned && !switched {
		close(t.returned)
	}
}

// switchToBestBorrow switches the seat to the newest suitable borrow, unless its current borrow lasts as long.
// borrowMissing means that the current borrow has left the store. It reports whether it has switched.
func (t *Tracker) switchToBestBorrow(borrowMissing bool) bool {
	current := t.entry.Lease
	// CanSwitchToBorrow is false for a job of `licet run` with shared resources, such as test rigs, because the borrow
	// could be returned while the job runs.
	if !current.Borrow && !t.entry.CanSwitchToBorrow {
		return false
	}
	for _, e := range t.store.borrows(t.request) { // the newest first
		isBetter := !current.Borrow || borrowMissing || e.Lease.Ends.After(current.Ends)
		if !isBetter || !t.isCompatible(e) {
			continue
		}
		if switched := t.switchToBorrow(e); !switched {
			continue
		}
		if !current.Borrow {
			t.entry.Remove()
		}
		t.entry = e
		return true
	}
	return false
}

// isCompatible reports whether a borrow has the same vendor and shared resources as the seat's current lease.
// SeatNumbers identifies those resources within a pool, and is nil for ordinary seats.
func (t *Tracker) isCompatible(e Entry) bool {
	current := t.entry.Lease
	if !reflect.DeepEqual(e.Lease.SeatNumbers, current.SeatNumbers) {
		return false
	}
	if e.Lease.Pool == current.Pool {
		return true
	}
	// In another pool, the same seat numbers would mean other resources.
	return t.request.isKnownToMatchVendor(e) && current.SeatNumbers == nil
}

// switchToBorrow switches the seat to a borrow, if the borrow covers the request and has room for the program. A
// slot is the place of one program on a borrow that limits the number of programs.
func (t *Tracker) switchToBorrow(e Entry) bool {
	currentSlot := t.seat.slot.Load()
	// Pass the entry and slot used so far, so that the program's own seats don't count against it.
	next, err := e.acquireSlot(t.seat.Context(), t.request.Checkout.Count, t.entry, currentSlot)
	if err != nil {
		return false
	}
	isNewSlot := next != currentSlot // acquireSlot returns the current slot if that counts for this borrow too
	if err := t.seat.UseBorrow(t.request.verifier(e), e.borrowText()); err != nil {
		if isNewSlot {
			next.release()
		}
		return false
	}
	previous := t.seat.slot.Swap(next)
	if isNewSlot {
		previous.release()
	}
	return true
}

// fileNames returns the names in the store, which change with each new entry.
func (s Store) fileNames() (names []string) {
	files, _ := os.ReadDir(s.dir) // without a directory there are no seats
	for _, file := range files {
		names = append(names, file.Name())
	}
	return names
}

// switchToBorrowBeforeLoss runs when the cluster reports that the seat's lease has ended. Ann's borrow may have
// replaced the lease without having reached the store yet. The seat waits for this function until ctx is done, and is
// not lost if either call of syncWithStore switches it to a borrow.
func (t *Tracker) switchToBorrowBeforeLoss(ctx context.Context) {
	// Another process may be borrowing right now. Take its lock only to wait until it has finished.
	unlock := t.store.lockBorrowing(ctx)
	unlock()
	t.mu.Lock()
	t.lastFileNames = nil // look at all borrows again, because one that was full may have room by now
	canSwitch := t.entry.CanSwitchToBorrow
	t.mu.Unlock()
	t.syncWithStore()
	// Recovery is only for a borrow that never reached the store. If one is stored, syncWithStore has just considered
	// it.
	stored := slices.DeleteFunc(t.store.borrows(t.request), Entry.hasExpired)
	if !canSwitch || t.seat.CheckoutClient == nil || len(stored) > 0 {
		return
	}
	// The process that borrowed may have died, or lost the response, so ask the cluster for the borrow.
	if recovered, _ := t.store.recoverBorrow(ctx, t.seat.CheckoutClient, t.request, t.seat.Lease().ID); recovered {
		t.syncWithStore()
	}
}
