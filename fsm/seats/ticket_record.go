package seats

import (
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/store"
)

// This file converts a Ticket, which is a place in a pool's queue, to and from its stored form.

// Message returns the ticket's record for snapshots and the checksum. The record is stored in e.
func (t *Ticket) Message(e *store.Encoder) (store.RecordKind, store.Message) {
	return store.KindTicket, t.record(&e.TicketRecord)
}

// Proto returns the ticket as a new record, which shares the ticket's request.
func (t *Ticket) Proto() *fsmpb.TicketRecord { return t.record(new(fsmpb.TicketRecord)) }

func (t *Ticket) record(into *fsmpb.TicketRecord) *fsmpb.TicketRecord {
	*into = fsmpb.TicketRecord{
		Id:          t.ID,
		Ask:         t.Ask,
		SinceMs:     t.SinceMs,
		TurnMs:      t.TurnMs,
		EndsMs:      t.EndsMs,
		Offered:     t.Offered,
		Reserved:    t.Held.reserved,
		Reservation: t.Held.reservation,
		Charge:      t.Held.Charge,
		ApiToken:    t.apiToken,
		Joins:       t.IsInvited(),
		SeatNumber:  t.ResourceNumber,
	}
	if c := t.choice; c != nil {
		into.Choice = c.scope
		into.OtherPools = c.otherPoolIDs
		into.WakeMs = c.nextContractStartMs
	}
	return into
}

func ticketFromProto(r *fsmpb.TicketRecord, p *Pool) *Ticket {
	ticket := &Ticket{
		ID:             r.Id,
		PoolID:         p.ID,
		Ask:            r.Ask,
		SinceMs:        r.SinceMs,
		TurnMs:         r.TurnMs,
		EndsMs:         r.EndsMs,
		Offered:        r.Offered,
		ResourceNumber: r.SeatNumber,
		apiToken:       r.ApiToken,
	}
	if r.Choice != nil {
		ticket.choice = &ticketChoice{scope: r.Choice, otherPoolIDs: r.OtherPools, nextContractStartMs: r.WakeMs}
	}
	if ticket.Offered && !r.Joins { // an offer to join a seat that is already in use holds no seats
		ticket.Held = newSeatCount(r.GetAsk().GetCount(), r.Reserved, r.Reservation, r.Charge)
	}
	return ticket
}
