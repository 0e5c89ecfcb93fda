package core

import "github.com/hashicorp/raft"

// AwaitFuture returns a future's error, or raft.ErrRaftShutdown if the node stops first. When Raft shuts down, it never
// answers the futures that are still in its queues, and the stop would wait for their callers in vain.
func (c *Core) AwaitFuture(future raft.Future) error {
	done := make(chan error, 1)
	go func() { done <- future.Error() }()
	select {
	case err := <-done:
		return err
	case <-c.Stopped:
		return raft.ErrRaftShutdown
	}
}
