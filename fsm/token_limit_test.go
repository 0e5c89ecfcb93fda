package fsm

import (
	"fmt"
	"testing"

	"github.com/licet/licet/fsm/fsmpb"
)

// limitRun has commands of several actors decided on one pool.
type limitRun struct {
	t tb
	s *State
	n int
}

func newLimitRun(t tb) *limitRun {
	m := newModelRun(t, &seatWorkload, 30, map[string]string{})
	return &limitRun{t: t, s: m.s}
}

func (r *limitRun) as(actor string, body *fsmpb.Body) *fsmpb.Outcome {
	r.n++
	c, err := NewCommand(actor, fmt.Sprint("limit", r.n), body)
	if err != nil {
		r.t.Fatal(err)
	}
	return r.s.Step(c, body)
}

func seatFor(user string) *fsmpb.Body {
	return checkoutBody(&fsmpb.Checkout{Pool: "p0", Product: "g", User: user, Client: "h1", Count: 1, Holder: holder(1)})
}

// Nothing is counted for a token without limits, so that it pays nothing for them. k1-client-limits.txtar has the rule.
func TestTokenWithoutLimitsIsNotCounted(t *testing.T) {
	r := newLimitRun(t)
	if o := r.as("token-4", seatFor("c")); o.Refusal != nil || r.s.tokenLeases.Len() != 0 {
		t.Errorf("%v, and %d tokens are counted", o, r.s.tokenLeases.Len())
	}
}

// A backup of another cluster names tokens that are not those of the same numbers here.
func TestLimitsOfARestoredBackup(t *testing.T) {
	for _, foreign := range []bool{false, true} {
		r := newLimitRun(t)
		r.as("token-2", seatFor("a"))
		present := r.s.View()
		if foreign {
			present = newLimitRun(t).s.View()
			other := edit(present.meta)
			other.ClusterID = "another"
			s := present.Fork()
			s.setMeta(other)
			present = s.View()
		}
		s := present.Fork()
		s.counters.lastToken = 5
		s.setToken(&Token{ID: 5, Name: "op", Role: Operator})
		if err := r.s.Succeed(s.View(), Restoration{Index: 100, Term: 1, NowMs: testEpoch.UnixMilli(), Actor: "ann", RequestID: "r"}); err != nil {
			t.Fatal(err)
		}
		leases, _ := r.s.View().HeldBy(2)
		if want := map[bool]uint64{false: 1, true: 0}[foreign]; leases != want {
			t.Errorf("foreign %v: %d leases of token 2", foreign, leases)
		}
		checkRestored(t, r.s)
	}
}

// Limits are a client's, and bounded.
func TestTokenLimitsThatAreNone(t *testing.T) {
	r := newTokenRun(t)
	for _, x := range []struct {
		role            Role
		leases, tickets uint64
	}{{Operator, 1, 0}, {Auditor, 0, 1}, {OfClient, MaxTokenLimit + 1, 0}, {OfClient, 0, MaxTokenLimit + 1}} {
		body := tokenBody("x", x.role, nil)
		body.GetCreateToken().MaxLeases, body.GetCreateToken().MaxTickets = x.leases, x.tickets
		if o := r.do(body); o.Refusal.GetCode() != string(Invalid) {
			t.Errorf("%v: %v", x, o)
		}
	}
}
