package events

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/audit"
	"github.com/licet/licet/internal/audit/fold"
	"github.com/licet/licet/internal/report/core"
)

// KindRestore is the command number of the audit entry that marks a restored backup.
const KindRestore = 10000

// Ledger turns audit entries into events. It knows of seats that were checked out before its first entry only from a
// seat snapshot.
type Ledger struct {
	emit           func(*Event)
	Pools          map[string]*poolState
	Leases         map[uint64]*Lease
	sharedHoldings map[SharedKey]*sharedHolding
	poolByTicket   map[uint64]*poolState
	inferenceState
	// totalsOnly is true if the ledger counts only the seats of each pool and product; see TrySwitchToTotals.
	totalsOnly bool
	pending    pendingChange
	// OutcomeCache may be nil.
	OutcomeCache *fold.OutcomeCache
	// NameNow returns the name that a pool's user of some time has as of LastSeq. If it is nil, renames are ignored.
	NameNow func(pool *fsmpb.PoolRecord, user string, since time.Time) string

	// LastSeq and Now are the number and the time of the latest audit entry.
	LastSeq uint64
	Now     time.Time
	// lastGapEnd is the time of the first entry after the latest gap. It is zero if there was no gap, or a snapshot has
	// been loaded since.
	lastGapEnd, lastOverdueSweep time.Time
	// LastEntryOmitsChanges is true if the last audit entry changed more seats than it lists.
	LastEntryOmitsChanges bool
	// repeatedDenials counts the denials that were compacted into the current entry.
	repeatedDenials uint64
}

// NewLedger returns a ledger that calls emit for each event as it goes through the audit entries.
func NewLedger(emit func(*Event)) *Ledger {
	return &Ledger{
		emit:           emit,
		Pools:          map[string]*poolState{},
		Leases:         map[uint64]*Lease{},
		sharedHoldings: map[SharedKey]*sharedHolding{},
		poolByTicket:   map[uint64]*poolState{},
		inferenceState: inferenceState{
			lingeringByUser:   map[UserKey][]*Lease{},
			poolsDueForOffers: map[*poolState]bool{},
		},
	}
}

// Apply processes an audit entry. Entries must come in order, but some may be missing. It returns an error if the
// entry can't be read.
func (l *Ledger) Apply(entry *trail.Write) error {
	outcome, err := l.OutcomeCache.OutcomeOf(entry)
	if err != nil {
		return err
	}
	if entry.WallMs < 0 || entry.WallMs > core.EndOfTimeMs {
		return fmt.Errorf("audit entry %d: its time is outside the years 1970 to 9900", entry.Seq)
	}
	l.advanceTo(entry)
	if entry.Kind == KindRestore {
		l.resetAfterRestore(outcome)
		return nil
	}
	// Under newer rules, an outcome lists its changes of seats. For older entries, the ledger has to infer them.
	l.entriesListChanges = l.entriesListChanges || rules.OutcomesTellMore.In(outcome.Rules)
	bulk := outcome.GetBulk()
	var body *fsmpb.Body
	if l.needsCheckoutDetails(outcome) || slices.ContainsFunc(bulk.GetOutcomes(), isRefusal) {
		// If this build doesn't know the command, or the audit trail omits its body, the outcome has to suffice.
		body, _ = fsm.DecodeBody(entry.Body())
	}
	if bulk == nil {
		l.applyOutcome(entry.Kind, body, outcome)
		return nil
	}
	items := body.GetBulk().GetItems()
	for i, itemOutcome := range bulk.Outcomes {
		var item *fsmpb.Body
		if i < len(items) {
			item = items[i]
		}
		l.applyOutcome(kindOfItem(item, itemOutcome), item, itemOutcome)
	}
	l.applyContractDrivenPools(outcome)
	return nil
}

// needsCheckoutDetails reports whether it matters who asked for what. For totals, it does only in a denial.
func (l *Ledger) needsCheckoutDetails(o *fsmpb.Outcome) bool { return !l.totalsOnly || isRefusal(o) }

func isRefusal(o *fsmpb.Outcome) bool { return o.Refusal != nil }

func (l *Ledger) emitGroup(outcome *fsmpb.Outcome) {
	if group := outcome.GetGroup(); group != nil {
		l.emit(&Event{Kind: GroupChanged, At: l.Now, Group: group})
	}
}

