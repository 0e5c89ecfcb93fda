package events

import (
	"cmp"
	"slices"
	"time"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/refusals"
)

// Reports need to know when seats were taken and freed. Today's audit entries list those changes, but entries from
// early revisions of the state machine's rules don't. This file infers the changes from each command and its outcome.

// The command numbers, which identify a command if the audit trail omits its body.
const (
	kindCheckout   = 43
	kindClaimOffer = 50
	// kindOtherBulkItem is not a real command number. It stands for a renewal or a check-in within a bulk command.
	kindOtherBulkItem = 0
)

// maxExpiryDelay is the longest time that the leader takes to apply the expiry of a lease.
const maxExpiryDelay = 10 * time.Second

// inferenceState is the part of a Ledger that only old audit entries need.
type inferenceState struct {
	// entriesListChanges is true from the first audit entry that is marked with later rules. Nothing is inferred after
	// it. An entry that changes no seats may lack the mark, so a few new entries can still reach inferChanges.
	entriesListChanges bool
	// Each user's oldest lease comes first.
	lingeringByUser map[UserKey][]*Lease
	// poolsDueForOffers are the pools with waiting tickets that have changed since inferOffers ran.
	poolsDueForOffers map[*poolState]bool
	// ticketsExamined counts the tickets that were considered for an offer. A test uses it to bound the work.
	ticketsExamined uint64
}

func (l *Ledger) inferChanges(kind uint32, body *fsmpb.Body, outcome *fsmpb.Outcome) {
	switch {
	case outcome.Refusal != nil:
		l.inferDenial(kind, body, outcome)
		return
	case outcome.GetLease().GetLease().GetPool() != "": // the outcome of a renewal has no pool
		l.inferGrant(body, outcome)
	case outcome.GetLeaseEnded() != nil && !outcome.GetLeaseEnded().Already:
		// Within a bulk command, only a check-in can end a lease.
		checkedIn := body.GetCheckIn() != nil || kind == kindOtherBulkItem
		l.inferCheckIn(outcome.GetLeaseEnded().Lease, checkedIn)
	case outcome.GetTicket().GetTicket() != nil:
		l.inferTicket(outcome.GetTicket())
		// Keeping a ticket alive frees no seats, so skip inferOffers. This may also be an unmarked new entry (see
		// entriesListChanges), for which the old rules would invent offers.
		if body.GetKeepTicket() != nil {
			return
		}
	case outcome.GetProject().GetProject() != nil:
		project := outcome.GetProject().Project // it has moved to another product, and takes one seat
		l.convertProject(SharedKey{project.Pool, project.Project}, project.Product, 1)
	case outcome.GetExpired() != nil:
		l.inferExpiry(outcome.GetExpired())
	case outcome.GetPool().GetPool().GetPool() != nil:
		l.inferPool(body, outcome.GetPool())
	default:
		return
	}
	l.inferOffers()
}

func kindOfItem(item *fsmpb.Body, outcome *fsmpb.Outcome) uint32 {
	// The refusal of a renewal or a check-in names its lease, so any other refusal is that of a checkout.
	deniedWithoutBody := item.GetKind() == nil && outcome.GetRefusal() != nil &&
		refusals.Fact(outcome.Refusal, "lease") == nil
	if item.GetCheckout() != nil || deniedWithoutBody {
		return kindCheckout
	}
	return kindOtherBulkItem
}

func (l *Ledger) inferDenial(kind uint32, body *fsmpb.Body, outcome *fsmpb.Outcome) {
	if kind != kindCheckout && kind != kindClaimOffer {
		return
	}
	checkout := l.checkoutOf(body, outcome)
	if checkout == nil {
		// The body was too long for the audit trail.
		checkout = &fsmpb.Checkout{
			Pool:    refusals.Fact(outcome.Refusal, "pool").GetText(),
			Product: refusals.Fact(outcome.Refusal, "product").GetText(),
		}
	}
	l.emitDenial(checkout, body, outcome.Refusal)
}

