package run

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/client/desktop"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/online/seatrequest"
	"github.com/licet/licet/internal/desktop/enclosing"
	"github.com/licet/licet/internal/desktop/resume"
	"github.com/licet/licet/internal/desktop/rig"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
)

// awaitSeats returns when the job has all its seats, a request is denied, the wait limit has passed, or a signal
// arrives. The caller always closes the set. awaitSeats closes it early only to explain a failure, because the event
// loop's fields can't be read until the loop has ended.
func (set *seatSet) awaitSeats(signals <-chan os.Signal, start time.Time, waitLimit time.Duration) error {
	var timeout <-chan time.Time
	if waitLimit > 0 {
		timeout = time.After(waitLimit - time.Since(start))
	}
	select {
	case <-set.ready:
		return nil
	case <-set.lostCtx.Done():
		set.close()
		return set.explainFailedWait()
	case <-timeout:
		return set.timeoutError(waitLimit)
	case signal := <-signals:
		return exitBySignal(signal)
	}
}

// explainFailedWait returns the error for a set that has failed before the program was started. The set is closed.
func (set *seatSet) explainFailedWait() error {
	if set.jobStarted {
		// jobStarted only means that the job was allowed to start. It got all its seats, but lost one straight away.
		next := cmp.Or(desktop.LicenseAdvice(set.Err()), "Start the program again.")
		return command.Failf(command.ExitSeatLost, next, "%s; the program was not started",
			trimFullStop(set.Err().Error()))
	}
	if poolProblem := set.describeEndedPool(); poolProblem != "" {
		if e, ok := errors.AsType[*client.Error](set.Err()); ok {
			e.Detail = "While the job was waiting, " + poolProblem + "."
			e.Next = "Ask the operator which pool to use now."
		}
	}
	return explainDenial(set.session, set.client, set.awaitedRequest.checkout, set.Err())
}

// requestRunner is the goroutine of one request. It checks out a seat, tells the user about the wait, forwards the
// seat's updates, and releases the seat when it is stopped.
type requestRunner struct {
	set     *seatSet
	request *productRequest
	stopped <-chan struct{}
	waitLog
	// cancelQueries ends the goroutine of noteCause, and queries waits for it.
	cancelQueries context.CancelFunc
	queries       sync.WaitGroup
}

func (set *seatSet) startRequest(ctx context.Context, req *productRequest) {
	// If the job has had a shared resource before, ask for the same one again.
	checkout := rig.RequestSame(req.checkout, req.initialLease)
	checkout.Queue = set.mayQueue(req)
	ctx, cancel := context.WithCancel(ctx)
	done := make(chan struct{})
	req.stopGoroutine = func() {
		cancel()
		<-done
	}
	r := &requestRunner{set: set, request: req, stopped: ctx.Done()}
	r.positionOnly = slices.ContainsFunc(set.requests, func(other *productRequest) bool {
		return other.waiting && other.checkout.Pool == checkout.Pool
	})
	go func() {
		defer close(done)
		defer r.stopQueries()
		if err := r.acquireAndKeepSeat(ctx, checkout); err != nil {
			r.send(seatUpdate{err: err})
		}
	}()
}

func (r *requestRunner) send(update seatUpdate) {
	update.request = r.request
	select {
	case r.set.updates <- update:
	case <-r.stopped:
	}
}

// acquireAndKeepSeat gets a seat, and holds it until ctx ends. It replaces a borrowed seat that ends before then.
func (r *requestRunner) acquireAndKeepSeat(ctx context.Context, checkout apiv1.Checkout) error {
	checkoutCtx := ctx
	if len(r.set.requests) > 1 {
		// During a network partition, the cluster normally keeps a seat taken so that its program can keep working.
		// This job may still have to wait for other seats, so defer that protection until confirmSeats.
		checkoutCtx = client.WithDeferredStart(ctx)
	}
	seat, err := r.acquireSeat(checkoutCtx, checkout)
	if err != nil {
		return err
	}
	for r.watchSeat(ctx, seat) {
		if seat, err = r.replaceBorrowedSeat(ctx, seat, checkout); err != nil {
			return err
		}
	}
	return nil
}

