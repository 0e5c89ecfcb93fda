package desktop

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/input/names"
	"github.com/licet/licet/internal/system/roundtrip"
)

// Return checks the request's borrowed seats in before they expire. The result lists their leases.
func (s Store) Return(ctx context.Context, c *client.Client, r Request) (returned []apiv1.Lease, err error) {
	r.Cluster = r.Cluster.Current()
	found, err := s.findClusterBorrows(ctx, c, &r)
	if err != nil {
		return nil, err
	}
	found = slices.DeleteFunc(found, r.Cluster.IsOtherThan) // a vendor's key verifies the borrows of all its clusters
	// Each extension of a borrow issues a new token, and only the newest frees the seat. Fetch it if the store lacks
	// it.
	var recovered bool
	if len(found) == 0 {
		recovered, err = s.recoverBorrow(ctx, c, r, 0)
	} else {
		recovered, err = s.recoverSuccessor(ctx, c, r, found[0])
	}
	if err != nil {
		return nil, err
	}
	if recovered {
		// The borrow may have replaced the lease of any running program. Those that it has no room for never switch.
		awaitSwitch(ctx, func() bool { return s.largestRunningCount(r) > 0 })
	}
	// A running program may be extending the borrow.
	unlock := s.lockBorrowing(ctx)
	defer unlock()
	// Read the store again if it has changed, through the recovery above or through such a program.
	if recovered || slices.ContainsFunc(found, func(e Entry) bool { return !e.Exists() }) {
		found = slices.DeleteFunc(s.borrows(r), r.Cluster.IsOtherThan)
	}
	if len(found) == 0 {
		return nil, s.nothingToReturnError(r)
	}
	for _, e := range found {
		if returnErr := returnAndRemove(ctx, c, e); returnErr != nil {
			err = errors.Join(err, returnErr)
		} else {
			e.RemoveEarlierTokens()
			returned = append(returned, e.Lease)
		}
	}
	return returned, err
}

func (s Store) nothingToReturnError(r Request) error {
	others := s.DescribeOtherClusters(r)
	if others == "" {
		return r.notBorrowedError()
	}
	return &client.Error{
		Code: CodeNotBorrowed, Detail: "Nothing was returned: " + others + ".",
		Next: "Return the seat with the connection file of that license server, or let it expire.",
	}
}

// DescribeOtherClusters names the request's borrows that another cluster has granted, in a part of a sentence. It
// returns "" if there are none.
func (s Store) DescribeOtherClusters(r Request) string {
	cluster := r.Cluster
	r.Cluster = nil
	var parts []string
	for _, e := range s.unexpiredBorrows(&r) {
		if cluster.IsOtherThan(e) {
			parts = append(parts, fmt.Sprintf("your borrowed seat of %s (lease %d) is from another license server, "+
				"and expires on %s", e.Lease.Product, e.Lease.ID, humanize.FormatTime(e.Lease.Ends)))
		}
	}
	return strings.Join(parts, "; ")
}

// RemoveEarlierTokens removes the other entries of a verified borrow's seat, once it has been returned. If the logins
// of a machine share a seat, each user name gets a token for it, and the earlier ones keep working (rule K11).
func (e Entry) RemoveEarlierTokens() {
	if !e.Lease.AllLogins || !e.isTiedToMachine() {
		return
	}
	removeAll(slices.DeleteFunc(e.store().productEntries(e.request()), func(other Entry) bool {
		sameMachine := other.isTiedToMachine() && names.Machine(other.Lease.Client) == names.Machine(e.Lease.Client) &&
			other.verifiedBorrow.Lock.Fingerprint == e.verifiedBorrow.Lock.Fingerprint
		sameSeat := sameMachine && other.Lease.Pool == e.Lease.Pool && e.hasSameClusterAs(other)
		return !sameSeat || other.path == e.path || other.Lease.Since.After(e.Lease.Since)
	}))
}

// FetchNewestBorrow returns the entry whose token frees a stored borrow's seats, which is normally e. If another login
// has extended the borrow, or the response to an extension was lost, it fetches and stores the newer borrow.
func (s Store) FetchNewestBorrow(ctx context.Context, c *client.Client, e Entry) (Entry, error) {
	r := e.request()
	r.Checkout.Pool = e.Lease.Pool
	r.Cluster = s.Cluster(c)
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
	// The cluster denies a return only while the borrow runs, whatever this computer's clock says.
	if err != nil && time.Now().Before(e.Lease.Ends) || hasCode(err, apiv1.CodeBorrowNotReturnable) {
		return err
	}
	e.Remove()
	return nil
}

