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

// A computer without a network borrows in three steps: it writes a request file, a connected machine sends the request
// and writes a response file, and the computer loads the response. The request needs no signature, because the borrow
// is locked to the computer's fingerprint.
//
// A borrow is a lease that works offline. The computer keeps each borrow as an Entry, which is a file in its Store.

// requestFile is the content of a request file.
type requestFile struct {
	Checkout       apiv1.Checkout `json:"checkout"`
	ForCurrentUser bool           `json:"own,omitempty"`
	// CurrentBorrow is the borrow that the computer has, in case the cluster has forgotten it.
	CurrentBorrow *apiv1.BorrowConfirmation `json:"has,omitempty"`
}

// responseFile is the content of a response file.
type responseFile struct {
	Entry Entry `json:"borrow"`
	// ReplacedLeaseID is the lease that the request asked to replace, or 0.
	ReplacedLeaseID uint64 `json:"replaces,omitempty"`
}

// WriteRequest returns the request file for a borrow on this machine. It extends the user's current borrow, if any.
func (s Store) WriteRequest(ctx context.Context, r Request) ([]byte, error) {
	if err := s.makeDirectory(); err != nil {
		return nil, storageError(err)
	}
	unlock := s.lockBorrowing(ctx)
	defer unlock()
	if err := s.ensureFingerprint(&r); err != nil {
		return nil, storageError(err)
	}
	// Lock the borrow to this machine, even if the request has another host name.
	r.Checkout.Portable = false
	request := requestFile{Checkout: r.Checkout, ForCurrentUser: r.ForApplication || r.UserOmitted}
	borrowsHere := slices.DeleteFunc(s.unexpiredBorrows(&r), Entry.isTiedToOtherMachine)
	if len(borrowsHere) > 0 {
		current := borrowsHere[0]
		request.Checkout = r.replacementFor(current)
		// replacementFor selects the current borrow's pool. Keep the pool and the vendor that the user asked for.
		request.Checkout.Pool = r.Checkout.Pool
		request.Checkout.Vendor = r.Checkout.Vendor
		request.CurrentBorrow = new(current.confirmation())
	}
	return encodeFile(requestFormat, request)
}

// unexpiredBorrows returns the request's borrows that have not expired. If the request names no user, it fills one in.
func (s Store) unexpiredBorrows(r *Request) []Entry {
	if r.UserOmitted {
		r.Checkout.User = s.defaultUser(*r)
	}
	return slices.DeleteFunc(s.borrows(*r), Entry.hasExpired)
}

func (e Entry) hasExpired() bool { return time.Now().After(e.Lease.Ends) }

// RespondToRequestFile borrows what a request file asks for, and returns the response file. Repeating it takes no
// second seat.
func RespondToRequestFile(ctx context.Context, c *client.Client, file []byte) (apiv1.Lease, []byte, error) {
	var request requestFile
	if err := decodeFile(requestFormat, file, &request); err != nil {
		return apiv1.Lease{}, nil, err
	}
	if request.Checkout.Fingerprint == "" || request.Checkout.BorrowDays == 0 {
		return apiv1.Lease{}, nil, badFile(fileKinds[requestFormat].howToReplace,
			"The request file doesn't ask to borrow a seat for a specific computer.")
	}
	keys, err := c.Keys(ctx)
	if err != nil {
		return apiv1.Lease{}, nil, err
	}
	if request.CurrentBorrow != nil {
		// Remind the cluster of the borrow that is to be replaced. If that fails, the checkout below reports why.
		_, _ = c.ConfirmBorrow(ctx, *request.CurrentBorrow)
	}
	// Cancelling the checkout would release the new seats, and with them the replaced ones.
	lease, err := requestBorrowOnce(context.WithoutCancel(ctx), c, request.Checkout)
	if err != nil {
		return apiv1.Lease{}, nil, explainTooOld(err)
	}
	r := Request{Checkout: request.Checkout}
	var noOldEntry Entry // only the offline computer has the replaced entry
	response := responseFile{Entry: r.newBorrowEntry(*lease, noOldEntry, c.Endpoints(), keys.Value.SigningKeys)}
	response.Entry.ForCurrentUser = request.ForCurrentUser
	response.Entry.MachineDigest = "" // the entry is for the offline computer, not for this one
	if old := request.Checkout.Replaces; old != nil {
		response.ReplacedLeaseID = old.Lease
	}
	encoded, err := encodeFile(responseFormat, response)
	return *lease, encoded, err
}

