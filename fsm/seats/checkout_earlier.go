package seats

import (
	"slices"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
)

// answerWithOwnTicket answers a checkout under revision 0, in which a user has one ticket for each pool and product. It
// reports whether it has.
func (s *State) answerWithOwnTicket(o *fsmpb.Outcome, d *Decision, ask *fsmpb.Checkout) bool {
	if s.Meta.Rules > 0 || !ask.Queue && ask.Project == "" {
		return false
	}
	p, own := s.PoolDefinition(ask.Pool), s.firstTicketFor(ask)
	switch {
	case own == nil:
		return false
	case d.Refusal() == nil && d.joins != nil:
		s.answerWithLease(o, d, ask)
		if own.Ask.Project == ask.Project {
			s.DropTicket(p, own, causeClaimed) // the user now shares the seat that they were waiting for
		}
	case ask.Queue && s.ticketAlive(own):
		s.adoptTicket(p, own, ask)
		o.Result = s.ticketResult(own)
	case d.mayWait():
		s.answerWithTicket(o, d, ask, own)
	default:
		return false
	}
	return true
}

// firstTicketFor returns the user's first ticket for the pool and product, or nil.
func (t *Tables) firstTicketFor(ask *fsmpb.Checkout) *Ticket {
	p := t.PoolDefinition(ask.Pool)
	if p == nil {
		return nil
	}
	sameProduct := func(x *Ticket) bool { return x.Ask.Product == ask.Product }
	return lists.First(lists.Where(t.ticketsOfUser(p, ask.User), sameProduct))
}

// adoptTicket gives a ticket the handle of a checkout from the same host, whose program may have lost the old one.
func (s *State) adoptTicket(p *Pool, ticket *Ticket, ask *fsmpb.Checkout) {
	if ticket.Ask.Client != ask.Client {
		return
	}
	next := store.Edit(ticket)
	next.Ask = store.Clone(ticket.Ask)
	next.Ask.Holder = ask.Holder
	if !ticket.Offered {
		next.EndsMs = s.newTicketEndMs(p)
	}
	s.setTicket(p, ticket, next)
}

// earlierChoiceRefusal answers a checkout without a pool as the nodes do that lack the feature: they see an invalid
// name.
func (t *Tables) earlierChoiceRefusal(c *fsmpb.Choice) *fsmpb.Refusal {
	switch {
	case !t.HasRule(rules.LicetChoosesPools):
		return refusals.BadInput(signed.CheckName("pool", ""))
	case roles.HasWildcard(c.Pools) && !t.HasRule(rules.ScopesHaveWildcards):
		return refusals.BadInput(signed.CheckName("pools", roles.AllPools))
	}
	return nil
}

// withEarlierRelease notes the newest release of the programs on some seats in their charge, as revision 4 did. Today
// each lease keeps its own.
func (t *Tables) withEarlierRelease(charge *fsmpb.Charge, ask *fsmpb.Checkout) *fsmpb.Charge {
	if charge == nil || t.HasRule(rules.SeatsMoveAsRequests) || charge.ReleasedMs >= ask.ReleasedMs {
		return charge
	}
	charge = store.Clone(charge)
	charge.ReleasedMs = ask.ReleasedMs
	return charge
}

// replaceAllSessions lets a borrow end all sessions of a seat, as before rules.SessionsShareBorrows, and reports
// whether it can.
func (c *Claim) replaceAllSessions(holding *Holding) bool {
	const maxSessions = 64
	sessions := c.tables.sessionsOf(holding.Key(), maxSessions+1)
	if c.Ask.BorrowDays == 0 || len(sessions) > maxSessions || holding.Number > 0 ||
		slices.ContainsFunc(sessions, c.isForOtherHolder) {
		return false
	}
	c.replaced = sessions
	return true
}