// Ann's laptop has a token for lease 7, valid until Friday, but the cluster has no lease 7. Perhaps Ann has moved the
// seat to another machine, and the token must be deleted. Or the cluster was restored from an older backup, and Ann may
// go on working. To find out, the laptop presents the token ("confirms" it), which leads to one of four states:
//
//	state      the cluster                                     the token
//	counted    has the lease, or has just recreated it         is kept
//	uncounted  has lost the lease, and can't recreate it       is kept, though it occupies no seat in the pool
//	ended      knows that it was returned, moved or revoked    is deleted
//	unknown    didn't answer, or didn't grant this borrow      is kept

const stateUnknown apiv1.BorrowState = ""

// ConfirmWithCluster returns the state of the entry's borrow. As a side effect, a cluster that has lost the lease
// recreates it if the seats are free, and a revoked borrow's shared resources are returned unless a job is using them.
func (e Entry) ConfirmWithCluster(ctx context.Context, c *client.Client) apiv1.BorrowState {
	state := e.confirm(ctx, c)
	if state == apiv1.BorrowStateEnded && e.Lease.SeatNumbers != nil && e.path != "" {
		_ = returnAndRemove(ctx, c, e) // otherwise they stay taken until the token expires (rule V8)
	}
	return state
}

// confirm is ConfirmWithCluster for a caller that returns the borrow anyway.
func (e Entry) confirm(ctx context.Context, c *client.Client) apiv1.BorrowState {
	briefCtx, cancel := roundtrip.WithBriefTimeout(ctx, optionalQueryTimeout)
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
	leaseIsGone := client.CodeOf(readErr) == apiv1.CodeLeaseEnded && e.store().Cluster(c).Granted(e)
	if !leaseIsGone {
		return stateUnknown
	}
	// The read shows that the borrow occupies no seat, but nothing shows that anybody has ended it.
	return apiv1.BorrowStateUncounted
}

func (e Entry) confirmation() apiv1.BorrowConfirmation {
	l := e.Lease
	confirmation := apiv1.BorrowConfirmation{
		Token:       e.borrowText(),
		Handle:      l.Handle,
		Groups:      e.Groups,
		CostCentre:  l.CostCentre,
		SeatNumbers: l.SeatNumbers,
	}
	if e.path != "" {
		confirmation.Fingerprint = e.fingerprint(l.Product)
	}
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
		if slices.Contains(usable, e.stateInCluster) && r.isMetBy(ctx, *e) {
			return &e.Lease
		}
	}
	return nil
}

// isMissingInCluster reports whether confirmBorrows has found the borrow uncounted or ended.
func (e Entry) isMissingInCluster() bool {
	return e.stateInCluster != apiv1.BorrowStateCounted && e.stateInCluster != stateUnknown
}

