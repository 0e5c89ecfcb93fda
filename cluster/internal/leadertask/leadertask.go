// Package leadertask has the work that a leader does by itself during its term.
//
// A task reads the state, and proposes a command when something is due. Otherwise it proposes nothing (rule
// D4). Tasks keep their progress in the state, so the next leader carries on where this one stopped. The node
// starts them once it is ready to serve as the leader, and cancels their context when the term ends.
package leadertask

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/notices"
	"github.com/licet/licet/internal/system/lazy"
	"github.com/licet/licet/internal/system/pace"
)

// Leader gives a task access to the leading node.
type Leader struct {
	Log  hclog.Logger
	View func() *fsm.View
	// NowMs returns the time that the state would have after an entry proposed now.
	NowMs func(*fsm.View) int64
	// Propose commits a command in this term.
	Propose func(*fsmpb.Body) error

	// LeaseClockMs returns the lease clock as it would be after an entry proposed now.
	LeaseClockMs func() int64
	// RequestConfirmation asks a home node to confirm that its leases have ended. It may confirm less than requested.
	RequestConfirmation func(context.Context, *fsmpb.Confirmation) (*fsmpb.Confirmation, error)

	// Deliver makes one attempt to deliver a letter, which is a notification addressed to one receiver.
	Deliver func(context.Context, *fsm.View, *notices.Letter) notices.Attempt
	// MemberChanges lists the members that went silent or came back, unless the view already records that.
	MemberChanges func(*fsm.View) []*fsmpb.NodeSubject
	// ExpiringCertificates lists the members whose certificates need a reminder.
	ExpiringCertificates func(*fsm.View) []*fsmpb.CertificateSubject
}

// WhileLeading calls lead each time the node is elected, and cancels its context when the node
// loses leadership. One call ends before the next begins. It returns when ctx ends.
func WhileLeading(ctx context.Context, elected <-chan bool, lead func(context.Context)) {
	stop := func() {}
	defer func() { stop() }()
	for {
		select {
		case leads := <-elected:
			stop()
			stop = func() {}
			if leads {
				stop = startTerm(ctx, lead)
			}
		case <-ctx.Done():
			return
		}
	}
}

// startTerm runs lead in a goroutine. stop cancels its context and waits for it to return.
func startTerm(ctx context.Context, lead func(context.Context)) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	var running sync.WaitGroup
	running.Go(func() { lead(ctx) })
	return func() {
		cancel()
		running.Wait()
	}
}

// RetryDelay is the pause before a failed task is tried again.
const RetryDelay = 200 * time.Millisecond

// maxExpiryCheckInterval is the longest pause between two checks for expiry, in case a command has brought a
// deadline forward.
const maxExpiryCheckInterval = 200 * time.Millisecond

// ExpireWhenDue proposes an Expire command whenever a deadline in the state, such as a lease's end, has passed.
func ExpireWhenDue(ctx context.Context, leader Leader) {
	lastLoggedError := ""
	for pace.Sleep(ctx, timeUntilNextCheck(leader)) {
		view := leader.View()
		if due, ok := view.NextDue(); !ok || due > leader.NowMs(view) {
			continue
		}
		err := leader.Propose(&fsmpb.Body{Kind: &fsmpb.Body_Expire{Expire: &fsmpb.Expire{}}})
		if err == nil {
			lastLoggedError = ""
			continue
		}
		if err.Error() != lastLoggedError {
			lastLoggedError = err.Error()
			leader.Log.Warn("failed to commit expirations; will retry", "reason", err)
		}
		if !pace.Sleep(ctx, RetryDelay) {
			return
		}
	}
}

func timeUntilNextCheck(leader Leader) time.Duration {
	view := leader.View()
	due, ok := view.NextDue()
	if !ok {
		return pace.UntilBeat(maxExpiryCheckInterval)
	}
	left := time.Duration(due-leader.NowMs(view)) * time.Millisecond
	return max(0, min(pace.UntilBeat(maxExpiryCheckInterval), left))
}

