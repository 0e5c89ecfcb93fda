package core

import (
	"errors"
	"testing"

	"github.com/hashicorp/raft"
)

// future answers with what is sent to it.
type future chan error

func (f future) Error() error { return <-f }

func TestAwaitEndsWithTheNode(t *testing.T) {
	stopped := make(chan struct{})
	c, f := &Core{Stopped: stopped}, make(future, 1)
	defer close(f)
	f <- raft.ErrNotLeader
	if err := c.AwaitFuture(f); !errors.Is(err, raft.ErrNotLeader) {
		t.Errorf("an answered future came to %v", err)
	}
	close(stopped)
	if err := c.AwaitFuture(f); !errors.Is(err, raft.ErrRaftShutdown) {
		t.Errorf("a forgotten future came to %v", err)
	}
}
