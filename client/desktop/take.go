package desktop

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/internal/connection"
	"github.com/licet/licet/internal/desktop/enclosing"
	"github.com/licet/licet/internal/desktop/resume"
	"github.com/licet/licet/internal/desktop/rig"
	"github.com/licet/licet/internal/system/pace"
	"github.com/licet/licet/internal/system/roundtrip"
	"github.com/licet/licet/internal/system/skew"
)

// optionalQueryTimeout limits optional queries to the cluster, so that a borrowed seat starts quickly without a
// network.
const optionalQueryTimeout = 2 * time.Second

// checkoutRetryInterval is how often a job that waits for a borrowed seat asks the cluster for another.
const checkoutRetryInterval = 30 * time.Second

// Take gives a job or an application a stored borrow, or else a seat in place of an abandoned lease, or else an
// ordinary checkout. The caller passes the seat to Track at once.
func (s Store) Take(ctx context.Context, c *client.Client, r Request, onTicket ...func(apiv1.Ticket)) (*Seat, error) {
	r.onTicket = onTicket
	if valid := slices.DeleteFunc(s.borrows(r), Entry.isOver); len(valid) == 0 {
		// The cluster may still have a borrow whose file was lost, or that is paid for again. takeOrRecover fetches it
		// if no seat is free.
		return s.takeOrRecover(ctx, c, r)
	}
	return s.acquireSeat(ctx, c, r)
}

// acquireSeat tries the stored borrows and then the cluster. If another job is using the borrow and the request may
// wait, it repeats both until one has a seat.
func (s Store) acquireSeat(ctx context.Context, c *client.Client, r Request) (*Seat, error) {
	var lastAttempt time.Time
	for {
		// If the user borrows a seat after this moment, checkoutWithLock sees its new file and returns errNewBorrow.
		knownFiles := s.fileNames()
		borrowed, borrowErr := s.holdStoredBorrow(ctx, c, r)
		if s.resetClockMarks(ctx, c, r, borrowErr) {
			borrowed, borrowErr = s.holdStoredBorrow(ctx, c, r)
		}
		if borrowed != nil {
			return borrowed, nil
		}
		// If another job is using the borrow, poll for it here, and only now and then ask the cluster for a free seat.
		// Don't join the cluster's queue, where the job might have to wait until its own user's borrow expires.
		waitsLocally := r.OnBorrowBusy != nil && r.Checkout.Queue && r.borrowMayBecomeFree(borrowErr)
		attempt := r
		attempt.Checkout.Queue = r.Checkout.Queue && !waitsLocally
		if !waitsLocally || time.Since(lastAttempt) > checkoutRetryInterval {
			seat, err := s.checkoutWithLock(ctx, c, attempt, knownFiles)
			switch {
			case err == nil:
				return seat, nil
			case errors.Is(err, errNewBorrow):
				continue
			case !waitsLocally || !isTemporary(err):
				return nil, cmp.Or(s.wrongClockError(r, err, borrowErr), r.AddBorrowProblem(err, borrowErr))
			}
			lastAttempt = time.Now()
			r.OnBorrowBusy()
		}
		if !pace.Sleep(ctx, pollInterval) {
			return nil, ctx.Err()
		}
	}
}

// wrongClockError returns the real cause of a shortage, or nil. If only this computer's clock makes its borrow
// unusable, the seat that the checkout lacks is the one that the computer has already.
func (s Store) wrongClockError(r Request, err, borrowErr error) error {
	denial, denied := errors.AsType[*client.Error](err)
	blamesTime := errors.Is(borrowErr, client.ErrBorrowEnded) || errors.Is(borrowErr, client.ErrClockTurnedBack)
	if !denied || !IsSeatShortage(err) || !blamesTime {
		return nil
	}

	detail := skew.Describe(denial.Meta.Date)
	isValid := func(e Entry) bool { return !e.isTiedToOtherMachine() && denial.Meta.Date.Before(e.Lease.Ends) }
	if detail == "" || !slices.ContainsFunc(s.borrows(r), isValid) {
		return nil
	}
	wrongClock := *denial // keeps the status, and whom the advice names
	wrongClock.Code, wrongClock.Detail, wrongClock.Next = CodeBorrowUnusable, detail, skew.Advice
	wrongClock.Facts, wrongClock.Raw = nil, nil
	return &wrongClock
}

