package desktop

import (
	"context"
	"errors"
	"fmt"
	"os"
	"sync/atomic"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/input/text"
	"github.com/licet/licet/internal/system/pace"
	"github.com/licet/licet/internal/system/roundtrip"
)

// Activation gives an application a seat that works offline: it borrows the seat for the longest period that the pool
// allows, and extends the borrow in the background while the application runs.

// Connect returns a new client, which the caller closes.
type Connect func() (*client.Client, error)

// forActivation returns the request for the borrow that activates this machine.
func (r Request) forActivation() Request {
	r.Checkout.BorrowDays = client.Longest
	r.Checkout.TTL = 0
	r.Checkout.Queue = false
	return r
}

// Activate returns a seat from a stored borrow. If none covers the request, it first borrows for the longest period.
func (s Store) Activate(ctx context.Context, c *client.Client, r Request) (*Seat, error) {
	seat, storedErr := s.HoldOffline(ctx, r)
	switch {
	case seat != nil:
		return seat, nil
	case errors.Is(storedErr, errBorrowBusy):
		// The machine is activated, but another job is using the borrow. Take falls back to an ordinary checkout.
		return s.Take(ctx, c, r)
	}
	if _, err := s.Borrow(ctx, c, r.forActivation()); err != nil {
		if e, ok := errors.AsType[*client.Error](err); ok {
			explainForApplication(e, r.Checkout.Product)
		}
		if IsSeatShortage(err) {
			c.ExplainDeadlock(ctx, r.Checkout, err)
		}
		return nil, r.AddBorrowProblem(err, storedErr)
	}
	seat, err := s.Take(ctx, c, r) // uses the borrow that was just stored
	if err == nil {
		seat.justBorrowed = true
	} else if e, ok := errors.AsType[*client.Error](err); ok {
		// The borrow stays, because it may have replaced the lease of a running program.
		e.Detail += " This computer was activated all the same, and keeps its seat until you return it."
	}
	return seat, err
}

// explainForApplication rewords a denied activation, whose user can neither run a command nor do without a borrow.
func explainForApplication(e *client.Error, product string) {
	if e.Raw == nil {
		return // the client has chosen the words, as it does for a buyer with a license key
	}
	if e.Code == apiv1.CodeBorrowLowWater {
		e.Detail = fmt.Sprintf("The license allows no further activation of %s (%s of %s in use).", product,
			e.Facts["borrowed"], e.Facts["limit"])
		if machines := e.Facts["machines"]; machines != (apiv1.Fact{}) {
			e.Detail += " You can move a seat from: " + machines.String() + "."
		}
		e.Next = "Deactivate another computer, move its seat to this one, or buy more seats."
	}
	if e.Facts["movable"] != (apiv1.Fact{}) {
		e.Next = "If you no longer need the seat there, return it, or move it to this computer."
	}
}

// CodeMoveAmbiguous means that a move names no machine, although the user has seats on several.
const CodeMoveAmbiguous apiv1.Code = "move_ambiguous"

// Move activates this machine with the user's seat from another machine. If there are several, the request must name
// one, because the number of moves is limited.
func (s Store) Move(ctx context.Context, c *client.Client, r Request) (apiv1.Lease, error) {
	r = r.forActivation()
	r.Checkout.Move = true
	if r.Checkout.MoveFrom == "" {
		if hosts := s.MoveChoices(ctx, c, r); hosts != "" {
			return apiv1.Lease{}, &client.Error{
				Code: CodeMoveAmbiguous, Next: "Name the machine that gives up its seat.",
				Detail: "You have activated " + r.Checkout.Product + " on several machines: " + hosts +
					". Nothing was moved.",
			}
		}
	}
	return s.Borrow(ctx, c, r)
}

const (
	// extendInterval is how often a running program extends its borrow. It leaves time for retries within the day in
	// which the program must learn of a change of its license (rule K18). A trial is extended more often, so that the
	// program soon notices a purchase.
	extendInterval      = 23 * time.Hour
	trialExtendInterval = time.Hour
	// extendRetryInterval is the pause after an attempt that has failed.
	extendRetryInterval = 10 * time.Minute
	// firstResponseTimeout is how long after its start a program that wants to exit still waits for the cluster's first
	// response. A short-lived program must get to extend its borrow, but must not be slow to exit without a network.
	firstResponseTimeout = 500 * time.Millisecond
	// finishTimeout is how much longer the program may wait for the extension.
	finishTimeout = roundtrip.Request
)

