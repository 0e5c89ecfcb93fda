package duty

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/notices"
	"github.com/licet/licet/internal/system/lazy"
	"github.com/licet/licet/internal/system/pace"
)

const (
	// noticeTick is how often the leader checks for new notices and due deliveries.
	noticeTick = 200 * time.Millisecond
	// searchEvery is how often the leader scans the next part of the state for conditions that need
	// a notice.
	searchEvery = time.Second
	// noticeRetry is the pause after notices couldn't be proposed, for example because a voter
	// doesn't support them yet.
	noticeRetry = 5 * time.Second
	// maxUnderWay limits concurrent deliveries. Each goes to a different receiver.
	maxUnderWay = 16
)

// Post holds the callbacks that DeliverNotices needs besides the leader.
type Post struct {
	// Deliver makes one attempt to deliver a letter from a view.
	Deliver func(context.Context, *fsm.View, *notices.Letter) notices.Attempt
	// LostOrBack lists the members that went silent or came back, unless the view already records
	// that.
	LostOrBack func(*fsm.View) []*fsmpb.NodeSubject
	// Certificates lists the members whose certificates need a reminder.
	Certificates func(*fsm.View) []*fsmpb.CertificateSubject
}

// dispatcher delivers notices during one term. The state records which deliveries are due, so the
// next leader continues where this one stopped. It repeats only the attempts that were not
// recorded.
type dispatcher struct {
	Post
	leader Leader
	search fsm.NoticeScan
	// searched is the time of the last scan for new notices.
	searched time.Time

	running sync.WaitGroup
	// free is signalled when a receiver is ready for its next notice.
	free chan struct{}
	mu   sync.Mutex
	// underWay holds the receivers with a delivery in progress. Each gets one attempt at a time,
	// which keeps its notices in order.
	underWay map[string]*notices.Letter
}

// DeliverNotices creates and delivers notices until ctx ends. It proposes nothing while there is
// nothing to report (rule D4).
func DeliverNotices(ctx context.Context, leader Leader, post Post) {
	p := &dispatcher{Post: post, leader: leader, underWay: make(map[string]*notices.Letter), free: make(chan struct{}, 1)}
	defer p.running.Wait()
	behind := false
	for p.rest(ctx) {
		fault := p.post()
		if fault != nil && !behind {
			leader.Log.Warn("can't deliver notifications yet; will retry", "reason", fault)
		}
		behind = fault != nil
		if behind {
			pace.Sleep(ctx, noticeRetry)
			continue
		}
		p.send(ctx)
	}
}

// rest waits until there may be work to do. It returns false if ctx ends first.
func (p *dispatcher) rest(ctx context.Context) bool {
	timer := time.NewTimer(pace.UntilBeat(noticeTick))
	defer timer.Stop()
	select {
	case <-timer.C:
	case <-p.free:
	case <-ctx.Done():
	}
	return ctx.Err() == nil
}

// post proposes a command that creates any new notices and queues their deliveries.
func (p *dispatcher) post() error {
	view := p.leader.View()
	var found *fsmpb.PostNotices
	if now := time.Now(); now.Sub(p.searched) >= searchEvery {
		p.searched = now
		found = p.look(view)
	}
	if found == nil && !view.HasUnpostedNotices() {
		return nil
	}
	if found == nil {
		found = new(fsmpb.PostNotices)
	}
	return p.leader.Propose(&fsmpb.Body{Kind: &fsmpb.Body_PostNotices{PostNotices: found}})
}

// look checks the state and the members for anything that needs a notice. It returns nil if there
// is nothing.
func (p *dispatcher) look(view *fsm.View) *fsmpb.PostNotices {
	found := p.search.Next(view, p.leader.NowMs(view))
	if nodes, ending := p.LostOrBack(view), p.Certificates(view); len(nodes)+len(ending) > 0 {
		if found == nil {
			found = new(fsmpb.PostNotices)
		}
		found.Nodes = nodes
		found.Certificates = ending
	}
	return found
}

// send starts the due deliveries, each in its own goroutine.
func (p *dispatcher) send(ctx context.Context) {
	p.mu.Lock()
	defer p.mu.Unlock()
	// Take the view while holding the lock. An attempt is recorded before its receiver is released,
	// so an older view could repeat it.
	view := p.leader.View()
	for _, l := range view.DueLetters(p.leader.NowMs(view), maxUnderWay, slices.Collect(maps.Values(p.underWay))...) {
		to := l.Receiver()
		p.underWay[to] = l
		p.running.Go(func() {
			p.attempt(ctx, view, l)
			p.mu.Lock()
			defer p.mu.Unlock()
			delete(p.underWay, to)
			select {
			case p.free <- struct{}{}:
			default: // A signal is already pending.
			}
		})
	}
}

// attempt tries one delivery and records the result in the state. If recording fails, the delivery
// is repeated, so a notice arrives at least once.
func (p *dispatcher) attempt(ctx context.Context, view *fsm.View, l *notices.Letter) {
	done := p.Deliver(ctx, view, l)
	if ctx.Err() != nil {
		// The term ended, which is not the receiver's fault. The next leader repeats the attempt.
		return
	}
	// gofail: var beforeDeliveryIsNoted struct{}
	if !done.Delivered {
		p.leader.Log.Warn("failed to deliver a notification",
			"delivery", l.ID, "to", loggedReceiver(l), "attempt", l.Attempts+1, "hopeless", done.Hopeless, "reason",
			mailAddresses().ReplaceAllString(done.Reason, "*@"))
	}
	// A test gets one attempt, so that the next test needn't wait for its retries.
	done.Hopeless = done.Hopeless || l.Test && !done.Delivered
	fault := p.leader.Propose(done.Command(l.ID))
	if errors.Is(fault, errors.ErrUnsupported) {
		// An older voter doesn't know these fields. Record the attempt without them, so that it
		// isn't repeated at once.
		done.PauseMs = 0
		done.Gone = ""
		fault = p.leader.Propose(done.Command(l.ID))
	}
	if fault != nil {
		p.leader.Log.Warn("failed to record a delivery; the notification will be sent again",
			"delivery", l.ID, "to", loggedReceiver(l), "reason", fault)
	}
}

// mailAddresses matches the local part of e-mail addresses. They are masked in the log, because
// forgetting a person can't remove them from there.
var mailAddresses = lazy.Regexp(`[^\s<]+@`)

func loggedReceiver(l *notices.Letter) string {
	return mailAddresses().ReplaceAllString(l.Receiver(), "*@")
}