// borrowMayBecomeFree reports whether a borrow is busy, and not because of the jobs that enclose this program.
func (r Request) borrowMayBecomeFree(borrowErr error) bool {
	var held uint64
	for _, outer := range enclosing.Seats() {
		if outer.Product == r.Checkout.Product && outer.JobRuns() {
			held += outer.Weight
		}
	}
	full, _ := errors.AsType[borrowFullError](borrowErr) // shared resources have no capacity here
	return errors.Is(borrowErr, errBorrowBusy) && (held == 0 || held+max(r.Checkout.Count, 1) <= full.capacity)
}

// isTemporary reports whether a checkout that has failed is worth repeating later.
func isTemporary(err error) bool {
	e, ok := errors.AsType[*client.Error](err)
	denied := ok && e.Status == http.StatusConflict
	return denied || IsUnanswered(err)
}

// checkout asks the cluster for a seat. If one of the user's processes has died here with such a seat, the new lease
// replaces the old one. Renewing the old lease would be unsafe, because the user can edit the store.
func (s Store) checkout(ctx context.Context, c *client.Client, r Request) (*client.Seat, error) {
	if r.NoConnectionFile {
		return nil, NoConnectionError(connection.ErrNone, r.HasLicenseKey)
	}
	var seat *client.Seat
	replace := func() (err error) {
		seat, err = s.replaceAbandoned(ctx, c, r)
		return err
	}
	var err error
	if r.Checkout.Queue {
		err = c.RetryInOutage(ctx, replace) // a replacement never queues, so it doesn't wait for an outage by itself
	} else {
		err = replace()
	}
	if seat != nil || err != nil {
		return seat, err
	}
	return c.Hold(ctx, r.Checkout, r.onTicket...)
}

// replaceAbandoned gets a seat in place of a lease whose process has died. At an isolated site, the client resumes a
// lease instead, if it may. It returns nil, nil if the caller should go on with an ordinary checkout.
func (s Store) replaceAbandoned(ctx context.Context, c *client.Client, r Request) (*client.Seat, error) {
	dead, err := r.filterByVendor(ctx, c, s.abandonedLeases(r), client.Stale())
	if err != nil {
		return nil, err
	}
	for _, e := range dead {
		if !e.tryLock(0) {
			continue // another program was quicker
		}
		checkout := r.Checkout
		checkout.Queue = false
		checkout.Replaces = &apiv1.Replaced{Lease: e.Lease.ID, Handle: e.Lease.Handle}
		seat, err := c.Hold(ctx, checkout)
		if errors.Is(err, resume.ErrInUse) {
			e.unlock()
			continue // another program has resumed the lease
		}
		// If the quorum has denied the replacement, check the old lease in and try an ordinary checkout. A denial by
		// the quorum has a log index, whereas an isolated node's has none.
		denial, denied := errors.AsType[*client.Error](err)
		if denied && !isInconclusive(err) && denial.Meta.Index != 0 {
			if _, err = c.Return(ctx, e.Lease.ID, e.Lease.Handle); !isInconclusive(err) {
				err = nil // any definite response will do, even a rejection
			}
		}
		if err != nil {
			e.unlock()
			return nil, err
		}
		e.Remove()
		if seat != nil { // nil if the old lease was only checked in
			return seat, nil
		}
	}
	return nil, nil
}

func (s Store) abandonedLeases(r Request) []Entry {
	return slices.DeleteFunc(s.replaceableLeases(r), func(e Entry) bool { return !e.isAbandoned() })
}

// isAbandoned reports whether the entry's process has died, which leaves its lock file unlocked.
func (e Entry) isAbandoned() bool {
	dead := e.tryLock(0)
	e.unlock()
	return dead
}

