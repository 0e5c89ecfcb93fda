package events

import (
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/seats"
)

// The outcome of a command in the audit trail lists what happened to leases and to queued requests (tickets). This file
// applies these changes to the Ledger, which emits the events that reports count.
//
// A ledger has two modes. If a command ends three leases, a detailed ledger ends each of them with applyChange. A
// ledger that keeps only totals adds them up with addToTotal, and FlushPendingChange later emits one event for all
// three.

// applyListedChanges applies an outcome that lists its changes of seats and pools, and emits its denial, if any.
func (l *Ledger) applyListedChanges(body *fsmpb.Body, outcome *fsmpb.Outcome) {
	changes := outcome.SeatChanges
	// checkout says who asked for what. It stays nil if the command decided no checkout. A ledger of totals needs it
	// only for a denial.
	var checkout *fsmpb.Checkout
	if l.needsCheckoutDetails(outcome) {
		changes = seats.SeatChanges(outcome) // the same changes, with their names filled in
		checkout = l.checkoutOf(body, outcome)
	}
	// A monitored pool mirrors another license server. A new one must be defined before its seats. A changed one is
	// updated after its seats, so that it isn't marked as up to date while it still has outdated users.
	const newPools, changedPools = true, false
	l.applyMonitoredPools(outcome, newPools)
	// Define the pools that were created or resized because their contracts changed.
	l.applyContractDrivenPools(outcome)
	for _, change := range changes {
		// Emit the pending sum before any change that is not part of it, so that the events stay in order.
		addedToTotal := l.addToTotal(change, outcome)
		if !addedToTotal {
			l.FlushPendingChange()
			l.applyChange(change, checkout, outcome)
		}
		l.emitPartitionUsage(change)
	}
	l.applyMonitoredPools(outcome, changedPools)
	l.LastEntryOmitsChanges = l.LastEntryOmitsChanges || outcome.SeatChangesOmitted > 0
	// The command itself may have created, changed or deleted a pool.
	if changed := outcome.GetPool(); changed.GetPool().GetPool() != nil {
		l.definePool(changed.Pool, changed.Deleted)
	}
	if outcome.Refusal != nil && checkout != nil {
		l.emitDenial(checkout, body, outcome.Refusal)
	}
}

// emitPartitionUsage emits usage that the cluster learns of only afterwards: the time for which a seat was in use after
// an isolated node granted it during a network partition.
func (l *Ledger) emitPartitionUsage(change *fsmpb.SeatChange) {
	if change.EarlierSeatMs > 0 {
		held := &holding{pool: change.Pool, product: change.Product, user: change.User, costCentre: change.CostCentre}
		event := l.usageEvent(held, 0)
		event.PartitionSeatMs = change.EarlierSeatMs
		l.emit(event)
	}
}

// applyChange applies one of the changes that an outcome lists. It ignores leases and tickets that the ledger doesn't
// know.
func (l *Ledger) applyChange(change *fsmpb.SeatChange, checkout *fsmpb.Checkout, outcome *fsmpb.Outcome) {
	lease := l.Leases[change.Lease]
	if lease != nil {
		l.applySeatCount(lease, change)
	}
	switch change.Event {
	case fsmpb.SeatEvent_SEAT_EVENT_LEASE_BEGAN:
		if status := outcome.GetLease(); status.GetLease() != nil && checkout != nil {
			l.beginLease(status, change.Seats, checkout, change.Ticket)
		}
	case fsmpb.SeatEvent_SEAT_EVENT_LEASE_SEEN, seats.StandbyGranted:
		l.beginExternalLease(change) // granted by a monitored server or an isolated node
	case fsmpb.SeatEvent_SEAT_EVENT_LEASE_LINGERS: // checked in, but its seats stay taken for a while
		if lease != nil {
			lease.RenewedAt = l.Now
			l.startLinger(lease, l.lingersUntil(lease))
		}
	case fsmpb.SeatEvent_SEAT_EVENT_LEASE_ENDED:
		l.endLeaseAt(change.Lease, l.endTimeOf(lease, change))
	case fsmpb.SeatEvent_SEAT_EVENT_DENIAL_SEEN, fsmpb.SeatEvent_SEAT_EVENT_QUEUEING_SEEN,
		fsmpb.SeatEvent_SEAT_EVENT_DEQUEUEING_SEEN, fsmpb.SeatEvent_SEAT_EVENT_OUTAGE_DENIAL:
		l.emitExternalRequest(change)
	case fsmpb.SeatEvent_SEAT_EVENT_TICKET_BEGAN:
		l.enqueue(outcome.GetTicket(), refusals.Code(change.Lacks))
	case fsmpb.SeatEvent_SEAT_EVENT_PROJECT_CONVERTED:
		// An open project has switched products. One change frees the old seats, and another takes the new ones.
		// convertProject does both, so the first change is skipped.
		if change.Seats > 0 {
			l.convertProject(SharedKey{change.Pool, change.Project}, change.Product, change.Seats)
		}
	default:
		l.applyTicketChange(change)
	}
}

// applySeatCount adds the seats of a change, which may be negative, to those that a lease occupies.
func (l *Ledger) applySeatCount(lease *Lease, change *fsmpb.SeatChange) {
	held := l.holdingOf(lease)
	l.setSeats(held, max(held.seats+change.Seats, 0))
	shared := l.sharedHoldings[lease.SharedKey]
	if shared != nil && change.Event == fsmpb.SeatEvent_SEAT_EVENT_COST_CHANGED {
		// The product's cost in units has changed, and with it the weight of each session on the shared seats.
		shared.seatsPerSession += change.Seats
	}
}

func (l *Ledger) applyTicketChange(change *fsmpb.SeatChange) {
	queued := l.findTicket(change.Ticket)
	switch change.Event {
	case fsmpb.SeatEvent_SEAT_EVENT_OFFER_MADE, fsmpb.SeatEvent_SEAT_EVENT_OFFER_WITHDRAWN:
		if queued != nil {
			l.setOffer(queued, max(change.Seats, 0))
		}
	case fsmpb.SeatEvent_SEAT_EVENT_COST_CHANGED:
		if queued != nil {
			l.setOffer(queued, max(queued.offer.seats+change.Seats, 0))
		}
	case fsmpb.SeatEvent_SEAT_EVENT_TICKET_MOVED:
		if queued != nil {
			l.moveTicket(queued, change.Pool, l.clampTime(change.SinceMs))
		}
	case fsmpb.SeatEvent_SEAT_EVENT_TICKET_ENDED:
		l.removeTicket(change.Ticket)
	default:
	}
}
