package desktop

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/internal/humanize"
)

// This file checks the borrows on this machine against the cluster (rule K15). A borrow is a lease for offline use,
// which the machine proves with a signed token.
//
// Ann's laptop has a token for lease 7, valid until Friday, but the cluster has no lease 7. Perhaps Ann has moved the
// seat to another machine, and the token must be deleted. Or the cluster was restored from an older backup, and Ann may
// go on working. To find out, the laptop presents the token ("confirms" it), which leads to one of five states:
//
//	state      the cluster                                     the token
//	counted    has the lease, or has just recreated it         is kept
//	uncounted  has lost the lease, and can't recreate it       is kept, though it occupies no seat in the pool
//	ended      knows that it was returned, moved or revoked    is deleted
//	missing    lacks the lease, and is too old to say why      is deleted if there are other signs of its end
//	unknown    didn't answer, or didn't grant this borrow      is kept

const (
	// stateUnknown means that the cluster didn't answer, or is not the one that granted the borrow.
	stateUnknown apiv1.BorrowState = ""
	// stateMissing means that the cluster lacks the borrow, and is too old to say why.
	stateMissing apiv1.BorrowState = "missing"
)

// ConfirmWithCluster returns the state of the entry's borrow. As a side effect, a cluster that has lost the lease
// recreates it if the seats are free.
func (e Entry) ConfirmWithCluster(ctx context.Context, c *client.Client) apiv1.BorrowState {
	briefCtx, cancel := context.WithTimeout(ctx, optionalQueryTimeout)
	defer cancel()
	// A read is enough for nearly all borrows, and leaves no audit entry. The lease must also end when the token does,
	// because the same number alone doesn't prove that it is the same borrow.
	lease, readErr := c.Lease(briefCtx, e.Lease.ID, client.WithHandle(e.Lease.Handle))
	switch {
	case readErr == nil && lease.Value.Ends.Unix() == e.Lease.Ends.Unix():
		return apiv1.BorrowStateCounted
	case isInconclusive(readErr): // no valid response, or the API token was rejected
		return stateUnknown
	}
	status, confirmErr := c.ConfirmBorrow(ctx, e.confirmation())
	if confirmErr == nil {
		return status.Value.State
	}
	// Without a confirmation, only the read can show that the lease is gone. It must come from the cluster that granted
	// the borrow, because another cluster of the vendor may have had a lease of the same number.
	leaseIsGone := client.CodeOf(readErr) == apiv1.CodeLeaseEnded && e.IsFromCluster(c.Endpoints())
	switch {
	case !leaseIsGone:
		return stateUnknown
	case isTooOldToConfirm(confirmErr):
		return stateMissing
	}
	// The read shows that the borrow occupies no seat, but nothing shows that anybody has ended it.
	return apiv1.BorrowStateUncounted
}

// isTooOldToConfirm reports whether an error means that the cluster is too old to confirm borrows.
func isTooOldToConfirm(err error) bool {
	e, ok := errors.AsType[*client.Error](err)
	return ok && (e.Status == http.StatusNotFound || e.Code == apiv1.CodeUnsupported)
}

func (e Entry) confirmation() apiv1.BorrowConfirmation {
	l := e.Lease
	confirmation := apiv1.BorrowConfirmation{
		Token:      e.borrowText(),
		Handle:     l.Handle,
		Groups:     e.Groups,
		CostCentre: l.CostCentre,
	}
	if isStored := e.path != ""; isStored {
		confirmation.Fingerprint = e.store().fingerprint(l.Product)
	}
	confirmation.SeatNumbers = l.SeatNumbers
	return confirmation
}

// confirmBorrows asks the cluster about each borrow, and records its state in the entry. It stops at the first borrow
// that meets the request and returns its lease, or else nil.
func (r Request) confirmBorrows(ctx context.Context, c *client.Client, borrows []Entry) *apiv1.Lease {
	usable := []apiv1.BorrowState{apiv1.BorrowStateCounted, stateUnknown}
	// An uncounted borrow still works, but doesn't satisfy a user who asks to move the pool's seat to this machine.
	if !asksToMove(r.Checkout) {
		usable = append(usable, apiv1.BorrowStateUncounted)
	}
	for i := range borrows {
		e := &borrows[i]
		e.stateInCluster = e.ConfirmWithCluster(ctx, c)
		if slices.Contains(usable, e.stateInCluster) && r.isMetBy(*e) {
			return &e.Lease
		}
	}
	return nil
}

// isMissingInCluster reports whether confirmBorrows has found any of the three states without a lease: uncounted, ended
// or missing.
func (e Entry) isMissingInCluster() bool {
	return e.stateInCluster != apiv1.BorrowStateCounted && e.stateInCluster != stateUnknown
}

// removeEndedAndExplain is called after a request to borrow has failed, and deletes the entries that confirmBorrows
// found to have ended. If the cluster doesn't have the newest borrow, borrows[0], removeEndedAndExplain also changes
// err, to tell the user whether that borrow still works.
func removeEndedAndExplain(err error, borrows []Entry) {
	denial, ok := errors.AsType[*client.Error](err)
	if !ok || isInconclusive(err) {
		return // after a lost response, the earlier borrows may be the user's only working seats
	}
	// Presume that a borrow in stateMissing has ended if the denial shows that the seat has gone to others, or that the
	// license has ended. CodeBorrowLowWater means that too few seats are left to allow borrowing.
	seatIsGone := isSeatShortage(err) || slices.Contains([]apiv1.Code{
		apiv1.CodeBorrowLowWater, apiv1.CodeContractEnded, apiv1.CodePoolEnded,
	}, denial.Code)
	for i, e := range borrows {
		result := "still works until " + humanize.FormatTime(e.Lease.Ends)
		presumedEnded := e.stateInCluster == stateMissing && seatIsGone
		if e.stateInCluster == apiv1.BorrowStateEnded || presumedEnded {
			e.Remove()
			result = "was moved or ended, and no longer works"
		}
		if i == 0 && e.isMissingInCluster() && !e.hasExpired() {
			denial.Detail += fmt.Sprintf(" The borrowed seat on this computer (lease %d) %s.", e.Lease.ID, result)
		}
	}
}

// supersedes reports whether the new borrow e makes an old entry obsolete. That is normally so if the cluster doesn't
// have the old lease. But an uncounted borrow still works offline, so e must have at least as many seats and last at
// least as long.
func (e Entry) supersedes(old Entry) bool {
	if old.stateInCluster != apiv1.BorrowStateUncounted {
		return old.isMissingInCluster()
	}
	return e.hasSameClusterAs(old) && e.Lease.Count >= old.Lease.Count && !e.Lease.Ends.Before(old.Lease.Ends)
}
