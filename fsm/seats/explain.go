package seats

import (
	"slices"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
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
	d := t.decideCheckout(Request{Ask: ask, token: t.TokenWithLimits(actor), explains: true, chosen: chosen})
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

// OwnTicket returns the first waiting ticket that a request's user has in a pool, for the same product and host. It
// returns nil if there is none. The request's names must be normalised.
func (t *Tables) OwnTicket(pool string, ask *fsmpb.Checkout) *Ticket {
	p := t.PoolDefinition(pool)
	if p == nil {
		return nil
	}

	isOwn := func(x *Ticket) bool {
		return t.ticketAlive(x) && x.Ask.Product == ask.Product && x.Ask.Project == ask.Project &&
			machineOf(x.Ask) == machineOf(ask) && t.personIn(p, x.Ask.User) == t.personIn(p, ask.User)
	}
	// The index has the number of seats in its key. Without a match, also try the user's first tickets for any number.
	places := placesOf(&fsmpb.Checkout{
		Product: ask.Product, User: ask.User, Machine: machineOf(ask), Count: max(ask.Count, 1), Project: ask.Project,
	})
	for _, place := range []uint64{places[len(places)-1], lingerPlace(ask.Product, ask.User)} {
		tickets := lists.UpTo(MaxPassing, t.ticketsUnder(t.ticketPlaces, p, place))
		if i := slices.IndexFunc(tickets, isOwn); i >= 0 {
			return tickets[i]
		}
	}
	return nil
}

// ExplainTicket returns the conditions that keep a ticket waiting in one of its pools.
func (t *Tables) ExplainTicket(pool string, ticket *Ticket) []Condition {
	p := t.PoolDefinition(pool)
	d := t.Decide(Request{Ask: ticket.AskIn(p), Ticket: ticket, explains: true})

	// A denial counts the whole queue as ahead, because it is meant for a new request.
	notAhead := t.UseOf(p).Waiting - t.aheadIn(p, ticket)
	return lists.Map(d.obstacles, func(x obstacle) Condition {
		if fact := refusals.Fact(x.refusal, "ahead"); fact != nil {
			//nolint:gosec // G115: they count tickets
			fact.Value = &fsmpb.Fact_Number{Number: int64(contracts.Excess(uint64(fact.GetNumber()), notAhead))}
		}
		return Condition{Name: x.name, Checked: true, Refusal: x.refusal}
	})
}