func (l *Ledger) inferGrant(body *fsmpb.Body, outcome *fsmpb.Outcome) {
	record := outcome.GetLease().Lease
	checkout := l.checkoutOf(body, outcome)
	claimedTicket := body.GetClaimOffer().GetTicket() // 0 for a direct checkout
	pool := l.findOrAddPool(record.Pool)
	l.removeTicket(claimedTicket)
	if record.Project == "" && pool.Pool.Linger > 0 {
		// The new lease gets the seats of the oldest lease that lingers for its user.
		list := l.lingeringByUser[UserKey{record.Pool, record.Product, record.User}]
		if i := slices.IndexFunc(list, func(lease *Lease) bool { return !l.hasJustExpired(lease.ExpiresAt) }); i >= 0 {
			l.endLease(list[i].ID)
		}
	}
	if l.sharedHoldings[SharedKey{record.Pool, record.Project}] != nil {
		// The user may have been waiting for the project that they have now joined.
		forSameProject := func(queued *ticket) bool {
			wanted := queued.checkout
			return wanted.Project == record.Project && wanted.User == record.User && wanted.Product == record.Product
		}
		if i := slices.IndexFunc(pool.queue, forSameProject); i >= 0 {
			l.removeTicket(pool.queue[i].id)
		}
	}
	l.beginLease(outcome.GetLease(), l.addedSeats(record), checkout, claimedTicket)
}

// hasJustExpired reports whether a lease or ticket has expired, although no audit entry has removed it yet. If end is
// long past, it returns false: leases and tickets don't age while the cluster has no leader (rule D2), so one that
// still exists must have gained time in an outage.
func (l *Ledger) hasJustExpired(end time.Time) bool {
	return !l.Now.Before(end) && l.Now.Sub(end) <= maxExpiryDelay
}

func (l *Ledger) inferTicket(status *fsmpb.TicketStatus) {
	record := status.Ticket
	if status.Gone || record.Ask == nil {
		l.removeTicket(record.Id)
		return
	}
	if l.poolByTicket[record.Id] == nil {
		// Under the first rules, a new ticket replaced the user's expired ticket for the same product.
		for _, queued := range slices.Clone(l.findOrAddPool(record.Ask.Pool).queue) {
			if queued.checkout.User == record.Ask.User && queued.checkout.Product == record.Ask.Product &&
				!queued.expiresAt.After(l.Now) {
				l.removeTicket(queued.id)
			}
		}
	}
	l.restoreTicket(status)
}

// inferExpiry ends expired leases and tickets in the same order as the state machine did, because the seats that one
// frees are offered before the next one ends.
func (l *Ledger) inferExpiry(expired *fsmpb.Expired) {
	type expiry struct {
		id       uint64
		isTicket bool
		at       time.Time
	}
	var expiries []expiry
	for _, id := range expired.Leases {
		if known := l.Leases[id]; known != nil && !known.Borrowed {
			expiries = append(expiries, expiry{id: id, at: known.ExpiresAt})
			continue
		}
		// The state machine ends borrowed leases first, so they need no sorting. endLease ignores an unknown lease.
		l.endLease(id)
		l.inferOffers()
	}
	for _, id := range slices.Concat(expired.Offers, expired.Tickets) {
		if queued := l.findTicket(id); queued != nil {
			expiries = append(expiries, expiry{id: id, isTicket: true, at: queued.expiresAt})
		}
	}
	slices.SortFunc(expiries, func(a, b expiry) int {
		return cmp.Or(a.at.Compare(b.at), cmp.Compare(a.id, b.id))
	})
	for _, e := range expiries {
		if e.isTicket {
			l.removeTicket(e.id)
		} else {
			l.endLease(e.id)
		}
		l.inferOffers()
	}
}

