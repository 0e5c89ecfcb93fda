package seats

import (
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// A program whose ticket is gone queues again, because the ticket may have expired during an outage. So the state
// remembers the tickets that somebody has taken out of the queue, to tell their programs to stop (rule Q12).

// MaxCancellations is how many cancelled tickets the state remembers.
const MaxCancellations = 10_000

// cancellation is a ticket that has left the queue on request. It is immutable.
type cancellation struct {
	*fsmpb.CancellationRecord
	store.Hashed
}

func (x *cancellation) Message(*store.Encoder) (store.RecordKind, store.Message) {
	return store.KindCancellation, x.CancellationRecord
}

// SetCancellation stores and indexes a cancellation.
func (s *State) SetCancellation(r *fsmpb.CancellationRecord) {
	s.CancellationTable.Set(&s.Checksum, r.Ticket, &cancellation{CancellationRecord: r})
	s.cancellationAge.Keys.Set(PoolKey{group: r.Sequence, ID: r.Ticket})
}

func (s *State) dropCancellation(key PoolKey) {
	s.CancellationTable.Delete(&s.Checksum, key.ID)
	s.cancellationAge.Keys.Delete(key)
}

// RevokeTicket takes a ticket out of the queue, or withdraws its offer, without its handle (rule Q13).
func (s *State) RevokeTicket(cmd *fsmpb.RevokeTicket) (fsmpb.Result, *fsmpb.Refusal) {
	if err := plain.CheckOptional(plain.CheckLine, "reason", cmd.Reason); err != nil {
		return nil, refusals.BadInput(err)
	}
	ticket, refusal := s.FindTicket(cmd.Ticket)
	if refusal != nil {
		return nil, refusal
	}

	s.DropTicket(s.PoolByID(ticket.PoolID), ticket, CauseRevoked)
	s.rememberCancellation(ticket)
	return &fsmpb.Outcome_Ticket{Ticket: &fsmpb.TicketStatus{Ticket: publicTicket(ticket), Gone: true}}, nil
}

func (s *State) rememberCancellation(ticket *Ticket) {
	if !s.HasRule(rules.CancelledTicketsStayOut) {
		return
	}

	oldest, _ := s.cancellationAge.Keys.Min()
	remembered := uint64(s.CancellationTable.Len()) //nolint:gosec // G115: a length is not negative
	if remembered >= MaxCancellations {
		s.dropCancellation(oldest)
	}
	s.SetCancellation(&fsmpb.CancellationRecord{Ticket: ticket.ID, Sequence: oldest.group + remembered})
}

// copyCancellations replaces the backup's cancellations, because a restore keeps the present tickets.
func (r *restore) copyCancellations() {
	for _, key := range r.cancellationAge.Keys.Items() {
		r.dropCancellation(key)
	}
	for _, x := range r.present.CancellationTable.Rows.Scan {
		r.SetCancellation(x.CancellationRecord)
	}
}
