package seats

import (
	"slices"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/queue"
	"github.com/licet/licet/fsm/refusals"
)

// Condition is the result of checking one condition of a checkout (rule K7).
type Condition struct {
	Name    string
	Checked bool           // false if the condition was skipped because an earlier one failed
	Refusal *fsmpb.Refusal // nil if the condition holds
}

// ExplainCheckout reports which conditions a checkout would pass. It sets the clock, so call it on a private copy.
func (s *State) ExplainCheckout(cmd *fsmpb.Checkout, actor string, nowMs int64) ([]Condition, error) {
	ask, err := s.receiveForExplaining(cmd, nowMs)
	if err != nil {
		return nil, err
	}
	return s.explain(ask, actor, false), nil
}

func (t *Tables) explain(ask *fsmpb.Checkout, actor string, chosen bool) (list []Condition) {
	d := t.decideCheckout(Request{Ask: ask, token: t.tokens.TokenWithLimits(actor), explains: true, chosen: chosen})
	checked := true
	for _, c := range conditions {
		result := Condition{Name: c.name, Checked: checked}
		if i := slices.IndexFunc(d.obstacles, func(x obstacle) bool { return x.name == c.name }); i >= 0 {
			result.Refusal = d.obstacles[i].refusal
			checked = !c.blocksRest
		}
		list = append(list, result)
	}
	return list
}

// ExplainTicket returns the conditions that keep a ticket waiting in one of its pools.
func (t *Tables) ExplainTicket(pool string, ticket *queue.Ticket) []Condition {
	p := t.PoolDefinition(pool)
	d := t.Decide(Request{Ask: ticket.AskIn(p), Ticket: ticket, explains: true})

	// A denial counts the whole queue as ahead, because it is meant for a new request.
	notAhead := t.UseOf(p).Waiting - t.AheadIn(p, ticket)
	return lists.Map(d.obstacles, func(x obstacle) Condition {
		if fact := refusals.Fact(x.refusal, "ahead"); fact != nil {
			//nolint:gosec // G115: they count tickets
			fact.Value = &fsmpb.Fact_Number{Number: int64(contracts.Excess(uint64(fact.GetNumber()), notAhead))}
		}
		return Condition{Name: x.name, Checked: true, Refusal: x.refusal}
	})
}
