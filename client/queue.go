package client

import (
	"context"
	"strconv"
	"time"

	"github.com/licet/licet/api/apiv1"
)

// MaxWait is the longest time that WaitTicket can wait.
const MaxWait = 60 * time.Second

// WaitTicket waits until a ticket's position changes or it gets an offer, and then returns the
// ticket (rule Q3). It returns at once if there already is an offer, and after wait at the latest.
// wait is in whole seconds, up to MaxWait. Waiting does not keep the ticket alive, so call
// KeepTicket in between.
func (c *Client) WaitTicket(
	ctx context.Context, id uint64, wait time.Duration, options ...ReadOption,
) (*Answer[apiv1.Ticket], error) {
	r := routeGetTicket.read(options, id)
	r.longPollTime = min(max(wait, 0), MaxWait).Truncate(time.Second)
	r.query.Set("wait", strconv.Itoa(int(r.longPollTime/time.Second)))
	return call[apiv1.Ticket](ctx, c, r)
}

// Tickets lists one page of a pool's tickets, in queue order. An after of 0 selects the first page.
// A pageSize of 0 means the node's default.
func (c *Client) Tickets(
	ctx context.Context, pool string, after uint64, pageSize int, options ...ReadOption,
) (*Answer[apiv1.TicketList], error) {
	r := routeListTickets.list(pageSize, options, pool)
	r.setNumber("after", after)
	return call[apiv1.TicketList](ctx, c, r)
}

// ClaimOffer turns a ticket's offer into a lease. The lease has the same handle as the ticket (rule
// Q2).
func (c *Client) ClaimOffer(ctx context.Context, id uint64, handle string) (*Answer[apiv1.CheckoutDone], error) {
	return c.claim(ctx, id, handle, nil)
}

// claim claims an offer. A client that has vendor keys requires the response to carry a signed proof of the seats. If
// wanted is set, the proof must be for those seats. Seats without a valid proof are released again.
func (c *Client) claim(
	ctx context.Context, id uint64, handle string, wanted *seatSpec,
) (*Answer[apiv1.CheckoutDone], error) {
	r := routeClaimOffer.write(ctx, id).with(apiv1.Held{Handle: handle})
	r.checkResponse = requireProof
	r.claimedTicketID = id
	if wanted != nil {
		r.checkResponse = wanted.checkResponse
	}
	answer, err := call[apiv1.CheckoutDone](ctx, c, r)
	c.releaseUnproven(ctx, err)
	return answer, err
}
