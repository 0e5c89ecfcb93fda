package history

import (
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/leases"
)

// This file works out the response (an Output) that a client's read operation (an Input) should get in a given state.

// Read returns the response to a read from a view.
func Read(s *Setup, in Input, v *fsm.View) (out Output) {
	switch in.Kind {
	case ReadPool:
		return readPoolStatus(s, v)
	case ReadLease:
		x, refusal := v.Lease(in.Lease)
		if refusal != nil {
			return refusalOf(refusal)
		}
		out.Facts = leaseText(x)
	case ReadTicket:
		x, refusal := v.Ticket(in.Ticket)
		if refusal != nil {
			return refusalOf(refusal)
		}
		out.Facts = ticketText(x)
	case ReadLeases:
		for _, x := range v.Leases(leases.LeaseFilter{Pool: s.Pool, Limit: listLimit}) {
			out.Rows = append(out.Rows, Row{x.Lease.Id, leaseText(x)})
		}
	case ReadTickets:
		for _, x := range v.Tickets(s.Pool, 0, listLimit) {
			out.Rows = append(out.Rows, Row{x.Ticket.Id, ticketText(x)})
		}
	default:
		return readContract(s, in, v)
	}
	return out
}

// readContract answers the reads about the contract's instances and their allocated users.
func readContract(s *Setup, in Input, v *fsm.View) (out Output) {
	switch in.Kind {
	case ReadInstance:
		x, refusal := v.Instance(in.Serial)
		if refusal != nil {
			return refusalOf(refusal)
		}
		out.N = x.Allocation.Get(Area)
	case ReadInstances:
		for _, x := range v.Instances(s.Contract, 0, listLimit) {
			out.Rows = append(out.Rows, Row{x.Serial, InstanceText(x.Name, x.Allocation.Get(Area))})
		}
	case ReadTotal:
		c, _ := v.Contract(s.Contract)
		out.N = c.Allocated.Get(Area)
	default:
		panic("an operation of kind " + in.Kind + " reads nothing")
	}
	return out
}

func readPoolStatus(s *Setup, v *fsm.View) Output {
	p, refusal := v.Pool(s.Pool)
	if refusal != nil {
		return refusalOf(refusal)
	}
	var used []uint64
	for _, product := range s.Products {
		n := uint64(0)
		for _, x := range p.Use.Products {
			if x.Name == product.Name {
				n = x.Used
			}
		}
		used = append(used, n)
	}
	return Output{Facts: PoolText(p.Size, p.Use.Offered, p.Use.Waiting, used)}
}

func leaseText(x *fsmpb.LeaseStatus) string {
	return LeaseText(x.Lease.Product, x.Lease.User, x.Lease.Count, x.Lease.Borrow)
}

func ticketText(x *fsmpb.TicketStatus) string {
	return TicketText(x.Ticket.Ask.Product, x.Ticket.Ask.User, x.Ticket.Ask.Count, x.Ticket.Offered, x.Ahead)
}
