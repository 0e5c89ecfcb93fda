package events

import (
	"slices"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/seats"
)

// When seats become free, a pool offers them to a queued request (a ticket), and they count as in use from then on.
// Audit entries from early revisions of the state machine's rules don't record these offers, so this file infers them
// by going through the queue as the state machine did.

// inferOffers holds free seats for waiting requests (rules Q1, Q2). The audit entries don't record who got an offer,
// but one must have been made, because no request waits while seats are free. That inference doesn't hold for shared
// pools or pools with reservations, so their offers count only from the first audit entry that mentions them.
func (l *Ledger) inferOffers() {
	hasReservations := func(p *fsmpb.PoolProduct) bool { return len(p.Reservations) > 0 }
	for pool := range l.poolsDueForOffers {
		delete(l.poolsDueForOffers, pool)
		if !pool.Active || pool.Deleting {
			continue
		}
		if pool.Pool.Shared || slices.ContainsFunc(pool.Pool.Products, hasReservations) {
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
			// All products with waiting tickets have reached their caps.
			return false
		case queued.hasOffer() || slices.Contains(cappedProducts, product):
			continue
		case uint64(max(pool.seatsInUse+wanted, 0)) > pool.Pool.Size || l.hasJustExpired(queued.expiresAt):
			// The ticket holds up the whole queue until the pool has room for it, or its expiry is applied.
			return false
		case uint64(max(pool.seatsInUseByProduct[product]+wanted, 0)) > seats.UsableSeats(pool.Pool, product):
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
