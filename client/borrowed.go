package client

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/signed"
)

// borrowEvery is how often a borrowed Seat verifies its token again.
const borrowEvery = time.Minute

// HoldBorrowed is like Hold, for a program that must also run offline. If token is a valid borrow
// that covers ask for v's user and machine, the Seat uses that borrow and contacts no node. Such a
// Seat ends with the borrow. Closing it does not return the borrow; use ReturnBorrow for that. If
// the token is empty or does not apply, HoldBorrowed calls Hold.
func (c *Client) HoldBorrowed(ctx context.Context, ask apiv1.Checkout, v *Verifier, token string, tell ...func(apiv1.Ticket)) (*Seat, error) {
	if seat, err := v.Hold(ctx, ask, token); err == nil {
		return seat, nil
	}
	return c.Hold(ctx, ask, tell...)
}

// Hold returns a Seat for a valid borrow that covers ask, as HoldBorrowed does, but needs no Client.
// Otherwise the error says why the borrow does not serve. If ask states a release, the borrow's proof
// must say that it is covered (rule C7).
func (v *Verifier) Hold(ctx context.Context, ask apiv1.Checkout, token string) (*Seat, error) {
	lease, err := v.leaseFor(ask, token)
	if err != nil {
		return nil, err
	}
	s := seatFor(ctx, ask, lease)
	go func() {
		defer close(s.over)
		defer close(s.idle.events)
		s.keepBorrow(borrowed{v, lease})
	}()
	return s, nil
}

// leaseFor returns the lease of a valid borrow that covers ask.
func (v *Verifier) leaseFor(ask apiv1.Checkout, token string) (*apiv1.Lease, error) {
	if token == "" {
		return nil, errors.New("there is no borrow token")
	}
	b, proven, err := v.verifyBorrow(token)
	if err != nil {
		return nil, err
	}
	if count := max(ask.Count, 1); ask.Pool != "" && b.Pool != ask.Pool || b.Product != ask.Product || b.Count < count {
		return nil, fmt.Errorf("the borrow is for %d of %s from pool %s, and the program needs %d of %s from pool %s",
			b.Count, b.Product, b.Pool, count, ask.Product, cmp.Or(ask.Pool, b.Pool))
	}
	lease := &apiv1.Lease{
		ID: b.Lease, Pool: b.Pool, Product: b.Product, User: b.User, Client: b.Client, Count: b.Count, Since: b.Issued, Ends: b.Expiry, Borrow: true, Token: token,
	}
	lease.Validity, lease.Locked = validityOf(b), b.Lock != nil
	switch g := b.Grant; {
	case g == nil && ask.Released != nil && proven:
		return nil, fmt.Errorf("%w: the borrow does not say which releases it covers; borrow again from an upgraded cluster", signed.ErrUnproven)
	case g == nil:
	case ask.Released != nil && !g.Covers(*ask.Released):
		return nil, fmt.Errorf("%w: the borrow covers those before %s", ErrReleaseNotCovered, g.UpdatesUntil.Format(time.RFC3339))
	case len(g.Values) > 0:
		lease.Values = &g.Values
	}
	return lease, nil
}

func validityOf(b *signed.Borrow) *apiv1.Validity {
	if b.Validity == nil {
		return nil
	}
	return &apiv1.Validity{Trial: b.Validity.Trial, Ends: b.Validity.Ends}
}

// borrowed is a borrow with what verifies it.
type borrowed struct {
	v     *Verifier
	lease *apiv1.Lease
}

// UseBorrow has a Seat go on with a borrow, without a loss. The Seat returns its lease, if the borrow
// has not replaced that, or leaves its earlier borrow. The errors are those of Verifier.Hold; the Seat
// then stays as it is.
func (s *Seat) UseBorrow(v *Verifier, token string) error {
	lease, err := v.leaseFor(s.ask, token)
	if err != nil {
		return err
	}
	select {
	case s.borrows <- borrowed{v, lease}:
		s.leave()
		return nil
	case <-s.ctx.Done():
		return s.Err()
	}
}

// BeforeLoss has the Seat call f when the cluster says that the lease has ended. A borrow may have
// replaced it, whose token is still on its way. If f calls UseBorrow, the seat is not lost. The Seat
// waits for f until its context ends: when the lease would have run out, or three seconds after a sleep.
func (s *Seat) BeforeLoss(f func(context.Context)) { s.beforeLoss.Store(&f) }

func (s *Seat) awaitBorrow(within time.Duration) {
	if f := s.beforeLoss.Load(); f != nil {
		ctx, cancel := context.WithTimeout(s.leased, within)
		go func() {
			defer cancel()
			(*f)(ctx)
		}()
		<-ctx.Done()
	}
}

// leaveLease puts the borrow that UseBorrow has sent in the place of the lease.
func (s *Seat) leaveLease() borrowed {
	b := <-s.borrows
	old := s.lease.Swap(b.lease)
	s.idle.limit.Store(0)
	s.cut.end.Store(0)
	if s.idle.warned {
		s.tell(SeatEvent{Kind: SeatKept})
	}
	s.back()
	s.drop(*old)
	return b
}

// keepBorrow verifies the seat's borrow again and again, until the seat ends.
func (s *Seat) keepBorrow(b borrowed) {
	for s.ctx.Err() == nil {
		s.lease.Store(b.lease)
		if _, err := b.v.VerifyBorrow(b.lease.Token); err != nil {
			s.end(fmt.Errorf("%w: %w", ErrLost, err))
			return
		}
		now := time.Now
		if b.v.Now != nil {
			now = b.v.Now
		}
		s.warnOfLicense(now())
		select {
		case b = <-s.borrows:
		case <-time.After(min(borrowEvery, max(b.lease.Ends.Sub(now()), time.Second))):
		case <-s.ctx.Done():
		}
	}
}