// Load verifies the borrow in a response file, and stores it. endpoints are this machine's addresses for the cluster,
// if it has any. If Load fails, the store is as it was.
func (s Store) Load(ctx context.Context, file []byte, endpoints []string) (apiv1.Lease, error) {
	var response responseFile
	if err := decodeFile(responseFormat, file, &response); err != nil {
		return apiv1.Lease{}, err
	}
	unlock := s.lockBorrowing(ctx)
	defer unlock()
	e := response.Entry
	e.path = s.pathOf(e.Lease)
	e.Endpoints = slices.Concat(e.Endpoints, endpoints)
	r := Request{Checkout: apiv1.Checkout{Product: e.Lease.Product, User: e.Lease.User, Client: e.Lease.Client}}
	if err := r.checkResponse(e); err != nil {
		return apiv1.Lease{}, err
	}
	replaced, err := s.entriesReplacedBy(r, e, response.ReplacedLeaseID)
	if err != nil {
		return apiv1.Lease{}, err
	}
	e.inheritSlots(replaced)  // programs that run on the replaced borrows now count towards this one
	const withoutLock = false // the borrow doesn't depend on this process staying alive
	if err := s.save(&e, withoutLock); err != nil {
		return apiv1.Lease{}, storageError(err)
	}
	removeAll(replaced)
	return e.Lease, nil
}

// entriesReplacedBy returns the entries that the loaded borrow e replaces: those of the same pool, and replacedLease,
// which the request file asked to replace. It fails if e was already returned, or if a newer borrow is stored.
func (s Store) entriesReplacedBy(r Request, e Entry, replacedLease uint64) (replaced []Entry, err error) {
	for _, old := range slices.Concat(s.borrows(r), s.returnedBorrows(r)) {
		if !old.hasSameClusterAs(e) || old.isTiedToOtherMachine() {
			continue // borrows of other clusters and machines are unaffected
		}
		samePool := old.Lease.Pool == e.Lease.Pool
		if samePool {
			if err := checkResponseNotOutdated(e, old); err != nil {
				return nil, err
			}
		}
		if old.path == e.path {
			continue // saving e overwrites this entry, so it must not be removed afterwards
		}
		if samePool || old.Lease.ID == replacedLease {
			replaced = append(replaced, old)
		}
	}
	return replaced, nil
}

// checkResponseNotOutdated compares a loaded borrow with a stored one of the same pool. An old response file must
// neither bring back a seat that was returned, nor replace a newer one.
func checkResponseNotOutdated(loaded, stored Entry) error {
	loadedIsNewer := loaded.Lease.Since.After(stored.Lease.Since)
	if stored.isReturned() && !loadedIsNewer {
		return badFile(fileKinds[requestFormat].howToReplace, "The borrowed seat in this response file was returned.")
	}
	storedIsNewer := stored.Lease.Since.After(loaded.Lease.Since)
	if storedIsNewer && !stored.hasExpired() {
		return badFile("Keep using that seat.", "This computer already has a newer borrowed seat.")
	}
	return nil
}

// checkResponse refuses a borrow that would not work here and now.
func (r Request) checkResponse(e Entry) error {
	v := r.verifier(e)
	v.Mark = noClockMark{}
	// If the token is genuine but can't be used, VerifyBorrow returns its content together with the error.
	borrow, err := v.VerifyBorrow(e.borrowText())
	switch {
	case borrow == nil || borrow.Lock == nil || !e.Lease.Borrow:
		return badFile(fileKinds[responseFormat].howToReplace, "The response file contains no valid borrowed seat.")
	case errors.Is(err, client.ErrOtherClient):
		return badFile(
			fileKinds[responseFormat].howToUse,
			"The response file is for a different computer named %s.",
			borrow.Client,
		)
	case err != nil:
		next := "Check this computer's date and time. If they are correct, send a new request."
		reason := strings.ReplaceAll(err.Error(), "\n", "; ")
		return badFile(next, "The borrowed seat in the response file can't be used: %s.", reason)
	}
	return nil
}

// hasSameClusterAs reports whether two borrows come from the same cluster: the keys of e verify the other's token.
func (e Entry) hasSameClusterAs(other Entry) bool {
	keys, _ := client.ParsePublicKeys([]byte(e.ClusterKeysPEM)) // without keys, nothing verifies
	_, err := signed.VerifyBorrow(other.Lease.Token, keys)
	return err == nil
}

// noClockMark replaces the clock mark, the file in which a Verifier records the latest time that it has seen. It stores
// nothing, so that verifying a borrow doesn't change the store.
type noClockMark struct{}

func (noClockMark) Load() ([]byte, error) { return nil, nil }

func (noClockMark) Store([]byte) error { return nil }
