package history

import (
	"crypto/sha256"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/leases"
)

// This file translates a client's write operation (an Input) into a command for the state machine, and the command's
// outcome into the response that the client should get (an Output).

// Body returns the command for a write operation. token is needed only to return a borrow.
func Body(s *Setup, in Input, token string) *fsmpb.Body {
	holder := holderOf(in.Holder)
	allocation := []*fsmpb.Quantity{{Name: Area, N: in.N}}
	switch in.Kind {
	case Checkout:
		return &fsmpb.Body{Kind: &fsmpb.Body_Checkout{Checkout: &fsmpb.Checkout{
			Pool:       s.Pool,
			Product:    in.Product,
			User:       in.User,
			Client:     in.User,
			Count:      in.Count,
			BorrowDays: in.Days,
			Queue:      in.Queue,
			Holder:     holder,
		}}}
	case Renew:
		return &fsmpb.Body{Kind: &fsmpb.Body_Renew{Renew: &fsmpb.Renew{Lease: in.Lease, Holder: holder}}}
	case CheckIn:
		return &fsmpb.Body{Kind: &fsmpb.Body_CheckIn{CheckIn: &fsmpb.CheckIn{Lease: in.Lease, Holder: holder}}}
	case ReturnBorrow:
		return &fsmpb.Body{Kind: &fsmpb.Body_ReturnBorrow{ReturnBorrow: &fsmpb.ReturnBorrow{Token: token}}}
	case Revoke:
		return &fsmpb.Body{Kind: &fsmpb.Body_Revoke{Revoke: &fsmpb.Revoke{Lease: in.Lease}}}
	case Keep:
		return &fsmpb.Body{
			Kind: &fsmpb.Body_KeepTicket{KeepTicket: &fsmpb.KeepTicket{Ticket: in.Ticket, Holder: holder}},
		}
	case Claim:
		return &fsmpb.Body{
			Kind: &fsmpb.Body_ClaimOffer{ClaimOffer: &fsmpb.ClaimOffer{Ticket: in.Ticket, Holder: holder}},
		}
	case Leave:
		return &fsmpb.Body{
			Kind: &fsmpb.Body_LeaveQueue{LeaveQueue: &fsmpb.LeaveQueue{Ticket: in.Ticket, Holder: holder}},
		}
	case ResizePool:
		const create = false
		return s.PutPool(in.Size, create)
	case Create:
		create := &fsmpb.CreateInstance{Contract: s.Contract, Name: in.Name, Allocation: allocation}
		return &fsmpb.Body{Kind: &fsmpb.Body_CreateInstance{CreateInstance: create}}
	case Resize:
		resize := &fsmpb.ResizeInstance{Serial: in.Serial, Allocation: allocation}
		return &fsmpb.Body{Kind: &fsmpb.Body_ResizeInstance{ResizeInstance: resize}}
	case Remove:
		return &fsmpb.Body{Kind: &fsmpb.Body_RemoveInstance{RemoveInstance: &fsmpb.RemoveInstance{Serial: in.Serial}}}
	}
	panic("an operation of kind " + in.Kind + " writes nothing")
}

// holderOf returns the hash of a secret, as the state stores it.
func holderOf(name string) []byte {
	sum := sha256.Sum256([]byte(name))
	return sum[:leases.HandleHashSize]
}

// OutputOf returns the response that a client gets for an outcome. Output.N is the number of a lease's renewals, or of
// the users allocated to an instance.
func OutputOf(in Input, outcome *fsmpb.Outcome) Output {
	if outcome.Refusal != nil {
		return refusalOf(outcome.Refusal)
	}
	switch in.Kind {
	case Checkout, Claim:
		if t := outcome.GetTicket(); t != nil {
			return Output{Ticket: t.Ticket.Id, Offered: t.Ticket.Offered, Ahead: t.Ahead}
		}
		return Output{Lease: outcome.GetLease().GetLease().GetId()}
	case Renew:
		return Output{N: outcome.GetLease().GetLease().GetRenewals()}
	case CheckIn, ReturnBorrow, Revoke:
		return Output{Already: outcome.GetLeaseEnded().GetAlready()}
	case Keep:
		return Output{Offered: outcome.GetTicket().GetTicket().GetOffered(), Ahead: outcome.GetTicket().GetAhead()}
	case Leave:
		// The outcome lacks the ticket's request if the ticket had already left the queue.
		return Output{Already: outcome.GetTicket().GetTicket().GetAsk() == nil}
	case Create:
		i := outcome.GetInstance().GetInstance()
		return Output{Serial: i.GetSerial(), N: base.QuantitiesFromProto(i.GetAllocation()).Get(Area)}
	case Resize, Remove:
		return Output{N: base.QuantitiesFromProto(outcome.GetInstance().GetInstance().GetAllocation()).Get(Area)}
	}
	return Output{}
}

// refusalOf returns the response for a denial. The callback looks up the numbers behind the denial by name.
func refusalOf(r *fsmpb.Refusal) Output {
	return Refusal(r.Code, func(name string) uint64 {
		for _, f := range r.Facts {
			if f.Name == name {
				return uint64(f.GetNumber())
			}
		}
		return 0
	})
}
