package seats_test

import (
	"testing"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/queue"
	"github.com/licet/licet/fsm/seats"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

func failedConditions(conditions []seats.Condition) (codes []string) {
	for _, c := range conditions {
		if c.Refusal != nil {
			codes = append(codes, c.Refusal.Code)
		}
	}
	return codes
}

// K7, K8: an explanation marks the pool that licet would choose, and goes by the address that it is given.
func TestExplanationOfAChoice(t *testing.T) {
	lab := &fsmpb.Restriction{IncludeNetworks: []string{"10.0.0.0/8"}}
	r := SmallReplica(t, &fsmpb.Pool{Name: "lab", Size: 1, Restriction: lab}, &fsmpb.Pool{Name: "p", Size: 1})
	for ip, want := range map[string][]bool{"10.1.2.3": {true, false}, "192.0.2.1": {false, true}} {
		request := ask("ann", &fsmpb.Checkout{Choice: new(fsmpb.Choice), Ip: ip}).GetCheckout()
		answers, _ := r.State.View().ExplainChoice(request, Actor, r.Now.UnixMilli())
		Expect(t, "chosen for "+ip, Pluck(answers, func(x seats.PoolAnswer) bool { return x.Chosen }), want)
	}
}

// K7: a ticket's explanation has all that it waits for, and a user's own ticket is the one for that product and host.
func TestExplanationOfATicket(t *testing.T) {
	limits := []*fsmpb.Limit{{Name: "each", Each: pools.EachPerson, Seats: 1}}
	r := SmallReplica(t, &fsmpb.Pool{Name: "p", Size: 1, Limits: limits})
	r.Must(ask("ann", new(fsmpb.Checkout)))
	r.Must(ask("ann", new(fsmpb.Checkout)))
	own := func(user string, x *fsmpb.Checkout) *queue.Ticket {
		return r.State.OwnTicket("p", ask(user, x).GetCheckout())
	}

	Expect(t, "on another host", own("ann", &fsmpb.Checkout{Client: "other"}) == nil, true)
	Expect(t, "of another user", own("bob", new(fsmpb.Checkout)) == nil, true)
	conditions := r.State.View().ExplainTicket("p", own("ann", new(fsmpb.Checkout)), r.Now.UnixMilli())
	Expect(t, "what it waits for", failedConditions(conditions), []string{"limit_reached", "pool_full"})
}