// isResumedWithoutStore reports whether a program that doesn't use the store, such as a job, has taken over an
// abandoned lease at an isolated site (rule S7).
func (e Entry) isResumedWithoutStore() bool {
	return e.isAbandoned() && e.store().marks().IsRunning(e.Lease.Product, e.Lease.ID)
}

// marks returns the records that the user's programs keep of their leases, whether or not they use the store.
func (s Store) marks() resume.Store {
	return resume.Store{Dir: filepath.Dir(s.dir), BootID: resume.CurrentBootID()}
}

// resetClockMarks repairs the clock marks of the request's valid borrows, if borrowErr blames a mark. If the local
// clock was once ahead by mistake, the mark blocks its borrow until that time, so it is set to the cluster's time.
func (s Store) resetClockMarks(ctx context.Context, c *client.Client, r Request, borrowErr error) (anyReset bool) {
	if !errors.Is(borrowErr, client.ErrClockTurnedBack) && !errors.Is(borrowErr, client.ErrMarkUnreadable) {
		return false
	}
	ctx, cancel := roundtrip.WithBriefTimeout(ctx, optionalQueryTimeout)
	defer cancel()
	for _, e := range s.borrows(r) {
		state := e.ConfirmWithCluster(ctx, c)
		// Repair only a borrow that the cluster confirms.
		if state == stateUnknown || state == apiv1.BorrowStateEnded {
			continue
		}
		// The keys are not needed. The response's Date has the cluster's time, and Trust writes it to the mark.
		response, err := c.Keys(ctx)
		if err == nil && !response.Date.IsZero() && r.verifier(e).Trust(response.Date) == nil {
			anyReset = true
		}
	}
	return anyReset
}

// holdStoredBorrow is HoldOffline for an application. For a job, it also asks the cluster up to two questions, and
// carries on if there is no quick answer:
//
//	in filterByVendor    Is a borrow that names no vendor from the requested one? Product names can coincide.
//	in acquireResources  May the borrow's shared resources, such as test rigs, still be used?
func (s Store) holdStoredBorrow(ctx context.Context, c *client.Client, r Request) (*Seat, error) {
	if r.ForApplication {
		return s.HoldOffline(ctx, r)
	}
	briefCtx, cancel := roundtrip.WithBriefTimeout(ctx, optionalQueryTimeout)
	defer cancel()
	borrows := slices.DeleteFunc(s.productEntries(r), func(e Entry) bool { return !e.Lease.Borrow })
	entries, _ := r.filterByVendor(briefCtx, c, borrows) // without a response, all borrows are kept
	return r.holdFirstUsable(ctx, c, entries)
}

// HoldOffline returns a seat from a stored borrow, and needs no node. If no borrow is usable, the seat is nil. The
// error then gives the reason, or is nil if there is no borrow at all.
func (s Store) HoldOffline(ctx context.Context, r Request) (*Seat, error) {
	return r.holdFirstUsable(ctx, nil, s.productEntries(r))
}

// BorrowedPool returns the pool of a borrow that serves the request, even if it is in use, or "".
func (s Store) BorrowedPool(ctx context.Context, r Request) string {
	for _, e := range s.borrows(r) {
		if r.isCoveredBy(ctx, e) {
			return e.Lease.Pool
		}
	}
	return ""
}

// isCoveredBy reports whether a stored borrow is valid for the request. It finds out by holding it for a moment.
func (r Request) isCoveredBy(ctx context.Context, e Entry) bool {
	seat, err := r.hold(ctx, e)
	if err == nil {
		_ = seat.Close() // the borrow stays
	}
	return err == nil
}

func (r Request) hold(ctx context.Context, e Entry) (*client.Seat, error) {
	if e.IsUnpaid() {
		return nil, errUnpaid
	}
	return r.verifier(e).Hold(ctx, r.Checkout, e.borrowText())
}

