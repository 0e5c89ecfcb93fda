package api

import (
	"cmp"
	"context"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/convert"
	"github.com/licet/licet/api/internal/problems"
	"github.com/licet/licet/api/internal/request"
	"github.com/licet/licet/api/internal/waiters"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/queue"
	"github.com/licet/licet/internal/display/noun"
)

// This file serves tickets. When seats become free, a ticket gets an offer, which its owner claims to get a lease.

func (s *service) listTickets(c *call) (any, error) {
	after := c.query.AfterID()
	limit := c.query.PageSize()
	onlyFront, inOrder := c.query.Bool("front"), c.query.Bool("in_order")
	v, pool, err := s.lookUpPool(c)
	if err != nil {
		return nil, err
	}
	if onlyFront {
		return apiv1.TicketList{Tickets: convert.List(v.FrontOfQueue(pool, limit), convert.Ticket)}, nil
	}

	var page apiv1.TicketList
	if inOrder {
		page.WaitingUsers = map[string][]string{}
		for _, product := range v.WaitingProducts(pool) {
			page.WaitingUsers[product] = v.WaitingUsers(pool, product)
		}
		skipped := func(apiv1.Ticket) uint64 { return after + uint64(limit) } //nolint:gosec // G115: it is positive
		ordered := v.InQueueOrder(pool, after, limit+1)
		page.Tickets, page.Next, err = buildPage(c.ctx, ordered, limit, convert.Ticket, skipped)
		return page, err
	}

	found := v.Tickets(pool.Name, after, limit+1)
	page.Tickets, page.Next, err = buildPage(c.ctx, found, limit, convert.Ticket, ticketID)
	noun.SortTickets(page.Tickets)
	return page, err
}

func ticketID(x apiv1.Ticket) uint64 { return x.ID }

func (s *service) listClusterTickets(c *call) (any, error) {
	after := c.query.AfterID()
	limit := c.query.PageSize()
	v, err := s.readView(c)
	if err != nil {
		return nil, err
	}

	viewer := s.visibilityOf(c, v)
	visible := func(x *queue.Ticket) bool { return viewer.coversPool(x.Ask.Pool) }
	found := fetchMatching(c.ctx, after, limit, v.TicketsAfter, func(x *queue.Ticket) uint64 { return x.ID }, visible)
	toAPI := func(x *queue.Ticket) apiv1.Ticket { return convert.Ticket(v.TicketStatus(x)) }
	var page apiv1.TicketList
	page.Tickets, page.Next, err = buildPage(c.ctx, found, limit, toAPI, ticketID)
	return page, err
}

// moveToFront puts a waiting ticket ahead of all others (rule Q11).
func (s *service) moveToFront(c *call) (any, error) {
	id, err := parsePathID(c, "ticket")
	if err != nil {
		return nil, err
	}
	outcome, err := s.submit(c, &fsmpb.MoveToFront{Ticket: id})
	if err != nil {
		return nil, err
	}
	return convert.Ticket(outcome.GetTicket()), nil
}

// revokeTicket removes a request from the queue, without its handle (rule Q13).
func (s *service) revokeTicket(c *call) (any, error) {
	reason := c.query.Text("reason", plain.CheckLine)
	id, err := parsePathID(c, "ticket")
	if err := cmp.Or(c.query.Err(), err); err != nil {
		return nil, err
	}

	_, err = s.submit(c, &fsmpb.RevokeTicket{Ticket: id, Reason: reason})
	return apiv1.TicketLeft{Ticket: id}, err
}

// getTicket returns a ticket, or waits until it changes (rule Q3).
func (s *service) getTicket(c *call) (any, error) {
	c.recordHandleFault()
	wait := c.query.Seconds("wait", 0, 0)
	if err := c.query.Err(); err != nil {
		return nil, err
	}
	mayDefer, err := request.BoolHeader(c.Header, "Licet-May-Defer")
	if err != nil {
		return nil, err
	}
	id, err := parsePathID(c, "ticket")
	if err != nil {
		return nil, err
	}
	v, err := s.readView(c)
	if err != nil {
		return nil, err
	}

	var pause time.Duration
	status, refusal := v.Ticket(id)
	if refusal == nil && wait > 0 && !status.Ticket.Offered {
		if v, pause, err = s.waitOrDefer(c, v, status, wait, mayDefer); err != nil {
			return nil, err
		}
		c.setViewHeaders(v)
		status, refusal = v.Ticket(id)
	}
	if refusal != nil {
		return nil, problems.FromRefusal(refusal)
	}

	ticket := convert.Ticket(status)
	ticket.PollAfterMs = uint32(pause.Milliseconds()) //nolint:gosec // G115: it is less than a minute
	if !c.maySeeOwner(v.HandleHash(noLeaseID, id)) {
		// A client may poll without the handle, so hide the owner but still return the position.
		ticket.User = "withheld"
		ticket.Client = "withheld"
		ticket.Project = ""
		ticket.Job = ""
	}
	return ticket, nil
}

