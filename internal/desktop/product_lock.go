package desktop

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"github.com/gofrs/flock"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
)

// A user may start a program and borrow the same product at the same moment. Each of the two operations looks in the
// store for the other's seat, to reuse it. If the cluster has granted that seat but it isn't stored yet, the user would
// end up with two seats. A file lock per product prevents this: a checkout holds it in shared mode until its lease is
// stored, and borrowing holds it exclusively. A program that starts on a stored seat never needs the lock.

// productLockTimeout bounds the wait for a product's lock, whose holder may be suspended.
const productLockTimeout = client.DefaultTimeout

// errNewBorrow means that a checkout was given up, because the user has borrowed a seat meanwhile.
var errNewBorrow = errors.New("the user has borrowed a seat")

// checkoutWithLock asks the cluster for a seat, while it holds the product's lock in shared mode. It unlocks if the
// request fails or is queued. Otherwise the returned Seat keeps the lock until Store.Track has stored its lease.
//
// knownFiles lists the files that the store had when the caller last looked for a borrow. If a suitable borrow appears
// in any other file, the checkout fails with errNewBorrow, so that the caller can use the borrow instead.
func (s Store) checkoutWithLock(
	ctx context.Context, c *client.Client, r Request, knownFiles []string, onTicket ...func(apiv1.Ticket),
) (*Seat, error) {
	unlockProduct := s.lockProductShared(ctx, r)
	if s.hasNewBorrow(ctx, r, knownFiles) {
		unlockProduct()
		return nil, errNewBorrow
	}
	checkoutCtx, cancel := context.WithCancelCause(ctx)
	stopWatching := s.onChange(func() {
		// Leave the queue, or the program might wait for the very seat that its user has just borrowed.
		if s.hasNewBorrow(ctx, r, knownFiles) {
			cancel(errNewBorrow)
		}
	})
	unlockWhenQueued := []func(apiv1.Ticket){func(apiv1.Ticket) { unlockProduct() }}
	seat, err := s.checkout(checkoutCtx, c, r, slices.Concat(unlockWhenQueued, onTicket)...)
	stopWatching()
	// If only checkoutCtx has ended, the watcher above has found a borrow.
	if ctx.Err() == nil && checkoutCtx.Err() != nil {
		err = errNewBorrow // the cancellation has also released any seat that was granted at the last moment
	}
	if err != nil {
		cancel(err)
		unlockProduct()
		return nil, err
	}
	return &Seat{Seat: seat, CheckoutClient: c, unlockProduct: unlockProduct}, nil
}

// productLockPath names a lock for each product, so that one vendor's outage doesn't delay another's programs.
func (s Store) productLockPath(r Request) string {
	sum := sha256.Sum256([]byte(r.Checkout.Product))
	return filepath.Join(s.dir, fmt.Sprintf("product-%x.lock", sum[:6]))
}

// lockProductExclusive takes the product's lock exclusively, and returns the function that unlocks it.
func (s Store) lockProductExclusive(ctx context.Context, r Request) func() {
	return awaitLock(ctx, s.productLockPath(r), productLockTimeout)
}

// lockProductShared takes the product's lock in shared mode, and returns the function that unlocks it.
func (s Store) lockProductShared(ctx context.Context, r Request) func() {
	if s.makeDirectory() != nil {
		return func() {} // nobody can borrow either
	}
	ctx, cancel := context.WithTimeout(ctx, productLockTimeout)
	defer cancel()
	lock := flock.New(s.productLockPath(r))
	_, _ = lock.TryRLockContext(ctx, lockRetryInterval) // a checkout without the lock is better than none
	return func() { _ = lock.Close() }
}

// hasNewBorrow reports whether the store has a borrow that can serve the request, and whose file is not in knownFiles.
func (s Store) hasNewBorrow(ctx context.Context, r Request, knownFiles []string) bool {
	added := slices.DeleteFunc(
		s.All(),
		func(e Entry) bool { return slices.Contains(knownFiles, filepath.Base(e.path)) },
	)
	return slices.ContainsFunc(r.borrowsIn(added), func(e Entry) bool { return r.isCoveredBy(ctx, e) })
}

// onChange calls f whenever the store may have a new entry. f is not running any more once stop has returned.
func (s Store) onChange(f func()) (stop func()) {
	stopped := make(chan struct{})
	go func() {
		var seen []string
		for {
			select {
			case <-stopped:
				return
			case <-time.After(pollInterval):
			}
			if files := s.fileNames(); !slices.Equal(files, seen) {
				seen = files
				f()
			}
		}
	}()
	return func() { stopped <- struct{}{} }
}