// StartExtending extends a seat's borrow in the background, now and from time to time, until stop is called.
func (s Store) StartExtending(seat *Seat, r Request, connect Connect) (stop func()) {
	x := &extender{
		store:             s,
		request:           r.forActivation(),
		seat:              seat,
		connect:           connect,
		activationDecided: seat.justBorrowed,
	}
	x.request.onlyExtend = true
	// Ask for an explicit number of seats, so that the user's other programs can't enlarge the borrow.
	x.request.Checkout.Count = max(r.Checkout.Count, 1)

	// The two contexts let stop work in two stages, so that an attempt that is under way can finish.
	// Ending loopCtx prevents further attempts, and ending attemptCtx aborts the current one.
	attemptCtx, abortAttempt := context.WithCancel(context.WithoutCancel(seat.Context()))
	loopCtx, stopLoop := context.WithCancel(seat.Context())
	// goroutineCtx only signals that the goroutine has returned.
	goroutineCtx, markFinished := context.WithCancel(attemptCtx)
	started := time.Now()
	go func() {
		defer markFinished()
		x.run(attemptCtx, loopCtx)
	}()
	return func() {
		defer abortAttempt()
		stopLoop()
		stillRunning := pace.Sleep(goroutineCtx, firstResponseTimeout-time.Since(started))
		if stillRunning && (x.clusterResponded.Load() || claimDailyWait(seat.borrowFile)) {
			pace.Sleep(goroutineCtx, finishTimeout)
		}
	}
}

// extender extends the borrow of a running program. The seat's Tracker then switches to the new borrow.
type extender struct {
	store   Store
	request Request
	seat    *Seat
	connect Connect
	// activationDecided is true once the cluster has granted or denied a borrow since the program started. Until then,
	// an attempt may bring back a borrow that was revoked or moved away, because starting the program shows that the
	// user wants the seat here. Later attempts are automatic, and must not do that.
	activationDecided bool
	// clusterResponded is true while an attempt is under way to which the cluster has responded.
	clusterResponded atomic.Bool
	// warningsGiven is how many of offlineLeadTimes were due at the last warning.
	warningsGiven int
}

// claimDailyWait reports whether a borrow has been neither extended nor waited for in a day. A far node can't respond
// within firstResponseTimeout, so one exit a day waits longer. The time of the borrow's file records that.
func claimDailyWait(path string) bool {
	info, err := os.Stat(path)
	if err != nil || time.Since(info.ModTime()).Abs() < extendInterval {
		return false
	}
	return os.Chtimes(path, time.Time{}, time.Now()) == nil
}

// run makes attempts until loopCtx ends. attemptCtx may last a little longer, so that the last attempt can finish.
func (x *extender) run(attemptCtx, loopCtx context.Context) {
	var err error
	if !x.activationDecided {
		err = x.attempt(attemptCtx)
	}
	// Timers stop while a laptop sleeps, so poll the wall clock. Round(0) strips the monotonic reading, and Abs
	// allows for a clock that was set back.
	lastAttempt := time.Now().Round(0)
	for pace.Sleep(loopCtx, time.Second) {
		if time.Since(lastAttempt).Abs() >= extensionDelay(x.seat.Lease(), lastAttempt, err) {
			err = x.attempt(attemptCtx)
			lastAttempt = time.Now().Round(0)
		}
	}
}

// extensionDelay returns the pause after an attempt. It shrinks towards the borrow's end, so that a late purchase or
// a short time online still keeps the program running.
func extensionDelay(l apiv1.Lease, attempt time.Time, attemptErr error) time.Duration {
	interval := extendInterval
	switch {
	case attemptErr != nil:
		interval = extendRetryInterval
	case l.Validity != nil && l.Validity.Trial:
		interval = trialExtendInterval
	}
	return min(interval, l.Ends.Sub(attempt)/2)
}

func (x *extender) attempt(ctx context.Context) (err error) {
	if !x.seat.Lease().Borrow {
		return nil // this program has an ordinary lease, because another one uses the borrow
	}
	defer func() { x.reportAttempt(err) }()
	c, err := x.connect()
	if err != nil {
		return err
	}
	defer c.Close()

	x.warnIfUnreachable(ctx, c)
	// Borrow holds up the user's other requests, so first test with a cheap read whether the cluster responds.
	if _, err := c.Keys(ctx); err != nil {
		return err
	}
	x.clusterResponded.Store(true)
	defer x.clusterResponded.Store(false)
	r := x.request
	r.Cluster = x.store.Cluster(c)
	if x.activationDecided {
		if err := x.store.removeRevokedBorrows(ctx, c, r); err != nil {
			return err
		}
	}
	_, err = x.store.Borrow(ctx, c, r)
	if !isInconclusive(err) {
		x.activationDecided = true
	}
	return err
}

