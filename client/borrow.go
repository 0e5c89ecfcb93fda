package client

import (
	"cmp"
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/input/names"
)

// Longest is a value for Checkout.BorrowDays. It borrows the seat for as many days as the pool and
// the contract allow (rule K4).
const Longest = signed.MaxBorrowDays

// BorrowText returns the text that a program stores after borrowing a seat, and later passes to a
// Verifier. The text contains the borrow token with its proof, validity and machine lock.
func BorrowText(l apiv1.Lease) string {
	return strings.Join(strings.Fields(l.Proof+" "+l.SignedValidity+" "+l.Token), "\n")
}

// Fingerprint returns the value that identifies a machine in a checkout and in a Verifier
// (rule K12). id is any stable identifier of the machine. The result doesn't reveal id, and is
// different for each product.
func Fingerprint(id, product string) string {
	mac := hmac.New(sha256.New, []byte(id))
	mac.Write([]byte("licet-fingerprint-v1 " + product))
	return hex.EncodeToString(mac.Sum(nil))
}

// The reasons why a genuine borrow token is not valid for this user, host or time (rule K4).
var (
	// ErrBorrowEnded means that the borrowing period is over.
	ErrBorrowEnded = errors.New("the borrowing period ended")
	// ErrOtherUser means that the seat was borrowed by another user.
	ErrOtherUser = errors.New("borrowed by another user")
	// ErrOtherClient means that the seat was borrowed for another host.
	ErrOtherClient = errors.New("borrowed for another computer")
	// ErrReleaseNotCovered means that the program was released after the contract's update period
	// ended (rule C7).
	ErrReleaseNotCovered = errors.New("the license does not cover this version of the program")
)

// checkBorrow returns all mismatches between a verified borrow and the user, the host and the time.
func (v *Verifier) checkBorrow(borrow *signed.Borrow, now time.Time) error {
	var errs []error
	if names.Key(v.User) != names.Key(borrow.User) {
		errs = append(errs, fmt.Errorf("%w: %s", ErrOtherUser, borrow.User))
	}
	// A seat that is locked to a machine is matched by its fingerprint, and any other seat by its host name.
	locked := borrow.Lock != nil && v.Fingerprint != ""
	switch {
	case locked && borrow.Lock.Fingerprint != v.Fingerprint:
		errs = append(errs, fmt.Errorf("%w (it is locked to a different computer named %s)",
			ErrOtherClient, borrow.Client))
	case !locked && names.Machine(v.Client) != names.Machine(borrow.Client):
		errs = append(errs, fmt.Errorf("%w (%s)", ErrOtherClient, borrow.Client))
	}
	expiry := borrow.Expiry.Format(time.RFC3339)
	licenseExpires := borrow.Validity != nil && borrow.Validity.Ends != nil
	endsWithLicense := licenseExpires && !borrow.Expiry.Before(*borrow.Validity.Ends)
	switch {
	case now.Before(borrow.Expiry):
		// The borrowing period is still running.
	case endsWithLicense:
		errs = append(errs, fmt.Errorf("%w at %s, when the %w", ErrBorrowEnded, expiry, ErrLicenseEnded))
	default:
		errs = append(errs, fmt.Errorf("%w at %s", ErrBorrowEnded, expiry))
	}
	return errors.Join(errs...)
}

// borrowCheckInterval is how often a borrowed Seat verifies its token again.
const borrowCheckInterval = time.Minute

// HoldBorrowed is like Hold, for a program that must also run offline. If token is a valid borrow
// token that covers checkout for v's user and host, the Seat uses the borrowed seat and contacts no
// node. If token is empty or does not apply, HoldBorrowed calls Hold.
//
// A borrowed Seat is lost when the borrowing period ends. Closing it does not return the borrowed
// seat to its pool; use ReturnBorrow for that.
func (c *Client) HoldBorrowed(
	ctx context.Context, checkout apiv1.Checkout, v *Verifier, token string, onTicket ...func(apiv1.Ticket),
) (*Seat, error) {
	if seat, err := v.Hold(ctx, checkout, token); err == nil {
		return seat, nil
	}
	return c.Hold(ctx, checkout, onTicket...)
}

// Hold returns a Seat for a valid borrow token that covers checkout. It works like HoldBorrowed, but
// needs no Client. If the token can't be used, the error says why. If checkout has a release date, the
// token's proof must show that the contract covers that release (rule C7).
func (v *Verifier) Hold(ctx context.Context, checkout apiv1.Checkout, token string) (*Seat, error) {
	lease, err := v.leaseFor(checkout, token)
	if err != nil {
		return nil, err
	}
	s := newOfflineSeat(ctx, checkout, lease)
	go func() {
		defer close(s.done)
		defer close(s.idle.events)
		s.keepVerifyingBorrow(borrowedLease{v, lease})
	}()
	return s, nil
}

// leaseFor returns the lease of a valid borrow that covers checkout.
func (v *Verifier) leaseFor(checkout apiv1.Checkout, token string) (*apiv1.Lease, error) {
	if token == "" {
		return nil, errors.New("there is no borrow token")
	}
	b, proven, err := v.verifyBorrow(token)
	if err != nil {
		return nil, err
	}
	count := max(checkout.Count, 1) // a count of 0 means 1
	otherPool := checkout.Pool != "" && b.Pool != checkout.Pool
	if otherPool || b.Product != checkout.Product || b.Count < count {
		return nil, fmt.Errorf("you borrowed %d of %s from pool %s, but the program needs %d of %s from pool %s",
			b.Count, b.Product, b.Pool, count, checkout.Product, cmp.Or(checkout.Pool, b.Pool))
	}
	lease := &apiv1.Lease{
		ID:      b.Lease,
		Pool:    b.Pool,
		Product: b.Product,
		User:    b.User,
		Client:  b.Client,
		Count:   b.Count,
		Since:   b.Issued,
		Ends:    b.Expiry,
		Borrow:  true,
		Token:   token,
		Locked:  b.Lock != nil,
	}
	if b.Validity != nil {
		lease.Validity = &apiv1.Validity{Trial: b.Validity.Trial, Ends: b.Validity.Ends}
	}
	if checkout.Released != nil {
		if err := checkBorrowCoversRelease(b, proven, *checkout.Released); err != nil {
			return nil, err
		}
	}
	if b.Grant != nil && len(b.Grant.Values) > 0 {
		lease.Values = &b.Grant.Values // the vendor's custom values from the contract
	}
	return lease, nil
}

