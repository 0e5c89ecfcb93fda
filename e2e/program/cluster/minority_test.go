package cluster

import (
	"fmt"
	"net/http"
	"testing"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	. "github.com/licet/licet/e2e/harness"
)

// TestMinority: of three nodes two are gone. The third tells what it has and how
// old that is, refuses the rest quickly, and takes up its work when they are back.
func TestMinority(t *testing.T) {
	t.Parallel()
	c := StartCluster(t, Setup{})
	c.PutContract("load", 10)
	a, err := c.Client.CreateInstance(t.Context(), "load", "one", apiv1.Quantities{"primary": 3})
	if err != nil {
		t.Fatal(err)
	}
	left := c.Follower()
	before := c.Settled()
	var gone []*Node
	for _, n := range c.Nodes {
		if n != left {
			gone = append(gone, n)
		}
	}
	c.Kill(gone...)
	Eventually(t, "the node says that it is not ready, and why", func() error {
		r := MustAsk(t, "GET", left.URL()+"/readyz", "")
		if r.Status != http.StatusServiceUnavailable || r.Took > time.Second ||
			!Contains(r.Body, "It can reach 1 of 3 voting nodes, and a quorum of 2 is needed") {
			return fmt.Errorf("/readyz answers %s", r)
		}
		return nil
	})
	if r := MustAsk(t, "GET", left.URL()+"/healthz", ""); r.Status != http.StatusOK {
		t.Errorf("/healthz answers %s", r)
	}
	stale, err := left.Client.Instance(t.Context(), a.Value.Serial, client.Stale())
	switch {
	case err != nil:
		t.Fatalf("stale read: %v", err)
	case stale.Value.Areas["primary"].Allocation != 3:
		t.Errorf("the stale read has %v", stale.Value.Areas)
	case stale.Age <= 0:
		t.Errorf("the age of a stale read without a leader is %s", stale.Age)
	}
	// Once it has waited longer than an election takes, it lets nobody else wait.
	for what, request := range map[string][3]string{
		"a linearizable read": {"GET", fmt.Sprintf("/v1/instances/%d", a.Value.Serial), ""},
		"a write":             {"POST", "/v1/instances", `{"contract": "load", "name": "two", "allocation": {"primary": 1}}`},
	} {
		Eventually(t, what+" is refused within 1 s", func() error {
			if r := MustAsk(t, request[0], left.URL()+request[1], request[2]); r.Code() != apiv1.CodeNoLeader ||
				r.Took > time.Second {
				return fmt.Errorf("after %s it was answered %s", r.Took, r)
			}
			return nil
		})
	}
	younger, err := left.Client.Instance(t.Context(), a.Value.Serial, client.Stale())
	if err != nil || younger.Age <= stale.Age {
		t.Errorf("a later stale read says %s, an earlier one %s (%v)", younger.Age, stale.Age, err)
	}
	if s := left.MustStatus(); s.State.Digest != before.Digest || s.Ready {
		t.Errorf("the status says ready %v, digest %s instead of %s", s.Ready, s.State.Digest, before.Digest)
	}
	for _, n := range gone {
		n.Start()
	}
	c.WaitReady()
	if n := len(c.Instances("load")); n != 1 {
		t.Errorf("%d instances afterwards: a refused write was done", n)
	}
	c.Settled()
}
