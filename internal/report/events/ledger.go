package events

import (
	"fmt"
	"slices"
	"time"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/audit/fold"
	"github.com/licet/licet/internal/report/internal/calc"
)

// KindRestore is the command number of the audit entry that marks a restored backup.
const KindRestore = 10000

// Ledger turns the audit trail into the events that reports count. It reads audit entries in order, tracks who has
// which seats, and emits an Event for each change. It knows of seats that were checked out before its first entry only
// from a seat snapshot.
//
// An entry has a command (its body) and the command's outcome. A checkout results in a lease, a denial, or a ticket,
// which waits in a queue until it gets an offer of seats.
type Ledger struct {
	emit           func(*Event)
	Pools          map[string]*poolState
	Leases         map[uint64]*Lease
	sharedHoldings map[SharedKey]*sharedHolding
	poolByTicket   map[uint64]*poolState
	inferenceState
	// totalsOnly is true if the ledger counts only the seats of each pool and product, and not who has them. It then
	// adds up simultaneous changes in pending, until FlushPendingChange emits them as one event.
	totalsOnly bool
	pending    pendingChange
	// OutcomeCache may be nil.
	OutcomeCache *fold.OutcomeCache

	// FirstSeq and LastSeq number the first and the latest audit entry. StartTime and Now are their times.
	FirstSeq, LastSeq, MissingEntries uint64
	StartTime, Now                    time.Time
	// lastGapEnd is the time of the first entry after the latest gap. It is zero if there was no gap, or a snapshot has
	// been loaded since. lastOverdueSweep is when endOverdueLeases last ran.
	lastGapEnd       time.Time
	lastOverdueSweep time.Time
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
	if entry.WallMs < 0 || entry.WallMs > calc.EndOfTimeMs {
		return fmt.Errorf("audit entry %d: its time is outside the years 1970 to 9900", entry.Seq)
	}
	l.advanceTo(entry)
	if entry.Kind == KindRestore {
		l.resetAfterRestore()
		return nil
	}
	// Under newer rules, an outcome lists its changes of seats. For older entries, the ledger has to infer them.
	l.entriesListChanges = l.entriesListChanges || rules.OutcomesTellMore.In(outcome.Rules)
	bulk := outcome.GetBulk()
	var body *fsmpb.Body
	needsBody := l.needsCheckoutDetails(outcome) || slices.ContainsFunc(bulk.GetOutcomes(), isRefusal)
	if needsBody {
		// If this build doesn't know the command, or the audit trail omits its body, the outcome has to suffice.
		body, _ = fsm.DecodeBody(entry.Body())
	}
	if bulk == nil {
		l.applyOutcome(entry.Kind, body, outcome)
		return nil
	}
	l.applyBulkOutcome(body, outcome)
	return nil
}

// applyBulkOutcome applies each command of a bulk request. body may be nil.
func (l *Ledger) applyBulkOutcome(body *fsmpb.Body, outcome *fsmpb.Outcome) {
	items := body.GetBulk().GetItems()
	for i, itemOutcome := range outcome.GetBulk().Outcomes {
		var item *fsmpb.Body
		if i < len(items) {
			item = items[i]
		}
		l.applyOutcome(kindOfItem(item, itemOutcome), item, itemOutcome)
	}
	l.applyContractDrivenPools(outcome)
}

// needsCheckoutDetails reports whether the ledger must know who asked for what. For totals, that matters only in a
// denial.
func (l *Ledger) needsCheckoutDetails(o *fsmpb.Outcome) bool { return !l.totalsOnly || isRefusal(o) }

func isRefusal(o *fsmpb.Outcome) bool { return o.Refusal != nil }

// applyOutcome applies the outcome of one command.
func (l *Ledger) applyOutcome(kind uint32, body *fsmpb.Body, outcome *fsmpb.Outcome) {
	l.applyLeaseRenewal(outcome.GetLease())
	if l.entriesListChanges {
		l.applyListedChanges(body, outcome)
	} else {
		l.inferChanges(kind, body, outcome)
	}
}

// applyLeaseRenewal extends a lease if status is the result of a renewal.
func (l *Ledger) applyLeaseRenewal(status *fsmpb.LeaseStatus) {
	isRenewal := status.GetLease() != nil && status.Lease.Pool == "" // only a renewal omits the pool
	if !isRenewal {
		return
	}
	if known := l.Leases[status.Lease.Id]; known != nil {
		known.RenewedAt = l.Now
		known.ExpiresAt = calc.TimeFromMs(status.EndsMs)
	}
}

// checkoutOf returns the checkout that a command decided, or nil. Claiming an offer decides the ticket's checkout.
func (l *Ledger) checkoutOf(body *fsmpb.Body, outcome *fsmpb.Outcome) *fsmpb.Checkout {
	if queued := l.findTicket(body.GetClaimOffer().GetTicket()); queued != nil {
		return queued.checkout
	}
	return seats.AskOf(body, outcome)
}

// emitRequest completes an event from its checkout, and emits it.
func (l *Ledger) emitRequest(kind Kind, checkout *fsmpb.Checkout, event *Event) {
	event.Kind = kind
	event.Pool = checkout.Pool
	event.Product = checkout.Product
	event.Host = checkout.Client
	event.Checkout = checkout
	if event.At.IsZero() {
		event.At = l.Now
	}
	event.User = LowerUser(checkout.User)
	if pool := l.Pools[checkout.Pool]; pool != nil {
		event.Site = pool.Pool.Site
	}
	l.emit(event)
}

// clampTime converts a time from an audit entry, and limits it to the entry's corrected time. A wrong clock may have
// put it later.
func (l *Ledger) clampTime(ms int64) time.Time { return calc.TimeFromMs(min(ms, l.Now.UnixMilli())) }