// replaceBorrowedSeat checks out an ordinary seat after a borrowed seat was returned or has expired, so that the
// program can keep running.
func (r *requestRunner) replaceBorrowedSeat(
	ctx context.Context, old *desktop.Seat, checkout apiv1.Checkout,
) (*desktop.Seat, error) {
	checkout.Queue = false // the program is already running, so it can't wait in a queue
	if !errors.Is(old.Err(), client.ErrBorrowEnded) {
		seat, err := r.acquireSeat(ctx, checkout)
		if err != nil {
			return nil, fmt.Errorf("the borrowed seat was returned, and no other seat is available: %w", err)
		}
		return seat, nil
	}
	// The cluster may count the expired seat for another moment, so retry for a while. Limit the retries with a timer
	// that can be stopped, because a deadline on the context would also end the new seat.
	ctx, giveUp := context.WithCancelCause(ctx)
	timer := time.AfterFunc(regainTimeout, func() { giveUp(old.Err()) })
	defer timer.Stop()
	ticks := time.Tick(pollInterval)
	for ctx.Err() == nil {
		if seat, err := r.acquireSeat(ctx, checkout); err == nil {
			return seat, nil
		}
		<-ticks
	}
	return nil, old.Err()
}

// watchSeat forwards a seat's updates until ctx ends, and then releases the seat. If a borrowed seat is returned or
// expires, watchSeat returns true at once, and the caller replaces the seat. A shared resource that expires is lost
// instead.
func (r *requestRunner) watchSeat(ctx context.Context, seat *desktop.Seat) (borrowEnded bool) {
	// The tracker maintains a desktop's entry for this seat, and notices if another process returns the borrow.
	var tracker *desktop.Tracker
	var ticks <-chan time.Time
	if r.set.session.Program.Desktop {
		request := desktop.Request{Checkout: r.request.checkout, Cluster: r.set.cluster}
		tracker = desktop.Open(r.set.session.Getenv).Track(seat, request)
		ticks = time.Tick(pollInterval)
	}
	defer func() {
		// After a failed check-in or renewal, the cluster may still have the lease. The tracker needs that error to
		// decide whether to keep the entry. checkIn itself tells the user if it fails.
		err := r.set.checkIn(seat)
		if errors.Is(seat.Err(), client.ErrLost) {
			err = seat.Err()
		}
		if tracker != nil {
			tracker.Stop(err)
		}
	}()
	if r.request.checkout.Queue {
		// This only sets an option: if the lease expires while the job is suspended, queue again instead of failing.
		seat.WaitAfterSleep()
	}
	r.send(seatUpdate{seat: seat})
	events := seat.Events()
	for {
		select {
		case e, open := <-events:
			if !open {
				events = nil
				continue
			}
			r.send(seatUpdate{event: e})
			r.handleEvent(ctx, e)
		case <-ticks:
			if tracker.WasReturned() {
				return true
			}
		case <-seat.Lost(): // also closed when ctx ends
			if errors.Is(seat.Err(), client.ErrBorrowEnded) && !isSharedResourceLease(seat.Lease()) {
				return true
			}
			r.send(seatUpdate{err: seat.Err()})
			// The program may still be running, and the cluster may still count the seat as taken. Delay the check-in
			// until the job has ended, so that it doesn't hand another job a seat or test rig that is still in use.
			<-ctx.Done()
			return false
		}
	}
}

func isSharedResourceLease(lease apiv1.Lease) bool { return lease.SeatNumbers != nil }

// checkIn releases a seat. If that fails, it tells the user when the seat becomes free, and returns the error.
func (set *seatSet) checkIn(seat *desktop.Seat) error {
	err := seat.Close()
	if err == nil || set.dropsOldClient.Load() {
		return err
	}
	outlook := "it stays taken until its lease has expired and its home node can reach the cluster, " +
		"or until the partition grace period is over"
	switch lease := seat.Lease(); {
	case lease.Anchor == "" && seat.CutUntil().IsZero(): // no home node, and no partition grace period
		outlook = "it becomes free when the cluster lets its lease expire, " +
			"at the earliest one lease time (TTL) after the last renewal"
	case isSharedResourceLease(lease):
		outlook += fmt.Sprintf(". Your next job on this host may get it meanwhile. If no job will run here, "+
			"`licet lease revoke %d --force` at a site that has a quorum frees it now", lease.ID)
	case client.CodeOf(err) == apiv1.CodeNoLeader && lease.Project == "" && !lease.Watched:
		// An isolated node lets the next program on this host resume the lease, unless the lease belongs to a project
		// or to a monitored (Watched) pool (rule S7).
		outlook += ". Until then, you can start a program with it again on this host"
	}
	set.session.Note("the seat could not be released (%s); %s", trimFullStop(err.Error()), outlook)
	return err
}

