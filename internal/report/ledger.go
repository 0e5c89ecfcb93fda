package report

import (
	"cmp"
	"fmt"
	"iter"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/audit"
)

// kindRestore is the command number of the audit entry that marks a restored backup.
const kindRestore = 10000

// endOfTimeMs is the end of the year 9900 in Unix milliseconds. No audit entry is later, so it also stands for
// "never".
const endOfTimeMs = 250_271_596_800_000

// expiryGrace is how long after its expiry a lease is presumed to have ended, if audit entries are missing.
const expiryGrace = time.Hour

// holding is a number of seats that one lease, offer or project occupies, and who is charged for them.
type holding struct {
	pool, product    string
	user, costCentre string
	groups           []string
	seats            int64
}

// Lease is a lease that is active according to the audit entries.
type Lease struct {
	ID                          uint64
	Pool, Product, User, Client string
	Project                     string
	// Seats is 0 for a connection to a project, whose token is one seat.
	Seats uint64
	// Since is when the lease was granted, Renewed is its last renewal, and Ends is when it expires without another
	// one.
	Since, Renewed, Ends time.Time
	Borrowed, Lingering  bool
	held                 holding
	// reportedIdle is true if its program reported that nobody has used it for longer than the pool allows.
	reportedIdle bool
	// external is true if a monitored server has granted the lease.
	external bool
	// sharedKey identifies the seats that the lease shares with others. It is zero if the lease has its own.
	sharedKey sharedKey
}

// poolState is a pool's latest definition, with its seats in use and its queue.
type poolState struct {
	*fsmpb.PoolRecord
	deleted       bool
	used          int64
	usedByProduct map[string]int64
	// tickets are in the order of the queue.
	tickets []*ticket
	// waiting counts the tickets without an offer, by product.
	waiting map[string]int
	// totals has the seats of all leases and projects by product, if the ledger keeps only totals.
	totals map[string]*holding
}

// sharedHolding has seats that several leases share: a project token, or the seat of one person or host with several
// sessions. The user of the first lease is charged.
type sharedHolding struct {
	held       holding
	leaseCount int
	// weight is how many of the pool's seats or units one session takes.
	weight int64
}

// sharedKey identifies a sharedHolding.
type sharedKey struct{ pool, name string }

// sharedKeyOf returns the key of a lease's shared seats, or zero. A project's name can't collide with a
// seats.HoldingKey.
func sharedKeyOf(record *fsmpb.LeaseRecord) sharedKey {
	if record.Project == "" && record.Seat == "" {
		return sharedKey{}
	}
	return sharedKey{record.Pool, cmp.Or(record.Project, seats.HoldingKey(record))}
}

// userKey identifies one user of a product in a pool.
type userKey struct{ pool, product, user string }

// Ledger reads audit entries in order, tracks who has which seats, and emits an Event for each change. It knows of
// seats that were checked out before its first entry only from a seat snapshot.
type Ledger struct {
	emit   func(*Event)
	pools  map[string]*poolState
	leases map[uint64]*Lease
	shared map[sharedKey]*sharedHolding
	// tickets maps each ticket that waits or has an offer to its pool.
	tickets map[uint64]*poolState
	inferenceState
	// totalsOnly is true after SwitchToTotals. Changes of usage then name no user, and Flush emits them.
	totalsOnly bool
	pending    pendingChange
	// outcomes caches decoded outcomes. It may be nil.
	outcomes *audit.Outcomes

	// First and Last are the numbers of the first and the last audit entry, and Begin and End are their times.
	// Missing counts the entries between them that were not there.
	First, Last, Missing uint64
	Begin, End           time.Time
	// lastGap is the end of the last gap in the entries, or zero if a snapshot has been loaded since.
	lastGap, lastSweep time.Time
	// incomplete is true if the last audit entry changed more seats than it lists.
	incomplete bool
	// repeats counts the denials that were compacted into the current entry.
	repeats uint64
}

// NewLedger returns a ledger that calls emit for each event as it goes through the audit entries.
func NewLedger(emit func(*Event)) *Ledger {
	return &Ledger{
		emit:           emit,
		pools:          map[string]*poolState{},
		leases:         map[uint64]*Lease{},
		shared:         map[sharedKey]*sharedHolding{},
		tickets:        map[uint64]*poolState{},
		inferenceState: inferenceState{lingering: map[userKey][]*Lease{}, offersDue: map[*poolState]bool{}},
	}
}