func (l *Ledger) applyOutcome(kind uint32, body *fsmpb.Body, outcome *fsmpb.Outcome) {
	status := outcome.GetLease()
	// Only a renewal omits the pool.
	if known := l.Leases[status.GetLease().GetId()]; known != nil && status.GetLease().GetPool() == "" {
		known.RenewedAt = l.Now
		known.ExpiresAt = core.TimeFromMs(status.EndsMs)
	}
	l.emitGroup(outcome)
	l.applyRename(outcome.GetRenamed())
	if l.entriesListChanges {
		l.applyListedChanges(body, outcome)
	} else {
		l.inferChanges(kind, body, outcome)
	}
	l.applyHostGroups(outcome)
}

// checkoutOf returns the checkout that a command decided, or nil. Claiming an offer decides the ticket's checkout.
func (l *Ledger) checkoutOf(body *fsmpb.Body, outcome *fsmpb.Outcome) *fsmpb.Checkout {
	if queued := l.findTicket(body.GetClaimOffer().GetTicket()); queued != nil {
		return queued.checkout
	}
	return seats.AskOf(body, outcome)
}

func (l *Ledger) emitRequest(kind Kind, checkout *fsmpb.Checkout, event *Event) {
	event.Kind = kind
	event.Pool = checkout.Pool
	event.Product = checkout.Product
	event.Host = checkout.Client
	event.Checkout = checkout
	event.At = cmp.Or(event.At, l.Now)
	event.User = plain.Lower(checkout.User)
	l.emit(event)
}

// clampTime limits a time from an audit entry to the entry's corrected time. A wrong clock may have put it later.
func (l *Ledger) clampTime(ms int64) time.Time { return core.TimeFromMs(min(ms, l.Now.UnixMilli())) }

func (l *Ledger) applyListedChanges(body *fsmpb.Body, outcome *fsmpb.Outcome) {
	changes := outcome.SeatChanges
	var checkout *fsmpb.Checkout
	if l.needsCheckoutDetails(outcome) {
		changes = seats.SeatChanges(outcome) // the same changes, with their names filled in
		checkout = l.checkoutOf(body, outcome)
	}
	// A monitored server's new pools come before its seats, which need them.
	for _, record := range outcome.Watched {
		if record.Pool != nil && record.Id != 0 {
			l.definePool(record, false)
		}
	}
	l.applyContractDrivenPools(outcome)
	for _, change := range changes {
		// Emit the pending sum before any change that is not part of it, so that the events stay in order.
		if !l.addToTotal(change, outcome) {
			l.FlushPendingChange()
			l.applyChange(change, checkout, outcome)
		}
		if change.EarlierSeatMs > 0 {
			// An isolated node granted the seat during a network partition, so its usage is known only now.
			payer := standbyPayer(change, outcome)
			held := &holding{pool: change.Pool, product: change.Product, payers: []Payer{payer}}
			l.emitUsage(held, 0, change.EarlierSeatMs)
		}
	}
	l.updateMonitoredPools(outcome)
	l.LastEntryOmitsChanges = l.LastEntryOmitsChanges || outcome.SeatChangesOmitted > 0
	// The command itself may have created, changed or deleted a pool.
	if changed := outcome.GetPool(); changed.GetPool().GetPool() != nil {
		l.definePoolBy(body, changed.Pool, changed.Deleted)
	}
	if outcome.Refusal != nil && checkout != nil {
		l.emitDenial(checkout, body, outcome.Refusal)
	}
}

