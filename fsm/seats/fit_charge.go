package seats

import (
	"cmp"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/rules"
)

// This file chooses the contracts to which a request's seats are charged, if its pool has several. Suppose that a seat
// costs 5 units in contracts A and C, and 8 in B. A request (ask) can't mix prices, so A and C form one group (of type
// sources), and B another. For 2 seats, amountNeeded is 10 in the first group and 16 in the second. ranksBefore chooses
// the group, and chargeFor divides the amount among its contracts.
//
// A contract's seats are used in tiers: first the seats set aside for this pool, then all bought seats, and last the
// overdraft, which the vendor allows beyond the bought seats. A borrow takes seats for some days of offline use.
//
// HasRule(rules.X) is true today, and false only when old log entries are replayed.

// ranksBefore reports whether group a serves a request better than group b. For a borrow, the group whose bought seats
// last longer is better, because a borrow can't outlast its contract. Otherwise the lower tier wins: for example,
// a group with free bought seats is better than one that would need its overdraft.
func (t *Tables) ranksBefore(a, b sources, ask *fsmpb.Checkout) bool {
	untilA := t.borrowableUntilMs(a, ask)
	untilB := t.borrowableUntilMs(b, ask)
	if untilA != untilB {
		return untilA > untilB
	}
	// Count only the contracts that last that long. For an ordinary lease the time is 0, so all of them count.
	tierA := a.lastingUntil(untilA).tierFor(a.amountNeeded(ask))
	tierB := b.lastingUntil(untilB).tierFor(b.amountNeeded(ask))
	return tierA < tierB
}

// borrowableUntilMs returns the latest time, up to the requested end of a borrow, until which a group has enough bought
// seats. It is 0 if the group has too few even now, or if the request is not for a borrow.
func (t *Tables) borrowableUntilMs(group sources, ask *fsmpb.Checkout) (ms int64) {
	if ask.BorrowDays == 0 || !t.HasRule(rules.BorrowsGetLastingSeats) {
		return 0
	}
	for _, src := range group {
		until := min(src.usableUntilMs(), t.Now.WallMs+int64(ask.BorrowDays)*base.DayMs)
		if until > ms && group.lastingUntil(until).free(boughtTier) >= group.amountNeeded(ask) {
			ms = until
		}
	}
	return ms
}

// chargeFor says to which contracts of a group a request's seats are charged. It returns nil for a pool without a
// Stock. Such a pool has one contract and plain seats, so there is nothing to record.
func (t *Tables) chargeFor(p *Pool, group sources, ask *fsmpb.Checkout) *fsmpb.Charge {
	if p.Stock == nil {
		return nil
	}
	// Prefer the contracts that last as long as the seats are needed.
	parts := group.splitUntil(group.amountNeeded(ask), t.seatsNeededUntilMs(p, group, ask))
	charge := group.charge(parts)
	if !t.HasRule(rules.SeatsMoveAsRequests) {
		// Earlier rules read the program's release date from the charge when seats move to another contract.
		charge.ReleasedMs = ask.ReleasedMs
	}
	return charge
}

// seatsNeededUntilMs returns the wall time at which the requested lease or borrow would end, without renewals.
func (t *Tables) seatsNeededUntilMs(p *Pool, group sources, ask *fsmpb.Checkout) int64 {
	if ask.BorrowDays == 0 {
		ttlSeconds := cmp.Or(ask.Ttl, p.TtlDefault)
		return t.Now.WallMs + int64(ttlSeconds)*1000
	}
	if untilMs := t.borrowableUntilMs(group, ask); untilMs != 0 {
		return untilMs
	}
	return t.Now.WallMs + int64(ask.BorrowDays)*base.DayMs
}
