package seats

import (
	"cmp"
	"math"
	"slices"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
)

// A ticket is a request that waits in a pool's queue until it is offered seats. This file defines the order of the
// tickets, and checks the priorities that change it.

// turn is a ticket's place in every queue in which it waits. A priority (HeadStart) is a number of seconds: a ticket
// with priority 60 is placed as if it had arrived a minute earlier. Later requests can thus get ahead of a ticket only
// for a limited time, and nobody starves (rule Q8).
type turn struct {
	// ms is the time of arrival minus the priority, on the lease clock, which pauses while there is no leader. It is 0
	// for tickets from before the cluster had priorities, so those stay in front.
	ms int64
	// id is the ticket's id, which breaks ties.
	id uint64
}

// lastTurn comes after the turn of every ticket. The zero value comes before them all.
var lastTurn = turn{math.MaxInt64, math.MaxUint64}

func (a turn) compare(b turn) int { return cmp.Or(cmp.Compare(a.ms, b.ms), cmp.Compare(a.id, b.id)) }

func (t *Ticket) turn() turn { return turn{t.TurnMs, t.ID} }

// turnMsOf returns the time of the turn that a request gets if it comes now.
func (t *Tables) turnMsOf(ask *fsmpb.Checkout) int64 {
	if !t.HasRule(rules.TicketsHavePriorities) {
		return 0
	}
	return max(0, t.Now.LeaseMs()-int64(ask.HeadStart)*1000)
}

// turn returns the turn of the request's ticket, or the one that it would get.
func (r *Request) turn() turn {
	if ticket, ok := r.Tables.TicketTable.Get(r.TicketID); ok {
		return ticket.turn()
	}
	return turn{ms: r.Tables.turnMsOf(r.Ask), id: math.MaxUint64} // behind all tickets with the same time
}

// checkPriority denies a priority that neither the pool nor the caller's token allows. An existing ticket keeps
// its priority.
func (r *Request) checkPriority() *fsmpb.Refusal {
	allowed := r.pool.MaxHeadStart
	if r.apiToken != nil {
		allowed = max(allowed, r.apiToken.MaxPriority)
	}
	if r.Ask.HeadStart <= allowed || r.TicketID != 0 {
		return nil
	}
	return refusals.New(refusals.HeadStartTooLong,
		"pool", r.pool.Name, "asked", uint64(r.Ask.HeadStart), "max", uint64(allowed))
}

// priorityRefusal checks a ticket's priority before the ticket also joins the queue of pool p. If the ticket already
// waits in that queue, it keeps its priority.
func (t *Tables) priorityRefusal(p *Pool, ticket *Ticket) *fsmpb.Refusal {
	if ticket.Ask.HeadStart == 0 || slices.Contains(ticket.PoolIDs(), p.ID) {
		return nil
	}
	token, _ := t.TokenTable.Get(ticket.apiToken)
	r := &Request{Tables: t, Ask: ticket.Ask, pool: p, apiToken: token}
	return r.checkPriority()
}
