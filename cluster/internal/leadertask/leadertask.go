// Package leadertask has the work that a leader does by itself during its term.
//
// A task reads the state, and proposes a command when something is due. Otherwise it proposes nothing (rule
// D4). Tasks keep their progress in the state, so the next leader carries on where this one stopped. The node
// starts them once it is ready to serve as the leader, and cancels their context when the term ends.
package leadertask

import (
	"context"

	"github.com/hashicorp/go-hclog"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
)

// Leader gives a task access to the leading node.
type Leader struct {
	Log  hclog.Logger
	View func() *fsm.View
	// NowMs returns the time that the state would have after an entry proposed now.
	NowMs func(*fsm.View) int64
	// Propose commits a command in this term. It returns errors.ErrUnsupported if a voter doesn't
	// know the command yet.
	Propose func(*fsmpb.Body) error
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
	done := make(chan struct{})
	go func() {
		defer close(done)
		lead(ctx)
	}()
	return func() {
		cancel()
		<-done
	}
}