// holdFirstUsable returns a seat from the first usable borrow, and locks its shared resources. If c is nil, it
// contacts no node.
func (r Request) holdFirstUsable(ctx context.Context, c *client.Client, entries []Entry) (_ *Seat, borrowErr error) {
	for _, e := range entries {
		if !e.Lease.Borrow {
			continue
		}
		held, err := r.hold(ctx, e)
		if err == nil {
			seat := &Seat{Seat: held, borrowFile: e.path}
			if err = r.attachToBorrow(ctx, c, e, seat); err == nil {
				e.store().claimVolumeID()
				return seat, nil
			}
			_ = seat.Close() // the borrow stays
		}
		// Report the most useful reason: a busy borrow comes first, and another user's borrow last.
		if borrowErr == nil || errors.Is(borrowErr, client.ErrOtherUser) || errors.Is(err, errBorrowBusy) {
			borrowErr = fmt.Errorf("borrowed seat of %s can't be used: %w", r.Checkout.Product, err)
		}
	}
	return nil, borrowErr
}

// attachToBorrow acquires the shared resources and the program slot that a seat needs from a valid borrow.
func (r Request) attachToBorrow(ctx context.Context, c *client.Client, e Entry, seat *Seat) error {
	switch {
	case !r.IsForThisMachine() && !r.matchesOwner(e):
		// A request can name another host as its client. The borrow must then be for that host and the same user.
		return fmt.Errorf("%w (%s)", client.ErrOtherClient, e.Lease.Client)
	case r.wantsOtherResource(e) && r.Checkout.Seat == "":
		return errors.New("it doesn't match " + string(rig.SelectionOf(r.Checkout)))
	case r.wantsOtherResource(e):
		return errors.New("it is not seat " + r.Checkout.Seat)
	case e.Lease.SeatNumbers != nil:
		if err := r.acquireResources(ctx, c, e, seat); err != nil {
			return err
		}
	}
	slot, err := e.acquireSlot(ctx, r.Checkout.Count, Entry{}, nil)
	if err != nil && e.Lease.SharedWith != nil {
		e.Lease.SharedWith = new(r.currentSharers(ctx, e))
		slot, err = e.acquireSlot(ctx, r.Checkout.Count, Entry{}, nil)
	}
	seat.slot.Store(slot)
	return err
}

// AddBorrowProblem adds to the cluster's error why a stored borrow was unusable. If the cluster was unreachable, it
// reports only the borrow's problem, because a user who has borrowed expects to be offline.
func (r Request) AddBorrowProblem(err, borrowErr error) error {
	e, ok := errors.AsType[*client.Error](err)
	if borrowErr == nil || !ok {
		return err
	}
	reason := strings.ReplaceAll(borrowErr.Error(), "\n", "; ") + "."
	if !IsUnanswered(err) || hasCode(err, CodeStorage, client.CodeKeyMistyped) ||
		errors.Is(borrowErr, client.ErrOtherUser) {
		// To a buyer, the end of an earlier activation explains nothing that the error doesn't.
		if !r.HasLicenseKey || !errors.Is(borrowErr, client.ErrBorrowEnded) && !errors.Is(borrowErr, errUnpaid) {
			e.Detail += " Also, the " + reason
		}
		return err
	}
	return r.unusableOfflineError(e, borrowErr, reason)
}

// unusableOfflineError is the error of a user whose borrow is unusable, and whose request e got no response.
func (r Request) unusableOfflineError(e *client.Error, borrowErr error, reason string) error {
	var checkDate string // without a response, nothing shows whether the clock is right
	if errors.Is(borrowErr, client.ErrBorrowEnded) {
		checkDate = "If it is not " + skew.Local(time.Now()) + ", correct this computer's clock. "
	}
	next := checkDate + "To borrow again, this computer must reach the license server. " + e.Advice()
	switch {
	case errors.Is(borrowErr, client.ErrClockTurnedBack):
		next = "Check this computer's date and time. If they are correct, connect to the license server once."
	case errors.Is(borrowErr, client.ErrLicenseEnded) && r.HasLicenseKey:
		next = checkDate + "If you have renewed or bought the license since, connect to the internet and try again. " +
			"To buy or renew it, contact the application's vendor."
	case errors.Is(borrowErr, client.ErrLicenseEnded):
		next = checkDate + LicenseAdvice(borrowErr)
	case errors.As(borrowErr, new(borrowFullError)):
		next = "Close another program that uses it, and try again."
	case errors.Is(borrowErr, errBorrowBusy):
		next = "Try again when that job has finished."
	case e.Code == CodeNoConnection:
		reason += " " + e.Detail
		next = e.Next
	case r.HasLicenseKey:
		forBuyer := *e // keeps the advice about the connection
		forBuyer.Code, forBuyer.Status = CodeBorrowUnusable, http.StatusServiceUnavailable
		forBuyer.Detail = "Your " + reason + " " + checkDate +
			"The license server can't be reached to renew the seat. " + e.Detail
		forBuyer.Next, forBuyer.Raw = e.Advice(), nil
		return &forBuyer
	}
	return &client.Error{
		Code:   CodeBorrowUnusable,
		Status: http.StatusServiceUnavailable,
		Detail: "Your " + reason,
		Next:   next,
	}
}

