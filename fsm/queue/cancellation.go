package queue

import (
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/leases"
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

func (x *cancellation) Message(*store.Encoder) store.Message { return x.CancellationRecord }

// SetCancellation stores and indexes a cancellation.
func (s *State) SetCancellation(r *fsmpb.CancellationRecord) {
	s.SetRow(&s.CancellationTable, r.Ticket, &cancellation{CancellationRecord: r})
	s.AddKey(&s.cancellationAge, leases.PoolKey{Group: r.Sequence, ID: r.Ticket})
}

func (s *State) dropCancellation(key leases.PoolKey) {
	s.DeleteRow(&s.CancellationTable, key.ID)
	s.RemoveKey(&s.cancellationAge, key)
}

// RememberCancellation records that a ticket has left the queue on request.
func (s *State) RememberCancellation(ticket *Ticket) {
	if !s.HasRule(rules.CancelledTicketsStayOut) {
		return
	}

	oldest, _ := s.cancellationAge.Keys.Min()
	remembered := uint64(s.CancellationTable.Len()) //nolint:gosec // G115: a length is not negative
	if remembered >= MaxCancellations {
		s.dropCancellation(oldest)
	}
	s.SetCancellation(&fsmpb.CancellationRecord{Ticket: ticket.ID, Sequence: oldest.Group + remembered})
}

// KeepCancellationsOf replaces a backup's cancellations, because a restore keeps the present tickets.
func (s *State) KeepCancellationsOf(present *Tables) {
	for _, key := range s.cancellationAge.Keys.Items() {
		s.dropCancellation(key)
	}
	for _, x := range present.CancellationTable.Scan {
		s.SetCancellation(x.CancellationRecord)
	}
}