// checkBorrowCoversRelease checks that the contract covers a release. The grant that says so comes with the token's
// proof, so it is required only if the token was proven.
func checkBorrowCoversRelease(b *signed.Borrow, proven bool, released time.Time) error {
	if b.Grant == nil && proven {
		return fmt.Errorf("%w: the borrowed seat does not say which versions it covers; "+
			"borrow it again", signed.ErrUnproven)
	}
	if b.Grant != nil && !b.Grant.Covers(released) {
		return fmt.Errorf("%w: the borrowed seat covers versions released before %s",
			ErrReleaseNotCovered, b.Grant.UpdatesUntil.Format(time.RFC3339))
	}
	return nil
}

// borrowedLease is a lease for offline use, together with the Verifier that checks its token.
type borrowedLease struct {
	verifier *Verifier
	lease    *apiv1.Lease
}

// UseBorrow switches the Seat to a borrowed seat without interrupting the program. The Seat checks
// in its current lease, unless borrowing has already replaced that lease. If the Seat was using
// another borrow token, it stops using that token.
//
// UseBorrow returns the same errors as Verifier.Hold. After an error, the Seat is unchanged.
func (s *Seat) UseBorrow(v *Verifier, token string) error {
	lease, err := v.leaseFor(s.checkout, token)
	if err != nil {
		return err
	}
	select {
	case s.newBorrows <- borrowedLease{v, lease}:
		s.cancelLease() // makes the Seat's goroutine stop renewing, and call switchToBorrow
		return nil
	case <-s.ctx.Done():
		return s.Err()
	}
}

// Notify adds an event to the Events of a borrowed Seat, without blocking. It is for code that extends the borrow in
// the background, as package activation does, and has to tell the user if it can't.
func (s *Seat) Notify(e SeatEvent) {
	select {
	case s.notifications <- e:
	default:
	}
}

// BeforeLoss registers f to be called when the cluster reports that the lease has ended, before the
// Seat is marked as lost. The lease may have been replaced by a borrowed seat whose token the
// program has not received yet. If f calls UseBorrow, the seat is not lost.
//
// The Seat waits for f until f's context is done. That is when the lease would have expired, or
// after three seconds if the machine has just woken from sleep.
func (s *Seat) BeforeLoss(f func(context.Context)) { s.beforeLoss.Store(&f) }

// runBeforeLoss gives the function from BeforeLoss some time to switch to a borrowed seat. If it does, endAsLost has no
// effect.
func (s *Seat) runBeforeLoss(within time.Duration) {
	if f := s.beforeLoss.Load(); f != nil {
		ctx, cancel := context.WithTimeout(s.leaseCtx, within)
		go func() {
			defer cancel()
			(*f)(ctx)
		}()
		<-ctx.Done() // f has returned, or its time is up
	}
}

// switchToBorrow replaces the Seat's lease with the borrowed one that UseBorrow has sent, and checks the old
// lease in.
func (s *Seat) switchToBorrow() borrowedLease {
	borrowed := <-s.newBorrows
	old := s.lease.Swap(borrowed.lease)
	// A borrowed seat has no idle limit and no partition grace period. SeatKept withdraws an earlier idle warning.
	s.idle.timeoutSeconds.Store(0)
	s.partition.graceEnd.Store(0)
	if s.idle.warned {
		s.emit(SeatEvent{Kind: SeatKept})
	}
	s.reportRegained()
	s.releaseLease(*old)
	return borrowed
}

// keepVerifyingBorrow verifies the borrow token periodically, until the seat ends.
func (s *Seat) keepVerifyingBorrow(borrowed borrowedLease) {
	// The deadline is on the monotonic clock. If a later verification fails only because the wall clock is wrong or
	// the disk is full, the program may keep running until that deadline.
	deadline := time.Now().Add(borrowed.timeLeft())
	for s.ctx.Err() == nil {
		s.lease.Store(borrowed.lease)
		content, err := borrowed.verifier.VerifyBorrow(borrowed.lease.Token)
		switch {
		case err == nil:
			deadline = time.Now().Add(borrowed.timeLeft())
		case content == nil || errors.Is(err, ErrBorrowEnded): // only a genuine token has content
			s.cancel(fmt.Errorf("%w: %w", ErrLost, err))
			return
		case !time.Now().Before(deadline):
			s.cancel(fmt.Errorf("%w: %w, and %w", ErrLost, ErrBorrowEnded, err))
			return
		}
		timeLeft := max(time.Until(deadline), time.Second)
		s.warnOfLicenseEndIfDue(borrowed.verifier.now())
		select {
		case borrowed = <-s.newBorrows: // UseBorrow has sent another token
			deadline = time.Now().Add(borrowed.timeLeft())
		case e := <-s.notifications:
			s.emit(e)
		case <-time.After(min(borrowCheckInterval, timeLeft)):
		case <-s.ctx.Done():
		}
	}
}

func (b borrowedLease) timeLeft() time.Duration { return b.lease.Ends.Sub(b.verifier.now()) }
