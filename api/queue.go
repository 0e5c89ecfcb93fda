package api

import (
	"context"
	"slices"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/convert"
	"github.com/licet/licet/api/internal/problems"
	"github.com/licet/licet/api/internal/request"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
)

// This file serves tickets. When seats become free, a ticket gets an offer, which its owner claims to get a lease.

func (s *service) listTickets(c *call) (any, error) {
	after := c.query.AfterID()
	limit := c.query.PageSize()
	v, pool, err := s.lookUpPool(c)
	if err != nil {
		return nil, err
	}
	var page apiv1.TicketList
	found := v.Tickets(pool.Name, after, limit+1)
	page.Tickets, page.Next = buildPage(found, limit, convert.Ticket, func(x apiv1.Ticket) uint64 { return x.ID })
	// A ticket with a priority (HeadStart) counts as if it had been queued that many seconds earlier.
	queuedAt := func(x apiv1.Ticket) time.Time { return x.Since.Add(-time.Duration(x.HeadStart) * time.Second) }
	slices.SortStableFunc(page.Tickets, func(a, b apiv1.Ticket) int { return queuedAt(a).Compare(queuedAt(b)) })
	return page, nil
}

// getTicket returns a ticket, or waits until it changes (rule Q3).
func (s *service) getTicket(c *call) (any, error) {
	c.recordHandleFault()
	wait := c.query.Seconds("wait", 0, 0)
	if err := c.query.Err(); err != nil {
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
	status, refusal := v.Ticket(id)
	if refusal == nil && wait > 0 && !status.Ticket.Offered {
		if v, err = s.waitForTicket(c, status, wait); err != nil {
			return nil, err
		}
		c.setViewHeaders(v)
		status, refusal = v.Ticket(id)
	}
	if refusal != nil {
		return nil, problems.FromRefusal(refusal)
	}
	ticket := convert.Ticket(status)
	if !c.maySeeOwner(v.HandleHash(noLeaseID, id)) {
		// Older clients poll without the handle, so hide the owner but still return the position.
		ticket.User = "withheld"
		ticket.Client = "withheld"
		ticket.Project = ""
		ticket.Job = ""
	}
	return ticket, nil
}

// minPositionWait is the minimum wait before a request returns only because its ticket moved up. Each offer moves every
// ticket behind it. With hundreds waiting, answering them all at once would cost more than granting the seats.
const minPositionWait = time.Second

// waitForTicket waits until the ticket gets an offer, disappears or moves up, and then returns the node's view. A move
// only counts after minPositionWait. It also returns when the time is up or the node is draining.
func (s *service) waitForTicket(c *call, ticket *fsmpb.TicketStatus, wait time.Duration) (*fsm.View, error) {
	ctx, cancel := context.WithTimeout(c.ctx, request.ShortenToDeadline(c.ctx, wait))
	defer cancel()
	if err := c.extendWriteDeadline(request.MaxWait + s.RequestTimeout); err != nil {
		return nil, err
	}
	movesCountFrom := time.Now().Add(minPositionWait)
	hasChanged := func(v *fsm.View) bool {
		current, refusal := v.Ticket(ticket.Ticket.Id)
		if refusal != nil {
			return true // the ticket is gone
		}
		movedUp := current.Ahead != ticket.Ahead && !time.Now().Before(movesCountFrom)
		return current.Ticket.Offered || movedUp
	}
	release, err := s.beginLongRequest(c)
	if err != nil {
		return nil, err
	}
	defer release()
	changed, unsubscribe := s.stateWaiters.Subscribe(hasChanged)
	defer unsubscribe()
	recheck := time.NewTimer(minPositionWait)
	defer recheck.Stop()
	for {
		// The reads use the request's own context, so that they still work after the wait has ended.
		v, err := s.viewAt(c.ctx, c.consistency.MinIndex)
		if err != nil || hasChanged(v) {
			return v, err
		}
		select {
		case <-recheck.C:
			// Only this case repeats the loop, and only once. hasChanged has ignored any move during minPositionWait,
			// and no further signal would come for that move.
			continue
		case <-changed:
		case <-ctx.Done():
		case <-s.drainStarted:
		}
		return s.viewAt(c.ctx, c.consistency.MinIndex)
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