// removeRevokedBorrows removes the borrows that were revoked or moved, because an automatic extension would bring them
// back.
func (s Store) removeRevokedBorrows(ctx context.Context, c *client.Client, r Request) error {
	for _, e := range s.borrowsHere(&r) {
		if e.ConfirmWithCluster(ctx, c) != apiv1.BorrowStateEnded {
			continue
		}
		if unpaid, _ := e.askIfUnpaid(ctx, c); unpaid {
			continue // only its license has ended, and the extension may find another
		}
		// The cluster may still have a seat for this machine, if a response was lost or the license was restored.
		// recoverBorrow stores such a seat.
		afterLease := e.Lease.ID - 1 // consider this borrow's own lease and all newer ones
		if _, err := s.recoverBorrow(ctx, c, r.forEntry(e), afterLease); err != nil {
			return err
		}
		e.Remove()
	}
	return nil
}

// SaveRequest writes the request file that activates this machine.
func (s Store) SaveRequest(ctx context.Context, r Request, path string) error {
	// List the vendor keys that the application trusts, because the connected computer doesn't know them.
	keys, _ := client.ParsePublicKeys(r.VendorKeys) // without keys, a seat of any vendor is accepted
	for _, key := range keys {
		r.Checkout.VendorKeys = append(r.Checkout.VendorKeys, signed.KeyID(key))
	}
	file, err := s.WriteRequest(ctx, r.forActivation())
	if err != nil {
		return err
	}
	return saveFile(path, file)
}

// LoadResponse reads a response file and stores its borrowed seat, unless the application could not use the seat.
func (s Store) LoadResponse(ctx context.Context, r Request, path string, connect Connect) (apiv1.Lease, error) {
	file, err := text.ReadText(path)
	if err != nil {
		return apiv1.Lease{}, badFile("Choose the response file again.", "The response file can't be read: %v.", err)
	}
	var response responseFile
	if err := decodeFile(responseFormat, file, &response); err != nil {
		return apiv1.Lease{}, err
	}
	if err := s.checkUsable(r, response.Entry); err != nil {
		return apiv1.Lease{}, err
	}
	// The cluster's endpoints are optional, because an offline computer may have no connection file.
	var endpoints []string
	if c, err := connect(); err == nil {
		endpoints = c.Endpoints()
		c.Close()
	}
	return s.Load(ctx, file, endpoints)
}

// checkUsable refuses another product's, vendor's or user's borrow. Load checks the machine and the time.
func (s Store) checkUsable(r Request, e Entry) error {
	const next = "Load the response to this application's request, or write a new request."
	e.path = s.pathOf(e.Lease)
	e.verifiedBorrow, _ = r.verifyWithoutMark(e) // nil unless a trusted key has signed the borrow
	switch {
	case e.Lease.Product != r.Checkout.Product:
		return badFile(next, "The response file is for %.60s, not for %s.", e.Lease.Product, r.Checkout.Product)
	case e.verifiedBorrow == nil:
		return badFile(next, "The response file contains no seat from a contract of this application's vendor.")
	case e.isTiedToThisMachine() && !r.matches(e):
		// The seat is for this machine, but for another user or pool. Load reports a seat for another machine.
		return badFile(next, "The response file is for %s in pool %s, which the application has not asked for.",
			e.verifiedBorrow.User, e.verifiedBorrow.Pool)
	}
	return nil
}

// SaveReturn ends the request's borrows on this machine, and writes their return file.
func (s Store) SaveReturn(ctx context.Context, r Request, path string) error {
	_, err := s.WriteReturn(ctx, r, func(file []byte) error { return saveFile(path, file) })
	return err
}

// saveFile writes a file that only the user can read, because the token in it is enough to return a seat.
func saveFile(path string, content []byte) error {
	if err := os.WriteFile(path, content, 0o600); err != nil {
		return &client.Error{
			Code: CodeStorage, Detail: fmt.Sprintf("The file can't be written: %v. Nothing was changed.", err),
			Next: "Choose a directory that you can write to.",
		}
	}
	return nil
}
