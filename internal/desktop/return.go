package desktop

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
)

// Return gives borrowed seats back early, and returns their leases.
func (s Store) Return(ctx context.Context, c *client.Client, r Request) (returned []apiv1.Lease, err error) {
	found, err := s.borrowsAt(ctx, c, &r)
	if err != nil {
		return nil, err
	}
	if len(found) == 0 {
		return nil, r.notBorrowed()
	}
	if again, lost := r.lostSuccessor(ctx, c, found[0]); lost {
		if _, err := s.Borrow(ctx, c, again); err != nil {
			return nil, err
		}
		found = s.borrows(r)
	}
	for _, e := range found {
		if failed := giveBack(ctx, c, e); failed != nil {
			err = errors.Join(err, failed)
		} else {
			returned = append(returned, e.Lease)
		}
	}
	return returned, err
}

func (r Request) notBorrowed() error {
	return &client.Error{
		Code: CodeNotBorrowed, Next: "There is nothing to give back.",
		Detail: fmt.Sprintf("%s has borrowed no seat of %s on this machine.", r.Ask.User, r.Ask.Product),
	}
}

// lostSuccessor reports whether a borrow was prolonged, and the response lost. Only the newer token frees the seat, so
// it also returns the request that gets one.
func (r Request) lostSuccessor(ctx context.Context, c *client.Client, e Entry) (Request, bool) {
	if !e.isLockedHere() || !e.hasEnded(ctx, c) {
		return r, false
	}
	r.Ask.Pool, r.Ask.BorrowDays, r.Ask.Fingerprint = e.Lease.Pool, 1, e.signed.Lock.Fingerprint
	next, err := checkout(client.WithDryRun(ctx), c, namedAs(r.Ask, e))
	return r, err == nil && next.Replaced > e.Lease.ID
}

func giveBack(ctx context.Context, c *client.Client, e Entry) error {
	_, err := e.ReturnBorrow(ctx, c)
	if err != nil && time.Now().Before(e.Lease.Ends) {
		return err
	}
	e.Remove()
	return nil
}