// Apply processes an audit entry. Entries must come in order, but some may be missing. It returns an error if the
// entry can't be read.
func (l *Ledger) Apply(entry *trail.Write) error {
	outcome, err := l.outcomes.Of(entry)
	if err != nil {
		return err
	}
	if entry.WallMs < 0 || entry.WallMs > endOfTimeMs {
		return fmt.Errorf("audit entry %d: its time is outside the years 1970 to 9900", entry.Seq)
	}
	l.advanceTo(entry)
	if entry.Kind == kindRestore {
		l.resetAfterRestore()
		return nil
	}
	l.changesListed = l.changesListed || rules.OutcomesTellMore.In(outcome.Rules)
	bulk := outcome.GetBulk()
	var body *fsmpb.Body
	if !l.totalsOnly || isRefusal(outcome) || slices.ContainsFunc(bulk.GetOutcomes(), isRefusal) {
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
	l.applyFollowedPools(outcome)
	return nil
}

func isRefusal(o *fsmpb.Outcome) bool { return o.Refusal != nil }

// advanceTo moves the ledger to an audit entry's number and time.
func (l *Ledger) advanceTo(entry *trail.Write) {
	if entry.WallMs != l.End.UnixMilli() {
		l.flush()
	}
	l.End = timeFromMs(entry.WallMs)
	if l.First == 0 {
		l.First = entry.Seq
		l.Begin = l.End
		l.lastSweep = l.End
	} else if entry.FirstSeq() > l.Last+1 || l.incomplete {
		l.Missing += max(entry.FirstSeq(), l.Last+1) - l.Last - 1
		l.lastGap = l.End
	}
	l.Last = entry.Seq
	l.incomplete = false
	l.repeats = entry.Occurrences() - 1
	if !l.lastGap.IsZero() && l.End.Sub(l.lastSweep) >= expiryGrace {
		l.endOverdueLeases()
	}
}

// applyOutcome applies the outcome of one command.
func (l *Ledger) applyOutcome(kind uint32, body *fsmpb.Body, outcome *fsmpb.Outcome) {
	// The outcome of a renewal has a lease without its pool.
	if status := outcome.GetLease(); status.GetLease() != nil && status.Lease.Pool == "" {
		if known := l.leases[status.Lease.Id]; known != nil {
			known.Renewed = l.End
			known.Ends = timeFromMs(status.EndsMs)
		}
	}
	if !l.changesListed {
		l.inferChanges(kind, body, outcome)
		return
	}
	changes := outcome.SeatChanges
	var checkout *fsmpb.Checkout
	if !l.totalsOnly || isRefusal(outcome) {
		changes = seats.SeatChanges(outcome)
		checkout = l.checkoutOf(body, outcome)
	}
	l.applyMonitoredPools(outcome, true)
	l.applyFollowedPools(outcome)
	for _, change := range changes {
		if !l.addToTotal(change, outcome) {
			l.flush()
			l.applyChange(change, checkout, outcome)
		}
		l.addEarlierUse(change)
	}
	l.applyMonitoredPools(outcome, false)
	l.incomplete = l.incomplete || outcome.SeatChangesOmitted > 0
	if changed := outcome.GetPool(); changed.GetPool().GetPool() != nil {
		l.definePool(changed.Pool, changed.Deleted)
	}
	if outcome.Refusal != nil && checkout != nil {
		l.emitDenial(checkout, body, outcome.Refusal)
	}
}

// addEarlierUse emits the time for which a standby seat was used at an isolated site.
func (l *Ledger) addEarlierUse(change *fsmpb.SeatChange) {
	if change.EarlierSeatMs > 0 {
		held := &holding{pool: change.Pool, product: change.Product, user: change.User, costCentre: change.CostCentre}
		event := l.usageEvent(held, 0)
		event.earlierSeatMs = change.EarlierSeatMs
		l.emit(event)
	}
}

// checkoutOf returns the checkout that a command decided, or nil. Claiming an offer decides the ticket's checkout.
func (l *Ledger) checkoutOf(body *fsmpb.Body, outcome *fsmpb.Outcome) *fsmpb.Checkout {
	if queued := l.findTicket(body.GetClaimOffer().GetTicket()); queued != nil {
		return queued.checkout
	}
	return seats.AskOf(body, outcome)
}

// applyChange applies one of the changes that an outcome lists. It ignores leases and tickets that the ledger doesn't
// know.
func (l *Ledger) applyChange(change *fsmpb.SeatChange, checkout *fsmpb.Checkout, outcome *fsmpb.Outcome) {
	lease := l.leases[change.Lease]
	if lease != nil {
		l.applySeatCount(lease, change)
	}
	switch change.Event {
	case fsmpb.SeatEvent_SEAT_EVENT_LEASE_BEGAN:
		if status := outcome.GetLease(); status.GetLease() != nil && checkout != nil {
			l.beginLease(status, change.Seats, checkout, change.Ticket)
		}
	case fsmpb.SeatEvent_SEAT_EVENT_LEASE_SEEN, seats.StandbyGranted:
		l.beginExternalLease(change)
	case fsmpb.SeatEvent_SEAT_EVENT_LEASE_LINGERS:
		if lease != nil {
			lease.Renewed = l.End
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
		if change.Seats > 0 {
			l.convertProject(sharedKey{change.Pool, change.Project}, change.Product, change.Seats)
		}
	default:
		l.applyTicketChange(change)
	}
}

func (l *Ledger) applySeatCount(lease *Lease, change *fsmpb.SeatChange) {
	held := l.holdingOf(lease)
	l.setSeats(held, max(held.seats+change.Seats, 0))
	if shared := l.shared[lease.sharedKey]; shared != nil && change.Event == fsmpb.SeatEvent_SEAT_EVENT_COST_CHANGED {
		shared.weight += change.Seats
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

// notDenials are the errors of a checkout or a claim that don't count as a denial, such as an invalid request.
var notDenials = []refusals.Code{
	refusals.Invalid, refusals.NotInitialised, refusals.IdempotencyMismatch, refusals.PoolNotFound,
	refusals.NoPool, refusals.ProductAmbiguous,
	refusals.TicketGone, refusals.TicketNotFound, refusals.NotTicketHolder, refusals.NotOffered,
}

func (l *Ledger) emitDenial(checkout *fsmpb.Checkout, body *fsmpb.Body, refusal *fsmpb.Refusal) {
	if !slices.Contains(notDenials, refusals.Code(refusal.Code)) {
		l.emitRequest(Denied, checkout, &Event{
			Code: refusals.Code(refusal.Code), Ticket: body.GetClaimOffer().GetTicket(), Repeats: l.repeats, cost: costOf(refusal),
		})
	}
}

// emitRequest completes an event from its checkout, and emits it.
func (l *Ledger) emitRequest(kind Kind, checkout *fsmpb.Checkout, event *Event) {
	event.Kind = kind
	event.Pool = checkout.Pool
	event.Product = checkout.Product
	event.Client = checkout.Client
	event.checkout = checkout
	if event.At.IsZero() {
		event.At = l.End
	}
	event.User = lowerUser(checkout.User)
	if pool := l.pools[checkout.Pool]; pool != nil {
		event.Site = pool.Pool.Site
	}
	l.emit(event)
}

// lowerUser converts the ASCII letters of a user name to lower case, as the state machine does.
func lowerUser(user string) string {
	return strings.Map(func(r rune) rune {
		if 'A' <= r && r <= 'Z' {
			return r + 'a' - 'A'
		}
		return r
	}, user)
}

// setSeats sets how many seats a holding has, and emits the change.
func (l *Ledger) setSeats(held *holding, seats int64) {
	delta := seats - held.seats
	if delta == 0 {
		return
	}
	pool := l.pool(held.pool)
	l.markOfferDue(pool)
	held.seats = seats
	pool.used += delta
	pool.usedByProduct[held.product] += delta
	l.emit(l.usageEvent(held, delta))
}

func (l *Ledger) usageEvent(held *holding, seats int64) *Event {
	pool := l.pool(held.pool)
	if pool.Watch.GetStale() {
		// The usage is unknown, so nobody is charged (rule O7).
		seats = 0
	}
	return &Event{
		Kind: UsageChanged, At: l.End, Pool: held.pool, Product: held.product, Site: pool.Pool.Site,
		User: held.user, CostCentre: held.costCentre, Groups: held.groups, Seats: seats,
	}
}

// holdings yields the holdings of a pool that have seats.
func (l *Ledger) holdings(pool string) iter.Seq[*holding] {
	return func(yield func(*holding) bool) {
		if l.pool(pool).used == 0 {
			return
		}
		more := true
		visit := func(held *holding) {
			if more && held.pool == pool && held.seats != 0 {
				more = yield(held)
			}
		}
		for _, lease := range l.leases {
			visit(&lease.held)
		}
		for _, shared := range l.shared {
			visit(&shared.held)
		}
		for _, held := range l.pool(pool).totals {
			visit(held)
		}
		for _, queued := range l.pool(pool).tickets {
			visit(&queued.offer)
		}
	}
}

// beginLease adds a lease that raises the seats in use by count. If the lease shares its seats, they belong to its
// sharedHolding.
func (l *Ledger) beginLease(status *fsmpb.LeaseStatus, count int64, checkout *fsmpb.Checkout, ticket uint64) *Lease {
	record := status.Lease
	since := l.clampTime(status.Lease.SinceMs)
	lease := &Lease{
		ID: record.Id, Pool: record.Pool, Product: record.Product, User: record.User, Client: record.Client, Project: record.Project, Seats: record.Count,
		Since: since, Renewed: since, Ends: timeFromMs(status.EndsMs), Borrowed: record.Borrow, external: record.Outside, sharedKey: sharedKeyOf(record),
		held: holding{pool: record.Pool, product: record.Product, user: record.User, costCentre: record.CostCentre, groups: record.Groups},
	}
	if lease.held.groups == nil {
		// Leases of earlier rules don't keep their groups.
		lease.held.groups = checkout.Groups
	}
	l.endLease(record.Id)
	l.leases[record.Id] = lease
	if key := lease.sharedKey; key.pool != "" {
		if l.shared[key] == nil {
			l.shared[key] = &sharedHolding{held: lease.held}
		}
		l.shared[key].leaseCount++
		//nolint:gosec // G115: a quantity is far below 2^63
		l.shared[key].weight = int64(seats.Weight(record))
	}
	held := l.holdingOf(lease)
	l.setSeats(held, held.seats+count)
	l.emitRequest(Granted, checkout, &Event{At: since, cost: record.Charge.GetCost(), Lease: record.Id, Ticket: ticket, leaseRecord: record})
	return lease
}

// holdingOf returns the holding that has a lease's seats.
func (l *Ledger) holdingOf(lease *Lease) *holding {
	if lease.sharedKey.pool != "" {
		return &l.shared[lease.sharedKey].held
	}
	return &lease.held
}

// clampTime converts a time from an audit entry, and limits it to the entry's corrected time. A wrong clock may have
// put it later.
func (l *Ledger) clampTime(ms int64) time.Time { return timeFromMs(min(ms, l.End.UnixMilli())) }

func (l *Ledger) lingersUntil(lease *Lease) time.Time {
	return l.End.Add(time.Duration(l.pool(lease.Pool).Pool.Linger) * time.Second)
}

// startLinger marks a lease as checked in, while its seats stay reserved for its user.
func (l *Ledger) startLinger(lease *Lease, until time.Time) {
	lease.Lingering = true
	lease.Ends = until
	l.noteLingering(lease)
	l.emitReturn(lease, l.End)
}

func (l *Ledger) emitReturn(lease *Lease, at time.Time) {
	l.emit(&Event{
		Kind: Returned, At: at, Pool: lease.Pool, Product: lease.Product, Site: l.pool(lease.Pool).Pool.Site,
		User: lease.User, Client: lease.Client, Lease: lease.ID,
	})
}

// endLease removes a lease, and frees the seats that it still has.
func (l *Ledger) endLease(id uint64) { l.endLeaseAt(id, l.End) }

// endLeaseAt is like endLease, for a lease whose holder finished at an earlier time.
func (l *Ledger) endLeaseAt(id uint64, at time.Time) {
	lease := l.leases[id]
	if lease == nil {
		return
	}
	delete(l.leases, id)
	l.setSeats(&lease.held, 0)
	if key := lease.sharedKey; key.pool != "" {
		shared := l.shared[key]
		shared.leaseCount--
		if shared.leaseCount == 0 {
			delete(l.shared, key)
			l.setSeats(&shared.held, 0)
		}
	}
	if lease.Lingering {
		l.forgetLingering(lease)
	} else {
		l.emitReturn(lease, at)
	}
}

// isSession reports whether the lease shares its seats with other sessions of the same person or host.
func (l *Lease) isSession() bool { return l.sharedKey.pool != "" && l.Project == "" }

// sharedSeats returns the seats or units that one session takes, and how many all sessions that share them have.
func (l *Ledger) sharedSeats(session *Lease) (perSession, total int64) {
	shared := l.shared[session.sharedKey]
	return shared.weight, shared.held.seats
}

// userKey returns the lease's pool, product and user.
func (l *Lease) userKey() userKey { return userKey{l.Pool, l.Product, l.User} }

// convertProject moves a project and its connections to another product.
func (l *Ledger) convertProject(key sharedKey, product string, seats int64) {
	project := l.shared[key]
	if project == nil || project.held.product == product {
		return
	}
	l.setSeats(&project.held, 0)
	project.held.product = product
	l.setSeats(&project.held, seats)
	for _, lease := range l.leases {
		if lease.Pool == key.pool && lease.Project == key.name {
			lease.Product = product
		}
	}
}

// definePool applies a pool's new definition. If its site changes, or a monitored pool becomes stale or fresh, the
// seats in use are freed under the old definition and taken again under the new one.
func (l *Ledger) definePool(record *fsmpb.PoolRecord, deleted bool) {
	l.flush()
	pool := l.pool(record.Pool.Name)
	moved := map[*holding]int64{}
	if pool.Pool.Site != record.Pool.Site || pool.Watch.GetStale() != record.Watch.GetStale() {
		for held := range l.holdings(record.Pool.Name) {
			moved[held] = held.seats
		}
	}
	for held := range moved {
		l.setSeats(held, 0)
	}
	pool.PoolRecord = record
	pool.deleted = deleted || record.Deleting || record.Watch.GetIgnored()
	l.markOfferDue(pool)
	l.emit(&Event{Kind: Defined, At: l.End, Pool: record.Pool.Name, Site: record.Pool.Site, definition: record, deleted: pool.deleted})
	for held, seats := range moved {
		l.setSeats(held, seats)
	}
}

// forgetDeletedPools frees the memory of the deleted pools that have no seats in use and no tickets.
func (l *Ledger) forgetDeletedPools() {
	maps.DeleteFunc(l.pools, func(_ string, pool *poolState) bool {
		return pool.deleted && pool.used == 0 && len(pool.tickets) == 0
	})
}

// pool finds a pool, or adds one that no audit entry has mentioned yet.
func (l *Ledger) pool(name string) *poolState {
	pool := l.pools[name]
	if pool == nil {
		pool = &poolState{
			PoolRecord:    &fsmpb.PoolRecord{Pool: &fsmpb.Pool{Name: name}},
			usedByProduct: map[string]int64{},
			waiting:       map[string]int{},
			totals:        map[string]*holding{},
		}
		l.pools[name] = pool
	}
	return pool
}

// endOverdueLeases ends expired leases from before the last gap, whose end may be in a missing entry. Later leases
// stay, because their renewals may only have been compacted.
func (l *Ledger) endOverdueLeases() {
	l.lastSweep = l.End
	for _, lease := range l.SortedLeases() {
		if lease.Since.Before(l.lastGap) && l.End.Sub(lease.Ends) > expiryGrace {
			l.endLease(lease.ID)
		}
	}
}

// resetAfterRestore ends all leases and tickets. No audit entry says who has seats in a restored backup, and the
// backup may follow older rules.
func (l *Ledger) resetAfterRestore() {
	l.dropTotals()
	for _, lease := range l.SortedLeases() {
		l.endLease(lease.ID)
	}
	for id := range l.tickets {
		l.removeTicket(id)
	}
	l.Missing++
	l.changesListed = false
}

// SortedLeases returns the active leases, the oldest first.
func (l *Ledger) SortedLeases() []*Lease {
	return slices.SortedFunc(maps.Values(l.leases), func(a, b *Lease) int {
		return cmp.Or(a.Since.Compare(b.Since), cmp.Compare(a.ID, b.ID))
	})
}