// acquireSeat checks out a seat, and waits in the queue if necessary. It fails if the job would wait for its own
// seats.
func (r *requestRunner) acquireSeat(ctx context.Context, checkout apiv1.Checkout) (*desktop.Seat, error) {
	ctx = enclosing.WithOwnLeases(client.WithOutageHandler(ctx, r.set.onOutage), r.set.leases)
	// If licet is killed, a later job on this host may take over the lease. That job must wait for KillGrace, by when
	// this job's program has been stopped. With --on-loss warn, the program keeps running, so no job may take over.
	ctx = resume.WithDelay(ctx, desktop.KillGrace)
	if r.set.session.String("on-loss") == lossWarn {
		ctx = resume.WithDelay(ctx, resume.Never)
	}
	defer r.stopQueries()
	onTicket := func(t apiv1.Ticket) {
		r.request.ticket.Store(&t)
		if t.State != apiv1.TicketStateWaiting {
			return
		}
		r.send(seatUpdate{ticket: &t})
		if ctx.Err() == nil {
			r.noteTicket(ctx, t)
		}
	}
	seat, err := r.holdSeat(ctx, checkout, onTicket)
	if e, ok := errors.AsType[*client.Error](err); ok && e.Code == client.CodeDeadlock {
		return nil, command.Failf(command.ExitRefused, e.Next, "%s", e.Detail) // scripts know it as "refused"
	}
	return seat, err
}

// holdSeat checks out a seat. On a desktop, it prefers a seat that is already borrowed.
func (r *requestRunner) holdSeat(
	ctx context.Context, checkout apiv1.Checkout, onTicket func(apiv1.Ticket),
) (*desktop.Seat, error) {
	s, c := r.set.session, r.set.client
	if !s.Program.Desktop {
		seat, err := c.Hold(ctx, checkout, onTicket)
		if err != nil {
			return nil, err
		}
		return &desktop.Seat{Seat: seat}, nil
	}
	request := desktop.Request{Checkout: checkout, Cluster: r.set.cluster, NoConnectionFile: isOffline(s)}
	request.OnBorrowBusy = func() {
		if r.printedPosition == "" { // a borrowed seat has no queue, so say this only once
			r.printedPosition = "borrowed"
			s.Note("waiting for your borrowed seat of %s, which another job is using", checkout.Product)
		}
		r.send(seatUpdate{ticket: new(apiv1.Ticket)}) // an empty ticket just means "waiting"
	}
	return desktop.Open(s.Getenv).Take(ctx, c, request, onTicket)
}

// borrowedPool returns the pool from which this desktop has borrowed the seat, or "". It needs no cluster for that.
func borrowedPool(s *command.Session, c *client.Client, checkout apiv1.Checkout) string {
	if !s.Program.Desktop {
		return ""
	}
	return desktop.Open(s.Getenv).BorrowedPool(s.Ctx(), desktop.Request{Checkout: checkout, Cluster: clusterOf(s, c)})
}

func (set *seatSet) leases() (list []apiv1.Lease) {
	for _, req := range set.requests {
		if seat := req.seat.Load(); seat != nil {
			list = append(list, seat.Lease())
		}
	}
	return list
}

const (
	// queryTimeout limits the queries about a wait.
	queryTimeout = 5 * time.Second
	// holdersInterval is the minimum time between two queries for who holds the seats. Each ticket ahead adds
	// holdersDelay, so that a long queue sends hardly more queries than a short one.
	holdersInterval = 30 * time.Second
	holdersDelay    = 3 * time.Second
	maxHoldersRead  = 100
	maxHoldersShown = 5
)

// waitLog is what the user was told about the wait for one product: the queue position, the cause, and who holds the
// seats.
type waitLog struct {
	printedPosition string
	printedCause    string
	printedLeaseIDs []uint64
	lastQueryAt     time.Time
	// outOfServiceReason is why the resource was out of service at lastQueryAt, or "".
	outOfServiceReason string
	// positionOnly is true if another product's log already reports on the same pool. This one then has only the
	// position in the queue.
	positionOnly bool
}