func (l *Ledger) inferPool(body *fsmpb.Body, changed *fsmpb.PoolChanged) {
	for _, id := range changed.Leases {
		l.endLease(id)
	}
	for _, id := range changed.Tickets {
		l.removeTicket(id)
	}
	if body.GetActivatePool() != nil && !changed.Pool.Active {
		// Deactivating a pool withdraws its offers.
		for _, queued := range l.findOrAddPool(changed.Pool.Pool.Name).queue {
			l.setOffer(queued, 0)
		}
	}
	l.definePool(changed.Pool, changed.Deleted)
}

func (l *Ledger) inferCheckIn(id uint64, checkedIn bool) {
	lease := l.Leases[id]
	if lease != nil && checkedIn && lease.Project == "" && l.findOrAddPool(lease.Pool).Pool.Linger > 0 {
		l.startLinger(lease, l.lingersUntil(lease))
	} else {
		l.endLease(id)
	}
}

func (s *inferenceState) noteLingering(lease *Lease) {
	key := lease.UserKey()
	i, _ := slices.BinarySearchFunc(s.lingeringByUser[key], lease.ID, func(l *Lease, id uint64) int {
		return cmp.Compare(l.ID, id)
	})
	s.lingeringByUser[key] = slices.Insert(s.lingeringByUser[key], i, lease)
}

func (s *inferenceState) forgetLingering(lease *Lease) {
	key := lease.UserKey()
	s.lingeringByUser[key] = slices.DeleteFunc(s.lingeringByUser[key], func(l *Lease) bool { return lease == l })
	if len(s.lingeringByUser[key]) == 0 {
		delete(s.lingeringByUser, key)
	}
}

// inferOffers holds free seats for waiting requests (rules Q1, Q2). The audit entries don't record who got an offer,
// but one must have been made, because no request waits while seats are free. That inference doesn't hold for shared
// pools or pools with reservations, so their offers count only from the first audit entry that mentions them.
func (l *Ledger) inferOffers() {
	for pool := range l.poolsDueForOffers {
		delete(l.poolsDueForOffers, pool)
		if !pool.Active || pool.Deleting || pool.Pool.Shared || pool.hasReservations() {
			continue
		}
		for l.inferNextOffer(pool) {
			// Each call makes one offer.
		}
	}
}

// inferNextOffer makes an offer to the first ticket of a pool that can have seats, and reports whether there was one.
func (l *Ledger) inferNextOffer(pool *poolState) bool {
	var cappedProducts []string
	for _, queued := range pool.queue {
		l.ticketsExamined++
		wanted := queued.seatsWanted()
		product := queued.checkout.Product
		switch {
		case len(cappedProducts) == len(pool.waitingByProduct):
			return false // all products with waiting tickets have reached their caps
		case queued.hasOffer() || slices.Contains(cappedProducts, product):
			continue
		case uint64(max(pool.seatsInUse+wanted, 0)) > pool.Pool.Size || l.hasJustExpired(queued.expiresAt):
			// The ticket holds up the whole queue until the pool has room for it, or its expiry is applied.
			return false
		case uint64(max(pool.seatsInUseByProduct[product]+wanted, 0)) > pools.UsableSeats(pool.Pool, product):
			// The ticket holds up only the later tickets for the same product.
			cappedProducts = append(cappedProducts, product)
		default:
			l.setOffer(queued, wanted)
			return queued.hasOffer()
		}
	}
	return false
}

func (s *inferenceState) adjustWaitingCount(pool *poolState, queued *ticket, delta int) {
	pool.waitingByProduct[queued.checkout.Product] += delta
	if pool.waitingByProduct[queued.checkout.Product] == 0 {
		delete(pool.waitingByProduct, queued.checkout.Product)
	}
	s.markOfferDue(pool)
}

// markOfferDue notes a change that may free seats for the pool's queue.
func (s *inferenceState) markOfferDue(pool *poolState) {
	if len(pool.waitingByProduct) > 0 {
		s.poolsDueForOffers[pool] = true
	}
}
