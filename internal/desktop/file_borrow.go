package desktop

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm/signed"
)

// A computer without a network borrows in three steps: it writes a request, a connected machine sends that and writes
// the response, and the computer loads it. The request needs no signature, because the response is locked.

// request is the content of a request file.
type request struct {
	Checkout apiv1.Checkout `json:"checkout"`
	// Own is as in Entry.
	Own bool `json:"own,omitempty"`
	// Has is the borrow that the computer has, in case the cluster has forgotten it.
	Has *apiv1.BorrowConfirmation `json:"has,omitempty"`
}

// response is the content of a response file.
type response struct {
	Entry Entry `json:"borrow"`
	// Replaces is the lease that the request has named, or 0.
	Replaces uint64 `json:"replaces,omitempty"`
}

// WriteRequest returns the request file for a borrow on this machine. It asks to prolong the one that the user has.
func (s Store) WriteRequest(ctx context.Context, r Request) ([]byte, error) {
	if err := s.makeDirectory(); err != nil {
		return nil, notStored(err)
	}
	done := s.awaitTurn(ctx)
	defer done()
	if err := s.identify(&r); err != nil {
		return nil, notStored(err)
	}
	// The request is for this machine, whatever it calls itself.
	r.Ask.Portable = false
	x := request{Checkout: r.Ask, Own: r.Child || r.UserUnsaid}
	if own := slices.DeleteFunc(s.running(&r), Entry.isLockedElsewhere); len(own) > 0 {
		x.Checkout = r.inPlaceOf(own[0])
		x.Checkout.Pool = r.Ask.Pool
		x.Checkout.Vendor = r.Ask.Vendor
		x.Has = new(own[0].confirmation())
	}
	return pack(requestFormat, x)
}

// running returns the request's borrows that have not expired. If the request names no user, it fills one in.
func (s Store) running(r *Request) []Entry {
	if r.UserUnsaid {
		r.Ask.User = s.userOf(*r)
	}
	return slices.DeleteFunc(s.borrows(*r), Entry.hasExpired)
}

func (e Entry) hasExpired() bool { return time.Now().After(e.Lease.Ends) }

// Respond borrows what a request file asks for, and returns the response file. Repeating it takes no second seat.
func Respond(ctx context.Context, c *client.Client, file []byte) (apiv1.Lease, []byte, error) {
	var x request
	if err := unpack(requestFormat, file, &x); err != nil {
		return apiv1.Lease{}, nil, err
	}
	if x.Checkout.Fingerprint == "" || x.Checkout.BorrowDays == 0 {
		return apiv1.Lease{}, nil, badFile(steps[requestFormat].again,
			"The request file doesn't ask to borrow a seat for a specific computer.")
	}
	keys, err := c.Keys(ctx)
	if err != nil {
		return apiv1.Lease{}, nil, err
	}
	if x.Has != nil {
		_, _ = c.ConfirmBorrow(ctx, *x.Has) // the checkout reports what is wrong
	}
	// A checkout that is cancelled gives its seats back, and with them those that it has replaced.
	lease, err := checkoutAsIs(context.WithoutCancel(ctx), c, x.Checkout)
	if err != nil {
		return apiv1.Lease{}, nil, explainTooOld(err)
	}
	r := Request{Ask: x.Checkout, UserUnsaid: x.Own}
	answer := response{Entry: r.entryOf(*lease, Entry{}, c.Endpoints(), keys.Value.SigningKeys)}
	answer.Entry.Machine = ""
	if old := x.Checkout.Replaces; old != nil {
		answer.Replaces = old.Lease
	}
	file, err = pack(responseFormat, answer)
	return *lease, file, err
}

// Load verifies the borrow in a response file, and stores it. endpoints are this machine's addresses for the cluster,
// if it has any. If Load fails, the store is as it was.
func (s Store) Load(ctx context.Context, file []byte, endpoints []string) (apiv1.Lease, error) {
	var x response
	if err := unpack(responseFormat, file, &x); err != nil {
		return apiv1.Lease{}, err
	}
	done := s.awaitTurn(ctx)
	defer done()
	e := x.Entry
	e.path = s.pathOf(e.Lease)
	e.Endpoints = slices.Concat(e.Endpoints, endpoints)
	r := Request{Ask: apiv1.Checkout{Product: e.Lease.Product, User: e.Lease.User, Client: e.Lease.Client}}
	if err := r.checkResponse(e); err != nil {
		return apiv1.Lease{}, err
	}
	replaced, err := s.replacedBy(r, e, x.Replaces)
	if err != nil {
		return apiv1.Lease{}, err
	}
	e.inherit(replaced)
	if err := s.save(&e, false); err != nil {
		return apiv1.Lease{}, notStored(err)
	}
	removeAll(replaced)
	return e.Lease, nil
}

// replacedBy returns the entries that a loaded borrow replaces. It refuses a borrow that is out of date.
// named is the lease that the borrow's request named.
func (s Store) replacedBy(r Request, e Entry, named uint64) (replaced []Entry, err error) {
	for _, old := range slices.Concat(s.borrows(r), s.returned(r)) {
		switch samePool := old.Lease.Pool == e.Lease.Pool; {
		case !old.isOfCluster(e) || old.isLockedElsewhere():
		case samePool && old.isReturned() && !e.Lease.Since.After(old.Lease.Since):
			return nil, badFile(steps[requestFormat].again, "The borrowed seat in this response file was returned.")
		case samePool && old.Lease.Since.After(e.Lease.Since) && !old.hasExpired():
			return nil, badFile("Keep using that seat.", "This computer already has a newer borrowed seat.")
		case old.path != e.path && (samePool || old.Lease.ID == named):
			replaced = append(replaced, old)
		}
	}
	return replaced, nil
}

// checkResponse refuses a borrow that would not work here and now.
func (r Request) checkResponse(e Entry) error {
	v := r.verifier(e)
	v.Mark = noMark{}
	b, err := v.VerifyBorrow(e.text())
	switch {
	case b == nil || b.Lock == nil || !e.Lease.Borrow:
		return badFile(steps[responseFormat].again, "The response file contains no valid borrowed seat.")
	case errors.Is(err, client.ErrOtherClient):
		return badFile(steps[responseFormat].use, "The response file is for a different computer named %s.", b.Client)
	case err != nil:
		next := "Check this computer's date and time. If they are correct, send a new request."
		why := strings.ReplaceAll(err.Error(), "\n", "; ")
		return badFile(next, "The borrowed seat in the response file can't be used: %s.", why)
	}
	return nil
}

// isOfCluster reports whether the keys that came with an entry have also signed another.
func (e Entry) isOfCluster(other Entry) bool {
	keys, _ := client.ParsePublicKeys([]byte(e.Keys)) // without keys, nothing verifies
	_, err := signed.VerifyBorrow(other.Lease.Token, keys)
	return err == nil
}

// noMark lets a borrow be verified without a trace in the store.
type noMark struct{}

func (noMark) Load() ([]byte, error) { return nil, nil }

func (noMark) Store([]byte) error { return nil }
