package reporttest

import (
	"time"

	"pgregory.net/rapid"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/leases"
)

// RunRandomTraffic lets people and jobs check out seats, queue, give up and check in at random. They claim offers at
// once.
func RunRandomTraffic(rt *rapid.T, c *Cluster) {
	var leases, tickets []uint64
	for range rapid.IntRange(10, 80).Draw(rt, "steps") {
		// About three steps in ten check in, one leaves the queue, and the rest check out.
		switch step := rapid.IntRange(0, 9).Draw(rt, "step"); {
		case step < 3 && len(leases) > 0:
			c.Do(CheckIn(rapid.SampledFrom(leases).Draw(rt, "lease")))
		case step == 3 && len(tickets) > 0:
			c.Do(&fsmpb.Body{
				Kind: &fsmpb.Body_LeaveQueue{
					LeaveQueue: &fsmpb.LeaveQueue{
						Ticket: rapid.SampledFrom(tickets).Draw(rt, "ticket"), Holder: Handle,
					},
				},
			})
		default:
			outcome := c.Do(Checkout(&fsmpb.Checkout{
				Pool: "design", Product: "cad", User: rapid.SampledFrom([]string{"ann", "bob", "cho"}).Draw(rt, "user"),
				Count: rapid.Uint64Range(1, 2).Draw(rt, "count"),
				Queue: rapid.Bool().Draw(rt, "queue"), Job: rapid.SampledFrom([]string{"", "", "7"}).Draw(rt, "job"),
			}))
			// A missing lease or ticket adds the id 0, so some later commands name one that doesn't exist.
			leases = append(leases, outcome.GetLease().GetLease().GetId())
			tickets = append(tickets, outcome.GetTicket().GetTicket().GetId())
		}
		for _, x := range c.State.View().Tickets("design", 0, 100) {
			if x.Ticket.Offered {
				leases = append(leases, c.Do(Claim(x.Ticket.Id)).GetLease().GetLease().GetId())
			}
		}
		c.Wait(time.Duration(rapid.IntRange(1, 80_000).Draw(rt, "pause")) * time.Millisecond)
	}
}

// RandomCommand draws a command for the pool "design" or "lab". Some commands name a lease or ticket that doesn't
// exist.
func RandomCommand(t *rapid.T, c *Cluster) *fsmpb.Body {
	pool := rapid.SampledFrom([]string{"design", "lab"}).Draw(t, "pool")
	view := c.State.View()
	var list, tickets []uint64
	for _, x := range view.Leases(leases.LeaseFilter{Pool: pool, Limit: 100}) {
		list = append(list, x.Lease.Id)
	}
	for _, x := range view.Tickets(pool, 0, 100) {
		tickets = append(tickets, x.Ticket.Id)
	}
	const unknownID = 999
	drawID := func(name string, ids []uint64) uint64 {
		return rapid.SampledFrom(append(ids, unknownID)).Draw(t, name)
	}
	// The more numbers a case has, the more often it is drawn. All numbers without a case are checkouts.
	switch rapid.IntRange(0, 19).Draw(t, "what") {
	case 0:
		return &fsmpb.Body{Kind: &fsmpb.Body_Renew{Renew: &fsmpb.Renew{Lease: drawID("lease", list), Holder: Handle}}}
	case 1, 2, 3, 4:
		return CheckIn(drawID("lease", list))
	case 5:
		return &fsmpb.Body{Kind: &fsmpb.Body_Revoke{Revoke: &fsmpb.Revoke{Lease: drawID("lease", list)}}}
	case 6, 7:
		return Claim(drawID("ticket", tickets))
	case 8:
		return &fsmpb.Body{
			Kind: &fsmpb.Body_LeaveQueue{
				LeaveQueue: &fsmpb.LeaveQueue{Ticket: drawID("ticket", tickets), Holder: Handle},
			},
		}
	case 9:
		return &fsmpb.Body{
			Kind: &fsmpb.Body_KeepTicket{
				KeepTicket: &fsmpb.KeepTicket{Ticket: drawID("ticket", tickets), Holder: Handle},
			},
		}
	case 10:
		return Activate(pool, rapid.IntRange(0, 3).Draw(t, "active") > 0)
	case 11:
		p := PoolDefinition(pool, rapid.Uint64Range(2, 8).Draw(t, "size"))
		p.Contract = "acme"
		return &fsmpb.Body{Kind: &fsmpb.Body_PutPool{PutPool: &fsmpb.PutPool{Pool: p}}}
	case 12:
		items := make([]*fsmpb.Body, rapid.IntRange(1, 20).Draw(t, "items"))
		for i := range items {
			items[i] = Checkout(randomCheckout(t, pool))
			if len(list) > 0 && i%3 == 0 {
				items[i] = CheckIn(drawID("lease", list))
			}
		}
		return &fsmpb.Body{Kind: &fsmpb.Body_Bulk{Bulk: &fsmpb.Bulk{Items: items}}}
	}
	return Checkout(randomCheckout(t, pool))
}

// PoolDefinition returns the pool "design" or "lab" for RandomCommand.
func PoolDefinition(pool string, size uint64) *fsmpb.Pool {
	p := &fsmpb.Pool{Name: pool, Size: size, QueueLimit: 5, TtlMin: 30, TicketTtl: 600, Products: []*fsmpb.PoolProduct{
		{Name: "cad", MaxCheckoutDays: 3}, {Name: "reven"}, {Name: "sim", Cap: 2},
	}}
	if pool == "lab" {
		p.Linger = 300
		p.Products = p.Products[:1]
	}
	return p
}

func randomCheckout(t *rapid.T, pool string) *fsmpb.Checkout {
	checkout := &fsmpb.Checkout{
		Pool: pool, User: rapid.SampledFrom([]string{"ann", "Bob", "eve", "joe", "kim"}).Draw(t, "user"),
		Product: rapid.SampledFrom([]string{"cad", "cad", "sim", "reven", "nothing"}).Draw(t, "product"),
		Queue:   rapid.Bool().Draw(t, "queue"), Ttl: rapid.SampledFrom([]uint32{0, 3600}).Draw(t, "ttl"),
	}
	switch {
	case checkout.Product == "reven": // this product is licensed per project
		checkout.Project = rapid.SampledFrom([]string{"atlas", "zeus"}).Draw(t, "project")
	case rapid.IntRange(0, 9).Draw(t, "borrow") == 0:
		checkout.BorrowDays = 1
	default:
		checkout.Count = rapid.Uint64Range(0, 3).Draw(t, "count")
	}
	return checkout
}
