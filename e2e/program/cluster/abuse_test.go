package cluster

import (
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	. "github.com/licet/licet/e2e/harness"
)

// TestReplayedFrames: the bytes of a node's own connection open none a second time.
func TestReplayedFrames(t *testing.T) {
	t.Parallel()
	c := StartCluster(t, Setup{})
	c.PutContract("load", 30)
	before := c.Contents()
	for _, protocol := range []string{"h2", "licet-raft/1"} {
		if err := send(Loopback(c.Nodes[1].Port), c.RecordNode(protocol)); err != nil {
			t.Errorf("replaying a recorded %s connection: %v", protocol, err)
		}
	}
	if after := c.Contents(); after != before {
		t.Errorf("the state has changed to\n%s\nfrom\n%s", after, before)
	}
}

// TestStolenSecrets (K4, K6): a handle is a secret like a token, good for whoever also has a token that reaches the
// lease; a borrow token ends its lease once, for a token of its pool and user.
func TestStolenSecrets(t *testing.T) {
	t.Parallel()
	c := SeatsCluster(t)
	desk := c.As(c.ClientToken("desk", apiv1.TokenCreation{Pools: []string{"desk"}, User: "ann"}))
	same := c.As(c.ClientToken("same", apiv1.TokenCreation{Pools: []string{"desk"}}))
	other := c.As(c.ClientToken("other", apiv1.TokenCreation{Pools: []string{"desk"}, User: "eve"}))
	elsewhere := c.As(c.ClientToken("elsewhere", apiv1.TokenCreation{Pools: []string{"busy"}}))
	ctx := t.Context()
	a, err := desk.Checkout(ctx, apiv1.Checkout{Pool: "desk", Product: "cad", User: "ann", Client: "ws"})
	if err != nil {
		t.Fatal(err)
	}
	lease := a.Value.Lease
	for name, thief := range map[string]*client.Client{
		"another user's token": other, "another pool's token": elsewhere,
	} {
		if _, err := thief.Renew(ctx, lease.ID, lease.Handle, 0); client.CodeOf(err) != apiv1.CodeForbidden {
			t.Errorf("%s renews with a stolen handle: %v", name, err)
		}
		if _, err := thief.Return(ctx, lease.ID, lease.Handle); client.CodeOf(err) != apiv1.CodeForbidden {
			t.Errorf("%s returns with a stolen handle: %v", name, err)
		}
	}
	if _, err := same.Renew(ctx, lease.ID, lease.Handle+"x", 0); client.CodeOf(err) != apiv1.CodeNotHolder {
		t.Errorf("a wrong handle: %v", err)
	}
	if _, err := same.Renew(ctx, lease.ID, lease.Handle, 0); err != nil {
		t.Errorf("the handle with another token that reaches the lease: %v", err)
	}
	b, err := desk.Checkout(ctx, apiv1.Checkout{Pool: "desk", Product: "cad", User: "ann", Client: "ws", BorrowDays: 1})
	if err != nil {
		t.Fatal(err)
	}
	for name, thief := range map[string]*client.Client{
		"another user's token": other, "another pool's token": elsewhere,
	} {
		if _, err := thief.ReturnBorrow(ctx, b.Value.Lease.Token); client.CodeOf(err) != apiv1.CodeForbidden {
			t.Errorf("%s returns a borrow: %v", name, err)
		}
	}
	for _, already := range []bool{false, true} {
		back, err := desk.ReturnBorrow(ctx, b.Value.Lease.Token)
		if err != nil || back.Value.Already != already {
			t.Errorf("returned: %+v, %v, already %v", back, err, already)
		}
	}
	if left := c.Open("desk"); len(left.Leases) != 1 {
		t.Errorf("left: %s", left)
	}
}

// TestLimitsOfAClient: the lease too many is refused whichever node is asked, also after the leader is gone; what is
// returned makes room.
func TestLimitsOfAClient(t *testing.T) {
	t.Parallel()
	c := SeatsCluster(t)
	two := uint64(2)
	limited := c.As(c.ClientToken("limited", apiv1.TokenCreation{Pools: []string{"desk"}, MaxLeases: &two}))
	take := func(user string) (*apiv1.Lease, error) {
		a, err := limited.Checkout(t.Context(), apiv1.Checkout{Pool: "desk", Product: "cad", User: user, Client: "ws"})
		if err != nil {
			return nil, err
		}
		return a.Value.Lease, nil
	}
	var all sync.WaitGroup
	var granted, refused atomic.Int64
	var one atomic.Pointer[apiv1.Lease]
	for i := range 6 {
		all.Go(func() {
			switch x, err := take(fmt.Sprint("user-", i)); {
			case err == nil:
				granted.Add(1)
				one.Store(x)
			case client.CodeOf(err) == apiv1.CodeClientLimitReached:
				refused.Add(1)
			default:
				t.Error(err)
			}
		})
	}
	all.Wait()
	if granted.Load() != 2 || refused.Load() != 4 {
		t.Fatalf("%d granted, %d refused", granted.Load(), refused.Load())
	}
	leader := c.Leader()
	leader.Kill()
	_, err := take("again")
	if client.CodeOf(err) != apiv1.CodeClientLimitReached || !strings.Contains(err.Error(), "on leases (2 of 2)") {
		t.Errorf("after the leader's death: %v", err)
	}
	if _, err := limited.Return(t.Context(), one.Load().ID, one.Load().Handle); err != nil {
		t.Error(err)
	}
	if _, err := take("again"); err != nil {
		t.Errorf("after one was returned: %v", err)
	}
	leader.Start()
	c.WaitReady(leader)
	if self, err := limited.Principal(t.Context()); err != nil || self.Value.Token.Leases != 2 ||
		self.Value.Token.MaxLeases != 2 {
		t.Errorf("Principal = %+v, %v; want a token with 2 of 2 leases", self, err)
	}
	c.Settled()
}