// describeWanted names what the job waits for. seat is a specific shared resource, or "" if any seat will do. It is the
// one that the user named, or the one that the job had before it was suspended.
func (r *requestRunner) describeWanted(seat string) string {
	switch checkout := r.request.checkout; {
	case seat != "":
		return "seat " + seat + " of " + checkout.Product
	case len(checkout.Parts) > 0:
		return noun.DescribeParts(string(rig.SelectionOf(checkout)))
	case len(checkout.Where) > 0:
		return "a seat of " + checkout.Product + " with " + string(rig.SelectionOf(checkout))
	case len(r.set.requests) > 1:
		return "a seat of " + checkout.Product
	}
	return "a seat"
}

// noteTicket reports a ticket's position, why it has to wait and who holds the seats. It prints only what has changed,
// because the client also passes on unchanged tickets.
func (r *requestRunner) noteTicket(ctx context.Context, t apiv1.Ticket) {
	position := fmt.Sprintf("position %d in the queue", t.Position)
	if own := noun.ProductPosition(t); own != "" {
		position = fmt.Sprintf("position %s for %s (position %d in the whole queue)", own, t.Product, t.Position)
	}
	if position != r.printedPosition {
		r.printedPosition = position
		estimate := seatrequest.CommaClause(noun.FormatEstimatedWait(t))
		r.set.session.Note("waiting for %s: %s%s", r.describeWanted(t.Seat), position, estimate)
	}

	interval := holdersInterval + time.Duration(t.Ahead)*holdersDelay //nolint:gosec // G115: a queue is short enough
	upToDate := time.Since(r.lastQueryAt) < interval && t.OutOfService == r.outOfServiceReason
	if upToDate || r.positionOnly || r.set.session.JSON() {
		return
	}
	r.lastQueryAt = time.Now()
	r.outOfServiceReason = t.OutOfService

	// The queries run beside the wait, so that a slow one doesn't delay the claim of an offer.
	r.stopQueries()
	ctx, r.cancelQueries = context.WithTimeout(ctx, queryTimeout)
	r.queries.Go(func() { r.noteCause(ctx, t) })
}

func (r *requestRunner) stopQueries() {
	if r.cancelQueries != nil {
		r.cancelQueries()
		r.queries.Wait()
	}
}

// noteCause reports why a ticket has to wait, and who holds the seats.
func (r *requestRunner) noteCause(ctx context.Context, t apiv1.Ticket) {
	// Ask about the pool and the seat that the ticket waits for, which the original request may have left open.
	checkout := r.request.checkout
	checkout.Pool = t.Pool
	checkout.Seat = t.Seat
	cause, _ := seatrequest.WhyNoSeat(ctx, r.set.client, checkout, &t)
	if cause.Clause != "" && cause.Clause != r.printedCause {
		r.printedCause = cause.Clause
		r.set.session.Note("%s", cause.Clause)
	}

	if t.OutOfService != "" {
		return // the job doesn't wait for those who have seats
	}
	leases := blockingLeases(ctx, r.set.client, checkout)
	if cause.IsLimit { // only the cluster knows who else counts towards it
		leases = slices.DeleteFunc(leases, func(l apiv1.Lease) bool {
			return !strings.EqualFold(l.User, t.User) && l.Client != t.Client
		})
	}
	r.noteHolders(leases)
}

// noteHolders prints who holds the first few leases, unless the same leases were printed last time.
func (r *requestRunner) noteHolders(leases []apiv1.Lease) {
	shown := leases[:min(len(leases), maxHoldersShown)]
	var ids []uint64
	for _, l := range shown {
		ids = append(ids, l.ID)
	}
	if len(ids) == 0 || slices.Equal(ids, r.printedLeaseIDs) {
		return
	}
	r.printedLeaseIDs = ids
	for _, l := range shown {
		heldFor := humanize.FormatElapsed(time.Since(l.Since))
		r.set.session.Note("%s on %s has had %s for %s%s",
			l.User, l.Client, describeSeats(l), heldFor, seatrequest.CommaClause(l.Job))
	}
	if len(leases) > len(shown) {
		r.set.session.Note("more seats are in use than are listed here")
	}
}

