package cluster_test

import (
	"errors"
	"fmt"
	"sync"
	"testing"

	"github.com/hashicorp/raft"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
)

// At a shutdown, Raft applies an entry that is committed and still queued, or forgets it, by lot. The node must
// stop either way, so the test tries several times.
func TestStopDoesNotWaitForForgottenEntries(t *testing.T) {
	t.Parallel()
	s := startAll(t, 1)[0]
	for round := range 5 {
		n, release := s.node, s.node.Hold()
		release = sync.OnceFunc(release)
		t.Cleanup(release)
		commit := func(send func()) {
			before := n.Raft().CommitIndex()
			go send()
			eventually(t, "the entry is committed", func() error {
				if n.Raft().CommitIndex() == before {
					return errors.New("it is not")
				}
				return nil
			})
		}
		// The held replica doesn't finish the empty entry, so the command's stays in Raft's queue.
		empty, err := fsm.EncodeEntry(&fsmpb.Entry{Term: n.Raft().CurrentTerm()})
		c, unfit := fsm.NewCommand("operator", fmt.Sprint("r", round), createInstance("i", 1))
		if err := errors.Join(err, unfit); err != nil {
			t.Fatal(err)
		}
		commit(func() { n.Raft().Apply(empty, 0) })
		commit(func() { _, _ = n.Propose(t.Context(), c) })
		stopped := make(chan error)
		go func() { stopped <- n.Stop(t.Context()) }()
		eventually(t, "Raft shuts down", func() error {
			if state := n.Raft().State(); state != raft.Shutdown {
				return fmt.Errorf("it is %s", state)
			}
			return nil
		})
		release()
		if err := <-stopped; err != nil {
			t.Fatal(err)
		}
		s.start()
		s.ready()
	}
}
