package events

import (
	"maps"
	"slices"
	"time"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/internal/audit"
	"github.com/licet/licet/internal/report/internal/calc"
)

// LoadSnapshot makes the ledger continue from a seat snapshot, which lists all pools, leases and tickets (queued
// requests) as of one audit entry. It calls pauseOrStop after each item, and stops if that returns an error.
//
// The ledger reads the audit trail, tracks who has which seats, and emits the events that reports count. A snapshot
// supplies what the ledger hasn't read, such as checkouts before its first entry. If the ledger has leases 1 and 2, and
// the snapshot has 2 and 3, then lease 1 ends, lease 2 continues, and lease 3 begins.
func (l *Ledger) LoadSnapshot(snapshot audit.SeatSnapshot, pauseOrStop func() error) error {
	l.FlushPendingChange() // emits a buffered event while l.Now is still its time
	l.Now = calc.TimeFromMs(snapshot.WallMs)
	l.LastSeq = snapshot.Seq
	// The snapshot is complete, so missing or abridged audit entries before it no longer matter.
	l.lastGapEnd = time.Time{}
	l.LastEntryOmitsChanges = false
	if l.FirstSeq == 0 {
		// The ledger has read nothing yet, so its history begins here.
		l.FirstSeq = snapshot.Seq + 1
		l.StartTime = l.Now
		l.lastOverdueSweep = l.Now // starts the interval between searches for expired leases
	}
	// So far, the ledger may have tracked only a total for each pool and product. The snapshot's leases take the place
	// of those totals, or their seats would count twice.
	l.dropTotals()
	if err := l.removeAbsent(snapshot, pauseOrStop); err != nil {
		return err
	}
	return snapshot.Read(func(outcome *fsmpb.Outcome) error {
		l.AddSnapshotItem(outcome)
		return pauseOrStop()
	})
}

// AddSnapshotItem adds a pool, ticket or lease as fsm.View.Seats yields it. The item has the form of a command's
// outcome, which wraps a stored record in a status. That is why the getters repeat, as in GetLease().GetLease().
func (l *Ledger) AddSnapshotItem(outcome *fsmpb.Outcome) {
	switch status := outcome.GetLease(); {
	case outcome.GetPool().GetPool().GetPool() != nil:
		const notDeleted = false
		l.definePool(outcome.GetPool().Pool, notDeleted)
	case outcome.GetTicket().GetTicket().GetAsk() != nil:
		l.restoreTicket(outcome.GetTicket())
	case status.GetLease().GetPool() != "" && l.Leases[status.Lease.Id] == nil:
		l.restoreLease(status, seats.AskOf(nil, outcome)) // without a command, AskOf rebuilds the checkout
	}
}

// restoreLease adds a lease of a seat snapshot. A product can cost several of a pool's units for each seat, and the
// ledger counts the units: 2 seats at a cost of 5 count as 10.
func (l *Ledger) restoreLease(status *fsmpb.LeaseStatus, checkout *fsmpb.Checkout) {
	record := status.Lease
	cost := int64(max(record.Charge.GetCost(), 1)) //nolint:gosec // G115: a cost is far below 2^63
	const noTicket = 0
	lease := l.beginLease(status, l.addedSeats(record)*cost, checkout, noTicket)
	switch {
	case record.HeardMs != 0:
		lease.RenewedAt = l.clampTime(record.HeardMs)
	case record.Renewals > 0 && !record.Lingering:
		// Older records lack the time of the last renewal, which was one TTL before the lease's expiry.
		lease.RenewedAt = l.clampTime(status.EndsMs - int64(record.Ttl)*1000)
	}
	if record.Lingering {
		l.startLinger(lease, lease.ExpiresAt)
	}
}

// addedSeats returns how many seats a new lease adds to those in use. Leases can share seats: those of one person or
// host if the vendor allows it, and those of one project if the product is licensed per open project.
//
//	the lease                           first lease    further leases
//	has seats of its own                record.Count   record.Count
//	shares a person's or host's seats   record.Count   0 while those seats have room
//	shares a project's seat             1              0, because record.Sessions is 0
func (l *Ledger) addedSeats(record *fsmpb.LeaseRecord) int64 {
	shared := l.sharedHoldings[sharedKeyOf(record)]
	if shared != nil {
		// Sessions is how many leases can share a seat, or 0 for any number. With 3 for each seat, the seats are full
		// at 3, 6 or 9 leases.
		seatHasRoom := record.Sessions == 0 || shared.leaseCount%int(record.Sessions) != 0
		if seatHasRoom {
			return 0
		}
	}
	// A project's first lease opens the project, which takes one seat.
	if record.Project != "" && l.sharedHoldings[SharedKey{record.Pool, record.Project}] == nil {
		return 1 // the seat belongs to the project, so the lease's own Count is 0
	}
	return int64(record.Count) //nolint:gosec // G115: a quantity is far below 2^63
}

// restoreTicket adds or updates a ticket whose whole record is known.
func (l *Ledger) restoreTicket(status *fsmpb.TicketStatus) {
	if l.poolByTicket[status.Ticket.Id] == nil {
		const unknownReason = ""
		l.enqueue(status, unknownReason)
	}
	queued := l.findTicket(status.Ticket.Id)
	if pool := status.Ticket.GetAsk().GetPool(); pool != "" && pool != queued.checkout.Pool {
		l.moveTicket(queued, pool, l.clampTime(status.Ticket.SinceMs))
	}
	// An offer occupies seats, unless it is an offer to join a shared seat that is already in use.
	var offeredSeats int64
	if status.Ticket.Offered && !status.Ticket.Joins {
		cost := int64(max(status.Ticket.Charge.GetCost(), 1)) //nolint:gosec // G115: a cost is far below 2^63
		offeredSeats = queued.seatsWanted() * cost
	}
	l.setOffer(queued, offeredSeats)
	queued.expiresAt = calc.TimeFromMs(status.EndsMs)
	l.markOfferDue(l.poolByTicket[queued.id]) // the change may free seats for other tickets
}

// removeAbsent ends the leases, tickets and pools that a seat snapshot lacks. If reading stops early, it also ends
// those that it has not reached, so the ledger is incomplete after an error.
//
// As an exception, it ends a lease that the snapshot shows as lingering (checked in, but still kept for its user). The
// ledger may have missed that check-in, and AddSnapshotItem never updates a known lease. Once ended, the lease is added
// again as lingering.
func (l *Ledger) removeAbsent(snapshot audit.SeatSnapshot, pauseOrStop func() error) error {
	if len(l.Pools) == 0 {
		return nil
	}
	// Start with everything, and strike out what stays.
	leases := maps.Clone(l.Leases)
	tickets := maps.Clone(l.poolByTicket)
	pools := maps.Clone(l.Pools)
	err := snapshot.Read(func(outcome *fsmpb.Outcome) error {
		if !outcome.GetLease().GetLease().GetLingering() {
			delete(leases, outcome.GetLease().GetLease().GetId())
		}
		delete(tickets, outcome.GetTicket().GetTicket().GetId())
		delete(pools, outcome.GetPool().GetPool().GetPool().GetName())
		return pauseOrStop()
	})
	for id := range leases {
		l.endLease(id)
	}
	for id := range tickets {
		l.removeTicket(id)
	}
	for _, name := range slices.Sorted(maps.Keys(pools)) {
		if pool := pools[name]; !pool.Deleted {
			const deleted = true
			l.definePool(pool.PoolRecord, deleted)
		}
	}
	return err
}
