package cluster

import (
	"context"
	"maps"
	"regexp"
	"slices"
	"sync"
	"time"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
)

const (
	// noticeTick is how late a notice or the end of a pause is noticed at most.
	noticeTick = 200 * time.Millisecond
	// searchEvery is how often the leader looks for what is to be told, part by part.
	searchEvery = time.Second
	// noticeRetry is the pause after notices could not be written, such as while a voter does not know them.
	noticeRetry = 5 * time.Second
	// maxUnderWay is how many deliveries are made at a time, each to another receiver.
	maxUnderWay = 16
	// lostAfter is how long a member must be silent to be told of.
	lostAfter = 5 * time.Minute
)

// postman takes notices to people during one term. What is to be delivered, and when, is in the state; so another leader goes on where this one
// stopped, and repeats only what nobody noted.
type postman struct {
	node   *Node
	term   uint64
	search fsm.Search
	// searched is when it looked last for what is to be told.
	searched time.Time

	running sync.WaitGroup
	// free is told that a receiver may have its next notice.
	free chan struct{}
	mu   sync.Mutex
	// underWay are the receivers to whom something is being delivered: one attempt at a time each, so that the order is kept.
	underWay map[string]bool
}

// deliverNotices has notices written and delivered until ctx ends. It proposes nothing while there is nothing to tell (rule D4).
func (n *Node) deliverNotices(ctx context.Context, term uint64) {
	if n.options.Deliver == nil {
		return
	}
	p := &postman{node: n, term: term, underWay: make(map[string]bool), free: make(chan struct{}, 1)}
	defer p.running.Wait()
	behind := false
	for p.rest(ctx) {
		fault := p.post()
		if fault != nil && !behind {
			n.log.Warn("notices can't be delivered yet", "reason", fault)
		}
		if behind = fault != nil; behind {
			pause(ctx, noticeRetry)
			continue
		}
		p.send(ctx)
	}
}

// rest waits until there may be something to do, or returns false if ctx ends first.
func (p *postman) rest(ctx context.Context) bool {
	timer := time.NewTimer(noticeTick)
	defer timer.Stop()
	select {
	case <-timer.C:
	case <-p.free:
	case <-ctx.Done():
	}
	return ctx.Err() == nil
}

// post has the state write what is to be told, and make deliveries of new notices.
func (p *postman) post() *Error {
	view := p.node.replica.view.Load()
	var found *fsmpb.PostNotices
	if now := time.Now(); now.Sub(p.searched) >= searchEvery {
		p.searched = now
		found = p.look(view)
	}
	if found == nil && !view.Unposted() {
		return nil
	}
	if found == nil {
		found = new(fsmpb.PostNotices)
	}
	_, fault := p.node.proposeOwn(p.term, &fsmpb.Body{Kind: &fsmpb.Body_PostNotices{PostNotices: found}})
	return fault
}

// look finds what is to be told of the state, and of the members. It is nil if that is nothing.
func (p *postman) look(view *fsm.View) *fsmpb.PostNotices {
	found := p.search.Next(view, p.node.nowMs(view))
	if nodes := p.node.lostOrBack(view); len(nodes) > 0 {
		if found == nil {
			found = new(fsmpb.PostNotices)
		}
		found.Nodes = nodes
	}
	return found
}

// lostOrBack names the members that have become silent since somebody was told, and those that are not any more, or are no members. Who seems silent is
// asked once more: a leader whose machine was stopped for a while finds everybody silent.
func (n *Node) lostOrBack(view *fsm.View) (list []*fsmpb.NodeSubject) {
	told := make(map[string]bool)
	for _, id := range view.LostNodes() {
		told[id] = true
	}
	for _, m := range n.members() {
		id := string(m.ID)
		if id == n.options.ID {
			continue
		}
		heard, silent := n.pilot.said(m.ID)
		switch known := told[id]; {
		case silent >= lostAfter && !known && !n.answersAs(string(m.Address), id):
			list = append(list, &fsmpb.NodeSubject{Node: id, LostMs: n.nowMs(view) - silent.Milliseconds()})
		case silent < lostAfter && known && heard != nil:
			continue
		}
		delete(told, id)
	}
	for _, id := range slices.Sorted(maps.Keys(told)) {
		list = append(list, &fsmpb.NodeSubject{Node: id})
	}
	return list
}

// send makes the deliveries that are due, each beside the others.
func (p *postman) send(ctx context.Context) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(p.underWay) == maxUnderWay {
		return
	}
	// An attempt is noted in the state before its receiver is free: what was read earlier might have it repeated.
	view := p.node.replica.view.Load()
	// Those under way are due still.
	for _, l := range view.Due(p.node.nowMs(view), maxUnderWay+len(p.underWay)) {
		to := l.Receiver()
		if p.underWay[to] || len(p.underWay) == maxUnderWay {
			continue
		}
		p.underWay[to] = true
		p.running.Go(func() {
			p.attempt(ctx, view, l)
			p.mu.Lock()
			defer p.mu.Unlock()
			delete(p.underWay, to)
			select {
			case p.free <- struct{}{}:
			default: // It is told already.
			}
		})
	}
}

// attempt makes one delivery and has the state note what came of it. Where that fails, the delivery is made again: at least once.
func (p *postman) attempt(ctx context.Context, view *fsm.View, l *fsm.Letter) {
	done := p.node.options.Deliver(ctx, l, p.node.heldSigningKey(view))
	if ctx.Err() != nil {
		// The end of the term is no fault of the receiver's; the next leader makes the attempt again.
		return
	}
	// gofail: var beforeDeliveryIsNoted struct{}
	if !done.Delivered {
		p.node.log.Warn("a notice was not delivered", "delivery", l.ID, "to", loggedReceiver(l), "attempt", l.Attempts+1, "hopeless", done.Hopeless, "reason", mailAddresses.ReplaceAllString(done.Reason, "*@"))
	}
	_, fault := p.node.proposeOwn(p.term, done.Note(l.ID))
	if fault != nil && fault.code == Unsupported {
		// A voter that is not upgraded yet knows nothing of what receivers ask for. That is no reason to ask them again at once.
		done.PauseMs, done.Gone = 0, ""
		_, fault = p.node.proposeOwn(p.term, done.Note(l.ID))
	}
	if fault != nil {
		p.node.log.Warn("a delivery could not be noted, and will be repeated", "delivery", l.ID, "to", loggedReceiver(l), "reason", fault)
	}
}

// mailAddresses finds what names people in a mail server's answer. Logs are out of licet's reach, so they get no names.
var mailAddresses = regexp.MustCompile(`[^\s<]+@`)

func loggedReceiver(l *fsm.Letter) string { return mailAddresses.ReplaceAllString(l.Receiver(), "*@") }
