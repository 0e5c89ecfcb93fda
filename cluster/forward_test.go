package cluster_test

import (
	"context"
	"fmt"
	"testing"

	"github.com/oklog/ulid/v2"

	"github.com/licet/licet/cluster"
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
	propose := func() { _, _ = proposeInstance(context.Background(), old, ulid.Make().String()) }
	go propose()
	eventually(t, "the first write takes the leader's only slot", func() error {
		if old.node.Status().LastIndex == before {
			return fmt.Errorf("the log ends at %d", before)
		}
		return nil
	})
	go propose()
	waiting(t, old, 1)
	answered := make(chan error, 1)
	go func() {
		o, err := proposeInstance(context.Background(), follower, "lyon")
		if err == nil && o != "" {
			err = fmt.Errorf("refused: %s", o)
		}
		answered <- err
	}()
	waiting(t, old, 2)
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
