package cluster_test

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/oklog/ulid/v2"

	"github.com/licet/licet/cluster"
	"github.com/licet/licet/cluster/internal/raftnet"
	"github.com/licet/licet/e2e/sim/network"
	"github.com/licet/licet/fsm"
)

// E1: a write that was forwarded to an unresponsive leader is resent to the next one.
func TestForwardedWriteOutlivesALeaderThatHangs(t *testing.T) {
	t.Parallel()
	list := startAll(t, 3)
	list[0].propose(putContract(t, 30))
	old := leaderOf(t, list)
	follower := list[0]
	if follower == old {
		follower = list[1]
	}
	t.Cleanup(old.node.Hold())
	before := old.node.Status().LastIndex
	// A write goes into the log, or waits for the one before it, depending on the measured round trips.
	hasReceived := func(writes int) {
		eventually(t, "the leader has received the write", func() error {
			status := old.node.Status()
			if got := int(status.LastIndex-before) + status.QueuedWrites; got < writes {
				return fmt.Errorf("it has %d of %d", got, writes)
			}
			return nil
		})
	}
	go func() { _, _ = proposeInstance(context.Background(), old, ulid.Make().String()) }()
	hasReceived(1)
	answered := make(chan error, 1)
	go func() {
		o, err := proposeInstance(context.Background(), follower, "lyon")
		if err == nil && o != "" {
			err = fmt.Errorf("refused: %s", o)
		}
		answered <- err
	}()
	hasReceived(2)
	if err := old.node.TransferLeadership(t.Context(), follower.options.ID, byOperator); err != nil {
		t.Fatal(err)
	}
	if err := <-answered; err != nil {
		t.Errorf("a write whose leader hangs while another one leads: %v (%s)", err, codeOf(err))
	}
}

// E2: the leader may have applied a write that was sent to it, so the follower must not claim that nothing was done.
func TestForwardedWriteWithoutAResponseIsUnknown(t *testing.T) {
	virtually(t, func(t *testing.T) {
		list := startAll(t, 3)
		follower := followers(t, list)[0]
		follower.propose(putContract(t, 30))
		responses := network.Link{From: leaderOf(t, list).listen, To: follower.listen}
		networkOf(t).SetBlocked(true, responses)
		defer networkOf(t).SetBlocked(false, responses)
		if _, err := proposeInstance(t.Context(), follower, "lyon"); codeOf(err) != cluster.OutcomeUnknown {
			t.Errorf("the write ends with %s (%v), want outcome_unknown", codeOf(err), err)
		}
	})
}

// A follower needs its own write in its state to sign the response.
func TestFollowerAppliesItsWriteWithoutWaitingForTheLeader(t *testing.T) {
	virtually(t, func(t *testing.T) {
		list := startAll(t, 5) // with three voters, the follower would commit the write itself
		follower := followers(t, list)[0]
		follower.propose(putContract(t, 30))
		for i := range 10 {
			index := follower.propose(createInstance(fmt.Sprint("app", i), 1)).Index
			began := time.Now()
			_, _, err := follower.node.Read(t.Context(), cluster.Consistency{Stale: true, MinIndex: index})
			if waited := time.Since(began); err != nil || waited > raftnet.CommitTimeout/2 {
				t.Fatalf("write %d is in the follower's state after %s of virtual time: %v", i, waited, err)
			}
		}
	})
}

func proposeInstance(ctx context.Context, s *site, name string) (refusal string, err error) {
	c, err := fsm.NewCommand("operator", ulid.Make().String(), createInstance(name, 1))
	if err != nil {
		return "", err
	}
	o, err := s.node.Propose(ctx, c)
	return o.GetRefusal().GetCode(), err
}

// waiting blocks until n writes are queued on a node.
func waiting(t *testing.T, s *site, n int) {
	t.Helper()
	eventually(t, fmt.Sprintf("%d writes wait", n), func() error {
		if got := s.node.Status().QueuedWrites; got != n {
			return fmt.Errorf("%d wait", got)
		}
		return nil
	})
}