// applyChange ignores leases and tickets that the ledger doesn't know.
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
	case fsmpb.SeatEvent_SEAT_EVENT_LEASE_SEEN, leases.StandbyGranted:
		l.beginExternalLease(change)
	case fsmpb.SeatEvent_SEAT_EVENT_LEASE_LINGERS:
		if lease != nil {
			lease.RenewedAt = l.Now
			l.startLinger(lease, l.lingersUntil(lease))
		}
	case fsmpb.SeatEvent_SEAT_EVENT_LEASE_ENDED:
		l.endLeaseAt(change.Lease, l.endTimeOf(lease, change))
	case fsmpb.SeatEvent_SEAT_EVENT_DENIAL_SEEN, fsmpb.SeatEvent_SEAT_EVENT_QUEUEING_SEEN,
		fsmpb.SeatEvent_SEAT_EVENT_DEQUEUEING_SEEN, fsmpb.SeatEvent_SEAT_EVENT_OUTAGE_DENIAL:
		// The request was made at a monitored server or an isolated node.
		kind := KindBySeatEvent[change.Event]
		request := externalCheckout(change, change.Asked)
		request.Queue = kind != Denied
		l.emitRequest(kind, request, &Event{At: l.clampTime(change.SinceMs), Reason: refusals.Code(change.Lacks)})
	case fsmpb.SeatEvent_SEAT_EVENT_TICKET_BEGAN:
		l.enqueue(outcome.GetTicket(), refusals.Code(change.Lacks))
	case fsmpb.SeatEvent_SEAT_EVENT_PROJECT_CONVERTED:
		// One change frees the project's old seats, and another takes the new ones. convertProject does both.
		if change.Seats > 0 {
			l.convertProject(SharedKey{change.Pool, change.Project}, change.Product, change.Seats)
		}
	default:
		l.applyTicketChange(change)
	}
}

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
	if queued == nil {
		return
	}
	switch change.Event {
	case fsmpb.SeatEvent_SEAT_EVENT_OFFER_MADE, fsmpb.SeatEvent_SEAT_EVENT_OFFER_WITHDRAWN:
		l.setOffer(queued, max(change.Seats, 0))
	case fsmpb.SeatEvent_SEAT_EVENT_COST_CHANGED:
		l.setOffer(queued, max(queued.offer.seats+change.Seats, 0))
	case fsmpb.SeatEvent_SEAT_EVENT_TICKET_MOVED:
		l.moveTicket(queued, change.Pool, l.clampTime(change.SinceMs))
	case fsmpb.SeatEvent_SEAT_EVENT_TICKET_ENDED:
		l.removeTicket(change.Ticket)
	default:
	}
}

func (l *Ledger) advanceTo(entry *trail.Write) {
	if entry.WallMs != l.Now.UnixMilli() {
		l.FlushPendingChange()
	}
	l.Now = core.TimeFromMs(entry.WallMs)
	if l.LastEntryOmitsChanges || l.MissingBefore(entry) > 0 {
		l.lastGapEnd = l.Now
	}
	l.LastSeq = entry.Seq
	l.LastEntryOmitsChanges = false
	l.repeatedDenials = entry.Occurrences() - 1
	if !l.lastGapEnd.IsZero() && l.Now.Sub(l.lastOverdueSweep) >= expiryGrace {
		l.endOverdueLeases()
	}
}

// MissingBefore returns how many audit entries are missing between the ledger's last entry and this one. A compacted
// entry stands for all numbers from its FirstSeq on.
func (l *Ledger) MissingBefore(entry *trail.Write) uint64 {
	if l.LastSeq == 0 {
		return 0
	}
	return core.SubOrZero(entry.FirstSeq(), l.LastSeq+1)
}

// expiryGrace is how long after its expiry a lease is presumed to have ended, if audit entries are missing.
const expiryGrace = time.Hour

// endOverdueLeases ends expired leases that began before the last gap, because a missing entry may have ended them. A
// lease that began after the gap stays even if it looks expired, because compaction may have dropped its renewals.
func (l *Ledger) endOverdueLeases() {
	l.lastOverdueSweep = l.Now
	for _, lease := range l.SortedLeases() {
		if lease.GrantedAt.Before(l.lastGapEnd) && l.Now.Sub(lease.ExpiresAt) > expiryGrace {
			l.endLease(lease.ID)
		}
	}
}

// resetAfterRestore ends all leases, which the next seat snapshot brings back, and forgets the rules, because the
// backup may follow older ones. A ticket that the restore has kept stays, or else it would count as a second request.
func (l *Ledger) resetAfterRestore(outcome *fsmpb.Outcome) {
	l.dropTotals()
	for _, lease := range l.SortedLeases() {
		l.endLease(lease.ID)
	}
	for _, change := range outcome.SeatChanges {
		if change.Event == fsmpb.SeatEvent_SEAT_EVENT_TICKET_ENDED {
			l.removeTicket(change.Ticket)
		}
	}
	if !rules.RestoresRecordSeats.In(outcome.Rules) { // the entry doesn't say which tickets have ended
		for id := range l.poolByTicket {
			l.removeTicket(id)
		}
	}
	l.entriesListChanges = false
}