const (
	// confirmInterval is how often the leader looks for ended leases that need a confirmation.
	confirmInterval = 100 * time.Millisecond
	// confirmRetryDelay is the pause after a home node has confirmed nothing.
	confirmRetryDelay = 500 * time.Millisecond
)

// ConfirmWhenDue asks the home nodes of leases that have ended to confirm the end, and proposes an Expire command
// with each answer (rule S3). A lease's home node may have extended it during a network partition, so the seat
// stays taken until then. An isolated home node doesn't delay the others.
func ConfirmWhenDue(ctx context.Context, leader Leader) {
	var inProgress sync.Map
	var running sync.WaitGroup
	defer running.Wait()
	for pace.SleepUntilBeat(ctx, confirmInterval) {
		// Read the time before the view. If a restore sets the clock back in between, the view holds the restored
		// leases, which have no home nodes, so the outdated time is not used.
		now := leader.LeaseClockMs()
		view := leader.View()
		for _, node := range view.DueHomeNodes(now) {
			if _, busy := inProgress.LoadOrStore(node, true); busy {
				continue
			}
			running.Go(func() {
				defer inProgress.Delete(node)
				request := &fsmpb.Confirmation{Node: node, EndedMs: now, Index: view.Index()}
				if !confirmEndedLeases(ctx, leader, request) {
					pace.Sleep(ctx, confirmRetryDelay)
				}
			})
		}
	}
}

// confirmEndedLeases asks one home node, and reports whether a confirmation with any effect was committed.
func confirmEndedLeases(ctx context.Context, leader Leader, request *fsmpb.Confirmation) bool {
	confirmed, err := leader.RequestConfirmation(ctx, request)
	if err != nil {
		leader.Log.Debug("a home node has not confirmed that its leases have expired",
			"anchor", request.Node, "reason", err)
	}
	if err != nil || confirmed.GetNode() != request.Node || !leader.View().ConfirmationHasEffect(confirmed) {
		confirmed = nil
	}
	// An Expire command without a confirmation only advances the lease clock. That is still worthwhile if one of the
	// node's leases passes its end as a result, because readers then see that it is in the partition grace period.
	if confirmed == nil && !leader.View().HomeNodeLeaseExpires(request.Node, request.EndedMs) {
		return false
	}
	err = leader.Propose(&fsmpb.Body{Kind: &fsmpb.Body_Expire{Expire: &fsmpb.Expire{Confirmed: confirmed}}})
	return err == nil && confirmed != nil
}

const (
	// deliveryInterval is how often the leader checks for new notifications and due deliveries.
	deliveryInterval = 200 * time.Millisecond
	// scanInterval is how often the leader looks for changes and dates that need a notification.
	scanInterval = time.Second
	// notificationRetryDelay is the pause after notifications couldn't be proposed, for example because a voter
	// doesn't support them yet.
	notificationRetryDelay = 5 * time.Second
	// maxDeliveries limits concurrent deliveries. Each goes to a different receiver.
	maxDeliveries = 16
)

// dispatcher delivers notifications ("notices" in package fsm) during one term. The next leader repeats only the
// attempts that the state has not recorded.
type dispatcher struct {
	Leader
	// scan remembers what has been checked, and what is due when.
	scan     fsm.NoticeScan
	lastScan time.Time

	running sync.WaitGroup
	// receiverIdle is signalled when a receiver is ready for its next notification.
	receiverIdle chan struct{}
	mu           sync.Mutex
	// inProgress holds the receivers with a delivery in progress. Each gets one attempt at a time, which keeps its
	// notifications in order.
	inProgress map[string]*notices.Letter
}

// DeliverNotifications creates and delivers notifications until ctx ends.
func DeliverNotifications(ctx context.Context, leader Leader) {
	d := &dispatcher{Leader: leader, inProgress: map[string]*notices.Letter{}, receiverIdle: make(chan struct{}, 1)}
	defer d.running.Wait()
	failing := false
	for d.waitForWork(ctx) {
		err := d.createNotifications()
		if err != nil && !failing {
			leader.Log.Warn("can't deliver notifications yet; will retry", "reason", err)
		}
		failing = err != nil
		if failing {
			pace.Sleep(ctx, notificationRetryDelay)
			continue
		}
		d.startDeliveries(ctx)
	}
}