// blockingLeases returns the leases that a request waits for, as far as the token may read them. Leases of the
// requested product come first.
func blockingLeases(ctx context.Context, c *client.Client, checkout apiv1.Checkout) []apiv1.Lease {
	leases := readableLeases(ctx, c, checkout.Pool)
	var defined []apiv1.OwnSeat // a list of leases doesn't have the values of their resources
	if len(leases) > 0 && rig.Selects(checkout) {
		if pool, err := c.Pool(ctx, checkout.Pool); err == nil {
			defined = pool.Value.Definition.Seats
		}
	}
	matches := func(x apiv1.LentSeat) bool {
		if i := noun.FindResource(defined, fmt.Sprint(x.Number)); i >= 0 {
			x.Values = defined[i].Values
		}
		return rig.Matches(checkout, x)
	}

	var sameProduct, otherProducts []apiv1.Lease
	for _, l := range leases {
		switch {
		case l.Pool != checkout.Pool:
			continue
		case l.Product != checkout.Product:
			otherProducts = append(otherProducts, l)
		case !rig.Selects(checkout) || slices.ContainsFunc(rig.ResourcesOf(l), matches):
			sameProduct = append(sameProduct, l)
		}
	}
	return append(sameProduct, otherProducts...)
}

// readableLeases returns the leases that the caller may read. Most roles get those of the pool. With the role client, a
// person gets their own leases in all pools, and a program gets none. Errors are ignored, because the leases are only
// needed for a note.
func readableLeases(ctx context.Context, c *client.Client, pool string) (leases []apiv1.Lease) {
	// Check the role first. Otherwise every waiting job would put a forbidden request into the node's log.
	principal, err := c.Principal(ctx)
	switch {
	case err != nil:
		return nil
	case principal.Value.Role != "client":
		if a, err := c.Leases(ctx, client.LeasePage{Pool: pool, Limit: maxHoldersRead}); err == nil {
			leases = a.Value.Leases
		}
	case seatrequest.IsPerson(principal.Value):
		if a, err := c.MySeats(ctx); err == nil {
			leases = a.Value.Leases
		}
	}
	return leases
}

func describeSeats(l apiv1.Lease) string {
	switch {
	case l.SeatNumbers == nil:
		return humanize.Plural(max(l.Count, 1), "seat") + " of " + l.Product
	case len(*l.SeatNumbers) == 1:
		return fmt.Sprintf("seat %s of %s", noun.SeatNames(l), l.Product)
	}
	return fmt.Sprintf("the seats %s of %s", humanize.AbbreviateList(strings.Split(noun.SeatNames(l), ",")), l.Product)
}

// noteGranted says which seat the job starts with, unless the job didn't wait and the seat has no name.
func (set *seatSet) noteGranted(l apiv1.Lease) {
	switch {
	case !set.waitingSince.IsZero():
		set.session.Note("got %s after %s (lease %d)",
			describeSeats(l), humanize.FormatElapsed(time.Since(set.requestedAt)), l.ID)
	case noun.SeatNames(l) != noun.SeatNumbers(l): // SeatNames gives the number of a seat without a name
		set.session.Note("got %s immediately (lease %d)", describeSeats(l), l.ID)
	}
}

// handleEvent reports on the wait of a job that has already started, but has lost or released its seat.
func (r *requestRunner) handleEvent(ctx context.Context, e client.SeatEvent) {
	switch {
	case e.Kind == client.SeatLapsed, e.Kind == client.SeatReleased:
		// A new wait begins, so forget what was printed during the last one.
		r.stopQueries()
		r.waitLog = waitLog{}
	case e.Kind != client.SeatWaiting:
		// The event is not about a wait.
	case e.Ticket != nil:
		r.request.ticket.Store(e.Ticket)
		r.noteTicket(ctx, *e.Ticket)
	case client.CodeOf(e.Err) == apiv1.CodeUnauthorized && e.Message == "":
		r.set.session.Note("waiting until you run `licet login` in another terminal: %v", e.Err)
	case r.set.session.String("on-loss") == lossWarn: // otherwise, the note about the pause has the reason
		r.set.session.Note("the program keeps running, and licet is waiting for %s: %v",
			r.describeWanted(r.request.checkout.Seat), e.Err)
	}
}