// settleDenial runs after a request to borrow has failed. It marks the unpaid entries, and deletes the others that
// confirmBorrows found to have ended. If the cluster lacks the newest borrow, borrows[0], it adds to err whether that
// borrow still works.
func (r Request) settleDenial(ctx context.Context, c *client.Client, err error, borrows []Entry) {
	denial, ok := errors.AsType[*client.Error](err)
	if !ok || isInconclusive(err) {
		return // after a lost response, the earlier borrows may be the user's only working seats
	}
	r.updateUnpaidMarks(ctx, c, denial, borrows)
	for i, e := range borrows {
		if e.IsUnpaid() {
			continue
		}
		result := "still works until " + humanize.FormatTime(e.Lease.Ends)
		if e.stateInCluster == apiv1.BorrowStateEnded {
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
// least as long. The same goes for a borrow that a rebuilt cluster has extended, which may have forgotten a renewal.
func (e Entry) supersedes(old Entry) bool {
	beforeRebuild := old.stateInCluster == apiv1.BorrowStateExtended && old.clusterID() != e.ClusterID
	if old.IsUnpaid() || old.stateInCluster != apiv1.BorrowStateUncounted && !beforeRebuild {
		return old.isMissingInCluster()
	}
	return e.hasSameClusterAs(old) && e.Lease.Count >= old.Lease.Count && !e.Lease.Ends.Before(old.Lease.Ends)
}

// The cluster may have a borrow for this machine that the store lacks, because a response was lost or the user's
// directory was deleted. Borrowing again gets its token back, and takes no second seat (rule K11).

// recoverBorrow restores a missing borrow, and reports whether there was one. The borrow must be newer than the lease
// with the id knownLease; 0 accepts any. It fails if the cluster doesn't respond, because there may still be a borrow
// to recover.
func (s Store) recoverBorrow(ctx context.Context, c *client.Client, r Request, knownLease uint64) (bool, error) {
	r.Checkout = apiv1.Checkout{
		Pool: r.Checkout.Pool, Product: r.Checkout.Product, Vendor: r.Checkout.Vendor,
		User: r.Checkout.User, Client: r.Checkout.Client, Groups: r.Checkout.Groups, CostCentre: r.Checkout.CostCentre,
		BorrowDays: 1, // the minimum; the cluster never shortens the existing borrow
	}
	if s.fingerprintSource() == "" {
		return false, nil // a machine without an id has no locked borrow
	}
	s.addFingerprint(&r)
	briefCtx, cancel := roundtrip.WithBriefTimeout(ctx, optionalQueryTimeout)
	defer cancel()
	preview, err := requestBorrow(client.WithDryRun(briefCtx), c, r.Checkout)
	if isInconclusive(err) {
		return false, err
	}
	// The dry run reveals a missing borrow as the lease that it would replace. A denial means that there is none.
	if preview == nil || preview.Replaced <= knownLease {
		return false, nil
	}
	r.Checkout.Pool = preview.Pool
	_, err = s.Borrow(ctx, c, r)
	return err == nil, err
}

// recoverSuccessor restores the borrow that has replaced an entry's borrow, and reports whether there was one.
// Extending a borrow replaces it, so the store lacks the successor if the response to the extension was lost.
func (s Store) recoverSuccessor(ctx context.Context, c *client.Client, r Request, e Entry) (bool, error) {
	if e.confirm(ctx, c) == apiv1.BorrowStateCounted || !e.isTiedToThisMachine() {
		return false, nil
	}
	return s.recoverBorrow(ctx, c, r.forEntry(e), e.Lease.ID)
}

func (r Request) forEntry(e Entry) Request {
	r.Checkout = withNamesOf(r.Checkout, e)
	r.Checkout.Pool = e.Lease.Pool
	return r
}

// takeOrRecover is like acquireSeat. If no seat is free, the user's own missing borrow may be occupying one, so it
// tries to recover and use that borrow.
func (s Store) takeOrRecover(ctx context.Context, c *client.Client, r Request) (*Seat, error) {
	queueCtx, leaveQueue := context.WithCancel(ctx)
	var tried, recovered bool
	var recoveryErr error
	recoverOnce := func() {
		if !tried {
			tried = true
			recovered, recoveryErr = s.recoverBorrow(ctx, c, r, 0)
		}
	}
	// If the request has to wait, look for a missing borrow, and stop waiting if there is one.
	recoverWhileQueued := func(t apiv1.Ticket) {
		if t.State == apiv1.TicketStateWaiting {
			recoverOnce()
		}
		if recovered || hasCode(recoveryErr, CodeStorage) {
			leaveQueue()
			return
		}
		for _, f := range r.onTicket {
			f(t)
		}
	}
	first := r
	first.onTicket = []func(apiv1.Ticket){recoverWhileQueued}
	seat, err := s.acquireSeat(queueCtx, c, first)
	if err == nil && !recovered {
		lease := seat.Lease()
		if lease.Seat == string(signed.SeatMachine) && !lease.Riding {
			// The product is licensed per machine, and another login may have borrowed this machine's seat.
			// Recover that borrow, so that the machine doesn't occupy two seats.
			seat.releaseProductLock() // borrowing needs the lock that the checkout still holds
			r.Checkout.Pool = lease.Pool
			recoverOnce() // Store.Track later switches the running program to the borrow
		}
		return seat, nil // don't call leaveQueue: ending queueCtx would release the seat
	}
	// Either the request has failed, or a borrow was recovered while it waited.
	leaveQueue()
	if IsSeatShortage(err) {
		recoverOnce()
	}
	if recovered {
		return s.acquireSeat(ctx, c, r) // this time, it finds the borrow in the store
	}
	if hasCode(recoveryErr, CodeStorage) {
		return nil, recoveryErr // this machine has a seat, so no shortage is to blame
	}
	return nil, err
}