// waitForWork waits until there may be work to do. It returns false if ctx ends first.
func (d *dispatcher) waitForWork(ctx context.Context) bool {
	select {
	case <-time.After(pace.UntilBeat(deliveryInterval)):
	case <-d.receiverIdle:
	case <-ctx.Done():
	}
	return ctx.Err() == nil
}

// createNotifications proposes a command that creates any new notifications and queues their deliveries.
func (d *dispatcher) createNotifications() error {
	view := d.View()
	var command *fsmpb.PostNotices
	if now := time.Now(); now.Sub(d.lastScan) >= scanInterval {
		d.lastScan = now
		command = d.scanForSubjects(view)
	}
	if command == nil {
		if !view.HasUnpostedNotices() {
			return nil
		}
		// The state already has notifications whose deliveries aren't queued yet. An empty command queues them.
		command = new(fsmpb.PostNotices)
	}
	return d.Propose(&fsmpb.Body{Kind: &fsmpb.Body_PostNotices{PostNotices: command}})
}

// scanForSubjects returns what in the state or among the members needs a notification, or nil.
func (d *dispatcher) scanForSubjects(view *fsm.View) *fsmpb.PostNotices {
	command := d.scan.Next(view, d.NowMs(view))
	nodes := d.MemberChanges(view)
	certificates := d.ExpiringCertificates(view)
	if len(nodes) == 0 && len(certificates) == 0 {
		return command
	}
	if command == nil {
		command = new(fsmpb.PostNotices)
	}
	command.Nodes = nodes
	command.Certificates = certificates
	return command
}

// startDeliveries starts the due deliveries, each in its own goroutine.
func (d *dispatcher) startDeliveries(ctx context.Context) {
	d.mu.Lock()
	defer d.mu.Unlock()
	// Take the view while holding the lock. Otherwise a delivery could finish and leave inProgress in between. The
	// view would still show that delivery as due, and it would be sent twice.
	view := d.View()
	inProgress := slices.Collect(maps.Values(d.inProgress))
	for _, letter := range view.DueLetters(d.NowMs(view), maxDeliveries, inProgress...) {
		receiver := letter.Receiver()
		d.inProgress[receiver] = letter
		d.running.Go(func() {
			d.attemptDelivery(ctx, view, letter)
			d.mu.Lock()
			defer d.mu.Unlock()
			delete(d.inProgress, receiver)
			select {
			case d.receiverIdle <- struct{}{}:
			default: // A signal is already pending.
			}
		})
	}
}

// attemptDelivery tries one delivery and records the result in the state. If recording fails, the delivery is
// repeated, so a notification arrives at least once.
func (d *dispatcher) attemptDelivery(ctx context.Context, view *fsm.View, letter *notices.Letter) {
	result := d.Deliver(ctx, view, letter)
	if ctx.Err() != nil {
		// The term ended, which is not the receiver's fault. The next leader repeats the attempt.
		return
	}
	// gofail: var beforeDeliveryIsNoted struct{}
	if !result.Delivered {
		d.Log.Warn("failed to deliver a notification",
			"delivery", letter.ID, "to", loggedReceiver(letter), "attempt", letter.Attempts+1,
			"hopeless", result.FailedPermanently, "reason", mailAddresses().ReplaceAllString(result.Reason, "*@"))
	}
	// A test notification gets one attempt, so that the next test needn't wait for its retries.
	if letter.IsTest && !result.Delivered {
		result.FailedPermanently = true
	}
	if err := d.Propose(result.Command(letter.ID)); err != nil {
		d.Log.Warn("failed to record a delivery; the notification will be sent again",
			"delivery", letter.ID, "to", loggedReceiver(letter), "reason", err)
	}
}

// mailAddresses matches the local part of e-mail addresses. They are masked in the log, because erasing a person
// can't remove them from there.
var mailAddresses = lazy.Regexp(`[^\s<]+@`)

func loggedReceiver(letter *notices.Letter) string {
	return mailAddresses().ReplaceAllString(letter.Receiver(), "*@")
}
