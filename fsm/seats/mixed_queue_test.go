package seats_test

import (
	"fmt"
	"slices"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/fsm/person"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/queue"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/seats"
)

// These rules of mixedRules say who must wait, and who must not.

// couldUse reports whether a waiting ticket could have seats of a contract that a request wants in a pool.
func (x *mixedStep) couldUse(t *queue.Ticket, p *pools.Pool, id string) bool {
	return t.IsWaiting() && slices.ContainsFunc(t.PoolIDs(), func(in uint64) bool {
		its := x.was.PoolByID(in)
		if its.ID == p.ID {
			// It may wait for the pool's size.
			conditions, _ := x.was.Explain(t.AskIn(its), "", x.was.Now.WallMs)
			lacks := conditions[len(conditions)-2].Refusal.GetCode()
			if lacks != string(refusals.QuantityReached) || len(p.MoreContracts) == 0 {
				return true
			}
		}
		line, need := x.weight(id, x.ask)
		promised := its.ID != p.ID && its.Shared && sumOf(x.before, p.Name, id, line)+need <= p.PromiseIn(id, line)
		return !promised && slices.Contains(x.serving(its, t.Ask), id)
	})
}

// hasLargerBorrow reports whether a request for a borrow may stand for a larger one that its user already has.
func (x *mixedStep) hasLargerBorrow() bool {
	return x.ask.BorrowDays > 0 && slices.ContainsFunc(x.was.LeaseTable().Values(), func(l *leases.Lease) bool {
		return l.Borrow && l.Product == x.ask.Product && l.Count() > x.ask.Count &&
			person.Login(l.User) == person.Login(x.ask.User)
	})
}

func (x *mixedStep) refusal() string {
	p, code := x.newcomer(), refusals.Code(x.outcome.Refusal.GetCode())
	if p == nil || x.hasLargerBorrow() || x.outcome.GetTicket() == nil && !slices.Contains([]refusals.Code{
		refusals.PoolFull, refusals.QuantityReached, refusals.QueueAhead, refusals.CountAboveLimit,
	}, code) {
		return ""
	}
	for _, id := range x.serving(p, x.ask) {
		line, need := x.weight(id, x.ask)
		if x.breaksLowWater(p, need) {
			continue
		}
		couldUse := func(t *queue.Ticket) bool { return x.couldUse(t, p, id) }
		grant := x.grant(id, line)
		promised := sumOf(x.before, p.Name, id, line)+need <= p.PromiseIn(id, line) &&
			sumOf(x.before, "", id, line)+need <= grant.Quantity+grant.Overdraft
		if (x.hasRoom(x.before, p, id, x.ask, x.was.TicketTable().Len() == 0) ||
			promised && x.hasRoom(nil, p, id, x.ask, true) && sumOf(x.before, p.Name, "", "")+need <= p.Size) &&
			!slices.ContainsFunc(x.was.TicketTable().Values(), couldUse) {
			return id + " has room, and no ticket could use it"
		}
	}
	return ""
}

func (x *mixedStep) front() string {
	status := x.outcome.GetTicket()
	if x.body.GetMoveToFront() == nil || status == nil {
		return ""
	}

	if status.Ahead > 0 {
		return fmt.Sprintf("%d tickets are still ahead", status.Ahead)
	}
	for _, old := range x.was.TicketTable().Values() {
		if t := x.now.TicketTable().Row(old.ID); old.Offered && (t == nil || !t.Offered) {
			return fmt.Sprintf("ticket %d has lost its offer", old.ID)
		}
	}
	for _, l := range x.was.LeaseTable().Values() {
		if _, exists := x.now.LeaseTable().Get(l.ID); !exists && !l.Lingering {
			return fmt.Sprintf("lease %d has ended", l.ID)
		}
	}
	return ""
}

func (x *mixedStep) passing() string {
	p, l := x.newcomer(), x.outcome.GetLease().GetLease()
	if p == nil || l == nil {
		return ""
	}
	for _, t := range x.was.PoolTickets(p, pools.MaxQueue) {
		if !t.IsWaiting() || t.Ask.Product != l.Product || l.Reserved > 0 || len(p.Limits) > 0 ||
			x.now.MayBePassed(p, t) {
			continue
		}
		if t.TurnMs > x.now.Now.LeaseMs()-int64(x.ask.HeadStart)*1000 {
			continue // Q8
		}
		for _, id := range p.Contracts() {
			line, _ := x.weight(id, t.Ask)
			if sumOf(x.after, p.Name, id, line) <= sumOf(x.before, p.Name, id, line) ||
				x.outcome.SeatChanges[0].Seats == 0 || len(x.outcome.SeatChanges) > 1 {
				continue
			}
			x.reached("passed a ticket", true)
			if slices.Contains(x.serving(p, t.Ask), id) && x.hasRoom(nil, p, id, t.Ask, true) {
				return fmt.Sprintf("ticket %d could use %s", t.ID, id)
			}
		}
	}
	return ""
}

// granted reports whether a request would get a lease now.
func (x *mixedStep) granted(ask *fsmpb.Checkout) bool {
	return x.now.Decide(seats.Request{Ask: ask}).Refusal() == nil
}

func (x *mixedStep) waiting() string {
	for _, t := range x.now.TicketTable().Values() {
		for _, in := range t.PoolIDs() {
			if t.IsWaiting() && x.settled && x.granted(t.AskIn(x.now.PoolByID(in))) {
				return fmt.Sprint("ticket ", t.ID)
			}
		}
	}
	return ""
}

func (x *mixedStep) ticketUnits() string {
	t := x.outcome.GetTicket()
	if t == nil || t.Gone || t.Ticket.Offered {
		return ""
	}
	p := x.now.PoolDefinition(t.Ticket.Ask.Pool)
	var costs []uint64
	for _, id := range p.Contracts() {
		costs = append(costs, t.Ticket.Ask.Count*x.contract(id).Doc.Terms[t.Ticket.Ask.Product].Cost)
	}
	if !slices.Contains(costs, t.Units) {
		return fmt.Sprintf("it says %d, and its contracts ask %v", t.Units, costs)
	}
	return ""
}