// waitOrDefer waits for a ticket to change, or returns the pause after which its holder should poll again. The further
// a ticket is from an offer, the more of the limits on waiting requests it leaves to others.
func (s *service) waitOrDefer(
	c *call, v *fsm.View, status *fsmpb.TicketStatus, wait time.Duration, mayDefer bool,
) (_ *fsm.View, pause time.Duration, err error) {
	var release func()
	if mayDefer {
		ticket, _ := v.FindTicket(status.Ticket.Id)
		prospect := v.ProspectOf(ticket)
		release, _ = s.acquireWait(c, waiters.Distance(prospect))
		if release == nil {
			return v, s.pollSchedule.Pause(prospect, time.Duration(status.WaitMs)*time.Millisecond), nil
		}
	} else if release, err = s.beginLongRequest(c); err != nil {
		return nil, 0, err
	}
	defer release()

	v, err = s.waitForTicket(c, status, wait)
	return v, 0, err
}

// positionInterval returns how often a waiting request checks whether its ticket has moved. Each offer moves every
// ticket behind it, and answering them all would cost more than granting the seats.
func positionInterval(ahead uint64) time.Duration {
	return time.Duration(min(1+ahead/5, 10)) * time.Second
}

// waitForTicket waits until the ticket gets an offer, disappears or is found to have moved, and then returns the node's
// view. It also returns when the time is up or the node is draining.
func (s *service) waitForTicket(c *call, ticket *fsmpb.TicketStatus, wait time.Duration) (*fsm.View, error) {
	ctx, cancel := context.WithTimeout(c.ctx, request.ShortenToDeadline(c.ctx, wait))
	defer cancel()
	if err := c.extendWriteDeadline(request.MaxWait + s.RequestTimeout); err != nil {
		return nil, err
	}

	ticks := time.NewTicker(positionInterval(ticket.Ahead))
	defer ticks.Stop()
	movesCount := false
	for {
		// The read uses the request's own context, so that it still works after the wait has ended.
		v, err := s.viewAt(c.ctx, c.consistency.MinIndex)
		if err != nil || ctx.Err() != nil || s.isDraining() {
			return v, err
		}
		current, gone := v.FindTicket(ticket.Ticket.Id)
		if gone != nil || current.Offered || movesCount && v.TicketStatus(current).Ahead != ticket.Ahead {
			return v, nil
		}

		changed, unsubscribe := s.stateWaiters.Subscribe(v, waiters.Topic{Ticket: ticket.Ticket.Id})
		select {
		case <-ticks.C:
			movesCount = true
		case <-changed:
		case <-ctx.Done():
		case <-s.drainStarted:
		}
		unsubscribe()
	}
}

// keepTicket keeps a ticket alive, so that it stays in the queue (rule Q3).
func (s *service) keepTicket(c *call) (any, error) {
	outcome, err := s.runTicketCommand(c, func(id uint64, holder []byte) *fsmpb.Body {
		return &fsmpb.Body{Kind: &fsmpb.Body_KeepTicket{KeepTicket: &fsmpb.KeepTicket{Ticket: id, Holder: holder}}}
	})
	if err != nil {
		return nil, err
	}
	return convert.Ticket(outcome.GetTicket()), nil
}

// claimOffer claims the seats that are offered to a ticket, which creates a lease (rule Q2).
func (s *service) claimOffer(c *call) (any, error) {
	outcome, err := s.runTicketCommand(c, func(id uint64, holder []byte) *fsmpb.Body {
		return &fsmpb.Body{Kind: &fsmpb.Body_ClaimOffer{ClaimOffer: &fsmpb.ClaimOffer{Ticket: id, Holder: holder}}}
	})
	if err != nil {
		return nil, err
	}
	lease := convert.Lease(outcome.GetLease())
	// The lease keeps the ticket's handle, which the caller has just presented.
	handle, _ := c.form.Fields["handle"].(string)
	lease.Handle = c.secretUnlessDryRun(handle)
	if err := s.addResourceValues(c, outcome.Index, &lease); err != nil {
		return nil, err
	}
	result := apiv1.CheckoutDone{Lease: &lease}
	c.setCheckoutStatus(result)
	return s.withProof(c, result, outcome)
}

// leaveQueue cancels a queued request, or declines its offer (rule Q2).
func (s *service) leaveQueue(c *call) (any, error) {
	outcome, err := s.runTicketCommand(c, func(id uint64, holder []byte) *fsmpb.Body {
		return &fsmpb.Body{Kind: &fsmpb.Body_LeaveQueue{LeaveQueue: &fsmpb.LeaveQueue{Ticket: id, Holder: holder}}}
	})
	if err != nil {
		return nil, err
	}
	// If the ticket was already gone, the outcome doesn't have its checkout request (Ask).
	ticket := outcome.GetTicket().GetTicket()
	return apiv1.TicketLeft{Ticket: ticket.GetId(), Already: ticket.GetAsk() == nil}, nil
}

func (s *service) runTicketCommand(
	c *call, command func(id uint64, holder []byte) *fsmpb.Body,
) (*fsmpb.Outcome, error) {
	id, err := parsePathID(c, "ticket")
	if err != nil {
		return nil, err
	}
	holder := readHandleHash(c.form)
	if err := c.form.Finish(); err != nil {
		return nil, err
	}
	return s.runCommand(c, command(id, holder))
}
