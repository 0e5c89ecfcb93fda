package fsm_test

import (
	"fmt"
	"testing"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/store"
	"github.com/licet/licet/fsm/tokens"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

// limitRun applies commands from several actors to one pool.
type limitRun struct {
	t TB
	s *fsm.State
	n int
}

func newLimitRun(t TB) *limitRun {
	m := newModelRun(t, &seatWorkload, 30, map[string]string{})
	return &limitRun{t: t, s: m.s}
}

func (r *limitRun) as(actor string, body *fsmpb.Body) *fsmpb.Outcome {
	r.n++
	c, err := fsm.NewCommand(actor, fmt.Sprint("limit", r.n), body)
	if err != nil {
		r.t.Fatal(err)
	}
	return r.s.Step(c, body)
}

func seatFor(user string) *fsmpb.Body {
	return CheckoutBody(&fsmpb.Checkout{
		Pool: "p0", Product: "g", User: user, Client: "h1", Count: 1, Holder: Holder(1),
	})
}

// Leases of a token without limits are not counted, so the feature costs it nothing.
// k1-client-limits.txtar tests the rule itself.
func TestTokenWithoutLimitsIsNotCounted(t *testing.T) {
	r := newLimitRun(t)
	if o := r.as("token-4", seatFor("c")); o.Refusal != nil || r.s.LeasesOfToken(4) != 0 {
		t.Errorf("%v, and %d leases are counted", o, r.s.LeasesOfToken(4))
	}
}

// Token ids in another cluster's backup don't refer to this cluster's tokens.
func TestLimitsOfARestoredBackup(t *testing.T) {
	for _, foreign := range []bool{false, true} {
		r := newLimitRun(t)
		r.as("token-2", seatFor("a"))
		present := r.s.View()
		if foreign {
			present = newLimitRun(t).s.View()
			other := store.Edit(present.Meta)
			other.ClusterID = "another"
			s := present.Fork()
			s.SetMetaAndRules(other)
			tokens.NewState(s.TokenTables(), &s.Current).
				SetToken(&tokens.Token{ID: 2, Name: "other", Role: roles.Auditor, CreatedMs: 1})
			present = s.View()
		}
		s := present.Fork()
		s.Counters.LastToken = 5
		tokens.NewState(s.TokenTables(), &s.Current).SetToken(&tokens.Token{ID: 5, Name: "op", Role: roles.Operator})
		if err := r.s.TakeOverFrom(s.View(), fsm.Restoration{
			Index: 100, Term: 1, NowMs: Epoch.UnixMilli(), Actor: "ann", RequestID: "r",
		}); err != nil {
			t.Fatal(err)
		}
		leases := r.s.View().LeasesOfToken(2)
		if want := map[bool]uint64{false: 1, true: 0}[foreign]; leases != want {
			t.Errorf("foreign %v: %d leases of token 2", foreign, leases)
		}
		CheckRestored(t, r.s)
	}
}

// Only client tokens can have limits, and only up to MaxTokenLimit.
func TestTokenLimitsThatAreNone(t *testing.T) {
	r := NewBareReplica(t)
	for _, x := range []struct {
		role            roles.Role
		leases, tickets uint64
	}{
		{roles.Operator, 1, 0},
		{roles.Auditor, 0, 1},
		{roles.Client, tokens.MaxTokenLimit + 1, 0},
		{roles.Client, 0, tokens.MaxTokenLimit + 1},
	} {
		body := TokenBody("x", x.role, nil)
		body.GetCreateToken().MaxLeases, body.GetCreateToken().MaxTickets = x.leases, x.tickets
		if o := r.Do(body); o.Refusal.GetCode() != string(refusals.Invalid) {
			t.Errorf("limits %v: got %v, want the error invalid", x, o)
		}
	}
}
