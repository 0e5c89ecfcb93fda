package desktop

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
)

// Return checks the request's borrowed seats in before they expire. The result lists their leases.
func (s Store) Return(ctx context.Context, c *client.Client, r Request) (returned []apiv1.Lease, err error) {
	found, err := s.findClusterBorrows(ctx, c, &r)
	if err != nil {
		return nil, err
	}
	// Each extension of a borrow issues a new token, and only the newest frees the seat. Fetch it if the store lacks
	// it.
	var recovered bool
	if len(found) == 0 {
		const noKnownLease = 0
		recovered, err = s.recoverBorrow(ctx, c, r, noKnownLease)
	} else {
		recovered, err = s.recoverSuccessor(ctx, c, r, found[0])
	}
	if err != nil {
		return nil, err
	}
	// A running program may be extending the borrow.
	unlock := s.lockBorrowing(ctx)
	defer unlock()
	// Read the store again if it has changed, through the recovery above or through such a program.
	wasRemoved := func(e Entry) bool { return !e.Exists() }
	if recovered || slices.ContainsFunc(found, wasRemoved) {
		found = s.borrows(r)
	}
	if len(found) == 0 {
		return nil, r.notBorrowedError()
	}
	for _, e := range found {
		if returnErr := returnAndRemove(ctx, c, e); returnErr != nil {
			err = errors.Join(err, returnErr)
		} else {
			returned = append(returned, e.Lease)
		}
	}
	return returned, err
}

// FetchNewestBorrow returns the entry whose token frees a stored borrow's seats, which is normally e. If another login
// has extended the borrow, or the response to an extension was lost, it fetches and stores the newer borrow.
func (s Store) FetchNewestBorrow(ctx context.Context, c *client.Client, e Entry) (Entry, error) {
	l := e.Lease
	checkout := apiv1.Checkout{Pool: l.Pool, Product: l.Product, User: l.User, Client: l.Client}
	r := Request{Checkout: checkout, Endpoints: c.Endpoints()}
	e.verifiedBorrow, _ = r.verifier(e).VerifyBorrow(e.borrowText()) // the cluster rejects an invalid token
	recovered, err := s.recoverSuccessor(ctx, c, r, e)
	if found := s.borrows(r); recovered && len(found) > 0 {
		return found[0], nil
	}
	return e, err
}

func (r Request) notBorrowedError() error {
	return &client.Error{
		Code: CodeNotBorrowed, Next: "There is nothing to return.",
		Detail: fmt.Sprintf("%s has no borrowed seat of %s on this computer.", r.Checkout.User, r.Checkout.Product),
	}
}

// returnAndRemove checks a borrow in and deletes its entry. An expired borrow is deleted even if the check-in fails.
func returnAndRemove(ctx context.Context, c *client.Client, e Entry) error {
	_, err := e.ReturnBorrow(ctx, c)
	if err != nil && time.Now().Before(e.Lease.Ends) {
		return err
	}
	e.Remove()
	return nil
}