// BorrowEndedError explains to a user why their program can't go on with its borrow.
func BorrowEndedError(cause error) error {
	if hasCode(cause, apiv1.CodeLeaseEnded) {
		return cause // the seat is unpaid, and the cluster has said why
	}
	return &client.Error{
		Code: apiv1.CodeLeaseEnded, Detail: "The borrowed seat can't be used any more: " + cause.Error() + ".",
		Next: cmp.Or(LicenseAdvice(cause), "Borrow or activate again while you are connected to the license server."),
	}
}

// CodeNoConnection means that the connection file is missing or invalid.
const CodeNoConnection apiv1.Code = "no_connection"

// NoConnectionError explains to a user why an application has no client. A buyer has no license administrator.
func NoConnectionError(cause error, isBuyer bool) error {
	if client.CodeOf(cause) == client.CodeKeyMistyped {
		return cause
	}

	next := "Ask your license administrator for a connection file."
	if isBuyer {
		next = "Install the application again. If that doesn't help, contact the application's vendor."
	}
	return &client.Error{
		Code: CodeNoConnection,
		Detail: "The connection to the license server is not set up: " +
			strings.ReplaceAll(cause.Error(), "\n", "; ") + ".",
		Next: next,
	}
}

// LicenseAdvice says what to do if a seat has ended because the license has ended, the customer is suspended or the
// user is blocked. It returns "" for other errors.
func LicenseAdvice(err error) string {
	if errors.Is(err, client.ErrLicenseEnded) {
		return "Have the license renewed, and then borrow or activate again."
	}
	e, ok := errors.AsType[*client.Error](err)
	if !ok {
		return ""
	}
	if e.Facts["cause"] == apiv1.Text("license_ended") {
		return "Ask your license administrator to renew the license."
	}
	userBlocked := e.Code == apiv1.CodePersonBlocked || e.Facts["user_blocked"] != apiv1.Fact{}
	if userBlocked || e.Code == apiv1.CodeCustomerSuspended {
		return e.Advice()
	}
	return ""
}

// IsUnanswered reports whether a request got no valid response from the cluster. That includes a response from
// something else, such as a hotel's login page.
func IsUnanswered(err error) bool {
	e, ok := errors.AsType[*client.Error](err)
	if !ok || hasCode(err, apiv1.CodeUnsupported, apiv1.CodeBadRequest, client.CodeUnproven) {
		return false
	}
	unavailable := e.Status == 0 || e.Status >= 500 || e.Status == http.StatusTooManyRequests
	return unavailable || e.Code == client.CodeBadAnswer || e.Code == apiv1.CodeOutcomeUnknown
}

// isInconclusive reports whether an error says nothing about the seat: there was no valid response, or the token was
// rejected.
func isInconclusive(err error) bool {
	return IsUnanswered(err) || client.CodeOf(err) == apiv1.CodeUnauthorized
}

// isLeaseGone reports whether a lease has ended, or its number now belongs to another lease.
func isLeaseGone(err error) bool {
	return hasCode(err, apiv1.CodeLeaseEnded, apiv1.CodeLeaseNotFound, apiv1.CodeNotHolder, apiv1.CodeForbidden)
}