// LoadSnapshot makes the ledger continue from a seat snapshot. If the ledger has leases 1 and 2, and the snapshot has 2
// and 3, then lease 1 ends and lease 3 begins. It calls pauseOrStop after each item, and stops at its error.
func (l *Ledger) LoadSnapshot(snapshot audit.SeatSnapshot, pauseOrStop func() error) error {
	l.FlushPendingChange() // emits a buffered event while l.Now is still its time
	l.Now = core.TimeFromMs(snapshot.WallMs)
	l.LastSeq = snapshot.Seq
	// The snapshot is complete, so missing or abridged audit entries before it no longer matter.
	l.lastGapEnd = time.Time{}
	l.LastEntryOmitsChanges = false
	l.dropTotals() // the snapshot's leases take their place
	if err := l.removeAbsent(snapshot, pauseOrStop); err != nil {
		return err
	}
	l.emit(&Event{Kind: GroupChanged, At: l.Now})
	return snapshot.Read(func(outcome *fsmpb.Outcome) error {
		l.emitGroup(outcome)
		l.AddSnapshotItem(outcome)
		return pauseOrStop()
	})
}

// AddSnapshotItem adds a pool, ticket or lease as fsm.View.Seats yields it.
func (l *Ledger) AddSnapshotItem(outcome *fsmpb.Outcome) {
	switch status := outcome.GetLease(); {
	case outcome.GetPool().GetPool().GetPool() != nil:
		l.definePool(outcome.GetPool().Pool, false)
	case outcome.GetTicket().GetTicket().GetAsk() != nil:
		l.restoreTicket(outcome.GetTicket())
	case status.GetLease().GetPool() != "" && l.Leases[status.Lease.Id] == nil:
		l.restoreLease(status, seats.AskOf(nil, outcome)) // without a command, AskOf rebuilds the checkout
	}
	l.applyHostGroups(outcome)
}

// restoreLease adds a lease of a seat snapshot. In a pool of units, 2 seats at a cost of 5 count as 10.
func (l *Ledger) restoreLease(status *fsmpb.LeaseStatus, checkout *fsmpb.Checkout) {
	record := status.Lease
	added := l.addedSeats(record) * int64(max(record.Charge.GetCost(), 1)) //nolint:gosec // G115: far below 2^63
	if !record.Borrow && len(status.SharedWith) > 0 {
		added = 0 // the seat is counted for the borrow (rule H4)
	}
	lease := l.beginLease(status, added, checkout, 0)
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

// addedSeats returns how many seats a new lease adds to those in use, which is none if it joins a shared seat.
func (l *Ledger) addedSeats(record *fsmpb.LeaseRecord) int64 {
	shared := l.sharedHoldings[sharedKeyOf(record)]
	// Sessions is how many leases can share a seat, or 0 for any number.
	if shared != nil && (record.Sessions == 0 || shared.leaseCount%int(record.Sessions) != 0) {
		return 0
	}
	if record.Project != "" && shared == nil {
		return 1 // the seat belongs to the project, so the lease's own Count is 0
	}
	return int64(record.Count) //nolint:gosec // G115: a quantity is far below 2^63
}

// restoreTicket adds or updates a ticket whose whole record is known.
func (l *Ledger) restoreTicket(status *fsmpb.TicketStatus) {
	l.enqueue(status, "") // ignores a known ticket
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
	queued.expiresAt = core.TimeFromMs(status.EndsMs)
	l.markOfferDue(l.poolByTicket[queued.id])
}

// removeAbsent ends the leases, tickets and pools that a seat snapshot lacks. If reading stops early, it also ends
// those that it has not reached, so the ledger is incomplete after an error.
//
// It also ends a lease that the snapshot shows as lingering, so that it is added again as such. The ledger may have
// missed that check-in, and AddSnapshotItem never updates a known lease.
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
			l.definePool(pool.PoolRecord, true)
		}
	}
	return err
}
